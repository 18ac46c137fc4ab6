//! One connection to a broker, without I/O: which request goes out next, and what each answer means.

use crate::login::Exchange;
use crate::nodes::{Address, Node};
use crate::plan::Plan;
use crate::report::Trouble;
use crate::request::{Request, SIZE};
use crate::settle::Settling;
use crate::source::SourceId;
use crate::state::{State, Time};
use crate::{produce, versions};
use kafka_codec::define::since;
use kafka_codec::schema::{MessageSchema, Versions};
use kafka_codec::session::ApiVersions;
use kafka_codec::{Decoder, ErrorCode, EventKind, FieldId, Message};

/// The number of requests in flight. Brokers recognize the last five batches of a producer.
const WINDOW: u32 = 5;

/// The number of places for requests in flight. A power of two, so that numbers can begin at 0 again.
const PLACES: usize = 8;

/// The time in which a connection has to open, and a request to be written.
pub(crate) const OPENING: Time = 30_000;

/// The time in which a broker has to answer. It answers a Produce request within [`produce::TIMEOUT`].
const PATIENCE: Time = produce::TIMEOUT as Time + 5_000;

/// The time after which an idle connection is closed. Brokers do it after 10 minutes, without a word.
const IDLE: Time = 5 * 60_000;

/// The time after which a connection goes to another broker that leads partitions with records.
const STAY: Time = 1_000;

/// The time after which a connection is closed if the program does not read the records that have arrived.
const HOLD: Time = 60_000;

/// The time after which it is closed if there are also records to send.
const SHORT_HOLD: Time = 1_000;

/// The time after which a connection tries again to send records if the store has failed.
const STORE: Time = 1_000;

/// The time after which a login that was refused is tried again, and the time that chance can add.
const RARELY: Time = 60_000;

/// One connection to a broker, or the attempt to get one.
pub(crate) struct Link {
    /// The versions of requests that the broker supports.
    pub(crate) versions: ApiVersions,
    /// The requests in flight. Each is at the place of its number.
    jobs: [Option<Job>; PLACES],
    /// The number of the next request.
    asked: u32,
    /// The number of the request that the next answer belongs to.
    answered: u32,
    /// Reads the current answer.
    decoder: Option<Decoder>,
    pub(crate) answer: Answer,
    pub(crate) address: Address,
    stage: Stage,
    /// The number of the connection, which counts from 0.
    pub(crate) seat: u8,
    /// The broker at the other end, or -1 if it is unknown.
    pub(crate) node: i32,
    /// The era of the times below.
    era: u64,
    /// The time at which it is another broker's turn, if there are fewer connections than leaders.
    leave_at: Time,
    /// The time at which the broker has to answer, or at which the connection is too old if no request is in flight.
    deadline: Time,
    /// The broker reads nothing before this time.
    pub(crate) quiet_until: Time,
    /// The time at which the last bytes arrived.
    pub(crate) now: Time,
    /// The time at which the program began to keep the connection waiting, since it does not read records, or 0.
    held_at: Time,
    /// `true` if records were requested on this connection.
    pub(crate) has_fetched: bool,
    pub(crate) settling: Settling,
    /// The progress of a login.
    pub(crate) exchange: Exchange,
    /// `true` if the last request contains a secret, which has to be removed from the buffer.
    pub(crate) has_secret: bool,
    /// The time at which the connection has to be replaced by a new one, since the login expires.
    pub(crate) ends_at: Time,
    /// The reason to close the connection, if there is one.
    pub(crate) trouble: Option<Trouble>,
    /// The number of failed connections in a row.
    failures: u8,
}

/// The state of a connection.
#[derive(Clone, Copy, PartialEq)]
enum Stage {
    Closed,
    Opening,
    /// It has to find out which versions the broker supports.
    New,
    /// It has to log in.
    Login,
    Ready,
}

/// The next step for the driver of a connection.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Turn {
    /// Connects to the address.
    Open,
    /// Writes the first bytes of the buffer.
    Write(usize),
    /// Reads, but not for longer than this time.
    Read(Time),
    /// Waits for this time, or until there is work.
    Wait(Time),
    /// Closes the connection.
    Close,
}

