//! The consumer.
//!
//! This file has its state. [`assignment`] decides which partitions it reads, [`requests`] what it asks a broker for, and
//! [`position`] where it continues. Records pass through [`fetch`], [`batches`] and [`poll`], in a buffer for which [`sharing`]
//! and [`pace`] have the rules. [`holds`] and [`seat`] track those that the program works on, [`commit`] takes its commits, and
//! [`offsets`] passes them on. [`selection`] and [`key`] narrow a subscription to some partitions, [`seeking`] moves and changes them,
//! [`events`] tells the program which it has, and [`ends`] tells when it is caught up.

mod assignment;
mod batch;
mod batches;
mod buffer;
pub(crate) mod commit;
pub(crate) mod decompressor;
mod ends;
pub(crate) mod events;
mod fetch;
#[cfg(feature = "std")]
mod fetch_session;
pub(crate) mod handover;
mod holds;
mod key;
pub(crate) mod lineage;
pub(crate) mod offsets;
mod pace;
pub(crate) mod partition;
mod poll;
mod position;
pub(crate) mod reader;
pub(crate) mod received;
pub(crate) mod request;
pub(crate) mod requests;
pub(crate) mod seat;
mod seeking;
pub(crate) mod selection;
mod sharing;
pub(crate) mod subscription;
mod table;
mod usage;

use crate::base::ids::{ConnectionId, TopicId};
use crate::base::managed::ManagedSlice;
use crate::base::slots::{SlotMemory, Slots};
use crate::base::time::Time;
use crate::consumer::buffer::FetchBuffer;
use crate::consumer::decompressor::Decompressor;
#[cfg(feature = "std")]
use crate::consumer::fetch_session::FetchSessions;
use crate::consumer::partition::AssignedPartition;
use crate::consumer::reader::EarlierHolds;
use crate::consumer::seat::Table;
use crate::consumer::subscription::Subscription;
use crate::consumer::table::AssignedPartitions;
use crate::context::Context;
use kafka_codec::Uuid;
use kafka_codec::record::BATCH_HEADER_LEN;

/// The version of Fetch from which in-sync followers serve consumers too (KIP-392).
pub(crate) const FETCH_FROM_FOLLOWER: u8 = 11;

/// The size of the smallest fetch buffer: a batch header, and the most that a record without a key takes before its value.
const MIN_BUFFER_SIZE: usize = BATCH_HEADER_LEN + 31;

/// The topics that the program subscribes to, its positions in their partitions, and the records that have arrived.
pub(crate) struct Consumer<'d> {
    settings: ConsumerSettings,
    /// `None` until it is known whether there is a store.
    offset_store: Option<OffsetStore>,
    subscriptions: Slots<'d, TopicId, Subscription>,
    partitions: AssignedPartitions<'d>,
    buffer: FetchBuffer<'d>,
    #[cfg(feature = "std")]
    sessions: FetchSessions,
    /// The connection that is writing to the buffer.
    buffer_user: Option<ConnectionId>,
    /// The time until which its response may wait for the program, although the buffer has room.
    paced_until: Time,
    /// `true` if that response has given the program a batch.
    has_new_batches: bool,
    /// `true` if the program has read most of the last response while it arrived, and that was full.
    is_quick: bool,
    /// The time at which the newest Fetch request was sent that has had a response.
    ends_asked_at: Time,
    /// Counts how often the program has moved a position or changed its partitions.
    changes: u8,
    /// The time at which revoked partitions are given up, even if the program has not finished their records.
    grace_ends_at: Time,
    earlier_holds: EarlierHolds,
    /// The table of seats, once a follower on a device has had a record.
    seats: Option<&'static Table>,
    /// The rank of the partition whose offset the store has saved last, until it has synced.
    saved_rank: u16,
    /// `true` if the store may have offsets of partitions that their subscription has not chosen.
    has_unchosen_offsets: bool,
    /// Follows the partition of a key. A pointer, so that it is linked only if the program selects partitions.
    key_reviewer: Option<fn(&mut Consumer<'_>, &mut Context<'_>, TopicId)>,
}

/// The settings of a consumer. Times are in milliseconds.
pub(crate) struct ConsumerSettings {
    /// The largest size of the fetch buffer.
    pub(crate) buffer_size: u32,
    /// The longest time for which a broker may wait for records.
    pub(crate) max_wait: u32,
    /// The time between two automatic commits to a store.
    pub(crate) commit_interval: u32,
    /// The time that the program has to finish its work in a rebalance.
    pub(crate) max_poll_interval: u32,
    pub(crate) decompressor: Decompressor,
    /// The size of the largest batch that is decompressed.
    #[cfg(feature = "std")]
    pub(crate) max_decompressed: u32,
}

/// The place to which offsets are committed.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum OffsetStore {
    Nowhere,
    Store,
    /// The group, which also assigns the partitions.
    Group,
}

