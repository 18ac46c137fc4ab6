//! The JSON of a part of a log.

use super::{Alphabet, MASK, Printer, base64};
use crate::inspect::{Log, Unpack};
use core::fmt;

/// The state of the JSON after the previous parts of a log.
#[derive(Clone, Debug, Default)]
pub(in crate::inspect) struct Progress {
    /// `true` if the array has an element.
    has_element: bool,
    /// The bytes that wait until there are three, which are four digits of base64.
    group: heapless::Vec<u8, 3>,
    /// `true` if the mask has replaced the rest of the base64.
    is_masked: bool,
}

impl Printer<'_> {
    /// Prints a part of an array of records.
    pub(super) fn array_part(
        &mut self,
        log: &Log<'_>,
        unpack: Unpack,
        progress: &mut Progress,
    ) -> fmt::Result {
        match log.place.is_first {
            true => self.open(true)?,
            false => (self.arrays, self.depth, self.follows) = (1, 1, progress.has_element),
        }
        self.elements(log, unpack)?;
        progress.has_element = self.follows;
        if log.place.is_last { self.close() } else { Ok(()) }
    }

    /// Prints a part of a string in base64.
    pub(super) fn base64_part(&mut self, log: &Log<'_>, progress: &mut Progress) -> fmt::Result {
        let Progress { group, is_masked, .. } = progress;
        if log.place.is_first {
            self.f.write_char('"')?;
        }
        if !*is_masked && log.masks(log.bytes()) {
            *is_masked = true;
            group.clear();
            self.f.write_str(MASK)?;
        }
        let mut rest = if *is_masked { &[] } else { log.bytes() };
        while let Some((byte, after)) = rest.split_first()
            && group.push(*byte).is_ok()
        {
            rest = after;
        }
        if group.is_full() {
            let (whole, end) = rest.as_chunks::<3>();
            base64(group, Alphabet::Standard, self.f)?;
            base64(whole.as_flattened(), Alphabet::Standard, self.f)?;
            *group = heapless::Vec::from_slice(end).unwrap_or_default();
        }
        if log.place.is_last {
            base64(group, Alphabet::Standard, self.f)?;
            self.f.write_char('"')?;
        }
        Ok(())
    }
}
