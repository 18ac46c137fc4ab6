//! Batches that have arrived, until the program has read their records.
//!
//! [`aborted`] keeps the aborted transactions at the end of the buffer, and `enlargement` grows the buffer of a host for one batch.
//! [`stream`] and [`streaming`] verify a batch that is larger than the buffer.

mod aborted;
#[cfg(feature = "std")]
mod enlargement;
pub(super) mod stream;
mod streaming;

use crate::base::bytes::{copy, shift};
use crate::base::ids::TopicId;
use crate::base::managed::ManagedSlice;
use crate::consumer::batch::{Batch, Origin};
use crate::consumer::buffer::stream::{Marks, Stream};
use crate::consumer::decompressor::Decompressor;
use kafka_codec::Result;
use kafka_codec::record::{BATCH_HEADER_LEN, BatchHeader, RecordBatch};

/// The batches that have arrived, one after another, in a part of the client's memory. They can be read in any order.
///
/// The program sees a batch once all of it has arrived and its checksum is right. Only a batch that is larger than the
/// buffer is streamed in chunks, and it has the buffer to itself.
// The memory contains in this order:
// - batches that the program can read or has read, up to `ready`,
// - the batch that is arriving, up to `end`,
// - free bytes,
// - the aborted transactions of the partition whose batches are arriving.
pub(super) struct FetchBuffer<'d> {
    bytes: ManagedSlice<'d, u8>,
    /// The end of the bytes that the program can read.
    ready: usize,
    /// The end of the bytes that have arrived.
    end: usize,
    /// The number of batches with unread records.
    unread: u32,
    arrival: Arrival,
    /// The header of the arriving batch. It needs no room in the memory, so a full buffer holds up only responses with records.
    header: heapless::Vec<u8, BATCH_HEADER_LEN, u8>,
    /// The number of bytes of the arriving batch that are missing after its header.
    missing: usize,
    stream: Option<Stream>,
    marks: Marks,
    /// The number of aborted transactions.
    aborted: usize,
    /// `true` if there was no room for some aborted transactions.
    lacks_aborted: bool,
    /// The size of the memory before it was enlarged for one batch.
    #[cfg(feature = "std")]
    usual_len: Option<usize>,
}

/// The treatment of the batch that is arriving.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Arrival {
    /// That depends on its header, which is not complete or has to wait for room.
    Header,
    /// It is kept.
    Kept,
    /// It is complete, and waits for room to be decompressed.
    Compressed,
    /// It is larger than the buffer. It passes through in windows.
    Streaming,
    /// Its bytes are dropped.
    Discarded,
}

/// The number of bytes of a large buffer that are used while the program keeps up.
pub(super) const WINDOW: usize = 1 << 20;

/// The most bytes that a request asks for, and the factor by which it asks for more if the program reads as fast as they arrive.
pub(super) const MAX_FETCH: usize = 16 << 20;
pub(super) const SPEEDUP: usize = 4;

/// The position after which no batch begins, so that the rest of the memory is only touched by a batch that needs it.
const MAX_START: usize = MAX_FETCH + 2 * WINDOW;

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
            ready: 0,
            end: 0,
            unread: 0,
            arrival: Arrival::Header,
            header: heapless::Vec::new(),
            missing: 0,
            stream: None,
            marks: Marks::new(),
            aborted: 0,
            lacks_aborted: false,
            #[cfg(feature = "std")]
            usual_len: None,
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

    /// Returns the number of bytes in which batches can begin.
    pub(super) fn usable(&self) -> usize {
        self.capacity().min(MAX_START)
    }

    pub(super) fn is_large(&self) -> bool {
        self.bytes.len() > 2 * WINDOW
    }

    /// Returns the size of the batches that the program can read or has read.
    pub(super) fn used(&self) -> usize {
        self.ready
    }

    /// Returns `true` if the batches from the position `start` on take at most [`WINDOW`] bytes.
    pub(super) fn is_near_end(&self, start: usize) -> bool {
        self.ready <= start + WINDOW
    }

    /// Returns `true` if the arriving batch is the only one.
    pub(super) fn is_clear(&self) -> bool {
        self.ready == 0
    }

    pub(super) fn has_unread(&self) -> bool {
        self.unread > 0
    }

    /// Forgets everything, so that the memory can be used for something else while no batches arrive.
    pub(super) fn reset(&mut self) {
        (self.unread, self.arrival) = (0, Arrival::Header);
        self.shrink();
        *self = Self::new(core::mem::take(self).bytes);
    }

    /// Returns all of the memory.
    pub(super) fn memory(&mut self) -> &mut [u8] {
        &mut self.bytes
    }
}

