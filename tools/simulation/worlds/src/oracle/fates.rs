//! Truth about what `kafka-edge` reports of produced records: tickets, fates and counts.

use crate::failure::{Verdict, ensure, fail};
use crate::feature::Feature;
use crate::oracle::ledger::{Draft, Entry, Ledger};
use crate::trace::trace;
use crate::world::World;
use kafka_edge::{Fate, Kafka, Outcome, Promise, Reason, Status, Ticket};

/// The number of ranges of refused records that a device remembers.
const REFUSED_RANGES: u64 = 8;

pub struct Fates<'w> {
    world: &'w World,
    /// In the order of the ledger's entries.
    states: Vec<State>,
    /// The status at the last power cut.
    last_status: Option<Status>,
    has_reported_at_least_once: bool,
    /// `true` from a restart with a store until the first record is complete.
    is_waking: bool,
    /// The number of refused records in the last status.
    refused: u64,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum State {
    Waiting(Ticket),
    Ended(Ticket, Outcome),
    /// It is from before a power cut, so the store has it unless it is forgotten.
    Old,
}

impl<'w> Fates<'w> {
    pub fn new(world: &'w World) -> Self {
        Self {
            world,
            states: Vec::new(),
            last_status: None,
            has_reported_at_least_once: false,
            is_waking: false,
            refused: 0,
        }
    }

    pub fn note_promise(&mut self, ledger: &mut Ledger<'_>, promise: Promise) {
        if promise == Promise::AtLeastOnce {
            self.has_reported_at_least_once = true;
            ledger.allow_reordering();
        }
    }

    /// Returns the records that the client still has to deliver or refuse.
    pub fn waiting<'a>(&'a self, ledger: &'a Ledger<'_>) -> impl Iterator<Item = &'a Draft> {
        let is_waiting = |(entry, state): &(&Entry, &State)| match state {
            State::Waiting(_) => true,
            State::Old => !entry.is_forgotten && !entry.was_written && !entry.is_oversized,
            State::Ended(..) => false,
        };
        ledger.entries().iter().zip(&self.states).filter(is_waiting).map(|(entry, _)| &entry.draft)
    }

    /// Notes that the client has taken a record.
    pub fn take(&mut self, ledger: &mut Ledger<'_>, draft: Draft, ticket: Ticket) -> Verdict {
        let has_ticket = |state: &State| matches!(*state, State::Waiting(own) | State::Ended(own, _) if own == ticket);
        ensure!(
            !self.states.iter().any(has_ticket),
            "truth: two records have one ticket",
            "#{}: {ticket:?}",
            draft.id
        );
        ledger.take(draft, self.is_waking || self.world.has(Feature::NoClock));
        self.states.push(State::Waiting(ticket));
        Ok(())
    }

    pub fn check_fates(&mut self, ledger: &mut Ledger<'_>, kafka: Kafka<'_>) -> Verdict {
        let has_overflowed = may_have_overflowed(ledger);
        // A record from before a restart has no ticket, so only the count shows that it was refused.
        let refused = kafka.report().refused;
        let is_restored_oversized = |(entry, state): (&Entry, &State)| {
            *state == State::Old && !entry.is_forgotten && entry.is_oversized
        };
        if std::mem::replace(&mut self.refused, refused) < refused
            && ledger.entries().iter().zip(&self.states).any(is_restored_oversized)
        {
            ledger.note_refusal(0);
        }
        for (index, state) in self.states.iter_mut().enumerate() {
            let entry = &ledger.entries()[index];
            if let State::Waiting(ticket) = *state
                && let Some(outcome) = check_outcome(entry, *state, kafka, ticket, has_overflowed)?
            {
                trace!("fate", "#{} {outcome:?}", entry.draft.id);
                (*state, self.is_waking) = (State::Ended(ticket, outcome), false);
                if !entry.was_written {
                    ledger.note_refusal(entry.draft.value.len());
                }
            }
        }
        Ok(())
    }

    pub fn check_counts(&self, ledger: &Ledger<'_>, status: &Status) -> Verdict {
        let taken = ledger.count(|_| true);
        ensure!(
            status.taken == taken,
            "truth: wrong count of taken records",
            "{taken}, but {status}"
        );
        let delivered = self
            .states
            .iter()
            .filter(|state| matches!(state, State::Ended(_, Outcome::Delivered)))
            .count() as u64..=ledger.count(|entry| entry.was_written);
        ensure!(
            delivered.contains(&status.delivered),
            "truth: wrong count of delivered records",
            "{delivered:?}, but {status}"
        );
        let oversized = ledger.count(|entry| entry.is_oversized && !entry.was_written);
        ensure!(
            status.refused <= oversized,
            "truth: wrong count of refused records",
            "{oversized} are too large, but {status}"
        );
        let is_possible = status.stored <= taken
            && status.in_flight <= status.waiting()
            && status.lost + status.discarded + status.held == 0
            && (status.cluster_changes == 0 || self.world.has(Feature::ClusterReplaced))
            && (status.promise != Promise::Once || self.world.has(Feature::Store));
        ensure!(is_possible, "truth: impossible status", "{status:?}");
        Ok(())
    }

    /// Checks that each duplicate was reported.
    pub fn check_duplicates(&self, ledger: &Ledger<'_>, status: &Status) -> Verdict {
        let ids = ledger.duplicates();
        ensure!(
            ids.is_empty() || self.has_reported_at_least_once,
            "duplicates: the promise was never AtLeastOnce",
            "{ids:?}"
        );
        ledger.check_duplicates(status.uncertain)?;
        let is_orphan = |entry: &&Entry| entry.is_forgotten && entry.was_written;
        if let Some(entry) =
            ledger.entries().iter().find(is_orphan).filter(|_| self.world.has(Feature::Store))
        {
            fail!(
                "duplicates: a written record does not count as taken after a restart",
                "#{}",
                entry.draft.id
            );
        }
        Ok(())
    }

    /// Asks for all fates again, since the client may have forgotten some.
    pub fn check_old_fates(&self, ledger: &Ledger<'_>, kafka: Kafka<'_>) -> Verdict {
        let has_overflowed = may_have_overflowed(ledger);
        for (entry, state) in ledger.entries().iter().zip(&self.states) {
            if let State::Ended(ticket, _) = *state {
                let outcome = check_outcome(entry, *state, kafka, ticket, has_overflowed)?;
                ensure!(outcome.is_some(), "truth: a fate is withdrawn", "#{}", entry.draft.id);
            }
        }
        Ok(())
    }

    pub fn cut_power(&mut self, ledger: &mut Ledger<'_>, status: Status) {
        self.last_status = Some(status);
        self.states.fill(State::Old);
        if !self.world.has(Feature::Store) {
            ledger.keep(0);
        }
    }

    /// Checks what the store has kept over a power cut, and forgets the other records.
    pub fn resume(&mut self, ledger: &mut Ledger<'_>, status: &Status) -> Verdict {
        self.is_waking = true;
        if let Some(last) = &self.last_status {
            ensure!(
                status.taken >= last.stored,
                "loss: stored records are gone after a restart",
                "{} were stored, now {status}",
                last.stored
            );
            ensure!(
                status.delivered >= last.delivered,
                "truth: fewer are delivered after a restart",
                "{last}, now {status}"
            );
        }
        ledger.keep(status.taken as usize);
        Ok(())
    }
}

