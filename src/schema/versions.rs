//! Ranges of versions.

use core::fmt;

/// An inclusive range of versions. It is empty if `first > last`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Versions {
    /// The lowest version of the range.
    pub first: u8,
    /// The highest version of the range. 255 means that the range includes all later versions.
    pub last: u8,
}

impl Versions {
    /// The empty range.
    pub const NONE: Self = Self { first: 255, last: 0 };

    /// Returns `true` if the range contains this version.
    #[inline(always)]
    pub const fn contains(self, version: u8) -> bool {
        self.first <= version && version <= self.last
    }

    /// Returns `true` if the range contains no version.
    pub const fn is_empty(self) -> bool {
        self.first > self.last
    }

    /// Returns the versions that are in both ranges.
    pub const fn and(self, other: Self) -> Self {
        Self {
            first: if self.first > other.first { self.first } else { other.first },
            last: if self.last < other.last { self.last } else { other.last },
        }
    }

    /// Iterates over the versions of the range.
    pub fn iter(self) -> impl Iterator<Item = i16> + Clone {
        i16::from(self.first)..=i16::from(self.last)
    }
}

/// Prints Kafka's notation: `3`, `0-3`, `2+` or `none`.
impl fmt::Display for Versions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            v if v.is_empty() => f.write_str("none"),
            Self { first, last: 255 } => write!(f, "{first}+"),
            Self { first, last } if first == last => write!(f, "{first}"),
            Self { first, last } => write!(f, "{first}-{last}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_print_as_kafka_writes_them() {
        let shown = |first, last| std::format!("{}", Versions { first, last });
        assert_eq!(shown(0, 3), "0-3");
        assert_eq!(shown(2, 255), "2+");
        assert_eq!(shown(4, 4), "4");
        assert_eq!(std::format!("{}", Versions::NONE), "none");
    }

    #[test]
    fn and_is_the_intersection() {
        let versions = |first, last| Versions { first, last };
        assert_eq!(versions(0, 3).and(versions(2, 255)), versions(2, 3));
        assert!(versions(0, 1).and(versions(2, 255)).is_empty());
        assert!(versions(0, 1).and(Versions::NONE).is_empty());
    }
}
