//! `events` returns what a `Decoder` does, through short reads, timeouts, cancellations and drops.

use super::peer::Delays;
use super::{Error, Fault, Outcome, Peer, SessionFault, fault};
use embassy_futures::poll_once;
use fastrand::Rng;
use kafka_codec::api::{find, heartbeat::*};
use kafka_codec::frame::answered_version;
use kafka_codec::schema::{MessageSchema, Role};
use kafka_codec::session::io::{AsyncEvents, Events};
use kafka_codec::session::{BufferedSession, Sent, Session, throttle_field};
use kafka_codec::{
    AsyncConnection, Connection, Decoder, Event, EventKind, Message, Pinned, Request, arbitrary,
    compose,
};
use std::task::Poll;

const HEARTBEAT: Pinned<HeartbeatRequest<'_>, 3> = Pinned::NEWEST;
const TIMEOUT: Error<Fault> = Error::Io(Fault::TimedOut);

type Kafka = Connection<'static, Peer>;
type AsyncKafka = AsyncConnection<'static, Peer>;

/// Turns a future that has to wait into a timeout, by cancelling it.
fn cancelling<T>(future: impl Future<Output = Outcome<T>>) -> Outcome<T> {
    match poll_once(future) {
        Poll::Ready(outcome) => outcome,
        Poll::Pending => Err(TIMEOUT),
    }
}

enum Either<B, A> {
    Blocking(B),
    Async(A),
}

type AnyEvents<'c> = Either<Events<'c, 'static, Peer>, AsyncEvents<'c, 'static, Peer>>;

impl AnyEvents<'_> {
    fn next(&mut self) -> Outcome<Option<Event<'_, '_>>> {
        match self {
            Self::Blocking(events) => events.next(),
            Self::Async(events) => cancelling(events.next()),
        }
    }
}

type AnyKafka = Either<Kafka, AsyncKafka>;

impl AnyKafka {
    fn new(is_async: bool, peer: Peer, session: BufferedSession<'static>) -> Self {
        match is_async {
            false => Self::Blocking(Kafka::with_session(peer, session)),
            true => Self::Async(AsyncKafka::with_session(peer, session)),
        }
    }

    fn both() -> [Self; 2] {
        [false, true].map(|is_async| Self::new(is_async, Peer::new(), session(64)))
    }

    fn peer(&mut self) -> &mut Peer {
        match self {
            Self::Blocking(kafka) => kafka.io_mut(),
            Self::Async(kafka) => kafka.io_mut(),
        }
    }

    fn throttle_time_ms(&self) -> i32 {
        match self {
            Self::Blocking(kafka) => kafka.session().session().throttle_time_ms(),
            Self::Async(kafka) => kafka.session().session().throttle_time_ms(),
        }
    }

    fn events<R: Message<'static>>(&mut self, sent: Sent<R>) -> AnyEvents<'_> {
        match self {
            Self::Blocking(kafka) => Either::Blocking(kafka.events(sent)),
            Self::Async(kafka) => Either::Async(kafka.events(sent)),
        }
    }

    /// Sends a request whose response repeats `generation_id`.
    fn ask(&mut self, generation_id: i32) -> Outcome<Sent<HeartbeatResponse<'static>>> {
        let request = compose!(HeartbeatRequest { generation_id });
        match self {
            Self::Blocking(kafka) => kafka.send_pinned(HEARTBEAT, request),
            Self::Async(kafka) => cancelling(kafka.send_pinned(HEARTBEAT, request)),
        }
    }

    fn read(&mut self, sent: Sent<HeartbeatResponse<'static>>) -> Outcome<i32> {
        let (mut events, mut repeated) = (self.events(sent), None);
        while let Some(event) = events.next()? {
            repeated = event.get(HeartbeatResponse::throttle_time_ms).or(repeated);
        }
        Ok(repeated.unwrap())
    }

    fn call(&mut self, generation_id: i32) -> Outcome<i32> {
        let sent = self.ask(generation_id)?;
        self.read(sent)
    }
}

fn session(incoming: usize) -> BufferedSession<'static> {
    BufferedSession::new(Session::new(1 << 20), None, vec![0; incoming].leak(), vec![0; 256].leak())
}

