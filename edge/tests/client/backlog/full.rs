//! A full store: its status, and dropping its oldest records.

use super::{Flash, OPTIONS, Rig, SECOND, cluster, log, reading};
use embassy_futures::poll_once;
use fastrand::Rng;
use kafka_edge::{
    ApiKey, FlashStore, Memory, Options, Outcome, Promise, Reason, Record, RefusalCause, Status,
    Store, Ticket,
};
use kafka_sim::{Cluster, Effect, Fault, Link};
use std::collections::BTreeMap;
use std::ops::Range;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Waker};
use test_support::chip::{self, Tear};
use test_support::device::Device;
use test_support::disk::Disk;
use test_support::seeds;
use test_support::woken::Woken;

pub(super) const DROPPING: Options<'_> = OPTIONS.drop_oldest(true);
const DROPPED: Outcome = Outcome::Refused(Reason::Invalid);

impl<S: Store> Rig<S> {
    /// Sends a record, and returns its ticket if it is stored without any help from the network.
    pub(super) fn store_now(&mut self, topic: &str, value: &str) -> Option<Ticket> {
        let ticket = self.kafka.try_send(topic, Record::new(value.as_bytes())).unwrap();
        self.keep();
        self.kafka.is_stored(ticket).then_some(ticket)
    }

    #[track_caller]
    pub(super) fn store_readings(&mut self, numbers: Range<usize>) -> Vec<Ticket> {
        numbers.map(|number| self.store_now("readings", &reading(number)).expect("room")).collect()
    }

    /// Lets the network have a step after this number of calls to a store that yields in each.
    fn interrupt_keep(&mut self, calls: usize) {
        {
            let mut keep = pin!(self.device.steps.keep(&mut self.store));
            _ = (0..calls).any(|_| poll_once(keep.as_mut()).is_ready());
        }
        self.device.step(SECOND / 10);
    }

    /// Sends readings until one is not stored, and returns the number of the others.
    fn fill_store(&mut self) -> usize {
        (0..).find(|number| self.store_now("readings", &reading(*number)).is_none()).unwrap()
    }
}

/// Returns a device that drops the oldest records, and whose memory takes all readings of its full store in one batch.
pub(super) fn with_full_store(cluster: &Cluster, flash: &Flash<4, 512>) -> Rig<impl Store + use<>> {
    Rig::start(cluster, flash.boot(), OPTIONS).offline().fill_store();
    let device = Device::new(cluster, Box::leak(Box::new(Memory::<32_768>::new())), DROPPING);
    Rig { cluster: cluster.clone(), kafka: device.kafka, device, store: flash.boot() }
}

fn readings(numbers: Range<usize>) -> Vec<String> {
    numbers.map(reading).collect()
}

#[test]
fn a_full_store_shows_in_the_status_also_after_a_restart() {
    // A second topic makes the store keep a reserve.
    for alarms in 0..2 {
        let (cluster, flash) = (cluster(1, 1), Flash::<4, 512>::blank(8));
        let mut rig = Rig::start(&cluster, flash.boot(), OPTIONS).offline();
        (0..alarms).for_each(|_| _ = rig.store_now("alarms", "fire"));
        assert!(!rig.kafka.status().is_store_full);
        let stored = rig.fill_store() + alarms;
        assert!(rig.kafka.status().is_store_full);

        let mut rig = Rig::start(&cluster, flash.boot(), OPTIONS);
        let text = format!("{stored} taken, 0 delivered; the store is full");
        assert_eq!(rig.kafka.status().to_string(), text);
        rig.flush();
        assert_eq!(rig.kafka.status().to_string(), format!("{stored} taken, {stored} delivered"));
        assert!(!Rig::start(&cluster, flash.boot(), OPTIONS).kafka.status().is_store_full);
    }
}

