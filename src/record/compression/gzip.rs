//! gzip (RFC 1952).

// `header` has the header. `pieces` decompresses input that arrives in chunks, and `stream` content of any size.

mod header;
mod pieces;
mod stream;

pub(super) use pieces::Pieces;
pub use stream::GzipStream;

use super::super::crc::Crc32;
use super::inflate::Inflater;
use super::split::Splitter;
use super::{Compress, Decompress, deflate, malformed};
use crate::error::Result;
use crate::record::Compression;
use crate::record::builder::too_small;
use core::fmt;
use header::Header;

/// Decompresses gzip. The value is its working memory, and has a size of 3.5 KB.
///
/// Like Java, it reads members for as long as a valid header follows, and ignores the rest of the input.
pub struct GzipDecoder {
    inflater: Inflater,
}

impl GzipDecoder {
    /// Returns a decoder with empty tables.
    pub const fn new() -> Self {
        Self { inflater: Inflater::new() }
    }
}

impl Default for GzipDecoder {
    fn default() -> Self {
        Self::new()
    }
}

/// Compresses to gzip. The value is its working memory, and has a size of 88 KiB, or 7 KiB in the small variant,
/// which microcontrollers and kernels get by default.
///
/// Compressing takes some stack in addition. `docs/performance.md` in the repository has the peak.
pub struct GzipEncoder {
    splitter: Splitter,
}

impl GzipEncoder {
    /// Makes the output about as small as Java's client does by default, with zlib's level 6. Long text can be up to a
    /// tenth larger. In the small variant, the output of 16 KB is up to 12 % larger.
    pub const fn small() -> Self {
        Self { splitter: Splitter::new(false) }
    }

    /// Compresses about twice as fast as [`small`](Self::small). The output is up to 25 % larger.
    pub const fn fast() -> Self {
        Self { splitter: Splitter::new(true) }
    }
}

impl fmt::Debug for GzipDecoder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("GzipDecoder").finish_non_exhaustive()
    }
}

impl fmt::Debug for GzipEncoder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_fast = self.splitter.is_fast();
        f.debug_struct("GzipEncoder").field("is_fast", &is_fast).finish_non_exhaustive()
    }
}

/// Identification, method 8, no flags, no time, no extra flags, unknown system.
const HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];
/// The CRC-32 and the size of the content.
const TRAILER_LEN: usize = 8;

impl Decompress for GzipDecoder {
    fn decompress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        self.decompress_members(input, output, skip_header)
    }
}

impl GzipDecoder {
    /// Decompresses as Java does, to which a header with a wrong checksum is no header.
    pub(super) fn decompress_strictly(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        self.decompress_members(input, output, |bytes| {
            let body = skip_header(bytes)?;
            header::has_right_checksum(bytes.get(..bytes.len() - body.len())?).then_some(body)
        })
    }

    #[inline(always)]
    fn decompress_members(
        &mut self,
        input: &[u8],
        output: &mut [u8],
        skip_header: impl Fn(&[u8]) -> Option<&[u8]>,
    ) -> Result<usize> {
        let (mut rest, mut written) = (input, 0usize);
        while let Some(body) = skip_header(rest) {
            let body_at = input.len() - body.len();
            // Matches never refer to an earlier member, so each member can be decompressed to a slice
            // of its own.
            let out = output.get_mut(written..).unwrap_or_default();
            let content = self.inflater.decompress(body, out);
            let (len, after) = content.ok_or_else(|| malformed(body_at))?;
            let trailer_at = input.len() - after.len();
            let (trailer, after) =
                after.split_first_chunk().ok_or_else(|| malformed(input.len()))?;
            // The checksum can only be compared if the output has all of the content.
            if out.get(..len).is_some_and(|content| *trailer != trailer_of(content)) {
                return Err(malformed(trailer_at));
            }
            written = written.saturating_add(len);
            rest = after;
        }
        if rest.len() == input.len() {
            return Err(malformed(0));
        }
        if written > output.len() { Err(too_small(written, output.len())) } else { Ok(written) }
    }
}

impl Compress for GzipEncoder {
    fn compression(&self) -> Compression {
        Compression::Gzip
    }

    fn compress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        let room = output.len();
        let frame = HEADER.len() + TRAILER_LEN;
        let enough = || too_small(deflate::max_len(input.len()) + frame, room);
        let (header, out) = output.split_first_chunk_mut().ok_or_else(enough)?;
        *header = HEADER;
        let size = deflate::compress(input, &mut self.splitter, out).ok_or_else(enough)?;
        let end = out.get_mut(size..).and_then(|rest| rest.first_chunk_mut());
        *end.ok_or_else(enough)? = trailer_of(input);
        Ok(frame + size)
    }
}

fn trailer_of(content: &[u8]) -> [u8; TRAILER_LEN] {
    trailer(Crc32::of(content), content.len() as u32)
}

fn trailer(crc: u32, size: u32) -> [u8; TRAILER_LEN] {
    (u64::from(crc) | u64::from(size) << 32).to_le_bytes()
}

/// Returns the bytes after the header of a member, or `None` if the header is invalid.
fn skip_header(bytes: &[u8]) -> Option<&[u8]> {
    let (mut header, mut rest) = (Header::new(), bytes);
    loop {
        let (byte, after) = rest.split_first()?;
        rest = after;
        if header.push(*byte)? {
            return Some(rest);
        }
    }
}
