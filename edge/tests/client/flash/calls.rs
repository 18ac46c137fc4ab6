//! Blocking calls of a store, with entries that begin with their number.

use kafka_edge::{Store, StoreError};
use std::ops::{ControlFlow, Range};
use std::pin::pin;
use std::task::{Context, Poll, Waker};

/// Polls a future once, and drops it.
pub(crate) fn attempt<T>(future: impl Future<Output = T>) -> Option<T> {
    match pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(output) => Some(output),
        Poll::Pending => None,
    }
}

pub(crate) fn now<T>(future: impl Future<Output = T>) -> T {
    attempt(future).unwrap()
}

/// Returns an entry of 8 to 39 bytes. Some look erased.
pub(crate) fn entry(number: u64) -> Vec<u8> {
    let mut entry = number.to_le_bytes().to_vec();
    entry.resize(8 + number as usize % 32 * 13 % 32, [0xff, 0, 0x5a][number as usize % 3]);
    entry
}

/// Returns the number of an entry, and checks its contents.
pub(crate) fn number_of(bytes: &[u8]) -> u64 {
    let number = u64::from_le_bytes(*bytes.first_chunk().unwrap());
    assert_eq!(bytes, entry(number));
    number
}

pub(crate) fn filler(number: u64) -> impl FnOnce(&mut [u8]) -> usize {
    move |buffer| {
        let entry = entry(number);
        buffer[..entry.len()].copy_from_slice(&entry);
        entry.len()
    }
}

/// Pushes and syncs an entry. Returns `false` if the store is full.
pub(crate) fn push(store: &mut impl Store, number: u64) -> bool {
    match now(store.push_numbered(number, filler(number))) {
        Err(StoreError::Full) => return false,
        result => result.unwrap(),
    }
    now(store.sync()).unwrap();
    true
}

pub(crate) fn push_all(store: &mut impl Store, numbers: Range<u64>) {
    numbers.for_each(|number| assert!(push(store, number), "full at {number}"));
}

/// Pushes entries from `first` on until the store is full. Returns the next number.
pub(crate) fn fill(store: &mut impl Store, first: u64) -> u64 {
    (first..u64::MAX).find(|number| !push(store, *number)).unwrap()
}

/// Returns the numbers of the entries, with `None` for damage.
pub(crate) async fn read_from<S: Store>(
    store: &mut S,
    from: u64,
) -> Result<Vec<Option<u64>>, S::Error> {
    let mut seen = Vec::new();
    let each = |entry: &[u8]| {
        seen.push((!entry.is_empty()).then(|| number_of(entry)));
        ControlFlow::Continue(())
    };
    store.read_from(from, each).await.map(|()| seen)
}

/// Returns the numbers of all entries.
pub(crate) fn numbers(store: &mut impl Store) -> Vec<u64> {
    now(read_from(store, 0)).unwrap().into_iter().flatten().collect()
}

pub(crate) fn forget_before(store: &mut impl Store, number: u64) {
    now(store.forget_before(number, |entry| number_of(entry) >= number)).unwrap();
}

/// Forgets the `count` oldest entries, without the help of their numbers.
pub(crate) async fn forget<S: Store>(store: &mut S, count: usize) -> Result<(), S::Error> {
    let mut unneeded = 0..count;
    store.forget_before(0, |_| unneeded.next().is_none()).await
}

/// Saves and syncs a value. A store in flash never reports that it is full for one.
pub(crate) async fn try_save<S: Store>(
    store: &mut S,
    key: u16,
    value: &[u8],
) -> Result<(), S::Error> {
    match store.save_deferred(key, value).await {
        Ok(()) => store.sync().await,
        Err(StoreError::Device(error)) => Err(error),
        Err(StoreError::Full) => panic!("no room for the value {key}"),
    }
}

pub(crate) fn save(store: &mut impl Store, key: u16, value: &[u8]) {
    now(try_save(store, key, value)).unwrap();
}

pub(crate) fn load(store: &mut impl Store, key: u16) -> Vec<u8> {
    let mut value = [0xa5; 256];
    let len = now(store.load_value(key, &mut value)).unwrap();
    value[..len].to_vec()
}
