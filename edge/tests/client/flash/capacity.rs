//! Sizes, numbers, full stores and compaction, on flash without faults.

use super::calls::{
    fill, forget, forget_before, load, now, number_of, numbers, push, read_from, save, try_save,
};
use kafka_edge::{Cause, FlashError, FlashStore, Store, StoreFault};
use std::ops::ControlFlow;
use test_support::chip::Flash;

#[test]
fn entries_and_values_can_have_all_sizes() {
    fn check<const W: usize, const P: usize, const N: usize>(longest: usize) {
        let store = &mut FlashStore::<_, N>::new(Flash::<W, P>::foreign(5), 0..5 * P as u32);
        assert_eq!(store.longest(), longest);
        let mut buffer = vec![0; longest];
        for byte in 0..5 {
            now(try_save(store, 1, &vec![byte; longest])).unwrap();
            assert_eq!(now(store.load_value(1, &mut buffer)), Ok(longest));
            assert_eq!(buffer, vec![byte; longest]);
        }
        assert_eq!(now(try_save(store, 1, &vec![8; longest + 1])), Err(FlashError::Buffer));
        assert_eq!(now(store.load_value(1, &mut buffer[1..])), Ok(longest));
        now(try_save(store, 1, &[])).unwrap();
        assert_eq!(now(store.load_value(1, &mut buffer)), Ok(0));
        let (sizes, mut seen) = ([0, longest, 3], Vec::new());
        sizes.iter().for_each(|size| now(store.push_numbered(0, |_| *size)).unwrap());
        let each = |entry: &[u8]| {
            seen.push(entry.len());
            ControlFlow::Continue(())
        };
        now(store.read_from(0, each)).unwrap();
        assert_eq!(seen, sizes);
        now(forget(store, usize::MAX)).unwrap();
        now(store.read_from(0, |_| panic!("all entries are forgotten"))).unwrap();
    }
    check::<1, 128, 64>(55);
    check::<4, 4096, 256>(247);
    check::<32, 1024, 300>(279);
    check::<8, 1024, 950>(935);
    check::<32, 131_072, 70_000>(65_495);
}

#[test]
fn a_value_has_to_fit_in_one_page() {
    let store = &mut FlashStore::<_, 5000>::new(Flash::<8, 1024>::foreign(5), 0..5 * 1024);
    assert_eq!(store.longest(), 991);
    let mut buffer = [0; 942];
    for byte in 0..5 {
        save(store, 1, &[byte; 942]);
        assert_eq!((now(store.load_value(1, &mut buffer)), buffer), (Ok(942), [byte; 942]));
    }
    assert_eq!(now(try_save(store, 1, &[8; 943])), Err(FlashError::Buffer));
}

#[test]
fn a_smaller_buffer_is_an_error() {
    let flash = Flash::<4, 512>::foreign(4);
    now(flash.boot().push_numbered(0, |_| 200)).unwrap();
    let mut store = FlashStore::<_, 64>::new(flash, 0..2048);
    let error = now(read_from(&mut store, 0)).unwrap_err();
    assert_eq!(store.cause_of(&error), Cause::Store(StoreFault::BufferTooSmall));
}

#[test]
fn a_full_store_has_room_once_its_oldest_page_is_forgotten() {
    let store = &mut Flash::<4, 1024>::foreign(6).boot();
    // Eight entries fit in a page.
    for (forgotten, room) in [(0, 32), (7, 0), (1, 8), (32, 32), (9, 8)] {
        now(forget(store, forgotten)).unwrap();
        assert_eq!(
            (0..99).take_while(|_| now(store.push_numbered(0, |_| 100)).is_ok()).count(),
            room
        );
    }
}

#[test]
fn a_full_store_saves_the_reserved_values_for_ever() {
    let flash = Flash::<8, 512>::foreign(16);
    let store = &mut flash.boot();
    now(store.reserve_values(0, 26 * 64)).unwrap();
    let end = fill(store, 0);
    (0..30).for_each(|round| (0..26).for_each(|key| save(store, key, &[round; 46])));
    let store = &mut flash.boot();
    assert!((0..26).all(|key| load(store, key) == [29; 46]));
    assert_eq!(numbers(store), Vec::from_iter(0..end));
}

#[test]
fn more_than_32_values_span_pages() {
    let flash = Flash::<4, 1024>::foreign(16);
    let (store, keys) = (&mut flash.boot(), (0..=u16::MAX).step_by(257));
    for round in 0..3 {
        keys.clone().rev().for_each(|key| save(store, key, &[key as u8, round]));
    }
    let store = &mut flash.boot();
    assert_eq!(now(store.open_store()).unwrap().max_key, u16::MAX);
    keys.for_each(|key| assert_eq!(load(store, key), [key as u8, 2]));
    assert_eq!(load(store, 300), b"");
}

#[test]
fn searching_a_replaced_page_of_values_finds_no_damage() {
    let store = &mut Flash::<4, 1024>::foreign(4).boot();
    for round in 0..4 {
        (0..40).for_each(|key| save(store, key, &[round]));
        assert!((0..40).rev().all(|key| load(store, key) == [round]));
        assert!(!now(store.open_store()).unwrap().has_lost_values);
    }
}

#[test]
fn too_many_values_are_refused_and_leave_room_for_entries() {
    let flash = Flash::<4, 128>::foreign(4);
    let store = &mut flash.boot();
    now(store.reserve_values(0, 26 * 64)).unwrap();
    (0..2).for_each(|key| save(store, key, &[1; 40]));
    let error = now(try_save(store, 2, &[1; 40])).unwrap_err();
    assert_eq!(store.cause_of(&error), Cause::Store(StoreFault::NoRoomForValues));
    let changes = flash.chip().changes;
    assert_eq!(now(try_save(store, 2, &[1; 40])), Err(FlashError::Values));
    assert_eq!(flash.chip().changes, changes);
    for number in 0..20 {
        assert!(push(store, number));
        save(store, 1, &[2; 40]);
        forget_before(store, number + 1);
    }
}

#[test]
fn needed_entries_do_not_pin_the_store() {
    for (pages, spacing) in [(4, 1000), (16, 10)] {
        let flash = Flash::<4, 512>::foreign(pages);
        let (store, mut next) = (&mut flash.boot(), 0);
        save(store, 0, b"value");
        while next < 600 {
            let end = fill(store, next);
            assert!(end > next, "pinned at {end}");
            now(store.compact_entries(|entry| number_of(entry).is_multiple_of(spacing))).unwrap();
            next = end;
        }
        let store = &mut flash.boot();
        assert_eq!(now(store.open_store()).unwrap().synced_end, next);
        let seen = now(read_from(store, 0)).unwrap().into_iter().map(Option::unwrap);
        assert!(
            seen.filter(|number| number % spacing == 0).eq((0..next).step_by(spacing as usize))
        );
    }
}

#[test]
fn numbers_can_repeat_and_jump() {
    let all = [0, 0, 7, 40_000, 40_000, 1 << 40, 1 << 60, u64::MAX - 1];
    for compacts in [false, true] {
        let store = &mut Flash::<4, 512>::foreign(10).boot();
        all.iter().for_each(|number| assert!(push(store, *number)));
        if compacts {
            now(store.compact_entries(|_| true)).unwrap();
        }
        for from in all {
            let rest = &all[all.partition_point(|number| *number < from)..];
            let seen: Vec<_> = now(read_from(store, from)).unwrap().into_iter().flatten().collect();
            assert!(seen.ends_with(rest), "from {from}: {seen:?}");
            forget_before(store, from);
            assert_eq!(numbers(store), rest);
        }
    }
}
