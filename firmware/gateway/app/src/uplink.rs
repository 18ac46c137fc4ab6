//! The connections to the brokers: TCP, and TLS around it if the settings ask for that.

mod names;
#[cfg(any(tls, test))]
mod records;
mod tcp;
#[cfg(tls)]
mod tls;

pub use names::Names;
#[cfg(tls)]
pub use records::Records;
#[cfg(tls)]
pub use tls::keep_time;

use crate::interface::MAX_SEGMENT_LEN;
use crate::{Shared, log};
use core::cell::Cell;
use core::pin::Pin;
use core::task::{Context, Poll};
use embassy_net::tcp::TcpSocket;
use embedded_io_async::{Error, ErrorKind, ErrorType, Read, Write};
use kafka_codec::gateway::Upstream;
use kafka_edge::{Cause, Connect};
use tcp::Tcp;

/// The size of each buffer of the socket. A connection moves at most this number of bytes in a round trip to the broker.
pub const WINDOW: usize = 4 * MAX_SEGMENT_LEN;

/// Lets the gateway use a connector of `kafka-edge`, and logs why a broker cannot be reached.
pub struct Uplink<'m> {
    shared: &'static Shared,
    connector: Connector<'m>,
    is_shut_down: &'m Cell<bool>,
}

/// A connection of an [`Uplink`].
pub struct Connection<'m, T> {
    transport: T,
    /// The flag that makes the [`Tcp`] below the transport close its sending side.
    is_shut_down: &'m Cell<bool>,
}

#[cfg(tls)]
type Connector<'m> = tls::Tls<'m, Tcp<'m>>;
#[cfg(not(tls))]
type Connector<'m> = Tcp<'m>;

type ConnectError = <Connector<'static> as Connect>::Error;

/// The buffers of an [`Uplink`].
pub struct Memory {
    tcp: [[u8; WINDOW]; 2],
    is_shut_down: bool,
    #[cfg(tls)]
    tls: tls::Memory,
}

impl<'m> Uplink<'m> {
    /// Returns the uplink of the pool's connection with this index.
    pub async fn new(shared: &'static Shared, index: usize, memory: &'m mut Memory) -> Self {
        #[cfg(tls)]
        tls::wait_for_time().await;
        let [incoming, outgoing] = &mut memory.tcp;
        let is_shut_down = Cell::from_mut(&mut memory.is_shut_down);
        let socket = TcpSocket::new(shared.network, incoming, outgoing);
        let connector = Tcp::new(shared, index, socket, is_shut_down);
        #[cfg(tls)]
        let connector = tls::around(connector, shared, &mut memory.tls);
        Self { shared, connector, is_shut_down }
    }

    /// Finishes closing the last connection.
    pub fn close(&mut self) -> impl Future<Output = ()> {
        self.connector.close()
    }
}

impl<'m> Upstream for Uplink<'m> {
    type Connection<'a>
        = Connection<'a, <Connector<'m> as Connect>::Connection<'a>>
    where
        Self: 'a;

    fn connect<'a>(
        &'a mut self,
        host: &'a str,
        port: u16,
    ) -> impl Future<Output = Result<Self::Connection<'a>, ErrorKind>> {
        #[cfg(tls)]
        tls::set_time(&mut self.connector);
        self.shared.pool.borrow_mut().handle_attempt(self.shared.lacks_key());
        let outcome =
            Outcome { names: &self.shared.names, host, port, failure: Some(Cause::TimedOut) };
        Attempt {
            connect: self.connector.connect(host, port),
            outcome,
            is_shut_down: self.is_shut_down,
        }
    }

    fn shut_down(connection: &mut Self::Connection<'_>) -> bool {
        connection.is_shut_down.set(true);
        true
    }
}

impl<T: ErrorType> ErrorType for Connection<'_, T> {
    type Error = T::Error;
}

impl<T: Read> Read for Connection<'_, T> {
    fn read(&mut self, buffer: &mut [u8]) -> impl Future<Output = Result<usize, T::Error>> {
        self.transport.read(buffer)
    }
}

impl<T: Write> Write for Connection<'_, T> {
    fn write(&mut self, bytes: &[u8]) -> impl Future<Output = Result<usize, T::Error>> {
        self.transport.write(bytes)
    }

    fn flush(&mut self) -> impl Future<Output = Result<(), T::Error>> {
        self.transport.flush()
    }
}

impl Memory {
    // A function would build the buffers on the stack first.
    pub const EMPTY: Self = Self {
        tcp: [[0; _]; _],
        is_shut_down: false,
        #[cfg(tls)]
        tls: tls::Memory::EMPTY,
    };
}

pin_project_lite::pin_project! {
    /// An attempt to connect.
    // An `async fn` would copy the connection once more, which takes 1.3 KB of stack with TLS.
    struct Attempt<'a, F> {
        #[pin]
        connect: F,
        outcome: Outcome<'a>,
        is_shut_down: &'a Cell<bool>,
    }
}

impl<'a, T, F: Future<Output = Result<T, ConnectError>>> Future for Attempt<'a, F> {
    type Output = Result<Connection<'a, T>, ErrorKind>;

    fn poll(self: Pin<&mut Self>, task: &mut Context<'_>) -> Poll<Self::Output> {
        let this = self.project();
        match this.connect.poll(task) {
            Poll::Pending => Poll::Pending,
            Poll::Ready(Ok(transport)) => {
                this.outcome.failure = None;
                Poll::Ready(Ok(Connection { transport, is_shut_down: this.is_shut_down }))
            }
            Poll::Ready(Err(cause)) => {
                #[cfg(not(tls))]
                let cause = Cause::Unreachable(cause);
                this.outcome.failure = Some(cause);
                Poll::Ready(Err(cause.kind()))
            }
        }
    }
}

/// Handles the failure of an attempt when it is dropped.
struct Outcome<'a> {
    names: &'a Names,
    host: &'a str,
    port: u16,
    /// The cause to log. `serve` cancels an attempt only when it times out.
    failure: Option<Cause>,
}

impl Drop for Outcome<'_> {
    fn drop(&mut self) {
        if let Some(cause) = self.failure {
            self.names.doubt(self.host);
            log::unreachable(self.host, self.port, cause);
        }
    }
}
