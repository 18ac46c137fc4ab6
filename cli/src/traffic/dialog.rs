//! The messages in the two streams of a connection.
//!
//! Where the capture contains the start of a connection, the place of each frame is certain. Elsewhere, a frame has to be
//! found by its content.

mod end;
mod evidence;
mod start;

use super::pairs::{Asked, Pairs, Request, Response};
use super::search::{self, ClientId, Guess, newer};
use super::side::{Frame, Place, Side};
use super::stream::Piece;
use super::{Client, Direction, Notice, Ports, Seen, Time, Watch};
use evidence::Held;
use kafka_codec::frame::RequestIds;
use std::mem;
use std::net::SocketAddr;

/// The messages of a connection.
#[derive(Debug)]
pub(super) struct Dialog {
    addresses: [SocketAddr; 2],
    client: Client,
    protocol: Protocol,
    /// The side that sends the requests. `None` if nothing tells it yet.
    client_side: Option<usize>,
    /// `true` if `client_side` is only a guess.
    is_guessed: bool,
    /// `true` if the client has opened the connection, and nothing that it has sent has been read.
    is_opening: bool,
    sides: [Side; 2],
    /// Created with the first message, as it is large.
    pairs: Option<Box<Pairs>>,
    /// The requests that wait for a response that agrees with one of them. Each follows the one before it directly.
    held: Vec<Held>,
    /// `true` for each side of which bytes have been read that are no PROXY header.
    has_begun: [bool; 2],
    /// `true` if the user has given the port of one side as that of a broker.
    has_port: bool,
    /// The correlation id in the first segment of the broker that can begin a response, while no request is known.
    first_response: Option<i32>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Protocol {
    Unknown,
    Kafka,
    /// Another one. The rest of the connection is ignored.
    Other,
}

/// The next step with the bytes that wait.
enum Next {
    /// Read the frame that they begin.
    Frame,
    /// Pass over this number of bytes.
    Pass(usize),
    /// Leave out a header with this number of bytes.
    Skip(usize),
    /// Wait for more bytes.
    Wait,
}

impl Dialog {
    /// Returns the dialog between two addresses.
    pub(super) fn new(addresses: [SocketAddr; 2], ports: &Ports) -> Self {
        let mut dialog = Self {
            addresses,
            client: Client::new(addresses),
            protocol: Protocol::Unknown,
            client_side: None,
            is_guessed: false,
            is_opening: false,
            sides: [Side::new(), Side::new()],
            pairs: None,
            held: Vec::new(),
            has_begun: [false; 2],
            has_port: false,
            first_response: None,
        };
        if let Some(side) = ports.client_side(addresses) {
            dialog.set_client(side);
            dialog.has_port = true;
        }
        dialog
    }

    /// Notes that this side opens the connection. What both sides send next are their first bytes.
    pub(super) fn open(&mut self, client_side: usize) {
        self.set_client(client_side);
        self.sides[client_side].place = Place::Likely;
        self.sides[1 - client_side].place = Place::Sure;
        (self.is_guessed, self.is_opening) = (false, true);
    }

    fn set_client(&mut self, side: usize) {
        self.client_side = Some(side);
        (self.client.address, self.client.server) =
            (self.addresses[side], self.addresses[1 - side]);
        // The other side's bytes waited only because they could have begun a request.
        self.sides[1 - side].lose();
    }

    /// Reads a piece of the stream of the side `from`.
    pub(super) fn read(
        &mut self,
        from: usize,
        piece: Piece<'_>,
        time: Time,
        watch: &mut Watch<'_>,
    ) {
        match piece {
            _ if self.protocol == Protocol::Other => {}
            Piece::Data(data) => self.data(from, data, time, watch),
            Piece::Lost(len) => self.lost(from, len as usize, time, watch),
        }
    }

