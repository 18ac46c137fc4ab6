//! Iterates over the records of a batch.
//!
//! Each record is checked once, when it is read. Lengths and counts are compared with the remaining
//! bytes before they are used, so the work is linear in the bytes.
//!
//! Fast code reads a record in one of three ways, of which each leaves the rest to the next:
//! - [`plain::split`] reads records without key and headers.
//! - [`split`] reads records with keys, headers and any timestamps.
//! - [`record`] reads everything, and finds out what is wrong with an invalid record.

use super::item::{Checked, Headers, NULL, Record, beyond, length_of, negative};
use super::{BatchHeader, plain};
use crate::error::{BatchFault, Error, ErrorKind, Result};
use crate::wire::varint;

/// An iterator over the records of a batch.
///
/// It ends after an error. Offsets and timestamps wrap on overflow, as in Java.
#[derive(Clone, Debug)]
pub struct RecordIter<'a> {
    rest: &'a [u8],
    /// The number of records left.
    left: u32,
    base_offset: i64,
    /// The base timestamp, to which the timestamp deltas of records are added. If the broker set the
    /// timestamps, the timestamp of all records.
    timestamp: i64,
    /// A mask for the timestamp deltas of records: -1 to add them, 0 to ignore them.
    own: i64,
    base_timestamp: i64,
    /// The byte offset of the end of `rest`, from which the byte offset of an error is computed.
    end: usize,
}

/// The minimum size of a record: the length, attributes, two deltas, two lengths and the number of
/// headers take one byte each.
pub(super) const MIN_RECORD_LEN: usize = 7;

impl<'a> RecordIter<'a> {
    pub(super) fn new(header: &BatchHeader, bytes: &'a [u8], at: usize) -> Result<Self> {
        let remaining = bytes.len() as u32;
        let kind = match u32::try_from(header.record_count) {
            Ok(count) if count as usize <= bytes.len() / MIN_RECORD_LEN => {
                return Ok(Self::with_count(header, count, bytes, at));
            }
            Ok(count) => ErrorKind::CountBeyondEnd { count, remaining },
            Err(_) => ErrorKind::NegativeLength { length: header.record_count },
        };
        Err(Error::new(kind, super::field::RECORD_COUNT.start as u32))
    }

    /// Returns an iterator over `count` records, no matter how many the header announces.
    #[inline]
    pub(super) fn with_count(header: &BatchHeader, count: u32, bytes: &'a [u8], at: usize) -> Self {
        let log_append_time = header.log_append_time();
        Self {
            rest: bytes,
            left: count,
            base_offset: header.base_offset,
            timestamp: log_append_time.unwrap_or(header.base_timestamp),
            own: own(log_append_time.is_none()),
            base_timestamp: header.base_timestamp,
            end: at + bytes.len(),
        }
    }

    /// Makes the iterator return the timestamps that the records contain, even if the broker has set
    /// another timestamp for the whole batch. Use this to encode the same bytes again.
    #[must_use]
    pub const fn with_own_timestamps(self) -> Self {
        Self { timestamp: self.base_timestamp, own: -1, ..self }
    }

    /// Returns the bytes that have not been read.
    pub(super) const fn rest(&self) -> &'a [u8] {
        self.rest
    }

    /// Returns the iterator without the borrowed bytes. [`resume`](Self::resume) adds them again.
    pub(super) const fn park(self) -> RecordIter<'static> {
        let Self { left, base_offset, timestamp, own, base_timestamp, end, .. } = self;
        RecordIter { rest: &[], left, base_offset, timestamp, own, base_timestamp, end }
    }

    /// Adds the bytes that have not been read to an iterator from [`park`](Self::park).
    pub(super) const fn resume(self, rest: &'a [u8]) -> Self {
        Self { rest, ..self }
    }

    #[inline(always)]
    fn absolute(&self, record: Record<'a>) -> Record<'a> {
        Record {
            timestamp: self.timestamp.wrapping_add(record.timestamp & self.own),
            offset: self.base_offset.wrapping_add(record.offset),
            ..record
        }
    }
}

// Not inlined. If the compiler saw the two values, it would branch for each record instead of using the
// mask.
#[inline(never)]
const fn own(all: bool) -> i64 {
    if all { -1 } else { 0 }
}

impl<'a> Iterator for RecordIter<'a> {
    type Item = Result<Record<'a>>;

