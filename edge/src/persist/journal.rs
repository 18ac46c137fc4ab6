//! Decides what the store does next, and carries state between it and the parts. It does no I/O.

use crate::base::wakers::Interest;
use crate::consumer::Consumer;
use crate::context::Context;
use crate::group::Member;
use crate::persist::format::{self, ENTRY_HEADER_LEN, Key, PartitionValue, Section, ValueBuffer};
use crate::producer::Producer;
use crate::producer::backlog::{Pressure, Reload};
use crate::producer::partition::Saved;
use crate::producer::record::PartitionId;
use crate::status::cause::{Cause, Limit};
use crate::status::problems::Scope;
use core::ops::ControlFlow;

/// The number of records that are pushed before they are synced.
const MAX_UNSYNCED: u16 = 1_000;

/// The number of completed records after which the store is trimmed. Each time saves checkpoints, which wears flash out.
const TRIM_AFTER: u32 = 1_000;

/// The journal at work: its own state, and the parts whose state it saves and restores.
pub(crate) struct Journal<'c, 'd> {
    state: &'c mut JournalState,
    cx: &'c mut Context<'d>,
    producer: &'c mut Producer<'d>,
    consumer: &'c mut Consumer<'d>,
    member: &'c mut Member<'d>,
}

/// The client's view of its store.
#[derive(Default)]
pub(crate) struct JournalState {
    /// The value that is being saved. It stays here if that fails, or if the future is dropped.
    saving: Option<Key>,
    /// The number of records that were pushed since the last sync.
    unsynced: u16,
    /// `true` if the store takes no records until it is trimmed.
    is_full: bool,
    /// `true` if a trim has begun and not ended, so that it has to be repeated.
    is_trimming: bool,
}

/// An operation on the store.
pub(crate) enum StoreOp {
    Save(Key),
    /// Push the oldest record that the store does not have.
    Push,
    Sync,
    /// Forget the oldest records, as far as they are complete.
    Trim,
    /// Read records back to send them.
    Reload,
}

impl JournalState {
    /// Returns `true` while a value is being saved. No batch may be sent meanwhile, since it could depend on the value.
    pub(crate) fn is_saving(&self) -> bool {
        self.saving.is_some()
    }

    /// Returns `true` if the store is about to provide records to send.
    pub(crate) fn is_reloading(
        &self,
        cx: &Context<'_>,
        producer: &Producer<'_>,
        consumer: &Consumer<'_>,
    ) -> bool {
        !cx.problems.contains(Scope::Store) && producer.wants_reload(self.pressure(consumer))
    }

    fn pressure(&self, consumer: &Consumer<'_>) -> Pressure {
        match consumer.wanted_memory() {
            _ if self.is_full => Pressure::StoreFull,
            Some(_) => Pressure::ConsumerWaiting,
            None => Pressure::Normal,
        }
    }
}

impl<'c, 'd> Journal<'c, 'd> {
    pub(crate) fn new(
        state: &'c mut JournalState,
        cx: &'c mut Context<'d>,
        producer: &'c mut Producer<'d>,
        consumer: &'c mut Consumer<'d>,
        member: &'c mut Member<'d>,
    ) -> Self {
        Self { state, cx, producer, consumer, member }
    }

    /// Prepares to load the store. An earlier attempt may have been dropped halfway.
    pub(crate) fn begin_restore(&mut self) {
        self.producer.begin_restore(Section::Producer.keys().len() as u16);
        self.consumer.begin_restore(Section::Consumer.keys().len() as u16);
    }

    /// Restores the next value of a section. Returns `false` at the end of the section.
    ///
    /// # Errors
    /// If the client cannot start with this store.
    pub(crate) fn restore_value(&mut self, section: Section, value: &[u8]) -> Result<bool, Cause> {
        match self.restore(section, value) {
            Ok(()) => Ok(true),
            // The consumer reports the lack of slots when it needs them.
            Err(_) if value.is_empty() || section == Section::Consumer => Ok(false),
            // Another partition would get this one's key, and its records.
            Err(cause) => Err(cause),
        }
    }

    fn restore(&mut self, section: Section, value: &[u8]) -> Result<(), Cause> {
        if section == Section::Identity {
            let (producer_id, member_id) =
                format::decode_identity(value).ok_or(Cause::StoreFailed)?;
            self.producer.restore_id(producer_id);
            self.member.restore_id(self.cx, member_id);
            return Ok(());
        }
        let value = PartitionValue::decode(value).ok_or(Cause::StoreFailed)?;
        let topic = self.cx.intern_topic(value.topic).map_err(Cause::Limit)?;
        self.cx.topics.set_partition_count(topic, value.partition_count);
        // The metadata may have arrived before this partition was known.
        self.cx.topics.invalidate(topic);
        if section == Section::Producer {
            let restored = self.producer.restore_partition(&value.to_checkpoint(topic));
            restored.ok_or(Cause::Limit(Limit::ProducerPartitions))
        } else {
            let (index, offset) = value.to_offset();
            let restored = self.consumer.restore_partition(topic, index, offset);
            restored.ok_or(Cause::Limit(Limit::ConsumerPartitions))
        }
    }

    pub(crate) fn restore_entry(&mut self, entry: &[u8]) {
        if let Some(record) = format::decode_entry(entry) {
            self.producer.restore_record(record);
        }
    }

