//! Compresses batches.

use core::fmt;
use kafka_codec::Result;
#[cfg(any(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
use kafka_codec::record;

/// A codec for batches.
///
/// ```
/// use kafka_edge::{Compression, Options};
///
/// # #[cfg(feature = "lz4")]
/// let options = Options::new("broker.local:9092").compression(Compression::LZ4);
/// ```
///
/// Each codec has a Cargo feature, such as `lz4`. A program contains only the codec that it names, even if other features
/// are on.
///
/// A batch and its compressed copy share the memory for messages. So batches contain about half as many records as
/// without compression. If a batch does not become smaller, the client sends it uncompressed. It stops compressing if a
/// broker does not support the codec.
///
/// On a device, a record that takes more than half of that memory is compressed only if its copy fits in the rest. The
/// client for hosts compresses records of any size.
#[derive(Clone, Copy)]
pub struct Compression {
    name: &'static str,
    /// Writes a compressed copy of a batch. A pointer, so that programs contain only the codec that they use.
    compress: Option<Compress>,
    #[cfg(feature = "std")]
    has_heap: bool,
}

type Compress = fn(&[u8], &mut [u8]) -> Result<usize>;

impl Compression {
    /// Does not compress.
    pub const NONE: Self = Self::new("NONE", None);

    /// Compresses fast. The working memory of [`Lz4`](record::Lz4), which states its size, is on the stack.
    #[cfg(feature = "lz4")]
    pub const LZ4: Self =
        Self::new("LZ4", Some(|batch, out| copy(batch, record::Lz4::STANDARD, out)));

    /// Compresses fast. The working memory of [`Snappy`](record::Snappy), which states its size, is on the stack.
    #[cfg(feature = "snappy")]
    pub const SNAPPY: Self =
        Self::new("SNAPPY", Some(|batch, out| copy(batch, record::Snappy::FRAMED, out)));

    /// Compresses well. The working memory of [`GzipEncoder`](record::GzipEncoder), which states its size, is on the stack.
    #[cfg(feature = "gzip")]
    pub const GZIP: Self =
        Self::new("GZIP", Some(|batch, out| copy(batch, record::GzipEncoder::small(), out)));

    /// Compresses well. The working memory of [`ZstdEncoder`](record::ZstdEncoder), which states its size, is on the stack.
    #[cfg(feature = "zstd")]
    pub const ZSTD: Self =
        Self::new("ZSTD", Some(|batch, out| copy(batch, record::ZstdEncoder::small(), out)));

    /// Compresses to Zstandard with the C library at its default level. It is faster than [`ZSTD`](Self::ZSTD), and
    /// allocates its working memory once for each thread.
    #[cfg(feature = "libzstd")]
    pub const LIBZSTD: Self =
        Self::new("LIBZSTD", Some(|batch, out| copy(batch, crate::base::libzstd::Libzstd, out)));

    const fn new(name: &'static str, compress: Option<Compress>) -> Self {
        Self {
            name,
            compress,
            #[cfg(feature = "std")]
            has_heap: false,
        }
    }

    /// Lets the codec allocate the copy of a batch that leaves too little room for it, if `has_heap`.
    #[cfg_attr(not(feature = "std"), allow(unused_variables))]
    pub(crate) const fn with_heap(self, has_heap: bool) -> Self {
        Self {
            #[cfg(feature = "std")]
            has_heap,
            ..self
        }
    }

    /// Returns the size at which a batch is complete, if there are `room` bytes for it and its compressed copy.
    pub(super) fn limit(self, room: usize) -> usize {
        if self.compress.is_some() { room / 2 } else { room }
    }

    /// Returns the room in which a batch of `len` bytes is not cut short.
    pub(super) fn room_for(self, len: usize) -> usize {
        if self.compress.is_some() { 2 * len } else { len }
    }

    /// Compresses the batch in the first `len` bytes of `buffer`, and returns its new size. Leaves the batch unchanged if
    /// it would not become smaller.
    pub(super) fn apply(self, buffer: &mut [u8], len: usize) -> usize {
        let mut smaller = || {
            let compress = self.compress?;
            let (batch, room) = buffer.split_at_mut_checked(len)?;
            #[cfg(feature = "std")]
            let room = if self.has_heap && room.len() < len { &mut vec![0; len] } else { room };
            let size = compress(batch, room).ok()?;
            batch.get_mut(..size)?.copy_from_slice(room.get(..size)?);
            Some(size)
        };
        smaller().unwrap_or(len)
    }
}

#[cfg(any(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
fn copy(batch: &[u8], codec: impl record::Compress, out: &mut [u8]) -> Result<usize> {
    // The batch has just been built.
    record::RecordBatch::decode(batch)?.without_crc_checks().compress_into(codec, out)
}

impl fmt::Debug for Compression {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

#[cfg(feature = "defmt")]
impl defmt::Format for Compression {
    fn format(&self, f: defmt::Formatter<'_>) {
        defmt::write!(f, "{=str}", self.name);
    }
}
