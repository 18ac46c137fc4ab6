//! The part in which the two ways to stream records differ.

use super::front::Front;
use crate::error::Result;
use crate::record::RecordEvent;

/// The form in which the application gets its records: each as a whole, or in chunks.
///
/// A [`Selector`](super::selector::Selector) passes on only the records that are for the application.
pub(super) trait Form {
    /// `true` if the application gets the verdict on each checksum, which then has to be computed even without checks.
    const SHOWS_VERDICT: bool;

    /// Returns the largest chunk that the next event may have, in bytes. It is never 0, and changes only when
    /// [`add`](Self::add) pauses.
    fn room(&self) -> usize;

    /// Takes an event of a record, or the end of a batch that has no fault. Returns `true` to pause reading.
    fn add(&mut self, event: &RecordEvent<'_>) -> bool;

    /// Begins a message of magic 0 or 1 that has `size` bytes.
    ///
    /// # Errors
    /// If this form cannot read the message.
    fn begin_message(&mut self, front: &Front, size: u32) -> Result<()>;

    /// Takes the next bytes of the message.
    fn continue_message(&mut self, _bytes: &[u8]) {}

    /// Checks the complete message.
    ///
    /// # Errors
    /// If the message is malformed or damaged.
    fn end_message(&self, _checks_crc: bool) -> Result<()> {
        Ok(())
    }
}
