//! The sensor without I/O: it opens and closes connections, and waits between them.

use crate::config::Config;
use crate::connection::{Connection, Input, Output};
use crate::outbox::Outbox;
use crate::status::{Cause, Status};
use crate::store::{Route, Unsaved, fingerprint};
use crate::time::{Time, Timer};
use core::ops::Range;
use embedded_storage::nor_flash::NorFlash;
use kafka_codec::ErrorCode;
use kafka_codec::session::sasl::Mechanism;

/// The backoff after the first failure. It doubles up to 33 seconds, and a quarter is added at random.
const BACKOFF_MS: u32 = 128;
const MAX_DOUBLINGS: u8 = 8;
/// The longest pause that a broker can ask for. Brokers close a connection that is idle for longer.
const MAX_THROTTLE_MS: u32 = 600_000;
/// The number of connections in a row that may end without a backoff, since they have named another leader.
const MAX_REDIRECTS: u8 = 3;

/// A producer for one partition, whose queue is in flash.
///
/// [`send`](Self::send) stores records. [`flush`](Self::flush) delivers them through a blocking modem, and
/// [`poll`](Self::poll) through any other. `B` is the buffer in which requests are built.
// With a small field between any two large ones, the compiler builds the result of `open` in place. Otherwise, it needs
// a second and a third copy on the stack.
#[repr(C)]
pub struct Sensor<'a, F, B = [u8; 512]> {
    outbox: Outbox<'a, F>,
    /// The number of failures since records were last completed, and of those in a row without any response.
    failures: u8,
    silent_failures: u8,
    redirects: u8,
    /// `true` if a backoff or an earlier connection has used a part of this wake.
    is_late: bool,
    cause: Cause,
    /// The time for the next bytes of a response. It starts once the request is written.
    silence: Option<Timer>,
    connection: Option<Connection>,
    /// The backoff or the throttle time, before which nothing is sent.
    pause: Timer,
    buffer: B,
}

/// The step that the program has to take before it calls [`Sensor::poll`] again.
///
/// If `Connect`, `Write` or `Read` fails, close the connection and call [`Sensor::disconnected`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Action<'s> {
    /// Open a connection, with TLS if the brokers expect it.
    Connect {
        /// A name or an IP address, without brackets.
        host: &'s str,
        /// The TCP port.
        port: u16,
        /// The time after which connecting has failed.
        timeout_ms: u32,
    },
    /// Write all bytes, and flush them.
    Write {
        /// One or more requests. They can contain a password.
        bytes: &'s [u8],
        /// The time without progress after which writing has failed.
        timeout_ms: u32,
    },
    /// Wait for bytes, and pass those that have arrived to the next `poll`. To pass none is no failure.
    Read {
        /// The time after which to poll in any case.
        timeout_ms: u32,
    },
    /// Close the connection.
    Close,
    /// Do nothing, and leave an open connection as it is.
    Sleep {
        /// The time after which to poll again. It is 0 between the parts of a long computation, such as SCRAM's.
        millis: u32,
    },
    /// No record waits, and no connection is open. The power may go.
    Done,
}

/// An [`Action`] that borrows nothing.
enum Next {
    Connect,
    Write(Range<usize>),
    Read(u32),
    Close,
    Sleep(u32),
    Done,
}

impl<'a, F: NorFlash> Sensor<'a, F> {
    /// Opens the store in `region` of `flash`, or starts one if the region is blank. The buffer has 512 bytes.
    ///
    /// The region needs four pages, or up to 14 if they are as small as 128 bytes. Pass `&mut flash` to keep the driver, for
    /// example to call [`erase`](crate::erase) after an error.
    ///
    /// # Errors
    /// - [`Cause::InvalidBootstrap`], [`Cause::InvalidTopic`] or [`Cause::BufferTooSmall`] if the settings cannot work.
    /// - [`Cause::InvalidRegion`], [`Cause::ForeignData`], [`Cause::NewerFormat`] or [`Cause::Flash`] if the store cannot
    ///   be opened.
    #[inline]
    pub fn open(config: &'a Config<'a>, flash: F, region: Range<u32>) -> Result<Self, Cause> {
        Self::open_with(config, flash, region, [0; 512])
    }
}

impl<'a, F: NorFlash, B: AsMut<[u8]>> Sensor<'a, F, B> {
    /// Opens the store with a buffer of any size, such as `&mut [0; 2048]`. It has to hold a batch, or a SASL token.
    ///
    /// A value can have the size of the buffer, less the key, less 144 bytes, less the longer of the topic's name and 64 bytes.
    /// It has to cross the link within one flush, and within [`Config::request_timeout`] once the modem has taken it.
    ///
    /// # Errors
    /// Those of [`open`](Sensor::open).
    #[inline]
    pub fn open_with(
        config: &'a Config<'a>,
        flash: F,
        region: Range<u32>,
        mut buffer: B,
    ) -> Result<Self, Cause> {
        config.check(buffer.as_mut().len())?;
        Outbox::open(config, flash, region).map(|outbox| Self {
            outbox,
            buffer,
            connection: None,
            pause: Timer::default(),
            silence: None,
            failures: 0,
            silent_failures: 0,
            redirects: 0,
            is_late: false,
            cause: Cause::Pending,
        })
    }

