//! Reads and wear. `--nocapture` prints the figures.

use super::calls::{fill, forget_before, load, now, numbers, push, read_from, save};
use kafka_edge::Store;
use std::mem::take;
use std::ops::ControlFlow;
use test_support::chip::Flash;

/// Makes the calls with which the client stores and delivers a reading.
fn deliver(store: &mut impl Store, number: u64) {
    assert!(push(store, number));
    assert_eq!(now(read_from(store, number)).unwrap(), [Some(number)]);
    (0..2).for_each(|byte| save(store, 1, &[byte; 30]));
}

#[test]
fn a_wake_reads_less_than_16_kb() {
    fn check<const W: usize, const P: usize>(keys: u16) {
        let flash = Flash::<W, P>::foreign(0x10000 / P);
        (0..keys).for_each(|key| save(&mut flash.boot(), key, &[0; 46]));
        let wake = |number| {
            flash.chip().bytes_read = 0;
            let store = &mut flash.boot();
            now(store.open_store()).unwrap();
            now(store.reserve_values(0, 26 * 64)).unwrap();
            (0..3).flat_map(|_| (0..=keys).chain([128])).for_each(|key| _ = load(store, key));
            assert_eq!(now(read_from(store, number)).unwrap(), []);
            forget_before(store, number);
            deliver(store, number);
            flash.chip().bytes_read
        };
        let reads: Vec<_> = (0..250).map(wake).collect();
        let (mean, max) = (reads.iter().sum::<usize>() / 250, *reads.iter().max().unwrap());
        println!("{W}/{P}, {keys} values: a wake reads {mean} bytes, at most {max}");
        assert!(max < 16 * 1024);
    }
    check::<4, 4096>(4);
    check::<8, 2048>(4);
    check::<4, 4096>(26);
}

#[test]
fn wear_is_spread_over_all_pages() {
    let flash = Flash::<4, 512>::foreign(16);
    for number in 0..1000 {
        let store = &mut flash.boot();
        forget_before(store, number);
        deliver(store, number);
    }
    let wear = &flash.chip().wear;
    assert!(wear.iter().max().unwrap() * 2 <= wear.iter().min().unwrap() * 3, "{wear:?}");
}

#[test]
fn a_push_to_a_full_store_does_not_touch_the_flash() {
    let flash = Flash::<4, 512>::foreign(6);
    let store = &mut flash.boot();
    let end = fill(store, 0);
    flash.chip().failing = 1;
    assert!(!push(store, end));
    assert_eq!(take(&mut flash.chip().failing), 1);
    let changes = flash.chip().changes;
    now(store.compact_entries(|_| true)).unwrap();
    assert_eq!(flash.chip().changes, changes);
}

#[test]
fn reads_per_entry_do_not_grow_with_pages_or_their_size() {
    fn check<const W: usize, const P: usize>(pages: usize) {
        let flash = Flash::<W, P>::foreign(pages);
        let end = fill(&mut flash.boot(), 0);
        let store = &mut flash.boot();
        assert_eq!(numbers(store).len() as u64, end);
        for number in (0..end).step_by(4) {
            now(store.read_from(number, |_| ControlFlow::Break(()))).unwrap();
            save(store, 1, &[0; 30]);
            forget_before(store, number);
        }
        (end..end + 500).for_each(|number| deliver(store, number));
        let reads = flash.chip().bytes_read / end as usize;
        println!("{pages} pages of {W}/{P}: {reads} bytes read for each of {end} entries");
        assert!(reads < 1000);
    }
    check::<4, 256>(2000);
    check::<32, 131_072>(4);
}
