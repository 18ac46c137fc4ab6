//! Progress: the work that remains, and the time that it may take.

use crate::clock::{self, MINUTE, SECOND};
use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::oracle::{Oracle, Work, problems};
use crate::program::Outbox;
use crate::site::Site;
use crate::trace::short;
use crate::world::World;
use kafka_edge::Kafka;
use std::time::Duration;

/// The round trips of a new connection up to its first acknowledgement, with SCRAM and recovery.
const ROUND_TRIPS: u32 = 10;

/// The request timeout of a device, before a slow link adds to it.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

/// The time for which the client waits for a silent address, once that has happened often.
pub const MAX_CONNECT_TIMEOUT: Duration = Duration::from_secs(135);

/// The number of throttle times that may pass without progress, as when a quota lets a search download nothing.
const THROTTLES: u32 = 6;

/// More records than any world has. Further ones are no progress, since the same must be coming again and again.
const MAX_RECORDS: usize = 100_000;

/// The time by which the client has to complete its work, or at least the next record.
pub struct Deadline<'w> {
    world: &'w World,
    start: (Duration, Work),
    last_progress: (Duration, Work),
    patience: Duration,
    /// The time for which a rebalance has waited for the program.
    held_up: Duration,
}

impl<'w> Deadline<'w> {
    pub fn new(world: &'w World, work: Work) -> Self {
        let start = (clock::now(), work);
        let patience = patience(world) + THROTTLES * world.quotas.max_throttle();
        Self { world, start, last_progress: start, patience, held_up: Duration::ZERO }
    }

    /// Adds the time by which `count` timeouts have lengthened the next one, beyond what [`patience`] has for it.
    ///
    /// It doubles with each, up to 10 minutes (see `Options::request_timeout`).
    pub fn after_timeouts(self, count: u32) -> Self {
        let timeout = (REQUEST_TIMEOUT * (1 << count.min(6))).min(10 * MINUTE);
        Self { patience: self.patience + timeout.saturating_sub(3 * MINUTE), ..self }
    }

    /// Adds `time` in which a rebalance has waited for uncommitted records.
    ///
    /// That lasts up to `max_poll_interval` (docs/clients/consuming.md#consumer-groups).
    pub fn hold_up(&mut self, time: Duration) {
        self.held_up = (self.held_up + time).min(self.world.firmware.max_poll_interval);
    }

    /// Returns the deadline, given the work so far. Each completed record earns a visit to a broker.
    pub fn update(&mut self, work: Work) -> Duration {
        let done = work.since(self.start.1);
        if work.records > self.last_progress.1.records && done.records < MAX_RECORDS {
            self.last_progress = (clock::now(), work);
        }
        let earned = (visit(self.world) + self.world.firmware.linger)
            * done.records as u32
            * attempts(self.world)
            + self.world.link.transfer_time(4 * done.bytes)
            + self.world.quotas.produce_time(done);
        (self.start.0 + earned).min(self.last_progress.0) + self.patience + self.held_up
    }
}

/// Returns the time for connecting to a broker, and doing some work there.
pub fn visit(world: &World) -> Duration {
    let bytes = 2_000
        + 2 * world.metadata_size
        + world.firmware.secret.len()
        + world.firmware.max_foreign_value
        + world.sensor.as_ref().map_or(0, |setup| setup.max_transfer(world));
    let fetch_wait = if world.has(Feature::Consumer) { 10 * SECOND } else { Duration::ZERO };
    ROUND_TRIPS * world.link.round_trip + world.link.transfer_time(bytes) + SECOND + fetch_wait
}

/// Returns the longest time without any progress: that for recovering, and for two visits to each broker.
pub fn patience(world: &World) -> Duration {
    use Feature::*;
    let brokers = world.max_brokers as u32;
    let delays: [(&[Feature], Duration); 6] = [
        // A request times out, or a broker is still down.
        (
            &[
                Faults,
                Crashes,
                Doubts,
                Unreplicated,
                ReplacedLeaders,
                Outages,
                FullStore,
                Nat,
                SlowLink,
                Bandwidth,
            ],
            3 * MINUTE,
        ),
        // Every other attempt goes to the bootstrap list, which has up to five entries. Each takes a backoff, and maybe a timeout.
        (
            &[BrokersRetire, BrokersMove, ClusterReplaced, DeadBootstrap],
            10 * (10 * SECOND
                + if world.has(Blackhole) { MAX_CONNECT_TIMEOUT } else { Duration::ZERO }),
        ),
        // Only the age of metadata reveals new partitions.
        (&[TopicGrows, TopicShrinks], 5 * MINUTE),
        // The session of an earlier member expires.
        (&[Group], 2 * MINUTE),
        // The session of the second member expires, and the device joins again.
        (&[SecondMember], MINUTE),
        (&[Linger], world.firmware.linger),
    ];
    let recovery: Duration = delays
        .iter()
        .filter(|(causes, _)| world.features.any(causes))
        .map(|(_, delay)| *delay)
        .sum();
    // With a store, the client asks about each partition before its first batch.
    let partitions: usize = world.topics.iter().map(|topic| topic.max_partitions).sum();
    let checks = if world.has(Store) { 2 * partitions as u32 } else { 0 };
    MINUTE
        + recovery
        + (2 * brokers + 2) * visit(world) * attempts(world)
        + checks * world.link.round_trip
}

