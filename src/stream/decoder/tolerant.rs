//! Reads on after tagged fields that exist only in other versions, which Kafka's Java classes refuse.

use super::{Decoder, Scratch, Step};
use crate::error::{ErrorKind, Result};
use crate::stream::{Event, EventKind};
use crate::tuning::INLINES_EVENTS;

impl Decoder {
    /// Reads the next event as [`next`](Self::next) does, but treats a tagged field that exists only in other
    /// versions as an [unknown one](EventKind::UnknownTaggedField).
    ///
    /// Kafka's Java classes refuse such a field. Some other brokers send them, and librdkafka accepts them. An
    /// [`Encoder`](crate::Encoder) refuses the event, so leave it out of a copy.
    ///
    /// # Errors
    /// The errors of [`next`](Self::next), except for [`ErrorKind::TagVersion`].
    // A flag in the decoder would take flash in every program. This function takes none unless it is used.
    #[inline(always)]
    pub fn next_tolerant<'i>(&mut self, input: &mut &'i [u8]) -> Result<Option<Event<'_, 'i>>> {
        // With only one call here, the caller needs stack for only one event.
        let quick = if INLINES_EVENTS { self.next_quick(input) } else { None };
        self.next_with(input, quick, Self::general_tolerant)
    }

    /// Calls [`general`](Self::general), and resumes after each tag of another version.
    #[inline(never)]
    fn general_tolerant<'i>(&mut self, input: &mut &'i [u8]) -> Option<EventKind<'i>> {
        if !INLINES_EVENTS && let Some(kind) = self.next_quick(input) {
            return Some(kind);
        }
        if self.step == Step::Failed {
            return None;
        }
        // An error moves `left` back before the tag. The input stays after it.
        let beyond_input = self.left.wrapping_sub(input.len() as u32);
        loop {
            let kind = self.general(input);
            let Scratch::Failed(ErrorKind::TagVersion { tag }) = self.scratch else { return kind };
            self.left = beyond_input.wrapping_add(input.len() as u32);
            self.scratch = Scratch::EMPTY;
            // This is the state after the tag of an unknown field. The error has already reset the index.
            (self.at.count, self.at.elements) = (tag, 1);
            self.at.tags -= 1;
            self.step = Step::TagSize;
        }
    }
}
