//! Decompresses batches that arrive in chunks.

#[cfg(any(feature = "snappy", feature = "zstd"))]
use super::gathered::Gathered;
use super::window::Window;
use crate::error::{BatchFault, ErrorKind};
use crate::record::decoder::whole::WholeRecord;
use crate::record::reader::{Unpack, compressed};
use crate::record::{BatchHeader, Compression, RecordDecoder, RecordEvent};
use core::fmt;

/// Decompresses batches that arrive in chunks, for `fetch`, `download`, `stream` and `chunks`.
///
/// ```
/// # #[cfg(feature = "embedded-io")]
/// # fn consume<T>(mut kafka: kafka_codec::Connection<'_, T>) -> Result<(), Box<dyn std::error::Error>>
/// # where
/// #     T: embedded_io::Read + embedded_io::Write,
/// #     T::Error: 'static,
/// # {
/// use kafka_codec::Array;
/// use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
/// use kafka_codec::record::{PartitionReader, StreamedRecord, Unpacker};
///
/// // Keep the reader for the next request, also after an error.
/// let mut reader = PartitionReader::new(0);
/// let partitions = Array::Items(&[FetchPartition::new(0, reader.next_offset())]);
/// let topics = Array::Items(&[FetchTopic { topic: "events", partitions, ..Default::default() }]);
/// let sent = kafka.send(&FetchRequest::new(topics, 16_384))?;
///
/// // The buffer is for one record, the window for decompressed bytes.
/// let (mut buffer, mut window) = ([0; 512], [0; 32_768]);
/// let mut unpacker = Unpacker::new(&mut window);
/// let mut records = reader.stream(&mut buffer).with_unpacker(&mut unpacker);
/// let mut events = kafka.events(sent);
/// while let Some(event) = events.next()? {
///     while let Some(record) = records.next(&event)? {
///         match record {
///             StreamedRecord::Whole(record) => println!("{:?}", record.value),
///             StreamedRecord::TooLarge { offset, .. } => println!("{offset} is too large"),
///         }
///     }
/// }
/// # Ok(())
/// # }
/// ```
///
/// It reads each of gzip, Snappy, LZ4 and Zstandard if the feature with that name is enabled: `gzip`, `snappy`, `lz4` or `zstd`.
///
/// # Memory
/// Compressed bytes refer to earlier content, which the window has to contain:
///
/// | Codec | A window that is enough |
/// |---|---|
/// | gzip | The decompressed batch, but at least 258 and at most 32,768 bytes |
/// | LZ4 | The decompressed batch, but at least 258 and at most 65,536 bytes |
/// | Snappy, Zstandard | The compressed and the decompressed batch together |
///
/// On a computer, give it a window that holds a whole decompressed batch, such as 16 MB, since gzip is slower with a smaller one.
///
/// If the window is too small, reading fails with [`ErrorKind::BufferTooSmall`] and a size that is enough. If it cannot even hold
/// the compressed bytes of Snappy or Zstandard, the error is [`ErrorKind::CompressedBatch`].
///
/// The codecs keep their tables in this type, and share the memory for them. So it takes 7.5 KB with the feature `zstd`, or else 4 KB
/// with `gzip`, or else half a kilobyte. If the stack is small, as in a kernel, put it in a `static` or a `Box`. Reading then takes
/// a few KB of stack, whichever codec a producer has chosen.
pub struct Unpacker<'w> {
    window: Window<'w>,
    codec: Codec,
    /// The fault after the content that is in the window.
    fault: Option<ErrorKind>,
    records: RecordDecoder,
}

/// The working memory of the current batch's codec.
#[allow(clippy::large_enum_variant, reason = "there is no heap for the larger ones")]
enum Codec {
    /// No batch has begun.
    None,
    #[cfg(feature = "gzip")]
    Gzip(super::gzip::Pieces),
    #[cfg(feature = "lz4")]
    Lz4(super::lz4::Pieces),
    #[cfg(feature = "snappy")]
    Snappy(Gathered),
    #[cfg(feature = "zstd")]
    Zstd(Gathered, super::ZstdDecoder),
}

impl<'w> Unpacker<'w> {
    /// Returns an unpacker that uses all of `window`.
    // Inlined, so that an unpacker for a `static` or a `Box` is built there, and not first on the stack.
    #[inline]
    pub fn new(window: &'w mut [u8]) -> Self {
        Self {
            window: Window::new(window),
            codec: Codec::None,
            fault: None,
            records: RecordDecoder::new(),
        }
    }

    /// Decompresses a part of `input`. Returns `None` if it is malformed, or the window is too small.
    fn fill(&mut self, input: &mut &[u8]) -> Option<()> {
        let window = &mut self.window;
        match &mut self.codec {
            Codec::None => None,
            #[cfg(feature = "gzip")]
            Codec::Gzip(gzip) => gzip.read(input, window),
            #[cfg(feature = "lz4")]
            Codec::Lz4(lz4) => lz4.read(input, window, self.records.has_records()),
            #[cfg(feature = "snappy")]
            Codec::Snappy(gathered) => gathered.read(input, window, &mut super::Snappy::default()),
            #[cfg(feature = "zstd")]
            Codec::Zstd(gathered, decoder) => gathered.read(input, window, decoder),
        }
    }

