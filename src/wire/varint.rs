//! Varints: numbers in groups of seven bits, the lowest group first. Signed numbers are first mapped to
//! unsigned numbers in zigzag order: 0, -1, 1, -2, ... become 0, 1, 2, 3, ...
//!
//! Lengths and tags in messages are unsigned varints of 32 bits. Records have signed ones of 32 and 64 bits.

use crate::error::ErrorKind;

/// The maximum length of a varint of 32 bits, in bytes.
pub(crate) const MAX_32: usize = 5;
/// The maximum length of a varint of 64 bits, in bytes.
pub(crate) const MAX_64: usize = 10;

/// Reads the unsigned varint at the start of `bytes`. Returns its value and the remaining bytes, or `None` if
/// the varint is incomplete or too long for 32 bits.
#[inline(always)]
pub(crate) fn split_u32(bytes: &[u8]) -> Option<(u32, &[u8])> {
    let (value, rest) = split(bytes, MAX_32)?;
    Some((u32::try_from(value).ok()?, rest))
}

/// Reads the unsigned varint at the start of `bytes`. Returns its value and the remaining bytes, or `None` if
/// the varint is incomplete or too long for 64 bits.
#[inline(always)]
pub(crate) fn split_u64(bytes: &[u8]) -> Option<(u64, &[u8])> {
    split(bytes, MAX_64)
}

#[inline(always)]
fn split(bytes: &[u8], max: usize) -> Option<(u64, &[u8])> {
    match split_short(bytes) {
        Some(short) => Some(short),
        None => split_long(bytes, max),
    }
}

/// Reads the unsigned varint at the start of `bytes` if it takes one or two bytes. Returns its value and the
/// remaining bytes.
#[inline(always)]
pub(crate) fn split_short(bytes: &[u8]) -> Option<(u64, &[u8])> {
    match bytes {
        [a @ 0..=0x7f, rest @ ..] => Some((u64::from(*a), rest)),
        [a, b @ 0..=0x7f, rest @ ..] => Some((u64::from(*a) & 0x7f | u64::from(*b) << 7, rest)),
        _ => None,
    }
}

/// Fast path: reads two neighbouring varints from a register.
pub(crate) struct Word {
    /// The bytes that have not been read, the next one in the low bits.
    rest: u64,
    /// The number of bytes that have been read.
    pub(crate) read: usize,
}

impl Word {
    /// Begins at the start of `bytes`. Returns `None` if there are fewer than eight bytes.
    #[inline(always)]
    pub(crate) fn new(bytes: &[u8]) -> Option<Self> {
        Some(Self { rest: u64::from_le_bytes(*bytes.first_chunk()?), read: 0 })
    }

    /// Reads the next varint. The first may take up to five bytes, and the second up to four. Returns `None` if it is
    /// longer, or ends after the eight bytes.
    #[inline(always)]
    pub(crate) fn next(&mut self) -> Option<u64> {
        let word = self.rest;
        let (a, b) = (word & 0x7f, word >> 1 & 0x3f80);
        let (c, d) = (word >> 2 & 0x1f_c000, word >> 3 & 0xfe0_0000);
        if word & 0x80 == 0 {
            Some(self.pass(1, a))
        } else if word & 0x8000 == 0 {
            Some(self.pass(2, a | b))
        } else if word & 0x80_0000 == 0 {
            Some(self.pass(3, a | b | c))
        } else if word & 0x8000_0000 == 0 && self.read <= 4 {
            Some(self.pass(4, a | b | c | d))
        } else if word & 0x80_0000_0000 == 0 && self.read == 0 {
            Some(self.pass(5, a | b | c | d | word >> 4 & 0x7_f000_0000))
        } else {
            None
        }
    }

    #[inline(always)]
    fn pass(&mut self, size: usize, value: u64) -> u64 {
        self.rest >>= size * 8;
        self.read += size;
        value
    }
}

#[inline(never)]
fn split_long(bytes: &[u8], max: usize) -> Option<(u64, &[u8])> {
    let (bytes, rest) = split_bytes(bytes, max)?;
    Some((of_record(bytes)?, rest))
}

