//! Truth about produced records: tickets, fates, counts, loss, duplicates, order and partitions.

use crate::clock::{self, HOUR, MINUTE};
use crate::failure::{Verdict, ensure, fail};
use crate::feature::Feature;
use crate::oracle::Work;
use crate::program::{Draft, Route};
use crate::trace::trace;
use crate::world::World;
use kafka_edge::{Fate, Kafka, Outcome, Promise, Reason, Status, Ticket};
use kafka_sim::Record;
use std::collections::BTreeMap;
use std::time::Duration;

/// Java's `metadata.max.age.ms`.
const METADATA_AGE: Duration = Duration::from_secs(300);

/// The number of ranges of refused records that a device remembers.
const REFUSED_RANGES: u64 = 8;

pub struct Ledger<'w> {
    world: &'w World,
    /// In the order in which the client took them.
    entries: Vec<Entry>,
    /// The index in `entries` of each id.
    indexes: BTreeMap<usize, usize>,
    /// The newest id of each topic, partition and route.
    newest: BTreeMap<(usize, usize, Route), usize>,
    /// Each topic's numbers of partitions, and the last time at which it had them.
    sizes: Vec<BTreeMap<usize, Duration>>,
    /// The last time at which each topic shrank after an earlier change of its size. That can merge the partitions of a key.
    merged_at: Vec<Option<Duration>>,
    /// Each topic's last number of partitions.
    last_sizes: Vec<usize>,
    /// The status at the last power cut.
    last_status: Option<Status>,
    has_reported_at_least_once: bool,
    /// `true` from a restart with a store until the first record is complete.
    is_waking: bool,
    work: Work,
    /// The number of refused records in the last status.
    refused: u64,
}

struct Entry {
    draft: Draft,
    taken_at: Duration,
    is_oversized: bool,
    /// `true` if the record may go ahead of the Metadata request, by the number of partitions in the store.
    may_go_ahead: bool,
    state: State,
    /// `true` if the log has ever had the record.
    was_written: bool,
    /// The number of copies in the log now.
    copies: usize,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum State {
    Waiting(Ticket),
    Ended(Ticket, Outcome),
    /// The store has it from before a power cut.
    Restored,
    /// A power cut has taken it from the client.
    Forgotten,
}

impl<'w> Ledger<'w> {
    pub fn new(world: &'w World) -> Self {
        Self {
            world,
            entries: Vec::new(),
            indexes: BTreeMap::new(),
            newest: BTreeMap::new(),
            sizes: vec![BTreeMap::new(); world.topics.len()],
            merged_at: vec![None; world.topics.len()],
            last_sizes: vec![0; world.topics.len()],
            last_status: None,
            has_reported_at_least_once: false,
            is_waking: false,
            work: Work::default(),
            refused: 0,
        }
    }

    pub fn work(&self) -> Work {
        self.work
    }

    pub fn note_size(&mut self, topic: usize, partitions: usize) {
        if partitions > 0 {
            if partitions < std::mem::replace(&mut self.last_sizes[topic], partitions)
                && self.sizes[topic].len() > 1
            {
                self.merged_at[topic] = Some(clock::now());
            }
            self.sizes[topic].insert(partitions, clock::now());
        }
    }

    pub fn note_promise(&mut self, promise: Promise) {
        self.has_reported_at_least_once |= promise == Promise::AtLeastOnce;
    }

    /// Returns the records that the client still has to deliver or refuse.
    pub fn waiting(&self) -> impl Iterator<Item = &Draft> {
        let is_waiting = |entry: &&Entry| match entry.state {
            State::Waiting(_) => true,
            State::Restored => !entry.was_written && !entry.is_oversized,
            State::Ended(..) | State::Forgotten => false,
        };
        self.entries.iter().filter(is_waiting).map(|entry| &entry.draft)
    }

    /// Notes that the client has taken a record.
    pub fn take(&mut self, draft: Draft, ticket: Ticket) -> Verdict {
        let has_ticket = |entry: &Entry| matches!(entry.state, State::Waiting(own) | State::Ended(own, _) if own == ticket);
        ensure!(
            !self.entries.iter().any(has_ticket),
            "truth: two records have one ticket",
            "#{}: {ticket:?}",
            draft.id
        );
        let limit = self.world.topics[draft.topic].max_message_bytes;
        self.indexes.insert(draft.id, self.entries.len());
        self.entries.push(Entry {
            is_oversized: limit.is_some_and(|limit| draft.value.len() > limit),
            draft,
            taken_at: clock::now(),
            may_go_ahead: self.is_waking || self.world.has(Feature::NoClock),
            state: State::Waiting(ticket),
            was_written: false,
            copies: 0,
        });
        Ok(())
    }