    // Inlined, so that the iterator and the record stay in registers, and fields that the caller does
    // not use are not computed.
    #[inline(always)]
    fn next(&mut self) -> Option<Result<Record<'a>>> {
        // With only the second fast path, records without key and headers would take a sixth more time. Behind a call, it would
        // return records through memory. Each loop over records pays for both in code, except on microcontrollers.
        let (left, none_left) = self.left.overflowing_sub(1);
        if none_left {
            if self.rest.is_empty() {
                return None;
            }
        } else if let Some((record, rest)) = shortcut!(plain::split(self.rest)) {
            (self.rest, self.left) = (rest, left);
            return Some(Ok(self.absolute(record)));
        } else if let Some((record, rest)) = shortcut!(split(self.rest)) {
            (self.rest, self.left) = (rest, left);
            return Some(Ok(self.absolute(record)));
        }
        let Step { record, rest, left } = Step::take(self.rest, left, self.end);
        (self.rest, self.left) = (rest, left);
        match record {
            Ok(record) => Some(Ok(self.absolute(record))),
            Err(error) => Some(Err(error)),
        }
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (0, Some(self.left as usize + 1))
    }
}

impl core::iter::FusedIterator for RecordIter<'_> {}

/// A record whose offset and timestamp are relative to its batch, and the next state of the iterator.
/// Returned by value, since a reference to the iterator would force it into memory.
struct Step<'a> {
    record: Result<Record<'a>>,
    rest: &'a [u8],
    left: u32,
}

impl<'a> Step<'a> {
    /// Reads the first record. `left` is the number of records after it, or `u32::MAX` if the batch
    /// should have ended.
    // Cold, so that the compiler optimizes the caller's loop for the fast paths.
    #[cold]
    #[inline(never)]
    fn take(bytes: &'a [u8], left: u32, end: usize) -> Self {
        if left == u32::MAX {
            return Self::fail((ErrorKind::Batch(BatchFault::RecordCount), bytes.len()), end);
        }
        match record(bytes) {
            Ok((record, rest)) => Self { record: Ok(record), rest, left },
            Err(fault) => Self::fail(fault, end),
        }
    }

    #[cold]
    fn fail((kind, left): (ErrorKind, usize), end: usize) -> Self {
        let error = Error::new(kind, end.saturating_sub(left) as u32);
        Self { record: Err(error), rest: &[], left: 0 }
    }
}

/// Fast path for records of up to 8 KB with keys, headers and any timestamps. Returns `None` for other records, for
/// those with numbers of unusual sizes, and for invalid ones.
#[inline(always)]
fn split(bytes: &[u8]) -> Option<(Record<'_>, &[u8])> {
    let (length, after) = varint::split_short(bytes)?;
    let (body, rest) = after.split_at_checked(length_of(length as u32)?)?;
    let (attributes, body) = body.split_first()?;
    // If the record is short, the word also contains bytes after it.
    let mut numbers = varint::Word::new(after.get(size_of::<i8>()..)?)?;
    let timestamp = numbers.next()?;
    let offset = numbers.next()?;
    let body = body.get(numbers.read..)?;
    let record = Record {
        attributes: *attributes as i8,
        timestamp: varint::unzigzag_64(timestamp),
        // Like a length, it is not negative.
        offset: length_of(offset as u32)? as i64,
        headers: Headers::DECODED_NONE,
        ..Record::default()
    };
    // Most records have no headers, and many no key. Both cases are faster on their own.
    if let [1, body @ ..] = body
        && let Some(value) = value_alone(body)
    {
        return Some((Record { value: Some(value), ..record }, rest));
    }
    let (key, body) = split_nullable(body)?;
    if let Some(value) = value_alone(body) {
        return Some((Record { key, value: Some(value), ..record }, rest));
    }
    let (value, body) = split_nullable(body)?;
    Some((Record { key, value, headers: Headers::read(body).ok()?, ..record }, rest))
}

/// Returns the value if `body` contains only its length, the value and the number of headers, which is 0. `body` has
/// less than 8 KB.
#[inline(always)]
fn value_alone(body: &[u8]) -> Option<&[u8]> {
    // The size of `body` tells what the length must be. Comparing it is faster than decoding it.
    if body.len() < 0x42 {
        let [length, value @ .., 0] = body else { return None };
        (usize::from(*length) == value.len() << 1).then_some(value)
    } else {
        let [low, high, value @ .., 0] = body else { return None };
        let length = varint::two_bytes((value.len() as u64) << 1);
        (u16::from_le_bytes([*low, *high]) == length).then_some(value)
    }
}

