//! Bytes in the forms in which people copy them: dumps, lists, string literals, hex and base64.

mod dump;
mod list;
mod packets;
mod string;

pub use packets::packets;

use crate::{hex, text};
use base64ct::{Base64, Base64UrlUnpadded, Encoding as _};
use dump::dump;

/// Returns the bytes that a text stands for, or `None` if it has no known form. Of a text that was cut, as logs do with
/// long ones, returns the bytes that are complete.
///
/// These are the forms:
/// - hex digits, also with `0x` or `\x` before them, or with `:`, `-` or `,` between the bytes
/// - the output of `xxd`, `hexdump`, `od`, `tcpdump -X` and `Format-Hex`, and the dumps of Wireshark and Netty
/// - lists in hex or decimal, as source code and consoles have them: `[0, 18]`, `<Buffer 00 12>`, `<<0,18>>`
/// - string literals, with escapes such as `\x00`, `\000` and `\u0000`
/// - base64
pub fn parse(text: &str) -> Option<Vec<u8>> {
    let text = text::plain(text);
    let text = text.trim();
    packets(text).map(|messages| messages.concat()).or_else(|| whole(text)).or_else(|| cut(text))
}

/// Finds the first character that cannot be in hex, and its place in the text, counted from 1. This explains to people why
/// [`parse`] returns `None`. If there is none, a byte has only one digit.
pub fn stray(text: &str) -> Option<(usize, char)> {
    let is_hex = |c: char| c.is_ascii_hexdigit() || c.is_whitespace() || ",:-xX\\".contains(c);
    (1..).zip(text.chars()).find(|(_, c)| !is_hex(*c))
}

/// Explains a text that programs print in place of the bytes, or returns `None` for any other text.
pub fn mistake(text: &str) -> Option<&'static str> {
    if text.contains("[B@") || text.contains("System.Byte[]") {
        Some("the text only names an array: print its bytes, for example as hex")
    } else if text.contains('\u{fffd}') || text.contains("\\ufffd") {
        Some("the bytes were printed as UTF-8, which has replaced some: print them as hex")
    } else {
        None
    }
}

