//! Compares Zstandard with the C library at its default level, by size, instructions and time:
//!
//!     cargo run --release -p kafka-codec-benches --example zstd -- [--fast] [FILE...]
//!
//! Measures the first 1 KB, 16 KB and 1 MB of each file, or of generated content. `--fast` selects
//! `ZstdEncoder::fast`. Both codecs reuse their working memory, and both decompress the output of the C library.

use kafka_codec::record::{Compress, Decompress, ZstdDecoder, ZstdEncoder};
use kafka_codec_benches::case::{COMPRESS, Case, Cases, DECOMPRESS};
use kafka_codec_benches::{contents, instructions, time};
use std::cell::RefCell;
use std::hint::black_box;
use std::{env, fs, io};
use zstd::bulk::{Compressor, Decompressor};

const SIZES: [usize; 3] = [1 << 10, 16 << 10, 1 << 20];
const LEVEL: i32 = 3;

fn main() -> io::Result<()> {
    let args: Vec<String> = env::args().skip(1).collect();
    let has = |option: &str| args.iter().any(|arg| arg == option);
    let encoder = if has("--fast") { ZstdEncoder::fast } else { ZstdEncoder::small };
    let files = args.iter().filter(|arg| !arg.starts_with("--"));
    let mut contents =
        files.map(|path| Ok((path.clone(), fs::read(path)?))).collect::<io::Result<Vec<_>>>()?;
    if contents.is_empty() {
        contents = contents::generate(SIZES[2]);
    }
    let mut cases = Vec::new();
    for (name, bytes) in contents.leak() {
        for size in SIZES {
            add(&mut cases, name, bytes.get(..size).unwrap_or(bytes), encoder())?;
        }
    }
    if has(instructions::CHILD) {
        instructions::child(cases);
    } else {
        print(&mut cases, &instructions::count(&args)?);
    }
    Ok(())
}

/// Adds compression and decompression by this codec, then by the C library. Each returns the size of its output.
fn add(
    all: &mut Vec<Case>,
    message: &'static str,
    input: &'static [u8],
    mut encoder: ZstdEncoder,
) -> io::Result<()> {
    let size = input.len();
    let packed = &*zstd::bulk::compress(input, LEVEL)?.leak();
    let (mut decoder, mut out) = (ZstdDecoder::new(), vec![0; 2 * size + 100]);
    let len = encoder.compress(input, &mut out).expect("room");
    assert!(zstd::bulk::decompress(&out[..len], size)? == input, "{message}");
    assert!(
        decoder.decompress(packed, &mut out) == Ok(size) && out.starts_with(input),
        "{message}"
    );

    // All cases share the output, since the time for copying depends on its address.
    let out = &*Box::leak(Box::new(RefCell::new(out)));
    let mut cases = Cases { all, codec: "kafka-codec", message, size };
    cases.add(COMPRESS, move || {
        encoder.compress(black_box(input), &mut out.borrow_mut()).expect("room") as u64
    });
    cases.add(DECOMPRESS, move || {
        decoder.decompress(black_box(packed), &mut out.borrow_mut()[..size]).expect("room") as u64
    });

    let (mut encoder, mut decoder) = (Compressor::new(LEVEL)?, Decompressor::new()?);
    cases.codec = "zstd";
    cases.add(COMPRESS, move || {
        encoder.compress_to_buffer(input, &mut out.borrow_mut()[..]).expect("room") as u64
    });
    cases.add(DECOMPRESS, move || {
        decoder.decompress_to_buffer(packed, &mut out.borrow_mut()[..size]).expect("room") as u64
    });
    Ok(())
}

/// Prints this codec's figures, each with its ratio to that of the C library.
fn print(cases: &mut [Case], counts: &[u64]) {
    println!(
        "| Content | Bytes | Compressed | Instructions to compress | µs | to decompress | µs |"
    );
    println!("|---|--:|--:|--:|--:|--:|--:|");
    let times = time::nanoseconds(cases.iter_mut().map(|case| &mut *case.run as _));
    for ((cases, counts), times) in cases.chunks_mut(4).zip(counts.chunks(4)).zip(times.chunks(4)) {
        let cell = |ours: u64, theirs: u64| format!("{ours} ({:.2})", ours as f64 / theirs as f64);
        let size = cell((cases[0].run)(), (cases[2].run)());
        print!("| {} | {} | {size} |", cases[0].message, cases[0].size);
        for (ours, theirs) in [(0, 2), (1, 3)] {
            print!(" {} |", cell(counts[ours], counts[theirs]));
            let [ours, theirs] = [times[ours], times[theirs]];
            print!(" {:.2} ({:.2}) |", ours / 1e3, ours / theirs);
        }
        println!();
    }
}
