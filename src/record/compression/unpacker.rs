//! Decompresses batches that arrive in chunks.

#[cfg(any(feature = "snappy", feature = "zstd"))]
use super::gathered::{Gathered, Whole};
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
/// If the window is too small, reading fails with [`ErrorKind::BufferTooSmall`] and a size that is enough. If it cannot even hold
/// the compressed bytes of Snappy or Zstandard, the error is [`ErrorKind::CompressedBatch`].
///
/// In addition to the window, this type takes 4 KB, or half a kilobyte without the feature `gzip`. Zstandard takes 9.5 KB of stack.
pub struct Unpacker<'w> {
    window: Window<'w>,
    codec: Codec,
    #[cfg(feature = "gzip")]
    gzip: super::gzip::Pieces,
    #[cfg(feature = "lz4")]
    lz4: super::lz4::Pieces,
    /// The fault after the content that is in the window.
    fault: Option<ErrorKind>,
    records: RecordDecoder,
}

#[derive(Clone, Copy, Debug)]
enum Codec {
    /// No batch has begun.
    None,
    #[cfg(feature = "gzip")]
    Gzip,
    #[cfg(feature = "lz4")]
    Lz4,
    #[cfg(any(feature = "snappy", feature = "zstd"))]
    Gathered(Gathered),
}

impl<'w> Unpacker<'w> {
    /// Returns an unpacker that uses all of `window`.
    pub fn new(window: &'w mut [u8]) -> Self {
        Self {
            window: Window::new(window),
            codec: Codec::None,
            #[cfg(feature = "gzip")]
            gzip: super::gzip::Pieces::new(),
            #[cfg(feature = "lz4")]
            lz4: super::lz4::Pieces::new(),
            fault: None,
            records: RecordDecoder::new(),
        }
    }

    /// Decompresses a part of `input`. Returns `None` if it is malformed, or the window is too small.
    fn fill(&mut self, input: &mut &[u8]) -> Option<()> {
        match &mut self.codec {
            Codec::None => None,
            #[cfg(feature = "gzip")]
            Codec::Gzip => self.gzip.read(input, &mut self.window),
            #[cfg(feature = "lz4")]
            Codec::Lz4 => self.lz4.read(input, &mut self.window, self.records.has_records()),
            #[cfg(any(feature = "snappy", feature = "zstd"))]
            Codec::Gathered(codec) => codec.read(input, &mut self.window),
        }
    }

    /// Returns `true` if the compressed bytes can end here.
    fn is_complete(&self) -> bool {
        match self.codec {
            Codec::None => false,
            #[cfg(feature = "gzip")]
            Codec::Gzip => self.gzip.is_complete(),
            #[cfg(feature = "lz4")]
            Codec::Lz4 => self.lz4.is_complete(),
            #[cfg(any(feature = "snappy", feature = "zstd"))]
            Codec::Gathered(codec) => codec.is_complete(),
        }
    }

    /// Begins a batch that is decompressed at once.
    #[cfg(any(feature = "snappy", feature = "zstd"))]
    fn gather(&mut self, header: &BatchHeader, decompress: Whole) -> Result<(), ErrorKind> {
        let size = (header.batch_length as usize).saturating_sub(crate::record::batch::MIN_LENGTH);
        if size > self.window.size() {
            // The size of the content, and so that of a window that is enough, is unknown.
            return Err(compressed(header));
        }
        self.codec = Codec::Gathered(Gathered::new(size, decompress));
        Ok(())
    }

    /// Returns the error for the window, if that is too small for the batch.
    fn too_small(&self) -> Option<ErrorKind> {
        #[cfg(any(feature = "gzip", feature = "lz4"))]
        let is_small_ring = self.window.is_too_small() || self.window.size() < MIN_WINDOW;
        let need = match self.codec {
            Codec::None => None,
            #[cfg(feature = "gzip")]
            Codec::Gzip => is_small_ring.then_some(super::gzip::Pieces::WINDOW),
            #[cfg(feature = "lz4")]
            Codec::Lz4 => is_small_ring.then_some(super::lz4::Pieces::WINDOW),
            #[cfg(any(feature = "snappy", feature = "zstd"))]
            Codec::Gathered(codec) => codec.need,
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
            Compression::Gzip => {
                self.codec = Codec::Gzip;
                self.gzip.start();
            }
            #[cfg(feature = "lz4")]
            Compression::Lz4 => (self.codec, self.lz4) = (Codec::Lz4, super::lz4::Pieces::new()),
            #[cfg(feature = "snappy")]
            Compression::Snappy => self.gather(header, |input, output| {
                super::Decompress::decompress(&mut super::Snappy::default(), input, output)
            })?,
            #[cfg(feature = "zstd")]
            Compression::Zstd => self.gather(header, |input, output| {
                super::Decompress::decompress(&mut super::ZstdDecoder::new(), input, output)
            })?,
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
