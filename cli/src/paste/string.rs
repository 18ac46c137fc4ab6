//! String literals, as source code and consoles have them.

use super::is_frame;

/// Reads literals that have escapes, or such a literal without its quotes.
pub(super) fn escaped(text: &str) -> Option<Vec<u8>> {
    if !text.contains('\\') {
        return None;
    }
    let bytes = if text.starts_with('\\') { unescape(text) } else { literal(text) }?;
    // No message consists of text. This is base64 with a line end, or a literal within a literal, as in logs in JSON.
    let is_text = |text: &&str| text.chars().all(|c| c.is_whitespace() || !c.is_control());
    match str::from_utf8(&bytes).ok().filter(is_text).filter(|_| !has_hex_escape(text)) {
        Some(inner) => literal(inner).filter(|_| inner.contains('\\')),
        None => Some(bytes),
    }
}

fn has_hex_escape(text: &str) -> bool {
    text.split("\\\\").any(|part| part.contains("\\x"))
}

/// Reads one or more literals. They may follow a name, as in `b'..'`, `bytearray(b'..')` and `char packet[] = ".."`.
pub(super) fn literal(text: &str) -> Option<Vec<u8>> {
    let start = text.find(['"', '\'', '`'])?;
    if text[..start].contains(['{', '\\']) {
        return None;
    }
    let (mut content, mut quote) = (String::new(), None);
    let mut rest = text[start..].chars();
    while let Some(c) = rest.next() {
        match (c, quote) {
            ('"' | '\'' | '`', None) => quote = Some(c),
            (';' | '\\' | '+' | 'b' | ')' | ']' | ',', None) => {}
            (_, None) if c.is_whitespace() => {}
            (_, None) => return None,
            _ if quote == Some(c) => quote = None,
            ('\\', _) => content.extend([c, rest.next()?]),
            _ => content.push(c),
        }
    }
    unescape(&content).filter(|_| quote.is_none())
}

fn unescape(text: &str) -> Option<Vec<u8>> {
    // Go and Ruby print characters for UTF-8. A binary string of JavaScript has one for each byte.
    let in_latin_1 = unescape_as(text, true).filter(|bytes| is_frame(bytes));
    in_latin_1.or_else(|| unescape_as(text, false))
}

fn unescape_as(text: &str, is_latin_1: bool) -> Option<Vec<u8>> {
    // Programs print one kind of escape. Beside `\x`, `\012` is not octal but Rust's `\0` and two digits, and `\u0085` is
    // not a byte of JSON but a character in UTF-8.
    let has_hex = has_hex_escape(text);
    let (mut bytes, mut rest) = (Vec::new(), text);
    while let Some(c) = take(&mut rest) {
        if c != '\\' {
            match is_latin_1 {
                true => bytes.push(c.try_into().ok()?),
                false => push(&mut bytes, c)?,
            }
            continue;
        }
        if rest.starts_with(|c: char| c.is_digit(8)) && !(has_hex && rest.starts_with('0')) {
            let len = rest.bytes().take(3).take_while(|digit| matches!(digit, b'0'..=b'7')).count();
            bytes.push(number(&mut rest, len, 8)?.try_into().ok()?);
            continue;
        }
        match take(&mut rest)? {
            'x' => bytes.push(number(&mut rest, 2, 16)? as u8),
            'u' => match number(&mut rest, 4, 16)? {
                byte @ ..=0xff if !has_hex => bytes.push(byte as u8),
                code => push(&mut bytes, char::from_u32(code)?)?,
            },
            'U' => push(&mut bytes, char::from_u32(number(&mut rest, 8, 16)?)?)?,
            '0' => bytes.push(0),
            'a' => bytes.push(0x07),
            'b' => bytes.push(0x08),
            't' => bytes.push(b'\t'),
            'n' => bytes.push(b'\n'),
            'v' => bytes.push(0x0b),
            'f' => bytes.push(0x0c),
            'r' => bytes.push(b'\r'),
            'e' => bytes.push(0x1b),
            c if c.is_ascii_punctuation() => bytes.push(c as u8),
            _ => return None,
        }
    }
    Some(bytes)
}

fn take(rest: &mut &str) -> Option<char> {
    let mut chars = rest.chars();
    let first = chars.next();
    *rest = chars.as_str();
    first
}

/// Takes a number of `len` digits.
fn number(rest: &mut &str, len: usize, radix: u32) -> Option<u32> {
    let digits;
    (digits, *rest) = rest.split_at_checked(len)?;
    u32::from_str_radix(digits, radix).ok()
}

/// Adds a character in UTF-8. Fails for the one that has replaced a byte, which is lost.
fn push(bytes: &mut Vec<u8>, c: char) -> Option<()> {
    bytes.extend(c.encode_utf8(&mut [0; 4]).as_bytes());
    (c != char::REPLACEMENT_CHARACTER).then_some(())
}
