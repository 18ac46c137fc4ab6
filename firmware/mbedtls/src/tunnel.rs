//! TLS without I/O, for the connector and for programs with `Steps`.

use crate::clock::Clock;
use crate::fault::{OUT_OF_MEMORY, diagnose_session, is_alert, tls};
use crate::settings::Settings;
use alloc::{boxed::Box, collections::VecDeque, ffi::CString, rc::Rc, vec::Vec};
use core::cell::RefCell;
use core::future::poll_fn;
use core::{mem, pin::Pin, task::Poll};
use embassy_futures::poll_once;
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_edge::{Cause, TlsFault};
use mbedtls_rs::{Session, SessionConfig, SessionError, TlsVersion, sys};
use time::UtcDateTime;

// The types of records, handshake messages and alerts, from RFC 8446.
const ALERT: u8 = 21;
const HANDSHAKE: u8 = 22;
const CERTIFICATE: u8 = 11;
const HANDSHAKE_FAILURE: u8 = 40;
const PROTOCOL_VERSION: u8 = 70;
const INSUFFICIENT_SECURITY: u8 = 71;

/// TLS for one connection, without I/O. Each error is the cause for the status: drop the tunnel, and close the socket.
///
/// Send the bytes of [`unsent`](Self::unsent) after each call. Whenever [`read`](Self::read) returns 0, pass more bytes from
/// the socket to [`receive`](Self::receive).
// The session gets buffers instead of the socket. It would drop the socket's futures after one poll, and never flush
// during the handshake.
pub struct Tunnel<'d> {
    state: State<'d>,
    wire: Rc<RefCell<Wire>>,
    unsent: Vec<u8>,
    time: UtcDateTime,
    has_certificate: bool,
    has_response: bool,
}

type Outcome<'d> = (Session<'d, Stream>, Result<(), SessionError>);

enum State<'d> {
    /// `Session::connect` starts over at each call, so its future is kept.
    Handshake(Pin<Box<dyn Future<Output = Outcome<'d>> + 'd>>),
    Open(Session<'d, Stream>),
    Failed(Cause),
}

impl<'d> Tunnel<'d> {
    /// Prepares a handshake with `host`. `unix_ms` is the current time, in milliseconds since 1970.
    ///
    /// # Errors
    /// If the time is unknown, or the heap is too small.
    pub fn new(settings: &Settings<'d>, host: &str, unix_ms: Option<i64>) -> Result<Self, Cause> {
        let time = unix_ms.and_then(|ms| UtcDateTime::from_unix_timestamp(ms / 1_000).ok());
        let time = time.ok_or(tls(TlsFault::TimeUnknown))?;
        let host = CString::new(host).map_err(|_| Cause::InvalidAddress)?;
        let wire = Rc::<RefCell<Wire>>::default();
        let config = SessionConfig::Client(settings.config.clone());
        // With this configuration, only an allocation can fail.
        let mut session = Session::new(settings.library, Stream(wire.clone()), &config)
            .map_err(|_| OUT_OF_MEMORY)?;
        session.set_server_name(&host).map_err(|error| diagnose_session(error, 0))?;
        check_heap()?;
        let state = State::Handshake(Box::pin(async move {
            let result = session.connect().await;
            (session, result)
        }));
        let has_certificate = settings.config.creds.is_some();
        Ok(Self { state, wire, unsent: Vec::new(), time, has_certificate, has_response: false })
    }

    /// Continues the handshake. Returns `true` if it is complete.
    pub fn handshake(&mut self) -> Result<bool, Cause> {
        if let State::Handshake(future) = &mut self.state {
            Clock::set(self.time);
            self.state = match poll_once(future) {
                Poll::Pending => return Ok(false),
                Poll::Ready((session, Ok(()))) => State::Open(session),
                Poll::Ready((session, Err(error))) => {
                    State::Failed(self.diagnose_handshake(error, &session))
                }
            };
        }
        if let State::Failed(cause) = self.state { Err(cause) } else { Ok(true) }
    }

    /// Continues the handshake, and then decrypts into `buffer`. Returns the number of bytes, or 0 if it needs more input.
    pub fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Cause> {
        self.handshake()?;
        let (State::Open(session), [_, ..]) = (&mut self.state, &buffer) else { return Ok(0) };
        // The session keeps a partial record, so the future can be dropped.
        match poll_once(session.read(buffer)) {
            Poll::Pending => Ok(0),
            Poll::Ready(Ok(0)) => Err(Cause::Disconnected),
            Poll::Ready(Ok(len)) => {
                self.has_response = true;
                Ok(len)
            }
            // With TLS 1.3, the broker judges the client certificate after the client's handshake has ended. Its alert is
            // encrypted, and `mbedtls-rs` does not tell which one it is.
            Poll::Ready(Err(error))
                if is_alert(error)
                    && !self.has_response
                    && session.tls_version() == Some(TlsVersion::Tls1_3) =>
            {
                Err(self.client_certificate_fault())
            }
            Poll::Ready(Err(error)) => Err(diagnose_session(error, 0)),
        }
    }

