//! Decompresses what the reference implementation of Zstandard compresses, and compares how both treat
//! damaged frames.
#![cfg(feature = "zstd")]
#![allow(clippy::unwrap_used, clippy::indexing_slicing)]

use crate::stride;
use kafka_codec::record::{Compress, Decompress, ZstdDecoder, ZstdEncoder};
use kafka_codec::{BatchFault, ErrorKind};
use proptest::prelude::*;
use std::io::Write;
use zstd::stream::write::Encoder;

const KB: usize = 1024;

/// Numbers that look random, and are the same in each run.
struct Random(u64);

impl Random {
    fn below(&mut self, end: usize) -> usize {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        ((self.0 >> 33) as usize) % end
    }
}

/// Returns data of many kinds, each of `len` bytes.
fn inputs(len: usize) -> Vec<(&'static str, Vec<u8>)> {
    let mut random = Random(len as u64);
    let mut bytes = |end: usize| (0..len).map(|_| random.below(end) as u8).collect::<Vec<_>>();
    let (noise, letters, bits) = (bytes(256), bytes(26), bytes(2));
    let mut skewed = bytes(256);
    skewed.iter_mut().for_each(|byte| *byte = (u32::from(*byte).pow(3) >> 16) as u8);
    let line = |index: usize| format!("{{\"sensor\": {}, \"value\": {}}}\n", index % 7, index * 37);
    let text = (0..).flat_map(|index| line(index).into_bytes()).take(len).collect();
    let mut copies = Vec::new();
    while copies.len() < len {
        let fresh = random.below(40);
        copies.extend((0..fresh).map(|_| random.below(256) as u8));
        let start = random.below(copies.len() + 1);
        let end = copies.len().min(start + random.below(300));
        copies.extend_from_within(start..end);
    }
    copies.truncate(len);
    vec![
        ("noise", noise),
        ("letters", letters),
        ("bits", bits),
        ("skewed", skewed),
        ("text", text),
        ("copies", copies),
        ("zeros", vec![0; len]),
    ]
}

/// Compresses as Java's client does, in a stream without the size of the content.
fn compress(data: &[u8], level: i32, has_checksum: bool) -> Vec<u8> {
    let mut encoder = Encoder::new(Vec::new(), level).unwrap();
    encoder.include_checksum(has_checksum).unwrap();
    encoder.write_all(data).unwrap();
    encoder.finish().unwrap()
}

#[test]
fn frames_of_all_levels_are_read() {
    let mut zstd = ZstdDecoder::new();
    for len in [0, 1, 5, 100, 1_000, 20_000, 128 * KB, 300_000] {
        let levels = if len > 20_000 { &[-1, 3][..] } else { &[-50, -1, 1, 3, 6, 9, 13, 19] };
        for (kind, data) in inputs(len) {
            for &level in levels.iter().rev().step_by(stride(3)) {
                let name = format!("{len} bytes of {kind}, level {level}");
                let stream = compress(&data, level, level % 2 == 0);
                let bulk = zstd::bulk::compress(&data, level).unwrap();
                for packed in [stream, bulk] {
                    let mut out = vec![0xa5; len];
                    assert_eq!(zstd.decompress(&packed, &mut out), Ok(len), "{name}");
                    assert!(out == data, "{name}");
                    if len > 0 {
                        let error = zstd.decompress(&packed, &mut out[1..]).unwrap_err();
                        assert_eq!(error.needed(), Some(len), "{name}");
                    }
                }
            }
        }
    }
}

#[test]
fn truncated_frames_are_malformed() {
    for (kind, data) in inputs(600) {
        let packed = compress(&data, 3, true);
        let mut out = vec![0; 2 * data.len()];
        for cut in 0..packed.len() {
            let error = ZstdDecoder::new().decompress(&packed[..cut], &mut out).unwrap_err();
            assert_eq!(error.kind, ErrorKind::Batch(BatchFault::Compressed), "{kind}, {cut}");
            assert!(error.offset as usize <= cut);
        }
    }
}

#[test]
fn flipped_bits_are_found_by_the_checksum() {
    let mut zstd = ZstdDecoder::new();
    for (kind, data) in inputs(600) {
        let packed = compress(&data, 3, true);
        let mut out = vec![0; 2 * data.len()];
        for at in 4..packed.len() * 8 {
            let mut flipped = packed.clone();
            flipped[at / 8] ^= 1 << (at % 8);
            if let Ok(len) = zstd.decompress(&flipped, &mut out) {
                // Only the size of the window may be wrong, and the flag that tells of the checksum.
                assert!(out[..len] == data, "{kind}, {at}");
            }
        }
    }
}