/// A request in flight.
#[derive(Clone, Copy)]
pub(crate) struct Job {
    pub(crate) kind: &'static Kind,
    pub(crate) version: u8,
    /// The topic or partition of the request.
    pub(crate) place: u16,
    /// The number after the last record of a batch.
    pub(crate) end: u64,
}

/// The functions that handle the answer to a request. They are pointers, so that programs contain only what they use.
pub(crate) struct Kind {
    pub(crate) response: &'static MessageSchema,
    /// The versions in which the client writes the request.
    pub(crate) versions: Versions,
    /// The field with the time for which the broker reads nothing, or [`FieldId::NONE`].
    pub(crate) throttle: FieldId,
    /// The field for [`Answer::error`], or [`FieldId::NONE`].
    pub(crate) error: FieldId,
    /// Returns the number of bytes of the answer that can be read now, if they can be too many.
    pub(crate) room: Option<fn(&mut State<'_>, &mut Link) -> usize>,
    /// Reads a value of the answer.
    pub(crate) value: fn(&mut State<'_>, &mut Link, &Job, &EventKind<'_>),
    /// Acts on the complete answer.
    pub(crate) end: fn(&mut State<'_>, &mut Link, Job, Time),
    /// Acts on the loss of the connection before the answer.
    pub(crate) lost: fn(&mut State<'_>, Job),
}

impl Kind {
    /// Returns a kind of request that the client writes in these versions. Nothing acts on its answer.
    pub(crate) const fn new(response: &'static MessageSchema, first: u8, last: u8) -> Self {
        Self {
            response,
            versions: Versions { first, last },
            throttle: FieldId::NONE,
            error: FieldId::NONE,
            room: None,
            value: |_, _, _, _| {},
            end: |_, _, _, _| {},
            lost: |_, _| {},
        }
    }
}

kafka_codec::message! {
    /// The beginning of each answer.
    #[message(Header, versions = 0..=1, flexible = 1..)]
    pub struct Front<'a> {
        /// The size of the rest of the answer.
        pub size: i32 = since(0),
        /// The number of the request.
        pub number: i32 = since(0),
    }
}

/// The values of an answer that are kept until it is complete.
#[derive(Clone, Default)]
pub(crate) struct Answer {
    /// The size of the answer, until its front is complete.
    size: Option<i32>,
    pub(crate) error: i16,
    pub(crate) index: i32,
    pub(crate) count: i32,
    pub(crate) leader: i32,
    pub(crate) number: i64,
    pub(crate) offset: i64,
    /// The partition that the program follows.
    pub(crate) source: SourceId,
    /// A partition for records without a key, if there are candidates.
    pub(crate) chosen: i32,
    pub(crate) candidates: u32,
    /// `true` if the candidates are led by the broker at the other end.
    pub(crate) is_near: bool,
    pub(crate) node: Node,
}

impl Answer {
    pub(crate) fn error(&self) -> ErrorCode {
        ErrorCode::from_code(self.error)
    }
}

impl Link {
    pub(crate) fn new(seat: u8) -> Self {
        Self {
            versions: ApiVersions::NONE,
            jobs: [None; PLACES],
            asked: 0,
            answered: 0,
            decoder: None,
            answer: Answer::default(),
            address: Address::default(),
            stage: Stage::Closed,
            seat,
            node: -1,
            era: 0,
            leave_at: 0,
            deadline: 0,
            quiet_until: 0,
            now: 0,
            held_at: 0,
            has_fetched: false,
            settling: Settling::default(),
            exchange: Exchange::default(),
            has_secret: false,
            ends_at: Time::MAX,
            trouble: None,
            failures: 0,
        }
    }

    /// Returns what to do next. `now` is the time since any start, in milliseconds.
    #[inline(never)]
    pub(crate) fn turn(&mut self, state: &mut State<'_>, now: u64, buffer: &mut [u8]) -> Turn {
        let now = state.time(now);
        if core::mem::take(&mut self.has_secret) {
            buffer.fill(0);
        }
        match self.next(state, now, buffer) {
            Turn::Read(end) => Turn::Read(end.saturating_sub(now)),
            Turn::Wait(end) => Turn::Wait(end.saturating_sub(now)),
            turn => turn,
        }
    }

    /// Returns what to do next, with absolute times.
    fn next(&mut self, state: &mut State<'_>, now: Time, buffer: &mut [u8]) -> Turn {
        let is_old = core::mem::replace(&mut self.era, state.era) != state.era;
        if is_old {
            // A connection that could not be opened is not tried again at once.
            self.deadline = now + 1_000;
        }
        match self.stage {
            Stage::Closed => self.open(state, now),
            Stage::Opening => Turn::Open,
            _ if is_old || self.trouble.is_some() => Turn::Close,
            _ if now < self.quiet_until && self.is_free() => Turn::Wait(self.quiet_until),
            _ => match self.request(state, now, buffer) {
                Some(len) => {
                    if self.in_flight() == 1 {
                        self.deadline = now + PATIENCE;
                    }
                    Turn::Write(len)
                }
                None if self.trouble.is_some() => Turn::Close,
                None if self.is_free() => self.rest(state, now),
                None => self.read(state, now),
            },
        }
    }

    /// Returns the number of requests in flight.
    fn in_flight(&self) -> u32 {
        self.asked.wrapping_sub(self.answered)
    }

    /// Returns `true` if no request is in flight.
    pub(crate) fn is_free(&self) -> bool {
        self.in_flight() == 0
    }

    /// Returns the request with this number, if it is in flight.
    fn job(&self, number: u32) -> Option<Job> {
        let is_in_flight = number.wrapping_sub(self.answered) < self.in_flight();
        self.jobs.get(number as usize % PLACES).copied().flatten().filter(|_| is_in_flight)
    }

    /// Returns what to do until the next answer is complete.
    fn read(&mut self, state: &mut State<'_>, now: Time) -> Turn {
        if self.held_at == 0 || self.room(state) > 0 {
            self.held_at = 0;
            return Turn::Read(self.deadline);
        }
        // Until the answer was read, no records can be sent. The rest of it is requested again later.
        let end = self.held_at + if state.is_idle() { HOLD } else { SHORT_HOLD };
        if now >= end { Turn::Close } else { Turn::Wait(end) }
    }

    /// Returns the number of bytes that can be read now.
    fn room(&mut self, state: &mut State<'_>) -> usize {
        let room = self.job(self.answered).and_then(|job| job.kind.room);
        room.map_or(usize::MAX, |room| room(state, self))
    }

    /// Chooses a broker, if there is work.
    fn open(&mut self, state: &mut State<'_>, now: Time) -> Turn {
        if now < self.deadline && !core::mem::take(&mut state.is_login_new) {
            return Turn::Wait(self.deadline);
        }
        let plan = state.plan(self.seat, self.node, now);
        // Only one connection looks for leaders.
        if !plan.is_now || plan.next.is_none() && state.is_connected() {
            return Turn::Wait(plan.time);
        }
        self.node = plan.next.unwrap_or(-1);
        let known = state.nodes.get(self.node).cloned();
        let address = known.or_else(|| state.pick_address(self.failures.into()));
        let Some(address) = address else {
            state.report.trouble = Some(Trouble::Address);
            return Turn::Wait(now + 10_000);
        };
        state.sit(self.seat, Some(self.node));
        self.address = address;
        self.stage = Stage::Opening;
        Turn::Open
    }

    /// Returns what to do if no request is to be sent, and none is in flight.
    fn rest(&mut self, state: &mut State<'_>, now: Time) -> Turn {
        if self.stage == Stage::Login {
            // The mechanism computes. Other tasks run before the next turn.
            return Turn::Wait(now);
        }
        let plan = state.plan(self.seat, self.node, now);
        let end = self.deadline.min(self.ends_at).min(self.end(&plan));
        if now >= end {
            return Turn::Close;
        }
        // If the store has failed, records wait until it works again.
        let pause = if state.saving.is_some() { STORE } else { 1 };
        Turn::Wait(end.min(if plan.is_now { now + pause } else { plan.time }))
    }

    /// Returns the time at which it is another broker's turn.
    pub(crate) fn end(&self, plan: &Plan) -> Time {
        match plan.next {
            Some(next) if next != self.node => {
                if plan.is_needed {
                    self.leave_at
                } else {
                    plan.now
                }
            }
            _ => Time::MAX,
        }
    }

    /// Tells that the connection is open.
    pub(crate) fn opened(&mut self, state: &mut State<'_>, now: u64) {
        let now = state.time(now);
        self.versions = ApiVersions::NONE;
        self.versions.set(versions::VERSIONS.response.api_key, 0, 0);
        self.stage = Stage::New;
        self.deadline = now + PATIENCE;
        self.leave_at = now + STAY;
        self.has_fetched = false;
        self.ends_at = Time::MAX;
        self.exchange = Exchange::default();
    }

    /// Remembers which broker is at the other end. It gets no batches if another connection serves it, since they would
    /// arrive in any order.
    pub(crate) fn meet(&mut self, state: &mut State<'_>, node: i32) {
        let node = if state.is_served(self.seat, node) { -1 } else { node };
        if self.node != node {
            self.node = node;
            state.sit(self.seat, Some(node));
        }
    }

    /// Tells that the connection is closed, or could not be opened.
    pub(crate) fn closed(&mut self, state: &mut State<'_>, now: u64, trouble: Option<Trouble>) {
        let now = state.time(now);
        while !self.is_free() {
            if let Some(job) = self.job(self.answered) {
                (job.kind.lost)(state, job);
            }
            self.answered = self.answered.wrapping_add(1);
        }
        self.decoder = None;
        self.held_at = 0;
        self.quiet_until = 0;
        self.deadline = now;
        if let Some(trouble) = self.trouble.take().or(trouble) {
            self.failures = self.failures.saturating_add(1);
            // A connection that has worked is opened again at once. Otherwise, another broker may know another leader.
            if self.stage != Stage::Ready || self.failures > 1 {
                self.deadline = now + state.pause(self.failures);
                state.forget_leader(self.node);
            }
            if matches!(trouble, Trouble::Login(_)) {
                self.deadline = now + RARELY + state.random(RARELY);
            }
            state.report.trouble = Some(trouble);
            state.news.wake();
        }
        self.stage = Stage::Closed;
        self.settling = Settling::default();
        state.unsettle(self.node);
        state.sit(self.seat, None);
    }

    /// Writes the next request to the start of `buffer`, if there is one, and returns its size.
    fn request(&mut self, state: &mut State<'_>, now: Time, buffer: &mut [u8]) -> Option<usize> {
        let has_to_wait = !self.is_free()
            && (self.in_flight() == WINDOW
                || self.has_other_job()
                || self.has_to_drain(state, now));
        if has_to_wait || now >= self.ends_at {
            return None;
        }
        match self.stage {
            Stage::New => return versions::request(self, state, buffer),
            Stage::Login => return (state.login.mechanism?.request)(self, state, buffer),
            _ => {}
        }
        for duty in state.duties().into_iter().flatten() {
            let len = (duty.request)(self, state, now, buffer);
            if len.is_some() || self.trouble.is_some() {
                return len;
            }
        }
        None
    }

    /// Returns `true` if a request is in flight that does not write records. Others wait for its answer.
    fn has_other_job(&self) -> bool {
        let newest = self.job(self.asked.wrapping_sub(1));
        newest.is_some_and(|job| !core::ptr::eq(job.kind, &produce::PRODUCE))
    }

    /// Returns `true` if no batches are sent until all are answered, since something else comes first.
    fn has_to_drain(&self, state: &State<'_>, now: Time) -> bool {
        let plan = state.plan(self.seat, self.node, now);
        now >= plan.call.min(self.end(&plan))
    }

    /// Begins a request about a topic or partition at the start of `buffer`. If the broker does not support it, it is not sent.
    pub(crate) fn begin<'b>(
        &mut self,
        state: &State<'_>,
        kind: &'static Kind,
        place: u16,
        buffer: &'b mut [u8],
    ) -> Request<'b> {
        let version = self.version(kind);
        if version.is_none() {
            self.trouble = Some(Trouble::Unsupported);
        }
        let job = Job { kind, version: version.unwrap_or(0), place, end: 0 };
        Request::new(buffer, job, self.asked, state.text(state.client_id))
    }

