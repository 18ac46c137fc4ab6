//! Stores with few keys or little room for the client's state.

use super::migration::{entry, value};
use super::rig::{RESPONSE_LOST, Rig};
use super::site::Site;
use super::stores::Tracked;
use super::{OPTIONS, assert_values, numbered, sorted};
use kafka_edge::{Cause, Promise, Record, Start, StoreFault};
use kafka_sim::{Release, Settings};
use test_support::chip::Flash;
use test_support::disk::Disk;

/// Returns a site with `topics`, which have `partitions` each, and the topic `c` with `consumed` partitions.
fn site_with(topics: &[String], partitions: i32, consumed: i32) -> Site {
    let topics = topics.iter().map(|name| (name.as_str(), partitions));
    Site::new("a", &Vec::from_iter(topics.chain([("c", consumed)])))
}

#[test]
fn a_store_with_512_keys_has_waiting_records_of_127_topics() {
    let topics = numbered("t", 0..127);
    let site = site_with(&topics, 1, 1);
    let start = |disk| Rig::unloaded::<65_536, 127, 0>(&site, disk, OPTIONS);
    let mut rig = start(Disk::with_room(200));
    rig.go_offline();
    topics.chunks(1).for_each(|topic| _ = rig.send(&topic[0], topic));
    assert_eq!(start(rig.store.image()).flush().delivered, 127);
    topics.chunks(1).for_each(|topic| assert_eq!(site.partition(&topic[0], 0), topic));
}

#[test]
fn a_store_of_format_1_migrates_with_all_keys_in_use() {
    let (topics, mut disk) = (numbered("t", 0..127), Disk::with_room(200));
    let site = site_with(&topics, 1, 128);
    for (topic, key) in topics.iter().zip(1..) {
        disk.values.insert(key.into(), value(topic, 0, 1, [0, 0, -1]));
        disk.entries.push(entry(key, 0, topic));
    }
    disk.synced = topics.len();
    disk.values.extend((0..128).map(|index| (128 + index, value("c", index.into(), 128, [0; 3]))));
    for values in numbered("c", 0..4).chunks(2) {
        site.produce("c", 127, values);
        let mut rig = Rig::unloaded::<65_536, 128, 128>(&site, disk, OPTIONS);
        assert_eq!(rig.flush().delivered, 127);
        assert_values(
            &rig.consume(&mut rig.kafka.subscribe("c", Start::Newest).unwrap(), 2),
            values,
        );
        disk = rig.store.image();
    }
    topics.chunks(1).for_each(|topic| assert_eq!(site.partition(&topic[0], 0), topic));
}

#[test]
fn a_backlog_is_not_read_once_for_each_topic() {
    let topics = numbered("t", 0..40);
    let site = site_with(&topics, 1, 1);
    let start = |store| Rig::unloaded::<65_536, 40, 0>(&site, store, OPTIONS);
    let mut rig = start(Tracked::new(200));
    rig.go_offline();
    topics.chunks(1).cycle().take(120).for_each(|topic| _ = rig.send(&topic[0], topic));
    let mut rig = start(rig.store.image());
    assert_eq!(rig.flush().delivered, 120);
    assert!(rig.store.calls.reads.get() < 8, "{:?}", rig.store.calls.reads);
}

/// Fills flash offline with records for all partitions of `topics`, and delivers them after a restart. Does so twice.
fn fill_and_drain<const PAGE: usize>(pages: usize, topics: &[String], partitions: i32) {
    let (site, flash) = (site_with(topics, partitions, 1), Flash::<4, PAGE>::blank(pages));
    let start = || Rig::unloaded::<65_536, 64, 0>(&site, flash.boot(), OPTIONS);
    let (values, mut stored) = (numbered("a", 0..10_000), 0);
    for _ in 0..2 {
        let (mut rig, before) = (start(), stored);
        rig.go_offline();
        loop {
            let partition = Some((stored / topics.len()) as i32 % partitions);
            let record = Record { partition, ..Record::new(values[stored].as_bytes()) };
            let ticket = rig.send_record(&topics[stored % topics.len()], record);
            rig.keep();
            if !rig.kafka.is_stored(ticket) {
                break;
            }
            stored += 1;
        }
        let no_room = Cause::Store(StoreFault::NoRoomForValues);
        assert!(stored > before && (rig.status().is_store_full || rig.causes == [no_room]));
        let status = start().flush();
        assert_eq!((status.promise, status.problem), (Promise::Once, None));
    }
    let found = topics.iter().flat_map(|topic| site.values(topic, "")).collect();
    assert_values(&sorted(found), &values[..stored]);
    site.check();
}

