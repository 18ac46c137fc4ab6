//! A session whose peer sends arbitrary bytes. The result must not depend on the pieces in which
//! they come, responses must match the order of the requests, and nothing may panic.
//!
//! The input is: a task, a number of requests, a list of piece sizes with its length, and the bytes
//! of the peer.
#![no_main]

use embassy_futures::{poll_once, yield_now};
use embedded_io_async::{ErrorType, Read, Write};
use kafka_codec::api::heartbeat::HeartbeatRequest;
use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::session::sasl::Plain;
use kafka_codec::session::{
    BufferedSession, Login, Negotiate, Progress, Response, Session, Task, Walk, io,
};
use kafka_codec::{ApiKey, AsyncConnection, Error, ErrorKind, SessionFault};
use kafka_codec_fuzz::chunk;
use libfuzzer_sys::fuzz_target;
use std::{convert::Infallible, task::Poll};

fuzz_target!(|input: &[u8]| {
    let [task, requests, count, rest @ ..] = input else { return };
    let Some((sizes, stream)) = rest.split_at_checked(usize::from(count % 16)) else { return };
    match task % 4 {
        0 => {
            let whole = heartbeats(*requests, stream, &[]);
            let ids = whole.0.iter().map(|(response, _)| response.correlation_id);
            assert!(ids.eq(0..whole.0.len() as i32), "matched out of order");
            assert_eq!(whole, heartbeats(*requests, stream, sizes), "in pieces");
        }
        1 => assert_eq!(negotiate(stream, &[]), negotiate(stream, sizes), "in pieces"),
        2 => assert_eq!(login(stream, &[]), login(stream, sizes), "in pieces"),
        _ => {
            let whole = walk(stream, &[]);
            assert_eq!(whole, walk(stream, sizes), "in pieces");
            let looped = events(stream, sizes);
            // Only `walk` holds the first event back until the body has begun.
            let has_only_header =
                whole == (0, 0, Ok(None)) && looped.1 == 0 && looped.2 != Ok(Some(()));
            assert!(whole == looped || has_only_header, "{whole:?} and in a loop {looped:?}");
        }
    }
});

/// The maximum size of a frame.
const MAX: u32 = 1_000;

/// Returns the stream in pieces of these sizes, which are repeated. Returns a single piece if there
/// are no sizes.
fn pieces<'s>(mut stream: &'s [u8], sizes: &[u8]) -> impl Iterator<Item = &'s [u8]> {
    let mut sizes = sizes.iter().cycle();
    std::iter::from_fn(move || {
        let size = sizes.next().map_or(stream.len(), |size| 1 + usize::from(*size % 32));
        let (piece, rest) = stream.split_at(size.min(stream.len()));
        stream = rest;
        (!piece.is_empty()).then_some(piece)
    })
}

type Heard = (Vec<(Response, Vec<u8>)>, Result<(), Error>);

fn heartbeats(requests: u8, stream: &[u8], sizes: &[u8]) -> Heard {
    let mut session = Session::<8>::with_max(MAX);
    for n in 0..requests % 9 {
        // Uses both versions of the response header.
        let version = if n % 2 == 0 { 3 } else { 4 };
        let mut buffer = [0; 64];
        let sent = session.encode(version, None, &HeartbeatRequest::default(), &mut buffer);
        assert!(sent.is_ok_and(|sent| sent.is_answered));
    }
    let (mut heard, mut body, mut current) = (vec![], vec![], None);
    for mut piece in pieces(stream, sizes) {
        loop {
            if let Some(response) = current {
                body.extend(session.body(&mut piece));
                if session.body_left() > 0 {
                    break;
                }
                heard.push((response, std::mem::take(&mut body)));
            }
            current = match session.receive(&mut piece) {
                Ok(response) => response,
                Err(error) => return (heard, Err(error)),
            };
            if current.is_none() {
                break;
            }
        }
    }
    let is_complete = session.in_flight() == 0 && session.body_left() == 0;
    (heard, if is_complete { Ok(()) } else { Err(session.close()) })
}

/// Runs a task to its end. Returns `Ok(None)` if it waits for more than the peer sends.
fn run<T: Task>(
    task: &mut T,
    kafka: &mut BufferedSession<'_, 4>,
    stream: &[u8],
    sizes: &[u8],
) -> Result<Option<T::Output>, Error> {
    let mut pieces = pieces(stream, sizes);
    let mut piece: &[u8] = &[];
    loop {
        match task.step(kafka)? {
            Progress::Done(output) => return Ok(Some(output)),
            Progress::Busy => continue,
            Progress::Waiting => {}
        }
        let unsent = kafka.unsent().len();
        if unsent > 0 {
            kafka.sent(unsent);
            continue;
        }
        if piece.is_empty() {
            let Some(next) = pieces.next() else { return Ok(None) };
            piece = next;
        }
        let space = kafka.space();
        let len = space.len().min(piece.len());
        assert_ne!(len, 0, "bytes are not used, and there is no room for more");
        let (now, later) = piece.split_at(len);
        space[..len].copy_from_slice(now);
        kafka.received(len);
        piece = later;
    }
}

