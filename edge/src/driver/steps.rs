//! A client without an executor, in steps.

use crate::base::bytes::copy;
use crate::base::ids::ConnectionId;
use crate::client::session::{Action, Session};
use crate::handle::Kafka;
use crate::status::cause::Cause;
use crate::store::Store;
use crate::store::worker::catch_up;
use core::ops::Range;
use core::time::Duration;
use embedded_io_async::ErrorKind;

/// Does the work of a client in steps, for programs without an executor.
///
/// The program owns the connection and the clock, and uses the client through the methods that begin with `try_`. In each
/// round of its main loop, it makes these calls in this order:
///
/// 1. Use the client, for example with [`Kafka::try_send`] and [`Consumer::try_poll`](crate::Consumer::try_poll). Such a
///    call can create work even if it returns nothing, so it has to come before `poll`.
/// 2. If the connection has opened, failed or been lost, call [`connected`](Self::connected) or [`failed`](Self::failed).
/// 3. Call [`poll`](Self::poll), and carry out the [`Step`] that it returns: remove the bytes that were read, send the bytes
///    that were written, and open or close the connection.
/// 4. If the client has a store, call [`keep`](Self::keep). Also call `keep` once before the loop.
/// 5. Sleep until [`Step::wake`], or until bytes arrive, the connection changes, or the program has something to do.
///
/// This example has no store:
///
/// ```
/// use kafka_edge::{Line, Memory, Options, Record};
/// # use std::time::Duration;
/// # #[derive(Default)]
/// # struct Modem;
/// # impl Modem {
/// #     fn event(&mut self) -> Option<bool> { None }
/// #     fn received(&self) -> &[u8] { &[] }
/// #     fn consume(&mut self, _: usize) {}
/// #     fn send(&mut self, _: &[u8]) {}
/// #     fn dial(&mut self, _: &str, _: u16) {}
/// #     fn hang_up(&mut self) {}
/// # }
/// # fn next_reading() -> Option<[u8; 4]> { None }
/// # let (now, mut modem) = (|| Duration::ZERO, Modem::default());
///
/// let mut memory: Memory<4096> = Memory::new();
/// let (kafka, runner) = kafka_edge::with_options(&mut memory, Options::new("broker.local:9092"));
/// let mut steps = runner.into_steps();
/// let mut outgoing = [0; 256];
/// loop {
///     if let Some(reading) = next_reading() {
///         // If the memory is full, the reading is left out.
///         let _ = kafka.try_send("readings", Record::new(&reading));
///     }
///     if let Some(is_connected) = modem.event() {
///         steps.connected(now(), is_connected);
///     }
///     let step = steps.poll(now(), modem.received(), &mut outgoing);
///     modem.consume(step.read);
///     modem.send(&outgoing[..step.write]);
///     match step.line {
///         Line::Keep => {}
///         Line::Open { host, port } => modem.dial(host, port),
///         Line::Close => modem.hang_up(),
///     }
///     // Sleep until an interrupt, or until `step.wake`.
/// #   break;
/// }
/// ```
pub struct Steps<'d> {
    kafka: Kafka<'d>,
    buffer: &'d mut [u8],
    session: Session,
    line: State,
    /// The part of `buffer` that has not been sent.
    unsent: Range<usize>,
    /// `true` if there is a store. The client does not start before it has read that.
    has_store: bool,
    /// `true` if the connection has ended since the last step began.
    has_closed: bool,
}

#[derive(Clone, Copy, PartialEq)]
enum State {
    Closed,
    /// The connection has to be open before this time of the client.
    Opening(u64),
    Open,
}

