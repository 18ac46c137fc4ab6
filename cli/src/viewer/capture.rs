//! The messages in captured traffic.

use crate::traffic::{
    Client, Direction, Event, Packet, Packets, Ports, Time, Traffic, Undecoded, Unread,
};
use anyhow::Result;
use kafka_codec::Mode;
use kafka_codec::inspect::{Framing, Subject};
use kafka_codec::schema::MessageSchema;

/// The messages of a capture.
#[derive(Debug, Default)]
pub(super) struct Capture {
    /// The messages whose schema is known.
    messages: Vec<Message>,
    /// A line of text for each message or notice.
    lines: String,
}

#[derive(Debug)]
struct Message {
    about: String,
    schema: &'static MessageSchema,
    version: i16,
    /// The message with its size and header.
    bytes: Vec<u8>,
}

impl Capture {
    pub(super) const NONE: Self = Self { messages: Vec::new(), lines: String::new() };

    /// Reads a capture, up to the first damaged packet.
    pub(super) fn read(bytes: &[u8]) -> Self {
        let (mut capture, mut traffic) = (Self::default(), Traffic::new(Ports::default()));
        let mut undecoded = Undecoded::default();
        let mut each = |event: Event<'_>| {
            undecoded.add(&event);
            capture.add(&event);
        };
        let end = packets(bytes, |packet| traffic.read(packet, &mut each));
        let unread = traffic.unread();
        let totals = traffic.finish(&mut each);
        let unread = if capture.messages.is_empty() { unread } else { Unread::default() };
        let fault = end.err().map(|error| format!("{error:#}. ")).unwrap_or_default();
        capture.line([&format!("{fault}{undecoded}{totals}{unread}")]);
        capture
    }

    fn add(&mut self, event: &Event<'_>) {
        let start = |time: Time, client: &Client| {
            (time.of_day().to_string(), format!("{}#{}", client.name(), client.connection))
        };
        match event {
            Event::Message(message) => {
                let (time, client) = start(message.time, message.client);
                let name = match message.ids {
                    Some(ids) => format!("{} v{}", ids.api_key, message.version),
                    None => "Token of a login".to_owned(),
                };
                let (is_response, fault) =
                    (message.direction == Direction::Response, message.fault());
                let marks = [
                    if is_response { "<" } else { ">" },
                    if message.gist.has_errors() || fault.is_some() { "!" } else { "" },
                    if message.schema.is_some() { "=" } else { "" },
                ];
                let about = format!("{} {}", message.gist, fault.unwrap_or_default());
                self.line([&marks.concat(), &time, &client, &name, &about]);
                self.messages.extend(message.schema.map(|schema| Message {
                    about: format!(", {client} at {time}"),
                    schema,
                    version: message.version,
                    bytes: message.frame.to_vec(),
                }));
            }
            Event::Notice(time, client, notice) => {
                let (time, client) = start(*time, client);
                let mark = if notice.is_usual() { "" } else { "!" };
                self.line([mark, &time, &client, "", &notice.to_string()]);
            }
        }
    }

    /// Adds a line with tabs between its parts.
    fn line<const N: usize>(&mut self, parts: [&str; N]) {
        for part in parts {
            self.lines.extend(part.chars().map(|c| if c < ' ' { ' ' } else { c }));
            self.lines.push('\t');
        }
        self.lines.push('\n');
    }

    /// Returns the list of the messages and notices. See [`Viewer::capture`](super::Viewer::capture).
    pub(super) fn lines(&self) -> &str {
        &self.lines
    }

    /// Returns a message, and the text after its version.
    pub(super) fn message(&self, index: usize) -> Option<(Subject<'_>, &str)> {
        let Message { about, schema, version, bytes } = self.messages.get(index)?;
        let subject = Subject::new(schema, *version, Framing::Size, bytes).ok()?;
        Some((subject.with_mode(Mode::default()), about))
    }
}

fn packets(mut bytes: &[u8], mut each: impl FnMut(&Packet<'_>)) -> Result<()> {
    let mut packets = Packets::new();
    while packets.fill(&mut bytes)? {
        while let Some(packet) = packets.next()? {
            each(&packet);
        }
    }
    Ok(())
}
