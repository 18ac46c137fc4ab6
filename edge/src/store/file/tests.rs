//! Tests on a model of the disk. The variable `FILE_SEEDS`, such as `1..50`, runs them with more seeds.

mod client;
mod cost;
mod creation;
mod damage;
mod faults;
mod full;
mod limit;
mod migration;
mod model;

use crate::base::bytes::copy;
use crate::{FileStore, Store, StoreError};
use embassy_futures::block_on as now;
use std::io;
use std::ops::{ControlFlow, Range};

fn seeds() -> Range<u64> {
    let seeds = std::env::var("FILE_SEEDS").unwrap_or("0..1".into());
    let (first, end) = seeds.split_once("..").expect("two numbers with two dots between them");
    first.parse().unwrap()..end.parse().unwrap()
}

fn empty_store() -> (model::Disk, FileStore) {
    let disk = model::Disk::new(0);
    let store = disk.open().unwrap();
    (disk, store)
}

/// Returns an entry that begins with its number, and has no zeros.
fn entry(number: u64, len: usize) -> Vec<u8> {
    [format!("#{number:07}").into_bytes(), vec![number as u8 | 0x80; len - 8]].concat()
}

/// Returns the number of an entry, and checks its contents.
fn number_of(bytes: &[u8]) -> u64 {
    let number = str::from_utf8(&bytes[1..8]).unwrap().parse().unwrap();
    assert!(bytes == entry(number, bytes.len()));
    number
}

/// Pushes an entry. Returns `false` if the store is full.
fn push(store: &mut FileStore, number: u64, len: usize) -> io::Result<bool> {
    match now(store.push_numbered(number, |out| copy(&entry(number, len), out))) {
        Ok(()) => Ok(true),
        Err(StoreError::Full) => Ok(false),
        Err(StoreError::Device(error)) => Err(error),
    }
}

fn save_deferred(store: &mut FileStore, key: u16, value: &[u8]) -> io::Result<()> {
    now(store.save_deferred(key, value)).map_err(|error| match error {
        StoreError::Full => io::ErrorKind::StorageFull.into(),
        StoreError::Device(error) => error,
    })
}

/// Saves and syncs a value.
fn save(store: &mut FileStore, key: u16, value: &[u8]) {
    save_deferred(store, key, value).unwrap();
    now(store.sync()).unwrap();
}

/// Returns the numbers of the entries from `first` on, with `None` for damage.
fn read(store: &mut FileStore, first: u64) -> io::Result<Vec<Option<u64>>> {
    let mut numbers = Vec::new();
    now(store.read_from(first, |bytes| {
        numbers.push((!bytes.is_empty()).then(|| number_of(bytes)));
        ControlFlow::Continue(())
    }))?;
    Ok(numbers)
}

#[track_caller]
fn assert_entries(store: &mut FileStore, numbers: impl IntoIterator<Item = u64>) {
    assert_eq!(read(store, 0).unwrap(), numbers.into_iter().map(Some).collect::<Vec<_>>());
}

fn load(store: &mut FileStore, key: u16) -> Vec<u8> {
    let mut value = vec![0; now(store.load_value(key, &mut [])).unwrap()];
    now(store.load_value(key, &mut value)).unwrap();
    value
}

/// Returns the addresses at which `bytes` occur in a file.
fn find(file: &[u8], bytes: &[u8]) -> Vec<usize> {
    (0..file.len()).filter(|at| file[*at] == bytes[0] && file[*at..].starts_with(bytes)).collect()
}
