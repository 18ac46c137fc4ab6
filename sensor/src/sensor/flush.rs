//! The state machine of a flush. It opens and closes connections, and waits between them. A loop that receives commands
//! counts as one flush here.
//!
//! Two kinds of work, called [parties](Party), share the modem: delivering readings and fetching commands. Each has its
//! own [`Attempts`], so the backoff of one does not delay the other. If both are ready to connect, they take turns. The
//! store saves whose turn is next, so that neither starves if each flush has time for only one of them.

use super::{Action, Sensor};
use crate::connection::{Connection, Input, Output, Reader, shares_address};
use crate::party::{Attempts, Failure, MISSING_TOPIC, Party, needs_person};
use crate::status::Cause;
use crate::store::{Route, Unsaved, fingerprint};
use crate::time::{Time, Timer, ticks};
use core::ops::Range;
use embedded_storage::nor_flash::NorFlash;
use kafka_codec::ErrorCode;
use kafka_codec::session::sasl::Mechanism;

/// The wait of a party that has no work.
const NEVER: u32 = u32::MAX;

/// The phases of a flush.
///
/// ```text
///            a party is ready                 its work is done, it has failed,
///   Asleep ────────────────────> Connected    or the leader is elsewhere
///    ^  │                          ^    │
///    │  │ all work is paused       │    v
///    │  └──────────────────────>    Idle      sleeps until a party is ready
///    │                               │
///    └───────────────────────────────┘
///      no work is left; `stop` leads here from any state
/// ```
///
/// A connected party keeps the connection while it waits for a topic, or for the end of a throttle that the other party
/// does not have to share. Once its work is done, the other party takes over if it is ready and has the same address.
#[expect(clippy::large_enum_variant, reason = "there is one, and no allocator")]
pub(super) enum Phase {
    Asleep,
    Idle,
    Connected {
        /// The party that opened the connection, or `None` if this is not the first connection of the flush.
        first: Option<Party>,
        connection: Connection,
    },
}

/// The milliseconds until each party may send.
#[derive(Clone, Copy)]
struct Waits {
    readings: u32,
    commands: u32,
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

impl<F: NorFlash, B: AsMut<[u8]>> Sensor<'_, F, B> {
    const fn connection(&self) -> Option<&Connection> {
        if let Phase::Connected { connection, .. } = &self.phase { Some(connection) } else { None }
    }

    pub(crate) const fn is_connected(&self) -> bool {
        self.connection().is_some()
    }

    /// Prepares for new commands. Those of an unfinished receive loop may have been from another partition.
    pub(crate) fn forget_commands(&mut self) {
        if let Phase::Connected { connection, .. } = &mut self.phase {
            connection.forget_commands();
        }
    }

    /// Returns `true` if a command is ready for the program. It waits for the end of a response, so no input is lost.
    pub(crate) fn has_command(&self, reader: Option<&dyn Reader>) -> bool {
        reader.is_some_and(Reader::has_command)
            && !self.connection().is_some_and(Connection::is_waiting)
    }

