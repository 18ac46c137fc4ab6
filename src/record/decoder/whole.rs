//! Fast path for a streamed record of which one chunk has all bytes. It takes one step in place of four or more events.
//!
//! It only accepts or declines a record. The events read all other records, and find out what is wrong with an invalid one.

use super::{RecordDecoder, State};
use crate::record::RecordBegin;
use crate::record::item::{Headers, NULL, length_of};
use crate::wire::varint;

impl RecordDecoder {
    /// Returns `true` if the next byte is the first of a record.
    #[inline(always)]
    pub(in crate::record) fn is_before_record(&self) -> bool {
        self.state == State::Length && self.number.len() == 0 && self.failed.is_none()
    }

    /// Reads the next record in place of all its events. Reads nothing unless `input` begins with a whole and valid
    /// record.
    #[inline(always)]
    pub(in crate::record) fn next_whole<'a>(
        &mut self,
        input: &mut &'a [u8],
    ) -> Option<WholeRecord<'a>> {
        debug_assert!(self.is_before_record());
        self.sum(input);
        let (mut record, rest) = WholeRecord::split(input)?;
        let read = (input.len() - rest.len()) as u32;
        self.batch_left = self.batch_left.checked_sub(read)?;
        *input = rest;
        self.pass(read);
        self.end_record();
        let timestamp = self.batch.timestamp.wrapping_add(record.begin.timestamp);
        record.begin.timestamp = self.batch.log_append_time.unwrap_or(timestamp);
        record.begin.offset = self.batch.offset.wrapping_add(record.begin.offset);
        Some(record)
    }
}

/// A valid record.
pub(in crate::record) struct WholeRecord<'a> {
    /// The numbers before the key.
    pub(in crate::record) begin: RecordBegin,
    /// The bytes from the start of the key to the end of the headers, or of the value if there are no headers.
    pub(in crate::record) parts: &'a [u8],
    pub(in crate::record) layout: Layout,
}

/// The positions of a key and a value in a slice that begins with the key. Any bytes after the value are encoded headers.
#[derive(Clone, Copy, Debug)]
pub(in crate::record) struct Layout {
    /// The end of the key, or `None` for null.
    pub(in crate::record) key_end: Option<usize>,
    pub(in crate::record) value_start: usize,
    /// The end of the value, or `None` for null.
    pub(in crate::record) value_end: Option<usize>,
}

impl Layout {
    /// A null key and a null value.
    pub(in crate::record) const EMPTY: Self =
        Self { key_end: None, value_start: 0, value_end: None };
}

impl<'a> WholeRecord<'a> {
    /// Splits off the first record, whose timestamp and offset are relative to its batch. Returns `None` if it is incomplete or
    /// invalid, or has a varint of more than four bytes.
    #[inline(always)]
    fn split(mut bytes: &'a [u8]) -> Option<(Self, &'a [u8])> {
        let length = length_of(take_varint(&mut bytes)?)?;
        let (mut body, rest) = bytes.split_at_checked(length)?;
        let attributes = *body.split_off_first()? as i8;
        let timestamp = varint::unzigzag_32(take_varint(&mut body)?).into();
        let offset = varint::unzigzag_32(take_varint(&mut body)?).into();
        let begin = RecordBegin { attributes, timestamp, offset, length: length as u32 };

        let key_end = nullable_length(take_varint(&mut body)?)?;
        let mut parts = body;
        body = body.get(key_end.unwrap_or(0)..)?;
        let value_len = nullable_length(take_varint(&mut body)?)?;
        let value_start = parts.len() - body.len();
        match body.get(value_len.unwrap_or(0)..)? {
            // There are no headers.
            [0] => parts = parts.split_last()?.1,
            headers => _ = Headers::read(headers).ok().filter(|headers| !headers.is_empty())?,
        }
        let value_end = value_len.map(|len| value_start + len);
        Some((Self { begin, parts, layout: Layout { key_end, value_start, value_end } }, rest))
    }
}

/// Decodes a length. Returns `Some(None)` for null, and `None` for another negative number.
#[inline(always)]
fn nullable_length(raw: u32) -> Option<Option<usize>> {
    if raw == NULL { Some(None) } else { length_of(raw).map(Some) }
}

/// Removes a varint of up to four bytes from the start of `bytes`, and returns its value.
// The readers in `varint` compute with 64 bits, and return through memory. With them, a record would take 4 % more instructions on
// a Cortex-M4.
#[inline(always)]
fn take_varint(bytes: &mut &[u8]) -> Option<u32> {
    let (value, len) = match *bytes {
        [byte @ 0..0x80, ..] => (u32::from(*byte), 1),
        _ => long_varint(bytes),
    };
    *bytes = bytes.get(len..)?;
    Some(value)
}

/// Returns the value and the size of a varint of two to four bytes. Otherwise returns a size that no slice has, since an `Option`
/// would not fit into the two registers for a result.
#[inline(never)]
fn long_varint(bytes: &[u8]) -> (u32, usize) {
    let low = |byte: &u8| u32::from(byte & 0x7f);
    match bytes {
        [a, b @ 0..0x80, ..] => (low(a) | low(b) << 7, 2),
        [a, b, c @ 0..0x80, ..] => (low(a) | low(b) << 7 | low(c) << 14, 3),
        [a, b, c, d @ 0..0x80, ..] => (low(a) | low(b) << 7 | low(c) << 14 | low(d) << 21, 4),
        _ => (0, usize::MAX),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::{BatchOptions, Record, RecordHeader, encode_batch};

    /// tests/codec/partition_reader/whole.rs compares the results with the events.
    #[test]
    fn usual_records_take_the_fast_path() {
        const DAY_MS: i64 = 86_400_000;
        let (bytes, buffer) = ([7; 9_000], &mut [0; 100_000]);
        let header = [RecordHeader { key: b"unit", value: None }];
        let parts = || [None, bytes.get(..0), bytes.get(..100), Some(&bytes[..])].into_iter();
        for (key, value) in parts().flat_map(|key| parts().map(move |value| (key, value))) {
            for headers in [Headers::NONE, Headers::Items(&header)] {
                let records = [0, 1, 1_000, 60_000, -DAY_MS].map(|delta| Record {
                    timestamp: DAY_MS + delta,
                    key,
                    value,
                    headers,
                    ..Record::default()
                });
                let len = encode_batch(BatchOptions::default(), records, buffer).unwrap();
                let (decoder, input) = (&mut RecordDecoder::new(), &mut buffer.get(..len).unwrap());
                decoder.next(input).unwrap();
                for record in records {
                    let whole = decoder.next_whole(input).unwrap();
                    assert_eq!(whole.begin.timestamp, record.timestamp);
                }
                assert_eq!((decoder.state, input.len()), (State::BatchEnd, 0));
            }
        }
    }
}
