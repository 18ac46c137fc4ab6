//! Finds the secrets in messages, which are masked.

use crate::api::secrets::SecretFinder;
use crate::stream::EventKind;

/// Finds the secrets in a message: what a login sends, SCRAM credentials, delegation tokens, and passwords in
/// configurations. Messages inside of an Envelope are secret as a whole, since they can contain all of these.
///
/// The only records that are searched are the metadata records of a [`Log`](super::Log).
#[derive(Clone, Copy, Debug, Default)]
pub struct Secrets {
    finder: SecretFinder,
}

impl Secrets {
    /// Returns the state at the start of a message.
    pub const fn new() -> Self {
        Self { finder: SecretFinder::new() }
    }

    /// Returns `true` if the event has a value that is secret. Call this for each event of the message, in order.
    pub fn find(&mut self, event: &EventKind<'_>) -> bool {
        let (field, chunk) = match event {
            EventKind::Str(field, chunk) => (field.id(), chunk),
            EventKind::Bytes(field, chunk) => (field.id(), chunk),
            _ => return false,
        };
        self.finder.find(field, chunk.bytes, chunk.is_first && chunk.is_last())
    }
}
