//! Batches that have arrived, until the program has read their records.

use crate::base::bytes::shift;
use crate::base::managed::ManagedSlice;
use crate::consumer::decompressor::Decompressor;
use kafka_codec::Result;
use kafka_codec::record::{BATCH_HEADER_LEN, BatchCrc, BatchHeader, RecordBatch};

/// The batches that have arrived, one after another, in a part of the client's memory.
///
/// The program sees a batch once all of it has arrived and its checksum is right. Only a batch that is larger than the
/// buffer is streamed in chunks.
// The memory contains in this order:
// - batches with unread records, from `batch` to `ready`,
// - the batch that is arriving, up to `end`,
// - free bytes,
// - the aborted transactions of the partition whose batches are arriving.
pub(super) struct FetchBuffer<'d> {
    bytes: ManagedSlice<'d, u8>,
    /// The position of the batch that is being read.
    batch: usize,
    /// The position of its next record or, after the last one, of the next batch.
    next: usize,
    /// The number of its unread records.
    left: u32,
    /// The number of bytes after `next` that the program does not want. They can be more than have arrived.
    unwanted: usize,
    /// The end of the bytes that the program can read.
    ready: usize,
    /// The end of the bytes that have arrived.
    end: usize,
    arrival: Arrival,
    /// The number of bytes of the arriving batch that are missing after its header.
    missing: usize,
    /// The checksum of a batch that is streamed.
    crc: Option<BatchCrc>,
    /// The number of aborted transactions.
    aborted: usize,
    /// `true` if there was no room for some aborted transactions.
    lacks_aborted: bool,
}

/// The treatment of the batch that is arriving.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Arrival {
    /// That depends on its header, which is not complete or has to wait for room.
    Header,
    /// It is kept.
    Kept,
    /// It is complete. Its records are decompressed once others are read, since there is not enough room.
    Compressed,
    /// It is larger than the buffer. The program reads the records as they arrive.
    Streaming,
    /// Its bytes are dropped.
    Discarded,
}

/// The length of a batch counts the bytes from here.
const LENGTH_FROM: usize = 12;

/// The size of an aborted transaction: the id of its producer, and its first offset.
const TRANSACTION: usize = 16;

impl Default for FetchBuffer<'_> {
    fn default() -> Self {
        Self::new(ManagedSlice::Borrowed(&mut []))
    }
}

impl<'d> FetchBuffer<'d> {
    pub(super) const fn new(bytes: ManagedSlice<'d, u8>) -> Self {
        Self {
            bytes,
            batch: 0,
            next: 0,
            left: 0,
            unwanted: 0,
            ready: 0,
            end: 0,
            arrival: Arrival::Header,
            missing: 0,
            crc: None,
            aborted: 0,
            lacks_aborted: false,
        }
    }

    /// Returns the size of the largest batch that is kept.
    pub(super) fn capacity(&self) -> usize {
        self.bytes.len().saturating_sub(self.aborted * TRANSACTION)
    }

    /// Returns the size of the largest record that can be read whole from a batch that is streamed.
    pub(super) fn longest(&self) -> usize {
        self.capacity().saturating_sub(BATCH_HEADER_LEN)
    }

    pub(super) fn arrival(&self) -> Arrival {
        self.arrival
    }

    /// Returns `true` if there are no unread records, and none are arriving.
    pub(super) fn is_empty(&self) -> bool {
        self.is_read() && self.end == self.ready && self.missing == 0
    }

    /// Returns `true` if the program has read all that it can read.
    fn is_read(&self) -> bool {
        self.left == 0 && self.next == self.ready
    }

    /// Returns `true` if the program has read the last record of a batch, and has not begun the next one.
    pub(super) fn is_between_batches(&self) -> bool {
        self.left == 0
    }

    /// Returns `true` if all bytes of the arriving batch have arrived.
    pub(super) fn is_complete(&self) -> bool {
        !matches!(self.arrival, Arrival::Header | Arrival::Compressed) && self.missing == 0
    }

    /// Returns the number of bytes that [`put`](Self::put) takes. It is 0 while the program has to read other batches.
    pub(super) fn room(&mut self) -> usize {
        let header = BATCH_HEADER_LEN - self.end.saturating_sub(self.ready).min(BATCH_HEADER_LEN);
        if self.arrival == Arrival::Header && self.end + header > self.capacity() {
            self.move_to_start();
        }
        let free = self.capacity().saturating_sub(self.end);
        match self.arrival {
            Arrival::Header => free.min(header),
            Arrival::Kept | Arrival::Streaming => free.min(self.missing),
            Arrival::Discarded => self.missing,
            Arrival::Compressed => 0,
        }
    }

