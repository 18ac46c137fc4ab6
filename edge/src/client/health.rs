//! Describes the client's problems, and decides when that of a connection is over.

use crate::base::ids::{Endpoint, NodeId};
use crate::client::Client;
use crate::status::Status;
use crate::status::cause::Cause;
use crate::status::problem::{Name, Problem};
use crate::status::problems::Scope;
use kafka_codec::ApiKey;

impl Client<'_> {
    pub(crate) fn status(&self) -> Status {
        Status::new(
            self.report(),
            self.cx.problems.iter().next().map(|problem| self.describe(problem)),
        )
    }

    /// Returns a snapshot of the problems, newest first.
    pub(crate) fn problems(&self) -> impl Iterator<Item = (Scope, Cause)> + use<> {
        let snapshot = self.cx.problems.clone();
        (0..).map_while(move |index| snapshot.iter().nth(index))
    }

    /// Adds the names to a problem.
    pub(crate) fn describe(&self, (scope, cause): (Scope, Cause)) -> Problem {
        let name = |bytes| Name::try_from(str::from_utf8(bytes).ok()?).ok();
        let (brokers, strings) = (&self.cx.brokers, &self.cx.strings);
        let address = match scope {
            Scope::Connection(Endpoint::Bootstrap(index), _) => {
                brokers.bootstrap(strings).nth(index.into()).and_then(name)
            }
            Scope::Connection(endpoint, _) => {
                brokers.address(strings, endpoint).and_then(|address| {
                    heapless::format!("{}:{}", address.host(), address.port()).ok()
                })
            }
            _ => None,
        };
        Problem::new(
            scope,
            cause,
            scope.topic().and_then(|topic| name(self.cx.topic_name(topic))),
            address,
        )
    }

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