    /// Stores a record, which gets the time of sending as its timestamp. It is in flash when this returns `Ok`.
    ///
    /// # Errors
    /// - [`Cause::Full`] or [`Cause::TooLarge`] if the record was not stored.
    /// - [`Cause::Flash`] if it may or may not have been stored, as after a power cut during this call.
    pub fn send(&mut self, value: &[u8]) -> Result<(), Cause> {
        self.send_at(value, -1)
    }

    /// Stores a record with the time of its measurement, in milliseconds since 1970. A negative time counts as none.
    ///
    /// Brokers delete a record once its timestamp is older than the topic's retention, even if it has just arrived.
    ///
    /// # Errors
    /// Those of [`send`](Self::send).
    pub fn send_at(&mut self, value: &[u8], unix_millis: i64) -> Result<(), Cause> {
        if Some(value.len()) > self.outbox.config.max_value_len(self.buffer.as_mut().len()) {
            return Err(Cause::TooLarge);
        }
        let timestamp = unix_millis.to_le_bytes();
        self.outbox.push(if unix_millis < 0 { &[] } else { &timestamp }, value)
    }

    /// Returns the counts of the records, and the reason why some wait.
    pub fn status(&self) -> Status {
        self.outbox.status(
            Some(self.cause).filter(|cause| self.outbox.waiting() > 0 || *cause == Cause::Flash),
        )
    }

    /// Takes the bytes that have arrived after [`Action::Read`], and returns what to do next.
    ///
    /// If the brokers expect SASL, pass a mechanism in each call, and create a new one at each [`Action::Connect`].
    /// [`send`](Self::send) may be called between any two calls.
    pub fn poll(
        &mut self,
        now: Time,
        input: &[u8],
        sasl: Option<&mut (dyn Mechanism + '_)>,
    ) -> Action<'_> {
        let next = self.advance(now, input, sasl).unwrap_or_else(|cause| {
            let next = if self.connection.is_some() { Next::Close } else { Next::Sleep(0) };
            self.fail(now, cause);
            next
        });
        let (config, timeout_ms) = (self.outbox.config, self.outbox.config.request_timeout_ms);
        match next {
            Next::Connect => {
                let (host, port) = self.outbox.store.route().address(config);
                Action::Connect { host, port, timeout_ms }
            }
            Next::Write(range) => Action::Write {
                bytes: self.buffer.as_mut().get(range).unwrap_or_default(),
                timeout_ms,
            },
            Next::Read(timeout_ms) => Action::Read { timeout_ms },
            Next::Close => Action::Close,
            Next::Sleep(millis) => Action::Sleep { millis },
            Next::Done => Action::Done,
        }
    }

