//! Copies literals and repeated bytes to the output, for all decompressors.
//!
//! Most are short. Copying a fixed number of bytes instead, including some that are overwritten later, takes
//! less time than a call of `memcpy`.

use crate::wire::copy_exact;

/// That fixed number. It covers most literals and matches, so that processors predict the choice well.
const CHUNK: usize = 32;
pub(super) const TWO_CHUNKS: usize = 2 * CHUNK;

/// Splits `length` bytes off `input`, and writes them to `output` at `at`. Returns the rest of the input, or
/// `None` if there are fewer bytes or they do not fit.
#[inline]
pub(super) fn literals<'a>(
    input: &'a [u8],
    output: &mut [u8],
    at: usize,
    length: usize,
) -> Option<&'a [u8]> {
    let output = output.get_mut(at..)?;
    // If this depended on the length, the compiler would merge it with the call of `memcpy` below.
    if shortcut!(copy_chunk(input, output)).is_some() && length <= CHUNK {
        return input.get(length..);
    }
    let (literals, rest) = input.split_at_checked(length)?;
    copy_exact(output.get_mut(..length)?, literals);
    Some(rest)
}

/// Writes `length` bytes to `output` at `at`. They are a copy of those `distance` bytes before, which may
/// overlap them. Returns `None` if they do not fit, or if the distance is 0 or larger than `at`.
#[inline]
pub(super) fn repeat(output: &mut [u8], at: usize, length: usize, distance: usize) -> Option<()> {
    let from = at.checked_sub(distance)?;
    shortcut!(repeat_short(output, at, length, from))
        .or_else(|| repeat_any(output, at, length, from))
}

/// Copies the first [`CHUNK`] bytes of `input`. Returns `None` if either slice is shorter.
#[inline(always)]
fn copy_chunk(input: &[u8], output: &mut [u8]) -> Option<()> {
    *output.first_chunk_mut::<CHUNK>()? = *input.first_chunk()?;
    Some(())
}

/// Fast path: copies `length` bytes from `from` to `at` as one or two chunks. Returns `None` without writing if they
/// are longer, if `from` is not far enough before `at`, or if the end of `output` is near.
#[inline(always)]
pub(super) fn repeat_short(output: &mut [u8], at: usize, length: usize, from: usize) -> Option<()> {
    // After this check, the compiler can remove the bounds checks of the chunks.
    if at > output.len().checked_sub(TWO_CHUNKS)? || from >= at {
        return None;
    }
    let distance = at - from;
    match length {
        0..=CHUNK if distance >= length => repeat_chunk(output, from, at),
        0..=TWO_CHUNKS if distance >= CHUNK => {
            repeat_chunk(output, from, at)?;
            repeat_chunk(output, from + CHUNK, at + CHUNK)
        }
        _ => None,
    }
}

/// Copies [`CHUNK`] bytes from `from` to `at`. Returns `None` if they do not fit.
#[inline(always)]
fn repeat_chunk(output: &mut [u8], from: usize, at: usize) -> Option<()> {
    let chunk: [u8; CHUNK] = *output.get(from..from + CHUNK)?.first_chunk()?;
    *output.get_mut(at..at + CHUNK)?.first_chunk_mut()? = chunk;
    Some(())
}

fn repeat_any(output: &mut [u8], mut at: usize, mut length: usize, from: usize) -> Option<()> {
    if from == at {
        return None;
    }
    while length > 0 {
        let (before, after) = output.split_at_mut_checked(at)?;
        // Each round doubles the number of bytes that can be copied without overlap.
        let source = before.get(from..)?;
        let chunk = source.len().min(length);
        copy_exact(after.get_mut(..chunk)?, source.get(..chunk)?);
        (at, length) = (at + chunk, length - chunk);
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_match_equals_a_copy_byte_by_byte() {
        const AT: usize = 70;
        let before: [u8; 2 * AT] = core::array::from_fn(|index| index as u8);
        for (length, distance) in (0..=AT).flat_map(|a| (0..=AT + 1).map(move |b| (a, b))) {
            // The fast path needs room for two chunks.
            for room in [length, length.max(TWO_CHUNKS - 1), length.max(TWO_CHUNKS)] {
                let (mut output, mut expected) = (before, before);
                let result = repeat(&mut output[..AT + room], AT, length, distance);
                assert_eq!(result.is_some(), (1..=AT).contains(&distance), "{distance}");
                if result.is_some() {
                    (AT..AT + length).for_each(|at| expected[at] = expected[at - distance]);
                    assert_eq!(output[..AT + length], expected[..AT + length], "{distance}");
                }
            }
        }
    }
}
