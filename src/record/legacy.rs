//! Decodes messages of magic 0 and 1, which Kafka used before batches.
//!
//! Compressed messages are the value of a wrapper message. [`LegacyMessage::messages_in`] reads them.
//! In magic 1 (KIP-31, KIP-32) the offsets of these messages are relative to the first message, and
//! the wrapper has the absolute offset of the last message. If the broker set the timestamp of the
//! wrapper, that timestamp is valid for all messages in it.

use super::batch::fault_at;
use super::crc::Crc32;
use super::{Attributes, Compression, Headers, Record, TimestampType, field};
use crate::error::{BatchFault, Error, ErrorKind, Result};
use crate::wire::{FromWire, Reader};

/// The minimum value of the length field: the size of CRC, magic byte, attributes and two lengths.
pub(super) const MIN_LENGTH: usize = 4 + 1 + 1 + 4 + 4;

/// The byte range of the checksum. Batches have the leader epoch there.
pub(super) const CRC: field::Field = field::PARTITION_LEADER_EPOCH;

/// The result of reading a message. The byte offset of an error is the position of the reader.
type Read<T> = core::result::Result<T, ErrorKind>;

/// A message of magic 0 or 1.
///
/// [`messages_with`](Self::messages_with), [`messages`](Self::messages) and [`messages_in`](Self::messages_in) return only
/// messages whose checksums match, so read or convert records through them. The fields have the bytes as they are.
#[derive(Clone, Copy, Debug, Eq)]
#[doc(alias = "MessageSet")]
pub struct LegacyMessage<'a> {
    /// The absolute offset. A wrapper has the offset of the last message in it. If
    /// [`decode_prefix`](Self::decode_prefix) reads a message from a decompressed wrapper of magic 1,
    /// this is the relative offset.
    pub offset: i64,
    /// The CRC-32 of the bytes after this field.
    pub crc: u32,
    /// The version of the format: 0 or 1.
    pub magic: i8,
    /// The codec, and the origin of the timestamp.
    pub attributes: Attributes,
    /// The time in milliseconds since 1970, or -1 for none. Messages of magic 0 have no time.
    pub timestamp: i64,
    /// The key.
    pub key: Option<&'a [u8]>,
    /// The value. In a wrapper, these are the compressed messages.
    pub value: Option<&'a [u8]>,
    bytes: &'a [u8],
    checks_crc: bool,
}

/// Compares the fields and the bytes of the messages.
impl PartialEq for LegacyMessage<'_> {
    fn eq(&self, other: &Self) -> bool {
        let compared =
            |this: &Self| (this.record(), this.crc, this.magic, this.attributes, this.bytes);
        compared(self) == compared(other)
    }
}

impl<'a> LegacyMessage<'a> {
    /// Decodes the message at the start of `bytes`, and returns it with the bytes after it.
    ///
    /// # Errors
    /// - [`BatchFault::Magic`] if the magic byte is neither 0 nor 1.
    /// - [`BatchFault::Length`] if the length is too small, or differs from the size of the fields.
    /// - [`ErrorKind::LengthBeyondEnd`] if the message is incomplete, or if a key or value does not
    ///   fit into the message.
    /// - [`ErrorKind::NegativeLength`] if the length of the key or value is below -1.
    /// - [`ErrorKind::Truncated`] if `bytes` ends before the end of a field that has a fixed size.
    pub fn decode_prefix(bytes: &'a [u8]) -> Result<(Self, &'a [u8])> {
        let mut reader = Reader::new(bytes);
        let result = Self::read(&mut reader);
        let stopped = bytes.len() - reader.remaining();
        result.map_err(|kind| Error::new(kind, u32::try_from(stopped).unwrap_or(u32::MAX)))
    }

    fn read(reader: &mut Reader<'a>) -> Read<(Self, &'a [u8])> {
        let whole = *reader;
        let offset = i64::from_wire(reader.array()?);
        let at_length = *reader;
        let length = i32::from_wire(reader.array()?);
        let Some(length) = usize::try_from(length).ok().filter(|length| *length >= MIN_LENGTH)
        else {
            *reader = at_length;
            return Err(ErrorKind::Batch(BatchFault::Length));
        };
        let Some((_, after)) = reader.rest().split_at_checked(length) else {
            let remaining = reader.remaining();
            *reader = at_length;
            return Err(super::item::beyond(length, remaining));
        };
        let crc = u32::from_wire(reader.array()?);
        let at_magic = *reader;
        let [magic, attributes] = reader.array()?;
        let timestamp = match magic {
            0 => -1,
            1 => i64::from_wire(reader.array()?),
            _ => {
                *reader = at_magic;
                return Err(ErrorKind::Batch(BatchFault::Magic));
            }
        };
        let key = nullable(reader, after.len())?;
        let value = nullable(reader, after.len())?;
        if reader.remaining() != after.len() {
            return Err(ErrorKind::Batch(BatchFault::Length));
        }
        let bytes = reader.since(whole.rest());
        let attributes = Attributes(i16::from(attributes));
        let magic = magic as i8;
        Ok((
            Self { offset, crc, magic, attributes, timestamp, key, value, bytes, checks_crc: true },
            after,
        ))
    }

