//! Starts a client with the contents of its store.

use crate::outbox::inventory::Totals;
use crate::persist::entry;
use crate::persist::format1::FIRST_OFFSET_KEY;
use crate::persist::state::Survey;
use crate::persist::value::{MEMBER_KEY, Value};
use crate::status::cause::{Cause, Limit};
use crate::store::worker::{SharedClient, StoreCalls, Worker};
use core::ops::ControlFlow;

/// The number of consecutive values that a store can lose without hiding those after them.
const MAX_LOST_KEYS: u16 = 64;

impl<C: SharedClient, S: StoreCalls> Worker<'_, C, S> {
    pub(super) async fn restore(&mut self) -> Result<(), Cause> {
        let (shared, info) = (self.shared, self.store.open().await?);
        if info.has_lost_values {
            self.fill_lost_keys(info.max_key).await?;
        }
        let mut survey;
        loop {
            let max_entry = self.store.max_entry();
            shared.journal(|journal| {
                journal.begin_restore(info.max_key, max_entry, info.max_value, info.value_overhead)
            });
            survey = Survey { has_lost_values: info.has_lost_values, ..Survey::default() };
            self.find_value(1, &mut |journal, key, value| {
                journal.survey(&mut survey, key, value).map(|()| false)
            })
            .await?;
            // The writes of a killed process may not be on the disk yet. After a loss of values, the sync waits
            // for the values that record it, since the store then stops reporting it.
            if !info.has_lost_values {
                self.store.commit().await?;
            }
            match survey.limit {
                _ if survey.has_format_1 => self.migrate(&mut survey.totals).await?,
                Some(limit) => self.free_slots(&mut survey.totals, limit).await?,
                None => break,
            }
        }
        shared.journal(|journal| journal.restore_totals(&survey.totals, info.synced_end));
        self.find_value(1, &mut |journal, key, value| journal.restore(key, value).map(|()| false))
            .await?;
        self.execute(&mut shared.journal(|journal| journal.begin_census())).await?;
        self.load(MEMBER_KEY).await?;
        shared.with(|client| client.start_durable(&survey, self.value()));
        Ok(())
    }

    /// Marks the keys of lost values as free. Otherwise, the first of them would end each search.
    async fn fill_lost_keys(&mut self, max_key: u16) -> Result<(), Cause> {
        let mut first_missing = 1;
        for key in 1..max_key {
            if key == FIRST_OFFSET_KEY && key - first_missing > MAX_LOST_KEYS {
                first_missing = key;
            } else if key > FIRST_OFFSET_KEY && key - first_missing > MAX_LOST_KEYS {
                break;
            }
            self.load(key).await?;
            if self.len > 0 {
                self.len = Value::Free.encode(&Totals::default(), 0, &mut self.buffer);
                for lost in core::mem::replace(&mut first_missing, key + 1)..key {
                    self.save(lost).await?;
                }
            }
        }
        Ok(())
    }

    /// Frees all slots of the producer, since an earlier program had more. Fails with `limit` if records still need them.
    async fn free_slots(&mut self, totals: &mut Totals, limit: Limit) -> Result<(), Cause> {
        let mut end = totals.stored;
        self.store
            .scan(end, &mut |entry| {
                end = entry::decode(entry).map_or(0, |record| record.number + 1).max(end);
                ControlFlow::Continue(())
            })
            .await?;
        if totals.completed() < end {
            return Err(Cause::Limit(limit));
        }
        totals.oldest = end;
        // The producer id goes before the sequence numbers that it has used.
        for matches in [Value::has_identity, Value::takes_slot] {
            let mut first = 1;
            while let Some(key) = self
                .find_value(first, &mut |_, _, value| {
                    Ok(Value::decode(value).as_ref().is_some_and(matches))
                })
                .await?
                && let Some(value) = Value::decode(self.value()).filter(matches)
            {
                (first, self.len) = (key.get(), value.reset().encode(totals, 0, &mut self.buffer));
                self.save(first).await?;
            }
        }
        Ok(())
    }
}