    fn data(&mut self, from: usize, data: &[u8], time: Time, watch: &mut Watch<'_>) {
        let mut data = data;
        if self.sides[from].is_cut() {
            let Some(after) = self.sides[from].leave_out(data.len()) else { return };
            data = &data[data.len() - after..];
            self.end_cut(from, time, watch);
        }
        let is_start = self.sides[from].is_empty();
        if self.protocol == Protocol::Unknown && is_start {
            if search::is_tls(data) {
                return self.leave(Notice::Tls, time, watch);
            }
            if self.client_side == Some(1 - from) && self.first_response.is_none() {
                self.first_response = search::correlation_id(data);
            }
        }
        // A frame that lies in one segment is read there. Only others are copied.
        let mut waiting = self.sides[from].take();
        let used = if is_start {
            let used = self.frames(from, data, 0, time, watch);
            waiting.extend_from_slice(&data[used..]);
            0
        } else {
            let start = waiting.len();
            waiting.extend_from_slice(data);
            self.frames(from, &waiting, start, time, watch)
        };
        self.sides[from].wait(waiting, used);
    }

    /// Notes that the capture lacks bytes. If the present frame goes on after them, the next one is where it should be.
    fn lost(&mut self, from: usize, len: usize, time: Time, watch: &mut Watch<'_>) {
        watch.count_lost(len);
        let mut passed = len;
        // The start of a PROXY header is no size.
        if !self.has_begun[from] && !self.sides[from].is_empty() {
            self.sides[from].lose();
        }
        if self.sides[from].place != Place::Lost {
            let Some(after) = self.sides[from].leave_out(len) else { return };
            self.end_cut(from, time, watch);
            if after == 0 {
                return;
            }
            passed = after;
        }
        if self.client_side == Some(from) && self.sides[from].is_aligned {
            self.believe_unanswered(watch);
        }
        self.sides[from].passed += passed as u64;
        self.sides[from].lose();
        if self.client_side != Some(1 - from) {
            self.is_opening = false;
            self.drop_held();
        }
    }

    /// Reads the frame that waits, whose end is missing.
    fn end_cut(&mut self, from: usize, time: Time, watch: &mut Watch<'_>) {
        let bytes = self.sides[from].take();
        if let Some(frame) = Frame::at(&bytes) {
            self.frame(from, frame, &[], time, watch);
        }
    }

    /// Reads all complete frames in `bytes`, whose last segment begins at `start`. Returns the number of bytes that have
    /// been read.
    fn frames(
        &mut self,
        from: usize,
        bytes: &[u8],
        start: usize,
        time: Time,
        watch: &mut Watch<'_>,
    ) -> usize {
        let mut at = 0;
        while at < bytes.len() {
            if self.protocol == Protocol::Other {
                return bytes.len();
            }
            let rest = &bytes[at..];
            self.sides[from].is_aligned |= at == start;
            match self.next(from, rest, start.checked_sub(at), time, watch) {
                Next::Wait => break,
                Next::Skip(len) => at += len,
                Next::Pass(len) => {
                    self.sides[from].is_aligned &= len == 0;
                    self.sides[from].passed += len as u64;
                    at += len;
                }
                Next::Frame => match Frame::at(rest) {
                    Some(frame) if frame.missing() == 0 => {
                        at += frame.bytes.len();
                        self.frame(from, frame, &bytes[at..], time, watch);
                    }
                    _ => break,
                },
            }
        }
        at
    }