/// Splits `bytes` after the varint at the start, or after `max` bytes if the varint is longer. Returns `None`
/// if `bytes` ends before that.
fn split_bytes(bytes: &[u8], max: usize) -> Option<(&[u8], &[u8])> {
    let more = bytes.iter().take(max - 1).take_while(|byte| **byte >= 0x80).count();
    bytes.split_at_checked(more + 1)
}

/// Returns the number that a varint in a record encodes. Returns `None` if the varint is not complete or has
/// more than 64 bits.
pub(crate) fn of_record(bytes: &[u8]) -> Option<u64> {
    let last = *bytes.last()?;
    if last >= 0x80 || bytes.len() == MAX_64 && last > 1 { None } else { Some(join(bytes)) }
}

/// Returns the number that a varint in a message encodes.
///
/// # Errors
/// [`ErrorKind::InvalidVarint`] if the last byte says that more bytes follow. If `is_strict`, also if the
/// varint is longer than needed or has more than 32 bits. Kafka's Java classes never write such varints. They
/// accept them, and ignore the additional bits.
pub(crate) fn of_message(bytes: &[u8], is_strict: bool) -> Result<u32, ErrorKind> {
    let last = bytes.last().copied().unwrap_or(0x80);
    let is_unusual = last == 0 && bytes.len() > 1 || last > 0x0f && bytes.len() == MAX_32;
    if last >= 0x80 || is_strict && is_unusual {
        return Err(ErrorKind::InvalidVarint);
    }
    Ok(join(bytes) as u32)
}

fn join(bytes: &[u8]) -> u64 {
    bytes.iter().rev().fold(0, |value, byte| value << 7 | u64::from(byte & 0x7f))
}

/// Reads the length, count or tag at the start of `bytes`. Returns its value and the remaining bytes.
///
/// # Errors
/// [`ErrorKind::Truncated`] if `bytes` ends within the varint, and the errors of [`of_message`].
pub(crate) fn split_message(bytes: &[u8], is_strict: bool) -> Result<(u32, &[u8]), ErrorKind> {
    match split_bytes(bytes, MAX_32) {
        Some((number, rest)) => Ok((of_message(number, is_strict)?, rest)),
        None => Err(truncated(bytes)),
    }
}

/// Returns the error for `bytes` that do not begin with a valid varint of up to `max` bytes.
#[cold]
#[inline(never)]
pub(crate) fn fault(bytes: &[u8], max: usize) -> ErrorKind {
    split_bytes(bytes, max).map_or(truncated(bytes), |_| ErrorKind::InvalidVarint)
}

/// Returns the error for a varint that continues after the end of these bytes.
const fn truncated(bytes: &[u8]) -> ErrorKind {
    let remaining = bytes.len() as u32;
    ErrorKind::Truncated { need: remaining + 1, remaining }
}

/// A varint of up to `MAX` bytes that is read byte by byte.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Partial<const MAX: usize> {
    bytes: [u8; MAX],
    len: u8,
}

impl<const MAX: usize> Partial<MAX> {
    pub(crate) const NONE: Self = Self { bytes: [0; MAX], len: 0 };

    /// Returns the number of bytes that have been read.
    pub(crate) const fn len(&self) -> usize {
        self.len as usize
    }

    /// Adds a byte. If the varint is now complete or has `max` bytes, returns all of its bytes. Otherwise
    /// returns `None`.
    pub(crate) fn push(&mut self, byte: u8, max: usize) -> Option<&[u8]> {
        let len = self.len();
        *self.bytes.get_mut(len)? = byte;
        let is_whole = byte < 0x80 || len + 1 == max;
        self.len = if is_whole { 0 } else { self.len + 1 };
        if is_whole { self.bytes.get(..=len) } else { None }
    }
}

/// Returns the signed number that `value` encodes: 0, 1, 2, 3 mean 0, -1, 1, -2.
#[inline(always)]
pub(crate) const fn unzigzag_32(value: u32) -> i32 {
    (value >> 1) as i32 ^ -((value & 1) as i32)
}

