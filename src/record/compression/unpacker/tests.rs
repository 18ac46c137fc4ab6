use super::*;
use crate::record::compression::{gzip, lz4};
use crate::record::{Compress, Decompress, GzipEncoder, Lz4};
use std::vec::Vec;
use twox_hash::xxhash32::Hasher as XxHash32;

const SIZES: [usize; 5] = [1, 2, 7, 300, usize::MAX];

/// Decompresses `input` in chunks of `size` bytes. Returns `None` if it is malformed or incomplete.
fn in_pieces(codec: Compression, input: &[u8], size: usize, window: &mut [u8]) -> Option<Vec<u8>> {
    let codec = match codec {
        Compression::Gzip => Codec::Gzip(gzip::Pieces::new()),
        _ => Codec::Lz4(lz4::Pieces::new()),
    };
    let mut unpacker = Unpacker { codec, ..Unpacker::new(window) };
    let mut content = Vec::new();
    for mut piece in input.chunks(size) {
        loop {
            unpacker.fill(&mut piece)?;
            let [first, second] = unpacker.window.unread();
            let len = first.len() + second.len();
            if len == 0 {
                break;
            }
            content.extend([first, second].concat());
            unpacker.window.read(len);
        }
        assert!(piece.is_empty());
    }
    unpacker.is_complete().then_some(content)
}

/// Compares the content in chunks with that of the whole. Returns whether the input is valid.
fn check(codec: Compression, input: &[u8]) -> bool {
    let mut whole = std::vec![0; 1 << 19];
    let len = { codec }.decompress(input, &mut whole);
    let expected = len.ok().map(|len| &whole[..len]);
    for size in SIZES {
        let mut window = std::vec![0xa5; 1 << 16];
        let found = in_pieces(codec, input, size, &mut window);
        // An empty chunk tells nothing.
        assert!(found.as_deref() == expected || input.is_empty(), "{codec:?} {size} {input:?}");
    }
    expected.is_some()
}

fn contents() -> [Vec<u8>; 5] {
    let mut state = 1u32;
    let mut random = || {
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (state >> 24) as u8
    };
    let noise: Vec<u8> = (0..70_000).map(|_| random()).collect();
    let text = b"sensor 17: 20.5, sensor 18: 21.5, ".repeat(5_000);
    // Repetitions at the largest distances.
    let far = [&noise[..40_000], &text[..3_000], &noise[..39_000], &text].concat();
    [Vec::new(), b"20.5".to_vec(), noise, text, far]
}

#[test]
fn pieces_have_the_content_of_the_whole() {
    let mut packed = std::vec![0; 1 << 18];
    for content in contents() {
        for mut encoder in [GzipEncoder::small(), GzipEncoder::fast()] {
            let len = encoder.compress(&content, &mut packed).unwrap();
            check(Compression::Gzip, &packed[..len]);
        }
        let len = { Lz4::STANDARD }.compress(&content, &mut packed).unwrap();
        check(Compression::Lz4, &packed[..len]);
    }
    // By the lz4 tool, with a content size and all checksums.
    let frame = "04224d187c401d000000000000008e0f0000006e4b61666b61200600504b61666b61910cd3c800000000cc12306e";
    check(Compression::Lz4, &unhex(frame));
}

fn unhex(hex: &str) -> Vec<u8> {
    let pairs = hex.as_bytes().as_chunks::<2>().0;
    let text = pairs.iter().map(|pair| core::str::from_utf8(pair).unwrap());
    text.map(|pair| u8::from_str_radix(pair, 16).unwrap()).collect()
}

/// Frames by other programs: two members of gzip with a name, all optional parts of its header, and LZ4 with linked
/// blocks.
fn frames() -> [(Compression, Vec<u8>); 3] {
    let gzip = "1f8b08080100000002ff6e616d6500f34e4ccb4e54f0c64e02004d984b751d000000";
    let header = "1f8b081e000000000003020009096e616d65006300a671";
    [
        (Compression::Gzip, [unhex(gzip), unhex(gzip)].concat()),
        (Compression::Gzip, [unhex(header), unhex(gzip)[15..].to_vec()].concat()),
        (Compression::Lz4, unhex("04224d186040820f0000006e4b61666b61200600504b61666b6100000000")),
    ]
}

#[test]
fn damaged_frames_are_errors_in_pieces_too() {
    for (codec, frame) in frames() {
        let mut whole = [0; 100];
        assert!({ codec }.decompress(&frame, &mut whole).is_ok());
        check(codec, &frame);
        for at in 0..frame.len() {
            check(codec, &frame[..at]);
            for bit in 0..8 {
                let mut damaged = frame.clone();
                damaged[at] ^= 1 << bit;
                check(codec, &damaged);
            }
        }
        check(codec, &[&frame[..], &[1]].concat());
    }
}

