//! Decompresses a batch of commands in the sensor's request buffer, which is idle while a response arrives.
//!
//! The compressed bytes are gathered at the start of that buffer, and decompressed after them once the checksum has matched. So a
//! codec takes no RAM between two batches.
#![cfg_attr(not(feature = "snappy"), allow(unused, reason = "all codecs can be off"))]

use kafka_codec::record::{self, BATCH_HEADER_LEN, BatchHeader, Compression, Decompress};
use kafka_codec::{Chunk, ErrorKind};

/// The bytes of a batch's header that its length covers.
const HEADER_TAIL: usize = BATCH_HEADER_LEN - 12;

/// The result of [`decompress`].
pub(super) enum Unpacked<'b> {
    /// The records, and a header with which they are a batch without compression or a valid checksum.
    Batch([u8; BATCH_HEADER_LEN], &'b [u8]),
    /// The buffer needs this size. It is 0 if the codec is missing.
    Needs(u32),
    Malformed,
}

/// Adds a chunk of the compressed bytes to `buffer`, as far as it has room.
pub(super) fn gather(header: &BatchHeader, chunk: &Chunk<'_>, buffer: &mut [u8]) {
    let at = packed_len(header).saturating_sub(chunk.total() as usize);
    buffer.iter_mut().skip(at).zip(chunk.bytes).for_each(|(to, from)| *to = *from);
}

/// Decompresses the gathered bytes. `max_record_len` is the size of a record that has no headers, and fills the commands' buffer.
#[inline(never)] // The stack of a codec is free again while the records are read.
pub(super) fn decompress<'b>(
    header: &BatchHeader,
    buffer: &'b mut [u8],
    max_record_len: u32,
) -> Unpacked<'b> {
    let len = packed_len(header);
    let parts = buffer.split_at_mut_checked(len);
    let is_gathered = parts.is_some();
    let (input, output) = parts.unwrap_or_default();
    // `Compression` itself would link each codec that any crate of the program enables.
    let result: kafka_codec::Result<usize> = match header.attributes.compression() {
        #[cfg(feature = "snappy")]
        Compression::Snappy => record::Snappy::default().decompress(input, output),
        #[cfg(feature = "lz4")]
        Compression::Lz4 => record::Lz4::default().decompress(input, output),
        #[cfg(feature = "gzip")]
        Compression::Gzip => record::GzipDecoder::new().decompress(input, output),
        #[cfg(feature = "zstd")]
        Compression::Zstd => record::ZstdDecoder::new().decompress(input, output),
        _ => return Unpacked::Needs(0),
    };
    let need = |content: u32| Unpacked::Needs(content.saturating_add(len as u32));
    match result.map_err(|error| error.kind) {
        // Producers need not write the size of the content, so it is estimated.
        _ if !is_gathered => need(max_record_len.saturating_mul(header.record_count as u32)),
        Ok(size) => {
            let attributes = header.attributes.with_compression(Compression::None);
            let mut bytes = [0; BATCH_HEADER_LEN];
            BatchHeader { attributes, batch_length: (HEADER_TAIL + size) as i32, ..*header }
                .write(&mut bytes);
            Unpacked::Batch(bytes, output.get(..size).unwrap_or_default())
        }
        Err(ErrorKind::BufferTooSmall { need: content }) => need(content),
        Err(_) => Unpacked::Malformed,
    }
}

const fn packed_len(header: &BatchHeader) -> usize {
    (header.batch_length as usize).saturating_sub(HEADER_TAIL)
}
