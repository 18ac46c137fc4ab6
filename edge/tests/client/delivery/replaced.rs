//! Another cluster answers at the same addresses, and has given the device's producer id to somebody else.

use super::rig::{RESPONSE_LOST, Rig};
use super::site::Site;
use super::stores::cut_at_every_call;
use super::{OPTIONS, assert_values, java_partition, numbered, sorted};
use kafka_edge::{ApiKey, Cause, ErrorCode, Promise, Ram, Record, Start, Store};
use kafka_sim::{Effect, Fault, Release, Settings};
use test_support::disk::Disk;

/// Returns a device that has delivered one record to a first cluster and has a backlog, with its producer id there.
fn with_backlog<S: Store>(store: S, backlog: &[String]) -> (Rig<S>, i64) {
    let old = Site::new("old", &[("t", 1)]);
    let mut rig = Rig::start(&old, store);
    assert_eq!(rig.deliver("t", &numbered("first", 0..1)).cluster_changes, 0);
    rig.go_offline();
    rig.send("t", backlog);
    (rig, old.sent()[0].producer_id)
}

/// Lets `deliver` use a new cluster, in which another producer with the id `id` has written `count` records.
fn check_new_cluster(id: i64, count: usize, backlog: &[String], deliver: impl FnOnce(&Site)) {
    let (new, theirs) = (Site::new("new", &[("t", 1)]), numbered("b", 0..count + 10));
    let mut other = new.producer(id);
    other.produce("t", 0, &theirs[..count]);
    deliver(&new);
    assert_values(&new.values("t", "a"), backlog);
    assert_values(&new.values("t", "first"), &[]);
    assert!(!new.producer_ids("").contains(&id), "the device uses the other producer's id");
    other.produce("t", 0, &theirs[count..]);
    assert_values(&new.values("t", "b"), &theirs);
    new.check();
}

#[test]
fn a_stored_backlog_reaches_the_new_cluster_after_a_restart() {
    let backlog = numbered("a", 0..100);
    for count in [150, 50, 1] {
        let (mut rig, id) = with_backlog(Disk::with_room(200), &backlog);
        check_new_cluster(id, count, &backlog, |new| {
            rig = Rig::start(new, rig.store.image());
            rig.flush();
        });
        let status = rig.status();
        assert_eq!((status.delivered, status.refused, status.cluster_changes), (101, 0, 1));
        assert_eq!((status.promise, status.uncertain), (Promise::Once, 0));
        assert!(rig.causes.contains(&Cause::ClusterReplaced));
    }
}

#[test]
fn the_change_survives_a_power_cut_at_every_store_call() {
    let backlog = numbered("a", 0..20);
    let (rig, id) = with_backlog(Disk::default(), &backlog);
    cut_at_every_call(&rig.store, |disk| {
        check_new_cluster(id, 10, &backlog, |new| {
            let mut rig = Rig::start(new, disk);
            rig.until(|rig| rig.store.power.get() == 0 || rig.is_flushed());
            Rig::start(new, rig.store.image()).flush();
        });
    });
}

fn replace_while_running<S: Store>(store: impl Fn() -> S) {
    let backlog = numbered("a", 0..30);
    for count in [50, 1] {
        let (mut rig, id) = with_backlog(store(), &backlog);
        check_new_cluster(id, count, &backlog, |new| {
            rig.go_online(new);
            rig.flush();
        });
        assert_eq!((rig.status().delivered, rig.status().cluster_changes), (31, 1));
        assert!(rig.causes.contains(&Cause::ClusterReplaced));
    }
}

#[test]
fn a_running_client_with_a_store_notices_the_new_cluster() {
    replace_while_running(Disk::default);
}

#[test]
fn a_running_client_without_a_store_notices_the_new_cluster() {
    replace_while_running(|| Ram);
}

#[test]
fn a_refused_metadata_request_does_not_confirm_the_cluster() {
    let backlog = numbered("a", 0..30);
    let (mut rig, id) = with_backlog(Ram, &backlog);
    check_new_cluster(id, 50, &backlog, |new| {
        new.cluster
            .plan([Fault::at(ApiKey::METADATA, Effect::Refuse(ErrorCode::UnknownServerError))]);
        rig.go_online(new);
        rig.flush();
    });
}

#[test]
fn an_unacknowledged_batch_is_sent_to_the_new_cluster() {
    fn run(store: impl Store) {
        let (old, backlog) = (Site::new("old", &[("t", 1)]), numbered("a", 0..10));
        let mut rig = Rig::start(&old, store);
        rig.send("t", &backlog);
        rig.interrupt_batch(RESPONSE_LOST);
        // The other producer's batch has the same sequence numbers.
        check_new_cluster(old.sent()[0].producer_id, 10, &backlog, |new| {
            rig.go_online(new);
            rig.flush();
        });
    }
    run(Ram);
    run(Disk::default());
}

#[test]
fn without_a_store_each_replacement_counts_its_unacknowledged_batch() {
    let mut rig = Rig::start(&Site::new("0", &[("t", 1)]), Ram);
    for round in 1..=2 {
        rig.send("t", &numbered(&round.to_string(), 0..3));
        rig.interrupt_batch(RESPONSE_LOST);
        rig.go_online(&Site::new(&round.to_string(), &[("t", 1)]));
        assert_eq!(rig.flush().uncertain, 3 * round);
    }
}

