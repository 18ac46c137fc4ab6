//! Records and their headers, decoded from a batch or provided by the caller.
//!
//! A record from one batch can be appended to another. [`Headers`] are checked when they are decoded,
//! so iterating over them cannot fail.

use crate::error::{BatchFault, ErrorKind};
use crate::wire::{copy_exact, copy_short, varint};
use core::{fmt, slice};

/// A record: a key and a value, with headers, a timestamp and an offset.
///
/// The default has no key, no value, no headers and no [`timestamp`](Self::timestamp).
#[derive(Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[doc(alias("ProducerRecord", "ConsumerRecord"))]
pub struct Record<'a> {
    /// Attributes, of which Kafka has not defined any. They are written unchanged.
    pub attributes: i8,
    /// The time in milliseconds since 1970, or -1 for none, which is the default.
    ///
    /// Set it to the time of sending, not to the time of a measurement. Brokers delete records by
    /// this time. A record with time 0, or with the uptime of a device, would be acknowledged but deleted
    /// within minutes, so a connection's calls refuse it. Kafka 4 refuses a record that is more than an hour ahead.
    ///
    /// A device without a clock should keep -1, and write to a topic with
    /// `message.timestamp.type=LogAppendTime`. Then the broker sets the time, and returns it as
    /// `log_append_time_ms` in the Produce response. Other topics also keep records without a time,
    /// but their brokers forget an idempotent producer after minutes, and store a batch twice if the
    /// producer sends it again after that.
    pub timestamp: i64,
    /// The absolute offset. [`BatchBuilder::append`](super::BatchBuilder::append) ignores it and
    /// counts offsets itself.
    pub offset: i64,
    /// The key.
    ///
    /// This crate does not choose a partition for the key: your program does. To choose the same
    /// partitions as Java's producer, use [`hash_key`](super::hash_key).
    pub key: Option<&'a [u8]>,
    /// The value. In compacted topics, null is a tombstone.
    pub value: Option<&'a [u8]>,
    /// The headers, in order. A key may occur more than once.
    pub headers: Headers<'a>,
}

/// A header of a record (KIP-82).
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct RecordHeader<'a> {
    /// The key. Java writes UTF-8, but that is not checked.
    pub key: &'a [u8],
    /// The value.
    pub value: Option<&'a [u8]>,
}

/// The headers of a record.
#[derive(Clone, Copy)]
pub enum Headers<'a> {
    /// Headers to encode.
    Items(&'a [RecordHeader<'a>]),
    /// Headers of a decoded record.
    #[doc(hidden)]
    Encoded(EncodedHeaders<'a>),
}

/// Checked headers in encoded form, without their count.
#[doc(hidden)]
#[derive(Clone, Copy)]
pub struct EncodedHeaders<'a> {
    count: usize,
    bytes: &'a [u8],
}

/// The minimum size of a header: two lengths.
pub(super) const MIN_HEADER_LEN: usize = 2;

impl<'a> Headers<'a> {
    /// No headers.
    pub const NONE: Self = Self::Items(&[]);

    /// The headers of a decoded record without headers.
    pub(super) const DECODED_NONE: Self = Self::Encoded(EncodedHeaders { count: 0, bytes: &[] });

    /// Reads the count and the headers, which must take all of `bytes`.
    #[inline(always)]
    pub(super) fn read(bytes: &'a [u8]) -> Checked<Self> {
        match bytes {
            [0] => Ok(Self::DECODED_NONE),
            _ => Self::read_some(bytes),
        }
    }

    #[inline(never)]
    fn read_some(bytes: &'a [u8]) -> Checked<Self> {
        let fault = |kind, at: &[u8]| (kind, at.len());
        let Some((raw, encoded)) = varint::split_u32(bytes) else {
            return Err(fault(varint::fault(bytes, varint::MAX_32), bytes));
        };
        let count = raw >> 1;
        if raw & 1 != 0 {
            return Err(fault(ErrorKind::Batch(BatchFault::Headers), bytes));
        }
        if count as usize > encoded.len() / MIN_HEADER_LEN {
            let remaining = encoded.len() as u32;
            return Err(fault(ErrorKind::CountBeyondEnd { count, remaining }, bytes));
        }
        let mut rest = encoded;
        for _ in 0..count {
            for is_key in [true, false] {
                if let Some(after) = shortcut!(skip_short(rest)) {
                    rest = after;
                    continue;
                }
                let Some((raw, after)) = varint::split_u32(rest) else {
                    return Err(fault(varint::fault(rest, varint::MAX_32), rest));
                };
                rest = match length_of(raw) {
                    Some(length) => match after.get(length..) {
                        Some(after) => after,
                        None => return Err(fault(beyond(length, after.len()), rest)),
                    },
                    None if is_key => {
                        return Err(fault(ErrorKind::Batch(BatchFault::Headers), rest));
                    }
                    None if raw == NULL => after,
                    None => return Err(fault(negative(raw), rest)),
                };
            }
        }
        if !rest.is_empty() {
            return Err(fault(ErrorKind::Batch(BatchFault::Length), rest));
        }
        Ok(Self::Encoded(EncodedHeaders { count: count as usize, bytes: encoded }))
    }

