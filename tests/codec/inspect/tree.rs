//! Compares trees with the pages of the protocol reference, and with the bytes that they describe.

use super::{bodies, frames, message, smallest_frame, unhex};
use kafka_codec::api::fetch::{FetchResponse, NodeEndpoint};
use kafka_codec::inspect::{Framing, Part, Subject, Tone, Tree};
use kafka_codec::schema::MessageSchema;
use kafka_codec::{Message, Records};
use std::ops::Range;

fn tree(message: &MessageSchema, version: i16, framing: Framing, bytes: &[u8]) -> String {
    format!("{}", Tree::new(Subject::new(message, version, framing, bytes).expect("a subject")))
}

#[test]
fn trees_are_those_of_the_pages() {
    for (name, page) in [
        ("AlterConfigsRequest", include_str!("../../data/AlterConfigsRequest.tree")),
        ("AlterConfigsResponse", include_str!("../../data/AlterConfigsResponse.tree")),
    ] {
        let frame = smallest_frame(message(name), 2);
        let subject = Subject::new(message(name), 2, Framing::Size, &frame).expect("a subject");
        assert_eq!(format!("{}", Tree::new(subject).without_descriptions()), page);
        // The descriptions are only added at the end, in their own column.
        let full = format!("{}", Tree::new(subject));
        let column = full.lines().next().map(str::len).expect("a line") + 1;
        for (full, bare) in full.lines().zip(page.lines()) {
            let about = full.strip_prefix(bare).expect(full);
            assert!(about.is_empty() || about.starts_with("  "), "{full}");
            assert!(!about.ends_with("..."), "{full}");
            assert!(full.len() <= column || &full[column - 1..column + 1] == "  ", "{full}");
        }
    }
}

#[test]
fn rows_are_those_of_the_pages() {
    for (name, rows) in [
        ("AlterPartitionRequest", include_str!("../../data/AlterPartitionRequest.rows")),
        ("AlterPartitionResponse", include_str!("../../data/AlterPartitionResponse.rows")),
    ] {
        let frame = smallest_frame(message(name), 3);
        let subject = Subject::new(message(name), 3, Framing::Size, &frame).expect("a subject");
        let tree = format!("{}", Tree::new(subject).without_descriptions());
        let cells = |line: &str| {
            let row = line.trim_start_matches(['|', '+', '-', ' ']);
            row.split_whitespace().collect::<Vec<_>>().join(" ")
        };
        assert_eq!(tree.lines().map(cells).collect::<Vec<_>>(), rows.lines().collect::<Vec<_>>());
    }
}

/// Returns the depth, the name and the span of a row.
fn parsed(line: &str) -> (usize, &str, Range<usize>) {
    let depth = line.find("+-- ").map_or(0, |at| at / 4 + 1);
    let name = line[depth * 4..].split("  ").next().expect("a name");
    let (_, span) = line.split_once("[0x").expect(line);
    let (start, rest) = span.split_once(", ").expect(line);
    let (len, _) = rest.split_once('B').expect(line);
    let start = usize::from_str_radix(start, 16).expect(line);
    (depth, name, start..start + len.parse::<usize>().expect(line))
}

/// Checks that the children of each row cover all of its bytes, one after another.
pub(super) fn assert_tiles(tree: &str, len: usize) {
    let rows: Vec<_> = tree.lines().map(parsed).collect();
    assert_eq!(rows[0].2, 0..len, "{tree}");
    for (index, (depth, name, span)) in rows.iter().enumerate() {
        let below: Vec<_> = rows[index + 1..].iter().take_while(|row| row.0 > *depth).collect();
        let children: Vec<_> = below.iter().filter(|row| row.0 == depth + 1).collect();
        let Some(first) = children.first() else { continue };
        // The count of tagged fields has no row of its own.
        let counted = if *name == "tagged_fields" { 1 } else { 0 };
        assert_eq!(first.2.start, span.start + counted, "{name} in\n{tree}");
        assert!(children.is_sorted_by(|a, b| a.2.end == b.2.start), "{name} in\n{tree}");
        assert_eq!(children.last().map(|row| row.2.end), Some(span.end), "{name} in\n{tree}");
    }
}

