//! The fast path gives the same results as the general code. The small variant has only the general code.

use super::*;
use crate::record::compression::bit_writer::BitWriter;
use crate::record::compression::deflate;
use crate::record::compression::split::Splitter;
use fastrand::Rng;
use std::vec;
use std::vec::Vec;

/// An output without a fast path, which also copies matches byte by byte.
struct General(Vec<u8>);

impl Output for General {
    fn room(&self) -> usize {
        usize::MAX
    }

    fn push(&mut self, byte: u8) {
        self.0.push(byte);
    }

    fn append(&mut self, bytes: &[u8]) {
        self.0.extend(bytes);
    }

    fn repeat(&mut self, length: usize, distance: usize) -> Option<()> {
        let from = self.0.len().checked_sub(distance)?;
        (from..from + length).for_each(|at| self.0.push(self.0[at]));
        Some(())
    }

    fn quick_symbols<'i>(&mut self, _: &Inflater, _: BitReader<'i>) -> Option<BitReader<'i>> {
        None
    }
}

/// Reads `stream` into a buffer of `room` bytes and with the general code, and compares the results. Returns the
/// content if the stream is valid.
#[track_caller]
fn read_both_ways(stream: &[u8], room: usize) -> Option<Vec<u8>> {
    let (mut general, mut general_bits) = (General(Vec::new()), BitReader::new(stream));
    let expected = Inflater::new().run(&mut general_bits, &mut general);

    let mut buffer = vec![0xa5; room];
    let (mut whole, mut bits) = (Whole { bytes: &mut buffer, len: 0 }, BitReader::new(stream));
    assert_eq!(Inflater::new().run(&mut bits, &mut whole), expected);
    assert_eq!(whole.len, general.0.len());
    if let Some(content) = buffer.get(..general.0.len()) {
        assert!(content == general.0);
    }
    if expected.is_some() {
        assert_eq!(bits.rest(), general_bits.rest());
    }
    expected?.then_some(general.0)
}

/// Returns `len` bytes with matches of all lengths and distances. Most literals are small, so that others get long codes.
fn content(len: usize, random: &mut Rng) -> Vec<u8> {
    let mut bytes = vec![0];
    while bytes.len() < len {
        for _ in 0..random.usize(..8) {
            bytes.push(random.u8(..) >> random.u8(..8));
        }
        let (far, long) = (1 << random.u8(..=15), 1 << random.u8(..=9));
        let from = bytes.len() - random.usize(1..=bytes.len().min(far));
        (from..from + random.usize(..long)).for_each(|at| bytes.push(bytes[at]));
    }
    bytes.truncate(len);
    bytes
}

fn compress(content: &[u8]) -> Vec<u8> {
    let mut stream = vec![0; deflate::max_len(content.len())];
    let len = deflate::compress(content, &mut Splitter::new(false), &mut stream).unwrap();
    stream.truncate(len);
    stream
}

#[test]
fn valid_streams_are_read_alike() {
    let mut random = Rng::with_seed(1);
    for len in (0..300).chain([2_000, 16_384, 200_000]) {
        let content = content(len, &mut random);
        // The fast path does not read the last bytes of its input, unless others follow them.
        for after in [0, 20] {
            let stream = [compress(&content), vec![0xff; after]].concat();
            for room in [len, len + 300] {
                assert!(read_both_ways(&stream, room).as_ref() == Some(&content), "{len} bytes");
            }
        }
    }
}

#[test]
fn content_that_does_not_fit_is_counted_alike() {
    let content = content(2_000, &mut Rng::with_seed(2));
    let stream = compress(&content);
    for room in 0..content.len() {
        assert!(read_both_ways(&stream, room).is_some(), "room for {room} bytes");
    }
}

#[test]
fn truncated_streams_stop_at_the_same_symbol() {
    let stream = compress(&content(8_000, &mut Rng::with_seed(3)));
    for len in 0..stream.len() {
        assert_eq!(read_both_ways(&stream[..len], 9_000), None, "{len} bytes");
    }
}

#[test]
fn damaged_streams_are_read_alike() {
    let stream = compress(&content(4_000, &mut Rng::with_seed(4)));
    for bit in 0..8 * stream.len() {
        let mut damaged = stream.clone();
        damaged[bit / 8] ^= 1 << (bit % 8);
        read_both_ways(&damaged, 5_000);
    }
}

/// Unlike the codes of a compressor, the fixed codes include symbols that are never valid.
#[test]
fn random_bits_with_the_fixed_codes_are_read_alike() {
    // The stored block gives most distances something to refer to.
    let stored = [&[0, 0, 0x40, 0xff, 0xbf][..], &content(0x4000, &mut Rng::with_seed(5))].concat();
    let mut random = Rng::with_seed(6);
    for _ in 0..2_000 {
        let mut block = [0; 100];
        random.fill(&mut block);
        block[0] = block[0] << 3 | 0b011;
        read_both_ways(&[&stored[..], &block].concat(), 0x6000);
    }
}

#[test]
fn the_fast_path_reads_all_lengths_and_distances() {
    const START: usize = 1 << 15;
    let code = |code: u32, width: u32| (code.reverse_bits() >> (32 - width), width);
    for (length, distance) in (0..29).flat_map(|length| (0..30).map(move |far| (length, far))) {
        let length_code =
            if length < 23 { code(1 + length, 7) } else { code(0xc0 + length - 23, 8) };
        let (lengths, distances) = (LENGTHS[length as usize], DISTANCES[distance as usize]);
        // The match has the highest extra bits, and the end of the block follows it.
        let mut stream = [0; 32];
        let mut writer = BitWriter::new(&mut stream);
        for (value, count) in [
            (0b011, 3),
            length_code,
            (lengths.mask.into(), lengths.extra),
            code(distance, 5),
            (distances.mask.into(), distances.extra),
            (0, 7),
        ] {
            writer.put(value, count).unwrap();
        }
        writer.finish().unwrap();
        let before: Vec<u8> = (0..START).map(|at| (at % 251) as u8).collect();
        let mut general = General(before.clone());
        assert_eq!(Inflater::new().run(&mut BitReader::new(&stream), &mut general), Some(true));

        let (mut codes, mut bits) = (Inflater::new(), BitReader::new(&stream));
        codes.block(&mut bits).unwrap();
        let mut buffer = [before, vec![0xa5; MAX_MATCH]].concat();
        let mut whole = Whole { bytes: &mut buffer, len: START };
        whole.quick_symbols(&codes, bits).unwrap();
        assert!(whole.bytes[..whole.len] == general.0, "symbols {length} and {distance}");
    }
}
