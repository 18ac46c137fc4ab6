//! A connection's `download` of one value, with an unpacker.
#![no_std]
#![no_main]

use board::interface::TOPIC;
use kafka_codec::record::{Page, PartitionReader, Unpacker};

board::entry!(|_| {
    let mut window = [0; 65_536];
    let unpacker = &mut Unpacker::new(&mut window);
    board::count_connected(|kafka| {
        let (mut reader, mut buffer) = (PartitionReader::new(0), [0; 256]);
        let mut pages = kafka.download(TOPIC, 0, &mut reader, &mut buffer).with_unpacker(unpacker);
        while let Some(page) = pages.next()? {
            if let Page::Bytes { at, bytes, .. } = page {
                board::program(at, bytes)?;
            }
        }
        Ok(())
    })
});
