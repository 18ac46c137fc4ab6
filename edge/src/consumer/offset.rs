//! Offsets in little memory. Their `Option`s take 8 bytes instead of 16, and they need no padding after a field of 4 bytes.

use crate::consumer::start::StartAt;
use core::num::NonZeroI64;

/// An offset in a partition, or an encoded [`Bookmark`].
#[derive(Clone, Copy, PartialEq)]
#[repr(Rust, packed(4))]
pub(super) struct Offset(NonZeroI64);

impl Offset {
    /// Returns `None` only for `i64::MIN`, which is no offset.
    pub(super) fn new(offset: i64) -> Option<Self> {
        NonZeroI64::new(offset ^ i64::MIN).map(Self)
    }

    pub(super) fn get(self) -> i64 {
        self.0.get() ^ i64::MIN
    }
}

/// The place at which a partition continues after a restart.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Bookmark {
    Offset(i64),
    Newest,
    Oldest,
    /// The offset or the time at which the subscription starts, which is not stored itself.
    SubscriptionStart,
}

impl Bookmark {
    /// Reads the number that a store has.
    pub(super) fn decode(number: i64) -> Self {
        match number {
            0.. => Self::Offset(number),
            -1 => Self::Newest,
            -2 => Self::Oldest,
            _ => Self::SubscriptionStart,
        }
    }

    /// Returns the number for a store. ListOffsets uses the same numbers for the ends of a log.
    pub(super) fn encode(self) -> i64 {
        match self {
            Self::Offset(offset) => offset,
            Self::Newest => -1,
            Self::Oldest => -2,
            Self::SubscriptionStart => -3,
        }
    }

    pub(super) fn offset(self) -> Option<i64> {
        if let Self::Offset(offset) = self { Some(offset) } else { None }
    }

    /// Returns the bookmark of a start whose offset is not known yet.
    pub(super) fn of(start: StartAt) -> Self {
        match start {
            StartAt::Newest => Self::Newest,
            StartAt::Oldest => Self::Oldest,
            StartAt::Offset(_) | StartAt::Time(_) => Self::SubscriptionStart,
        }
    }
}
