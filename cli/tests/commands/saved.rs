//! Input as editors, shells and brokers save it.

use super::{data, lines, run};
use kafka_codec::record::{Compress as _, Compression};
use serde_json::Value as Json;

const DUMP: &str = "\
00000000: 0000 002b 000c 0004 0000 0019 0007 6269  ...+..........bi
00000010: 6c6c 696e 6700 0872 6570 6f72 7473 0000  lling..reports..
00000020: 0007 0b63 6f6e 7375 6d65 722d 3100 00    ...consumer-1..
";

/// Returns a text in each encoding, with each kind of line end.
fn saved(text: &str) -> Vec<Vec<u8>> {
    let mut files = Vec::new();
    for (mark, end) in [("\u{feff}", "\r\n"), ("", "\r\n"), ("", "\r")] {
        let text = format!("{mark}{text}\n").replace('\n', end);
        files.push(text.encode_utf16().flat_map(u16::to_le_bytes).collect());
        files.push(text.encode_utf16().flat_map(u16::to_be_bytes).collect());
        files.push(text.into_bytes());
    }
    files
}

fn compress(mut codec: Compression, content: &[u8]) -> Vec<u8> {
    let mut file = vec![0; content.len() + 1_000];
    let len = codec.compress(content, &mut file).expect("enough room");
    file[..len].to_vec()
}

/// Checks that a command succeeds, and prints the same for `plain` as for each of `files`.
fn assert_same(args: &[&str], plain: &[u8], files: Vec<Vec<u8>>) {
    let expected = run(args, plain).out;
    assert!(!expected.is_empty());
    for (index, file) in files.iter().enumerate() {
        let shown = run(args, file);
        assert_eq!((shown.code, &*shown.err), (Some(0), ""), "{args:?}, file {index}");
        assert_eq!(shown.out, expected, "{args:?}, file {index}");
    }
}

#[test]
fn hex_is_read_in_each_encoding() {
    let mut files = saved(DUMP);
    // A code page has one byte for a middle dot.
    files.push(DUMP.bytes().map(|byte| if byte == b'.' { 0xb7 } else { byte }).collect());
    assert_same(&["decode"], DUMP.as_bytes(), files);
}

#[test]
fn lines_of_json_are_read_in_each_encoding_and_layout() {
    let objects = &lines("captures.jsonl")[..2];
    let text = format!("{}\n{}\n", objects[0], objects[1]);
    let mut files = saved(&text);
    files.push(format!("\n{:#}\n\n{:#}", objects[0], objects[1]).into());
    files.push(Json::from(objects).to_string().into());
    assert_same(&["decode"], text.as_bytes(), files);
}

#[test]
fn json_is_encoded_from_each_encoding() {
    let (args, json) = (["encode", "Heartbeat", "--version", "4"], "{\n\"groupId\": \"é😀\"\n}");
    assert_same(&args, json.as_bytes(), saved(json));
    for (input, says) in [(&b" \r\n"[..], "is empty"), (b"{\"groupId\": \"\xe9\"}", "as UTF-8")] {
        let shown = run(&args, input);
        assert!(shown.code == Some(1) && shown.err.contains(says), "{}", shown.err);
    }
}

#[test]
fn compressed_files_are_opened() {
    for (command, name) in [("pcap", "librdkafka.pcap"), ("decode", "coordinators.log")] {
        let plain = std::fs::read(data(name)).expect("a file");
        let codecs = [Compression::Gzip, Compression::Zstd, Compression::Lz4];
        assert_same(&[command, "-"], &plain, codecs.map(|codec| compress(codec, &plain)).into());
    }
}

#[test]
fn an_incomplete_compressed_capture_is_read_up_to_its_end() {
    let plain = std::fs::read(data("librdkafka.pcap")).expect("a file");
    let file = compress(Compression::Gzip, &plain);
    let shown = run(&["pcap", "-"], &file[..file.len() / 2]);
    assert!(shown.out.contains("> Produce v10"), "{}", shown.out);
    assert!(shown.code == Some(1) && shown.err.contains("is incomplete"), "{}", shown.err);
}

#[test]
fn what_is_no_capture_is_named() {
    for (input, says) in [
        (&b""[..], "the capture is empty"),
        (b"\xd4\xc3\xb2\xa1\x02\0", "ends within its header"),
        (b"hi", "neither a pcap nor"),
        (b"\xfd7zXZ\0", "unpack it first"),
        (b"\xff\xfe\x48\x25\x1c\x25", "not with `>`"),
    ] {
        let shown = run(&["pcap", "-"], input);
        assert_eq!((shown.code, &*shown.out), (Some(1), ""), "{input:?}");
        assert!(shown.err.contains(says), "{}", shown.err);
    }
}

#[test]
fn a_preallocated_segment_ends_at_its_zeros() {
    let segment = std::fs::read(data("coordinators.log")).expect("a file");
    let padded = |zeros| [&segment[..], &vec![0; zeros]].concat();
    for form in ["tree", "json", "layout", "events"] {
        assert_same(&["decode", "--as", form], &segment, vec![padded(8), padded(100_000)]);
    }
    let unused = run(&["decode", "--as", "json"], &[0; 100_000]);
    assert_eq!((unused.code, &*unused.out), (Some(0), "[]\n"));
    assert!(unused.err.starts_with("No records"), "{}", unused.err);
}

#[test]
fn zeros_hide_no_fault_of_a_segment() {
    let segment = std::fs::read(data("coordinators.log")).expect("a file");
    let hole = [&segment[..], &[0; 10_000], &segment].concat();
    let torn = [&segment[..segment.len() - 20], &[0; 10_000]].concat();
    for file in [hole, torn] {
        let shown = run(&["decode"], &file);
        assert!(shown.code == Some(1) && shown.err.starts_with("records, "), "{}", shown.err);
    }
}

#[test]
fn a_segment_with_a_damaged_first_batch_is_recognised() {
    let mut segment = std::fs::read(data("segment.log")).expect("a file");
    segment[70] ^= 1;
    let shown = run(&["decode"], &segment);
    assert!(shown.code == Some(1) && shown.err.contains("checksum does not"), "{}", shown.err);
}

#[test]
fn other_files_of_a_broker_are_named() {
    for (name, says) in [
        ("0.timeindex", "an index"),
        ("0.snapshot", "producers"),
        ("leader-epoch-checkpoint", "offsets"),
    ] {
        let shown = run(&["decode", name], b"");
        assert!(shown.code == Some(1) && shown.err.contains(says), "{}", shown.err);
    }
}

#[test]
fn a_file_of_the_user_is_read_with_any_extension() {
    let file = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("request.snapshot");
    std::fs::write(&file, DUMP).expect("a file");
    let shown = run(&["decode", file.to_str().expect("UTF-8")], b"");
    assert!(shown.code == Some(0) && shown.out.starts_with("HeartbeatRequest"), "{}", shown.err);
}
