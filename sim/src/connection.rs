//! The broker's end of a connection, which processes one request at a time.

use crate::network::Socket;
use crate::requests::{Origin, Pending};
use crate::time::Time;
use kafka_codec::{ApiKey, frame};

#[derive(Debug, Default)]
pub(crate) struct Connection {
    id: u64,
    node: i32,
    status: Status,
    /// The bytes that have arrived and are not part of a request yet.
    incoming: Vec<u8>,
    /// The number of bytes in all requests so far.
    consumed: u64,
    /// The request that waits. Later ones are read after its response.
    parked: Option<Pending>,
    last_active: Time,
    /// The end of the throttle time, before which no request is processed.
    muted_until: Time,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Status {
    #[default]
    Open,
    /// The broker ignores all requests.
    Silent,
    /// The client has left, but a fault or a quota still delays one of its requests.
    Draining,
}

impl Connection {
    pub(crate) fn new(id: u64, node: i32, now: Time) -> Self {
        new!(Self { id, node, last_active: now })
    }

    pub(crate) const fn node(&self) -> i32 {
        self.node
    }

    pub(crate) fn receive(&mut self, bytes: &[u8]) {
        if self.status == Status::Open {
            self.incoming.extend_from_slice(bytes);
        }
    }

    /// Returns the next complete request, unless another one waits. Fails if it has more than `max_len` bytes.
    pub(crate) fn next_request(
        &mut self,
        socket: &Socket,
        max_len: u32,
        now: Time,
    ) -> kafka_codec::Result<Option<Pending>> {
        if self.status != Status::Open || self.parked.is_some() {
            return Ok(None);
        }
        let mut rest = self.incoming.as_slice();
        let Some(frame) = frame::next(&mut rest, max_len)? else { return Ok(None) };
        let len = self.incoming.len() - rest.len();
        // Only a later batch can displace this one from the broker's memory.
        let is_batch = |frame: &&[u8]| frame.starts_with(&ApiKey::PRODUCE.0.to_be_bytes());
        let later =
            std::iter::from_fn(|| frame::next(&mut rest, max_len).ok()?).filter(is_batch).count();
        self.consumed += len as u64;
        let origin = Origin {
            connection: self.id,
            node: self.node,
            in_flight: socket.unread_responses() + 1 + later,
            is_pipelined: socket.was_pipelined(self.consumed),
        };
        let request = Pending::new(frame.to_vec(), origin, now.max(self.muted_until));
        self.incoming.drain(..len);
        self.keep_alive(now);
        Ok(Some(request))
    }

    pub(crate) fn park(&mut self, request: Pending) {
        self.parked = Some(request);
    }

    /// Takes the request that waits, if it may make progress at this time and revision of the cluster.
    pub(crate) fn take_due(&mut self, now: Time, revision: u64) -> Option<Pending> {
        self.parked.take_if(|request| request.is_due(now, revision))
    }

    pub(crate) const fn mute(&mut self, until: Time) {
        self.muted_until = until;
    }

    pub(crate) const fn silence(&mut self) {
        self.status = Status::Silent;
    }

    /// Stops reading, since the client has left. Returns `true` if nothing remains to be done.
    pub(crate) fn drain(&mut self) -> bool {
        self.status = Status::Draining;
        // A request that a fault or a quota delays counts as still on its way.
        self.parked.as_ref().is_none_or(Pending::has_started)
    }

    pub(crate) const fn keep_alive(&mut self, now: Time) {
        self.last_active = now;
    }

    /// Returns the time from which the broker considers the connection idle.
    pub(crate) fn idle_at(&self, max_idle: Time) -> Option<Time> {
        (self.status != Status::Draining).then(|| self.last_active + max_idle)
    }

    /// Returns `true` if the client waits for the broker, which ignores or delays a request.
    pub(crate) fn owes_response(&self) -> bool {
        self.status == Status::Silent || self.parked.is_some()
    }

    /// Returns the time at which the wait of a request ends.
    pub(crate) fn deadline(&self) -> Option<Time> {
        self.parked.as_ref().map(Pending::deadline)
    }
}
