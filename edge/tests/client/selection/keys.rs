//! A sensor that reads the partition of its key with one slot, while the topic grows.

use super::*;
use kafka_edge::Record;
use kafka_sim::Fault;
use test_support::chip::Flash;
use test_support::seeds;

pub(crate) const KEY: &[u8] = b"sensor-7";
const OWN: Selection<'_> = Selection::new().key(KEY).start(Start::Newest);

/// Returns the partition that Java's producer chooses among `count`.
fn partition_among(count: i32) -> i32 {
    (murmur2::murmur2(KEY, murmur2::KAFKA_SEED) as i32 & i32::MAX) % count
}

/// Appends a record as a producer with current metadata does.
pub(crate) fn command(cluster: &Cluster, value: &str) {
    append(cluster, partition_among(cluster.partitions(TOPIC)), value);
}

/// Adds partitions until the key is in one that `is_wanted`.
fn grow(cluster: &Cluster, is_wanted: impl Fn(i32) -> bool) {
    let old = cluster.partitions(TOPIC);
    let new = (old + 1..).find(|count| is_wanted(partition_among(*count))).unwrap();
    cluster.add_partitions(TOPIC, new - old);
}

/// Returns the values of a wake, without the report that follows if the topic has gained several partitions.
fn wake_after_growth(cluster: &Cluster, disk: &mut Disk) -> Vec<String> {
    let values = wake::<1>(cluster, disk, OWN);
    values.strip_prefix(&[MISSED.into()]).unwrap_or(&values).to_vec()
}

#[test]
fn a_sleeping_sensor_reads_the_commands_in_the_partition_of_its_key() {
    let cluster = cluster(3, 100);
    let flash = Flash::<4, 1024>::blank(8);
    let wake = || {
        let mut store = flash.boot();
        let mut rig = Rig::boot::<1>(&cluster, OPTIONS, Some(&mut store));
        let mut commands = rig.subscribe(OWN);
        (rig.catch_up(&mut commands), rig.causes())
    };
    command(&cluster, "old");
    assert_eq!(wake(), (vec![], vec![]));

    let mut server = Rig::without_store::<0>(&cluster, OPTIONS);
    let kafka = server.device.kafka;
    kafka.try_send(TOPIC, Record { key: Some(KEY), ..Record::new(b"open") }).unwrap();
    assert!(server.within(MINUTE, || kafka.status().delivered == 1));
    (0..100)
        .filter(|other| *other != partition_among(100))
        .for_each(|other| append(&cluster, other, "other"));
    assert_eq!(wake(), (vec!["open".into()], vec![]));

    let start = cluster.now();
    assert_eq!(wake(), (vec![], vec![]));
    assert!(cluster.now() - start < SECOND / 4, "the broker has held the request back");
}

#[test]
fn a_key_that_moves_while_the_device_sleeps_loses_and_repeats_nothing() {
    let old = partition_among(100);
    let targets: [&dyn Fn(i32) -> bool; 2] = [&|new| new < 100 && new != old, &|new| new >= 100];
    for is_wanted in targets {
        let (cluster, disk) = (cluster(3, 100), &mut Disk::default());
        wake::<1>(&cluster, disk, OWN);
        command(&cluster, "a b");
        grow(&cluster, is_wanted);
        command(&cluster, "c");
        assert_eq!(wake_after_growth(&cluster, disk), ["a", "b", "c"]);

        // A producer has not noticed the new partitions yet.
        append(&cluster, old, "late");
        command(&cluster, "d");
        assert_eq!(wake::<1>(&cluster, disk, OWN), ["d", "late"]);
        (0..7).for_each(|_| assert_eq!(wake::<1>(&cluster, disk, OWN), NOTHING));

        append(&cluster, old, "other");
        command(&cluster, "e");
        assert_eq!(wake::<1>(&cluster, disk, OWN), ["e"]);
        assert_eq!((stored_offsets(disk), cluster.complaints()), (1, vec![]));
    }
}

#[test]
fn a_device_that_stays_up_reads_the_old_partition_until_producers_have_left_it() {
    for mut disk in [None, Some(Disk::default())] {
        let (cluster, old) = (cluster(3, 10), partition_among(10));
        let mut rig = Rig::boot::<1>(&cluster, OPTIONS, disk.as_mut());
        let mut commands = rig.subscribe(OWN);
        rig.catch_up(&mut commands);
        rig.read_for(&mut commands, 4 * MINUTE);
        grow(&cluster, |new| new != old);
        command(&cluster, "a");
        assert_eq!(rig.read_for(&mut commands, 5 * MINUTE), ["a"]);
        append(&cluster, old, "late");
        assert_eq!(rig.read_for(&mut commands, 5 * MINUTE), ["late"]);
        append(&cluster, old, "other");
        command(&cluster, "b");
        assert_eq!(rig.read_for(&mut commands, 20 * MINUTE), ["b"]);
        assert_eq!((rig.causes(), cluster.complaints()), (vec![], vec![]));
    }
}

