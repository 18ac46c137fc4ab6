//! The id that the coordinator gives to a member.

use crate::base::strings::{StringRef, Strings};
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::status::cause::{Cause, Limit};
use crate::status::problems::Scope;
use kafka_codec::Chunk;

/// The size of a UUID as text, and of the dash before it.
const UUID_SUFFIX: usize = 37;

/// A member id. It is empty until the coordinator has given one.
#[derive(Default)]
pub(super) struct MemberId {
    text: StringRef,
    /// `true` if only a part of it has arrived.
    is_partial: bool,
    /// `true` if a store has another id.
    is_unsaved: bool,
}

impl MemberId {
    /// Returns the size of Kafka's ids, which consist of the client id and a UUID.
    pub(super) fn usual_len(client_id: &str) -> usize {
        client_id.len() + UUID_SUFFIX
    }

    pub(super) fn new(strings: &mut Strings<'_>, client_id: &str) -> Self {
        Self {
            text: strings.reserve(Self::usual_len(client_id)).unwrap_or_default(),
            ..Self::default()
        }
    }

    pub(super) fn get<'c>(&self, cx: &'c Context<'_>) -> &'c [u8] {
        if self.is_empty() { &[] } else { cx.strings.get(self.text) }
    }

    /// Returns `true` if the member has no id. A part of one does not count, since another member could have the same.
    pub(super) fn is_empty(&self) -> bool {
        self.text.is_empty() || self.is_partial
    }

    pub(super) fn clear(&mut self) {
        self.text.clear();
    }

    /// Takes a chunk of the id in a response, unless the member has one.
    pub(super) fn handle_chunk(&mut self, cx: &mut Context<'_>, chunk: Chunk<'_>) {
        if self.append(&mut cx.strings, chunk) {
            self.mark_unsaved(cx);
        } else if self.text.is_empty() && !chunk.bytes.is_empty() {
            cx.raise(Scope::GroupLeader, Cause::Limit(Limit::MemberId));
        }
    }

    pub(super) fn restore(&mut self, cx: &mut Context<'_>, id: &[u8]) {
        self.append(&mut cx.strings, Chunk { bytes: id, is_first: true, left: 0 });
    }

    /// Returns `true` if the chunk completes a new id.
    fn append(&mut self, strings: &mut Strings<'_>, chunk: Chunk<'_>) -> bool {
        if chunk.is_first && self.is_empty() {
            self.clear();
            let len = chunk.total() as usize;
            if len > self.text.capacity() {
                // Other implementations have longer ids.
                self.text = strings.reserve(len).unwrap_or(self.text);
            }
            self.is_partial = (1..=self.text.capacity()).contains(&len);
        }
        if !self.is_partial {
            return false;
        }
        strings.append(&mut self.text, chunk.bytes);
        self.is_partial = !chunk.is_last();
        chunk.is_last()
    }

    pub(super) fn is_unsaved(&self) -> bool {
        self.is_unsaved
    }

    pub(super) fn mark_unsaved(&mut self, cx: &mut Context<'_>) {
        self.is_unsaved = true;
        cx.wake(Interest::Store);
    }

    pub(super) fn mark_saved(&mut self) {
        self.is_unsaved = false;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_can_arrive_in_chunks() {
        let mut strings = Strings::new(vec![0; 100].into());
        let id = &mut MemberId::new(&mut strings, "kafka-edge");
        let mut append = |id: &mut MemberId, bytes: &[u8], is_first, left| {
            id.append(&mut strings, Chunk { bytes, is_first, left });
            strings.get(id.text).to_vec()
        };
        let too_long = vec![b'x'; 100 - MemberId::usual_len("kafka-edge") + 1];
        assert_eq!(append(id, &too_long, true, 0), b"");
        append(id, b"ab", true, 2);
        // The connection was lost.
        assert!(id.is_empty());
        append(id, b"cd", true, 2);
        assert_eq!(append(id, b"ef", false, 0), b"cdef");
        // Responses repeat it.
        assert_eq!(append(id, b"gh", true, 0), b"cdef");
        id.clear();
        assert_eq!(append(id, &too_long[1..], true, 0), &too_long[1..]);
    }
}