    /// Returns the next step with `bytes`. `start` is the offset of a segment that begins within them.
    fn next(
        &mut self,
        from: usize,
        bytes: &[u8],
        start: Option<usize>,
        time: Time,
        watch: &mut Watch<'_>,
    ) -> Next {
        if !self.has_begun[from]
            && let Some(next) = self.start(from, bytes, time, watch)
        {
            return next;
        }
        if let Some(start) = start
            && self.gives_way(from, bytes, start)
        {
            self.withdraw(time, watch);
            return Next::Pass(start);
        }
        match self.sides[from].place {
            Place::Sure if self.client_side != Some(from) && search::is_tls(bytes) => {
                self.leave(Notice::TlsExpected, time, watch);
                Next::Pass(0)
            }
            Place::Sure if Frame::at(bytes).is_some() => Next::Frame,
            Place::Sure if bytes.len() < 4 => Next::Wait,
            Place::Sure => {
                self.mistake(from, time, watch);
                Next::Pass(0)
            }
            Place::Likely => match self.guess(from, bytes) {
                Guess::Yes => Next::Frame,
                Guess::More => Next::Wait,
                Guess::No => {
                    self.mistake(from, time, watch);
                    Next::Pass(0)
                }
            },
            Place::Lost if self.client_side != Some(1 - from) => {
                self.find_request(from, bytes, start)
            }
            // Responses are looked for only at the start of segments: they contain few bytes that tell them apart.
            Place::Lost if start == Some(0) && self.guess(from, bytes) == Guess::Yes => {
                self.sides[from].place = Place::Likely;
                Next::Frame
            }
            Place::Lost => Next::Pass(bytes.len()),
        }
    }

    fn guess(&self, from: usize, bytes: &[u8]) -> Guess {
        if self.client_side == Some(1 - from) {
            return search::response(bytes, |id| self.waits(id));
        }
        self.guess_request(bytes, self.sides[from].is_aligned)
    }

    /// Looks for a request. More is accepted at the start of a segment, where most requests begin.
    fn guess_request(&self, bytes: &[u8], is_aligned: bool) -> Guess {
        let is_first = is_aligned && self.protocol == Protocol::Unknown;
        match search::request(bytes, self.client_id(is_aligned)) {
            Guess::No if is_first && self.has_port && search::has_only_a_header(bytes) => {
                Guess::Yes
            }
            // A new client begins with the newest version that it knows.
            Guess::No if self.is_opening => search::new_request(bytes),
            Guess::No => newer::request(bytes, self.client_id(is_aligned), is_aligned),
            guess => guess,
        }
    }

    fn client_id(&self, is_aligned: bool) -> ClientId<'_> {
        match self.protocol {
            Protocol::Kafka => ClientId::Is(self.client.id.as_deref()),
            _ if self.is_opening || is_aligned && self.has_port => ClientId::Any,
            _ if is_aligned => ClientId::Distinct,
            _ => ClientId::Some,
        }
    }

    /// Returns the ids of the request with this correlation id that waits for its response.
    fn waits(&self, correlation_id: i32) -> Option<RequestIds> {
        self.requests().find(|ids| ids.correlation_id == correlation_id)
    }

    /// Returns the ids of all requests that wait for their responses.
    fn requests(&self) -> impl Iterator<Item = RequestIds> {
        let in_flight = self.pairs.iter().flat_map(|pairs| pairs.in_flight());
        in_flight.chain(self.held.iter().map(|held| held.ids))
    }

    fn find_request(&mut self, from: usize, bytes: &[u8], start: Option<usize>) -> Next {
        // The first place at which more bytes could show a request. A later request shows that they will not.
        let mut possible = None;
        for (at, byte) in bytes.iter().enumerate() {
            // All traffic of other protocols passes through this loop.
            if *byte > search::MAX_FIRST_BYTE {
                continue;
            }
            let is_aligned = start == Some(at) || at == 0 && self.sides[from].is_aligned;
            match self.guess_request(&bytes[at..], is_aligned) {
                Guess::No => {}
                Guess::More => possible = possible.or(Some(at)),
                Guess::Yes if at > 0 => return Next::Pass(at),
                Guess::Yes => {
                    self.sides[from].place = Place::Likely;
                    if self.client_side.is_none() {
                        self.set_client(from);
                        self.is_guessed = true;
                    }
                    return Next::Frame;
                }
            }
        }
        match possible.unwrap_or(bytes.len()) {
            0 => Next::Wait,
            len => Next::Pass(len),
        }
    }

