//! Decompression for servers, which must not store what Java's consumer cannot read.
//!
//! Our readers accept more than the libraries that Java calls. They skip the checks that only protect those libraries' buffers,
//! since a consumer should read what it can. So these checks are apart from them, and only servers link them.

use super::Decompress;
use crate::error::Result;
use crate::record::Compression;

/// A codec that also calls input malformed if Java would fail at it, or would read other content from it.
pub(in crate::record) struct Strict(pub(in crate::record) Compression);

impl Decompress for Strict {
    fn decompress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        match self.0 {
            #[cfg(feature = "gzip")]
            Compression::Gzip => {
                super::apart(|| super::GzipDecoder::new().decompress_strictly(input, output))
            }
            #[cfg(feature = "lz4")]
            Compression::Lz4 => super::Lz4::decompress_strictly(input, output),
            #[cfg(feature = "zstd")]
            Compression::Zstd => {
                super::apart(|| super::ZstdDecoder::new().decompress_strictly(input, output))
            }
            mut other => other.decompress(input, output),
        }
    }
}
