//! The aborted transactions of the partition whose batches are arriving. They are kept at the end of the fetch buffer.

use crate::consumer::buffer::{FetchBuffer, TRANSACTION};
use kafka_codec::record::{BATCH_HEADER_LEN, BatchHeader};

impl FetchBuffer<'_> {
    pub(crate) fn has_room_for_aborted(&self) -> bool {
        self.end + BATCH_HEADER_LEN + TRANSACTION <= self.capacity()
    }

    /// Remembers an aborted transaction, if there is room.
    pub(crate) fn add_aborted(&mut self, producer_id: i64, first_offset: i64) {
        if !self.has_room_for_aborted() {
            self.lacks_aborted = true;
            return;
        }
        self.aborted += 1;
        self.set_aborted(self.capacity(), producer_id, first_offset);
    }

    fn set_aborted(&mut self, position: usize, producer_id: i64, first_offset: i64) {
        let bytes = self.bytes.get_mut(position..).and_then(<[u8]>::first_chunk_mut::<TRANSACTION>);
        if let Some(bytes) = bytes {
            let (high, low) = (producer_id as u64, first_offset as u64);
            *bytes = (u128::from(high) << 64 | u128::from(low)).to_le_bytes();
        }
    }

    /// Returns the position of an aborted transaction that contains a batch, or that ends with it.
    fn transaction_of(&self, header: &BatchHeader) -> Option<usize> {
        let mut positions = (self.capacity()..self.bytes.len()).step_by(TRANSACTION);
        positions.find(|position| {
            self.aborted_at(*position).is_some_and(|(producer_id, first_offset)| {
                producer_id == header.producer_id && first_offset <= header.last_offset()
            })
        })
    }

    fn aborted_at(&self, position: usize) -> Option<(i64, i64)> {
        let both = u128::from_le_bytes(*self.bytes.get(position..)?.first_chunk()?);
        Some(((both >> 64) as i64, both as i64))
    }

    /// Returns `true` if a batch belongs to an aborted transaction, or `None` if there was no room to remember that.
    pub(crate) fn is_aborted(&self, header: &BatchHeader) -> Option<bool> {
        let is_aborted =
            header.attributes.is_transactional() && self.transaction_of(header).is_some();
        let is_sure = is_aborted || !self.lacks_aborted || !header.attributes.is_transactional();
        is_sure.then_some(is_aborted)
    }

    /// Forgets the aborted transactions that end with this batch.
    pub(crate) fn end_aborted(&mut self, header: &BatchHeader) {
        while let Some(position) = self.transaction_of(header) {
            if let Some((producer_id, first_offset)) = self.aborted_at(self.capacity()) {
                self.set_aborted(position, producer_id, first_offset);
            }
            self.aborted -= 1;
        }
    }

    /// Forgets all aborted transactions.
    pub(crate) fn forget_aborted(&mut self) {
        (self.aborted, self.lacks_aborted) = (0, false);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::managed::ManagedSlice;
    use kafka_codec::record::{BatchBuilder, BatchOptions, Record, RecordBatch};

    /// Returns the header of a batch with one record.
    fn header(producer_id: i64, base_offset: i64, transactional: bool) -> BatchHeader {
        let options =
            BatchOptions { producer_id, base_offset, transactional, ..BatchOptions::default() };
        let mut buffer = [0; 100];
        let mut batch = BatchBuilder::new(&mut buffer, options).unwrap();
        batch.append(&Record::default()).unwrap();
        let len = batch.finish();
        RecordBatch::decode(&buffer[..len]).unwrap().header()
    }

    #[test]
    fn an_aborted_transaction_lasts_from_its_first_offset_to_its_marker() {
        let mut bytes = [0; 200];
        let mut buffer = FetchBuffer::new(ManagedSlice::Borrowed(&mut bytes));
        for (producer_id, first_offset) in [(7, 10), (8, 5), (7, 30)] {
            buffer.add_aborted(producer_id, first_offset);
        }
        assert_eq!(buffer.capacity(), 200 - 3 * TRANSACTION);
        let check = |buffer: &FetchBuffer<'_>, expected: [(i64, i64, bool); 4]| {
            for (producer_id, offset, is_aborted) in expected {
                let of = |is_transactional| header(producer_id, offset, is_transactional);
                assert_eq!(
                    buffer.is_aborted(&of(true)),
                    Some(is_aborted),
                    "{producer_id} {offset}"
                );
                assert_eq!(buffer.is_aborted(&of(false)), Some(false));
            }
        };
        check(&buffer, [(7, 8, false), (7, 10, true), (8, 5, true), (9, 50, false)]);
        buffer.end_aborted(&header(7, 20, true));
        assert_eq!(buffer.capacity(), 200 - 2 * TRANSACTION);
        check(&buffer, [(7, 25, false), (7, 30, true), (8, 25, true), (9, 50, false)]);
    }

    #[test]
    fn without_room_for_all_transactions_some_batches_are_in_doubt() {
        // There is always room for the header of a batch.
        for size in [TRANSACTION, 2 * TRANSACTION - 1] {
            let mut buffer = FetchBuffer::new(vec![0; BATCH_HEADER_LEN + size].into());
            buffer.add_aborted(7, 0);
            assert_eq!(buffer.is_aborted(&header(8, 0, true)), Some(false));
            buffer.add_aborted(8, 0);
            assert_eq!(buffer.is_aborted(&header(7, 0, true)), Some(true));
            assert_eq!(buffer.is_aborted(&header(8, 0, true)), None);
            assert_eq!(buffer.is_aborted(&header(8, 0, false)), Some(false));
            buffer.forget_aborted();
            assert_eq!(buffer.is_aborted(&header(8, 0, true)), Some(false));
        }
    }
}
