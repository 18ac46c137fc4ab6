//! Tells a client on a device whether a follower is slow or gone.
//!
//! A destructor of `Follower` cannot tell the client: it would borrow the client's memory, which programs may end or replace while
//! a follower is in scope. So each follower has a seat in a static table, which shows the number of its last hold until it is dropped.

use core::sync::atomic::AtomicU32;
use core::sync::atomic::Ordering::Relaxed;

/// The number of followers that a program's clients tell apart.
const SEAT_COUNT: usize = if cfg!(feature = "std") { 1_024 } else { 16 };

/// The value of a seat without a follower. [`next_number`] skips it.
pub(super) const FREE: u32 = 0;

static SEATS: [AtomicU32; SEAT_COUNT] = [const { AtomicU32::new(FREE) }; _];

/// The last result of [`next_number`]. All clients share it, since they share the seats.
static LAST_NUMBER: AtomicU32 = AtomicU32::new(FREE);

/// The seat of a follower. Dropping it frees the seat.
pub(crate) struct Seat(SeatId);

/// The position of a seat in the table.
#[derive(Clone, Copy)]
pub(crate) struct SeatId(u16);

impl Seat {
    /// Takes a free seat, if there is one.
    pub(crate) fn take() -> Option<Self> {
        let number = next_number();
        let claim = |seat| update(seat, |shown| (shown == FREE).then_some(number)).is_some();
        SEATS.iter().position(claim).map(|index| Self(SeatId(index as u16)))
    }

    pub(crate) fn id(&self) -> SeatId {
        self.0
    }
}

impl Drop for Seat {
    fn drop(&mut self) {
        self.0.show(FREE);
    }
}

impl SeatId {
    pub(super) fn show(self, number: u32) {
        if let Some(seat) = SEATS.get(usize::from(self.0)) {
            seat.store(number, Relaxed);
        }
    }
}

/// Returns `true` if the follower that has the hold with this number still exists.
pub(super) fn is_shown(number: u32) -> bool {
    SEATS.iter().any(|seat| seat.load(Relaxed) == number)
}

/// Returns the number for a new hold. Numbers ascend, and wrap around.
pub(super) fn next_number() -> u32 {
    let after = |last: u32| last.wrapping_add(1).max(FREE + 1);
    after(update(&LAST_NUMBER, |last| Some(after(last))).unwrap_or_default())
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
