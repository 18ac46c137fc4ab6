//! The guide's `download`, with an unpacker.
#![no_std]
#![no_main]

use board::{count_connected, interface::TOPIC, program};
use kafka_codec::record::Unpacker;

board::guide!("download_compressed");
board::entry!(|_| {
    let mut window = [0; 65_536];
    let unpacker = &mut Unpacker::new(&mut window);
    count_connected(|kafka| guide::download(kafka, TOPIC, &mut 0, unpacker, program))?.map(drop)
});
