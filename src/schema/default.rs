//! The defaults of fields, in one byte each.

use super::Kind;

/// The default of a field, in one byte.
///
/// It can hold numbers from -100 to 100, the minimum and maximum of the field's type, multiples of
/// 1,000 up to 15,000, and multiples of 10,000 up to 100,000.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DefaultValue(i8);

impl DefaultValue {
    /// The default 0, `false` or empty.
    pub const ZERO: Self = Self(0);
    /// The default null.
    pub const NULL: Self = Self(i8::MIN);
    const MIN: i8 = -127;
    const MAX: i8 = 127;
    const LITERAL: i64 = 100;
    const THOUSANDS: i8 = 101;
    const TEN_THOUSANDS: i8 = 116;

    /// Returns the default for a number. `min` and `max` are the limits of the type of the field.
    ///
    /// # Panics
    /// At compile time, if one byte cannot hold the number.
    #[doc(hidden)]
    pub const fn number(value: i64, min: i64, max: i64) -> Self {
        if -Self::LITERAL <= value && value <= Self::LITERAL {
            Self(value as i8)
        } else if value == max {
            Self(Self::MAX)
        } else if value == min {
            Self(Self::MIN)
        } else if value % 10_000 == 0 && value >= 10_000 && value <= 100_000 {
            Self(Self::TEN_THOUSANDS + (value / 10_000 - 1) as i8)
        } else {
            assert!(
                value % 1_000 == 0 && value >= 1_000 && value <= 15_000,
                "this default has no compact form: see schema::DefaultValue"
            );
            Self(Self::THOUSANDS + (value / 1_000 - 1) as i8)
        }
    }

    /// Returns `true` if the default is null.
    pub const fn is_null(self) -> bool {
        self.0 == Self::NULL.0
    }

    /// Returns a number and a mask, from which callers compute the encoded default. They shorten or
    /// sign-extend the number to the size of the type, and then XOR the first byte with the mask.
    // Numbers of 64 bits would take much more code on small processors.
    fn low_bytes(self, kind: Kind) -> (i32, u8) {
        let sign = if matches!(kind, Kind::U16 | Kind::U32) { 0 } else { 0x80 };
        match self.0 {
            i8::MIN => (0, 0),
            Self::MIN => (0, sign),
            Self::MAX => (-1, sign),
            Self::TEN_THOUSANDS.. => (i32::from(self.0 - Self::TEN_THOUSANDS + 1) * 10_000, 0),
            Self::THOUSANDS.. => (i32::from(self.0 - Self::THOUSANDS + 1) * 1_000, 0),
            small => (i32::from(small), 0),
        }
    }

    /// Returns `true` if `bytes`, which has the size of `kind`, is the encoded default. Null counts as 0.
    pub(crate) fn is_number(self, bytes: &[u8], kind: Kind) -> bool {
        let (mut number, flip) = self.low_bytes(kind);
        let [first, rest @ ..] = bytes else { return false };
        for byte in rest.iter().rev() {
            if *byte != number as u8 {
                return false;
            }
            number >>= 8;
        }
        *first == number as u8 ^ flip
    }

    /// Returns the default of a field of this kind as a number. Null counts as 0.
    #[inline]
    pub const fn as_i64(self, kind: Kind) -> i64 {
        let (min, max) = match kind {
            Kind::I8 => (i8::MIN as i64, i8::MAX as i64),
            Kind::I16 => (i16::MIN as i64, i16::MAX as i64),
            Kind::U16 => (0, u16::MAX as i64),
            Kind::I32 => (i32::MIN as i64, i32::MAX as i64),
            Kind::U32 => (0, u32::MAX as i64),
            _ => (i64::MIN, i64::MAX),
        };
        match self.0 {
            i8::MIN => 0,
            Self::MIN => min,
            Self::MAX => max,
            Self::TEN_THOUSANDS.. => (self.0 - Self::TEN_THOUSANDS + 1) as i64 * 10_000,
            Self::THOUSANDS.. => (self.0 - Self::THOUSANDS + 1) as i64 * 1_000,
            small => small as i64,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn defaults_survive_their_byte() {
        let (min, max) = (i64::from(i32::MIN), i64::from(i32::MAX));
        for value in (-100..=100)
            .chain((1..=15).map(|n| n * 1_000))
            .chain((1..=10).map(|n| n * 10_000))
            .chain([min, max])
        {
            let default = DefaultValue::number(value, min, max);
            assert_eq!(default.as_i64(Kind::I32), value);
            assert!(!default.is_null());
            assert!(default.is_number(&(value as i32).to_be_bytes(), Kind::I32));
            assert!(!default.is_number(&(value as i32 ^ 0x100).to_be_bytes(), Kind::I32));
        }
        assert!(DefaultValue::NULL.is_null());
        assert!(DefaultValue::NULL.is_number(&[0; 4], Kind::I32));
        let highest = DefaultValue::number(i64::from(u16::MAX), 0, i64::from(u16::MAX));
        assert!(highest.is_number(&[0xff; 2], Kind::U16));
        assert!(!highest.is_number(&[0x7f, 0xff], Kind::U16));
        assert_eq!(DefaultValue::number(i64::MAX, i64::MIN, i64::MAX).as_i64(Kind::I64), i64::MAX);
    }
}
