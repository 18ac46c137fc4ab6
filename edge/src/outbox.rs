//! The *outbox* owns the records in a store, from the program's `send` until they are *complete*: delivered, refused,
//! dropped or lost.
//!
//! Even across power cuts, the outbox writes each record to Kafka only once, unless it cannot find out whether Kafka already
//! has the record. It then counts the record as *uncertain* before it sends it again, so that the program learns of the
//! possible duplicate.
//!
//! **Begin with [`checkpoint`]**, which describes the states of a batch and what is saved before each step.
//!
//! # What the store holds
//! A store holds a queue of *entries*, one for each record, and a few *values* under keys: one for the producer id, one for
//! each topic (its [`backlog`]), and one for each partition that is sending (its [`checkpoint`]). An entry or a value is
//! certain to survive a power cut only after the next *sync* of the store. The *store's task* makes all calls to the store,
//! in the order that `persist::journal` chooses.
//!
//! # The path of a record
//! 1. The record is written to the store before it has a partition, and leaves memory ([`intake`]).
//! 2. Once the metadata of its topic is known, the record is read back and assigned to a partition ([`load`]). That
//!    partition needs a *slot*, which is a place in the sender's limited table of partitions ([`routing`]).
//! 3. The record is *reserved*: it gets its sequence number, and the checkpoint saves that fact ([`sequencing`]).
//! 4. The sender sends the record, and the result is saved ([`delivery`], [`snapshot`]).
//! 5. If no result arrives, the client asks the partition's leader whether its log has the record ([`recovery`]).
//!
//! Only the store's task assigns records to partitions, reserves them and frees slots, and it does so only while all values
//! are synced. A change therefore never builds on one that a power cut could undo, and the surviving values are consistent
//! with each other.
//!
//! # Other modules
//! - The [`catalog`] knows whether a record still belongs to its topic's backlog, or already to a partition.
//! - The [`inventory`] counts records over the whole life of the store. After a restart or damage, a [`census`] counts the
//!   entries that are really there, to find out how many are lost.
//! - [`load_policy`] lets the records of a short backlog overtake those of a long one.
//! - [`eviction`] drops the oldest records from a full store.
//! - [`disposal`] handles records that the program discards, and those that a cloned store has inherited from another
//!   device.
//! - [`format1`] sends the records that release 0.1.0 has left in the store.

pub(crate) mod backlog;
pub(crate) mod catalog;
pub(crate) mod census;
pub(crate) mod checkpoint;
mod delivery;
mod disposal;
pub(crate) mod eviction;
pub(crate) mod format1;
pub(crate) mod intake;
pub(crate) mod invariants;
pub(crate) mod inventory;
pub(crate) mod load;
pub(crate) mod load_policy;
mod lost;
mod reader;
pub(crate) mod record;
pub(crate) mod recovery;
pub(crate) mod routing;
mod saved;
mod sequencing;
pub(crate) mod snapshot;
mod stored_partition;

use crate::base::ids::{BacklogId, NodeId, TopicId};
use crate::context::Context;
use crate::outbox::backlog::Backlog;
use crate::outbox::catalog::{Catalog, OutboxMemory, Owner};
use crate::outbox::format1::first_to_read;
use crate::outbox::intake::Intake;
use crate::outbox::inventory::{Inventory, Totals};
use crate::outbox::reader::owner;
use crate::outbox::record::StoredRecord;
use crate::outbox::routing::Router;
use crate::producer::draft::Draft;
use crate::producer::record::{SendError, Ticket};
use crate::producer::sender::Sender;
use crate::status::report::{Outcome, RefusalCause};

/// The records in a store, from the program's `send` until they are complete.
pub(crate) struct Outbox<'d> {
    /// `true` once the store is loaded.
    is_active: bool,
    catalog: Catalog<'d>,
    intake: Intake,
    router: Router,
    /// The program's decision on inherited records, until it is carried out.
    inheritance: Option<Inheritance>,
}

