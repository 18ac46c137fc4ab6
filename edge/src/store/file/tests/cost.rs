//! The system calls, bytes and space that the client's usual calls take.

use super::*;

#[test]
fn a_batch_takes_one_sync_and_is_read_once() {
    let (disk, mut store) = empty_store();
    let (syncs, count, payload) = (disk.state().syncs, 20_000, 20_000 * 150);
    for first in (0..count).step_by(1000) {
        (first..first + 1000).for_each(|number| assert!(push(&mut store, number, 150).unwrap()));
        now(store.sync()).unwrap();
        for number in first..first + 1000 {
            let mut found = None;
            let take = |bytes: &[u8]| {
                found = Some(number_of(bytes));
                ControlFlow::Break(())
            };
            now(store.read_from(number, take)).unwrap();
            assert_eq!(found, Some(number));
        }
    }
    let state = disk.state();
    assert_eq!(state.syncs - syncs, 20);
    assert!(state.operations < 400, "{}", state.operations);
    assert!(state.bytes_read < payload * 11 / 10, "{}", state.bytes_read);
    assert!(state.bytes_written < payload * 16 / 10, "{}", state.bytes_written);
}

#[test]
fn the_values_of_many_partitions_share_the_sync_of_a_batch() {
    for keys in [400, 4000] {
        let (disk, mut store) = empty_store();
        let mut round = |round: u64| {
            for key in 1..=keys {
                assert!(push(&mut store, round * 4000 + u64::from(key), 20).unwrap());
                save_deferred(&mut store, key, &entry(round, 40)).unwrap();
                assert_eq!(load(&mut store, key), entry(round, 40));
            }
            now(store.sync()).unwrap();
            now(store.reserve_values(0, 0)).unwrap();
            let state = disk.state();
            (state.syncs, state.operations)
        };
        let (first, last) = (round(0), (1..=10).map(round).last().unwrap());
        // Every few rounds, a snapshot takes two more syncs.
        assert!(last.0 - first.0 <= 20 && last.1 - first.1 < 300, "{first:?} {last:?}");
    }
}

#[test]
fn a_long_backlog_that_moves_keeps_long_segments() {
    let (disk, mut store) = empty_store();
    let count = 1000;
    for number in 0..2 * count {
        assert!(push(&mut store, number, 2500).unwrap());
        now(store.forget_before(number.saturating_sub(count), |_| true)).unwrap();
        now(store.sync()).unwrap();
    }
    let segments = store.container.segment_count();
    assert!(segments <= 70, "{segments}");
    assert!(disk.file().len() < 3_000_000, "{}", disk.file().len());
}

/// With `--nocapture`, this prints the table in `docs/spec/file-format.md`.
#[test]
fn a_sync_writes_few_pages_besides_its_entries() {
    const PER_SECOND: u64 = 50;
    for (interval_ms, is_online) in
        [20, 100, 1000].into_iter().flat_map(|ms| [(ms, false), (ms, true)])
    {
        let (disk, mut store) = empty_store();
        let (before, count) = (disk.state().bytes_written, 30 * PER_SECOND);
        let batch = PER_SECOND * interval_ms / 1000;
        for number in 0..count {
            assert!(push(&mut store, number, 170).unwrap());
            // Each sync has one value for each of 12 partitions that got a record.
            if is_online && number % batch < 12 {
                save_deferred(&mut store, 1 + number as u16 % 12, &entry(number, 48)).unwrap();
            }
            if (number + 1) % batch == 0 {
                let delivered = if is_online { (number + 1 - batch) / 64 * 64 } else { 0 };
                now(store.forget_before(delivered, |_| true)).unwrap();
                now(store.sync()).unwrap();
            }
        }
        let written = (disk.state().bytes_written - before) as u64;
        let (per_sync, per_byte) = (written * batch / count, written as f64 / (count * 150) as f64);
        println!("{interval_ms} ms, online: {is_online}: {per_sync} a sync, {per_byte:.1} a byte");
        // A growing file has filler written first.
        let (pages, copies) = if is_online { (5, 1) } else { (3, 2) };
        assert!(per_sync < pages * 4096 + copies * batch * 182, "{per_sync}");
    }
}

#[test]
fn calls_that_change_nothing_take_no_operation() {
    let (disk, mut store) = empty_store();
    save(&mut store, 1, b"value");
    let operations = disk.state().operations;
    save(&mut store, 1, b"value");
    now(store.forget_before(5, |_| true)).unwrap();
    now(store.compact_entries(|_| false)).unwrap();
    now(store.sync()).unwrap();
    assert_eq!(disk.state().operations, operations);
}

#[test]
fn a_short_queue_keeps_the_file_small_even_behind_a_stuck_entry() {
    for is_stuck in [false, true] {
        let (disk, mut store) = empty_store();
        now(store.reserve_values(0, 744_000)).unwrap();
        for number in 0..3000 {
            assert!(push(&mut store, number, 500).unwrap());
            save(&mut store, 1, &entry(number, 30));
            if number % 64 == 0 && is_stuck {
                now(store.compact_entries(|bytes| number_of(bytes) == 0)).unwrap();
            } else if number % 64 == 0 {
                now(store.forget_before(number, |_| true)).unwrap();
            }
        }
        assert_eq!(read(&mut store, 0).unwrap()[0], Some(if is_stuck { 0 } else { 2944 }));
        assert!(disk.file().len() <= 160 << 10, "{}", disk.file().len());
    }
}

#[test]
fn numbers_can_repeat_and_jump() {
    let (disk, mut store) = empty_store();
    for (index, number) in (0..).zip([0, 0, 7, 7, 7, 1 << 40]) {
        let fill = |out: &mut [u8]| copy(&entry(index, 10), out);
        now(store.push_numbered(number, fill)).unwrap();
    }
    now(store.sync()).unwrap();
    let mut store = disk.power_cycle(store);
    assert_eq!(now(store.open_store()).unwrap().synced_end, (1 << 40) + 1);
    for (number, first) in [(0, 0), (1, 2), (7, 2), (8, 5), (u64::MAX, 6)] {
        assert_eq!(read(&mut store, number).unwrap().len() as u64, 6 - first);
        now(store.forget_before(number, |_| true)).unwrap();
        assert_entries(&mut store, first..6);
    }
}
