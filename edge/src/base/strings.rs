//! Names, addresses and credentials, copied into the client's memory.

use crate::base::bytes::{copy, shift};
use crate::base::managed::ManagedSlice;

/// An arena of strings. Lasting ones fill it from the start, and removable ones from the end.
pub(crate) struct Strings<'d> {
    bytes: ManagedSlice<'d, u8>,
    used: u16,
    /// The start of the removable strings.
    top: u16,
}

/// A string in [`Strings`].
#[derive(Clone, Copy, Default)]
pub(crate) struct StringRef {
    start: u16,
    len: u16,
    capacity: u16,
}

impl<'d> Strings<'d> {
    pub(crate) fn new(bytes: ManagedSlice<'d, u8>) -> Self {
        Self { top: bytes.len().try_into().unwrap_or(u16::MAX), bytes, used: 0 }
    }

    pub(crate) fn get(&self, string: StringRef) -> &[u8] {
        let start = usize::from(string.start);
        self.bytes.get(start..start + usize::from(string.len)).unwrap_or_default()
    }

    /// Returns an empty string that can grow to `capacity` bytes, or `None` if there is no room.
    pub(crate) fn reserve(&mut self, capacity: usize) -> Option<StringRef> {
        let (start, capacity) = (self.used, u16::try_from(capacity).ok()?);
        self.used = start.checked_add(capacity).filter(|end| *end <= self.top)?;
        Some(StringRef { start, len: 0, capacity })
    }

    /// Copies a string. Returns `None` if there is no room.
    pub(crate) fn add(&mut self, text: &[u8]) -> Option<StringRef> {
        let mut string = self.reserve(text.len())?;
        self.append(&mut string, text)?;
        Some(string)
    }

    /// Copies a string that can be removed. Returns `None` if there is no room.
    pub(crate) fn add_removable(&mut self, text: &[u8]) -> Option<StringRef> {
        let capacity = u16::try_from(text.len()).ok()?;
        self.top = self.top.checked_sub(capacity).filter(|start| *start >= self.used)?;
        let mut string = StringRef { start: self.top, len: 0, capacity };
        self.append(&mut string, text)?;
        Some(string)
    }

    /// Frees the room of a removable string. `others` must be all other removable strings, since they can move.
    pub(crate) fn remove<'s>(
        &mut self,
        string: StringRef,
        others: impl Iterator<Item = &'s mut StringRef>,
    ) {
        for from in (self.top..string.start).rev() {
            shift(&mut self.bytes, from.into(), (from + string.capacity).into(), 1);
        }
        self.top += string.capacity;
        others
            .filter(|other| other.start < string.start)
            .for_each(|other| other.start += string.capacity);
    }

    /// Appends to a string. Returns `None` if that exceeds its capacity.
    pub(crate) fn append(&mut self, string: &mut StringRef, text: &[u8]) -> Option<()> {
        let room = self.room(*string)?.get_mut(string.len.into()..)?.get_mut(..text.len())?;
        string.len += copy(text, room) as u16;
        Some(())
    }

    /// Returns room for `capacity` bytes in place of a lasting string, whose contents may be lost. Returns `None` if there is none.
    pub(crate) fn widen(&mut self, old: StringRef, capacity: usize) -> Option<StringRef> {
        if capacity <= old.capacity() {
            Some(old)
        } else if old.start + old.capacity == self.used {
            self.reserve(capacity - old.capacity())
                .map(|more| StringRef { capacity: old.capacity + more.capacity, ..old })
        } else {
            self.reserve(capacity)
        }
    }

    /// Erases `old`, and copies a string into its room if it fits there. Otherwise like [`add`](Self::add).
    pub(crate) fn replace(&mut self, old: StringRef, text: &[u8]) -> Option<StringRef> {
        self.room(old)?.fill(0);
        let mut string = StringRef { len: 0, ..old };
        match self.append(&mut string, text) {
            Some(()) => Some(string),
            None => self.add(text),
        }
    }

    fn room(&mut self, string: StringRef) -> Option<&mut [u8]> {
        self.bytes.get_mut(string.start.into()..)?.get_mut(..string.capacity.into())
    }
}

impl StringRef {
    pub(crate) fn is_empty(self) -> bool {
        self.len == 0
    }

    pub(crate) fn capacity(self) -> usize {
        self.capacity.into()
    }

    pub(crate) fn clear(&mut self) {
        self.len = 0;
    }
}
