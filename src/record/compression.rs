//! Compresses and decompresses records, from one buffer of the caller to another.
//!
//! A compression bomb cannot write past the output buffer. It causes the same error as any other content
//! that does not fit. Each codec has its own Cargo feature. If the feature is off,
//! [`Compression::decompress`] and the methods of batches return [`BatchFault::Codec`].

// The parts:
// - The formats: `gzip` with `deflate`, `inflate` and `split`; `lz4` with `lz4_block`; `snappy` with `snappy_block`;
//   and `zstd`.
// - Shared by compressors: `repeats`, `search` and `prefix` find matches, and `code_lengths` and `bit_writer` encode
//   them.
// - Shared by decompressors: `bit_reader` and `copy`, and for input in chunks `unpacker` and `window`.
// - For servers: `strict`.

#[cfg(any(feature = "gzip", feature = "zstd"))]
mod bit_reader;
#[cfg(any(feature = "gzip", feature = "zstd"))]
mod bit_writer;
#[cfg(any(feature = "gzip", feature = "zstd"))]
mod code_lengths;
#[cfg(any(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
mod copy;
#[cfg(feature = "gzip")]
mod deflate;
#[cfg(any(feature = "snappy", feature = "zstd"))]
mod gathered;
#[cfg(feature = "gzip")]
mod gzip;
#[cfg(feature = "gzip")]
mod inflate;
#[cfg(feature = "lz4")]
mod lz4;
#[cfg(feature = "lz4")]
mod lz4_block;
#[cfg(any(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
mod prefix;
#[cfg(any(feature = "gzip", feature = "snappy", feature = "lz4"))]
mod repeats;
#[cfg(feature = "gzip")]
mod search;
#[cfg(feature = "snappy")]
mod snappy;
#[cfg(feature = "snappy")]
mod snappy_block;
#[cfg(feature = "gzip")]
mod split;
mod strict;
#[cfg(any(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
mod unpacker;
#[cfg(any(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
mod window;
#[cfg(feature = "zstd")]
mod zstd;

#[cfg(feature = "gzip")]
pub use gzip::{GzipDecoder, GzipEncoder, GzipStream};
#[cfg(feature = "lz4")]
pub use lz4::Lz4;
#[cfg(feature = "snappy")]
pub use snappy::Snappy;
pub(super) use strict::Strict;
#[cfg(any(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
pub use unpacker::Unpacker;
#[cfg(feature = "zstd")]
pub use zstd::{ZstdDecoder, ZstdEncoder};

use super::batch::fault_at;
use super::builder::{seal, too_small};
use super::field::{self, BATCH_HEADER_LEN};
use super::legacy_builder::write_message;
use super::{
    Attributes, Batch, Batches, Compression, LegacyBuilder, LegacyMessage, LegacyMessages, Record,
    RecordBatch, RecordIter,
};
use crate::error::{BatchFault, Error, ErrorKind, Result};
use crate::wire::copy_exact;