    /// Notes that no frame begins where one should.
    fn mistake(&mut self, from: usize, time: Time, watch: &mut Watch<'_>) {
        if self.is_opening {
            return self.leave(Notice::Foreign, time, watch);
        }
        self.sides[from].place = Place::Lost;
        if self.client_side == Some(from) {
            // The frames before it were no requests either.
            self.drop_held();
            if self.is_guessed {
                (self.client_side, self.is_guessed) = (None, false);
            }
        }
    }

    /// Reports that the connection is none of Kafka, and ignores the rest of it.
    fn leave(&mut self, notice: Notice, time: Time, watch: &mut Watch<'_>) {
        self.protocol = Protocol::Other;
        (self.held, self.sides) = (Vec::new(), [Side::new(), Side::new()]);
        watch.notice(time, &mut self.client, notice);
    }

    /// Reads a frame. `after` are the bytes after it, as far as they are there.
    fn frame(
        &mut self,
        from: usize,
        frame: Frame<'_>,
        after: &[u8],
        time: Time,
        watch: &mut Watch<'_>,
    ) {
        match (self.client_side == Some(from), self.sides[from].place) {
            (true, Place::Sure) => self.request(frame, time, watch),
            (true, _) => self.hold(frame, time, watch),
            (false, Place::Sure) if self.held.is_empty() => self.response(frame, time, watch),
            (false, _) => self.compare(frame, after, time, watch),
        }
    }

    fn request(&mut self, frame: Frame<'_>, time: Time, watch: &mut Watch<'_>) {
        let from = self.client_side.unwrap_or(0);
        let pairs = self.pairs.get_or_insert_with(|| Box::new(Pairs::new()));
        let Some(Request { ids, client_id, schema, body, is_answered }) = pairs.request(frame)
        else {
            self.sides[from].passed += frame.bytes.len() as u64;
            return self.mistake(from, time, watch);
        };
        self.protocol = Protocol::Kafka;
        if let Some(id) = client_id
            && id.as_deref() != self.client.id.as_deref()
        {
            self.client.id = id.map(String::from);
        }
        self.report_passed(from, time, watch);
        let seen = Seen {
            time,
            direction: Direction::Request,
            ids,
            schema,
            version: ids.map_or(0, |ids| ids.api_version),
            frame,
            body,
            latency: None,
            is_answered,
        };
        let context = watch.message(&mut self.client, &seen, None);
        if let Some(pairs) = &mut self.pairs
            && is_answered
        {
            pairs.wait(Asked { time, ids, context });
        }
    }

    fn response(&mut self, frame: Frame<'_>, time: Time, watch: &mut Watch<'_>) {
        let from = self.client_side.map_or(1, |side| 1 - side);
        let response = self.pairs.as_mut().and_then(|pairs| pairs.response(frame));
        let Some(Response { asked: Some(asked), schema, version, body }) = response else {
            // The capture lacks the request.
            self.sides[from].passed += frame.bytes.len() as u64;
            return;
        };
        self.report_passed(from, time, watch);
        let seen = Seen {
            time,
            direction: Direction::Response,
            ids: asked.ids,
            schema,
            version,
            frame,
            body,
            latency: Some(time.since(asked.time)),
            is_answered: true,
        };
        watch.message(&mut self.client, &seen, asked.context.as_deref());
    }

    /// Returns the direction of this side's messages.
    fn direction(&self, from: usize) -> Direction {
        if self.client_side == Some(from) { Direction::Request } else { Direction::Response }
    }

    /// Reports the bytes that were passed over before the message that follows.
    fn report_passed(&mut self, from: usize, time: Time, watch: &mut Watch<'_>) {
        let bytes = mem::take(&mut self.sides[from].passed);
        if bytes > 0 {
            let direction = self.direction(from);
            watch.notice(time, &mut self.client, Notice::Passed { direction, bytes });
        }
    }
}
