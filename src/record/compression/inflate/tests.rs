use super::*;
use crate::record::compression::bit_writer::BitWriter;
use std::vec::Vec;

/// Returns the code of a symbol when all codes have `width` bits.
fn code(symbol: u32, width: u32) -> (u32, u32) {
    (symbol.reverse_bits() >> (32 - width), width)
}

/// Returns a stream of one block. It describes codes of the given lengths, and has `content` after that.
fn block(literals: &[u8], distances: &[u8], content: &[(u32, u32)]) -> Vec<u8> {
    let mut out = [0xa5; 500];
    let mut bits = BitWriter::new(&mut out);
    let mut put = |(value, count)| bits.put(value, count).unwrap();
    put((0b101, 3));
    put((literals.len() as u32 - 257, 5));
    put((distances.len() as u32 - 1, 5));
    put((15, 4));
    for symbol in LENGTH_ORDER {
        put((if symbol < 16 { 4 } else { 0 }, 3));
    }
    for length in literals.iter().chain(distances) {
        put(code((*length).into(), 4));
    }
    content.iter().copied().for_each(put);
    let len = bits.finish().unwrap();
    out[..len].to_vec()
}

/// Returns the lengths of `count` codes, of which only these are used.
fn lengths(count: usize, used: &[(usize, u8)]) -> Vec<u8> {
    let mut lengths = std::vec![0; count];
    used.iter().for_each(|(symbol, length)| lengths[*symbol] = *length);
    lengths
}

fn decompress(input: &[u8]) -> Option<Vec<u8>> {
    let mut out = std::vec![0xa5; 100_000];
    let (len, _) = Inflater::new().decompress(input, &mut out)?;
    out.truncate(len);
    Some(out)
}

#[test]
fn there_are_286_literals_and_30_distances() {
    for (literals, distances, is_valid) in
        [(257, 1, true), (286, 30, true), (287, 1, false), (257, 31, false), (288, 32, false)]
    {
        let literals = lengths(literals, &[(b'a'.into(), 1), (END_OF_BLOCK, 1)]);
        let stream = block(&literals, &lengths(distances, &[]), &[(0, 1), (1, 1)]);
        let expected = is_valid.then(|| b"a".to_vec());
        assert_eq!(decompress(&stream), expected, "{} {distances}", literals.len());
    }
}

#[test]
fn all_codes_must_be_assigned_unless_there_is_only_one() {
    const A: usize = b'a' as usize;
    for (literals, distances, is_valid) in [
        (&[(END_OF_BLOCK, 1)][..], &[][..], true),
        (&[(END_OF_BLOCK, 1)], &[(0, 1)], true),
        (&[(END_OF_BLOCK, 1)], &[(0, 1), (1, 1)], true),
        (&[(END_OF_BLOCK, 1)], &[(0, 1), (1, 2)], false),
        (&[(END_OF_BLOCK, 1)], &[(0, 1), (1, 1), (2, 1)], false),
        (&[(END_OF_BLOCK, 2), (A, 2)], &[], false),
        (&[(END_OF_BLOCK, 1), (A, 1), (0, 1)], &[], false),
        (&[(A, 1)], &[], false),
    ] {
        let stream = block(&lengths(257, literals), &lengths(3, distances), &[(0, 2)]);
        assert_eq!(decompress(&stream).is_some(), is_valid, "{literals:?} {distances:?}");
    }
}

#[test]
fn the_last_two_distances_do_not_exist() {
    // Enough bytes for the distance that would follow.
    let mut stream = [&[0, 0xff, 0xff, 0, 0][..], &[7; 0xffff]].concat();
    let start = stream.len();
    for (symbol, is_valid) in [(29, true), (30, false), (31, false)] {
        // A match of three bytes in a block with the fixed codes.
        let content = [(0b011, 3), code(1, 7), code(symbol, 5), (0, 14), (0, 7)];
        let mut out = [0xa5; 20];
        let mut bits = BitWriter::new(&mut out);
        content.iter().for_each(|(value, count)| bits.put(*value, *count).unwrap());
        let len = bits.finish().unwrap();
        stream.truncate(start);
        stream.extend(&out[..len]);
        let expected = is_valid.then_some(0xffff + 3);
        assert_eq!(decompress(&stream).map(|content| content.len()), expected, "{symbol}");
    }
}

#[test]
fn the_fixed_codes_return_after_a_block_with_its_own() {
    let mut fixed = [0xa5; 3];
    let mut bits = BitWriter::new(&mut fixed);
    for (value, count) in [(0b011, 3), code(0x30 + u32::from(b'b'), 8), (0, 7)] {
        bits.put(value, count).unwrap();
    }
    bits.finish().unwrap();
    let literals = lengths(257, &[(b'a'.into(), 1), (END_OF_BLOCK, 1)]);
    let own = block(&literals, &[0], &[(0, 1), (1, 1)]);
    let mut inflater = Inflater::new();
    // The fourth stream ends within the description of its codes.
    for (stream, expected) in [
        (&fixed[..], Some(b'b')),
        (&own, Some(b'a')),
        (&fixed, Some(b'b')),
        (&own[..20], None),
        (&fixed, Some(b'b')),
    ] {
        let mut out = [0xa5];
        assert_eq!(inflater.decompress(stream, &mut out).map(|_| out[0]), expected);
    }
}

#[test]
fn the_working_memory_is_as_documented() {
    assert!(size_of::<crate::record::GzipDecoder>() <= 3_600);
}
