//! Sends a file of any size as one record to partition 0 of a topic, or downloads such a record, and prints its offset. Only
//! a chunk of the file is in memory at a time, as on a camera that has its pictures and its firmware in flash.
//!
//!     cargo run --example upload --all-features -- BROKER TOPIC FILE
//!     cargo run --example upload --all-features -- BROKER TOPIC FILE --download OFFSET
//!
//! A file above 1 MB needs a topic with a higher `max.message.bytes`. A download takes the first committed record with a
//! value from OFFSET on. It writes FILE.part, and renames that once it is verified.

mod leader;

use kafka_codec::api::constants::IsolationLevel;
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::record::{
    BatchOptions, PartitionReader, Record, RecordEvent, ValueSum, large_batch,
};
use kafka_codec::{
    BatchFault, Connection, ErrorCode, ErrorKind, Pinned, compose, pinned::Nullable,
};
use std::error::Error;
use std::fs::{self, File};
use std::io::{Read, Seek, Write};
use std::time::UNIX_EPOCH;

const FETCH: Pinned<FetchRequest<'_>, 6> = Pinned::NEWEST;
const PRODUCE: Pinned<ProduceRequest<'_>, 7> = Pinned::NEWEST;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let offset = match &arguments[..] {
        [broker, topic, path] => upload(broker, topic, path)?,
        [broker, topic, path, option, offset] if option == "--download" => {
            let partial = format!("{path}.part");
            let downloaded = download(broker, topic, offset.parse()?, File::create(&partial)?);
            match downloaded {
                Ok(_) => fs::rename(partial, path)?,
                Err(_) => fs::remove_file(partial)?,
            }
            downloaded?
        }
        _ => return Err("usage: upload BROKER TOPIC FILE [--download OFFSET]".into()),
    };
    println!("partition 0 offset {offset}");
    Ok(())
}

fn upload(broker: &str, topic: &str, path: &str) -> Result<i64, Box<dyn Error>> {
    let (mut file, mut chunk) = (File::open(path)?, [0; 1_024]);

    // The length and the checksum precede the value, so the file is read twice.
    let mut sum = ValueSum::default();
    while let len @ 1.. = file.read(&mut chunk)? {
        sum.update(&chunk[..len]);
    }
    let timestamp = UNIX_EPOCH.elapsed()?.as_millis() as i64;
    let batch =
        large_batch(BatchOptions::default(), Record { timestamp, ..Default::default() }, sum);
    let partition = compose!(PartitionProduceData { index: 0, records: Nullable(Some(batch)) });
    let data = compose!(TopicProduceData { name: topic, partition_data: [partition] });
    let request = compose!(ProduceRequest { acks: -1, timeout_ms: 30_000, topic_data: [data] });

    // Both buffers hold the longest name of a topic, and the incoming one also the broker's reason for a refusal.
    let (mut incoming, mut outgoing) = ([0; 1_024], [0; 512]);
    let mut tries = 1..leader::TRIES;
    loop {
        let (leader, _) = leader::find(broker, topic, leader::IfMissing::Create)?;
        let mut kafka = Connection::connect(leader, "upload", &mut incoming, &mut outgoing)?;
        let mut upload = kafka.upload(PRODUCE, request.clone())?;
        file.rewind()?;
        while let len @ 1.. = file.read(&mut chunk)? {
            upload.write_all(&chunk[..len])?;
        }
        let sent = upload.finish()?;
        match kafka.receive(sent)?.only() {
            Ok(partition) => return Ok(partition.base_offset),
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

/// Writes the first value from `offset` on to `file`, and returns its offset. After an error, the file is worthless.
fn download(broker: &str, topic: &str, offset: i64, mut file: File) -> Result<i64, Box<dyn Error>> {
    let (mut incoming, mut outgoing, mut page) = ([0; 1_024], [0; 512], [0; 1_024]);
    let (leader, _) = leader::find(broker, topic, leader::IfMissing::Fail)?;
    let mut kafka = Connection::connect(leader, "download", &mut incoming, &mut outgoing)?;
    #[cfg(any(feature = "gzip", feature = "lz4"))]
    let mut window = [0; 1 << 16];
    #[cfg(any(feature = "gzip", feature = "lz4"))]
    let mut unpacker = kafka_codec::record::Unpacker::new(&mut window);

    let mut reader = PartitionReader::new(offset);
    'fetch: loop {
        // A broker sends the first batch even if it is above the limit, so this fetches one batch.
        let fetch_offset = reader.next_offset();
        let partitions = [compose!(FetchPartition { fetch_offset, partition_max_bytes: 1 })];
        let request = compose!(FetchRequest {
            isolation_level: IsolationLevel::READ_COMMITTED,
            topics: [compose!(FetchTopic { topic, partitions })],
        });
        let sent = kafka.send_pinned(FETCH, request)?;

        let mut chunks = reader.chunks(&mut page);
        #[cfg(any(feature = "gzip", feature = "lz4"))]
        {
            chunks = chunks.with_unpacker(&mut unpacker);
        }
        // These are offsets. The batch can have further records, which only its checksum needs.
        let (mut current, mut written, mut verified) = (offset, None, None);
        let mut events = kafka.events(sent);
        while let Some(event) = events.next()? {
            while let Some(part) = chunks.next(&event).transpose() {
                match part {
                    Ok(RecordEvent::Record(record)) => current = record.offset,
                    Ok(RecordEvent::Value(Some(chunk))) if written.is_none() => {
                        file.write_all(chunk.bytes)?;
                        written = chunk.is_last().then_some(current);
                    }
                    Ok(RecordEvent::BatchEnd(_)) => verified = written,
                    Ok(_) => {}
                    // Many transactions were aborted. A program that retries after any error needs no such case.
                    Err(error) if error.kind == ErrorKind::Batch(BatchFault::Transactions) => {
                        continue 'fetch;
                    }
                    Err(error) => return Err(error.into()),
                }
            }
        }
        drop(events);
        if let Some(offset) = verified {
            file.sync_all()?;
            return Ok(offset);
        }
        // A broker that enforces a quota responds without records. Otherwise, that is the end of the partition.
        if reader.next_offset() == fetch_offset {
            let Ok(millis @ 1..) = kafka.session().session().throttle_time_ms().try_into() else {
                return Err(format!(
                    "{topic} has no value from offset {offset} on, or a transaction is open"
                )
                .into());
            };
            std::thread::sleep(std::time::Duration::from_millis(millis));
        }
    }
}
