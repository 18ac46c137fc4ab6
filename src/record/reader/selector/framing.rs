//! Finds the batches, records and older messages in the chunks of a `records` field, for the rules of a [`Selector`].

use super::{Content, HAS_CODEC, Selector};
use crate::error::{Error, ErrorKind, Result};
use crate::record::RecordEvent;
use crate::record::decoder::whole::WholeRecord;
use crate::record::reader::form::Form;
use crate::record::reader::front::Front;
use crate::record::reader::located;
use crate::record::reader::unpack::Unpack;
use crate::stream::Chunk;

/// The part of the `records` field to read next.
#[derive(Clone, Copy, Debug)]
pub(super) enum State {
    /// The first bytes of a batch or message.
    Front,
    Batch,
    /// The compressed records of a batch.
    Packed,
    /// A message of magic 0 or 1, of which this number of bytes is left.
    Message(u32),
    /// Nothing. The next response continues with the current batch.
    Done,
}

/// The reason why decompressing has stopped.
enum Unpacked {
    NeedsInput,
    /// The form has paused, and the next call continues the batch.
    Paused,
    BatchEnd,
}

impl<F: Form> Selector<'_, F> {
    /// Reads the rest of a chunk of the `records` field. Returns `true` if the form pauses.
    #[inline]
    pub(super) fn resume(&mut self, chunk: Chunk<'_>) -> Result<bool> {
        if chunk.is_first && self.left.is_none() {
            (self.size, self.left) = (chunk.total(), Some(chunk.total()));
        }
        // If the caller has not read an earlier chunk to its end, more is left than from this chunk on.
        let unread = self.left.and_then(|left| chunk.total().checked_sub(left));
        let Some(bytes) = unread.and_then(|read| chunk.bytes.get(read as usize..)) else {
            return Ok(false);
        };
        let mut input = Chunk { bytes, ..chunk };
        let is_paused = self.find(&mut input);
        self.left = Some(input.total());
        is_paused.map_err(|error| self.fail(located(error, self.start as usize)))
    }

    /// Reads up to `most` bytes from the start of `input`, which is the unread rest of the `records` field. Returns `true` if the
    /// form pauses, and otherwise takes all of these bytes.
    #[cfg(any(feature = "embedded-io", feature = "embedded-io-async"))]
    pub(in crate::record::reader) fn read_records(
        &mut self,
        input: &mut Chunk<'_>,
        most: u32,
    ) -> Result<bool> {
        self.size = self.size.max(input.total());
        let bytes = input.bytes.get(..most as usize).unwrap_or(input.bytes);
        let mut part = Chunk { bytes, left: input.total() - bytes.len() as u32, ..*input };
        let is_paused =
            self.find(&mut part).map_err(|error| self.fail(located(error, self.start as usize)))?;
        split_off(&mut input.bytes, bytes.len() - if is_paused { part.bytes.len() } else { 0 });
        Ok(is_paused)
    }

    /// Does the work of [`resume`](Self::resume), and removes the bytes that were read from `input`.
    // Inlined into a program's loop, this would take more flash, since the fields would be far from the stack pointer.
    #[inline(never)]
    fn find(&mut self, input: &mut Chunk<'_>) -> Result<bool> {
        loop {
            while F::TAKES_WHOLE && self.read_whole(&mut input.bytes) {
                if self.is_wanted {
                    return Ok(true);
                }
            }
            match self.state {
                State::Front => {
                    if !self.open(input)? {
                        return Ok(false);
                    }
                }
                State::Batch => match self.decode(&mut input.bytes) {
                    // An event is large, so moving it would take a tenth of the time of a record.
                    Ok(Some(ref event)) => {
                        if self.read(event)? {
                            return Ok(true);
                        }
                    }
                    Ok(None) if input.bytes.is_empty() => return Ok(false),
                    Ok(None) => {}
                    Err(error) => return Err(self.damaged(error)),
                },
                State::Packed => match self.unpack(&mut input.bytes) {
                    Ok(Unpacked::NeedsInput) => return Ok(false),
                    Ok(Unpacked::Paused) => return Ok(true),
                    Ok(Unpacked::BatchEnd) => self.state = State::Batch,
                    // If the checksum does not match, the end of the batch returns that error instead.
                    Err(kind) => {
                        (self.state, self.content) = (State::Batch, Content::Refused(kind))
                    }
                },
                State::Message(left) => {
                    let bytes = split_off(&mut input.bytes, left as usize);
                    self.form.continue_message(bytes);
                    self.state = State::Message(left - bytes.len() as u32);
                    if bytes.len() < left as usize {
                        return Ok(false);
                    }
                    self.state = State::Front;
                    // A batch with a damaged magic byte can look like a message that is compressed, too large or already read,
                    // so the checksum comes first.
                    if self.reader.checks_crcs || !self.is_wanted {
                        self.form.verify_message()?;
                    }
                    if self.is_wanted {
                        self.form.end_message()?;
                        return Ok(true);
                    }
                }
                State::Done => return Ok(false),
            }
        }
    }

    /// Reads the first bytes of a batch or message. Returns `false` if more input is needed, or if the rest of
    /// the batch is not in this response.
    fn open(&mut self, input: &mut Chunk<'_>) -> Result<bool> {
        if self.front.bytes().is_empty() {
            if input.total() == 0 {
                return Ok(false);
            }
            self.start = self.size - input.total();
            self.has_advanced |= self.position != self.reader.next_offset;
            self.position = self.reader.next_offset;
            self.keep_passed();
            self.end = self.position;
        }
        input.bytes = self.front.fill(input.bytes);
        if !self.front.is_full() && input.left > 0 {
            return Ok(false);
        }
        let filled = self.front.bytes().len() as u32;
        let (need, remaining) = (self.front.size()?, filled + input.total());
        if need > remaining {
            if self.start == 0 {
                return Err(Error::new(ErrorKind::Truncated { need, remaining }, 0));
            }
            self.state = State::Done;
            return Ok(false);
        }
        if self.front.is_message() {
            self.state = State::Message(need - filled);
            self.open_message(need)?;
        } else {
            self.state = State::Batch;
            // There is no event yet, since this is only a part of the header.
            self.decoder.next(&mut self.front.bytes())?;
        }
        self.front = Front::EMPTY;
        Ok(true)
    }

    /// Decodes the next event of a batch, from no more bytes than the form has room for.
    #[inline]
    fn decode<'i>(&mut self, input: &mut &'i [u8]) -> Result<Option<RecordEvent<'i>>> {
        let Some(mut rest) = input.get(..self.form.room()) else {
            return self.decoder.next(input);
        };
        let event = self.decoder.next(&mut rest);
        split_off(input, self.form.room() - rest.len());
        event
    }

    /// Fast path: reads the next record at once. Returns `false` without reading if that is left to the events.
    #[inline(always)]
    fn read_whole(&mut self, input: &mut &[u8]) -> bool {
        // The key of a marker is read from its events.
        if !self.decoder.is_before_record()
            || !matches!(self.state, State::Batch)
            || matches!(self.content, Content::Control { .. })
        {
            return false;
        }
        let Some(record) = self.decoder.next_whole(input) else { return false };
        self.take_whole(&record);
        true
    }

    /// Fast path: reads decompressed records at once. Returns `Some` at a wanted one, and `None` if the next is left to the events.
    #[inline(always)]
    fn unpack_whole(&mut self, unpacker: &mut dyn Unpack) -> Option<()> {
        while F::TAKES_WHOLE && !matches!(self.content, Content::Control { .. }) {
            self.take_whole(&unpacker.next_whole()?);
            if self.is_wanted {
                return Some(());
            }
        }
        None
    }

    #[inline(always)]
    fn take_whole(&mut self, record: &WholeRecord<'_>) {
        self.select(record.begin.offset);
        if self.is_wanted {
            self.form.add_whole(record);
        }
    }

    /// Decompresses a part of the batch.
    fn unpack(&mut self, input: &mut &[u8]) -> core::result::Result<Unpacked, ErrorKind> {
        let Some(unpacker) = self.unpacker.take().filter(|_| HAS_CODEC) else {
            return Ok(Unpacked::BatchEnd);
        };
        if shortcut!(self.unpack_whole(unpacker)).is_some() {
            self.unpacker = Some(unpacker);
            return Ok(Unpacked::Paused);
        }
        let batch = input.get(..self.decoder.missing()).unwrap_or(input);
        let mut rest = batch;
        // Errors are only returned for the end of a batch, which is not among these events.
        let is_paused = unpacker.read(&mut rest, self.form.room(), &mut |event| {
            self.read(event).is_ok_and(|is_paused| is_paused)
        });
        let is_complete = unpacker.finish();
        self.unpacker = Some(unpacker);
        let mut read = split_off(input, batch.len() - rest.len());
        if !read.is_empty() {
            // Adds the bytes to the checksum.
            self.decoder.next(&mut read).map_err(|error| error.kind)?;
        }
        match is_paused? {
            true => Ok(Unpacked::Paused),
            false if self.decoder.missing() > 0 => Ok(Unpacked::NeedsInput),
            false => is_complete.map(|()| Unpacked::BatchEnd),
        }
    }
}

/// Splits off the first `len` bytes, or all bytes if there are fewer.
fn split_off<'a>(bytes: &mut &'a [u8], len: usize) -> &'a [u8] {
    let (head, rest) = bytes.split_at_checked(len).unwrap_or((bytes, &[]));
    *bytes = rest;
    head
}
