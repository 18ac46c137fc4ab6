//! The contents of a field with records: batches of magic 2, and the older messages of magic 0 and 1.
//!
//! [`entries`] skips no bytes. It also returns bytes that are not a batch, with the error.

use crate::error::Error;
use crate::record::{
    self, BATCH_HEADER_LEN, Batches, Compression, ControlRecord, ControlType, Incomplete, Record,
};
use crate::schema::Kind;
use crate::wire::varint;

/// The fields in the header of a batch of magic 2.
pub(super) const HEADER: [(&str, Kind, &str); 13] = [
    ("BaseOffset", Kind::I64, "Offset of the first record."),
    ("BatchLength", Kind::I32, "Bytes of the batch after this field."),
    ("PartitionLeaderEpoch", Kind::I32, "Epoch of the leader that appended the batch."),
    ("Magic", Kind::I8, "Format of the batch."),
    (CRC, Kind::U32, "CRC-32C of everything after this field."),
    (ATTRIBUTES, Kind::I16, "Compression, kind of timestamps, transaction, control batch."),
    ("LastOffsetDelta", Kind::I32, "Offset of the last record, from the first."),
    ("BaseTimestamp", Kind::I64, "Time of the first record, in milliseconds since 1970 UTC."),
    ("MaxTimestamp", Kind::I64, "Latest time of a record."),
    ("ProducerId", Kind::I64, "Id of an idempotent or transactional producer; -1 of any other."),
    ("ProducerEpoch", Kind::I16, "Epoch of that producer."),
    ("BaseSequence", Kind::I32, "Sequence number of the first record; -1 for none."),
    ("RecordCount", Kind::I32, "Number of records."),
];
pub(super) const CRC: &str = "Crc";
pub(super) const ATTRIBUTES: &str = "Attributes";

/// The fields of a message of magic 0 or 1 before its key.
pub(super) const MESSAGE_HEADER: [(&str, Kind, &str); 6] = [
    ("Offset", Kind::I64, "Offset of the message."),
    ("MessageSize", Kind::I32, "Bytes of the message after this field."),
    (CRC, Kind::U32, "CRC-32 of everything after this field."),
    ("Magic", Kind::I8, "Format of the message."),
    (ATTRIBUTES, Kind::I8, "Compression, kind of timestamps."),
    (TIMESTAMP, Kind::I64, "Time of the message, in milliseconds since 1970 UTC."),
];
/// The name of the field that messages of magic 0 do not have.
pub(super) const TIMESTAMP: &str = "Timestamp";

/// The kind of an [`Entry`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Form<'a> {
    /// A complete batch, or a complete message of magic 0 or 1.
    Whole(record::Batch<'a>),
    /// The start of a batch or message whose end is missing.
    Cut(Incomplete),
    /// Bytes that are neither a batch nor a message, with the error.
    Fault(Error),
}

/// A batch, a message or other bytes in a field with records.
#[derive(Clone, Copy, Debug)]
pub(super) struct Entry<'a> {
    /// The byte offset in the field.
    pub(super) at: u32,
    pub(super) form: Form<'a>,
    pub(super) bytes: &'a [u8],
}

/// Returns the entries of a field with records. Together they contain all of its bytes.
pub(super) fn entries(bytes: &[u8]) -> impl Iterator<Item = Entry<'_>> {
    let mut batches = Batches::new(bytes);
    let mut rest = bytes;
    core::iter::from_fn(move || {
        let start = rest;
        let at = (bytes.len() - start.len()) as u32;
        let form = match batches.next()? {
            Ok(record::Batch::Incomplete(incomplete)) => Form::Cut(incomplete),
            Ok(batch) => Form::Whole(batch),
            Err(error) => Form::Fault(error),
        };
        // After a fault, `batches` has no bytes left, so the entry contains all that remain.
        rest = batches.rest();
        let (bytes, _) = start.split_at_checked(start.len() - rest.len()).unwrap_or((start, &[]));
        Some(Entry { at, form, bytes })
    })
}

impl<'a> Entry<'a> {
    /// Splits a batch into its header and its records. For other entries, the second part is empty.
    pub(super) fn split(&self) -> (&'a [u8], &'a [u8]) {
        match self.form {
            Form::Whole(record::Batch::Records(_)) => {
                self.bytes.split_at_checked(BATCH_HEADER_LEN).unwrap_or((self.bytes, &[]))
            }
            _ => (self.bytes, &[]),
        }
    }
}

/// Returns a word for each property in the attributes of a batch.
pub(super) fn words(attributes: record::Attributes) -> impl Iterator<Item = &'static str> {
    let compression = match attributes.compression() {
        Compression::None => None,
        Compression::Gzip => Some("gzip"),
        Compression::Snappy => Some("snappy"),
        Compression::Lz4 => Some("lz4"),
        Compression::Zstd => Some("zstd"),
        Compression::Unknown(_) => Some("unknown codec"),
    };
    let append = attributes.timestamp_type() == record::TimestampType::LogAppendTime;
    let flags = [
        append.then_some("log append time"),
        attributes.is_transactional().then_some("transactional"),
        attributes.is_control().then_some("control"),
        attributes.has_delete_horizon().then_some("delete horizon"),
    ];
    compression.into_iter().chain(flags.into_iter().flatten())
}