/// Returns the signed number that `value` encodes: 0, 1, 2, 3 mean 0, -1, 1, -2.
#[inline(always)]
pub(crate) const fn unzigzag_64(value: u64) -> i64 {
    (value >> 1) as i64 ^ -((value & 1) as i64)
}

/// Returns the unsigned number that encodes `value`: 0, -1, 1, -2 become 0, 1, 2, 3.
#[inline(always)]
pub(crate) const fn zigzag_32(value: i32) -> u32 {
    (value << 1 ^ value >> 31) as u32
}

/// Returns the unsigned number that encodes `value`: 0, -1, 1, -2 become 0, 1, 2, 3.
#[inline(always)]
pub(crate) const fn zigzag_64(value: i64) -> u64 {
    (value << 1 ^ value >> 63) as u64
}

tuned! {
    /// Returns the number of bytes that an unsigned number takes as a varint.
    pub(crate) const fn len(mut value: u64) -> usize {
        if let Some(bits) = shortcut!(Some(64 - (value | 1).leading_zeros())) {
            // One byte for each seven bits: (bits + 6) / 7 without a division, correct for up to 64 bits.
            return ((bits * 9 + 64) >> 6) as usize;
        }
        // Small processors have no instruction to count leading zeros, and most numbers are short.
        let mut len = 1;
        while value >= 0x80 {
            value >>= 7;
            len += 1;
        }
        len
    }
}

/// Returns the number of bytes that a length takes as a signed varint.
#[inline(always)]
pub(crate) const fn length_len(length: usize) -> usize {
    len((length as u64) << 1)
}

/// Encodes a number below 2^14 as a varint of two bytes. The low byte of the result is the first byte of the
/// varint.
#[inline(always)]
pub(crate) const fn two_bytes(value: u64) -> u16 {
    // Adding the high group to itself moves it up by one bit.
    (value + (value & 0x3f80) + 0x80) as u16
}

/// Encodes a number as a varint of `LEN` bytes, from 1 to 8. The low byte of the result is the first byte of the
/// varint.
#[inline(always)]
pub(crate) const fn word<const LEN: u32>(value: u64) -> u64 {
    match LEN {
        1 => return value,
        2 => return two_bytes(value) as u64,
        _ => {}
    }
    // Splits groups of 28 bits, then of 14, then of 7.
    let word = value & 0x0fff_ffff | value << 4 & 0x0fff_ffff_0000_0000;
    let word = word & 0x0000_3fff_0000_3fff | word << 2 & 0x3fff_0000_3fff_0000;
    let word = word & 0x007f_007f_007f_007f | word << 1 & 0x7f00_7f00_7f00_7f00;
    // Marks all bytes before the last.
    word | 0x8080_8080_8080_8080 & ((1 << ((LEN - 1) * u8::BITS)) - 1)
}

/// Returns the number of bytes that an unsigned number of 32 bits takes as a varint.
pub(crate) const fn len_u32(value: u32) -> usize {
    len(value as u64)
}

/// Calls `write` with the bytes of `value` as a varint.
#[inline(always)]
pub(crate) fn with_bytes<R>(value: u32, write: impl FnOnce(&[u8]) -> R) -> R {
    let mut bytes = [0; MAX_32];
    let left = put(&mut bytes, value.into()).map_or(0, |rest| rest.len());
    write(bytes.get(..MAX_32 - left).unwrap_or(&[]))
}

/// Writes `value` as a varint to the start of `out`, and returns the rest of `out`. Returns `None` if the
/// varint does not fit.
#[inline(always)]
pub(crate) fn put(out: &mut [u8], value: u64) -> Option<&mut [u8]> {
    let size = shortcut!((value < 0x4000).then_some(if value < 0x80 { 1 } else { 2 }));
    let Some(size) = size else { return put_long(out, value) };
    if size == 1 {
        let (byte, rest) = out.split_first_mut()?;
        *byte = value as u8;
        Some(rest)
    } else {
        let (bytes, rest) = out.split_first_chunk_mut()?;
        *bytes = [value as u8 | 0x80, (value >> 7) as u8];
        Some(rest)
    }
}

