//! The compression crates, which also compress and decompress the content of one call.

use kafka_codec_benches::case::{COMPRESS, Case, Cases, DECOMPRESS};
use kafka_codec_benches::samples::{CONTENTS, compressed, content};
use std::hint::black_box;
use std::io::{Read, Write};

/// Reads the first slice, and writes to the second. Returns the number of bytes written.
type Convert = Box<dyn FnMut(&[u8], &mut [u8]) -> usize>;

pub fn add(all: &mut Vec<Case>) {
    for name in CONTENTS {
        let mut add = |format: &str, codec, mut compress: Convert, mut decompress: Convert| {
            let (input, packed) = (content(name), compressed(name, format));
            let message = format!("{format}-{name}").leak();
            let mut cases = Cases { all, codec, message, size: input.len() };
            let mut buffer = vec![0; 2 * input.len()];
            cases.add(COMPRESS, move || {
                let len = compress(black_box(input), black_box(&mut buffer));
                if len > 0 { input.len() as u64 } else { 0 }
            });
            let mut buffer = vec![0; input.len()];
            cases.add(DECOMPRESS, move || {
                decompress(black_box(packed), black_box(&mut buffer)) as u64
            });
        };
        add("gzip", "flate2", Box::new(gzip), Box::new(gunzip));
        let (mut encoder, mut decoder) = (snap::raw::Encoder::new(), snap::raw::Decoder::new());
        add(
            "snappy",
            "snap",
            Box::new(move |input, out| encoder.compress(input, out).unwrap_or(0)),
            Box::new(move |input, out| decoder.decompress(input, out).unwrap_or(0)),
        );
        add("lz4", "lz4_flex", Box::new(lz4), Box::new(unlz4));
        let mut encoder = zstd::bulk::Compressor::new(3).expect("a compressor");
        let mut decoder = zstd::bulk::Decompressor::new().expect("a decompressor");
        add(
            "zstd",
            "zstd",
            Box::new(move |input, out| encoder.compress_to_buffer(input, out).unwrap_or(0)),
            Box::new(move |input, out| decoder.decompress_to_buffer(input, out).unwrap_or(0)),
        );
    }
}

fn gzip(input: &[u8], out: &mut [u8]) -> usize {
    let room = out.len();
    let mut encoder = flate2::write::GzEncoder::new(out, flate2::Compression::default());
    let rest = encoder.write_all(input).and_then(|()| encoder.finish());
    rest.map_or(0, |rest| room - rest.len())
}

fn gunzip(input: &[u8], out: &mut [u8]) -> usize {
    flate2::bufread::GzDecoder::new(input).read_exact(out).map_or(0, |()| out.len())
}

fn lz4(input: &[u8], out: &mut [u8]) -> usize {
    let room = out.len();
    let mut encoder = lz4_flex::frame::FrameEncoder::new(out);
    let rest = encoder.write_all(input).ok().and_then(|()| encoder.finish().ok());
    rest.map_or(0, |rest| room - rest.len())
}

fn unlz4(input: &[u8], out: &mut [u8]) -> usize {
    lz4_flex::frame::FrameDecoder::new(input).read_exact(out).map_or(0, |()| out.len())
}
