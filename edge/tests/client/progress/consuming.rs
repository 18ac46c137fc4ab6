//! Topics that are not polled, recreated or truncated.

use super::*;
use kafka_edge::Start;
use kafka_sim::Service;

const MISSED: &str = "Missed { records: 0 }";

#[test]
fn a_topic_that_is_not_polled_holds_no_other_up() {
    for options in [OPTIONS, OPTIONS.group_id("heaters")] {
        let cluster = cluster(1);
        ["commands", "updates"].iter().for_each(|topic| cluster.create_topic(topic, 1));
        // They fill the fetch buffer many times.
        let values: Vec<_> = (0..200).map(|number| format!("{number:050}")).collect();
        append(&cluster, "updates", &values.join(" "));
        let mut rig = Rig::new(&cluster, options);
        let mut updates = rig.device.kafka.subscribe("updates", Start::Oldest).unwrap();
        let mut commands = rig.device.kafka.subscribe("commands", Start::Oldest).unwrap();
        for command in ["open", "close", "stop"] {
            rig.work(MINUTE);
            append(&cluster, "commands", command);
            assert_eq!(rig.read(&mut commands, 1, 5 * SECOND), [command]);
        }
        assert!(cluster.traffic().bytes_received < 50_000, "{:?}", cluster.traffic());
        assert_eq!(rig.read(&mut updates, 200, MINUTE), values);
    }
}

/// The place from which a consumer knows its position.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Kept {
    Memory,
    Store,
    Group,
}

/// Returns what a consumer gets next that has read three records before `change`, and the problems that it reports.
fn read_across(kept: Kept, count: usize, change: fn(&Cluster)) -> (Vec<String>, Vec<Cause>) {
    let cluster = cluster(3);
    cluster.create_topic("commands", 1);
    append(&cluster, "commands", "a b c");
    let options = if kept == Kept::Group { OPTIONS.group_id("heaters") } else { OPTIONS };
    let mut rig = Rig::new(&cluster, options).with_store((kept == Kept::Store).then(Disk::default));
    let mut commands = rig.device.kafka.subscribe("commands", Start::Oldest).unwrap();
    assert_eq!(rig.read(&mut commands, 3, MINUTE), ["a", "b", "c"]);
    assert!(rig.within(MINUTE, |_| commands.poll_commit()));
    if kept != Kept::Memory {
        assert!(rig.within(MINUTE, |rig| rig.device.kafka.try_leave()));
        rig = Rig::new(&cluster, options).with_store(rig.disk.take());
        commands = rig.device.kafka.subscribe("commands", Start::Oldest).unwrap();
    }
    change(&cluster);
    let mut values = rig.read(&mut commands, 1, 2 * MINUTE);
    let causes = rig.causes();
    values.extend(rig.read(&mut commands, count - 1, MINUTE));
    (values, causes)
}

#[test]
fn a_recreated_topic_is_reported_and_read_from_its_start() {
    let recreate = |cluster: &Cluster| {
        cluster.delete_topic("commands");
        cluster.create_topic("commands", 1);
        append(cluster, "commands", "1 2 3 4");
    };
    for kept in [Kept::Memory, Kept::Store] {
        let (values, causes) = read_across(kept, 5, recreate);
        assert_eq!(values, [MISSED, "1", "2", "3", "4"], "{kept:?}");
        assert!(causes.contains(&Cause::TopicRecreated), "{kept:?}: {causes:?}");
    }
    // The coordinator deletes the offsets along with the topic.
    assert_eq!(read_across(Kept::Group, 4, recreate).0, ["1", "2", "3", "4"]);
}

#[test]
fn a_truncated_log_is_reported_and_read_from_where_it_diverges() {
    for kept in [Kept::Memory, Kept::Store, Kept::Group] {
        let (values, causes) = read_across(kept, 4, |cluster| {
            cluster.elect_unclean("commands", 0, 1);
            append(cluster, "commands", "2 3 4");
        });
        assert_eq!(values, [MISSED, "2", "3", "4"], "{kept:?}");
        assert!(causes.contains(&Cause::LogTruncated), "{kept:?}: {causes:?}");
    }
}

#[test]
fn a_log_that_shrinks_and_grows_past_the_position_is_noticed_only_with_leader_epochs() {
    for (service, has_epochs) in [
        (None, true),
        (Some(Service::Redpanda), true),
        (Some(Service::WarpStream), true),
        (Some(Service::Kafka2_1), true),
        (Some(Service::EventHubs), false),
    ] {
        let cluster = cluster(3);
        service.into_iter().for_each(|service| cluster.imitate(service));
        cluster.create_topic("commands", 1);
        append(&cluster, "commands", "a b c");
        let mut rig = Rig::new(&cluster, OPTIONS);
        let mut commands = rig.device.kafka.subscribe("commands", Start::Oldest).unwrap();
        assert_eq!(rig.read(&mut commands, 3, MINUTE), ["a", "b", "c"]);

        // The client does not run in between, so its offset is never out of range.
        cluster.elect_unclean("commands", 0, 1);
        append(&cluster, "commands", "2 3 4 5");
        let expected: &[_] = if has_epochs { &[MISSED, "2", "3", "4", "5"] } else { &["4", "5"] };
        assert_eq!(rig.read(&mut commands, 6, 2 * MINUTE), expected, "{service:?}");
    }
}

