//! `decode` reads the hex dumps in the serial logs of ESP-IDF and Zephyr.

use super::run;
use kafka_codec_cli::{hex, paste};

/// Returns a Heartbeat request with its size. It has 26 bytes and those of `group`.
fn frame(group: &str) -> Vec<u8> {
    let start = [0, 0, 0, 22 + group.len() as u8, 0, 12, 0, 0, 0, 0, 0, 7, 0, 2, b'm', b'e', 0];
    [&start[..], &[group.len() as u8], group.as_bytes(), b"\0\0\0\xff\0\x02m1"].concat()
}

/// Returns the digits of a row and its text. Both are padded to `width` bytes, with a gap after the eighth.
fn columns(row: &[u8], width: usize) -> (String, String) {
    let (mut digits, mut text) = (String::new(), String::new());
    for index in 0..width {
        let gap = if index == 8 { " " } else { "" };
        let byte = row.get(index);
        digits += &byte.map_or(format!("{gap}   "), |byte| format!("{gap}{byte:02x} "));
        text += &format!("{gap}{}", byte.map_or(' ', shown));
    }
    (digits, text)
}

fn shown(byte: &u8) -> char {
    if matches!(byte, b' '..=b'~') { char::from(*byte) } else { '.' }
}

/// Prints `ESP_LOG_BUFFER_HEX`. The time in `prefix` replaces `#`, and changes in each row.
fn esp_hex(prefix: &str, bytes: &[u8]) -> String {
    let line = |(index, row): (usize, &[u8])| {
        let digits: Vec<_> = row.iter().map(|byte| hex::print(&[*byte])).collect();
        format!("{}{}\n", prefix.replace('#', &(998 + index).to_string()), digits.join(" "))
    };
    bytes.chunks(16).enumerate().map(line).collect()
}

/// Prints `ESP_LOG_BUFFER_HEXDUMP`.
fn esp_hexdump(prefix: &str, bytes: &[u8]) -> String {
    let line = |(index, row): (usize, &[u8])| {
        let (address, text) = (0x3ffb_5bc4 + 16 * index, String::from_iter(row.iter().map(shown)));
        format!("{}{address:#x}   {} |{text}|\n", prefix.replace('#', "998"), columns(row, 16).0)
    };
    bytes.chunks(16).enumerate().map(line).collect()
}

/// Prints the rows of `LOG_HEXDUMP_INF`, which have 8 bytes in the minimal mode.
fn zephyr(prefix: &str, width: usize, bytes: &[u8]) -> String {
    let rows = bytes.chunks(width).map(|row| columns(row, width));
    rows.map(|(digits, text)| format!("{prefix}{digits}|{text}\n")).collect()
}

fn shell(bytes: &[u8]) -> String {
    let rows = bytes.chunks(16).map(|row| columns(row, 16)).enumerate();
    rows.map(|(index, (digits, text))| format!("{:08X}: {digits}|{text}|\n", index * 16)).collect()
}

/// Returns a dump in each form.
fn dumps(bytes: &[u8]) -> Vec<String> {
    let mut dumps = vec![shell(bytes), format!("uart:~$ kafka dump\n{}uart:~$ ", shell(bytes))];
    for prefix in [
        "E (#) kafka: ",
        "W (12:30:05.#) kafka: ",
        "I (26-01-09 12:30:05.#) net: tx: ",
        "D (1767961805#) my tag ab: ",
        "V kafka: ",
        "D a:b c: ",
        "I (#) ",
        "12:30:05.# > I (#) kafka: ",
    ] {
        dumps.extend([esp_hex(prefix, bytes), esp_hexdump(prefix, bytes)]);
    }
    for heading in [
        "[00:00:01.250,000] <inf> kafka: request",
        "[00001250] <dbg> kafka: send_frame: request",
        "[0000000000001250] <dbg> kafka.send_frame: 32",
        "[    1.250000] <wrn> [  0 main] kafka: ",
        "[2026-01-09 12:30:05.250,000] <err> kafka: sent [1, 2, 3, 4]",
        "[2026-01-09T12:30:05,250000Z] <inf> kafka: request",
        "uart:~$ \x1b[8D\x1b[J<inf> kafka: request",
        "",
    ] {
        dumps.push(format!("{heading}\n{}", zephyr(&" ".repeat(heading.len()), 16, bytes)));
    }
    dumps.extend(["I: request\n", ""].map(|heading| heading.to_owned() + &zephyr("I: ", 8, bytes)));
    dumps
}

