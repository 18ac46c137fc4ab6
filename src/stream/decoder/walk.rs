//! Lets the generated code of a capture move a [`Decoder`] through a chunk, without events.
//!
//! That code calls itself down to the position of the decoder, and goes on from there. At a value that is cut, unusual or faulty,
//! its calls return, and each tells the decoder its place. So an element is not passed again, however large it is. Events then
//! read the one value, so only they report errors.

use super::{Decoder, ENDED, IN_ARRAY, Level, Step};
use crate::schema::StructSchema;
use crate::wire::{Context, Extent, split_size};
use core::mem;
use core::ops::Range;

/// The unread part of a chunk, and the decoder that keeps the position between chunks.
///
/// The `depth` of a context says which of the nested structures a call is about.
pub struct Walk<'d, 'i> {
    /// After a failure, these bytes begin with the value that has failed.
    pub(crate) rest: &'i [u8],
    /// `true` while the calls are on their way down to the position of the decoder.
    pub(crate) resumes: bool,
    /// The throttle time of a response, which a connection needs even if the capture does not keep it.
    pub(crate) throttle_time_ms: &'d mut i32,
    /// The indexes of the remaining elements, while the calls return from an array to its structure.
    pub(crate) elements: Range<u32>,
    /// The number of bytes of the message after the chunk.
    beyond: u32,
    stop: Option<Stop>,
    /// `None` for a whole message, which is read again from its start if the walk fails.
    decoder: Option<&'d mut Decoder>,
}

/// The value at which a walk has stopped.
#[derive(Clone, Copy, PartialEq)]
enum Stop {
    Unwanted,
    Other,
}

impl<'d, 'i> Walk<'d, 'i> {
    /// Returns a walk through a whole message.
    #[inline(always)]
    pub(crate) const fn whole(body: &'i [u8], throttle_time_ms: &'d mut i32) -> Self {
        Self {
            rest: body,
            resumes: false,
            throttle_time_ms,
            elements: 0..0,
            beyond: 0,
            stop: None,
            decoder: None,
        }
    }

    /// Returns `true` for a walk through a [whole](Self::whole) message.
    #[inline(always)]
    pub(crate) const fn is_whole(&self) -> bool {
        self.decoder.is_none()
    }

    tuned! {
        /// Reads the number of an array's elements, if there are at most `bound`. Each takes at least `size` bytes.
        pub(crate) fn count(&mut self, size: usize, bound: usize, cx: Context) -> Option<u32> {
            let (count, rest) = split_size(self.rest, Extent::array(0), cx)?;
            // A count that the message has no room for is an error here, and not where the elements run out.
            if count > bound || count * size > rest.len() && (count * size - rest.len()) as u32 > self.beyond {
                return None;
            }
            self.rest = rest;
            Some(count as u32)
        }
    }

    tuned! {
        /// Returns the index of the field at which a structure resumes.
        pub(crate) fn resume(&mut self, cx: Context) -> u32 {
            let Some((at, is_outer)) = self.position(cx) else { return 0 };
            let has_begun = is_outer || at.in_array();
            let index = at.index.wrapping_add(u8::from(!has_begun));
            self.resumes = has_begun;
            index.into()
        }
    }

    tuned! {
        /// Returns the indexes of the remaining elements of the array that resumes.
        pub(crate) fn resume_array(&mut self, cx: Context) -> Range<u32> {
            let Some((at, is_outer)) = self.position(cx) else { return 0..0 };
            // Events count an element when it begins.
            let elements = at.count - at.elements - u32::from(is_outer)..at.count;
            self.resumes = is_outer;
            elements
        }
    }

    /// Returns the decoder's position in a structure, and `true` if the decoder is in a further structure there.
    #[inline(always)]
    fn position(&self, cx: Context) -> Option<(&Level, bool)> {
        let decoder = self.decoder.as_ref()?;
        let is_outer = cx.depth() < decoder.level;
        let at = if is_outer { decoder.parents.get(usize::from(cx.depth()))? } else { &decoder.at };
        Some((at, is_outer))
    }

    /// Goes back to `bytes`, and forgets the values after them that have failed.
    #[inline(always)]
    pub(crate) const fn back_to(&mut self, bytes: &'i [u8]) {
        self.rest = bytes;
        self.stop = None;
        self.elements = 0..0;
    }

    tuned! {
        /// Stores that the structure `of` has failed in the field at `index`. `wanted` has a bit for each of its first fields.
        pub(crate) fn stop(&mut self, of: &'static StructSchema, index: u8, cx: Context, wanted: u32) {
            let Some(decoder) = &mut self.decoder else { return };
            let Range { start, end } = mem::take(&mut self.elements);
            let place = if end == 0 { 0 } else { IN_ARRAY };
            let at = Level { of, index, place, count: end, elements: end - start, tag_end: 0, tags: 0 };
            if self.stop.is_none() {
                let is_unwanted = (!wanted).checked_shr(index.into()).is_some_and(|bits| bits & 1 != 0);
                self.stop = Some(if is_unwanted && end == 0 { Stop::Unwanted } else { Stop::Other });
                decoder.stand_before(at, cx.depth());
            } else if let Some(parent) = decoder.parents.get_mut(usize::from(cx.depth())) {
                *parent = Level { elements: at.elements.saturating_sub(1), ..at };
            }
        }
    }
}

