//! Loads the data that a program writes. The data comes from the input, so that the compiler cannot know it.

use crate::interface::FREE_MEMORY;
use core::mem::MaybeUninit;
use kafka_codec::capture::heapless::{String, Vec};

/// Reads the values of a message. Each number and each length takes eight bytes.
///
/// The methods are always inlined, so that their code is in the caller's section.
pub struct Loader {
    values: &'static [u8],
    free: &'static mut [u8],
}

impl Loader {
    /// Returns a loader for an input that has the values after [`FREE_MEMORY`] bytes.
    #[inline(always)]
    pub fn new(input: &'static mut [u8]) -> Option<Self> {
        let (free, values) = input.split_at_mut_checked(FREE_MEMORY)?;
        Some(Self { values, free })
    }

    /// Reads a number.
    #[inline(always)]
    pub fn number(&mut self) -> Option<i64> {
        let (bytes, rest) = self.values.split_first_chunk()?;
        self.values = rest;
        Some(i64::from_le_bytes(*bytes))
    }

    /// Reads bytes with their length.
    #[inline(always)]
    pub fn bytes(&mut self) -> Option<&'static [u8]> {
        let len = self.number()? as usize;
        let (bytes, rest) = self.values.split_at_checked(len)?;
        self.values = rest;
        Some(bytes)
    }

    /// Reads a string with its length.
    #[inline(always)]
    pub fn string(&mut self) -> Option<&'static str> {
        // SAFETY: The meter passes the bytes of a `str`. A check would add code that no writer needs.
        Some(unsafe { str::from_utf8_unchecked(self.bytes()?) })
    }

    /// Reads bytes with their length, and appends them to `to`.
    #[inline(always)]
    pub fn copy_bytes<const N: usize>(&mut self, to: &mut Vec<u8, N>) -> Option<()> {
        for byte in self.bytes()? {
            // The compiler would otherwise replace the loop with a `memmove`, which counts as flash.
            *Self::append(to)? = core::hint::black_box(*byte);
        }
        Some(())
    }

    /// Reads a string with its length, and appends it to `to`.
    #[inline(always)]
    pub fn copy_string<const N: usize>(&mut self, to: &mut String<N>) -> Option<()> {
        // SAFETY: The meter passes the bytes of a `str`, and the program ends if they do not fit.
        self.copy_bytes(unsafe { to.as_mut_vec() })
    }

    /// Appends a default element to `to`, and returns it.
    #[inline(always)]
    pub fn append<T: Default, const N: usize>(to: &mut Vec<T, N>) -> Option<&mut T> {
        let len = to.len();
        if len == N {
            return None;
        }
        // SAFETY: The element is within the capacity, and is written before the length includes it. The safe methods are not
        // always inlined, and would then count as flash.
        unsafe {
            let element = to.as_mut_ptr().add(len);
            element.write(T::default());
            to.set_len(len + 1);
            Some(&mut *element)
        }
    }

    /// Reads the length of an array, and allocates its elements.
    #[inline(always)]
    pub fn array<T>(&mut self) -> Option<&'static mut [MaybeUninit<T>]> {
        let len = self.number()? as usize;
        self.allocate(len)
    }

    /// Allocates `len` elements.
    #[inline(always)]
    pub fn allocate<T>(&mut self, len: usize) -> Option<&'static mut [MaybeUninit<T>]> {
        let size = len * size_of::<T>() + align_of::<T>();
        let (memory, rest) = core::mem::take(&mut self.free).split_at_mut_checked(size)?;
        self.free = rest;
        // SAFETY: Any bytes are a valid `MaybeUninit`, and nothing reads the memory as bytes again.
        let (_, slots, _) = unsafe { memory.align_to_mut() };
        slots.get_mut(..len)
    }

    /// Returns the memory that the arrays have left.
    #[inline(always)]
    pub fn into_free_memory(self) -> &'static mut [u8] {
        self.free
    }
}
