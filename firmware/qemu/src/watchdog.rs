//! The driver of the board's watchdog, from Arm's CMSDK.

use crate::clock::HERTZ;
use core::ptr::write_volatile;
use cortex_m_rt::exception;

const WATCHDOG: usize = 0x4000_8000;

// Registers, by their byte offset.
const LOAD: usize = 0x00;
const CONTROL: usize = 0x08;
const CLEAR_INTERRUPT: usize = 0x0c;

/// Restarts the board unless it is fed within a minute.
pub struct Watchdog(());

impl Watchdog {
    /// Starts the countdown.
    pub fn start() -> Self {
        write(LOAD, 60 * HERTZ);
        // The first expiry raises a non-maskable interrupt, and the second resets a processor that cannot take it.
        write(CONTROL, 1 << 1 | 1);
        Self(())
    }

    /// Restarts the countdown.
    pub fn feed(&mut self) {
        write(CLEAR_INTERRUPT, 1);
    }
}

fn write(register: usize, value: u32) {
    // SAFETY: the board has this device at this address, and it does not access memory.
    unsafe { write_volatile((WATCHDOG + register) as *mut u32, value) }
}

// SAFETY: the handler uses no critical section.
#[exception]
unsafe fn NonMaskableInt() {
    cortex_m::peripheral::SCB::sys_reset()
}
