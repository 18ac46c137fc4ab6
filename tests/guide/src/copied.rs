//! Does the job with the functions that users have copied from an earlier guide.

use crate::guide::{download::download, fetch::fetch, find_offset::find_offset};
use crate::guide::{leader::leader, produce::produce, upload::upload};
use crate::{Error, open, print};
use kafka_codec::Connection;
use kafka_codec::api::constants::ListOffsetsTimestamp;
use kafka_codec::record::{PartitionReader, StreamedRecord};
use std::io::Read;

pub(crate) fn run(broker: &str, topic: &str, login: &[String]) -> Result<(), Error> {
    let [incoming, outgoing] = &mut [[0; 256]; 2];
    let mut kafka = Connection::new(open(broker, login)?, "guide", incoming, outgoing);
    let leader = leader(&mut kafka, topic)?;

    let mut socket = open(&format!("{}:{}", leader.host, leader.port), login)?;
    let now = std::time::UNIX_EPOCH.elapsed()?.as_millis() as i64;
    produce(&mut socket, topic, b"reading", now)?;
    upload::<_, Error>(&mut socket, topic, now, |at, chunk| Ok((&b"picture"[at..]).read(chunk)?))?;

    kafka.restart(socket);
    let first = find_offset(&mut kafka, topic, ListOffsetsTimestamp::EARLIEST)?;
    let end = find_offset(&mut kafka, topic, ListOffsetsTimestamp::LATEST)?;
    let mut reader = PartitionReader::new(first);
    while reader.next_offset() < end {
        twice(|| {
            fetch(&mut kafka, topic, &mut reader, |record| {
                match record {
                    StreamedRecord::Whole(record) => print(record.value.unwrap_or_default()),
                    StreamedRecord::TooLarge { .. } => print(b"too large"),
                }
                Ok(())
            })
        })?;
    }
    let (mut reader, mut flash) = (PartitionReader::new(first), Vec::new());
    while reader.next_offset() < end {
        let verified = twice(|| {
            download(&mut kafka, topic, &mut reader, |address, page| {
                flash.truncate(address);
                flash.extend(page);
                Ok(())
            })
        })?;
        if let Some(len) = verified {
            print(&flash[..len]);
        }
    }
    Ok(())
}

/// Retries a call once, whatever its error is.
fn twice<T>(mut call: impl FnMut() -> Result<T, Error>) -> Result<T, Error> {
    call().or_else(|_| call())
}
