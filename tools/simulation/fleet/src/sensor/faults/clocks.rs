//! Readings whose time is before 2020, or is refused by the broker, arrive with the time of sending, or else with none.

use super::{Trial, print_row, requests};
use crate::admin::topic::Topic;
use crate::cluster::{Cluster, unix_ms};
use crate::sensor::Program;
use kafka_codec::ApiKey;
use kafka_sensor::Status;

pub(super) const TRIALS: &[Trial] = &[
    ("clock-ahead", clock_ahead),
    ("readings-ahead", readings_ahead),
    ("readings-before-2020", readings_before_2020),
    ("readings-too-old", readings_too_old),
];

const HOUR_MS: i64 = 3_600_000;
const START_OF_2000: i64 = 946_684_800_000;
/// The number of readings in a backlog.
const BACKLOG: i64 = 24;
/// The number of Produce requests that a batch may take if the broker refuses its times.
const REQUESTS_PER_BATCH: usize = 6;

/// The timestamp with which a reading has arrived.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Stamp {
    Own,
    TimeOfSending,
    None,
    Other(i64),
}

/// By default, Kafka 4 refuses times that are more than an hour ahead. Here that includes the time of sending.
fn clock_ahead(cluster: &Cluster, name: &str) {
    deliver_backlog_ahead(cluster, name, 2 * HOUR_MS, Stamp::None);
}

/// The clock was corrected after the readings were stored.
fn readings_ahead(cluster: &Cluster, name: &str) {
    deliver_backlog_ahead(cluster, name, 0, Stamp::TimeOfSending);
}

fn deliver_backlog_ahead(cluster: &Cluster, name: &str, clock_error_ms: i64, expected: Stamp) {
    let backlog = |end: i64| Vec::from_iter((-BACKLOG..0).map(|seconds| end + 1_000 * seconds));
    let control = Topic::create(cluster, &format!("{name}-control"), 1, &[]);
    let (stamps, batches) = deliver(&control, 0, &backlog(unix_ms()));
    assert_eq!(stamps, [Stamp::Own; BACKLOG as usize]);

    let topic = Topic::create(cluster, name, 1, &[]);
    let (stamps, produces) = deliver(&topic, clock_error_ms, &backlog(unix_ms() + 2 * HOUR_MS));
    assert_eq!(stamps, [expected; BACKLOG as usize]);
    assert!(produces <= REQUESTS_PER_BATCH * batches, "{produces} requests for {batches} batches");
}

/// The broker would accept these times, and retention would then delete the readings.
fn readings_before_2020(cluster: &Cluster, name: &str) {
    let topic = Topic::create(cluster, name, 1, &[]);
    let (stamps, _) = deliver(&topic, 0, &[0, 5_000, unix_ms() - HOUR_MS, START_OF_2000 + 5_000]);
    let sent = Stamp::TimeOfSending;
    assert_eq!(stamps, [sent, sent, Stamp::Own, sent]);
}

/// The broker refuses the whole batch, but the readings whose times it accepts have to keep them.
fn readings_too_old(cluster: &Cluster, name: &str) {
    let limit = HOUR_MS.to_string();
    let topic = Topic::create(cluster, name, 1, &[("message.timestamp.before.max.ms", &limit)]);
    let times = [180, 120, 20, 10].map(|minutes| unix_ms() - minutes * 60_000);
    let (stamps, _) = deliver(&topic, 0, &times);
    assert_eq!(stamps, [Stamp::TimeOfSending, Stamp::TimeOfSending, Stamp::Own, Stamp::Own]);
}

/// Stores a reading for each of `times`, and checks that one wake delivers them once and in order.
///
/// Returns their timestamps in the log, and the number of Produce requests.
fn deliver(topic: &Topic<'_>, clock_error_ms: i64, times: &[i64]) -> (Vec<Stamp>, usize) {
    let program =
        Program { clock_error_ms, ..Program::new(topic.cluster.address(), &topic.name, 0) };
    let values = Vec::from_iter((0..times.len()).map(|number| number.to_string()));
    program.store_at(&Vec::from_iter(values.iter().cloned().zip(times.iter().copied())));
    let (start, wake, end) = (unix_ms(), program.wake(None, None), unix_ms());
    print_row(&topic.name, &wake);
    let Status { delivered, refused, uncertain, .. } = wake.status.expect("has power");
    assert_eq!((delivered as usize, refused, uncertain), (times.len(), 0, 0), "{:?}", wake.status);
    assert_eq!(topic.values(), values);

    let stamps =
        topic.records(0).into_iter().zip(times).map(|(record, own)| match record.timestamp {
            time if time == *own => Stamp::Own,
            time if (start..=end).contains(&time) => Stamp::TimeOfSending,
            -1 => Stamp::None,
            time => Stamp::Other(time),
        });
    (stamps.collect(), requests(&wake, ApiKey::PRODUCE))
}
