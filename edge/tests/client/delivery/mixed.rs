//! The faults of the other modules at random, with power cuts. `SEEDS=7..8` repeats one seed.

use super::OPTIONS;
use super::rig::{REQUEST_LOST, RESPONSE_LOST, Rig};
use super::site::Site;
use super::stores::Tracked;
use fastrand::Rng;
use kafka_edge::{ApiKey, Cause, Promise, Record, SendError, Status, Ticket};
use kafka_sim::{Effect, Fault};
use std::collections::{BTreeMap, BTreeSet};
use std::panic::catch_unwind;
use std::time::Duration;
use test_support::seeds;

/// The topics. The first one is compacted.
const TOPICS: [&str; 3] = ["state", "readings", "alarms"];

const RUNS: usize = 6;

#[test]
fn each_stored_record_is_delivered_once_or_accounted_for() {
    let outcomes = seeds::live(|seed| {
        catch_unwind(|| World::new(seed).live())
            .map_err(|panic| panic.downcast_ref::<String>().cloned().unwrap_or_default())
    });
    if outcomes.len() >= 100 {
        assert!(outcomes.iter().any(|outcome| outcome.duplicates > 0), "no seed has duplicates");
        assert!(outcomes.iter().any(|outcome| outcome.missing > 0), "no seed loses records");
    }
}

struct Outcome {
    duplicates: usize,
    missing: usize,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Event {
    ReplaceCluster,
    ExpireProducers,
    AddPartition,
    DenyRead,
    Compact,
    LoseEntry,
    /// The store moves to another device, which sends the inherited records.
    ReplaceDevice,
}

struct World {
    random: Rng,
    /// The events that this seed can have.
    events: Vec<Event>,
    /// The clusters, the current one last. Each has the values that compaction has removed.
    sites: Vec<(Site, Vec<String>)>,
    device_id: u8,
    /// The number of records that the client has taken.
    taken: usize,
    /// The values that were reported as stored.
    stored: BTreeSet<String>,
    /// The values that were reported as delivered.
    delivered: BTreeSet<String>,
    /// The values whose entries were removed from the store.
    removed: BTreeSet<String>,
    /// The values that were sent in a run in which no broker refused a batch.
    in_doubt: BTreeSet<String>,
    has_reported_loss: bool,
}

impl World {
    fn new(seed: u64) -> Self {
        use Event::*;
        println!("seed {seed}");
        let mut random = Rng::with_seed(seed);
        let mut events = vec![
            ReplaceCluster,
            ExpireProducers,
            AddPartition,
            DenyRead,
            Compact,
            LoseEntry,
            ReplaceDevice,
        ];
        events.retain(|_| random.bool());
        let (stored, delivered, removed) = Default::default();
        Self {
            random,
            events,
            sites: Vec::new(),
            device_id: 0,
            taken: 0,
            stored,
            delivered,
            removed,
            in_doubt: BTreeSet::new(),
            has_reported_loss: false,
        }
    }

    fn live(mut self) -> Outcome {
        let mut store = Tracked::new(self.random.usize(20..100));
        let is_small = self.random.bool();
        println!("small memory: {is_small}, room for {} entries", store.disk.room);
        self.apply(Event::ReplaceCluster, &mut store);
        for _ in 1..RUNS {
            store.disk.power.set(self.random.u32(..150));
            self.run(&mut store, is_small, false);
            store.disk.restart(&mut self.random);
            self.site().cluster.advance(Duration::from_secs(1));
            if let Some(event) = self.random.choice(self.events.clone()) {
                self.apply(event, &mut store);
            }
        }
        store.disk.power.set(u32::MAX);
        let status = self.run(&mut store, is_small, true);
        self.check(&status)
    }

    fn site(&self) -> Site {
        self.sites.last().unwrap().0.clone()
    }

