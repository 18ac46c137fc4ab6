//! Moves a [streamed batch](crate::consumer::buffer::stream) through the buffer.

use crate::base::bytes::shift;
use crate::consumer::batch::Batch;
use crate::consumer::buffer::stream::Pass;
use crate::consumer::buffer::{Arrival, FetchBuffer};
use kafka_codec::record::BATCH_HEADER_LEN;

impl FetchBuffer<'_> {
    /// Returns the batch that is being streamed, and its unread bytes.
    pub(in crate::consumer) fn streamed(&self) -> Option<(Batch, &[u8])> {
        self.batch_at(0).filter(|_| self.arrival == Arrival::Streaming)
    }

    pub(in crate::consumer) fn pass(&self) -> Pass {
        self.stream.as_ref().map_or(Pass::Reading, |stream| stream.pass)
    }

    /// Returns `true` if the rest of the streamed batch is not for the program.
    pub(in crate::consumer) fn is_withholding(&self) -> bool {
        self.pass() != Pass::Reading
    }

    /// Returns `true` if a batch is known to be intact up to its next `len` unread bytes.
    pub(in crate::consumer) fn is_intact(&self, batch: &Batch, len: usize) -> bool {
        self.stream.as_ref().is_none_or(|stream| len + stream.unverified <= batch.left())
    }

    /// Begins a window at the next unread byte. Once that is full, returns `true` if it is intact, and otherwise begins the pass
    /// `next`.
    pub(in crate::consumer) fn verify(&mut self, next: Pass) -> bool {
        self.pull();
        let is_full = self.end >= self.capacity();
        let Some(stream) = self.stream.as_mut().filter(|_| is_full) else { return false };
        if self.marks.contains(&stream.mark()) {
            stream.unverified = self.missing;
            return true;
        }
        stream.pass = next;
        if next == Pass::Marking {
            self.marks.clear();
        }
        self.pass_window();
        false
    }

    /// Takes the bytes of the streamed batch that have just been put into the buffer.
    pub(super) fn continue_stream(&mut self, bytes: &[u8]) {
        self.ready = self.end;
        self.stream.iter_mut().for_each(|stream| stream.crc.update(bytes));
        if self.is_withholding() {
            self.pull();
            self.pass_window();
        }
    }

    /// Marks a full window, and passes the records that the program would get from it.
    fn pass_window(&mut self) -> Option<()> {
        let stream = self.stream.as_ref().filter(|_| self.end >= self.capacity())?;
        if stream.pass == Pass::Marking {
            let _ = self.marks.push(stream.mark());
        }
        let (batch, window) = self.streamed()?;
        let len = match complete_records(&batch, window, i32::MAX) {
            (0, _) => batch.header.begin_record(window).map_or(batch.left(), |long| long.len),
            (_, len) => len,
        };
        self.read(batch, len, 0);
        self.pull();
        Some(())
    }

    /// Ends the stream. New marks count only if the batch `is_intact`.
    pub(super) fn end_stream(&mut self, is_intact: bool) {
        if self.stream.take().is_some_and(|stream| stream.pass == Pass::Marking) && !is_intact {
            self.marks.clear();
        }
    }

    /// Makes room for more bytes of a batch that is being streamed. Returns `true` if there is more room now.
    pub(in crate::consumer) fn pull(&mut self) -> bool {
        let streamed = self.streamed().filter(|(batch, _)| batch.read > 0);
        let Some((mut batch, unread)) = streamed else { return false };
        let (len, freed) = (unread.len(), self.end - BATCH_HEADER_LEN - unread.len());
        shift(&mut self.bytes, BATCH_HEADER_LEN + freed, BATCH_HEADER_LEN, len);
        (self.ready, self.end) = (self.end - freed, self.end - freed);
        batch.read -= freed;
        batch.set_size(batch.size() - freed);
        self.update(&batch);
        freed > 0
    }

    /// Ends a batch that is being streamed where it is now, with up to `most` of its intact records. Returns `true` if it has any.
    pub(in crate::consumer) fn cut_stream(&mut self, most: i32) -> bool {
        let (Some((mut batch, unread)), Some(stream)) = (self.streamed(), &self.stream) else {
            return false;
        };
        let intact = unread.get(..batch.left().saturating_sub(stream.unverified)).unwrap_or(unread);
        let (count, _) = complete_records(&batch, intact, most);
        self.unread -= u32::from(batch.has_records() && count == 0);
        batch.header.record_count = count;
        batch.set_size(self.ready);
        self.update(&batch);
        self.discard(self.missing);
        count > 0
    }
}

/// Returns the number of complete records at the start of `bytes`, but at most `most`, and their size.
fn complete_records(batch: &Batch, bytes: &[u8], most: i32) -> (i32, usize) {
    let (mut rest, mut count) = (bytes, 0);
    while count < most.min(batch.header.record_count)
        && let Ok((_, after)) = batch.header.split_record(rest)
    {
        rest = after;
        count += 1;
    }
    (count, bytes.len() - rest.len())
}
