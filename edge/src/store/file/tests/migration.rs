//! Files of format 1: interrupted migrations, full disks and damage.

use super::model::{Disk, FAULTS, at_every_operation};
use super::*;
use crate::store::file::frame::crc;

pub(super) const RESERVE: &[u8] = &[0; 64 << 10];
const FORGOTTEN: u64 = 2;

pub(super) fn frame(kind: u8, key: u8, payload: &[u8]) -> Vec<u8> {
    let body = [&[kind, key], payload].concat();
    [&(body.len() as u32).to_le_bytes(), &crc(&body).to_le_bytes(), &body[..]].concat()
}

pub(super) fn mark_synced(file: &mut Vec<u8>) {
    file.extend(frame(3, 0, &(file.len() as u64).to_be_bytes()));
}

fn old_file(count: u64, len: usize) -> Vec<u8> {
    let mut file = [&b"kafkaed1"[..], &frame(1, 7, b"older")].concat();
    for number in 0..count {
        file.extend(frame(0, 0, &entry(number, len)));
        if number == 4 {
            file.extend([frame(1, 7, b"value"), frame(2, 0, &FORGOTTEN.to_le_bytes())].concat());
        }
        if number % 3 == 0 || number == count - 1 {
            mark_synced(&mut file);
        }
    }
    file
}

/// Repeats `call` until it succeeds, with a restart after a crash.
fn persist(
    disk: &Disk,
    mut store: FileStore,
    call: impl Fn(&mut FileStore) -> io::Result<()>,
) -> FileStore {
    for _ in 0..100 {
        if call(&mut store).is_ok() && !disk.is_down() {
            return store;
        } else if disk.is_down() {
            disk.kill(store);
            store = disk.open_through_faults();
        }
    }
    panic!("the store fails for good");
}

#[test]
fn migration_survives_a_fault_at_any_operation() {
    let file = old_file(12, 1000);
    for (seed, free) in seeds().flat_map(|seed| [(seed, 0), (seed, 1 << 20)]) {
        at_every_operation(seed, &FAULTS, |disk| {
            disk.install(&file, RESERVE);
            disk.state().free = free;
            let store = persist(disk, disk.open_through_faults(), |store| {
                assert!(read(store, 0)?.into_iter().eq((FORGOTTEN..12).map(Some)));
                save_deferred(store, 1000, b"new")?;
                now(store.sync())
            });
            assert!(disk.file().starts_with(if free == 0 { b"kafkaedM" } else { b"kafkaedB" }));
            let store = persist(disk, disk.power_cycle(store), |store| {
                let numbers = read(store, 0)?;
                now(store.forget_before(0, |bytes| number_of(bytes) >= 10))?;
                assert!(numbers.contains(&Some(12)) || push(store, 12, 100)?);
                now(store.sync())
            });
            disk.power_cycle(store);
            let mut copy = Disk::with_file(&disk.file()).open().unwrap();
            assert_entries(&mut copy, 10..13);
            assert_eq!([load(&mut copy, 7), load(&mut copy, 1000)], [&b"value"[..], b"new"]);
            assert!(!now(copy.open_store()).unwrap().has_lost_values);
        });
    }
}

fn draining_store() -> (Disk, FileStore) {
    let disk = Disk::new(0);
    disk.install(&old_file(100, 1000), RESERVE);
    disk.state().free = 0;
    disk.state().is_contested = true;
    let mut store = disk.open().unwrap();
    (0..1000).for_each(|round| save(&mut store, 7, &entry(round, 30)));
    assert!(!push(&mut store, 100, 100).unwrap());
    (disk, store)
}

#[test]
fn a_draining_file_migrates_when_space_returns() {
    let (disk, mut store) = draining_store();
    disk.state().free = 150_000;
    assert!(push(&mut store, 100, 100).unwrap());
    assert_entries(&mut store, FORGOTTEN..101);
}

#[test]
fn a_stuck_entry_does_not_pin_a_draining_file() {
    let (_, mut store) = draining_store();
    now(store.compact_entries(|bytes| number_of(bytes) == FORGOTTEN)).unwrap();
    assert!(push(&mut store, 100, 100).unwrap());
    assert_entries(&mut store, [FORGOTTEN, 100]);
}

#[test]
fn a_copy_of_a_draining_file_reports_its_values_as_lost() {
    let mut copy = Disk::with_file(&draining_store().0.file()).open().unwrap();
    assert!(now(copy.open_store()).unwrap().has_lost_values);
    assert_entries(&mut copy, FORGOTTEN..100);
}

#[test]
fn a_flipped_bit_in_format_1_is_repaired() {
    let whole = old_file(6, 10);
    for seed in seeds() {
        for at in 0..whole.len() {
            let mut file = whole.clone();
            file[at] ^= 1 << ((at + seed as usize) % 8);
            if (b'2'..=b'9').contains(&file[7]) {
                assert!(Disk::with_file(&file).open().unwrap_err().to_string().contains("newer"));
                continue;
            }
            let mut store = Disk::with_file(&file).open().unwrap();
            assert_entries(&mut store, FORGOTTEN..6);
            assert_eq!(load(&mut store, 7), b"value");
            assert!(!now(store.open_store()).unwrap().has_lost_values);
        }
    }
}

#[test]
fn a_bad_sector_in_format_1_loses_only_its_frames() {
    for (sector, len) in [(512, 150), (512, 700), (4096, 700)] {
        let whole = old_file(20, len);
        for at in (0..whole.len() - sector - 18).step_by(sector) {
            let mut file = whole.clone();
            file[at..at + sector].fill(0);
            let disk = Disk::with_file(&file);
            disk.state().bad_page = (sector == 4096).then_some(at / sector);
            let mut store = disk.open().unwrap();
            let found = read(&mut store, 0).unwrap();
            let is_intact =
                |number: &u64| !find(&file, &frame(0, 0, &entry(*number, len))).is_empty();
            let intact: Vec<_> = (FORGOTTEN..20).filter(is_intact).collect();
            assert!(found.iter().flatten().filter(|number| **number >= FORGOTTEN).eq(&intact));
            assert!(intact.len() == 18 || found.contains(&None));
            assert!(
                load(&mut store, 7) == b"value" || now(store.open_store()).unwrap().has_lost_values
            );
        }
    }
}

#[test]
fn frames_in_a_payload_of_format_1_are_not_entries() {
    let mut whole = old_file(6, 10);
    let start = whole.len();
    whole.extend(frame(0, 0, &[&frame(0, 0, &entry(99, 10)).repeat(3)[..], &[0]].concat()));
    whole.extend(frame(0, 0, &entry(7, 10)));
    mark_synced(&mut whole);
    whole[start..start + 10].fill(0);
    let found = read(&mut Disk::with_file(&whole).open().unwrap(), 0).unwrap();
    assert_eq!(found[3..], [Some(5), None, Some(7)]);
}
