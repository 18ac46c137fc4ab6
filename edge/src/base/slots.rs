//! Tables of fixed capacity in the caller's memory.

use crate::base::managed::ManagedSlice;
use core::marker::PhantomData;
use kafka_codec::tuned;

/// The highest ids have other uses.
const MAX_CAPACITY: usize = u16::MAX as usize - 1;

/// A table whose values keep their slot, and so their id `I`, until they are removed.
pub(crate) struct Slots<'d, I, T> {
    slots: SlotMemory<'d, T>,
    /// The slot after the last one that has been used.
    end: u16,
    /// The number of values.
    len: u16,
    /// No slot before this one is free.
    first_free: u16,
    capacity: u16,
    id: PhantomData<I>,
}

/// The memory of a table.
pub(crate) type SlotMemory<'d, T> = ManagedSlice<'d, Slot<T>>;

/// Room for a value.
// Unlike `None`, `Free` is guaranteed to be zero, so that a `static` with free slots takes no flash.
#[derive(Clone, Copy)]
#[repr(u8)]
pub(crate) enum Slot<T> {
    Free = 0,
    Used(T),
}

/// The id of the values in a table.
pub(crate) trait SlotId: Copy {
    fn from_slot(slot: u16) -> Self;
    fn slot(self) -> u16;
}

impl<'d, I: SlotId, T> Slots<'d, I, T> {
    /// Returns an empty table. All `slots` must be free.
    pub(crate) fn new(slots: SlotMemory<'d, T>) -> Self {
        let capacity = slots.len().min(MAX_CAPACITY) as u16;
        Self { slots, end: 0, len: 0, first_free: 0, capacity, id: PhantomData }
    }

    /// Returns the number of values.
    pub(crate) fn len(&self) -> usize {
        self.len.into()
    }

    /// Lets a table on the heap grow to `capacity` slots as they are needed.
    #[cfg(feature = "std")]
    pub(crate) fn allow_growth(&mut self, capacity: u16) {
        if let ManagedSlice::Owned(slots) = &mut self.slots {
            // Pages that are never used take no memory, and growth copies nothing.
            slots.reserve_exact(usize::from(capacity).saturating_sub(slots.len()));
            self.capacity = self.capacity.max(capacity);
        }
    }

    /// Returns the number of slots that take memory.
    pub(crate) fn allocated(&self) -> usize {
        self.slots.len().min(self.capacity())
    }

    pub(crate) fn capacity(&self) -> usize {
        self.capacity.into()
    }

    /// Lowers the capacity. Values beyond it stay until they are removed.
    pub(crate) fn limit(&mut self, capacity: u16) {
        self.capacity = self.capacity.min(capacity);
    }

    tuned! {
        /// Returns the id of the first free slot, if there is one.
        pub(crate) fn vacancy(&self) -> Option<I> {
            (self.first_free..self.capacity).map(I::from_slot).find(|id| self.get(*id).is_none())
        }
    }

    tuned! {
        pub(crate) fn insert(&mut self, id: I, value: T) {
            #[cfg(feature = "std")]
            if let ManagedSlice::Owned(slots) = &mut self.slots
                && (slots.len()..self.capacity.into()).contains(&id.slot().into())
            {
                slots.resize_with(usize::from(id.slot()) + 1, || Slot::Free);
            }
            if let Some(slot) = self.slots.get_mut(usize::from(id.slot())) {
                self.len += u16::from(slot.value().is_none());
                *slot = Slot::Used(value);
                self.first_free += u16::from(self.first_free == id.slot());
                self.end = self.end.max(id.slot() + 1);
            }
        }
    }

    tuned! {
        pub(crate) fn remove(&mut self, id: I) {
            if let Some(slot) = self.slots.get_mut(usize::from(id.slot())) {
                self.len -= u16::from(slot.value().is_some());
                *slot = Slot::Free;
                self.first_free = self.first_free.min(id.slot());
            }
        }
    }

    pub(crate) fn clear(&mut self) {
        self.ids().for_each(|id| self.remove(id));
        self.end = 0;
    }

    tuned! {
        pub(crate) fn get(&self, id: I) -> Option<&T> {
            self.slots.get(usize::from(id.slot()))?.value()
        }
    }

    tuned! {
        pub(crate) fn get_mut(&mut self, id: I) -> Option<&mut T> {
            self.slots.get_mut(usize::from(id.slot()))?.value_mut()
        }
    }

    /// Returns the ids of all slots up to the last one that has been used, without borrowing the table.
    pub(crate) fn ids(&self) -> impl ExactSizeIterator<Item = I> + use<I, T> {
        (0..self.end).map(I::from_slot)
    }

    /// Returns the same ids, beginning at `first` and wrapping around.
    pub(crate) fn ids_from(&self, first: I) -> impl Iterator<Item = I> + use<I, T> {
        let (first, end) = (u32::from(first.slot().min(self.end)), u32::from(self.end));
        (first..first + end)
            .map(move |slot| I::from_slot(slot.checked_sub(end).unwrap_or(slot) as u16))
    }

    /// Returns those of the same ids that come after `last`.
    pub(crate) fn ids_after(&self, last: I) -> impl Iterator<Item = I> + use<I, T> {
        (last.slot() + 1..self.end).map(I::from_slot)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (I, &T)> {
        self.ids().filter_map(|id| Some((id, self.get(id)?)))
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &T> {
        self.slots.get(..self.end.into()).unwrap_or_default().iter().filter_map(Slot::value)
    }

    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = &mut T> {
        let slots = self.slots.get_mut(..self.end.into()).unwrap_or_default();
        slots.iter_mut().filter_map(Slot::value_mut)
    }

    /// Returns the id of the first value that matches.
    pub(crate) fn position(&self, mut matches: impl FnMut(&T) -> bool) -> Option<I> {
        let mut slots = self.slots.get(..self.end.into())?.iter();
        let slot = slots.position(|slot| slot.value().is_some_and(&mut matches))?;
        Some(I::from_slot(slot as u16))
    }
}

impl<T> Slot<T> {
    fn value(&self) -> Option<&T> {
        match self {
            Self::Free => None,
            Self::Used(value) => Some(value),
        }
    }

    fn value_mut(&mut self) -> Option<&mut T> {
        match self {
            Self::Free => None,
            Self::Used(value) => Some(value),
        }
    }
}

#[cfg(all(test, feature = "std"))]
mod tests {
    use super::*;
    use crate::base::ids::TopicId;

    #[test]
    fn a_table_on_the_heap_grows_up_to_its_capacity_and_reuses_free_slots() {
        let mut slots: Slots<'_, TopicId, u8> = Slots::new(vec![Slot::Free; 2].into());
        slots.allow_growth(5);
        assert_eq!((slots.allocated(), slots.capacity()), (2, 5));
        for value in 0..5 {
            slots.insert(slots.vacancy().unwrap(), value);
        }
        assert_eq!((slots.vacancy(), slots.len(), slots.allocated()), (None, 5, 5));
        [3, 1].map(TopicId::from_slot).into_iter().for_each(|id| slots.remove(id));
        for value in [6, 7] {
            slots.insert(slots.vacancy().unwrap(), value);
        }
        assert_eq!(Vec::from_iter(slots.values().copied()), [0, 6, 2, 7, 4]);
    }
}