#[test]
fn rows_take_every_byte() {
    for (message, version, frame) in frames() {
        assert_tiles(&tree(message, version, Framing::Size, &frame), frame.len());
    }
    for (message, version, body) in bodies() {
        assert_tiles(&tree(message, version, Framing::Body, &body), body.len());
    }
}

#[test]
fn guides_end_at_the_last_part() {
    for (message, version, body) in bodies() {
        let tree = tree(message, version, Framing::Body, &body);
        let lines: Vec<_> = tree.lines().collect();
        for (index, line) in lines.iter().enumerate() {
            let (depth, ..) = parsed(line);
            let ends_with = |at: usize| {
                let later = lines[index + 1..].iter().map(|line| parsed(line).0);
                later.take_while(|other| *other >= at).all(|other| other > at)
            };
            for at in 1..depth {
                let guide = if ends_with(at) { "    " } else { "|   " };
                assert_eq!(&line[(at - 1) * 4..at * 4], guide, "{line} in\n{tree}");
            }
        }
    }
}

#[test]
fn what_is_cut_off_prints_up_to_the_fault() {
    for (message, version, frame) in frames().filter(|(m, v, _)| m.latest_stable() == *v) {
        let whole = tree(message, version, Framing::Size, &frame);
        for len in 0..frame.len() {
            let bytes = &frame[..len];
            let subject = Subject::new(message, version, Framing::Size, bytes).expect("a subject");
            let printed = format!("{}", Tree::new(subject).without_descriptions());
            assert!(printed.lines().count() <= whole.lines().count());
            for line in printed.lines() {
                assert!(parsed(line).2.end <= len, "{line}");
            }
            // The body has a row with a length only if all of its fields are complete.
            let body =
                printed.lines().find(|line| line.starts_with("+-- ") && line.contains("B+]"));
            let fault = subject.check().expect_err("cut off");
            assert!(body.is_some() || fault.offset <= 4, "{len}: {printed}");
        }
    }
}

/// Returns the cells of the first row with this name.
pub(super) fn row(tree: &str, name: &str) -> String {
    let line = tree.lines().find(|line| parsed(line).1 == name).expect(tree);
    let cells = line.split_once(name).expect(line).1.split("  ").map(str::trim);
    let cells: Vec<_> = cells.filter(|cell| !cell.is_empty()).take(3).collect();
    cells.join(" | ")
}

#[test]
fn values_say_what_they_are() {
    let nodes = [NodeEndpoint { node_id: 7, host: "a\n\u{1b}\"é", ..Default::default() }];
    let response = FetchResponse {
        error_code: 70,
        session_id: -1,
        node_endpoints: (&nodes).into(),
        ..Default::default()
    };
    let mut buffer = [0; 100];
    let len = response.encode(17, &mut buffer).expect("a body");
    let tree = tree(message("FetchResponse"), 17, Framing::Body, &buffer[..len]);
    assert_tiles(&tree, len);
    assert_eq!(row(&tree, "ErrorCode"), "int16 | = 70 (FETCH_SESSION_ID_NOT_FOUND) | [0x0004, 2B]");
    assert_eq!(row(&tree, "SessionId"), "int32 | = -1 | [0x0006, 4B]");
    assert_eq!(row(&tree, "Responses"), "[]FetchableTopicResponse | = 0 elements | [0x000a, 1B]");
    assert_eq!(row(&tree, "tagged_fields"), "uvarint | = 1 | [0x000b, 21B]");
    assert_eq!(row(&tree, "tag 0"), "tagged_field | = 18 bytes | [0x000c, 20B]");
    let host = r#"string | = "a\n\u001b\"é" (compact, len+1=7) | [0x0013, 7B]"#;
    assert_eq!(row(&tree, "Host"), host);
    assert_eq!(row(&tree, "Rack"), "string | = null (compact, len+1=0) | [0x001e, 1B]");
}

