//! The virtual time of all tasks. Unlike embassy's mock, it tells when the next timer is due, so that a site can skip to it.

use embassy_time_driver::{Driver, TICK_HZ, time_driver_impl};
use embassy_time_queue_utils::Queue;
use std::cell::{Cell, RefCell};
use std::task::Waker;

const TICKS_IN_MS: u64 = TICK_HZ / 1_000;

thread_local! {
    static NOW_MS: Cell<u64> = const { Cell::new(0) };
    static TIMERS: RefCell<Queue> = const { RefCell::new(Queue::new()) };
}

/// Returns the time in milliseconds.
pub fn now() -> u64 {
    NOW_MS.get()
}

/// Advances to the next timer, but by at least a millisecond and at most to `limit_ms`, and wakes the tasks that are due.
pub fn advance(limit_ms: u64) {
    let expire = || TIMERS.with_borrow_mut(|timers| timers.next_expiration(Clock.now()));
    NOW_MS.set(expire().div_ceil(TICKS_IN_MS).min(limit_ms).max(now() + 1));
    expire();
}

struct Clock;

time_driver_impl!(static CLOCK: Clock = Clock);

impl Driver for Clock {
    fn now(&self) -> u64 {
        now() * TICKS_IN_MS
    }

    fn schedule_wake(&self, at: u64, waker: &Waker) {
        if at <= self.now() {
            waker.wake_by_ref();
        } else {
            TIMERS.with_borrow_mut(|timers| timers.schedule_wake(at, waker));
        }
    }
}
