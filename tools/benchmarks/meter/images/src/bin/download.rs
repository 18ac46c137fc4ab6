//! The guide's `download`.
#![no_std]
#![no_main]

use board::{count_connected, interface::TOPIC, program};
use kafka_codec::record::PartitionReader;

board::guide!("download");
board::entry!(|_| {
    let reader = &mut PartitionReader::new(0);
    count_connected(|kafka| guide::download(kafka, TOPIC, reader, program))?.map(drop)
});