#[test]
fn a_window_is_large_enough_if_it_contains_the_repeated_bytes() {
    let mut packed = std::vec![0; 1 << 18];
    let [_, _, noise, ..] = contents();
    for (codec, distance) in [Compression::Gzip, Compression::Lz4]
        .into_iter()
        .flat_map(|codec| [(codec, 300), (codec, 1_000)])
    {
        let content = [&noise[..distance], &noise[..distance]].concat();
        let len = match codec {
            Compression::Gzip => GzipEncoder::small().compress(&content, &mut packed).unwrap(),
            _ => { Lz4::STANDARD }.compress(&content, &mut packed).unwrap(),
        };
        let mut window = std::vec![0; distance];
        let found = in_pieces(codec, &packed[..len], 100, &mut window);
        assert!(found == Some(content), "{codec:?} {distance}");
        assert_eq!(in_pieces(codec, &packed[..len], 100, &mut window[1..]), None);
    }
}

#[test]
fn the_size_of_the_window_does_not_change_the_content() {
    let mut random = fastrand::Rng::with_seed(1);
    let (mut packed, mut window) = (std::vec![0; 1 << 18], std::vec![0xa5; 1 << 18]);
    for _ in 0..20 {
        // Matches of any length and distance, between literals.
        let (mut content, len) = (std::vec![7], random.usize(1 << 16..3 << 16));
        while content.len() < len {
            content.extend((0..random.usize(..20)).map(|_| random.u8(..)));
            let start = random.usize(content.len().saturating_sub(1 << 15)..content.len());
            (start..start + random.usize(..300)).for_each(|at| content.push(content[at]));
        }
        for mut codec in [Compression::Gzip, Compression::Lz4] {
            let len = codec.compress(&content, &mut packed).unwrap();
            // The fast paths end near the end of the window, and at the end of a chunk.
            for room in [1 << 16, content.len() + random.usize(..600) - 300, 1 << 18] {
                for size in [usize::MAX, random.usize(1..len)] {
                    let window = &mut window[..room.max(1 << 16)];
                    let found = in_pieces(codec, &packed[..len], size, window);
                    assert!(found.as_ref() == Some(&content), "{codec:?} {room} {size}");
                }
            }
        }
    }
}

/// Returns an LZ4 frame with these blocks.
fn lz4(flags: u8, block_size: u8, blocks: &[u8]) -> Vec<u8> {
    let checksum = (XxHash32::oneshot(0, &[flags, block_size]) >> 8) as u8;
    let header = [4, 0x22, 0x4d, 0x18, flags, block_size, checksum];
    [&header, blocks, &[0; 4]].concat()
}

fn compressed_block(content: &[u8]) -> Vec<u8> {
    [&(content.len() as u32).to_le_bytes(), content].concat()
}

fn stored_block(len: usize) -> Vec<u8> {
    [&(len as u32 | 1 << 31).to_le_bytes()[..], &std::vec![7; len]].concat()
}

const LINKED: u8 = 0x40;
const INDEPENDENT: u8 = 0x60;

#[test]
fn headers_of_lz4() {
    let content = stored_block(5);
    for (flags, block_size, is_valid) in [
        (LINKED, 0x40, true),
        (INDEPENDENT, 0x70, true),
        // Other versions, a reserved flag, and a dictionary.
        (0x20, 0x40, false),
        (0xa0, 0x40, false),
        (0xe0, 0x40, false),
        (0x62, 0x40, false),
        (0x61, 0x40, false),
        // Reserved sizes and bits.
        (INDEPENDENT, 0x30, false),
        (INDEPENDENT, 0x41, false),
        (INDEPENDENT, 0xc0, false),
    ] {
        let frame = lz4(flags, block_size, &content);
        assert_eq!(check(Compression::Lz4, &frame), is_valid, "{flags:#x} {block_size:#x}");
    }
}

#[test]
fn blocks_of_lz4_have_a_maximum_size() {
    for (block_size, most) in [(0x40, 1 << 16), (0x50, 1 << 18)] {
        assert!(check(Compression::Lz4, &lz4(INDEPENDENT, block_size, &stored_block(most))));
        assert!(!check(Compression::Lz4, &lz4(INDEPENDENT, block_size, &stored_block(most + 1))));
    }
    // 237 literals, and a match for the rest of 64 KB.
    let full = [&[0xff, 222][..], &[7; 237], &[1, 0], &[255; 256], &[0]].concat();
    for (end, is_valid) in [(&[0][..], true), (&[0x10, 7], false)] {
        let block = compressed_block(&[&full, end].concat());
        assert_eq!(check(Compression::Lz4, &lz4(INDEPENDENT, 0x40, &block)), is_valid);
    }
}

#[test]
fn only_linked_blocks_of_lz4_refer_to_others() {
    // The match is 50 bytes back.
    let blocks = [stored_block(100), compressed_block(&[0, 50, 0, 0x10, 7])].concat();
    assert!(check(Compression::Lz4, &lz4(LINKED, 0x40, &blocks)));
    assert!(!check(Compression::Lz4, &lz4(INDEPENDENT, 0x40, &blocks)));
}

#[test]
fn a_block_of_lz4_does_not_continue_after_its_end() {
    // The distance of the match has one more byte.
    let blocks = [&compressed_block(&[0x10, 7, 1])[..], &[0, 0]].concat();
    assert!(!check(Compression::Lz4, &lz4(INDEPENDENT, 0x40, &blocks)));
}
