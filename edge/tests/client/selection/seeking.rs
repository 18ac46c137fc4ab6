//! Followers that seek, change their partitions, and tell their lag.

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
    fn seek(&mut self, follower: &mut Follower<'_>, partition: i32, to: StartAt) {
        self.settle(|| follower.try_seek(partition, to)).unwrap();
    }

    #[track_caller]
    fn next(&mut self, follower: &mut Follower<'_>) -> String {
        self.settle(|| match follower.try_next(&mut [0; 200])? {
            Next::Record(record) => Some(record.value.escape_ascii().to_string()),
            other => panic!("{other:?}"),
        })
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
    let mut follower = rig.follow(Selection::new().start(Start::Newest));
    assert_eq!(follower.try_seek(0, StartAt::Oldest), None);
    for (to, expected) in [
        (StartAt::Offset(3), "d"),
        (StartAt::Oldest, "abcd"),
        (StartAt::Time(time), "cd"),
        (StartAt::Time(time + 1_000_000), ""),
        (StartAt::Offset(0), "abcd"),
        (StartAt::Newest, ""),
    ] {
        rig.seek(&mut follower, 0, to);
        let start = cluster.now();
        assert_eq!(
            (follower.position(0), follower.lag(), follower.is_caught_up()),
            (None, None, false)
        );
        assert_eq!(rig.catch_up(&mut follower).concat(), expected, "{to:?}");
        assert!(cluster.now() - start < 5 * SECOND, "a seek ends a long poll");
        assert_eq!((follower.position(0), follower.lag()), (Some(4), Some(0)));
        rig.read_for(&mut follower, 2 * MINUTE + 2 * SECOND);
    }
    assert_eq!(rig.causes(), []);
}

#[test]
fn a_seek_outside_of_the_log_is_reported() {
    let cluster = cluster(1, 1);
    append(&cluster, 0, "a b c");
    cluster.delete_records(TOPIC, 0, 2);
    let mut rig = Rig::without_store::<1>(&cluster, OPTIONS);
    let mut follower = rig.follow(Selection::new());
    rig.seek(&mut follower, 0, StartAt::Offset(0));
    assert_eq!(rig.catch_up(&mut follower), ["Missed { records: 2 }", "c"]);
    rig.seek(&mut follower, 0, StartAt::Offset(9));
    assert_eq!(rig.catch_up(&mut follower), NOTHING);
    assert_eq!(rig.causes(), [Cause::Refused(ErrorCode::OffsetOutOfRange)]);
    assert_eq!(follower.position(0), Some(3));
}

#[test]
fn a_seek_drops_buffered_records_and_loses_none_of_other_partitions() {
    let cluster = cluster(1, 2);
    append(&cluster, 0, "a b c");
    append(&cluster, 1, "x y");
    let mut rig = Rig::without_store::<2>(&cluster, OPTIONS);
    let mut follower = rig.follow(Selection::new());
    rig.within(SECOND, || false);
    assert_eq!((follower.lag(), rig.next(&mut follower)), (Some(5), "a".into()));
    assert_eq!([0, 1, 2].map(|index| follower.position(index)), [Some(1), Some(0), None]);
    // A program that is slow still sees how far it is behind.
    rig.within(HOUR, || false);
    assert_eq!([0, 1, 2].map(|index| follower.partition_lag(index)), [Some(2), Some(2), None]);
    rig.seek(&mut follower, 0, StartAt::Offset(2));
    let mut values = rig.catch_up(&mut follower);
    values.sort();
    assert_eq!(values, ["c", "x", "y"]);
}

#[test]
fn a_store_has_a_seek_once_it_is_done_and_skips_nothing_before() {
    let (cluster, disk) = (cluster(1, 2), &mut Disk::default());
    append(&cluster, 0, "a b c");
    assert_eq!(wake::<2>(&cluster, disk, Selection::new()), ["a", "b", "c"]);
    append(&cluster, 0, "d");
    for (to, is_done, expected) in
        [(StartAt::Newest, false, "d"), (StartAt::Offset(1), true, "bcd")]
    {
        // More than the buffer takes, and the program reads none of it.
        (0..50).for_each(|_| append(&cluster, 1, "-"));
        let mut rig = Rig::boot::<2>(&cluster, OPTIONS, Some(&mut *disk));
        let mut follower = rig.follow(Selection::new());
        rig.within(SECOND, || false);
        rig.seek(&mut follower, 0, to);
        assert!(!follower.try_done());
        rig.keep();
        assert!(!is_done || rig.within(5 * SECOND, || follower.try_done()));
        assert_eq!(wake::<2>(&cluster, disk, Selection::new()).concat().replace('-', ""), expected);
    }
}