impl<'d> Consumer<'d> {
    pub(crate) fn new(
        settings: ConsumerSettings,
        subscriptions: SlotMemory<'d, Subscription>,
        partitions: SlotMemory<'d, AssignedPartition>,
    ) -> Self {
        Self {
            settings,
            offset_store: None,
            subscriptions: Slots::new(subscriptions),
            partitions: AssignedPartitions::new(partitions),
            buffer: FetchBuffer::default(),
            #[cfg(feature = "std")]
            sessions: FetchSessions::default(),
            buffer_user: None,
            paced_until: 0,
            has_new_batches: false,
            is_quick: false,
            ends_asked_at: 0,
            changes: 0,
            grace_ends_at: 0,
            earlier_holds: EarlierHolds::new(),
            seats: None,
            saved_rank: 0,
            has_unchosen_offsets: false,
            key_reviewer: None,
        }
    }

    /// Starts the consumer, unless it has started already.
    pub(crate) fn start(&mut self, offset_store: OffsetStore) {
        self.offset_store.get_or_insert(offset_store);
    }

    pub(crate) fn is_started(&self) -> bool {
        self.offset_store.is_some()
    }

    pub(crate) fn uses_group(&self) -> bool {
        self.offset_store == Some(OffsetStore::Group)
    }

    pub(crate) fn max_wait(&self) -> Time {
        self.settings.max_wait.into()
    }

    pub(crate) fn max_poll_interval(&self) -> Time {
        self.settings.max_poll_interval.into()
    }

    pub(crate) fn is_subscribed(&self, topic: TopicId) -> bool {
        self.subscriptions.get(topic).is_some()
    }

    /// Returns `true` if the consumer chooses the partitions of a topic itself, and knows their stored offsets.
    fn may_assign(&self, topic: TopicId) -> bool {
        self.offset_store == Some(OffsetStore::Nowhere)
            || self.subscriptions.get(topic).is_some_and(|known| known.is_restored)
    }

    /// Moves to another partition if the subscription to a topic is that of a key, and that is due.
    fn review_choice(&mut self, cx: &mut Context<'_>, topic: TopicId) {
        if let Some(review) = self.key_reviewer {
            review(self, cx, topic);
        }
    }

    pub(crate) fn topics(&self) -> impl Iterator<Item = TopicId> {
        self.subscriptions.iter().map(|(topic, _)| topic)
    }

    /// Returns the subscribed topic with this id. The search begins at the `last` one, since responses keep the order of requests.
    pub(crate) fn topic_with_id(
        &self,
        cx: &Context<'_>,
        id: Uuid,
        last: TopicId,
    ) -> Option<TopicId> {
        let mut topics = self.subscriptions.ids_from(last);
        topics.find(|topic| cx.topics.uuid(*topic) == id && self.is_subscribed(*topic))
    }

    /// Returns all partitions, sorted by their topics and indexes.
    pub(crate) fn partitions(&self) -> impl Iterator<Item = &AssignedPartition> {
        self.partitions.values()
    }

    pub(crate) fn partitions_of(&self, topic: TopicId) -> impl Iterator<Item = &AssignedPartition> {
        self.partitions.of(topic)
    }

    /// Returns the largest size for the fetch buffer, as long as the consumer needs one and has none.
    pub(crate) fn wanted_memory(&self) -> Option<usize> {
        let is_waiting = self.buffer.capacity() == 0 && self.topics().next().is_some();
        is_waiting.then_some(MIN_BUFFER_SIZE.max(self.settings.buffer_size as usize))
    }

    pub(crate) fn set_memory(&mut self, memory: ManagedSlice<'d, u8>) {
        self.buffer = FetchBuffer::new(memory);
    }

    /// Empties the fetch buffer, and reserves it as scratch memory for a connection. Returns `false` if it is not available.
    /// The consumer must have no partitions.
    pub(crate) fn reserve_scratch(
        &mut self,
        cx: &mut Context<'_>,
        connection: ConnectionId,
    ) -> bool {
        if self.buffer.capacity() == 0 || self.buffer_user.is_some_and(|user| user != connection) {
            // The response that has the buffer may wait for room.
            self.subscriptions.ids().for_each(|topic| self.drop_records(cx, topic));
            return false;
        }
        self.buffer.reset();
        for subscription in self.subscriptions.values_mut() {
            (subscription.cursor, subscription.long_record) = (None, None);
        }
        self.buffer_user = Some(connection);
        true
    }

    pub(crate) fn scratch(&mut self) -> &mut [u8] {
        self.buffer.memory()
    }

    /// Lends the scratch memory to a function that also changes the consumer.
    pub(crate) fn with_scratch(&mut self, f: impl FnOnce(&mut Self, &[u8])) {
        let mut buffer = core::mem::take(&mut self.buffer);
        f(self, buffer.memory());
        self.buffer = buffer;
    }

    pub(crate) fn release_scratch(&mut self) {
        self.buffer_user = None;
    }
}
