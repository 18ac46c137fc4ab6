//! A chip that does not respond for a while: reads give zeros or ones, and writes and erases are ignored, without an error.

use super::calls::{filler, load, now, numbers, push_all, save, try_save};
use super::delivery::Sensor;
use super::migration::legacy;
use super::oracle::Oracle;
use super::seeds;
use kafka_edge::{Cause, Store};
use test_support::chip::{Context, Flash, Silence};
use test_support::seeds::stride;

/// A number of operations that is higher than the number of reads for which the store waits.
const LONG: usize = 17_000;

/// Calls `run` with a copy of the chip for each operation but the first at which a silence of `len` operations can begin, with
/// either level. A quick run tries one in `quick` of them.
fn sweep<const W: usize, const P: usize>(
    flash: &Flash<W, P>,
    len: usize,
    quick: usize,
    run: impl Fn(&Flash<W, P>),
) {
    for level in [0, 0xff] {
        for after in (1..).step_by(stride(quick)) {
            let (flash, silence) = (flash.fork(), Silence { after, len, level });
            let _context = Context(format!("{W}/{P}: {silence:?}"));
            flash.chip().silence = Some(silence);
            run(&flash);
            if flash.chip().silence.is_some_and(|silence| silence.after > 0) {
                break;
            }
        }
    }
}

/// Checks that `run` leaves the same bytes with a short silence as without one.
fn assert_no_trace<const W: usize, const P: usize>(
    flash: &Flash<W, P>,
    run: impl Fn(&Flash<W, P>),
) {
    let control = flash.fork();
    run(&control);
    for (len, quick) in [(1, 7), (2, 29), (3, 31), (100, 37)] {
        sweep(flash, len, quick, |flash| {
            run(flash);
            assert!(flash.chip().bytes == control.chip().bytes, "the contents differ");
        });
    }
}

/// Returns a store with a value, and the entries 0 to 11 in several pages.
fn sample() -> Flash<4, 256> {
    let flash = Flash::blank(6);
    let store = &mut flash.boot();
    push_all(store, 0..12);
    save(store, 0, b"value");
    flash
}

#[test]
fn a_short_silence_leaves_no_trace() {
    for seed in seeds() {
        assert_no_trace(&Flash::<1, 128>::foreign(4), |flash| Oracle::new(flash, 1, seed).run(30));
        assert_no_trace(&Flash::<32, 256>::foreign(6), |flash| Oracle::new(flash, 3, seed).run(30));
    }
}

#[test]
fn a_short_silence_leaves_no_trace_in_a_migration() {
    let (flash, entries) = legacy::<4>(8, 2);
    assert_no_trace(&flash, |flash| {
        let store = &mut flash.boot();
        push_all(store, entries.end..entries.end + 1);
        save(store, 1, b"value");
        assert_eq!(numbers(store), Vec::from_iter(0..=entries.end));
    });
}

#[test]
fn a_short_silence_leaves_no_trace_in_an_erase() {
    assert_no_trace(&sample(), |flash| now(flash.boot().erase()).unwrap());
}

#[test]
fn the_client_loses_and_repeats_nothing() {
    for (len, quick) in [(10, 41), (LONG, 61)] {
        sweep(&Flash::<8, 512>::foreign(8), len, quick, |flash| {
            let mut silence = flash.chip().silence.take();
            let mut sensor = Sensor::new(flash);
            sensor.wake(&[2], true);
            sensor.wake(&[12], false);
            flash.chip().silence = silence;
            sensor.wake(&[4, 1], true);
            silence = flash.chip().silence.take();
            assert_eq!((sensor.finish(), sensor.may_repeat), (0, false));
            flash.chip().silence = silence;
        });
    }
}

#[test]
fn a_store_that_has_shown_data_never_seems_blank() {
    sweep(&sample(), 2 * LONG, 23, |flash| {
        let store = &mut flash.boot();
        let info = (0..3).find_map(|_| now(store.open_store()).ok()).unwrap();
        assert_eq!((info.synced_end, info.has_lost_values), (12, false));
    });
}

#[test]
fn a_store_that_seemed_blank_survives_writes_during_the_silence() {
    for level in [0, 0xff] {
        let flash = sample();
        let before = flash.chip().bytes.clone();
        flash.chip().silence = Some(Silence { after: 0, len: usize::MAX, level });
        let store = &mut flash.boot();
        for _ in 0..3 {
            let error = now(try_save(store, 0, b"other")).unwrap_err();
            assert_eq!(store.cause_of(&error), Cause::StoreFailed);
            flash.chip().silence = None;
        }
        assert!(flash.chip().bytes == before, "the contents differ");
        assert_eq!(now(store.open_store()).unwrap().synced_end, 12);
        assert_eq!(load(store, 0), b"value");
    }
}

#[test]
fn the_first_write_to_blank_flash_outlasts_a_silence() {
    for len in [1, 10] {
        sweep(&Flash::<4, 256>::blank(4), len, 5, |flash| {
            let silence = flash.chip().silence.take();
            let store = &mut flash.boot();
            now(store.open_store()).unwrap();
            flash.chip().silence = silence;
            assert!((0..2).any(|_| now(store.push_numbered(0, filler(0))).is_ok()));
            assert_eq!(numbers(&mut flash.boot()), [0]);
        });
    }
}

#[test]
fn a_page_that_really_holds_only_zeros_or_ones_does_not_block_the_store() {
    for level in [0, 0xff] {
        let flash = Flash::<4, 256>::with(vec![level; 6 * 256]);
        flash.chip().stuck = (0..256).map(|at| (at, 0xff, level)).collect();
        let store = &mut flash.boot();
        assert!((0..2).any(|_| now(store.push_numbered(0, filler(0))).is_ok()));
        push_all(store, 1..12);
        flash.chip().bytes[512..768].fill(level);
        let rest = numbers(store);
        assert!(rest.len() < 12 && rest.ends_with(&[11]), "{rest:?}");
        push_all(store, 12..13);
    }
}
