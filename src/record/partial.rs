//! Reads a batch of which only a part is in memory, one record at a time.

use super::crc::{Checksum, Crc32c};
use super::field::{self, BATCH_HEADER_LEN};
use super::item::{NULL, beyond, length_of, negative};
use super::{BatchHeader, CrcVerdict, Record, RecordIter, iter};
use crate::error::{Error, ErrorKind, Result};
use crate::wire::varint;

/// The beginning of a record, from [`BatchHeader::begin_record`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct RecordStart<'a> {
    /// The record without headers. Its value contains only the bytes that are in memory.
    pub record: Record<'a>,
    /// The byte offset of the value.
    pub value_at: usize,
    /// The size of the complete value in bytes.
    pub value_len: usize,
    /// The size of the complete record in bytes, including its length field.
    pub len: usize,
}

impl BatchHeader {
    /// Splits off the first record, and returns it with the bytes after it.
    ///
    /// `bytes` are records of this batch that are not compressed, or a part of them that begins with a record. If the
    /// whole batch is in memory, [`RecordBatch::records`](super::RecordBatch::records) also checks their number and the
    /// checksum. For a batch in parts, [`BatchCrc`] verifies the checksum.
    ///
    /// ```
    /// use kafka_codec::record::{BATCH_HEADER_LEN, BatchHeader, BatchOptions, Record, encode_batch};
    ///
    /// # fn main() -> kafka_codec::Result<()> {
    /// let mut buffer = [0; 128];
    /// let record = Record { value: Some(b"20.5"), ..Record::default() };
    /// encode_batch(BatchOptions::default(), [record, record], &mut buffer)?;
    ///
    /// let (header, bytes) = buffer.split_first_chunk::<BATCH_HEADER_LEN>().unwrap();
    /// let (first, rest) = BatchHeader::read(header).split_record(bytes)?;
    /// assert_eq!((first.offset, first.value), (0, Some(&b"20.5"[..])));
    /// # let (second, _) = BatchHeader::read(header).split_record(rest)?;
    /// # assert_eq!(second.offset, 1);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// - [`ErrorKind::Truncated`] if `bytes` contains only a part of the record. `need` is the size of the record, or
    ///   less if the length field is incomplete.
    /// - The errors of [`RecordIter`] if the record is malformed.
    #[inline]
    pub fn split_record<'a>(&self, bytes: &'a [u8]) -> Result<(Record<'a>, &'a [u8])> {
        let (need, _) = size(bytes)?;
        let Some((record, rest)) = bytes.split_at_checked(need) else {
            return Err(truncated(need, bytes));
        };
        match RecordIter::with_count(self, 1, record, 0).next() {
            Some(record) => Ok((record?, rest)),
            None => Err(truncated(need, bytes)),
        }
    }

    /// Reads the first record up to its value. Use this for a record that is larger than memory.
    ///
    /// `bytes` are the same as in [`split_record`](Self::split_record), but may end in the value of the record.
    ///
    /// # Errors
    /// - [`ErrorKind::Truncated`] if `bytes` end before the value. `need` is more than the size of `bytes`.
    /// - The errors of [`RecordIter`] if this part of the record is malformed.
    #[inline]
    pub fn begin_record<'a>(&self, bytes: &'a [u8]) -> Result<RecordStart<'a>> {
        let (len, after) = size(bytes)?;
        let end = len.min(bytes.len());
        let body = after.get(..end - (bytes.len() - after.len())).unwrap_or_default();
        let fault = |(kind, left)| {
            let need = match kind {
                ErrorKind::Truncated { need, .. } => end - left + need as usize,
                ErrorKind::LengthBeyondEnd { length, remaining } => {
                    end + (length - remaining) as usize
                }
                _ => usize::MAX,
            };
            // If the record cannot contain that much, this is a fault of the record.
            match need <= len {
                true => truncated(need, bytes),
                false => Error::new(kind, (end - left) as u32),
            }
        };
        let (record, rest) = iter::front(body).map_err(fault)?;
        let Some((raw, value)) = varint::split_u32(rest) else {
            return Err(fault((varint::fault(rest, varint::MAX_32), rest.len())));
        };
        let value_at = end - value.len();
        let (length, room) = (length_of(raw), len - value_at);
        let value_len = length.unwrap_or(0);
        if value_len > room || length.is_none() && raw != NULL {
            let kind = length.map_or(negative(raw), |length| beyond(length, room));
            return Err(Error::new(kind, (end - rest.len()) as u32));
        }
        if value_len == room {
            // The number of headers is missing.
            let kind = ErrorKind::Truncated { need: 1, remaining: 0 };
            return Err(Error::new(kind, len as u32));
        }
        let own_timestamp = self.base_timestamp.wrapping_add(record.timestamp);
        let record = Record {
            timestamp: self.log_append_time().unwrap_or(own_timestamp),
            offset: self.base_offset.wrapping_add(record.offset),
            value: length.map(|length| value.get(..length).unwrap_or(value)),
            ..record
        };
        Ok(RecordStart { record, value_at, value_len, len })
    }
}

