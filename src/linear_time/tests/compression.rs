//! Tests that blocks of a few bytes do not make a decompressor build the tables that their format predefines.

use super::STEPS;
use crate::record::{Compression, Decompress, GzipStream};
use std::vec;
use std::vec::Vec;

/// Returns the number of steps that `work` takes.
fn steps(work: impl FnOnce()) -> u64 {
    let before = STEPS.get();
    work();
    STEPS.get() - before
}

/// Returns a member of gzip with `4 * count + 1` empty blocks that have the fixed codes.
fn gzip_member(count: usize) -> Vec<u8> {
    let header = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];
    [&header[..], &[0x02, 0x08, 0x20, 0x80, 0x00].repeat(count), &[0x03, 0x00], &[0; 8]].concat()
}

#[test]
fn the_fixed_codes_of_gzip_are_built_once() {
    let whole =
        |input: &[u8]| steps(|| assert_eq!(Compression::Gzip.decompress(input, &mut []), Ok(0)));
    let in_chunks = |input: &[u8]| {
        let mut window = [0; GzipStream::WINDOW];
        let mut stream = GzipStream::new(&mut window);
        let count = steps(|| {
            for mut chunk in input.chunks(1) {
                assert_eq!(stream.read(&mut chunk, &mut [0]), Ok(0));
            }
        });
        assert!(stream.is_complete());
        count
    };
    let once = whole(&gzip_member(0));
    assert!(once > 0);
    for input in [gzip_member(100), gzip_member(0).repeat(100)] {
        assert_eq!([whole(&input), in_chunks(&input)], [once; 2]);
    }
}

/// Returns a frame of Zstandard with four stored bytes, and `count` blocks that have one sequence and the predefined tables.
fn zstd_frame(count: usize) -> Vec<u8> {
    let start = [0x28, 0xb5, 0x2f, 0xfd, 0, 0x58, 4 << 3, 0, 0, 7, 7, 7, 7];
    let block = [6 << 3 | 2 << 1, 0, 0, 0, 1, 0, 0, 0, 2];
    [&start[..], &block.repeat(count), &[1, 0, 0]].concat()
}

#[test]
fn the_predefined_tables_of_zstandard_are_built_once() {
    let whole = |input: &[u8], len| {
        let mut output = vec![0xa5; len];
        let count = steps(|| assert_eq!(Compression::Zstd.decompress(input, &mut output), Ok(len)));
        assert_eq!(output, vec![7; len]);
        count
    };
    let once = whole(&zstd_frame(1), 7);
    assert!(once > 0);
    assert_eq!(whole(&zstd_frame(100), 304), once);
    assert_eq!(whole(&zstd_frame(1).repeat(100), 700), once);
}
