//! The end of a connection: its requests in flight, its problem, and the backoff.

use crate::base::log::emit;
use crate::base::time::{NEVER, Time};
use crate::client::Client;
use crate::client::dispatch::Request;
use crate::client::session::{Session, Socket, until};
use crate::cluster::profile::Profile;
use crate::connection::response::Response;
use crate::producer::sender::readiness::Batches;
use crate::schedule::Schedule;
use crate::status::cause::{Cause, Limit};
use crate::status::problems::Scope;
use kafka_codec::ErrorCode;

/// The longest time for which a response waits at once for the program to read records.
/// The connection then closes, and the rest is fetched again.
const MAX_STALL: Time = 60_000;
/// The shortest idle time after which a NAT or a broker may have dropped a connection.
const MIN_NAT_TIMEOUT: Time = 10_000;
/// The backoff after a failed authentication with a password. Jitter takes up to half of it away.
const AUTHENTICATION_BACKOFF: u32 = 120_000;

impl Session {
    /// Returns `true` if [`poll_interruption`](Self::poll_interruption) can end the current read.
    pub(crate) fn is_interruptible(&self, client: &Client<'_>) -> bool {
        let is_kept = self.is_encrypted && client.rhythm.is_brief(self.connection.hold());
        !is_kept
            && self.connection.held_until() > client.cx.now() + client.cx.timing.turn()
            && !client.consumer.assignment().uses_group()
    }

    /// Returns the time until the connection has to close, since a Fetch request waits while the program has new work.
    ///
    /// During a read, a driver calls this again at that time, and whenever there is work for the network.
    pub(crate) fn poll_interruption(&mut self, client: &mut Client<'_>, now: u64) -> u32 {
        client.cx.clock.advance(now);
        if self.route.work_counter == client.work_counter() || !self.is_interruptible(client) {
            return u32::MAX;
        }
        client.producer.review_metadata(&mut client.cx);
        client.producer.sender_mut().begin_linger(client.cx.now(), None);
        let batch_at = client.producer.sender().next_request_at(self.route.node(), Batches::All);
        let needed_at = self.needed_at(client).min(batch_at.unwrap_or(NEVER));
        match client.producer.recovers_at(self.route.node()) || self.route.is_obsolete(&client.cx) {
            true => 0,
            false => until(client, needed_at),
        }
    }

    /// Returns the time at which to give up a response that has waited for the program `since` then.
    ///
    /// It blocks batches, heartbeats and commits, and the program may be waiting for one of them. The rest of it is fetched again later.
    pub(super) fn give_way_at(&mut self, client: &mut Client<'_>, since: Time) -> Time {
        let turn = client.cx.timing.turn();
        // A program that keeps reading ends each stall within a turn, but can take minutes for a large batch.
        if self.backpressure.is_slow(since, turn) && self.blocks_request(client) {
            return 0;
        }
        let needed_at = if client.producer.is_idle() { self.needed_at(client) } else { 0 };
        let yield_at =
            self.connection.oldest().map_or(NEVER, |request| request.yield_at(client, since));
        needed_at.min(yield_at).max(since + turn).min(since + MAX_STALL)
    }

    /// Returns `true` if a batch or a priority request is due, and has no other connection. Other Fetch requests do not count, since
    /// they are always due.
    fn blocks_request(&self, client: &mut Client<'_>) -> bool {
        let now = client.cx.now();
        client.producer.sender_mut().begin_linger(now, None);
        let mut batches = Schedule::new(&client.cx, self.route.node());
        client.producer.sender().schedule(&client.cx, &mut batches);
        batches.is_due_without_spare() || self.schedule(client).has_due_priority(now)
    }

    /// Notes that the socket is closed, or could not be opened. `failure` is the driver's reason, if it has one.
    pub(crate) fn handle_close(
        &mut self,
        client: &mut Client<'_>,
        now: u64,
        failure: Option<Cause>,
    ) {
        client.cx.clock.advance(now);
        let failure = match self.route.cluster.filter(|_| self.route.is_obsolete(&client.cx)) {
            // Its broker has named no cluster id, as in a response with an error.
            Some(id) if id.is_empty() => {
                failure.and(Some(Cause::Refused(ErrorCode::BrokerNotAvailable)))
            }
            Some(_) => failure.and(Some(Cause::ClusterReplaced)),
            None => failure.map(|cause| self.connection.diagnose().unwrap_or(cause)),
        };
        let is_redirected = self.route.has_old_bootstrap(&client.cx);
        self.close(client, self.failure().or(failure).filter(|_| !is_redirected));
    }

