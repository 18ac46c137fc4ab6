//! Bits that are stuck, and bytes that change after they were written.

use super::calls::{entry, load, now, number_of, numbers, push_all, read_from, save, try_save};
use super::oracle::Oracle;
use super::seeds;
use kafka_edge::{Cause, Store, StoreFault};
use test_support::chip::{Chip, Context, Flash, INTERRUPTIONS};

const ENTRIES: u64 = 12;
const KEYS: u16 = 6;

fn value(key: u16) -> Vec<u8> {
    entry(1000 + u64::from(key))
}

fn has_lost(store: &mut impl Store) -> bool {
    now(store.open_store()).unwrap().has_lost_values
}

/// Returns a store with several pages of both kinds.
fn sample<const W: usize>() -> Flash<W, 256> {
    let flash = Flash::blank(12);
    let store = &mut flash.boot();
    (0..KEYS).for_each(|key| save(store, key, b"old"));
    (0..KEYS).for_each(|key| save(store, key, &value(key)));
    push_all(store, 0..ENTRIES);
    flash
}

#[test]
fn a_flipped_bit_loses_at_most_one_entry() {
    fn check<const W: usize>(seed: usize) {
        let sample = sample::<W>();
        for at in 0..sample.find(b"kfk2") + 256 {
            let (flash, _context) = (sample.fork(), Context(format!("{W}, seed {seed}, at {at}")));
            flash.chip().bytes[at] ^= 1 << ((at + at / 256 + seed) % 8);
            let store = &mut flash.boot();
            let info = now(store.open_store()).unwrap();
            assert_eq!((info.synced_end, info.has_lost_values), (ENTRIES, false));
            assert!((0..KEYS).all(|key| load(store, key) == value(key)));
            push_all(store, ENTRIES..ENTRIES + 1);
            let seen = now(read_from(store, 0)).unwrap();
            assert_eq!(seen.len() as u64, ENTRIES + 1, "{seen:?}");
            assert!((0..).zip(&seen).filter(|(number, seen)| **seen != Some(*number)).count() <= 1);
        }
    }
    for seed in seeds() {
        check::<1>(seed as usize);
        check::<16>(seed as usize);
    }
}

#[test]
fn worse_damage_is_reported() {
    let sample = sample::<4>();
    for seed in seeds() {
        let mut random = fastrand::Rng::with_seed(seed);
        for at in (0..sample.find(b"kfk2") + 256).step_by(4) {
            let (flash, _context) = (sample.fork(), Context(format!("seed {seed}, at {at}")));
            match random.u8(..4) {
                0 => flash.chip().bytes[at..at + 3].fill(0),
                1 => flash.chip().bytes[at..at + 4].fill(0xff),
                2 => random.fill(&mut flash.chip().bytes[at..at + 4]),
                _ => _ = flash.chip().unreadable.insert(at),
            }
            // A word that reads as erased may be written again.
            let Chip { bytes, unreadable, .. } = flash.chip().clone();
            let flash = Flash::<4, 256>::with(bytes);
            flash.chip().unreadable = unreadable;
            let store = &mut flash.boot();
            let info = now(store.open_store()).unwrap();
            assert!(info.has_lost_values || (0..KEYS).all(|key| load(store, key) == value(key)));
            let seen = now(read_from(store, 0)).unwrap();
            assert!(seen.contains(&None) || seen.len() as u64 == ENTRIES, "{seen:?}");
        }
    }
}

#[test]
fn lost_values_are_reported_until_values_are_saved_and_synced() {
    let sample = sample::<4>();
    let value_at = sample.find(&value(KEYS - 1));
    for at in [value_at, value_at / 256 * 256 + 8] {
        let flash = sample.fork();
        flash.chip().bytes[at] ^= 0x0f;
        for _ in 0..3 {
            let store = &mut flash.boot();
            assert!(has_lost(store));
            now(store.sync()).unwrap();
            (0..20).for_each(|_| now(store.save_deferred(0, &[0; 30])).unwrap());
        }
        let store = &mut flash.boot();
        assert!(has_lost(store));
        save(store, 0, b"new");
        assert!(!has_lost(store) && !has_lost(&mut flash.boot()));
        assert_eq!(load(&mut flash.boot(), 0), b"new");
    }
}