/// The next things for a program to do, from [`Steps::poll`].
#[derive(Clone, Copy, Debug, PartialEq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Step<'s> {
    /// The number of bytes that the client has read from the start of `received`. Pass the remaining bytes to the next
    /// `poll` again, unless the connection has closed. Bytes remain when fetched records are waiting for the program to read
    /// them.
    pub read: usize,
    /// The number of bytes that the client has written to the start of `send`. Send all of them.
    pub write: usize,
    /// The change of the connection.
    pub line: Line<'s>,
    /// The latest time at which to call `poll` again, on the same clock as `now`. Call it earlier if bytes arrive, the
    /// connection changes, or the program uses the client.
    ///
    /// If the client has something new for the program, such as a fetched record or space for a record to send, `wake`
    /// equals `now`, so that the program does not sleep. This does not apply while a connection is being opened.
    pub wake: Duration,
}

/// A change of the connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Line<'s> {
    /// Nothing.
    Keep,
    /// Connect to this address. Then call [`Steps::connected`], within the [timeout](crate::Options::connect_timeout): after that,
    /// the client gives the attempt up.
    Open {
        /// The name or address.
        host: &'s str,
        /// The TCP port.
        port: u16,
    },
    /// Close the connection.
    Close,
}

impl<'d> Steps<'d> {
    pub(super) fn new(kafka: Kafka<'d>, buffer: &'d mut [u8]) -> Self {
        Self {
            kafka,
            buffer,
            session: kafka.with(|client| Session::new(client, ConnectionId::new(0))),
            line: State::Closed,
            unsent: 0..0,
            has_store: false,
            has_closed: false,
        }
    }

    /// Does all pending reads and writes of the store. A client without a store does not need this call.
    ///
    /// Call this once before the first [`poll`](Self::poll), so that the client starts from the contents of the store. After
    /// that, call it as soon as you have carried out each [`Step`], before you sleep or use the client.
    ///
    /// The method is `async` because the methods of [`Store`] are. Without an executor, poll the future until it is ready.
    ///
    /// # Cancellation
    /// If the future is dropped, the next call continues.
    pub async fn keep<S: Store>(&mut self, store: &mut S) {
        if S::LASTS {
            self.has_store = true;
            catch_up(&self.kafka, store).await;
        }
    }

    /// Sets the time of day to `unix_ms`, in milliseconds since 1970. `now` is the current reading of the clock that you
    /// pass to [`poll`](Self::poll). A time before 2020 [counts as none](crate::Cause::ClockNotSet).
    ///
    /// [`Kafka::set_time`] is for programs that use [`Runner::run`](crate::Runner::run), since its time is that of
    /// embassy's driver.
    pub fn set_time(&mut self, now: Duration, unix_ms: i64) {
        self.kafka.with(|client| client.set_unix_time(now.as_millis() as u64, unix_ms));
    }

    /// Tells the client whether the program's connections use TLS, for example through a modem. Unless this is set to
    /// `true`, the client refuses a bootstrap list with `SSL://`, and assumes that connections are cheap, so it [reconnects
    /// more readily](crate::Options::fetch_max_wait).
    pub fn set_encrypted(&mut self, is_encrypted: bool) {
        self.session.set_encrypted(is_encrypted);
    }

    /// Tells that the connection has opened, or that it could not be opened or was lost. Call this once when it happens.
    pub fn connected(&mut self, now: Duration, is_connected: bool) {
        let now = now.as_millis() as u64;
        match self.line {
            State::Opening(_) if is_connected => {
                self.line = State::Open;
                self.kafka.with(|client| self.session.handle_open(client, now));
            }
            State::Opening(_) => self.close(now, Some(Cause::Unreachable(ErrorKind::NotConnected))),
            State::Open if !is_connected => self.close(now, Some(Cause::Disconnected)),
            _ => {}
        }
    }

    /// Tells why the connection could not be opened or was lost, for example with a [`Cause::Tls`]. Call this instead of
    /// [`connected`](Self::connected) with `false`, so that the status shows the cause.
    pub fn failed(&mut self, now: Duration, cause: Cause) {
        if self.line != State::Closed {
            self.close(now.as_millis() as u64, Some(cause));
        }
    }