/// Returns the events of an API's response to the first request of a connection.
type Open = fn(&mut AnyKafka) -> AnyEvents<'_>;

fn open<Q: Request<'static>>(kafka: &mut AnyKafka) -> AnyEvents<'_> {
    // Only a session makes a `Sent`. The connection itself knows the version.
    let mut other = session(0);
    other.session_mut().versions_mut().set(Q::SCHEMA.api_key, 0, 99);
    #[expect(deprecated, reason = "the other ways compile an encoder for each request")]
    kafka.events(other.fill::<Q>(|_| Ok(())).unwrap())
}

fn apis() -> Vec<(&'static MessageSchema, Open)> {
    let mut apis = Vec::new();
    macro_rules! add {
        (Request, $request:path) => {
            apis.push((const { &<$request>::SCHEMA }, open::<$request> as Open))
        };
        ($role:ident, $other:path) => {};
    }
    macro_rules! all { ($($key:literal, $role:ident, $body:path;)*) => { $(add!($role, $body);)* } }
    kafka_codec::for_each_message!(all);
    apis
}

/// Returns a body that is valid in half of the cases, and else has a wrong byte or another length.
fn body(response: &MessageSchema, version: i16, random: &mut Rng) -> Vec<u8> {
    let choices = Vec::from_iter((0..random.usize(..300)).map(|_| random.u8(..)));
    let mut body = vec![0; 1 << 18];
    let len = arbitrary::body(response, version, &choices, &mut body).unwrap();
    body.truncate(len);
    match random.u8(..6) {
        0 if len > 0 => body[random.usize(..len)] = random.u8(..),
        1 => body.truncate(random.usize(..=len)),
        2 => body.extend(&choices),
        _ => {}
    }
    body
}

fn describe(event: &Event<'_, '_>) -> String {
    format!("{:?}", (event.kind, event.field(), event.level(), event.index(), event.span()))
}

fn compare(request: &MessageSchema, open: Open, version: i16, seed: u64) {
    let (random, case) =
        (&mut Rng::with_seed(seed), format!("{} {version}, seed {seed}", request.name()));
    let response = find(request.api_key, Role::Response).unwrap();
    let body = body(response, version, random);
    let header = vec![0; 4 + response.header_version(version).unwrap() as usize];
    let size = (header.len() + body.len()) as u32;
    let peer = Peer {
        outbox: [&size.to_be_bytes()[..], &header, &body].concat(),
        chunk: random.usize(1..40),
        delays: Delays::Random { state: seed, share: 100 },
        ..Peer::new()
    };
    let mut session = session(random.usize(2..100));
    let first = session.session().header(request, version, None);
    session.session_mut().sent(request, &first, true).unwrap();
    let later = session.submit_pinned(HEARTBEAT, compose!(HeartbeatRequest { generation_id: 7 }));
    let kafka = &mut AnyKafka::new(random.bool(), peer, session);

    let version = answered_version(request.api_key, version, &body);
    let mut decoder = Decoder::new(response, version, body.len()).unwrap();
    let (mut events, mut throttle_time_ms) = (open(kafka), 0);
    let calls = if random.u8(..4) == 0 { random.usize(..40) } else { usize::MAX };
    for _ in 0..calls {
        let start = decoder.position();
        match events.next() {
            Err(TIMEOUT) => {}
            Ok(Some(event)) => {
                // With the same input, the decoder cuts a long value into the same chunks.
                let expected =
                    decoder.next(&mut &body[start..event.span().end]).unwrap().expect(&case);
                assert_eq!(describe(&event), describe(&expected), "{case}");
                if let EventKind::I32(field, time_ms) = expected.kind
                    && Some(field) == throttle_field(request.api_key)
                {
                    throttle_time_ms = time_ms;
                }
            }
            end => {
                let expected = decoder.next(&mut &body[start..]).map(|event| event.is_some());
                let expected = expected.map_err(|mut error| {
                    error.offset += header.len() as u32;
                    Error::Kafka(error)
                });
                assert_eq!(end.map(|event| event.is_some()), expected, "{case}");
                assert_eq!(events.next().map(|event| event.is_some()), expected, "{case}");
                break;
            }
        }
    }
    drop(events);
    assert_eq!(kafka.throttle_time_ms(), throttle_time_ms, "{case}");
    kafka.peer().delays = Delays::None;
    assert_eq!(kafka.read(later.unwrap()), Ok(7), "{case}");
}

