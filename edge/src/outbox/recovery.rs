//! Finds out which of the producer's records a leader has.
//!
//! A batch is *in doubt* if it may be in the log, but is not acknowledged. Sending it again is not always safe: a broker
//! forgets a producer after some time, and then appends a repeated batch a second time, without an error. So unless the
//! batch is so recent that the broker is certain to recognize it, the client first asks the leader. One [`Inquiry`] covers
//! all of the broker's partitions that need recovery. If the answers do not settle a partition, a [`LogSearch`] reads its
//! log.
//!
//! A request of an earlier connection can still arrive after the inquiry. The retry has the same sequence numbers, so the broker
//! drops whichever comes second, as long as it remembers the producer.
//!
//! The [`inquiry`] and the [`search`] read and change the partitions through [`subjects`], and write their ListOffsets
//! requests with [`offsets`]. The [`scanner`] finds the producer's batches in a log. [`format1`] hashes the records of those
//! batches, so that they can be compared with records that release 0.1.0 has left in the store.

mod format1;
mod inquiry;
mod offsets;
mod scanner;
mod search;
pub(crate) mod subjects;

use crate::base::ids::NodeId;
use crate::connection::request::RequestWriter;
use crate::connection::response::Response;
use crate::context::Context;
use crate::outbox::catalog::Catalog;
use crate::outbox::checkpoint::findings::{Findings, Question};
use crate::outbox::recovery::inquiry::{Inquiry, InquiryRequest};
use crate::outbox::recovery::search::{LogSearch, SearchRequest};
use crate::outbox::recovery::subjects::Subjects;
use crate::outbox::stored_partition::StoredPartition;
use crate::producer::sender::Sender;
use crate::schedule::Schedule;

/// The recovery on one connection.
#[derive(Default)]
pub(crate) struct Recovery {
    inquiry: Inquiry,
    search: Option<LogSearch>,
    /// `true` if an inquiry has begun on this connection.
    has_asked: bool,
    /// `true` if a search has.
    has_searched: bool,
    /// `true` if a search comes before the next inquiry. They take turns.
    owes_search: bool,
}

/// A request of the recovery in flight.
pub(crate) struct RecoveryRequest(Kind);

enum Kind {
    Inquiry(InquiryRequest),
    Search(SearchRequest),
}

impl RecoveryRequest {
    /// Returns `true` if the next request of the recovery does not depend on the response.
    pub(crate) fn allows_pipelining(&self) -> bool {
        matches!(&self.0, Kind::Inquiry(request) if !request.is_last())
    }
}

impl Recovery {
    /// Schedules the recovery of partitions that have no batch that would lead a connection to their leader.
    pub(crate) fn schedule(
        catalog: &Catalog<'_>,
        sender: &Sender<'_>,
        cx: &Context<'_>,
        schedule: &mut Schedule,
    ) {
        for partition in
            catalog.partitions(sender).filter(|partition| partition.recovers_at().is_some())
        {
            if partition.reserved() > 0 && partition.queue().is_empty() {
                schedule.add(cx, partition.leader(), partition.retry_at());
            }
        }
    }

    /// Returns `true` if the broker `node` has to be asked about a partition.
    pub(crate) fn is_needed_at(
        catalog: &Catalog<'_>,
        sender: &Sender<'_>,
        node: Option<NodeId>,
    ) -> bool {
        catalog.partitions(sender).any(|partition| partition.recovers_at() == node)
    }

    /// Writes the next request, if a partition that `node` leads needs recovery.
    ///
    /// If it `is_overtime`, the connection is due at another broker, so only its first inquiry and its first search may begin.
    pub(crate) fn poll_request(
        &mut self,
        cx: &mut Context<'_>,
        subjects: &mut Subjects<'_, '_>,
        node: NodeId,
        is_overtime: bool,
        out: &mut RequestWriter<'_>,
    ) -> Option<RecoveryRequest> {
        self.search.take_if(|search| search.partition(subjects, Some(node)).is_none());
        if self.search.is_none() && !self.inquiry.is_under_way() {
            self.begin(cx, subjects, node, is_overtime, out);
        }
        Some(RecoveryRequest(match &self.search {
            Some(search) => Kind::Search(search.write(cx, subjects, out)?),
            None => Kind::Inquiry(self.inquiry.poll_request(cx, subjects, node, out)?),
        }))
    }

    /// Begins an inquiry or a search, if one is due.
    fn begin(
        &mut self,
        cx: &mut Context<'_>,
        subjects: &mut Subjects<'_, '_>,
        node: NodeId,
        is_overtime: bool,
        out: &RequestWriter<'_>,
    ) -> Option<()> {
        let (now, has_asked) = (cx.now(), self.has_asked);
        // The answers of an unfinished inquiry hold only on their connection.
        let question = |partition: StoredPartition<'_>| {
            if has_asked { partition.findings().question } else { Question::Leadership }
        };
        let is_due = |partition: StoredPartition<'_>| {
            partition.recovers_at() == Some(node) && partition.retry_at() <= now
        };
        let is_asked = |partition: StoredPartition<'_>| {
            is_due(partition)
                && match question(partition) {
                    Question::Log => false,
                    Question::HighWatermark => true,
                    _ => !is_overtime || !has_asked,
                }
        };
        let may_search = !is_overtime || !self.has_searched;
        let is_searched = |partition: StoredPartition<'_>| {
            may_search && is_due(partition) && question(partition) == Question::Log
        };
        // One that keeps failing must not take each turn.
        let rank = |partition: StoredPartition<'_>| {
            (is_searched(partition) != self.owes_search, partition.retry_at())
        };
        let waiting = subjects
            .iter()
            .filter(|(_, partition)| is_asked(*partition) || is_searched(*partition));
        let (id, first) = waiting.min_by_key(|(_, partition)| rank(*partition))?;

        self.owes_search = !is_searched(first);
        if is_searched(first) {
            let search = LogSearch::new(id, first, self.inquiry.sees_unreplicated());
            (self.search, self.has_searched) = (Some(search), true);
            return Some(());
        }
        for id in subjects.ids().filter(|_| !has_asked) {
            if subjects.get(id).is_some_and(|partition| partition.leader() == Some(node)) {
                subjects.set_findings(id, Findings::default());
            }
        }
        self.has_asked = true;
        self.inquiry.begin(cx, subjects, id, &is_asked, out);
        Some(())
    }

    /// Handles a response from the broker `node`.
    pub(crate) fn handle_response(
        &mut self,
        cx: &mut Context<'_>,
        subjects: &mut Subjects<'_, '_>,
        node: Option<NodeId>,
        request: &mut RecoveryRequest,
        response: Response<'_>,
    ) {
        match &mut request.0 {
            Kind::Inquiry(request) => {
                self.inquiry.handle_response(cx, subjects, node, request, response)
            }
            Kind::Search(request) => {
                self.search.take_if(|search| {
                    search.handle_response(cx, subjects, node, request, response).is_break()
                });
            }
        }
    }

    /// Forgets what the leader has said. The checkpoint keeps the progress of a search.
    pub(crate) fn handle_disconnect(&mut self) {
        *self = Self::default();
    }
}
