//! Consumers that seek, change their partitions, and tell their lag.

use super::*;
use kafka_edge::{Limit, SelectionFault, StartAt};

impl<S: Store> Rig<'_, S> {
    #[track_caller]
    fn settle<T>(&mut self, mut attempt: impl FnMut() -> Option<T>) -> T {
        let mut result = None;
        self.within(MINUTE, || {
            result = attempt();
            result.is_some()
        });
        result.unwrap_or_else(|| panic!("{}", self.device.kafka.status()))
    }

    #[track_caller]
    fn seek(&mut self, consumer: &mut Consumer<'_>, partition: i32, to: StartAt) {
        self.settle(|| consumer.try_seek(partition, to)).unwrap();
    }

    #[track_caller]
    fn next(&mut self, consumer: &mut Consumer<'_>) -> String {
        self.settle(|| consumer.try_record()).value.escape_ascii().to_string()
    }
}

#[test]
fn a_seek_leads_to_an_offset_a_time_or_an_end() {
    let cluster = cluster(3, 1);
    append(&cluster, 0, "a b");
    cluster.advance(SECOND);
    let time = cluster.timestamp();
    append(&cluster, 0, "c d");
    let mut rig = Rig::without_store::<1>(&cluster, OPTIONS);
    let mut consumer = rig.subscribe(Selection::new().start(Start::Newest));
    assert_eq!(consumer.try_seek(0, StartAt::Oldest), None);
    for (to, expected) in [
        (StartAt::Offset(3), "d"),
        (StartAt::Oldest, "abcd"),
        (StartAt::Time(time), "cd"),
        (StartAt::Time(time + 1_000_000), ""),
        (StartAt::Offset(0), "abcd"),
        (StartAt::Newest, ""),
    ] {
        rig.seek(&mut consumer, 0, to);
        let start = cluster.now();
        assert_eq!(
            (consumer.position(0), consumer.lag(), consumer.is_caught_up()),
            (None, None, false)
        );
        assert_eq!(rig.catch_up(&mut consumer).concat(), expected, "{to:?}");
        assert!(cluster.now() - start < 5 * SECOND, "a seek ends a long poll");
        assert_eq!((consumer.position(0), consumer.lag()), (Some(4), Some(0)));
        rig.read_for(&mut consumer, 2 * MINUTE + 2 * SECOND);
    }
    assert_eq!(rig.causes(), []);
}

#[test]
fn a_seek_outside_of_the_log_is_reported() {
    let cluster = cluster(1, 1);
    append(&cluster, 0, "a b c");
    cluster.delete_records(TOPIC, 0, 2);
    let mut rig = Rig::without_store::<1>(&cluster, OPTIONS);
    let mut consumer = rig.subscribe(Selection::new());
    rig.seek(&mut consumer, 0, StartAt::Offset(0));
    assert_eq!(rig.catch_up(&mut consumer), ["Missed { records: 2 }", "c"]);
    rig.seek(&mut consumer, 0, StartAt::Offset(9));
    assert_eq!(rig.catch_up(&mut consumer), NOTHING);
    assert_eq!(rig.causes(), [Cause::Refused(ErrorCode::OffsetOutOfRange)]);
    assert_eq!(consumer.position(0), Some(3));
}

#[test]
fn a_seek_drops_buffered_records_and_loses_none_of_other_partitions() {
    let cluster = cluster(1, 2);
    append(&cluster, 0, "a b c");
    append(&cluster, 1, "x y");
    let mut rig = Rig::without_store::<2>(&cluster, OPTIONS);
    let mut consumer = rig.subscribe(Selection::new());
    rig.within(SECOND, || false);
    assert_eq!((consumer.lag(), rig.next(&mut consumer)), (Some(5), "a".into()));
    assert_eq!([0, 1, 2].map(|index| consumer.position(index)), [Some(1), Some(0), None]);
    // A program that is slow still sees how far it is behind.
    rig.within(HOUR, || false);
    assert_eq!([0, 1, 2].map(|index| consumer.partition_lag(index)), [Some(2), Some(2), None]);
    rig.seek(&mut consumer, 0, StartAt::Offset(2));
    let mut values = rig.catch_up(&mut consumer);
    values.sort();
    assert_eq!(values, ["c", "x", "y"]);
}

