//! Tells the program of the problems that keep a consumer from reading, and that need a change of settings or permissions.

use crate::base::ids::TopicId;
use crate::cluster::topics::Refusal;
use crate::consumer::assignment::Assignment;
use crate::context::Context;
use crate::status::cause::{Cause, TlsFault};
use crate::status::problems::Scope;
use kafka_codec::{ApiKey, ErrorCode, Remedy};

const FORBIDDEN: Cause = Cause::Refused(ErrorCode::TopicAuthorizationFailed);

impl Assignment<'_> {
    /// Returns an obstacle to reading a topic, unless its consumer knows of one of that kind.
    ///
    /// One obstacle shows at each partition or broker, and at each retry, and other errors can come in between. So the consumer
    /// forgets the kinds that it knows only when it has no problem at all, and a forbidden topic only when it has read that.
    pub(in crate::consumer) fn next_obstacle(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
    ) -> Option<Cause> {
        let subscription = self.subscriptions.get_mut(topic)?;
        let (mut is_healthy, mut found) = (true, None);
        let mut review = |scope, cause| {
            is_healthy = false;
            if obstacle_bit(cause) & !subscription.known_obstacles != 0 {
                found = Some((scope, cause));
            }
        };
        for (scope, cause) in cx.problems.iter().filter(|(scope, _)| concerns_consumers(*scope)) {
            review(scope, cause);
        }
        // The list of problems has no room for those of many topics.
        if cx.topics.refusal(topic) == Some(Refusal::Forbidden) {
            review(Scope::Metadata(topic), FORBIDDEN);
        }
        for partition in self.partitions.of(topic) {
            if let Some(error) = partition.refusal() {
                review(partition.scope(), Cause::Refused(error));
            }
        }
        if is_healthy {
            // A rebalance takes the refusals away with the partitions, so only a Fetch response shows that the topic is allowed.
            let is_read = self.partitions.of(topic).any(|known| known.current_end().is_some());
            subscription.known_obstacles &= if is_read { 0 } else { obstacle_bit(FORBIDDEN) };
        }
        let (scope, cause) = found?;
        subscription.known_obstacles |= obstacle_bit(cause);
        // The newest problem is the one that the status shows.
        cx.problems.resolve(scope);
        cx.problems.raise(scope, cause, cx.now());
        Some(cause)
    }
}

/// Returns `true` for the activities that the consumers of all topics rely on.
fn concerns_consumers(scope: Scope) -> bool {
    match scope {
        Scope::Connection(_, api) => !matches!(
            api,
            Some(ApiKey::PRODUCE | ApiKey::INIT_PRODUCER_ID | ApiKey::DESCRIBE_PRODUCERS)
        ),
        Scope::Settings | Scope::Group | Scope::GroupLeader => true,
        Scope::Store | Scope::StoredOffsets => true,
        _ => false,
    }
}

/// Returns the bit for the kind of an obstacle, or 0 if the cause can pass by itself.
fn obstacle_bit(cause: Cause) -> u8 {
    1 << match cause {
        Cause::Authentication(error) if error.remedy() == Remedy::GiveUp => 0,
        Cause::Tls(TlsFault::Other, _) => return 0,
        Cause::Tls(..) | Cause::TlsRequired | Cause::TlsExpected | Cause::InvalidAddress => 1,
        Cause::UnsupportedApi | Cause::Undecodable(..) => 2,
        Cause::Limit(_) => 3,
        Cause::Store(_) | Cause::StoreFailed => 4,
        FORBIDDEN => 5,
        Cause::Refused(ErrorCode::GroupAuthorizationFailed) => 6,
        Cause::Refused(error) if error.remedy() == Remedy::GiveUp => 7,
        _ => return 0,
    }
}
