//! The cluster to which the client's producer ids, offsets and member id belong.

use crate::base::fingerprint::Fingerprint;
use kafka_codec::session::client_rules::ClusterKind;

/// The cluster that the client has reached last.
#[derive(Clone, Copy, Default)]
pub(crate) struct ClusterIdentity {
    /// The cluster id. It is empty until a broker has named it.
    id: Fingerprint,
    /// The number of times that the cluster was replaced.
    changes: u32,
    /// `None` until a broker has named the cluster id in this run. The store has only its fingerprint.
    kind: Option<ClusterKind>,
}

impl ClusterIdentity {
    pub(crate) fn id(self) -> Fingerprint {
        self.id
    }

    pub(crate) fn changes(self) -> u32 {
        self.changes
    }

    pub(crate) fn kind(self) -> Option<ClusterKind> {
        self.kind
    }

    pub(crate) fn set_kind(&mut self, kind: ClusterKind) {
        self.kind = Some(kind);
    }

    /// Takes a different cluster id. Returns `true` if it replaces one.
    pub(crate) fn change_to(&mut self, id: Fingerprint) -> bool {
        let is_replaced = !core::mem::replace(&mut self.id, id).is_empty();
        self.changes = self.changes.wrapping_add(is_replaced.into());
        is_replaced
    }

    /// Takes the cluster of a store. A connection that has already reached another one closes, and the next finds the change.
    pub(crate) fn restore(&mut self, id: Fingerprint, changes: u32) {
        *self = Self { id: if id.is_empty() { self.id } else { id }, changes, ..*self };
    }
}
