//! Hands the buffered records to the program.

use crate::base::bytes::copy;
use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::consumer::buffer::Arrival;
use crate::consumer::partition::{AssignmentId, Offset};
use crate::consumer::received::{Copied, Polled};
use crate::consumer::{Consumer, LongRecord};
use crate::context::Context;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use kafka_codec::record::{Record, RecordStart};
use kafka_codec::{Error, ErrorKind};

impl Consumer<'_> {
    /// Marks the last record as processed, and copies the next one of a topic to `out`, if it has arrived.
    pub(crate) fn poll(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        out: &mut [u8],
    ) -> Option<Polled> {
        self.mark_processed(cx, topic);
        if let Some(missed) = self.take_missed(topic) {
            return Some(missed);
        }
        if let Some(long) = self.long_record {
            // Another subscription is in the middle of a record, which holds the buffer as long as its partition is assigned.
            if self.partitions.get_mut(long.partition).is_some() {
                return None;
            }
            self.end_long_record(cx);
        }
        self.read_next(cx, topic, out)
    }

    fn take_missed(&mut self, topic: TopicId) -> Option<Polled> {
        self.subscriptions.get_mut(topic)?.missed.take().map(Polled::Missed)
    }

    /// Copies the record at the front of the buffer to `out`, if it belongs to the topic.
    fn read_next(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        out: &mut [u8],
    ) -> Option<Polled> {
        loop {
            let is_streaming = self.buffer.arrival() == Arrival::Streaming;
            let longest = if is_streaming { self.buffer.longest() } else { usize::MAX };
            let Some((header, bytes)) = self.buffer.front() else {
                if self.make_room(cx) { continue } else { return None }
            };
            let id = AssignmentId::of_batch(&header);
            let Some(partition) = self.partitions.get_mut(id).filter(|known| !known.is_revoked())
            else {
                self.buffer.skip_batch();
                continue;
            };
            if partition.topic() != topic {
                return None;
            }
            let RecordStart { record, value_at, value_len, len: size } =
                match header.begin_record(bytes) {
                    Ok(start) => start,
                    Err(error) if is_streaming && needs_more(&error, longest) => break,
                    Err(error) => {
                        self.skip_unreadable(
                            cx,
                            id,
                            header.last_offset().saturating_add(1),
                            error.kind,
                        );
                        self.buffer.skip_batch();
                        return self.take_missed(topic);
                    }
                };
            let Record { offset, timestamp, .. } = record;
            if offset < partition.position {
                self.pass_record(cx, size);
                continue;
            }
            let most = size.min(out.len()).min(longest);
            if bytes.len() < most {
                break;
            }
            let is_whole = most == size;
            let len = if is_whole { size } else { most.min(value_at + value_len) };
            copy(bytes.get(..len).unwrap_or_default(), out);
            let copied = Copied { partition: partition.index(), offset, timestamp, len };
            partition.unprocessed = Offset::new(offset);
            self.subscriptions.get_mut(topic)?.unprocessed = Some(id);
            if !is_whole && let Some(given) = len.checked_sub(value_at) {
                let (left, tail) = (size - len, size - value_at - value_len);
                self.buffer.read(len);
                self.long_record = Some(LongRecord {
                    topic,
                    partition: id,
                    offset,
                    given,
                    left,
                    tail,
                    needs_refetch: false,
                });
                return Some(Polled::Long(copied, value_len));
            }
            partition.position = offset + 1;
            self.pass_record(cx, size);
            if is_whole {
                return Some(Polled::Record(copied));
            }
            // There is no room for the key.
            let reason = ErrorKind::BufferTooSmall { need: value_at as u32 };
            cx.raise(Scope::Decode(topic, copied.partition), Cause::Unreadable(reason));
            return Some(Polled::Missed(1));
        }
        // The rest of the record is on its way.
        self.make_room(cx);
        None
    }

    /// Notes that the program has processed the last record that it got of a topic.
    pub(crate) fn mark_processed(&mut self, cx: &mut Context<'_>, topic: TopicId) {
        let last = self.subscriptions.get_mut(topic).and_then(|known| known.unprocessed.take());
        if let Some(partition) = last.and_then(|id| self.partitions.get_mut(id)) {
            partition.unprocessed = None;
        }
        if self.long_record.is_some_and(|long| long.topic == topic) {
            self.end_long_record(cx);
        }
    }

    /// Notes that the program has processed all records that it has read to their end.
    pub(crate) fn mark_all_processed(&mut self) {
        self.partitions.values_mut().for_each(|partition| partition.unprocessed = None);
    }

    /// Copies the next chunk of a long record to `out`, and returns its size. Returns 0 at the end.
    pub(crate) fn poll_chunk(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        out: &mut [u8],
    ) -> Option<usize> {
        let Some(mut long) = self.long_record.filter(|long| long.topic == topic) else {
            return Some(0);
        };
        if long.needs_refetch {
            let Some(found) = self.find_again(long) else {
                self.make_room(cx);
                return None;
            };
            (long, self.long_record) = (found, Some(found));
        }
        let wanted = out.len().min(long.left - long.tail);
        if wanted == 0 {
            self.end_long_record(cx);
            return Some(0);
        }
        let bytes = self.buffer.unread();
        let len = copy(bytes.get(..wanted).unwrap_or(bytes), out);
        if len == 0 {
            self.make_room(cx);
            return None;
        }
        self.buffer.read(len);
        self.long_record =
            Some(LongRecord { given: long.given + len, left: long.left - len, ..long });
        Some(len)
    }

    /// Finds a long record that was fetched again, and skips the part that the program has.
    fn find_again(&mut self, long: LongRecord) -> Option<LongRecord> {
        loop {
            let (header, bytes) = self.buffer.front()?;
            let RecordStart { record, value_at, value_len, len } =
                header.begin_record(bytes).ok()?;
            if record.offset < long.offset {
                self.buffer.read_record(len);
                continue;
            }
            if record.offset > long.offset || value_len < long.given {
                // The topic has deleted it.
                return Some(LongRecord { left: 0, tail: 0, ..long });
            }
            let (read, tail) = (value_at + long.given, len - value_at - value_len);
            self.buffer.read(read);
            return Some(LongRecord { left: len - read, tail, needs_refetch: false, ..long });
        }
    }

    /// Continues after the long record, if there is one.
    pub(super) fn end_long_record(&mut self, cx: &mut Context<'_>) {
        let Some(long) = self.long_record.take() else { return };
        if !long.needs_refetch {
            self.pass_record(cx, long.left);
        }
        if let Some(partition) = self.partitions.get_mut(long.partition) {
            partition.position = long.offset + 1;
        }
    }

    /// Moves past the last `len` bytes of a record.
    fn pass_record(&mut self, cx: &mut Context<'_>, len: usize) {
        self.buffer.read_record(len);
        if self.buffer.is_between_batches() {
            // The next batch may belong to another subscription, whose task waits.
            cx.wake(Interest::Progress);
        }
    }

    /// Lets more records arrive, since the program has read what it can. Returns `true` if there are some now.
    fn make_room(&mut self, cx: &mut Context<'_>) -> bool {
        let has_batch = self.buffer.arrival() == Arrival::Compressed;
        if has_batch {
            self.publish_batch(cx);
        }
        self.buffer.pull();
        cx.wake(Interest::Network);
        has_batch
    }
}

/// Returns `true` if a record can be read once more of it has arrived. The buffer has room for `most` bytes.
fn needs_more(error: &Error, most: usize) -> bool {
    matches!(error.kind, ErrorKind::Truncated { need, .. } if need as usize <= most)
}
