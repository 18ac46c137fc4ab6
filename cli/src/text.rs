//! Text as editors, shells and consoles save it.

/// Returns the text in a file, or `None` if the file is binary. The result is [`plain`].
///
/// Reads UTF-8, UTF-16 and UTF-32, with or without a byte order mark.
pub fn decode(bytes: &[u8]) -> Option<String> {
    /// Without a byte order mark, fewer characters could be the numbers of a short message.
    const FEWEST: usize = 8;
    let (width, is_big_endian, has_mark) = match bytes {
        [0xff, 0xfe, 0, 0, ..] => (4, false, true),
        [0, 0, 0xfe, 0xff, ..] => (4, true, true),
        [0xff, 0xfe, ..] => (2, false, true),
        [0xfe, 0xff, ..] => (2, true, true),
        [1..=0x7f, 0, 0, 0, ..] => (4, false, false),
        [0, 0, 0, 1..=0x7f, ..] => (4, true, false),
        [1..=0x7f, 0, 1..=0x7f, 0, ..] => (2, false, false),
        [0, 1..=0x7f, 0, 1..=0x7f, ..] => (2, true, false),
        _ => return str::from_utf8(bytes).ok().filter(|text| text.chars().all(is_text)).map(plain),
    };
    if !bytes.len().is_multiple_of(width) || !has_mark && bytes.len() < FEWEST * width {
        return None;
    }
    let push = |number: u32, byte: &u8| number << 8 | u32::from(*byte);
    let mut units = bytes.chunks(width).map(|unit| match is_big_endian {
        true => unit.iter().fold(0, push),
        false => unit.iter().rfold(0, push),
    });
    let mut text = String::new();
    while let Some(unit) = units.next() {
        let c = match char::from_u32(unit) {
            None if width == 2 => {
                char::decode_utf16([unit as u16, units.next()? as u16]).next()?.ok()?
            }
            c => c?,
        };
        text.push(Some(c).filter(|c| is_text(*c))?);
    }
    Some(plain(&text))
}

/// Returns the text in a file that was saved in a code page, or `None` if the file is binary.
///
/// The code page is unknown, so only the characters of ASCII are certain. These are all that hex and dumps need.
pub fn decode_code_page(bytes: &[u8]) -> Option<String> {
    let text = bytes.iter().map(|byte| Some(char::from(*byte)).filter(|c| is_text(*c)));
    text.collect::<Option<String>>().as_deref().map(plain)
}

const ESCAPE: char = '\x1b';
/// The character with which DOS and some tools of Windows end a file.
const END_OF_FILE: char = '\x1a';

fn is_text(c: char) -> bool {
    c >= ' ' || c.is_ascii_whitespace() || matches!(c, ESCAPE | END_OF_FILE)
}

/// Returns `text` with line feeds as its only line ends, and without byte order marks, the colours of terminals, and a
/// Markdown fence around it.
pub fn plain(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    let text = text.trim_end_matches(END_OF_FILE);
    let mut rest = in_fence(text).unwrap_or(text).chars();
    while let Some(c) = rest.next() {
        match c {
            '\r' if rest.as_str().starts_with('\n') => {}
            '\r' => plain.push('\n'),
            // Files that were joined have a byte order mark each.
            '\u{feff}' => {}
            ESCAPE if rest.as_str().starts_with('[') => drop(rest.find(char::is_ascii_alphabetic)),
            c => plain.push(c),
        }
    }
    plain
}

fn in_fence(text: &str) -> Option<&str> {
    let block =
        text.trim_start_matches('\u{feff}').trim().strip_prefix("```")?.strip_suffix("```")?;
    // The first line can name a language.
    Some(block.split_once(['\r', '\n']).map_or(block, |(_, lines)| lines))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_encoding_is_read() {
        const TEXT: &str = "{\"a\": \"é€😀\"}\n";
        for text in [TEXT.to_owned(), format!("\u{feff}{TEXT}")] {
            let files: [Vec<u8>; 5] = [
                text.bytes().collect(),
                text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
                text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
                text.chars().flat_map(|c| u32::from(c).to_le_bytes()).collect(),
                text.chars().flat_map(|c| u32::from(c).to_be_bytes()).collect(),
            ];
            for file in files {
                assert_eq!(decode(&file).as_deref(), Some(TEXT), "{file:?}");
            }
        }
    }

    #[test]
    fn messages_are_not_text() {
        for bytes in [
            &b"\0\0\0\x2b\0\x0c\0\x04\0\0\0\x19\0\x07billing\0\x08reports\0\0\0"[..],
            b"\0\x20\0\x0a\0\0\0\x01\0\x04test\0\0",
            b"\0\x23\0\x2a",
            b"\xff\xfe\x01\0\0\0",
            b"\xef\xbb\xbf\0\0\0",
        ] {
            assert_eq!(decode(bytes), None, "{bytes:?}");
        }
    }

    #[test]
    fn line_ends_colours_and_fences_do_not_matter() {
        assert_eq!(plain("a\r\nb\rc\n\x1b[1;33md\x1b[0m\x1a"), "a\nb\nc\nd");
        assert_eq!(plain("```json\n{}\n```\n"), "{}\n");
    }
}
