//! A partition's part in the request in flight, and the failures before it.

mod progress;

use crate::base::ids::ConnectionId;
use crate::base::time::Time;

#[derive(Clone, Copy, Default)]
#[repr(Rust, packed(4))]
pub(super) struct Attempt {
    /// The connection whose request in flight has the partition. Only its response counts.
    requested_by: Option<ConnectionId>,
    /// `true` if that request leaves the partition out, since its fetch session has it.
    is_unlisted: bool,
    /// `true` if the partition has had its chance in the current round through those of its broker.
    has_had_turn: bool,
    /// `true` if a broker has more records than its last response had room for, so that the next request need not wait for the program.
    reads_ahead: bool,
    /// The earliest time for the next request.
    retry_at: Time,
    /// The number of consecutive failures.
    failures: u8,
    /// The number of times that the next batch has arrived corrupt.
    corruptions: u8,
    /// The error code with which the leader refuses to serve the partition, or the group to tell or commit its start.
    refusal: i16,
}
