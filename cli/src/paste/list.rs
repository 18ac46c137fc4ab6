//! Lists of numbers, as source code and consoles have them.

use super::is_frame;
use crate::hex;

/// Reads numbers without brackets, such as `0,0,18`.
pub(super) fn bare(text: &str) -> Option<Vec<u8>> {
    let words: Vec<&str> = words(text).collect();
    // Nearly every message has a byte below 10. If all have two digits, they are hex. So they are if only the last one
    // has one digit, since the text may be cut.
    let has_one_digit = |word: &&str| without_prefix(word).unwrap_or(word).len() == 1;
    let is_list = words.split_last()?.1.iter().any(has_one_digit);
    if is_list { numbers(&words) } else { None }
}

/// Reads the longest list in brackets. Others may only tell a type or a length, as in `byte[2] { 0, 18 }`.
pub(super) fn bracketed(text: &str) -> Option<Vec<u8>> {
    const OPENING: [char; 4] = ['[', '{', '(', '<'];
    const CLOSING: [char; 4] = [']', '}', ')', '>'];
    /// The size of the shortest message.
    const SHORTEST: usize = 4;
    // A text with escapes is a string, and a list in it is a part of the payload.
    if text.contains('\\') {
        return None;
    }
    let text = without_noise(text);
    let lists = text.split(OPENING).skip(1).filter_map(|after| Some(after.split_once(CLOSING)?.0));
    let is_message = |list: &&str| {
        numbers(&words(list).collect::<Vec<_>>()).is_some_and(|bytes| bytes.len() >= SHORTEST)
    };
    if lists.clone().filter(is_message).count() > 1 {
        return None;
    }
    // Browsers print properties after the elements, with brackets of their own.
    let in_browser = text.split_once(", buffer:").and_then(|(before, _)| before.rsplit_once('['));
    let list = in_browser.map(|(_, list)| list).or(lists.max_by_key(|list| words(list).count()))?;
    // Node.js and Swift print hex in angle brackets.
    let in_hex = list.strip_prefix("Buffer").unwrap_or(list);
    let is_angled = !text.contains("<<") && text.contains(&format!("<{list}"));
    let words: Vec<&str> = words(list).collect();
    let bytes = if is_angled { hex::parse(in_hex.as_bytes()) } else { numbers(&words) };
    // A number in parentheses is a part of many other texts.
    bytes.filter(|bytes| bytes.len() > 1)
}

/// Removes casts, and comments such as those in Wireshark's arrays.
fn without_noise(text: &str) -> String {
    let mut parts = text.split("/*");
    let first = parts.next().unwrap_or_default().to_owned();
    let text =
        parts.fold(first, |text, part| text + part.split_once("*/").map_or("", |(_, after)| after));
    ["(byte)", ".toByte()"].into_iter().fold(text, |text, cast| text.split(cast).collect())
}

fn words(list: &str) -> impl Iterator<Item = &str> {
    list.split(|c: char| c == ',' || c.is_whitespace()).filter_map(|word| {
        // The JSON of a typed array of JavaScript has the index before each element.
        let word = word.split_once("\":").map_or(word, |(_, element)| element);
        let word = word.trim_matches(['"', '\'']);
        Some(word.strip_suffix("u8").unwrap_or(word)).filter(|word| !word.is_empty())
    })
}

fn without_prefix(word: &str) -> Option<&str> {
    word.strip_prefix("0x").or(word.strip_prefix("0X"))
}

/// Reads the elements of a list. Those without `0x` are all decimal or all hex.
fn numbers(words: &[&str]) -> Option<Vec<u8>> {
    let read = |radix| -> Option<Vec<u8>> {
        let number = |word: &&str| match without_prefix(word) {
            Some(digits) => u8::from_str_radix(digits, 16).ok(),
            // Java's bytes are signed.
            None if word.starts_with('-') => word.parse::<i8>().ok().map(i8::cast_unsigned),
            None => u8::from_str_radix(word, radix).ok(),
        };
        words.iter().map(number).collect()
    };
    if words.iter().any(|word| word.len() == 2 && word.starts_with('0')) {
        // Only hex is padded to two digits. Then a byte with one digit has lost the other.
        return read(16).filter(|_| words.iter().all(|word| word.len() > 1));
    }
    let has_letter = words.iter().any(|word| {
        without_prefix(word).is_none() && word.contains(|c: char| c.is_ascii_alphabetic())
    });
    match (read(10), read(16)) {
        // Hex without letters looks like decimal, except for the size of a frame.
        (Some(decimal), Some(hex)) if is_frame(&hex) && !is_frame(&decimal) => Some(hex),
        (None, hex) if has_letter => hex,
        (decimal, _) => decimal,
    }
}
