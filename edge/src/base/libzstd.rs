//! The reference implementation of Zstandard as a codec.

use kafka_codec::Result;
use kafka_codec::record::{Compress, Compression, Decompress};
use std::cell::RefCell;
use zstd::DEFAULT_COMPRESSION_LEVEL;
use zstd::zstd_safe::{CCtx, DCtx};

thread_local! {
    // Each thread reuses its contexts, so that batches need no allocation.
    static COMPRESSOR: RefCell<CCtx<'static>> = RefCell::default();
    static DECOMPRESSOR: RefCell<DCtx<'static>> = RefCell::default();
}

/// Calls the C library. If that fails, the built-in codec repeats the call, since its errors tell how large the output
/// must be.
pub(crate) struct Libzstd;

impl Compress for Libzstd {
    fn compression(&self) -> Compression {
        Compression::Zstd
    }

    fn compress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        COMPRESSOR
            .with_borrow_mut(|context| context.compress(output, input, DEFAULT_COMPRESSION_LEVEL))
            .or_else(|_| Compression::Zstd.compress(input, output))
    }
}

impl Decompress for Libzstd {
    fn decompress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        match DECOMPRESSOR.with_borrow_mut(|context| context.decompress(output, input)) {
            // Only the C library accepts input without a frame.
            Ok(len) if !input.is_empty() => Ok(len),
            _ => Compression::Zstd.decompress(input, output),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writes_frames_of_the_c_library_and_fails_like_the_built_in_codec() {
        let content: String = (0..500).map(|number| format!("reading {number}\n")).collect();
        let (content, mut out) = (content.as_bytes(), [0xa5; 10_000]);
        let frame = zstd::bulk::compress(content, 3).unwrap();
        let len = Libzstd.compress(content, &mut out).unwrap();
        assert_eq!(out[..len], frame);
        assert!(Libzstd.compress(content, &mut out[..10]).unwrap_err().needed() >= Some(len));

        for (len, room) in [(len, content.len() - 1), (len - 1, out.len()), (0, out.len())] {
            let error = Compression::Zstd.decompress(&frame[..len], &mut out[..room]).unwrap_err();
            assert_eq!(Libzstd.decompress(&frame[..len], &mut out[..room]), Err(error));
        }
        assert_eq!(Libzstd.decompress(&frame, &mut out), Ok(content.len()));
        assert!(out.starts_with(content));
    }
}
