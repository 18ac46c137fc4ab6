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
        "ArrayBuffer {\n  [Uint8Contents]: <00 01 fe ... 40 more bytes>,\n  byteLength: 43\n}",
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
        r#"["000000130012000300000001000000057465737402617c22"]"#,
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
fn a_list_in_the_payload_is_not_the_message() {
    let message = b"\0\x0c[0,18,0,0,1]".to_vec();
    assert_eq!(parse(r"b'\x00\x0c[0,18,0,0,1]..."), Some(message));
    assert_eq!(parse(r"sent b'\x00...\x01' to a broker"), None);
    assert_eq!(parse(r"sent b'\x00\x0c[0,18,0,0,1]' to a broker"), None);
    assert_eq!(parse("0000: 0001  [0,18,0]\n0002: 0203  ..\n0008: 04  ."), None);
}

#[test]
fn dumps_of_numbers_are_read_or_explained() {
    // od -A d -t x1
    assert_read(
        "0000000 00 00 00 13 00 12 00 03 00 00 00 01 00 00 00 05\n\
             0000016 74 65 73 74 02 61 7c 22\n0000024\n",
    );
    // od -t x4
    assert_read("0000000 13000000 03001200 01000000 05000000\n0000020 74736574 227c6102\n0000030");
    assert_eq!(
        parse("0000000 03020100 00000004 00000000 00000000\n0000016").map(|it| it.len()),
        Some(14)
    );
    // hexdump -x
    assert_eq!(parse("0000000    0100    0302\n0000004\n"), Some(vec![0, 1, 2, 3]));
    // tcpdump prints a dot for a space.
    assert_eq!(parse("0x0000:  2031       .1"), Some(b" 1".to_vec()));
    // xxd -g 4
    assert_read(
        "00000000: 00000013 00120003 00000001 00000005  ................\n\
             00000010: 74657374 02617c22                    test.a|\"\n",
    );
    for text in [
        // od
        "0000000 000000 014400 000000 000000 000000 000033\n0000014\n",
        // xxd -b
        "00000000: 00000000 00000000 00000000 00010011 00000000 00010010  ......\n\
             00000006: 00000000 00000011                                      ..\n",
        // xxd -e
        "00000000: 13000000 03001200 01000000 74736574  ............test\n\
             00000010: 00000000                             ....\n",
    ] {
        assert_eq!(parse(text), None, "{text}");
        assert!(mistake(text).is_some(), "{text}");
    }
}

#[test]
fn the_size_tells_the_encoding_of_a_string() {
    assert_eq!(parse(r"'\x00\x00\x00\x01È'"), Some(vec![0, 0, 0, 1, 0xc8]));
    assert_eq!(parse(r"`\x00\x00\x00\x02È`"), Some(vec![0, 0, 0, 2, 0xc3, 0x88]));
}

#[test]
fn base64_may_be_indented_or_for_urls() {
    assert_eq!(parse("  AAH+\n  AAH+\n"), Some(vec![0, 1, 254, 0, 1, 254]));
    assert_eq!(parse("AAH-AA=="), Some(vec![0, 1, 254, 0]));
}

#[test]
fn no_text_causes_a_panic() {
    let parts = [
        "0000",
        "0x0000:",
        "00000010",
        "00",
        "1",
        "fe",
        " ",
        "  ",
        "\n",
        "*",
        "|",
        ":",
        ",",
        "[",
        "]",
        "<",
        ">",
        "'",
        "\"",
        "\\",
        "\\x",
        "\\u",
        "...",
        "…",
        "é",
        "/*",
        "```",
        "\x1b[",
        ", buffer:",
    ];
    let (mut seed, mut read) = (1_u64, 0);
    let mut part = || {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        parts[(seed >> 33) as usize % parts.len()]
    };
    for len in (1..12).cycle().take(20_000) {
        read += usize::from(parse(&(0..len).map(|_| part()).collect::<String>()).is_some());
    }
    assert!(read > 100, "{read}");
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
