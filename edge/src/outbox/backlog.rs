//! The stored records of one topic.
//!
//! The [`table`] finds a backlog by its topic or its key.

pub(crate) mod table;

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::{NodeId, TopicId, ValueKey};
use crate::outbox::saved::Saved;
use crate::producer::record::Target;

/// The number of waiting records up to which a backlog or a partition is short, and may pass long ones. It bounds the extra passes
/// through the store, each of which begins at the oldest entry if the store does not know their numbers.
pub(super) const SHORT: u64 = 64;

/// The stored records of a topic. They get their partitions in order, when they are about to be sent.
///
/// A change of the origin or the routing marks the backlog's value as unsaved. A cursor that advances does not, since the saved
/// partitions imply it.
#[derive(Clone, Copy)]
pub(crate) struct Backlog {
    /// The topic's name is in the store. It is in memory only if the program uses it, or there are records to send.
    name: Fingerprint,
    /// The topic, or [`TopicId::NONE`].
    topic: TopicId,
    /// The version of the table of topics in which the topic was last looked for.
    looked_up: Option<u16>,
    origin: Origin,
    key: Option<ValueKey>,
    saved: Saved,
    /// `true` if the program has discarded the records. The backlog retires once no batch is in flight.
    is_discarded: bool,
    /// `true` if the next save frees the slot and the key.
    is_retired: bool,
    /// Each record before this one is complete, or belongs to a partition that has a slot.
    cursor: u64,
    /// Each record before this one is complete or dropped, unless it is before the end of its partition's reservation.
    floor: u64,
    /// The number of records from the cursor on.
    unassigned: u64,
    routing: Routing,
    /// The number of partition slots that the backlog has.
    slots: u16,
    /// A partition that could take the records without a key, and its leader, as long as the topic's metadata is current.
    candidate: Option<(i32, NodeId)>,
    /// `true` if the record at the cursor needs a partition slot.
    awaits_slot: bool,
    /// `true` if a partition may have another index than the one that its records are routed to.
    has_redirected: bool,
    /// `true` while the current pass through the store has assigned each of the backlog's records that it has met.
    is_loading: bool,
}

/// The fields of a backlog that survive a restart, besides its name.
pub(crate) struct BacklogSnapshot {
    pub(crate) origin: Origin,
    pub(crate) cursor: u64,
    pub(crate) floor: u64,
    pub(crate) routing: Routing,
}

/// The device that has stored the records.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Origin {
    Own = 0,
    /// Another device. The program has to decide on the records.
    Held = 1,
    /// Another device, and the program wants the records sent; or this one, and they are about to be discarded. The backlog takes
    /// no new records.
    Released = 2,
}

/// The rule that gives a stored record its partition. It changes only while no record depends on it.
#[derive(Clone, Copy)]
pub(crate) struct Routing {
    /// The number of partitions, or 0 until it is known.
    pub(crate) count: i32,
    /// The partition for records without a key, or -1.
    pub(crate) sticky: i32,
}

impl Routing {
    pub(crate) const UNKNOWN: Self = Self { count: 0, sticky: -1 };

    pub(super) fn index(self, target: Target) -> i32 {
        match target.resolve(self.count) {
            Target::Index(index) => index,
            Target::Any | Target::Hash(_) => self.sticky,
        }
    }
}

impl Backlog {
    /// Returns a backlog that has yet to be saved. Its first record will be at `cursor` or later.
    pub(super) fn new(topic: TopicId, name: &[u8], cursor: u64) -> Self {
        Self {
            name: Fingerprint::of(name),
            topic,
            looked_up: None,
            origin: Origin::Own,
            key: None,
            saved: Saved::Dirty,
            is_discarded: false,
            is_retired: false,
            cursor,
            floor: 0,
            unassigned: 0,
            routing: Routing::UNKNOWN,
            slots: 0,
            candidate: None,
            awaits_slot: false,
            has_redirected: false,
            is_loading: false,
        }
    }

    /// Returns the backlog that was saved under `key`. A census has yet to count its records.
    pub(super) fn restore(key: ValueKey, name: &[u8], snapshot: &BacklogSnapshot) -> Self {
        let BacklogSnapshot { origin, cursor, floor, routing } = *snapshot;
        let new = Self::new(TopicId::NONE, name, cursor);
        Self { key: Some(key), saved: Saved::Current, origin, floor, routing, ..new }
    }

    pub(super) fn name(&self) -> Fingerprint {
        self.name
    }

    pub(super) fn topic(&self) -> TopicId {
        self.topic
    }

    pub(super) fn origin(&self) -> Origin {
        self.origin
    }

    pub(super) fn key(&self) -> Option<ValueKey> {
        self.key
    }

    pub(super) fn saved(&self) -> Saved {
        self.saved
    }

    pub(super) fn is_discarded(&self) -> bool {
        self.is_discarded
    }

