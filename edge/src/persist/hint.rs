//! The metadata of one partition, as a store caches it. `docs/spec/store-format.md` specifies the value.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::NodeId;
use crate::cluster::profile::Profile;
use kafka_codec::Uuid;

const FIELDS: usize = 10;

/// All that the first request for a partition needs, besides the broker's host name.
///
/// A wrong hint costs time, and nothing else: a request that relies on it names the topic by its id.
#[derive(Clone, Copy)]
pub(crate) struct Hint {
    /// The hash of the cluster id, the bootstrap list and the topic's name.
    pub(super) scope: Fingerprint,
    pub(super) index: i32,
    /// `true` if the client consumes the partition. The broker can then be a follower.
    pub(super) is_consumed: bool,
    pub(super) topic_id: Uuid,
    pub(super) partition_count: i32,
    pub(super) node: NodeId,
    pub(super) port: u16,
    pub(super) leader_epoch: i32,
    pub(super) profile: Profile,
    /// The Unix time of the metadata in seconds, or 0 if it is not known.
    pub(super) refreshed_at: u32,
}

impl Hint {
    pub(super) fn fields(&self) -> [u64; FIELDS] {
        let topic_id = u128::from_be_bytes(self.topic_id.0);
        [
            self.scope.pack(),
            (self.index as u64) << 1 | u64::from(self.is_consumed),
            (topic_id >> 64) as u64,
            topic_id as u64,
            self.partition_count as u64,
            self.node.get() as u64,
            self.port.into(),
            (self.leader_epoch.wrapping_add(1) as u32).into(),
            self.profile.pack(),
            self.refreshed_at.into(),
        ]
    }

    /// Returns `None` if the fields are those of a free key, or make no sense.
    pub(super) fn from_fields(fields: &[u64; FIELDS]) -> Option<Self> {
        let [scope, partition, high, low, count, node, port, epoch, profile, refreshed_at] =
            *fields;
        let hint = Self {
            scope: Fingerprint::unpack(scope),
            index: (partition >> 1).try_into().ok()?,
            is_consumed: partition & 1 != 0,
            topic_id: Uuid((u128::from(high) << 64 | u128::from(low)).to_be_bytes()),
            partition_count: count.try_into().ok()?,
            node: NodeId::new(node.try_into().ok()?)?,
            port: port.try_into().ok()?,
            leader_epoch: (epoch as i32).wrapping_sub(1),
            profile: Profile::unpack(profile),
            refreshed_at: refreshed_at as u32,
        };
        (scope != 0 && hint.index < hint.partition_count).then_some(hint)
    }

    /// Returns a hash of all but the time.
    pub(super) fn digest(&self, host: &[u8]) -> u32 {
        let fields = Self { refreshed_at: 0, ..*self }.fields();
        fields
            .iter()
            .fold(Fingerprint::of(host), |hash, field| hash.extend(&field.to_le_bytes()))
            .pack() as u32
    }
}
