//! Tells where a stored record is on its way.

use crate::base::ids::{BacklogId, TopicId};
use crate::producer::Producer;
use crate::producer::checkpoint::snapshot::Source;

use crate::producer::partition::Partition;
use crate::producer::record::{PartitionId, Place, Target, Ticket};
use crate::producer::spool::StoredRecord;
use crate::status::report::Outcome;

/// The owner of a record that is incomplete, as far as the store knows.
#[derive(Clone, Copy)]
pub(super) enum Owner {
    /// It has no partition yet, and would get this one.
    Backlog(BacklogId, i32),
    Partition(PartitionId),
}

impl Producer<'_> {
    pub(super) fn owner(&self, record: &StoredRecord<'_>) -> Option<Owner> {
        let key = Some(record.owner);
        match record.target {
            Some(target) => {
                self.owner_in(self.backlogs.with_key(record.owner)?, target, record.number)
            }
            None => {
                let owns = |Partition { checkpoint, .. }: &Partition| {
                    checkpoint.key() == key
                        && checkpoint.is_format_1()
                        && record.number >= checkpoint.progress().reported()
                };
                self.partitions.position(owns).map(Owner::Partition)
            }
        }
    }

    fn owner_in(&self, id: BacklogId, target: Target, number: u64) -> Option<Owner> {
        let backlog = self.backlogs.get(id).filter(|_| number >= self.spool.totals.oldest)?;
        let index = backlog.routing().index(target);
        if number >= backlog.cursor() {
            return Some(Owner::Backlog(id, index));
        }
        let partition = self.routed_partition(id, index)?;
        let checkpoint = &self.partitions.get(partition)?.checkpoint;
        let is_dropped = (checkpoint.reservation().end()..backlog.floor()).contains(&number);
        (number >= checkpoint.progress().reported() && !is_dropped)
            .then_some(Owner::Partition(partition))
    }

    /// Returns the slot for the records that a backlog routes to `index`.
    pub(super) fn routed_partition(&self, id: BacklogId, index: i32) -> Option<PartitionId> {
        let is_routed = |known: &Partition| {
            known.checkpoint.backlog() == id && known.checkpoint.source() == Source::Index(index)
        };
        let backlog = self.backlogs.get(id)?;
        let found = self
            .partitions_at(backlog.topic(), Target::Index(index))
            .find(|(_, known)| is_routed(known));
        let redirected = || self.partitions_in(backlog.topic()).find(|(_, known)| is_routed(known));
        found.or_else(|| backlog.has_redirected().then(redirected)?).map(|(id, _)| id)
    }

    /// Returns the partitions of a backlog, which have its topic.
    pub(super) fn partitions_of(&self, id: BacklogId) -> impl Iterator<Item = &Partition> {
        let topic = self.topic_of(id).unwrap_or(TopicId::NONE);
        self.partitions_in(topic)
            .map(|(_, known)| known)
            .filter(move |known| known.checkpoint.backlog() == id)
    }

    /// Returns the number of incomplete records of a backlog.
    pub(super) fn pending(&self, id: BacklogId) -> u64 {
        let assigned = |known: &Partition| {
            known.appended - known.completed + u64::from(known.checkpoint.reservation().missing())
        };
        self.backlogs.get(id).map_or(0, |known| known.unassigned())
            + self.partitions_of(id).map(assigned).sum::<u64>()
    }

    /// Returns `true` if the store has to keep a record.
    pub(crate) fn is_needed(&self, record: &StoredRecord<'_>) -> bool {
        self.owner(record).is_some()
    }

    /// Returns `true` while entries of format 1 are needed. The store does not know their numbers.
    pub(crate) fn has_format_1(&self) -> bool {
        self.partitions.values().any(|known| known.checkpoint.is_format_1())
    }

    /// Returns what became of a record, or `None` while it waits.
    pub(crate) fn stored_outcome(&self, ticket: Ticket) -> Option<Outcome> {
        let Place::Unpartitioned(target) = ticket.place else { return None };
        if self.spool.synced_drops != self.spool.totals.dropped {
            // A loss of power would bring the dropped records back.
            return None;
        }
        let number = self.outcomes.first() + ticket.index;
        let outcome = match (self.outcomes.outcome(ticket.index), self.spool.lost.outcome(number)) {
            (Outcome::Refused(reason), Outcome::Refused(_)) | (_, Outcome::Refused(reason)) => {
                return Some(Outcome::Refused(reason));
            }
            (Outcome::Delivered, outcome) | (outcome, _) => outcome,
        };
        let owner = self
            .backlogs
            .own(ticket.topic)
            .and_then(|id| Some((id, self.owner_in(id, target, number)?)));
        let is_complete = match (owner, outcome) {
            // The second was too large for the store.
            (None, _) | (Some((_, Owner::Backlog(..))), Outcome::Refused(_)) => true,
            // No position passes the last record if the store does not have it.
            (Some((id, _)), Outcome::Unknown) => self.pending(id) == 0,
            _ => false,
        };
        (is_complete && number < self.spool.synced_end).then_some(outcome)
    }
}