/// Reads a text that ends in `...` or `…`, or in half a byte.
fn cut(text: &str) -> Option<Vec<u8>> {
    let dots = ["...", "…"].into_iter().filter_map(|dots| text.find(dots)).min();
    // Dots within a dump are not its end. The bracket of a list can have a line of its own.
    let is_last = |dots: &usize| text[*dots..].lines().skip(1).all(|line| line.trim().len() <= 1);
    let Some(dots) = dots.filter(is_last) else {
        let text = text.strip_suffix(|c: char| c.is_ascii_hexdigit())?;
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

fn whole(text: &str) -> Option<Vec<u8>> {
    // A dump without its texts looks like hex, so it comes first.
    dump(text)
        .or_else(|| list::bare(text))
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
    if text.contains(' ') || text.chars().all(is_hex) {
        return None;
    }
    let digits: String = text.lines().map(str::trim).collect();
    Base64::decode_vec(&digits).or_else(|_| Base64UrlUnpadded::decode_vec(&digits)).ok()
}

/// Reads hex or base64 in quotes, as consoles print a string.
fn quoted(text: &str) -> Option<Vec<u8>> {
    let text = String::from_utf8(string::literal(text)?).ok()?;
    let text = text.trim();
    digits(text).or_else(|| separated(text)).or_else(|| base64(text))
}

#[cfg(test)]
mod tests {
    use super::*;

    const BYTES: &[u8] = b"\0\0\0\x13\0\x12\0\x03\0\0\0\x01\0\0\0\x05test\x02a|\"";

    /// Checks that a text stands for [`BYTES`].
    fn assert_read(text: &str) {
        assert_eq!(parse(text).as_deref(), Some(BYTES), "{text}");
    }

    #[test]
    fn digits_may_be_separated() {
        let digits: Vec<String> = BYTES.iter().map(|byte| format!("{byte:02x}")).collect();
        for between in ["", " ", ":", "-", ",", ", ", "\n"] {
            assert_read(&digits.join(between));
            assert_read(&digits.join(between).to_uppercase());
        }
        assert_read(&format!("0x{}", digits.join(" 0x")));
    }

    #[test]
    fn dumps_are_read() {
        // xxd
        assert_read(
            "00000000: 0000 0013 0012 0003 0000 0001 0000 0005  ................\n\
             00000010: 7465 7374 0261 7c22                      test.a|\"\n",
        );
        // hexdump -C
        assert_read(
            "00000000  00 00 00 13 00 12 00 03  00 00 00 01 00 00 00 05  |................|\n\
             00000010  74 65 73 74 02 61 7c 22                           |test.a|\"|\n00000018\n",
        );
        // hexdump
        assert_read(
            "0000000 0000 1300 1200 0300 0000 0100 0000 0500\n\
             0000010 6574 7473 6102 227c                    \n0000018\n",
        );
        assert_eq!(parse("0000000 0100 0002\n0000003\n"), Some(vec![0, 1, 2]));
        // od -t x1z
        assert_read(
            "0000000 00 00 00 13 00 12 00 03 00 00 00 01 00 00 00 05  >................<\n\
             0000020 74 65 73 74 02 61 7c 22                          >test.a|\"<\n0000030\n",
        );
        // tcpdump -X
        assert_read(
            "\t0x0000:  0000 0013 0012 0003 0000 0001 0000 0005  ................\n\
             \t0x0010:  7465 7374 0261 7c22                      test.a|\"\n",
        );
        // Wireshark
        assert_read(
            "0000   00 00 00 13 00 12 00 03 00 00 00 01 00 00 00 05   ................\n\
             0010   74 65 73 74 02 61 7c 22                           test.a|\"\n",
        );
        assert_read(
            "0000   00 00 00 13 00 12 00 03 00 00 00 01 00 00 00 05\n\
             0010   74 65 73 74 02 61 7c 22\n",
        );
    }

    #[test]
    fn repeated_rows_are_filled_in() {
        let row = "00 00 00 00 00 00 00 00  00 00 00 00 00 00 00 00  |................|";
        let text = format!("00000000  {row}\n*\n00000030  01  |.|\n00000031\n");
        assert_eq!(parse(&text), Some([&[0; 48][..], &[1]].concat()));
    }

    #[test]
    fn one_row_of_groups_is_hex() {
        let text = "00000013 0012 0003 00000001 0000 00 05746573740231 00";
        assert_eq!(parse(text), hex::parse(text.as_bytes()));
        assert_eq!(parse("0000000a 0b\n0000000c 0d"), Some(vec![0, 0, 0, 10, 11, 0, 0, 0, 12, 13]));
    }

    #[test]
    fn arrays_are_read() {
        for text in [
            "char peer0_0[] = { /* Packet 12 */\n0x00, 0x01, 0xfe };",
            "static const unsigned char packet[3] = {\n  0x00, 0x01, 0xfe\n};",
            "[]byte{0x0, 0x1, 0xfe}",
            "[0, 1, 254]",
            "[0, 1, -2]",
        ] {
            assert_eq!(parse(text), Some(vec![0, 1, 254]), "{text}");
        }
        assert_eq!(parse("{0x100}"), None);
    }

    #[test]
    fn strings_and_base64_are_read() {
        assert_read(
            r#""\x00\x00\x00\x13\x00\x12\x00\x03" "\x00\x00\x00\x01\x00\x00\x00\x05test\x02a|\"""#,
        );
        assert_read(r#"b'\x00\x00\x00\x13\x00\x12\0\x03\0\0\0\x01\0\0\0\x05test\x02a|"'"#);
        assert_read(&Base64::encode_string(BYTES));
        let digits = Base64UrlUnpadded::encode_string(BYTES);
        let (start, end) = digits.split_at(8);
        assert_read(&format!("{start}\n{end}"));
    }

    #[test]
    fn texts_may_be_cut() {
        for text in [
            "0001fe...",
            "0001fe…",
            "0001fe0...",
            "0001fe0",
            "00 01 fe 0",
            "00:01:fe:...",
            "00 01 fe ... (40 more bytes)",
            "[0, 1, -2, ...]",
            "<Buffer 00 01 fe ... 40 more bytes>",
            "Uint8Array(43) [\n  0, 1, 254,\n  ... 40 more items\n]",
            "<<0,1,254,...>>",
            "{0x00, 0x01, 0xfe, ...",
            "b'\\x00\\x01\\xfe...",
            "\"\\x00\\x01\\xfe\\x0...",
            "AAH+…",
            "AAH+AA...",
        ] {
            assert_eq!(parse(text), Some(vec![0, 1, 254]), "{text}");
        }
    }

    #[test]
    fn consoles_are_read() {
        for text in [
            // Python
            r#"bytearray(b'\x00\x00\x00\x13\x00\x12\x00\x03\x00\x00\x00\x01\x00\x00\x00\x05test\x02a|"')"#,
            "(b'\\x00\\x00\\x00\\x13\\x00\\x12\\x00\\x03\\x00\\x00\\x00\\x01'\n b'\\x00\\x00\\x00\\x05test\\x02a|\"')",
            "'000000130012000300000001000000057465737402617c22'",
            r"b'AAAAEwASAAMAAAABAAAABXRlc3QCYXwi\n'",
            // Node.js
            "<Buffer 00 00 00 13 00 12 00 03 00 00 00 01 00 00 00 05 74 65 73 74 02 61 7c 22>",
            "ArrayBuffer {\n  [Uint8Contents]: <00 00 00 13 00 12 00 03 00 00 00 01 00 00 00 05 74 65 73 74 02 61 7c 22>,\n  byteLength: 24\n}",
            // Go's `%q`, and Ruby
            r#""\x00\x00\x00\x13\x00\x12\x00\x03\x00\x00\x00\x01\x00\x00\x00\x05test\x02a|\"""#,
            r#"=> "\u0000\u0000\u0000\u0013\u0000\u0012\u0000\u0003\u0000\u0000\u0000\u0001\u0000\u0000\u0000\u0005test\u0002a|\"""#,
            // GDB, and the text format of Protocol Buffers
            r#"$1 = "\000\000\000\023\000\022\000\003\000\000\000\001\000\000\000\005test\002a|\"""#,
            // A shell's `printf`
            r"\x00\x00\x00\x13\x00\x12\x00\x03\x00\x00\x00\x01\x00\x00\x00\x05test\x02a|\x22",
            // A literal of Python in a log in JSON
            r#""b'\\x00\\x00\\x00\\x13\\x00\\x12\\x00\\x03\\x00\\x00\\x00\\x01\\x00\\x00\\x00\\x05test\\x02a|\"'""#,
            // SQL
            r"\x000000130012000300000001000000057465737402617c22",
            "X'000000130012000300000001000000057465737402617C22'",
            // Swift
            "<00000013 00120003 00000001 00000005 74657374 02617c22>",
            // PowerShell 5 and 7
            "\r\n           Path: C:\\a.bin\r\n\r\n           00 01 02 03 04 05 06 07 08 09 0A 0B 0C 0D 0E 0F\r\n\r\n\
             00000000   00 00 00 13 00 12 00 03 00 00 00 01 00 00 00 05  ................\r\n\
             00000010   74 65 73 74 02 61 7C 22                          test.a|\"        \r\n",
            "   Label: a.bin\n\n          Offset Bytes                                           Ascii\n\
             \x20                00 01 02 03 04 05 06 07 08 09 0A 0B 0C 0D 0E 0F\n\
             \x20         ------ ----------------------------------------------- -----\n\
             0000000000000000 00 00 00 13 00 12 00 03 00 00 00 01 00 00 00 05    \u{fffd} \u{fffd}\n\
             0000000000000010 74 65 73 74 02 61 7C 22                         test\u{fffd}a|\"\n",
            // Netty
            "[id: 0x1f2e3d4c] READ: 24B\n\
             \x20        +-------------------------------------------------+\n\
             \x20        |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |\n\
             +--------+-------------------------------------------------+----------------+\n\
             |00000000| 00 00 00 13 00 12 00 03 00 00 00 01 00 00 00 05 |................|\n\
             |00000010| 74 65 73 74 02 61 7c 22                         |test.a|\"        |\n\
             +--------+-------------------------------------------------+----------------+\n",
        ] {
            assert_read(text);
        }
    }

    #[test]
    fn lists_of_consoles_are_read() {
        let list = |between, element: fn(u8) -> String| {
            BYTES.iter().map(|byte| element(*byte)).collect::<Vec<_>>().join(between)
        };
        let decimal = list(", ", |byte| byte.to_string());
        for (before, after) in [
            ("Uint8Array(24) [\n  ", "\n]"),
            ("Uint8Array(24) [", ", buffer: ArrayBuffer(24), byteLength: 24]"),
            ("{\"type\":\"Buffer\",\"data\":[", "]}"),
            ("$1 ==> byte[24] { ", " }"),
            ("val res0: Array[Byte] = Array(", ")"),
            ("byteArrayOf(", ")"),
            ("array([", "], dtype=uint8)"),
            ("vec![", ",];"),
            ("<<", ">>"),
            ("(", ")"),
            ("", ""),
        ] {
            assert_read(&format!("{before}{decimal}{after}"));
        }
        assert_read(&list("\r\n", |byte| byte.to_string()));
        assert_read(&list(" ", |byte| byte.to_string()));
        assert_read(&list(" ", |byte| format!("{byte:#x}")));
        assert_read(&format!("[{}]", list(" ", |byte| byte.to_string())));
        assert_read(&format!("[{}]", list(", ", |byte| format!("'{byte:#x}'"))));
        assert_read(&format!("[{}]", list(", ", |byte| format!("{byte}u8"))));
        assert_read(&format!("new byte[] {{{}}}", list(", ", |byte| format!("(byte) {byte:#x}"))));
        assert_read(&format!("[ {} ]", list(", ", |byte| format!("\x1b[33m{byte}\x1b[39m"))));
        assert_read(&format!("{BYTES:x?}"));
        assert_read(&format!("{BYTES:02X?}"));
        assert_read(&format!("{BYTES:#04x?}"));
        assert_eq!(parse("{\"0\":0,\"1\":1,\"2\":254}"), Some(vec![0, 1, 254]));
    }

    #[test]
    fn hex_without_letters_is_not_taken_for_decimal() {
        assert_eq!(parse("[00 12 10]"), Some(vec![0, 0x12, 0x10]));
        assert_eq!(parse("<Buffer 12 10>"), Some(vec![0x12, 0x10]));
        // Only the size tells these apart.
        let frame = [&[0, 0, 0, 0x10][..], &[0x12; 0x10]].concat();
        assert_eq!(parse(&format!("{frame:x?}")).as_ref(), Some(&frame));
        assert_eq!(parse(&format!("{frame:?}")).as_ref(), Some(&frame));
    }

    #[test]
    fn escapes_mean_what_their_language_says() {
        assert_eq!(parse(r#""\x00\a\b\f\v\e\#""#), Some(b"\0\x07\x08\x0c\x0b\x1b#".to_vec()));
        // Rust has no octal escapes.
        assert_eq!(parse(r#"b"\x01\012""#), Some(b"\x01\x0012".to_vec()));
        assert_eq!(parse(r#""\1\012""#), Some(vec![1, 10]));
        // Go and Ruby escape characters that are valid UTF-8. JSON has a character for each byte.
        assert_eq!(parse(r#""\x00\u0085""#), Some(vec![0, 0xc2, 0x85]));
        assert_eq!(parse(r#""\u0000\u0085""#), Some(vec![0, 0x85]));
    }

    #[test]
    fn what_is_not_the_bytes_is_explained() {
        for text in ["[B@1b6d3586", "System.Byte[]", r#""\u0000\ufffd""#, "'\\x00\u{fffd}'"] {
            assert_eq!(parse(text), None, "{text}");
            assert!(mistake(text).is_some(), "{text}");
        }
    }

    #[test]
    fn a_lost_digit_is_not_passed_over() {
        for text in ["00 1 02 3 04", "00 12 f 02 e1 3 00", "0\n1\n256", "[0, 1, 2 3x]"] {
            assert_eq!(parse(text), None, "{text}");
        }
    }

    #[test]
    fn bytes_are_not_left_out() {
        assert_eq!(parse("a[] = {0, 1, 2, 3};\nb[] = {4, 5, 6, 7, 8};"), None);
        assert_eq!(parse("INFO 0000: 0001\n0002: 0203\n0004: 04"), None);
    }

    #[test]
    fn a_row_is_not_repeated_without_end() {
        assert_eq!(dump("0000:\n*\n0010: 01"), None);
        assert_eq!(dump("0000: 01\n*\nffffffffff: 01"), None);
    }

    #[test]
    fn other_texts_are_refused() {
        for text in ["hello world", "hello world ...", "...", "0", "zz:00", "\"\\q\"", "'\\x00"] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
