//! Moves the bytes between the client and a transport that does not block.

use crate::base::ids::ConnectionId;
use crate::base::time::{NEVER, Time};
use crate::client::Client;
use crate::client::session::{Action, Session};
use crate::handle::Kafka;
use crate::status::cause::Cause;
use crate::store::Store;
use crate::store::worker::catch_up;
use core::ops::Range;
use embassy_futures::block_on;
use embedded_io_async::ErrorKind;
use kafka_codec::session::client_rules::is_plausible_time;

/// The number of steps after which [`Poller::poll`] returns, although there is more to do.
const MAX_STEPS: usize = 16;

/// A transport has reported more bytes than it was given.
const MISCOUNTED: Cause = Cause::Unreachable(ErrorKind::InvalidData);

/// Does the work of a client over a [`Transport`].
///
/// Unlike with [`Steps`](crate::Steps), the program needs no buffers of its own, and writes have a timeout.
pub struct Poller<'d> {
    kafka: Kafka<'d>,
    /// Holds a request until it is written, and then chunks of its response.
    buffer: &'d mut [u8],
    session: Session,
    socket: Socket,
    store: Option<&'d mut dyn BlockingStore>,
    /// The time of the store's next round, unless it gets work before.
    store_due_at: Time,
}

/// A clock and one connection at a time.
pub trait Transport {
    /// Returns the milliseconds since any start.
    fn now(&mut self) -> u64;

    /// Begins or continues to connect. Returns `true` once the connection is open.
    fn open(&mut self, host: &str, port: u16) -> Result<bool, Cause>;

    /// Returns the number of bytes taken. After 0, the next call passes the same bytes.
    fn send(&mut self, bytes: &[u8]) -> Result<usize, Cause>;

    /// Returns the number of bytes that have arrived, which can be 0.
    fn receive(&mut self, buffer: &mut [u8]) -> Result<usize, Cause>;

    /// Ends a connection or an attempt, also one that has failed.
    fn close(&mut self);
}

/// A [`Store`] as a trait object, so that a program without one does not link its code.
pub trait BlockingStore {
    /// Runs a round of operations if there is work, or if the time `due_at` has come. Sets that to the time of the retry if the
    /// round fails, and returns the milliseconds until then.
    fn poll(&mut self, kafka: Kafka<'_>, counter: u64, due_at: &mut Time) -> u32;
}

impl<S: Store> BlockingStore for S {
    fn poll(&mut self, kafka: Kafka<'_>, counter: u64, due_at: &mut Time) -> u32 {
        let (now, has_work) =
            kafka.with(|client| (client.advance(counter), client.has_store_work()));
        if has_work || now >= *due_at {
            block_on(catch_up(&kafka, self));
            let backoff = kafka.with(|client| client.journal().backoff());
            *due_at = backoff.map_or(NEVER, |backoff| now + Time::from(backoff));
        }
        due_at.saturating_sub(now).try_into().unwrap_or(u32::MAX)
    }
}

/// The ranges are parts of [`Poller::buffer`].
// A tag of its own takes less code than one in a range.
#[repr(u8)]
enum Socket {
    Closed,
    Opening { deadline: Time },
    Writing { unsent: Range<usize>, deadline: Time },
    Open { unread: Range<usize> },
}

/// The result of a step.
enum Flow {
    Continue,
    /// Nothing can be done for this many milliseconds, unless the transport becomes ready.
    Wait(u32),
    Close,
}

impl<'d> Poller<'d> {
    #[inline]
    pub(super) fn new(
        kafka: Kafka<'d>,
        buffer: &'d mut [u8],
        store: Option<&'d mut dyn BlockingStore>,
    ) -> Self {
        if store.is_none() {
            kafka.with(Client::start);
        }
        Self {
            kafka,
            buffer,
            session: kafka.with(|client| Session::new(client, ConnectionId::new(0))),
            socket: Socket::Closed,
            store,
            store_due_at: 0,
        }
    }

    /// Returns the handle of the client.
    pub fn kafka(&self) -> Kafka<'d> {
        self.kafka
    }

    /// Checks the settings, and loads the store. If that fails, [`poll`](Self::poll) tries again.
    ///
    /// # Errors
    /// The reason why the client could never connect with its settings.
    pub fn start(&mut self, counter: u64, is_encrypted: bool) -> Result<(), Cause> {
        self.session.set_encrypted(is_encrypted);
        self.kafka.with(|client| {
            self.session.check_settings(client)?;
            client.check_bootstrap()
        })?;
        self.run_store(counter);
        Ok(())
    }

    /// Returns `true` once it is known what is in the store.
    pub fn is_loaded(&self) -> bool {
        self.kafka.with(|client| client.is_started())
    }

    /// Tells the client the time in milliseconds since 1970, at a reading of [`Transport::now`]. Returns `false` if it
    /// [counts as none](Cause::ClockNotSet).
    pub fn set_time(&mut self, counter: u64, unix_ms: i64) -> bool {
        self.kafka.with(|client| client.set_unix_time(counter, unix_ms));
        is_plausible_time(unix_ms)
    }

    /// Lets the next attempt to connect begin at once.
    pub fn skip_backoff(&mut self) {
        self.kafka.with(Client::skip_backoff);
    }

