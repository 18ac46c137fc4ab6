//! Chooses the partition of a record, and finds a slot for it.

use crate::base::ids::TopicId;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::partition::{Partition, Saved};
use crate::producer::record::{PartitionId, SendError, Target};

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
        if !self.is_started() || self.unpartitioned(topic).is_blocked {
            return Ok(None);
        }
        if target == Target::Any {
            return self.sticky_partition(cx, topic).map(Some);
        }
        let count = cx.topics.partition_count(topic);
        let target = target.resolve(count);
        let found = self.partitions.position(|known| {
            known.topic == topic && (known.target == target || known.target == Target::Any)
        });
        if let Some(known) = found.and_then(|id| self.partitions.get_mut(id)) {
            if known.target == Target::Any {
                (known.target, known.saved) = (target, Saved::Invalid);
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
        let Some(id) = sticky.or_else(|| self.partitions.position(|known| known.topic == topic))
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
        // Numbers continue in a slot, so that old tickets and stored records stay complete.
        let first = self.partitions.get(id).map_or(0, |old| old.completed);
        let (epoch, batch_size) = (self.identity.last_epoch, self.settings.batch_size);
        self.partitions.insert(id, Partition::new(topic, target, epoch, first, batch_size));
        cx.topics.invalidate(topic);
        Ok(id)
    }

    /// Returns the slot of an idle partition, for another one.
    fn reclaim_slot(&mut self) -> Option<PartitionId> {
        if self.identity.last_epoch == i16::MAX {
            if !self.partitions.values().all(Partition::is_idle) {
                return None;
            }
            (self.identity.id, self.identity.last_epoch) = (None, 0);
            self.partitions.values_mut().for_each(|partition| partition.begin_epoch(0));
        }
        let id = self.partitions.position(|known| known.is_idle() && !known.is_sticky)?;
        // If the new partition had a slot before, its sequence numbers are forgotten. In a new epoch, they begin at 0.
        self.identity.last_epoch += 1;
        Some(id)
    }
}