#[test]
fn compaction_keeps_the_evidence_of_damage() {
    let flash = sample::<4>();
    let at = flash.find(&entry(5));
    flash.chip().bytes[at] ^= 1;
    now(flash.boot().compact_entries(|entry| [1, 10].contains(&number_of(entry)))).unwrap();
    let store = &mut flash.boot();
    assert_eq!(now(read_from(store, 0)).unwrap(), [Some(1), None, Some(10)]);
    assert_eq!(now(read_from(store, 5)).unwrap(), [None, Some(10)]);
}

#[test]
fn a_stuck_bit_anywhere_loses_nothing() {
    for seed in seeds() {
        let mut random = fastrand::Rng::with_seed(seed);
        for offset in 0..256 {
            let flash = Flash::<8, 256>::foreign(4 + offset % 3);
            let stuck = (random.usize(..4) * 256 + offset, 1 << random.u8(..8), random.u8(..));
            let _context = Context(format!("seed {seed}, {stuck:?}"));
            flash.chip().stuck.push(stuck);
            Oracle::new(&flash, 2, random.u64(..)).run(100);
        }
    }
}

#[test]
fn stuck_bits_in_neighboring_frames_do_not_wear_a_page_out() {
    let flash = Flash::<4, 512>::blank(4);
    flash.chip().stuck =
        (0..4).flat_map(|page| [70, 150].map(|at| (page * 512 + at, 1, 0))).collect();
    for byte in 0..20 {
        save(&mut flash.boot(), 0, &[byte; 60]);
        assert_eq!(load(&mut flash.boot(), 0), [byte; 60]);
    }
    assert!(!has_lost(&mut flash.boot()));
}

#[test]
fn a_stuck_bit_that_spoils_a_compaction_does_not_cost_the_page() {
    let flash = Flash::<4, 256>::blank(5);
    flash.chip().stuck.push((3 * 256 + 60, 1, 0));
    let store = &mut flash.boot();
    for byte in [1, 0, 1, 0, 2, 2] {
        now(store.push_numbered(0, |out| {
            out.fill(byte);
            90
        }))
        .unwrap();
    }
    now(store.compact_entries(|entry| entry[0] > 0)).unwrap();
    save(store, 0, b"value");
    assert_eq!(load(&mut flash.boot(), 0), b"value");
}

#[test]
fn stuck_bits_and_interruptions_can_coincide() {
    for seed in seeds().flat_map(|seed| 4 * seed..4 * seed + 4) {
        let (flash, mut random) = (Flash::<4, 512>::foreign(24), fastrand::Rng::with_seed(seed));
        let stuck = |_| (random.usize(..24 * 512), 1 << random.u8(..8), random.u8(..));
        flash.chip().stuck = (0..12).map(stuck).collect();
        flash.chip().verifies = seed % 2 == 1;
        let mut oracle = Oracle::new(&flash, 8, seed);
        for life in 0..30 {
            let _context = Context(format!("seed {seed}, life {life}"));
            flash.chip().fault = random.choice(INTERRUPTIONS).zip(Some(random.usize(..60)));
            oracle.run(40);
        }
    }
}

#[test]
fn worn_out_flash_is_named_and_stays_readable() {
    let flash = Flash::<4, 256>::blank(6);
    let store = &mut flash.boot();
    push_all(store, 0..3);
    save(store, 0, &[1; 150]);
    flash.chip().stuck = (0..6).map(|page| (page * 256, 0xff, 0)).collect();
    let error = now(try_save(store, 0, &[2; 150])).unwrap_err();
    assert_eq!(store.cause_of(&error), Cause::Store(StoreFault::WornOut));
    let store = &mut flash.boot();
    assert_eq!((numbers(store), load(store, 0)), (vec![0, 1, 2], vec![1; 150]));

    let grown = Flash::<4, 256>::with([&flash.chip().bytes[..], &[0xff; 512]].concat());
    grown.chip().stuck = flash.chip().stuck.clone();
    (2..9).for_each(|byte| save(&mut grown.boot(), 0, &[byte; 150]));
    assert_eq!(numbers(&mut grown.boot()), [0, 1, 2]);
}