#[test]
fn classic_lengths_and_nulls() {
    let body = unhex("ffffffff01");
    let metadata = tree(message("MetadataRequest"), 4, Framing::Body, &body);
    let topics = "[]MetadataRequestTopic | = null (int32 count=-1) | [0x0000, 4B]";
    assert_eq!(row(&metadata, "Topics"), topics);
    let body = unhex("0000000361ff62");
    let sasl = Subject::new(message("SaslAuthenticateRequest"), 0, Framing::Body, &body);
    let sasl = Tree::new(sasl.expect("a subject").with_secrets()).to_string();
    let bytes = "bytes | = 3 bytes 61ff62 (int32 len=3) | [0x0000, 7B]";
    assert_eq!(row(&sasl, "AuthBytes"), bytes);
    let body = unhex("00ff0100");
    let topics = tree(message("DescribeTopicPartitionsRequest"), 0, Framing::Body, &body);
    assert!(topics.ends_with("+\n") || topics.contains("B+]"), "{topics}");
    let body = unhex("0100000001ff00");
    let topics = tree(message("DescribeTopicPartitionsRequest"), 0, Framing::Body, &body);
    assert_eq!(row(&topics, "Cursor"), "Cursor | = null | [0x0005, 1B]");
}

#[test]
fn long_values_are_cut() {
    let mut body = vec![0, 200];
    body.extend([b'x'; 200]);
    let tree = tree(message("SaslHandshakeRequest"), 0, Framing::Body, &body);
    let expected = format!("string | = \"{}\"... (int16 len=200) | [0x0000, 202B]", "x".repeat(48));
    assert_eq!(row(&tree, "Mechanism"), expected);
}

#[test]
fn trees_fit_the_width() {
    let width = |tree: &str| tree.lines().map(|line| line.chars().count()).max().expect("a line");
    for (message, version, frame) in frames().filter(|(m, v, _)| m.latest_stable() == *v) {
        let subject = Subject::new(message, version, Framing::Size, &frame).expect("a subject");
        let tree = Tree::new(subject);
        let widest = width(&tree.to_string());
        assert_eq!(tree.within(widest).to_string(), tree.to_string());
        for limit in [20, 80, 120] {
            let fitted = tree.within(limit).to_string();
            assert!(width(&fitted) <= limit, "{fitted}");
            assert_eq!(fitted.lines().count(), tree.to_string().lines().count());
        }
    }
}