#[test]
fn a_partition_that_a_key_may_have_had_meanwhile_is_reported() {
    let (cluster, disk) = (cluster(1, 10), &mut Disk::default());
    wake::<1>(&cluster, disk, OWN);
    let mut used = vec![partition_among(10)];
    for value in ["between", "last"] {
        grow(&cluster, |new| !used.contains(&new));
        used.push(partition_among(cluster.partitions(TOPIC)));
        command(&cluster, value);
    }
    assert_eq!(wake::<1>(&cluster, disk, OWN), [MISSED, "last"]);
    assert_eq!(wake::<1>(&cluster, disk, OWN), NOTHING);
}

#[test]
fn a_key_that_stays_or_returns_keeps_its_offset() {
    let (cluster, disk, first) = (cluster(1, 2), &mut Disk::default(), partition_among(2));
    wake::<1>(&cluster, disk, OWN);
    for (value, is_first) in [("stays", true), ("leaves", false), ("returns", true)] {
        grow(&cluster, |new| (new == first) == is_first);
        command(&cluster, value);
        assert_eq!(wake_after_growth(&cluster, disk), [value]);
    }
}

#[test]
fn a_key_is_found_in_a_topic_that_was_recreated_with_fewer_partitions() {
    for count in [1, partition_among(100) + 1] {
        let (cluster, disk) = (cluster(1, 100), &mut Disk::default());
        wake::<1>(&cluster, disk, OWN);
        cluster.delete_topic(TOPIC);
        cluster.create_topic(TOPIC, count);
        command(&cluster, "a");
        assert_eq!(wake::<1>(&cluster, disk, OWN), ["Missed { records: 0 }", "a"]);
        assert_eq!(wake::<1>(&cluster, disk, OWN), NOTHING);
    }
}

#[test]
fn a_key_continues_at_the_offset_of_its_partition_and_at_no_other() {
    let (cluster, disk) = (cluster(1, 10), &mut Disk::default());
    (0..10).for_each(|partition| append(&cluster, partition, "a"));
    wake::<10>(&cluster, disk, Selection::new());
    command(&cluster, "b");
    assert_eq!(wake::<1>(&cluster, disk, OWN), ["b"]);
    assert_eq!(wake::<1>(&cluster, disk, Selection::new().key(b"sensor-8")), ["a"]);
    assert_eq!(stored_offsets(disk), 1);
}

/// Grows the topic between wakes that the power cuts short, on a cluster with faults.
fn life(seed: u64) -> Result<(), String> {
    let mut random = fastrand::Rng::with_seed(seed);
    let (cluster, disk) = (cluster(3, random.i32(1..8)), &mut Disk::default());
    wake::<1>(&cluster, disk, OWN);
    cluster.plan(Fault::of_seed(seed));
    let (mut sent, mut values) = (Vec::new(), Vec::new());
    for round in 0..4 {
        for step in 0..6 {
            if step == 2 {
                cluster.add_partitions(TOPIC, random.i32(1..8));
            }
            // A leader that is down would lose the record.
            cluster.advance(MINUTE);
            sent.push(format!("{round}.{step}"));
            command(&cluster, &sent[sent.len() - 1]);
            cluster.advance(SECOND);
            disk.power.set(random.u32(0..60));
            let mut rig = Rig::boot::<1>(&cluster, OPTIONS, Some(&mut *disk));
            let mut commands = rig.subscribe(OWN);
            let time = Duration::from_millis(random.u64(0..400));
            if rig.within(time, || take(&mut commands, &mut values))
                && !values.contains(&sent[sent.len() - 1])
            {
                return Err(format!("caught up without {round}.{step}: {values:?}"));
            }
        }
        // The sensor has to see each number of partitions.
        disk.power.set(u32::MAX);
        let mut rig = Rig::boot::<1>(&cluster, OPTIONS, Some(&mut *disk));
        let mut commands = rig.subscribe(OWN);
        let is_done =
            rig.within(10 * MINUTE, || take(&mut commands, &mut values) && commands.poll_commit());
        if !is_done || !sent.iter().all(|value| values.contains(value)) {
            return Err(format!("round {round}: {values:?}, {}", rig.device.kafka.status()));
        }
    }
    Ok(())
}

#[test]
fn no_command_is_lost_to_growth_faults_and_power_cuts() {
    seeds::live(life);
}
