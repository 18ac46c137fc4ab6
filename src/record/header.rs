//! Record batch header (magic 2), and its attributes.
//!
//! [`BatchHeader`] has the fields of the header. [`Attributes`] and [`Compression`] keep bits and ids
//! that Kafka has not defined yet. Nothing here can fail.

use super::field::{self, BATCH_HEADER_LEN, Number};
use super::{Compression, RecordBatch, RecordBatchMut};

/// The origin of the timestamps of a batch (KIP-32).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum TimestampType {
    /// Set by the producer, for each record.
    #[default]
    CreateTime,
    /// Set by the broker when it appended the batch. All records have the same timestamp.
    LogAppendTime,
}

/// The attributes of a batch. Undefined bits are kept.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Attributes(pub i16);

impl Attributes {
    const LOG_APPEND_TIME: i16 = 1 << 3;
    const TRANSACTIONAL: i16 = 1 << 4;
    const CONTROL: i16 = 1 << 5;
    const DELETE_HORIZON: i16 = 1 << 6;

    /// Returns the codec of the records.
    pub const fn compression(self) -> Compression {
        Compression::from_id(self.0 as u8)
    }

    /// Returns the origin of the timestamps.
    pub const fn timestamp_type(self) -> TimestampType {
        if self.has(Self::LOG_APPEND_TIME) {
            TimestampType::LogAppendTime
        } else {
            TimestampType::CreateTime
        }
    }

    /// Returns `true` if the batch is part of a transaction (KIP-98).
    pub const fn is_transactional(self) -> bool {
        self.has(Self::TRANSACTIONAL)
    }

    /// Returns `true` if the batch contains control records, which are not for applications.
    pub const fn is_control(self) -> bool {
        self.has(Self::CONTROL)
    }

    /// Returns `true` if the base timestamp is the time after which tombstones and markers may be
    /// removed (KIP-534).
    pub const fn has_delete_horizon(self) -> bool {
        self.has(Self::DELETE_HORIZON)
    }

    /// Returns the attributes with another codec.
    #[must_use]
    pub const fn with_compression(self, compression: Compression) -> Self {
        Self(self.0 & !(Compression::MASK as i16) | compression.id() as i16)
    }

    /// Returns the attributes with another origin of the timestamps.
    #[must_use]
    pub const fn with_timestamp_type(self, timestamp_type: TimestampType) -> Self {
        self.with(Self::LOG_APPEND_TIME, matches!(timestamp_type, TimestampType::LogAppendTime))
    }

    /// Returns the attributes with the transactional bit set or cleared.
    #[must_use]
    pub const fn with_transactional(self, transactional: bool) -> Self {
        self.with(Self::TRANSACTIONAL, transactional)
    }

    /// Returns the attributes with the control bit set or cleared.
    #[must_use]
    pub const fn with_control(self, control: bool) -> Self {
        self.with(Self::CONTROL, control)
    }

    /// Returns the attributes with the delete horizon bit set or cleared.
    #[must_use]
    pub const fn with_delete_horizon(self, delete_horizon: bool) -> Self {
        self.with(Self::DELETE_HORIZON, delete_horizon)
    }

    const fn has(self, bit: i16) -> bool {
        self.0 & bit != 0
    }

    const fn with(self, bit: i16, set: bool) -> Self {
        Self(if set { self.0 | bit } else { self.0 & !bit })
    }
}

impl Number for Attributes {
    fn read(bytes: &[u8]) -> Self {
        Self(Number::read(bytes))
    }

    fn write(self, bytes: &mut [u8]) {
        self.0.write(bytes);
    }
}

