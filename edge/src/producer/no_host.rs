//! Stands in for `host.rs` on a device. An `Option<Host>` then takes no memory, and the code for `Some` is not linked.

use crate::base::managed::ManagedSlice;
use crate::producer::buffer::RecordBuffer;
use crate::producer::entry::{Entry, Position};
use crate::producer::queue::Queue;

/// The state that a producer has only on a host. It has no values here.
pub(crate) enum Host {}

impl Host {
    pub(super) fn add_receipt(&mut self, _: u64, _: i32, _: i64) {
        match *self {}
    }

    pub(super) fn is_buffered(&self, _: &RecordBuffer<'_>, _: u64) -> bool {
        match *self {}
    }

    pub(super) fn insert(&self, _: &mut RecordBuffer<'_>, _: &Queue, _: Entry) -> Option<Position> {
        match *self {}
    }

    pub(super) fn cede_memory(
        &self,
        _: &mut RecordBuffer<'_>,
        _: usize,
    ) -> Option<ManagedSlice<'static, u8>> {
        match *self {}
    }

    pub(super) fn warn_of_slots(&mut self, _: usize) {
        match *self {}
    }
}