    /// Adds bytes to the arriving batch, at most [`room`](Self::room).
    pub(super) fn put(&mut self, bytes: &[u8]) {
        if self.arrival != Arrival::Header {
            self.missing = self.missing.saturating_sub(bytes.len());
        }
        if self.arrival == Arrival::Discarded {
            return;
        }
        let end = self.end + bytes.len();
        if let Some(room) = self.bytes.get_mut(self.end..end) {
            room.copy_from_slice(bytes);
            self.end = end;
        }
        if self.arrival == Arrival::Streaming {
            self.ready = self.end;
            self.crc.iter_mut().for_each(|crc| crc.update(bytes));
        }
    }

    /// Returns the header of the arriving batch, if it is complete and nothing has been decided yet.
    pub(super) fn header(&self) -> Option<BatchHeader> {
        if self.arrival == Arrival::Header { self.arriving() } else { None }
    }

    /// Takes the arriving batch, whose header is complete and can be changed. `missing` bytes follow. Does nothing if
    /// the program has to read other batches before.
    pub(super) fn accept(&mut self, header: &BatchHeader, missing: usize) {
        let size = BATCH_HEADER_LEN + missing;
        if self.ready + size > self.capacity() && !self.move_to_start() {
            return;
        }
        let is_kept = self.ready + size <= self.capacity();
        let bytes = self.bytes.get_mut(self.ready..).and_then(<[u8]>::first_chunk_mut);
        let Some(bytes) = bytes else { return };
        header.write(bytes);
        self.missing = missing;
        self.arrival = Arrival::Kept;
        if !is_kept {
            self.crc = Some(BatchCrc::new(bytes));
            (self.arrival, self.ready, self.next) = (Arrival::Streaming, self.end, self.end);
            self.left = header.record_count.max(0) as u32;
        }
    }

    /// Moves the arriving batch to the start of memory. Returns `false` if there are unread records before it.
    fn move_to_start(&mut self) -> bool {
        if self.ready > 0 {
            if !self.is_read() {
                return false;
            }
            shift(&mut self.bytes, self.ready, 0, self.end - self.ready);
            (self.batch, self.next, self.end) = (0, 0, self.end - self.ready);
            self.ready = 0;
        }
        true
    }

    /// Drops the arriving batch. `missing` bytes follow.
    pub(super) fn discard(&mut self, missing: usize) {
        self.end = self.ready;
        (self.arrival, self.missing, self.crc) = (Arrival::Discarded, missing, None);
    }

    /// Returns the header of the arriving batch.
    pub(super) fn arriving(&self) -> Option<BatchHeader> {
        let position = if self.arrival == Arrival::Streaming { 0 } else { self.ready };
        self.bytes.get(position..self.end)?.first_chunk().map(BatchHeader::read)
    }

