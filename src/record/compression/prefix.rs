//! Measures matches for all compressors.

/// Returns the length of the common prefix of `a` and `b`.
#[inline]
pub(super) fn common_length(a: &[u8], b: &[u8]) -> usize {
    let mut length = 0;
    for (a, b) in a.as_chunks().0.iter().zip(b.as_chunks().0) {
        let difference = u64::from_le_bytes(*a) ^ u64::from_le_bytes(*b);
        if difference != 0 {
            return length + difference.trailing_zeros() as usize / 8;
        }
        length += size_of::<u64>();
    }
    let rest = a.iter().zip(b).skip(length);
    length + rest.take_while(|(a, b)| a == b).count()
}