    fn advance(
        &mut self,
        now: Time,
        input: &[u8],
        mut sasl: Option<&mut (dyn Mechanism + '_)>,
    ) -> Result<Next, Cause> {
        if let Some(next) = self.receive(now, input)? {
            return Ok(next);
        }
        let Some(connection) = &mut self.connection else { return self.idle(now) };
        while self.outbox.waiting() > 0 {
            if let Some(millis) = self.pause.left(now) {
                self.outbox.store.save(Unsaved::Progress)?;
                return Ok(Next::Sleep(millis));
            }
            match connection.write(
                &mut self.outbox,
                now,
                self.buffer.as_mut(),
                sasl.as_deref_mut(),
            )? {
                Output::Request(range) => {
                    // The guarantee rests on this: sequence numbers are in flash before they are sent.
                    self.outbox
                        .store
                        .save(Unsaved::Progress)
                        .inspect_err(|_| self.outbox.end_attempt(false))?;
                    return Ok(Next::Write(range));
                }
                Output::Busy => return Ok(Next::Sleep(0)),
                Output::Nothing => {}
            }
        }
        // Closing can take a modem seconds, in which a power cut would leave the batch in doubt.
        self.outbox.store.save(Unsaved::Progress)?;
        self.connection = None;
        Ok(Next::Close)
    }

    /// Decides what to do without a connection.
    #[inline(never)] // The new connection stays off the stack of the caller.
    fn idle(&mut self, now: Time) -> Result<Next, Cause> {
        let (is_empty, config, store) =
            (self.outbox.waiting() == 0, self.outbox.config, &mut self.outbox.store);
        if let Some(millis) =
            self.pause.left(now).filter(|_| !is_empty || self.cause == Cause::Flash)
        {
            self.is_late = true;
            return Ok(Next::Sleep(millis));
        } else if is_empty {
            store.save(Unsaved::Hints)?;
            (self.cause, self.failures, self.redirects) = (Cause::Pending, 0, 0);
            self.is_late = false;
            return Ok(Next::Done);
        }
        if store.route().bootstrap != Route::fingerprint(config) {
            store.route_mut().restart(config);
        }
        (self.connection, self.silence) = (Some(Connection::new(store.route().versions)), None);
        Ok(Next::Connect)
    }

    /// Passes `input` to the connection. Returns `None` if no response is due.
    #[inline(never)] // Reading and writing do not need the stack at the same time.
    fn receive(&mut self, now: Time, input: &[u8]) -> Result<Option<Next>, Cause> {
        let Some(connection) =
            self.connection.as_mut().filter(|connection| connection.is_waiting())
        else {
            return Ok(None);
        };
        let waiting = self.outbox.waiting();
        let result = connection.read(&mut self.outbox, input, self.buffer.as_mut());
        if connection.has_responded() {
            self.silent_failures = 0;
        }
        if self.outbox.waiting() < waiting {
            (self.cause, self.failures, self.redirects) = (Cause::Pending, 0, 0);
        }
        match result? {
            Input::Incomplete => {
                let restarted = Timer::start(now, self.outbox.config.request_timeout_ms);
                let silence = self
                    .silence
                    .insert(self.silence.filter(|_| input.is_empty()).unwrap_or(restarted));
                Ok(Some(Next::Read(silence.left(now).ok_or(Cause::TimedOut)?)))
            }
            Input::Complete { throttle_ms } => {
                (self.pause, self.silence) =
                    (Timer::start(now, throttle_ms.min(MAX_THROTTLE_MS)), None);
                if throttle_ms > 0 {
                    self.cause = Cause::Throttled;
                }
                Ok(None)
            }
            // Brokers with stale metadata can name each other as the leader.
            Input::Leave if self.redirects == MAX_REDIRECTS => {
                Err(Cause::Broker(ErrorCode::NotLeaderOrFollower))
            }
            Input::Leave => {
                self.connection = None;
                (self.redirects, self.is_late) = (self.redirects + 1, true);
                Ok(Some(Next::Close))
            }
        }
    }

    /// Tells the sensor that connecting, writing or reading has failed, or that the peer has closed the connection.
    pub fn disconnected(&mut self, now: Time) {
        if let Some(connection) = &self.connection {
            self.fail(
                now,
                if connection.has_sent() { Cause::Disconnected } else { Cause::Unreachable },
            );
        }
    }

    /// Tells the sensor that the program gives up before [`Action::Done`], and closes any connection.
    ///
    /// Call it instead of [`disconnected`](Self::disconnected) if the program's own deadline has cut an action short.
    /// The sensor saves the leader's address and the progress of a search. The power may go afterwards.
    pub fn stop(&mut self, now: Time) {
        match &self.connection {
            // Otherwise, short wakes would never get past an address that is silent. One that had only the rest of a
            // wake gets the next one too, or a silent address before it could take its time in every round.
            Some(connection) if !connection.has_responded() && !self.is_late => {
                self.fail(
                    now,
                    if connection.has_sent() { Cause::TimedOut } else { Cause::Unreachable },
                );
            }
            Some(_) if self.cause == Cause::Pending => self.cause = Cause::TimedOut,
            _ => {}
        }
        self.connection = None;
        self.is_late = false;
        // A backoff ends with its wake. The next one may be hours later, with a timer that has stood still.
        if self.cause != Cause::Throttled {
            self.pause = Timer::default();
        }
        self.outbox.end_attempt(true);
        match self.outbox.store.save(Unsaved::Hints) {
            Err(cause) => self.cause = cause,
            Ok(()) if self.outbox.waiting() == 0 => self.cause = Cause::Pending,
            Ok(()) => {}
        }
    }

    /// Gives up the connection, and tries the next address after a backoff.
    fn fail(&mut self, now: Time, cause: Cause) {
        let config = self.outbox.config;
        let has_responded = self.connection.as_ref().map(Connection::has_responded);
        self.connection = None;
        self.is_late = true;
        self.outbox.end_attempt(true);
        if has_responded.is_some() {
            self.outbox.store.route_mut().skip(config);
        }

        // One dead address must not hide what the live brokers say.
        let is_silent = has_responded == Some(false)
            && matches!(cause, Cause::Unreachable | Cause::TimedOut | Cause::Disconnected);
        self.silent_failures = if is_silent { self.silent_failures.saturating_add(1) } else { 0 };
        let is_first = matches!(self.cause, Cause::Pending | Cause::Throttled);
        if !is_silent || is_first || usize::from(self.silent_failures) > config.address_count() {
            self.cause = cause;
        }

        let backoff = BACKOFF_MS << self.failures;
        let jitter = fingerprint(now.millis, config.device_id) & (backoff / 4 - 1);
        self.pause = Timer::start(now, backoff + jitter);
        (self.failures, self.redirects) = ((self.failures + 1).min(MAX_DOUBLINGS), 0);
    }
}
