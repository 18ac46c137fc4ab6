//! A transport with the habits of a modem: calls take two polls, move few bytes, and send nothing before a flush.

use async_net::TcpStream;
use embedded_io_async::{ErrorType, Read, Write};
use futures_lite::future::{pending, yield_now};
use futures_lite::{AsyncReadExt, AsyncWriteExt};
use kafka_edge::{Cause, Connect};
use std::cell::{Cell, RefCell};
use std::{collections::VecDeque, io, mem, rc::Rc};

const CHUNK: usize = 199;

/// Connects each host name but `down.test` to the loopback address.
#[derive(Clone, Default)]
pub struct Modem {
    /// The next connection falls silent after it has received this many bytes.
    pub silent_after: Rc<Cell<Option<usize>>>,
    /// Each flush but the first of a connection sends its bytes, and then fails as if the broker had closed.
    pub breaks: bool,
    /// Bytes that someone on the path has sent. They are read before any further ones of the broker.
    pub forged: Rc<RefCell<VecDeque<u8>>>,
    pub received: Rc<Cell<usize>>,
    pub closes: Rc<Cell<usize>>,
}

pub struct Socket {
    stream: TcpStream,
    readable: usize,
    unsent: Vec<u8>,
    has_sent: bool,
    modem: Modem,
}

impl Connect for Modem {
    type Error = io::Error;
    type Connection<'a> = Socket;

    async fn connect(&mut self, host: &str, port: u16) -> io::Result<Socket> {
        if host == "down.test" {
            return Err(io::ErrorKind::ConnectionRefused.into());
        }
        let stream = std::net::TcpStream::connect(("127.0.0.1", port))?;
        stream.set_nodelay(true)?;
        let readable = self.silent_after.take().unwrap_or(usize::MAX);
        Ok(Socket {
            stream: stream.try_into()?,
            readable,
            unsent: Vec::new(),
            has_sent: false,
            modem: self.clone(),
        })
    }

    async fn close(&mut self) {
        self.closes.set(self.closes.get() + 1);
    }

    /// Returns a cause that the default does not, so that a test can tell whose it is.
    fn diagnose(&self, _: &io::Error) -> Cause {
        Cause::InvalidAddress
    }
}

impl ErrorType for Socket {
    type Error = io::Error;
}

impl Read for Socket {
    async fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        yield_now().await;
        if !self.modem.forged.borrow().is_empty() {
            return io::Read::read(&mut *self.modem.forged.borrow_mut(), buffer);
        }
        if self.readable == 0 {
            pending::<()>().await;
        }
        let len = buffer.len().min(CHUNK).min(self.readable);
        let len = self.stream.read(&mut buffer[..len]).await?;
        self.readable -= len;
        self.modem.received.set(self.modem.received.get() + len);
        Ok(len)
    }
}

impl Write for Socket {
    async fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        yield_now().await;
        let len = bytes.len().min(CHUNK);
        self.unsent.extend(&bytes[..len]);
        Ok(len)
    }

    async fn flush(&mut self) -> io::Result<()> {
        if self.unsent.is_empty() {
            return Ok(());
        }
        self.stream.write_all(&mem::take(&mut self.unsent)).await?;
        let is_broken = mem::replace(&mut self.has_sent, true) && self.modem.breaks;
        if is_broken { Err(io::ErrorKind::BrokenPipe.into()) } else { Ok(()) }
    }
}
