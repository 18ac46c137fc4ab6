//! The reasons for which a server refuses a produced batch.

use crate::error::ErrorCode;
use core::fmt;

/// The reason why [`validate_into`](crate::api::produce::PartitionProduceData::validate_into) refuses a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum BatchRefusal {
    /// The checksum does not match, or the length field is too small for a header.
    Corrupt,
    /// The bytes are not exactly one complete batch of magic 2.
    NotOneBatch,
    /// The header has values that a producer must not send, or that contradict each other.
    Header,
    /// A record is malformed, or the header has another number of records.
    Records,
    /// The offsets of the records do not count up from 0.
    Offsets,
    /// The codec is unknown, or its Cargo feature is off.
    UnsupportedCompression,
    /// The compressed data is malformed, or has a fault that this crate's readers overlook and Java's do not.
    MalformedCompression,
    /// The blocks of an LZ4 frame may refer to each other, which Java does not support.
    Lz4LinkedBlocks,
    /// A Zstandard frame has a window above 128 MiB, for which Java refuses to allocate memory.
    ZstdWindow,
    /// The batch has Zstandard, and the request is older than Produce 7.
    ZstdVersion,
    /// The batch, or its records after decompression, do not fit in the buffer.
    TooLarge {
        /// The size in bytes of the batch or, if the buffer holds that, of its decompressed records. The client decides it, so
        /// limit what you allocate.
        need: usize,
    },
}

impl BatchRefusal {
    /// Returns the `error_code` for the partition in the Produce response.
    ///
    /// Kafka itself responds with `UNKNOWN_SERVER_ERROR` to a batch that it cannot decompress. This returns `INVALID_RECORD`
    /// instead, so that the client does not send the batch again.
    pub const fn code(self) -> ErrorCode {
        match self {
            Self::Corrupt => ErrorCode::CorruptMessage,
            Self::UnsupportedCompression | Self::ZstdVersion => {
                ErrorCode::UnsupportedCompressionType
            }
            Self::TooLarge { .. } => ErrorCode::MessageTooLarge,
            Self::NotOneBatch
            | Self::Header
            | Self::Records
            | Self::Offsets
            | Self::MalformedCompression
            | Self::Lz4LinkedBlocks
            | Self::ZstdWindow => ErrorCode::InvalidRecord,
        }
    }

    /// Returns the `error_message` for the partition in the Produce response. `Display` writes the same text.
    pub const fn message(self) -> &'static str {
        match self {
            Self::Corrupt => "the checksum or the length of the batch is wrong",
            Self::NotOneBatch => "a partition needs exactly one complete batch of magic 2",
            Self::Header => {
                "the batch has a wrong base offset, last offset delta, record count or sequence number, or is a control batch"
            }
            Self::Records => "a record is malformed, or the record count is wrong",
            Self::Offsets => "the offsets of the records do not count up from 0",
            Self::UnsupportedCompression => "the server does not support this compression",
            Self::MalformedCompression => "the compressed data is malformed",
            Self::Lz4LinkedBlocks => "LZ4 needs independent blocks instead of linked ones",
            Self::ZstdWindow => "Zstandard needs a window of at most 128 MiB",
            Self::ZstdVersion => "Zstandard needs version 7 or later of Produce",
            Self::TooLarge { .. } => {
                "the batch or its decompressed records exceed the limit of the server"
            }
        }
    }
}

impl fmt::Display for BatchRefusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.message())
    }
}

impl core::error::Error for BatchRefusal {}