    /// Returns the arriving batch, all of which is here.
    ///
    /// # Errors
    /// If it is not a batch.
    pub(super) fn whole(&self) -> Result<RecordBatch<'_>> {
        RecordBatch::decode(self.bytes.get(self.ready..self.end).unwrap_or_default())
    }

    /// Decompresses the arriving batch, all of which is here. Returns `false` if it has to wait until the program has
    /// read other batches.
    ///
    /// # Errors
    /// The errors of the codec. The buffer is too small if there is not enough room for both forms of the batch.
    pub(super) fn decompress(&mut self, decompressor: Decompressor) -> Result<bool> {
        let mut result = self.replace(decompressor);
        if result.is_err_and(|error| error.needed().is_some()) && self.ready > 0 {
            if !self.move_to_start() {
                self.arrival = Arrival::Compressed;
                return Ok(false);
            }
            result = self.replace(decompressor);
        }
        result.map(|()| true)
    }

    /// Replaces the arriving batch by a copy that is not compressed.
    fn replace(&mut self, decompressor: Decompressor) -> Result<()> {
        let capacity = self.capacity();
        let bytes = self.bytes.get_mut(self.ready..capacity).unwrap_or_default();
        let size = self.end - self.ready;
        let (batch, free) = bytes.split_at_mut_checked(size).unwrap_or_default();
        let len = decompressor.copy(&RecordBatch::decode(batch)?, free)?;
        shift(bytes, size, 0, len);
        self.end = self.ready + len;
        Ok(())
    }

    /// Ends the arriving batch. If it was kept, the program can read it now.
    ///
    /// # Errors
    /// If the batch was streamed, and its checksum is wrong.
    pub(super) fn finish(&mut self) -> Result<()> {
        self.ready = self.end;
        if self.arrival == Arrival::Streaming {
            self.seal();
        }
        self.arrival = Arrival::Header;
        self.crc.take().map_or(Ok(()), |crc| crc.verdict().check())
    }

    /// Makes a batch of the records that are left of one that was streamed.
    fn seal(&mut self) {
        if let Some(bytes) = self.bytes.first_chunk_mut() {
            let batch_length = (self.ready - LENGTH_FROM) as i32;
            BatchHeader { batch_length, ..BatchHeader::read(bytes) }.write(bytes);
        }
        if self.left == 0 {
            (self.next, self.unwanted) = (self.ready, 0);
        }
    }

    /// Forgets a batch that has not arrived completely. If it was being streamed, its complete records can be read.
    pub(super) fn cut(&mut self) {
        if self.arrival == Arrival::Compressed {
            return;
        }
        if self.arrival == Arrival::Streaming {
            let (mut end, mut count) = (self.next, 0);
            while self.unwanted == 0
                && count < self.left
                && let Some((header, records)) = self.records(end)
                && let Ok((_, rest)) = header.split_record(records)
            {
                end = self.ready - rest.len();
                count += 1;
            }
            (self.ready, self.left, self.unwanted) = (end, count, 0);
            self.seal();
        }
        self.end = self.ready;
        (self.arrival, self.missing, self.crc) = (Arrival::Header, 0, None);
    }

    /// Forgets a batch that is being streamed, or was streamed.
    pub(super) fn clear(&mut self) {
        (self.next, self.left, self.unwanted) = (self.ready, 0, 0);
    }

    /// Forgets everything, so that the memory can be used for something else while no batches arrive.
    pub(super) fn reset(&mut self) {
        *self = Self::new(core::mem::take(self).bytes);
    }

    /// Returns all of the memory.
    pub(super) fn memory(&mut self) -> &mut [u8] {
        &mut self.bytes
    }

    /// Returns the header of the batch that is being read, and its bytes from the position `from` on.
    fn records(&self, from: usize) -> Option<(BatchHeader, &[u8])> {
        let header = self.bytes.get(self.batch..self.ready)?.first_chunk()?;
        Some((BatchHeader::read(header), self.bytes.get(from..self.ready)?))
    }

    /// Returns the header of a batch and the bytes from its first unread record on. The record can be incomplete if the
    /// batch is streamed. Returns `None` if nothing can be read.
    pub(super) fn front(&mut self) -> Option<(BatchHeader, &[u8])> {
        self.read(0);
        if self.left == 0 && self.arrival != Arrival::Streaming {
            self.batch = self.next;
            let (header, _) = self.records(self.next)?;
            self.left = header.record_count.max(0) as u32;
            self.next += BATCH_HEADER_LEN;
        }
        if self.left == 0 || self.unwanted > 0 { None } else { self.records(self.next) }
    }

    /// Returns the unread bytes.
    pub(super) fn unread(&mut self) -> &[u8] {
        self.read(0);
        self.bytes.get(self.next..self.ready).unwrap_or_default()
    }

    /// Removes the next `len` bytes, also if they have not arrived yet.
    pub(super) fn read(&mut self, len: usize) {
        let all = self.unwanted + len;
        let read = all.min(self.ready - self.next);
        (self.next, self.unwanted) = (self.next + read, all - read);
    }

    /// Removes the next record, which has `len` bytes.
    pub(super) fn read_record(&mut self, len: usize) {
        self.read(len);
        self.left = self.left.saturating_sub(1);
        if self.left == 0 {
            self.end_batch();
        }
    }

    /// Removes the rest of the batch that is being read.
    pub(super) fn skip_batch(&mut self) {
        self.left = 0;
        if self.arrival == Arrival::Streaming {
            (self.next, self.unwanted) = (self.ready, 0);
            self.discard(self.missing);
        } else {
            self.end_batch();
        }
    }

    /// Continues after the batch that has been read.
    fn end_batch(&mut self) {
        if self.arrival != Arrival::Streaming
            && let Some((header, _)) = self.records(self.next)
        {
            let len = size_of_batch(&header).unwrap_or(0);
            self.next = (self.batch + len).min(self.ready).max(self.next);
        }
    }

    /// Makes room for more bytes of a batch that is streamed, when the program has read what it can.
    pub(super) fn pull(&mut self) {
        if self.arrival == Arrival::Streaming && self.next > BATCH_HEADER_LEN {
            shift(&mut self.bytes, self.next, BATCH_HEADER_LEN, self.end - self.next);
            self.end -= self.next - BATCH_HEADER_LEN;
            (self.next, self.ready) = (BATCH_HEADER_LEN, self.end);
        }
    }

    /// Remembers an aborted transaction, if there is room.
    pub(super) fn add_aborted(&mut self, producer_id: i64, first_offset: i64) {
        let start = self.capacity().saturating_sub(TRANSACTION);
        if start < self.end + BATCH_HEADER_LEN {
            self.lacks_aborted = true;
            return;
        }
        self.aborted += 1;
        self.set_aborted(start, producer_id, first_offset);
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
    pub(super) fn is_aborted(&self, header: &BatchHeader) -> Option<bool> {
        let is_aborted =
            header.attributes.is_transactional() && self.transaction_of(header).is_some();
        let is_sure = is_aborted || !self.lacks_aborted || !header.attributes.is_transactional();
        is_sure.then_some(is_aborted)
    }

    /// Forgets the aborted transactions that end with this batch.
    pub(super) fn end_aborted(&mut self, header: &BatchHeader) {
        while let Some(position) = self.transaction_of(header) {
            if let Some((producer_id, first_offset)) = self.aborted_at(self.capacity()) {
                self.set_aborted(position, producer_id, first_offset);
            }
            self.aborted -= 1;
        }
    }

    /// Forgets all aborted transactions.
    pub(super) fn forget_aborted(&mut self) {
        (self.aborted, self.lacks_aborted) = (0, false);
    }
}

