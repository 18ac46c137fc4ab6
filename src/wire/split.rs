//! Splits values off the start of a slice, by the rules of lenient mode.
//!
//! These functions return `None` for any error, and for the rare forms of a length. Their callers
//! then use a [`Reader`](super::Reader), which knows all forms and finds the exact error.

use super::{Context, Extent, FromWire, is_utf8, varint};
use crate::linear_time;

/// Returns the length or count at the start of `bytes`, and the bytes after it. Null counts as 0, if `cx` allows it.
/// The caller has to check that enough bytes follow.
#[inline(always)]
fn split_length(bytes: &[u8], extent: Extent, cx: Context) -> Option<(usize, &[u8])> {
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

/// Returns a length or count that is too large for [`short_length`], and the bytes after it. The caller has to check that
/// enough bytes follow.
///
/// A varint may have two bytes, which is enough for 16 KB, or in the fast variant three, for 2 MB. Beside a longer value, the
/// time of a `Reader` does not matter.
#[inline(never)]
pub(super) fn long_length(bytes: &[u8], extent: Extent, cx: Context) -> Option<(usize, &[u8])> {
    let bits = |byte: &u8, position: u32| u32::from(byte & 0x7f) << (7 * position);
    let (length, rest) = match (cx.is_flexible(), bytes) {
        (true, [a @ 0x80..=0xff, b @ 1..=0x7f, rest @ ..]) => {
            // No limit is that low.
            return Some(((bits(a, 0) + bits(b, 1) - 1) as usize, rest));
        }
        (true, [a @ 0x80..=0xff, b @ 0x80..=0xff, c @ 1..=0x7f, rest @ ..]) => {
            (shortcut!(Some(bits(a, 0) + bits(b, 1) + bits(c, 2) - 1))?, rest)
        }
        // A negative number becomes one that is above the limit.
        (false, [a, b, rest @ ..]) if extent.is_narrow() => (u16::from_wire([*a, *b]).into(), rest),
        (false, [a, b, c, d, rest @ ..]) => (u32::from_wire([*a, *b, *c, *d]), rest),
        _ => return None,
    };
    (length <= extent.limit()).then_some((length as usize, rest))
}

tuned! {
    /// Returns the count of an array, and the bytes after it. Null counts as 0, if `cx` allows it. The caller has to check that
    /// enough bytes follow.
    pub(crate) fn split_count(bytes: &[u8], cx: Context) -> Option<(usize, &[u8])> {
        split_length(bytes, Extent::array(0), cx)
    }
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
        let short = short_length(bytes, Extent::array(0), cx);
        let (count, rest) = short.or_else(|| split_count(bytes, cx))?;
        rest.get(count * size..)
    }
}

/// Returns the bytes after `count` tagged fields. Returns `None` if one of their tags has its bit in `known`.
#[inline(never)]
pub(crate) fn after_unknown_tags(mut bytes: &[u8], count: u8, known: u32) -> Option<&[u8]> {
    for _ in 0..count {
        linear_time::add_steps(1);
        let (tag, rest) = varint::split_short(bytes)?;
        let (size, rest) = varint::split_short(rest)?;
        if known.checked_shr(tag as u32).is_some_and(|bits| bits & 1 != 0) {
            return None;
        }
        bytes = rest.get(size as usize..)?;
    }
    Some(bytes)
}
