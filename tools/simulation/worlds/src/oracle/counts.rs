//! Truth about what `kafka-sensor` reports: each count is true, and has a reason.

use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::oracle::Work;
use crate::oracle::ledger::{Draft, Entry, Ledger};
use crate::oracle::witness::Evidence;
use crate::trace::trace;
use crate::world::World;
use crate::world::sensor::{GEOMETRIES, Setup};
use kafka_sensor::{Cause, Doubt, Status};

/// An upper bound for the bytes that a record takes in flash besides its value and padding.
const RECORD_OVERHEAD: usize = 24;

pub struct Counts<'w> {
    world: &'w World,
    setup: &'w Setup,
    /// The indexes of the ledger's entries whose `send` has failed or lost the power. They may not be stored.
    unconfirmed: Vec<usize>,
    /// The number of entries at the last event that can make a record uncertain, until a later record is delivered.
    excused_at: Option<usize>,
    /// The number of events after which the sensor may choose another partition.
    moves: usize,
    is_damaged: bool,
    /// The number of entries when the count of uncertain records last rose. No later record can be among them.
    uncertain_end: usize,
    last: Option<Status>,
    /// `true` if the power has failed during a wake since the last check, so that acknowledgements may not be saved.
    is_interrupted: bool,
    /// The number of records that have stopped waiting, and their size.
    work: Work,
}

impl<'w> Counts<'w> {
    pub fn new(world: &'w World, setup: &'w Setup) -> Self {
        let (unconfirmed, excused_at, moves, is_damaged, last, work) = Default::default();
        Self {
            world,
            setup,
            unconfirmed,
            excused_at,
            moves,
            is_damaged,
            uncertain_end: 0,
            last,
            is_interrupted: false,
            work,
        }
    }

    pub fn work(&self) -> Work {
        self.work
    }

    /// Notes a record that is stored, or that may be unless it `is_confirmed`.
    pub fn take(&mut self, ledger: &mut Ledger<'_>, draft: Draft, is_confirmed: bool) {
        if !is_confirmed {
            self.unconfirmed.push(ledger.entries().len());
        }
        // The sensor keeps its partition when the topic grows.
        ledger.take(draft, true);
    }

    /// Notes an event after which the sensor may be unable to find out if a batch is written.
    pub fn excuse(&mut self, ledger: &Ledger<'_>) {
        self.excused_at = Some(ledger.entries().len());
    }

    /// Notes an event after which the sensor may write to another log.
    pub fn allow_move(&mut self, ledger: &Ledger<'_>) {
        self.moves += 1;
        self.excuse(ledger);
    }

    pub fn note_interruption(&mut self) {
        self.is_interrupted = true;
    }

    pub fn note_damage(&mut self) {
        self.is_damaged = true;
    }

    /// Checks the counts against the logs, and against the counts before.
    pub fn check(
        &mut self,
        ledger: &mut Ledger<'_>,
        status: Status,
        evidence: Evidence,
    ) -> Verdict {
        if self.last != Some(status) {
            trace!("status", "{status:?}");
        }
        self.check_sums(ledger, &status)?;
        ledger.check_duplicates(status.uncertain.into())?;
        if let Some(last) = self.last.replace(status) {
            self.check_changes(ledger, &last, &status, evidence)?;
        }
        for entry in ledger.entries().iter().take(settled(&status)).skip(self.work.records) {
            self.work.add(entry.draft.value.len());
        }
        let mut later = ledger.entries().iter().skip(self.excused_at.unwrap_or(usize::MAX));
        if status.waiting == 0 && later.any(|entry| entry.was_written) {
            self.excused_at = None;
        }
        Ok(())
    }

    fn check_sums(&self, ledger: &Ledger<'_>, status: &Status) -> Verdict {
        let Status { waiting, delivered, uncertain, refused, dropped, lost, .. } = *status;
        let count = |is_counted: &dyn Fn(&Entry) -> bool| ledger.count(is_counted) as u32;
        let (taken, written) = (count(&|_| true), count(&|entry| entry.was_written));
        let absent = self.unconfirmed.iter().filter(|index| !ledger.entries()[**index].was_written);
        let stored_range = taken - absent.count() as u32..=taken;
        let refusable = count(&|entry| self.is_refusable(&entry.draft));
        let checks = [
            (stored(status) >= *stored_range.start(), "loss: a stored record is in no count"),
            (stored(status) <= taken, "truth: more records are counted than were sent"),
            (delivered <= written, "loss: a delivered record is not in the log"),
            (
                written <= waiting + delivered + uncertain,
                "truth: a written record is called refused, dropped or lost",
            ),
            (refused <= refusable, "truth: a record is refused without a reason"),
            (dropped == 0 || self.world.has(Feature::DropOldest), "loss: a record is dropped"),
            (lost == 0 || self.is_damaged, "loss: a record is lost without damage"),
            (ledger.routes() <= self.moves + 1, "order: the sensor changes its partition"),
            (uncertain <= taken, "truth: more records are uncertain than were sent"),
            (status.cause.is_some() || waiting == 0, "truth: records wait without a cause"),
            (
                waiting > 0 || matches!(status.cause, None | Some(Cause::Flash)),
                "truth: a cause outlasts the records",
            ),
            (status.refusal.is_some() == (refused > 0), "truth: a refusal has no cause"),
            (status.doubt.is_some() == (uncertain > 0), "truth: a doubt has no cause"),
        ];
        for (holds, kind) in checks {
            ensure!(
                holds,
                kind,
                "{stored_range:?} are stored and {written} written, but {status:?}"
            );
        }
        Ok(())
    }