/// Returns the versions that the peer supports, and the result of the negotiation.
fn negotiate(stream: &[u8], sizes: &[u8]) -> (Vec<(ApiKey, String)>, Result<Option<()>, Error>) {
    let (mut incoming, mut outgoing) = ([0; 64], [0; 256]);
    let mut kafka = BufferedSession::new(Session::new(MAX), None, &mut incoming, &mut outgoing);
    let result = run(&mut Negotiate::new(), &mut kafka, stream, sizes);
    let ranges = kafka.session().versions().iter();
    (ranges.map(|(key, versions)| (key, versions.to_string())).collect(), result)
}

fn login(stream: &[u8], sizes: &[u8]) -> Result<Option<i64>, Error> {
    let (mut incoming, mut outgoing) = ([0; MAX as usize], [0; 256]);
    let mut kafka = BufferedSession::new(Session::new(MAX), None, &mut incoming, &mut outgoing);
    kafka.session_mut().versions_mut().set(ApiKey::SASL_HANDSHAKE, 0, 1);
    kafka.session_mut().versions_mut().set(ApiKey::SASL_AUTHENTICATE, 0, 2);
    let mut plain = Plain { username: "user", password: "secret" };
    let accepted = run(&mut Login::new(&mut plain), &mut kafka, stream, sizes)?;
    Ok(accepted.map(|accepted| accepted.session_lifetime_ms))
}

/// Returns the number of events, the throttle time of the peer, and the result.
fn walk(stream: &[u8], sizes: &[u8]) -> (usize, i32, Result<Option<()>, Error>) {
    let (mut incoming, mut outgoing) = ([0; 64], [0; 256]);
    let mut kafka = BufferedSession::new(Session::new(MAX), None, &mut incoming, &mut outgoing);
    kafka.session_mut().versions_mut().set(ApiKey::METADATA, 12, 12);
    let sent = kafka.submit(&MetadataRequest::default()).expect("fits");
    let mut events = 0;
    let mut walk = Walk::new(sent, |event| {
        // A string may come in several chunks, so only the first chunk of a value counts.
        events += usize::from(chunk(event).is_none_or(|chunk| chunk.is_first));
        Ok(())
    });
    let result = run(&mut walk, &mut kafka, stream, sizes);
    // If a string turns out to be malformed, the number of its chunks depends on the pieces.
    let events = if result.is_ok() { events } else { 0 };
    (events, kafka.session().throttle_time_ms(), result)
}

/// Returns what [`walk`] does, but from a connection's `events`. Each call that has to wait is cancelled.
fn events(stream: &[u8], sizes: &[u8]) -> (usize, i32, Result<Option<()>, Error>) {
    let (mut incoming, mut outgoing) = ([0; 64], [0; 256]);
    let mut session = BufferedSession::new(Session::new(MAX), None, &mut incoming, &mut outgoing);
    session.session_mut().versions_mut().set(ApiKey::METADATA, 12, 12);
    let sent = session.submit(&MetadataRequest::default()).expect("fits");
    let peer = Peer { pieces: pieces(stream, sizes), piece: &[] };
    let mut kafka = AsyncConnection::with_session(peer, session);
    let (mut events, mut count) = (kafka.events(sent), 0);
    let result = loop {
        let Poll::Ready(next) = poll_once(events.next()) else { continue };
        match next {
            Ok(Some(event)) => {
                count += usize::from(chunk(&event).is_none_or(|chunk| chunk.is_first))
            }
            Ok(None) => break Ok(Some(())),
            Err(io::Error::Kafka(error))
                if error.kind == ErrorKind::Session(SessionFault::Closed) =>
            {
                break Ok(None);
            }
            Err(io::Error::Kafka(error)) => break Err(error),
        }
    };
    drop(events);
    let count = if result.is_ok() { count } else { 0 };
    (count, kafka.session().session().throttle_time_ms(), result)
}

/// A transport that waits before each piece.
struct Peer<'s, P> {
    pieces: P,
    piece: &'s [u8],
}

impl<P> ErrorType for Peer<'_, P> {
    type Error = Infallible;
}

impl<'s, P: Iterator<Item = &'s [u8]>> Read for Peer<'s, P> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Infallible> {
        if self.piece.is_empty()
            && let Some(piece) = self.pieces.next()
        {
            self.piece = piece;
            yield_now().await;
        }
        self.piece.read(buffer).await
    }
}

impl<P> Write for Peer<'_, P> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, Infallible> {
        Ok(bytes.len())
    }

    async fn flush(&mut self) -> Result<(), Infallible> {
        Ok(())
    }
}
