//! Turns the caller's pointers into references, or into errors.
//!
//! Each function requires that a pointer which is aligned and not null is valid for the lifetime that the caller chooses.
//! sensor-c compiles this file too, with its own codes.

use crate::code::{ARGUMENT, MISALIGNED, NULL, Result, UTF8};
use core::ffi::{CStr, c_char, c_void};
use core::mem::MaybeUninit;
use core::slice;

/// Checks all that can be known about a pointer to `len` values.
pub(crate) fn check<T>(pointer: *const T, len: usize) -> Result {
    if pointer.is_null() {
        Err(NULL)
    } else if !pointer.is_aligned() {
        Err(MISALIGNED)
    } else if len > isize::MAX as usize / size_of::<T>() {
        Err(ARGUMENT)
    } else {
        Ok(())
    }
}

pub(crate) unsafe fn input<'a, T>(pointer: *const T) -> Result<&'a T> {
    check(pointer, 1)?;
    // SAFETY: The pointer is checked, and valid by the module's contract.
    Ok(unsafe { &*pointer })
}

pub(crate) unsafe fn output<'a, T>(pointer: *mut T) -> Result<&'a mut MaybeUninit<T>> {
    check(pointer, 1)?;
    // SAFETY: As in `input`. The value need not be initialized.
    Ok(unsafe { &mut *pointer.cast() })
}

/// An empty array may be null.
pub(crate) unsafe fn array<'a, T>(pointer: *const T, len: usize) -> Result<&'a [T]> {
    if len == 0 {
        return Ok(&[]);
    }
    check(pointer, len)?;
    // SAFETY: As in `input`.
    Ok(unsafe { slice::from_raw_parts(pointer, len) })
}

/// Returns `None` for a null pointer without a size, which stands for Kafka's null.
#[inline(never)]
pub(crate) unsafe fn nullable<'a>(pointer: *const c_void, len: usize) -> Result<Option<&'a [u8]>> {
    // SAFETY: The contract is the same.
    let bytes = unsafe { array(pointer.cast(), len)? };
    Ok((!pointer.is_null()).then_some(bytes))
}

/// Returns a buffer of at least one byte, which the library writes before it reads.
pub(crate) unsafe fn buffer<'a>(pointer: *mut c_void, len: usize) -> Result<&'a mut [u8]> {
    check(pointer.cast::<u8>(), len)?;
    if len == 0 {
        return Err(ARGUMENT);
    }
    // SAFETY: As in `input`. To clear the buffer first would cost its whole size for each record.
    Ok(unsafe { slice::from_raw_parts_mut(pointer.cast(), len) })
}

/// The string must end with a NUL.
pub(crate) unsafe fn text<'a>(pointer: *const c_char) -> Result<&'a str> {
    check(pointer, 1)?;
    // SAFETY: As in `input`.
    str::from_utf8(unsafe { CStr::from_ptr(pointer) }.to_bytes()).map_err(|_| UTF8)
}