#[test]
fn narrow_trees_lose_descriptions_then_offsets_then_types() {
    let frame = smallest_frame(message("AlterConfigsRequest"), 2);
    let subject = Subject::new(message("AlterConfigsRequest"), 2, Framing::Size, &frame);
    let tree = Tree::new(subject.expect("a subject"));
    let page = include_str!("../../data/AlterConfigsRequest.tree");
    assert_eq!(tree.within(102).to_string(), page);
    let has = |width| {
        let fitted = tree.within(width).to_string();
        let row = fitted.lines().find(|line| line.contains("ValidateOnly")).expect("a row");
        row.split_whitespace().skip(2).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(has(102), "bool = false [0x0017, 1B]");
    assert_eq!(has(101), "bool = false");
    assert_eq!(has(70), "= false");
}

#[test]
fn texts_are_inked() {
    fn ink(tone: Tone) -> (&'static str, &'static str) {
        match tone {
            Tone::Name(Part::TaggedFields) => ("<t>", "</t>"),
            Tone::Error => ("<e>", "</e>"),
            _ => ("", ""),
        }
    }
    let body = unhex("00000000 000300 00".replace(' ', "").as_str());
    let heartbeat = message("HeartbeatResponse");
    let subject = Subject::new(heartbeat, 4, Framing::Body, &body).expect("a subject");
    let tree = Tree::new(subject);
    let inked = tree.inked(ink).to_string();
    assert!(inked.contains("<e>= 3 (UNKNOWN_TOPIC_OR_PARTITION)</e>"), "{inked}");
    assert!(inked.contains("+-- <t>tagged_fields</t>"), "{inked}");
    let plain = inked.replace("<e>", "").replace("</e>", "").replace("<t>", "").replace("</t>", "");
    assert_eq!(plain, tree.to_string());
}

#[test]
fn long_descriptions_are_cut_only_at_the_width() {
    let frame = smallest_frame(message("AlterConfigsRequest"), 2);
    let subject = Subject::new(message("AlterConfigsRequest"), 2, Framing::Size, &frame);
    let tree = Tree::new(subject.expect("a subject"));
    let whole = tree.to_string();
    let widest = whole.lines().map(|line| line.chars().count()).max().expect("a line");
    let cut = tree.within(widest - 1).to_string();
    assert!(!whole.contains("...") && cut.matches("...").count() == 1, "{cut}");
}

#[test]
fn full_trees_cut_nothing() {
    let mut body = vec![0, 0, 1, 0];
    body.extend([0xff; 256]);
    let message = message("SaslAuthenticateRequest");
    let subject = Subject::new(message, 0, Framing::Body, &body).expect("a subject").with_secrets();
    assert!(!Tree::new(subject).to_string().contains(&"ff".repeat(25)));
    assert!(Tree::new(subject).full().to_string().contains(&"ff".repeat(256)));
}

#[test]
fn records_are_shown_to_the_header_of_a_record() {
    use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
    // A batch with one record: key "k", value null, and a header "h" with the value "v".
    let mut batch = unhex("000000000000000000000000ffffffff02000000000010");
    batch.extend([0; 34]);
    batch.extend(unhex("00000001"));
    batch.extend(unhex("16000304026b01020268027617000304026b010202680276"));
    let batch_length = batch.len() as u32 - 12;
    batch[8..12].copy_from_slice(&batch_length.to_be_bytes());
    let partitions =
        [PartitionProduceData { index: 0, records: Some(Records(&batch)), ..Default::default() }];
    let topics = [TopicProduceData { partition_data: (&partitions).into(), ..Default::default() }];
    let request = ProduceRequest { topic_data: (&topics).into(), ..Default::default() };
    let mut buffer = [0; 200];
    let len = request.encode(9, &mut buffer).expect("a body");
    let tree = tree(message("ProduceRequest"), 9, Framing::Body, &buffer[..len]);
    assert_tiles(&tree, len);
    let cells = |name| row(&tree, name).split(" | ").nth(1).map(str::to_owned).expect("a value");
    assert_eq!(cells("Attributes"), "= 16 (transactional)");
    assert_eq!(cells("RecordCount"), "= 1");
    assert_eq!(cells("TimestampDelta"), "= -2");
    assert_eq!(cells("OffsetDelta"), "= 2");
    assert_eq!(cells("Headers"), "= 1 element");
    // A length of -12 bytes is not a record.
    let rest = "bytes | = 12 bytes 17000304026b010202680276 | [0x0058, 12B]";
    assert_eq!(row(&tree, "rest"), rest);
}

/// Programs that print trees in another form get each row with its place.
#[test]
fn rows_are_inside_of_the_row_above_them() {
    for (message, version, body) in bodies() {
        let subject = Subject::new(message, version, Framing::Body, &body).unwrap();
        let whole = 0..body.len() as u32;
        let mut open = vec![whole];
        Tree::new(subject).for_each(|row| {
            let (span, at) = (row.span(), format!("{} v{version}: {}", message.name(), row.name));
            open.truncate(row.depth() + 1);
            let around = open.last().unwrap();
            assert!(around.start <= span.start && span.end <= around.end, "{at}");
            assert!(!row.is_cut() && !row.is_decompressed(), "{at}");
            open.push(span);
        });
    }
}
