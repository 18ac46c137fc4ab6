//! The virtual time of this thread, and the driver that gives it to `embassy-time`.

use embassy_time::Timer;
use std::cell::Cell;
use std::task::Waker;
use std::time::Duration;

pub const SECOND: Duration = Duration::from_secs(1);
pub const MINUTE: Duration = Duration::from_secs(60);
pub const HOUR: Duration = Duration::from_secs(3_600);

thread_local! {
    static NOW: Cell<Duration> = const { Cell::new(Duration::ZERO) };
    /// The device's counter less `NOW`, in microseconds, wrapping.
    static SKEW: Cell<u64> = const { Cell::new(0) };
    static ALARM: Cell<Duration> = const { Cell::new(Duration::MAX) };
}

/// Returns the time since the start of the world.
pub fn now() -> Duration {
    NOW.get()
}

pub fn set(now: Duration) {
    NOW.set(now);
}

/// Returns the reading of the device's counter.
pub fn uptime() -> Duration {
    Duration::from_micros(embassy_time_driver::now())
}

pub fn set_uptime(uptime: Duration) {
    SKEW.set((uptime.as_micros() as u64).wrapping_sub(now().as_micros() as u64));
}

/// Returns the earliest time that a timer has asked for since the last call.
pub fn take_alarm() -> Duration {
    ALARM.replace(Duration::MAX)
}

pub fn sleep(time: Duration) -> Timer {
    Timer::after_micros(time.as_micros() as u64)
}

struct Driver;

impl embassy_time_driver::Driver for Driver {
    fn now(&self) -> u64 {
        (now().as_micros() as u64).wrapping_add(SKEW.get())
    }

    // Only the driver's task has timers, so the waker is known.
    fn schedule_wake(&self, at: u64, _: &Waker) {
        let wait = Duration::from_micros(at.saturating_sub(self.now()));
        ALARM.set(ALARM.get().min(now() + wait));
    }
}

embassy_time_driver::time_driver_impl!(static DRIVER: Driver = Driver);
