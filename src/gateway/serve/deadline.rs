//! Limits the time for which later requests keep a response waiting.

// The relay cannot look for a response without waiting for it. Waiting after each request would cost a round trip, and a
// limit in bytes would suit only one rate. After a second, the response has arrived on nearly any link, so reading it costs
// nothing.

/// The time by which the relay turns to the oldest responses.
// A later response gets its deadline when these have been read, so no request needs a time of its own.
#[derive(Default)]
pub(super) struct Deadline {
    /// The number of responses to which `at_ms` applies.
    responses: usize,
    at_ms: u64,
    has_passed: bool,
}

const DELAY_MS: u64 = 1_000;

impl Deadline {
    /// Takes the number of responses that have just ended, and of those that are due now.
    pub(super) fn update(&mut self, ended: usize, due: usize, now_ms: u64) {
        self.responses = self.responses.saturating_sub(ended);
        if self.responses == 0 {
            self.responses = due;
            self.at_ms = now_ms.saturating_add(DELAY_MS);
        }
        self.has_passed = now_ms >= self.at_ms;
    }

    /// Returns `true` if a response comes before any further bytes of the client.
    pub(super) fn has_passed(&self) -> bool {
        self.has_passed
    }
}
