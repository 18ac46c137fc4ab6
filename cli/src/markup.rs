//! Messages as HTML: a tree of their fields, with their bytes beside it.
//!
//! The pages of the site and its decoder use the same markup. It needs the site's style sheet.

mod lines;

use crate::fault::Fault;
use crate::{names, records};
use askama::Template;
use kafka_codec::inspect::{Layout, Part, Subject, Tree};
use lines::{Line, Lines, Rank};
use std::ops::Range;

/// The bytes of a message, and what they mean.
#[derive(Template)]
#[template(path = "message.html")]
pub struct Markup {
    settings: Settings,
    lines: Vec<Line>,
    /// The number of lines that are left out.
    omitted: usize,
    blocks: Vec<Block>,
    /// The number of bytes in each part of the message.
    legend: Vec<(Part, usize)>,
}

/// The settings for showing a message.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// The id of the element, and the first part of the ids in it.
    pub id: String,
    /// The heading.
    pub title: String,
    /// The text after the heading.
    pub note: String,
    /// The address of the same message with values in all fields, or an empty string.
    pub values: String,
    /// The address of the same message in the reference, such as `Fetch.html#v13q`. The names of fields are linked to it.
    pub reference: String,
    /// `true` to show descriptions only of the marked line. Then there is more room for values.
    pub has_values: bool,
    /// The number of lines after which the others are left out.
    pub longest: Option<usize>,
    /// The fault to mark.
    pub fault: Option<Fault>,
}

/// Bytes that belong together, such as those of a field.
struct Block {
    part: Part,
    /// The id of the line that describes them.
    id: String,
    hex: String,
    /// `true` if decoding ended here.
    is_fault: bool,
}

impl Markup {
    /// Returns the markup of the smallest example of a message. The ids in it are paths of fields. Also lists the tagged
    /// fields that the example lacks.
    pub fn example(settings: Settings, subject: &Subject<'_>) -> Self {
        let message = subject.message();
        let version = message.version(subject.version());
        let lines = Lines::new(&settings, Some((message.body, message.versions)), version);
        let (tree, layout) = (Tree::new(*subject), Layout::new(*subject));
        let mut markup = Self::new(settings, lines, tree, layout, subject.bytes());
        for line in &mut markup.lines {
            line.about = names::in_protocol(message, &line.about);
        }
        markup
    }

    /// Returns the markup of any message. The ids in it are offsets in hex.
    pub fn message(settings: Settings, subject: &Subject<'_>) -> Self {
        let message = subject.message();
        let lines = Lines::new(&settings, Some((message.body, message.versions)), None);
        Self::new(settings, lines, Tree::new(*subject), Layout::new(*subject), subject.bytes())
    }

    /// Returns the markup of consecutive batches. The ids in it are offsets in hex.
    pub fn batches(settings: Settings, bytes: &[u8]) -> Self {
        let lines = Lines::new(&settings, None, None);
        let log = records::log(bytes);
        Self::new(settings, lines, Tree::of_log(log), Layout::of_log(log), bytes)
    }

    fn new(
        settings: Settings,
        mut lines: Lines,
        tree: Tree<'_>,
        layout: Layout<'_>,
        bytes: &[u8],
    ) -> Self {
        tree.unpacked(records::unpack).for_each(|row| lines.add(row));
        let (lines, omitted) = lines.finish(settings.fault.as_ref());
        let mut blocks = Blocks::new(&layout, bytes);
        for (index, line) in lines.iter().enumerate() {
            let next = lines.get(index + 1).and_then(|next| next.span.as_ref());
            blocks.add(line, next.map_or(u32::MAX, |span| span.start));
        }
        if omitted == 0 {
            blocks.add_rest();
        }
        let blocks = blocks.found;
        let len = |part| blocks.iter().filter(|block| block.part == part).map(Block::len).sum();
        let legend = Part::ALL.into_iter().map(|part| (part, len(part)));
        let legend = legend.filter(|(_, len)| *len > 0).collect();
        Self { settings, lines, omitted, blocks, legend }
    }

    /// Returns the offset of each row of 16 bytes.
    fn offsets(&self) -> impl Iterator<Item = String> {
        let len = self.blocks.iter().map(Block::len).sum();
        (0..len).step_by(16).map(|offset| format!("{offset:04x}"))
    }

    /// Returns the number of lists that are open after the last line.
    fn open_lists(&self) -> usize {
        self.lines.last().map_or(0, |line| line.depth + 1)
    }
}

/// Collects blocks.
struct Blocks<'b> {
    bytes: &'b [u8],
    /// The ranges of secrets that come after the blocks.
    secrets: std::iter::Peekable<std::vec::IntoIter<Range<u32>>>,
    found: Vec<Block>,
    end: u32,
}

impl<'b> Blocks<'b> {
    fn new(layout: &Layout<'_>, bytes: &'b [u8]) -> Self {
        let mut secrets = Vec::new();
        layout.for_each(|range, part| {
            if part == Part::Secret {
                secrets.push(range);
            }
        });
        Self { bytes, secrets: secrets.into_iter().peekable(), found: Vec::new(), end: 0 }
    }

