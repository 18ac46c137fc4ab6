//! Carries the state of the parts to the values of a store, and back.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::{BacklogId, TopicId, ValueKey};
use crate::consumer::assignment::offsets::StoredOffset;
use crate::outbox::inventory::Totals;
use crate::outbox::snapshot::Part;
use crate::persist::budget::Budget;
use crate::persist::entry::HEADER_LEN;
use crate::persist::format1::{FIRST_OFFSET_KEY, Slot};
use crate::persist::hints::Hints;
use crate::persist::journal::Journal;
use crate::persist::operation::Item;
use crate::persist::value::{self, IdentitySnapshot, OffsetSnapshot, Value, ValueBuffer};
use crate::status::cause::{Cause, Limit, StoreFault};

/// The findings of the first pass through the values.
#[derive(Default)]
pub(crate) struct Survey {
    pub(crate) totals: Totals,
    pub(crate) device: Fingerprint,
    pub(crate) has_lost_values: bool,
    pub(crate) has_format_1: bool,
    pub(crate) partitions: usize,
    /// The slots that the client has too few of for these values.
    pub(crate) limit: Option<Limit>,
}

impl Journal<'_, '_> {
    /// Prepares to load the store.
    pub(crate) fn begin_restore(
        &mut self,
        max_key: u16,
        max_entry: usize,
        max_value: usize,
        value_overhead: u16,
    ) {
        (self.state.max_value, self.state.hints) = (max_value.min(max_entry), Hints::default());
        (self.state.max_key, self.state.max_entry, self.state.offsets) = (max_key, max_entry, 0);
        self.outbox.begin_restore(self.sender);
        // Offsets may take half of the keys, and partitions and backlogs a quarter each.
        self.consumer.assignment_mut().limit(max_key / 2 + 1);
        self.state.budget = Budget::new(value_overhead.into());
    }

    /// Restores a value that depends on no other.
    pub(crate) fn survey(
        &mut self,
        survey: &mut Survey,
        key: ValueKey,
        value: &[u8],
    ) -> Result<(), Cause> {
        if value::is_newer(value) {
            return Err(Cause::Store(StoreFault::NewerFormat));
        }
        value::merge_totals(value, &mut survey.totals);
        match Value::decode(value) {
            Some(Value::Identity(identity)) => {
                (self.state.identity_key, survey.device) = (Some(key), identity.device);
                self.cx.cluster.restore(identity.cluster, identity.cluster_changes);
                self.sender.identity_mut().restore(self.cx, identity.producer);
                self.state.hints.is_distrusted = identity.distrusts_hints;
            }
            Some(Value::Hint(hint)) => self.state.hints.restore(key, &hint, value::name_of(value)),
            Some(Value::Backlog(backlog)) => {
                self.state.budget.backlog_bytes +=
                    self.state.budget.named_size(value::name_of(value).len());
                survey.limit = survey
                    .limit
                    .or(self.outbox.restore_backlog(key, value::name_of(value), &backlog).err());
            }
            Some(Value::Partition(_))
                if survey.partitions == self.sender.partitions().capacity() =>
            {
                survey.limit = Some(Limit::ProducerPartitions)
            }
            Some(Value::Partition(_)) => survey.partitions += 1,
            Some(_) => {}
            None if Slot::decode(value).is_some() => {
                survey.has_format_1 |= key.get() < FIRST_OFFSET_KEY
            }
            None => survey.has_lost_values = true,
        }
        Ok(())
    }

    /// Restores a value in the second pass.
    pub(crate) fn restore(&mut self, key: ValueKey, value: &[u8]) -> Result<(), Cause> {
        if let Some((_, name)) = self.offset_in(value) {
            self.state.offsets += 1;
            self.state.budget.offset_bytes += self.state.budget.named_size(name.len());
        }
        match Value::decode(value) {
            Some(Value::Partition(partition)) => self
                .outbox
                .restore_partition(self.sender, self.cx, key, &partition)
                .map_err(Cause::Limit),
            _ => Ok(()),
        }
    }

    /// Restores the totals, before the second pass. The store has synced the records before `synced_end`.
    pub(crate) fn restore_totals(&mut self, totals: &Totals, synced_end: u64) {
        // If the store has no numbered entry, no gap can come from compaction.
        self.outbox
            .inventory_mut()
            .restore(Totals { stored: totals.stored.max(synced_end), ..*totals }, synced_end > 0);
    }