/// Splits off nullable bytes with their length. Returns them, and the rest of `bytes`.
#[inline(always)]
fn split_nullable(bytes: &[u8]) -> Option<(Option<&[u8]>, &[u8])> {
    let (raw, after) = varint::split_short(bytes)?;
    let raw = raw as u32;
    if raw == NULL {
        return Some((None, after));
    }
    let (value, rest) = after.split_at_checked(length_of(raw)?)?;
    Some((Some(value), rest))
}

/// Splits off any record, and returns it with the bytes after it.
#[inline(always)]
fn record(bytes: &[u8]) -> Checked<(Record<'_>, &[u8])> {
    if bytes.is_empty() {
        return Err((ErrorKind::Batch(BatchFault::RecordCount), 0));
    }
    let Some((raw, after)) = varint::split_u32(bytes) else {
        return Err((varint::fault(bytes, varint::MAX_32), bytes.len()));
    };
    let Some(length) = length_of(raw) else {
        return Err((negative(raw), bytes.len()));
    };
    let Some((body, rest)) = after.split_at_checked(length) else {
        return Err((beyond(length, after.len()), bytes.len()));
    };
    match read(body) {
        Ok(record) => Ok((record, rest)),
        Err((kind, left)) => Err((kind, left + rest.len())),
    }
}

#[inline(always)]
fn read(body: &[u8]) -> Checked<Record<'_>> {
    let (record, rest) = front(body)?;
    let (value, rest) = nullable(rest)?;
    Ok(Record { value, headers: Headers::read(rest)?, ..record })
}

/// Reads a record up to its key, and returns it with the bytes that follow. `body` begins after the length.
#[inline(always)]
pub(super) fn front(body: &[u8]) -> Checked<(Record<'_>, &[u8])> {
    let [attributes, rest @ ..] = body else {
        return Err((ErrorKind::Truncated { need: 1, remaining: 0 }, 0));
    };
    let Some((timestamp, rest)) = varint::split_u64(rest) else {
        return Err((varint::fault(rest, varint::MAX_64), rest.len()));
    };
    let Some((offset, rest)) = varint::split_u32(rest) else {
        return Err((varint::fault(rest, varint::MAX_32), rest.len()));
    };
    let (key, rest) = nullable(rest)?;
    let record = Record {
        attributes: *attributes as i8,
        timestamp: varint::unzigzag_64(timestamp),
        offset: i64::from(varint::unzigzag_32(offset)),
        key,
        ..Record::default()
    };
    Ok((record, rest))
}

