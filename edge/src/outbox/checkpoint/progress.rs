//! The position of a partition in its stored records.

use crate::producer::permit::Completed;

/// Three positions among the stored records of a partition: what is reported, what is complete, and what is in memory.
#[derive(Clone, Copy)]
pub(crate) struct Progress {
    /// The value of `done` that the store has synced. The program learns of no later records.
    reported: u64,
    /// All of the partition's records before this one are complete.
    done: u64,
    /// The records from this one on are not in memory.
    next: u64,
    /// The records that have completed since the last save.
    unsaved_delivered: u32,
    unsaved_refused: u16,
    /// `true` while the current pass through the store has loaded each of the partition's records that it has met.
    is_loading: bool,
    /// `true` if the next record to load comes after dropped ones, and waits for the queue to drain.
    waits_at_floor: bool,
}

impl Progress {
    pub(super) fn new(first: u64) -> Self {
        Self {
            reported: first,
            done: first,
            next: first,
            unsaved_delivered: 0,
            unsaved_refused: 0,
            is_loading: false,
            waits_at_floor: false,
        }
    }

    pub(crate) fn reported(&self) -> u64 {
        self.reported
    }

    pub(crate) fn done(&self) -> u64 {
        self.done
    }

    pub(crate) fn next(&self) -> u64 {
        self.next
    }

    pub(crate) fn is_loading(&self) -> bool {
        self.is_loading
    }

    pub(crate) fn waits_at_floor(&self) -> bool {
        self.waits_at_floor
    }

    /// Returns the number of records that have completed since the last save.
    pub(crate) fn unsaved(&self) -> u64 {
        u64::from(self.unsaved_delivered) + u64::from(self.unsaved_refused)
    }

    /// Returns `false` if the count of refused records has to be saved before it can rise further.
    pub(crate) fn can_count_refusal(&self) -> bool {
        self.unsaved_refused < u16::MAX
    }

    /// Lets the next pass through the store load the records from the number `next` on.
    pub(crate) fn set_next(&mut self, next: u64) {
        self.next = next;
    }

    pub(crate) fn set_loading(&mut self, is_loading: bool) {
        self.is_loading = is_loading;
    }

    pub(crate) fn set_waits_at_floor(&mut self, waits: bool) {
        self.waits_at_floor = waits;
    }

    pub(super) fn complete(&mut self, completed: Completed) {
        self.done = completed.end;
        self.unsaved_delivered += completed.delivered;
        self.unsaved_refused += completed.refused as u16;
    }

    pub(super) fn count_delivered(&mut self, count: u32) {
        self.unsaved_delivered += count;
    }

    /// Returns the numbers of delivered and of refused records since the last call.
    pub(super) fn take_unsaved(&mut self) -> (u32, u16) {
        (core::mem::take(&mut self.unsaved_delivered), core::mem::take(&mut self.unsaved_refused))
    }

    pub(super) fn set_done(&mut self, done: u64) {
        self.done = done;
    }

    /// Lets the program know of all complete records.
    pub(super) fn report(&mut self) {
        self.reported = self.done;
    }
}