    fn index_of(&self, record: &Record) -> Option<usize> {
        let (id, _) = str::from_utf8(&record.value).ok()?.strip_prefix('#')?.split_once('-')?;
        self.indexes.get(&id.parse().ok()?).copied()
    }

    /// Checks a record that has appeared in a log.
    pub fn find(&mut self, topic: usize, partition: usize, record: &Record) -> Verdict {
        let Some(index) = self.index_of(record) else {
            ensure!(
                record.value.starts_with(b"o"),
                "truth: the log has a record that nobody sent",
                "{record:?}"
            );
            return Ok(());
        };
        self.check_partition(&self.entries[index], partition)?;
        let entry = &mut self.entries[index];
        let Draft { id, route, value, .. } = &entry.draft;
        let is_same = topic == entry.draft.topic
            && record.value == value.as_bytes()
            && record.key.as_deref() == route.key();
        ensure!(is_same, "truth: a record has changed", "#{id} in topic {topic}: {record:?}");
        entry.copies += 1;
        if std::mem::replace(&mut entry.was_written, true) {
            trace!("oracle", "#{id} is written again, at {partition}@{}", record.offset);
            // Documented: without a store, a batch that stays in doubt until its producer expires may be written twice.
            if !self.world.has(Feature::Store) && clock::now() > entry.taken_at + 24 * HOUR {
                entry.copies = 1;
            }
            return Ok(());
        }
        self.work.add(value.len());
        let newest = self.newest.entry((topic, partition, route.clone())).or_default();
        // A request from before a power cut can arrive late. A broker that has lost the producer's records can take a batch out of
        // turn, which the client then reports and sends again.
        let is_ordered = *route != Route::Any
            && entry.state != State::Forgotten
            && Some(entry.taken_at) > self.merged_at[topic]
            && !(self.world.destroys_records() && self.has_reported_at_least_once);
        ensure!(
            !is_ordered || *id >= *newest,
            "order: a record was overtaken",
            "#{id} after #{newest}, {route:?}"
        );
        *newest = (*newest).max(*id);
        Ok(())
    }

    fn check_partition(&self, entry: &Entry, partition: usize) -> Verdict {
        let Draft { id, topic, route, .. } = &entry.draft;
        let is_right = match route {
            Route::Any => true,
            Route::Partition(index) => *index == partition,
            Route::Key(key) => {
                let hash = murmur2::murmur2(key.as_bytes(), 0x9747_b28c) as usize & 0x7fff_ffff;
                let age = METADATA_AGE + MINUTE + 10 * self.world.link.round_trip;
                let newest = self.sizes[*topic].values().max();
                let sizes = self.sizes[*topic].iter().filter(|(_, until)| {
                    Some(*until) == newest || entry.may_go_ahead || **until + age > entry.taken_at
                });
                // If a topic shrinks, records that have a partition keep it, modulo the new size.
                let is_folded =
                    |java: usize| self.sizes[*topic].keys().any(|size| java % size == partition);
                sizes.map(|(size, _)| hash % size).any(|java| {
                    java == partition || self.world.destroys_records() && is_folded(java)
                })
            }
        };
        ensure!(
            is_right,
            "truth: a record is not on Java's partition",
            "#{id}, {route:?}, sent at {:.0?}, is on {partition}",
            entry.taken_at
        );
        Ok(())
    }

    pub fn destroy(&mut self, record: &Record) {
        if let Some(index) = self.index_of(record) {
            self.entries[index].copies = self.entries[index].copies.saturating_sub(1);
        }
    }

    pub fn check_fates(&mut self, kafka: Kafka<'_>) -> Verdict {
        let has_overflowed = self.may_have_overflowed();
        // A record from before a restart has no ticket, so only the count shows that it was refused.
        let refused = kafka.report().refused;
        if std::mem::replace(&mut self.refused, refused) < refused
            && self.entries.iter().any(|entry| entry.state == State::Restored && entry.is_oversized)
        {
            self.work.add(0);
        }
        for entry in &mut self.entries {
            if let State::Waiting(ticket) = entry.state
                && let Some(outcome) = entry.check_outcome(kafka, ticket, has_overflowed)?
            {
                trace!("fate", "#{} {outcome:?}", entry.draft.id);
                (entry.state, self.is_waking) = (State::Ended(ticket, outcome), false);
                if !entry.was_written {
                    self.work.add(entry.draft.value.len());
                }
            }
        }
        Ok(())
    }

