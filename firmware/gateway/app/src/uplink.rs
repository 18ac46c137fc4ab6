//! The connections to the brokers: TCP, and TLS around it if the settings ask for that.

#[cfg(tls)]
mod tls;

#[cfg(tls)]
pub use tls::keep_time;

use crate::{Shared, log};
use core::pin::Pin;
use core::task::{Context, Poll};
use embedded_io_async::{Error, ErrorKind};
use kafka_codec::gateway::Upstream;
use kafka_edge::{Cause, Connect, EmbassyTcp};

/// The size of each buffer of the socket. A connection moves at most this number of bytes in a round trip to the broker.
pub const WINDOW: usize = 4_096;

/// Lets the gateway use a connector of `kafka-edge`, and logs why a broker cannot be reached.
pub struct Uplink<'m>(Connector<'m>);

#[cfg(tls)]
type Connector<'m> = tls::Tls<'m, EmbassyTcp<'m>>;
#[cfg(not(tls))]
type Connector<'m> = EmbassyTcp<'m>;

type ConnectError = <Connector<'static> as Connect>::Error;

/// The buffers of an [`Uplink`].
pub struct Memory {
    tcp: [[u8; WINDOW]; 2],
    #[cfg(tls)]
    tls: tls::Memory,
}

impl<'m> Uplink<'m> {
    pub async fn new(shared: &Shared, memory: &'m mut Memory) -> Self {
        #[cfg(tls)]
        tls::wait_for_time().await;
        let [incoming, outgoing] = &mut memory.tcp;
        let connector = EmbassyTcp::new(shared.network, incoming, outgoing);
        #[cfg(tls)]
        let connector = tls::around(connector, shared, &mut memory.tls);
        Self(connector)
    }

    /// Finishes closing the last connection.
    pub fn close(&mut self) -> impl Future<Output = ()> {
        self.0.close()
    }
}

impl<'m> Upstream for Uplink<'m> {
    type Connection<'a>
        = <Connector<'m> as Connect>::Connection<'a>
    where
        Self: 'a;

    fn connect<'a>(
        &'a mut self,
        host: &'a str,
        port: u16,
    ) -> impl Future<Output = Result<Self::Connection<'a>, ErrorKind>> {
        #[cfg(tls)]
        tls::set_time(&mut self.0);
        let outcome = Outcome { host, port, failure: Some(Cause::TimedOut) };
        Attempt { connect: self.0.connect(host, port), outcome }
    }
}

impl Memory {
    // A function would build the buffers on the stack first.
    pub const EMPTY: Self = Self {
        tcp: [[0; _]; _],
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
    }
}

impl<T, F: Future<Output = Result<T, ConnectError>>> Future for Attempt<'_, F> {
    type Output = Result<T, ErrorKind>;

    fn poll(self: Pin<&mut Self>, task: &mut Context<'_>) -> Poll<Self::Output> {
        let this = self.project();
        match this.connect.poll(task) {
            Poll::Pending => Poll::Pending,
            Poll::Ready(Ok(connection)) => {
                this.outcome.failure = None;
                Poll::Ready(Ok(connection))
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

/// Logs the failure of an attempt when it is dropped.
struct Outcome<'a> {
    host: &'a str,
    port: u16,
    /// The cause to log. `serve` cancels an attempt only when it times out.
    failure: Option<Cause>,
}

impl Drop for Outcome<'_> {
    fn drop(&mut self) {
        if let Some(cause) = self.failure {
            log::unreachable(self.host, self.port, cause);
        }
    }
}
