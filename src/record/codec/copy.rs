//! Copies literals and repeated bytes to the output, for all decompressors.
//!
//! Most are short. Copying a fixed number of bytes instead, including some that are overwritten later, takes
//! less time than a call of `memcpy`.

/// That fixed number. It covers most literals and matches, so that processors predict the choice well.
const CHUNK: usize = 32;
const TWO_CHUNKS: usize = 2 * CHUNK;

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
    output.get_mut(..length)?.copy_from_slice(literals);
    Some(rest)
}

/// Writes `length` bytes to `output` at `at`. They are a copy of those `distance` bytes before, which may
/// overlap them. Returns `None` if they do not fit, or if the distance is 0 or larger than `at`.
#[inline]
pub(super) fn repeat(output: &mut [u8], at: usize, length: usize, distance: usize) -> Option<()> {
    let from = at.checked_sub(distance)?;
    let done = match length {
        0..=CHUNK if distance >= length.max(1) => shortcut!(repeat_chunk(output, from, at)),
        0..=TWO_CHUNKS if distance >= CHUNK => shortcut!(repeat_chunk(output, from, at))
            .and_then(|()| shortcut!(repeat_chunk(output, from + CHUNK, at + CHUNK))),
        _ => None,
    };
    if done.is_some() {
        return Some(());
    }
    repeat_any(output, at, length, from)
}

/// Copies the first [`CHUNK`] bytes of `input`. Returns `None` if either slice is shorter.
#[inline(always)]
fn copy_chunk(input: &[u8], output: &mut [u8]) -> Option<()> {
    *output.first_chunk_mut::<CHUNK>()? = *input.first_chunk()?;
    Some(())
}

/// Copies [`CHUNK`] bytes from `from` to `at`. Returns `None` if they do not fit.
#[inline(always)]
fn repeat_chunk(output: &mut [u8], from: usize, at: usize) -> Option<()> {
    let chunk: [u8; CHUNK] = *output.get(from..)?.first_chunk()?;
    *output.get_mut(at..)?.first_chunk_mut()? = chunk;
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
        after.get_mut(..chunk)?.copy_from_slice(source.get(..chunk)?);
        (at, length) = (at + chunk, length - chunk);
    }
    Some(())
}
