//! Leaves the content of values out of the buffer, and notes where it belongs.

use super::{WriteStatus, Writer};
use crate::error::{ErrorKind, Result};
use crate::schema::FieldId;
use crate::wire::{Context, varint};
use core::cell::Cell;

/// The place of a gap.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Place {
    /// The byte offset in the buffer at which the content belongs.
    pub(crate) at: usize,
    /// The length of the content in bytes.
    pub(crate) len: usize,
}

/// The places of the gaps that have been written.
pub(super) struct Gaps<'g> {
    /// The number of gaps, including those for which `places` has no room.
    count: Cell<usize>,
    places: &'g [Cell<Place>],
}

impl Writer<'_> {
    /// Calls `write` with a writer that stores the place of each gap in `places`. Returns the number of bytes in
    /// `buffer`, and the number of gaps.
    ///
    /// # Errors
    /// The errors of [`finish`](Self::finish), and [`ErrorKind::TooManyGaps`] if `places` is too short.
    #[inline(always)]
    pub(crate) fn with_gaps(
        buffer: &mut [u8],
        places: &mut [Place],
        write: impl FnOnce(&mut Writer<'_>),
    ) -> Result<(usize, usize)> {
        let places = Cell::from_mut(places).as_slice_of_cells();
        let gaps = Gaps { count: Cell::new(0), places };
        let room = WriteStatus { gaps: Some(&gaps), ..WriteStatus::of(buffer) };
        let mut writer = Writer::new(buffer, &room);
        write(&mut writer);
        Ok((writer.finish()?, gaps.count.get()))
    }

    /// Notes that `len` bytes belong at the current position.
    pub(crate) fn gap(&mut self, len: usize, field: FieldId) {
        let places = self.room.gaps.map_or(&[][..], |gaps| gaps.places);
        let index = self.room.gaps.map_or(0, |gaps| gaps.count.replace(gaps.count.get() + 1));
        match places.get(index) {
            Some(place) => place.set(Place { at: self.position(), len }),
            None => self.fail(ErrorKind::TooManyGaps { limit: places.len() as u32 }, field),
        }
    }

    /// Returns the number of gaps so far.
    pub(crate) fn gap_count(&self) -> usize {
        self.room.gaps.map_or(0, |gaps| gaps.count.get())
    }

    /// Moves the gaps from the index `first` on, which are in an array of `count` elements, as far as
    /// [`deferred`](Self::deferred) moves these elements to make room for their count.
    pub(crate) fn move_gaps(&self, first: usize, count: usize, cx: Context) {
        let Some(gaps) = self.room.gaps.filter(|_| cx.is_flexible()) else { return };
        let distance = varint::len(count as u64 + 1) - 1;
        for place in gaps.places.get(first..gaps.count.get()).unwrap_or_default() {
            let Place { at, len } = place.get();
            // Overflows only after a length that is an error anyway.
            place.set(Place { at: at.wrapping_add(distance), len });
        }
    }
}
