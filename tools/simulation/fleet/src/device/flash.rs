//! The flash of a device.

use crate::device::link::Cut;
use test_support::chip::{self, Fault, Tear};

pub(crate) const PAGES: usize = 16;

/// A chip with pages of `PAGE` bytes.
pub(crate) type Flash<const PAGE: usize = 4096> = chip::Flash<4, PAGE>;

/// Restores the power. If the next cut is one in flash, it will tear a write or an erase.
pub(crate) fn power_on<const PAGE: usize>(flash: &Flash<PAGE>, cut: Option<Cut>) {
    flash.power_on();
    let mut chip = flash.chip();
    chip.fault = None;
    if let Some(Cut::Flash { after, seed }) = cut {
        chip.fault = Some((Fault::Cut(Tear::Partial), after as usize));
        chip.random.seed(seed);
    }
}
