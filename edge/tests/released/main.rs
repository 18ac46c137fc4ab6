//! Stores written by earlier releases open whole. README.md has the commands.
//!
//! `images/COMMIT/MEDIUM/SCENARIO.bin` is a store in the format of `docs/spec/store-format.md`. The medium is `file`, or
//! `flash-WORD-PAGE` for six pages of flash with these write and erase sizes. `generator.rs` describes the scenarios.
//!
//! The `.json` file beside it is a snapshot of the cluster at that moment: the record batches in Base64, the group member and
//! the consumer's offsets. It also has the number of records that the device had stored. The tests rebuild the cluster from it
//! with plain requests, without the client.

mod device;
mod flash;
mod records;
mod restore;
mod snapshot;

use device::Device;
use flash::Flash;
use kafka_codec::record::RecordBatch;
use kafka_edge::{FileStore, Memory, Promise, Ram, RecordHeader, Store};
use kafka_sim::Cluster;
use records::{FIRST_RELEASE, PARTITIONS, PRODUCED, with_record};
use restore::{offsets, restore};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;
use test_support::seeds::is_thorough;

/// The partition of the key `garden`, by murmur2.
const KEYED_PARTITION: i32 = 1;

#[test]
fn records_stored_before_the_first_connection_are_delivered() {
    check_both("never-connected");
}

#[test]
fn half_delivered_records_arrive_once() {
    check_both("half-delivered");
}

#[test]
fn a_reused_slot_keeps_its_epoch_and_sequence() {
    check_both("reused-slot");
}

#[test]
fn flash_that_has_wrapped_around_is_read_in_order() {
    check_flash("wrapped");
}

#[test]
fn trimmed_and_compacted_files_keep_their_records() {
    check_file("trimmed");
    check_file("compacted");
}

#[test]
fn an_interrupted_write_loses_no_stored_record() {
    check_both("cut-header");
    check_both("cut-entry");
}

#[test]
fn an_interrupted_erase_loses_no_stored_record() {
    check_flash("cut-erase");
}

#[test]
fn a_store_that_a_release_has_migrated_keeps_its_records() {
    check_both("migrated");
}

#[test]
fn a_consumer_resumes_at_its_offsets() {
    check_both("offsets");
}

#[test]
fn the_old_group_member_is_replaced() {
    check_both("member");
    check_both("classic-member");
}

/// Shows that the test above passes only if the client uses the stored member id.
#[test]
fn without_the_store_the_old_member_keeps_its_partitions() {
    for (_, snapshot) in images("file", "member").chain(images("file", "classic-member")) {
        let (cluster, mut memory) = (restore(&snapshot, 0), Memory::new());
        (0..PARTITIONS).for_each(|partition| snapshot::append_commands(&cluster, partition, 1));
        let consumed = Device::start::<8>(&cluster, &mut memory, Ram, true).consume();
        assert!(consumed.iter().all(Vec::is_empty), "{consumed:?}");
    }
}

/// The circumstances in which a device starts with an image.
#[derive(Clone, Copy, Debug)]
enum Upgrade {
    /// The device connects at once.
    Immediate,
    /// The device restarts before it connects, so the second start reads whatever the first has migrated.
    Restarted,
    /// The broker has expired the producer id, so the client has to search the log for its batches.
    Late,
}

const UPGRADES: [Upgrade; 3] = [Upgrade::Immediate, Upgrade::Restarted, Upgrade::Late];

fn check_both(name: &str) {
    check_flash(name);
    check_file(name);
}

fn check_flash(name: &str) {
    check_geometry::<1, 512>(name, 0);
    check_geometry::<4, 1024>(name, 1);
    check_geometry::<32, 1024>(name, 2);
}

/// Checks the images with the upgrade at `index`, or in a thorough run with all upgrades.
fn check_geometry<const WORD: usize, const PAGE: usize>(name: &str, index: usize) {
    let upgrades = if is_thorough() { &UPGRADES } else { &UPGRADES[index..=index] };
    for (image, snapshot) in images(&format!("flash-{WORD}-{PAGE}"), name) {
        for &upgrade in upgrades {
            let flash = Flash::<WORD, PAGE>::new(image.clone());
            check(&snapshot, upgrade, || flash.open());
        }
    }
}

fn check_file(name: &str) {
    for (image, snapshot) in images("file", name) {
        for upgrade in UPGRADES {
            let directory = tempfile::tempdir().unwrap();
            let path = directory.path().join("store");
            fs::write(&path, &image).unwrap();
            check(&snapshot, upgrade, || FileStore::open(&path).unwrap());
        }
    }
}

