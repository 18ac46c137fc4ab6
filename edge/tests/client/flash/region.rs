//! Regions that hold something else than a whole store of a known format.

use super::calls::{fill, filler, forget, load, now, numbers, push_all, read_from, save, try_save};
use super::migration::legacy;
use kafka_edge::{Cause, Store, StoreFault};
use std::ops::Range;
use test_support::chip::{Context, Flash};

/// Returns a store of 8 pages with the entries up to 20.
pub(crate) fn sample() -> Flash<4, 256> {
    let flash = Flash::blank(8);
    save(&mut flash.boot(), 0, b"new");
    push_all(&mut flash.boot(), 0..20);
    flash
}

pub(crate) fn relabelled(flash: &Flash<4, 256>, digit: u8) -> Flash<4, 256> {
    let mut bytes = flash.chip().bytes.clone();
    bytes.chunks_mut(256).filter(|page| page.starts_with(b"kfk")).for_each(|page| page[3] = digit);
    Flash::with(bytes)
}

/// Returns a copy with four blank pages at each end.
fn padded(flash: &Flash<4, 256>) -> Flash<4, 256> {
    Flash::with([&[0xff; 1024][..], &flash.chip().bytes, &[0xff; 1024]].concat())
}

fn assert_refused<const W: usize, const P: usize>(
    flash: &Flash<W, P>,
    pages: Range<usize>,
    fault: StoreFault,
) {
    let _context = Context(format!("pages {pages:?}"));
    let store = &mut flash.boot_in(pages);
    assert!(now(store.push_numbered(0, filler(0))).is_err());
    let errors = [
        now(try_save(store, 0, b"value")).unwrap_err(),
        now(store.load_value(0, &mut [])).unwrap_err(),
        now(store.sync()).unwrap_err(),
        now(forget(store, 1)).unwrap_err(),
        now(store.compact_entries(|_| false)).unwrap_err(),
        now(read_from(store, 0)).unwrap_err(),
    ];
    assert_eq!(errors.map(|error| store.cause_of(&error)), [Cause::Store(fault); 6]);
    assert_eq!(now(store.open_store()), Err(Cause::Store(fault)));
    assert_eq!(flash.chip().changes, 0);
}

#[test]
fn a_newer_format_is_left_untouched() {
    let (old, new) = (legacy::<4>(8, 3).0, sample());
    assert_refused(&relabelled(&old, b'2'), 0..8, StoreFault::NewerFormat);
    for digit in b'3'..=b'9' {
        assert_refused(&relabelled(&old, digit), 0..8, StoreFault::NewerFormat);
        assert_refused(&relabelled(&new, digit), 0..8, StoreFault::NewerFormat);
        for flash in [Flash::blank(8), relabelled(&new, b'2')] {
            flash.chip().bytes[6 * 256..][..12].fill(0);
            flash.chip().bytes[6 * 256..][..4].copy_from_slice(&[b'k', b'f', b'k', digit]);
            assert_refused(&flash, 0..8, StoreFault::NewerFormat);
        }
    }
}

#[test]
fn a_shifted_or_halved_region_is_left_untouched() {
    for flash in [sample(), legacy::<4>(8, 5).0, legacy::<4>(8, 10).0] {
        for pages in [4..8, 5..13, 6..14, 3..11, 2..10] {
            assert_refused(&padded(&flash), pages, StoreFault::RegionChanged);
        }
    }
}

#[test]
fn both_ends_of_a_young_store_are_recognized() {
    for pages in [0..5, 8..12, 11..16] {
        assert_refused(&padded(&sample()), pages, StoreFault::RegionChanged);
    }
}

#[test]
fn another_geometry_is_left_untouched() {
    let bytes = sample().chip().bytes.clone();
    assert_refused(&Flash::<8, 256>::with(bytes.clone()), 0..8, StoreFault::RegionChanged);
    assert_refused(&Flash::<4, 128>::with(bytes), 0..16, StoreFault::RegionChanged);
}

#[test]
fn a_grown_region_opens() {
    for (flash, entries) in (1..15).map(|written| legacy(8, written)).chain([(sample(), 0..20)]) {
        let flash = padded(&flash);
        let end = fill(&mut flash.boot_in(4..16), entries.end);
        assert!(end > entries.end + 5);
        let store = &mut flash.boot_in(4..16);
        assert_eq!(numbers(store), Vec::from_iter(entries.start..end));
        assert_eq!(load(store, 0), b"new");
    }
}

#[test]
fn foreign_bytes_are_formatted() {
    for flash in [Flash::<4, 256>::foreign(4), Flash::with(vec![0; 1024])] {
        assert!(!now(flash.boot().open_store()).unwrap().has_lost_values);
        push_all(&mut flash.boot(), 0..2);
        assert_eq!(now(read_from(&mut flash.boot(), 0)).unwrap(), [Some(0), Some(1)]);
    }
}
