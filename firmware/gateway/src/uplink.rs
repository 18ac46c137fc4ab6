//! The connections to the brokers: TCP, and TLS around it if the settings ask for that.

#[cfg(tls)]
mod tls;

#[cfg(tls)]
pub use tls::keep_time;

use crate::board::Board;
use crate::log;
use embedded_io_async::{Error, ErrorKind};
use kafka_codec::exchange::Upstream;
use kafka_edge::{Cause, Connect, EmbassyTcp};

/// The size of each buffer of the socket. A connection moves at most this number of bytes in a round trip to the broker.
const WINDOW: usize = 1_024;

/// Lets the gateway use a connector of `kafka-edge`, and logs why a broker cannot be reached.
pub struct Uplink<'m>(Connector<'m>);

#[cfg(tls)]
type Connector<'m> = tls::Tls<'m, EmbassyTcp<'m>>;
#[cfg(not(tls))]
type Connector<'m> = EmbassyTcp<'m>;

/// The buffers of an [`Uplink`].
pub struct Memory {
    tcp: [[u8; WINDOW]; 2],
    #[cfg(tls)]
    tls: tls::Memory,
}

impl<'m> Uplink<'m> {
    pub fn new(board: &Board, memory: &'m mut Memory) -> Self {
        let [incoming, outgoing] = &mut memory.tcp;
        let connector = EmbassyTcp::new(board.network, incoming, outgoing);
        #[cfg(tls)]
        let connector = tls::around(connector, board, &mut memory.tls);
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

    async fn connect<'a>(
        &'a mut self,
        host: &'a str,
        port: u16,
    ) -> Result<Self::Connection<'a>, ErrorKind> {
        #[cfg(tls)]
        tls::set_time(&mut self.0);
        // `serve` cancels an attempt that takes too long.
        let mut attempt = Attempt { host, port, failure: Some(Cause::TimedOut) };
        let result = self.0.connect(host, port).await;
        #[cfg(not(tls))]
        let result = result.map_err(Cause::Unreachable);
        attempt.failure = result.as_ref().err().copied();
        result.map_err(|cause| cause.kind())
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

/// An attempt to connect, which logs its failure when it is dropped.
struct Attempt<'a> {
    host: &'a str,
    port: u16,
    failure: Option<Cause>,
}

impl Drop for Attempt<'_> {
    fn drop(&mut self) {
        if let Some(cause) = self.failure {
            log::unreachable(self.host, self.port, cause);
        }
    }
}
