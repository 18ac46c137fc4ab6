//! A second connection on a socket does not take a late response to the first for its own.

use super::server::Server;
use embedded_io::{ErrorKind as Io, ErrorType, Read, Write};
use kafka_codec::api::produce::*;
use kafka_codec::pinned::{Nullable, in_place};
use kafka_codec::record::{BatchOptions, Record, ValueSum, encode_batch};
use kafka_codec::session::io::{Error, Result};
use kafka_codec::session::sasl::Plain;
use kafka_codec::{
    ApiKey, Connection, ErrorCode, ErrorKind, Pinned, Remedy, SessionFault, compose,
};

/// A socket that outlives its connections, and returns one response with each read.
struct Socket {
    server: Server,
    unread: Vec<u8>,
    /// The number of responses before the one that is late.
    in_time: Option<usize>,
}

impl ErrorType for Socket {
    type Error = Io;
}

impl Read for Socket {
    fn read(&mut self, buffer: &mut [u8]) -> std::result::Result<usize, Io> {
        if let Some(count) = self.in_time {
            self.in_time = count.checked_sub(1);
            self.in_time.ok_or(Io::TimedOut)?;
        }
        let Ok(len) = self.server.read(buffer);
        self.unread.extend(&buffer[..len]);
        let len = 4 + u32::from_be_bytes(*self.unread.first_chunk().unwrap()) as usize;
        buffer[..len].copy_from_slice(self.unread.drain(..len).as_slice());
        Ok(len)
    }
}

impl Write for Socket {
    fn write(&mut self, bytes: &[u8]) -> std::result::Result<usize, Io> {
        self.server.write(bytes).map_err(|never| match never {})
    }

    fn flush(&mut self) -> std::result::Result<(), Io> {
        Ok(())
    }
}

/// Returns a socket to a broker that stores a record with the value "good", and refuses all others.
fn socket() -> Socket {
    let sasl = [ApiKey::SASL_HANDSHAKE, ApiKey::SASL_AUTHENTICATE].map(|api| (api, 1..=1));
    let mut server = Server::new(sasl.into_iter().chain([(ApiKey::PRODUCE, 7..=7)]));
    server.respond = |request, buffer| {
        if request.header.request_api_key != ApiKey::PRODUCE.0 {
            return Ok(request.respond_with(buffer, |_| Ok(()))?.len());
        }
        let is_good = request.body.windows(4).any(|bytes| bytes == b"good");
        let error_code = if is_good { 0 } else { ErrorCode::NotEnoughReplicas.code() };
        let partition_responses = [compose!(PartitionProduceResponse { error_code })];
        let responses = [compose!(TopicProduceResponse { partition_responses })];
        Ok(request.respond(&compose!(ProduceResponse { responses }), buffer)?.len())
    };
    Socket { server, unread: vec![], in_time: None }
}

type Kafka<'b> = Connection<'b, &'b mut Socket>;
type Way = fn(&mut Kafka<'_>, Record<'_>) -> Result<(), Io>;

macro_rules! request {
    ($record:ident) => {{
        let batch = in_place(move |space| encode_batch(BatchOptions::default(), [$record], space));
        let partition_data = [compose!(PartitionProduceData { records: Nullable(Some(batch)) })];
        let topic_data = [compose!(TopicProduceData { name: "t", partition_data })];
        compose!(ProduceRequest { acks: -1, timeout_ms: 1_000, topic_data })
    }};
}

/// The ways to write a record, each with the number of its responses.
const WAYS: [(usize, Way); 6] = [
    (1, |kafka, record| kafka.produce("t", 0, [record]).map(drop)),
    (1, |kafka, record| {
        let (value, mut sum) = (record.value.unwrap(), ValueSum::default());
        sum.update(value);
        let mut large = kafka.produce_large("t", 0, record, sum)?;
        large.write_all(value)?;
        large.finish().map(drop)
    }),
    (1, |kafka, record| {
        let sent = kafka.send_pinned(Pinned::<ProduceRequest<'_>, 7>::NEWEST, request!(record))?;
        Ok(kafka.receive(sent)?.only().map(drop)?)
    }),
    (2, |kafka, record| Ok(kafka.call(&request!(record))?.only().map(drop)?)),
    (3, |kafka, record| {
        kafka.login_pinned(&mut Plain { username: "u", password: "p" })?;
        kafka.produce("t", 0, [record]).map(drop)
    }),
    (4, |kafka, record| {
        kafka.login(&mut Plain { username: "u", password: "p" })?;
        kafka.produce("t", 0, [record]).map(drop)
    }),
];

fn write(socket: &mut Socket, way: Way, value: &[u8]) -> Result<(), Io> {
    let (mut incoming, mut outgoing) = ([0; 4_096], [0; 512]);
    let kafka = &mut Connection::new(socket, "boiler-7", &mut incoming, &mut outgoing);
    way(kafka, Record { value: Some(value), ..Default::default() })
}

#[test]
fn a_refused_record_is_not_reported_as_stored_after_a_late_response() {
    for (number, (responses, way)) in WAYS.into_iter().enumerate() {
        let socket = &mut socket();
        assert_eq!(write(socket, way, b"good"), Ok(()));
        assert_eq!(write(socket, way, b"bad0"), Err(ErrorCode::NotEnoughReplicas.into()));
        socket.in_time = Some(responses - 1);
        assert_eq!(write(socket, way, b"good"), Err(Error::Io(Io::TimedOut)));
        for value in [b"bad1", b"bad2", b"bad3"] {
            let error = write(socket, way, value).expect_err("the broker refuses it");
            assert_eq!(error.remedy(), Remedy::Locate, "{number}");
        }
    }
}

/// Each connection has the same negotiation and login, so their responses cannot show that the socket is out of step.
#[test]
fn a_late_response_before_the_first_record_leads_to_no_false_report() {
    for (number, (responses, way)) in WAYS.into_iter().enumerate() {
        for late in 0..responses {
            let socket = &mut socket();
            for in_time in [late, responses - 1] {
                socket.in_time = Some(in_time);
                _ = write(socket, way, b"good");
            }
            socket.in_time = None;
            for value in [b"bad1", b"bad2", b"bad3"] {
                assert!(write(socket, way, value).is_err(), "{number}, response {late}");
            }
        }
    }
}

#[test]
fn the_error_names_the_other_connection() {
    let (_, way) = WAYS[0];
    // The id of the late response is below that of the request in some of these cases, and above it in the others.
    for byte in 0..8 {
        let socket = &mut socket();
        socket.in_time = Some(0);
        write(socket, way, b"good").unwrap_err();
        let Err(Error::Kafka(error)) = write(socket, way, &[byte]) else { panic!("{byte}") };
        assert_eq!(error.kind, ErrorKind::Session(SessionFault::Unexpected));
        assert!(error.to_string().contains("earlier connection"), "{error}");
    }
}