/// Returns the size of the first record, including its length field, and the bytes after that field.
#[inline]
fn size(bytes: &[u8]) -> Result<(usize, &[u8])> {
    let Some((raw, after)) = varint::split_u32(bytes) else {
        return Err(Error::new(varint::fault(bytes, varint::MAX_32), 0));
    };
    match length_of(raw) {
        Some(length) => Ok((bytes.len() - after.len() + length, after)),
        None => Err(Error::new(negative(raw), 0)),
    }
}

#[cold]
fn truncated(need: usize, bytes: &[u8]) -> Error {
    Error::new(ErrorKind::Truncated { need: need as u32, remaining: bytes.len() as u32 }, 0)
}

/// Computes the checksum of a batch that arrives in chunks.
#[derive(Clone, Debug)]
pub struct BatchCrc {
    crc: Crc32c,
    expected: u32,
}

impl BatchCrc {
    /// Begins with the header of the batch.
    pub fn new(header: &[u8; BATCH_HEADER_LEN]) -> Self {
        let mut crc = Crc32c::new();
        crc.update(header.get(field::CRC_FROM..).unwrap_or_default());
        Self { crc, expected: field::get(header, field::CRC) }
    }

    /// Adds the next bytes after the header.
    pub fn update(&mut self, bytes: &[u8]) {
        self.crc.update(bytes);
    }