    /// Starts the producer after the first census. `member` is the value with the member id.
    pub(crate) fn end_restore(&mut self, survey: &Survey, member: &[u8]) {
        if self.state.device.is_empty() {
            self.state.device = survey.device;
            // The store may be a backup or a clone, whose next sequence numbers the brokers would take for repetitions.
            self.sender.identity_mut().forget();
        }
        let (_, member_id) = value::decode_member(member);
        if self.state.device == survey.device {
            self.member.restore_id(self.cx, member_id);
        } else {
            // Without a device id, the store may or may not be a copy.
            if survey.device.is_empty() {
                self.sender.identity_mut().renounce()
            } else {
                self.outbox.disown(self.sender, self.cx)
            }
            if !member_id.is_empty() {
                self.member.mark_id_unsaved(self.cx);
            }
        }
        if survey.has_lost_values {
            self.outbox.distrust_store(self.sender, self.cx);
        }
        self.outbox.start(
            self.sender,
            self.cx,
            self.state.max_entry.saturating_sub(HEADER_LEN),
            self.state.max_key / 4,
        );
    }

    pub(crate) fn handle_name(&mut self, id: BacklogId, value: &[u8]) {
        self.outbox.catalog_mut().handle_name(self.sender, self.cx, id, value::name_of(value));
    }

