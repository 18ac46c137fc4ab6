//! TCP towards the brokers. Unlike `kafka_edge::EmbassyTcp`, it can close its sending side below TLS, tells the pool about its
//! traffic, and does without a DNS server for a while.

use crate::Shared;
use core::cell::Cell;
use core::future::poll_fn;
use core::pin::pin;
use embassy_net::tcp::{self, ConnectError, State, TcpSocket};
use embassy_time::{Duration, with_timeout};
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_edge::Connect;

/// The time in which the broker has to close its side.
const FIN_TIMEOUT: Duration = Duration::from_secs(2);
/// The time in which the stack has to transmit an RST. It cannot while the link is down.
const RST_TIMEOUT: Duration = Duration::from_millis(500);

/// The socket of one connection. The stack would forget a dropped socket before it could send FIN or RST.
pub struct Tcp<'m> {
    shared: &'static Shared,
    /// The index of the connection in the pool.
    index: usize,
    socket: TcpSocket<'m>,
    /// If this is set, the next read closes the sending side. TLS does not lend its transport for that.
    is_shut_down: &'m Cell<bool>,
}

/// An open connection. Dropping it begins to close it.
pub struct Connection<'a, 'm>(&'a mut Tcp<'m>);

impl<'m> Tcp<'m> {
    pub fn new(
        shared: &'static Shared,
        index: usize,
        mut socket: TcpSocket<'m>,
        is_shut_down: &'m Cell<bool>,
    ) -> Self {
        // The end of a request would wait a round trip for the acknowledgement of its beginning.
        socket.set_nagle_enabled(false);
        Self { shared, index, socket, is_shut_down }
    }

    /// Resets the last connection, unless both sides have closed it.
    async fn reset(&mut self) {
        if self.socket.state() != State::TimeWait {
            self.socket.abort();
            _ = with_timeout(RST_TIMEOUT, self.socket.flush()).await;
        }
    }
}

impl<'m> Connect for Tcp<'m> {
    type Error = ErrorKind;
    type Connection<'a>
        = Connection<'a, 'm>
    where
        Self: 'a;

    async fn connect<'a>(
        &'a mut self,
        host: &'a str,
        port: u16,
    ) -> Result<Connection<'a, 'm>, ErrorKind> {
        // The gateway has no IPv6.
        if host.contains(':') {
            return Err(ErrorKind::Unsupported);
        }
        let address = self.shared.names.resolve(self.shared.network, host).await;
        let address = address.ok_or(ErrorKind::AddrNotAvailable)?;
        self.reset().await;
        self.is_shut_down.set(false);
        #[cfg(tls)]
        self.shared.records[self.index].take();
        self.socket.connect((address, port)).await.map_err(|error| match error {
            ConnectError::ConnectionReset => ErrorKind::ConnectionRefused,
            ConnectError::TimedOut => ErrorKind::TimedOut,
            ConnectError::NoRoute | ConnectError::InvalidState => ErrorKind::NotConnected,
        })?;
        self.shared.pool.borrow_mut().monitor.handle_handshake();
        Ok(Connection(self))
    }

    async fn close(&mut self) {
        let finished = async {
            // If a late response arrives instead of the broker's FIN, the connection is reset.
            if self.socket.read(&mut [0]).await == Ok(0) {
                _ = self.socket.flush().await;
            }
        };
        _ = with_timeout(FIN_TIMEOUT, finished).await;
        self.reset().await;
    }
}

impl Drop for Connection<'_, '_> {
    fn drop(&mut self) {
        let socket = &mut self.0.socket;
        if socket.send_queue() == 0 && socket.recv_queue() == 0 {
            socket.close()
        } else {
            socket.abort()
        }
    }
}

impl ErrorType for Connection<'_, '_> {
    type Error = tcp::Error;
}

impl Read for Connection<'_, '_> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, tcp::Error> {
        if self.0.is_shut_down.get() {
            self.0.socket.close();
        }
        let Tcp { shared, index, ref mut socket, .. } = *self.0;
        // Each tick polls this, since the socket wakes no reader for an acknowledgement.
        let read = poll_fn(|task| {
            shared.pool.borrow_mut().monitor.is_acknowledged[index] = socket.send_queue() == 0;
            pin!(socket.read(buffer)).poll(task)
        });
        let len = read.await?;
        #[cfg(tls)]
        shared.records[index].update(|records| records.after(&buffer[..len]));
        shared.pool.borrow_mut().handle_broker_bytes(index, len);
        Ok(len)
    }
}

impl Write for Connection<'_, '_> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, tcp::Error> {
        self.0.shared.pool.borrow_mut().monitor.is_acknowledged[self.0.index] = false;
        // The socket would wait for ever to write nothing.
        if bytes.is_empty() { Ok(0) } else { self.0.socket.write(bytes).await }
    }

    // The stack transmits by itself. The socket's `flush` would add a round trip to each request and each TLS record.
    async fn flush(&mut self) -> Result<(), tcp::Error> {
        Ok(())
    }
}
