//! The date for Mbed TLS.

use core::cell::Cell;
use critical_section::Mutex;
use mbedtls_rs::sys;
use mbedtls_rs::sys::hook::wall_clock::{MbedtlsWallClock, hook_wall_clock};
use time::UtcDateTime;

/// The wall clock of Mbed TLS, which is global. Each tunnel sets it before a step of its handshake.
pub(crate) struct Clock(Mutex<Cell<UtcDateTime>>);

impl Clock {
    pub(crate) fn set(time: UtcDateTime) {
        static CLOCK: Clock = Clock(Mutex::new(Cell::new(UtcDateTime::UNIX_EPOCH)));
        critical_section::with(|section| CLOCK.0.borrow(section).set(time));
        // SAFETY: The clock is static, and is installed before the handshake reads it.
        unsafe { hook_wall_clock(Some(&CLOCK)) };
    }
}

impl MbedtlsWallClock for Clock {
    fn instant(&self) -> Option<sys::tm> {
        let time = critical_section::with(|section| self.0.borrow(section).get());
        Some(sys::tm {
            tm_year: time.year() - 1900,
            tm_mon: i32::from(u8::from(time.month())) - 1,
            tm_mday: time.day().into(),
            tm_hour: time.hour().into(),
            tm_min: time.minute().into(),
            tm_sec: time.second().into(),
            ..Default::default()
        })
    }
}
