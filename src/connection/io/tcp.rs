//! Connections over the sockets of the standard library.

use super::{Connection, Error, Result};
use embedded_io::{ErrorType, Read, Write};
use std::io;
use std::net::{SocketAddr, TcpStream, ToSocketAddrs};
use std::time::Duration;

/// The longest time to connect, and the longest time that a read or write may take, unless the program sets
/// another one.
// Brokers may take 30 seconds for a Produce request.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Lets a [`Connection`] use a transport of the standard library, such as a [`TcpStream`] or a TLS stream over
/// one.
#[derive(Debug)]
pub struct StdStream<T>(Option<T>);

impl<T> StdStream<T> {
    /// Returns the transport for a connection over `stream`.
    pub const fn new(stream: T) -> Self {
        Self(Some(stream))
    }

    /// Returns the stream, for example to set timeouts. Returns `None` if there has been no connection yet.
    pub const fn get_mut(&mut self) -> Option<&mut T> {
        self.0.as_mut()
    }

    fn open(&mut self) -> io::Result<&mut T> {
        self.0.as_mut().ok_or(io::ErrorKind::NotConnected.into())
    }
}

impl<T> ErrorType for StdStream<T> {
    type Error = io::Error;
}

impl<T: io::Read> Read for StdStream<T> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.open()?.read(buffer).map_err(timed_out)
    }
}

impl<T: io::Write> Write for StdStream<T> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let stream = self.open()?;
        uninterrupted(|| stream.write(bytes))
    }

    fn flush(&mut self) -> io::Result<()> {
        let stream = self.open()?;
        uninterrupted(|| stream.flush())
    }
}

/// Repeats a write that a signal has interrupted. The standard library promises that it has moved no bytes.
fn uninterrupted<X>(mut write: impl FnMut() -> io::Result<X>) -> io::Result<X> {
    loop {
        match write() {
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            result => return result.map_err(timed_out),
        }
    }
}

/// Unix reports a timeout of a socket as `WouldBlock`.
fn timed_out(error: io::Error) -> io::Error {
    match error.kind() {
        io::ErrorKind::WouldBlock => io::ErrorKind::TimedOut.into(),
        _ => error,
    }
}

impl<'b> Connection<'b, StdStream<TcpStream>> {
    /// Connects to a broker, such as `localhost:9092`, and asks which versions it supports. If the name has several
    /// addresses, this tries each in turn until one responds.
    ///
    /// The other arguments are the same as for [`new`](Self::new). If a read or write takes more than a minute,
    /// the error is a timeout. The response to a JoinGroup request can take longer: call
    /// [`receive`](Self::receive) again then. [`io_mut`](Self::io_mut) returns the socket, to set other timeouts.
    ///
    /// ```no_run
    /// use kafka_codec::Connection;
    ///
    /// fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let (mut incoming, mut outgoing) = ([0; 16_384], [0; 1_024]);
    ///     let kafka = Connection::connect("localhost:9092", "me", &mut incoming, &mut outgoing)?;
    ///     for (api, versions) in kafka.versions().iter() {
    ///         println!("{api}: {versions}");
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// The errors of the socket and of [`negotiate`](Self::negotiate).
    pub fn connect(
        broker: impl ToSocketAddrs,
        client_id: &'b str,
        incoming: &'b mut [u8],
        outgoing: &'b mut [u8],
    ) -> Result<Self, io::Error> {
        let mut connection = Self::closed(client_id, incoming, outgoing);
        connection.reconnect(broker)?;
        Ok(connection)
    }

    /// Returns a connection that is not open yet. [`reconnect`](Self::reconnect) opens it. So a program can start
    /// before its broker.
    pub fn closed(client_id: &'b str, incoming: &'b mut [u8], outgoing: &'b mut [u8]) -> Self {
        let mut connection = Self::new(StdStream(None), client_id, incoming, outgoing);
        connection.session_mut().close();
        connection
    }
}

impl<const N: usize> Connection<'_, StdStream<TcpStream>, N> {
    /// Connects again, to the same broker or another one, with the same buffers and timeouts. Requests in flight
    /// are dropped. The addresses of a name are tried as in [`connect`](Connection::connect).
    ///
    /// # Errors
    /// The errors of the socket and of [`negotiate`](Self::negotiate). The connection is closed then.
    pub fn reconnect(&mut self, broker: impl ToSocketAddrs) -> Result<(), io::Error> {
        self.session_mut().close();
        let (mut unreachable, mut refusal) = (io::ErrorKind::AddrNotAvailable.into(), None);
        for address in broker.to_socket_addrs().map_err(Error::Io)? {
            match open(address, self.io_mut().0.as_ref()) {
                Ok(stream) => drop(self.restart(StdStream::new(stream))),
                Err(error) => {
                    unreachable = error;
                    continue;
                }
            }
            let Err(error) = self.negotiate() else { return Ok(()) };
            self.session_mut().close();
            refusal = Some(error);
        }
        // An address that has accepted tells more than one at which nothing listens.
        Err(refusal.unwrap_or(Error::Io(unreachable)))
    }
}

/// Connects to an address. The socket has the timeouts of the last one, if there is one.
fn open(address: SocketAddr, last: Option<&TcpStream>) -> io::Result<TcpStream> {
    let [read, write] = match last {
        Some(last) => [last.read_timeout()?, last.write_timeout()?],
        None => [Some(TIMEOUT); 2],
    };
    let stream = TcpStream::connect_timeout(&address, read.unwrap_or(TIMEOUT))?;
    stream.set_nodelay(true)?;
    stream.set_read_timeout(read)?;
    stream.set_write_timeout(write)?;
    Ok(stream)
}
