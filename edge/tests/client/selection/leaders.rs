//! Leaders that do not know that they were replaced.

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