    /// Adds the bytes of a line up to `next`, where another line begins, unless other lines describe them.
    fn add(&mut self, line: &Line, next: u32) {
        let (Some(part), Some(span)) = (line.part, &line.span) else { return };
        self.push(Part::Unread, String::new(), span.start, false);
        self.push(part, line.id.clone(), span.end.min(next), line.rank == Rank::Fault);
    }

    /// Adds the bytes that no line describes.
    fn add_rest(&mut self) {
        self.push(Part::Unread, String::new(), self.bytes.len() as u32, false);
    }

    fn push(&mut self, part: Part, id: String, end: u32, is_fault: bool) {
        if end <= self.end {
            return;
        }
        let bytes = self.bytes.get(self.end as usize..end as usize).unwrap_or(&[]);
        let digits = (self.end..).zip(bytes).map(|(at, byte)| {
            while self.secrets.next_if(|secret| secret.end <= at).is_some() {}
            let is_secret = self.secrets.peek().is_some_and(|secret| secret.contains(&at));
            if is_secret { "**".to_owned() } else { format!("{byte:02x}") }
        });
        let hex = digits.collect::<Vec<_>>().join(" ");
        self.found.push(Block { part, id, hex, is_fault });
        self.end = end;
    }
}

impl Block {
    /// Returns the number of bytes.
    fn len(&self) -> usize {
        self.hex.len().div_ceil("00 ".len())
    }
}

/// Returns the class that gives a part its colour.
const fn class(part: &Part) -> &'static str {
    match part {
        Part::Frame => "f",
        Part::Header => "h",
        Part::RecordBatch => "rb",
        Part::Record => "r",
        Part::TaggedFields => "t",
        Part::Secret => "x",
        Part::Unread => "rest",
        _ => "b",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kafka_codec::Message as _;
    use kafka_codec::api::fetch::FetchRequest;
    use kafka_codec::inspect::{Framing, messages, smallest_frame};
    use std::collections::HashSet;

    /// Calls `check` with the smallest example of each request and response, in each version.
    fn for_each_example(check: impl Fn(&Subject<'_>, &Markup)) {
        let mut buffer = vec![0; 1 << 12];
        for message in messages() {
            for version in message.versions.iter() {
                let Ok(len) = smallest_frame(message, version, &mut buffer) else { continue };
                let subject = Subject::new(message, version, Framing::Size, &buffer[..len]);
                let subject = subject.expect("a message");
                check(&subject, &Markup::example(Settings::default(), &subject));
            }
        }
    }

    #[test]
    fn lines_are_those_of_the_tree() {
        for_each_example(|subject, markup| {
            let text = Tree::new(*subject).without_descriptions().to_string();
            let words = |text: &str| {
                text.split([' ', '|'])
                    .filter(|word| !["", "+--", "="].contains(word))
                    .collect::<Vec<_>>()
                    .join(" ")
            };
            let rows: Vec<String> = text.lines().skip(1).map(words).collect();
            let lines = markup.lines.iter().filter_map(|line| {
                let span = line.span.as_ref()?;
                let Line { name, ty, value, note, .. } = line;
                Some(words(&format!(
                    "{name} {ty} {value} {note} [0x{}, {}B]",
                    line.offset(),
                    span.len()
                )))
            });
            assert_eq!(lines.collect::<Vec<_>>(), rows);
        });
    }

    #[test]
    fn blocks_are_all_bytes() {
        for_each_example(|subject, markup| {
            let hex: Vec<&str> = markup.blocks.iter().map(|block| block.hex.as_str()).collect();
            let bytes: Vec<String> =
                subject.bytes().iter().map(|byte| format!("{byte:02x}")).collect();
            assert_eq!(hex.join(" "), bytes.join(" "));
            assert!(markup.legend.iter().all(|(part, _)| *part != Part::Unread));
        });
    }

    #[test]
    fn the_number_of_tagged_fields_has_a_line() {
        let request = FetchRequest { cluster_id: Some("c"), ..Default::default() };
        let mut bytes = [0; 64];
        let len = request.encode(12, &mut bytes).expect("a body");
        let subject = Subject::new(&FetchRequest::SCHEMA, 12, Framing::Body, &bytes[..len]);
        let markup = Markup::message(Settings::default(), &subject.expect("a message"));
        let parts: Vec<Part> = markup.legend.iter().map(|(part, _)| *part).collect();
        assert_eq!(parts, [Part::RequestBody, Part::TaggedFields]);
    }

    #[test]
    fn each_field_has_its_own_address() {
        for_each_example(|subject, markup| {
            let mut ids = HashSet::new();
            for line in markup.lines.iter().filter(|line| line.depth > 0) {
                let is_new = ids.insert(line.id.as_str());
                assert!(is_new || line.id.is_empty(), "{} {}", subject.message().name(), line.id);
                assert_eq!(line.id.is_empty(), line.rank == lines::Rank::Detail, "{}", line.name);
            }
        });
    }
}
