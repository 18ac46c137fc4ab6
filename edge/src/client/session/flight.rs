//! Writes the requests that share a round trip. They leave in one write, since TCP would hold a second one back.

use crate::base::time::Time;
use crate::client::Client;
use crate::client::dispatch::Request;
use crate::client::route::Opening;
use crate::client::session::Session;

/// The longest time for which a new connection waits for the store to provide its first batch.
const MAX_FIRST_WAIT: Time = 1_000;

impl Session {
    /// Returns `true` if the connection has sent nothing yet, and a batch is about to be ready.
    pub(super) fn awaits_first_batch(&self, client: &mut Client<'_>) -> bool {
        let (Opening::Pending, Some(hooks), Some(node)) =
            (self.route.opening, client.optional.store, self.route.node())
        else {
            return false;
        };
        self.connection.is_idle()
            && (self.connection.is_ready() || client.credentials.is_plain())
            && self.connection.idle_time(client.cx.now()) < MAX_FIRST_WAIT
            && (hooks.awaits_batch)(client, node)
    }

    /// Writes the next requests to the start of `buffer`, if there are any, and returns their size.
    pub(super) fn poll_flight(
        &mut self,
        client: &mut Client<'_>,
        buffer: &mut [u8],
    ) -> Option<usize> {
        let mut len = self.poll_request(client, buffer)?;
        while self.expects_companion()
            && let Some(rest) = buffer.get_mut(len..)
            && rest.len() >= client.longest_request(self.route.node()) + self.login_len(client)
            && let Some(more) = self.poll_request(client, rest)
        {
            len += more;
        }
        Some(len)
    }

    /// Returns `true` if the next request may belong to the same round trip as the last one.
    fn expects_companion(&mut self) -> bool {
        self.connection.pipelines_login()
            || self
                .connection
                .newest()
                .is_some_and(|request| request.has_companions(self.route.opening))
    }

    fn login_len(&self, client: &Client<'_>) -> usize {
        if self.connection.is_ready() { 0 } else { client.credentials.len() }
    }

    /// Writes one request to the start of `buffer`, if there is one, and returns its size.
    fn poll_request(&mut self, client: &mut Client<'_>, buffer: &mut [u8]) -> Option<usize> {
        let (now, is_idle) = (client.cx.now(), self.connection.is_idle());
        if !self.connection.can_send(now, self.route.opening != Opening::Asking)
            || !is_idle && !self.may_pipeline(client)
        {
            return None;
        }
        if !self.connection.is_ready() {
            let len = self.connection.poll_handshake(&mut client.cx, &client.credentials, buffer);
            if len.is_some() || !self.connection.is_ready() {
                return len;
            }
            self.connection.erase_secret(buffer);
            if self.awaits_first_batch(client) {
                return None;
            }
        }
        if is_idle {
            client.producer.sender_mut().begin_linger(now, self.route.node());
        }
        self.connection
            .send(now, buffer, |out| Request::poll(client, &mut self.route, is_idle, out))
    }

    /// Returns `true` if a request may follow those in flight.
    fn may_pipeline(&mut self, client: &Client<'_>) -> bool {
        self.route.opening != Opening::None && self.expects_companion()
            || self.connection.newest().is_some_and(|request| request.allows_pipelining())
                && self.route.cluster.is_some()
                && client.cx.now() < self.schedule(client).priority_at()
    }
}