#[test]
fn partitions_take_turns_if_the_flash_has_no_room_for_all() {
    let topics = numbered("t", 0..1);
    fill_and_drain::<128>(4, &topics, 4);
    fill_and_drain::<256>(8, &topics, 64);
    fill_and_drain::<1_024>(4, &topics, 64);
}

#[test]
fn new_topics_leave_room_for_the_delivery_of_stored_records() {
    fill_and_drain::<512>(4, &numbered("t", 0..64), 1);
    fill_and_drain::<1_024>(5, &numbered(&"t".repeat(90), 0..64), 2);
}

#[test]
fn offsets_without_room_are_reported_and_do_not_stop_the_producer() {
    let (site, flash) = (site_with(&["t".into()], 1, 64), Flash::<4, 512>::blank(4));
    let mut rig = Rig::unloaded::<16_384, 8, 64>(&site, flash.boot(), OPTIONS);
    let _consumer = rig.kafka.subscribe("c", Start::Oldest).unwrap();
    rig.idle();
    let status = rig.deliver("t", &numbered("a", 0..100));
    assert_eq!((status.delivered, status.promise), (100, Promise::Once));
    assert_eq!(status.problem.unwrap().cause(), Cause::Store(StoreFault::NoRoomForValues));
}

#[test]
fn idle_partitions_make_room_for_offsets() {
    let (site, flash) = (site_with(&["t".into()], 30, 32), Flash::<4, 1_024>::blank(4));
    let mut rig = Rig::unloaded::<16_384, 32, 32>(&site, flash.boot(), OPTIONS);
    for partition in (0..30).map(Some) {
        rig.send_record("t", Record { partition, ..Record::new(b"a") });
    }
    rig.flush();
    let values = numbered("c", 0..1);
    site.produce("c", 31, &values);
    assert_values(&rig.consume(&mut rig.kafka.subscribe("c", Start::Oldest).unwrap(), 1), &values);
    assert_eq!(rig.status().problem, None);
}

#[test]
fn offsets_of_an_earlier_firmware_make_room() {
    let topics = [1, 2, 30, 3].map(|len| "f".repeat(len));
    let (site, flash) = (site_with(&topics, 8, 1), Flash::<4, 512>::blank(4));
    for topic in topics.chunks(1) {
        site.produce(&topic[0], 7, topic);
        let mut rig = Rig::unloaded::<16_384, 8, 64>(&site, flash.boot(), OPTIONS);
        assert_values(
            &rig.consume(&mut rig.kafka.subscribe(&topic[0], Start::Oldest).unwrap(), 1),
            topic,
        );
        assert_eq!(rig.deliver("c", topic).problem, None);
    }
}

/// Before Kafka 4.1, a recreated topic takes the next batch, at an offset before the one that the store has saved.
#[test]
fn flash_with_little_room_reports_a_batch_in_doubt_in_a_recreated_topic() {
    let flash = Flash::<4, 128>::blank(4);
    let settings = Settings { release: Release::V3_9, ..Settings::default() };
    let site = Site::with_settings("a", &[("t", 1)], settings);
    site.produce("t", 0, &numbered("old", 0..10));
    let mut rig = Rig::start(&site, flash.boot());
    rig.deliver("t", &numbered("a", 0..1));
    site.cluster.delete_topic("t");
    site.cluster.create_topic("t", 1);
    rig.send("t", &numbered("b", 0..1));
    rig.interrupt_batch(RESPONSE_LOST);
    assert_eq!(site.values("t", "b").len(), 1);

    site.produce("t", 0, &numbered("new", 0..20));
    site.expire_producers();
    let status = Rig::start(&site, flash.boot()).flush();
    assert_eq!(site.values("t", "b").len(), 2);
    assert_eq!((status.promise, status.uncertain), (Promise::AtLeastOnce, 1));
}
