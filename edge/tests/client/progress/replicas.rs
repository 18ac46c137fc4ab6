//! Follower replicas that refuse the Fetch requests of a device with one connection.

use super::*;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::Start;
use kafka_sim::{Effect, Fault, Service};

/// Each broker as the one that a device reaches first.
const ADDRESSES: [&str; 3] = ["localhost:9092", "localhost:9093", "localhost:9094"];

/// Returns three brokers that all have a replica of each partition. Broker 1 leads the first partition.
fn cluster_with_commands(partitions: i32) -> Cluster {
    let cluster = cluster(3);
    cluster.create_topic("commands", partitions);
    assert_eq!(cluster.leader("commands", 0), Some(1));
    cluster
}

fn refusal(node: i32, error: ErrorCode, count: u32) -> Fault {
    Fault { node: Some(node), count, ..Fault::at(ApiKey::FETCH, Effect::Refuse(error)) }
}

/// Appends a command to each partition, and asserts that the device gets these. Returns `true` if it has shown a problem.
#[track_caller]
fn command(rig: &mut Rig, commands: &mut Consumer<'_>) -> bool {
    let (count, mut has_had_problem) = (rig.cluster.partitions("commands"), false);
    (0..count).for_each(|partition| rig.cluster.append("commands", partition, None, b"open"));
    let mut left = count;
    rig.within(20 * SECOND, |rig| {
        has_had_problem |= !rig.causes().is_empty();
        while commands.try_record().is_some() {
            left -= 1;
        }
        left <= 0
    });
    assert_eq!(left, 0, "{}", rig.device.kafka.status());
    has_had_problem
}

#[test]
fn leaders_serve_the_partitions_that_followers_refuse() {
    for (address, partitions) in ADDRESSES.into_iter().flat_map(|it| [(it, 1), (it, 2), (it, 6)]) {
        let cluster = cluster_with_commands(partitions);
        cluster.imitate(Service::Redpanda);
        let mut rig = Rig::new(&cluster, Options::new(address));
        let mut commands = rig.device.kafka.subscribe("commands", Start::Oldest).unwrap();
        // This lasts long enough for the device to try followers again.
        for _ in 0..40 {
            assert!(!command(&mut rig, &mut commands), "{address}, {partitions} partitions");
            assert!(!rig.within(10 * SECOND, |rig| !rig.causes().is_empty()));
        }
        assert_eq!(cluster.complaints(), []);
    }
}

#[test]
fn any_error_of_a_follower_leads_to_the_leader() {
    use ErrorCode::*;
    let errors = [
        ReplicaNotAvailable,
        UnknownServerError,
        OffsetOutOfRange,
        FencedLeaderEpoch,
        UnknownTopicOrPartition,
        TopicAuthorizationFailed,
    ];
    for error in errors {
        let cluster = cluster_with_commands(1);
        cluster.plan([refusal(2, error, u32::MAX)]);
        let mut rig = Rig::new(&cluster, Options::new(ADDRESSES[1]));
        let mut commands = rig.device.kafka.subscribe("commands", Start::Oldest).unwrap();
        // The producer keeps bringing the connection to the follower.
        cluster.create_topic("readings", 3);
        for _ in 0..5 {
            rig.send_to("readings", led_by(&cluster, "readings", 2), "20.5");
            rig.flush(MINUTE);
            assert!(!command(&mut rig, &mut commands), "{error:?}");
        }
        assert!(cluster.faults()[0].count < u32::MAX, "the follower was never asked");
    }
}

fn led_by(cluster: &Cluster, topic: &str, node: i32) -> i32 {
    (0..3).find(|partition| cluster.leader(topic, *partition) == Some(node)).unwrap()
}

#[test]
fn followers_that_refuse_do_not_stop_a_device_after_a_restart() {
    for address in ADDRESSES {
        for options in [Options::new(address), Options::new(address).group_id("heaters")] {
            let cluster = cluster_with_commands(2);
            cluster.imitate(Service::Redpanda);
            cluster.create_topic("readings", 3);
            let mut disk = Some(Disk::default());
            for run in 0..6 {
                let mut rig = Rig::new(&cluster, options).with_store(disk);
                let mut commands = rig.device.kafka.subscribe("commands", Start::Oldest).unwrap();
                rig.send_to("readings", run % 3, "20.5");
                command(&mut rig, &mut commands);
                assert!(rig.within(MINUTE, |_| commands.poll_commit()));
                assert!(rig.within(MINUTE, |rig| rig.device.kafka.try_leave()));
                rig.flush(MINUTE);
                disk = rig.disk.take();
            }
        }
    }
}

/// Returns the number of connections that a device opens within a minute.
fn connections_in_a_minute(rig: &mut Rig) -> u32 {
    let opened = rig.device.opened;
    rig.work(MINUTE);
    rig.device.opened - opened
}

/// Returns a device that reads partitions with three leaders from one broker.
fn settled_device(cluster: &Cluster) -> (Rig, Consumer<'static>) {
    let mut rig = Rig::new(cluster, OPTIONS);
    let mut commands = rig.device.kafka.subscribe("commands", Start::Oldest).unwrap();
    command(&mut rig, &mut commands);
    assert_eq!(rig.read(&mut commands, 1, MINUTE), [""; 0]);
    assert_eq!(connections_in_a_minute(&mut rig), 0);
    (rig, commands)
}

#[test]
fn followers_are_used_again_after_a_passing_error() {
    let cluster = cluster_with_commands(3);
    let (mut rig, mut commands) = settled_device(&cluster);
    cluster.plan([Fault::at(ApiKey::FETCH, Effect::Refuse(ErrorCode::OffsetNotAvailable))]);
    assert_ne!(connections_in_a_minute(&mut rig), 0);
    rig.work(3 * MINUTE);
    assert_eq!(connections_in_a_minute(&mut rig), 0);
    command(&mut rig, &mut commands);
}

#[test]
fn followers_are_used_again_at_once_after_an_election() {
    let cluster = cluster_with_commands(3);
    let (mut rig, mut commands) = settled_device(&cluster);
    (0..3).for_each(|partition| cluster.elect_unclean("commands", partition, 1));
    // Each new leader has to confirm the position.
    let opened = connections_in_a_minute(&mut rig);
    assert!(opened <= 3, "{opened} connections");
    command(&mut rig, &mut commands);
}

#[test]
fn an_error_that_the_leader_confirms_is_reported() {
    let cluster = cluster_with_commands(3);
    let (mut rig, _commands) = settled_device(&cluster);
    cluster.plan((1..=3).map(|node| refusal(node, ErrorCode::KafkaStorageError, u32::MAX)));
    rig.work(MINUTE);
    assert_eq!(rig.causes(), [Cause::Refused(ErrorCode::KafkaStorageError); 3]);
}