    /// Returns the number of headers.
    pub const fn len(&self) -> usize {
        match self {
            Self::Items(headers) => headers.len(),
            Self::Encoded(encoded) => encoded.count,
        }
    }

    /// Returns `true` if there are no headers.
    pub const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns an iterator over the headers, in order.
    pub fn iter(&self) -> HeaderIter<'a> {
        match self {
            Self::Encoded(EncodedHeaders { count, bytes }) => {
                HeaderIter(IterSource::Encoded { bytes, left: *count })
            }
            Self::Items(headers) => HeaderIter(IterSource::Given(headers.iter())),
        }
    }

    /// Returns the last header with this key, like `lastHeader` in Java.
    pub fn last(&self, key: &[u8]) -> Option<RecordHeader<'a>> {
        self.iter().filter(|header| header.key == key).last()
    }

    /// Returns the size of the count and the headers, in bytes.
    #[inline(always)]
    pub(super) fn encoded_len(&self) -> usize {
        if self.is_empty() {
            return 1;
        }
        match self {
            Self::Encoded(encoded) => varint::length_len(encoded.count) + encoded.bytes.len(),
            Self::Items(headers) => given_len(headers),
        }
    }

    /// Returns the size of the headers if each of their lengths takes one byte. Otherwise, they are larger.
    #[inline(always)]
    pub(super) fn least_len(&self) -> usize {
        match self {
            Self::Encoded(encoded) => encoded.bytes.len(),
            Self::Items(headers) => {
                let value_len = |header: &RecordHeader<'_>| header.value.map_or(0, <[u8]>::len);
                headers.iter().map(|header| 2 + header.key.len() + value_len(header)).sum()
            }
        }
    }

    /// Writes the count and the headers to the start of `out`, and returns the bytes after them.
    #[inline(always)]
    pub(super) fn put<'b>(&self, out: &'b mut [u8]) -> Option<&'b mut [u8]> {
        let out = varint::put(out, (self.len() as u64) << 1)?;
        if shortcut!(Some(self.is_empty())) == Some(true) {
            return Some(out);
        }
        match self {
            Self::Encoded(encoded) => put_bytes(out, encoded.bytes),
            Self::Items(headers) => put_given(out, headers),
        }
    }
}

/// Fast path: skips up to 63 bytes, whose length takes one byte.
#[inline(always)]
fn skip_short(bytes: &[u8]) -> Option<&[u8]> {
    let (raw, after) = bytes.split_first()?;
    // Neither a longer varint nor negative.
    if raw & 0x81 == 0 { after.get(usize::from(raw >> 1)..) } else { None }
}

#[inline(never)]
fn given_len(headers: &[RecordHeader<'_>]) -> usize {
    let each = headers.iter().map(|header| bytes_len(Some(header.key)) + bytes_len(header.value));
    varint::length_len(headers.len()) + each.sum::<usize>()
}

#[inline(never)]
fn put_given<'b>(mut out: &'b mut [u8], headers: &[RecordHeader<'_>]) -> Option<&'b mut [u8]> {
    for header in headers {
        out = put_nullable(out, Some(header.key))?;
        out = put_nullable(out, header.value)?;
    }
    Some(out)
}

/// The result of reading a part of a record. An error consists of its kind, and the number of bytes
/// from the fault to the end of the input.
pub(super) type Checked<T> = Result<T, (ErrorKind, usize)>;

/// The length -1 in zigzag encoding.
pub(super) const NULL: u32 = 1;

/// Decodes a length from zigzag encoding. Returns `None` if it is negative.
#[inline(always)]
pub(super) const fn length_of(raw: u32) -> Option<usize> {
    if raw & 1 == 0 { Some((raw >> 1) as usize) } else { None }
}

#[cold]
pub(super) fn negative(raw: u32) -> ErrorKind {
    ErrorKind::NegativeLength { length: varint::unzigzag_32(raw) }
}

#[cold]
pub(super) fn beyond(length: usize, remaining: usize) -> ErrorKind {
    ErrorKind::LengthBeyondEnd { length: length as u32, remaining: remaining as u32 }
}

tuned! {
    /// Returns the encoded size of nullable bytes, including their length field.
    pub(super) fn bytes_len(bytes: Option<&[u8]>) -> usize {
        match bytes {
            Some(bytes) => varint::length_len(bytes.len()) + bytes.len(),
            None => 1,
        }
    }
}

tuned! {
    /// Writes nullable bytes with their length to the start of `out`, and returns the bytes after
    /// them.
    pub(super) fn put_nullable<'b>(out: &'b mut [u8], bytes: Option<&[u8]>) -> Option<&'b mut [u8]> {
        match bytes {
            Some(bytes) => put_bytes(varint::put(out, (bytes.len() as u64) << 1)?, bytes),
            None => varint::put(out, u64::from(NULL)),
        }
    }
}

