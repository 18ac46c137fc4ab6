//! Reads numbers from the big-endian bytes of messages, frames and batches.

use byteorder::{BigEndian, ByteOrder};

/// A number that takes `N` bytes on the wire.
pub(crate) trait FromWire<const N: usize> {
    /// Returns the number that has these big-endian bytes.
    // Takes an array, since `byteorder` panics if a slice is too short.
    fn from_wire(bytes: [u8; N]) -> Self;
}

macro_rules! numbers { ($($number:ty: $read:ident;)*) => { $(
    impl FromWire<{ size_of::<$number>() }> for $number {
        #[inline(always)]
        fn from_wire(bytes: [u8; size_of::<$number>()]) -> Self {
            BigEndian::$read(&bytes)
        }
    }
)* } }
numbers! {
    i16: read_i16;
    u16: read_u16;
    i32: read_i32;
    u32: read_u32;
    i64: read_i64;
    f64: read_f64;
}

impl FromWire<1> for i8 {
    #[inline(always)]
    fn from_wire([byte]: [u8; 1]) -> Self {
        byte as i8
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_byte_is_the_highest_and_has_the_sign() {
        assert_eq!(i8::from_wire([0xfe]), -2);
        assert_eq!(i16::from_wire([0xff, 0xfe]), -2);
        assert_eq!(u16::from_wire([0xff, 0xfe]), 0xfffe);
        assert_eq!(i32::from_wire([0xff, 0xff, 0xff, 0xfe]), -2);
        assert_eq!(u32::from_wire([0x81, 2, 3, 4]), 0x8102_0304);
        assert_eq!(i64::from_wire([0x80, 0, 0, 0, 0, 0, 0, 1]), i64::MIN + 1);
        assert_eq!(f64::from_wire([0xbf, 0xf8, 0, 0, 0, 0, 0, 0]), -1.5);
    }
}
