//! Sets of versions, printed in the notation of Kafka. Uses no other module.

use kafka_codec::schema::Versions;
use std::collections::BTreeSet;

/// A set of versions of a message.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Set(BTreeSet<i16>);

impl Set {
    /// Returns the versions that are in both sets.
    pub(crate) fn and(&self, other: &Self) -> Self {
        Self(self.0.intersection(&other.0).copied().collect())
    }

    /// Returns the versions that are in either set.
    pub(crate) fn or(&self, other: &Self) -> Self {
        self.iter().chain(other.iter()).collect()
    }

    /// Returns the versions that are not in `other`.
    pub(crate) fn without(&self, other: &Self) -> Self {
        Self(self.0.difference(&other.0).copied().collect())
    }

    /// Returns the versions of the set that are in `range`.
    pub(crate) fn within(&self, range: Versions) -> Self {
        self.0
            .iter()
            .copied()
            .filter(|v| u8::try_from(*v).is_ok_and(|v| range.contains(v)))
            .collect()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn contains(&self, version: i16) -> bool {
        self.0.contains(&version)
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns an iterator over the versions, in order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = i16> {
        self.0.iter().copied()
    }

    /// Returns a set of only the highest version.
    pub(crate) fn highest(&self) -> Self {
        self.0.last().copied().into_iter().collect()
    }

    /// Returns the first and the last version of each range without gaps.
    pub(crate) fn runs(&self) -> Vec<(i16, i16)> {
        let mut runs: Vec<(i16, i16)> = vec![];
        for version in self.iter() {
            match runs.last_mut() {
                Some((_, end)) if *end + 1 == version => *end = version,
                _ => runs.push((version, version)),
            }
        }
        runs
    }

    /// Returns the set in the notation of Kafka: `none`, `3`, `0-3, 5`. If `of` is given and the set
    /// contains its highest version, the last range is open: `5+`.
    pub(crate) fn show(&self, of: Option<&Self>) -> String {
        let last = of.and_then(|of| of.0.last());
        let runs = self.runs();
        let show = |(first, end): (i16, i16)| match end {
            end if Some(&end) == last => format!("{first}+"),
            end if first == end => first.to_string(),
            _ => format!("{first}-{end}"),
        };
        match runs.is_empty() {
            true => "none".into(),
            false => runs.into_iter().map(show).collect::<Vec<_>>().join(", "),
        }
    }
}

impl FromIterator<i16> for Set {
    fn from_iter<I: IntoIterator<Item = i16>>(versions: I) -> Self {
        Self(versions.into_iter().collect())
    }
}

impl From<Versions> for Set {
    /// Returns all versions in a range, which must have an end.
    fn from(range: Versions) -> Self {
        range.iter().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shows_runs_and_open_ends() {
        let all: Set = (0..=9).collect();
        let some: Set = [1, 2, 3, 5, 8, 9].into_iter().collect();
        assert_eq!(some.show(None), "1-3, 5, 8-9");
        assert_eq!(some.show(Some(&all)), "1-3, 5, 8+");
        assert_eq!(all.highest().show(Some(&all)), "9+");
        assert_eq!(Set::default().show(Some(&all)), "none");
        assert_eq!(all.within(Versions { first: 7, last: 255 }), (7..=9).collect());
        assert!(all.within(Versions::NONE).is_empty());
    }
}
