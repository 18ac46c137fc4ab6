//! Standard output: its width and colours.

mod out;

pub(crate) use out::Out;

use anstream::{AutoStream, ColorChoice, adapter::strip_str};
use anyhow::Result;
use kafka_codec::inspect::{Layout, Part, Tone, Tree};
use std::fmt::Write as _;
use std::io::{self, IsTerminal as _, Write as _};
use std::process::ExitCode;
use terminal_size::{Width, terminal_size};

/// Prints text. On a terminal, a text that is longer than the screen is shown in a pager.
///
/// Succeeds even if the reader of a pipe, such as `head`, ends early.
///
/// # Errors
/// If writing fails for another reason.
pub(crate) fn print(text: &str) -> Result<ExitCode> {
    let mut out = Out::paged(None);
    let result = out.write_str(text);
    out.finish(result.map(|()| ExitCode::SUCCESS).map_err(Into::into))
}

/// Prints text to standard error. Unlike `eprint!`, this does not panic if the reader of a pipe has ended.
pub(crate) fn warn(text: &str) {
    let _ = io::stderr().write_all(text.as_bytes());
}

/// The choice of printing in colour.
#[derive(clap::ValueEnum, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Color {
    /// Only on a terminal, unless `NO_COLOR` is set
    #[default]
    Auto,
    /// In files and pipes too
    Always,
    /// Without colours
    Never,
}

/// The options of commands that print either text or JSON.
#[derive(clap::Args, Clone, Copy, Debug)]
pub(crate) struct Format {
    /// Output format
    #[arg(long = "as", value_enum, value_name = "FORM", default_value = "text")]
    form: Form,
    /// Short for `--as json`
    #[arg(long)]
    json: bool,
}

#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq)]
enum Form {
    Text,
    Json,
}

impl Format {
    pub(crate) fn is_json(self) -> bool {
        self.json || self.form == Form::Json
    }
}

/// The options of commands that fit the terminal.
#[derive(clap::Args, Clone, Copy, Debug)]
pub(crate) struct View {
    /// Cut nothing: print long values, and lines that are wider than the terminal
    #[arg(long)]
    full: bool,
    /// Use colours
    #[arg(long, value_enum, value_name = "WHEN", default_value_t)]
    color: Color,
}

impl View {
    /// Returns the screen, of any width if nothing is to be cut.
    pub(crate) fn screen(&self) -> Screen {
        let screen = Screen::new(self.color);
        Screen { width: screen.width.filter(|_| !self.full), is_full: self.full, ..screen }
    }
}

/// The width and the colours in which to print.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Screen {
    /// The number of characters in a line of the terminal. `None` for files and pipes, whose lines have any length.
    pub(crate) width: Option<usize>,
    /// `true` to print in colour.
    pub(crate) is_colored: bool,
    /// `true` to print long values in full.
    pub(crate) is_full: bool,
}

impl Screen {
    /// Returns the width and the colours of standard output.
    pub(crate) fn new(color: Color) -> Self {
        let out = io::stdout();
        let width = terminal_size().filter(|_| out.is_terminal());
        let is_colored = match color {
            Color::Always => true,
            Color::Never => false,
            Color::Auto => AutoStream::choice(&out) != ColorChoice::Never,
        };
        Self { width: width.map(|(Width(width), _)| width.into()), is_colored, is_full: false }
    }

    /// Returns a tree that fits the screen.
    pub(crate) fn tree<'a>(&self, tree: Tree<'a>) -> Tree<'a> {
        let tree = self.width.map_or(tree, |width| tree.within(width));
        let tree = if self.is_full { tree.full() } else { tree };
        if self.is_colored { tree.inked(ink) } else { tree }
    }

    /// Returns a layout in colour, if the screen has colours.
    pub(crate) fn layout<'a>(&self, layout: Layout<'a>) -> Layout<'a> {
        if self.is_colored { layout.painted(paint) } else { layout }
    }

    /// Breaks lines at spaces that are longer than the screen is wide.
    pub(crate) fn wrap(&self, text: String) -> String {
        match self.width {
            Some(width) if text.lines().any(|line| len(line) > width) => wrap(&text, width),
            _ => text,
        }
    }
}

/// Returns the number of characters without colour codes.
fn len(text: &str) -> usize {
    strip_str(text).map(|part| part.chars().count()).sum()
}

fn wrap(text: &str, width: usize) -> String {
    let mut out = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        if len(line.trim_end()) <= width {
            out.push_str(line);
            continue;
        }
        let indent = line.len() - line.trim_start_matches(' ').len();
        // Lines of prose are not indented.
        let indent = if indent == 0 { 0 } else { indent + 2 };
        let mut at = 0;
        for word in line.split_inclusive(' ') {
            if at > indent && at + len(word.trim_end()) > width {
                out.truncate(out.trim_end_matches(' ').len());
                out.push('\n');
                out.push_str(&" ".repeat(indent));
                at = indent;
            }
            out.push_str(word);
            at += len(word);
        }
    }
    out
}

/// Returns the codes that begin and end the colour of a part on a terminal.
pub(crate) fn paint(part: Part) -> (&'static str, &'static str) {
    let begin = match part {
        Part::Frame => "\x1b[35m",
        Part::Header => "\x1b[34m",
        Part::RequestBody | Part::Body => "\x1b[32m",
        Part::ResponseBody => "\x1b[36m",
        Part::RecordBatch => "\x1b[33m",
        Part::Record => "\x1b[1;33m",
        Part::TaggedFields => "\x1b[31m",
        Part::Secret => "\x1b[90m",
        _ => "\x1b[7m",
    };
    (begin, RESET)
}

const RESET: &str = "\x1b[0m";

/// Returns the codes that begin and end the colour of a text in a tree. Names have the colours of their bytes.
pub(crate) fn ink(tone: Tone) -> (&'static str, &'static str) {
    match tone {
        Tone::Name(part) => paint(part),
        Tone::Error => ("\x1b[1;31m", RESET),
        Tone::Quiet => ("\x1b[2m", RESET),
        _ => ("", ""),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_that_meet_look_different() {
        let parts = Part::ALL.into_iter().filter(|part| *part != Part::Body);
        let mut codes: Vec<_> = parts.map(|part| paint(part).0).collect();
        codes.sort_unstable();
        codes.dedup();
        assert_eq!(codes.len(), Part::ALL.len() - 1);
    }

    #[test]
    fn what_is_said_counts() {
        assert!(Screen::new(Color::Always).is_colored);
        assert!(!Screen::new(Color::Never).is_colored);
    }

    #[test]
    fn lines_break_at_spaces() {
        let text = "one two three\n  \x1b[31mfour\x1b[0m five six\nseven\n";
        assert_eq!(wrap(text, 13), text.replace(" six", "\n    six"));
        assert_eq!(
            wrap(text, 8),
            "one two\nthree\n  \x1b[31mfour\x1b[0m\n    five\n    six\nseven\n"
        );
        assert_eq!(wrap("longer than that", 3), "longer\nthan\nthat");
    }
}
