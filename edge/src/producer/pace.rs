//! Keeps Produce requests as small as the link needs.
//!
//! A request counts only once all of it has arrived. One that takes longer than a timeout, or than the link lasts, would be sent again
//! and again. So the size follows the measured speed, and a request takes at most two turns of its connection.

use crate::base::time::Time;

/// The lowest limit, however slow the link is.
const MIN_SIZE: u32 = 16 << 10;
/// The limit until a response has shown the speed of the link.
const FIRST_SIZE: u32 = 128 << 10;
/// The largest size unless a program asks for requests above 1 MiB. Event Hubs closes the connection above 1,046,528 bytes.
const USUAL_MAX_SIZE: u32 = 1_000_000;

/// The size of the records in a request, before compression, from which no others are added.
pub(super) struct Pace(u32);

impl Pace {
    pub(super) const FIRST: Self = Self(FIRST_SIZE);

    pub(super) fn limit(&self) -> u32 {
        self.0
    }

    /// Notes that a request with `size` bytes of records has taken the time `elapsed`. Requests should take up to `target`.
    pub(super) fn handle_response(&mut self, size: u32, elapsed: Time, target: Time) {
        let projected = (u64::from(size) * target / elapsed.max(1)).try_into().unwrap_or(u32::MAX);
        // A small request can be slow for other reasons than its size.
        if projected > self.0 || elapsed > target && size >= MIN_SIZE / 2 {
            self.0 = projected.max(MIN_SIZE);
        }
    }

    /// Lowers the limit to [`USUAL_MAX_SIZE`], unless the program has set a `request_size` above the default.
    pub(super) fn bound(&mut self, request_size: usize) {
        if request_size <= 1 << 20 {
            self.0 = self.0.min(USUAL_MAX_SIZE);
        }
    }

    /// Notes that a request with `size` bytes of records has got no response.
    pub(super) fn handle_loss(&mut self, size: u32) {
        if size > MIN_SIZE {
            self.0 = self.0.min(size / 4).max(MIN_SIZE);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_follows_large_requests_and_ignores_small_ones() {
        let mut pace = Pace::FIRST;
        pace.handle_response(100, 9_000, 2_000);
        pace.handle_response(FIRST_SIZE / 4, 1_000, 2_000);
        pace.handle_loss(100);
        assert_eq!(pace.limit(), FIRST_SIZE);
        pace.handle_response(100_000, 100, 2_000);
        pace.bound(2 << 20);
        assert_eq!(pace.limit(), 2_000_000);
        pace.bound(1 << 20);
        assert_eq!(pace.limit(), USUAL_MAX_SIZE);
        pace.handle_loss(1_000_000);
        assert_eq!(pace.limit(), 250_000);
        pace.handle_response(250_000, 10_000, 2_000);
        assert_eq!(pace.limit(), 50_000);
        pace.handle_loss(50_000);
        assert_eq!(pace.limit(), MIN_SIZE);
    }
}
