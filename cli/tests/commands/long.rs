//! Input that is longer than memory, or still being written, and output that nobody reads.

use super::{data, lines, run, text, unhex};
use kafka_codec::record::{BatchOptions, Compression, Record, RecordBatch, encode_batch};
use kafka_codec_cli::{hex, write};
use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;

const FORMS: [&str; 5] = ["tree", "json", "kafka-json", "layout", "events"];

/// The time after which a test fails instead of hanging.
const PATIENCE: Duration = Duration::from_secs(60);

/// Returns a batch of one record with a value of `len` bytes.
fn batch(base_offset: i64, len: usize) -> Vec<u8> {
    let value = vec![b'v'; len];
    let record = Record { value: Some(&value), ..Record::default() };
    let options = BatchOptions { base_offset, ..BatchOptions::default() };
    write::to_vec(len + 100, |buffer| encode_batch(options, [record], buffer)).expect("a batch")
}

fn spawn(args: &[&str]) -> Child {
    let mut command = Command::new(env!("CARGO_BIN_EXE_kafka-codec"));
    command.args(args).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command.spawn().expect("the binary")
}

/// A command whose standard input stays open.
struct Live {
    child: Child,
    input: ChildStdin,
    chunks: Receiver<Vec<u8>>,
    out: Vec<u8>,
}

impl Live {
    fn new(args: &[&str]) -> Self {
        let mut child = spawn(args);
        let input = child.stdin.take().expect("a pipe");
        let mut out = BufReader::new(child.stdout.take().expect("a pipe"));
        let (sender, chunks) = mpsc::channel();
        thread::spawn(move || {
            while let Ok(chunk @ [_, ..]) = out.fill_buf() {
                let len = chunk.len();
                let _ = sender.send(chunk.to_vec());
                out.consume(len);
            }
        });
        Self { child, input, chunks, out: Vec::new() }
    }

    /// Writes `bytes`, and waits for more output.
    fn answer(&mut self, bytes: &[u8]) {
        self.input.write_all(bytes).expect("a reader");
        self.out.extend(self.chunks.recv_timeout(PATIENCE).expect("output before the end"));
    }

    /// Writes the last bytes, and returns all output.
    fn finish(mut self, bytes: &[u8]) -> super::Run {
        // Writing fails if the command ends at a fault.
        let _ = self.input.write_all(bytes);
        drop(self.input);
        self.out.extend(self.chunks.iter().flatten());
        let end = self.child.wait_with_output().expect("an end");
        let [out, err] = [self.out, end.stderr].map(|it| String::from_utf8(it).expect("UTF-8"));
        super::Run { out, err, code: end.status.code() }
    }
}

/// Runs a command that has to print something for the bytes before `split` while it waits for the others.
fn run_split(args: &[&str], input: &[u8], split: usize) -> super::Run {
    let mut live = Live::new(args);
    live.answer(&input[..split]);
    live.finish(&input[split..])
}

/// Returns the words in the rows of a tree, without the first row and the lines before the names.
fn words(tree: &str) -> Vec<&str> {
    tree.lines().skip(1).flat_map(str::split_whitespace).filter(|word| *word != "|").collect()
}

#[test]
fn a_log_in_parts_prints_the_same_as_a_whole_one() {
    for name in ["coordinators.log", "metadata.log"] {
        let log = std::fs::read(data(name)).expect("a file");
        thread::scope(|scope| {
            for form in FORMS {
                let log = &log;
                scope.spawn(move || {
                    let args = ["decode", "--show-secrets", "--as", form];
                    let (whole, parts) = (run(&args, log), run_split(&args, log, 1_000));
                    assert_eq!((parts.code, &*parts.err), (Some(0), ""), "{name} {form}");
                    match form {
                        "tree" => assert_eq!(words(&parts.out), words(&whole.out), "{name}"),
                        _ => assert_eq!(parts.out, whole.out, "{name} {form}"),
                    }
                });
            }
        });
    }
}

#[test]
fn secrets_in_a_later_part_are_masked() {
    let log = std::fs::read(data("metadata.log")).expect("a file");
    let first = RecordBatch::decode_prefix(&log).expect("a batch").0.bytes().len();
    for (form, mask) in [("json", "\"***\""), ("kafka-json", "***\"\n"), ("layout", "X secret")] {
        let shown = run_split(&["decode", "--as", form], &log, first);
        assert!(shown.out.contains(mask), "{form}: {}", shown.out);
    }
}

#[test]
fn compressed_batches_of_each_part_have_a_layout() {
    let plain = batch(0, 100);
    let plain = RecordBatch::decode(&plain).expect("a batch");
    let packed = write::to_vec(500, |buffer| plain.compress_into(Compression::Lz4, buffer));
    let packed = packed.expect("a batch");
    let shown = run_split(&["decode", "--as", "layout"], &packed.repeat(2), packed.len());
    for at in [0, packed.len()] {
        assert!(shown.out.contains(&format!("from the batch at 0x{at:04x}:")), "{}", shown.out);
    }
}