/// Returns the number of times that a batch may have to be sent until one of its records is complete.
///
/// docs/clients/delivery.md#refused-records: before Kafka 2.4, a missing key takes eight attempts, and then a bisection.
fn attempts(world: &World) -> u32 {
    if world.has(Feature::Kafka2_1) && world.has(Feature::MissingKeys) { 16 } else { 1 }
}

/// Work that is not done, as the kind and the detail of a failure.
pub type Remainder = Option<(String, String)>;

/// Returns a record without an obstacle that the client has not completed.
pub fn unwritten(
    world: &World,
    site: &Site<'_>,
    oracle: &Oracle<'_>,
    outbox: &Outbox<'_>,
    kafka: Kafka<'_>,
) -> Remainder {
    let mut topics = 0..world.topics.len();
    let name = |topic: usize| short(&world.topics[topic].name);
    if let Some(draft) = oracle.waiting().find(|draft| site.can_write(draft.topic)) {
        Some((
            "a record is not delivered".into(),
            format!("#{} to {}, {:?}", draft.id, name(draft.topic), draft.route),
        ))
    } else if let Some(topic) =
        topics.clone().find(|topic| site.can_write(*topic) && outbox.len(*topic) > 0)
    {
        Some(("send stays full".into(), name(topic)))
    } else {
        let is_late = topics.all(|topic| site.can_write(topic)) && kafka.status().waiting() > 0;
        is_late.then(|| ("completed records count as waiting".into(), String::new()))
    }
}

/// Checks that a store has taken all records after a long time offline, or is reported as full.
pub fn check_intake(
    world: &World,
    site: &Site<'_>,
    outbox: &Outbox<'_>,
    kafka: Kafka<'_>,
) -> Verdict {
    let status = kafka.status();
    let is_held_up = |topic| site.can_write(topic) && outbox.len(topic) > 0;
    if world.has(Feature::Store)
        && (status.stored < status.taken || (0..world.topics.len()).any(is_held_up))
    {
        ensure!(
            !world.has(Feature::DropOldest),
            "progress: the oldest records are not dropped",
            "{}",
            problems::describe(kafka)
        );
        ensure!(
            status.is_store_full,
            "progress: records are not stored",
            "{}",
            problems::describe(kafka)
        );
    }
    Ok(())
}

/// Returns the consumed topics and partitions without an obstacle.
pub fn readable<'a>(
    world: &'a World,
    site: &'a Site<'_>,
) -> impl Iterator<Item = (usize, usize)> + 'a {
    let topics = (0..world.topics.len())
        .filter(|topic| world.topics[*topic].is_consumed && site.can_read(*topic));
    topics.flat_map(|topic| (0..site.partitions(topic)).map(move |partition| (topic, partition)))
}

/// Returns a partition with a record that the program has to get.
pub fn unread(world: &World, site: &Site<'_>, oracle: &Oracle<'_>) -> Remainder {
    let readings = &oracle.readings;
    readable(world, site).find_map(|(topic, partition)| {
        if readings.awaits_seek(topic, partition) {
            let place = format!("{}/{partition}", short(&world.topics[topic].name));
            return Some(("a seek does not reach its target".into(), place));
        }
        let (unread, end) = (readings.unread(topic, partition), site.end_offset(topic, partition));
        let is_due = unread.max(readings.stale_offset(topic, partition)) < end
            && !readings.is_floating(topic, partition);
        is_due.then(|| {
            (
                "a partition is not read".into(),
                format!("{}/{partition} is at {unread} of {end}", short(&world.topics[topic].name)),
            )
        })
    })
}
