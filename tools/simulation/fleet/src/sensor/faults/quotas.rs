//! A fetch quota delays the search for a batch in doubt or ends it, but does not hold up the readings for long.
//!
//! A broker averages a client's rate over about ten seconds. If a Fetch response would exceed the quota, the broker sends
//! one with a throttle time and without partitions in its place, and does not count the bytes that it has withheld.

use super::{Trial, print_row};
use crate::admin::quota::limit_fetches;
use crate::admin::topic::Topic;
use crate::cluster::Cluster;
use crate::device::link::Cut;
use crate::sensor::Program;
use kafka_sensor::{Cause, Doubt, Status};
use std::time::Duration;

// The trials that download something are last, since their bytes would count against the smallest quotas.
pub(super) const TRIALS: &[Trial] = &[
    ("quota-short-throttle", short_throttle),
    ("quota-long-throttle", long_throttle),
    ("quota-with-progress", with_progress),
    ("quota-barely-exceeded", barely_exceeded),
];

const CLIENT_ID: &str = "kafka-sensor";
const MAX_WAKES: usize = 5;
const MAX_CONNECTIONS_PER_WAKE: usize = 2;
/// The value of other producers' records. With it, a batch has about 220 bytes.
const FILLER: &str = concat!(
    "..................................................",
    "..................................................",
    "..................................................",
);

/// No response fits the quota, and the throttle time is a few seconds.
fn short_throttle(cluster: &Cluster, name: &str) {
    let status = settle(cluster, name, Plan { quota: 10, others: 0, wake_seconds: 20 });
    assert_eq!((status.uncertain, status.doubt), (1, Some(Doubt::SearchLimit)));
}

/// The throttle time is minutes, so each wake ends during the pause, and the restart forgets it.
fn long_throttle(cluster: &Cluster, name: &str) {
    let status = settle(cluster, name, Plan { quota: 1, others: 0, wake_seconds: 5 });
    assert_eq!((status.uncertain, status.doubt), (1, Some(Doubt::SearchLimit)));
}

/// The search needs two responses. The second only fits the quota once the first has left the broker's average.
fn with_progress(cluster: &Cluster, name: &str) {
    let status = settle(cluster, name, Plan { quota: 2_048, others: 140, wake_seconds: 60 });
    assert_eq!((status.uncertain, status.doubt), (0, None));
}

/// The throttle time is below a second, although the second response has to wait as long as in [`with_progress`].
fn barely_exceeded(cluster: &Cluster, name: &str) {
    let status = settle(cluster, name, Plan { quota: 2_900, others: 140, wake_seconds: 60 });
    assert_eq!((status.uncertain, status.doubt), (0, None));
}

struct Plan {
    /// The bytes that the sensor may fetch in a second.
    quota: u32,
    /// The number of other producers' batches that the search has to pass.
    others: usize,
    wake_seconds: u64,
}

/// Leaves a batch in doubt, and wakes the device under a quota until it has delivered that and a later reading.
fn settle(cluster: &Cluster, name: &str, plan: Plan) -> Status {
    let topic = Topic::create(cluster, name, 1, &[]);
    let mut program = Program::new(cluster.address(), name, 0);
    program.deliver("1");
    (0..plan.others).for_each(|_| topic.append("", FILLER));
    assert_eq!(program.wake(Some("2"), Some(Cut::BeforeSave)).flushed, None);
    limit_fetches(cluster, CLIENT_ID, plan.quota);

    program.timeout = Duration::from_secs(plan.wake_seconds);
    let mut wakes = Vec::new();
    for number in 0..MAX_WAKES {
        let wake = program.wake((number == 0).then_some("3"), None);
        print_row(name, &wake);
        let is_done = wake.flushed == Some(Ok(()));
        wakes.push(wake);
        if is_done {
            break;
        }
    }
    for wake in &wakes {
        assert!(matches!(wake.flushed, Some(Ok(()) | Err(Cause::Throttled))), "{:?}", wake.flushed);
        assert!(wake.cost.connections <= MAX_CONNECTIONS_PER_WAKE, "{:?}", wake.cost);
    }
    assert!(wakes.iter().any(|wake| !wake.sleeps.is_empty()), "the sensor has never paused");
    let status = wakes.last().and_then(|wake| wake.status).expect("has power");
    assert_eq!((status.waiting, status.delivered), (0, 3), "{status:?}");
    // The broker still remembers the producer, so it drops the copy of a batch that is resent.
    assert_eq!(
        Vec::from_iter(topic.values().iter().filter(|value| *value != FILLER)),
        ["1", "2", "3"]
    );
    status
}
