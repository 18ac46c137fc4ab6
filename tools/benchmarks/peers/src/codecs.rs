//! The compression crates, which also compress and decompress the content of one call. Like this codec, each keeps its
//! working memory between calls.

use flate2::{FlushCompress, Status};
use kafka_codec_benches::case::{COMPRESS, Case, Cases, DECOMPRESS};
use kafka_codec_benches::samples::{CONTENTS, compressed, compression_name, content};
use std::hint::black_box;
use std::io::{Read, Write};

/// Reads the first slice, and writes to the second. Returns the number of bytes written.
type Convert = Box<dyn FnMut(&'static [u8], &mut [u8]) -> Option<usize>>;

/// Adds the cases with `len` bytes of each content.
pub fn add(all: &mut Vec<Case>, len: usize) {
    for name in CONTENTS {
        let input = &content(name)[..len];
        for (format, codec, [mut compress, mut decompress]) in [
            ("gzip", "flate2", gzip()),
            ("snappy", "snap", snappy()),
            ("lz4", "lz4_flex", lz4()),
            ("zstd", "zstd", zstd()),
        ] {
            let packed = compressed(input, format);
            let message = compression_name(format, name, len);
            let mut cases = Cases { all, codec, message, size: len };
            let mut buffer = vec![0; 2 * len];
            cases.add(COMPRESS, move || {
                compress(black_box(input), black_box(&mut buffer)).unwrap_or(0) as u64
            });
            let mut buffer = vec![0; len];
            cases.add(DECOMPRESS, move || {
                decompress(black_box(packed), black_box(&mut buffer)).unwrap_or(0) as u64
            });
        }
    }
}

fn gzip() -> [Convert; 2] {
    let mut encoder = flate2::Compress::new_gzip(flate2::Compression::default(), 15);
    let mut decoder = flate2::bufread::GzDecoder::new(&[][..]);
    [
        Box::new(move |input, out| {
            encoder.reset();
            let status = encoder.compress(input, out, FlushCompress::Finish).ok()?;
            (status == Status::StreamEnd).then(|| encoder.total_out() as usize)
        }),
        Box::new(move |input, out| {
            decoder.reset(input);
            read_all(&mut decoder, out)
        }),
    ]
}

fn snappy() -> [Convert; 2] {
    let (mut encoder, mut decoder) = (snap::raw::Encoder::new(), snap::raw::Decoder::new());
    [
        Box::new(move |input, out| encoder.compress(input, out).ok()),
        Box::new(move |input, out| decoder.decompress(input, out).ok()),
    ]
}

fn lz4() -> [Convert; 2] {
    // The encoder owns its output, so it writes to a vector that is reused.
    let mut encoder = lz4_flex::frame::FrameEncoder::new(Vec::new());
    let mut decoder = lz4_flex::frame::FrameDecoder::new(&[][..]);
    [
        Box::new(move |input, _| {
            encoder.get_mut().clear();
            encoder.write_all(input).ok()?;
            encoder.try_finish().ok()?;
            Some(black_box(encoder.get_ref()).len())
        }),
        Box::new(move |input, out| {
            *decoder.get_mut() = input;
            read_all(&mut decoder, out)
        }),
    ]
}

fn zstd() -> [Convert; 2] {
    let mut encoder = zstd::bulk::Compressor::new(3).expect("a compressor");
    let mut decoder = zstd::bulk::Decompressor::new().expect("a decompressor");
    [
        Box::new(move |input, out| encoder.compress_to_buffer(input, out).ok()),
        Box::new(move |input, out| decoder.decompress_to_buffer(input, out).ok()),
    ]
}

/// Fills `out`, and reads the end of the stream, where the decoder checks its trailer.
fn read_all(decoder: &mut impl Read, out: &mut [u8]) -> Option<usize> {
    decoder.read_exact(out).ok()?;
    (decoder.read(&mut [0]).ok()? == 0).then_some(out.len())
}
