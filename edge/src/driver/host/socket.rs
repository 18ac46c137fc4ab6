//! A connection's socket, with or without TLS. Only [`Socket::new`] and [`Socket::wait`] block.

#[cfg(feature = "rustls")]
use crate::driver::host::tls::{Encryption, Tls};
use crate::status::cause::Cause;
use mio::{Events, Interest, Poll, Token};
use std::io::{self, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::sync::Arc;
use std::task::{Wake, Waker};
use std::time::Duration;

const STREAM: Token = Token(0);
const WAKER: Token = Token(1);

/// The protection of a client's connections.
#[derive(Clone, Default)]
pub(super) enum Security {
    #[default]
    Plaintext,
    #[cfg(feature = "rustls")]
    Tls(Tls),
}

/// A stream, and the means to wait for it and for a waker at once.
pub(super) struct Socket {
    stream: mio::net::TcpStream,
    #[cfg(feature = "rustls")]
    encryption: Option<Encryption>,
    poll: Poll,
    events: Events,
    waker: Waker,
    /// `false` from a read that would have blocked until the stream's next event.
    may_read: bool,
}

struct Interrupt(mio::Waker);

impl Wake for Interrupt {
    fn wake(self: Arc<Self>) {
        // If this fails, the thread still wakes at its timeout.
        let _ = self.0.wake();
    }
}

impl Socket {
    /// Completes the handshake of TLS with `host`. Each step can take `timeout`.
    pub(super) fn new(
        stream: TcpStream,
        host: &str,
        security: &Security,
        timeout: Duration,
    ) -> io::Result<Self> {
        let poll = Poll::new()?;
        let waker = Arc::new(Interrupt(mio::Waker::new(poll.registry(), WAKER)?)).into();
        stream.set_nodelay(true)?;
        #[cfg(feature = "rustls")]
        let encryption = match security {
            Security::Plaintext => None,
            Security::Tls(tls) => Some(tls.handshake(host, &stream, timeout)?),
        };
        #[cfg(not(feature = "rustls"))]
        let (Security::Plaintext, ..) = (security, host, timeout);
        stream.set_nonblocking(true)?;
        let mut stream = mio::net::TcpStream::from_std(stream);
        poll.registry().register(&mut stream, STREAM, Interest::READABLE | Interest::WRITABLE)?;
        Ok(Self {
            stream,
            #[cfg(feature = "rustls")]
            encryption,
            poll,
            events: Events::with_capacity(4),
            waker,
            may_read: true,
        })
    }

    /// Returns a waker that ends the current [`wait`](Self::wait), or else the next one.
    pub(super) fn waker(&self) -> &Waker {
        &self.waker
    }

    /// Waits until the timeout or the waker, or until a read or write that would have blocked may succeed.
    pub(super) fn wait(&mut self, timeout: Duration) -> io::Result<()> {
        match self.poll.poll(&mut self.events, Some(timeout)) {
            Err(error) if error.kind() != ErrorKind::Interrupted => return Err(error),
            _ => self.may_read |= self.events.iter().any(|event| event.token() == STREAM),
        }
        Ok(())
    }

    /// Returns the number of bytes read, which is 0 if none have arrived. The end of the stream is an error.
    pub(super) fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if !self.may_read {
            return Ok(0);
        }
        let len = unless_blocked(|| {
            #[cfg(feature = "rustls")]
            if let Some(encryption) = &mut self.encryption {
                return encryption.read(&mut self.stream, buffer);
            }
            self.stream.read(buffer)
        })?;
        self.may_read = len.is_some();
        match len {
            Some(0) => Err(ErrorKind::ConnectionReset.into()),
            len => Ok(len.unwrap_or(0)),
        }
    }

    /// Returns the number of bytes written, which is 0 if there is no room. Call [`flush`](Self::flush) after the last ones.
    pub(super) fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let len = unless_blocked(|| {
            #[cfg(feature = "rustls")]
            if let Some(encryption) = &mut self.encryption {
                return encryption.write(&mut self.stream, bytes);
            }
            self.stream.write(bytes)
        })?;
        match len {
            Some(0) => Err(ErrorKind::WriteZero.into()),
            len => Ok(len.unwrap_or(0)),
        }
    }

    /// Returns `true` once the operating system has all bytes that were written.
    pub(super) fn flush(&mut self) -> io::Result<bool> {
        #[cfg(feature = "rustls")]
        if let Some(encryption) = &mut self.encryption {
            return Ok(unless_blocked(|| encryption.flush(&mut self.stream))?.is_some());
        }
        Ok(true)
    }
}

/// Returns the result of an operation, or `None` if it would block.
fn unless_blocked<T>(mut operation: impl FnMut() -> io::Result<T>) -> io::Result<Option<T>> {
    loop {
        match operation() {
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(None),
            result => return result.map(Some),
        }
    }
}

pub(super) fn cause_of(error: &io::Error) -> Cause {
    #[cfg(feature = "rustls")]
    if let Some(fault) = Tls::fault(error) {
        return Cause::Tls(fault, error.kind().into());
    }
    match error.kind() {
        ErrorKind::ConnectionReset | ErrorKind::UnexpectedEof => Cause::Disconnected,
        ErrorKind::WouldBlock | ErrorKind::TimedOut => Cause::TimedOut,
        kind => Cause::Unreachable(kind.into()),
    }
}