/// Returns the image and the snapshot of a scenario from every release.
fn images(medium: &str, name: &str) -> impl Iterator<Item = (Vec<u8>, Value)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released/images");
    let mut sets: Vec<PathBuf> = root.read_dir().unwrap().map(|set| set.unwrap().path()).collect();
    let newest = root.join(&include_str!("../../../tools/released/commit")[..7]);
    assert!(sets.contains(&newest), "the last release has no images: run tools/released/stores");
    // The first release had nothing to migrate.
    sets.retain(|set| name != "migrated" || !set.ends_with(FIRST_RELEASE));
    sets.into_iter().map(move |set| {
        let path = set.join(medium).join(name);
        println!("{}", path.display());
        let read = |extension| fs::read(path.with_extension(extension)).unwrap();
        (read("bin"), serde_json::from_slice(&read("json")).unwrap())
    })
}

/// Runs a device on an image, and then again on what the first run has left in the store.
fn check<S: Store>(snapshot: &Value, upgrade: Upgrade, open: impl Fn() -> S) {
    println!("    {upgrade:?}");
    let cluster = restore(snapshot, if matches!(upgrade, Upgrade::Late) { 2 } else { 0 });
    let complaints = cluster.complaints();
    let (is_member, mut offsets) = (snapshot["member"].is_string(), offsets(snapshot));
    let mut count = snapshot["records"].as_u64().unwrap();
    match upgrade {
        Upgrade::Immediate => {}
        Upgrade::Restarted => {
            drop(Device::start::<8>(&cluster, &mut Memory::new(), open(), is_member))
        }
        // Brokers look for expired producer ids every 10 minutes.
        Upgrade::Late => cluster.advance(Duration::from_secs(11 * 60)),
    }
    for _ in 0..2 {
        let mut memory = Memory::new();
        let mut device = Device::start::<8>(&cluster, &mut memory, open(), is_member);
        assert_eq!(device.kafka.status().taken, count, "records found in the store");
        // New records queue up after the stored ones.
        device.send(count..count + 4);
        if let Some(offsets) = &mut offsets {
            (0..PARTITIONS).for_each(|partition| snapshot::append_commands(&cluster, partition, 2));
            assert_eq!(device.consume(), offsets.map(|next| vec![next, next + 1]));
            *offsets = offsets.map(|next| next + 2);
        }
        device.flush();
        // Enough to reuse flash pages that the release has written.
        device.send(count + 4..count + 100);
        device.flush();
        count += 100;

        assert_delivered(&cluster, count);
        let status = device.kafka.status();
        assert_eq!((status.delivered, status.refused), (count, 0));
        assert_eq!((status.promise, status.problem), (Promise::Once, None));
    }
    assert_eq!(cluster.complaints(), complaints);
}

/// Asserts that the cluster has the first `count` records and no others: once, in order, and in the right partitions.
fn assert_delivered(cluster: &Cluster, count: u64) {
    let mut missing = BTreeMap::new();
    for number in 0..count {
        with_record(number, |topic, record| {
            let partition = record.partition.or(record.key.map(|_| KEYED_PARTITION));
            missing.insert(
                describe(topic, record.key, record.value, record.headers),
                (number, partition),
            );
        });
    }
    for topic in PRODUCED {
        for partition in 0..PARTITIONS {
            let mut previous = None;
            for record in read_log(cluster, topic, partition) {
                let Some((number, wanted)) = missing.remove(&record) else {
                    panic!("duplicate or altered: {record}")
                };
                assert_eq!(partition, wanted.unwrap_or(partition), "wrong partition: {record}");
                assert!(previous.replace(number) < Some(number), "out of order: {record}");
            }
        }
    }
    assert!(missing.is_empty(), "lost: {:?}", missing.keys());
}

fn read_log(cluster: &Cluster, topic: &str, partition: i32) -> Vec<String> {
    let mut log = Vec::new();
    for batch in snapshot::batches(cluster, topic, partition) {
        for record in RecordBatch::decode(&batch).unwrap().records().unwrap() {
            let record = record.unwrap();
            let headers: Vec<_> = record.headers.iter().collect();
            log.push(describe(topic, record.key, record.value, &headers));
        }
    }
    log
}

fn describe(
    topic: &str,
    key: Option<&[u8]>,
    value: Option<&[u8]>,
    headers: &[RecordHeader<'_>],
) -> String {
    let [key, value] = [key, value].map(|bytes| bytes.map(String::from_utf8_lossy));
    format!("{topic} {key:?} {value:?} {headers:?}")
}
