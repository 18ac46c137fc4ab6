//! The requests in flight, in the order in which they were sent.

use crate::error::{Result, SessionFault};
use crate::schema::ApiKey;
use heapless::Deque;

/// At most `N` requests in flight.
#[derive(Clone, Debug)]
pub(super) struct InFlight<const N: usize>(Deque<Slot, N>);

/// A request that waits for its response.
#[derive(Clone, Copy, Debug)]
pub(super) struct Slot {
    pub(super) correlation_id: i32,
    pub(super) api_key: ApiKey,
    pub(super) version: u8,
    /// The version of the response's header.
    pub(super) header_version: u8,
}

impl<const N: usize> InFlight<N> {
    pub(super) const fn new() -> Self {
        Self(Deque::new())
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    pub(super) fn push(&mut self, slot: Slot) -> Result<()> {
        self.0.push_back(slot).map_err(|_| super::fault(SessionFault::Full))
    }

    pub(super) fn front(&self) -> Option<Slot> {
        self.0.front().copied()
    }

    pub(super) fn pop(&mut self) {
        self.0.pop_front();
    }

    pub(super) fn contains(&self, correlation_id: i32) -> bool {
        self.0.iter().any(|slot| slot.correlation_id == correlation_id)
    }

    /// Checks that a response with this correlation id belongs to the oldest request. `next_id` is the first id
    /// that has not been used.
    pub(super) fn check(
        &self,
        correlation_id: i32,
        next_id: i32,
    ) -> core::result::Result<(), SessionFault> {
        let place = self.0.iter().position(|slot| slot.correlation_id == correlation_id);
        match place {
            Some(0) => Ok(()),
            Some(_) => Err(SessionFault::OutOfOrder),
            None if (0..next_id).contains(&correlation_id) => Err(SessionFault::Repeated),
            None => Err(SessionFault::Unexpected),
        }
    }
}
