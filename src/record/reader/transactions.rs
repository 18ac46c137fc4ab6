//! The aborted transactions of a partition, of which a fixed number is remembered.

use crate::record::BatchHeader;
use heapless::Vec;

/// The aborted transactions whose markers have not been reached yet.
///
/// The list in a response can have any length, and precedes the batches. Its earliest transactions decide most batches. For
/// any other batch, the reader fetches again, and *tracks* that batch's producer. The new list lacks the transactions that
/// end before the batch, so the producer's earliest entry decides it.
#[derive(Debug)]
pub(super) struct Transactions {
    /// The transactions that begin first.
    known: Vec<Transaction, { Self::MAX }>,
    /// The lowest first offset of the transactions for which there was no room.
    unknown_from: i64,
    /// The first offset of the tracked producer's earliest transaction, `i64::MAX` if it has none, or `None` after the marker.
    tracked_from: Option<i64>,
    /// The producer of the transaction that is added next.
    producer_id: i64,
}

#[derive(Clone, Copy, Debug)]
struct Transaction {
    producer_id: i64,
    first_offset: i64,
}

impl Transactions {
    /// The number of transactions that can be remembered.
    const MAX: usize = 8;

    pub(super) const fn new() -> Self {
        Self {
            known: Vec::new(),
            unknown_from: i64::MAX,
            tracked_from: Some(i64::MAX),
            producer_id: -1,
        }
    }

    /// Sets the producer of the next transaction.
    pub(super) const fn set_producer(&mut self, producer_id: i64) {
        self.producer_id = producer_id;
    }

    /// Adds a transaction. Here and below, `tracked` is the id of the tracked producer, which the reader keeps.
    pub(super) fn add(&mut self, first_offset: i64, tracked: i64) {
        if self.producer_id == tracked {
            self.tracked_from = self.tracked_from.map(|from| from.min(first_offset));
        }
        let transaction = Transaction { producer_id: self.producer_id, first_offset };
        let Err(mut last) = self.known.push(transaction) else { return };
        for known in &mut self.known {
            if known.first_offset > last.first_offset {
                core::mem::swap(known, &mut last);
            }
        }
        self.unknown_from = self.unknown_from.min(last.first_offset);
    }

    /// Returns `true` if the batch belongs to an aborted transaction, and `None` if it may belong to one for
    /// which there was no room.
    pub(super) fn has(&self, batch: &BatchHeader, tracked: i64) -> Option<bool> {
        if !batch.attributes.is_transactional() {
            return Some(false);
        }
        let last_offset = batch.last_offset();
        if batch.producer_id == tracked
            && let Some(from) = self.tracked_from
        {
            return Some(from <= last_offset);
        }
        if self.known.iter().any(|known| known.includes(batch.producer_id, last_offset)) {
            return Some(true);
        }
        (last_offset < self.unknown_from).then_some(false)
    }

    /// Drops the transactions of this producer that end with the abort marker at `offset`.
    pub(super) fn end(&mut self, producer_id: i64, offset: i64, tracked: i64) {
        if producer_id == tracked {
            self.tracked_from.take_if(|from| *from <= offset);
        }
        self.known.retain(|known| !known.includes(producer_id, offset));
    }
}

impl Transaction {
    /// Returns `true` if the transaction has this producer, and does not begin after `offset`.
    const fn includes(&self, producer_id: i64, offset: i64) -> bool {
        self.producer_id == producer_id && self.first_offset <= offset
    }
}
