//! Stores with client data of format 1, built from `docs/spec/store-format.md`. They have no cluster id.

use super::rig::Rig;
use super::site::{KEY, Producer, Site};
use super::stores::cut_at_every_call;
use super::{OPTIONS, assert_values, java_partition, numbered};
use kafka_codec::record::Compression as Codec;
use kafka_edge::{Compression, Promise, Start, Status};
use test_support::disk::Disk;

const PRODUCER_ID: i64 = 12;

/// The number of records of the topic `t` that the store knows to be acknowledged.
const DONE: usize = 4;

/// The number of those records that the store's own cluster has.
const WRITTEN: usize = 12;

/// The number of those records in the store.
const STORED: usize = 16;

/// The number of the first record of `t`. Its slot has served another partition before.
const BASE: usize = 100;

/// A codec, as the log and the client's options name it.
type Codecs = (Codec, Compression);

const PLAIN: Codecs = (Codec::None, Compression::NONE);

const COMPRESSED: [Codecs; 4] = [
    (Codec::Gzip, Compression::GZIP),
    (Codec::Snappy, Compression::SNAPPY),
    (Codec::Lz4, Compression::LZ4),
    (Codec::Zstd, Compression::ZSTD),
];

/// Returns the value of a producer slot in epoch 0, or of a consumer offset.
pub(crate) fn value(topic: &str, index: i32, count: i32, numbers: [i64; 3]) -> Vec<u8> {
    let numbers = numbers.map(i64::to_le_bytes);
    [&index.to_le_bytes(), &count.to_le_bytes(), numbers.as_flattened(), &[0; 8], topic.as_bytes()]
        .concat()
}

pub(crate) fn entry(slot: u8, number: usize, value: &str) -> Vec<u8> {
    let field = |text: &str| [&[2 * text.len() as u8], text.as_bytes()].concat();
    [&[slot][..], &(number as u64).to_le_bytes(), &field(KEY), &field(value), &[0]].concat()
}

/// Returns a store with a half-delivered backlog for `t`, records for `u` that have no partition yet, and an offset for `c`.
fn format_1(is_full: bool) -> Disk {
    let mut disk = Disk::default();
    disk.values.extend([
        (0, PRODUCER_ID.to_le_bytes().to_vec()),
        (1, value("t", 0, 1, [BASE + DONE, BASE, DONE].map(|number| number as i64))),
        (2, value("u", !java_partition(KEY, i32::MAX), 0, [0, 0, -1])),
        (128, value("c", 0, 1, [2, 0, 0])),
    ]);
    for (number, value) in numbered("a", 0..STORED).iter().enumerate() {
        disk.entries.push(entry(1, BASE + number, value));
        disk.entries.extend(numbered("u", 0..3).get(number).map(|value| entry(2, number, value)));
    }
    // A push that was interrupted has been repeated.
    disk.entries.insert(10, disk.entries[10].clone());
    disk.synced = disk.entries.len();
    if is_full {
        disk.room = disk.synced;
    }
    disk
}

fn site() -> Site {
    Site::new("a", &[("t", 1), ("u", 3), ("c", 1)])
}

/// Writes batches of four records with the store's producer id, and a record of somebody else after each.
fn fill<'s>(site: &'s Site, codec: Codec, values: &[String]) -> Producer<'s> {
    let mut producer = site.producer(PRODUCER_ID);
    producer.compression = codec;
    for values in values.chunks(4) {
        producer.produce("t", 0, values);
        site.produce("t", 0, &numbered("other", 0..1));
    }
    producer
}

/// Runs until the store has drained or its power fails. Then restarts, and delivers new records.
fn migrate(site: &Site, disk: Disk, compression: Compression) -> Status {
    let options = OPTIONS.compression(compression);
    let mut rig = Rig::with_options(site, disk, options);
    rig.until(|rig| rig.store.power.get() == 0 || rig.is_flushed());
    rig.keep();
    let mut rig = Rig::with_options(site, rig.store.image(), options);
    let status = rig.deliver("t", &numbered("a", STORED..STORED + 2));
    assert_values(&site.partition("u", java_partition(KEY, 3)), &numbered("u", 0..3));
    assert_eq!((status.taken, status.refused), ((BASE + STORED + 5) as u64, 0));
    status
}