#[test]
fn an_election_that_loses_no_record_is_not_reported() {
    for kept in [Kept::Memory, Kept::Store, Kept::Group] {
        let (values, causes) = read_across(kept, 1, |cluster| {
            cluster.elect_unclean("commands", 0, 3);
            append(cluster, "commands", "d");
        });
        assert_eq!(values, ["d"], "{kept:?}");
        assert!(!causes.contains(&Cause::LogTruncated), "{kept:?}");
    }
}

#[test]
fn partitions_that_are_added_later_are_read_from_their_start() {
    for options in [OPTIONS, OPTIONS.group_id("heaters")] {
        let cluster = cluster(1);
        cluster.create_topic("commands", 1);
        append(&cluster, "commands", "old");
        let mut rig = Rig::new(&cluster, options);
        let mut commands = rig.device.kafka.subscribe("commands", Start::Newest).unwrap();
        rig.work(MINUTE);
        cluster.add_partitions("commands", 1);
        cluster.append("commands", 1, None, b"new");
        assert_eq!(rig.read(&mut commands, 2, 10 * MINUTE), ["new"]);
    }
}

#[test]
fn the_ends_of_all_partitions_are_looked_up_before_any_fetch() {
    let cluster = cluster(12);
    cluster.create_topic("commands", 12);
    let mut rig = Rig::new(&cluster, OPTIONS);
    let mut commands = rig.device.kafka.subscribe("commands", Start::Newest).unwrap();
    rig.work(SECOND / 4);
    (0..12).for_each(|partition| cluster.append("commands", partition, None, b"open"));
    assert_eq!(rig.read(&mut commands, 12, MINUTE), ["open"; 12]);
}

/// Returns a cluster with one batch of 6,000 commands.
fn cluster_with_a_large_batch(brokers: u16) -> Cluster {
    let cluster = cluster(brokers);
    ["commands", "readings"].iter().for_each(|topic| cluster.create_topic(topic, 1));
    let mut sender = Rig::with_memory::<800_000>(&cluster, OPTIONS);
    (0..6_000).for_each(|number| _ = sender.send("commands", &format!("{number:012}")));
    sender.flush(MINUTE);
    assert_eq!(cluster.requests(kafka_edge::ApiKey::PRODUCE), 1);
    cluster
}

/// Reads these commands, and works on each for 10 ms. That empties the fetch buffer within a turn.
fn obey(rig: &mut Rig, commands: &mut Consumer<'_>, numbers: std::ops::Range<usize>) {
    for number in numbers {
        assert_eq!(rig.read(commands, 1, MINUTE), [format!("{number:012}")]);
        rig.work(SECOND / 100);
    }
}

#[test]
fn a_member_that_reads_a_large_batch_slowly_stays_in_its_group() {
    for options in [OPTIONS, OPTIONS.session_timeout(10 * SECOND)] {
        for brokers in [1, 5] {
            let cluster = cluster_with_a_large_batch(brokers);
            let mut rig = Rig::new(&cluster, options.group_id("heaters"));
            let mut commands = rig.device.kafka.subscribe("commands", Start::Oldest).unwrap();
            for first in (0..5_500).step_by(500) {
                obey(&mut rig, &mut commands, first..first + 500);
                // The program reads on without waiting for the result.
                commands.poll_commit();
            }
            assert!(cluster.committed_offset("heaters", "commands", 0) > Some(3_500));
            obey(&mut rig, &mut commands, 5_500..6_000);
            assert_eq!(rig.read(&mut commands, 1, MINUTE), [""; 0]);
        }
    }
}

#[test]
fn a_large_batch_that_is_read_slowly_gives_way_only_if_a_record_waits() {
    let cluster = cluster_with_a_large_batch(3);
    let mut rig = Rig::new(&cluster, OPTIONS);
    let mut commands = rig.device.kafka.subscribe("commands", Start::Oldest).unwrap();
    obey(&mut rig, &mut commands, 0..1);
    let opened = rig.device.opened;
    obey(&mut rig, &mut commands, 1..1_000);
    assert_eq!(rig.device.opened, opened);
    rig.send("readings", "20.5");
    obey(&mut rig, &mut commands, 1_000..1_400);
    assert_eq!(log(&cluster, "readings", 0), "20.5");
    obey(&mut rig, &mut commands, 1_400..6_000);
}