    /// Returns `true` if the compressed bytes can end here.
    fn is_complete(&self) -> bool {
        match &self.codec {
            Codec::None => false,
            #[cfg(feature = "gzip")]
            Codec::Gzip(gzip) => gzip.is_complete(),
            #[cfg(feature = "lz4")]
            Codec::Lz4(lz4) => lz4.is_complete(),
            #[cfg(feature = "snappy")]
            Codec::Snappy(gathered) => gathered.is_complete(),
            #[cfg(feature = "zstd")]
            Codec::Zstd(gathered, _) => gathered.is_complete(),
        }
    }

    /// Begins to gather the compressed bytes of a batch.
    #[cfg(any(feature = "snappy", feature = "zstd"))]
    fn gather(&self, header: &BatchHeader) -> Result<Gathered, ErrorKind> {
        let size = (header.batch_length as usize).saturating_sub(crate::record::batch::MIN_LENGTH);
        if size > self.window.size() {
            // The size of the content, and so that of a window that is enough, is unknown.
            return Err(compressed(header));
        }
        Ok(Gathered::new(size))
    }

    /// Returns the error for the window, if that is too small for the batch.
    fn too_small(&self) -> Option<ErrorKind> {
        #[cfg(any(feature = "gzip", feature = "lz4"))]
        let is_small_ring = self.window.is_too_small() || self.window.size() < MIN_WINDOW;
        let need = match &self.codec {
            Codec::None => None,
            #[cfg(feature = "gzip")]
            Codec::Gzip(_) => is_small_ring.then_some(super::gzip::Pieces::WINDOW),
            #[cfg(feature = "lz4")]
            Codec::Lz4(_) => is_small_ring.then_some(super::lz4::Pieces::WINDOW),
            #[cfg(feature = "snappy")]
            Codec::Snappy(gathered) => gathered.need,
            #[cfg(feature = "zstd")]
            Codec::Zstd(gathered, _) => gathered.need,
        };
        need.map(|need| ErrorKind::BufferTooSmall { need })
    }
}

/// The size of the smallest ring. A symbol of gzip can stand for this number of bytes.
#[cfg(any(feature = "gzip", feature = "lz4"))]
const MIN_WINDOW: usize = 258;

impl Unpack for Unpacker<'_> {
    fn start(&mut self, header: &BatchHeader) -> Result<(), ErrorKind> {
        match header.attributes.compression() {
            #[cfg(feature = "gzip")]
            Compression::Gzip => match &mut self.codec {
                // Small batches use the fixed codes, whose tables then need not be built again.
                Codec::Gzip(gzip) => gzip.start(),
                codec => *codec = Codec::Gzip(super::gzip::Pieces::new()),
            },
            #[cfg(feature = "lz4")]
            Compression::Lz4 => self.codec = Codec::Lz4(super::lz4::Pieces::new()),
            #[cfg(feature = "snappy")]
            Compression::Snappy => self.codec = Codec::Snappy(self.gather(header)?),
            #[cfg(feature = "zstd")]
            Compression::Zstd => {
                self.codec = Codec::Zstd(self.gather(header)?, super::ZstdDecoder::new());
            }
            _ => return Err(compressed(header)),
        }
        self.window.clear();
        self.fault = None;
        self.records = RecordDecoder::after_header(header);
        self.too_small().map_or(Ok(()), Err)
    }

    fn read(
        &mut self,
        input: &mut &[u8],
        max_chunk: usize,
        on_event: &mut dyn FnMut(&RecordEvent<'_>) -> bool,
    ) -> Result<bool, ErrorKind> {
        loop {
            while self.records.has_records() {
                let [bytes, _] = self.window.unread();
                let bytes = bytes.get(..max_chunk).unwrap_or(bytes);
                let mut rest = bytes;
                let event = self.records.next(&mut rest).map_err(|error| error.kind)?;
                let (needs_more, read) = (event.is_none(), bytes.len() - rest.len());
                let is_done = event.as_ref().is_some_and(&mut *on_event);
                self.window.read(read);
                if is_done {
                    return Ok(true);
                }
                if needs_more && !self.window.has_unread() {
                    break;
                }
            }
            if self.window.has_unread() {
                return Err(ErrorKind::Batch(BatchFault::RecordCount));
            }
            if let Some(fault) = self.fault {
                return Err(fault);
            }
            if self.fill(input).is_none() {
                let malformed = ErrorKind::Batch(BatchFault::Compressed);
                self.fault = Some(self.too_small().unwrap_or(malformed));
            } else if !self.window.has_unread() {
                return Ok(false);
            }
        }
    }

    fn next_whole(&mut self) -> Option<WholeRecord<'_>> {
        let Self { window, records, .. } = self;
        let is_due = records.has_records() && records.is_before_record();
        shortcut!(is_due.then(|| window.read_with(|bytes| records.next_whole(bytes)))?)
    }

    fn finish(&self) -> Result<(), ErrorKind> {
        let fault = match (self.is_complete(), self.records.has_records()) {
            (false, _) => BatchFault::Compressed,
            (true, true) => BatchFault::RecordCount,
            (true, false) => return Ok(()),
        };
        Err(ErrorKind::Batch(fault))
    }
}

impl fmt::Debug for Unpacker<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Unpacker").field("window", &self.window.size()).finish_non_exhaustive()
    }
}

#[cfg(test)]
#[cfg(all(feature = "gzip", feature = "lz4"))]
mod tests;
