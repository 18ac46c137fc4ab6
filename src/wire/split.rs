//! Splits values off the start of a slice, by the rules of lenient mode.
//!
//! These functions return `None` for any error, and for the forms of a length that no known client writes. Their callers
//! then use a [`Reader`](super::Reader), which knows all forms and finds the exact error.

use super::{Context, Extent, FromWire, is_utf8};
use crate::linear_time;

/// Returns the length or count at the start of `bytes`, and the bytes after it. Null counts as 0, if `cx` allows it.
#[inline(always)]
pub(crate) fn split_length(bytes: &[u8], extent: Extent, cx: Context) -> Option<(usize, &[u8])> {
    linear_time::add_steps(1);
    if let Some(short) = short_length(bytes, extent, cx) {
        return Some(short);
    }
    match after_null(bytes, extent, cx) {
        Some(rest) => Some((0, rest)),
        None => long_length(bytes, extent, cx),
    }
}

/// Returns the length or count at the start of `bytes` if its value is in one byte, and the bytes after it.
///
/// No limit is that low, but the caller has to check that enough bytes follow.
#[inline(always)]
pub(crate) fn short_length(bytes: &[u8], extent: Extent, cx: Context) -> Option<(usize, &[u8])> {
    match bytes {
        [byte @ 1..=0x7f, rest @ ..] if cx.is_flexible() => Some((usize::from(*byte) - 1, rest)),
        _ if cx.is_flexible() => None,
        [0, byte, rest @ ..] if extent.is_narrow() => Some((usize::from(*byte), rest)),
        [0, 0, 0, byte, rest @ ..] if !extent.is_narrow() => Some((usize::from(*byte), rest)),
        _ => None,
    }
}

/// Returns the bytes after the length or count at the start of `bytes`, if it stands for null and `cx` allows that.
#[inline(always)]
pub(crate) fn after_null(bytes: &[u8], extent: Extent, cx: Context) -> Option<&[u8]> {
    match bytes {
        _ if !cx.is_nullable() => None,
        [0, rest @ ..] if cx.is_flexible() => Some(rest),
        _ if cx.is_flexible() => None,
        [0xff, 0xff, rest @ ..] if extent.is_narrow() => Some(rest),
        [0xff, 0xff, 0xff, 0xff, rest @ ..] => Some(rest),
        _ => None,
    }
}

/// Returns a length or count that is too large for [`short_length`], and the bytes after it.
///
/// A varint may have three bytes, which is enough for 2 MB. Beside a longer value, the time of a `Reader` does not matter.
#[inline(never)]
pub(super) fn long_length(bytes: &[u8], extent: Extent, cx: Context) -> Option<(usize, &[u8])> {
    let bits = |byte: &u8, position: u32| u32::from(byte & 0x7f) << (7 * position);
    let (length, rest) = match (cx.is_flexible(), bytes) {
        (true, [a @ 0x80..=0xff, b @ 1..=0x7f, rest @ ..]) => (bits(a, 0) + bits(b, 1) - 1, rest),
        (true, [a @ 0x80..=0xff, b @ 0x80..=0xff, c @ 1..=0x7f, rest @ ..]) => {
            (bits(a, 0) + bits(b, 1) + bits(c, 2) - 1, rest)
        }
        // A negative number becomes one that is above the limit.
        (false, [a, b, rest @ ..]) if extent.is_narrow() => (u16::from_wire([*a, *b]).into(), rest),
        (false, [a, b, c, d, rest @ ..]) => (u32::from_wire([*a, *b, *c, *d]), rest),
        _ => return None,
    };
    // Each element takes at least one byte, and the caller checks the exact number.
    let fits = length <= extent.limit() && length as usize <= rest.len();
    fits.then_some((length as usize, rest))
}

/// Returns a string, bytes or records, and the bytes after them. Null counts as empty, if `cx` allows it.
#[inline(always)]
pub(crate) fn split_payload(bytes: &[u8], extent: Extent, cx: Context) -> Option<(&[u8], &[u8])> {
    let (length, rest) = split_length(bytes, extent, cx)?;
    rest.split_at_checked(length)
}

tuned! {
    /// Returns the bytes after a string or null. The string has to be UTF-8, unless `cx` is trusted or `CHECKS` is `false`.
    pub(crate) fn after_text<const CHECKS: bool>(bytes: &[u8], cx: Context) -> Option<&[u8]> {
        let (text, rest) = split_payload(bytes, Extent::STRING, cx)?;
        if CHECKS && !cx.is_trusted() { is_utf8(text).then_some(rest) } else { Some(rest) }
    }
}

tuned! {
    /// Returns the bytes after bytes, records or null.
    pub(crate) fn after_bytes(bytes: &[u8], cx: Context) -> Option<&[u8]> {
        Some(split_payload(bytes, Extent::BYTES, cx)?.1)
    }
}

tuned! {
    /// Returns the bytes after an array whose elements have `size` bytes each, or after null.
    pub(crate) fn after_numbers(bytes: &[u8], cx: Context, size: usize) -> Option<&[u8]> {
        let (count, rest) = split_length(bytes, Extent::array(0), cx)?;
        rest.get(count * size..)
    }
}