/// The arriving batch.
impl FetchBuffer<'_> {
    pub(super) fn arrival(&self) -> Arrival {
        self.arrival
    }

    /// Returns `true` if all bytes of the arriving batch have arrived.
    pub(super) fn is_complete(&self) -> bool {
        !matches!(self.arrival, Arrival::Header | Arrival::Compressed) && self.missing == 0
    }

    /// Returns the number of bytes that [`put`](Self::put) takes. It is 0 while the program has to read other records.
    pub(super) fn room(&mut self) -> usize {
        if self.streamed().is_some_and(|(_, unread)| unread.is_empty()) {
            self.pull();
        }
        match self.arrival {
            Arrival::Header => BATCH_HEADER_LEN - self.header.len(),
            Arrival::Kept | Arrival::Streaming => {
                self.capacity().saturating_sub(self.end).min(self.missing)
            }
            Arrival::Discarded => self.missing,
            Arrival::Compressed => 0,
        }
    }

    /// Adds bytes to the arriving batch, at most [`room`](Self::room).
    pub(super) fn put(&mut self, bytes: &[u8]) {
        if self.arrival == Arrival::Header {
            let _ = self.header.extend_from_slice(bytes);
            return;
        }
        self.missing = self.missing.saturating_sub(bytes.len());
        if self.arrival != Arrival::Discarded {
            self.end += copy(bytes, self.bytes.get_mut(self.end..).unwrap_or_default());
        }
        if self.arrival == Arrival::Streaming {
            self.continue_stream(bytes);
        }
    }

    /// Returns the header of the arriving batch, once it is complete.
    pub(super) fn header(&self) -> Option<BatchHeader> {
        self.header.first_chunk().map(BatchHeader::read)
    }

    /// Takes the arriving batch, whose header is complete. `missing` bytes follow. Returns `None` if other batches are in its way.
    pub(super) fn accept(&mut self, origin: Origin, missing: usize) -> Option<()> {
        if self.unread == 0 {
            (self.ready, self.end) = (0, 0);
        }
        let is_kept = BATCH_HEADER_LEN + missing <= self.capacity().saturating_sub(self.ready)
            && self.ready < if self.is_enlarged() { 1 } else { MAX_START };
        let header = self.header.first_chunk().filter(|_| is_kept || self.ready == 0)?;
        *self.bytes.get_mut(self.ready..)?.first_chunk_mut()? = *header;
        (self.arrival, self.end, self.missing) =
            (Arrival::Kept, self.ready + BATCH_HEADER_LEN, missing);
        if !is_kept {
            self.arrival = Arrival::Streaming;
            self.stream = Some(Stream::new(header, missing));
            self.publish(origin);
        }
        Some(())
    }

    /// Drops the arriving batch. `missing` bytes follow.
    pub(super) fn discard(&mut self, missing: usize) {
        self.end = self.ready;
        (self.arrival, self.missing) = (Arrival::Discarded, missing);
        self.end_stream(false);
    }

    /// Returns the arriving batch, all of which is here.
    ///
    /// # Errors
    /// If it is not a batch.
    pub(super) fn whole(&self) -> Result<RecordBatch<'_>> {
        RecordBatch::decode(self.bytes.get(self.ready..self.end).unwrap_or_default())
    }

    /// Replaces the arriving batch, all of which is here, by a copy that is not compressed.
    ///
    /// # Errors
    /// The errors of the codec. The buffer is too small if there is not enough room for both forms of the batch, or if the copy
    /// would be larger than `most` bytes.
    pub(super) fn decompress(&mut self, decompressor: Decompressor, most: usize) -> Result<()> {
        let (capacity, is_large) = (self.capacity(), self.is_large());
        let bytes = self.bytes.get_mut(self.ready..capacity).unwrap_or_default();
        let size = self.end - self.ready;
        let (batch, free) = bytes.split_at_mut_checked(size).unwrap_or_default();
        let free = free.get_mut(..most.min(capacity.saturating_sub(self.end))).unwrap_or_default();
        self.arrival = Arrival::Compressed;
        let len = decompressor.copy(&RecordBatch::decode(batch)?, free)?;
        match batch.first_chunk_mut() {
            // The original stays as a batch that has been read, which saves moving the copy.
            Some(header) if is_large => {
                BatchHeader { record_count: 0, ..BatchHeader::read(header) }.write(header);
                self.ready += size;
            }
            _ => shift(bytes, size, 0, len),
        }
        (self.arrival, self.end) = (Arrival::Kept, self.ready + len);
        Ok(())
    }

    /// Lets the program read the arriving batch. Returns its position.
    pub(super) fn publish(&mut self, origin: Origin) -> Option<usize> {
        let start = core::mem::replace(&mut self.ready, self.end);
        let (batch, _) = self.batch_at(start)?;
        self.update(&Batch { origin, read: 0, ..batch });
        self.unread += 1;
        Some(start)
    }

    /// Ends the arriving batch. What was not published of it is dropped.
    ///
    /// # Errors
    /// If the batch was streamed, and its checksum is wrong.
    pub(super) fn finish(&mut self) -> Result<()> {
        self.header.clear();
        (self.arrival, self.end, self.missing) = (Arrival::Header, self.ready, 0);
        self.shrink();
        let checked = self.stream.as_ref().map_or(Ok(()), |stream| stream.crc.verdict().check());
        self.end_stream(checked.is_ok());
        checked
    }
}

