//! KAFKA_EDGE_OPTION_ENABLE_AUTO_COMMIT: unset, at 0 and at 1.

use super::rig::*;
use std::rc::Rc;

const TOPIC: *const c_char = READINGS.as_ptr();

/// Gives a device a place for its offsets.
const OFFSET_STORES: [fn(Device) -> Device; 2] = [Device::with_group, Device::with_flash];

/// Returns a board whose cluster has one partition with the records "0" to "9".
fn board() -> Rc<Board> {
    let cluster = cluster(1);
    (b'0'..=b'9').for_each(|digit| cluster.append("readings", 0, None, &[digit]));
    Board::new(&cluster)
}

fn subscribed(device: Device) -> Device {
    let device = device.start();
    device.subscribe(KAFKA_EDGE_OLDEST);
    device
}

fn automatic(board: &Rc<Board>, offset_store: fn(Device) -> Device) -> Device {
    subscribed(offset_store(Device::new(board)).auto_commit(1))
}

fn committed(board: &Board) -> Option<i64> {
    board.cluster.committed_offset("heaters", "readings", 0)
}

/// Returns the code and the offset of the next result.
#[track_caller]
fn next(device: &Device) -> (c_int, i64) {
    let (code, message) = device.consume(&mut [0; 100]);
    (code, message.offset)
}

#[track_caller]
fn expect_records(device: &Device, offsets: std::ops::Range<i64>) {
    for offset in offsets {
        assert_eq!(next(device), (KAFKA_EDGE_OK, offset));
    }
}

#[track_caller]
fn expect_nothing(device: &Device) {
    assert_eq!(device.try_consume(&mut [0; 100]).0, KAFKA_EDGE_PENDING);
}

#[test]
fn with_a_group_or_a_store_no_subscription_works_without_the_option() {
    for offset_store in OFFSET_STORES {
        let device = offset_store(Device::new(&board())).start();
        let kafka = device.kafka;
        let late = unsafe { kafka_edge_set_option(kafka, KAFKA_EDGE_OPTION_ENABLE_AUTO_COMMIT, 1) };
        assert_eq!(late, KAFKA_EDGE_ERROR_CALL_ORDER);
        let codes = unsafe {
            [
                kafka_edge_subscribe(kafka, TOPIC, 0),
                kafka_edge_subscribe_key(kafka, TOPIC, TOPIC.cast(), 1, 0),
                kafka_edge_subscribe_partitions(kafka, TOPIC, &0, 1, 0),
            ]
        };
        assert_eq!(codes, [KAFKA_EDGE_ERROR_AUTO_COMMIT_UNSET; 3]);
        assert_eq!(device.try_consume(&mut [0; 100]).0, KAFKA_EDGE_ERROR_NOT_SUBSCRIBED);
        device.produce(b"20.5");
        device.flush();
    }
    let text = text_of(KAFKA_EDGE_ERROR_AUTO_COMMIT_UNSET).to_str().unwrap();
    assert!(text.contains("KAFKA_EDGE_OPTION_ENABLE_AUTO_COMMIT"));
}

#[test]
fn a_group_or_a_store_cannot_be_added_after_a_subscription() {
    let board = board();
    let device = subscribed(Device::new(&board));
    let codes = unsafe {
        [
            kafka_edge_set_group_id(device.kafka, TOPIC),
            kafka_edge_set_flash(device.kafka, &board.flash()),
        ]
    };
    assert_eq!(codes, [KAFKA_EDGE_ERROR_CALL_ORDER; 2]);
}

#[test]
fn a_commit_with_neither_a_group_nor_a_store_fails() {
    for option in [None, Some(0), Some(1)] {
        let device =
            subscribed(option.into_iter().fold(Device::new(&board()), Device::auto_commit));
        while next(&device).0 != KAFKA_EDGE_OK {}
        let codes = unsafe {
            [
                kafka_edge_commit(device.kafka, TOPIC),
                kafka_edge_commit_offset(device.kafka, TOPIC, 0, 1),
            ]
        };
        assert_eq!(codes, [KAFKA_EDGE_ERROR_NO_OFFSET_STORE; 2]);
        expect_records(&device, 1..10);
    }
}

#[test]
fn jobs_that_were_only_queued_come_again_if_the_program_commits() {
    for offset_store in OFFSET_STORES {
        let board = board();
        for _ in 0..2 {
            let device = subscribed(offset_store(Device::new(&board).auto_commit(0)));
            assert_eq!(next(&device).0, KAFKA_EDGE_ASSIGNED);
            expect_records(&device, 0..10);
            for _ in 0..20 {
                expect_nothing(&device);
                assert_eq!(unsafe { kafka_edge_finish(device.kafka) }, KAFKA_EDGE_SAFE);
                device.run(10);
            }
        }
    }
}