    /// Returns `true` if work is left, but all of it has met a refusal that needs a person.
    pub(crate) fn is_refused(&self, reader: Option<&mut (dyn Reader + '_)>) -> bool {
        let readings = (self.outbox.waiting() > 0).then(|| self.readings.is_refused());
        let commands =
            reader.filter(|reader| reader.is_behind()).map(|reader| reader.attempts().is_refused());
        !self.is_connected()
            && matches!((readings, commands), (Some(true), None | Some(true)) | (None, Some(true)))
    }

    /// Returns the next action. With a reader, that is `Sleep` as long as a command is ready.
    pub(crate) fn poll_with<'s>(
        &'s mut self,
        now: Time,
        input: &[u8],
        sasl: Option<&mut (dyn Mechanism + '_)>,
        mut reader: Option<&'s mut (dyn Reader + '_)>,
    ) -> Action<'s> {
        let next = self.advance(now, input, sasl, reader.as_deref_mut()).unwrap_or_else(|cause| {
            let next = if self.is_connected() { Next::Close } else { Next::Sleep(0) };
            self.fail(now, cause, reader.as_deref_mut());
            next
        });
        let (config, timeout_ms) = (self.outbox.config, self.outbox.config.request_timeout_ms);
        match next {
            Next::Connect => {
                let route = match (self.connection().map(Connection::party), reader) {
                    (Some(Party::Commands), Some(reader)) => reader.route(),
                    _ => self.outbox.store.route(),
                };
                let (host, port) = route.address(config);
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
        sasl: Option<&mut (dyn Mechanism + '_)>,
        mut reader: Option<&mut (dyn Reader + '_)>,
    ) -> Result<Next, Cause> {
        self.readings.expire(now);
        if let Some(reader) = reader.as_deref_mut() {
            reader.attempts().expire(now);
        }
        if let Some(next) = self.receive(now, input, reader.as_deref_mut())? {
            Ok(next)
        } else if self.has_command(reader.as_deref()) {
            Ok(Next::Sleep(0))
        } else if self.is_connected() {
            self.request(now, sasl, reader)
        } else {
            self.idle(now, reader)
        }
    }

    /// Passes `input` to the connection. Returns `None` if no response is due.
    #[inline(never)] // Reading and writing do not need the stack at the same time.
    fn receive(
        &mut self,
        now: Time,
        mut input: &[u8],
        mut reader: Option<&mut (dyn Reader + '_)>,
    ) -> Result<Option<Next>, Cause> {
        let Phase::Connected { connection, .. } = &mut self.phase else { return Ok(None) };
        if !input.is_empty() {
            self.silence = None;
        }
        while connection.is_waiting() {
            let (party, waiting) = (connection.party(), self.outbox.waiting());
            let buffer = self.buffer.as_mut();
            let result =
                connection.read(&mut self.outbox, reader.as_deref_mut(), &mut input, buffer);
            if self.outbox.waiting() < waiting {
                self.readings.succeed();
            }
            let attempts = attempts_of(party, &mut self.readings, reader.as_deref_mut());
            if connection.has_responded() {
                attempts.note_response();
            }
            match result? {
                Input::Incomplete => {
                    let timeout = Timer::start(now, self.outbox.config.request_timeout_ms);
                    let left = self.silence.get_or_insert(timeout).left(now);
                    return Ok(Some(Next::Read(left.ok_or(Cause::TimedOut)?)));
                }
                Input::Complete => {}
                Input::Throttled(millis) => {
                    attempts.throttle(now, millis);
                    // The broker has muted the connection, so the other party cannot use it, not even for a request that is due.
                    connection.serve(party);
                    if connection.is_waiting() {
                        self.phase = Phase::Idle;
                        return Ok(Some(Next::Close));
                    }
                }
                Input::NoTopic(millis) => attempts.await_topic(now, millis),
                Input::Leave => {
                    attempts.redirect()?;
                    self.phase = Phase::Idle;
                    return Ok(Some(Next::Close));
                }
            }
        }
        Ok(None)
    }

    /// Decides what to do with a connection on which no response is due.
    fn request(
        &mut self,
        now: Time,
        mut sasl: Option<&mut (dyn Mechanism + '_)>,
        reader: Option<&mut (dyn Reader + '_)>,
    ) -> Result<Next, Cause> {
        let mut reader = reader.filter(|_| !self.connection().is_some_and(Connection::is_orphaned));
        let next = loop {
            let waits = self.waits(now, reader.as_deref_mut());
            let Phase::Connected { connection, .. } = &mut self.phase else { break Next::Close };
            let party = connection.party();
            let is_shared =
                reader.as_ref().is_some_and(|reader| shares_address(&self.outbox, reader.route()));
            let attempts = attempts_of(party, &mut self.readings, reader.as_deref_mut());
            match (waits.of(party), waits.of(party.other())) {
                (0, _) => {}
                (NEVER, 0) if is_shared && !attempts.is_throttled(now) => {
                    connection.serve(party.other())
                }
                (NEVER, _) => break Next::Close,
                (own, _) if attempts.awaits_topic(now) => break Next::Sleep(own),
                (_, 0) => break Next::Close,
                (own, other) => break Next::Sleep(own.min(other)),
            }
            match connection.write(
                &mut self.outbox,
                now.timestamp(),
                self.buffer.as_mut(),
                sasl.as_deref_mut(),
                reader.as_deref_mut(),
                is_shared && waits.commands == 0,
            )? {
                Output::Request(range) => break Next::Write(range),
                Output::Busy => return Ok(Next::Sleep(0)),
                Output::Nothing => {}
            }
        };
        // The guarantee rests on this: sequence numbers are in flash before they are sent. An acknowledgement is saved too,
        // since a pause or a modem's close can take seconds, in which a power cut would leave the batch in doubt.
        self.outbox
            .store
            .save(Unsaved::Progress)
            .inspect_err(|_| self.outbox.end_attempt(false))?;
        if let Next::Close = next {
            self.phase = Phase::Idle;
        }
        Ok(next)
    }

    /// Decides what to do without a connection.
    fn idle(
        &mut self,
        now: Time,
        mut reader: Option<&mut (dyn Reader + '_)>,
    ) -> Result<Next, Cause> {
        if let Some(millis) = self.confirm_store(now) {
            return Ok(Next::Sleep(millis));
        }
        let waits = self.waits(now, reader.as_deref_mut());
        let party = match (waits.readings, waits.commands) {
            (NEVER, NEVER) => return self.finish(now, reader),
            (0, 0) if reader.as_ref().is_some_and(|reader| reader.has_turn()) => Party::Commands,
            (0, _) => Party::Readings,
            (_, 0) => Party::Commands,
            (readings, commands) => {
                self.phase = Phase::Idle;
                return Ok(Next::Sleep(readings.min(commands)));
            }
        };
        let (config, store) = (self.outbox.config, &mut self.outbox.store);
        if store.route().bootstrap != Route::fingerprint(config) {
            store.route_mut().restart(config);
        }
        let (versions, attempts) = match (party, reader) {
            (Party::Commands, Some(reader)) => {
                self.command_connections = self.command_connections.wrapping_add(1);
                // A count begins again after each deep sleep, so the time of day takes its place if there is one.
                let number = match ticks(now.timestamp()) {
                    0 => self.command_connections.into(),
                    ticks => fingerprint(ticks, config.device_id),
                };
                reader.prepare_route(config, number);
                (reader.route().versions(), reader.attempts())
            }
            _ => (store.route().versions(), &mut self.readings),
        };
        let first = matches!(self.phase, Phase::Asleep).then_some(party);
        let connection = Connection::new(party, versions, attempts.is_refused());
        (self.phase, self.silence) = (Phase::Connected { first, connection }, None);
        Ok(Next::Connect)
    }

    /// Confirms the store before a flush relies on its state. Until that works, it returns the backoff in milliseconds.
    pub(crate) fn confirm_store(&mut self, now: Time) -> Option<u32> {
        if !self.outbox.store.is_confirmed()
            && self.readings.wait(now) == 0
            && let Err(cause) = self.outbox.confirm_store()
        {
            self.fail(now, cause, None);
        }
        (!self.outbox.store.is_confirmed()).then(|| self.readings.wait(now))
    }

    fn waits(&mut self, now: Time, reader: Option<&mut (dyn Reader + '_)>) -> Waits {
        let reader = reader.filter(|reader| reader.is_behind());
        let readings = if self.outbox.waiting() > 0 { self.readings.wait(now) } else { NEVER };
        let commands = reader.map_or(NEVER, |reader| {
            // Commands would use up the quota for which the search waits, and so make its batch uncertain.
            let attempts = reader.attempts();
            if self.outbox.is_search_throttled()
                && self.readings.is_throttled(now)
                && attempts.wait(now) < readings
            {
                attempts.throttle(now, readings);
            }
            attempts.wait(now)
        });
        Waits { readings, commands }
    }

    /// Ends a flush that has no work left.
    fn finish(
        &mut self,
        now: Time,
        mut reader: Option<&mut (dyn Reader + '_)>,
    ) -> Result<Next, Cause> {
        // If the save below has just failed, it is retried after a backoff.
        if let (Cause::Flash, millis @ 1..) = (self.readings.cause, self.readings.wait(now)) {
            return Ok(Next::Sleep(millis));
        }
        give_turn(Party::Readings, reader.as_deref_mut());
        self.save(reader.as_deref_mut())?;
        if let Some(reader) = reader {
            reader.end_loop();
        }
        self.readings.succeed();
        self.phase = Phase::Asleep;
        Ok(Next::Done)
    }

    /// Saves all changes, also those that only save time.
    pub(crate) fn save(&mut self, reader: Option<&mut (dyn Reader + '_)>) -> Result<(), Cause> {
        let store = &mut self.outbox.store;
        if reader.is_some_and(|reader| reader.save(&mut store.tail)) {
            store.note_hints();
        }
        Ok(store.save(Unsaved::Hints)?)
    }

    pub(crate) fn disconnected_with(&mut self, now: Time, reader: Option<&mut (dyn Reader + '_)>) {
        if let Some(connection) = self.connection() {
            let cause =
                if connection.has_sent() { Cause::Disconnected } else { Cause::Unreachable };
            self.fail(now, cause, reader);
        }
    }

    pub(crate) fn stop_with(&mut self, now: Time, mut reader: Option<&mut (dyn Reader + '_)>) {
        if let Phase::Connected { first, ref connection, .. } = self.phase {
            let (party, has_responded) = (connection.party(), connection.has_responded());
            let is_first = first == Some(party);
            // These count as failures, or short flushes would never get past an address that is silent, or has stale metadata. An
            // address that had only the rest of a flush gets the next one too, or a silent one before it could take its time
            // in every round.
            if is_first && !has_responded {
                let cause =
                    if connection.has_sent() { Cause::TimedOut } else { Cause::Unreachable };
                self.fail(now, cause, reader.as_deref_mut());
            } else if attempts_of(party, &mut self.readings, reader.as_deref_mut())
                .awaits_topic(now)
            {
                self.fail(now, MISSING_TOPIC, reader.as_deref_mut());
            } else {
                // For the same reason, a party that had only the rest of this flush goes first in the next.
                give_turn(if is_first { party.other() } else { party }, reader.as_deref_mut());
                let cause = &mut self.readings.cause;
                let is_reached = party == Party::Readings && has_responded;
                if *cause == Cause::Pending || *cause == Cause::Unreachable && is_reached {
                    *cause = Cause::TimedOut;
                }
            }
        }
        self.phase = Phase::Asleep;
        // A backoff ends with its flush. The next one may be hours later, with a timer that has stood still.
        self.readings.end_backoff();
        if self.outbox.is_search_throttled() {
            // The search tries again in each flush, so that it gives up after a few of them.
            self.readings.end_pause();
        }
        self.outbox.end_attempt(true);
        match self.save(reader) {
            Err(cause) => self.readings.cause = cause,
            Ok(()) if self.outbox.waiting() == 0 => self.readings.succeed(),
            Ok(()) => {}
        }
    }

    /// Gives up the connection. Its party tries the next address after a backoff.
    fn fail(&mut self, now: Time, cause: Cause, mut reader: Option<&mut (dyn Reader + '_)>) {
        let config = self.outbox.config;
        let (mut party, mut failure) = (Party::Readings, Failure::Other);
        if let Some(connection) = self.connection() {
            party = connection.party();
            if needs_person(cause) || cause == MISSING_TOPIC && connection.has_awaited_topic() {
                failure = Failure::Refusal;
            } else if !connection.has_responded()
                && matches!(cause, Cause::Unreachable | Cause::TimedOut | Cause::Disconnected)
            {
                failure = Failure::Silence { addresses: config.address_count() as u8 };
            }
            give_turn(party.other(), reader.as_deref_mut());
            match (party, reader.as_deref_mut()) {
                (Party::Commands, Some(reader)) => reader.skip_address(config),
                (_, reader) => {
                    // A leader that cannot replicate may have been replaced, and then sends no commands and no error.
                    if let (Cause::Broker(ErrorCode::RequestTimedOut), Some(reader)) =
                        (cause, reader)
                        && shares_address(&self.outbox, reader.route())
                    {
                        reader.skip_address(config);
                    }
                    self.outbox.store.route_mut().skip(config);
                }
            }
        }
        self.phase = Phase::Idle;
        self.outbox.end_attempt(true);
        let random = fingerprint(now.millis, config.device_id);
        attempts_of(party, &mut self.readings, reader).fail(now, cause, failure, random);
        if cause == Cause::Flash {
            // The status reports the flash, also while the commands have the connection.
            self.readings.cause = cause;
        }
    }
}

impl Waits {
    const fn of(self, party: Party) -> u32 {
        match party {
            Party::Readings => self.readings,
            Party::Commands => self.commands,
        }
    }
}

/// Returns the attempts of `party`, or those of the readings if the program has taken its commands away.
fn attempts_of<'a>(
    party: Party,
    readings: &'a mut Attempts,
    reader: Option<&'a mut (dyn Reader + '_)>,
) -> &'a mut Attempts {
    match (party, reader) {
        (Party::Commands, Some(reader)) => reader.attempts(),
        _ => readings,
    }
}

/// Lets `party` have the next connection, if both need one.
fn give_turn(party: Party, reader: Option<&mut (dyn Reader + '_)>) {
    if let Some(reader) = reader {
        reader.set_turn(party == Party::Commands);
    }
}
