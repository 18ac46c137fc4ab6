//! Fetch sessions (KIP-227), in which a request lists only the partitions whose offsets have changed, and a response only those
//! with news. Without one, each poll of 1,000 quiet partitions takes 70 KB.
//!
//! A broker has few sessions for all of its clients, so the consumer asks for one only for many partitions, and only while it has
//! read them to their ends. Any other change than that of an offset ends the session, or replaces it.

use crate::base::ids::{ConnectionId, NodeId};
use crate::cluster::topics::TopicTag;
use crate::consumer::partition::AssignmentId;
use crate::consumer::request::ConsumerRequest;
use crate::consumer::table::AssignedPartitions;
use kafka_codec::ErrorCode;

/// The lowest number of partitions for which a session is worth its slot in the broker's cache.
const MIN_PARTITIONS: usize = 32;

/// The epoch of a request that begins a session, and of one that is in none. Both end the session that they name.
const INITIAL_EPOCH: i32 = 0;
const FINAL_EPOCH: i32 = -1;

/// The session of each connection.
#[derive(Default)]
pub(super) struct FetchSessions([FetchSession; ConnectionId::COUNT]);

#[derive(Default)]
struct FetchSession {
    node: Option<NodeId>,
    /// The id that the broker has named, or 0.
    id: i32,
    /// The epoch of the last request.
    epoch: i32,
    /// `true` if that has had a response without an error.
    is_confirmed: bool,
    /// The partitions as the broker knows them, in the order of the table.
    entries: Vec<Entry>,
}

struct Entry {
    /// The partition, its topic id, its leader epoch and its `partition_max_bytes`.
    settings: (AssignmentId, TopicTag, i32, usize),
    offset: Option<i64>,
}

impl FetchSessions {
    /// Returns the session id and the epoch for a request, and marks the partitions that it need not list.
    pub(super) fn begin(
        &mut self,
        request: &ConsumerRequest,
        node: NodeId,
        max_bytes: usize,
        partitions: &mut AssignedPartitions<'_>,
    ) -> Option<(i32, i32)> {
        let session = self.0.get_mut(request.connection.index())?;
        if session.node != Some(node) {
            *session = FetchSession { node: Some(node), ..FetchSession::default() };
        }
        let requested = || partitions.values().filter(|known| request.includes(known));
        let is_wanted = !request.seeks_end
            && requested().nth(MIN_PARTITIONS - 1).is_some()
            && requested().all(|known| !known.is_failing());
        let entries = requested().take_while(|_| is_wanted).map(|known| Entry {
            settings: (known.id(), known.lineage().topic(), known.leader_epoch(), max_bytes),
            offset: known.fetch_offset(),
        });
        let old = core::mem::replace(&mut session.entries, entries.collect());
        let is_same = (old.iter().map(|entry| entry.settings))
            .eq(session.entries.iter().map(|entry| entry.settings));
        let is_alive = core::mem::take(&mut session.is_confirmed) && session.id != 0;
        if !(is_wanted && is_same && is_alive) {
            session.epoch = if is_wanted { INITIAL_EPOCH } else { FINAL_EPOCH };
            return Some((session.id, session.epoch));
        }
        for (old, new) in old.iter().zip(&session.entries) {
            if old.offset == new.offset {
                partitions.get_mut(new.settings.0)?.unlist();
            }
        }
        session.epoch = session.epoch.checked_add(1).unwrap_or(1);
        Some((session.id, session.epoch))
    }

    pub(super) fn set_id(&mut self, connection: ConnectionId, id: i32) {
        if let Some(session) = self.0.get_mut(connection.index()) {
            session.id = id;
        }
    }

    /// Ends a response, and clears its `error` if a request in a new session does not get that. Returns `true` if the response
    /// also stands for the partitions that it has left out.
    pub(super) fn end(&mut self, connection: ConnectionId, error: &mut ErrorCode) -> bool {
        let Some(session) = self.0.get_mut(connection.index()) else { return false };
        session.is_confirmed = *error == ErrorCode::None;
        let is_incremental = session.epoch > INITIAL_EPOCH;
        if is_incremental
            && let ErrorCode::FetchSessionIdNotFound
            | ErrorCode::InvalidFetchSessionEpoch
            | ErrorCode::FetchSessionTopicIdError = *error
        {
            *error = ErrorCode::None;
        }
        is_incremental && session.is_confirmed && session.id != 0
    }
}
