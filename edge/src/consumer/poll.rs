//! Hands the buffered records to the program.

use crate::base::bytes::copy;
use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::consumer::Consumer;
use crate::consumer::batch::{Batch, end_offset};
use crate::consumer::buffer::Arrival;
use crate::consumer::partition::AssignmentId;
use crate::consumer::reader::Reader;
use crate::consumer::received::{Copied, Polled};
use crate::consumer::subscription::{LongRecord, Loss, Subscription};
use crate::context::Context;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use kafka_codec::record::{BATCH_HEADER_LEN, Record, RecordStart};
use kafka_codec::{Error, ErrorKind};

/// The largest size of the length that follows a record's key.
const MAX_VALUE_LENGTH_LEN: usize = 5;

impl Consumer<'_> {
    /// Marks the last record of a handle as processed, and copies the next one of its topic to `out`, if it has arrived.
    pub(crate) fn poll(
        &mut self,
        cx: &mut Context<'_>,
        reader: &mut Reader,
        out: &mut [u8],
    ) -> Option<Polled> {
        let topic = reader.topic()?;
        self.begin_poll(cx, reader);
        self.take_next(cx, reader, topic, out)
    }

    pub(super) fn begin_poll(&mut self, cx: &mut Context<'_>, reader: &Reader) -> Option<()> {
        self.mark_processed(cx, reader);
        let subscription = self.subscriptions.get_mut(reader.topic()?)?;
        (subscription.loss == Loss::Reported).then(|| subscription.loss = Loss::None)
    }

    pub(super) fn take_next(
        &mut self,
        cx: &mut Context<'_>,
        reader: &mut Reader,
        topic: TopicId,
        out: &mut [u8],
    ) -> Option<Polled> {
        if !self.admit(reader, topic) {
            return None;
        }
        let polled = self.take_missed(topic).or_else(|| self.read_next(cx, reader, topic, out));
        if polled.is_none() {
            self.review_choice(cx, topic);
            self.ask_for_more(cx, topic);
        }
        polled
    }

    fn take_missed(&mut self, topic: TopicId) -> Option<Polled> {
        let subscription = self.subscriptions.get_mut(topic).filter(|known| known.has_gap)?;
        subscription.has_gap = false;
        Some(Polled::Missed(core::mem::take(&mut subscription.missed)))
    }

    fn cursor(&self, topic: TopicId) -> Option<usize> {
        Some(self.subscriptions.get(topic)?.cursor? as usize)
    }

    /// Copies the oldest unread record of a topic to `out`.
    // Within a caller, the compiler may copy the first round of the loop, which takes 250 bytes of flash.
    #[inline(never)]
    fn read_next(
        &mut self,
        cx: &mut Context<'_>,
        reader: &mut Reader,
        topic: TopicId,
        out: &mut [u8],
    ) -> Option<Polled> {
        loop {
            let is_streaming = self.buffer.arrival() == Arrival::Streaming;
            let longest = if is_streaming { self.buffer.longest() } else { usize::MAX };
            let (batch, bytes) = self.buffer.batch_at(self.cursor(topic)?)?;
            let id = batch.origin.partition;
            let Some(partition) = self.partitions.get_mut(id).filter(|known| !known.is_revoked())
            else {
                self.skip_batch(cx, batch);
                continue;
            };
            let RecordStart { record, value_at, value_len, len: size } =
                match begin_record(&batch, bytes) {
                    Ok(start) => start,
                    Err(error) if is_streaming && needs_more(&error, longest) => return None,
                    Err(error) => {
                        let start = partition.position.max(batch.header.base_offset);
                        let offsets = start..end_offset(&batch.header);
                        let reason = match error.kind {
                            // The batch has these bytes, but the buffer cannot hold them at once.
                            ErrorKind::Truncated { need, .. }
                                if is_streaming && need as usize <= batch.left() =>
                            {
                                let around = (BATCH_HEADER_LEN + MAX_VALUE_LENGTH_LEN) as u32;
                                ErrorKind::BufferTooSmall { need: need.saturating_add(around) }
                            }
                            kind => kind,
                        };
                        self.skip_unreadable(cx, batch.origin, offsets, reason);
                        self.skip_batch(cx, batch);
                        return self.take_missed(topic);
                    }
                };
            let Record { offset, timestamp, .. } = record;
            if offset < partition.position {
                self.pass(cx, batch, size, 1);
                continue;
            }
            let most = size.min(out.len()).min(longest);
            if bytes.len() < most {
                return None;
            }
            let is_whole = most == size;
            let len = if is_whole { size } else { most.min(value_at + value_len) };
            copy(bytes.get(..len).unwrap_or_default(), out);
            let copied = Copied { partition: partition.index(), offset, timestamp, len };
            self.hold(reader, id, offset);
            let subscription = self.subscriptions.get_mut(topic)?;
            if !is_whole && let Some(given) = len.checked_sub(value_at) {
                subscription.long_record = Some(LongRecord {
                    partition: id,
                    offset,
                    len: value_len as u32,
                    given: given as u32,
                    tail: (size - value_at - value_len) as u32,
                    needs_refetch: false,
                });
                self.pass(cx, batch, len, 0);
                return Some(Polled::Long(copied, value_len));
            }
            subscription.evictions = 0;
            self.partitions.get_mut(id)?.position = offset.saturating_add(1);
            self.pass(cx, batch, size, 1);
            if is_whole {
                return Some(Polled::Record(copied));
            }
            // There is no room for the key.
            let reason = ErrorKind::BufferTooSmall { need: value_at as u32 };
            cx.raise(Scope::Decode(topic, copied.partition), Cause::Unreadable(reason));
            return Some(Polled::Missed(1));
        }
    }

    /// Moves the positions in a topic past the batches that were skipped, once the program has taken all before them and knows
    /// what it has missed.
    pub(super) fn pass_skipped(&mut self, topic: TopicId) {
        if !self.subscriptions.get(topic).is_some_and(Subscription::is_drained) {
            return;
        }
        // The unread records of a revoked partition are dropped, and left to its next owner.
        self.partitions.update(topic, |partition| {
            if !partition.is_revoked() {
                partition.position = partition.fetch_offset();
            }
        });
    }

    /// Copies the next chunk of a long record to `out`, and returns its size. Returns 0 at the end.
    pub(crate) fn poll_chunk(
        &mut self,
        cx: &mut Context<'_>,
        reader: &Reader,
        out: &mut [u8],
    ) -> Option<usize> {
        if let Some(topic) = reader.topic() {
            self.collect_dropped(cx, topic, !reader.has_polled);
        }
        let has_newest = |topic: &TopicId| {
            let newest = self.subscriptions.get(*topic).and_then(|known| known.hold);
            newest.is_some_and(|hold| reader.owns(&hold))
        };
        let Some(topic) = reader.topic().filter(has_newest) else { return Some(0) };
        let len = self.read_chunk(cx, topic, out);
        match len {
            None => self.ask_for_more(cx, topic),
            // Other followers wait for the end.
            Some(0) => cx.wake(Interest::Progress),
            Some(_) => {}
        }
        len
    }

    fn read_chunk(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        out: &mut [u8],
    ) -> Option<usize> {
        let Some(mut long) = self.subscriptions.get(topic)?.long_record else { return Some(0) };
        let wanted = out.len().min((long.len - long.given) as usize);
        if wanted == 0 {
            self.end_long_record(cx, topic);
            return Some(0);
        }
        if long.needs_refetch && !self.find_again(cx, topic, long)? {
            self.forget_long_record(topic, long.partition);
            return Some(0);
        }
        let (batch, bytes) = self.buffer.batch_at(self.cursor(topic)?)?;
        let len = copy(bytes.get(..wanted).unwrap_or(bytes), out);
        self.pass(cx, batch, len, 0);
        (long.given, long.needs_refetch) = (long.given + len as u32, false);
        self.subscriptions.get_mut(topic)?.long_record = Some(long);
        (len > 0).then_some(len)
    }

    /// Finds a long record that is being fetched again, and skips the part that the program has. Returns `false` if the
    /// record or its partition is gone, and `None` until that is known.
    fn find_again(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        long: LongRecord,
    ) -> Option<bool> {
        let partition = self.partitions.get(long.partition).filter(|known| !known.is_revoked());
        let has_passed = partition.is_none_or(|known| known.fetched > long.offset);
        loop {
            let Some((batch, bytes)) = self.cursor(topic).and_then(|at| self.buffer.batch_at(at))
            else {
                return has_passed.then_some(false);
            };
            let RecordStart { record, value_at, value_len, len } = match begin_record(&batch, bytes)
            {
                Ok(start) => start,
                Err(error) => {
                    let is_streaming = self.buffer.arrival() == Arrival::Streaming;
                    return (!is_streaming || !needs_more(&error, self.buffer.longest()))
                        .then_some(false);
                }
            };
            if record.offset < long.offset {
                self.pass(cx, batch, len, 1);
                continue;
            }
            let is_same = record.offset == long.offset
                && [value_len, len - value_at - value_len]
                    == [long.len as usize, long.tail as usize];
            if is_same {
                self.pass(cx, batch, value_at + long.given as usize, 0);
            }
            return Some(is_same);
        }
    }

    /// Continues after the long record of a topic, if there is one.
    pub(super) fn end_long_record(&mut self, cx: &mut Context<'_>, topic: TopicId) -> Option<()> {
        let subscription = self.subscriptions.get_mut(topic)?;
        let long = subscription.long_record.take()?;
        subscription.evictions = 0;
        if !long.needs_refetch {
            let (batch, _) = self.buffer.batch_at(self.cursor(topic)?)?;
            self.pass(cx, batch, (long.len - long.given + long.tail) as usize, 1);
        }
        self.partitions.get_mut(long.partition)?.position = long.offset.saturating_add(1);
        Some(())
    }

    /// Lets a long record of a partition end early if it waits to be fetched again, since the log no longer has it.
    pub(super) fn forget_long_record(&mut self, topic: TopicId, id: AssignmentId) -> Option<()> {
        let subscription = self.subscriptions.get_mut(topic)?;
        subscription
            .long_record
            .take_if(|long| long.partition == id && long.needs_refetch)
            .map(drop)
    }

    /// Drops all unread records of a topic. Those that the log still has are fetched again.
    pub(super) fn drop_records(&mut self, cx: &mut Context<'_>, topic: TopicId) {
        while let Some((batch, _)) = self.cursor(topic).and_then(|at| self.buffer.batch_at(at)) {
            if let Some(partition) = self.partitions.get_mut(batch.origin.partition) {
                partition.fetched = partition.fetched.min(batch.header.base_offset);
                partition.requested_by = None;
            }
            self.skip_batch(cx, batch);
        }
        if let Some(subscription) = self.subscriptions.get_mut(topic) {
            subscription.long_record = None;
        }
        cx.wake(Interest::Progress);
    }

    fn skip_batch(&mut self, cx: &mut Context<'_>, batch: Batch) {
        self.pass(cx, batch, 0, batch.header.record_count);
        self.buffer.cut_stream(0);
    }

    /// Moves past the next `len` bytes of a batch, in which this number of `records` end.
    fn pass(&mut self, cx: &mut Context<'_>, batch: Batch, len: usize, records: i32) {
        let topic = batch.origin.topic;
        if self.buffer.read(batch, len, records)
            && let Some(subscription) = self.subscriptions.get_mut(topic)
        {
            subscription.cursor =
                self.buffer.batches(topic, batch.start).next().map(|next| next.start as u32);
            let may_read_ahead = |next| {
                self.buffer_user.is_none()
                    && !self.buffer.is_near_end(batch.start)
                    && self.buffer.is_near_end(next as usize)
            };
            if subscription.cursor.is_none_or(may_read_ahead) {
                cx.wake(Interest::Network);
            }
        }
    }

    /// Lets more records of a topic arrive, since the program has read what it can.
    fn ask_for_more(&mut self, cx: &mut Context<'_>, topic: TopicId) {
        let Some(subscription) = self.subscriptions.get_mut(topic) else { return };
        subscription.is_paused = false;
        if subscription.cursor.is_some() {
            self.buffer.pull();
        }
        cx.wake(Interest::Network);
    }
}

/// Reads the beginning of the next record in a batch, given the unread bytes that have arrived.
fn begin_record<'b>(batch: &Batch, bytes: &'b [u8]) -> kafka_codec::Result<RecordStart<'b>> {
    let start = batch.header.begin_record(bytes)?;
    if start.len > batch.left() {
        let (length, remaining) = (start.len as u32, batch.left() as u32);
        return Err(Error::new(ErrorKind::LengthBeyondEnd { length, remaining }, 0));
    }
    Ok(start)
}

/// Returns `true` if a record can be read once more of it has arrived. The buffer has room for `most` bytes.
fn needs_more(error: &Error, most: usize) -> bool {
    matches!(error.kind, ErrorKind::Truncated { need, .. } if need as usize <= most)
}