    fn apply(&mut self, event: Event, store: &mut Tracked) {
        let topic = self.random.choice(TOPICS).unwrap();
        println!("{event:?} ({topic})");
        match event {
            Event::ReplaceCluster => {
                let topics = TOPICS.map(|topic| (topic, self.random.i32(1..4)));
                let site = Site::new(&format!("cluster-{}", self.sites.len()), &topics);
                site.cluster.configure_topic(TOPICS[0], "cleanup.policy", "compact");
                if let Some(id) =
                    self.sites.last().and_then(|(old, _)| old.producer_ids("").pop_last())
                {
                    site.producer(id).produce(topic, 0, &super::numbered("other", 0..5));
                }
                self.sites.push((site, Vec::new()));
            }
            Event::ExpireProducers => self.site().expire_producers(),
            Event::AddPartition => self.site().cluster.add_partitions(topic, 1),
            Event::DenyRead => self.site().cluster.set_readable(topic, false),
            Event::Compact => {
                let (site, compacted) = self.sites.last_mut().unwrap();
                site.expire_producers();
                site.produce(TOPICS[0], 0, &super::numbered("other", 0..1));
                compacted.extend(site.values(TOPICS[0], "a"));
                site.cluster.compact(TOPICS[0]);
                for value in site.values(TOPICS[0], "a") {
                    compacted.swap_remove(compacted.iter().position(|own| *own == value).unwrap());
                }
            }
            Event::LoseEntry => {
                let waiting: Vec<_> = self.stored.difference(&self.delivered).cloned().collect();
                let value = self.random.choice(waiting).filter(|value| store.disk.lose(value));
                println!("removed {value:?}");
                // A batch that the broker has refused leaves its sequence numbers unused, and the loss shifts them.
                self.site().retain_attempts(&self.in_doubt);
                self.removed.extend(value);
            }
            Event::ReplaceDevice => self.device_id += 1,
        }
    }

    /// Runs the device until its power fails or, in the last run, until it has drained.
    fn run(&mut self, store: &mut Tracked, is_small: bool, is_last: bool) -> Status {
        let (site, id) = (self.site(), [self.device_id]);
        let start =
            if is_small { Rig::unloaded::<2_048, 3, 0> } else { Rig::unloaded::<4_096, 8, 0> };
        let mut rig = start(&site, store, OPTIONS.device_id(&id));
        if !is_last && self.random.u8(..4) == 0 {
            rig.go_offline();
        }
        let refused = Effect::Refuse(kafka_edge::ErrorCode::NotLeaderOrFollower);
        let effect =
            self.random.choice([REQUEST_LOST, RESPONSE_LOST, RESPONSE_LOST, refused]).unwrap();
        site.cluster
            .plan([Fault { skip: self.random.u32(..3), ..Fault::at(ApiKey::PRODUCE, effect) }]);

        let topics = [0; 2].map(|_| self.random.choice(TOPICS).unwrap());
        let (mut tickets, duplicates) = (BTreeMap::new(), self.duplicates());
        let (mut was_at_least_once, mut is_flushed, mut sent) = (false, false, Vec::new());
        for step in 0..if is_last { 5_000 } else { self.random.u32(..80) } {
            if step < 50 && self.random.u8(..3) == 0 {
                let topic = self.random.choice(topics).unwrap();
                tickets.extend(self.send(&rig, topic));
            }
            rig.keep();
            if rig.status().held > 0 {
                rig.kafka.send_inherited();
            }
            self.note_reports(&rig, &mut tickets);
            is_flushed = step >= 50 && rig.is_flushed();
            if is_flushed || rig.store.disk.power.get() == 0 {
                break;
            }
            sent.extend(self.poll(&mut rig));
            self.note_reports(&rig, &mut tickets);
            was_at_least_once |= rig.kafka.status().promise == Promise::AtLeastOnce;
            if step < 80
                && self.random.u8(..100) == 0
                && let Some(event) = self.random.choice(self.events.clone())
            {
                rig.go_offline();
                self.apply(event, rig.store);
                // Otherwise, the brokers take the recoveries of different batches for retries without a backoff.
                self.site().cluster.advance(Duration::from_millis(200));
                rig.go_online(&self.site());
            }
        }
        if !rig.causes.contains(&Cause::Refused(kafka_edge::ErrorCode::NotLeaderOrFollower)) {
            self.in_doubt.extend(sent);
        }
        let status = rig.status();
        println!("end of run: {status:?}");
        assert!(!is_last || (is_flushed && tickets.is_empty()), "stuck: {status:?}");
        let added = self.duplicates() - duplicates;
        assert!(added == 0 || was_at_least_once, "{added} duplicates without AtLeastOnce");
        assert!(added == 0 || status.uncertain > 0, "{added} duplicates are not counted");
        self.has_reported_loss |= rig.causes.contains(&Cause::RecordsLost);
        status
    }

