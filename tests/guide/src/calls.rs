//! Does the job with the calls of a connection.

use crate::{Error, open, print};
use kafka_codec::Connection;
use kafka_codec::api::constants::ListOffsetsTimestamp;
use kafka_codec::record::{
    Page, PartitionReader, Record, StreamedRecord, TransactionSlot, ValueSum,
};

pub(crate) fn run(broker: &str, topic: &str, login: &[String]) -> Result<(), Error> {
    let [incoming, outgoing, buffer] = &mut [[0; 256]; 3];
    let mut kafka = Connection::new(open(broker, login)?, "guide", incoming, outgoing);
    let leader = kafka.find_leader(topic, 0)?;
    kafka.restart(open(&format!("{}:{}", leader.host, leader.port), login)?);

    let timestamp = std::time::UNIX_EPOCH.elapsed()?.as_millis() as i64;
    let record = Record { timestamp, value: Some(b"reading"), ..Record::default() };
    kafka.produce(topic, 0, [record])?;
    let mut sum = ValueSum::default();
    sum.update(b"picture");
    let mut large = kafka.produce_large(topic, 0, record, sum)?;
    large.write_all(b"picture")?;
    large.finish()?;

    let first = kafka.find_offset(topic, 0, ListOffsetsTimestamp::EARLIEST)?;
    let end = kafka.find_offset(topic, 0, timestamp + 1)?;
    let (mut reader, aborted) = (PartitionReader::new(first), &mut [TransactionSlot::EMPTY; 128]);
    loop {
        let mut records = kafka.fetch(topic, 0, &mut reader, buffer).with_transactions(aborted);
        while let Some(record) = records.next()? {
            match record {
                StreamedRecord::Whole(record) => print(record.value.unwrap_or_default()),
                StreamedRecord::TooLarge { .. } => print(b"too large"),
            }
        }
        if records.is_at_end() {
            break;
        }
    }
    let (mut reader, mut value) = (PartitionReader::new(first), Vec::new());
    while reader.next_offset() < end {
        let mut pages = kafka.download(topic, 0, &mut reader, buffer).with_transactions(aborted);
        while let Some(page) = pages.next()? {
            match page {
                Page::Begin { .. } => value.clear(),
                Page::Bytes { bytes, .. } => value.extend(bytes),
                Page::Verified { .. } => print(&value),
                _ => {}
            }
        }
    }
    Ok(())
}
