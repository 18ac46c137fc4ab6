//! Prints records of partition 0 of a topic, without those of aborted transactions.
//!
//!     cargo run --example read_records --all-features -- BROKER TOPIC [OFFSET [COUNT]]
//!
//! It starts at OFFSET, 0 unless given, and ends after COUNT records, 1 unless given. It sends Fetch requests of its own, and
//! receives each response whole. For one partition, the call `fetch` does that in less memory.

mod leader;

use kafka_codec::api::constants::IsolationLevel;
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
use kafka_codec::record::PartitionReader;
use kafka_codec::{Connection, ErrorCode, compose};
use std::error::Error;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [broker, topic, options @ ..] = &arguments[..] else {
        return Err("usage: read_records BROKER TOPIC [OFFSET [COUNT]]".into());
    };
    let offset = options.first().map_or(Ok(0), |text| text.parse())?;
    let count = options.get(1).map_or(Ok(1), |text| text.parse())?;

    let (mut reader, mut left) = (PartitionReader::new(offset), count);
    while left > 0 {
        left -= consume(broker, topic, &mut reader, left)?;
    }
    Ok(())
}

/// Prints up to `count` records, fewer if the partition gets another leader. Returns their number.
fn consume(
    broker: &str,
    topic: &str,
    reader: &mut PartitionReader,
    count: usize,
) -> Result<usize, Box<dyn Error>> {
    let leader = leader::find(broker, topic, leader::IfMissing::Fail)?;
    // The first batch of a response can be as large as the topic allows, by default a little over 1 MiB.
    let (mut incoming, mut outgoing) = (vec![0; 2 << 20], [0; 1_024]);
    let mut kafka = Connection::connect(leader, "read_records", &mut incoming, &mut outgoing)?;

    let (mut printed, mut decompressed) = (0, vec![0; 1 << 20]);
    while printed < count {
        let partitions = [FetchPartition::new(0, reader.next_offset())];
        let request = compose!(FetchRequest {
            max_wait_ms: 500,
            min_bytes: 1,
            max_bytes: 1 << 19,
            isolation_level: IsolationLevel::READ_COMMITTED,
            topics: [compose!(FetchTopic { topic, partitions })],
        });
        let response = kafka.call(&request)?;
        // A response with records can have a throttle time too.
        leader::wait_for_quota(response.throttle_time_ms.try_into().unwrap_or(0));
        let partition = match response.only() {
            Ok(partition) => partition,
            Err(ErrorCode::ThrottlingQuotaExceeded) => continue,
            // The partition may have a new leader, so the caller finds the leader again.
            Err(error) if error.is_retriable() => {
                std::thread::sleep(leader::PAUSE);
                return Ok(printed);
            }
            Err(error) => return Err(error.into()),
        };
        let mut records = reader.read(&partition, &mut decompressed)?;
        while printed < count
            && let Some(record) = records.next()?
        {
            let value = String::from_utf8_lossy(record.value.unwrap_or_default());
            println!("{} {value}", record.offset);
            printed += 1;
        }
    }
    Ok(printed)
}
