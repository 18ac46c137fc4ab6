//! Entries that fit in a page of format 1, but not in one of format 2.

use super::calls::{attempt, forget, now};
use super::seeds;
use kafka_edge::{FlashStore, Store, StoreError};
use std::ops::ControlFlow;
use test_support::chip::{Flash, INTERRUPTIONS};
use test_support::seeds::stride;

/// Returns an entry that begins with its number. Most have nearly the `longest` size.
fn entry(number: u8, longest: usize) -> Vec<u8> {
    let len = longest - [0, 1, 70, 21, 22, 0, 20][usize::from(number) % 7];
    (0..len).map(|index| number.wrapping_add(index as u8)).collect()
}

/// Returns the numbers of the entries from `first` on, and checks their contents.
async fn read<S: Store>(store: &mut S, first: u8) -> Result<Vec<u8>, S::Error> {
    let (mut numbers, longest) = (Vec::new(), store.longest());
    let each = |bytes: &[u8]| {
        if let Some(number) = bytes.first() {
            assert_eq!(bytes, entry(*number, longest));
            numbers.push(*number);
        }
        ControlFlow::Continue(())
    };
    store.read_from(first.into(), each).await.map(|()| numbers)
}

/// Pushes the entry `next`, or forgets the entry `oldest` if the store is full.
async fn step<S: Store>(store: &mut S, oldest: &mut u8, next: &mut u8) -> Result<(), S::Error> {
    let bytes = entry(*next, store.longest());
    let fill = |out: &mut [u8]| {
        out[..bytes.len()].copy_from_slice(&bytes);
        bytes.len()
    };
    match store.push_numbered((*next).into(), fill).await {
        Ok(()) => *next += 1,
        Err(StoreError::Device(error)) => return Err(error),
        Err(StoreError::Full) => {
            *oldest = (*oldest + 1).min(*next);
            store.compact_entries(|bytes| bytes[0] >= *oldest).await?;
            if next.is_multiple_of(2) {
                store.forget_before((*oldest).into(), |_| true).await?;
            } else {
                let count = read(store, 0).await?.partition_point(|number| number < oldest);
                forget(store, count).await?;
            }
        }
    }
    for first in *oldest..*next {
        assert_eq!(read(store, first).await?, Vec::from_iter(first..*next));
    }
    store.sync().await
}

fn run<const W: usize, const P: usize>(flash: &Flash<W, P>) {
    let end = flash.chip().bytes.len() as u32;
    let boot = || {
        // That restores the power.
        flash.boot();
        FlashStore::<_, P>::new(flash.clone(), 0..end)
    };
    let (mut store, mut oldest, mut next) = (boot(), 0, 0);
    for _ in 0..24 {
        // A dropped call is repeated, and an error stands for a power cut.
        if let Some(Err(_)) = attempt(step(&mut store, &mut oldest, &mut next)) {
            store = boot();
            let end = now(store.open_store()).unwrap().synced_end as u8;
            assert!((next..=next + 1).contains(&end));
            next = end;
        }
    }
    assert!(next >= 8, "only {next} entries were pushed");
}

#[test]
fn the_longest_entry_is_that_of_format_1() {
    assert_eq!(Flash::<1, 128>::blank(4).boot().longest(), 106);
    assert_eq!(Flash::<4, 256>::blank(4).boot().longest(), 231);
    assert_eq!(Flash::<32, 256>::blank(4).boot().longest(), 183);
}

#[test]
fn long_entries_are_whole_after_a_fault_at_any_operation() {
    for seed in seeds() {
        for fault in INTERRUPTIONS.into_iter().step_by(stride(3)) {
            Flash::<1, 128>::foreign(4).at_every_operation(fault, seed, run);
            Flash::<4, 128>::foreign(7).at_every_operation(fault, seed, run);
        }
    }
    run(&Flash::<32, 256>::foreign(9));
    run(&Flash::<8, 1024>::foreign(5));
}
