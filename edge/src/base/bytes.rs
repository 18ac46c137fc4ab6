//! Copies of bytes, without the panics of `copy_from_slice` and `copy_within`.

/// Copies `from` to the start of `to` if it fits, and returns its size.
pub(crate) fn copy(from: &[u8], to: &mut [u8]) -> usize {
    if let Some(to) = to.get_mut(..from.len()) {
        to.copy_from_slice(from);
    }
    from.len()
}

/// Moves `len` bytes to another place, which has to come before the old one if they overlap.
pub(crate) fn shift(bytes: &mut [u8], mut from: usize, mut to: usize, mut len: usize) {
    while len > 0 && from != to {
        // The chunk must not overlap with its copy.
        let chunk = len.min(from.abs_diff(to));
        let Some((low, high)) = bytes.split_at_mut_checked(from.max(to)) else { return };
        match to < from {
            true => {
                copy(high.get(..chunk).unwrap_or_default(), low.get_mut(to..).unwrap_or_default())
            }
            false => copy(low.get(from..from + chunk).unwrap_or_default(), high),
        };
        (from, to, len) = (from + chunk, to + chunk, len - chunk);
    }
}
