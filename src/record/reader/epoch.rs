//! The leader epoch by which `fetch` notices that offsets have been used again (KIP-320).

/// The leader epochs that a reader has met.
///
/// One leader has only one log, so a batch with the trusted epoch vouches for all records that the reader has passed. For a batch
/// with another, only the leader can tell where the logs diverge.
///
/// No checksum covers an epoch. If the reader trusted one that is too low, the leader's response would send it back, and records
/// would come twice. So a change ends the trust until the next batch agrees.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub(super) struct Epoch {
    /// The epoch of a leader whose log has all records that the reader has passed. It is negative if none is known.
    trusted: i32,
    /// The epoch of the last batch. If it differs from a trusted one, the leader has to be asked.
    seen: i32,
}

impl Epoch {
    /// The epoch of a reader that has none, and of a message of magic 0 or 1.
    pub(super) const NONE: i32 = -1;

    pub(super) const fn new(trusted: i32) -> Self {
        Self { trusted, seen: trusted }
    }

    /// Returns the trusted epoch, or [`NONE`](Self::NONE).
    pub(super) const fn trusted(self) -> i32 {
        if self.trusted < 0 { Self::NONE } else { self.trusted }
    }

    /// Takes the epoch of a batch that the reader is going to pass.
    pub(super) const fn follow(&mut self, epoch: i32) {
        self.trusted = if self.seen < 0 || self.seen == epoch { epoch } else { Self::NONE };
        self.seen = epoch;
    }

    /// Takes the epoch of the first batch in a response. Returns `true` if the leader has to be asked before that batch is read.
    pub(super) const fn doubt(&mut self, epoch: i32) -> bool {
        let is_doubted = self.trusted >= 0 && epoch >= 0 && epoch != self.trusted;
        if is_doubted {
            self.seen = epoch;
        }
        is_doubted
    }

    /// Returns the epoch whose end the leader has to be asked for, if there is one.
    ///
    /// This forgets that epoch. A broker that lacks the request closes the connection, so asking again would stall the reader.
    #[cfg(any(feature = "embedded-io", feature = "embedded-io-async"))]
    pub(super) const fn take_doubted(&mut self) -> Option<i32> {
        if self.trusted < 0 || self.trusted == self.seen {
            return None;
        }
        Some(core::mem::replace(&mut self.trusted, Self::NONE))
    }
}
