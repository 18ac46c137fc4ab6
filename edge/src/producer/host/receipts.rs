//! Remembers where the cluster has put recent records. Only hosts have the memory for that.

/// The partition and offset of a delivered record. [`Client::receipt`](crate::host::Client::receipt) returns it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[doc(alias("RecordMetadata", "delivery report"))]
pub struct Receipt {
    /// The partition.
    pub partition: i32,
    /// The offset, or `None` if the broker has not named it. That happens if a response was lost, and the client has learned
    /// otherwise that the broker has the record.
    pub offset: Option<i64>,
}

/// A ring with the receipts of the newest records, by the indexes of their tickets.
pub(super) struct Receipts {
    ring: Vec<Packed>,
    /// The highest index so far.
    newest: u64,
}

/// The lap of the ring counted from 1, the partition, and the offset or -1. Memory for zeros is not resident until it is used.
type Packed = (u32, i32, i64);

/// The memory that a receipt takes.
pub(crate) const RECEIPT_SIZE: usize = size_of::<Packed>();

impl Receipts {
    pub(super) fn new(count: usize) -> Self {
        Self { ring: vec![(0, 0, 0); count], newest: 0 }
    }

    /// Adds a receipt, unless its place belongs to a newer record. A negative `offset` is unknown.
    pub(super) fn add(&mut self, index: u64, partition: i32, offset: i64) {
        self.newest = self.newest.max(index);
        if self.newest - index < self.ring.len() as u64
            && let Some((position, lap)) = self.locate(index)
            && let Some(packed) = self.ring.get_mut(position)
        {
            *packed = (lap, partition, offset);
        }
    }

    pub(super) fn get(&self, index: u64) -> Option<Receipt> {
        let (position, wanted) = self.locate(index)?;
        let &(lap, partition, offset) = self.ring.get(position)?;
        (lap == wanted).then_some(Receipt { partition, offset: (offset >= 0).then_some(offset) })
    }

    fn locate(&self, index: u64) -> Option<(usize, u32)> {
        let len = self.ring.len() as u64;
        Some((index.checked_rem(len)? as usize, (index / len + 1) as u32))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_receipt_stays_until_a_newer_record_needs_its_place() {
        let mut receipts = Receipts::new(4);
        for index in [1, 6, 5, 2, 3] {
            receipts.add(index, index as i32, if index == 3 { -1 } else { 100 + index as i64 });
        }
        let found = (0..8).filter_map(|index| receipts.get(index));
        let found: Vec<_> = found.map(|receipt| (receipt.partition, receipt.offset)).collect();
        assert_eq!(found, [(3, None), (5, Some(105)), (6, Some(106))]);
        assert_eq!(Receipts::new(0).get(0), None);
    }
}
