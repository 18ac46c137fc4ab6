//! The aborted transactions of a partition, of which a fixed number is remembered.

use crate::record::BatchHeader;
use core::cell::Cell;

/// The aborted transactions whose markers have not been reached yet.
///
/// The list in a response can have any length, and precedes the batches. Its earliest transactions decide most batches. For
/// any other batch, the reader fetches again, and *tracks* that batch's producer. The new list lacks the transactions that
/// end before the batch, so the producer's earliest entry decides it.
#[derive(Debug)]
pub(super) struct Transactions<'t> {
    /// The transactions that begin first.
    known: Table<'t>,
    /// The lowest first offset of the transactions for which there was no room.
    unknown_from: i64,
    /// The first offset of the tracked producer's earliest transaction, `i64::MAX` if it has none, or `None` after the marker.
    tracked_from: Option<i64>,
    /// The producer of the transaction that is added next.
    producer_id: i64,
}

impl<'t> Transactions<'t> {
    pub(super) const fn new() -> Self {
        Self {
            known: Table { len: 0, slots: Slots::Own([TransactionSlot::EMPTY; _]) },
            unknown_from: i64::MAX,
            tracked_from: Some(i64::MAX),
            producer_id: -1,
        }
    }

    /// Moves the known transactions to `slots`, if those are more than it has.
    #[inline]
    pub(super) fn grow(&mut self, slots: &'t mut [TransactionSlot]) {
        if slots.len() > self.known.slots.all().len() {
            slots.iter_mut().zip(self.known.used()).for_each(|(slot, known)| *slot = *known);
            self.known.slots = Slots::Lent(slots);
        }
    }

    /// Forgets the transactions, and keeps the table.
    #[cfg(any(feature = "embedded-io", feature = "embedded-io-async"))]
    pub(super) const fn clear(&mut self) {
        self.known.len = 0;
        self.unknown_from = i64::MAX;
        self.tracked_from = Some(i64::MAX);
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
        let transaction = TransactionSlot { producer_id: self.producer_id, first_offset };
        let Err(mut last) = self.known.push(transaction) else { return };
        for known in self.known.used() {
            if known.first_offset > last.first_offset {
                core::mem::swap(known, &mut last);
            }
        }
        self.unknown_from = self.unknown_from.min(last.first_offset);
    }

    /// Returns `true` if the batch belongs to an aborted transaction, and `None` if it may belong to one for
    /// which there was no room.
    pub(super) fn has(&mut self, batch: &BatchHeader, tracked: i64) -> Option<bool> {
        if !batch.attributes.is_transactional() {
            return Some(false);
        }
        let last_offset = batch.last_offset();
        if batch.producer_id == tracked
            && let Some(from) = self.tracked_from
        {
            return Some(from <= last_offset);
        }
        if self.known.used().iter().any(|known| known.includes(batch.producer_id, last_offset)) {
            return Some(true);
        }
        (last_offset < self.unknown_from).then_some(false)
    }

    /// Drops the transactions of this producer that end with the abort marker at `offset`.
    pub(super) fn end(&mut self, producer_id: i64, offset: i64, tracked: i64) {
        if producer_id == tracked {
            self.tracked_from.take_if(|from| *from <= offset);
        }
        self.known.remove_if(|known| known.includes(producer_id, offset));
    }
}

/// Room for one aborted transaction, in the table that [`StreamedRecords::with_transactions`] takes. It has 16 bytes.
///
/// [`StreamedRecords::with_transactions`]: super::StreamedRecords::with_transactions
#[derive(Clone, Copy, Debug)]
pub struct TransactionSlot {
    producer_id: i64,
    first_offset: i64,
}

impl TransactionSlot {
    /// An unused slot, as in `[TransactionSlot::EMPTY; 128]`.
    pub const EMPTY: Self = Self { producer_id: 0, first_offset: 0 };

    /// Returns `true` if the transaction has this producer, and does not begin after `offset`.
    const fn includes(&self, producer_id: i64, offset: i64) -> bool {
        self.producer_id == producer_id && self.first_offset <= offset
    }
}

/// A set of transactions, which are in the first `len` slots.
#[derive(Debug)]
struct Table<'t> {
    len: usize,
    slots: Slots<'t>,
}

impl Table<'_> {
    fn used(&mut self) -> &mut [TransactionSlot] {
        self.slots.all().get_mut(..self.len).unwrap_or_default()
    }

    /// Adds a transaction, or returns it if the table is full.
    fn push(&mut self, transaction: TransactionSlot) -> Result<(), TransactionSlot> {
        *self.slots.all().get_mut(self.len).ok_or(transaction)? = transaction;
        self.len += 1;
        Ok(())
    }

    fn remove_if(&mut self, has_ended: impl Fn(&TransactionSlot) -> bool) {
        let slots = Cell::from_mut(self.used()).as_slice_of_cells();
        let kept = slots.iter().map(Cell::get).filter(|known| !has_ended(known));
        let mut len = 0;
        for (known, slot) in kept.zip(slots) {
            slot.set(known);
            len += 1;
        }
        self.len = len;
    }
}

#[derive(Debug)]
enum Slots<'t> {
    Own([TransactionSlot; 8]),
    Lent(&'t mut [TransactionSlot]),
}

impl Slots<'_> {
    #[inline]
    fn all(&mut self) -> &mut [TransactionSlot] {
        match self {
            Self::Own(slots) => slots,
            Self::Lent(slots) => slots,
        }
    }
}
