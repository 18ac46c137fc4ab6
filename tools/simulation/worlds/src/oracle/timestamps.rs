//! Truth about the timestamps of a sensor's records.
//!
//! A time before 2020, or one that the broker refuses, becomes the time of sending, or failing that none. Any other time is kept,
//! unless its record has shared a batch with a refused one.

use crate::clock;
use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::oracle::ledger::Ledger;
use crate::world::World;
use crate::world::sensor::{Setup, WrongClock};
use kafka_sim::Record;
use std::collections::BTreeSet;

const START_OF_2020: i64 = 1_577_836_800_000;
const NO_TIMESTAMP: i64 = -1;

/// The default of `message.timestamp.after.max.ms` since Kafka 4.0.
const MAX_AHEAD_MS: i64 = 3_600_000;

pub struct Timestamps<'w> {
    world: &'w World,
    setup: &'w Setup,
    /// The values of the records whose batch a broker has refused for a timestamp.
    pub untimely: BTreeSet<Vec<u8>>,
    /// The first entry of the ledger that has been sent only while the clock was right, if it is right now.
    trusted_from: Option<usize>,
}

impl<'w> Timestamps<'w> {
    pub fn new(world: &'w World, setup: &'w Setup) -> Self {
        let trusted_from = setup.wrong_clock.is_none().then_some(0);
        Self { world, setup, untimely: BTreeSet::new(), trusted_from }
    }

    pub fn note_wrong_clock(&mut self) {
        self.trusted_from = None;
    }

    /// Notes that the clock is right and none of the first `entries` waits, so that the sensor has no reason to distrust the clock.
    pub fn note_fresh_start(&mut self, entries: usize) {
        self.trusted_from.get_or_insert(entries);
    }

    /// Checks a record that has appeared in a log. `now` is the Unix time in milliseconds.
    pub fn check(&self, ledger: &Ledger<'_>, record: &Record, now: i64) -> Verdict {
        let time = record.timestamp;
        ensure!(
            time == NO_TIMESTAMP || time >= START_OF_2020,
            "loss: a record has a time before 2020",
            "{time} at offset {}",
            record.offset
        );
        let Some(index) = ledger.index_of(record) else { return Ok(()) };
        let entry = &ledger.entries()[index];
        let (id, taken) =
            (entry.draft.id, now - (clock::now() - entry.taken_at).as_millis() as i64);
        if let Some(own) = entry.draft.timestamp {
            if own == time {
                return Ok(());
            }
            ensure!(
                !self.is_acceptable(own, taken, now) || self.untimely.contains(&record.value),
                "truth: a record has lost an acceptable time",
                "#{id} has {time}, not {own}"
            );
        }
        // Clocks count whole milliseconds.
        let is_attempt = |ahead: i64| (taken - 2..=now + 2).contains(&(time - ahead));
        let wrong_clock =
            self.setup.wrong_clock.filter(|_| self.trusted_from.is_none_or(|first| index < first));
        let is_right = match wrong_clock {
            None if self.world.has(Feature::NoClock) => time == NO_TIMESTAMP,
            None => is_attempt(0),
            Some(WrongClock::Ahead(by)) if self.accepts_future() => is_attempt(0) || is_attempt(by),
            Some(_) => is_attempt(0) || time == NO_TIMESTAMP,
        };
        ensure!(
            is_right,
            "truth: a record has a wrong time of sending",
            "#{id} has {time}, and has waited from {taken} to {now}"
        );
        Ok(())
    }

    /// Returns `true` if a broker accepts `time` at every moment from `taken` to `now`.
    fn is_acceptable(&self, time: i64, taken: i64, now: i64) -> bool {
        time >= START_OF_2020
            && (self.accepts_future() || time <= taken + MAX_AHEAD_MS)
            && self.setup.max_age_ms.is_none_or(|age| time >= now - age)
    }

    fn accepts_future(&self) -> bool {
        self.world.has(Feature::Kafka3_9)
    }
}
