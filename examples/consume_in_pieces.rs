//! Prints records of partition 0 of a topic, like `read_records`, but in the memory of a device: two buffers of 512 bytes,
//! 2 KB for aborted transactions, and a window of 64 KB for batches in gzip and LZ4.
//!
//!     cargo run --example consume_in_pieces --all-features -- BROKER TOPIC [OFFSET [COUNT]]
//!
//! Batches can be larger than the buffers. Only each record has to fit.

mod leader;

use kafka_codec::api::constants::IsolationLevel;
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
use kafka_codec::record::{PartitionReader, StreamedRecord, TransactionSlot, Unpacker};
use kafka_codec::{BatchFault, Connection, ErrorKind, compose};
use std::error::Error;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [broker, topic, options @ ..] = &arguments[..] else {
        return Err("usage: consume_in_pieces BROKER TOPIC [OFFSET [COUNT]]".into());
    };
    let offset = options.first().map_or(Ok(0), |text| text.parse())?;
    let mut left = options.get(1).map_or(Ok(1), |text| text.parse())?;

    // This uses larger buffers. docs/codec.md finds the leader with small ones.
    let (leader, topic_id) = leader::find(broker, topic, leader::IfMissing::Fail)?;

    let (mut for_connection, mut for_record) = ([0; 512], [0; 512]);
    let (incoming, outgoing) = for_connection.split_at_mut(256);
    let mut kafka = Connection::connect(leader, "consume_in_pieces", incoming, outgoing)?;
    let mut reader = PartitionReader::new(offset);
    let mut window = [0; 1 << 16];
    let mut unpacker = Unpacker::new(&mut window);
    let mut aborted = [TransactionSlot::EMPTY; 128];
    'fetch: while left > 0 {
        let partitions = [FetchPartition::new(0, reader.next_offset())];
        let request = compose!(FetchRequest {
            max_wait_ms: 500,
            min_bytes: 1,
            max_bytes: 1 << 14,
            isolation_level: IsolationLevel::READ_COMMITTED,
            topics: [compose!(FetchTopic { topic: topic.as_str(), topic_id, partitions })],
        });
        let sent = kafka.send(&request)?;

        let mut records = reader
            .stream(&mut for_record)
            .with_unpacker(&mut unpacker)
            .with_transactions(&mut aborted)
            .at_least_once();
        let mut events = kafka.events(sent);
        while let Some(event) = events.next()? {
            while left > 0
                && let Some(record) = records.next(&event).transpose()
            {
                match record {
                    Ok(StreamedRecord::Whole(record)) => {
                        let value = String::from_utf8_lossy(record.value.unwrap_or_default());
                        println!("{} {value}", record.offset);
                    }
                    Ok(StreamedRecord::TooLarge { offset, need }) => {
                        eprintln!("{offset} needs a buffer of {need} bytes");
                    }
                    // The table was too small. A program that retries after any error needs no such case.
                    Err(error) if error.kind == ErrorKind::Batch(BatchFault::Transactions) => {
                        continue 'fetch;
                    }
                    Err(error) => return Err(error.into()),
                }
                left -= 1;
            }
        }
    }
    Ok(())
}
