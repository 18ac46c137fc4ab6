//! Enlarges the fetch buffer of a host for one compressed batch, until the program has read it.

use crate::base::bytes::copy;
use crate::base::managed::ManagedSlice;
use crate::consumer::buffer::{Arrival, FetchBuffer};
use kafka_codec::record::BATCH_HEADER_LEN;

impl FetchBuffer<'_> {
    pub(crate) fn can_enlarge(&self) -> bool {
        matches!(self.bytes, ManagedSlice::Owned(_))
    }

    /// Raises the capacity for the arriving batch. Returns `false` if it is that high already, or other batches have unread records.
    pub(crate) fn enlarge(&mut self, capacity: usize) -> bool {
        let is_needed = self.can_enlarge() && self.unread == 0 && capacity > self.capacity();
        if is_needed {
            self.usual_len.get_or_insert(self.bytes.len());
            self.reallocate(capacity + (self.bytes.len() - self.capacity()));
        }
        is_needed
    }

    pub(super) fn is_enlarged(&self) -> bool {
        self.usual_len.is_some()
    }

    /// Returns to the usual size once no batch needs more.
    pub(super) fn shrink(&mut self) {
        let is_empty =
            self.unread == 0 && matches!(self.arrival, Arrival::Header | Arrival::Discarded);
        if let Some(len) = self.usual_len.take_if(|_| is_empty) {
            // The aborted transactions of a later partition may have taken some of the added room.
            if self.bytes.len() - self.capacity() + BATCH_HEADER_LEN > len {
                (self.aborted, self.lacks_aborted) = (0, true);
            }
            self.reallocate(len);
        }
    }

    /// Moves the arriving batch and the aborted transactions to new memory, which is resident only where it is written.
    fn reallocate(&mut self, len: usize) {
        let mut bytes = vec![0; len];
        let aborted = self.bytes.get(self.capacity()..).unwrap_or_default();
        copy(aborted, bytes.get_mut(len.saturating_sub(aborted.len())..).unwrap_or_default());
        let end = copy(self.bytes.get(self.ready..self.end).unwrap_or_default(), &mut bytes);
        (self.bytes, self.ready, self.end) = (bytes.into(), 0, end);
    }
}
