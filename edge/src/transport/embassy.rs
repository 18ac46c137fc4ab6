//! TCP over `embassy-net`.

use crate::transport::connect::Connect;
use crate::transport::dial::{Misses, Preference};
use embassy_net::dns::DnsQueryType;
use embassy_net::tcp::{self, ConnectError, State, TcpSocket};
use embassy_net::{IpAddress, Stack};
use embassy_time::{Duration, with_timeout};
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use embedded_nal_async::AddrType;

/// The time in which the broker has to close its side.
const FIN_TIMEOUT: Duration = Duration::from_secs(2);
/// The time in which the stack has to transmit an RST. It cannot while the link is down.
const RST_TIMEOUT: Duration = Duration::from_millis(500);

/// Connects over TCP with `embassy-net` 0.9.
///
/// ```
/// use kafka_edge::{EmbassyTcp, Ram, Runner};
///
/// async fn run(mut runner: Runner<'_>, stack: embassy_net::Stack<'_>) {
///     let (mut incoming, mut outgoing) = ([0; 1_024], [0; 512]);
///     runner.run(EmbassyTcp::new(stack, &mut incoming, &mut outgoing), Ram).await
/// }
/// ```
///
/// A connection ends with FIN. It is reset if it has unread or unacknowledged bytes, or if the broker does not close its side
/// within 2 seconds. Dropping the connector itself sends nothing, so stop with [`run_until`](crate::Runner::run_until).
/// The stack's task has to keep running until that call returns.
///
/// Host names resolve as for [`Tcp`](crate::Tcp), beginning with IPv4 if the stack has such an address. Without the feature
/// `proto-ipv6` of `embassy-net`, an IPv6 address fails with [`ErrorKind::Unsupported`]. By default, smoltcp keeps one address of
/// each family. With one of its features `dns-max-result-count-*`, the connector also tries the others after failures.
pub struct EmbassyTcp<'d> {
    stack: Stack<'d>,
    // The stack forgets a dropped socket before it can send FIN or RST, so one socket serves all connections.
    socket: TcpSocket<'d>,
    preference: Preference,
    misses: Misses,
}

impl<'d> EmbassyTcp<'d> {
    /// Returns a connector with these socket buffers. It occupies one socket of the stack until it is dropped.
    ///
    /// **Keep `outgoing` within 1,240 bytes, or let the driver report an MTU of at most 1,280.** smoltcp does not discover a
    /// path's MTU, so a connection hangs once a longer packet meets a cellular link or a tunnel that drops it.
    ///
    /// # Panics
    /// `embassy-net` panics if its `StackResources` have no free socket. DNS and DHCP take one each.
    pub fn new(stack: Stack<'d>, incoming: &'d mut [u8], outgoing: &'d mut [u8]) -> Self {
        let mut socket = TcpSocket::new(stack, incoming, outgoing);
        // The end of a request would wait a round trip for the acknowledgement of its beginning.
        socket.set_nagle_enabled(false);
        Self { stack, socket, preference: Preference::None, misses: Misses::NONE }
    }
}

impl<'d> Connect for EmbassyTcp<'d> {
    type Error = ErrorKind;
    type Connection<'a>
        = EmbassyConnection<'a, 'd>
    where
        Self: 'a;

    async fn connect<'a>(
        &'a mut self,
        host: &'a str,
        port: u16,
    ) -> Result<Self::Connection<'a>, ErrorKind> {
        let Self { stack, socket, preference, misses } = self;
        let mut connect = async |address: IpAddress| {
            reset(socket).await;
            socket.connect((address, port)).await.map_err(|error| match error {
                ConnectError::ConnectionReset => ErrorKind::ConnectionRefused,
                ConnectError::TimedOut => ErrorKind::TimedOut,
                ConnectError::NoRoute | ConnectError::InvalidState => ErrorKind::NotConnected,
            })
        };
        if let Ok(address) = host.parse() {
            connect(address).await?;
        } else if host.contains(':') {
            return Err(ErrorKind::Unsupported);
        } else {
            let queries = match stack.config_v4() {
                Some(_) => &[AddrType::IPv4, AddrType::IPv6],
                None => &[AddrType::IPv6, AddrType::IPv4],
            };
            let resolve = async |query| {
                let query =
                    if query == AddrType::IPv6 { DnsQueryType::Aaaa } else { DnsQueryType::A };
                misses.pick(&stack.dns_query(host, query).await.ok()?).copied()
            };
            preference.dial(queries, resolve, connect).await?;
        }
        Ok(EmbassyConnection(socket))
    }

    async fn close(&mut self) {
        let socket = &mut self.socket;
        let finished = async {
            // If a late response arrives instead of the broker's FIN, the connection is reset.
            if socket.read(&mut [0]).await == Ok(0) {
                let _ = socket.flush().await;
            }
        };
        let _ = with_timeout(FIN_TIMEOUT, finished).await;
        reset(socket).await;
    }

    fn prefer_next_address(&mut self) {
        self.preference.handle_miss(&mut self.misses);
    }
}

/// Resets the socket's connection, unless both sides have closed it.
async fn reset(socket: &mut TcpSocket<'_>) {
    if socket.state() != State::TimeWait {
        socket.abort();
        let _ = with_timeout(RST_TIMEOUT, socket.flush()).await;
    }
}

/// A connection of [`EmbassyTcp`]. Dropping it begins to close it.
pub struct EmbassyConnection<'a, 'd>(&'a mut TcpSocket<'d>);

impl Drop for EmbassyConnection<'_, '_> {
    fn drop(&mut self) {
        if self.0.send_queue() == 0 && self.0.recv_queue() == 0 {
            self.0.close();
        } else {
            self.0.abort();
        }
    }
}

impl ErrorType for EmbassyConnection<'_, '_> {
    type Error = tcp::Error;
}

impl Read for EmbassyConnection<'_, '_> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, tcp::Error> {
        self.0.read(buffer).await
    }
}

impl Write for EmbassyConnection<'_, '_> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, tcp::Error> {
        // The socket would wait for ever to write nothing.
        if bytes.is_empty() { Ok(0) } else { self.0.write(bytes).await }
    }

    async fn flush(&mut self) -> Result<(), tcp::Error> {
        // The stack transmits by itself. The socket's `flush` would add a round trip to each pipelined request and TLS record.
        Ok(())
    }
}
