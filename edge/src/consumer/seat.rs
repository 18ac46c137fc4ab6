//! Tells a client on a device whether a follower is slow or gone.
//!
//! A destructor of `Follower` cannot tell the client: it would borrow the client's memory, which programs may end or replace while
//! a follower is in scope. So each follower has a seat in a static table, which shows the number of its last hold until it is dropped.

use core::sync::atomic::AtomicU32;
use core::sync::atomic::Ordering::Relaxed;

/// The number of followers that a program's clients tell apart.
const SEAT_COUNT: usize = if cfg!(feature = "std") { 1_024 } else { 16 };

/// The value of a seat without a follower. No hold gets this number from the table.
pub(super) const FREE: u32 = 0;

// On a device, only `Seat::take` names this, so that the C library links no static variable.
pub(super) static TABLE: Table =
    Table { seats: [const { AtomicU32::new(FREE) }; _], last_number: AtomicU32::new(FREE) };

/// The seat of a follower. Dropping it frees the seat.
pub(crate) struct Seat(SeatId);

/// The position of a seat.
#[derive(Clone, Copy)]
pub(crate) struct SeatId {
    pub(super) table: &'static Table,
    /// [`SEAT_COUNT`] if no seat was free.
    index: usize,
}

/// The seats, and the source of the numbers in them, which have to differ among all clients.
pub(super) struct Table {
    seats: [AtomicU32; SEAT_COUNT],
    last_number: AtomicU32,
}

impl Seat {
    /// Takes a free seat. If there is none, the follower is not told apart from others.
    pub(crate) fn take() -> Self {
        let number = TABLE.next_number();
        let claim = |seat| update(seat, |shown| (shown == FREE).then_some(number)).is_some();
        let index = TABLE.seats.iter().position(claim).unwrap_or(SEAT_COUNT);
        Self(SeatId { table: &TABLE, index })
    }

    pub(crate) fn id(&self) -> SeatId {
        self.0
    }
}

impl Drop for Seat {
    fn drop(&mut self) {
        if let Some(seat) = self.0.table.seats.get(self.0.index) {
            seat.store(FREE, Relaxed);
        }
    }
}

impl SeatId {
    /// Shows the number for a new hold, and returns it. Returns `None` if no seat was free.
    pub(super) fn renew(self) -> Option<u32> {
        let (seat, number) = (self.table.seats.get(self.index)?, self.table.next_number());
        seat.store(number, Relaxed);
        Some(number)
    }
}

impl Table {
    /// Returns `true` if the follower that has the hold with this number still exists.
    pub(super) fn shows(&self, number: u32) -> bool {
        self.seats.iter().any(|seat| seat.load(Relaxed) == number)
    }

    /// Returns the number for a new hold. Numbers ascend, and wrap around.
    pub(super) fn next_number(&self) -> u32 {
        let after = |last: u32| last.wrapping_add(1).max(FREE + 1);
        after(update(&self.last_number, |last| Some(after(last))).unwrap_or_default())
    }
}

/// Replaces a value with the result of `change`, unless that is `None`. Returns the value that was replaced.
#[cfg(target_has_atomic = "32")]
fn update(value: &AtomicU32, change: impl Fn(u32) -> Option<u32>) -> Option<u32> {
    loop {
        let old = value.load(Relaxed);
        if value.compare_exchange_weak(old, change(old)?, Relaxed, Relaxed).is_ok() {
            return Some(old);
        }
    }
}

/// Replaces a value on a target without compare-and-swap, such as a Cortex-M0.
///
/// A critical section would need an implementation that programs without an executor may lack. So two clients that interrupt each
/// other at this point can confuse their followers, which matters only if these share a topic.
#[cfg(not(target_has_atomic = "32"))]
fn update(value: &AtomicU32, change: impl Fn(u32) -> Option<u32>) -> Option<u32> {
    let old = value.load(Relaxed);
    value.store(change(old)?, Relaxed);
    Some(old)
}