/// Splits off nullable bytes with their length. Returns them, and the rest of `bytes`.
#[inline(always)]
fn nullable(bytes: &[u8]) -> Checked<(Option<&[u8]>, &[u8])> {
    let Some((raw, after)) = varint::split_u32(bytes) else {
        return Err((varint::fault(bytes, varint::MAX_32), bytes.len()));
    };
    let Some(length) = length_of(raw) else {
        return if raw == NULL { Ok((None, after)) } else { Err((negative(raw), bytes.len())) };
    };
    match after.split_at_checked(length) {
        Some((value, rest)) => Ok((Some(value), rest)),
        None => Err((beyond(length, after.len()), bytes.len())),
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use proptest::collection::vec;
    use proptest::option;
    use proptest::prelude::*;
    use proptest::sample::Index;
    use std::vec::Vec;

    /// Returns a record without headers, as Java writes it.
    pub(crate) fn encoded(
        attributes: u8,
        timestamp: i64,
        offset: i64,
        key: Option<&[u8]>,
        value: Option<&[u8]>,
    ) -> Vec<u8> {
        with_padding(attributes, [timestamp, offset], [key, value], &[], 0, [0; 5])
    }

    /// Returns a record whose length is off by `wrong`, and whose varints have extra bytes.
    fn with_padding(
        attributes: u8,
        deltas: [i64; 2],
        parts: [Option<&[u8]>; 2],
        headers: &[[Option<Vec<u8>>; 2]],
        wrong: i64,
        padding: [usize; 5],
    ) -> Vec<u8> {
        let [for_length, for_deltas @ .., for_key, for_value] = padding;
        let mut body = Vec::from([attributes]);
        for (delta, padding) in deltas.into_iter().zip(for_deltas) {
            put(&mut body, delta, padding);
        }
        for (bytes, padding) in parts.into_iter().zip([for_key, for_value]) {
            put_bytes(&mut body, bytes, padding);
        }
        put(&mut body, headers.len() as i64, 0);
        for bytes in headers.iter().flatten() {
            put_bytes(&mut body, bytes.as_deref(), for_value);
        }
        let mut record = Vec::new();
        put(&mut record, body.len() as i64 + wrong, for_length);
        record.extend(body);
        record
    }

    #[test]
    fn usual_records_take_the_fast_path() {
        let headers = [[Some(Vec::from(*b"key")), None]];
        for timestamp in [0, 63, -64, 8_191, -8_192, 60_000, 9_000_000_000] {
            for size in (0..70).chain([100, 1_000, 8_100]) {
                let value = std::vec![7; size];
                for key in [None, Some(&b"key"[..])] {
                    for headers in [&headers[..0], &headers] {
                        let parts = [key, Some(&value[..])];
                        let mut bytes =
                            with_padding(0, [timestamp, 9_999], parts, headers, 0, [0; 5]);
                        // The next record.
                        bytes.extend([9; 7]);
                        let (record, rest) = split(&bytes).unwrap();
                        assert_eq!((record.timestamp, record.offset), (timestamp, 9_999));
                        assert_eq!([record.key, record.value], parts);
                        assert_eq!((record.headers.len(), rest), (headers.len(), &[9; 7][..]));
                    }
                }
            }
        }
    }

    fn put_bytes(out: &mut Vec<u8>, bytes: Option<&[u8]>, padding: usize) {
        put(out, bytes.map_or(-1, |bytes| bytes.len() as i64), padding);
        out.extend(bytes.unwrap_or_default());
    }

    fn put(out: &mut Vec<u8>, number: i64, padding: usize) {
        let mut buffer = [0; 12];
        let left = varint::put(&mut buffer, varint::zigzag_64(number)).unwrap().len();
        out.extend(&buffer[..12 - left]);
        for _ in 0..padding {
            *out.last_mut().unwrap() |= 0x80;
            out.push(0);
        }
    }

    fn delta() -> impl Strategy<Value = i64> {
        prop_oneof![3 => 0i64..70, 2 => -70i64..0, 3 => 60i64..8_200, 1 => 0i64..1 << 40, 1 => any::<i64>()]
    }

    fn bytes() -> impl Strategy<Value = Option<Vec<u8>>> {
        option::weighted(0.9, prop_oneof![vec(0u8..3, 0..4), vec(any::<u8>(), 50..140)])
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(4_000))]

        #[test]
        fn quick_ways_read_what_the_slow_one_reads(
            attributes in prop_oneof![4 => Just(0u8), 1 => any::<u8>()],
            deltas in [delta(), delta()],
            (key, value) in (prop_oneof![Just(None), bytes()], bytes()),
            headers in prop_oneof![2 => Just(std::vec![]), 1 => vec([bytes(), bytes()], 0..4)],
            wrong in prop_oneof![6 => Just(0i64), 1 => -3i64..4],
            padding in prop_oneof![2 => Just([0; 5]), 1 => [0usize..2, 0..2, 0..2, 0..2, 0..2]],
            more in vec(any::<u8>(), 0..12),
            changes in vec((any::<Index>(), any::<u8>()), 0..2),
            cut in option::weighted(0.1, any::<Index>()),
        ) {
            let parts = [key.as_deref(), value.as_deref()];
            let mut bytes = with_padding(attributes, deltas, parts, &headers, wrong, padding);
            bytes.extend(more);
            for (at, byte) in changes {
                // Most checks are on the first bytes.
                let front = bytes.len().min(12);
                *at.get_mut(&mut bytes[..front]) = byte;
            }
            bytes.truncate(cut.map_or(usize::MAX, |cut| cut.index(bytes.len())));
            let slow = super::record(&bytes).ok();
            for quick in [plain::split(&bytes), split(&bytes)] {
                prop_assert!(quick.is_none() || quick == slow, "{quick:?} {slow:?}");
            }
        }
    }
}