fn migrate_on_own_cluster(disk: Disk, (codec, compression): Codecs, expires: bool) {
    let (site, values) = (site(), numbered("a", 0..STORED + 2));
    fill(&site, codec, &values[..WRITTEN]);
    if expires {
        site.expire_producers();
    }
    let status = migrate(&site, disk, compression);
    assert_values(&site.values("t", "a"), &values);
    assert!(
        !site.producer_ids(&values[STORED]).contains(&PRODUCER_ID),
        "the producer id is not new"
    );
    assert_eq!((status.promise, status.uncertain), (Promise::Once, 0));
    site.check();
}

/// Migrates on a cluster where somebody else has written `count` records of the same size with the store's producer id.
fn migrate_on_other_cluster(disk: Disk, (codec, compression): Codecs, count: usize) {
    let (site, theirs) = (site(), numbered("b", 0..count + 4));
    let mut other = fill(&site, codec, &theirs[..count]);
    migrate(&site, disk, compression);
    assert_values(&site.values("t", "a"), &numbered("a", DONE..STORED + 2));
    assert!(
        !site.producer_ids("").contains(&PRODUCER_ID),
        "the device uses the other producer's id"
    );
    other.produce("t", 0, &theirs[count..]);
    assert_values(&site.values("t", "b"), &theirs);
    site.check();
}

#[test]
fn its_own_cluster_gets_no_duplicates() {
    cut_at_every_call(&format_1(false), |disk| migrate_on_own_cluster(disk, PLAIN, false));
    migrate_on_own_cluster(format_1(false), PLAIN, true);
}

#[test]
fn another_cluster_gets_the_whole_backlog() {
    cut_at_every_call(&format_1(false), |disk| migrate_on_other_cluster(disk, PLAIN, WRITTEN));
    for count in [0, DONE, STORED, 2 * STORED] {
        migrate_on_other_cluster(format_1(false), PLAIN, count);
    }
}

#[test]
fn a_full_store_migrates() {
    cut_at_every_call(&format_1(true), |disk| migrate_on_own_cluster(disk, PLAIN, false));
    migrate_on_other_cluster(format_1(true), PLAIN, WRITTEN);
}

#[test]
fn own_compressed_batches_are_recognized() {
    for codecs in COMPRESSED {
        println!("{codecs:?}");
        migrate_on_own_cluster(format_1(false), codecs, false);
        migrate_on_own_cluster(format_1(false), codecs, true);
    }
}

#[test]
fn compressed_batches_of_somebody_else_are_not_trusted() {
    for codecs in COMPRESSED {
        println!("{codecs:?}");
        migrate_on_other_cluster(format_1(false), codecs, WRITTEN);
    }
}

#[test]
fn a_log_that_cannot_be_read_gives_at_least_once() {
    let site = site();
    fill(&site, Codec::None, &numbered("a", 0..WRITTEN));
    site.cluster.set_readable("t", false);
    let status = Rig::start(&site, format_1(false)).flush();
    assert_values(&site.values("t", "a")[WRITTEN..], &numbered("a", DONE..STORED));
    assert_eq!(status.promise, Promise::AtLeastOnce);
    assert!(status.uncertain >= (WRITTEN - DONE) as u64, "{status:?}");
}

#[test]
fn consumer_offsets_are_kept() {
    cut_at_every_call(&format_1(false), |disk| {
        let site = site();
        fill(&site, Codec::None, &numbered("a", 0..WRITTEN));
        site.produce("c", 0, &numbered("c", 0..5));
        let mut rig = Rig::start(&site, disk);
        rig.until(|rig| rig.store.power.get() == 0 || rig.is_flushed());
        let mut rig = Rig::start(&site, rig.store.image());
        let mut commands = rig.kafka.subscribe("c", Start::Oldest).unwrap();
        assert_values(&rig.consume(&mut commands, 3), &numbered("c", 2..5));
    });
}

#[test]
fn a_full_store_that_has_lost_its_slots_says_so_and_takes_new_records() {
    let (site, mut disk) = (Site::new("a", &[("t", 1)]), format_1(true));
    disk.values.extend([(1, vec![0]), (2, vec![0])]);
    let mut rig = Rig::start(&site, disk);
    rig.deliver("t", &numbered("b", 0..3));
    assert_eq!(rig.causes, [kafka_edge::Cause::StateLost]);
}