    /// Returns the offset in a value and the name of its topic, unless it belongs to an earlier cluster.
    fn offset_in<'v>(&self, value: &'v [u8]) -> Option<(OffsetSnapshot, &'v [u8])> {
        let (offset, name) = match Value::decode(value) {
            Some(Value::Offset(offset)) => (offset, value::name_of(value)),
            _ => Slot::decode(value).map(|(slot, name)| (slot.to_offset(), name))?,
        };
        (offset.cluster_changes == self.cx.cluster.changes()).then_some((offset, name))
    }

    /// Restores a value if it is an offset in a chosen partition of a topic. Returns the number of partitions that the topic had then.
    pub(crate) fn restore_offset(
        &mut self,
        topic: TopicId,
        key: ValueKey,
        value: &[u8],
    ) -> Option<i32> {
        self.consumer.used_assignment()?;
        let (OffsetSnapshot { index, partition_count, offset, lineage, handover, .. }, _) =
            self.offset_in(value).filter(|(_, name)| *name == self.cx.topic_name(topic))?;
        let stored = StoredOffset { index, partition_count, offset, lineage, handover };
        self.consumer
            .assignment_mut()
            .restore_partition(self.cx, topic, key, &stored)
            .then_some(partition_count)
    }

    pub(crate) fn max_key(&self) -> u16 {
        self.state.max_key
    }

    /// Returns the first key that may be free.
    pub(crate) fn first_candidate_key(&self) -> u16 {
        self.state.used_keys.saturating_add(1)
    }

    /// Returns `true` if a new item may take the key of a value.
    pub(crate) fn is_free(&self, key: ValueKey, value: &[u8]) -> bool {
        self.offset_in(value).is_none()
            && !self.state.hints.has_key(key)
            && matches!(
                Value::decode(value),
                None | Some(Value::Free | Value::Offset(_) | Value::Hint(_))
            )
    }

    /// Gives a key to an item that had none.
    pub(crate) fn claim_key(&mut self, item: Item, key: ValueKey) {
        let size = self.state.budget.named_size(self.name_len(item));
        match item {
            Item::Producer(Part::Backlog(_)) => self.state.budget.backlog_bytes += size,
            Item::Offset(_) => {
                self.state.offsets += 1;
                self.state.budget.offset_bytes += size;
            }
            Item::Producer(_) | Item::Hint(_) | Item::Evicted => {}
        }
        (self.state.used_keys, self.state.saving) = (key.get(), Some((item, key)));
    }

    /// Schedules the removal of a value if it is an offset in a partition that the program no longer reads. Returns `true` in that case.
    pub(crate) fn evict(&mut self, key: ValueKey, value: &[u8]) -> bool {
        let is_unread = |name| {
            self.consumer
                .used_assignment()
                .is_some_and(|assignment| assignment.may_evict(self.cx, name, key))
        };
        let Some((_, name)) = self.offset_in(value).filter(|(_, name)| is_unread(*name)) else {
            return false;
        };
        let budget = &mut self.state.budget;
        budget.offset_bytes = budget.offset_bytes.saturating_sub(budget.named_size(name.len()));
        self.state.saving = Some((Item::Evicted, key));
        true
    }

    /// Counts an eviction. One that makes room also counts if it has found no offset, so that the search ends.
    pub(crate) fn end_eviction(&mut self) {
        if self.state.saving.is_some() || !self.consumer.assignment_mut().end_evictions() {
            self.state.offsets = self.state.offsets.saturating_sub(1);
        }
    }

    /// Returns the size of the name that the value of a new item gets.
    pub(super) fn name_len(&self, item: Item) -> usize {
        let topic = match item {
            Item::Producer(Part::Backlog(id)) => self.outbox.topic_of(id),
            Item::Offset(id) => {
                self.consumer.used_assignment().and_then(|assignment| assignment.topic_of(id))
            }
            Item::Producer(_) | Item::Hint(_) | Item::Evicted => None,
        };
        topic.map_or(0, |topic| self.cx.topic_name(topic).len())
    }

    /// Writes the current value of an item, and returns its size. If it changes meanwhile, it is saved once more.
    ///
    /// For a backlog, `out` has to begin with the `name_len` bytes of the name that it has in the store, if any.
    pub(crate) fn begin_save(
        &mut self,
        item: Item,
        key: ValueKey,
        name_len: usize,
        out: &mut ValueBuffer,
    ) -> usize {
        let is_retry = self.state.saving.replace((item, key)).is_some();
        self.state.has_unsynced_values = true;
        let snapshot = match item {
            Item::Hint(partition) => self.snapshot_hint(partition, key, out),
            _ => self.snapshot(item, key).map(|(value, topic)| match topic {
                TopicId::NONE => (value, name_len),
                _ => (value, value::put_name(self.cx.topic_name(topic), out)),
            }),
        };
        let (mut value, name_len) = match snapshot {
            Some(snapshot) => snapshot,
            None => {
                self.state.used_keys = self.state.used_keys.min(key.get() - 1);
                if matches!(item, Item::Producer(Part::Backlog(_))) && !is_retry {
                    let budget = &mut self.state.budget;
                    budget.backlog_bytes =
                        budget.backlog_bytes.saturating_sub(budget.named_size(name_len));
                }
                (Value::Free, 0)
            }
        };
        let is_too_long =
            |value: &Value| value.len(self.outbox.totals(), name_len) > self.state.max_value;
        if (is_too_long(&value) || !self.state.has_spare_room)
            && let Value::Partition(partition) = &mut value
        {
            partition.shorten();
        }
        if is_too_long(&value)
            && let Value::Partition(partition) = &mut value
        {
            partition.drop_tag();
        }
        value.encode(self.outbox.totals(), name_len, out)
    }

    /// Returns the value of an item and the topic that it names, or `None` if the item is gone.
    fn snapshot(&mut self, item: Item, key: ValueKey) -> Option<(Value, TopicId)> {
        let (cluster, cluster_changes) = (self.cx.cluster.id(), self.cx.cluster.changes());
        Some(match item {
            Item::Producer(Part::Identity) => {
                self.state.identity_key = Some(key);
                let (producer, device) =
                    (self.outbox.snapshot_identity(self.sender), self.state.device);
                (
                    Value::Identity(IdentitySnapshot {
                        producer,
                        cluster,
                        cluster_changes,
                        device,
                        distrusts_hints: self.state.hints.is_distrusted,
                    }),
                    TopicId::NONE,
                )
            }
            Item::Producer(Part::Backlog(id)) => {
                let (backlog, topic) = self.outbox.snapshot_backlog(self.sender, id, key)?;
                (Value::Backlog(backlog), topic)
            }
            Item::Producer(Part::Partition(id)) => (
                Value::Partition(self.outbox.snapshot_partition(self.sender, self.cx, id, key)?),
                TopicId::NONE,
            ),
            Item::Hint(_) | Item::Evicted => return None,
            Item::Offset(id) => {
                let partition =
                    *self.consumer.used_assignment_mut()?.begin_store_commit(id, key)?;
                let (topic, index, offset) =
                    (partition.topic(), partition.index(), partition.committing()?);
                let partition_count =
                    self.consumer.assignment().stored_partition_count(self.cx, topic);
                (
                    Value::Offset(OffsetSnapshot {
                        index,
                        partition_count,
                        offset,
                        lineage: partition.lineage(),
                        handover: partition.handover(),
                        cluster_changes,
                    }),
                    topic,
                )
            }
        })
    }

    pub(crate) fn end_save(&mut self) {
        self.state.saving = None;
    }

    /// Writes the value with the member id, and returns its size.
    pub(crate) fn begin_save_member(&mut self, out: &mut ValueBuffer) -> usize {
        self.state.has_unsynced_values = true;
        value::encode_member(self.member.id(self.cx), out)
    }

    pub(crate) fn end_save_member(&mut self, value: &[u8]) {
        self.member.handle_id_saved(self.cx, value::decode_member(value).1);
    }
}
