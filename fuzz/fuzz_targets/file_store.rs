//! Opens damaged files of both store formats. A file that is refused must be untouched. A store
//! that opens must take an entry and a value, and have the same entries after a restart.
#![no_main]

use embassy_futures::block_on;
use kafka_edge::{FileStore, Store};
use libfuzzer_sys::fuzz_target;
use std::fs;
use std::io::ErrorKind;
use std::ops::ControlFlow;
use std::path::Path;

const FORMAT_1: &[u8] = include_bytes!("../../edge/tests/released/images/7a18099/file/offsets.bin");
/// The distance between the two copies of a small journal.
const MIRROR: usize = 12 << 10;

fuzz_target!(|input: &[u8]| {
    let [kind, rest @ ..] = input else { return };
    let directory = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap();
    let path = directory.path().join("store");
    let file = match kind % 4 {
        0 => rest.to_vec(),
        1 => [b"kafkaed1", rest].concat(),
        2 => damage(FORMAT_1.to_vec(), rest),
        _ => damage(format_2(&path, kind / 4), rest),
    };
    fs::write(&path, &file).unwrap();
    let mut store = match FileStore::open(&path) {
        Ok(store) => store,
        Err(error) => {
            assert_eq!(error.kind(), ErrorKind::InvalidData);
            assert!(fs::read(&path).unwrap() == file);
            return;
        }
    };
    let mut expected = entries(&mut store);
    let number = block_on(store.open_store()).unwrap().synced_end;
    expected.push(push(&mut store, number));
    // This makes the journal grow, and the entries move.
    save(&mut store, 1, &[1; MIRROR]);
    drop(store);
    let mut store = FileStore::open(&path).unwrap();
    assert!(entries(&mut store) == expected);
    assert_eq!(block_on(store.load_value(1, &mut [])).unwrap(), MIRROR);
});

fn format_2(path: &Path, count: u8) -> Vec<u8> {
    let mut store = FileStore::open(path).unwrap();
    for index in 0..u64::from(count) {
        // A jump in the numbers starts a segment.
        let number = |index: u64| (index / 4) << 32 | index;
        push(&mut store, number(index));
        if index % 5 == 0 {
            block_on(store.forget_before(number(index / 2), |_| true)).unwrap();
            save(&mut store, index as u16 % 3, &index.to_le_bytes());
        }
    }
    drop(store);
    fs::read(path).unwrap()
}

fn damage(mut file: Vec<u8>, edits: &[u8]) -> Vec<u8> {
    for &[kind, high, low, byte] in edits.as_chunks().0 {
        let at = usize::from(u16::from_be_bytes([high, low])) % file.len();
        match kind % 4 {
            0 => file[at] ^= byte,
            1 => file[at..].iter_mut().step_by(MIRROR).take(2).for_each(|old| *old ^= byte),
            2 => file[at..].iter_mut().take(4 * usize::from(byte)).for_each(|old| *old = 0),
            _ => file.truncate(at + 1),
        }
    }
    file
}

fn push(store: &mut FileStore, number: u64) -> Vec<u8> {
    let entry = number.to_le_bytes().repeat(10);
    let fill = |out: &mut [u8]| {
        out[..entry.len()].copy_from_slice(&entry);
        entry.len()
    };
    block_on(store.push_numbered(number, fill)).unwrap();
    entry
}

fn save(store: &mut FileStore, key: u16, value: &[u8]) {
    block_on(store.save_deferred(key, value)).unwrap();
    block_on(store.sync()).unwrap();
}

fn entries(store: &mut FileStore) -> Vec<Vec<u8>> {
    let mut entries = Vec::new();
    let read = store.read_from(0, |entry| {
        // An empty entry stands for damage.
        entries.extend((!entry.is_empty()).then(|| entry.to_vec()));
        ControlFlow::Continue(())
    });
    block_on(read).unwrap();
    entries
}