    /// Ends a request, and returns its size.
    pub(crate) fn send(&mut self, request: Request<'_>) -> Option<usize> {
        let job = request.job;
        let len = request.finish();
        if len.is_none() {
            self.trouble = Some(Trouble::Memory);
        }
        if self.trouble.is_some() {
            return None;
        }
        if let Some(place) = self.jobs.get_mut(self.asked as usize % PLACES) {
            *place = Some(job);
        }
        self.asked = self.asked.wrapping_add(1);
        len
    }

    /// Returns the newest version of a request that the broker supports.
    pub(crate) fn version(&self, kind: &Kind) -> Option<u8> {
        let theirs = self.versions.get(kind.response.api_key);
        let version = theirs.last.min(kind.versions.last);
        (version >= theirs.first.max(kind.versions.first)).then_some(version)
    }

    pub(crate) fn log_in(&mut self) {
        self.stage = Stage::Login;
    }

    pub(crate) fn be_ready(&mut self) {
        self.stage = Stage::Ready;
    }

    /// Remembers that the broker does its work.
    pub(crate) fn worked(&mut self, state: &mut State<'_>) {
        if core::mem::take(&mut self.failures) > 0 {
            state.report.trouble = None;
        }
    }

    /// Reads what has arrived, and returns the number of bytes that were read. Pass the rest again. Returns `None` if it is
    /// not the answer to a request.
    #[inline(never)]
    pub(crate) fn receive(
        &mut self,
        state: &mut State<'_>,
        now: u64,
        input: &[u8],
    ) -> Option<usize> {
        let now = state.time(now);
        self.now = now;
        let mut rest = input;
        while !rest.is_empty() && self.receive_some(state, now, &mut rest)? {}
        let read = input.len() - rest.len();
        if read > 0 && !self.is_free() {
            self.deadline = now + PATIENCE;
        }
        if !rest.is_empty() && self.held_at == 0 {
            self.held_at = now;
        }
        Some(read)
    }