#[test]
fn the_newest_readings_survive_in_the_smallest_store() {
    let (cluster, flash) = (cluster(1, 1), Flash::<4, 512>::blank(4));
    let mut rig = Rig::start(&cluster, flash.boot(), DROPPING).offline();
    let tickets = rig.store_readings(0..500);
    let Status { dropped, refused, lost, discarded, is_store_full, .. } = rig.kafka.status();
    assert_eq!((refused, lost, discarded, is_store_full), (dropped, 0, 0, false));
    assert!((470..=490).contains(&dropped), "{dropped}");
    let text = format!("500 taken, 0 delivered, {dropped} refused ({dropped} dropped)");
    assert_eq!(Rig::start(&cluster, flash.fork().boot(), OPTIONS).kafka.status().to_string(), text);

    rig.go_online();
    rig.flush();
    assert_eq!(log(&cluster, "readings"), readings(dropped as usize..500));
    for (number, ticket) in (0..).zip(tickets) {
        let outcome = if number < dropped { DROPPED } else { Outcome::Delivered };
        assert_eq!(rig.kafka.try_outcome(ticket), Some(outcome));
    }
}

#[test]
fn readings_do_not_evict_an_older_alarm() {
    for pages in [4, 16] {
        let (cluster, flash) = (cluster(1, 1), Flash::<4, 512>::blank(pages));
        for wake in 0..20 {
            let mut rig = Rig::start(&cluster, flash.boot(), DROPPING).offline();
            if wake % 8 == 0 {
                rig.store_now("alarms", "fire").unwrap();
            }
            rig.store_readings(50 * wake..50 * (wake + 1));
        }
        let mut rig = Rig::start(&cluster, flash.boot(), DROPPING);
        rig.flush();
        assert_eq!(log(&cluster, "alarms"), ["fire"; 3]);
        assert_eq!(log(&cluster, "readings"), readings(rig.kafka.status().dropped as usize..1_000));
    }
}

#[test]
fn a_batch_in_doubt_outlasts_newer_records() {
    for (effect, restarts) in [
        (Effect::CutResponse(0), false),
        (Effect::CutResponse(0), true),
        (Effect::CutRequest, false),
        (Effect::CutRequest, true),
    ] {
        let (cluster, flash) = (cluster(1, 1), Flash::<4, 512>::blank(8));
        let mut rig = Rig::start(&cluster, flash.boot(), DROPPING);
        rig.store_readings(0..5);
        rig.interrupt_batch(effect);
        rig.store_readings(5..300);
        if restarts {
            rig = Rig::start(&cluster, flash.boot(), DROPPING);
        }
        rig.go_online();
        rig.flush();
        let Status { dropped, uncertain, promise, .. } = rig.kafka.status();
        let expected = [readings(0..5), readings(5 + dropped as usize..300)].concat();
        assert_eq!((log(&cluster, "readings"), uncertain, promise), (expected, 0, Promise::Once));
    }
}

#[test]
fn a_store_that_cannot_compact_gives_a_batch_in_doubt_up() {
    let cluster = cluster(1, 1);
    let mut rig = Rig::start(&cluster, Disk::default(), DROPPING);
    let tickets = rig.store_readings(0..5);
    rig.interrupt_batch(Effect::CutResponse(0));
    let later = rig.store_readings(5..300);
    rig.go_online();
    rig.flush();
    let Status { dropped, uncertain, promise, .. } = rig.kafka.status();
    let expected = [readings(0..5), readings(dropped as usize..300)].concat();
    assert_eq!(
        (log(&cluster, "readings"), uncertain, promise),
        (expected, 5, Promise::AtLeastOnce)
    );
    assert!(tickets.iter().all(|ticket| rig.kafka.try_outcome(*ticket) == Some(Outcome::Unknown)));
    assert_eq!(rig.kafka.try_outcome(later[0]), Some(DROPPED));
}

#[test]
fn send_does_not_wait_for_a_link_that_is_too_slow() {
    let (cluster, flash) = (cluster(3, 3), Flash::<4, 1024>::blank(16));
    cluster.set_link(Link::default().round_trip(2 * SECOND));
    let mut rig = Rig::start(&cluster, flash.boot(), DROPPING);
    for number in 0..3_000 {
        rig.store_readings(number..number + 1);
        rig.device.step(SECOND / 20);
        rig.keep();
    }
    let early = rig.kafka.status().delivered;
    rig.flush();
    let (status, log) = (rig.kafka.status(), log(&cluster, "readings"));
    assert!(early > 500 && status.dropped > 500, "{early}, {status}");
    assert!(log.is_sorted_by(|a, b| a < b) && log.last() == Some(&reading(2_999)));
    assert_eq!((status.delivered, status.promise), (log.len() as u64, Promise::Once));
}