/// The batches that have arrived.
impl FetchBuffer<'_> {
    /// Returns a batch and its unread bytes. The last record can be incomplete if the batch is streamed.
    #[inline]
    pub(super) fn batch_at(&self, start: usize) -> Option<(Batch, &[u8])> {
        let (header, rest) = self.bytes.get(start..self.ready)?.split_first_chunk()?;
        let batch = Batch::unpack(header, start);
        let unread = rest.get(batch.read..).unwrap_or_default();
        Some((batch, unread.get(..batch.left()).unwrap_or(unread)))
    }

    /// Returns the batches of a topic with unread records, from the position `start` on.
    pub(super) fn batches(&self, topic: TopicId, start: usize) -> impl Iterator<Item = Batch> {
        let at = |start| Some(self.batch_at(start)?.0);
        core::iter::successors(at(start), move |batch| at(batch.start + batch.size()))
            .filter(move |batch| batch.has_records() && batch.origin.topic == topic)
    }

    fn update(&mut self, batch: &Batch) {
        if let Some(bytes) = self.bytes.get_mut(batch.start..).and_then(<[u8]>::first_chunk_mut) {
            batch.pack(bytes);
        }
    }

    /// Removes the next `len` bytes of a batch, in which this number of `records` end. Returns `true` if no records are left.
    #[inline]
    pub(super) fn read(&mut self, mut batch: Batch, len: usize, records: i32) -> bool {
        batch.header.record_count -= records;
        batch.read += if batch.has_records() { len.min(batch.left()) } else { batch.left() };
        self.unread -= u32::from(!batch.has_records());
        self.update(&batch);
        self.shrink();
        !batch.has_records()
    }

    /// Moves the batches with unread records together. `keep` gets each with its new position, and can have it dropped.
    /// Returns `true` if that has freed any room.
    pub(super) fn compact(&mut self, mut keep: impl FnMut(&Batch, usize) -> bool) -> bool {
        let (mut from, mut to, mut left) = (0, 0, core::mem::take(&mut self.unread));
        while left > 0
            && let Some((batch, _)) = self.batch_at(from)
        {
            left -= u32::from(batch.has_records());
            if batch.has_records() && keep(&batch, to) {
                shift(&mut self.bytes, from, to, batch.size());
                (to, self.unread) = (to + batch.size(), self.unread + 1);
            }
            from += batch.size();
        }
        shift(&mut self.bytes, self.ready, to, self.end - self.ready);
        self.end -= self.ready - to;
        core::mem::replace(&mut self.ready, to) > to
    }
}

