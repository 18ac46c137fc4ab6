//! The numbers in values and entries: unsigned LEB128.

use crate::base::bytes::copy;
use unsigned_varint::{decode, encode};

/// The limit of counts and record numbers. Sums of them cannot overflow, whatever a damaged store contains.
pub(super) const MAX_COUNT: u64 = 1 << 55;

/// Writes numbers from `at` on, and returns where they end. That is beyond the end of `out` if they do not fit.
pub(super) fn put(numbers: &[u64], out: &mut [u8], at: usize) -> usize {
    numbers.iter().fold(at, |at, number| {
        at + copy(
            encode::u64(*number, &mut encode::u64_buffer()),
            out.get_mut(at..).unwrap_or_default(),
        )
    })
}

pub(super) fn take(bytes: &mut &[u8]) -> Option<u64> {
    let number;
    (number, *bytes) = decode::u64(bytes).ok()?;
    Some(number)
}
