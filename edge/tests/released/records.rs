//! The records in the images. Existing images depend on these definitions, so they must not change.

use kafka_edge::{Record, RecordHeader};

/// The folder with the images of the first release.
pub(crate) const FIRST_RELEASE: &str = "7a18099";
/// The topics that the device produces to.
pub(crate) const PRODUCED: [&str; 3] = ["readings", "events", "doors"];
/// The topic that the device consumes.
pub(crate) const COMMANDS: &str = "commands";
/// The consumer group of the device.
pub(crate) const GROUP: &str = "heaters";
/// The number of partitions of each topic.
pub(crate) const PARTITIONS: i32 = 3;

/// Calls `with` with the topic and the content of the record `number`. No two records are equal.
pub(crate) fn with_record<T>(number: u64, with: impl FnOnce(&str, Record<'_>) -> T) -> T {
    let text = number.to_string();
    let (id, long) = (text.as_bytes(), text.repeat(70));
    let headers = &[
        RecordHeader { key: b"unit", value: Some(b"K") },
        RecordHeader { key: b"raw", value: None },
    ];
    let to = |partition| Record { partition: Some(partition), ..Record::new(id) };
    match (number, number % 4) {
        // Partition 0 gets no later records, so the client can reuse its slot.
        (0..3, _) => with("readings", to(0)),
        (25, _) => with("readings", Record { headers, ..to(2) }),
        (28, _) => with("readings", Record { key: Some(id), value: None, ..to(1) }),
        (29, _) => with("readings", Record { key: Some(id), value: Some(b""), ..to(2) }),
        // The length of this value takes two bytes.
        (32, _) => with("readings", Record { value: Some(long.as_bytes()), ..to(1) }),
        (_, 0) => with("readings", to(1)),
        (_, 1) => with("readings", to(2)),
        (_, 2) => with("events", Record::new(id)),
        _ => with("doors", Record::keyed(b"garden", id)),
    }
}
