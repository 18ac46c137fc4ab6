//! Chooses the partition of a record, and finds a slot for it, if there is no store.

use crate::base::ids::TopicId;
use crate::context::Context;
use crate::producer::partition::Partition;
use crate::producer::record::{PartitionId, SendError, Target};
use crate::producer::{Mode, Producer};

impl Producer<'_> {
    /// Returns the partition for a record, or `None` if it cannot be known yet.
    ///
    /// # Errors
    /// [`SendError::Full`] if all slots are busy.
    pub(super) fn choose_partition(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        target: Target,
    ) -> Result<Option<PartitionId>, SendError> {
        if self.mode != Mode::Volatile || self.unpartitioned(topic).is_blocked {
            return Ok(None);
        }
        if target == Target::Any {
            return self.sticky_partition(cx, topic).map(Some);
        }
        let count = cx.topics.partition_count(topic);
        let target = target.resolve(count);
        let found = self.partitions.position(|known| {
            known.topic == topic
                && !known.is_closed
                && (known.target == target || known.target == Target::Any)
        });
        if let Some(known) = found.and_then(|id| self.partitions.get_mut(id)) {
            if known.target == Target::Any {
                known.target = target;
                cx.topics.invalidate(topic);
            }
            return Ok(found);
        }
        // Until the number of partitions is known, two slots could turn out to be the same partition.
        let may_collide = |known: &Partition| {
            known.topic == topic && !(known.target.is_resolved() && target.is_resolved())
        };
        if count == 0 && self.partitions.values().any(may_collide) {
            return Ok(None);
        }
        self.add_partition(cx, topic, target).map(Some)
    }

    /// Returns the partition that gets the records of a topic without a key.
    fn sticky_partition(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
    ) -> Result<PartitionId, SendError> {
        let sticky = self.partitions.position(|known| known.topic == topic && known.is_sticky);
        let Some(id) = sticky
            .or_else(|| self.partitions.position(|known| known.topic == topic && !known.is_closed))
        else {
            return self.add_partition(cx, topic, Target::Any);
        };
        if let Some(known) = self.partitions.get_mut(id) {
            known.is_sticky = true;
        }
        Ok(id)
    }

    pub(super) fn add_partition(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        target: Target,
    ) -> Result<PartitionId, SendError> {
        let id =
            self.partitions.vacancy().or_else(|| self.reclaim_slot()).ok_or(SendError::Full)?;
        // Numbers continue in a slot, so that old tickets stay complete.
        let first = self.partitions.get(id).map_or(0, |old| old.completed);
        self.partitions.insert(id, Partition::new(topic, target, first, self.settings.batch_size));
        cx.topics.invalidate(topic);
        Ok(id)
    }

    /// Returns the slot of an idle partition, for another one.
    fn reclaim_slot(&mut self) -> Option<PartitionId> {
        let id = self.partitions.position(|known| known.is_idle() && !known.is_sticky)?;
        // If the new partition had a slot before, its sequence numbers are forgotten. In a new epoch, they begin at 0.
        self.identity.bump();
        Some(id)
    }
}
