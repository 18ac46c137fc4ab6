//! The delivery guarantee when the cluster, the permissions, the firmware or the contents of the store change.

mod rig;
mod site;
mod stores;

mod capacity;
mod causes;
mod clones;
mod crowded;
mod discarded;
mod firmware;
mod hints;
mod identity;
mod invalid;
mod keys;
mod lost;
mod migration;
mod mixed;
mod newer;
mod redpanda;
mod replaced;
mod services;
mod stopping;
mod unverified;

use kafka_edge::Options;
use std::ops::Range;

const OPTIONS: Options<'_> = Options::new("localhost:9092");

/// Returns values such as `a00007`, which sort in the order of their numbers.
fn numbered(prefix: &str, numbers: Range<usize>) -> Vec<String> {
    numbers.map(|number| format!("{prefix}{number:05}")).collect()
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).unwrap()
}

fn sorted(mut values: Vec<String>) -> Vec<String> {
    values.sort();
    values
}

/// Returns the partition that Java's producer chooses for a key.
fn java_partition(key: &str, partitions: i32) -> i32 {
    (murmur2::murmur2(key.as_bytes(), 0x9747_b28c) as i32 & i32::MAX) % partitions
}

/// Compares values, and shows their numbers and the first difference if they differ.
#[track_caller]
fn assert_values(found: &[String], expected: &[String]) {
    let at = found.iter().zip(expected).take_while(|(found, expected)| found == expected).count();
    assert!(
        found == expected,
        "{} values, expected {}; at index {at}: {:?}, expected {:?}",
        found.len(),
        expected.len(),
        found.get(at),
        expected.get(at)
    );
}
