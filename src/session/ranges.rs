//! The versions of each API that a broker supports.

use crate::api::API_COUNT;
use crate::api::api_versions::ApiVersionsResponse;
use crate::schema::{ApiKey, Versions};
use core::fmt;

/// The versions of each of Kafka's APIs that one broker supports. Takes two bytes for each API.
///
/// A connection's `session().versions_of` also knows APIs that Kafka does not have.
#[derive(Clone)]
pub struct ApiVersions {
    ranges: [Range; API_COUNT],
    /// `true` if the broker has listed all APIs that it supports.
    pub(crate) is_complete: bool,
}

/// The versions from `first` up to, but not including, `end`. An empty range is all zeros, so that an empty
/// table in a `static` takes no flash.
#[derive(Clone, Copy)]
struct Range {
    first: u8,
    end: u8,
}

impl Range {
    const NONE: Self = Self { first: 0, end: 0 };

    const fn of(Versions { first, last }: Versions) -> Self {
        if first <= last { Self { first, end: last + 1 } } else { Self::NONE }
    }

    const fn versions(self) -> Versions {
        if self.end == 0 {
            return Versions::NONE;
        }
        Versions { first: self.first, last: self.end - 1 }
    }
}

impl ApiVersions {
    /// A table in which no versions are known.
    pub const NONE: Self = Self { ranges: [Range::NONE; API_COUNT], is_complete: false };

    /// Returns the versions of an API, or [`Versions::NONE`] if the broker does not have the API or its
    /// versions are not known yet.
    pub fn get(&self, api_key: ApiKey) -> Versions {
        let place = usize::try_from(api_key.0).ok().and_then(|key| self.ranges.get(key));
        place.map_or(Versions::NONE, |range| range.versions())
    }

    /// Sets the versions of an API that the broker supports. Ignores API keys that Kafka 4.4 does not have,
    /// and versions outside of 0 to 254.
    pub fn set(&mut self, api_key: ApiKey, first: i16, last: i16) {
        if let Some(place) = self.place(api_key) {
            *place = Range::of(clamped(first, last));
        }
    }

    /// Removes all versions of an API that are not within `bounds`.
    pub fn narrow(&mut self, api_key: ApiKey, bounds: Versions) {
        if let Some(place) = self.place(api_key) {
            *place = Range::of(place.versions().and(bounds));
        }
    }

    /// Returns the keys and versions of the APIs that the broker supports.
    pub fn iter(&self) -> impl Iterator<Item = (ApiKey, Versions)> {
        let ranges = self.ranges.iter().enumerate();
        let all = ranges.map(|(key, range)| (ApiKey(key as i16), range.versions()));
        all.filter(|(_, versions)| !versions.is_empty())
    }

    /// Returns `true` if the table has a place for this API.
    #[cfg(any(feature = "embedded-io", feature = "embedded-io-async"))]
    pub(crate) fn holds(api_key: ApiKey) -> bool {
        usize::try_from(api_key.0).is_ok_and(|key| key < API_COUNT)
    }

    fn place(&mut self, api_key: ApiKey) -> Option<&mut Range> {
        self.ranges.get_mut(usize::try_from(api_key.0).ok()?)
    }
}

/// Returns the versions from `first` to `last` that a [`Range`] can hold.
#[inline(always)]
pub(super) fn clamped(first: i16, last: i16) -> Versions {
    match (first.clamp(0, LAST + 1), last.clamp(-1, LAST)) {
        (first, last) if first <= last => Versions { first: first as u8, last: last as u8 },
        _ => Versions::NONE,
    }
}

/// The highest version that a [`Range`] can hold, since its end has to fit in a byte.
const LAST: i16 = u8::MAX as i16 - 1;

impl Default for ApiVersions {
    fn default() -> Self {
        Self::NONE
    }
}

impl From<&ApiVersionsResponse<'_>> for ApiVersions {
    fn from(response: &ApiVersionsResponse<'_>) -> Self {
        let mut ranges = Self::NONE;
        for api in response.api_keys {
            ranges.set(ApiKey(api.api_key), api.min_version, api.max_version);
        }
        ranges.is_complete = true;
        ranges
    }
}

impl fmt::Debug for ApiVersions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_of_any_numbers_are_kept_within_a_byte() {
        let mut ranges = ApiVersions::NONE;
        assert_eq!(API_COUNT, 95);
        for (first, last, expected) in [
            (0, 3, (0, 3)),
            (2, 2, (2, 2)),
            (-5, 3, (0, 3)),
            (0, i16::MAX, (0, 254)),
            (254, 255, (254, 254)),
        ] {
            ranges.set(ApiKey(94), first, last);
            let expected = Versions { first: expected.0, last: expected.1 };
            assert_eq!(ranges.get(ApiKey(94)), expected, "{first}-{last}");
        }
        for (first, last) in
            [(3, 2), (255, 255), (i16::MAX, i16::MAX), (i16::MIN, -1), (0, i16::MIN)]
        {
            ranges.set(ApiKey(94), first, last);
            assert!(ranges.get(ApiKey(94)).is_empty(), "{first}-{last}");
        }
        ranges.set(ApiKey(95), 0, 1);
        ranges.set(ApiKey(-1), 0, 1);
        ranges.set(ApiKey(i16::MIN), 0, 1);
        assert_eq!(ranges.iter().count(), 0);
        ranges.set(ApiKey(3), 4, 9);
        ranges.narrow(ApiKey(3), Versions { first: 5, last: 255 });
        ranges.narrow(ApiKey(4), Versions { first: 0, last: 255 });
        assert_eq!(std::format!("{ranges:?}"), "{ApiKey(3): Versions { first: 5, last: 9 }}");
        ranges.narrow(ApiKey(3), Versions { first: 0, last: 4 });
        assert!(ranges.get(ApiKey(3)).is_empty());
    }
}