    /// Gives up the requests in flight. Returns the earliest time for the next attempt.
    pub(super) fn close(&mut self, client: &mut Client<'_>, failure: Option<Cause>) -> Time {
        if self.route.cluster.is_none() && !self.route.has_old_bootstrap(&client.cx) {
            self.handle_miss(client, failure);
        }
        let scope = Scope::Connection(self.route.endpoint(), self.connection.failed_api());
        let idle = self.connection.idle_time(client.cx.now());
        self.release_acknowledged(client);
        self.connection.reset(|request| {
            if let (Request::Produce(batch), Some(Cause::Authentication(_))) =
                (&mut *request, failure)
            {
                batch.set_unread();
            }
            request.handle_response(client, &mut self.route, Response::Lost)
        });
        client.producer.handle_disconnect(&mut client.cx, self.route.node());
        let retry_at = failure.map_or(0, |cause| self.handle_failure(client, scope, cause, idle));
        (self.socket, self.backpressure) = (Socket::Closed { retry_at }, Default::default());
        self.awaits_witness = false;
        client.cx.brokers.set_retry_at(retry_at);
        self.route.handle_disconnect(&mut client.cx);
        retry_at
    }

    /// Notes that the connection has not reached the cluster.
    fn handle_miss(&self, client: &mut Client<'_>, failure: Option<Cause>) {
        match (self.socket, self.route.node(), failure) {
            (Socket::Closed { .. }, ..) => return,
            // A broker closes the connection at a version that it does not support.
            (Socket::Open, Some(node), Some(_)) => {
                client.cx.brokers.set_profile(node, Profile::default())
            }
            (Socket::Opening, _, Some(Cause::Unreachable(_))) => client.trust_hints(),
            _ => {}
        }
        // This includes an attempt that the program has cut short, whose address may be silent.
        client.cx.brokers.handle_miss(self.route.endpoint());
    }

    /// Reports the failure of a connection that was `idle` before it, and returns the end of the backoff.
    fn handle_failure(
        &mut self,
        client: &mut Client<'_>,
        scope: Scope,
        cause: Cause,
        idle: Time,
    ) -> Time {
        // No work depends on a witness, and its short timeout says nothing about the link.
        if self.awaits_witness {
            emit!(info, "{}", client.cx.describe(scope, cause));
            client.forget_broker(self.route.broker());
            return 0;
        }
        let is_set_up = self.route.is_set_up();
        let has_expired = is_set_up && idle >= MIN_NAT_TIMEOUT;
        match cause {
            Cause::TimedOut if has_expired => client.cx.timing.observe_silence_after(idle),
            Cause::TimedOut => client.cx.timing.observe_timeout(is_set_up),
            _ => {}
        }
        // Brokers close idle connections, which holds nothing up.
        if is_set_up && matches!(scope, Scope::Connection(_, None)) && has_expired {
            return 0;
        }
        client.cx.raise(scope, cause);
        self.failures = self.failures.saturating_add(1);
        // A connection that has worked is reopened at once. Otherwise, another broker may know another leader.
        if is_set_up && self.failures == 1 {
            return 0;
        }
        client.forget_broker(self.route.broker());
        let mut retry_at = client.cx.retry_at(self.failures);
        if let Cause::Authentication(_)
        | Cause::Limit(Limit::Credentials | Limit::SaslMessage | Limit::SaslChallenge) = cause
            && !client.credentials.has_token()
        {
            retry_at =
                retry_at.max(client.cx.now() + client.cx.random.jitter(AUTHENTICATION_BACKOFF));
        }
        emit!(info, "next attempt to connect in {} ms", until(client, retry_at));
        retry_at
    }
}
