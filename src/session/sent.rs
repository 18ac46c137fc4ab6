//! Identifies a request until its response arrives.

use super::Outgoing;
use core::marker::PhantomData;

/// A request that was passed to a connection or session. Its response is an `R`.
///
/// Pass it to a method such as [`receive`](super::BufferedSession::receive) to get the response.
#[derive(Clone, Copy, Debug, PartialEq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Sent<R> {
    /// The correlation id, which the response will repeat.
    pub correlation_id: i32,
    /// `true` if the broker will respond. It does not respond to Produce requests with acks 0.
    pub is_answered: bool,
    response: PhantomData<R>,
}

impl<R> Sent<R> {
    pub(super) const fn of(outgoing: &Outgoing<'_>) -> Self {
        let Outgoing { correlation_id, is_answered, .. } = *outgoing;
        Self { correlation_id, is_answered, response: PhantomData }
    }
}