#[test]
fn frames_that_need_a_dictionary_are_refused() {
    let mut frame = compress(b"Kafka", 3, false);
    // One byte with the number of the dictionary after the window.
    frame[4] |= 1;
    frame.insert(6, 7);
    assert!(ZstdDecoder::new().decompress(&frame, &mut [0; 100]).is_err());
    // The number 0 means that there is none.
    frame[6] = 0;
    assert_eq!(ZstdDecoder::new().decompress(&frame, &mut [0; 100]), Ok(5));
}

#[test]
fn the_size_that_a_frame_claims_is_checked() {
    let frame = zstd::bulk::compress(b"Kafka", 3).unwrap();
    for (claimed, result) in [(4, None), (5, Some(5)), (6, None)] {
        let mut frame = frame.clone();
        frame[5] = claimed;
        assert_eq!(ZstdDecoder::new().decompress(&frame, &mut [0; 100]).ok(), result, "{claimed}");
    }
}

/// A block can use the Huffman codes of the one before.
#[test]
fn codes_are_not_kept_for_the_next_frame() {
    let (_, letters) = &inputs(200)[1];
    let packed = compress(letters, 1, false);
    // After the headers of the frame and the block, the literals begin with their number and their size.
    let first = &packed[9..];
    let [a, b, c, table, ..] = *first else { panic!() };
    let table_len = 1 + u32::from(table);
    let header = u32::from_le_bytes([a, b, c, 0]) - (table_len << 14) + 1;
    let second = [&header.to_le_bytes()[..3], &first[3 + table_len as usize..]].concat();
    let (first, second) =
        (block(COMPRESSED, first.len(), first), block(COMPRESSED, second.len(), &second));
    let (mut zstd, mut out) = (ZstdDecoder::new(), [0; 400]);
    let in_one_frame = frame(&[&first[..], &second].concat());
    assert_eq!(zstd.decompress(&in_one_frame, &mut out), Ok(400));
    assert_eq!(out[..], letters.repeat(2));
    let in_two_frames = [frame(&first), frame(&second)].concat();
    assert!(zstd.decompress(&in_two_frames, &mut out).is_err());
}

#[test]
fn several_frames_are_joined_and_skippable_ones_skipped() {
    let frame = compress(b"Kafka", 3, true);
    let skippable = [0x53, 0x2a, 0x4d, 0x18, 3, 0, 0, 0, 1, 2, 3];
    let all = [&skippable[..], &frame, &skippable, &frame].concat();
    let mut out = [0; 10];
    assert_eq!(ZstdDecoder::new().decompress(&all, &mut out), Ok(10));
    assert_eq!(&out, b"KafkaKafka");
    assert_eq!(ZstdDecoder::new().decompress(&all, &mut out[..9]).unwrap_err().needed(), Some(10));
    assert!(ZstdDecoder::new().decompress(&all[..all.len() - 1], &mut out).is_err());
}

#[test]
fn the_reference_reads_what_is_compressed() {
    for encoder in [&mut ZstdEncoder::small(), &mut ZstdEncoder::fast()] {
        for len in [0, 1, 5, 100, 255, 256, 1_000, 20_000, 65_535, 65_536, 300_000] {
            for (kind, data) in inputs(len) {
                let mut out = vec![0xa5; 2 * len + 100];
                let size = encoder.compress(&data, &mut out).unwrap();
                let read = zstd::bulk::decompress(&out[..size], len).unwrap();
                assert!(read == data, "{len} bytes of {kind}");
                let block = if cfg!(kafka_codec_small) { 2 * KB } else { 16 * KB };
                assert!(size <= len + len / block * 3 + 20, "{len} bytes of {kind}: {size}");
            }
        }
    }
}

/// Compresses `data`, checks that both decoders restore it, and returns the compressed size.
fn round_trip(data: &[u8]) -> usize {
    let (mut packed, mut out) = (vec![0xa5; 2 * data.len() + 100], vec![0xa5; data.len()]);
    let size = ZstdEncoder::small().compress(data, &mut packed).unwrap();
    // The streaming decoder keeps only the window that the frame declares.
    assert!(zstd::decode_all(&packed[..size]).unwrap() == data);
    assert_eq!(ZstdDecoder::new().decompress(&packed[..size], &mut out), Ok(data.len()));
    assert!(out == data);
    size
}

