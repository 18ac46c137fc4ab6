//! The guide's `download`, without checksums.
#![no_std]
#![no_main]

use board::{count_connected, interface::TOPIC, program};
use kafka_codec::record::PartitionReader;

board::guide!("download");
board::entry!(|_| {
    let reader = &mut PartitionReader::new(0).without_crc_checks();
    count_connected(|kafka| guide::download(kafka, TOPIC, reader, program))?.map(drop)
});