    fn send(&mut self, rig: &Rig<&mut Tracked>, topic: &str) -> Option<(String, Ticket)> {
        let value = format!("a{:05}", self.taken);
        let key = self.random.choice([super::site::KEY, "pump", "fan", "door"]).unwrap();
        let record = Record {
            key: (topic == TOPICS[0] || self.random.bool()).then_some(key.as_bytes()),
            partition: (self.random.u8(..4) == 0).then_some(0),
            ..Record::new(value.as_bytes())
        };
        let ticket = match rig.kafka.try_send(topic, record) {
            Err(SendError::Full) => return None,
            result => result.unwrap(),
        };
        self.taken += 1;
        Some((value, ticket))
    }

    /// Lets the client use the network, and asserts that it sends nothing that it has reported as delivered. Returns what it sends.
    fn poll(&self, rig: &mut Rig<&mut Tracked>) -> Vec<String> {
        let site = self.site();
        let count = site.sent().len();
        rig.poll();
        for sent in &site.sent()[count..] {
            println!("{sent:?}");
            assert!(!self.delivered.contains(&sent.value), "{sent:?} was already delivered");
        }
        site.sent()[count..].iter().map(|sent| sent.value.clone()).collect()
    }

    /// Notes what the client reports about records, and removes the tickets of those that have an outcome.
    fn note_reports(&mut self, rig: &Rig<&mut Tracked>, tickets: &mut BTreeMap<String, Ticket>) {
        tickets.retain(|value, ticket| {
            if rig.kafka.is_stored(*ticket) && !self.stored.contains(value) {
                self.stored.insert(value.clone());
            }
            let outcome = rig.kafka.try_outcome(*ticket);
            if outcome == Some(kafka_edge::Outcome::Delivered) {
                self.delivered.insert(value.clone());
            }
            outcome.is_none()
        });
    }

    /// Returns the device's values that each cluster has ever appended.
    fn written(&self) -> impl Iterator<Item = Vec<String>> {
        self.sites.iter().map(|(site, compacted)| {
            TOPICS
                .iter()
                .flat_map(|topic| site.values(topic, "a"))
                .chain(compacted.clone())
                .collect()
        })
    }

    fn duplicates(&self) -> usize {
        self.written().map(|values| values.len() - BTreeSet::from_iter(&values).len()).sum()
    }

    /// Returns the number of values that a cluster has appended more than once.
    fn duplicated(&self) -> u64 {
        let mut repeated = BTreeSet::new();
        for values in self.written() {
            let mut seen = BTreeSet::new();
            repeated.extend(values.into_iter().filter(|value| !seen.insert(value.clone())));
        }
        repeated.len() as u64
    }

    fn check(&self, status: &Status) -> Outcome {
        let written: BTreeSet<_> = self.written().flatten().collect();
        assert_eq!(self.delivered.difference(&written).next(), None, "reported as delivered");
        let missing = &self.stored - &written;
        assert_eq!(missing.difference(&self.removed).next(), None, "stored, and never written");
        let is_counted = (missing.len()..=self.removed.len()).contains(&(status.lost as usize));
        assert!(is_counted, "{missing:?} of {:?} are missing: {status:?}", self.removed);
        assert!(missing.is_empty() || self.has_reported_loss, "no cause for {missing:?}");
        assert_eq!((status.refused, status.delivered), (status.lost, status.taken - status.lost));

        let duplicates = self.duplicates();
        assert!(self.duplicated() <= status.uncertain, "{status:?}");
        let hides_batches = [Event::DenyRead, Event::Compact, Event::ReplaceDevice];
        if !self.events.iter().any(|event| hides_batches.contains(event)) {
            assert_eq!(duplicates, 0, "duplicates that the log could have prevented");
            // On a later cluster, the records of two partitions can share one.
            for (topic, index) in
                TOPICS.iter().flat_map(|topic| (0..3).map(move |index| (topic, index)))
            {
                let values = self.sites[0].0.partition(topic, index);
                assert!(values.is_sorted(), "out of order in {topic}: {values:?}");
            }
        }
        self.sites.iter().for_each(|(site, _)| site.check());
        Outcome { duplicates, missing: missing.len() }
    }
}
