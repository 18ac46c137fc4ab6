//! A disk without free space.

use super::model::Disk;
use super::*;

/// Returns a store that has filled a disk, and its number of entries. The disk never has free space again.
fn full_store(free: usize, len: usize) -> (Disk, FileStore, u64) {
    let disk = Disk::new(0);
    disk.state().free = free;
    disk.state().is_contested = true;
    let mut store = disk.open().unwrap();
    now(store.reserve_values(0, 744_000)).unwrap();
    let count = fill(&mut store, 0, len);
    assert!(count as usize * len > free / 2, "{count}");
    (disk, store, count)
}

/// Pushes until the store is full, and returns the next number.
pub(super) fn fill(store: &mut FileStore, first: u64, len: usize) -> u64 {
    let end = (first..).find(|number| !push(store, *number, len).unwrap()).unwrap();
    now(store.sync()).unwrap();
    end
}

#[test]
fn a_full_store_saves_values_drains_and_shrinks() {
    for (free, keys) in [(250_000, 200), (2_000_000, 1000)] {
        let (disk, store, count) = full_store(free, 500);
        let mut store = disk.power_cycle(store);
        assert!(!push(&mut store, count, 500).unwrap());
        assert_entries(&mut store, 0..count);
        for round in 0..12 {
            for key in 0..keys {
                now(store.save_deferred(u16::MAX - key, &entry(round, 30))).unwrap();
            }
            now(store.sync()).unwrap();
        }
        now(store.forget_before(count - 2, |_| true)).unwrap();
        assert!(disk.file().len() < free * 3 / 5, "{}", disk.file().len());
        let end = fill(&mut store, count, 500);
        let mut store = disk.power_cycle(store);
        assert!(end > count + 50);
        assert_entries(&mut store, count - 2..end);
        assert_eq!(load(&mut store, u16::MAX), entry(11, 30));
    }
}

#[test]
fn the_room_of_forgotten_entries_is_reused() {
    let (disk, mut store, count) = full_store(250_000, 500);
    let mut end = count;
    for front in (1..=200).map(|round| 7 * round) {
        now(store.forget_before(front, |_| true)).unwrap();
        end = fill(&mut store, end, 500);
        assert_eq!(end - front, count);
    }
    assert_entries(&mut disk.power_cycle(store), end - count..end);
}

#[test]
fn stuck_entries_do_not_pin_a_full_store() {
    for (len, step) in [(300, 10), (300, 1_000_000), (40_000, 20)] {
        let (disk, mut store, count) = full_store(400_000, len);
        let mut end = count;
        for round in 0..5 {
            now(store.compact_entries(|bytes| number_of(bytes).is_multiple_of(step))).unwrap();
            assert_entries(&mut store, (0..end).step_by(step as usize));
            assert!(step < end || len > 300 || disk.file().len() < 130_000);
            store = disk.power_cycle(store);
            let next = fill(&mut store, end, len);
            assert!((next - end) as usize * len > 30_000, "{len} {step} {round}");
            end = next;
        }
    }
}

#[test]
fn a_value_beyond_the_reserve_waits_for_free_space() {
    let (disk, mut store, count) = full_store(250_000, 500);
    assert!((11_000..20_000).contains(&now(store.reserve_values(20_000, 0)).unwrap()));
    assert!(matches!(now(store.save_deferred(1, &[1; 20_000])), Err(StoreError::Full)));
    disk.state().free = 100_000;
    save(&mut store, 1, &[1; 20_000]);
    assert_entries(&mut disk.power_cycle(store), 0..count);
}

#[test]
fn a_file_that_exceeds_its_size_limit_drains() {
    let (disk, store, count) = full_store(400_000, 500);
    disk.state().max_len = 200_000;
    let (mut store, mut end) = (disk.power_cycle(store), count);
    for front in [count / 4, count / 2, count - 1] {
        save(&mut store, 1, &entry(front, 30));
        now(store.forget_before(front, |_| true)).unwrap();
        end = fill(&mut store, end, 500);
        assert_entries(&mut store, front..end);
    }
    assert!(end > count);
}