#[inline(never)]
fn put_long(mut out: &mut [u8], mut value: u64) -> Option<&mut [u8]> {
    loop {
        let (byte, rest) = out.split_first_mut()?;
        out = rest;
        if value < 0x80 {
            *byte = value as u8;
            return Some(out);
        }
        *byte = value as u8 | 0x80;
        value >>= 7;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_width_survives() {
        let widths = (0..=64).map(|bits| if bits == 64 { u64::MAX } else { (1 << bits) - 1 });
        for value in widths.flat_map(|value| [value, value.wrapping_add(1)]) {
            let mut buffer = [0xa5; 12];
            let left = put(&mut buffer, value).unwrap().len();
            let size = 12 - left;
            assert_eq!(size, len(value), "{value:x}");
            assert_eq!(split_u64(&buffer), Some((value, &buffer[size..])));
            let short = u32::try_from(value).ok().map(|value| (value, &buffer[size..]));
            assert_eq!(split_u32(&buffer), short);
            assert_eq!(buffer[size..], [0xa5; 12][size..]);
            let mut word = Word::new(&buffer).unwrap();
            let quick = word.next().map(|value| (value, word.read));
            assert_eq!(quick, (size <= 5).then_some((value, size)));
            assert_eq!(zigzag_64(unzigzag_64(value)), value);
            for cut in 0..size {
                assert_eq!(split_u64(&buffer[..cut]), None);
                let (need, remaining) = (cut as u32 + 1, cut as u32);
                let fault = fault(&buffer[..cut], MAX_64);
                assert_eq!(fault, ErrorKind::Truncated { need, remaining });
                assert!(put(&mut [0xa5; 12][..cut], value).is_none());
            }
        }
        for value in [0, -1, 1, i32::MIN, i32::MAX] {
            assert_eq!(unzigzag_32(zigzag_32(value)), value);
        }
        assert_eq!((zigzag_32(-1), zigzag_32(1), zigzag_64(i64::MIN)), (1, 2, u64::MAX));
    }

    #[test]
    fn words_are_the_same_as_bytes() {
        fn check<const LEN: u32>() {
            for value in [1 << (7 * (LEN - 1)), 0x15_5aaa_5555_aaaa, u64::MAX] {
                let value = value & ((1 << (7 * LEN)) - 1);
                let mut buffer = [0; 8];
                put(&mut buffer, value).unwrap();
                assert_eq!(word::<LEN>(value).to_le_bytes(), buffer, "{value:x}");
            }
        }
        for check in [check::<2>, check::<3>, check::<4>, check::<5>, check::<8>] {
            check();
        }
        assert_eq!(word::<1>(0x7f), 0x7f);
    }

    #[test]
    fn strict_messages_have_only_the_shortest_varints() {
        for (bytes, value, is_strict) in [
            (&[0][..], 0, true),
            (&[0x80, 0], 0, false),
            (&[0x80, 1], 0x80, true),
            (&[0xff, 0xff, 0xff, 0xff, 0x0f], u32::MAX, true),
            // The additional bits are ignored.
            (&[0xff, 0xff, 0xff, 0xff, 0x10], 0x0fff_ffff, false),
        ] {
            assert_eq!(of_message(bytes, false), Ok(value));
            let strict = if is_strict { Ok(value) } else { Err(ErrorKind::InvalidVarint) };
            assert_eq!(of_message(bytes, true), strict, "{bytes:x?}");
        }
    }

    #[test]
    fn what_overflows_is_refused() {
        let varint = ErrorKind::InvalidVarint;
        assert_eq!(split_u32(&[0xff, 0xff, 0xff, 0xff, 0x10]), None);
        assert_eq!(split_u32(&[0x80, 0x80, 0x80, 0x80, 0x80, 0]), None);
        assert_eq!(fault(&[0x80; 5], MAX_32), varint);
        assert_eq!(fault(&[0xff, 0xff, 0xff, 0xff, 0x10], MAX_32), varint);
        let mut long = [0xff; 10];
        assert_eq!(split_u64(&long), None);
        long[9] = 2;
        assert_eq!(split_u64(&long), None);
        assert_eq!(fault(&long, MAX_64), varint);
        long[9] = 1;
        assert_eq!(split_u64(&long), Some((u64::MAX, &[][..])));
    }
}