#[test]
fn text_is_decoded_while_it_is_written() {
    use base64ct::{Base64, Encoding as _};
    let log = std::fs::read(data("coordinators.log")).expect("a file");
    let args = ["decode", "--as", "json"];
    for text in [hex::print(&log), Base64::encode_string(&log)] {
        let wrapped = text.as_bytes().chunks(75).collect::<Vec<_>>().join(&b"\r\n"[..]);
        let shown = run_split(&args, &wrapped, 1_001);
        assert_eq!((shown.code, shown.out), (Some(0), run(&args, &log).out));
        let stray = run_split(&args, &[&wrapped[..1_001], b"!"].concat(), 1_001);
        assert!(stray.code == Some(1) && stray.err.contains("character 1002"), "{}", stray.err);
    }
    let frames = &lines("captures.jsonl")[..2];
    for text in [format!("{}\n{}", frames[0], frames[1]), format!("[{},{}]", frames[0], frames[1])]
    {
        let shown = run_split(&args, text.as_bytes(), frames[0].to_string().len() + 5);
        assert_eq!((shown.code, shown.out), (Some(0), run(&args, text.as_bytes()).out));
    }
}

#[test]
fn records_are_encoded_while_they_are_written() {
    let json = br#"[{"value": "a"}, {"value": "b", "batch": {}}, {"value": "c"}]"#;
    let shown = run_split(&["encode", "--records"], json, 46);
    assert_eq!((shown.code, shown.out), (Some(0), run(&["encode", "--records"], json).out));
}

#[test]
fn a_fault_in_a_later_part_has_its_offset_in_the_input() {
    let (first, second) = (batch(0, 187), batch(1, 187));
    assert_eq!(first.len(), 0x101);
    let changed = |at: usize, byte| [&second[..at], &[byte], &second[at + 1..]].concat();
    let zeros = vec![0; 9 << 20];
    for (tail, says) in [
        (second[..100].to_vec(), "byte 0x0101: "),
        (changed(100, 0), "byte 0x0112: record batch: checksum"),
        (changed(16, 3), "byte 0x0111: "),
        ([&zeros[..], &second].concat(), "byte 0x0109: "),
        ([&changed(8, 0x7f), &zeros[..]].concat(), "byte 0x0109: the length says"),
        ([changed(8, 6), second.repeat(40_000)].concat(), "but the batch ends after 245"),
    ] {
        let shown = run_split(&["decode", "--as", "json"], &[&first[..], &tail].concat(), 0x101);
        assert!(shown.code == Some(1) && shown.err.contains(says), "{says}: {}", shown.err);
        let json: serde_json::Value = serde_json::from_str(&shown.out).expect("JSON");
        assert_eq!(json[0]["offset"], 0);
    }
    let padded = run_split(&["decode", "--as", "json"], &[&first[..], &zeros].concat(), 0x105);
    assert_eq!((padded.code, &*padded.err), (Some(0), ""));
}

#[test]
fn a_long_file_of_frames_ends_after_the_first() {
    let frame = unhex(&super::sized(text(&lines("captures.jsonl")[0], "hex")));
    let shown = run(&["decode"], &frame.repeat((9 << 20) / frame.len()));
    let says = format!("byte 0x{:04x}: more bytes follow", frame.len());
    assert!(shown.code == Some(1) && shown.err.contains(&says), "{}", shown.err);
    assert_eq!(shown.out, run(&["decode"], &frame).out);
}

#[cfg(target_os = "linux")]
#[test]
fn memory_does_not_grow_with_a_segment() {
    let (mut live, batch) = (Live::new(&["decode"]), batch(0, 1 << 20));
    // The tree looks no further than the first byte of a value that is not text.
    let mut batch = [&batch[..100], &[0xff], &batch[101..]].concat();
    kafka_codec::record::RecordBatchMut::decode(&mut batch).expect("a batch").update_crc();
    live.answer(&batch.repeat(48));
    let status = std::fs::read_to_string(format!("/proc/{}/status", live.child.id()));
    let status = status.expect("a process");
    let peak = status.split_whitespace().skip_while(|word| *word != "VmHWM:").nth(1);
    let kilobytes: usize = peak.expect("the peak").parse().expect("a number");
    assert!(kilobytes < 32 << 10, "{kilobytes} kB");
    assert_eq!(live.finish(b"").out.matches("+-- RecordBatch[").count(), 48);
}

#[test]
fn a_closed_pipe_ends_each_command_quietly() {
    let damaged = [batch(0, 100), vec![0xff; 100]].concat();
    let capture = std::fs::read(data("librdkafka.pcap")).expect("a file");
    let mut commands = FORMS.map(|form| (vec!["decode", "--as", form], &damaged[..])).to_vec();
    commands.push((vec!["pcap", "-"], &capture));
    commands.push((vec!["encode", "--records"], b"[{}]"));
    for (args, input) in commands {
        let mut child = spawn(&args);
        drop(child.stdout.take());
        let _ = child.stdin.take().expect("a pipe").write_all(input);
        let end = child.wait_with_output().expect("an end");
        assert_eq!((end.status.code(), &end.stderr[..]), (Some(0), &b""[..]), "{args:?}");
    }
    let mut child = spawn(&["decode"]);
    drop(child.stderr.take());
    assert_eq!(child.wait_with_output().expect("an end").status.code(), Some(1));
}

#[test]
fn a_column_can_be_wider_than_a_formatter_pads() {
    let shown = run(&["decode", "--full"], &batch(0, 70_000));
    assert_eq!((shown.code, &*shown.err), (Some(0), ""));
}
