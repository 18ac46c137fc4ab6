//! The conventions for codes and settings. sensor-c compiles this file too.

use core::ffi::c_int;

/// A value, or the negative code that the call returns.
pub(crate) type Result<T = ()> = core::result::Result<T, c_int>;

/// Runs the body of a function, and returns its code.
pub(crate) fn respond(body: impl FnOnce() -> Result<c_int>) -> c_int {
    body().unwrap_or_else(|error| error)
}

/// Returns the number in a variable of the build, or `default` if that is not set.
pub(crate) const fn setting(value: Option<&str>, default: usize) -> usize {
    let Some(value) = value else { return default };
    match usize::from_str_radix(value, 10) {
        Ok(number) => number,
        Err(_) => panic!("a variable KAFKA_*_FLASH_*_SIZE is not a decimal number"),
    }
}

/// Defines the function `text_of`, which returns the text of a code.
macro_rules! texts { ($($code:ident => $text:literal,)*) => {
    pub(crate) fn text_of(code: c_int) -> &'static core::ffi::CStr {
        // Single C strings would share a section with all others, so any of those would link all texts.
        const CODES: &[i16] = &[$($code as i16),*];
        const TEXTS: &str = concat!($($text, "\0"),*);
        let texts = CODES.iter().zip(TEXTS.as_bytes().split_inclusive(|byte| *byte == 0));
        let mut texts = texts.filter(|(known, _)| c_int::from(**known) == code);
        texts.find_map(|(_, text)| core::ffi::CStr::from_bytes_until_nul(text).ok()).unwrap_or(c"unknown code")
    }
} }
pub(crate) use texts;
