//! Sends a file of any size as one record to partition 0 of a topic, or downloads such a record, and prints its offset. Only
//! a chunk of the file is in memory at a time, as on a camera that has its pictures and its firmware in flash.
//!
//!     cargo run --example upload --all-features -- BROKER TOPIC FILE
//!     cargo run --example upload --all-features -- BROKER TOPIC FILE --download OFFSET
//!
//! A file above 1 MB needs a topic with a higher `max.message.bytes`. A download takes the first committed record with a
//! value from OFFSET on. It writes FILE.part, and renames that once it is verified.

mod leader;

use kafka_codec::record::{Page, PartitionReader, Record, ValueSum};
use kafka_codec::{Connection, Remedy, session::io};
use std::error::Error;
use std::fs::{self, File};
use std::io::{Read, Seek, Write};
use std::time::UNIX_EPOCH;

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
    let record = Record { timestamp, ..Default::default() };

    // The outgoing buffer holds the request without the value, even with the longest name of a topic.
    let (mut incoming, mut outgoing) = ([0; 1_024], [0; 512]);
    let mut tries = 1..leader::TRIES;
    loop {
        let leader = leader::find(broker, topic, leader::IfMissing::Create)?;
        let mut kafka = Connection::connect(leader, "upload", &mut incoming, &mut outgoing)?;
        let mut large = kafka.produce_large(topic, 0, record, sum)?;
        file.rewind()?;
        while let len @ 1.. = file.read(&mut chunk)? {
            large.write_all(&chunk[..len])?;
        }
        match large.finish() {
            Ok(offset) => return Ok(offset),
            // The partition may have a new leader. A retry can store the record twice, and the example `write_records` shows how
            // to prevent that.
            Err(error @ io::Error::Kafka(_))
                if error.remedy() == Remedy::Locate
                    && kafka.is_open()
                    && tries.next().is_some() =>
            {
                leader::wait(&error);
            }
            Err(error) => return Err(error.into()),
        }
    }
}

/// Writes the first value from `offset` on to `file`, and returns its offset. After an error, the file is worthless.
fn download(broker: &str, topic: &str, offset: i64, mut file: File) -> Result<i64, Box<dyn Error>> {
    let (mut incoming, mut outgoing, mut page) = ([0; 1_024], [0; 512], [0; 1_024]);
    let leader = leader::find(broker, topic, leader::IfMissing::Fail)?;
    let mut kafka = Connection::connect(leader, "download", &mut incoming, &mut outgoing)?;
    #[cfg(any(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
    let mut window = [0; 1 << 16];
    #[cfg(any(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
    let mut unpacker = kafka_codec::record::Unpacker::new(&mut window);

    let mut reader = PartitionReader::new(offset);
    loop {
        let mut pages = kafka.download(topic, 0, &mut reader, &mut page);
        #[cfg(any(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
        {
            pages = pages.with_unpacker(&mut unpacker);
        }
        // The batch can have further values, which only its checksum needs.
        let (mut first, mut values) = (offset, 0);
        loop {
            match pages.next() {
                Ok(Some(Page::Begin { offset, .. })) => {
                    first = if values == 0 { offset } else { first };
                    values += 1;
                }
                Ok(Some(Page::Bytes { bytes, .. })) if values == 1 => file.write_all(bytes)?,
                Ok(Some(Page::Verified { .. })) => {
                    file.sync_all()?;
                    return Ok(first);
                }
                Ok(Some(_)) => {}
                Ok(None) => break,
                // These errors precede the first value, so the file is still empty.
                Err(error) if matches!(error.remedy(), Remedy::Repeat | Remedy::Wait) => {
                    leader::wait(&error);
                    break;
                }
                Err(error) => return Err(error.into()),
            }
        }
        if pages.is_at_end() {
            let reason = format!("no value from offset {offset} on, or a transaction is open");
            return Err(format!("{topic} has {reason}").into());
        }
    }
}
