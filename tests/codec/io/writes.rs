//! A write or flush that does not finish closes the connection, in every method.

use super::server::Server;
use embassy_futures::poll_once;
use embedded_io::ErrorKind as Io;
use kafka_codec::api::heartbeat::HeartbeatRequest;
use kafka_codec::api::sync_group::{SyncGroupRequest, SyncGroupRequestAssignment};
use kafka_codec::pinned::gap;
use kafka_codec::record::{PartitionReader, Record, ValueSum};
use kafka_codec::session::io::{Error, StdStream};
use kafka_codec::session::sasl::Plain;
use kafka_codec::{ApiKey, AsyncConnection, Connection, ErrorKind, Pinned, SessionFault, compose};
use std::task::Poll;

/// The ways in which a write or flush ends without success.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Fault {
    Error(Io),
    /// A write takes no byte.
    Zero,
    Cancelled,
}

/// A modem, which has sent the bytes of a write that fails.
struct Modem {
    server: Server,
    /// The number of writes and flushes before this fault, which happens once.
    plan: Option<(usize, Fault)>,
    has_failed: bool,
}

impl Modem {
    fn new(plan: Option<(usize, Fault)>) -> Self {
        let apis = [ApiKey::HEARTBEAT, ApiKey::SASL_HANDSHAKE, ApiKey::SASL_AUTHENTICATE];
        Self { server: Server::new(apis.map(|api| (api, 0..=1))), plan, has_failed: false }
    }

    /// Writes some of `bytes`, or flushes if there are none. Returns `None` if the call has to be cancelled.
    fn give(&mut self, bytes: &[u8]) -> Option<Result<usize, Io>> {
        assert!(!self.has_failed, "a call follows one that has not finished");
        let Ok(len) = embedded_io::Write::write(&mut self.server, &bytes[..bytes.len().min(16)]);
        match self.plan.take() {
            Some((0, Fault::Zero)) if bytes.is_empty() => self.plan = Some((0, Fault::Zero)),
            Some((0, fault)) => {
                self.has_failed = true;
                return match fault {
                    Fault::Error(kind) => Some(Err(kind)),
                    Fault::Zero => Some(Ok(0)),
                    Fault::Cancelled => None,
                };
            }
            plan => self.plan = plan.map(|(calls, fault)| (calls - 1, fault)),
        }
        Some(Ok(len))
    }

    async fn give_or_wait(&mut self, bytes: &[u8]) -> Result<usize, Io> {
        match self.give(bytes) {
            Some(result) => result,
            None => std::future::pending().await,
        }
    }
}

impl embedded_io::ErrorType for Modem {
    type Error = Io;
}

impl embedded_io::Read for Modem {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Io> {
        self.server.read(buffer).map_err(|never| match never {})
    }
}

impl embedded_io::Write for Modem {
    fn write(&mut self, bytes: &[u8]) -> Result<usize, Io> {
        self.give(bytes).unwrap()
    }

    fn flush(&mut self) -> Result<(), Io> {
        self.give(&[]).unwrap().map(drop)
    }
}

impl embedded_io_async::Read for Modem {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Io> {
        embedded_io::Read::read(self, buffer)
    }
}

impl embedded_io_async::Write for Modem {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, Io> {
        self.give_or_wait(bytes).await
    }

    async fn flush(&mut self) -> Result<(), Io> {
        self.give_or_wait(&[]).await.map(drop)
    }
}

const METHODS: usize = 14;