#[test]
fn each_form_is_read_with_rows_of_each_length() {
    let text = "00 11 |22| ab: cd [0m [1,2,3]...  ";
    for bytes in (0..=text.len()).map(|len| frame(&text[..len])) {
        for dump in dumps(&bytes) {
            let each_line = |change: fn(&str) -> String| dump.lines().map(change).collect();
            let variants: [String; 5] = [
                each_line(|line| format!("{line} \r\n")),
                each_line(|line| format!("{}\r\r\n", line.trim())),
                each_line(|line| format!("\x1b[0;32m{line}\x1b[0m\r\n")),
                // A terminal without colours drops only the escape character.
                each_line(|line| format!("{line}[0m\n")),
                format!(
                    "I (6) boot:  0 nvs  WiFi data  01 02 00009000\nI (7) wifi: channel: 11\n{dump}\nI (9) app: sent 43\n"
                ),
            ];
            for text in variants.iter().chain([&dump]) {
                assert_eq!(paste::parse(text).as_ref(), Some(&bytes), "{text}");
            }
        }
    }
}

#[test]
fn consecutive_dumps_are_separate_messages() {
    // The first frame fills its last row.
    let frames = [frame("orders"), frame("payments"), frame("a")];
    let bare = [frames[1][4..].to_vec(), frames[2][4..].to_vec()];
    for messages in [&frames[..], &bare] {
        let forms: Vec<_> = messages.iter().map(|message| dumps(message)).collect();
        for form in 0..forms[0].len() {
            let text: String = forms.iter().map(|dumps| dumps[form].clone() + "\n").collect();
            assert_eq!(paste::packets(&text).as_deref(), Some(messages), "{text}");
        }
    }
    let shown = run(&["decode"], esp_hex("I (#) kafka: ", &frames.concat()).as_bytes());
    assert_eq!((shown.code, shown.out.matches("GroupId").count()), (Some(0), 3), "{}", shown.err);
}

#[test]
fn a_frame_can_take_several_dumps() {
    let bytes = frame("orders");
    for (size, rest) in dumps(&bytes[..4]).into_iter().zip(dumps(&bytes[4..])) {
        let text = format!("{size}\nI (9) app: reading\n{rest}");
        assert_eq!(paste::packets(&text), Some(vec![bytes.clone()]), "{text}");
    }
}

#[test]
fn a_cut_dump_is_not_completed_by_the_next_one() {
    let (cut, whole) = (frame("payments")[..20].to_vec(), frame("orders"));
    let text = esp_hex("I (#) kafka: ", &cut) + &esp_hex("I (#) kafka: ", &whole);
    assert_eq!(paste::packets(&text), Some(vec![cut, whole]));
    assert_eq!(run(&["decode"], text.as_bytes()).code, Some(1));
}

#[test]
fn a_damaged_row_is_refused() {
    let bytes = frame("[1,2,3,4,5]");
    for dump in dumps(&bytes) {
        for damaged in ["00 0 00", "00 0c0", "00 0c\n00", "00 0cI (5) wifi: up\n00"] {
            let text = dump.replacen("00 0c 00", damaged, 1);
            let shown = run(&["decode"], text.as_bytes());
            assert_eq!((shown.code, &*shown.out), (Some(1), ""), "{text}");
            assert!(shown.err.contains("a row of the dump is damaged"), "{text}{}", shown.err);
        }
    }
    let lost_byte = zephyr("   ", 16, &bytes).replacen("0c ", "", 1);
    assert_eq!(paste::parse(&lost_byte), None);
}

#[test]
fn a_lost_row_is_refused_or_reported() {
    let bytes = frame(&"a".repeat(40));
    for dump in dumps(&bytes) {
        let lost = dump.lines().position(|line| line.contains("61 61 61 61 61 61")).unwrap();
        let lines = dump.lines().enumerate().filter(|(index, _)| *index != lost);
        let text: String = lines.map(|(_, line)| format!("{line}\n")).collect();
        let shown = run(&["decode"], text.as_bytes());
        let is_told = shown.err.contains("are missing") || shown.err.contains("lacks");
        assert!(shown.code == Some(1) && is_told, "{text}{}", shown.err);
    }
}

#[test]
fn other_dumps_with_a_bar_in_their_text_are_still_read() {
    assert_eq!(paste::parse("00000000: 7c 00 01  |.."), Some(vec![0x7c, 0, 1]));
    assert_eq!(paste::parse("E 00 01 02 03"), None);
}