/// Decompresses records.
///
/// [`Compression`] implements this with the codecs of this crate, whose working memory is then on the stack.
/// [`GzipDecoder`] and [`ZstdDecoder`] contain theirs, so that you can place it elsewhere.
///
/// # Other libraries
/// Implement this trait and [`Compress`] to use a codec from elsewhere. On servers, the reference implementation
/// of Zstandard is about 1.5 times as fast as that of this crate:
///
/// ```
/// use kafka_codec::record::*;
/// use kafka_codec::{Error, ErrorKind, Result};
/// use zstd::bulk::{Compressor, Decompressor};
///
/// struct FastZstd {
///     compressor: Compressor<'static>,
///     decompressor: Decompressor<'static>,
/// }
///
/// impl Decompress for FastZstd {
///     fn decompress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
///         let size = self.decompressor.decompress_to_buffer(input, output);
///         // If this fails, the codec of this crate finds out why, and how large the output must be.
///         size.or_else(|_| Compression::Zstd.decompress(input, output))
///     }
/// }
///
/// impl Compress for FastZstd {
///     fn compression(&self) -> Compression {
///         Compression::Zstd
///     }
///
///     fn compress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
///         let need = zstd::zstd_safe::compress_bound(input.len()) as u32;
///         let too_small = Error::new(ErrorKind::BufferTooSmall { need }, output.len() as u32);
///         self.compressor.compress_to_buffer(input, output).map_err(|_| too_small)
///     }
/// }
///
/// # fn main() -> std::result::Result<(), Box<dyn std::error::Error>> {
/// # let mut plain = [0; 200];
/// # let mut builder = BatchBuilder::new(&mut plain, BatchOptions::default())?;
/// # builder.append(&Record { value: Some(b"20.5"), ..Record::default() })?;
/// # let len = builder.finish();
/// # let batch = RecordBatch::decode(&plain[..len])?;
/// # let (mut packed, mut buffer) = ([0; 200], [0; 200]);
/// let mut codec = FastZstd { compressor: Compressor::new(3)?, decompressor: Decompressor::new()? };
/// let len = batch.compress_into(&mut codec, &mut packed)?;
///
/// let batch = RecordBatch::decode(&packed[..len])?;
/// for record in batch.records_using(&mut codec, &mut buffer)? {
///     assert_eq!(record?.value, Some(&b"20.5"[..]));
/// }
///
/// // Consumers use it in the same way:
/// # let records = Some(kafka_codec::Records(&packed[..len]));
/// # let partition = kafka_codec::api::fetch::PartitionData { records, ..Default::default() };
/// let mut reader = PartitionReader::new(0);
/// let records = reader.read(&partition, &mut buffer)?;
/// let mut records = records.with_codec(Compression::Zstd, &mut codec);
/// while let Some(record) = records.next()? {
///     assert_eq!(record.value, Some(&b"20.5"[..]));
/// }
/// # assert_eq!(reader.next_offset(), 1);
/// # Ok(())
/// # }
/// ```
#[cfg_attr(not(all(feature = "gzip", feature = "zstd")), allow(rustdoc::broken_intra_doc_links))]
pub trait Decompress {
    /// Decompresses `input` to the start of `output`, and returns the size of the content.
    ///
    /// Any `output` that is large enough gives the same result. The bytes after it can change too.
    ///
    /// Brokers store batches in which other bytes follow the compressed records. The codecs of this crate for gzip, LZ4 and
    /// Snappy ignore such bytes as Kafka's Java client does, so success does not prove that all of `input` has been used.
    ///
    /// # Errors
    /// - [`ErrorKind::BufferTooSmall`] with a size of `output` that is enough. Usually this is the decompressed
    ///   size. Check that it is below a limit of your own before you allocate that much memory.
    /// - [`BatchFault::Compressed`] if the input is malformed or a checksum does not match. The byte
    ///   offset in the error counts from the start of `input`.
    /// - [`BatchFault::Codec`] if the codec is unknown or its feature is off.
    fn decompress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize>;
}

/// Compresses records.
///
/// [`Compression`] implements this with the codecs of this crate, whose working memory is then on the stack.
/// [`GzipEncoder`] and [`ZstdEncoder`] contain theirs, and let you choose between speed and size.
/// [`Decompress`] has an example that uses another library.
#[cfg_attr(not(all(feature = "gzip", feature = "zstd")), allow(rustdoc::broken_intra_doc_links))]
pub trait Compress {
    /// Returns the id of this codec, for the attributes of a batch.
    fn compression(&self) -> Compression;

    /// Compresses `input` to the start of `output`, and returns the compressed size.
    ///
    /// Any `output` that is large enough gives the same result. The bytes after it can change too.
    ///
    /// # Errors
    /// - [`ErrorKind::BufferTooSmall`] with a size of `output` that is enough for this `input`.
    /// - [`BatchFault::Codec`] if the codec is unknown or its feature is off.
    fn compress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize>;
}

impl<C: Decompress + ?Sized> Decompress for &mut C {
    fn decompress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        (**self).decompress(input, output)
    }
}

impl<C: Compress + ?Sized> Compress for &mut C {
    fn compression(&self) -> Compression {
        (**self).compression()
    }

    fn compress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        (**self).compress(input, output)
    }
}

/// Uses the format that each codec has in batches of magic 2 and in messages of magic 1. In magic 0, LZ4 has
/// another format. Only the working memory of the chosen codec is on the stack.
impl Decompress for Compression {
    fn decompress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        decompress(*self, false, input, output)
    }
}

/// Uses the format that each codec has in batches of magic 2 and in messages of magic 1. In magic 0, LZ4 has
/// another format. Only the working memory of the chosen codec is on the stack.
impl Compress for Compression {
    fn compression(&self) -> Compression {
        *self
    }