    /// Returns the bytes of the complete message, including offset and length.
    pub const fn bytes(&self) -> &'a [u8] {
        self.bytes
    }

    /// Returns the codec of the messages in the value.
    pub const fn compression(&self) -> Compression {
        self.attributes.compression()
    }

    /// Returns the time at which the broker appended the message, or `None` if the producer set the
    /// timestamp.
    pub const fn log_append_time(&self) -> Option<i64> {
        match self.attributes.timestamp_type() {
            TimestampType::LogAppendTime if self.magic > 0 => Some(self.timestamp),
            _ => None,
        }
    }

    /// Computes the checksum from the bytes of the message.
    pub fn computed_crc(&self) -> u32 {
        Crc32::of(self.bytes.get(CRC.end..).unwrap_or(&[]))
    }

    /// Compares the checksum in the message with the computed one.
    ///
    /// # Errors
    /// [`BatchFault::Crc`] if they differ.
    pub fn verify_crc(&self) -> Result<()> {
        if self.crc != self.computed_crc() {
            return Err(fault_at(BatchFault::Crc, &CRC));
        }
        Ok(())
    }

    /// Returns the message with methods that verify neither its checksum nor those of the messages in it. Use this to salvage
    /// a damaged message.
    #[must_use]
    pub const fn without_crc_checks(self) -> Self {
        Self { checks_crc: false, ..self }
    }

    /// Verifies the checksum unless the checks are off.
    pub(super) fn check_crc(&self) -> Result<()> {
        if self.checks_crc { self.verify_crc() } else { Ok(()) }
    }

    /// Returns the fields of the message as a record without headers.
    pub const fn record(&self) -> Record<'a> {
        Record {
            attributes: 0,
            timestamp: self.timestamp,
            offset: self.offset,
            key: self.key,
            value: self.value,
            headers: Headers::NONE,
        }
    }

    /// Returns an iterator over this single message, if it is not compressed.
    ///
    /// # Errors
    /// - [`BatchFault::Codec`] if the message is a wrapper. Use [`messages_with`](Self::messages_with)
    ///   then.
    /// - [`BatchFault::Crc`] if the checksum does not match.
    pub fn messages(&self) -> Result<LegacyMessages<'a>> {
        if self.compression() != Compression::None {
            return Err(fault_at(BatchFault::Codec, &field::MAGIC));
        }
        self.check_crc()?;
        Ok(LegacyMessages { rest: self.bytes, size: self.bytes.len(), wrapper: None })
    }

    /// Returns an iterator over the messages of this wrapper, given its decompressed value. The
    /// messages have absolute offsets. If the broker set the timestamp of the wrapper, they also have
    /// that timestamp.
    ///
    /// The byte offset in an error counts from the start of `decompressed`.
    ///
    /// # Errors
    /// - [`BatchFault::Crc`] if the checksum of the wrapper does not match. The iterator returns this error for a
    ///   damaged message in the wrapper.
    /// - [`BatchFault::Length`] if the wrapper has magic 1, and a message in it is incomplete or has an
    ///   invalid length. In magic 0, the iterator returns such an error.
    pub fn messages_in<'b>(&self, decompressed: &'b [u8]) -> Result<LegacyMessages<'b>> {
        self.check_crc()?;
        self.unwrap_messages(decompressed)
    }

    /// Returns the iterator of [`messages_in`](Self::messages_in), for a wrapper whose own checksum has been checked.
    pub(super) fn unwrap_messages<'b>(&self, decompressed: &'b [u8]) -> Result<LegacyMessages<'b>> {
        let base_offset = match self.magic {
            0 => 0,
            _ => self.offset.wrapping_sub(last_offset(decompressed)?),
        };
        let wrapper = Wrapper {
            base_offset,
            log_append_time: self.log_append_time(),
            magic: self.magic,
            checks_crcs: self.checks_crc,
        };
        let size = decompressed.len();
        Ok(LegacyMessages { rest: decompressed, size, wrapper: Some(wrapper) })
    }
}

