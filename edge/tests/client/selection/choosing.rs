//! Lists of partitions, starts, and selections that are refused.

use super::*;
use kafka_edge::{Limit, SelectionFault};
use kafka_sim::{Effect, Fault};

const FIRST: Selection<'_> = Selection::new().partitions(&[0]);

#[test]
fn only_the_listed_partitions_take_slots_and_are_read() {
    let (cluster, disk) = (cluster(3, 100), &mut Disk::default());
    (0..100).for_each(|partition| append(&cluster, partition, &partition.to_string()));
    let selection = Selection::new().partitions(&[97, 12, 97]);
    let mut values = wake::<2>(&cluster, disk, selection);
    values.sort();
    assert_eq!(values, ["12", "97"]);
    append(&cluster, 12, "new");
    assert_eq!(wake::<2>(&cluster, disk, selection), ["new"]);
    assert_eq!(stored_offsets(disk), 2);
}

#[test]
fn offsets_of_partitions_that_are_no_longer_chosen_leave_the_store() {
    let (cluster, disk) = (cluster(1, 20), &mut Disk::default());
    (0..20).for_each(|partition| append(&cluster, partition, &partition.to_string()));
    assert_eq!(wake::<20>(&cluster, disk, Selection::new()).len(), 20);
    assert_eq!(wake::<2>(&cluster, disk, FIRST), NOTHING);
    assert_eq!(stored_offsets(disk), 1);
    let keys = disk.values.len();
    for index in 1..20 {
        let values = wake::<2>(&cluster, disk, Selection::new().partitions(&[index - 1, index]));
        assert_eq!(values, [index.to_string()]);
        assert_eq!((stored_offsets(disk), disk.values.len()), (2, keys));
    }
}

#[test]
fn a_selection_leaves_the_offsets_of_other_topics_alone() {
    let (cluster, disk) = (cluster(1, 2), &mut Disk::default());
    cluster.create_topic("updates", 1);
    cluster.append("updates", 0, None, b"v2");
    let read_updates = |disk: &mut Disk| {
        let mut rig = Rig::boot::<3>(&cluster, OPTIONS, Some(disk));
        let mut updates = rig.device.kafka.subscribe("updates", Start::Oldest).unwrap();
        rig.catch_up(&mut updates)
    };
    assert_eq!(read_updates(disk), ["v2"]);
    wake::<3>(&cluster, disk, Selection::new());
    wake::<3>(&cluster, disk, FIRST);
    assert_eq!(read_updates(disk), NOTHING);
}

#[test]
fn a_stored_offset_wins_over_the_start() {
    let (cluster, disk) = (cluster(1, 1), &mut Disk::default());
    append(&cluster, 0, "a b c");
    assert_eq!(wake::<1>(&cluster, disk, FIRST.start_offset(1)), ["b", "c"]);
    for selection in [FIRST.start_offset(1), FIRST.start_time(0), FIRST.start(Start::Newest)] {
        append(&cluster, 0, "d");
        assert_eq!(wake::<1>(&cluster, disk, selection), ["d"]);
    }
}

#[test]
fn a_start_that_was_not_looked_up_before_the_power_went_still_holds() {
    let (cluster, disk) = (cluster(1, 1), &mut Disk::default());
    append(&cluster, 0, "a b c");
    cluster.plan([Fault::at(ApiKey::LIST_OFFSETS, Effect::Silence)]);
    let mut rig = Rig::boot::<1>(&cluster, OPTIONS, Some(&mut *disk));
    let mut consumer = rig.subscribe(FIRST.start_offset(2));
    assert_eq!(rig.read_for(&mut consumer, SECOND), NOTHING);
    assert_eq!(stored_offsets(disk), 1);
    assert_eq!(wake::<1>(&cluster, disk, FIRST.start_offset(2)), ["c"]);
}

#[test]
fn an_offset_outside_of_the_log_starts_at_its_nearer_end() {
    let cluster = cluster(1, 1);
    append(&cluster, 0, "a b c d");
    cluster.delete_records(TOPIC, 0, 3);
    let values = wake::<1>(&cluster, &mut Disk::default(), FIRST.start_offset(1));
    assert_eq!(values, ["Missed { records: 2 }", "d"]);

    for (offset, causes) in [(4, vec![]), (99, vec![Cause::Refused(ErrorCode::OffsetOutOfRange)])] {
        let mut rig = Rig::without_store::<1>(&cluster, OPTIONS);
        let mut consumer = rig.subscribe(FIRST.start_offset(offset));
        assert_eq!(rig.catch_up(&mut consumer), NOTHING);
        assert_eq!(rig.causes(), causes);
        append(&cluster, 0, "e");
        assert_eq!(rig.read_for(&mut consumer, SECOND), ["e"]);
    }
}

#[test]
fn a_time_starts_at_the_first_later_record_or_at_the_end() {
    for options in [OPTIONS, OPTIONS.group_id("heaters")] {
        let cluster = cluster(3, 2);
        (0..2).for_each(|partition| append(&cluster, partition, "old"));
        cluster.advance(HOUR);
        let time = cluster.timestamp();
        append(&cluster, 0, "a b");
        let mut rig = Rig::without_store::<2>(&cluster, options);
        let mut consumer = rig.subscribe(Selection::new().start_time(time));
        assert_eq!(rig.catch_up(&mut consumer), ["a", "b"]);
        append(&cluster, 1, "c");
        assert_eq!(rig.read_for(&mut consumer, MINUTE), ["c"]);
    }
}