// Declares each field of the header once, and generates its getter and its setter.
macro_rules! header { ($($(#[doc = $doc:literal])* $name:ident, $set:ident: $number:ty = $at:ident;)*) => {
    /// The header of a batch of magic 2.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
    #[cfg_attr(feature = "defmt", derive(defmt::Format))]
    pub struct BatchHeader {
        $($(#[doc = $doc])* pub $name: $number,)*
    }

    impl BatchHeader {
        /// Reads the header. Does not check the magic byte.
        #[inline]
        pub fn read(bytes: &[u8; BATCH_HEADER_LEN]) -> Self {
            Self { $($name: field::get(bytes, field::$at),)* }
        }

        /// Writes the header.
        #[inline]
        pub fn write(&self, bytes: &mut [u8; BATCH_HEADER_LEN]) {
            $(field::set(bytes, field::$at, self.$name);)*
        }
    }

    impl RecordBatch<'_> {
        $(
            $(#[doc = $doc])*
            #[inline]
            pub fn $name(&self) -> $number {
                field::get(self.header_bytes(), field::$at)
            }
        )*
    }

    impl RecordBatchMut<'_> {
        $(
            $(#[doc = $doc])*
            #[inline]
            pub fn $set(&mut self, value: $number) -> &mut Self {
                field::set(self.header_bytes_mut(), field::$at, value);
                self
            }
        )*
    }
} }
header! {
    /// The absolute offset of the first record.
    base_offset, set_base_offset: i64 = BASE_OFFSET;
    /// The number of bytes after this field.
    batch_length, set_batch_length: i32 = BATCH_LENGTH;
    /// The epoch of the leader that appended the batch. Producers that do not know it write -1.
    partition_leader_epoch, set_partition_leader_epoch: i32 = PARTITION_LEADER_EPOCH;
    /// The version of the format, which is 2.
    magic, set_magic: i8 = MAGIC;
    /// The CRC-32C of all bytes after this field.
    crc, set_crc: u32 = CRC;
    /// The codec, the origin of the timestamps, and the kind of batch.
    attributes, set_attributes: Attributes = ATTRIBUTES;
    /// The offset of the last record minus the base offset. It stays the same when compaction
    /// removes the last record.
    last_offset_delta, set_last_offset_delta: i32 = LAST_OFFSET_DELTA;
    /// The time in milliseconds since 1970 to which the timestamps of the records are relative. If
    /// the attributes have the delete horizon bit, it is also the delete horizon.
    base_timestamp, set_base_timestamp: i64 = BASE_TIMESTAMP;
    /// The highest timestamp of the records, or the time at which the broker appended them, in
    /// milliseconds since 1970.
    max_timestamp, set_max_timestamp: i64 = MAX_TIMESTAMP;
    /// The id of the producer, or -1 if the producer is not idempotent (KIP-98).
    producer_id, set_producer_id: i64 = PRODUCER_ID;
    /// The epoch of the idempotent producer, or -1.
    producer_epoch, set_producer_epoch: i16 = PRODUCER_EPOCH;
    /// The sequence number of the first record, or -1.
    base_sequence, set_base_sequence: i32 = BASE_SEQUENCE;
    /// The number of records.
    record_count, set_record_count: i32 = RECORD_COUNT;
}

impl BatchHeader {
    /// Returns the absolute offset of the last record.
    pub const fn last_offset(&self) -> i64 {
        self.base_offset.wrapping_add(self.last_offset_delta as i64)
    }

    /// Returns the time at which the broker appended the batch, or `None` if the producer set the
    /// timestamps.
    pub const fn log_append_time(&self) -> Option<i64> {
        match self.attributes.timestamp_type() {
            TimestampType::LogAppendTime => Some(self.max_timestamp),
            TimestampType::CreateTime => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headers_and_attributes_survive() {
        let bytes: [u8; BATCH_HEADER_LEN] = core::array::from_fn(|index| index as u8 + 1);
        let header = BatchHeader::read(&bytes);
        let mut again = [0xa5; BATCH_HEADER_LEN];
        header.write(&mut again);
        assert_eq!(again, bytes);
        for bits in i16::MIN..=i16::MAX {
            let from = Attributes(bits);
            let again = Attributes(bits & !0x7f)
                .with_compression(from.compression())
                .with_timestamp_type(from.timestamp_type())
                .with_transactional(from.is_transactional())
                .with_control(from.is_control())
                .with_delete_horizon(from.has_delete_horizon());
            assert_eq!(again, from);
        }
        assert_eq!(Attributes(0x7f).with_control(false).0, 0x5f);
        assert_eq!(std::format!("{} {}", Compression::Lz4, Compression::from_id(6)), "lz4 codec 6");
    }
}