/// Calls the method with this number. `[.await]` is empty for the connection that blocks.
macro_rules! method {
    ($kafka:ident, $number:ident, [$($await:tt)*]) => {{
        let (beat, mut plain) = (HeartbeatRequest::default(), Plain { username: "u", password: "p" });
        let (mut reader, mut buffer) = (PartitionReader::new(0), [0; 16]);
        match $number {
            0 => $kafka.negotiate()$($await)*,
            1 => $kafka.login(&mut plain)$($await)*.map(drop),
            2 => $kafka.login_pinned(&mut plain)$($await)*.map(drop),
            3 => $kafka.call(&beat)$($await)*.map(drop),
            4 => $kafka.call_owned(&beat)$($await)*.map(drop),
            5 => $kafka.send(&beat)$($await)*.map(drop),
            6 => $kafka.send_pinned(Pinned::<HeartbeatRequest<'_>, 1>::NEWEST, &beat)$($await)*.map(drop),
            7 => {
                let assignments = [compose!(SyncGroupRequestAssignment { assignment: gap(20) })];
                let request = compose!(SyncGroupRequest { protocol_type: None, protocol_name: None, assignments });
                let mut upload = $kafka.upload(Pinned::<SyncGroupRequest<'_>, 1>::NEWEST, request)$($await)*?;
                upload.write_all(&[7; 20])$($await)*?;
                upload.finish()$($await)*.map(drop)
            }
            8 => $kafka.find_leader("t", 0)$($await)*.map(drop),
            9 => $kafka.find_offset("t", 0, -1)$($await)*.map(drop),
            10 => $kafka.produce("t", 0, [Record::default()])$($await)*.map(drop),
            11 => {
                let mut sum = ValueSum::default();
                sum.update(&[7; 20]);
                let mut large = $kafka.produce_large("t", 0, Record::default(), sum)$($await)*?;
                large.write_all(&[7; 20])$($await)*?;
                large.finish()$($await)*.map(drop)
            }
            12 => $kafka.fetch("t", 0, &mut reader, &mut buffer).next()$($await)*.map(drop),
            _ => $kafka.download("t", 0, &mut reader, &mut buffer).next()$($await)*.map(drop),
        }
    }};
}

type Outcome = Poll<Result<(), Error<Io>>>;

fn blocking(kafka: &mut Connection<'_, Modem>, number: usize) -> Outcome {
    let mut call = || method!(kafka, number, []);
    Poll::Ready(call())
}

fn polled(kafka: &mut AsyncConnection<'_, Modem>, number: usize) -> Outcome {
    poll_once(async { method!(kafka, number, [.await]) })
}

/// Lets each write and flush of each method end with `fault`, and then tries all methods.
macro_rules! check {
    ($connection:ident, $call:ident, $fault:ident) => {
        let closed = kafka_codec::Error::new(ErrorKind::Session(SessionFault::Closed), 0);
        let closed = Poll::Ready(Err(closed.into()));
        for first in 0..METHODS {
            for calls in 0.. {
                let case = format!("{:?} at call {calls} of method {first}", $fault);
                let (mut incoming, mut outgoing) = ([0; 64], [0; 256]);
                let modem = Modem::new(Some((calls, $fault)));
                let kafka = &mut $connection::new(modem, "", &mut incoming, &mut outgoing);
                let outcome = $call(kafka, first);
                if !kafka.io_mut().has_failed {
                    assert!(calls > 0 && kafka.is_open(), "{case}");
                    break;
                }
                let expected = match $fault {
                    Fault::Error(kind) => Poll::Ready(Err(Error::Io(kind))),
                    Fault::Zero => closed,
                    Fault::Cancelled => Poll::Pending,
                };
                assert_eq!((outcome, kafka.is_open()), (expected, false), "{case}");
                for next in 0..METHODS {
                    assert_eq!($call(kafka, next), closed, "{case}, then method {next}");
                }
                kafka.restart(Modem::new(None));
                assert_eq!($call(kafka, 3), Poll::Ready(Ok(())), "{case}");
            }
        }
    };
}

#[test]
fn no_write_follows_one_that_fails() {
    let errors = [Io::TimedOut, Io::Interrupted, Io::ConnectionReset].map(Fault::Error);
    for fault in errors.into_iter().chain([Fault::Zero]) {
        check!(Connection, blocking, fault);
        check!(AsyncConnection, polled, fault);
    }
}

#[test]
fn no_write_follows_one_that_is_cancelled() {
    let fault = Fault::Cancelled;
    check!(AsyncConnection, polled, fault);
}

#[test]
fn a_stream_of_the_standard_library_repeats_an_interrupted_write() {
    use std::io;

    /// A signal interrupts each first attempt.
    #[derive(Default)]
    struct Signalled {
        attempts: usize,
        bytes: Vec<u8>,
    }

    impl io::Write for Signalled {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.flush()?;
            self.bytes.write(bytes)
        }

        fn flush(&mut self) -> io::Result<()> {
            self.attempts += 1;
            if self.attempts % 2 == 1 { Err(io::ErrorKind::Interrupted.into()) } else { Ok(()) }
        }
    }

    let mut stream = StdStream::new(Signalled::default());
    assert_eq!(embedded_io::Write::write(&mut stream, b"request").unwrap(), 7);
    embedded_io::Write::flush(&mut stream).unwrap();
    let Signalled { attempts, bytes } = stream.get_mut().unwrap();
    assert_eq!((*attempts, &bytes[..]), (4, &b"request"[..]));
}
