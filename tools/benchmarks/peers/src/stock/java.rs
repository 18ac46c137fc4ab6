//! Writes batches in the formats of Java's producer, with the stock compressors.

use bytes::BytesMut;
use kafka_protocol::records::{Compression, Record, RecordBatchEncoder, RecordEncodeOptions};
use lz4::liblz4::BlockChecksum;
use lz4::{BlockMode, BlockSize, ContentChecksum, EncoderBuilder};
use std::io::Write;

/// The size of a batch's header, after which the compressed records begin.
const HEADER_LEN: usize = 61;

/// Returns a batch of `records`.
///
/// # Panics
/// If the compressed records do not begin as Java's do.
pub fn batch(records: &[Record], options: &RecordEncodeOptions) -> &'static [u8] {
    // For LZ4, kafka-protocol uses a higher level than Java, and adds two checksums that readers would have to verify.
    let lz4 = |plain: &mut BytesMut, out: &mut Vec<u8>, _| {
        let mut encoder = EncoderBuilder::new()
            .block_mode(BlockMode::Independent)
            .block_size(BlockSize::Max64KB)
            .block_checksum(BlockChecksum::NoBlockChecksum)
            .checksum(ContentChecksum::NoChecksum)
            .build(out)?;
        encoder.write_all(plain)?;
        Ok(encoder.finish().1?)
    };
    let custom = (options.compression == Compression::Lz4).then_some(lz4);
    let mut batch = Vec::new();
    RecordBatchEncoder::encode_with_custom_compression(&mut batch, records, options, custom)
        .expect("a batch");
    let codec = options.compression;
    assert!(batch[HEADER_LEN..].starts_with(start(codec)), "{codec:?} is not in Java's format");
    batch.leak()
}

/// Returns the first bytes of what Java writes at its default level.
fn start(compression: Compression) -> &'static [u8] {
    match compression {
        Compression::None => b"",
        // The header has no optional fields.
        Compression::Gzip => b"\x1f\x8b\x08\0\0\0\0\0\0",
        // The frames are xerial's.
        Compression::Snappy => b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01",
        // The blocks are independent and have 64 KB. There are no checksums, and the content's size is not stated.
        Compression::Lz4 => b"\x04\x22\x4d\x18\x60\x40\x82",
        // The window has 2 MB. There is no checksum, and the content's size is not stated.
        Compression::Zstd => b"\x28\xb5\x2f\xfd\0\x58",
    }
}