#[test]
fn automatic_commits_end_before_the_last_record() {
    for offset_store in OFFSET_STORES {
        let board = board();
        for first in [0, 2, 4] {
            let device = automatic(&board, offset_store);
            expect_records(&device, first..first + 3);
            device.run(80);
        }
    }
}

#[test]
fn a_long_record_is_committed_only_once_the_program_has_gone_past_it() {
    for offset_store in OFFSET_STORES {
        let board = board();
        board.cluster.append("readings", 0, None, &[0; 1_000]);
        board.cluster.append("readings", 0, Some(&[0; 200]), b"a key without room");
        board.cluster.append("readings", 0, None, b"last");
        let device = automatic(&board, offset_store);
        expect_records(&device, 0..10);
        assert_eq!(next(&device), (KAFKA_EDGE_LONG, 10));
        let (mut buffer, mut copied) = ([0_u8; 100], 1);
        while copied > 0 {
            let start = buffer.as_mut_ptr().cast();
            ok(device.wait(|| unsafe {
                kafka_edge_consume_rest(device.kafka, TOPIC, start, 100, &mut copied)
            }));
        }
        device.run(80);
        drop(device);

        let device = automatic(&board, offset_store);
        assert_eq!(
            [next(&device), next(&device)],
            [(KAFKA_EDGE_LONG, 10), (KAFKA_EDGE_MISSED, -1)]
        );
        device.run(80);
        drop(device);

        let device = automatic(&board, offset_store);
        assert_eq!([next(&device), next(&device)], [(KAFKA_EDGE_MISSED, -1), (KAFKA_EDGE_OK, 12)]);
    }
}

#[test]
fn a_store_gets_an_automatic_commit_only_once_a_minute() {
    let board = board();
    let device = automatic(&board, Device::with_flash);
    expect_records(&device, 0..2);
    device.run(1);
    let flash = board.flash.borrow().clone();
    for offset in 2..10 {
        expect_records(&device, offset..offset + 1);
        device.run(5);
    }
    assert!(*board.flash.borrow() == flash);
    device.run(40);
    assert!(*board.flash.borrow() != flash);
}

#[test]
fn automatic_commits_follow_a_seek_back_and_end_before_the_last_record() {
    for (offset_store, target) in
        OFFSET_STORES.into_iter().flat_map(|store| [(store, 0), (store, KAFKA_EDGE_OLDEST)])
    {
        let board = board();
        let device = automatic(&board, offset_store);
        expect_records(&device, 0..5);
        device.commit();
        ok(unsafe { kafka_edge_seek(device.kafka, TOPIC, 0, target) });
        expect_records(&device, 0..2);
        device.run(80);
        drop(device);
        expect_records(&automatic(&board, offset_store), 1..2);
    }
}

#[test]
fn finish_commits_a_seek_automatically() {
    for offset_store in OFFSET_STORES {
        let board = board();
        let device = automatic(&board, offset_store);
        expect_records(&device, 0..2);
        ok(unsafe { kafka_edge_seek(device.kafka, TOPIC, 0, KAFKA_EDGE_NEWEST) });
        ok(device.wait(|| {
            expect_nothing(&device);
            match unsafe { kafka_edge_finish(device.kafka) } {
                KAFKA_EDGE_SAFE => KAFKA_EDGE_PENDING,
                code => code,
            }
        }));
        drop(device);
        board.cluster.append("readings", 0, None, b"10");
        expect_records(&automatic(&board, offset_store), 10..11);
    }
}

#[test]
fn with_automatic_commits_a_member_may_pause_and_subscribe_again() {
    let board = board();
    let device = automatic(&board, Device::with_group);
    expect_records(&device, 0..2);
    device.subscribe(KAFKA_EDGE_OLDEST);
    let wakes = device.wakes.get();
    device.run(200);
    assert!(device.wakes.get() - wakes < 600, "{} wakes", device.wakes.get() - wakes);
    assert_eq!((device.problem().0, committed(&board)), (KAFKA_EDGE_OK, Some(1)));
    expect_records(&device, 2..4);
    let code = unsafe { kafka_edge_commit_offset(device.kafka, TOPIC, 0, 1) };
    assert_eq!(code, KAFKA_EDGE_ERROR_CALL_ORDER);

    ok(device.wait(|| unsafe { kafka_edge_leave_group(device.kafka) }));
    assert_eq!(committed(&board), Some(4));
    expect_nothing(&device);
    device.subscribe(KAFKA_EDGE_OLDEST);
    expect_records(&device, 4..10);
}