    /// Encrypts one record from the start of `bytes`. Returns the number of bytes taken, which is 0 during the handshake.
    pub fn write(&mut self, bytes: &[u8]) -> Result<usize, Cause> {
        self.handshake()?;
        let State::Open(session) = &mut self.state else { return Ok(0) };
        match poll_once(session.write(bytes)) {
            Poll::Ready(result) => result.map_err(|error| diagnose_session(error, 0)),
            // Writes to `Stream` never wait.
            Poll::Pending => Err(tls(TlsFault::Other)),
        }
    }

    /// Takes bytes that have arrived on the socket.
    pub fn receive(&mut self, bytes: &[u8]) -> Result<(), Cause> {
        let wire = &mut *self.wire.borrow_mut();
        wire.incoming.try_reserve(bytes.len()).map_err(|_| OUT_OF_MEMORY)?;
        wire.incoming.extend(bytes);
        wire.first_byte = wire.first_byte.or(bytes.first().copied());
        Ok(())
    }

    /// Returns the next bytes to send on the socket. Report the progress with [`sent`](Self::sent).
    pub fn unsent(&mut self) -> &[u8] {
        if self.unsent.is_empty() {
            self.unsent = mem::take(&mut self.wire.borrow_mut().outgoing);
        }
        &self.unsent
    }

    /// Removes the first `len` bytes of [`unsent`](Self::unsent).
    pub fn sent(&mut self, len: usize) {
        self.unsent.drain(..len.min(self.unsent.len()));
    }

    /// Returns the cause to report if the broker has closed or reset the socket.
    pub fn closed(&self) -> Cause {
        match self.wire.borrow().first_byte {
            None => Cause::Tls(TlsFault::NoHandshake, ErrorKind::ConnectionReset),
            Some(_) => Cause::Disconnected,
        }
    }

    fn diagnose_handshake(&self, error: SessionError, session: &Session<'d, Stream>) -> Cause {
        let wire = self.wire.borrow();
        if !matches!(wire.first_byte, None | Some(ALERT | HANDSHAKE)) {
            return tls(TlsFault::NoHandshake);
        }
        match wire.last_read {
            _ if !is_alert(error) => diagnose_session(error, session.tls_verification_details()),
            [ALERT, _, _, 0, 2, _, PROTOCOL_VERSION] => tls(TlsFault::ProtocolVersion),
            _ if wire.is_asked_for_certificate => self.client_certificate_fault(),
            [ALERT, _, _, 0, 2, _, HANDSHAKE_FAILURE | INSUFFICIENT_SECURITY] => {
                tls(TlsFault::UnsupportedAlgorithm)
            }
            _ => tls(TlsFault::Other),
        }
    }

    fn client_certificate_fault(&self) -> Cause {
        tls(match self.has_certificate {
            true => TlsFault::ClientCertificateRefused,
            false => TlsFault::ClientCertificateRequired,
        })
    }
}

/// Fails unless 16 KB are free for the handshake. Without room to check a signature, Mbed TLS reports an unknown CA.
fn check_heap() -> Result<(), Cause> {
    // SAFETY: The blocks are never accessed.
    let blocks = [(); 16].map(|()| unsafe { sys::mbedtls_calloc(1, 1_024) });
    for block in blocks.into_iter().filter(|block| !block.is_null()) {
        // SAFETY: The block is from `mbedtls_calloc`, and is freed once.
        unsafe { sys::mbedtls_free(block) };
    }
    if blocks.iter().any(|block| block.is_null()) { Err(OUT_OF_MEMORY) } else { Ok(()) }
}

/// The encrypted bytes between a session and its socket, and what they tell about a failure.
#[derive(Default)]
struct Wire {
    incoming: VecDeque<u8>,
    outgoing: Vec<u8>,
    first_byte: Option<u8>,
    /// The last bytes that the session has read: a whole record, if that was an unencrypted alert.
    last_read: [u8; 7],
    /// `true` if the session has answered the CertificateRequest of TLS 1.2.
    is_asked_for_certificate: bool,
}

struct Stream(Rc<RefCell<Wire>>);

impl ErrorType for Stream {
    type Error = ErrorKind;
}

impl Read for Stream {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        // No waker is needed, since `Tunnel` polls again after `receive`.
        poll_fn(|_| {
            let wire = &mut *self.0.borrow_mut();
            let len = buffer.len().min(wire.incoming.len());
            for (slot, byte) in buffer.iter_mut().zip(wire.incoming.drain(..len)) {
                let [_, b, c, d, e, f, g] = wire.last_read;
                (*slot, wire.last_read) = (byte, [b, c, d, e, f, g, byte]);
            }
            if len == 0 { Poll::Pending } else { Poll::Ready(Ok(len)) }
        })
        .await
    }
}

impl Write for Stream {
    async fn write(&mut self, record: &[u8]) -> Result<usize, ErrorKind> {
        let wire = &mut *self.0.borrow_mut();
        wire.outgoing.try_reserve_exact(record.len()).map_err(|_| ErrorKind::OutOfMemory)?;
        wire.outgoing.extend(record);
        wire.is_asked_for_certificate |= matches!(record, [HANDSHAKE, _, _, _, _, CERTIFICATE, ..]);
        Ok(record.len())
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        Ok(())
    }
}
