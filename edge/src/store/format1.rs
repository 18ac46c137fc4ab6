//! Replaces the values of store format 1 at the start. `outbox::format1` then drains its entries.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::ValueKey;
use crate::outbox::inventory::Totals;
use crate::persist::entry;
use crate::persist::format1::{FIRST_OFFSET_KEY, Slot};
use crate::persist::value::{self, MEMBER_KEY, Value};
use crate::status::cause::{Cause, StoreFault};
use crate::store::worker::{SharedClient, StoreCalls, Worker};
use core::ops::ControlFlow;

/// The number of slots of format 1 whose entries one pass counts.
const SLOTS_PER_PASS: usize = 8;

impl<C: SharedClient, S: StoreCalls> Worker<'_, C, S> {
    /// Replaces the next producer slots of format 1, each with one write. Their entries stay as they are.
    pub(super) async fn migrate(&mut self, totals: &mut Totals) -> Result<(), Cause> {
        let first = self
            .find_value(1, &mut |_, _, value| Ok(Slot::decode(value).is_some()))
            .await?
            .map_or(1, ValueKey::get);
        let mut ends = [0; SLOTS_PER_PASS];
        self.store
            .scan(0, &mut |entry| {
                if let Some(record) = entry::decode(entry).filter(|record| record.target.is_none())
                    && let Some(end) =
                        ends.get_mut(usize::from(record.owner.get().wrapping_sub(first)))
                {
                    *end = (record.number + 1).max(*end);
                }
                ControlFlow::Continue(())
            })
            .await?;
        self.load(MEMBER_KEY).await?;
        let (producer_id, _) = value::decode_member(self.value());
        for (key, end) in (first..FIRST_OFFSET_KEY).zip(&ends) {
            self.load(key).await?;
            let Some((slot, name)) = Slot::decode(self.value()) else { break };
            let backlog = self.migrate_topic(key, &slot, Fingerprint::of(name)).await?;
            self.len = slot.to_partition(producer_id, backlog, *end, totals).encode(
                totals,
                0,
                &mut self.buffer,
            );
            self.save(key).await?;
        }
        Ok(())
    }

    /// Returns the key of the backlog for the slot at `key`, and adds one if its topic has none.
    async fn migrate_topic(
        &mut self,
        key: u16,
        slot: &Slot,
        name: Fingerprint,
    ) -> Result<ValueKey, Cause> {
        let mut is_known = false;
        let backlog = self
            .find_value(1, &mut |_, _, value| {
                is_known = matches!(Value::decode(value), Some(Value::Backlog(_)))
                    && Fingerprint::of(value::name_of(value)) == name;
                Ok(is_known)
            })
            .await?
            .ok_or(Cause::Store(StoreFault::NoRoomForValues))?;
        if !is_known || slot.is_sticky() {
            self.load(key).await?;
            let name_len = Slot::keep_name(&mut self.buffer, self.len);
            self.len = slot.to_backlog().encode(&Totals::default(), name_len, &mut self.buffer);
            self.save(backlog.get()).await?;
        }
        Ok(backlog)
    }
}