/// Returns the size of a batch in bytes, or `None` if its header is not that of a batch of magic 2.
pub(super) fn size_of_batch(header: &BatchHeader) -> Option<usize> {
    let size = usize::try_from(header.batch_length).ok()?.checked_add(LENGTH_FROM)?;
    (header.magic == 2 && size >= BATCH_HEADER_LEN).then_some(size)
}

#[cfg(test)]
mod tests {
    use super::*;
    use kafka_codec::record::{BatchBuilder, BatchOptions, Record, RecordBatch};
    use std::vec::Vec;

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

    /// Returns a batch whose records have these values, and which says that it has `count` of them.
    fn batch(values: &[&[u8]], count: i32) -> Vec<u8> {
        let mut buffer = [0; 200];
        let mut batch = BatchBuilder::new(&mut buffer, BatchOptions::default()).unwrap();
        for value in values {
            batch.append(&Record { value: Some(value), ..Record::default() }).unwrap();
        }
        let len = batch.finish();
        let header = BatchHeader::read(buffer.first_chunk().unwrap());
        BatchHeader { record_count: count, ..header }.write(buffer.first_chunk_mut().unwrap());
        buffer[..len].to_vec()
    }

    /// Adds a batch that has arrived.
    fn add(buffer: &mut FetchBuffer<'_>, batch: &[u8]) {
        let (header, records) = batch.split_at(BATCH_HEADER_LEN);
        assert_eq!(buffer.room(), BATCH_HEADER_LEN);
        buffer.put(header);
        buffer.accept(&buffer.header().unwrap(), records.len());
        buffer.put(records);
        assert!(buffer.is_complete());
        buffer.finish().unwrap();
    }

    /// Returns the value of the next record.
    fn next(buffer: &mut FetchBuffer<'_>) -> Option<Vec<u8>> {
        let (header, bytes) = buffer.front()?;
        let (record, rest) = header.split_record(bytes).unwrap();
        let (value, len) = (record.value.unwrap().to_vec(), bytes.len() - rest.len());
        buffer.read_record(len);
        Some(value)
    }

    #[test]
    fn bytes_after_the_last_record_of_a_batch_are_no_records() {
        let mut buffer = FetchBuffer::new(vec![0; 300].into());
        add(&mut buffer, &batch(&[b"a", b"b"], 1));
        add(&mut buffer, &batch(&[b"c", b"d"], 2));
        let values: Vec<_> = core::iter::from_fn(|| next(&mut buffer)).collect();
        assert_eq!(values, [b"a", b"c", b"d"]);
        assert!(buffer.is_empty());
    }

    #[test]
    fn the_batch_after_a_malformed_one_is_read() {
        let mut buffer = FetchBuffer::new(vec![0; 300].into());
        add(&mut buffer, &batch(&[b"a", b"b"], 2));
        add(&mut buffer, &batch(&[b"c"], 1));
        assert_eq!(next(&mut buffer).unwrap(), b"a");
        buffer.skip_batch();
        assert_eq!(next(&mut buffer).unwrap(), b"c");
        assert!(buffer.is_empty());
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