#[test]
fn all_responses_have_the_events_of_a_decoder() {
    let mut seeds = 0..;
    for (request, open) in apis() {
        for version in request.versions.iter() {
            for seed in seeds.by_ref().take(100 / crate::stride(10)) {
                compare(request, open, version, seed);
            }
        }
    }
    assert!(seeds.start > 3_000);
}

#[test]
fn a_wrong_byte_or_an_early_end_gives_the_error_of_walk() {
    use kafka_codec::api::metadata::MetadataRequest;
    let mut errors = 0;
    for at in 0..130 {
        for peer in
            [Peer { garbage: Some((at, 0xff)), ..Peer::new() }, Peer { end: at, ..Peer::new() }]
        {
            let [(mut walking, _), (mut looping, sent)] = [peer.clone(), peer].map(|peer| {
                let mut kafka = Kafka::with_session(peer, session(16));
                let pinned = Pinned::<MetadataRequest<'_>, 9>::NEWEST;
                let sent = kafka.send_pinned(pinned, &MetadataRequest::default()).unwrap();
                (kafka, sent)
            });
            let mut events = looping.events(sent);
            let ends = std::iter::from_fn(|| Some(events.next().transpose()?.map(drop)));
            let outcome: Outcome = ends.collect();
            drop(events);
            assert_eq!(outcome, walking.walk(sent, |_| Ok(())), "{at}");
            assert_eq!(looping.is_open(), walking.is_open());
            errors += usize::from(outcome.is_err());
        }
    }
    assert!(errors > 130);
}

#[test]
fn events_that_are_dropped_before_their_response_make_room() {
    for mut kafka in AnyKafka::both() {
        for generation_id in 0..20 {
            let sent = kafka.ask(generation_id).unwrap();
            drop(kafka.events(sent));
        }
        assert_eq!(kafka.call(20), Ok(20));
        assert!(kafka.peer().is_done());
    }
}

#[test]
fn events_of_a_finished_request_leave_the_others_in_flight() {
    for mut kafka in AnyKafka::both() {
        let [first, second] = [1, 2].map(|generation_id| kafka.ask(generation_id).unwrap());
        assert_eq!(kafka.read(first), Ok(1));
        assert_eq!(kafka.read(first), Err(fault(SessionFault::Unanswered)));
        assert_eq!(kafka.read(second), Ok(2));
    }
}

/// Lets a send time out, or cancels it, after it has submitted its request.
fn interrupt_send(kafka: &mut AnyKafka) {
    const REQUEST_LEN: usize = 24;
    let written = kafka.peer().written.next_multiple_of(REQUEST_LEN);
    kafka.peer().delays = Delays::AtWritten(written + 1);
    assert_eq!(kafka.ask(-1), Err(TIMEOUT));
}

#[test]
fn interrupted_sends_never_fill_the_connection() {
    for seed in 0..20 {
        for mut kafka in AnyKafka::both() {
            let random = &mut Rng::with_seed(seed);
            for generation_id in 0..20 {
                (0..random.u8(..12)).for_each(|_| interrupt_send(&mut kafka));
                let sent = kafka.ask(generation_id).unwrap();
                match random.bool() {
                    true => assert_eq!(kafka.read(sent), Ok(generation_id)),
                    false => drop(kafka.events(sent)),
                }
            }
        }
    }
}

#[test]
fn interrupted_sends_never_displace_a_response_that_the_program_can_read() {
    for before in 0..4 {
        for mut kafka in AnyKafka::both() {
            (0..before).for_each(|_| interrupt_send(&mut kafka));
            let sent = kafka.ask(1).unwrap();
            (before..3).for_each(|_| interrupt_send(&mut kafka));
            let refusal = (2..10).find_map(|generation_id| kafka.ask(generation_id).err());
            assert_eq!(refusal, Some(fault(SessionFault::Full)));
            assert_eq!(kafka.read(sent), Ok(1));
        }
    }
}