#[test]
fn a_record_that_arrives_during_the_search_for_a_time_is_read() {
    for lookups in 1..=2 {
        let cluster = cluster(1, 1);
        let mut rig = Rig::without_store::<1>(&cluster, OPTIONS);
        let mut consumer = rig.subscribe(FIRST.start_time(cluster.timestamp()));
        assert!(rig.within(MINUTE, || cluster.requests(ApiKey::LIST_OFFSETS) == lookups));
        append(&cluster, 0, "a");
        assert_eq!(rig.catch_up(&mut consumer), ["a"]);
    }
}

#[test]
fn a_missing_partition_is_reported_and_read_once_it_exists() {
    for list in [&[0, 2][..], &[2]] {
        let cluster = cluster(1, 2);
        let mut rig = Rig::without_store::<2>(&cluster, OPTIONS);
        let mut consumer = rig.subscribe(Selection::new().partitions(list).start(Start::Newest));
        rig.read_for(&mut consumer, 10 * MINUTE);
        append(&cluster, 0, "a");
        assert_eq!(rig.read_for(&mut consumer, SECOND).len(), list.len() - 1);
        let problem = rig.device.kafka.problems().next().unwrap();
        assert_eq!(problem.cause(), Cause::Refused(ErrorCode::UnknownTopicOrPartition));
        assert_eq!((problem.topic(), problem.partition()), (Some(TOPIC), Some(2)));
        assert!(!consumer.is_caught_up());

        cluster.add_partitions(TOPIC, 1);
        append(&cluster, 2, "b");
        assert_eq!(rig.catch_up(&mut consumer), ["b"]);
        assert_eq!((rig.causes(), cluster.complaints()), (vec![], vec![]));
    }
}

#[test]
fn a_refused_selection_names_its_reason_and_takes_no_slot() {
    let (new, group) = (Selection::new(), OPTIONS.group_id("heaters"));
    for (options, selection, cause) in [
        (OPTIONS, new.partitions(&[]), Cause::Selection(SelectionFault::Empty)),
        (OPTIONS, new.partitions(&[0, -1]), Cause::Selection(SelectionFault::Negative)),
        (OPTIONS, new.start_offset(-1), Cause::Selection(SelectionFault::Negative)),
        (OPTIONS, new.start_time(-2), Cause::Selection(SelectionFault::Negative)),
        (OPTIONS, new.partitions(&[0, 1]), Cause::Limit(Limit::ConsumerPartitions)),
        (group, FIRST, Cause::Selection(SelectionFault::InGroup)),
        (group, new.key(b"a"), Cause::Selection(SelectionFault::InGroup)),
    ] {
        let cluster = cluster(1, 1);
        append(&cluster, 0, "a");
        let mut rig = Rig::without_store::<1>(&cluster, options);
        assert_eq!(rig.device.kafka.subscribe(TOPIC, selection).err(), Some(cause));
        let mut consumer = rig.subscribe(new);
        assert_eq!(rig.catch_up(&mut consumer), ["a"]);
        assert_eq!(rig.causes(), []);
    }
}

#[test]
fn a_second_consumer_is_refused_and_leaves_the_first_one_its_records() {
    let new = Selection::new();
    let choices = [new, FIRST, new.partitions(&[0, 1]), new.key(b"a"), new.key(b"b")];
    for (first, second) in choices.iter().flat_map(|first| choices.map(|second| (*first, second))) {
        let cluster = cluster(1, 2);
        (0..2).for_each(|partition| append(&cluster, partition, "a"));
        let mut rig = Rig::without_store::<2>(&cluster, OPTIONS);
        let mut consumer = rig.subscribe(first);
        let fault = if first == second { SelectionFault::InUse } else { SelectionFault::Conflict };
        let refusal = rig.device.kafka.subscribe(TOPIC, second.start(Start::Newest)).err();
        assert_eq!(refusal, Some(Cause::Selection(fault)));
        assert_eq!(rig.catch_up(&mut consumer), vec!["a"; consumer.partitions().count().max(1)]);
        assert_eq!(rig.causes(), []);
    }
}

#[test]
fn a_selection_outlasts_its_cluster() {
    for selection in [Selection::new().partitions(&[3]), Selection::new().key(keys::KEY)] {
        let (old, new, disk) = (cluster(1, 4), cluster(1, 7), &mut Disk::default());
        new.set_cluster_id("another");
        (0..4).for_each(|partition| append(&old, partition, "a b c"));
        append(&new, 3, "new");
        keys::command(&new, "new");
        let mut rig = Rig::boot::<1>(&old, OPTIONS, Some(&mut *disk));
        let mut consumer = rig.subscribe(selection);
        assert_eq!(rig.catch_up(&mut consumer), ["a", "b", "c"]);
        rig.cluster = new.clone();
        rig.device.reroute(Some(&new));
        assert_eq!(rig.read_for(&mut consumer, MINUTE), ["new"]);
        rig.catch_up(&mut consumer);
        assert_eq!(wake::<1>(&new, disk, selection), NOTHING);
    }
}