/// A key or a value.
type Nullable<'a> = Option<&'a [u8]>;

/// Reads the parts of a record.
#[derive(Clone, Copy)]
pub(super) struct Parts<'a> {
    pub(super) at: u32,
    pub(super) rest: &'a [u8],
}

impl<'a> Parts<'a> {
    /// Reads a signed varint in zigzag encoding.
    pub(super) fn varint(&mut self) -> Option<i64> {
        let (value, rest) = varint::split_u64(self.rest)?;
        self.at += (self.rest.len() - rest.len()) as u32;
        self.rest = rest;
        Some(varint::unzigzag_64(value))
    }

    /// Reads `len` bytes.
    pub(super) fn take(&mut self, len: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.rest.split_at_checked(len)?;
        self.rest = rest;
        self.at += len as u32;
        Some(taken)
    }

    /// Reads a record, and returns its parts after the length.
    pub(super) fn record(&mut self) -> Option<Self> {
        let len = usize::try_from(self.varint()?).ok()?;
        Some(Self { at: self.at, rest: self.take(len)? })
    }

    /// Reads a record up to the end of its value. The length of the record has already been read.
    pub(super) fn key_and_value(&mut self) -> Option<(Nullable<'a>, Nullable<'a>)> {
        self.take(1)?;
        self.varint()?;
        self.varint()?;
        Some((self.bytes()?, self.bytes()?))
    }

    /// Returns `true` if the remaining bytes are exactly one record without its length.
    pub(super) fn is_record(mut self) -> bool {
        let mut read = || {
            self.key_and_value()?;
            for _ in 0..u32::try_from(self.varint()?).ok()? {
                self.bytes()??;
                self.bytes()?;
            }
            Some(())
        };
        read().is_some() && self.rest.is_empty()
    }

    /// Returns the type of a control record, or `None` if the record is malformed. The length of the
    /// record has already been read.
    pub(super) fn control(mut self) -> Option<ControlType> {
        let (key, value) = self.key_and_value()?;
        let control = ControlRecord::decode(&Record { key, value, ..Record::default() });
        Some(control.ok()?.control_type)
    }

    /// Reads nullable bytes and the varint length before them. Returns `Some(None)` for null, and
    /// `None` if the bytes are incomplete.
    pub(super) fn bytes(&mut self) -> Option<Option<&'a [u8]>> {
        match self.varint()? {
            ..0 => Some(None),
            len => self.take(usize::try_from(len).ok()?).map(Some),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::{BatchFault, ErrorKind};
    use crate::inspect::smallest::EMPTY_BATCH;
    use std::vec::Vec;

    fn forms(bytes: &[u8]) -> Vec<(u32, &'static str, usize)> {
        let name = |form| match form {
            Form::Whole(record::Batch::Records(_)) => "batch",
            Form::Whole(_) => "message",
            Form::Cut(_) => "cut",
            Form::Fault(_) => "fault",
        };
        let all: Vec<_> = entries(bytes).map(|e| (e.at, name(e.form), e.bytes.len())).collect();
        assert_eq!(all.iter().map(|e| e.2).sum::<usize>(), bytes.len());
        all
    }

    #[test]
    fn headers_are_those_of_kafka() {
        let size = |header: &[(&str, Kind, &str)]| {
            header.iter().map(|(_, kind, _)| usize::from(kind.size())).sum::<usize>()
        };
        assert_eq!(size(&HEADER), BATCH_HEADER_LEN);
        // The lengths of the key and of the value take four bytes each.
        assert_eq!(size(&MESSAGE_HEADER) + 4 + 4, 34);
    }

    #[test]
    fn entries_take_all_bytes() {
        let two = [EMPTY_BATCH, EMPTY_BATCH].concat();
        assert_eq!(forms(&two), [(0, "batch", 61), (61, "batch", 61)]);
        for len in 0..61 {
            let cut = [(0, "cut", len)];
            assert_eq!(forms(&two[..len]), cut[usize::from(len == 0)..]);
        }
        assert_eq!(forms(&two[..100])[1], (61, "cut", 39));
        let mut bad = EMPTY_BATCH;
        bad[16] = 3;
        assert_eq!(forms(&bad), [(0, "fault", 61)]);
        let Some(Entry { form: Form::Fault(error), .. }) = entries(&bad).next() else { panic!() };
        assert_eq!(error.kind, ErrorKind::Batch(BatchFault::Magic));
        let mut negative = EMPTY_BATCH;
        negative[8] = 0x80;
        assert_eq!(forms(&negative), [(0, "fault", 61)]);
        let mut message = [0; 34];
        message[11] = 22;
        message[16] = 1;
        assert_eq!(forms(&message), [(0, "message", 34)]);
        message[16] = 0;
        message[11] = 14;
        assert_eq!(forms(&message), [(0, "message", 26), (26, "cut", 8)]);
    }

    #[test]
    fn varints_are_zigzag() {
        for (bytes, value) in [
            (&[0][..], Some(0)),
            (&[1], Some(-1)),
            (&[2], Some(1)),
            (&[0xac, 0x02], Some(150)),
            (&[0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01], Some(i64::MIN)),
            (&[0x80], None),
            (&[0xff; 11], None),
        ] {
            assert_eq!(Parts { at: 0, rest: bytes }.varint(), value, "{bytes:x?}");
        }
    }
}