#[test]
fn a_member_seeks_in_its_partitions_and_commits_that() {
    let cluster = cluster(3, 2);
    append(&cluster, 1, "a b c");
    let mut rig = Rig::without_store::<2>(&cluster, OPTIONS.group_id("heaters"));
    let mut follower = rig.follow(Selection::new());
    rig.seek(&mut follower, 1, StartAt::Offset(2));
    assert_eq!(rig.catch_up(&mut follower), ["c"]);
    rig.seek(&mut follower, 1, StartAt::Offset(1));
    assert!(rig.within(MINUTE, || follower.try_done()));
    assert_eq!(cluster.committed_offset("heaters", TOPIC, 1), Some(1));
    assert_eq!(follower.try_assign(&[0]), Some(Err(Cause::Selection(SelectionFault::InGroup))));
    assert!(follower.partitions().eq([0, 1]));
}

#[test]
fn an_assignment_keeps_adds_and_removes_partitions() {
    let (cluster, disk) = (cluster(1, 3), &mut Disk::default());
    ["a b", "m n", "x y"].iter().zip(0..).for_each(|(words, index)| append(&cluster, index, words));
    let mut rig = Rig::boot::<3>(&cluster, OPTIONS, Some(&mut *disk));
    let mut follower = rig.follow(Selection::new().partitions(&[0, 1]));
    rig.within(SECOND, || false);
    assert_eq!(rig.next(&mut follower), "a");
    assert_eq!(follower.try_assign(&[2, 0]), Some(Ok(())));
    assert!(follower.partitions().eq([0, 2]));
    assert_eq!(rig.catch_up(&mut follower), ["b", "x", "y"]);
    assert_eq!(stored_offsets(disk), 2);
    assert_eq!(wake::<3>(&cluster, disk, Selection::new()), ["m", "n"]);
}

#[test]
fn a_topic_with_too_many_partitions_can_be_narrowed() {
    let cluster = cluster(1, 5);
    append(&cluster, 4, "a");
    let mut rig = Rig::without_store::<2>(&cluster, OPTIONS);
    let mut follower = rig.follow(Selection::new());
    let no_slot = Err(Cause::Limit(Limit::ConsumerPartitions));
    assert_eq!(rig.settle(|| follower.try_seek(4, StartAt::Oldest)), no_slot);
    assert_eq!(follower.try_assign(&[0, 1, 4]), Some(no_slot));
    assert_eq!(follower.try_assign(&[1, 4]), Some(Ok(())));
    assert_eq!(rig.catch_up(&mut follower), ["a"]);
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
        let mut follower = rig.follow(selection);
        assert_eq!(rig.next(&mut follower), "a");
        assert_eq!(follower.try_seek(1, StartAt::Oldest), refused(NotAssigned));
        assert_eq!(follower.try_seek(-1, StartAt::Oldest), refused(Negative));
        assert_eq!(follower.try_seek(0, StartAt::Offset(-1)), refused(Negative));
        assert_eq!(follower.try_seek(0, StartAt::Time(-1)), refused(Negative));
        assert_eq!(follower.try_assign(&[]), refused(Empty));
        assert_eq!(follower.try_assign(&[0, -1]), refused(Negative));
        assert!(selection == Selection::new() || follower.try_assign(&[0]) == refused(Conflict));
        assert_eq!(rig.catch_up(&mut follower), ["b"]);
        let mut failed = rig.device.kafka.follow("no name", Start::Oldest);
        assert_eq!(failed.try_seek(0, StartAt::Oldest), refused(NotAssigned));
        assert_eq!((failed.lag(), failed.partitions().next()), (None, None));
    }
}
