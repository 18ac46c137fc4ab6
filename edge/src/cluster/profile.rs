//! The API versions of brokers, remembered from one connection to the next.

use crate::base::ids::NodeId;
use kafka_codec::ApiKey;
use kafka_codec::session::ApiVersions;

/// The version from which Produce names a topic by its id.
pub(crate) const PRODUCE_WITH_IDS: u8 = 13;
/// The version from which Fetch does.
pub(crate) const FETCH_WITH_IDS: u8 = 13;

/// The APIs of a client without a group. Their order is part of the store format.
const APIS: [ApiKey; 9] = [
    ApiKey::PRODUCE,
    ApiKey::FETCH,
    ApiKey::LIST_OFFSETS,
    ApiKey::METADATA,
    ApiKey::SASL_HANDSHAKE,
    ApiKey::INIT_PRODUCER_ID,
    ApiKey::OFFSET_FOR_LEADER_EPOCH,
    ApiKey::SASL_AUTHENTICATE,
    ApiKey::DESCRIBE_PRODUCERS,
];
const BITS: usize = 5;
const MASK: u64 = (1 << BITS) - 1;

/// The newest version of each API that a broker supports, plus 1, in five bits each. By default, nothing is known.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) struct Profile(u64);

impl Profile {
    pub(crate) fn of(versions: &ApiVersions) -> Self {
        Self(APIS.iter().rev().fold(0, |bits, api| {
            let range = versions.get(*api);
            bits << BITS | if range.is_empty() { 0 } else { (u64::from(range.last) + 1).min(MASK) }
        }))
    }

    pub(crate) fn apply_to(self, versions: &mut ApiVersions) {
        let mut bits = self.0;
        for api in APIS {
            versions.set(api, 0, (bits & MASK) as i16 - 1);
            bits >>= BITS;
        }
    }

    pub(crate) fn is_known(self) -> bool {
        self != Self::default()
    }

    pub(crate) fn produces_by_id(self) -> bool {
        self.0 & MASK > PRODUCE_WITH_IDS.into()
    }

    pub(crate) fn pack(self) -> u64 {
        self.0
    }

    pub(crate) fn unpack(number: u64) -> Self {
        Self(number)
    }
}

/// The profiles of the last few brokers, newest first.
#[derive(Default)]
pub(crate) struct Profiles([Option<(NodeId, Profile)>; 4]);

impl Profiles {
    pub(crate) fn get(&self, node: NodeId) -> Profile {
        self.0
            .iter()
            .flatten()
            .find(|known| known.0 == node)
            .map(|known| known.1)
            .unwrap_or_default()
    }

    pub(crate) fn set(&mut self, node: NodeId, profile: Profile) {
        let mut moved = Some((node, profile));
        for entry in &mut self.0 {
            core::mem::swap(entry, &mut moved);
            if moved.is_none_or(|(old, _)| old == node) {
                break;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_profile_keeps_the_newest_versions_and_the_missing_apis() {
        let (mut versions, mut restored) = (ApiVersions::NONE, ApiVersions::NONE);
        versions.set(ApiKey::PRODUCE, 3, 13);
        versions.set(ApiKey::FETCH, 4, 200);
        versions.set(ApiKey::DESCRIBE_PRODUCERS, 0, 0);
        let profile = Profile::of(&versions);
        profile.apply_to(&mut restored);
        let newest = Vec::from_iter(restored.iter().map(|(api, range)| (api, range.last)));
        assert_eq!(
            newest,
            [(ApiKey::PRODUCE, 13), (ApiKey::FETCH, 30), (ApiKey::DESCRIBE_PRODUCERS, 0)]
        );
        assert_eq!((profile.pack(), profile.produces_by_id()), (1 << 40 | 31 << 5 | 14, true));
    }
}
