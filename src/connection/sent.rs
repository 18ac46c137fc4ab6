//! Identifies a request until its response arrives.

use core::marker::PhantomData;

/// A request that was passed to a connection. Its response is an `R`.
///
/// Pass it to the connection's `receive`, `capture` or `events` to get the response.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Sent<R> {
    /// The correlation id, which the response will repeat.
    pub correlation_id: i32,
    /// `true` if the broker will respond. It does not respond to Produce requests with acks 0.
    pub is_answered: bool,
    response: PhantomData<R>,
}

impl Sent<()> {
    pub(super) const fn new(correlation_id: i32, is_answered: bool) -> Self {
        Self { correlation_id, is_answered, response: PhantomData }
    }

    /// Adds the type of the response.
    pub(super) const fn typed<R>(self) -> Sent<R> {
        let Self { correlation_id, is_answered, .. } = self;
        Sent { correlation_id, is_answered, response: PhantomData }
    }
}

// Deriving this would require `Format` of the response.
#[cfg(feature = "defmt")]
impl<R> defmt::Format for Sent<R> {
    fn format(&self, f: defmt::Formatter<'_>) {
        defmt::write!(
            f,
            "Sent {{ correlation_id: {}, is_answered: {} }}",
            self.correlation_id,
            self.is_answered
        );
    }
}
