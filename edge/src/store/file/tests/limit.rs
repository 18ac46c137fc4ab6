//! A size limit that the user sets.

use super::full::fill;
use super::model::{Disk, FAULTS, at_every_operation};
use super::*;

#[test]
fn the_file_stays_within_its_limit_and_shrinks_after_draining() {
    for (limit, least_share) in [(128 << 10, 35), (1_000_001, 70), (5_000_000, 75)] {
        let disk = Disk::new(0);
        let mut store = disk.open().unwrap().max_size(limit).unwrap();
        now(store.reserve_values(0, 744_000)).unwrap();
        let count = fill(&mut store, 0, 500);
        assert!(count * 500 > limit * least_share / 100, "{count} in {limit}");
        let mut end = count;
        for front in (1..=20).map(|round| round * count / 10) {
            save(&mut store, 1, &entry(front, 30));
            now(store.forget_before(front, |_| true)).unwrap();
            end = fill(&mut store, end, 500);
            assert!(end - front > count * 9 / 10, "{front}..{end} of {count}");
        }
        assert_entries(&mut store, 2 * count..end);
        now(store.forget_before(end, |_| true)).unwrap();
        assert!(disk.file().len() <= 128 << 10, "{}", disk.file().len());
        assert!(disk.state().longest_file as u64 <= limit);
    }
}

#[test]
fn values_leave_room_for_the_longest_entry() {
    for limit in [128 << 10, 210_000, 1 << 20] {
        let disk = Disk::new(0);
        let mut store = disk.open().unwrap().max_size(limit).unwrap();
        let room = now(store.reserve_values(1 << 20, 1 << 20)).unwrap();
        let keys = (0..).take_while(|key| save_deferred(&mut store, *key, &[1; 88]).is_ok());
        assert!(keys.count() >= room / 100);
        let longest = store.longest();
        for number in 0..10 {
            assert!(push(&mut store, number, longest).unwrap());
            now(store.forget_before(number + 1, |_| true)).unwrap();
        }
        assert!(disk.state().longest_file as u64 <= limit);
    }
}

#[test]
fn a_longer_file_keeps_its_entries_and_shrinks_to_the_limit_while_in_use() {
    let (disk, limit) = (Disk::new(0), 200 << 10);
    let mut store = disk.open().unwrap();
    now(store.reserve_values(0, 744_000)).unwrap();
    (0..4000).for_each(|number| assert!(push(&mut store, number, 500).unwrap()));
    let (mut store, mut end) = (store.max_size(limit).unwrap(), 4000);
    for front in (0..=4000).step_by(100) {
        now(store.forget_before(front, |_| true)).unwrap();
        end = fill(&mut store, end, 500);
        assert!(end == 4000 || (end - front) * 500 < limit);
    }
    assert!(disk.file().len() as u64 <= limit && end > 4100, "{} {end}", disk.file().len());
    assert_entries(&mut disk.power_cycle(store), 4000..end);
}

#[test]
fn shrinking_to_a_limit_survives_a_fault_at_any_operation() {
    let (disk, mut store) = empty_store();
    save(&mut store, 1, &entry(1, 15_000));
    save(&mut store, 1, &entry(2, 20));
    (0..4).for_each(|number| assert!(push(&mut store, number, 9000).unwrap()));
    now(store.sync()).unwrap();
    let file = disk.file();
    for seed in seeds() {
        at_every_operation(seed, &FAULTS, |disk| {
            disk.install(&file, &[]);
            if let Ok(mut store) = disk.open_through_faults().max_size(480 << 10) {
                _ = now(store.forget_before(1, |_| true));
            }
            let mut store = disk.open_through_faults();
            let numbers = loop {
                let before = disk.state().operations;
                match read(&mut store, 1) {
                    Ok(numbers) => break numbers,
                    Err(error) => assert!(disk.has_failed_since(before), "{error}"),
                }
                assert!(disk.state().operations > before, "the store does not try the disk again");
                if disk.is_down() {
                    drop(store);
                    store = disk.open_through_faults();
                }
            };
            assert_eq!(numbers, [Some(1), Some(2), Some(3)]);
            assert_eq!(load(&mut store, 1), entry(2, 20));
        });
    }
}

#[test]
fn a_limit_that_leaves_no_room_is_an_error() {
    let error = Disk::new(0).open().unwrap().max_size(100).unwrap_err();
    assert_eq!(error.kind(), io::ErrorKind::InvalidInput);
    assert_eq!(
        error.to_string(),
        "model: a size limit of 100 bytes is below the minimum of 131072"
    );
}