    /// Starts the producer with a store whose entries can have `max_entry` bytes.
    pub(crate) fn end_restore(&mut self, max_entry: usize) {
        self.producer.start_durable(self.cx, max_entry.saturating_sub(ENTRY_HEADER_LEN));
    }

    /// Returns the next operation, if there is one.
    pub(crate) fn poll_op(&mut self) -> Option<StoreOp> {
        let pressure = self.state.pressure(self.consumer);
        self.producer.spill_stalled(pressure);
        let JournalState { unsynced, is_full, .. } = *self.state;
        if let Some(key) = self.state.saving.or_else(|| self.next_unsaved()) {
            Some(StoreOp::Save(key))
        } else if !is_full && unsynced < MAX_UNSYNCED && self.producer.next_unpushed().is_some() {
            Some(StoreOp::Push)
        } else if unsynced > 0 {
            Some(StoreOp::Sync)
        } else if self.producer.trimmable() >= if is_full { 1 } else { TRIM_AFTER } {
            Some(StoreOp::Trim)
        } else if self.producer.wants_reload(pressure) {
            Some(StoreOp::Reload)
        } else {
            self.state.is_trimming.then_some(StoreOp::Trim)
        }
    }

    fn next_unsaved(&self) -> Option<Key> {
        if self.producer.has_unsaved_id() || self.member.has_unsaved_id() {
            return Some(Key::Identity);
        }
        let invalid = self.producer.partitions().position(|known| known.saved() == Saved::Invalid);
        invalid.map(Key::Producer).or_else(|| self.consumer.next_store_commit().map(Key::Consumer))
    }

    /// Writes the current value of a key, and returns its size. If it changes meanwhile, it is saved once more.
    pub(crate) fn begin_save(&mut self, key: Key, out: &mut ValueBuffer) -> Option<usize> {
        self.state.saving = Some(key);
        let value = match key {
            Key::Identity => {
                let member_id = self.member.checkpoint_id(self.cx);
                return Some(format::encode_identity(
                    self.producer.checkpoint_id(),
                    member_id,
                    out,
                ));
            }
            Key::Producer(id) => {
                PartitionValue::from_checkpoint(self.cx, &self.producer.checkpoint(id)?)
            }
            Key::Consumer(id) => {
                let partition = self.consumer.begin_store_commit(id)?;
                PartitionValue::from_offset(
                    self.cx,
                    partition.topic(),
                    partition.index(),
                    partition.committing()?,
                )
            }
        };
        Some(value.encode(out))
    }

    pub(crate) fn end_save(&mut self) {
        if let Some(Key::Consumer(id)) = self.state.saving.take() {
            self.consumer.end_store_commit(id);
        }
        self.cx.wake(Interest::Network);
        self.cx.wake(Interest::Progress);
    }

    /// Writes the entry for [`StoreOp::Push`], and returns its size.
    pub(crate) fn write_entry(&self, out: &mut [u8]) -> usize {
        self.producer
            .next_unpushed()
            .and_then(|record| format::encode_entry(record, out))
            .unwrap_or(0)
    }

    pub(crate) fn handle_pushed(&mut self) {
        self.state.unsynced += 1;
        self.producer.handle_pushed();
    }

    pub(crate) fn handle_full(&mut self) {
        self.state.is_full = true;
    }

    pub(crate) fn handle_synced(&mut self) {
        self.state.unsynced = 0;
        self.producer.handle_synced(self.cx, self.state.pressure(self.consumer));
    }

    pub(crate) fn begin_reload(&mut self) -> Reload {
        self.producer.begin_reload()
    }

    /// Offers an entry to the producer. Breaks if it has no more room.
    pub(crate) fn reload(&mut self, pass: &mut Reload, entry: &[u8]) -> ControlFlow<()> {
        let Some(record) = format::decode_entry(entry) else { return ControlFlow::Continue(()) };
        self.producer.reload(self.cx, pass, record, self.state.pressure(self.consumer))
    }

    pub(crate) fn end_reload(&mut self, pass: &Reload) {
        self.producer.end_reload(pass);
    }

    /// Begins to trim the store, and returns the partitions that have records in it.
    pub(crate) fn begin_trim(&mut self) -> impl Iterator<Item = PartitionId> + use<> {
        self.state.is_trimming = true;
        self.producer.begin_trim();
        self.producer.partitions().ids()
    }

    /// Returns `true` if an entry is no longer needed.
    pub(crate) fn is_complete(&self, entry: &[u8]) -> bool {
        format::decode_entry(entry).is_none_or(|record| self.producer.is_complete(record))
    }

    /// Returns `true` if the checkpoint of a partition is up to date.
    pub(crate) fn is_saved(&self, id: PartitionId) -> bool {
        self.producer.partitions().get(id).is_none_or(|known| known.saved() == Saved::Current)
    }

    pub(crate) fn end_trim(&mut self) {
        (self.state.is_full, self.state.is_trimming) = (false, false);
    }

    /// Notes whether the store works.
    pub(crate) fn handle_result(&mut self, result: Result<(), Cause>) {
        match result {
            Ok(()) => self.cx.resolve(Scope::Store),
            Err(cause) => self.cx.raise(Scope::Store, cause),
        }
    }
}
