//! The guide's `download`, with an unpacker.
#![no_std]
#![no_main]

use board::{count_connected, interface::TOPIC, program};
use kafka_codec::record::{PartitionReader, Unpacker};

board::guide!("download_compressed");
board::entry!(|_| {
    let mut window = [0; 65_536];
    let unpacker = &mut Unpacker::new(&mut window);
    let reader = &mut PartitionReader::new(0);
    count_connected(|kafka| guide::download(kafka, TOPIC, reader, unpacker, program))?.map(drop)
});
