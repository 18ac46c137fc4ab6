//! The producer as brokers know it.

use crate::base::time::Time;
use crate::producer::checkpoint::Saved;

/// The source of producer ids and epochs for partitions that begin at sequence number 0.
///
/// A partition keeps the pair that it has taken. Whenever one gives its pair up, the epoch rises, so that no sequence number
/// is used twice.
#[derive(Default)]
pub(super) struct Identity {
    pub(super) current: ProducerEpoch,
    pub(super) saved: Saved,
    /// The number of consecutive requests for a producer id that were refused.
    pub(super) failures: u8,
    /// The end of the backoff after that.
    pub(super) retry_at: Time,
}

/// A producer id and an epoch, or by default none.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct ProducerEpoch {
    pub(crate) id: i64,
    pub(crate) epoch: i16,
}

impl Default for ProducerEpoch {
    fn default() -> Self {
        Self { id: -1, epoch: 0 }
    }
}

impl ProducerEpoch {
    pub(crate) fn is_valid(self) -> bool {
        self.id >= 0
    }
}

impl Identity {
    pub(super) fn set(&mut self, current: ProducerEpoch) {
        *self = Self { current, saved: Saved::Behind, ..Self::default() };
    }

    /// Gives the producer id up, so that a new one is requested.
    pub(super) fn renounce(&mut self) {
        self.set(ProducerEpoch::default());
    }

    /// Raises the epoch. After the last one comes a new producer id.
    pub(super) fn bump(&mut self) {
        match self.current.epoch.checked_add(1) {
            Some(epoch) => self.set(ProducerEpoch { epoch, ..self.current }),
            None => self.renounce(),
        }
    }
}