/// Reads nullable bytes with their length. They must end before the last `after` bytes of `reader`,
/// which belong to later messages.
fn nullable<'a>(reader: &mut Reader<'a>, after: usize) -> Read<Option<&'a [u8]>> {
    let start = *reader;
    let length = i32::from_wire(reader.array()?);
    let remaining = reader.remaining().saturating_sub(after);
    let kind = match usize::try_from(length) {
        Ok(length) if length <= remaining => return reader.take(length).map(Some),
        Ok(length) => super::item::beyond(length, remaining),
        Err(_) if length == -1 => return Ok(None),
        Err(_) => ErrorKind::NegativeLength { length },
    };
    *reader = start;
    Err(kind)
}

/// Returns the offset in the last message of `set`, or 0 if `set` is empty. In magic 1, this offset is
/// relative.
fn last_offset(set: &[u8]) -> Result<i64> {
    let (mut rest, mut last) = (set, 0);
    while !rest.is_empty() {
        let length: i32 = field::get(rest, field::BATCH_LENGTH);
        let after = usize::try_from(length)
            .ok()
            .filter(|length| *length >= MIN_LENGTH)
            .and_then(|length| rest.get(field::LENGTH_FROM..)?.get(length..));
        let Some(after) = after else {
            let at = (set.len() - rest.len()) as u32;
            return Err(fault_at(BatchFault::Length, &field::BATCH_LENGTH).at(at));
        };
        last = field::get(rest, field::BASE_OFFSET);
        rest = after;
    }
    Ok(last)
}

/// An iterator over the messages of a wrapper, or over a single message. It ends after an error.
#[derive(Clone, Debug)]
pub struct LegacyMessages<'a> {
    rest: &'a [u8],
    size: usize,
    wrapper: Option<Wrapper>,
}

#[derive(Clone, Copy, Debug)]
struct Wrapper {
    /// The number to add to the offsets of the messages, to get their absolute offsets.
    base_offset: i64,
    log_append_time: Option<i64>,
    magic: i8,
    checks_crcs: bool,
}

impl<'a> LegacyMessages<'a> {
    /// Returns the bytes that have not been read.
    pub(super) const fn rest(&self) -> &'a [u8] {
        self.rest
    }

    /// Returns the iterator without the borrowed bytes. [`resume`](Self::resume) adds them again.
    pub(super) const fn park(self) -> LegacyMessages<'static> {
        LegacyMessages { rest: &[], size: self.size, wrapper: self.wrapper }
    }

    /// Adds the bytes that have not been read to an iterator from [`park`](Self::park), and turns its checksums on or off.
    pub(super) const fn resume(mut self, rest: &'a [u8], checks_crcs: bool) -> Self {
        if let Some(wrapper) = &mut self.wrapper {
            wrapper.checks_crcs = checks_crcs;
        }
        Self { rest, ..self }
    }
}

impl<'a> Iterator for LegacyMessages<'a> {
    type Item = Result<LegacyMessage<'a>>;

    fn next(&mut self) -> Option<Result<LegacyMessage<'a>>> {
        if self.rest.is_empty() {
            return None;
        }
        let start = (self.size - self.rest.len()) as u32;
        let message = LegacyMessage::decode_prefix(self.rest).and_then(|(mut message, rest)| {
            if let Some(wrapper) = self.wrapper {
                if wrapper.checks_crcs {
                    message.verify_crc()?;
                }
                // Java also refuses wrappers in wrappers, and messages with another magic byte than
                // their wrapper.
                if message.compression() != Compression::None {
                    return Err(fault_at(BatchFault::Compressed, &field::MAGIC));
                }
                if message.magic != wrapper.magic {
                    return Err(fault_at(BatchFault::Magic, &field::MAGIC));
                }
                message.offset = message.offset.wrapping_add(wrapper.base_offset);
                if let Some(time) = wrapper.log_append_time {
                    message.timestamp = time;
                    message.attributes =
                        message.attributes.with_timestamp_type(TimestampType::LogAppendTime);
                }
            }
            self.rest = rest;
            Ok(message)
        });
        Some(message.map_err(|error| {
            self.rest = &[];
            error.at(start)
        }))
    }
}

impl core::iter::FusedIterator for LegacyMessages<'_> {}
