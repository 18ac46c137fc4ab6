//! Copies short slices.

/// Fast path: copies 8 to 32 bytes without a call of `memcpy`, which would take longer.
#[inline(always)]
pub(crate) fn copy_short(to: &mut [u8], from: &[u8]) -> Option<()> {
    match from.len() {
        8..=16 => copy_ends::<8>(to, from),
        17..=32 => copy_ends::<16>(to, from),
        _ => None,
    }
}

/// Copies the first and the last `N` bytes, which may overlap.
#[inline(always)]
fn copy_ends<const N: usize>(to: &mut [u8], from: &[u8]) -> Option<()> {
    *to.first_chunk_mut::<N>()? = *from.first_chunk()?;
    *to.last_chunk_mut::<N>()? = *from.last_chunk()?;
    Some(())
}
