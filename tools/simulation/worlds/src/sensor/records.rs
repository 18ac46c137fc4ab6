//! The records that the program of a sensor sends.

use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::oracle::causes;
use crate::oracle::ledger::Draft;
use crate::program::draw_timestamp;
use crate::sensor::Run;
use crate::trace::trace;
use kafka_sensor::Cause;

impl<const W: usize, const P: usize> Run<'_, W, P> {
    /// Sends records with random sizes and timestamps.
    pub(super) fn send_random(&mut self, count: usize) -> Verdict {
        let (oversized, timed) = (self.dice.pick(&[10, 50, 100]), self.dice.pick(&[30, 100]));
        for _ in 0..count {
            let len = match self.world.topics[0].max_message_bytes {
                Some(limit) if self.dice.percent(oversized) => limit + 20,
                Some(limit) => self.dice.size(8..=limit - 120),
                None => self.dice.size(8..=self.world.firmware.max_value),
            };
            let now = self.modem.site.cluster().timestamp();
            let timestamp = draw_timestamp(self.world, &mut self.dice, now)
                .or(self.world.has(Feature::ClockStamps).then(|| self.modem.unix_millis()))
                .filter(|_| self.dice.percent(timed));
            self.send(len, timestamp)?;
        }
        Ok(())
    }

    pub(super) fn send(&mut self, len: usize, timestamp: Option<i64>) -> Verdict {
        _ = self.store(len, timestamp)?;
        self.audit()
    }

    /// Passes a record to the sensor, and returns the result. The program discards it if the flash is full.
    pub(super) fn store(
        &mut self,
        len: usize,
        timestamp: Option<i64>,
    ) -> Verdict<Result<(), Cause>> {
        let id = self.next_id;
        let value = self.dice.pad(format!("#{id}-"), len);
        self.next_id += 1;
        let result = match timestamp {
            Some(time) => self.sensor().send_at(value.as_bytes(), time),
            None => self.sensor().send(value.as_bytes()),
        };
        trace!("send", "#{id}, {len} B at {timestamp:?}: {result:?}");
        if result == Err(Cause::Full) {
            // The record stays out of the ledger, so the oracles fail if it is ever counted or written.
            let status = self.status();
            ensure!(
                !self.world.has(Feature::DropOldest),
                "progress: the oldest record is not dropped",
                "{status:?}"
            );
            self.counts.check_full(&self.oracle.ledger, &status)?;
        } else {
            result.err().map_or(Ok(()), |cause| causes::check(self.world, cause))?;
            let draft =
                Draft { id, topic: self.image.topic, route: self.setup.route(), value, timestamp };
            // A real `send` does not return if the power fails while it writes the mark.
            let is_confirmed = result.is_ok() && !self.board.is_torn();
            self.counts.take(&mut self.oracle.ledger, draft, is_confirmed);
        }
        Ok(result)
    }
}
