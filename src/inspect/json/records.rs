//! The records of a field as JSON.

use super::{Printer, string};
use crate::error::Result;
use crate::inspect::batch::{self, Form};
use crate::inspect::{Log, Unpack, payload};
use crate::record::{
    Batch, BatchOptions, Compression, LegacyMessage, Record, RecordBatch, RecordIter,
};
use core::fmt;

impl Printer<'_> {
    /// Prints an array with the records of all batches. Bytes that are no valid batch, and batches without records, are
    /// printed in base64.
    pub(super) fn records(&mut self, log: &Log<'_>, unpack: Unpack) -> fmt::Result {
        self.open(true)?;
        self.elements(log, unpack)?;
        self.close()
    }

    /// Prints the elements of an array of [`records`](Self::records).
    pub(super) fn elements(&mut self, log: &Log<'_>, unpack: Unpack) -> fmt::Result {
        for entry in batch::entries(log.bytes()) {
            let Form::Whole(batch) = entry.form else {
                self.raw(log, entry.bytes)?;
                continue;
            };
            match batch {
                Batch::Records(plain) if plain.compression() == Compression::None => {
                    self.batch(log, &plain, Ok(plain.body()))?;
                }
                Batch::Records(packed) => {
                    unpack(&batch, &mut |inside| self.batch(log, &packed, inside))?;
                }
                Batch::Legacy(plain) if plain.compression() == Compression::None => {
                    self.message(log, &plain, None)?;
                }
                Batch::Legacy(packed) => {
                    unpack(&batch, &mut |inside| self.message(log, &packed, Some(inside)))?;
                }
                Batch::Incomplete(_) => self.raw(log, entry.bytes)?,
            }
        }
        Ok(())
    }

    /// Prints the records of a batch. `inside` are its records without compression.
    fn batch(
        &mut self,
        log: &Log<'_>,
        batch: &RecordBatch<'_>,
        inside: Result<&[u8]>,
    ) -> fmt::Result {
        let Some(records) = inside.ok().and_then(|inside| valid(batch, inside)) else {
            return self.raw(log, batch.bytes());
        };
        let last_offset = records.clone().flatten().last().map_or(0, |record| record.offset);
        for (record, index) in records.flatten().zip(0..) {
            self.begin(log, Some(batch), &record)?;
            if index == 0 {
                self.properties(batch, [record.offset, last_offset])?;
            }
            self.close()?;
        }
        Ok(())
    }

    /// Prints a message of magic 0 or 1, or those in a compressed one.
    fn message(
        &mut self,
        log: &Log<'_>,
        message: &LegacyMessage<'_>,
        inside: Option<Result<&[u8]>>,
    ) -> fmt::Result {
        let [checked, unchecked] =
            [*message, message.without_crc_checks()].map(|message| match inside {
                None => message.messages(),
                Some(inside) => inside.and_then(|inside| message.messages_in(inside)),
            });
        let is_valid = checked.is_ok_and(|mut messages| messages.all(|message| message.is_ok()));
        let Some(messages) = unchecked.ok().filter(|_| is_valid) else {
            return self.raw(log, message.bytes());
        };
        for (inner, index) in messages.flatten().zip(0..) {
            self.begin(log, None, &inner.record())?;
            if index == 0 {
                self.member(&"batch")?;
                self.open(false)?;
                self.value("magic", &message.magic)?;
                self.compression(message.compression())?;
                if let Some(time) = message.log_append_time() {
                    self.value("logAppendTime", &time)?;
                }
                self.close()?;
            }
            self.close()?;
        }
        Ok(())
    }

    /// Prints the start of an object for a record.
    fn begin(
        &mut self,
        log: &Log<'_>,
        batch: Option<&RecordBatch<'_>>,
        record: &Record<'_>,
    ) -> fmt::Result {
        self.item()?;
        self.open(false)?;
        self.value("offset", &record.offset)?;
        self.value("timestamp", &record.timestamp)?;
        let [in_key, in_value] = log.messages_in(batch, record.key, record.value);
        for (name, bytes, inner) in [("key", record.key, in_key), ("value", record.value, in_value)]
        {
            match inner {
                Some(inner) => {
                    self.member(&name)?;
                    self.inner(&inner)?;
                }
                None => self.payload(name, bytes)?,
            }
        }
        self.member(&"headers")?;
        self.open(true)?;
        for header in record.headers.iter() {
            self.item()?;
            self.open(false)?;
            self.payload("key", Some(header.key))?;
            self.payload("value", header.value)?;
            self.close()?;
        }
        self.close()
    }

    /// Prints the properties of a batch that do not follow from its records, whose first and last offset are given.
    fn properties(
        &mut self,
        batch: &RecordBatch<'_>,
        [first_offset, last_offset]: [i64; 2],
    ) -> fmt::Result {
        let of = BatchOptions::from_header(&batch.header());
        let default = BatchOptions { base_offset: first_offset, ..BatchOptions::default() };
        self.member(&"batch")?;
        self.open(false)?;
        for (name, value, default) in [
            ("baseOffset", of.base_offset, default.base_offset),
            // Compaction removes records, but a batch keeps its offsets.
            ("lastOffset", batch.last_offset().max(last_offset), last_offset),
            (
                "partitionLeaderEpoch",
                of.partition_leader_epoch.into(),
                default.partition_leader_epoch.into(),
            ),
            ("producerId", of.producer_id, default.producer_id),
            ("producerEpoch", of.producer_epoch.into(), default.producer_epoch.into()),
            ("baseSequence", of.base_sequence.into(), default.base_sequence.into()),
        ] {
            if value != default {
                self.value(name, &value)?;
            }
        }
        self.compression(batch.compression())?;
        for (name, is_set) in [("isTransactional", of.transactional), ("isControl", of.control)] {
            if is_set {
                self.value(name, &true)?;
            }
        }
        for (name, time) in
            [("logAppendTime", of.log_append_time), ("deleteHorizon", of.delete_horizon)]
        {
            if let Some(time) = time {
                self.value(name, &time)?;
            }
        }
        self.close()
    }

    fn compression(&mut self, compression: Compression) -> fmt::Result {
        match compression {
            Compression::None => Ok(()),
            codec => self.value("compression", &format_args!("\"{codec}\"")),
        }
    }

    /// Prints a key or value: as a string if it is text, and otherwise as an object.
    fn payload(&mut self, name: &str, bytes: Option<&[u8]>) -> fmt::Result {
        self.member(&name)?;
        match bytes {
            None => self.f.write_str("null")?,
            Some(bytes) if payload::text(bytes).is_some() => string(bytes, self.f)?,
            Some(bytes) => return self.raw_value(&|printer| printer.base64(bytes)),
        }
        self.follows = true;
        Ok(())
    }

    /// Prints an element with bytes in base64.
    fn raw(&mut self, log: &Log<'_>, bytes: &[u8]) -> fmt::Result {
        self.item()?;
        self.raw_value(&|printer| printer.batches(log, bytes))
    }

    /// Prints an object whose member `base64` has the value that `print` prints.
    fn raw_value(&mut self, print: &dyn Fn(&mut Self) -> fmt::Result) -> fmt::Result {
        let space = if self.pretty { " " } else { "" };
        write!(self.f, "{{\"base64\":{space}")?;
        print(self)?;
        self.follows = true;
        self.f.write_char('}')
    }
}

/// Returns the records of a batch if there are some, and all of them are valid.
fn valid<'a>(batch: &RecordBatch<'_>, inside: &'a [u8]) -> Option<RecordIter<'a>> {
    let records = batch.records_in(inside).ok()?;
    let is_valid = batch.record_count() > 0 && records.clone().all(|record| record.is_ok());
    is_valid.then_some(records)
}