    fn check_changes(
        &mut self,
        ledger: &mut Ledger<'_>,
        last: &Status,
        status: &Status,
        evidence: Evidence,
    ) -> Verdict {
        if status.uncertain > last.uncertain {
            self.uncertain_end = ledger.entries().len();
        }
        if status.dropped > last.dropped {
            self.check_full(ledger, last)?;
            self.excuse(ledger);
            // The sensor's counts lack the records whose `send` has failed without storing them.
            let end = settled(status) + self.unconfirmed.len();
            ledger.drop_in_doubt(settled(last)..end.min(self.uncertain_end));
        }
        // The sensor does not trust the end of the log on Redpanda, or with the APIs of a Kafka before 2.8.
        let is_old =
            self.world.features.any(&[Feature::EventHubs, Feature::Redpanda, Feature::Kafka2_1]);
        let is_evident = match status.doubt {
            // docs/clients/delivery.md#a-batch-in-doubt: a broker's quota lets the search download nothing.
            Some(Doubt::SearchLimit) => evidence.has_throttled_search,
            // A batch in doubt cannot be resent as it was if the broker refuses its producer id.
            Some(Doubt::OutOfSequence) if evidence.has_invalid_id && evidence.has_doubt => true,
            // The same section: a replaced leader seems to have lost records.
            Some(Doubt::LogGap | Doubt::OutOfSequence) => evidence.has_replaced_leader,
            // It can also still have the topic from before that was recreated.
            Some(Doubt::TargetChanged) => {
                evidence.has_replaced_leader && self.world.has(Feature::TopicRecreated)
            }
            _ => false,
        };
        let is_excused = self.excused_at.is_some()
            || is_evident
            || is_old && status.doubt == Some(Doubt::OldBroker)
            || self.is_damaged
            || self.world.features.any(&[Feature::WriteOnly, Feature::SmallSearch]);
        ensure!(
            status.uncertain <= last.uncertain || is_excused,
            format!("truth: the world gives no reason for the doubt {:?}", status.doubt),
            "{status:?}"
        );
        let is_unsaved =
            std::mem::take(&mut self.is_interrupted) || last.cause == Some(Cause::Flash);
        ensure!(
            is_unsaved || status.delivered >= last.delivered,
            "truth: fewer are delivered than before",
            "{last:?}, now {status:?}"
        );
        Ok(())
    }

    /// Checks that the waiting records take a good part of the flash, when the sensor has no room for another.
    pub fn check_full(&self, ledger: &Ledger<'_>, status: &Status) -> Verdict {
        let (word, page) = GEOMETRIES[self.setup.geometry];
        let count = status.waiting as usize + self.unconfirmed.len() + 1;
        let values = ledger.entries().iter().rev().take(count).map(|entry| entry.draft.value.len());
        let used: usize = values.map(|len| len + RECORD_OVERHEAD + 2 * word).sum();
        // A torn or failed write can waste the rest of its page.
        let wastes = self.world.features.any(&[
            Feature::TornFlash,
            Feature::FlashGlitches,
            Feature::FalseErrors,
            Feature::Damage,
        ]);
        let reserve = (5 * page).max(2_048) + 2 * self.world.firmware.max_value;
        ensure!(
            status.waiting > 0 && (wastes || 3 * used + reserve >= self.setup.flash_size()),
            "truth: the flash is called full",
            "{used} bytes wait: {status:?}"
        );
        Ok(())
    }

    fn is_refusable(&self, draft: &Draft) -> bool {
        // An update can take a record to the first topic, which is the only one with a limit.
        let limit = self.world.topics[0].max_message_bytes;
        limit.is_some_and(|limit| draft.value.len() > limit)
    }
}

/// Returns the number of records that have stopped waiting.
fn settled(status: &Status) -> usize {
    (stored(status) - status.waiting) as usize
}

fn stored(status: &Status) -> u32 {
    status.waiting + status.delivered + status.refused + status.dropped + status.lost
}