    pub(super) fn is_retired(&self) -> bool {
        self.is_retired
    }

    pub(super) fn cursor(&self) -> u64 {
        self.cursor
    }

    pub(super) fn floor(&self) -> u64 {
        self.floor
    }

    pub(super) fn unassigned(&self) -> u64 {
        self.unassigned
    }

    pub(super) fn is_short(&self) -> bool {
        self.unassigned <= SHORT
    }

    pub(super) fn routing(&self) -> Routing {
        self.routing
    }

    pub(super) fn candidate(&self) -> Option<(i32, NodeId)> {
        self.candidate
    }

    pub(super) fn has_slot(&self) -> bool {
        self.slots > 0
    }

    pub(super) fn awaits_slot(&self) -> bool {
        self.awaits_slot
    }

    pub(super) fn has_redirected(&self) -> bool {
        self.has_redirected
    }

    pub(super) fn is_loading(&self) -> bool {
        self.is_loading
    }

    /// Returns `true` if the topic has not been looked for in this `version` of the table of topics, and should be.
    pub(super) fn needs_lookup(&self, version: u16) -> bool {
        self.looked_up != Some(version)
            && self.origin != Origin::Held
            && matches!(self.topic, TopicId::NONE | TopicId::SPARE)
    }

    pub(super) fn note_lookup(&mut self, version: u16) {
        self.looked_up = Some(version);
    }

    /// Counts the new record with this number.
    pub(super) fn push(&mut self, number: u64) {
        if self.unassigned == 0 {
            self.cursor = number;
        }
        self.unassigned += 1;
    }

    /// Moves the cursor past the record with this number, which a partition has taken.
    pub(super) fn assign(&mut self, number: u64) {
        (self.cursor, self.unassigned) = (number + 1, self.unassigned - 1);
    }

    /// Moves the cursor up to `number`. None of the records on the way may be without a partition.
    pub(super) fn advance_to(&mut self, number: u64) {
        self.cursor = self.cursor.max(number);
    }

    /// Takes a dropped record off those that have no partition. Returns `false` if there is none.
    pub(super) fn drop_unassigned(&mut self) -> bool {
        self.unassigned.checked_sub(1).map(|left| self.unassigned = left).is_some()
    }

    /// Lets all records before `floor` count as dropped. The caller saves the backlog before any other value.
    pub(super) fn raise_floor(&mut self, floor: u64) {
        self.floor = floor;
        self.advance_to(floor);
    }

    pub(super) fn begin_census(&mut self) {
        self.unassigned = 0;
    }

    /// Counts a record that the census has found at the cursor or after it.
    pub(super) fn count_record(&mut self) {
        self.unassigned += 1;
    }

    pub(super) fn set_loading(&mut self, is_loading: bool) {
        self.is_loading = is_loading;
    }

    /// Stops at the record with this number, since its partition has no slot.
    pub(super) fn await_slot(&mut self, number: u64) {
        (self.cursor, self.awaits_slot) = (number, true);
    }

    /// Notes that a slot is free. Returns `true` if the backlog has waited for one.
    pub(super) fn offer_slot(&mut self) -> bool {
        core::mem::take(&mut self.awaits_slot)
    }

    pub(super) fn add_slot(&mut self) {
        self.slots += 1;
    }

    pub(super) fn remove_slot(&mut self) {
        self.slots -= 1;
    }

    pub(super) fn note_redirection(&mut self) {
        self.has_redirected = true;
    }

    pub(super) fn set_candidate(&mut self, candidate: Option<(i32, NodeId)>) {
        self.candidate = candidate;
    }

    /// Routes the next records to `count` partitions. Those without a key go to `candidate`, unless they have a partition already.
    pub(super) fn reroute(&mut self, count: i32, candidate: i32) {
        // In a topic that has shrunk, the records follow those that were redirected.
        let old = self.routing.sticky;
        let sticky = old.checked_rem(count).filter(|_| old >= 0).unwrap_or(candidate);
        (self.routing, self.saved) = (Routing { count, sticky }, Saved::Dirty);
    }

    pub(super) fn set_origin(&mut self, origin: Origin) {
        (self.origin, self.saved) = (origin, Saved::Dirty);
    }

    /// Marks the records as discarded. Returns `false` if they already are.
    pub(super) fn discard(&mut self) -> bool {
        if self.origin == Origin::Own {
            self.origin = Origin::Released;
        }
        !core::mem::replace(&mut self.is_discarded, true)
    }

    /// Has the cursor saved, since one of the partitions that imply it is about to go.
    pub(super) fn save_cursor(&mut self) {
        self.saved = Saved::Dirty;
    }

    pub(super) fn retire(&mut self) {
        (self.is_retired, self.saved) = (true, Saved::Dirty);
    }

    pub(super) fn handle_synced(&mut self) {
        self.saved.sync();
    }
}
