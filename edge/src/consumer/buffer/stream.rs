//! A batch that is larger than the buffer. It passes through in *windows*, each of which fills the buffer from the start of a
//! record.
//!
//! The batch's checksum comes only with its last window, and the program must not get a damaged record. So the first pass only
//! keeps the running checksum at the end of each window, as a *mark*. In the next pass, a window that ends at a mark is intact. It
//! would not be enough to verify the batch and then fetch it again, since the second copy can be damaged.

use kafka_codec::record::{BATCH_HEADER_LEN, BatchCrc};

/// The marks of one batch, from the first window that the program needs.
pub(super) type Marks = heapless::Vec<u32, 32, u8>;

/// The state of the batch that is being streamed.
pub(super) struct Stream {
    pub(super) crc: BatchCrc,
    pub(super) pass: Pass,
    /// The number of bytes at the end of the batch that are not known to be intact.
    pub(super) unverified: usize,
}

/// The use of the windows that arrive.
#[derive(Clone, Copy, PartialEq)]
pub(in crate::consumer) enum Pass {
    /// The program gets the records of those that are intact.
    Reading,
    /// They are marked for the next pass.
    Marking,
    /// They are only added to the checksum, since the marks belong to another batch.
    Summing,
}

impl Stream {
    pub(super) fn new(header: &[u8; BATCH_HEADER_LEN], missing: usize) -> Self {
        Self { crc: BatchCrc::new(header), pass: Pass::Reading, unverified: missing }
    }

    /// Returns the mark of the bytes so far. It includes the checksum in the header, so that no other batch matches it.
    pub(super) fn mark(&self) -> u32 {
        let verdict = self.crc.verdict();
        verdict.computed ^ verdict.expected
    }
}
