//! Cost: traffic and wake-ups stay in proportion to work and time, and the cluster has no complaints.

mod sensor;

use crate::clock;
use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::network::Usage;
use crate::oracle::Work;
use crate::oracle::progress::MAX_CONNECT_TIMEOUT;
use crate::trace::trace;
use crate::world::World;
use crate::world::firmware::MEMORIES;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_sim::{Cluster, Reason};
use std::time::Duration;

const RESOURCES: [&str; 4] = ["connection attempts", "requests", "bytes", "wake-ups"];

/// The mean time between retries that a lasting error allows, in seconds.
const RETRY_INTERVAL: f64 = 4.0;

/// The bytes that a device has for the addresses of brokers. Each takes 8 and its host name.
const ADDRESS_ROOM: usize = 524;

/// The longest backoff after a failed authentication with a password.
const AUTHENTICATION_BACKOFF: Duration = Duration::from_secs(120);

/// The conditions under which the client works.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Period {
    /// Faults happen, or their effects last.
    Faults,
    Outage,
    /// Only obstacles remain.
    Obstacle,
    Health,
    /// All is well, and there are no new records.
    Idleness,
}

/// The cost of one period, so that a cheap period does not pay for another one.
pub struct Meter<'w> {
    world: &'w World,
    period: Period,
    start: (Duration, Work),
    disturbances: usize,
    wakes: usize,
    /// In the order of [`RESOURCES`].
    used: [u64; 4],
}

impl<'w> Meter<'w> {
    pub fn new(world: &'w World, period: Period, work: Work) -> Self {
        Self { world, period, start: (clock::now(), work), disturbances: 1, wakes: 0, used: [0; 4] }
    }

    /// Notes an event after which the client may have to visit each broker and partition again.
    pub fn disturb(&mut self) {
        self.disturbances += 1;
    }

    pub fn charge(&mut self, usage: Usage, is_wake_up: bool) {
        let amounts = [usage.attempts, usage.requests, usage.bytes, is_wake_up.into()];
        self.used.iter_mut().zip(amounts).for_each(|(used, amount)| *used += amount);
    }

    pub fn check(&self, work: Work) -> Verdict {
        let (period, elapsed, work) =
            (self.period, clock::now() - self.start.0, work.since(self.start.1));
        let limits = match &self.world.sensor {
            Some(setup) => self.sensor_limits(setup, elapsed.as_secs_f64(), work),
            None => self.edge_limits(elapsed.as_secs_f64(), work),
        };
        trace!("oracle", "cost of {period:?}: {RESOURCES:?} {:?} of {limits:.0?}", self.used);
        ensure!(
            !self.world.has(Feature::TlsScheme) || self.used[2] == 0,
            "truth: plaintext is sent to an SSL address",
            "{} bytes",
            self.used[2]
        );
        for ((resource, used), limit) in RESOURCES.into_iter().zip(self.used).zip(limits) {
            ensure!(
                used as f64 <= limit,
                format!("cost: too many {resource} during {period:?}"),
                "{used} for {} records in {elapsed:.0?}, limit {limit:.0}",
                work.records
            );
        }
        Ok(())
    }

    fn retries(&self, seconds: f64) -> f64 {
        match self.period {
            Period::Faults | Period::Outage | Period::Obstacle => {
                10.0 * self.disturbances as f64 + seconds / RETRY_INTERVAL
            }
            Period::Health | Period::Idleness => seconds / 60.0,
        }
    }