    fn compress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        match self {
            Self::None => put(input, output),
            #[cfg(feature = "gzip")]
            Self::Gzip => apart(|| GzipEncoder::small().compress(input, output)),
            #[cfg(feature = "snappy")]
            Self::Snappy => apart(|| Snappy::default().compress(input, output)),
            #[cfg(feature = "lz4")]
            Self::Lz4 => apart(|| Lz4::default().compress(input, output)),
            #[cfg(feature = "zstd")]
            Self::Zstd => apart(|| ZstdEncoder::small().compress(input, output)),
            _ => Err(Error::new(ErrorKind::Batch(BatchFault::Codec), 0)),
        }
    }
}

/// Decompresses `input` with the codec `compression`. `magic_0` selects the LZ4 frames of magic 0.
#[cfg_attr(not(feature = "lz4"), allow(unused_variables))]
fn decompress(
    compression: Compression,
    magic_0: bool,
    input: &[u8],
    output: &mut [u8],
) -> Result<usize> {
    match compression {
        Compression::None => put(input, output),
        #[cfg(feature = "gzip")]
        Compression::Gzip => apart(|| GzipDecoder::new().decompress(input, output)),
        #[cfg(feature = "snappy")]
        Compression::Snappy => Snappy::default().decompress(input, output),
        #[cfg(feature = "lz4")]
        Compression::Lz4 => {
            let mut codec = if magic_0 { Lz4::MAGIC_0 } else { Lz4::STANDARD };
            codec.decompress(input, output)
        }
        #[cfg(feature = "zstd")]
        Compression::Zstd => apart(|| ZstdDecoder::new().decompress(input, output)),
        _ => Err(Error::new(ErrorKind::Batch(BatchFault::Codec), 0)),
    }
}

/// Runs `codec` in a stack frame of its own. A function's frame has room for all of its branches, so without this, each codec would
/// take the stack of the largest.
#[cfg(any(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
#[inline(never)]
fn apart(codec: impl FnOnce() -> Result<usize>) -> Result<usize> {
    codec()
}

/// Copies `input` to the start of `output`, and returns its size.
fn put(input: &[u8], output: &mut [u8]) -> Result<usize> {
    let room = output.len();
    let Some(output) = output.get_mut(..input.len()) else {
        return Err(too_small(input.len(), room));
    };
    copy_exact(output, input);
    Ok(input.len())
}

/// Returns the error for compressed input that is malformed at the byte offset `at`.
#[cfg(any(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
#[cold]
fn malformed(at: usize) -> Error {
    Error::new(ErrorKind::Batch(BatchFault::Compressed), at as u32)
}

