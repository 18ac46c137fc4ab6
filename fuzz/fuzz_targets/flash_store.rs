//! A `FlashStore` opens any bytes without a panic or a loop. It leaves a refused region untouched, and otherwise keeps what it takes.
//!
//! The input is a list of steps of four bytes, each of which uses the store or changes the flash.
#![no_main]

use embassy_futures::block_on;
use kafka_codec_fuzz::Flash;
use kafka_edge::{Cause, FlashStore, Store, StoreFault};
use libfuzzer_sys::fuzz_target;
use std::ops::ControlFlow;

const PAGE: usize = 128;
const SIZE: usize = 8 * PAGE;

fuzz_target!(|input: &[u8]| {
    let mut bytes = [0x55; SIZE];
    let mut is_forged = false;
    for (number, &[step, page, offset, byte]) in (0..64).zip(input.as_chunks().0) {
        let page = usize::from(page) * PAGE % SIZE;
        let (at, len) = (page + usize::from(offset) % PAGE, usize::from(byte) % 56);
        let mut store = open(&mut bytes);
        match step % 10 {
            0 => _ = block_on(store.push_numbered(number, |_| len)),
            1 => _ = save(&mut store, (offset % 4).into(), &[byte; 56][..len]),
            2 => {
                let mut unneeded = 0..len;
                _ = block_on(store.forget_before(0, |_| unneeded.next().is_none()));
                _ = block_on(store.sync());
            }
            3 => _ = block_on(store.compact_entries(|entry| entry.len() < len)),
            4 | 5 => bytes[at] ^= byte,
            6 => bytes[at..SIZE.min(at + len)].fill(0xff),
            7 => bytes[at..page + PAGE].fill(byte),
            8 => {
                let number = byte as i8 as u32;
                let header = [*b"kfk1", number.to_le_bytes(), (!number).to_le_bytes()];
                bytes[page..page + 12].copy_from_slice(header.as_flattened());
            }
            _ => {
                let crc =
                    crc::Crc::<u32>::new(&crc::CRC_32_ISCSI).checksum(&bytes[page..page + 28]);
                bytes[page + 28..page + 32].copy_from_slice(&crc.to_le_bytes());
            }
        }
        is_forged |= step % 10 >= 8;
    }
    let before = bytes;
    let mut store = open(&mut bytes);
    if let Err(Cause::Store(StoreFault::NewerFormat | StoreFault::RegionChanged)) =
        block_on(store.open_store())
    {
        assert!(!save(&mut store, 0, b"value"));
        return assert!(is_forged || bytes == before);
    }
    let is_saved = save(&mut store, 0, b"value");
    let is_pushed = block_on(store.push_numbered(64, |entry| entry.len().min(60))).is_ok();
    let (mut store, mut value, mut is_found) = (open(&mut bytes), [0; 5], false);
    _ = block_on(store.load_value(0, &mut value));
    _ = block_on(store.read_from(0, |entry| {
        is_found |= entry.len() == 60;
        ControlFlow::Continue(())
    }));
    // Headers with a valid checksum are trusted.
    assert!(is_forged || (value == *b"value") == is_saved && is_found == is_pushed);
});

/// Saves and syncs a value. Returns `true` if both succeed.
fn save(store: &mut impl Store, key: u16, value: &[u8]) -> bool {
    block_on(store.save_deferred(key, value)).is_ok() && block_on(store.sync()).is_ok()
}

fn open(bytes: &mut [u8]) -> FlashStore<Flash<'_, PAGE>, 128> {
    FlashStore::new(Flash(bytes), 0..SIZE as u32)
}