#[inline(always)]
fn put_bytes<'b>(out: &'b mut [u8], bytes: &[u8]) -> Option<&'b mut [u8]> {
    let (head, rest) = out.split_at_mut_checked(bytes.len())?;
    if shortcut!(copy_short(head, bytes)).is_none() {
        copy_exact(head, bytes);
    }
    Some(rest)
}

impl Default for Record<'_> {
    fn default() -> Self {
        // Not 0, which is a time in 1970. Brokers delete records of that age.
        let timestamp = -1;
        Self { attributes: 0, timestamp, offset: 0, key: None, value: None, headers: Headers::NONE }
    }
}

impl Default for Headers<'_> {
    fn default() -> Self {
        Self::NONE
    }
}

impl<'a> From<&'a [RecordHeader<'a>]> for Headers<'a> {
    fn from(headers: &'a [RecordHeader<'a>]) -> Self {
        Self::Items(headers)
    }
}

impl<'a, const N: usize> From<&'a [RecordHeader<'a>; N]> for Headers<'a> {
    fn from(headers: &'a [RecordHeader<'a>; N]) -> Self {
        Self::Items(headers)
    }
}

impl<'a> IntoIterator for Headers<'a> {
    type Item = RecordHeader<'a>;
    type IntoIter = HeaderIter<'a>;

    fn into_iter(self) -> HeaderIter<'a> {
        self.iter()
    }
}

impl PartialEq for Headers<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl Eq for Headers<'_> {}

impl fmt::Debug for Headers<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

/// An iterator over the headers of a record.
#[derive(Clone)]
pub struct HeaderIter<'a>(IterSource<'a>);

#[derive(Clone)]
enum IterSource<'a> {
    Encoded { bytes: &'a [u8], left: usize },
    Given(slice::Iter<'a, RecordHeader<'a>>),
}

impl<'a> Iterator for HeaderIter<'a> {
    type Item = RecordHeader<'a>;

    fn next(&mut self) -> Option<RecordHeader<'a>> {
        match &mut self.0 {
            IterSource::Given(headers) => headers.next().copied(),
            IterSource::Encoded { bytes, left } => {
                *left = left.checked_sub(1)?;
                let (key, rest) = split_nullable(bytes)?;
                let (value, rest) = split_nullable(rest)?;
                *bytes = rest;
                Some(RecordHeader { key: key?, value })
            }
        }
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        let left = match &self.0 {
            IterSource::Given(headers) => headers.len(),
            IterSource::Encoded { left, .. } => *left,
        };
        (left, Some(left))
    }
}

impl ExactSizeIterator for HeaderIter<'_> {}

/// Splits off nullable bytes with their length. Returns them, and the rest of `bytes`. The length has
/// already been checked.
fn split_nullable(bytes: &[u8]) -> Option<(Option<&[u8]>, &[u8])> {
    let (raw, rest) = varint::split_u32(bytes)?;
    match length_of(raw) {
        Some(length) => {
            let (bytes, rest) = rest.split_at_checked(length)?;
            Some((Some(bytes), rest))
        }
        None => Some((None, rest)),
    }
}

/// Prints bytes as text if they are UTF-8, else in hexadecimal.
struct Shown<'a>(&'a [u8]);

impl fmt::Debug for Shown<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match core::str::from_utf8(self.0) {
            Ok(text) => write!(f, "{text:?}"),
            Err(_) => {
                f.write_str("0x")?;
                self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
            }
        }
    }
}

impl fmt::Debug for RecordHeader<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}: {:?}", Shown(self.key), self.value.map(Shown))
    }
}

impl fmt::Debug for Record<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Record")
            .field("attributes", &self.attributes)
            .field("timestamp", &self.timestamp)
            .field("offset", &self.offset)
            .field("key", &self.key.map(Shown))
            .field("value", &self.value.map(Shown))
            .field("headers", &self.headers)
            .finish()
    }
}