    /// Reads a part of `input`, and removes it from there. Returns `false` if nothing more can be read now.
    fn receive_some(
        &mut self,
        state: &mut State<'_>,
        now: Time,
        input: &mut &[u8],
    ) -> Option<bool> {
        let job = self.job(self.answered)?;
        let mut decoder = match self.decoder.take() {
            Some(decoder) => decoder,
            None => {
                self.answer = Answer { size: Some(0), ..Answer::default() };
                let version = job.kind.response.header_version(job.version.into())?;
                Decoder::new(&Front::SCHEMA, version, u32::MAX as usize).ok()?
            }
        };
        let (mut piece, rest) = input.split_at_checked(self.room(state)).unwrap_or((input, &[]));
        let len = piece.len();
        while let Some(event) = decoder.next(&mut piece).ok()? {
            match event.kind {
                EventKind::I32(Front::size, size) => self.answer.size = Some(size),
                EventKind::I32(Front::number, number) if number as u32 != self.answered => {
                    return None;
                }
                EventKind::StructEnd(of)
                    if of.id() == FieldId::NONE && self.answer.size.is_some() =>
                {
                    let end = usize::try_from(self.answer.size.take()?).ok()? + SIZE;
                    let left = end.checked_sub(decoder.position())?;
                    decoder = Decoder::new(job.kind.response, job.version.into(), left).ok()?;
                }
                EventKind::I32(field, time) if field.id() == job.kind.throttle => {
                    let pause = Time::try_from(time).unwrap_or(0);
                    self.quiet_until = self.quiet_until.max(now + pause);
                }
                EventKind::I16(field, code) if field.id() == job.kind.error => {
                    self.answer.error = code;
                }
                _ => (job.kind.value)(state, self, &job, &event.kind),
            }
        }
        let read = len - piece.len();
        *input = input.get(read..).unwrap_or(rest);
        if !decoder.is_done() {
            self.decoder = Some(decoder);
            return Some(read > 0);
        }
        self.answered = self.answered.wrapping_add(1);
        (job.kind.end)(state, self, job, now);
        self.deadline = now + if self.is_free() { IDLE } else { PATIENCE };
        Some(true)
    }
}

#[cfg(test)]
mod tests;
