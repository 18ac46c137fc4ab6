//! Compares Zstandard with the reference implementation, in both directions. The input serves as a frame without its
//! magic bytes, as content, and as a recipe for longer content.
#![no_main]

use kafka_codec::record::{Compress, Decompress, ZstdDecoder, ZstdEncoder};
use libfuzzer_sys::fuzz_target;

const LIMIT: usize = 1 << 18;

fuzz_target!(|input: &[u8]| {
    compare_decoders(&[&[0x28, 0xb5, 0x2f, 0xfd], input].concat());
    let [choice, rest @ ..] = input else { return };
    let content = if choice & 1 == 0 { rest.to_vec() } else { expand(rest) };
    let encoder = if choice & 2 == 0 { ZstdEncoder::small() } else { ZstdEncoder::fast() };
    exchange(&content, encoder, i32::from(choice >> 4) - 3);
});

/// A frame that both accept must give the same bytes. Only the reference implementation refuses blocks that are larger
/// than the window of their frame.
fn compare_decoders(frame: &[u8]) {
    let mut out = vec![0xa5; LIMIT];
    if let Ok(len) = ZstdDecoder::new().decompress(frame, &mut out)
        && let Ok(expected) = zstd::bulk::decompress(frame, LIMIT)
    {
        assert!(out[..len] == expected);
    }
}

/// Each must read what the other writes.
fn exchange(content: &[u8], mut encoder: ZstdEncoder, level: i32) {
    let mut ours = vec![0xa5; 2 * content.len() + 100];
    let len = encoder.compress(content, &mut ours).expect("room");
    assert!(zstd::decode_all(&ours[..len]).expect("a valid frame") == content);
    let theirs = zstd::bulk::compress(content, level).expect("a valid level");
    for frame in [&ours[..len], &theirs] {
        let mut out = vec![0xa5; content.len()];
        assert_eq!(ZstdDecoder::new().decompress(frame, &mut out), Ok(content.len()));
        assert!(out == content);
    }
}

/// Returns content of up to several blocks. Each 4 bytes of `recipe` add random literals or a match.
fn expand(recipe: &[u8]) -> Vec<u8> {
    let (mut content, mut state) = (vec![0], 1u32);
    for &[kind, len, a, b] in recipe.as_chunks().0 {
        let len = (usize::from(len) << (kind % 10)).min(LIMIT - content.len());
        let distance = 1 + (usize::from(a) << (b % 11)) % content.len();
        for _ in 0..len {
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            let literal = ((state >> 24) as u8 & a).wrapping_add(b);
            content.push(if kind < 128 { literal } else { content[content.len() - distance] });
        }
    }
    content
}
