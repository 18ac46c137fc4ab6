//! The intended differences, each with its reason.
//!
//! An entry that no longer matches any difference is an error, so the list is always up to date.
//! Uses `compare` for the type of a difference.

mod list;

pub(crate) use list::{INTENDED, RENAMED};

use crate::compare::{Comparison, Difference, NEWEST, series};

/// Differences with one reason.
pub(crate) struct Intended {
    /// The releases that have these differences, without the patch number.
    pub(crate) releases: &'static [(u32, u32)],
    /// The reason for our definition.
    pub(crate) reason: &'static str,
    /// For each difference: the place, the fact, the value in the release, and our value.
    pub(crate) facts: &'static [(&'static str, &'static str, &'static str, &'static str)],
}

/// A message or field that has another name in a release.
pub(crate) struct Renamed {
    /// The releases that have the old name, without the patch number.
    pub(crate) releases: &'static [(u32, u32)],
    /// The name in Kafka: a message, or the path of a field, such as
    /// `ListConfigResourcesResponse.config_resources.name`. In a path, only the last part is Kafka's
    /// name. The parts before it are our names.
    pub(crate) theirs: &'static str,
    /// Our name.
    pub(crate) ours: &'static str,
    /// The reason for our name.
    pub(crate) reason: &'static str,
}

impl Renamed {
    /// Returns `true` if this version of Kafka has the old name.
    pub(crate) fn applies_to(&self, version: &str) -> bool {
        applies_to(self.releases, version)
    }
}

/// Returns `true` if a version belongs to one of these releases. A release newer than those that we
/// support is expected to have the same differences as the newest of them.
fn applies_to(releases: &[(u32, u32)], version: &str) -> bool {
    series(version).is_some_and(|series| releases.contains(&series.min(NEWEST)))
}

/// The differences of a comparison, compared with the list.
#[derive(Default)]
pub(crate) struct Sorted {
    /// The differences that are in the list, with their reasons.
    pub(crate) intended: Vec<(Difference, &'static str)>,
    /// The differences that are not in the list.
    pub(crate) unintended: Vec<Difference>,
    /// The entries of the list that match no difference.
    pub(crate) stale: Vec<String>,
}

/// Splits the differences into intended and unintended ones.
pub(crate) fn sort(
    comparison: &Comparison,
    version: &str,
    intended: &[Intended],
    renames: &[Renamed],
) -> Sorted {
    let mut facts: Vec<_> = intended
        .iter()
        .filter(|intended| applies_to(intended.releases, version))
        .flat_map(|intended| intended.facts.iter().map(|fact| (*fact, intended.reason)))
        .collect();
    let mut sorted = Sorted::default();
    for difference in &comparison.differences {
        let Difference { place, what, theirs, ours, .. } = difference;
        let fact = (place.as_str(), *what, theirs.as_str(), ours.as_str());
        match facts.iter().position(|(intended, _)| *intended == fact) {
            Some(index) => sorted.intended.push((difference.clone(), facts.swap_remove(index).1)),
            None => sorted.unintended.push(difference.clone()),
        }
    }
    for ((place, what, ..), reason) in facts {
        sorted.stale.push(format!("{place}: {what} ({reason})"));
    }
    for (index, renamed) in renames.iter().enumerate() {
        if renamed.applies_to(version) && !comparison.renamed.contains(&index) {
            let Renamed { theirs, ours, reason, .. } = renamed;
            sorted.stale.push(format!("{theirs}: called {ours} ({reason})"));
        }
    }
    sorted
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIST: &[Intended] = &[Intended {
        releases: &[(4, 4)],
        reason: "because",
        facts: &[("A.b", "type", "int8", "int16"), ("A.c", "type", "int8", "int16")],
    }];
    const NAMES: &[Renamed] =
        &[Renamed { releases: &[(4, 4)], theirs: "X", ours: "Y", reason: "because" }];

    fn difference(place: &str) -> Difference {
        let (theirs, ours) = ("int8".into(), "int16".into());
        Difference { place: place.into(), what: "type", theirs, ours, new: None }
    }

    #[test]
    fn an_entry_that_finds_nothing_is_stale() {
        let differences = vec![difference("A.b"), difference("B.b")];
        let comparison = Comparison { differences, ..Comparison::default() };
        let sorted = sort(&comparison, "4.4.1", LIST, NAMES);
        assert_eq!(sorted.intended, [(difference("A.b"), "because")]);
        assert_eq!(sorted.unintended, [difference("B.b")]);
        assert_eq!(sorted.stale, ["A.c: type (because)", "X: called Y (because)"]);
    }

    #[test]
    fn entries_hold_for_their_releases_and_beyond_the_newest() {
        let differences = vec![difference("A.b")];
        let comparison = Comparison { differences, renamed: vec![0], ..Comparison::default() };
        let sorted = sort(&comparison, "4.5.0", LIST, NAMES);
        assert_eq!((sorted.intended.len(), sorted.unintended.len(), sorted.stale.len()), (1, 0, 1));
        let sorted = sort(&comparison, "4.3.0", LIST, NAMES);
        assert_eq!((sorted.intended.len(), sorted.unintended.len(), sorted.stale.len()), (0, 1, 0));
    }
}