#[test]
fn a_missing_topic_does_not_make_send_wait() {
    let (cluster, flash) = (cluster(1, 1), Flash::<4, 512>::blank(8));
    let mut rig = Rig::start(&cluster, flash.boot(), DROPPING);
    for number in 0..300 {
        rig.store_now("missing", &reading(number)).unwrap();
        let ticket = rig.store_now("readings", &reading(number)).unwrap();
        rig.until(|rig| rig.kafka.try_outcome(ticket).is_some());
    }
    assert_eq!(log(&cluster, "readings"), readings(0..300));
}

#[test]
fn a_full_store_is_not_searched_again_while_its_records_are_in_flight() {
    let (cluster, flash) = (cluster(1, 1), Flash::<4, 512>::blank(4));
    cluster.set_link(Link::default().round_trip(2 * SECOND));
    let mut rig = with_full_store(&cluster, &flash);
    rig.until(|rig| rig.kafka.status().in_flight > 0);
    assert_eq!(rig.store_now("readings", &reading(100)), None);

    // Each search wakes the task of a `Runner`, which then begins another round.
    flash.chip().bytes_read = 0;
    rig.keep();
    let bytes_read = flash.chip().bytes_read;
    assert!(bytes_read < 512, "{bytes_read}");
    rig.flush();
    assert_eq!(log(&cluster, "readings").last(), Some(&reading(100)));
}

#[test]
fn outcomes_stay_reported_while_other_records_are_dropped() {
    for writes in 0..100 {
        let (cluster, flash) = (cluster(1, 1), Flash::<4, 512>::blank(4));
        let mut rig = Rig::start(&cluster, flash.boot(), DROPPING);
        let delivered = rig.send("alarms", "fire");
        rig.flush();
        rig = rig.offline();
        let dropped = rig.store_readings(0..50)[0];
        flash.chip().fault = Some((chip::Fault::Cut(Tear::Partial), writes));
        while rig.store_now("readings", &reading(50)).is_some() {}
        let outcomes = [delivered, dropped].map(|ticket| rig.kafka.try_outcome(ticket));
        assert_eq!(outcomes, [Some(Outcome::Delivered), Some(DROPPED)], "{writes} writes");
    }
}

/// A store whose power can fail at any write.
trait Medium: Sized {
    type Store: Store;
    /// Restores the power, which fails again after this number of writes. `old` is the store of the last run.
    fn start(&self, old: Option<Self::Store>, writes: usize, random: &mut Rng) -> Self::Store;
    fn has_power(&self, store: &Self::Store) -> bool;
}

impl Medium for Flash<4, 512> {
    type Store = kafka_edge::FlashStore<Self, 256>;

    fn start(&self, _: Option<Self::Store>, writes: usize, random: &mut Rng) -> Self::Store {
        let tear = random.choice([Tear::Partial, Tear::Undefined, Tear::Unreadable]).unwrap();
        self.chip().fault = Some((chip::Fault::Cut(tear), writes));
        self.boot()
    }

    fn has_power(&self, _: &Self::Store) -> bool {
        self.chip().failing == 0
    }
}

/// A store with only the required methods, and room for this number of entries.
struct Minimal(usize);

impl Medium for Minimal {
    type Store = Disk;

    fn start(&self, old: Option<Disk>, writes: usize, random: &mut Rng) -> Disk {
        let mut disk = old.unwrap_or_default();
        disk.restart(random);
        disk.room = self.0;
        disk.power.set(writes.try_into().unwrap_or(u32::MAX));
        disk
    }

    fn has_power(&self, disk: &Disk) -> bool {
        disk.power.get() > 0
    }
}

/// What a device has reported over all its runs.
#[derive(Default)]
struct Reports {
    sent: usize,
    outcomes: BTreeMap<String, Outcome>,
    /// The highest numbers of stored, delivered and dropped records.
    counts: [u64; 3],
}

