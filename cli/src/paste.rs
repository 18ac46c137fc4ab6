//! Bytes in the forms in which people copy them: dumps, lists, string literals, hex and base64.

mod dump;
mod list;
mod packets;
mod serial;
mod string;

use crate::{hex, text};
use base64ct::{Base64, Base64UrlUnpadded, Encoding as _};
use dump::dump;
use serial::Serial;

/// Returns the bytes that a text stands for, or `None` if it has no known form. Of a text that was cut, as logs do with
/// long ones, returns the bytes that are complete.
///
/// These are the forms:
/// - hex digits, also with `0x` or `\x` before them, or with `:`, `-` or `,` between the bytes
/// - the output of `xxd`, `hexdump`, `od`, `tcpdump -X` and `Format-Hex`, and the dumps of Wireshark and Netty
/// - the hex dumps in the serial logs of ESP-IDF and Zephyr
/// - lists in hex or decimal, as source code and consoles have them: `[0, 18]`, `<Buffer 00 12>`, `<<0,18>>`
/// - string literals, with escapes such as `\x00`, `\000` and `\u0000`
/// - base64
pub fn parse(text: &str) -> Option<Vec<u8>> {
    let text = text::plain(text);
    let text = text.trim();
    if let Some(messages) = packets(text) {
        return Some(messages.concat());
    }
    match serial::read(text) {
        Serial::Other => whole(text).or_else(|| cut(text)),
        Serial::Doubtful => dump(text),
        // Another reading would take a time or a column of text for the bytes.
        Serial::Damaged(_) | Serial::Messages(_) => None,
    }
}

/// Returns the messages in packets as `tcpdump -X` or `tshark -x` print them, or in the hex dumps of a serial log of ESP-IDF or
/// Zephyr. Returns `None` if the text contains neither.
///
/// Other lines and the headers of IP and TCP are left out. A message can take several packets or dumps.
pub fn packets(text: &str) -> Option<Vec<Vec<u8>>> {
    packets::packets(text).or_else(|| match serial::read(&text::plain(text)) {
        Serial::Messages(messages) => Some(messages),
        _ => None,
    })
}

/// Finds the first character that cannot be in hex, and its place in the text, counted from 1. This explains to people why
/// [`parse`] returns `None`. If there is none, a byte has only one digit.
pub fn stray(text: &str) -> Option<(usize, char)> {
    let is_hex = |c: char| c.is_ascii_hexdigit() || c.is_whitespace() || ",:-xX\\".contains(c);
    (1..).zip(text.chars()).find(|(_, c)| !is_hex(*c))
}

/// Explains a usual mistake in a text that [`parse`] cannot read, or returns `None` for any other text.
pub fn mistake(text: &str) -> Option<&'static str> {
    match serial::read(&text::plain(text)) {
        Serial::Damaged(mistake) => return Some(mistake),
        Serial::Doubtful => return Some(serial::DAMAGED_ROW),
        Serial::Messages(_) | Serial::Other => {}
    }
    if dump::has_offsets(text) || text.lines().any(|line| line == "*") {
        Some(
            "the dump lacks lines, or is not of bytes in hex: use `xxd`, `hexdump -C` or `od -v -tx1`",
        )
    } else if ["[B@", "System.Byte[]", "<memory at"].into_iter().any(|name| text.contains(name)) {
        Some("the text only names an array: print its bytes, for example as hex")
    } else if text.contains('\u{fffd}') || text.contains("\\ufffd") {
        Some("the bytes were printed as UTF-8, which has replaced some: print them as hex")
    } else {
        None
    }
}

/// Reads a text that ends in `...` or `…`, or in half a byte.
fn cut(text: &str) -> Option<Vec<u8>> {
    // Dots before an escape are within a string.
    let tail = text.rfind('\\').unwrap_or(0);
    let dots =
        ["...", "…"].into_iter().filter_map(|dots| Some(tail + text[tail..].find(dots)?)).min();
    // Dots within a dump are not its end either. Node.js prints the end of a list on further lines.
    let is_end = |line: &str| line.trim().len() <= 1 || line.contains("byteLength:");
    let Some(dots) = dots.filter(|dots| text[*dots..].lines().skip(1).all(is_end)) else {
        let text = text.strip_suffix(|c: char| c.is_ascii_hexdigit())?;
        let text = Some(text).filter(|text| !dump::has_offsets(text))?;
        return digits(text).or_else(|| separated(text)).filter(|bytes| !bytes.is_empty());
    };
    let is_between = |c: char| c.is_whitespace() || matches!(c, ',' | ':' | '-');
    let text = &text[..dots];
    // The last byte or group of base64 may be incomplete, and a list or string has no end.
    let starts = text.char_indices().rev().take(4).map(|(end, _)| &text[..end]);
    let mut starts =
        std::iter::once(text).chain(starts).map(|text| text.trim_end_matches(is_between));
    let read = |text: &str| {
        let mut ends = ["", "]", "\"", "'"].into_iter();
        ends.find_map(|end| whole(&format!("{text}{end}")))
    };
    starts.find_map(read).filter(|bytes| !bytes.is_empty())
}

/// Returns `true` if the first four bytes are the size of the rest. This decides between two readings of a text.
fn is_frame(bytes: &[u8]) -> bool {
    let size = bytes.split_first_chunk();
    size.is_some_and(|(size, rest)| u32::from_be_bytes(*size) as usize == rest.len())
}

fn whole(text: &str) -> Option<Vec<u8>> {
    // A dump without its texts looks like hex, so it comes first.
    let dumped = dump(text);
    if dumped.is_some() || dump::has_offsets(text) {
        return dumped;
    }
    list::bare(text)
        .or_else(|| digits(text))
        .or_else(|| string::escaped(text))
        .or_else(|| list::bracketed(text))
        .or_else(|| separated(text))
        .or_else(|| base64(text))
        .or_else(|| quoted(text))
}

/// Reads hex digits. A digit by itself has lost the other one, so all bytes after it would be wrong.
fn digits(text: &str) -> Option<Vec<u8>> {
    // PostgreSQL writes `\x` once, before all digits.
    let text = text.strip_prefix("\\x").unwrap_or(text);
    // A terminal can wrap a line within a byte, so the last line can have one digit.
    let is_split = text.split_whitespace().rev().skip(1).any(|word| word.len() == 1);
    hex::parse(text.as_bytes()).filter(|_| !is_split)
}

fn separated(text: &str) -> Option<Vec<u8>> {
    let bytes = text.split([':', '-', ',']).map(|byte| hex::parse(byte.as_bytes()));
    bytes.map(|byte| byte.filter(|byte| byte.len() == 1)?.pop()).collect()
}

fn base64(text: &str) -> Option<Vec<u8>> {
    let is_hex = |c: char| c.is_ascii_hexdigit() || c.is_whitespace();
    if text.chars().all(is_hex) {
        return None;
    }
    let digits: String = text.lines().map(str::trim).collect();
    let for_urls = |_| Base64UrlUnpadded::decode_vec(digits.trim_end_matches('='));
    Base64::decode_vec(&digits).or_else(for_urls).ok()
}

/// Reads hex or base64 in quotes, as consoles print a string.
fn quoted(text: &str) -> Option<Vec<u8>> {
    let text = String::from_utf8(string::literal(text)?).ok()?;
    let text = text.trim();
    digits(text).or_else(|| separated(text)).or_else(|| base64(text))
}

#[cfg(test)]
mod tests;
