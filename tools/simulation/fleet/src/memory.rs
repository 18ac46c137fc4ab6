//! The heap and the disk space that brokers need to remember a producer in a partition.

use crate::admin::log::batch;
use crate::admin::topic::Topic;
use crate::admin::{Resource, configure};
use crate::cluster::{Broker, Cluster, wait_for};
use kafka_codec::record::BatchOptions;
use std::fs;

const PARTITIONS: i32 = 20;
const PER_PARTITION: i64 = 5_000;
const PRODUCERS: i64 = PARTITIONS as i64 * PER_PARTITION;

/// Needs a new cluster. Broker 1 leads all partitions, and any others follow.
pub(crate) fn run(cluster: &Cluster) {
    let topic = Topic::create(cluster, "memory", PARTITIONS, &[]);
    for partition in 0..PARTITIONS {
        while topic.leader(partition) != 1 {
            topic.move_leader(partition);
        }
    }
    let mut socket = topic.connect(1);
    let mut write_without_id = || {
        let batches =
            vec![batch(BatchOptions::default(), None, "no producer"); PARTITIONS as usize];
        topic.produce(&mut socket, 0, &batches);
    };
    // What the first writes allocate does not belong to producers.
    (0..100).for_each(|_| write_without_id());
    let heaps = || Vec::from_iter(cluster.brokers.iter().map(Broker::live_heap));
    let before = heaps();
    println!(
        "{PRODUCERS} producers in {PARTITIONS} partitions. Without them, the heaps have {before:?} bytes.\n"
    );
    println!("| Batches of each | Heap for each, on the leader and on followers |\n|---|---|");
    for sequence in 0..5 {
        topic.add_crowd(PER_PARTITION, sequence);
        if matches!(sequence, 0 | 4) {
            let growth = heaps().into_iter().zip(&before).map(|(now, before)| now - before);
            let sizes = growth.map(|bytes| format!("{} bytes", bytes / PRODUCERS));
            println!("| {} | {} |", sequence + 1, Vec::from_iter(sizes).join(", "));
        }
    }
    let known: usize = (0..PARTITIONS).map(|partition| topic.producers(partition).len()).sum();
    assert_eq!(known as i64, PRODUCERS, "the broker has forgotten producers");

    // A broker writes a snapshot when it begins a segment.
    configure(cluster, Resource::Topic(&topic.name), "segment.ms", "1");
    let bytes: u64 = wait_for("snapshots", || {
        write_without_id();
        (0..PARTITIONS).map(|partition| snapshot_len(&cluster.brokers[0], partition)).sum()
    });
    println!("\nA snapshot has {} bytes for each producer.", bytes / PRODUCERS as u64);
}

/// Returns the size of the largest snapshot of a partition, if it has any.
fn snapshot_len(broker: &Broker, partition: i32) -> Option<u64> {
    let files = fs::read_dir(broker.dir.join(format!("data/memory-{partition}"))).ok()?.flatten();
    let snapshots = files.filter(|file| file.path().extension() == Some("snapshot".as_ref()));
    snapshots.filter_map(|file| Some(file.metadata().ok()?.len())).filter(|len| *len > 0).max()
}
