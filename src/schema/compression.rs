//! The ids of the codecs. `record` exports the type, which is defined here since an error names it too.

use core::fmt;

/// The codec of a batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[doc(alias("CompressionType", "compression.type"))]
pub enum Compression {
    /// Not compressed.
    #[default]
    None,
    /// gzip (RFC 1952).
    Gzip,
    /// Snappy, usually in the framing of xerial's Java library.
    Snappy,
    /// The LZ4 frame format.
    Lz4,
    /// Zstandard (KIP-110).
    Zstd,
    /// An undefined codec, with an id from 5 to 7.
    Unknown(u8),
}

impl Compression {
    pub(crate) const MASK: u8 = 0x07;

    /// Returns the codec with this id. Only the lowest three bits are used.
    pub const fn from_id(id: u8) -> Self {
        match id & Self::MASK {
            0 => Self::None,
            1 => Self::Gzip,
            2 => Self::Snappy,
            3 => Self::Lz4,
            4 => Self::Zstd,
            id => Self::Unknown(id),
        }
    }

    /// Returns the id of the codec.
    pub const fn id(self) -> u8 {
        match self {
            Self::None => 0,
            Self::Gzip => 1,
            Self::Snappy => 2,
            Self::Lz4 => 3,
            Self::Zstd => 4,
            Self::Unknown(id) => id & Self::MASK,
        }
    }
}

/// Writes the codec as in Kafka's setting `compression.type`, such as `gzip`.
impl fmt::Display for Compression {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::None => "none",
            Self::Gzip => "gzip",
            Self::Snappy => "snappy",
            Self::Lz4 => "lz4",
            Self::Zstd => "zstd",
            Self::Unknown(id) => return write!(f, "codec {id}"),
        })
    }
}
