//! Stores of format 1. `tests/released` has the images that the release itself wrote.

use super::calls::{attempt, entry, fill, forget, load, now, numbers, push, save, try_save};
use super::oracle::Oracle;
use super::seeds;
use crc::{CRC_32_ISCSI, Crc};
use kafka_edge::{FlashError, Store};
use std::ops::{ControlFlow, Range};
use test_support::chip::{Flash, INTERRUPTIONS};

/// Writes a page as docs/spec/flash-format.md specifies it.
pub(crate) fn write_page<const W: usize>(
    page: &mut [u8],
    number: u32,
    is_sealed: bool,
    payloads: &[Vec<u8>],
) {
    let mut bytes = [*b"kfk1", number.to_le_bytes(), (!number).to_le_bytes()].concat();
    for payload in payloads {
        bytes.resize(bytes.len().next_multiple_of(W), 0xff);
        bytes.extend([payload.len() as u16, !payload.len() as u16].map(u16::to_le_bytes).concat());
        bytes.extend((!Crc::<u32>::new(&CRC_32_ISCSI).checksum(payload)).to_le_bytes());
        bytes.extend(payload);
    }
    assert!(bytes.len() <= page.len() - W);
    bytes.resize(page.len() - W, 0xff);
    bytes.resize(page.len(), if is_sealed { 0 } else { 0xff });
    page.copy_from_slice(&bytes);
}

/// Returns a store to which `written` pages of three entries were written, and the entries that it still has. Key 0 is `new`.
pub(crate) fn legacy<const W: usize>(pages: usize, written: usize) -> (Flash<W, 256>, Range<u64>) {
    let mut image = vec![[0xff; 256]; pages];
    write_page::<W>(&mut image[0], 1, true, &[b"\0older".into()]);
    write_page::<W>(&mut image[1], 2, false, &[b"\0old".into(), b"\0new".into()]);
    for index in 0..written {
        let entries = [0, 1, 2].map(|offset| entry(3 * index as u64 + offset));
        let page = &mut image[2 + index % (pages - 2)];
        write_page::<W>(page, index as u32 + 1, index + 1 < written, &entries);
    }
    (Flash::with(image.concat()), 3 * written.saturating_sub(pages - 2) as u64..3 * written as u64)
}

#[test]
fn a_migration_can_be_interrupted_at_every_operation() {
    fn check<const W: usize>(pages: usize, written: usize, seed: u64) {
        let (flash, entries) = legacy::<W>(pages, written);
        for (index, fault) in (0..).zip(INTERRUPTIONS) {
            flash.at_every_operation(fault, seed, |flash| {
                let mut oracle = Oracle::new(flash, 2, seed * 8 + index);
                oracle.needed.extend(entries.clone());
                (oracle.next, oracle.legacy_end) = (entries.end, entries.end);
                oracle.values.insert(0, b"new".into());
                oracle.run(20);
            });
        }
    }
    for seed in seeds() {
        check::<1>(4, 5, seed);
        check::<4>(8, 2, seed);
        check::<32>(6, 7, seed);
    }
}

#[test]
fn a_full_store_saves_values_while_it_drains() {
    let (flash, entries) = legacy::<4>(6, 9);
    let store = &mut flash.boot();
    assert!(!push(store, entries.end));
    for first in entries.clone() {
        (0..10).for_each(|byte| save(store, 1, &[byte; 40]));
        assert_eq!(numbers(store), Vec::from_iter(first..entries.end));
        now(forget(store, 1)).unwrap();
    }
    assert!(fill(store, entries.end) > entries.end + 16);
    assert_eq!(load(store, 0), b"new");
    assert!(!flash.chip().bytes.chunks(256).any(|page| page.starts_with(b"kfk1")));
}

#[test]
fn pages_that_are_too_full_for_format_2_stay_readable() {
    let mut image = [[0xff; 256]; 6];
    write_page::<1>(&mut image[0], 1, false, &[0, 1, 2, 3].map(|key| vec![key; 52]));
    write_page::<1>(&mut image[2], 1, false, &[vec![7; 234]]);
    let flash = Flash::<1, 256>::with(image.concat());
    (0..20).for_each(|byte| save(&mut flash.boot(), 4, &[byte; 30]));
    now(flash.boot().compact_entries(|_| true)).unwrap();
    assert!((0..4).all(|key| load(&mut flash.boot(), key) == [key as u8; 51]));
    let mut seen = Vec::new();
    let each = |entry: &[u8]| {
        seen.extend_from_slice(entry);
        ControlFlow::Continue(())
    };
    now(flash.boot().read_from(0, each)).unwrap();
    assert_eq!(seen, [7; 234]);
}

/// Returns a full store whose values fit in a page only in format 1.
fn crowded() -> Flash<4, 256> {
    let mut image = legacy::<4>(6, 9).0.chip().bytes.clone();
    write_page::<4>(&mut image[256..512], 2, false, &[0, 1, 2, 3].map(|key| vec![key; 52]));
    Flash::with(image)
}

#[test]
fn a_full_store_saves_a_full_page_of_values() {
    for (seed, fault) in seeds().flat_map(|seed| INTERRUPTIONS.map(|fault| (seed, fault))) {
        crowded().at_every_operation(fault, seed, |flash| {
            for byte in 1..7 {
                if attempt(try_save(&mut flash.boot(), 0, &[byte; 51])) != Some(Ok(())) {
                    assert!(
                        [vec![byte - 1; 51], vec![byte; 51]].contains(&load(&mut flash.boot(), 0))
                    );
                    save(&mut flash.boot(), 0, &[byte; 51]);
                }
            }
            let store = &mut flash.boot();
            assert_eq!(
                [0, 1, 2, 3].map(|key| load(store, key)),
                [6, 1, 2, 3].map(|byte| [byte; 51])
            );
            assert_eq!(numbers(store), Vec::from_iter(15..27));
        });
    }
}

#[test]
fn further_values_borrow_the_spare_of_a_full_store() {
    let flash = crowded();
    (0..3).for_each(|byte| save(&mut flash.boot(), 4, &[byte; 51]));
    let store = &mut flash.boot();
    assert_eq!(now(try_save(store, 4, &[3; 51])), Err(FlashError::Values));
    assert_eq!(numbers(store), Vec::from_iter(15..27));
    now(forget(store, 6)).unwrap();
    (3..20).for_each(|byte| save(store, 4, &[byte; 51]));
    assert_eq!([3, 4].map(|key| load(&mut flash.boot(), key)), [[3; 51], [19; 51]]);
}

#[test]
fn an_unreadable_entry_is_skipped() {
    let (flash, _) = legacy::<8>(4, 1);
    flash.chip().unreadable.insert(2 * 256 + 24);
    assert_eq!(numbers(&mut flash.boot()), [1, 2]);
}