impl Reports {
    /// Runs a device until its power fails, or for a while.
    fn run<M: Medium>(
        &mut self,
        rig: &mut Rig<M::Store>,
        medium: &M,
        random: &mut Rng,
    ) -> Result<(), String> {
        let mut tickets = Vec::new();
        for _ in 0..random.usize(1..30) {
            match random.u8(..8) {
                0 => rig.device.reroute(None),
                1 => rig.go_online(),
                2 => {
                    let effect =
                        if random.bool() { Effect::CutResponse(0) } else { Effect::CutRequest };
                    rig.cluster.plan([Fault::at(ApiKey::PRODUCE, effect)]);
                }
                3..6 => (0..random.usize(..40)).for_each(|_| {
                    rig.device.step(SECOND / 10);
                    rig.keep();
                }),
                _ => {
                    for _ in 0..random.usize(..50) {
                        let topic = if random.u8(..30) == 0 { "alarms" } else { "readings" };
                        let (key, value) = ([random.u8(..)], reading(self.sent));
                        let ticket =
                            rig.kafka.try_send(topic, Record::keyed(&key, value.as_bytes()));
                        if random.u8(..4) == 0 {
                            rig.interrupt_keep(random.usize(..12));
                        }
                        rig.keep();
                        self.sent += 1;
                        let is_stored = ticket.is_ok_and(|ticket| rig.kafka.is_stored(ticket));
                        if !is_stored
                            && medium.has_power(&rig.store)
                            && rig.kafka.status().in_flight == 0
                        {
                            return Err(format!("no room: {ticket:?}, {:?}", rig.kafka.status()));
                        }
                        tickets.extend(ticket.ok().map(|ticket| (value, ticket)));
                    }
                }
            }
            rig.keep();
            for (value, ticket) in &tickets {
                self.outcomes.extend(
                    rig.kafka
                        .try_outcome(*ticket)
                        .map(|outcome| (value.clone(), outcome))
                        .filter(|(_, outcome)| *outcome != Outcome::Unknown),
                );
            }
            let status = rig.kafka.status();
            let counts = [status.stored, status.delivered, status.dropped];
            let has_power = medium.has_power(&rig.store);
            if has_power && (0..3).any(|index| counts[index] < self.counts[index]) {
                return Err(format!("counts have fallen from {:?}: {status:?}", self.counts));
            }
            self.counts = [0, 1, 2].map(|index| counts[index].max(self.counts[index]));
            if !has_power {
                break;
            }
        }
        Ok(())
    }

    /// Compares the reports with the logs, once no record waits.
    fn check(&self, cluster: &Cluster, status: &Status) -> Result<(), String> {
        let mut all = [log(cluster, "readings"), log(cluster, "alarms")].concat();
        let written = all.len() as u64;
        all.sort();
        all.dedup();
        for (value, outcome) in &self.outcomes {
            if all.binary_search(value).is_ok() != (*outcome == Outcome::Delivered) {
                return Err(format!("{value} was reported as {outcome:?}"));
            }
        }
        let mut logs =
            (0..cluster.partitions("readings")).map(|index| cluster.values("readings", index));
        let Status { taken, delivered, refused, dropped, uncertain, .. } = *status;
        let is_right = taken == delivered + dropped
            && refused == dropped
            && delivered <= all.len() as u64
            && written <= delivered + uncertain
            && (uncertain > 0 || logs.all(|log| log.is_sorted()));
        if is_right { Ok(()) } else { Err(format!("{written} in the logs: {status:?}")) }
    }
}

/// Lives through outages and power cuts, and returns the last status.
fn live<M: Medium>(medium: &M, random: &mut Rng) -> Result<Status, String> {
    let cluster = cluster(random.u16(1..=3), random.choice([1, 1, 3, 10]).unwrap());
    cluster.set_link(Link::default().round_trip(SECOND / random.choice([3, 100]).unwrap()));
    let (mut reports, mut old) = (Reports::default(), None);
    for _ in 0..10 {
        let store = medium.start(old, random.usize(..600), random);
        let mut rig = Rig::start(&cluster, store, DROPPING);
        reports.run(&mut rig, medium, random)?;
        old = Some(rig.store);
    }
    cluster.clear_faults();
    // A firmware without the option finds the same records.
    let mut rig = Rig::start(&cluster, medium.start(old, usize::MAX, random), OPTIONS);
    rig.flush();
    let status = rig.kafka.status();
    reports.check(&cluster, &status).map(|()| status)
}

fn live_seed(seed: u64) -> Result<Status, String> {
    let (random, _context) = (&mut Rng::with_seed(seed), chip::Context(format!("seed {seed}")));
    match seed % 4 {
        0 => live(&Minimal(random.usize(5..80)), random),
        _ => live(&Flash::<4, 512>::blank(random.usize(4..10)), random),
    }
}

