//! A window of 512 bytes reads single commands of stock clients in all their codecs.
//!
//! `tools/conformance/clients/commands/record` writes the data.

use super::*;
use kafka_codec::record::{Batch, Batches, Compression, Unpacker};

const CLIENTS: [&str; 6] = ["java", "librdkafka", "franz-go", "sarama", "kafkajs", "kafka-python"];
const CODECS: [(&str, Compression); 5] = [
    ("none", Compression::None),
    ("gzip", Compression::Gzip),
    ("snappy", Compression::Snappy),
    ("lz4", Compression::Lz4),
    ("zstd", Compression::Zstd),
];
const WINDOW: usize = 512;
/// Sizes below a batch's header, below a batch, and above all batches together.
const INCOMING: [usize; 7] = [1, 7, 61, 128, 256, 512, 4_096];

/// Returns the key, the value, and the name and value of any header, for each command.
fn commands() -> Vec<Vec<&'static str>> {
    include_str!("../../data/commands.tsv").lines().map(|line| line.split('\t').collect()).collect()
}

/// Returns the batches that the broker has stored for a client with this codec.
fn segment(client: &str, codec: &str) -> Vec<u8> {
    let line = include_str!("../../data/commands.jsonl")
        .lines()
        .map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap())
        .find(|line| line["client"] == client && line["codec"] == codec)
        .unwrap_or_else(|| panic!("{client} lacks {codec}"));
    let hex = line["hex"].as_str().unwrap();
    (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect()
}

/// Calls `check` with a description and a connection for each client, codec and size of the incoming buffer.
fn with_each_log(check: impl Fn(&str, &mut Kafka)) {
    for client in CLIENTS {
        for (codec, _) in CODECS {
            let segment = segment(client, codec);
            for incoming in INCOMING {
                let mut broker = Broker::new();
                for batch in Batches::new(&segment) {
                    let Ok(Batch::Records(batch)) = batch else { panic!("{batch:?}") };
                    broker.log.end = batch.next_offset();
                    broker.log.batches.push((broker.log.end, batch.bytes().to_vec()));
                }
                check(
                    &format!("{client}, {codec}, {incoming} bytes"),
                    &mut broker.connect(incoming),
                );
            }
        }
    }
}

#[test]
fn each_client_has_stored_single_commands_in_each_codec() {
    for client in CLIENTS {
        for (name, codec) in CODECS {
            let (segment, mut codecs) = (segment(client, name), vec![]);
            for batch in Batches::new(&segment) {
                let Ok(Batch::Records(batch)) = batch else { panic!("{batch:?}") };
                assert_eq!(batch.record_count(), 1, "{client}, {name}");
                codecs.push(batch.attributes().compression());
            }
            // These two commands repeat themselves. Some clients do not compress the others, which would not shrink.
            assert_eq!(codecs[2..4], [codec; 2], "{client}");
        }
    }
}

#[test]
fn fetch_returns_each_command_with_its_key_and_header() {
    with_each_log(|case, kafka| {
        let (reader, buffer, window) =
            (&mut PartitionReader::new(0), &mut [0xa5; 256], &mut [0xa5; WINDOW]);
        let (unpacker, mut got) = (&mut Unpacker::new(window), vec![]);
        let mut is_at_end = false;
        while !is_at_end {
            let mut records = kafka.fetch("t", 0, reader, buffer).with_unpacker(unpacker);
            while let Some(record) = block_on(records.next()).expect(case) {
                let StreamedRecord::Whole(record) = record else { panic!("{case}: {record:?}") };
                let headers =
                    record.headers.iter().flat_map(|header| [Some(header.key), header.value]);
                let fields = [record.key, record.value].into_iter().chain(headers);
                let text =
                    |field: Option<&[u8]>| str::from_utf8(field.unwrap()).unwrap().to_owned();
                got.push(fields.map(text).collect::<Vec<_>>());
            }
            is_at_end = records.is_at_end();
        }
        assert_eq!(got, commands(), "{case}");
    });
}

#[test]
fn download_verifies_each_value() {
    with_each_log(|case, kafka| {
        let (reader, page, window) =
            (&mut PartitionReader::new(0), &mut [0xa5; 64], &mut [0xa5; WINDOW]);
        let unpacker = &mut Unpacker::new(window);
        for command in commands() {
            let (mut value, mut is_verified) = (vec![], false);
            let mut pages = kafka.download("t", 0, reader, page).with_unpacker(unpacker);
            while let Some(page) = block_on(pages.next()).expect(case) {
                if let Page::Bytes { bytes, .. } = page {
                    value.extend_from_slice(bytes);
                }
                is_verified = matches!(page, Page::Verified { .. });
            }
            assert_eq!((&value[..], is_verified), (command[1].as_bytes(), true), "{case}");
        }
    });
}