#[test]
fn matches_reach_as_far_as_the_window() {
    let (_, noise) = &inputs(300)[0];
    let size = |distance: usize| round_trip(&[noise, &vec![0; distance - 300][..], noise].concat());
    assert!(size(2048 * KB - 1) + 200 < size(2048 * KB + 1));
}

#[test]
fn blocks_are_not_larger_than_the_window() {
    let (_, letters) = &inputs(20_000)[1];
    let (_, noise) = &inputs(20_000)[0];
    let data = [letters, &[0; 5_000][..], noise, &vec![1; 200_000]].concat();
    assert!(round_trip(&data) < 40_000);
}

#[test]
fn alphabets_of_all_sizes_round_trip() {
    let mut random = Random(1);
    for symbols in 1..=256 {
        let data: Vec<_> = (0..1_200).map(|_| random.below(symbols) as u8).collect();
        let size = round_trip(&data);
        assert!(symbols > 128 || size < data.len(), "{symbols} symbols: {size}");
    }
}

#[test]
fn text_after_noise_is_compressed() {
    let inputs = inputs(60_000);
    let (noise, text) = (&inputs[0].1[..], &inputs[4].1[..]);
    let apart = round_trip(noise) + round_trip(text);
    assert!(round_trip(&[noise, text].concat()) < apart + text.len() / 20);
}

#[test]
fn output_does_not_depend_on_earlier_input() {
    let mut used = ZstdEncoder::small();
    for (kind, data) in [20_000, 300, 3_000].into_iter().flat_map(inputs) {
        let (mut out, mut expected) = (vec![0xa5; 30_000], vec![0x5a; 30_000]);
        let size = ZstdEncoder::small().compress(&data, &mut expected).unwrap();
        assert_eq!(used.compress(&data, &mut out), Ok(size), "{kind}");
        assert!(out[..size] == expected[..size], "{kind}");
    }
}

#[test]
fn working_memory_is_as_documented() {
    assert_eq!(size_of::<ZstdDecoder>() / KB, 7);
    assert_eq!(size_of::<ZstdEncoder>() / KB, if cfg!(kafka_codec_small) { 7 } else { 88 });
}

/// Changes some bytes of frames, and compares the results with the reference implementation.
#[test]
fn damaged_frames_are_treated_like_in_the_reference() {
    let mut random = Random(7);
    let mut zstd = ZstdDecoder::new();
    let (mut out, mut expected) = (vec![0; 4_000], vec![0; 4_000]);
    let (mut accepted, mut refused) = (0, 0);
    for (kind, data) in inputs(1_500) {
        for level in [1, 5, 19] {
            let packed = compress(&data, level, false);
            for _ in 0..500 {
                let mut damaged = packed.clone();
                for _ in 0..=random.below(3) {
                    let at = 6 + random.below(packed.len() - 6);
                    damaged[at] = random.below(256) as u8;
                }
                let reference = zstd::bulk::decompress_to_buffer(&damaged, &mut expected);
                match (zstd.decompress(&damaged, &mut out), reference) {
                    (Ok(len), Ok(expected_len)) => {
                        accepted += 1;
                        assert!(out[..len] == expected[..expected_len], "{kind}: {damaged:02x?}");
                    }
                    // The reference does not always notice that bits are left over.
                    (Err(_), _) => refused += 1,
                    (Ok(ours), Err(theirs)) => {
                        panic!("{kind}, {level}: {ours}, {theirs}: {damaged:02x?}")
                    }
                }
            }
        }
    }
    assert!(accepted > 1_000 && refused > 1_000, "{accepted}, {refused}");
}

proptest! {
    #[test]
    fn any_bytes_after_the_header_of_a_block(data in proptest::collection::vec(any::<u8>(), 0..400)) {
        let header = [&[0x28, 0xb5, 0x2f, 0xfd, 0, 0x50][..], &((data.len() as u32) << 3 | 5).to_le_bytes()[..3]];
        let frame = [&header.concat()[..], &data].concat();
        let mut out = vec![0; 128 * KB];
        if let Ok(len) = ZstdDecoder::new().decompress(&frame, &mut out) {
            prop_assert_eq!(&zstd::bulk::decompress(&frame, 128 * KB).unwrap(), &out[..len]);
        }
    }
}

/// The maximum decompressed size of a block.
const BLOCK: usize = 128 * KB;
const ROOMS: [usize; 6] = [0, 10, 4 * KB, 100 * KB, 1_000 * KB, 4_000 * KB];