    /// Does the work that is due. Returns the milliseconds until there is more, unless the transport becomes ready or the program
    /// uses the client before. Returns 0 if the program may find something new, such as a record or room for one.
    pub fn poll(&mut self, transport: &mut impl Transport) -> u32 {
        let kafka = self.kafka;
        kafka.with(Client::take_news);
        for _ in 0..MAX_STEPS {
            let store_wait = self.run_store(transport.now());
            let client = &mut *kafka.lock();
            let other_wait = store_wait.min(client.poll_timers(transport.now()));
            match self.step(client, transport) {
                Ok(Flow::Wait(time)) if !client.has_store_work() => {
                    return if client.take_news() { 0 } else { time.min(other_wait) };
                }
                Ok(Flow::Continue | Flow::Wait(_)) => {}
                result @ (Ok(Flow::Close) | Err(_)) => self.close(client, transport, result.err()),
            }
        }
        0
    }

    /// Closes the connection, and lets the store take the records that were accepted. [`poll`](Self::poll) can continue later.
    pub fn stop(&mut self, transport: &mut impl Transport) {
        let kafka = self.kafka;
        if !matches!(self.socket, Socket::Closed) {
            kafka.with(|client| self.close(client, transport, None));
        }
        kafka.with(Client::handle_stop);
        self.store_due_at = 0;
        self.run_store(transport.now());
    }

    fn run_store(&mut self, counter: u64) -> u32 {
        self.store
            .as_mut()
            .map_or(u32::MAX, |store| store.poll(self.kafka, counter, &mut self.store_due_at))
    }

    fn step(
        &mut self,
        client: &mut Client<'_>,
        transport: &mut impl Transport,
    ) -> Result<Flow, Cause> {
        let counter = transport.now();
        let now = client.advance(counter);
        let deadline = match &mut self.socket {
            Socket::Closed | Socket::Open { .. } => {
                return self.follow_session(client, transport, counter, now);
            }
            Socket::Opening { deadline } => {
                let address = self.session.address();
                if transport.open(address.host(), address.port())? {
                    self.socket = Socket::Open { unread: 0..0 };
                    // The transport may have blocked.
                    self.session.handle_open(client, transport.now());
                    return Ok(Flow::Continue);
                }
                *deadline
            }
            Socket::Writing { unsent, deadline } => {
                let len = transport.send(self.buffer.get(unsent.clone()).unwrap_or_default())?;
                if len > 0 {
                    match unsent.len().checked_sub(len).ok_or(MISCOUNTED)? {
                        0 => self.socket = Socket::Open { unread: 0..0 },
                        _ => unsent.start += len,
                    }
                    return Ok(Flow::Continue);
                }
                *deadline
            }
        };
        if now < deadline { Ok(Flow::Wait((deadline - now) as u32)) } else { Err(Cause::TimedOut) }
    }

    /// Does what the session says while nothing is being opened or written.
    fn follow_session(
        &mut self,
        client: &mut Client<'_>,
        transport: &mut impl Transport,
        counter: u64,
        now: Time,
    ) -> Result<Flow, Cause> {
        let action = self.session.poll(client, counter, self.buffer);
        let timing = client.timing();
        match (action, &mut self.socket) {
            (Action::Open, _) => {
                self.socket =
                    Socket::Opening { deadline: now + self.session.connect_timeout(client) };
            }
            (Action::Write(len), Socket::Open { unread }) if Range::is_empty(unread) => {
                let deadline = now + timing.write_timeout();
                self.socket = Socket::Writing { unsent: 0..len, deadline };
            }
            // A response is held back until the program has read its records.
            (Action::Wait(time), Socket::Open { unread }) if !Range::is_empty(unread) => {
                return Ok(Flow::Wait(time));
            }
            // An idle connection is read too. Otherwise its end would keep waking a program that waits for the socket.
            (Action::Read(time) | Action::Wait(time), Socket::Open { unread }) => {
                if Range::is_empty(unread) {
                    *unread = 0..transport.receive(self.buffer)?;
                }
                let chunk = self.buffer.get(unread.clone()).ok_or(MISCOUNTED)?;
                if chunk.is_empty() {
                    return self.wait_for_input(client, counter, action, time);
                }
                let consumed = self.session.handle_input(client, transport.now(), chunk);
                unread.start += consumed.map_err(|_| Cause::Disconnected)?;
            }
            (Action::Wait(time), _) => return Ok(Flow::Wait(time)),
            (Action::Write(_) | Action::Read(_) | Action::Close, _) => return Ok(Flow::Close),
        }
        Ok(Flow::Continue)
    }

    /// Returns what to do if no bytes have arrived, and `action` lasts for `time`.
    fn wait_for_input(
        &mut self,
        client: &mut Client<'_>,
        counter: u64,
        action: Action,
        time: u32,
    ) -> Result<Flow, Cause> {
        match action {
            Action::Read(0) => Err(Cause::TimedOut),
            Action::Read(_) => match self.session.poll_interruption(client, counter) {
                0 => Ok(Flow::Close),
                interruption => Ok(Flow::Wait(time.min(interruption))),
            },
            _ => Ok(Flow::Wait(time)),
        }
    }

    fn close(
        &mut self,
        client: &mut Client<'_>,
        transport: &mut impl Transport,
        failure: Option<Cause>,
    ) {
        self.socket = Socket::Closed;
        transport.close();
        self.session.handle_close(client, transport.now(), failure);
    }
}
