//! Flipped bits, bad sectors and truncation in a file of format 2.

use super::model::Disk;
use super::*;
use crate::store::file::frame::OVERHEAD;

const FORGOTTEN: u64 = 2;
const COUNT: u64 = 12;

/// A closed store.
struct Image {
    file: Vec<u8>,
    /// The addresses of each entry's frame.
    frames: Vec<Range<usize>>,
}

impl Image {
    fn new(len: usize) -> Self {
        let disk = Disk::new(0);
        for first in (0..COUNT).step_by(4) {
            let mut store = disk.open().unwrap();
            save(&mut store, 1, &entry(100 + first, 10));
            (first..first + 4).for_each(|number| assert!(push(&mut store, number, len).unwrap()));
            now(store.sync()).unwrap();
        }
        let mut store = disk.open().unwrap();
        now(store.forget_before(FORGOTTEN, |_| true)).unwrap();
        save(&mut store, 2, b"newest");
        let file = disk.file();
        let starts = (0..COUNT).map(|number| find(&file, &entry(number, len))[0]);
        Self { frames: starts.map(|at| at - OVERHEAD as usize..at + len).collect(), file }
    }

    /// Checks that the store on `disk` lacks only the entries whose bytes differ in `damaged`, and still works.
    fn check(&self, disk: &Disk, damaged: &[u8]) {
        let is_intact = |number: &u64| {
            let frame = &self.frames[*number as usize];
            damaged[frame.clone()] == self.file[frame.clone()]
        };
        let mut store = disk.open().unwrap();
        let info = now(store.open_store()).unwrap();
        assert_eq!((info.synced_end, info.has_lost_values), (COUNT, false));
        assert_eq!([load(&mut store, 1), load(&mut store, 2)], [&entry(108, 10), &b"newest"[..]]);
        assert!(push(&mut store, COUNT, 20).unwrap());
        let mut found = read(&mut store, 0).unwrap();
        assert_eq!(found.pop(), Some(Some(COUNT)));
        let mut expected: Vec<_> =
            (FORGOTTEN..COUNT).map(|number| Some(number).filter(is_intact)).collect();
        expected.dedup();
        found.dedup_by(|a, b| a.is_none() && b.is_none());
        assert_eq!(found, expected);
    }
}

#[test]
fn a_flipped_bit_loses_at_most_its_entry() {
    let image = Image::new(10);
    let is_used = |at: &usize| image.file[*at] != 0xff;
    for seed in seeds() {
        let bits =
            (0..image.file.len()).filter(is_used).map(|at| 8 * at + (at + seed as usize) % 8);
        for bit in (0..64).chain(bits) {
            let mut file = image.file.clone();
            file[bit / 8] ^= 1 << (bit % 8);
            image.check(&Disk::with_file(&file), &file);
        }
    }
}

#[test]
fn a_zeroed_or_unreadable_sector_loses_only_its_entries() {
    let image = Image::new(900);
    for sector in [512, 4096] {
        for at in (0..image.frames[COUNT as usize - 1].end + 4096).step_by(sector) {
            let mut file = image.file.clone();
            file[at..at + sector].fill(0);
            image.check(&Disk::with_file(&file), &file);
            if sector == 4096 {
                let disk = Disk::with_file(&image.file);
                disk.state().bad_page = Some(at / sector);
                image.check(&disk, &file);
            }
        }
    }
}

#[test]
fn truncation_keeps_the_number_of_the_newest_entry() {
    let image = Image::new(10);
    for len in image.frames[0].start..image.frames[COUNT as usize - 1].end {
        image.check(
            &Disk::with_file(&image.file[..len]),
            &[&image.file[..len], &[0; 1000]].concat(),
        );
    }
    let mut store = Disk::with_file(&image.file[..5000]).open().unwrap();
    let info = now(store.open_store()).unwrap();
    assert_eq!((info.synced_end, info.has_lost_values), (COUNT, true));
    assert_eq!(read(&mut store, 0).unwrap(), [None]);
}

#[test]
fn lost_values_are_reported_until_values_are_saved_and_synced() {
    let mut file = Image::new(10).file;
    find(&file, &entry(108, 10)).into_iter().for_each(|at| file[at] ^= 1);
    let disk = Disk::with_file(&file);
    let mut store = disk.open().unwrap();
    now(store.sync()).unwrap();
    now(store.save_deferred(1, &[1; 20_000])).unwrap();
    store = disk.power_cycle(store);
    assert!(now(store.open_store()).unwrap().has_lost_values);
    assert_eq!(load(&mut store, 2), b"newest");
    assert!(read(&mut store, 0).unwrap().into_iter().flatten().eq(FORGOTTEN..COUNT));
    save(&mut store, 2, b"newest");
    assert!(!now(disk.power_cycle(store).open_store()).unwrap().has_lost_values);
}

#[test]
fn a_segment_that_both_journals_have_lost_reads_as_damage() {
    let Image { mut file, frames } = Image::new(10);
    find(&file, &(frames[4].start as u64).to_le_bytes()).into_iter().for_each(|at| file[at] ^= 1);
    let found = read(&mut Disk::with_file(&file).open().unwrap(), 3).unwrap();
    assert_eq!(found, [Some(3), None, Some(8), Some(9), Some(10), Some(11)]);
}

#[test]
fn compaction_keeps_the_trace_of_damage() {
    let Image { mut file, frames } = Image::new(9000);
    file[frames[5].start] ^= 1;
    let disk = Disk::with_file(&file);
    let mut store = disk.open().unwrap();
    now(store.compact_entries(|bytes| [2, 11].contains(&number_of(bytes)))).unwrap();
    assert_eq!(read(&mut disk.power_cycle(store), 0).unwrap(), [Some(2), None, Some(11)]);
}

#[test]
fn frames_in_a_payload_are_not_entries() {
    let (disk, mut store) = empty_store();
    push(&mut store, 0, 20).unwrap();
    now(store.sync()).unwrap();
    let file = disk.file();
    let end = find(&file, &entry(0, 20))[0] + 20;
    now(store
        .push_numbered(1, |out| copy(&file[end - 20 - OVERHEAD as usize..end].repeat(50), out)))
    .unwrap();
    push(&mut store, 2, 20).unwrap();
    now(store.sync()).unwrap();
    let mut file = disk.file();
    file[end] ^= 1;
    assert_eq!(
        read(&mut Disk::with_file(&file).open().unwrap(), 0).unwrap(),
        [Some(0), None, Some(2)]
    );
}

#[test]
fn a_truncated_entry_is_lost_even_if_only_zeros_are_missing() {
    let (disk, mut store) = empty_store();
    now(store.push_numbered(0, |out| copy(b"entry\0\0", out))).unwrap();
    now(store.sync()).unwrap();
    let file = disk.file();
    let mut store = Disk::with_file(&file[..find(&file, b"entry")[0] + 5]).open().unwrap();
    assert_eq!(read(&mut store, 0).unwrap(), [None]);
}

#[test]
fn a_trim_without_a_number_keeps_the_first_needed_entry_and_the_damage_before_it() {
    let (disk, mut store) = empty_store();
    (0..5).for_each(|number| assert!(push(&mut store, number, 20).unwrap()));
    now(store.sync()).unwrap();
    let mut file = disk.file();
    for number in [1, 3] {
        let at = find(&file, &entry(number, 20))[0];
        file[at..at + 20].fill(0);
    }
    let mut store = Disk::with_file(&file).open().unwrap();
    now(store.forget_before(0, |bytes| number_of(bytes) == 4)).unwrap();
    assert_eq!(read(&mut store, 0).unwrap(), [None, Some(4)]);
}
