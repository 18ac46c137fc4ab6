//! Moves bytes within a buffer.

use crate::steps;
use core::mem;
use core::ops::Range;

/// Moves the bytes in the range `from` to byte offset `to` of `buffer`. The bytes between the old
/// and the new place are kept, and move the other way. Does nothing if the buffer is too short.
// Not `copy_within`, since it can panic: the compiler keeps the code for that, even if the range
// has been checked.
pub(crate) fn move_within(buffer: &mut [u8], from: Range<usize>, to: usize) {
    steps::count(from.len() + from.start.abs_diff(to));
    let (by, is_down) = (from.start.abs_diff(to), to < from.start);
    let passed = if is_down { to..from.end } else { from.start..from.end.saturating_add(by) };
    if let Some(part) = buffer.get_mut(passed) {
        let left = if is_down { by } else { part.len().wrapping_sub(by) };
        turn_left(part, left);
    }
}

/// Rotates `part` to the left by `by` bytes. Does nothing if `part` is shorter than that.
fn turn_left(part: &mut [u8], by: usize) {
    if let Some(by) = shortcut!((by <= part.len()).then_some(by)) {
        return part.rotate_left(by);
    }
    // Three reversals take a tenth of the flash of `rotate_left`.
    if let Some((front, back)) = part.split_at_mut_checked(by) {
        reverse(front);
        reverse(back);
        reverse(part);
    }
}

tuned! {
    /// Reverses `bytes`. `<[u8]>::reverse` would link a panic at opt-level "z".
    fn reverse(mut bytes: &mut [u8]) {
        // With one pair in each round, this loop would be slower than `<[u8]>::reverse`.
        while let [first, second, middle @ .., second_last, last] = bytes {
            mem::swap(first, last);
            mem::swap(second, second_last);
            bytes = middle;
        }
        if let [first, .., last] = bytes {
            mem::swap(first, last);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BYTES: [u8; 10] = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9];

    #[test]
    fn bytes_move_if_both_places_are_in_the_buffer() {
        let places = || 0..BYTES.len() + 2;
        for (start, len) in places().flat_map(|start| places().map(move |len| (start, len))) {
            for to in places() {
                let mut expected = BYTES.to_vec();
                if start.max(to) + len <= BYTES.len() {
                    let moved: std::vec::Vec<_> = expected.drain(start..start + len).collect();
                    expected.splice(to..to, moved);
                }
                let mut buffer = BYTES;
                move_within(&mut buffer, start..start + len, to);
                assert_eq!(buffer.as_slice(), expected, "{len} bytes from {start} to {to}");
            }
        }
    }
}
