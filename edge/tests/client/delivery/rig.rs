//! One run of a device, from its start until its power is cut.

use super::site::{KEY, Site};
use super::{OPTIONS, text};
use embassy_futures::block_on;
use kafka_edge::{
    ApiKey, Cause, Consumer, Kafka, Memory, Options, Record, SendError, Status, Store, Ticket,
};
use kafka_sim::{Effect, Fault};
use std::time::Duration;
use test_support::device::Device;
use test_support::items::{Item, Items};

/// The simulated time after which a device counts as stuck.
const PATIENCE: Duration = Duration::from_secs(300);

/// A Produce request is written, but not acknowledged.
pub(crate) const RESPONSE_LOST: Effect = Effect::CutResponse(0);

/// A Produce request is neither written nor acknowledged.
pub(crate) const REQUEST_LOST: Effect = Effect::CutRequest;

/// A running device with its store. It has no clock, so its records have no timestamps.
pub(crate) struct Rig<S> {
    pub(crate) kafka: Kafka<'static>,
    pub(crate) store: S,
    pub(crate) device: Device<'static>,
    /// The causes of the problems that the client has reported.
    pub(crate) causes: Vec<Cause>,
    site: Site,
}

impl<S: Store> Rig<S> {
    /// Starts a device with the default options and memory, and loads its store.
    pub(crate) fn start(site: &Site, store: S) -> Self {
        Self::with_options(site, store, OPTIONS)
    }

    pub(crate) fn with_options(site: &Site, store: S, options: Options<'_>) -> Self {
        let mut rig = Self::unloaded::<4_096, 8, 8>(site, store, options);
        rig.keep();
        rig
    }

    /// Starts a device without loading its store yet.
    pub(crate) fn unloaded<const N: usize, const PARTITIONS: usize, const FOLLOWED: usize>(
        site: &Site,
        store: S,
        options: Options<'_>,
    ) -> Self {
        let memory = Box::leak(Box::new(Memory::<N, PARTITIONS, FOLLOWED>::new()));
        let mut device = Device::new(&site.cluster, memory, options);
        device.traffic.frames = Some(Vec::new());
        Self { kafka: device.kafka, store, device, causes: Vec::new(), site: site.clone() }
    }

    pub(crate) fn status(&self) -> Status {
        self.kafka.status()
    }

    pub(crate) fn go_offline(&mut self) {
        self.device.reroute(None);
    }

    pub(crate) fn go_online(&mut self, site: &Site) {
        self.device.reroute(Some(&site.cluster));
        self.site = site.clone();
    }

    /// Lets the client use its store.
    pub(crate) fn keep(&mut self) {
        block_on(self.device.steps.keep(&mut self.store));
        self.note_causes();
    }

    /// Lets the client use the network.
    pub(crate) fn poll(&mut self) {
        self.device.step(Duration::from_millis(200));
        let frames = self.device.traffic.frames.as_mut().unwrap();
        frames.drain(..).for_each(|frame| self.site.observe(&frame));
        self.note_causes();
    }

    fn note_causes(&mut self) {
        for problem in self.kafka.problems() {
            if !self.causes.contains(&problem.cause()) {
                self.causes.push(problem.cause());
            }
        }
    }

    /// Runs until `is_done`, and stops right then: the store gets no further call.
    #[track_caller]
    pub(crate) fn until(&mut self, mut is_done: impl FnMut(&Self) -> bool) {
        let end = self.site.cluster.now() + PATIENCE;
        for step in [Self::keep, Self::poll].iter().cycle().take(1_000_000) {
            if is_done(self) {
                return;
            } else if self.site.cluster.now() > end {
                break;
            }
            step(self);
        }
        panic!("stuck: {:?}, after {:?}", self.status(), self.causes);
    }

    /// Runs for a few seconds.
    pub(crate) fn idle(&mut self) {
        let end = self.site.cluster.now() + Duration::from_secs(5);
        self.until(|rig| rig.site.cluster.now() >= end);
    }

    /// Runs until `flush` returns.
    #[track_caller]
    pub(crate) fn flush(&mut self) -> Status {
        self.until(Self::is_flushed);
        self.status()
    }

    pub(crate) fn is_flushed(&self) -> bool {
        embassy_futures::poll_once(self.kafka.flush()).is_ready()
    }

    /// Sends a record, and runs while there is no room for it.
    #[track_caller]
    pub(crate) fn send_record(&mut self, topic: &str, record: Record<'_>) -> Ticket {
        let mut result = Err(SendError::Full);
        self.until(|rig| {
            result = rig.kafka.try_send(topic, record);
            result != Err(SendError::Full)
        });
        result.unwrap()
    }

    /// Sends records with the key [`KEY`], and waits until they are in the store, if there is one.
    #[track_caller]
    pub(crate) fn send(&mut self, topic: &str, values: &[String]) -> Vec<Ticket> {
        let mut tickets = Vec::new();
        for value in values {
            tickets.push(self.send_record(topic, Record::keyed(KEY.as_bytes(), value.as_bytes())));
        }
        self.until(|rig| !S::LASTS || tickets.iter().all(|ticket| rig.kafka.is_stored(*ticket)));
        tickets
    }

    /// Sends records, and runs until `flush` returns.
    #[track_caller]
    pub(crate) fn deliver(&mut self, topic: &str, values: &[String]) -> Status {
        self.send(topic, values);
        self.flush()
    }

    /// Runs until the next Produce request has met a fault, and goes offline.
    #[track_caller]
    pub(crate) fn interrupt_batch(&mut self, effect: Effect) {
        self.site.cluster.plan([Fault::at(ApiKey::PRODUCE, effect)]);
        self.until(|rig| rig.site.cluster.faults().iter().all(|fault| fault.count == 0));
        self.go_offline();
    }

    /// Consumes at least `count` records and all that follow within seconds, and commits their offsets.
    #[track_caller]
    pub(crate) fn consume(&mut self, consumer: &mut Consumer<'_>, count: usize) -> Vec<String> {
        let (mut values, mut end) = (Vec::new(), None);
        self.until(|rig| {
            while let Some(item) = consumer.try_item() {
                if let Item::Record(record) = item {
                    values.push(text(&record.value));
                }
            }
            let now = rig.site.cluster.now();
            values.len() >= count && now > *end.get_or_insert(now + Duration::from_secs(10))
        });
        self.until(|_| consumer.poll_commit());
        values
    }
}