/// The program's decision on the records that a cloned store has inherited.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Inheritance {
    Send,
    Discard,
}

impl<'d> Outbox<'d> {
    /// Returns an outbox that has no store yet. A full store loses its oldest records if the outbox `drops_oldest`.
    pub(crate) fn new(memory: OutboxMemory<'d>, drops_oldest: bool) -> Self {
        Self {
            is_active: false,
            catalog: Catalog::new(memory),
            intake: Intake::new(drops_oldest),
            router: Router::default(),
            inheritance: None,
        }
    }

    /// Makes room for a checkpoint for each of the `capacity` partitions that the sender may grow to.
    #[cfg(feature = "std")]
    pub(crate) fn allow_growth(&mut self, capacity: u16) {
        self.catalog.allow_growth(capacity);
    }

    /// Returns `true` once the store is loaded.
    pub(crate) fn is_active(&self) -> bool {
        self.is_active
    }

    pub(crate) fn catalog(&self) -> &Catalog<'d> {
        &self.catalog
    }

    pub(crate) fn catalog_mut(&mut self) -> &mut Catalog<'d> {
        &mut self.catalog
    }

    pub(crate) fn intake(&self) -> &Intake {
        &self.intake
    }

    /// Returns the intake, and the catalog on which it works.
    pub(crate) fn intake_mut(&mut self) -> (&mut Intake, &mut Catalog<'d>) {
        (&mut self.intake, &mut self.catalog)
    }

    pub(crate) fn inventory(&self) -> &Inventory {
        self.catalog.inventory()
    }

    pub(crate) fn inventory_mut(&mut self) -> &mut Inventory {
        self.catalog.inventory_mut()
    }

    pub(crate) fn totals(&self) -> &Totals {
        self.catalog.totals()
    }

    /// Sets the number of partitions for whose values the store has room.
    pub(crate) fn set_max_partitions(&mut self, count: usize) {
        self.router.set_max_partitions(count);
    }

    /// Accepts a record, which the store takes next.
    pub(crate) fn append(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        topic: &str,
        draft: &Draft<'_>,
    ) -> Result<Ticket, SendError> {
        self.intake.append(&self.catalog, sender, cx, topic, draft)
    }

    /// Returns `true` if no power cut can take a record away, since the store has it, or has synced its refusal.
    pub(crate) fn is_stored(&self, sender: &Sender<'_>, ticket: Ticket) -> bool {
        sender.outcomes().first() + ticket.index() < self.inventory().synced_end()
    }

    /// Returns `true` if a power cut would take away a record, or an acknowledgement.
    pub(crate) fn has_unstored(&self, sender: &Sender<'_>) -> bool {
        self.inventory().synced_end() < sender.outcomes().accepted()
            || self.next_unsaved(sender).is_some()
    }

    /// Returns what became of a record, or `None` while it waits.
    pub(crate) fn outcome(&self, sender: &Sender<'_>, ticket: Ticket) -> Option<Outcome> {
        let (topic, target) = ticket.destination()?;
        let (backlog, refusal) =
            (self.catalog.backlogs().own(topic), sender.outcomes().outcome(ticket.index()));
        let number = sender.outcomes().first() + ticket.index();

        let cause = sender.outcomes().refusal_cause(ticket.index());
        if matches!(cause, Some(RefusalCause::Dropped | RefusalCause::Unknown))
            && self.inventory().may_undo_drop(backlog, ticket.index(), number)
        {
            // A power cut would bring the dropped records back.
            return None;
        }
        let outcome = match (refusal, self.inventory().outcome(number)) {
            // The store has lost the record, so no position will ever pass it. A broker's earlier refusal gives the better reason.
            (Outcome::Refused(reason), Outcome::Refused(_)) | (_, Outcome::Refused(reason)) => {
                return Some(Outcome::Refused(reason));
            }
            // `Delivered` only means that a table has nothing on the record, so the other table decides.
            (Outcome::Delivered, outcome) | (outcome, _) => outcome,
        };

        let owner =
            backlog.and_then(|id| Some((id, self.catalog.owner(sender, id, target, number)?)));
        let is_complete = match (owner, outcome) {
            (None, _) => true,
            // The record was refused instead of being pushed, so the backlog's cursor need not have passed it.
            (Some((_, Owner::Backlog(..))), Outcome::Refused(_)) => true,
            // No position passes the last record if the store does not have it.
            (Some((id, _)), Outcome::Unknown) => self.catalog.pending(sender, id) == 0,
            _ => false,
        };
        (is_complete && self.is_stored(sender, ticket)).then_some(outcome)
    }

    /// Returns `true` if records wait, and all of them are from this run.
    pub(crate) fn has_only_new_records(&self, sender: &Sender<'_>) -> bool {
        !sender.is_idle() && self.totals().completed() >= sender.outcomes().first()
    }

    /// Returns `true` if records are on their way to a broker that takes them.
    pub(crate) fn is_delivering(&self, sender: &Sender<'_>) -> bool {
        self.catalog.is_delivering(sender)
    }

    /// Returns the number from which the store may have entries that are needed.
    pub(crate) fn first_needed(&self) -> u64 {
        first_to_read(self.catalog.checkpoints().values(), self.totals().oldest)
    }

    /// Returns `true` if the store has to keep a record.
    pub(crate) fn is_needed(&self, sender: &Sender<'_>, record: &StoredRecord<'_>) -> bool {
        owner(&self.catalog, sender, record).is_some()
    }

    pub(crate) fn topic_of(&self, id: BacklogId) -> Option<TopicId> {
        self.catalog.backlogs().get(id).map(Backlog::topic)
    }

    /// Returns `true` if records of a topic wait for their partitions.
    pub(crate) fn needs_topic(&self, topic: TopicId) -> bool {
        self.catalog.backlogs().in_topic(topic).any(|(_, backlog)| backlog.unassigned() > 0)
    }

    /// Returns `true` if a backlog of a topic knows no leader for its next records.
    pub(crate) fn lacks_leader(&self, topic: TopicId) -> bool {
        self.catalog.backlogs().in_topic(topic).any(|(_, backlog)| backlog.candidate().is_none())
    }

    /// Returns `true` if the records without a key of another topic than `topic` are about to go to a broker.
    pub(crate) fn shares_broker(&self, topic: TopicId, node: NodeId) -> bool {
        self.catalog.backlogs().values().any(|backlog| {
            let is_new = backlog.topic() != topic && backlog.routing().sticky < 0;
            is_new && backlog.candidate().is_some_and(|(_, leader)| leader == node)
        })
    }

    /// Offers the backlogs of a topic a partition for records without a key, and its leader. `None` says that the metadata is unusable.
    pub(crate) fn set_candidate(&mut self, topic: TopicId, candidate: Option<(i32, NodeId)>) {
        for backlog in
            self.catalog.backlogs_mut().values_mut().filter(|backlog| backlog.topic() == topic)
        {
            backlog.set_candidate(candidate);
        }
    }

    /// Takes the leader that a partition had in the last run, when its topic had `count` partitions.
    pub(crate) fn recall_leader(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        topic: TopicId,
        count: i32,
        index: i32,
        leader: NodeId,
    ) {
        sender.set_leader(&mut self.catalog, cx, topic, index, Some(leader));
        for backlog in self.catalog.backlogs_mut().values_mut() {
            // With another count, the routing is newer than the hint, or about to change.
            if backlog.topic() == topic && backlog.routing().count == count {
                backlog.set_candidate(Some((index, leader)));
            }
        }
    }

    /// Forgets the leaders of all backlogs, since the cluster was replaced.
    pub(crate) fn forget_cluster(&mut self) {
        self.catalog.backlogs_mut().values_mut().for_each(|backlog| backlog.set_candidate(None));
    }
}
