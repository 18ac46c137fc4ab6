//! Hashes the records of a batch in the log, so that they can be compared with those that store format 1 has left.

use crate::base::bytes::copy;
use crate::base::fingerprint::Fingerprint;
use crate::producer::record::PartitionId;
use crate::producer::sender::Sender;
#[cfg(any(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
use kafka_codec::record::{self, Decompress};
use kafka_codec::record::{BATCH_HEADER_LEN, BatchHeader, Compression};

/// The number of bytes of a batch header that the batch's length counts.
const COUNTED_HEADER_LEN: u32 = BATCH_HEADER_LEN as u32 - 12;

/// The digest of a batch that arrives in chunks. A compressed one is collected in scratch memory, which the caller returns.
pub(super) struct BatchDigest(RecordDigest);

impl BatchDigest {
    /// Continues a `digest` with a batch of the partition `id`. It begins with the reserved record `first`, which is negative
    /// if it begins with complete ones.
    pub(super) fn begin(
        sender: &mut Sender<'_>,
        id: PartitionId,
        header: &BatchHeader,
        digest: Fingerprint,
        first: i32,
    ) -> Self {
        if header.attributes.compression() != Compression::None {
            // The batch and its records once fitted into a request together.
            sender.borrow_scratch(id, sender.request_size());
        }
        Self(RecordDigest {
            digest,
            skipped: first.min(0).unsigned_abs(),
            ..RecordDigest::default()
        })
    }

    /// Takes the next `bytes` of the batch's body, of which `left` were still to come before them.
    pub(super) fn add(
        &mut self,
        sender: &mut Sender<'_>,
        id: PartitionId,
        header: &BatchHeader,
        bytes: &[u8],
        left: u32,
    ) {
        if header.attributes.compression() == Compression::None {
            self.0.add(bytes);
        } else if let Some(scratch) = sender.scratch(id) {
            copy(bytes, scratch.get_mut((body_len(header) - left) as usize..).unwrap_or_default());
        }
    }

    /// Returns the digest after the last chunk, or `None` if the batch cannot be decompressed.
    pub(super) fn finish(
        &mut self,
        sender: &mut Sender<'_>,
        id: PartitionId,
        header: &BatchHeader,
    ) -> Option<Fingerprint> {
        let compression = header.attributes.compression();
        if compression != Compression::None {
            let (body, out) = sender.scratch(id)?.split_at_mut_checked(body_len(header) as usize)?;
            let len = decompress(compression, body, out)?;
            self.0.add(out.get(..len)?);
        }
        Some(self.0.digest)
    }
}

/// Decompresses with the codecs that the client can have written, so that a program that only produces links no others.
#[allow(unused_variables, reason = "there may be no codec")]
fn decompress(compression: Compression, body: &[u8], out: &mut [u8]) -> Option<usize> {
    match compression {
        #[cfg(feature = "gzip")]
        Compression::Gzip => record::GzipDecoder::new().decompress(body, out).ok(),
        #[cfg(feature = "snappy")]
        Compression::Snappy => { record::Snappy::FRAMED }.decompress(body, out).ok(),
        #[cfg(feature = "lz4")]
        Compression::Lz4 => { record::Lz4::STANDARD }.decompress(body, out).ok(),
        #[cfg(feature = "zstd")]
        Compression::Zstd => record::ZstdDecoder::new().decompress(body, out).ok(),
        _ => None,
    }
}

fn body_len(header: &BatchHeader) -> u32 {
    (header.batch_length as u32).saturating_sub(COUNTED_HEADER_LEN)
}

/// Hashes the keys, values and headers of the records in a batch, which is how a store has them.
#[derive(Default)]
struct RecordDigest {
    digest: Fingerprint,
    /// The number of records that are left out at the start.
    skipped: u32,
    /// The number of varints of the record so far. Its length, attributes, timestamp and offset come before its key.
    varints: u8,
    shift: u8,
    /// The zigzag-encoded length of the rest of the record, which is twice that length.
    left: u32,
}

impl RecordDigest {
    fn add(&mut self, bytes: &[u8]) {
        for &byte in bytes {
            if self.varints == 0 {
                self.left |= u32::from(byte & 0x7f).wrapping_shl(self.shift.into());
                self.shift = self.shift.wrapping_add(7);
            } else {
                self.left = self.left.saturating_sub(2);
            }
            if self.varints < 4 {
                self.varints += u8::from(byte < 0x80);
                continue;
            }
            if self.skipped == 0 {
                self.digest = self.digest.extend(&[byte]);
            }
            if self.left == 0 {
                *self = Self {
                    digest: self.digest,
                    skipped: self.skipped.saturating_sub(1),
                    ..Self::default()
                };
            }
        }
    }
}
