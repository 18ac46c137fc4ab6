//! Writes batches in the formats of Java's producer, with the stock compressors.

use bytes::BytesMut;
use kafka_protocol::records::{Compression, Record, RecordBatchEncoder, RecordEncodeOptions};
use lz4::liblz4::BlockChecksum;
use lz4::{BlockMode, BlockSize, ContentChecksum, EncoderBuilder};
use std::io::{self, Write};

/// The size of a batch's header, after which the compressed records begin.
const HEADER_LEN: usize = 61;

/// Returns a batch of `records`.
///
/// # Panics
/// If the compressed records do not begin as Java's do.
pub fn batch(records: &[Record], options: &RecordEncodeOptions) -> &'static [u8] {
    // kafka-protocol itself writes gzip and Snappy as Java does.
    let compress = match options.compression {
        Compression::Lz4 => Some(lz4 as fn(&[u8], &mut Vec<u8>) -> io::Result<()>),
        Compression::Zstd => Some(zstd as _),
        _ => None,
    };
    let custom = compress.map(|compress| {
        move |plain: &mut BytesMut, out: &mut Vec<u8>, _| Ok(compress(plain, out)?)
    });
    let mut batch = Vec::new();
    RecordBatchEncoder::encode_with_custom_compression(&mut batch, records, options, custom)
        .expect("a batch");
    let expected = start(options.compression);
    let found = &batch[HEADER_LEN..][..expected.len()];
    assert_eq!(found, expected, "{:?} is not in Java's format", options.compression);
    batch.leak()
}

// kafka-protocol uses a higher level than Java, and adds two checksums that readers would have to verify.
fn lz4(plain: &[u8], out: &mut Vec<u8>) -> io::Result<()> {
    let mut encoder = EncoderBuilder::new()
        .block_mode(BlockMode::Independent)
        .block_size(BlockSize::Max64KB)
        .block_checksum(BlockChecksum::NoBlockChecksum)
        .checksum(ContentChecksum::NoChecksum)
        .build(out)?;
    encoder.write_all(plain)?;
    encoder.finish().1
}

// kafka-protocol states the size of a short content, which Java's stream does not know.
fn zstd(plain: &[u8], out: &mut Vec<u8>) -> io::Result<()> {
    let mut encoder = zstd::Encoder::new(out, zstd::DEFAULT_COMPRESSION_LEVEL)?;
    encoder.write_all(plain)?;
    encoder.finish().map(drop)
}

/// Returns the bytes with which Java's compressed records begin at its default level.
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