    fn close(&mut self, now: u64, failure: Option<Cause>) {
        (self.line, self.unsent, self.has_closed) = (State::Closed, 0..0, true);
        self.kafka.with(|client| self.session.handle_close(client, now, failure));
    }

    /// Advances the client, and returns what the program has to do next.
    ///
    /// `now` is the reading of a monotonic clock, such as the time since boot. `received` contains the bytes that have
    /// arrived and that the client has not read yet. The client writes outgoing bytes to the start of `send`, which can have
    /// any size except 0.
    pub fn poll(&mut self, now: Duration, received: &[u8], send: &mut [u8]) -> Step<'_> {
        self.kafka.with(|client| {
            if !client.is_started() && !self.has_store {
                client.start();
            }
            // The program has had its turn since the earlier events, except perhaps those of a lost connection. A store that
            // fails has an event in each round, which must not keep the device awake.
            if !core::mem::take(&mut self.has_closed) {
                client.take_news();
            }
        });
        let (time, mut read) = (now.as_millis() as u64, 0);
        let timer = self.kafka.with(|client| client.poll_timers(time));
        let result = self.step(time, received, &mut read);
        let action = result.unwrap_or(Action::Close);
        let pause = match action {
            Action::Open => {
                let timeout = self.kafka.with(|client| self.session.connect_timeout(client));
                self.line = State::Opening(self.client_time(time) + timeout);
                timeout as u32
            }
            Action::Read(pause) | Action::Wait(pause) => pause,
            Action::Write(len) => {
                self.unsent = 0..len;
                0
            }
            Action::Close => {
                self.close(time, result.err());
                0
            }
        };
        let sent = self.buffer.get(self.unsent.clone()).unwrap_or_default();
        let write = copy(sent.get(..send.len()).unwrap_or(sent), send);
        self.unsent.start += write;
        let line = match action {
            Action::Open => Line::Open {
                host: self.session.address().host(),
                port: self.session.address().port(),
            },
            Action::Close => Line::Close,
            _ => Line::Keep,
        };
        let pause = pause.min(timer);
        // An acknowledgement is reported only after the next call of `keep`.
        let pause =
            if self.kafka.with(|client| client.has_store_work()) { pause.min(1) } else { pause };
        // A program may take `wake` as the limit for connecting, and has its turn when the attempt ends.
        let is_opening = matches!(self.line, State::Opening(_));
        let has_news = !is_opening && self.kafka.with(|client| client.take_news());
        let pause = if self.unsent.is_empty() && !has_news { pause } else { 0 };
        let wake = now.saturating_add(Duration::from_millis(pause.into()));
        Step { read, write, line, wake }
    }

    /// Returns the client's time, which goes on if the program's counter overflows or restarts.
    fn client_time(&self, counter: u64) -> u64 {
        self.kafka.with(|client| client.advance(counter))
    }

    /// Reads what has arrived, and returns what to do next, or why the connection has failed.
    fn step(&mut self, now: u64, received: &[u8], read: &mut usize) -> Result<Action, Cause> {
        match self.line {
            State::Closed => {}
            State::Opening(end) => {
                let left = end.saturating_sub(self.client_time(now));
                return if left > 0 { Ok(Action::Wait(left as u32)) } else { Err(Cause::TimedOut) };
            }
            State::Open => {
                let consumed =
                    self.kafka.with(|client| self.session.handle_input(client, now, received));
                *read = consumed.map_err(|_| Cause::Disconnected)?;
            }
        }
        if !self.unsent.is_empty() {
            return Ok(Action::Wait(0));
        }
        match self.kafka.with(|client| self.session.poll(client, now, self.buffer)) {
            Action::Read(0) => Err(Cause::TimedOut),
            Action::Read(timeout) => {
                match self.kafka.with(|client| self.session.poll_interruption(client, now)) {
                    0 => Ok(Action::Close),
                    time => Ok(Action::Read(timeout.min(time))),
                }
            }
            action => Ok(action),
        }
    }
}
