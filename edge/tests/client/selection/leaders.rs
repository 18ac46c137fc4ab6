//! Leaders that do not know that they were replaced, and clusters that were restored from a backup.

use super::*;
use kafka_edge::Record;
use kafka_sim::Effect;

const DAY: Duration = Duration::from_secs(86_400);

/// Returns a cluster whose partition has this leader.
fn led_by(leader: i32, has_topic_ids: bool) -> Cluster {
    let cluster = Cluster::new(Settings { brokers: 3, ..Settings::default() });
    if !has_topic_ids {
        cluster.limit_api(ApiKey::METADATA, 0..=9);
    }
    cluster.create_topic(TOPIC, 1);
    for node in 1..leader {
        cluster.strike(node, Effect::Restart, SECOND);
    }
    cluster.advance(MINUTE);
    assert_eq!(cluster.leader(TOPIC, 0), Some(leader));
    cluster
}

fn strike_leader(cluster: &Cluster, effect: Effect) {
    cluster.strike(cluster.leader(TOPIC, 0).unwrap(), effect, DAY);
}

#[test]
fn readings_leave_a_replaced_leader_within_a_minute() {
    for (leader, mut disk) in (1..=3).flat_map(|node| [(node, None), (node, Some(Disk::default()))])
    {
        let cluster = led_by(leader, true);
        let mut rig = Rig::boot::<0>(&cluster, OPTIONS, disk.as_mut());
        let kafka = rig.device.kafka;
        for number in 0..20 {
            if number == 5 {
                assert!(rig.within(MINUTE, || kafka.status().waiting() == 0));
                strike_leader(&cluster, Effect::Isolate);
            }
            kafka.try_send(TOPIC, Record::new(&[number])).unwrap();
            rig.within(SECOND, || false);
        }
        assert!(rig.within(45 * SECOND, || kafka.status().waiting() == 0), "{}", kafka.status());
        assert_eq!(cluster.values(TOPIC, 0), Vec::from_iter((0..20).map(|number| vec![number])));
        assert_eq!(kafka.status().uncertain, 0);
    }
}

#[test]
fn commands_leave_a_replaced_leader_at_the_next_refresh() {
    for leader in 1..=3 {
        let cluster = led_by(leader, true);
        let mut rig = Rig::without_store::<1>(&cluster, OPTIONS);
        let mut commands = rig.subscribe(Selection::new());
        append(&cluster, 0, "a");
        assert_eq!(rig.read_for(&mut commands, MINUTE), ["a"]);
        strike_leader(&cluster, Effect::Isolate);
        append(&cluster, 0, "b");
        assert_eq!(rig.read_for(&mut commands, 6 * MINUTE), ["b"]);
        append(&cluster, 0, "c");
        assert_eq!(rig.read_for(&mut commands, HOUR), ["c"]);
    }
}

#[test]
fn outdated_metadata_repeats_no_command() {
    for has_topic_ids in [true, false] {
        let (cluster, disk) = (led_by(1, has_topic_ids), &mut Disk::default());
        strike_leader(&cluster, Effect::Isolate);
        append(&cluster, 0, "a b");
        let mut rig = Rig::boot::<1>(&cluster, Options::new("localhost:9093"), Some(&mut *disk));
        let mut commands = rig.subscribe(Selection::new());
        assert_eq!(rig.catch_up(&mut commands), ["a", "b"]);

        // Only the replaced leader is left to ask.
        [2, 3].iter().for_each(|node| cluster.strike(*node, Effect::Crash, 10 * MINUTE));
        let mut rig = Rig::boot::<1>(&cluster, OPTIONS, Some(disk));
        let mut commands = rig.subscribe(Selection::new());
        assert_eq!(rig.read_for(&mut commands, 9 * MINUTE), NOTHING);
        assert!(rig.causes().contains(&Cause::Refused(ErrorCode::FencedLeaderEpoch)));
        assert_eq!(rig.read_for(&mut commands, 2 * MINUTE), NOTHING);
        append(&cluster, 0, "c");
        assert_eq!(rig.read_for(&mut commands, MINUTE), ["c"]);
    }
}