impl<'a> RecordBatch<'a> {
    /// Returns an iterator over the records of the batch. If they are compressed, decompresses them to
    /// `buffer`.
    ///
    /// # Errors
    /// The errors of [`records_in`](Self::records_in) and of [`Decompress::decompress`]. The byte offset
    /// in a returned error counts from the start of the batch. In [`ErrorKind::BufferTooSmall`], it is the
    /// size of `buffer`, and `need` is the size to try next.
    ///
    /// The byte offset in an error of the iterator counts from the start of `buffer` if the batch was
    /// compressed, otherwise from the start of the batch.
    pub fn records_with<'b>(&self, buffer: &'b mut [u8]) -> Result<RecordIter<'b>>
    where
        'a: 'b,
    {
        self.records_using(self.compression(), buffer)
    }

    /// Does the same as [`records_with`](Self::records_with), with a codec of your choice. It must be able to
    /// read the [`compression`](Self::compression) of this batch. It is not used if the batch is not
    /// compressed.
    ///
    /// # Errors
    /// The errors of [`records_with`](Self::records_with).
    pub fn records_using<'b>(
        &self,
        mut codec: impl Decompress,
        buffer: &'b mut [u8],
    ) -> Result<RecordIter<'b>>
    where
        'a: 'b,
    {
        match self.compression() {
            Compression::None => self.records(),
            // Like in Java, the body of an empty batch is not even decompressed.
            _ if self.record_count() == 0 => self.records_in(&[]),
            _ => {
                let this = self.checked()?;
                let result = codec.decompress(this.body(), buffer);
                let size = result.map_err(|error| in_input(error, BATCH_HEADER_LEN))?;
                this.records_in(buffer.get(..size).unwrap_or_default())
            }
        }
    }

    /// Writes a compressed copy of the batch to the start of `output`, and returns the size of the copy.
    ///
    /// On a computer, a [`Compression`] takes about 10 KB of stack for Snappy or LZ4, and nearly 100 KB for gzip or Zstandard. If a
    /// thread has less, pass a `&mut` to a `GzipEncoder` or `ZstdEncoder` that is in a `static` or a `Box`. Without
    /// optimization, `Box::new` builds the encoder on the stack first, so call it on a thread that has the room.
    ///
    /// # Errors
    /// - [`BatchFault::Codec`] if this batch is already compressed.
    /// - [`BatchFault::Crc`] if its checksum does not match.
    /// - The errors of [`Compress::compress`]. The size in [`ErrorKind::BufferTooSmall`] includes the header.
    pub fn compress_into(&self, mut codec: impl Compress, output: &mut [u8]) -> Result<usize> {
        if self.compression() != Compression::None {
            return Err(fault_at(BatchFault::Codec, &field::ATTRIBUTES));
        }
        self.rewrite(codec.compression(), output, |body, output| codec.compress(body, output))
    }

    /// Writes a decompressed copy of the batch to the start of `output`, and returns the size of the
    /// copy.
    ///
    /// # Errors
    /// - [`BatchFault::Crc`] if the checksum of this batch does not match.
    /// - The errors of [`Decompress::decompress`]. The size in [`ErrorKind::BufferTooSmall`] includes the
    ///   header.
    pub fn decompress_into(&self, output: &mut [u8]) -> Result<usize> {
        self.decompress_using(self.compression(), output)
    }

    /// Does the same as [`decompress_into`](Self::decompress_into), with a codec of your choice. It must be able to
    /// read the [`compression`](Self::compression) of this batch. It is not used if the batch is not compressed.
    ///
    /// # Errors
    /// The errors of [`decompress_into`](Self::decompress_into).
    pub fn decompress_using(&self, mut codec: impl Decompress, output: &mut [u8]) -> Result<usize> {
        self.rewrite(Compression::None, output, |body, out| match self.compression() {
            Compression::None => put(body, out),
            _ => codec.decompress(body, out),
        })
    }

    fn rewrite(
        &self,
        compression: Compression,
        output: &mut [u8],
        convert: impl FnOnce(&[u8], &mut [u8]) -> Result<usize>,
    ) -> Result<usize> {
        let room = output.len();
        let out = output.get_mut(BATCH_HEADER_LEN..).unwrap_or_default();
        // The copy gets a new checksum, which would hide any damage from later readers.
        let result = convert(self.checked()?.body(), out);
        let size =
            BATCH_HEADER_LEN + result.map_err(|error| after(BATCH_HEADER_LEN, room, error))?;
        let mut header = self.header();
        header.attributes = header.attributes.with_compression(compression);
        let Some(batch) = output.get_mut(..size) else { return Err(too_small(size, room)) };
        seal(&header, batch);
        Ok(size)
    }
}

/// Adds `base` to the byte offset in an error about the input. Leaves `BufferTooSmall` unchanged, whose
/// byte offset is the size of the output.
fn in_input(error: Error, base: usize) -> Error {
    if error.needed().is_some() { error } else { error.at(base as u32) }
}

/// Corrects an error of a codec whose input and output each follow a header of `size` bytes. Adds `size` to
/// the byte offset in the error or, in `BufferTooSmall`, to the size that the output needs. `room` is the
/// size of the output with its header.
fn after(size: usize, room: usize, error: Error) -> Error {
    match error.needed() {
        Some(need) => too_small(need.saturating_add(size), room),
        None => error.at(size as u32),
    }
}

impl Batch<'_> {
    /// Decompresses the body of a batch or the value of a message to the start of `output`, and returns
    /// the decompressed size. Copies bytes that are not compressed. Returns 0 for an incomplete batch.
    ///
    /// Pass the bytes to [`RecordBatch::records_in`] or [`LegacyMessage::messages_in`], which verify the checksum.
    ///
    /// # Errors
    /// The errors of [`Decompress::decompress`].
    pub fn decompress(&self, output: &mut [u8]) -> Result<usize> {
        match self {
            Self::Records(batch) => batch.compression().decompress(batch.body(), output),
            Self::Legacy(message) => {
                let value = message.value.unwrap_or(&[]);
                decompress(message.compression(), message.magic == 0, value, output)
            }
            Self::Incomplete(_) => Ok(0),
        }
    }
}