#[test]
fn a_store_has_a_seek_once_it_is_committed_and_skips_nothing_before() {
    let (cluster, disk) = (cluster(1, 2), &mut Disk::default());
    append(&cluster, 0, "a b c");
    assert_eq!(wake::<2>(&cluster, disk, Selection::new()), ["a", "b", "c"]);
    append(&cluster, 0, "d");
    for (to, is_committed, expected) in
        [(StartAt::Newest, false, "d"), (StartAt::Offset(1), true, "bcd")]
    {
        // More than the buffer takes, and the program reads none of it.
        (0..50).for_each(|_| append(&cluster, 1, "-"));
        let mut rig = Rig::boot::<2>(&cluster, OPTIONS, Some(&mut *disk));
        let mut consumer = rig.subscribe(Selection::new());
        rig.within(SECOND, || false);
        rig.seek(&mut consumer, 0, to);
        assert!(!consumer.poll_commit());
        rig.keep();
        assert!(!is_committed || rig.within(5 * SECOND, || consumer.poll_commit()));
        assert_eq!(wake::<2>(&cluster, disk, Selection::new()).concat().replace('-', ""), expected);
    }
}

#[test]
fn a_member_seeks_in_its_partitions_and_commits_that() {
    let cluster = cluster(3, 2);
    append(&cluster, 1, "a b c");
    let mut rig = Rig::without_store::<2>(&cluster, OPTIONS.group_id("heaters"));
    let mut consumer = rig.subscribe(Selection::new());
    rig.seek(&mut consumer, 1, StartAt::Offset(2));
    assert_eq!(rig.catch_up(&mut consumer), ["c"]);
    rig.seek(&mut consumer, 1, StartAt::Offset(1));
    assert!(rig.within(MINUTE, || consumer.poll_commit()));
    assert_eq!(cluster.committed_offset("heaters", TOPIC, 1), Some(1));
    assert_eq!(consumer.try_assign(&[0]), Some(Err(Cause::Selection(SelectionFault::InGroup))));
    assert!(consumer.partitions().eq([0, 1]));
}

#[test]
fn an_assignment_keeps_adds_and_removes_partitions() {
    let (cluster, disk) = (cluster(1, 3), &mut Disk::default());
    ["a b", "m n", "x y"].iter().zip(0..).for_each(|(words, index)| append(&cluster, index, words));
    let mut rig = Rig::boot::<3>(&cluster, OPTIONS, Some(&mut *disk));
    let mut consumer = rig.subscribe(Selection::new().partitions(&[0, 1]));
    rig.within(SECOND, || false);
    assert_eq!(rig.next(&mut consumer), "a");
    assert_eq!(consumer.try_assign(&[2, 0]), Some(Ok(())));
    assert!(consumer.partitions().eq([0, 2]));
    assert_eq!(rig.catch_up(&mut consumer), ["b", "x", "y"]);
    assert_eq!(stored_offsets(disk), 2);
    assert_eq!(wake::<3>(&cluster, disk, Selection::new()), ["m", "n"]);
}

#[test]
fn a_topic_with_too_many_partitions_can_be_narrowed() {
    let cluster = cluster(1, 5);
    append(&cluster, 4, "a");
    let mut rig = Rig::without_store::<2>(&cluster, OPTIONS);
    let mut consumer = rig.subscribe(Selection::new());
    let no_slot = Err(Cause::Limit(Limit::ConsumerPartitions));
    assert_eq!(rig.settle(|| consumer.try_seek(4, StartAt::Oldest)), no_slot);
    assert_eq!(consumer.try_assign(&[0, 1, 4]), Some(no_slot));
    assert_eq!(consumer.try_assign(&[1, 4]), Some(Ok(())));
    assert_eq!(rig.catch_up(&mut consumer), ["a"]);
    assert_eq!(rig.causes(), []);
}

#[test]
fn mistakes_are_refused_and_change_nothing() {
    use SelectionFault::{Conflict, Empty, Negative, NotAssigned};
    let refused = |fault| Some(Err(Cause::Selection(fault)));
    let cluster = cluster(1, 1);
    append(&cluster, 0, "a b");
    for selection in [Selection::new(), Selection::new().key(b"valve")] {
        let mut rig = Rig::without_store::<2>(&cluster, OPTIONS);
        let mut consumer = rig.subscribe(selection);
        assert_eq!(rig.next(&mut consumer), "a");
        assert_eq!(consumer.try_seek(1, StartAt::Oldest), refused(NotAssigned));
        assert_eq!(consumer.try_seek(-1, StartAt::Oldest), refused(Negative));
        assert_eq!(consumer.try_seek(0, StartAt::Offset(-1)), refused(Negative));
        assert_eq!(consumer.try_seek(0, StartAt::Time(-1)), refused(Negative));
        assert_eq!(consumer.try_assign(&[]), refused(Empty));
        assert_eq!(consumer.try_assign(&[0, -1]), refused(Negative));
        assert!(selection == Selection::new() || consumer.try_assign(&[0]) == refused(Conflict));
        assert_eq!(rig.catch_up(&mut consumer), ["b"]);
    }
}