/// Returns a cluster whose broker 3 was isolated while the others were down, so that it lists only itself, and no leader.
fn with_stranded_broker(lasts: Duration) -> Cluster {
    let cluster = cluster(3, 1);
    cluster.strike(3, Effect::Restart, MINUTE);
    [1, 2].iter().for_each(|node| cluster.strike(*node, Effect::Restart, 3 * MINUTE));
    cluster.advance(2 * MINUTE);
    assert_eq!(cluster.leader(TOPIC, 0), None);
    cluster.strike(3, Effect::Isolate, lasts);
    cluster.advance(2 * MINUTE);
    cluster
}

#[test]
fn a_broker_that_lists_only_itself_and_no_leader_repeats_no_command() {
    for catches_up_in_steps in [true, false] {
        let (cluster, disk) = (with_stranded_broker(10 * MINUTE), &mut Disk::default());
        let (caught_up_at, earlier) = (cluster.now() + 8 * MINUTE, cluster.back_up());
        strike_leader(&cluster, Effect::MoveLeaders);
        append(&cluster, 0, "a b");
        assert_eq!(wake::<1>(&cluster, disk, Selection::new()), ["a", "b"]);

        let mut rig = Rig::boot::<1>(&cluster, Options::new("localhost:9094"), Some(disk));
        rig.device.blocked_ports = vec![9_092, 9_093];
        let mut commands = rig.subscribe(Selection::new());
        assert_eq!(rig.read_for(&mut commands, 5 * MINUTE), NOTHING);
        let causes = rig.causes();
        cluster.advance(caught_up_at - cluster.now());
        if catches_up_in_steps {
            // Broker 3 now lists all brokers and a leader, but still lacks the last election.
            let present = cluster.back_up();
            cluster.restore(&earlier);
            cluster.strike(3, Effect::Isolate, DAY);
            cluster.restore(&present);
        }
        rig.device.blocked_ports.clear();
        append(&cluster, 0, "c");
        assert_eq!(rig.read_for(&mut commands, 10 * MINUTE), ["c"]);
        assert!(causes.contains(&Cause::Refused(ErrorCode::FencedLeaderEpoch)));
    }
}

#[test]
fn a_new_topic_or_cluster_begins_its_epochs_again() {
    for (has_topic_ids, is_new_cluster) in [(true, false), (true, true), (false, false)] {
        let cluster = led_by(1, has_topic_ids);
        (0..3).for_each(|_| strike_leader(&cluster, Effect::MoveLeaders));
        let mut rig = Rig::without_store::<1>(&cluster, OPTIONS);
        let (kafka, mut commands) = (rig.device.kafka, rig.subscribe(Selection::new()));
        kafka.try_send(TOPIC, Record::new(b"old")).unwrap();
        assert_eq!(rig.read_for(&mut commands, MINUTE), ["old"]);
        if is_new_cluster {
            cluster.set_cluster_id("another");
        }
        cluster.delete_topic(TOPIC);
        cluster.create_topic(TOPIC, 1);
        kafka.try_send(TOPIC, Record::new(b"new")).unwrap();
        let values = rig.read_for(&mut commands, MINUTE);
        assert_eq!(values.last().map(String::as_str), Some("new"), "{}", kafka.status());
    }
}

#[test]
fn only_the_topics_of_the_producer_are_created() {
    let cluster = Cluster::new(Settings { creates_topics: true, ..Settings::default() });
    let mut rig = Rig::without_store::<1>(&cluster, OPTIONS);
    let (kafka, mut commands) = (rig.device.kafka, rig.subscribe(Selection::new()));
    kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    assert!(rig.within(5 * SECOND, || kafka.status().delivered == 1));
    assert_eq!(rig.read_for(&mut commands, MINUTE), NOTHING);
    assert_eq!((commands.is_caught_up(), cluster.leader(TOPIC, 0)), (false, None));
    assert_eq!(rig.causes(), [Cause::Refused(ErrorCode::UnknownTopicOrPartition)]);
}