impl<'a> LegacyMessage<'a> {
    /// Decompresses the messages in this wrapper to `buffer`, and returns an iterator over them. The
    /// messages have absolute offsets. If the broker set the timestamp of the wrapper, they also have
    /// that timestamp. If this message is not a wrapper, the iterator returns only the message itself.
    ///
    /// # Errors
    /// - [`BatchFault::Crc`] if the checksum of this message does not match.
    /// - [`BatchFault::Compressed`] if the message is a wrapper without a value.
    /// - The errors of [`Decompress::decompress`]. Their byte offset counts from the start of this message.
    /// - The errors of [`messages_in`](Self::messages_in). Their byte offset counts from the start of
    ///   `buffer`.
    pub fn messages_with<'b>(&self, buffer: &'b mut [u8]) -> Result<LegacyMessages<'b>>
    where
        'a: 'b,
    {
        let compression = self.compression();
        if compression == Compression::None {
            return self.messages();
        }
        self.check_crc()?;
        let Some(value) = self.value else {
            return Err(fault_at(BatchFault::Compressed, &field::MAGIC));
        };
        let at = self.bytes().len() - value.len();
        let size = decompress(compression, self.magic == 0, value, buffer)
            .map_err(|error| in_input(error, at))?;
        self.unwrap_messages(buffer.get(..size).unwrap_or_default())
    }

    /// Compresses a set of messages into a wrapper at the start of `output`, and returns the size of the
    /// wrapper.
    ///
    /// Build `set` with a [`LegacyBuilder`](super::LegacyBuilder). In magic 1 its offsets must start at
    /// 0. `last_offset` is the absolute offset of the last message; for producers, which count from 0,
    /// it is the number of messages minus 1. The wrapper gets the magic byte and the highest timestamp
    /// of the messages. To use LZ4 in magic 0, pass [`Lz4::MAGIC_0`].
    ///
    /// The messages keep their own checksums, so readers still detect a damaged one.
    ///
    /// # Errors
    /// - [`BatchFault::Magic`] if `set` is empty, or not all messages have the same magic byte.
    /// - [`BatchFault::Compressed`] if `set` contains a wrapper.
    /// - The error of [`Batches`] if a message in `set` is invalid, and [`ErrorKind::Truncated`] if the
    ///   last message is incomplete.
    /// - The errors of [`Compress::compress`]. The size in [`ErrorKind::BufferTooSmall`] includes the
    ///   wrapper.
    #[cfg_attr(not(feature = "lz4"), allow(rustdoc::broken_intra_doc_links))]
    pub fn compress_messages(
        set: &[u8],
        last_offset: i64,
        mut codec: impl Compress,
        output: &mut [u8],
    ) -> Result<usize> {
        let mut last: Option<(i8, Attributes, i64)> = None;
        for batch in Batches::new(set) {
            let message = match batch? {
                Batch::Legacy(message) => message,
                Batch::Records(_) => return Err(fault_at(BatchFault::Magic, &field::MAGIC)),
                Batch::Incomplete(incomplete) => return Err(incomplete.into_error()),
            };
            if message.compression() != Compression::None {
                return Err(fault_at(BatchFault::Compressed, &field::MAGIC));
            }
            let (attributes, highest) = match last {
                Some((magic, ..)) if magic != message.magic => {
                    return Err(fault_at(BatchFault::Magic, &field::MAGIC));
                }
                Some((_, attributes, highest)) => (attributes, message.timestamp.max(highest)),
                None => (message.attributes, message.timestamp),
            };
            last = Some((message.magic, attributes, highest));
        }
        let Some((magic, attributes, timestamp)) = last else {
            return Err(fault_at(BatchFault::Magic, &field::MAGIC));
        };
        let wrapper = Record { timestamp, offset: last_offset, ..Record::default() };
        let front = LegacyBuilder::message_len(magic, &wrapper);
        let room = output.len();
        let out = output.get_mut(front..).unwrap_or_default();
        let size = codec.compress(set, out).map_err(|error| after(front, room, error))?;
        let attributes = attributes.with_compression(codec.compression());
        write_message(output, magic, attributes, &wrapper)?;
        super::legacy_builder::extend(output, front, size)
    }
}