/// Moves a device with a backlog of keyed and unkeyed records from a topic with 4 partitions to one with `partitions`.
fn repartition<S: Store>(partitions: i32, store: S, move_to: impl Fn(&mut Rig<S>, &Site)) {
    let (old, new) = (Site::new("old", &[("t", 4)]), Site::new("new", &[("t", partitions)]));
    let [first, backlog, later, unkeyed] = ["f", "a", "l", "u"].map(|own| numbered(own, 0..16));
    let send = |rig: &mut Rig<S>, keys: &[String]| {
        for key in keys {
            rig.send_record("t", Record::keyed(key.as_bytes(), key.as_bytes()));
        }
    };
    let mut rig = Rig::start(&old, store);
    send(&mut rig, &first);
    rig.flush();
    rig.go_offline();
    send(&mut rig, &backlog);
    for value in &unkeyed {
        rig.send_record("t", Record::new(value.as_bytes()));
    }
    rig.keep();
    move_to(&mut rig, &new);
    rig.flush();
    send(&mut rig, &later);
    rig.flush();
    assert_values(&sorted(new.values("t", "")), &[&*backlog, &later, &unkeyed].concat());
    let is_in = |key: &String, index| new.partition("t", index).contains(key);
    for key in &backlog {
        // A record keeps its partition if it had one. A stored record gets it only when it is about to be sent.
        let is_late = S::LASTS && is_in(key, java_partition(key, partitions));
        assert!(is_late || is_in(key, java_partition(key, 4) % partitions), "{key}");
    }
    assert_eq!(later.iter().find(|key| !is_in(key, java_partition(key, partitions))), None);
    new.check();
}

fn repartition_in_all_ways(partitions: i32) {
    repartition(partitions, Disk::default(), |rig, new| *rig = Rig::start(new, rig.store.image()));
    repartition(partitions, Disk::default(), Rig::go_online);
    repartition(partitions, Ram, Rig::go_online);
}

#[test]
fn the_new_cluster_can_have_more_partitions() {
    repartition_in_all_ways(7);
}

#[test]
fn the_new_cluster_can_have_fewer_partitions() {
    repartition_in_all_ways(3);
    repartition_in_all_ways(1);
}

/// Returns a cluster with `count` commands in each partition of the topic `c`. They begin with the cluster id.
fn with_commands(id: &str, partitions: i32, count: usize, release: Release) -> Site {
    let settings = Settings { release, ..Settings::default() };
    let site = Site::with_settings(id, &[("t", 1), ("c", partitions)], settings);
    for index in 0..partitions {
        site.produce("c", index, &numbered(&format!("{id}{index}-"), 0..count));
    }
    site
}

/// Consumes from one cluster, and then from another in which the old offsets are valid too.
fn reset_offsets<S: Store>(store: impl Fn() -> S, move_to: impl Fn(&mut Rig<S>, &Site)) {
    for (start, partitions) in [(Start::Oldest, 1), (Start::Newest, 3), (Start::Oldest, 3)] {
        println!("{start:?}, {partitions} partitions");
        let old = with_commands("old", 2, 5, Release::V4_4);
        let new = with_commands("new", partitions, 8, Release::V4_4);
        let mut rig = Rig::start(&old, store());
        let consume = |rig: &mut Rig<S>, site: &Site| {
            let mut commands = rig.kafka.subscribe("c", start).unwrap();
            let expected = if start == Start::Oldest { site.values("c", "") } else { Vec::new() };
            assert_values(&sorted(rig.consume(&mut commands, 0)), &expected);
            site.produce("c", 0, &numbered("live", 0..1));
            assert_values(&rig.consume(&mut commands, 1), &numbered("live", 0..1));
        };
        consume(&mut rig, &old);
        move_to(&mut rig, &new);
        consume(&mut rig, &new);
        assert_eq!(rig.status().problem.filter(|own| own.cause() != Cause::ClusterReplaced), None);
    }
}

#[test]
fn stored_offsets_are_reset_after_a_restart() {
    reset_offsets(Disk::default, |rig, new| *rig = Rig::start(new, rig.store.image()));
}

#[test]
fn offsets_are_reset_while_running() {
    reset_offsets(|| Ram, Rig::go_online);
    reset_offsets(Disk::default, Rig::go_online);
}

#[test]
fn offsets_are_reset_for_a_topic_that_only_a_later_run_subscribes_to() {
    reset_offsets(Disk::default, |rig, new| {
        *rig = Rig::start(new, rig.store.image());
        rig.deliver("t", &numbered("a", 0..1));
        *rig = Rig::start(new, rig.store.image());
    });
}

#[test]
fn a_group_member_joins_the_group_of_the_new_cluster() {
    let options = OPTIONS.group_id("g");
    // Kafka 3.9 has only the classic protocol.
    for release in [Release::V4_4, Release::V3_9] {
        for restarts in [false, true] {
            println!("{release:?}, restarts: {restarts}");
            let (old, new) =
                (with_commands("old", 2, 5, release), with_commands("new", 3, 8, release));
            let mut rig = Rig::with_options(&old, Disk::default(), options);
            let mut commands = rig.kafka.subscribe("c", Start::Oldest).unwrap();
            assert_eq!(rig.consume(&mut commands, 10).len(), 10);
            rig.go_online(&new);
            if restarts {
                rig = Rig::with_options(&new, rig.store.image(), options);
                commands = rig.kafka.subscribe("c", Start::Oldest).unwrap();
            }
            assert_values(&sorted(rig.consume(&mut commands, 24)), &new.values("c", ""));
            assert_eq!(rig.status().cluster_changes, 1);
            rig.until(|rig| rig.kafka.try_leave());

            // The next member finds the committed offsets.
            new.produce("c", 0, &numbered("live", 0..1));
            let mut next = Rig::with_options(&new, Ram, options.seed(2));
            let mut commands = next.kafka.subscribe("c", Start::Oldest).unwrap();
            assert_values(&next.consume(&mut commands, 1), &numbered("live", 0..1));
        }
    }
}