#[test]
fn a_consumer_of_new_records_gets_the_first_ones_of_a_topic_that_it_has_waited_for() {
    for selection in
        [Selection::new(), Selection::new().key(b"a"), Selection::new().partitions(&[0])]
    {
        let cluster = Cluster::default();
        let mut rig = Rig::without_store::<1>(&cluster, OPTIONS);
        let mut commands = rig.subscribe(selection.start(Start::Newest));
        assert_eq!(rig.read_for(&mut commands, MINUTE), NOTHING);
        cluster.create_topic(TOPIC, 1);
        append(&cluster, 0, "a");
        assert_eq!(rig.read_for(&mut commands, 2 * MINUTE), ["a"]);
    }
}

/// Restores a backup from before an election and the command `lost`, and appends `new` commands.
fn restore_after(cluster: &Cluster, read: impl FnOnce(), new: &str) {
    append(cluster, 0, "old");
    cluster.advance(SECOND);
    let backup = cluster.back_up();
    cluster.elect_unclean(TOPIC, 0, 1);
    append(cluster, 0, "lost");
    read();
    cluster.restore(&backup);
    append(cluster, 0, new);
}

#[test]
fn a_restored_cluster_is_reported_and_read_again() {
    for (brokers, restarts) in [1, 3].into_iter().flat_map(|count| [(count, false), (count, true)])
    {
        let (cluster, disk) = (cluster(brokers, 1), &mut Disk::default());
        let mut rig = Rig::boot::<1>(&cluster, OPTIONS, Some(&mut *disk));
        let mut commands = rig.subscribe(Selection::new());
        restore_after(&cluster, || assert_eq!(rig.catch_up(&mut commands), ["old", "lost"]), "a b");
        if restarts {
            rig = Rig::boot::<1>(&cluster, OPTIONS, Some(&mut *disk));
            commands = rig.subscribe(Selection::new());
        }
        assert_eq!(rig.read_for(&mut commands, MINUTE), [MISSED, "old", "a", "b"]);
        assert_eq!(rig.causes(), [Cause::LogTruncated]);
        assert_eq!(rig.catch_up(&mut commands), NOTHING);

        let mut rig = Rig::boot::<1>(&cluster, OPTIONS, Some(disk));
        let mut commands = rig.subscribe(Selection::new());
        assert_eq!(rig.catch_up(&mut commands), NOTHING);
    }
}

#[test]
fn a_restored_partition_is_reported_once_it_has_a_leader() {
    for partitions in [1, 2] {
        let cluster = cluster(3, partitions);
        let mut rig = Rig::without_store::<2>(&cluster, OPTIONS);
        let (kafka, mut commands) = (rig.device.kafka, rig.subscribe(Selection::new()));
        append(&cluster, 0, "old");
        // In the backup, only broker 2 is in sync for partition 0.
        cluster.strike(2, Effect::Lag, MINUTE);
        cluster.elect_unclean(TOPIC, 0, 1);
        let backup = cluster.back_up();
        cluster.advance(MINUTE);
        (0..5).for_each(|_| cluster.elect_unclean(TOPIC, 0, 1));
        append(&cluster, 0, "lost");
        assert_eq!(rig.catch_up(&mut commands), ["old", "lost"]);

        cluster.strike(2, Effect::Restart, 20 * MINUTE);
        cluster.restore(&backup);
        assert_eq!(cluster.leader(TOPIC, 0), None);
        assert_eq!(rig.read_for(&mut commands, 10 * MINUTE), NOTHING);
        if partitions == 2 {
            // The other partition does not wait for this one.
            kafka.try_send(TOPIC, Record { partition: Some(1), ..Record::new(b"other") }).unwrap();
            assert_eq!(rig.read_for(&mut commands, 5 * MINUTE), ["other"]);
        }
        assert_eq!(rig.read_for(&mut commands, 12 * MINUTE), [MISSED, "old"]);
    }
}

