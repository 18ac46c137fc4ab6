//! A line of a serial log.
//!
//! A row of a dump has one of two forms. Either its bytes are repeated as text after a bar, which proves them whatever precedes
//! them. Or they end a line of ESP-IDF:
//!
//! ```text
//! I (998) kafka: 0x3ffb5bc4   00 02 6d 65   |..me|     ESP_LOG_BUFFER_HEXDUMP
//!                00 02 6d 65   |..me                   LOG_HEXDUMP_INF
//! I: 00 02 6d 65   |..me                               The same in Zephyr's minimal mode
//! 00000010: 00 02 6d 65   |..me    |                   shell_hexdump
//! I (998) kafka: 00 02 6d 65                           ESP_LOG_BUFFER_HEX
//! ```

use crate::hex;

/// The number of bytes in a full row.
const WIDTH: usize = 16;
/// The number of bytes in a full row in Zephyr's minimal mode.
const MINIMAL_WIDTH: usize = 8;
/// The letters for the levels of both systems.
const LEVELS: [char; 5] = ['E', 'W', 'I', 'D', 'V'];

/// A line without its colours.
pub(super) enum Line<'t> {
    Row(Row<'t>),
    /// A row whose bytes differ from the text beside them.
    WrongText,
    /// A line with hex that is no row. It can be the remains of one.
    Hex,
    /// Any other line, such as a heading or a prompt.
    Other,
}

/// A row of a dump.
pub(super) struct Row<'t> {
    pub(super) bytes: Vec<u8>,
    /// The address or offset of the first byte, if the row shows it.
    pub(super) address: Option<u64>,
    /// The tag of a row without text.
    pub(super) source: Option<&'t str>,
    /// `true` if the dump can go on after this row.
    pub(super) is_full: bool,
}

impl Row<'_> {
    /// Returns the address after the last byte.
    pub(super) fn end(&self) -> Option<u64> {
        self.address.map(|address| address.saturating_add(self.bytes.len() as u64))
    }
}

impl<'t> Line<'t> {
    pub(super) fn of(line: &'t str) -> Self {
        let line = line.trim();
        let read = |line| with_text(line).or_else(|| without_text(line).map(Self::Row));
        // A terminal without colours shows the rest of the sequence that ends them.
        let uncoloured = line.strip_suffix("[0m").map(|line| line.trim_end_matches('␛'));
        match uncoloured.and_then(read) {
            Some(Self::Row(row)) => Self::Row(row),
            _ => read(line).unwrap_or_else(|| if has_hex(line) { Self::Hex } else { Self::Other }),
        }
    }
}

/// Reads a row with a column of text. Returns `None` if the line has none, or has an offset as `hexdump` and Netty print it.
fn with_text(line: &str) -> Option<Line<'_>> {
    let (before, text) = line.split_once(" |")?;
    let (prefix, words) = split_hex(before);
    let last = prefix.split_whitespace().next_back().unwrap_or_default();
    if words.first()?.len() >= 4 || last.ends_with('|') {
        return None;
    }
    let Some(bytes) = bytes(&words).filter(|bytes| is_beside(bytes, text)) else {
        return Some(Line::WrongText);
    };
    let offset = last.strip_suffix(':').filter(|offset| offset.len() == 8);
    let address = last.strip_prefix("0x").or(offset);
    let address = address.and_then(|digits| u64::from_str_radix(digits, 16).ok());
    let is_minimal = last.strip_prefix(LEVELS) == Some(":");
    let is_full = bytes.len() == if is_minimal { MINIMAL_WIDTH } else { WIDTH };
    Some(Line::Row(Row { bytes, address, source: None, is_full }))
}

/// Returns `true` if `text` shows `bytes`. It may be padded, trimmed, or closed by a bar.
fn is_beside(bytes: &[u8], text: &str) -> bool {
    let shown = bytes.iter().filter(|byte| **byte != b' ');
    let shown: String =
        shown.map(|byte| if byte.is_ascii_graphic() { char::from(*byte) } else { '.' }).collect();
    let text: String = text.split_whitespace().collect();
    matches!(text.strip_prefix(&shown), Some("" | "|"))
}

/// Reads a row of `ESP_LOG_BUFFER_HEX`, which follows a level, and a time or a tag or both.
fn without_text(line: &str) -> Option<Row<'_>> {
    let (prefix, words) = split_hex(line);
    // The terminal may have added a time of its own before the level.
    let timed = prefix.split_once(" (").filter(|(level, time)| {
        level.ends_with(LEVELS) && time.starts_with(|c: char| c.is_ascii_digit())
    });
    let tag = match timed {
        Some((_, time)) => time.split_once(')')?.1,
        None => prefix.strip_prefix(LEVELS)?.strip_prefix(' ')?,
    };
    let is_row = (tag.is_empty() || tag.ends_with(':')) && !has_hex(prefix);
    let bytes = bytes(&words).filter(|_| is_row)?;
    Some(Row { is_full: bytes.len() == WIDTH, bytes, address: None, source: Some(tag) })
}

/// Splits a text before the words of hex digits at its end.
fn split_hex(text: &str) -> (&str, Vec<&str>) {
    let (mut prefix, mut words) = (text.trim_end(), Vec::new());
    loop {
        let (before, word) = prefix.rsplit_once(char::is_whitespace).unwrap_or(("", prefix));
        if !is_hex(word) {
            words.reverse();
            return (prefix, words);
        }
        words.push(word);
        prefix = before.trim_end();
    }
}

/// Returns the bytes of a row, or `None` unless it has 1 to 16 words of two digits.
fn bytes(words: &[&str]) -> Option<Vec<u8>> {
    let is_row = (1..=WIDTH).contains(&words.len()) && words.iter().all(|word| word.len() == 2);
    hex::parse(words.concat().as_bytes()).filter(|_| is_row)
}

/// Returns `true` if a text has several words of hex with a byte among them. A few of them after a word of letters are a part
/// of a sentence, as in the table of partitions that ESP-IDF prints at its start.
fn has_hex(text: &str) -> bool {
    let words: Vec<&str> = text.split_whitespace().collect();
    let mut fewest = 2;
    words.chunk_by(|a, b| is_hex(a) && is_hex(b)).any(|run| {
        let is_found = run.len() >= fewest && run.iter().any(|word| word.len() == 2);
        let is_prose = matches!(run, [word] if word.chars().all(char::is_alphabetic));
        fewest = if is_prose { MINIMAL_WIDTH } else { 2 };
        is_found
    })
}

fn is_hex(word: &str) -> bool {
    !word.is_empty() && word.bytes().all(|digit| digit.is_ascii_hexdigit())
}
