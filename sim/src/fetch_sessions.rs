//! Fetch sessions (KIP-227).

use crate::error::{Result, ensure};
use crate::topics::Key;
use kafka_codec::api::fetch::{FetchPartition, FetchRequest};
use kafka_codec::{ErrorCode, Uuid};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// A partition that a client reads from.
#[derive(Clone, Debug)]
pub(crate) struct Wanted {
    topic: Rc<str>,
    topic_id: Uuid,
    pub(crate) part: FetchPartition<'static>,
}

impl Wanted {
    pub(crate) fn key(&self) -> Key<'_> {
        Key { name: &self.topic, id: self.topic_id }
    }
}

#[derive(Clone, Debug)]
struct Session {
    node: i32,
    /// `true` if topics have ids instead of names.
    by_id: bool,
    next_epoch: i32,
    wanted: Vec<Wanted>,
}

/// The fetch sessions by id, in which brokers remember what a consumer reads (KIP-227).
#[derive(Clone, Debug, Default)]
pub(crate) struct Sessions {
    sessions: BTreeMap<i32, Session>,
    last_id: i32,
}

impl Sessions {
    /// Begins or continues a session. Returns its id, or 0 if the client wants none, and the partitions to read.
    pub(crate) fn enter(
        &mut self,
        node: i32,
        by_id: bool,
        request: &FetchRequest,
    ) -> Result<(i32, Vec<Wanted>)> {
        let (id, epoch) = (request.session_id, request.session_epoch);
        if epoch <= 0 {
            self.sessions.remove(&id);
            let mut wanted = Vec::new();
            add(&mut wanted, request);
            if epoch < 0 {
                return Ok((0, wanted));
            }
            self.last_id += 1;
            let session = Session { node, by_id, next_epoch: 1, wanted: wanted.clone() };
            self.sessions.insert(self.last_id, session);
            return Ok((self.last_id, wanted));
        }
        let session = self.sessions.get_mut(&id).filter(|session| session.node == node);
        let session = session.ok_or(ErrorCode::FetchSessionIdNotFound)?;
        ensure(session.next_epoch == epoch, ErrorCode::InvalidFetchSessionEpoch)?;
        ensure(session.by_id == by_id, ErrorCode::FetchSessionTopicIdError)?;
        session.next_epoch = epoch.checked_add(1).unwrap_or(1);
        for topic in request.forgotten_topics_data {
            session.wanted.retain(|old| {
                let is_same = old.key() == Key { name: topic.topic, id: topic.topic_id };
                !is_same || topic.partitions.iter().all(|partition| partition != old.part.partition)
            });
        }
        add(&mut session.wanted, request);
        Ok((id, session.wanted.clone()))
    }
}

/// Adds the partitions of a request, which replace older ones.
fn add(wanted: &mut Vec<Wanted>, request: &FetchRequest) {
    for topic in request.topics {
        let name = Rc::from(topic.topic);
        for part in topic.partitions {
            let part = new!(FetchPartition {
                partition: part.partition,
                fetch_offset: part.fetch_offset,
                partition_max_bytes: part.partition_max_bytes,
                current_leader_epoch: part.current_leader_epoch,
                last_fetched_epoch: part.last_fetched_epoch
            });
            wanted.push(Wanted { topic: Rc::clone(&name), topic_id: topic.topic_id, part });
        }
    }
    // Of several entries for a partition, the last one counts.
    let mut seen = BTreeSet::new();
    wanted.reverse();
    wanted.retain(|own| seen.insert((own.part.partition, own.topic_id, Rc::clone(&own.topic))));
    wanted.reverse();
}
