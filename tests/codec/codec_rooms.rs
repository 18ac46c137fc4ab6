//! The output of a codec does not depend on the size of the buffer. If the buffer is too small,
//! retrying with the size from the error leads to one that is large enough.
#![cfg(all(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
#![allow(clippy::unwrap_used, clippy::panic, clippy::indexing_slicing)]

use crate::stride;
use kafka_codec::record::*;
use kafka_codec::{Error, ErrorKind};

/// A codec that compresses and decompresses.
trait Codec: Compress + Decompress {}

impl<T: Compress + Decompress> Codec for T {}

fn codecs() -> [(&'static str, Box<dyn Codec>); 7] {
    [
        ("none", Box::new(Compression::None)),
        ("gzip", Box::new(Compression::Gzip)),
        ("snappy", Box::new(Snappy::FRAMED)),
        ("snappy without frames", Box::new(Snappy::BARE)),
        ("lz4", Box::new(Lz4::STANDARD)),
        ("lz4 of magic 0", Box::new(Lz4::MAGIC_0)),
        ("zstd", Box::new(Compression::Zstd)),
    ]
}

const KB: usize = 1024;

fn noise(len: usize) -> Vec<u8> {
    let mut state = 1u32;
    let mut byte = || {
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (state >> 24) as u8
    };
    (0..len).map(|_| byte()).collect()
}

/// Returns lines that differ only in their numbers.
fn text(len: usize) -> Vec<u8> {
    let line = |index: usize| format!("{{\"sensor\": {}, \"value\": {}}}, ", index % 7, index * 37);
    (0..).flat_map(|index| line(index).into_bytes()).take(len).collect()
}

/// Returns noise that repeats four bytes in each group of `group` bytes. Matches for these save
/// nothing.
fn dear_repetitions(len: usize, group: usize) -> Vec<u8> {
    let mut data = noise(len);
    for part in data.chunks_exact_mut(group) {
        part[..4].copy_from_slice(b"same");
    }
    data
}

fn inputs() -> Vec<(String, Vec<u8>)> {
    let mut inputs = vec![
        ("a byte".into(), vec![7]),
        ("a repetition at the end".into(), b"0123456789abcdef0123456789abcdef".to_vec()),
        ("noise, text, zeros".into(), [noise(20_000), text(50_000), vec![0; 70_000]].concat()),
    ];
    let borders = [32, 64].into_iter().flat_map(|kb| [kb * KB - 1, kb * KB, kb * KB + 1]);
    for len in [0, 12, 13, 200, 4_000, 16_000].into_iter().chain(borders) {
        inputs.push((format!("{len} bytes of noise"), noise(len)));
        inputs.push((format!("{len} bytes of text"), text(len)));
        inputs.push((format!("{len} zeros"), vec![0; len]));
    }
    for group in [16, 80, 290] {
        inputs.push((format!("groups of {group}"), dear_repetitions(30_000, group)));
    }
    inputs
}

/// Returns the sizes next to those in `near`, and some in between.
fn rooms(near: &[usize]) -> Vec<usize> {
    let last = near.iter().max().unwrap() + 10;
    let close = |room: usize| near.iter().any(|size| room.abs_diff(*size) <= 1);
    let step = last / 2 + 1;
    (0..=last).filter(|room| room % step == 0 || close(*room)).collect()
}

/// Repeats a call with the buffer size from its last error, and returns the number of errors. No size
/// may exceed `most`, unless it is twice the last one.
fn retries(
    mut room: usize,
    most: usize,
    mut call: impl FnMut(&mut [u8]) -> Result<usize, Error>,
) -> usize {
    for count in 0..10 {
        match call(&mut vec![0xa5; room]) {
            Ok(_) => return count,
            Err(error) => {
                assert!(matches!(error.kind, ErrorKind::BufferTooSmall { .. }), "{error:?}");
                let needed = error.needed().unwrap();
                assert!(needed > room && needed <= most.max(2 * room), "{needed} after {room}");
                room = needed;
            }
        }
    }
    panic!("no end, at {room}");
}

#[test]
fn what_is_compressed_does_not_depend_on_the_room() {
    for (input, data) in inputs() {
        for (name, mut codec) in codecs() {
            let mut out = vec![0xa5; 2 * data.len() + KB];
            let size = codec.compress(&data, &mut out).unwrap();
            let expected = &out[..size];
            let rooms = rooms(&[0, size, data.len(), data.len() + data.len() / 10]);
            for room in rooms.into_iter().step_by(stride(3)) {
                let mut out = vec![0xa5; room];
                match codec.compress(&data, &mut out) {
                    Ok(size) => assert!(out[..size] == *expected, "{name}, {input}, room {room}"),
                    Err(error) => {
                        assert!(room < size, "{name}, {input}, room {room} of {size}: {error}");
                        let most = data.len() + data.len() / 64 + 60;
                        let retries = retries(room, most, |out| codec.compress(&data, out));
                        assert_eq!(retries, 1, "{name}, {input}, room {room}");
                    }
                }
            }
        }
    }
}

#[test]
fn what_is_decompressed_does_not_depend_on_the_room() {
    for (input, data) in inputs() {
        for (name, mut codec) in codecs() {
            let mut packed = vec![0xa5; 2 * data.len() + KB];
            let size = codec.compress(&data, &mut packed).unwrap();
            let packed = &packed[..size];
            for room in rooms(&[0, data.len()]) {
                let mut out = vec![0xa5; room];
                match codec.decompress(packed, &mut out) {
                    Ok(size) => assert!(out[..size] == *data, "{name}, {input}, room {room}"),
                    Err(error) => {
                        assert!(room < data.len(), "{name}, {input}, room {room}: {error}");
                        let most = data.len();
                        let retries = retries(room, most, |out| codec.decompress(packed, out));
                        assert_eq!(retries, 1, "{name}, {input}, room {room}");
                    }
                }
            }
        }
    }
}