#[test]
fn seeds_that_have_found_faults_pass() {
    // Loaded records left no memory for new ones; a shorter reservation exposed records to the floor.
    [140, 226].into_iter().for_each(|seed| _ = live_seed(seed).unwrap());
}

#[test]
fn reports_stay_true_if_the_power_fails_at_any_write() {
    let ends = seeds::live(live_seed);
    assert!(ends.iter().filter(|status| status.dropped > 0).count() > ends.len() / 2);
}

#[test]
fn new_records_reach_the_store_while_stalled_ones_fill_the_memory() {
    let (cluster, flash) = (cluster(1, 1), Flash::<4, 4_096>::blank(8));
    let store = FlashStore::<_, 1_024>::new(flash, 0..8 * 4_096);
    let mut rig = Rig::start(&cluster, store, OPTIONS).offline();
    let (value, woken) = ("x".repeat(650), Arc::new(Woken::default()));
    (0..10).for_each(|_| _ = rig.send("readings", &value));
    rig.go_online();
    rig.interrupt_batch(Effect::CutRequest);

    let (kafka, waker) = (rig.kafka, Waker::from(woken.clone()));
    kafka.try_send("readings", Record::new(value.as_bytes())).expect("one record always passes");
    let mut send = pin!(kafka.send("readings", Record::new(value.as_bytes())));
    let mut is_done = || send.as_mut().poll(&mut Context::from_waker(&waker)).is_ready();
    assert!(!is_done(), "the loaded records leave room");
    rig.until(|_| woken.take() && is_done());
}

#[test]
fn a_dropped_record_has_an_unknown_outcome_only_if_it_counts_as_uncertain() {
    // After one of these numbers of steps, the records have their sequence numbers, and have not left yet.
    for steps in 0..6 {
        let mut rig = Rig::start(&cluster(1, 1), Disk::default(), DROPPING);
        rig.send("readings", "first");
        rig.flush();
        let tickets = rig.store_readings(0..5);
        for _ in 0..steps {
            rig.device.step(SECOND / 100);
            rig.keep();
        }
        _ = (5..300).all(|number| rig.store_now("readings", &reading(number)).is_some());
        let is_unknown = |own: &&Ticket| rig.kafka.try_outcome(**own) == Some(Outcome::Unknown);
        let unknown = tickets.iter().filter(is_unknown).count() as u64;
        assert_eq!(rig.kafka.status().uncertain, unknown, "{steps} steps");
    }
}

#[test]
fn outcomes_stay_reported_while_an_older_batch_in_doubt_is_dropped() {
    let value = "x".repeat(220);
    let cases = (18..26).flat_map(|count| (0..40).map(move |at| (count, 2 * at)));
    for (in_doubt, writes) in cases.step_by(seeds::stride(7)) {
        let (cluster, flash) = (cluster(1, 1), Flash::<4, 512>::blank(4));
        let mut rig = Rig::start(&cluster, flash.boot(), DROPPING);
        rig.store_readings(0..in_doubt);
        rig.interrupt_batch(Effect::CutResponse(0));
        let dropped = rig.store_readings(in_doubt..60)[0];
        flash.chip().fault = Some((chip::Fault::Cut(Tear::Partial), writes));
        while rig.store_now("readings", &value).is_some() {}
        assert_eq!(rig.kafka.try_outcome(dropped), Some(DROPPED), "{in_doubt}, {writes} writes");
    }
}

#[test]
fn a_refusal_stays_reported_while_older_records_are_dropped() {
    for writes in 0..100 {
        let (cluster, flash) = (cluster(1, 2), Flash::<4, 512>::blank(4));
        let mut rig = Rig::start(&cluster, flash.boot(), DROPPING);
        // The topic has no such partition, so this record stays the oldest.
        _ = rig.kafka.try_send("readings", Record { partition: Some(7), ..Record::new(b"old") });
        let refused = rig.send_at("readings", "early", cluster.timestamp() + 86_400_000);
        rig.until(|rig| rig.kafka.try_outcome(refused).is_some());
        rig = rig.offline();
        flash.chip().fault = Some((chip::Fault::Cut(Tear::Partial), writes));
        while rig.store_now("readings", &reading(0)).is_some() {}
        assert_eq!(
            rig.kafka.refusal_cause(refused),
            Some(RefusalCause::Invalid),
            "{writes} writes"
        );
    }
}
