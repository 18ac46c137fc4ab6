//! Decides when the problem of a connection is over.

use crate::base::ids::{Endpoint, NodeId};
use crate::client::Client;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use kafka_codec::ApiKey;

impl Client<'_> {
    /// Ends the problems that a response disproves, and those that have expired. `is_progress` is `true` if it got work done.
    pub(super) fn review_problems(&mut self, from: Endpoint, api: ApiKey, is_progress: bool) {
        while let Some(scope) = self.cx.problems.find_ended(self.cx.now(), |scope, cause| {
            let Scope::Connection(endpoint, failed) = scope else { return false };
            // Any response shows that bootstrapping has worked.
            let Endpoint::Broker(node) = endpoint else { return true };
            // A broker that responds to Metadata may still fail at each Produce request.
            let was_sent = !matches!(cause, Cause::UnsupportedApi | Cause::Limit(_));
            let is_disproved = failed.is_none_or(|failed| failed == api) || is_progress && was_sent;
            endpoint == from && is_disproved || !self.may_need_broker(node)
        }) {
            self.cx.resolve(scope);
        }
    }

    /// Returns `true` if a part has work for a broker, or still looks for a leader in its place.
    fn may_need_broker(&self, node: NodeId) -> bool {
        let awaits_leader = |(topic, _)| {
            self.needs_topic(topic) && !self.cx.problems.contains(Scope::Metadata(topic))
        };
        self.producer.needs_broker(node)
            || self.consumer.needs_broker(node)
            || self.member.needs_broker(node)
            || self.cx.topics.stale().any(awaits_leader)
    }
}
