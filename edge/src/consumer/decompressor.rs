//! Chooses the codec for a compressed batch.

#[cfg(feature = "libzstd")]
use crate::base::libzstd::Libzstd;
use kafka_codec::Result;
#[cfg(feature = "libzstd")]
use kafka_codec::record::Compression;
use kafka_codec::record::RecordBatch;

/// The codecs that a consumer uses. On devices there is only one variant, so this takes no memory.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) enum Decompressor {
    #[default]
    BuiltIn,
    /// The C library for Zstandard, and the built-in codecs for other formats.
    #[cfg(feature = "libzstd")]
    Libzstd,
}

impl Decompressor {
    /// Writes a decompressed copy of `batch`, whose checksum has been verified, and returns its size.
    pub(super) fn copy(self, batch: &RecordBatch<'_>, out: &mut [u8]) -> Result<usize> {
        #[cfg(feature = "libzstd")]
        if let (Self::Libzstd, Compression::Zstd) = (self, batch.compression()) {
            return batch.without_crc_checks().decompress_using(Libzstd, out);
        }
        batch.without_crc_checks().decompress_into(out)
    }
}
