//! A codec takes only its own working memory, although the others are enabled. `./check.sh stack` has the exact figures.
#![cfg(all(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]

use kafka_codec::record::{Compress, Compression, Decompress, Unpacker, ZstdDecoder};
use std::thread;

#[test]
fn the_quick_codecs_fit_a_stack_that_is_too_small_for_the_others() {
    for mut codec in [Compression::None, Compression::Snappy, Compression::Lz4] {
        let content = b"20.5 ".repeat(100);
        let round_trip = || {
            let (mut packed, mut unpacked) = (vec![0; 600], vec![0; 600]);
            let len = codec.compress(&content, &mut packed)?;
            let len = codec.decompress(&packed[..len], &mut unpacked)?;
            unpacked.truncate(len);
            Ok::<_, kafka_codec::Error>(unpacked)
        };
        let builder = thread::Builder::new().stack_size(48_000);
        let result = thread::scope(|scope| builder.spawn_scoped(scope, round_trip).unwrap().join());
        assert_eq!(result.unwrap(), Ok(content));
    }
}

#[test]
fn an_unpacker_has_the_working_memory_of_only_the_largest_codec() {
    let largest = size_of::<ZstdDecoder>();
    assert!((largest..largest + 500).contains(&size_of::<Unpacker<'_>>()));
}
