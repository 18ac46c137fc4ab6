//! A valid log with many transactions, whose committed records are known without reading it.

use crate::fetch::encode;
use kafka_codec::api::fetch::AbortedTransaction;
use kafka_codec::record::{
    BatchOptions, ControlType, PartitionReader, Record, TransactionSlot, encode_batch,
};
use kafka_codec::{BatchFault, Error, ErrorKind, Result};
use std::ops::Range;

/// The error with which a program gives up a response.
pub const HANDLER_FAILED: Error = Error::new(ErrorKind::Truncated { need: 0, remaining: 0 }, 0);

const PRODUCERS: u8 = 32;
/// A reader may fetch the rest of the log again for each batch, so long logs would be slow.
const MAX_BATCHES: usize = 100;
/// The number of aborted transactions for which a reader has room without a table.
const OWN_SLOTS: usize = 8;

/// A partition, and the broker that serves it.
#[derive(Default)]
pub struct History {
    /// The offsets of the records that a consumer has to get, in order.
    pub committed: Vec<i64>,
    /// The offset after each batch, and its bytes.
    batches: Vec<(i64, Vec<u8>)>,
    /// The producer of each aborted transaction, and its offsets up to the marker. Kafka lists them in this order.
    aborted: Vec<(u8, Range<i64>)>,
    /// The offsets of the records in each producer's open transaction.
    open: [Vec<i64>; PRODUCERS as usize],
    /// The most batches in a response.
    per_response: usize,
}

impl History {
    /// Takes the size of responses from the first byte of `recipe`. Each further byte selects a producer and what it writes.
    /// Transactions that are still open at the end are aborted.
    pub fn new(recipe: &[u8]) -> Self {
        let per_response = recipe.first().map_or(0, |byte| usize::from(*byte)) + 1;
        let mut history = Self { per_response, ..Self::default() };
        for byte in recipe.iter().skip(1).take(MAX_BATCHES) {
            let producer = byte % PRODUCERS;
            match byte / PRODUCERS {
                0 => history.write(producer, false, 2),
                kind @ 1..=4 => history.write(producer, true, kind.div_ceil(2).into()),
                5 => history.end_transaction(producer, ControlType::Commit),
                _ => history.end_transaction(producer, ControlType::Abort),
            }
        }
        for producer in 0..PRODUCERS {
            if !history.open[usize::from(producer)].is_empty() {
                history.end_transaction(producer, ControlType::Abort);
            }
        }
        history.committed.sort_unstable();
        history
    }

    /// Passes responses to `read` until the reader is at the end of the log, always with the same table of `slots` slots.
    ///
    /// A response has to be read to its end if its aborted transactions fit. Otherwise it has to move the reader, or fail once.
    pub fn consume(
        &self,
        slots: usize,
        mut read: impl FnMut(&mut PartitionReader, &mut [TransactionSlot], &[u8]) -> Result<()>,
    ) {
        let (mut reader, mut table) =
            (PartitionReader::new(0), vec![TransactionSlot::EMPTY; slots]);
        let mut failed_at = None;
        while reader.next_offset() < self.end() {
            let start = reader.next_offset();
            let (body, end, aborted) = self.fetch(start);
            let fits = aborted <= slots.max(OWN_SLOTS);
            match read(&mut reader, &mut table, &body) {
                Ok(()) if fits => assert_eq!(reader.next_offset(), end, "has stopped early"),
                Ok(()) => assert!(reader.next_offset() > start, "looks like the end of the log"),
                Err(HANDLER_FAILED) => {}
                Err(error) => {
                    assert_eq!(error.kind, ErrorKind::Batch(BatchFault::Transactions));
                    assert!(!fits, "{aborted} transactions fit into {slots} slots");
                    assert_ne!(failed_at.replace(start), Some(start), "has failed twice");
                }
            }
            assert!((start..=end).contains(&reader.next_offset()));
        }
    }

    /// Returns the body of a response, the offset after its records, and the number of its aborted transactions.
    fn fetch(&self, offset: i64) -> (Vec<u8>, i64, usize) {
        let batches = self.batches.iter().filter(|(end, _)| *end > offset).take(self.per_response);
        let end = batches.clone().last().map_or(offset, |(end, _)| *end);
        let records = Vec::from_iter(batches.flat_map(|(_, bytes)| bytes).copied());
        let aborted =
            self.aborted.iter().filter(|(_, range)| range.start < end && range.end >= offset);
        let aborted = Vec::from_iter(aborted.map(|(producer, range)| AbortedTransaction {
            producer_id: (*producer).into(),
            first_offset: range.start,
            ..Default::default()
        }));
        (encode(&records, &aborted), end, aborted.len())
    }

    fn end(&self) -> i64 {
        self.batches.last().map_or(0, |(end, _)| *end)
    }

    fn write(&mut self, producer: u8, transactional: bool, count: usize) {
        let offsets = (self.end()..).take(count);
        match transactional {
            true => self.open[usize::from(producer)].extend(offsets),
            false => self.committed.extend(offsets),
        }
        let options = BatchOptions { transactional, ..self.options(producer) };
        self.push(options, &vec![Record { value: Some(b"20.5"), ..Record::default() }; count]);
    }

    /// Writes a marker, which a broker also does for a transaction without records.
    fn end_transaction(&mut self, producer: u8, control: ControlType) {
        let offsets = std::mem::take(&mut self.open[usize::from(producer)]);
        if control == ControlType::Commit {
            self.committed.extend(offsets);
        } else if let Some(first) = offsets.first() {
            self.aborted.push((producer, *first..self.end()));
        }
        let options = BatchOptions { transactional: true, control: true, ..self.options(producer) };
        let key = control.key();
        self.push(
            options,
            &[Record { key: Some(&key), value: Some(&[0; 6]), ..Record::default() }],
        );
    }

    fn options(&self, producer: u8) -> BatchOptions {
        BatchOptions { base_offset: self.end(), producer_id: producer.into(), ..Default::default() }
    }

    fn push(&mut self, options: BatchOptions, records: &[Record<'_>]) {
        let mut buffer = [0; 128];
        let len = encode_batch(options, records.iter().copied(), &mut buffer).expect("room");
        self.batches.push((self.end() + records.len() as i64, buffer[..len].to_vec()));
    }
}
