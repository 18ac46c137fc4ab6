//! Keeps two values under each key of a store that has only the required methods. `docs/spec/store-format.md` specifies that.

use crate::base::bytes::{copy, shift};
use core::ops::Range;

/// The highest key of such a store. The keys `k` and `k + 256` form a pair.
pub(super) const MAX_KEY: u16 = 511;

/// The last byte of a pair. No value of the client ends with it.
const PAIR: u8 = 0xfd;

/// Room for a pair.
pub(super) type PairBuffer = [u8; 512];

/// Returns the value of `key` in the bytes that the store has for its pair.
pub(super) fn value_in_pair(stored: &[u8], key: u16) -> &[u8] {
    stored.get(locate(stored, is_upper(key))).unwrap_or_default()
}

/// Replaces the value of `key` in the first `len` bytes of `buffer`. Returns the bytes to store, or `None` if they do not fit.
pub(super) fn replace_in_pair<'b>(
    buffer: &'b mut [u8],
    len: usize,
    key: u16,
    value: &'b [u8],
) -> Option<&'b [u8]> {
    let other = locate(buffer.get(..len).unwrap_or_default(), !is_upper(key));
    if other.is_empty() && !is_upper(key) {
        return Some(value);
    }
    let mut end = other.len();
    shift(buffer, other.start, 0, end);
    let [low, high] = (end as u16).to_le_bytes();
    for part in [value, &[low, high, is_upper(key).into(), PAIR]] {
        end += copy(part, buffer.get_mut(end..)?);
    }
    buffer.get(..end)
}

fn is_upper(key: u16) -> bool {
    key > u8::MAX.into()
}

/// Returns the place of the value with the upper or the lower key.
fn locate(stored: &[u8], is_upper: bool) -> Range<usize> {
    match *stored {
        [ref both @ .., low, high, is_upper_last, PAIR] => {
            let middle = u16::from_le_bytes([low, high]).into();
            if is_upper_last == u8::from(is_upper) { middle..both.len() } else { 0..middle }
        }
        _ if is_upper => 0..0,
        _ => 0..stored.len(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pair_has_the_specified_bytes() {
        let mut stored = Vec::new();
        let steps: [(u16, &[u8], &[u8]); 3] = [
            (7, b"a", b"a"),
            (263, b"BB", b"aBB\x01\0\x01\xfd"),
            (7, b"ccc", b"BBccc\x02\0\0\xfd"),
        ];
        for (key, value, expected) in steps {
            let mut buffer = [0xa5; 9];
            let len = copy(&stored, &mut buffer);
            stored = replace_in_pair(&mut buffer, len, key, value).unwrap().to_vec();
            assert_eq!((&stored[..], value_in_pair(&stored, key)), (expected, value));
        }
        assert_eq!(value_in_pair(&stored, 263), b"BB");
        assert_eq!(replace_in_pair(&mut stored, 9, 263, b"DDD"), None);
    }
}
