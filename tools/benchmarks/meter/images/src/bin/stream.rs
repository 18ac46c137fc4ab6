//! The guide's `fetch`. Outputs the values of the records.
#![no_std]
#![no_main]

use board::interface::TOPIC;
use kafka_codec::record::{PartitionReader, StreamedRecord};

board::guide!("fetch");
board::entry!(|_| board::count_connected(|kafka| {
    guide::fetch(kafka, TOPIC, &mut PartitionReader::new(0), |record| {
        if let StreamedRecord::Whole(record) = record {
            board::output(record.value.unwrap_or_default());
        }
        Ok(())
    })
}));
