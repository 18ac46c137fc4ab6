//! Records with keys, while the only broker that the client can reach has outdated metadata.

use super::*;
use kafka_edge::Record;
use kafka_sim::Effect;

const DAY: Duration = Duration::from_secs(86_400);
const OTHER: &str = "other";
const KEYS: [&str; 12] = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l"];
const BOTH: Options<'_> = Options::new("localhost:9093,localhost:9092");

/// Returns a cluster of three brokers, whose topic has three partitions.
fn with_other_topic() -> Cluster {
    let cluster = cluster(3, 3);
    cluster.create_topic(OTHER, 1);
    cluster
}

fn send_keys(rig: &mut Rig<'_>) {
    for key in KEYS.map(str::as_bytes) {
        rig.device.kafka.try_send(TOPIC, Record::keyed(key, key)).unwrap();
    }
}

/// Sends the keys while only broker 1 can be reached, and then lets the device reach all brokers.
fn send_keys_behind_firewall(rig: &mut Rig<'_>, commands: &mut Consumer<'_>) {
    rig.device.blocked_ports = vec![9_093, 9_094];
    rig.device.reroute(Some(&rig.cluster));
    // By then, the number of partitions has expired.
    rig.read_for(commands, 6 * MINUTE);
    send_keys(rig);
    rig.read_for(commands, 5 * MINUTE);
    // The refresh of another topic must not release the keys either.
    rig.device.kafka.try_send(OTHER, Record::new(b"x")).unwrap();
    rig.read_for(commands, 5 * MINUTE);
    rig.device.blocked_ports.clear();
    rig.read_for(commands, 10 * MINUTE);
}

/// Asserts that each key is once in the partition that Java's producer chooses.
#[track_caller]
fn assert_keys(cluster: &Cluster) {
    let count = cluster.partitions(TOPIC);
    for index in 0..count {
        let hash = |key: &[u8]| murmur2::murmur2(key, murmur2::KAFKA_SEED) as i32 & i32::MAX;
        let expected = KEYS.map(str::as_bytes).into_iter().filter(|key| hash(key) % count == index);
        let found = cluster.records(TOPIC, index, 0).into_iter().filter_map(|record| record.key);
        assert_eq!(Vec::from_iter(found), Vec::from_iter(expected), "partition {index}");
    }
}

#[test]
fn keys_wait_while_the_number_of_partitions_is_unknown() {
    let (cluster, disk) = (with_other_topic(), &mut Disk::default());
    cluster.strike(1, Effect::Isolate, DAY);
    (0..3).for_each(|index| append(&cluster, index, "x"));
    // The store gets the leader epochs. Its metadata does not count with another bootstrap list.
    let mut rig = Rig::boot::<8>(&cluster, Options::new("localhost:9093"), Some(&mut *disk));
    let mut commands = rig.subscribe(Selection::new());
    assert_eq!(rig.catch_up(&mut commands).len(), 3);

    let mut rig = Rig::boot::<8>(&cluster, OPTIONS, Some(disk));
    let mut commands = rig.subscribe(Selection::new());
    send_keys_behind_firewall(&mut rig, &mut commands);
    assert_keys(&cluster);
}

fn send_with_expired_count(disk: Option<&mut Disk>) {
    let cluster = with_other_topic();
    cluster.strike(1, Effect::Isolate, DAY);
    let mut rig = Rig::boot::<8>(&cluster, BOTH, disk);
    rig.device.blocked_ports = vec![9_092];
    let mut commands = rig.subscribe(Selection::new());
    assert_eq!(rig.catch_up(&mut commands), NOTHING);
    cluster.add_partitions(TOPIC, 2);
    send_keys_behind_firewall(&mut rig, &mut commands);
    assert_keys(&cluster);
}

#[test]
fn an_outdated_response_does_not_renew_the_number_of_partitions_in_memory() {
    send_with_expired_count(None);
}

#[test]
fn an_outdated_response_does_not_renew_the_number_of_partitions_with_a_store() {
    send_with_expired_count(Some(&mut Disk::default()));
}

#[test]
fn a_broker_that_has_missed_new_partitions_does_not_lower_their_number() {
    for mut disk in [None, Some(Disk::default())] {
        let cluster = with_other_topic();
        // Broker 1 then misses no election, so its leader epochs are right.
        cluster.strike(1, Effect::MoveLeaders, DAY);
        cluster.strike(1, Effect::Isolate, DAY);
        cluster.add_partitions(TOPIC, 2);
        let mut rig = Rig::boot::<8>(&cluster, BOTH, disk.as_mut());
        rig.device.blocked_ports = vec![9_092];
        let mut commands = rig.subscribe(Selection::new());
        assert_eq!(rig.catch_up(&mut commands), NOTHING);
        send_keys_behind_firewall(&mut rig, &mut commands);
        assert_keys(&cluster);
    }
}

#[test]
fn keys_follow_a_topic_that_really_has_fewer_partitions() {
    let cases = [1, 3].into_iter().flat_map(|count| [(count, false), (count, true)]);
    for (brokers, is_restored) in cases {
        for mut disk in [None, Some(Disk::default())] {
            let cluster = cluster(brokers, 3);
            let backup = cluster.back_up();
            cluster.add_partitions(TOPIC, 2);
            let mut rig = Rig::boot::<0>(&cluster, OPTIONS, disk.as_mut());
            let kafka = rig.device.kafka;
            kafka.try_send(TOPIC, Record::new(b"old")).unwrap();
            assert!(rig.within(MINUTE, || kafka.status().waiting() == 0));
            if is_restored {
                cluster.restore(&backup);
            } else {
                cluster.delete_topic(TOPIC);
                cluster.create_topic(TOPIC, 3);
                // A new topic needs no agreement of all brokers.
                rig.device.blocked_ports.push(9_094);
                cluster.strike(i32::from(brokers), Effect::MoveLeaders, DAY);
            }
            rig.within(6 * MINUTE, || false);
            send_keys(&mut rig);
            assert!(rig.within(MINUTE, || kafka.status().waiting() == 0), "{}", kafka.status());
            assert_keys(&cluster);
        }
    }
}
