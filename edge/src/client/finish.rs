//! Tells a device when it can switch its power off.

use crate::client::Client;

/// The effect of a loss of power at this moment. [`Kafka::try_finish`](crate::Kafka::try_finish) returns it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum PowerOff {
    /// Records, acknowledgements or offsets are only in memory. With a store, this ends as soon as that has caught up, unless it
    /// is full or fails.
    Unsafe,
    /// Nothing is lost, and the next start continues the work.
    Safe,
    /// No work is left: all records are delivered or refused, the program has consumed its topics to their end, and the
    /// offsets are committed.
    Done,
}

impl Client<'_> {
    /// Ends the linger of batches, and commits the offsets of processed records.
    pub(crate) fn poll_finish(&mut self) -> PowerOff {
        let (is_flushed, is_committed) = (
            self.poll_flush().is_some(),
            self.consumer
                .used_assignment_mut()
                .is_none_or(|assignment| assignment.poll_processed(&mut self.cx)),
        );
        let is_at_risk = match self.producer.is_durable() {
            true => {
                self.producer.outbox().has_unstored(self.producer.sender())
                    || self.journal.has_unsynced()
                    || !is_committed && !self.consumer.assignment().uses_group()
            }
            false => !self.producer.is_idle(),
        };
        // A member that has left has nothing to read.
        let is_read = self.member.has_left_for_good()
            || self.consumer.used().is_none_or(|consumer| consumer.is_settled(&self.cx));
        if is_at_risk {
            PowerOff::Unsafe
        } else if is_flushed && is_committed && is_read {
            PowerOff::Done
        } else {
            PowerOff::Safe
        }
    }
}