/// Without a heap, the size is fixed.
#[cfg(not(feature = "std"))]
impl FetchBuffer<'_> {
    pub(super) fn can_enlarge(&self) -> bool {
        false
    }

    pub(super) fn enlarge(&mut self, _capacity: usize) -> bool {
        false
    }

    fn is_enlarged(&self) -> bool {
        false
    }

    fn shrink(&mut self) {}
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::slots::SlotId;
    use crate::consumer::partition::AssignmentId;
    use kafka_codec::record::{BatchBuilder, BatchOptions, Record};
    use std::vec::Vec;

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

    /// Adds a batch of a topic that has arrived.
    fn add(buffer: &mut FetchBuffer<'_>, topic: u16, batch: &[u8]) {
        let origin =
            Origin { topic: TopicId::from_slot(topic), partition: AssignmentId::unpack(0) };
        let (header, records) = batch.split_at(BATCH_HEADER_LEN);
        assert_eq!(buffer.room(), BATCH_HEADER_LEN);
        buffer.put(header);
        buffer.accept(origin, records.len()).unwrap();
        buffer.put(records);
        assert!(buffer.is_complete());
        buffer.publish(origin).unwrap();
        buffer.finish().unwrap();
    }

    /// Returns the value of the next record of a topic.
    fn next(buffer: &mut FetchBuffer<'_>, topic: u16) -> Option<Vec<u8>> {
        let start = buffer.batches(TopicId::from_slot(topic), 0).next()?.start;
        let (batch, bytes) = buffer.batch_at(start)?;
        let (record, rest) = batch.header.split_record(bytes).unwrap();
        let (value, len) = (record.value.unwrap().to_vec(), bytes.len() - rest.len());
        buffer.read(batch, len, 1);
        Some(value)
    }

    #[test]
    fn bytes_after_the_last_record_of_a_batch_are_no_records() {
        let mut buffer = FetchBuffer::new(vec![0; 300].into());
        add(&mut buffer, 0, &batch(&[b"a", b"b"], 1));
        add(&mut buffer, 0, &batch(&[b"c", b"d"], 2));
        let values: Vec<_> = core::iter::from_fn(|| next(&mut buffer, 0)).collect();
        assert_eq!(values, [b"a", b"c", b"d"]);
        assert!(!buffer.has_unread());
    }

    #[test]
    fn a_batch_keeps_its_progress_while_others_are_read_and_it_moves() {
        let mut buffer = FetchBuffer::new(vec![0; 300].into());
        for (topic, values) in [(0, &[b"a"][..]), (1, &[b"b", b"c"]), (2, &[b"d"])] {
            let values: Vec<_> = values.iter().map(|value| &value[..]).collect();
            add(&mut buffer, topic, &batch(&values, values.len() as i32));
        }
        assert_eq!([1, 0].map(|topic| next(&mut buffer, topic).unwrap()), [b"b", b"a"]);
        assert!(buffer.compact(|_, start| start == 0) && !buffer.compact(|_, _| true));
        assert_eq!(
            [1, 1, 2].map(|topic| next(&mut buffer, topic)),
            [Some(b"c".into()), None, None]
        );
        assert!(!buffer.has_unread());
    }
}
