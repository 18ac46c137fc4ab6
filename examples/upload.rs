//! Sends a file of any size as one record to partition 0 of a topic, and prints its offset. Only a chunk of the file is in
//! memory at a time, as on a camera that has its picture in flash.
//!
//!     cargo run --example upload --all-features -- BROKER TOPIC FILE
//!
//! A file above 1 MB needs a topic with a higher `max.message.bytes`.

mod leader;

use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::record::{BatchOptions, Record, ValueSum, large_batch};
use kafka_codec::{Connection, ErrorCode, Pinned, compose, pinned::Nullable};
use std::error::Error;
use std::fs::File;
use std::io::{Read, Seek};

const PRODUCE: Pinned<ProduceRequest<'_>, 8> = Pinned::NEWEST;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [broker, topic, path] = &arguments[..] else {
        return Err("usage: upload BROKER TOPIC FILE".into());
    };
    let (mut file, mut chunk) = (File::open(path)?, [0; 1_024]);

    // The length and the checksum precede the value, so the file is read twice.
    let mut sum = ValueSum::default();
    while let len @ 1.. = file.read(&mut chunk)? {
        sum.update(&chunk[..len]);
    }
    let batch = large_batch(BatchOptions::default(), Record::default(), sum);
    let partition = compose!(PartitionProduceData { index: 0, records: Nullable(Some(batch)) });
    let data = compose!(TopicProduceData { name: topic.as_str(), partition_data: [partition] });
    let request = compose!(ProduceRequest { acks: -1, timeout_ms: 30_000, topic_data: [data] });

    // Both buffers hold the longest name of a topic, and the incoming one also the broker's reason for a refusal.
    let (mut incoming, mut outgoing) = ([0; 1_024], [0; 512]);
    let mut tries = 1..leader::TRIES;
    loop {
        let (leader, _) = leader::find(broker, topic)?;
        let mut kafka = Connection::connect(leader, "upload", &mut incoming, &mut outgoing)?;
        let mut upload = kafka.upload(PRODUCE, request.clone())?;
        file.rewind()?;
        while let len @ 1.. = file.read(&mut chunk)? {
            upload.write_all(&chunk[..len])?;
        }
        let sent = upload.finish()?;
        match kafka.receive(sent)?.only() {
            Ok(partition) => {
                println!("partition 0 offset {}", partition.base_offset);
                return Ok(());
            }
            // A retry can store the record twice. The example `write_records` shows how to prevent that.
            Err(ErrorCode::NotLeaderOrFollower | ErrorCode::UnknownTopicOrPartition)
                if tries.next().is_some() =>
            {
                std::thread::sleep(leader::PAUSE);
            }
            Err(error) => return Err(error.into()),
        }
    }
}
