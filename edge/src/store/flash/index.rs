//! The addresses of the current values, for a window of keys.

use core::ops::Range;

const SLOTS: usize = 32;
const KEY_END: u32 = 1 << 16;

/// Holds all keys of a window. The window shrinks from above when the slots run out.
#[derive(Debug)]
pub(super) struct Index {
    window: Range<u32>,
    /// `false` until all values have been inserted.
    is_complete: bool,
    slots: [Slot; SLOTS],
}

/// The place of a value. A slot is free if `len` is 0, as an empty value is the same as none.
#[derive(Clone, Copy, Debug)]
pub(super) struct Slot {
    pub(super) key: u16,
    pub(super) len: u16,
    pub(super) at: u32,
}

/// The result of a search for the lowest key from some key on.
pub(super) enum Lookup {
    Found(Slot),
    End,
    /// The search has to continue in a window that begins at this key.
    Outside(u32),
}

impl Index {
    pub(super) const fn new() -> Self {
        Self { window: 0..0, is_complete: false, slots: [Slot { key: 0, len: 0, at: 0 }; SLOTS] }
    }

    /// Empties the index, and moves the start of its window to `from`.
    pub(super) fn reset(&mut self, from: u32) {
        (self.window, self.is_complete) = (from..KEY_END, false);
        self.slots.iter_mut().for_each(|slot| slot.len = 0);
    }

    pub(super) fn complete(&mut self) {
        self.is_complete = true;
    }

    pub(super) fn insert(&mut self, new: Slot) {
        let preference = |slot: &&mut Slot| match slot.len {
            0 => KEY_END,
            _ if slot.key == new.key => KEY_END + 1,
            _ => slot.key.into(),
        };
        if self.window.contains(&new.key.into())
            && let Some(slot) = self.slots.iter_mut().max_by_key(preference)
        {
            if slot.len > 0 && slot.key != new.key {
                self.window.end = slot.key.max(new.key).into();
            }
            if self.window.contains(&new.key.into()) {
                *slot = new;
            }
        }
    }

    pub(super) fn first_from(&self, from: u32) -> Lookup {
        if from < KEY_END && !(self.is_complete && self.window.contains(&from)) {
            return Lookup::Outside(from);
        }
        let slots = self.slots.iter().filter(|slot| slot.len > 0 && u32::from(slot.key) >= from);
        match slots.min_by_key(|slot| slot.key) {
            Some(slot) => Lookup::Found(*slot),
            None if from.max(self.window.end) >= KEY_END => Lookup::End,
            None => Lookup::Outside(self.window.end),
        }
    }
}
