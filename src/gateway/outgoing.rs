//! The size of a frame that changes while it passes, and the padding that makes an announced size true.

use super::pipe::Pipe;
use super::stop::StopReason;
use crate::frame::SIZE;
use crate::wire::varint;

/// The frame that a pipe writes. Only this type changes its length.
#[derive(Clone, Copy)]
pub(super) enum Outgoing {
    /// No byte of the frame has left. `size` includes the changes so far.
    Held { size: usize },
    /// The size is final. `slack` is the number of announced bytes that the message does not use, as far as it has passed.
    Streaming { slack: usize },
}

/// The number of elements of an array in a held frame.
#[derive(Clone, Copy, Default)]
pub(super) struct Count {
    value: u32,
    /// The offset of its bytes in the frame.
    start: usize,
    /// The number of its bytes.
    len: usize,
}

impl Count {
    /// Returns the number that the open bytes of the pipe contain.
    pub(super) fn new(pipe: &mut Pipe<'_>, value: u32) -> Self {
        Self { value, start: pipe.held_mut().len(), len: pipe.open_mut().len() }
    }
}

/// The tags of padding, in three and in four bytes. Some clients demand ascending tags, so they are far above those of
/// Kafka, which count from 0, and of vendors, which count from 10,000.
const PADDING_TAGS: [u32; 2] = [(1 << 21) - 1, (1 << 28) - 1];

/// The most bytes that padding needs before its zeros: a byte by which the number of tagged fields can grow, a tag and a size.
pub(super) const MAX_PADDING_HEAD: usize = 1 + 4 + varint::MAX_32;

impl Outgoing {
    pub(super) fn is_held(self) -> bool {
        matches!(self, Self::Held { .. })
    }

    /// Returns the number of bytes of padding that the frame needs if nothing else changes.
    pub(super) fn slack(self) -> usize {
        match self {
            Self::Held { .. } => 0,
            Self::Streaming { slack } => slack,
        }
    }

    /// Makes the size final, so that the frame can begin to leave. The rest of the message can grow by `growth` bytes.
    pub(super) fn announce(
        &mut self,
        pipe: &mut Pipe<'_>,
        growth: usize,
    ) -> Result<(), StopReason> {
        let Self::Held { size } = *self else { return Ok(()) };
        let slack = if growth == 0 { 0 } else { growth.saturating_add(MAX_PADDING_HEAD) };
        let size = i32::try_from(size.saturating_add(slack)).map_err(|_| StopReason::TooLong)?;
        if let Some(old) = pipe.held_mut().first_chunk_mut::<{ SIZE.end }>() {
            *old = size.to_be_bytes();
        }
        *self = Self::Streaming { slack };
        Ok(())
    }

    /// Replaces the open bytes of the pipe with these parts.
    #[inline]
    pub(super) fn replace(
        &mut self,
        pipe: &mut Pipe<'_>,
        parts: &[&[u8]],
    ) -> Result<(), StopReason> {
        let mut open = self.resize(pipe, parts.iter().map(|part| part.len()).sum())?.iter_mut();
        for part in parts {
            part.iter().zip(&mut open).for_each(|(new, old)| *old = *new);
        }
        Ok(())
    }

    /// Subtracts one from a number of elements. The frame has to be held.
    pub(super) fn decrement(&mut self, pipe: &mut Pipe<'_>, count: &mut Count, is_flexible: bool) {
        debug_assert!(self.is_held() && count.value > 0);
        let Self::Held { size } = self else { return };
        count.value -= 1;
        varint::with_bytes(count.value + 1, |compact| {
            let new = if is_flexible { compact } else { &count.value.to_be_bytes() };
            // Strict decoders refuse a varint that is longer than necessary.
            let spare = count.len - new.len();
            pipe.remove_held(count.start, spare);
            (*size, count.len) = (*size - spare, new.len());
            let old = pipe.held_mut().iter_mut().skip(count.start);
            old.zip(new).for_each(|(old, new)| *old = *new);
        });
    }

    /// Writes the tag and the size of an unknown tagged field that takes up the `trailing` bytes after the message, and all
    /// the slack.
    pub(super) fn begin_tagged_padding(
        &mut self,
        pipe: &mut Pipe<'_>,
        trailing: usize,
    ) -> Result<(), StopReason> {
        // A size grows by a byte at 128, so no field with a given tag is 129 bytes longer than this tag. The other tag fills
        // such gaps.
        for tag in PADDING_TAGS {
            for size_len in 1..=varint::MAX_32 {
                let size = (trailing + self.slack()).checked_sub(varint::len_u32(tag) + size_len);
                if let Some(size) = size.filter(|size| varint::len_u32(*size as u32) == size_len) {
                    self.write_varint(pipe, tag)?;
                    return self.write_varint(pipe, size as u32);
                }
            }
        }
        Err(StopReason::TooLong)
    }

    /// Turns as much of the slack into zeros as the pipe has room for.
    pub(super) fn pad(&mut self, pipe: &mut Pipe<'_>) -> Result<(), StopReason> {
        let len = self.slack().min(pipe.room());
        self.resize(pipe, len)?.fill(0);
        pipe.settle();
        Ok(())
    }

    /// Replaces the open bytes of the pipe with a varint, and settles it.
    pub(super) fn write_varint(
        &mut self,
        pipe: &mut Pipe<'_>,
        value: u32,
    ) -> Result<(), StopReason> {
        varint::with_bytes(value, |bytes| self.replace(pipe, &[bytes]))?;
        pipe.settle();
        Ok(())
    }

    #[inline]
    fn resize<'p>(
        &mut self,
        pipe: &'p mut Pipe<'_>,
        new: usize,
    ) -> Result<&'p mut [u8], StopReason> {
        let old = pipe.open_mut().len();
        match self {
            Self::Held { size } => *size = *size - old + new,
            Self::Streaming { slack } => {
                *slack = (*slack + old).checked_sub(new).ok_or(StopReason::TooLong)?;
            }
        }
        pipe.resize_open(new).ok_or(StopReason::BufferTooSmall)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_head_of_padding_fits_the_room_for_it() {
        for tag in PADDING_TAGS {
            assert!(1 + varint::len_u32(tag) + varint::MAX_32 <= MAX_PADDING_HEAD, "{tag}");
        }
    }

    #[test]
    fn any_slack_becomes_one_tagged_field() {
        let near = |power: u32| (1 << power) - 8..(1 << power) + 16;
        for slack in (MAX_PADDING_HEAD - 1..300).chain([14, 21, 28].into_iter().flat_map(near)) {
            let mut buffer = [0xa5; MAX_PADDING_HEAD];
            let (mut pipe, mut frame) = (Pipe::new(&mut buffer, 0), Outgoing::Streaming { slack });
            frame.begin_tagged_padding(&mut pipe, 0).unwrap();
            pipe.release();
            let (tag, rest) = varint::split_message(pipe.output(), true).unwrap();
            let (size, rest) = varint::split_message(rest, true).unwrap();
            assert!(PADDING_TAGS.contains(&tag) && rest.is_empty());
            assert_eq!(
                (size as usize, frame.slack()),
                (slack - pipe.output().len(), size as usize)
            );
        }
    }
}