    fn edge_limits(&self, seconds: f64, work: Work) -> [f64; 4] {
        let (world, firmware) = (self.world, &self.world.firmware);
        let consumed: usize = world
            .topics
            .iter()
            .filter(|topic| topic.is_consumed)
            .map(|topic| topic.max_partitions)
            .sum();
        if self.period == Period::Idleness && consumed == 0 {
            return [0.0, 0.0, 0.0, 10.0 + seconds / 60.0];
        }
        let [brokers, connections, topics, records, disturbances] = [
            world.max_brokers,
            firmware.connections,
            world.topics.len(),
            work.records,
            self.disturbances,
        ]
        .map(|count| count as f64);
        let retries = self.retries(seconds);
        // A consumer polls up to twice a second on each connection, and moves on after a second if it has too few.
        let polls = if consumed > 0 && self.period != Period::Outage {
            2.0 * seconds * connections
        } else {
            0.0
        };
        let moves = if brokers > connections {
            records + polls / 2.0
        } else if polls > 0.0 && brokers > 1.0 {
            // The brokers take turns on the other connections (docs/clients/reference.md#connections).
            seconds.min(self.longest_connection_pause().as_secs_f64()) * (connections - 1.0)
        } else {
            0.0
        };
        let attempts = disturbances * (2.0 + 2.0 * brokers) + retries * connections + moves;

        // Only the connections that were opened earn a handshake.
        let (opened, sent) = (self.used[0] as f64, self.used[1] as f64);
        let recovered = if world.has(Feature::Store) { world.partitions() } else { 0 };
        let lookups = disturbances * (10 + 3 * consumed + 2 * recovered) as f64;
        let exchanges = lookups
            + 4.0 * records
            + 2.0 * retries * topics
            + 2.0 * polls
            + self.inquiries(retries);
        let requests = 8.0 * opened + exchanges;

        let names: usize = world.topics.iter().map(|topic| topic.name.len()).sum();
        let handshakes = opened * (1_000 + firmware.secret.len()) as f64;
        let metadata = (opened + records + retries * topics + 5.0 * disturbances)
            * world.metadata_size as f64
            + opened * self.address_lookup_size();
        let envelopes = exchanges.min(sent) * (200 + 2 * names + 80 * consumed) as f64;
        let resent =
            disturbances * (MEMORIES[firmware.memory].0 + firmware.max_foreign_value) as f64;
        // docs/clients/delivery.md#a-batch-in-doubt: the leader lists the other producers, and a search passes their records.
        let searches = if world.has(Feature::Store) { opened.min(disturbances) } else { 0.0 };
        let recovery = searches * work.foreign_bytes as f64;
        let bytes = handshakes
            + metadata
            + envelopes
            + resent
            + recovery
            + 6.0 * work.bytes as f64
            + 200.0 * records;
        let wake_ups = 100.0 * disturbances + 4.0 * (opened + sent + records + retries + polls);
        [attempts, requests, bytes, wake_ups]
    }

    /// Returns the time for which a fault can keep one connection from all brokers.
    fn longest_connection_pause(&self) -> Duration {
        use Feature::*;
        let features = &self.world.features;
        if self.world.has(Blackhole) {
            // docs/clients/reference.md#slow-links: it waits for a silent address.
            MAX_CONNECT_TIMEOUT
        } else if features.any(&[Plain, Scram])
            && features.any(&[Faults, Crashes, BrokersMove, BrokersRetire])
        {
            // The rustdoc of `Login`: it has closed during the authentication.
            AUTHENTICATION_BACKOFF
        } else {
            Duration::ZERO
        }
    }

    /// Returns the further requests for `retries` of stored batches that are in doubt, and that their topic refuses.
    ///
    /// If the power or the link fails before a batch is acknowledged, the client asks the leader in one round trip before it resends
    /// the batch (docs/clients/delivery.md#a-batch-in-doubt). The batch stays in doubt until its acknowledgement is saved.
    fn inquiries(&self, retries: f64) -> f64 {
        use Feature::*;
        let world = self.world;
        let failures = [
            PowerCuts,
            TornFlash,
            Sleeps,
            Faults,
            Crashes,
            Outages,
            Nat,
            BrokersRetire,
            BrokersMove,
        ];
        let is_refused =
            world.has(UnwritableTopic) && matches!(self.period, Period::Faults | Period::Obstacle);
        // That round trip has four requests, and takes the place of a Metadata request.
        if world.has(Store) && world.features.any(&failures) && is_refused {
            3.0 * retries
        } else {
            0.0
        }
    }

    /// Returns the bytes that a connection may spend on looking up the address of the next broker.
    ///
    /// That takes a Metadata request only if the addresses do not fit (docs/clients/reference.md#capacities).
    fn address_lookup_size(&self) -> f64 {
        let hosts = self.world.brokers.iter().map(|broker| broker.host.len());
        let (brokers, host) = (self.world.max_brokers, hosts.max().unwrap_or(0));
        if brokers * (8 + host) > ADDRESS_ROOM { (60 + brokers * (20 + host)) as f64 } else { 0.0 }
    }
}

/// Checks that the cluster has no complaints for which the client is to blame.
pub fn check_complaints(world: &World, cluster: &Cluster) -> Verdict {
    for complaint in cluster.complaints() {
        let (kind, is_excused) = match &complaint.reason {
            // The cluster has destroyed the earlier batches.
            Reason::Gap { .. } => (
                "Gap".into(),
                world.features.any(&[Feature::TopicRecreated, Feature::UncleanElections]),
            ),
            // Each of up to five batches in doubt asks whether the broker has it.
            Reason::NoBackoff(_, ErrorCode::OutOfOrderSequenceNumber)
                if world.destroys_records() =>
            {
                continue;
            }
            // A sensor asks each broker twice for a leader that moves, and the response can have this error for another partition.
            Reason::NoBackoff(ApiKey::METADATA, ErrorCode::LeaderNotAvailable)
                if world.sensor.is_some() && world.partitions() > 1 =>
            {
                continue;
            }
            reason => (format!("{reason:?}"), false),
        };
        ensure!(is_excused, format!("cost: the cluster complains of {kind}"), "{complaint:?}");
    }
    Ok(())
}
