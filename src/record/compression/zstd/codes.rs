//! The codes for the three numbers of a sequence (RFC 8878, 3.1.1.3.2.1).
//!
//! A code is an entropy-coded symbol, which stands for a range, and extra bits, which select a number in it.

use super::fse::Distribution;

/// The codes for one of the numbers.
pub(super) struct Codes {
    pub(super) max_symbol: usize,
    pub(super) max_accuracy: u32,
    /// The distribution for blocks that do not describe one.
    pub(super) default: Distribution<'static>,
}

/// The codes for literal lengths, offsets and match lengths. A block has their tables in this order.
pub(super) static ALL: [Codes; 3] = [LITERALS, OFFSETS, MATCHES];

/// The ways in which a block specifies a table. The fourth is to reuse the previous one.
pub(super) mod mode {
    pub(crate) const DEFAULT: u8 = 0;
    pub(crate) const SINGLE: u8 = 1;
    pub(crate) const DESCRIBED: u8 = 2;
}

const LITERALS: Codes = Codes {
    max_accuracy: 9,
    default: Distribution {
        probabilities: &[
            4, 3, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 1, 1, 1, 2, 2, 2, 2, 2, 2, 2, 2, 2, 3, 2, 1, 1,
            1, 1, 1, -1, -1, -1, -1,
        ],
        accuracy: 6,
    },
    max_symbol: LITERAL_RANGES.len() - 1,
};

const OFFSETS: Codes = Codes {
    max_accuracy: 8,
    default: Distribution {
        probabilities: &[
            1, 1, 1, 1, 1, 1, 2, 2, 2, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, -1, -1, -1, -1,
            -1,
        ],
        accuracy: 5,
    },
    max_symbol: 31,
};

const MATCHES: Codes = Codes {
    max_accuracy: 9,
    default: Distribution {
        probabilities: &[
            1, 4, 3, 2, 2, 2, 2, 2, 2, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1,
            1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, -1, -1, -1, -1, -1, -1, -1,
        ],
        accuracy: 6,
    },
    max_symbol: MATCH_RANGES.len() - 1,
};

/// The lowest length that a symbol stands for, and the number of extra bits.
pub(super) type Range = (u32, u8);

pub(super) static LITERAL_RANGES: [Range; 36] = ranges(
    0,
    [
        0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 1, 1, 1, 2, 2, 3, 3, 4, 6, 7, 8, 9, 10,
        11, 12, 13, 14, 15, 16,
    ],
);
pub(super) static MATCH_RANGES: [Range; 53] = ranges(
    3,
    [
        0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
        0, 0, 1, 1, 1, 1, 2, 2, 3, 3, 4, 4, 5, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16,
    ],
);

/// Each range begins after the one before.
#[allow(
    clippy::indexing_slicing,
    reason = "the compiler checks the indexes, as this only computes constants"
)]
const fn ranges<const N: usize>(mut start: u32, bits: [u8; N]) -> [Range; N] {
    let mut ranges = [(0, 0); N];
    let mut code = 0;
    while code < N {
        ranges[code] = (start, bits[code]);
        start += 1 << bits[code];
        code += 1;
    }
    ranges
}

/// An encoded number.
#[derive(Clone, Copy)]
pub(super) struct Code {
    pub(super) symbol: u8,
    pub(super) extra: u32,
    pub(super) extra_bits: u32,
}

impl Code {
    #[inline]
    pub(super) fn literals(count: u16) -> Self {
        const SHORT: [(u8, u8); 64] = invert(&LITERAL_RANGES);
        Self::new(count.into(), &SHORT, 19)
    }

    #[inline]
    pub(super) fn length(length: u16) -> Self {
        const SHORT: [(u8, u8); 128] = invert(&MATCH_RANGES);
        Self::new(u32::from(length) - 3, &SHORT, 36)
    }

    #[inline]
    pub(super) fn offset(offset: u32) -> Self {
        Self::new(offset, &[], 0)
    }

    /// Looks `value` up in `short`. The symbol for a higher value is its logarithm plus `bias`.
    #[inline]
    fn new(value: u32, short: &[(u8, u8)], bias: u8) -> Self {
        let (symbol, bits) = short.get(value as usize).copied().unwrap_or_else(|| {
            let log = (value | 1).ilog2() as u8;
            (log + bias, log)
        });
        Self { symbol, extra: value & ((1 << bits) - 1), extra_bits: bits.into() }
    }
}

/// Returns the symbol and the number of extra bits for each of the `N` lowest lengths.
#[allow(clippy::indexing_slicing, reason = "only computes constants")]
const fn invert<const N: usize>(ranges: &[Range]) -> [(u8, u8); N] {
    let mut codes = [(0, 0); N];
    let (mut index, mut symbol) = (0, 0);
    while index < N {
        if ranges[0].0 + index as u32 == ranges[symbol + 1].0 {
            symbol += 1;
        }
        codes[index] = (symbol as u8, ranges[symbol].1);
        index += 1;
    }
    codes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_lengths_are_encoded_in_their_range() {
        let check = |ranges: &[Range], code: Code, length: u16| {
            let (start, bits) = ranges[usize::from(code.symbol)];
            assert_eq!((start + code.extra, code.extra_bits), (length.into(), bits.into()));
        };
        (0..=u16::MAX).for_each(|count| check(&LITERAL_RANGES, Code::literals(count), count));
        (3..=u16::MAX).for_each(|length| check(&MATCH_RANGES, Code::length(length), length));
    }
}