#[test]
fn to_leave_without_a_group_commits_nothing() {
    let board = board();
    let device = automatic(&board, Device::with_flash);
    expect_records(&device, 0..2);
    ok(unsafe { kafka_edge_leave_group(device.kafka) });
    device.run(80);
    drop(device);
    expect_records(&automatic(&board, Device::with_flash), 1..2);
}

#[test]
fn with_automatic_commits_a_rebalance_repeats_and_skips_nothing() {
    let cluster = cluster(2);
    let mut members = vec![automatic(&Board::new(&cluster), Device::with_group)];
    let (mut offsets, mut counts) = ([vec![], vec![]], [0, 0]);
    for round in 0..1_000 {
        if round == 200 {
            members.push(automatic(&Board::new(&cluster), Device::with_group));
        }
        if round < 600 && round % 4 == 0 {
            (0..2).for_each(|partition| cluster.append("readings", partition, None, b"job"));
        }
        for (member, count) in members.iter().zip(&mut counts) {
            // With one record in a round, the rebalance can find the program at work.
            let (code, message) = member.try_consume(&mut [0; 100]);
            if code != KAFKA_EDGE_PENDING {
                ok(code);
                offsets[message.partition as usize].push(message.offset);
                *count += 1;
            }
            let end = cluster.now() + Duration::from_millis(100);
            while cluster.now() < end {
                member.step(end);
            }
        }
    }
    assert_eq!(offsets, [0, 1].map(|_| Vec::from_iter(0..150)));
    assert!(counts[1] > 0);
}

#[test]
fn a_commit_reports_a_lost_partition_although_the_program_has_consumed_since() {
    let board = board();
    let device = automatic(&board, Device::with_group);
    expect_records(&device, 0..2);
    board.cluster.set_online(false);
    device.run(120);
    board.cluster.set_online(true);
    assert_eq!(next(&device).0, KAFKA_EDGE_OK);
    assert_eq!(unsafe { kafka_edge_commit(device.kafka, TOPIC) }, KAFKA_EDGE_ERROR_PARTITION_LOST);
    assert_eq!(next(&device).0, KAFKA_EDGE_OK);
    device.commit();
}

#[test]
fn with_automatic_commits_a_commit_reports_a_failing_store() {
    let board = board();
    let device = automatic(&board, Device::with_flash);
    expect_records(&device, 0..2);
    board.intercept(|name| ["read", "write", "erase"].contains(&name).then_some(-1));
    let code = device.wait(|| unsafe { kafka_edge_commit(device.kafka, TOPIC) });
    assert_eq!(code, KAFKA_EDGE_ERROR_FLASH);
    board.intercept(|_| None);
    device.run(80);
    device.commit();
}

#[test]
fn with_automatic_commits_a_member_that_stops_consuming_leaves_and_comes_back() {
    let board = board();
    let device = automatic(&board, Device::with_group);
    expect_records(&device, 0..3);
    device.run(400);
    expect_records(&automatic(&Board::new(&board.cluster), Device::with_group), 2..3);
    expect_records(&device, 2..10);
}

#[test]
fn with_automatic_commits_a_key_moves_to_its_new_partition() {
    // Of two partitions, this key has the second.
    let key = *b"abc";
    for offset_store in [Device::with_flash, |device| device] {
        let board = board();
        let device = offset_store(Device::new(&board)).auto_commit(1).start();
        ok(unsafe {
            kafka_edge_subscribe_key(device.kafka, TOPIC, key.as_ptr().cast(), 3, KAFKA_EDGE_OLDEST)
        });
        expect_records(&device, 0..10);
        board.cluster.add_partitions("readings", 1);
        board.cluster.append("readings", 1, Some(&key), b"moved");
        assert_eq!(device.next_value(), b"moved");
    }
}

#[test]
fn a_slow_member_with_a_backlog_commits_automatically_and_misses_nothing() {
    let board = Board::new(&cluster(1));
    (0..1_000).for_each(|_| board.cluster.append("readings", 0, None, &[0; 60]));
    let device = automatic(&board, Device::with_group);
    for offset in 0..1_000 {
        expect_records(&device, offset..offset + 1);
        device.run(1);
        assert!((offset - 30..=offset).contains(&committed(&board).unwrap()), "{offset}");
    }
}
