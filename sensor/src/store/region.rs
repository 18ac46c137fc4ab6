//! Divides a region of flash into rings, tells whether it has a store, and erases it.

use super::chip::{Chip, Unit};
use super::page::Contents;
use super::ring::Ring;
use super::{Basis, Fault, Store, state};
use crate::status::Cause;
use core::ops::Range;
use embedded_storage::nor_flash::NorFlash;

/// Each ring of the state takes this fraction of a large region, so that its wear falls as the region grows.
const STATE_SHARE: u32 = 8;
const MIN_RECORD_PAGES: u32 = 2;

impl<F: NorFlash> Store<F> {
    /// Finds the rings. It writes nothing.
    pub(crate) fn mount(&mut self) -> Result<(), Fault> {
        let chip = &mut self.chip;
        chip.check()?;
        let (len, state_len) = (chip.len, Self::state_len(chip.len).ok_or(Fault::InvalidRegion)?);
        self.basis = if Self::has_frames(chip, state_len)? {
            Basis::Confirmed
        } else {
            Basis::PresumedBlank
        };
        let [b, a] = &mut self.states;
        let (a, b) = (a.mount(chip, 0, state_len)?, b.mount(chip, state_len, 2 * state_len)?);
        self.generation = a.finished.max(b.finished);
        self.has_stuck_ring = a.ends_with_mark || b.ends_with_mark;
        self.next = self.records.mount(chip, 2 * state_len, len)?.finished;
        Ok(())
    }

    /// Returns the size of each ring of the state in a region of `len` bytes, or `None` if the region is too small.
    fn state_len(len: u32) -> Option<u32> {
        let pages = len / Chip::<F>::PAGE;
        let state_pages = (pages / STATE_SHARE).max(Ring::<F>::span(state::RESERVED_LEN));
        (pages >= 2 * state_pages + MIN_RECORD_PAGES).then_some(state_pages * Chip::<F>::PAGE)
    }

    /// Returns `true` if the region has a frame, and `false` if it is blank. A new store first erases `first_page`, so a
    /// power cut can have left anything there. Other data seldom begins in the middle of a region.
    fn has_frames(chip: &mut Chip<F>, first_page: u32) -> Result<bool, Fault> {
        // A silence can cut a frame short, which then looks foreign. If the second pass sees data too, the chip has
        // responded, so the silence has spared the first pass or the third.
        for pass in 0..3 {
            let mut is_blank = true;
            for page in (0..chip.len / Chip::<F>::PAGE).map(|index| index * Chip::<F>::PAGE) {
                match chip.inspect(page)? {
                    Contents::Frames(at) => {
                        chip.landmark = Some(at);
                        return Ok(true);
                    }
                    Contents::Other if page != first_page => is_blank = false,
                    _ => {}
                }
            }
            if is_blank {
                return if pass == 0 { Ok(false) } else { Err(Fault::Flash) };
            }
        }
        Err(Fault::ForeignData)
    }

    /// Checks a region that is presumed blank, once the chip is ready. Returns `false` if it may have a store after all.
    /// The caller then has to [`forget`](Self::forget) the new one, and mount again.
    pub(crate) fn confirm_blank(&mut self) -> Result<bool, Fault> {
        if self.basis != Basis::PresumedBlank {
            return Ok(self.basis != Basis::Unknown);
        }
        let (chip, [ring, _]) = (&mut self.chip, &mut self.states);
        let page = ring.start;
        // Only a change makes a driver wait. Data proves a ready chip too, and this page may hold the only state.
        let needs_erase = chip.is_blank_at(page)?;
        if needs_erase {
            chip.request_erase(page)?;
        }
        // The chip may have ignored the erase, so the ring repeats it unless the page is evidently erased.
        let is_erased =
            needs_erase && chip.uniform_value(page..page + Chip::<F>::PAGE) == Some(0xff);
        // A silence may end during any of these reads, so the last one before the ring's erase is that of its page.
        if Self::has_frames(chip, page)? || needs_erase && !chip.is_blank_at(page)? {
            self.basis = Basis::Unknown;
            return Ok(false);
        }
        if is_erased {
            chip.erased = Some(0xff);
            ring.enter_next_page();
        }
        self.basis = Basis::Empty;
        Ok(true)
    }
}

/// Erases a region, whatever it holds. The next [`Sensor::open`](crate::Sensor::open) starts a new store there.
///
/// After [`Cause::ForeignData`], first check that the region is reserved for the store, since the data may be the firmware.
///
/// If the power fails during the call, call it again, because a part of the old store may still open.
///
/// This also erases the confirmed offset of the commands, so old commands are received again. If a command asks for a
/// factory reset, use [`Sensor::reset`](crate::Sensor::reset) instead, which keeps the offset.
///
/// # Errors
/// [`Cause::InvalidRegion`] or [`Cause::Flash`].
pub fn erase<F: NorFlash>(flash: F, region: Range<u32>) -> Result<(), Cause> {
    let mut chip = Chip::new(flash, region);
    chip.check()?;
    // A chip that is still busy after a reset ignores the first erase.
    chip.request_erase(chip.len - Chip::<F>::PAGE)?;
    // The records go first, so that they are not sent again for lack of a state.
    let mut pages = (0..chip.len / Chip::<F>::PAGE).rev();
    pages.try_for_each(|page| chip.erase(page * Chip::<F>::PAGE))?;
    // A silent chip reads as erased too, so a write has to confirm the result. It goes to the page in which a new store
    // accepts any data, since a silence can also swallow the last erase. Stuck bits may spoil the write.
    let page = Store::<F>::state_len(chip.len).unwrap_or(0);
    _ = chip.write(page, &Unit(core::array::from_fn(|index| index as u8)));
    chip.landmark.take().ok_or(Cause::Flash)?;
    Ok(chip.erase(page)?)
}