/// Returns `true` if the refused records can have been in more ranges than a device remembers.
fn may_have_overflowed(ledger: &Ledger<'_>) -> bool {
    ledger.count(|entry| entry.is_oversized) > REFUSED_RANGES
}

/// Returns the outcome that the client reports, if that is true.
fn check_outcome(
    entry: &Entry,
    state: State,
    kafka: Kafka<'_>,
    ticket: Ticket,
    has_overflowed: bool,
) -> Verdict<Option<Outcome>> {
    let Some(outcome) = kafka.try_outcome(ticket) else { return Ok(None) };
    let is_delivered = kafka.try_fate(ticket) == Some(Fate::Delivered);
    let kind = match outcome {
        _ if is_delivered != (outcome == Outcome::Delivered) => "truth: fate and outcome differ",
        Outcome::Delivered if entry.was_written => return Ok(Some(outcome)),
        Outcome::Delivered if entry.is_oversized => {
            "truth: an oversized record is called delivered"
        }
        Outcome::Delivered => "loss: a delivered record is not in the log",
        Outcome::Refused(_) if entry.was_written => "truth: a written record is called refused",
        Outcome::Refused(Reason::TooLarge) if entry.is_oversized => return Ok(Some(outcome)),
        Outcome::Refused(_) => "truth: a record is refused for a false reason",
        _ if !has_overflowed => "truth: an outcome is unknown without a reason",
        _ if entry.was_written || entry.is_oversized => return Ok(Some(outcome)),
        _ => "loss: a complete record is not in the log",
    };
    fail!(kind, "#{} is {outcome:?}, and was {state:?}", entry.draft.id)
}