#[test]
fn a_restored_cluster_is_noticed_without_offset_for_leader_epoch() {
    let cluster = cluster(1, 1);
    cluster.disable_api(ApiKey::OFFSET_FOR_LEADER_EPOCH);
    let mut rig = Rig::without_store::<1>(&cluster, OPTIONS);
    let mut commands = rig.subscribe(Selection::new());
    let read = || assert_eq!(rig.read_for(&mut commands, MINUTE), ["old", "lost"]);
    restore_after(&cluster, read, "a b");
    assert_eq!(rig.read_for(&mut commands, MINUTE), [MISSED, "old", "a", "b"]);
}

#[test]
fn a_member_of_a_group_notices_a_restored_cluster() {
    for brokers in [1, 3] {
        let cluster = cluster(brokers, 1);
        let start = || Rig::without_store::<1>(&cluster, OPTIONS.group_id("devices"));
        let read = || {
            let mut rig = start();
            let mut commands = rig.subscribe(Selection::new());
            assert_eq!(rig.catch_up(&mut commands), ["old", "lost"]);
        };
        restore_after(&cluster, read, "a b");
        let mut rig = start();
        let mut commands = rig.subscribe(Selection::new());
        assert_eq!(rig.read_for(&mut commands, 3 * MINUTE), [MISSED, "old", "a", "b"]);
    }
}

/// Returns a device that reads from broker 1, behind a firewall that hides the brokers with these ids.
fn behind_firewall(
    cluster: &Cluster,
    hidden: impl Iterator<Item = u16>,
) -> (Rig<'static>, Consumer<'static>) {
    let mut rig = Rig::without_store::<1>(cluster, OPTIONS);
    rig.device.blocked_ports = hidden.map(|node| 9_091 + node).collect();
    let mut commands = rig.subscribe(Selection::new());
    assert_eq!((cluster.leader(TOPIC, 0), rig.catch_up(&mut commands).len()), (Some(1), 0));
    (rig, commands)
}

#[test]
fn hidden_brokers_delay_a_command_by_seconds() {
    for brokers in [2, 3, 6] {
        let cluster = cluster(brokers, 1);
        let (mut rig, mut commands) = behind_firewall(&cluster, 2..=brokers);
        for _ in 0..400 {
            append(&cluster, 0, "a");
            assert_eq!(rig.read_for(&mut commands, 4 * SECOND), ["a"], "at {:?}", cluster.now());
            assert_eq!(rig.causes(), []);
        }
        // Each of the five refreshes has tried one broker, and returned.
        assert_eq!(rig.device.opened, 1 + 2 * 5);
    }
}

#[test]
fn a_later_refresh_finds_the_only_broker_that_can_tell_of_a_replaced_leader() {
    let cluster = cluster(5, 1);
    let (mut rig, mut commands) = behind_firewall(&cluster, 2..=4);
    strike_leader(&cluster, Effect::Isolate);
    append(&cluster, 0, "a");
    let successor = cluster.leader(TOPIC, 0).unwrap() as u16;
    rig.read_for(&mut commands, 16 * MINUTE);
    // The first three refreshes have failed, so only the fourth can name this broker.
    rig.device.blocked_ports.retain(|port| *port != 9_091 + successor);
    assert_eq!(rig.read_for(&mut commands, 5 * MINUTE), ["a"]);
}

#[test]
fn a_consumer_of_event_hubs_is_caught_up_only_with_the_newest_record() {
    let cluster = cluster(1, 1);
    cluster.imitate(kafka_sim::Service::EventHubs);
    for count in 1..40 {
        append(&cluster, 0, &"x".repeat(200));
        let mut rig = Rig::without_store::<1>(&cluster, OPTIONS);
        let mut commands = rig.subscribe(Selection::new());
        assert_eq!(rig.catch_up(&mut commands).len(), count);
    }
}