impl Decoder {
    /// Lets `pass` read from `input` as far as it can. Returns `true` if an event may have to follow.
    #[inline(always)]
    pub(crate) fn walk(
        &mut self,
        input: &mut &[u8],
        throttle_time_ms: &mut i32,
        pass: impl FnOnce(&mut Walk<'_, '_>, Context) -> Option<()>,
    ) -> bool {
        let Some(chunk) = self.begin_walk(input) else { return self.step != Step::Unwanted };
        let (cx, resumes, beyond) =
            (self.cx(), self.step != Step::Root, self.left - chunk.len() as u32);
        let mut walk =
            Walk { resumes, beyond, decoder: Some(self), ..Walk::whole(chunk, throttle_time_ms) };
        pass(&mut walk, cx);
        let Walk { rest, stop, .. } = walk;
        self.left -= (chunk.len() - rest.len()) as u32;
        *input = input.get(chunk.len() - rest.len()..).unwrap_or(&[]);
        self.end_walk(input, stop)
    }

    tuned! {
        /// Drops the bytes of an unwanted value. Returns the message's bytes in `input`, if a walk can read them.
        fn begin_walk<'i>(&mut self, input: &mut &'i [u8]) -> Option<&'i [u8]> {
            if self.step == Step::Unwanted {
                self.drop_bytes(input)?;
            }
            let chunk = input.get(..self.left as usize).unwrap_or(input);
            let is_between = matches!(self.step, Step::Root | Step::Field | Step::Element | Step::Number);
            // Only events know the rules of strict mode and of tagged fields.
            (!chunk.is_empty() && is_between && self.is_lenient() && !self.is_in_tags()).then_some(chunk)
        }
    }

    tuned! {
        /// Ends a walk, which has reached the end of the message unless it has a `stop`. Returns `true` if an event may follow.
        fn end_walk(&mut self, input: &mut &[u8], stop: Option<Stop>) -> bool {
            let Some(stop) = stop else {
                self.level = 0;
                self.step = Step::Done;
                return self.left != 0;
            };
            if stop == Stop::Unwanted {
                self.drop_field(input);
            }
            // If the message has ended, an event has to report what is missing.
            !input.is_empty() || self.left == 0
        }
    }

    /// Moves to the place before the field of `at`, or before its next element.
    #[inline(always)]
    fn stand_before(&mut self, at: Level, level: u8) {
        self.at = at;
        self.level = level;
        if let Some(row) = at.row().filter(|_| at.in_array()) {
            self.number = row.kind();
            self.step = Step::among(row.kind());
        } else {
            self.at.index = at.index.wrapping_sub(1);
            self.step = Step::Field;
        }
    }

    /// Drops the next field, which begins `input`, if its size is plain to see and it ends in a later chunk of the message.
    #[inline(always)]
    fn drop_field(&mut self, input: &mut &[u8]) -> Option<()> {
        let beyond = self.left.checked_sub(input.len().try_into().ok()?)?;
        let index = self.at.index.wrapping_add(1);
        let row = self.at.of.row(index)?;
        let missing = match usize::from(row.fixed_size()) {
            0 => {
                let (count, rest) =
                    split_size(input, Extent::of(row.kind(), row.is_array()), self.cx().of(row))?;
                (count * usize::from(row.unit())).checked_sub(rest.len())?
            }
            size => size.checked_sub(input.len())?,
        };
        self.payload = Some(missing as u32).filter(|missing| (1..=beyond).contains(missing))?;
        self.at.index = index;
        self.step = Step::Unwanted;
        self.left = beyond;
        *input = &[];
        Some(())
    }

    /// Drops the rest of the value that an unwanted event belongs to, if that is a string, bytes or an array of numbers.
    #[inline(always)]
    pub(crate) fn drop_value(&mut self) {
        if self.step == Step::Number {
            self.payload = self.at.elements * u32::from(self.number.size());
            self.at.place &= !IN_ARRAY;
            self.step = Step::Unwanted;
        } else if self.step == Step::Payload && self.is_lenient() && self.at.place != ENDED {
            self.step = Step::Unwanted;
        }
    }

    /// Drops the bytes of an unwanted value from `input`. Returns `None` if more have to follow.
    #[inline(always)]
    fn drop_bytes(&mut self, input: &mut &[u8]) -> Option<()> {
        let size = self.payload.min(input.len().try_into().unwrap_or(u32::MAX));
        *input = input.get(size as usize..)?;
        self.left -= size;
        self.payload -= size;
        (self.payload == 0).then(|| self.step = self.at.after())
    }
}
