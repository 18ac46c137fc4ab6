//! Compares decoders.

use super::{Decoder, Level, PLAIN, Scratch, Step, UNDER_TAG};
use core::ptr;

/// Two decoders are equal if they return the same events for the same remaining input. Earlier
/// events, and the sizes of the chunks of the input, do not matter.
impl PartialEq for Decoder {
    fn eq(&self, other: &Self) -> bool {
        let depth = usize::from(self.level);
        let payload = |of: &Self| if of.step == Step::Payload { of.payload } else { 0 };
        (self.level, self.len, self.left) == (other.level, other.len, other.left)
            && (self.step, self.skip, self.cx()) == (other.step, other.skip, other.cx())
            && payload(self) == payload(other)
            && self.kept() == other.kept()
            && self.at == other.at
            && self.parents.get(..depth) == other.parents.get(..depth)
    }
}

impl Decoder {
    /// Returns the content of `scratch`: the kind of the error, or the first bytes of an incomplete
    /// value.
    fn kept(&self) -> (Option<crate::ErrorKind>, Option<&[u8]>) {
        match &self.scratch {
            Scratch::Bytes(bytes) => (None, bytes.get(..usize::from(self.have))),
            Scratch::Failed(kind) => (Some(*kind), None),
        }
    }
}

impl PartialEq for Level {
    fn eq(&self, other: &Self) -> bool {
        // `PLAIN` is only correct, and only matters, inside a tagged field.
        let place = |at: &Self| match at.place & UNDER_TAG {
            0 => at.place & !PLAIN,
            _ => at.place,
        };
        let numbers = |at: &Self| (at.count, at.elements, at.tag_end, at.tags, at.index, place(at));
        ptr::eq(self.of, other.of) && numbers(self) == numbers(other)
    }
}
