//! Finds out which of the producer's records a leader has.
//!
//! A broker forgets producers, and then stores a batch twice, without an error. So a batch in doubt is sent again only after
//! an [`Inquiry`], which covers all partitions of the broker at once. The few that it leaves open get a [`LogSearch`] each.

use crate::base::ids::NodeId;
use crate::connection::request::RequestWriter;
use crate::connection::response::Response;
use crate::context::Context;
use crate::persist::inquiry::{Inquiry, InquiryRequest};
use crate::persist::search::{LogSearch, SearchRequest};
use crate::producer::Producer;
use crate::producer::checkpoint::findings::{Findings, Question};
use crate::producer::partition::Partition;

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
    /// Writes the next request, if a partition that `node` leads needs recovery. Each turn has at least one inquiry and one
    /// search, but no further partition begins either in overtime.
    pub(crate) fn poll_request(
        &mut self,
        cx: &mut Context<'_>,
        producer: &mut Producer<'_>,
        node: NodeId,
        is_overtime: bool,
        out: &mut RequestWriter<'_>,
    ) -> Option<RecoveryRequest> {
        self.search.take_if(|search| search.partition(producer, Some(node)).is_none());
        if self.search.is_none() && !self.inquiry.is_under_way() {
            self.begin(cx, producer, node, is_overtime, out);
        }
        Some(RecoveryRequest(match &self.search {
            Some(search) => Kind::Search(search.write(cx, producer, out)?),
            None => Kind::Inquiry(self.inquiry.poll_request(cx, producer, node, out)?),
        }))
    }

    /// Begins an inquiry or a search, if one is due.
    fn begin(
        &mut self,
        cx: &mut Context<'_>,
        producer: &mut Producer<'_>,
        node: NodeId,
        is_overtime: bool,
        out: &RequestWriter<'_>,
    ) -> Option<()> {
        let (now, has_asked) = (cx.now(), self.has_asked);
        // An answer holds only on its connection.
        let question = |known: &Partition| {
            if has_asked { known.findings().question } else { Question::Leadership }
        };
        let is_due =
            |known: &Partition| known.recovers_at() == Some(node) && known.retry_at() <= now;
        let is_asked = |known: &Partition| {
            is_due(known)
                && match question(known) {
                    Question::Log => false,
                    Question::HighWatermark => true,
                    _ => !is_overtime || !has_asked,
                }
        };
        let may_search = !is_overtime || !self.has_searched;
        let is_searched =
            |known: &Partition| may_search && is_due(known) && question(known) == Question::Log;
        // One that keeps failing must not take each turn.
        let rank = |known: &Partition| (is_searched(known) != self.owes_search, known.retry_at());
        let waiting =
            producer.partitions().iter().filter(|(_, known)| is_asked(known) || is_searched(known));
        let (id, first) = waiting.min_by_key(|(_, known)| rank(known))?;

        self.owes_search = !is_searched(first);
        if is_searched(first) {
            let search = LogSearch::new(id, first, self.inquiry.sees_unreplicated());
            (self.search, self.has_searched) = (Some(search), true);
            return Some(());
        }
        for id in producer.partitions().ids().filter(|_| !has_asked) {
            if producer.partitions().get(id).is_some_and(|known| known.leader() == Some(node)) {
                producer.set_findings(id, Findings::default());
            }
        }
        self.has_asked = true;
        self.inquiry.begin(cx, producer, id, &is_asked, out);
        Some(())
    }

    /// Handles a response from the broker `node`.
    pub(crate) fn handle_response(
        &mut self,
        cx: &mut Context<'_>,
        producer: &mut Producer<'_>,
        node: Option<NodeId>,
        request: &mut RecoveryRequest,
        response: Response<'_>,
    ) {
        match &mut request.0 {
            Kind::Inquiry(request) => {
                self.inquiry.handle_response(cx, producer, node, request, response)
            }
            Kind::Search(request) => {
                self.search.take_if(|search| {
                    search.handle_response(cx, producer, node, request, response).is_break()
                });
            }
        }
    }

    /// Forgets what the leader has said. The checkpoint keeps the progress of a search.
    pub(crate) fn handle_disconnect(&mut self) {
        *self = Self::default();
    }
}