// The kinds of blocks.
const STORED: u32 = 0;
const REPEATED: u32 = 1;
const COMPRESSED: u32 = 2;

/// Returns a frame without a size, whose header declares a window of 128 MB.
fn frame(blocks: &[u8]) -> Vec<u8> {
    let last = [1, 0, 0];
    [&[0x28, 0xb5, 0x2f, 0xfd, 0, 17 << 3], blocks, &last].concat()
}

fn block(kind: u32, size: usize, content: &[u8]) -> Vec<u8> {
    let header = (size as u32) << 3 | kind << 1;
    [&header.to_le_bytes()[..3], content].concat()
}

/// Returns a compressed block with `literals` zeros that claims `matches` matches. It only contains
/// one, of 128 KB minus one byte.
fn matches(literals: usize, matches: usize) -> Vec<u8> {
    let [low, middle, high, _] = ((literals as u32) << 4 | 0b1101).to_le_bytes();
    let count = match matches {
        ..0x7f00 => [128 + (matches >> 8) as u8, matches as u8].to_vec(),
        _ => [&[255], &(matches as u16 - 0x7f00).to_le_bytes()[..]].concat(),
    };
    // One literal before each match, which repeats the last byte.
    let codes = [0x54, 1, 0, 52, 0xfc, 0xff, 1];
    let content = [&[low, middle, high, 0][..], &count, &codes].concat();
    block(COMPRESSED, content.len(), &content)
}

fn hostile() -> Vec<(&'static str, Vec<u8>)> {
    vec![
        ("repeated bytes", frame(&block(REPEATED, BLOCK, &[7]).repeat(1_000))),
        ("a bomb of long matches", frame(&matches(1, 1).repeat(300))),
        ("a long match after many literals", frame(&matches(BLOCK - 3, 1))),
        ("more literals than a block has", frame(&matches((1 << 20) - 1, 1))),
        ("many matches that are not there", frame(&matches(1, BLOCK / 3 - 1))),
        ("more matches than a block has", frame(&matches(1, 0xffff))),
        ("an unknown code, and a block that uses it again", {
            let first = [0, 2, 0x54, 0, 0, 255, 1];
            let second = [0, 2, 0xfc, 0xff, 0xff, 1];
            frame(&[block(COMPRESSED, 7, &first), block(COMPRESSED, 6, &second)].concat())
        }),
        ("as many matches as a block can have", {
            let count = (0x8000u32 << 4 | 0b1101).to_le_bytes();
            let content = [&count[..3], &[7, 255, 0, 1, 0x54, 1, 0, 0, 1]].concat();
            frame(&block(COMPRESSED, content.len(), &content))
        }),
        ("codes for a match, and a block that uses them again", {
            let first = [8, b'x', 1, 0x54, 1, 0, 0, 1];
            let second = [8, b'y', 1, 0xfc, 1];
            frame(&[block(COMPRESSED, 8, &first), block(COMPRESSED, 5, &second)].concat())
        }),
        ("Huffman codes without a symbol", {
            let header = (2u32 | 4 << 4 | 3 << 14).to_le_bytes();
            let content = [&header[..3], &[128, 0, 1, 0]].concat();
            frame(&block(COMPRESSED, content.len(), &content))
        }),
        ("tiny blocks", frame(&block(STORED, 1, &[7]).repeat(10_000))),
        ("empty blocks", frame(&block(STORED, 0, &[]).repeat(10_000))),
        ("frames", frame(&block(STORED, 1, &[7])).repeat(1_000)),
        ("frames that end with a bomb", {
            [frame(&block(STORED, 1, &[7])).repeat(100), frame(&matches(1, 1).repeat(300))].concat()
        }),
    ]
}

#[test]
fn hostile_frames_are_treated_like_in_the_reference() {
    let mut zstd = ZstdDecoder::new();
    for (name, input) in hostile() {
        for room in ROOMS {
            let (mut out, mut expected) = (vec![0xa5; room], vec![0xa5; room]);
            let reference = zstd::bulk::decompress_to_buffer(&input, &mut expected[..]).ok();
            let result = zstd.decompress(&input, &mut out);
            assert_eq!(result.ok(), reference, "{name}");
            match result {
                Ok(len) => assert!(out[..len] == expected[..len], "{name}"),
                Err(error) => {
                    let malformed = error.kind == ErrorKind::Batch(BatchFault::Compressed);
                    assert!(malformed || error.needed().is_some_and(|need| need > room), "{name}");
                }
            }
        }
    }
}
