//! The inputs of whole jobs on batches as stock producers send them. The peers' program compresses them, since it has the stock
//! compressors.

use crate::contents;
use crate::samples::CONTENTS;
use kafka_codec::record::{BatchBuilder, BatchOptions, Record};

pub use kafka_codec::record::Compression;

/// The codecs, with their names in cases and in the manual.
pub const CODECS: [(Compression, &str, &str); 4] = [
    (Compression::Gzip, "gzip", "gzip"),
    (Compression::Snappy, "snappy", "Snappy"),
    (Compression::Lz4, "lz4", "LZ4"),
    (Compression::Zstd, "zstd", "Zstandard"),
];

/// The limits for the size of an uncompressed batch, with their names in cases and in the manual. The first is the default of Java's
/// producer, and the second that of librdkafka.
pub const SIZES: [(usize, &str, &str); 2] = [(16 << 10, "16k", "16 KB"), (1_000_000, "1m", "1 MB")];

/// The name of the uncompressed batch with ten values of 100 KB.
pub const LARGE_VALUES: &str = "stock-none-10x100k";

/// The peer with its default crates for compression.
pub const PEER: &str = "kafka-protocol";
/// The peer with lz4_flex in place of its default for LZ4.
pub const PEER_WITH_FLEX: &str = "kafka-protocol lz4_flex";

/// Records, and the codec to compress them with.
#[derive(Clone, Copy)]
pub struct Input {
    /// The name, such as `stock-gzip-json-16k`.
    pub name: &'static str,
    /// The codec.
    pub compression: Compression,
    /// The records, as an uncompressed batch.
    pub plain: &'static [u8],
}

/// Returns each content in each size for each codec, and the batch of [`LARGE_VALUES`].
pub fn inputs() -> Vec<Input> {
    let mut inputs = Vec::new();
    for (limit, size, _) in SIZES {
        for content in CONTENTS {
            let plain = fill(limit, contents::values(content));
            inputs.extend(CODECS.map(|(compression, codec, _)| Input {
                name: name(codec, content, size).leak(),
                compression,
                plain,
            }));
        }
    }
    let plain = fill(1 << 20, contents::random_values(100_000).take(10));
    inputs.push(Input { name: LARGE_VALUES, compression: Compression::None, plain });
    inputs
}

pub(crate) fn name(codec: &str, content: &str, size: &str) -> String {
    format!("stock-{codec}-{content}-{size}")
}

/// Returns a batch with as many of the values as fit in `limit` bytes.
fn fill(limit: usize, values: impl Iterator<Item = (u64, Vec<u8>)>) -> &'static [u8] {
    let buffer = vec![0; limit].leak();
    let mut builder = BatchBuilder::new(buffer, BatchOptions::default()).expect("room");
    for (time, value) in values {
        let record = Record { timestamp: time as i64, value: Some(&value), ..Default::default() };
        if builder.append(&record).is_err() {
            break;
        }
    }
    let len = builder.finish();
    &buffer[..len]
}