    /// Returns `true` if the refused records can have been in more ranges than a device remembers.
    fn may_have_overflowed(&self) -> bool {
        self.count(|entry| entry.is_oversized) > REFUSED_RANGES
    }

    /// Counts the records that are part of the client's counts.
    fn count(&self, is_counted: fn(&Entry) -> bool) -> u64 {
        self.entries
            .iter()
            .filter(|entry| entry.state != State::Forgotten && is_counted(entry))
            .count() as u64
    }

    pub fn check_counts(&self, status: &Status) -> Verdict {
        let taken = self.count(|_| true);
        ensure!(
            status.taken == taken,
            "truth: wrong count of taken records",
            "{taken}, but {status}"
        );
        let delivered = self
            .count(|entry| matches!(entry.state, State::Ended(_, Outcome::Delivered)))
            ..=self.count(|entry| entry.was_written);
        ensure!(
            delivered.contains(&status.delivered),
            "truth: wrong count of delivered records",
            "{delivered:?}, but {status}"
        );
        let oversized = self.count(|entry| entry.is_oversized && !entry.was_written);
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
    pub fn check_duplicates(&self, status: &Status) -> Verdict {
        let twice = self.entries.iter().filter(|entry| entry.copies > 1);
        let ids: Vec<_> = twice.map(|entry| entry.draft.id).collect();
        ensure!(
            ids.is_empty() || self.has_reported_at_least_once,
            "duplicates: the promise was never AtLeastOnce",
            "{ids:?}"
        );
        ensure!(
            self.count(|entry| entry.copies > 1) <= status.uncertain,
            "duplicates: more than are counted as uncertain",
            "{} for {ids:?}",
            status.uncertain
        );
        let is_orphan = |entry: &&Entry| entry.state == State::Forgotten && entry.was_written;
        if let Some(entry) =
            self.entries.iter().find(is_orphan).filter(|_| self.world.has(Feature::Store))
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
    pub fn check_old_fates(&self, kafka: Kafka<'_>) -> Verdict {
        let has_overflowed = self.may_have_overflowed();
        for entry in &self.entries {
            if let State::Ended(ticket, _) = entry.state {
                let outcome = entry.check_outcome(kafka, ticket, has_overflowed)?;
                ensure!(outcome.is_some(), "truth: a fate is withdrawn", "#{}", entry.draft.id);
            }
        }
        Ok(())
    }

    pub fn cut_power(&mut self, status: Status) {
        self.last_status = Some(status);
        let state = if self.world.has(Feature::Store) { State::Restored } else { State::Forgotten };
        self.entries
            .iter_mut()
            .filter(|entry| entry.state != State::Forgotten)
            .for_each(|entry| entry.state = state);
    }

    /// Checks what the store has kept over a power cut, and forgets the other records.
    pub fn resume(&mut self, status: &Status) -> Verdict {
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
        let restored = self.entries.iter_mut().filter(|entry| entry.state == State::Restored);
        restored.skip(status.taken as usize).for_each(|entry| entry.state = State::Forgotten);
        Ok(())
    }
}

impl Entry {
    /// Returns the outcome that the client reports, if that is true.
    fn check_outcome(
        &self,
        kafka: Kafka<'_>,
        ticket: Ticket,
        has_overflowed: bool,
    ) -> Verdict<Option<Outcome>> {
        let Some(outcome) = kafka.try_outcome(ticket) else { return Ok(None) };
        let is_delivered = kafka.try_fate(ticket) == Some(Fate::Delivered);
        let kind = match outcome {
            _ if is_delivered != (outcome == Outcome::Delivered) => {
                "truth: fate and outcome differ"
            }
            Outcome::Delivered if self.was_written => return Ok(Some(outcome)),
            Outcome::Delivered if self.is_oversized => {
                "truth: an oversized record is called delivered"
            }
            Outcome::Delivered => "loss: a delivered record is not in the log",
            Outcome::Refused(_) if self.was_written => "truth: a written record is called refused",
            Outcome::Refused(Reason::TooLarge) if self.is_oversized => return Ok(Some(outcome)),
            Outcome::Refused(_) => "truth: a record is refused for a false reason",
            _ if !has_overflowed => "truth: an outcome is unknown without a reason",
            _ if self.was_written || self.is_oversized => return Ok(Some(outcome)),
            _ => "loss: a complete record is not in the log",
        };
        fail!(kind, "#{} is {outcome:?}, and was {:?}", self.draft.id, self.state)
    }
}