    /// Returns the expected checksum, and that of the bytes so far.
    pub fn verdict(&self) -> CrcVerdict {
        CrcVerdict { expected: self.expected, computed: self.crc.value() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::{BatchOptions, Headers, RecordBatch, RecordHeader, encode_batch};
    use std::vec::Vec;

    const HEADERS: [RecordHeader<'_>; 1] = [RecordHeader { key: b"h", value: Some(b"v") }];

    /// Returns a batch of three records, which have the offsets from 7 on.
    fn batch() -> Vec<u8> {
        let long = [7; 300];
        let records = [
            Record { timestamp: 1_000, value: Some(b"20.5"), ..Record::default() },
            Record {
                timestamp: 400_000,
                key: Some(b"cellar"),
                value: Some(&long),
                headers: (&HEADERS).into(),
                ..Record::default()
            },
            Record { timestamp: -1, key: Some(b"attic"), ..Record::default() },
        ];
        let mut buffer = std::vec![0xa5; 500];
        let options = BatchOptions { base_offset: 7, ..Default::default() };
        let len = encode_batch(options, records, &mut buffer).unwrap();
        buffer.truncate(len);
        buffer
    }

    fn need(error: Error) -> usize {
        match error.kind {
            ErrorKind::Truncated { need, .. } => need as usize,
            kind => panic!("{kind:?}"),
        }
    }

    #[test]
    fn records_are_split_off_at_any_end_of_the_bytes() {
        let batch = batch();
        let whole = RecordBatch::decode(&batch).unwrap();
        let (header, mut rest) = (whole.header(), whole.body());
        for expected in whole.records().unwrap() {
            let (record, after) = header.split_record(rest).unwrap();
            assert_eq!(record, expected.unwrap());
            let size = rest.len() - after.len();
            for short in 0..size {
                let need = need(header.split_record(&rest[..short]).unwrap_err());
                assert!(short < need && need <= size, "{short} {need} {size}");
            }
            assert_eq!(header.split_record(&rest[..size]).unwrap(), (record, &[][..]));
            rest = after;
        }
        assert!(rest.is_empty());
    }

    #[test]
    fn a_record_begins_before_its_value_is_complete() {
        let batch = batch();
        let whole = RecordBatch::decode(&batch).unwrap();
        let (header, mut rest) = (whole.header(), whole.body());
        for expected in whole.records().unwrap() {
            let expected = expected.unwrap();
            let (_, after) = header.split_record(rest).unwrap();
            let size = rest.len() - after.len();
            let value = expected.value.unwrap_or_default();
            let start = header.begin_record(rest).unwrap();
            assert_eq!((start.len, start.value_len), (size, value.len()));
            assert_eq!(start.record, Record { headers: Headers::NONE, ..expected });
            for short in 0..size {
                let bytes = &rest[..short];
                if short < start.value_at {
                    let need = need(header.begin_record(bytes).unwrap_err());
                    assert!(short < need && need <= start.value_at + 1, "{short} {need}");
                    continue;
                }
                let part = (short - start.value_at).min(value.len());
                let record =
                    Record { value: expected.value.map(|all| &all[..part]), ..start.record };
                assert_eq!(header.begin_record(bytes).unwrap(), RecordStart { record, ..start });
            }
            rest = after;
        }
    }

    #[test]
    fn damaged_records_are_errors_in_both_ways() {
        let batch = batch();
        let whole = RecordBatch::decode(&batch).unwrap();
        let header = whole.header();
        for at in 0..whole.body().len() {
            for bit in 0..8 {
                let mut body = whole.body().to_vec();
                body[at] ^= 1 << bit;
                let (one, other) = (header.split_record(&body), header.begin_record(&body));
                if let (Ok((record, rest)), Ok(start)) = (one, other) {
                    assert_eq!(start.record, Record { headers: Headers::NONE, ..record });
                    assert_eq!(start.len, body.len() - rest.len());
                }
                // Only the headers are not checked by both.
                assert!(one.is_err() || other.is_ok(), "{at} {bit}");
            }
        }
    }

    #[test]
    fn a_record_without_room_for_its_fields_is_at_fault_itself() {
        let header = RecordBatch::decode(&batch()).unwrap().header();
        // The record ends before its attributes, or after one of the fields before its headers.
        for len in 0..=5 {
            let bytes = [2 * len, 0, 0, 0, 1, 1, 0];
            let remaining = 0;
            let error = Error::new(ErrorKind::Truncated { need: 1, remaining }, u32::from(len) + 1);
            assert_eq!(header.split_record(&bytes), Err(error));
            assert_eq!(header.begin_record(&bytes), Err(error));
        }
    }

    #[test]
    fn values_and_keys_must_end_in_their_record() {
        let header = RecordBatch::decode(&batch()).unwrap().header();
        let beyond = |length, remaining| ErrorKind::LengthBeyondEnd { length, remaining };
        // The records have 7 bytes, and are followed by others.
        for (key, value, kind, offset) in [
            (6, 1, beyond(3, 2), 4),
            (1, 4, beyond(2, 1), 5),
            (1, 3, ErrorKind::NegativeLength { length: -2 }, 5),
        ] {
            let bytes = [12, 0, 0, 0, key, value, 0, 9, 9, 9];
            assert_eq!(header.split_record(&bytes), Err(Error::new(kind, offset)));
            assert_eq!(header.begin_record(&bytes), Err(Error::new(kind, offset)));
        }
    }

    #[test]
    fn the_checksum_does_not_depend_on_the_pieces() {
        let mut batch = batch();
        for size in [1, 10, 1_000] {
            for is_damaged in [false, true] {
                let (header, body) = batch.split_first_chunk().unwrap();
                let mut crc = BatchCrc::new(header);
                body.chunks(size).for_each(|piece| crc.update(piece));
                assert_eq!(crc.verdict().check().is_err(), is_damaged);
                *batch.last_mut().unwrap() ^= 1;
            }
        }
    }
}
