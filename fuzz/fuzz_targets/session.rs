//! A session whose peer sends arbitrary bytes. The result must not depend on the pieces in which
//! they come, responses must match the order of the requests, and nothing may panic.
//!
//! The input is: a task, a number of requests, a list of piece sizes with its length, and the bytes
//! of the peer.
#![no_main]

use embassy_futures::{block_on, poll_once, yield_now};
use embedded_io_async::{ErrorType, Read, Write};
use kafka_codec::api::heartbeat::HeartbeatRequest;
use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::session::sasl::Plain;
use kafka_codec::session::{Accepted, BufferedSession, Response, Session, io};
use kafka_codec::{ApiKey, AsyncConnection, Error};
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
        _ => assert_eq!(events(stream, &[]), events(stream, sizes), "in pieces"),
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

type Kafka<'b, 's> = AsyncConnection<'b, Peer<'s>>;
type Outcome<T> = io::Result<T, Infallible>;

/// Calls `talk` with a connection whose peer sends `stream`.
fn connected<T>(
    stream: &[u8],
    sizes: &[u8],
    room: usize,
    talk: impl FnOnce(&mut Kafka<'_, '_>) -> T,
) -> T {
    let (mut incoming, mut outgoing) = (vec![0; room], [0; 256]);
    let session = BufferedSession::new(Session::new(MAX), None, &mut incoming, &mut outgoing);
    let peer = Peer { pieces: Box::new(pieces(stream, sizes)), piece: &[] };
    talk(&mut AsyncConnection::with_session(peer, session))
}

/// Returns the versions that the peer supports, and the result of the negotiation.
fn negotiate(stream: &[u8], sizes: &[u8]) -> (Vec<(ApiKey, String)>, Outcome<()>) {
    connected(stream, sizes, 64, |kafka| {
        let result = block_on(kafka.negotiate());
        (
            kafka.versions().iter().map(|(key, versions)| (key, versions.to_string())).collect(),
            result,
        )
    })
}

fn login(stream: &[u8], sizes: &[u8]) -> Outcome<Accepted> {
    connected(stream, sizes, MAX as usize, |kafka| {
        kafka.versions_mut().set(ApiKey::SASL_HANDSHAKE, 0, 1);
        kafka.versions_mut().set(ApiKey::SASL_AUTHENTICATE, 0, 2);
        block_on(kafka.login(&mut Plain { username: "user", password: "secret" }))
    })
}

/// Returns the number of events, the throttle time of the peer, and the result. Each call that has to wait is cancelled.
fn events(stream: &[u8], sizes: &[u8]) -> (usize, u32, Outcome<()>) {
    let ask = |kafka: &mut Kafka<'_, '_>| {
        kafka.versions_mut().set(ApiKey::METADATA, 12, 12);
        block_on(kafka.send(&MetadataRequest::default())).expect("fits")
    };
    // The id depends on the request. This lets a response with 0 match it.
    let (id, mut stream) = (connected(&[], &[], 0, ask).correlation_id, stream.to_vec());
    stream.iter_mut().skip(4).zip(id.to_be_bytes()).for_each(|(byte, mask)| *byte ^= mask);
    connected(&stream, sizes, 64, |kafka| {
        let sent = ask(kafka);
        let (mut events, mut count) = (kafka.events(sent), 0);
        let result = loop {
            let Poll::Ready(next) = poll_once(events.next()) else { continue };
            match next {
                // A string may come in several chunks, so only the first chunk of a value counts.
                Ok(Some(event)) => {
                    count += usize::from(chunk(&event).is_none_or(|chunk| chunk.is_first))
                }
                Ok(None) => break Ok(()),
                Err(error) => break Err(error),
            }
        };
        // If a string turns out to be malformed, the number of its chunks depends on the pieces.
        (if result.is_ok() { count } else { 0 }, kafka.throttle_time_ms(), result)
    })
}

/// A transport that waits before each piece.
struct Peer<'s> {
    pieces: Box<dyn Iterator<Item = &'s [u8]> + 's>,
    piece: &'s [u8],
}

impl ErrorType for Peer<'_> {
    type Error = Infallible;
}

impl Read for Peer<'_> {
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

impl Write for Peer<'_> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, Infallible> {
        Ok(bytes.len())
    }

    async fn flush(&mut self) -> Result<(), Infallible> {
        Ok(())
    }
}
