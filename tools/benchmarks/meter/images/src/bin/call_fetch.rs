//! A connection's `fetch`, up to the end of the partition. Its input is the incoming buffer, and it outputs the values of the
//! records.
#![no_std]
#![no_main]

use board::interface::TOPIC;
use kafka_codec::record::{PartitionReader, StreamedRecord};

board::entry!(|incoming| board::count_connected_with(incoming, |kafka| {
    let (mut reader, mut buffer) = (PartitionReader::new(0), [0; 256]);
    loop {
        let mut records = kafka.fetch(TOPIC, 0, &mut reader, &mut buffer);
        while let Some(record) = records.next()? {
            if let StreamedRecord::Whole(record) = record {
                board::output(record.value.unwrap_or_default());
            }
        }
        if records.is_at_end() {
            return Ok(());
        }
    }
}));
