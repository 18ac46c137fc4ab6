//! Events as lines of text.

use super::{Client, Direction, Duration, Event, Message, Notice, Size, Time};
use kafka_codec::frame::RequestIds;
use std::fmt::{self, Write as _};

/// Prints each event in a line: time, client, size, latency, direction, and what the message is about.
///
/// The time is in UTC. The number after the client's id is that of its connection.
#[derive(Clone, Debug, Default)]
pub struct Lines {
    width: Option<usize>,
    is_colored: bool,
    /// The line that is being printed.
    line: String,
}

/// The width of a line from which there is room for long names of clients.
const WIDE: usize = 110;

impl Lines {
    /// Returns a printer of lines with at most `width` characters. If `is_colored` is `true`, errors and notices have the
    /// colours of terminals.
    pub fn new(width: Option<usize>, is_colored: bool) -> Self {
        Self { width, is_colored, line: String::new() }
    }

    /// Adds the line for an event to `out`.
    pub fn print(&mut self, event: &Event<'_>, out: &mut String) {
        self.line.clear();
        // Writing to a string does not fail.
        let (_, color) = match event {
            Event::Message(message) => {
                let color = if message.gist.has_errors() { "\x1b[31m" } else { "" };
                (self.message(message), color)
            }
            Event::Notice(time, client, notice) => {
                let color = if notice.is_usual() { "" } else { "\x1b[33m" };
                (self.notice(*time, client, notice), color)
            }
        };
        let color = if self.is_colored { color } else { "" };
        out.push_str(color);
        push_printable(out, &self.line, self.width.unwrap_or(usize::MAX));
        out.push_str(if color.is_empty() { "\n" } else { "\x1b[0m\n" });
    }

    /// Prints the time and the client.
    fn start(&mut self, time: Time, client: &Client) -> fmt::Result {
        let width = if self.width.is_none_or(|width| width >= WIDE) { 24 } else { 14 };
        write!(self.line, "{} ", time.of_day())?;
        let start = self.line.len();
        let digits = client.connection.checked_ilog10().unwrap_or(0) as usize + 1;
        push_shortened(&mut self.line, client.name(), width - 1 - digits);
        write!(self.line, "#{}", client.connection)?;
        let used = self.line[start..].chars().count();
        write!(self.line, "{:1$}", "", width.saturating_sub(used))
    }

    fn message(&mut self, message: &Message<'_>) -> fmt::Result {
        self.start(message.time, message.client)?;
        write!(self.line, " {:>#4}", Size(message.size as u64))?;
        match message.latency {
            Some(latency) => write!(self.line, " {:>#5}", Duration(latency as u64))?,
            None => self.line.push_str("      "),
        }
        self.line.push_str(match message.direction {
            Direction::Request => " > ",
            Direction::Response => " < ",
        });
        match message.ids {
            Some(ids) => write!(self.line, "{} v{}", ids.api_key, message.version)?,
            None => self.line.push_str("token of a login"),
        }
        write!(self.line, "{}", message.gist)?;
        match message.fault() {
            Some(fault) => write!(self.line, " ({fault})"),
            None => Ok(()),
        }
    }

    fn notice(&mut self, time: Time, client: &Client, notice: &Notice) -> fmt::Result {
        self.start(time, client)?;
        self.line.push_str(" ! ");
        write!(self.line, "{notice}")
    }
}

impl fmt::Display for Notice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Passed { direction, bytes } => {
                let of = match direction {
                    Direction::Request => "requests",
                    Direction::Response => "responses",
                };
                write!(f, "{} of {of} skipped: incomplete capture", Size(*bytes))
            }
            Self::Unfinished { direction, bytes } => {
                let of = match direction {
                    Direction::Request => "request",
                    Direction::Response => "response",
                };
                write!(f, "ends within a {of}, after {}", Size(*bytes))
            }
            Self::Closed { by_client, unanswered, first } => {
                let side = if *by_client { "client" } else { "broker" };
                write!(f, "closed by the {side}")?;
                match unanswered {
                    0 => return Ok(()),
                    1 => f.write_str(", 1 request has no response")?,
                    count => write!(f, ", {count} requests have no response")?,
                }
                let Some(RequestIds { api_key, api_version, .. }) = first else { return Ok(()) };
                write!(f, ": {api_key} v{api_version}")?;
                if *unanswered > 1 { f.write_str(" and others") } else { Ok(()) }
            }
            Self::TlsExpected => {
                f.write_str("the broker answers with TLS, which the client does not use")
            }
            Self::Tls => f.write_str("encrypted with TLS, cannot be read"),
            Self::Foreign => f.write_str("not Kafka's protocol"),
            Self::Unrecognized => {
                f.write_str("no message found: incomplete capture, or not Kafka's protocol")
            }
            Self::Unasked { correlation_id, bytes } => write!(
                f,
                "{} of responses whose requests were not captured, from correlation id {correlation_id}",
                Size(*bytes)
            ),
        }
    }
}

/// Adds text of at most `width` characters. Of a longer text, adds its start and its end: ids of clients often have the
/// same start.
pub(super) fn push_shortened(out: &mut String, text: &str, width: usize) {
    let len = text.chars().count();
    if len <= width {
        return out.push_str(text);
    }
    let start = width.saturating_sub(1) / 2;
    out.extend(text.chars().take(start));
    out.push('…');
    out.extend(text.chars().skip(len - width.saturating_sub(1 + start)));
}

/// Returns text without control characters, which could change the terminal.
pub(super) fn printable(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    push_printable(&mut out, text, usize::MAX);
    out
}

/// Adds a line, without the characters after `width`. Control characters could change the terminal, so they are
/// replaced.
pub(super) fn push_printable(out: &mut String, line: &str, width: usize) {
    let is_plain = line.bytes().all(|byte| matches!(byte, b' '..=b'~'));
    if is_plain && line.len() <= width {
        return out.push_str(line);
    }
    let mut chars =
        line.chars().map(|c| if c.is_control() { char::REPLACEMENT_CHARACTER } else { c });
    out.extend(chars.by_ref().take(width.saturating_sub(1)));
    match (chars.next(), chars.next()) {
        (Some(last), None) => out.push(last),
        (None, _) => {}
        _ => out.push('…'),
    }
}
