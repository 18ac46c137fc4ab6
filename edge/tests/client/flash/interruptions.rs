//! Power cuts, dropped futures and errors of the driver.

use super::calls::{attempt, filler, load, now, numbers, push_all, read_from, save, try_save};
use super::oracle::Oracle;
use super::seeds;
use kafka_edge::{Cause, Store};
use test_support::chip::{Context, Fault, Flash, INTERRUPTIONS, Tear};

fn sweep<const W: usize, const P: usize>(faults: &[Fault], pages: usize, keys: u16, steps: usize) {
    for seed in seeds() {
        for (index, fault) in (0..).zip(faults) {
            let seed = (seed * 8 + index) * 64 + W as u64;
            let run = |flash: &Flash<W, P>| Oracle::new(flash, keys, seed).run(steps);
            Flash::foreign(pages).at_every_operation(*fault, seed, run);
        }
    }
}

#[test]
fn every_write_and_erase_can_be_interrupted() {
    sweep::<1, 128>(&INTERRUPTIONS, 4, 1, 30);
    sweep::<8, 256>(&INTERRUPTIONS, 7, 7, 60);
    sweep::<32, 128>(&INTERRUPTIONS, 4, 1, 20);
}

#[test]
fn a_page_that_an_interrupted_erase_revives_is_freed_again() {
    let (flash, seed) = (Flash::<32, 128>::foreign(4), 16_992);
    flash.at_every_operation(Fault::Cut(Tear::Undefined), seed, |flash| {
        Oracle::new(flash, 1, seed).run(20)
    });
}

#[test]
fn every_operation_can_hang_or_fail() {
    sweep::<16, 256>(&[Fault::Hang, Fault::Glitch(1), Fault::Glitch(7)], 4, 2, 25);
}

#[test]
fn faults_can_follow_each_other() {
    fn lives<const W: usize, const P: usize>(pages: usize, keys: u16, lives: usize, seed: u64) {
        let (flash, mut random) = (Flash::<W, P>::foreign(pages), fastrand::Rng::with_seed(seed));
        let mut oracle = Oracle::new(&flash, keys, seed);
        for life in 0..lives {
            let _context = Context(format!("{W}/{P}, seed {seed}, life {life}"));
            let steps = random.choice([1, 1, 2, 30]).unwrap();
            flash.chip().fault = random.choice(INTERRUPTIONS).zip(Some(random.usize(..3 * steps)));
            oracle.run(steps);
        }
    }
    for seed in seeds() {
        lives::<1, 128>(4, 1, 200, seed);
        lives::<2, 256>(30, 40, 100, seed);
        lives::<4, 4096>(4, 26, 100, seed);
        lives::<8, 256>(6, 3, 200, seed);
        lives::<8, 1024>(4, 9, 200, seed);
        lives::<16, 512>(12, 12, 100, seed);
        lives::<32, 131_072>(4, 5, 30, seed);
    }
}

#[test]
fn the_first_write_to_blank_flash_can_be_interrupted_twice() {
    for seed in seeds() {
        for fault in INTERRUPTIONS {
            Flash::<1, 128>::blank(4).at_every_operation(fault, seed, |flash| {
                _ = attempt(try_save(&mut flash.boot(), 0, b"first"));
                flash.at_every_operation(fault, seed, |flash| {
                    _ = attempt(try_save(&mut flash.boot(), 0, b"first"));
                    let flash = flash.fork();
                    flash.chip().fault = None;
                    save(&mut flash.boot(), 0, b"second");
                    assert_eq!(load(&mut flash.boot(), 0), b"second");
                });
            });
        }
    }
}

#[test]
fn a_torn_entry_is_no_damage() {
    let flash = Flash::<4, 256>::foreign(8);
    for fault in INTERRUPTIONS {
        flash.at_every_operation(fault, 0, |flash| {
            for number in 0..12 {
                _ = attempt(flash.boot().push_numbered(number, filler(number)));
                _ = attempt(flash.boot().sync());
            }
            let seen = now(read_from(&mut flash.boot(), 0)).unwrap();
            assert!(seen.len() >= 11 && !seen.contains(&None), "{seen:?}");
        });
    }
}

/// About one random word in 250 is within one bit of a valid descriptor.
#[test]
fn a_torn_word_is_not_taken_for_a_commit_mark() {
    let sample = Flash::<4, 128>::foreign(4);
    push_all(&mut sample.boot(), 0..1);
    let end =
        sample.chip().bytes[..128].iter().rposition(|byte| *byte != 0xff).unwrap() / 4 * 4 + 4;
    let mut random = fastrand::Rng::with_seed(0);
    for _ in 0..5000 {
        random.fill(&mut sample.chip().bytes[end..end + 4]);
        assert_eq!(now(sample.boot().open_store()).unwrap().synced_end, 1);
    }
}

#[test]
fn a_chip_that_cannot_be_read_is_not_formatted() {
    let flash = Flash::<8, 256>::foreign(4);
    push_all(&mut flash.boot(), 0..5);
    flash.chip().unreadable = (0..1024).step_by(8).collect();
    let store = &mut flash.boot();
    assert_eq!(now(store.open_store()), Err(Cause::StoreFailed));
    assert!(now(try_save(store, 0, b"value")).is_err());
    flash.chip().unreadable.clear();
    assert_eq!(numbers(store), [0, 1, 2, 3, 4]);
}

#[test]
fn a_chip_that_stays_busy_is_an_error() {
    let flash = Flash::<1, 256>::foreign(4);
    let store = &mut flash.boot();
    push_all(store, 0..2);
    flash.chip().fault = Some((Fault::Busy(0xff), 0));
    assert!(attempt(try_save(store, 0, b"value")).is_none());
    flash.chip().busy.0 = 20_000;
    assert!(now(try_save(store, 0, b"value")).is_err());
    assert_eq!(numbers(store), [0, 1]);
}

#[test]
fn a_store_that_seemed_blank_is_not_overwritten() {
    let flash = Flash::<1, 256>::foreign(4);
    push_all(&mut flash.boot(), 0..2);
    flash.chip().busy = (usize::MAX, 0xff);
    let store = &mut flash.boot();
    assert_eq!(now(store.open_store()).unwrap().synced_end, 0);
    flash.chip().busy.0 = 0;
    (0..2).for_each(|_| assert!(now(store.push_numbered(0, filler(0))).is_err()));
    assert_eq!(now(store.open_store()).unwrap().synced_end, 2);
}
