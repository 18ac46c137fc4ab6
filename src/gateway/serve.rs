//! Serves one client over async transports.

// `attempts` finds a broker for the client. For each connection to one, `relay` decides on a `step`, and `transfer`
// carries it out. `site` has what the program provides, and `end` the results. `login` frames the gateway's own login,
// `deadline` gives responses their turn, `departure` notices a client that has given up, and `misdirection` one at the
// wrong broker.

mod attempts;
mod deadline;
mod departure;
mod end;
mod login;
mod misdirection;
mod race;
mod relay;
mod site;
mod step;
mod transfer;

pub use end::End;
pub use site::{Site, Timeouts, Upstream};

use super::Gateway;
use attempts::Attempts;
use embedded_io_async::{Read, Write};
use relay::Relay;

/// The time for which a client that cannot be served keeps its connection. Otherwise it would come back many times a
/// second, and each time cost a handshake with a broker.
const PAUSE_MS: u32 = 1_000;

impl<const N: usize> Gateway<'_, N> {
    /// Serves a client that has connected to `port`, one of the [ports](crate::gateway::Brokers::ports) of the table,
    /// and returns the cause of the end. The program then closes or [resets](End::needs_reset) the client's connection,
    /// and can serve the next client with the same gateway. `docs/proxies.md` in the repository leads to whole programs.
    ///
    /// This connects to the port's broker, or to any other that can say where it is, and logs in if the site has a
    /// [login](Site::login). It asks for the list of brokers at the start, and before each request whose response names
    /// brokers, so the gateway's APIs have to include Metadata.
    ///
    /// In two cases, the client has to connect again:
    /// - Its first request has gone to an address that then fails. aiokafka's `start()` leaves that retry to its caller.
    /// - It logs in by itself, and its broker has to be looked up. After a reboot, the gateway first asks without that login,
    ///   which a broker logs as a failed authentication.
    ///
    /// Unless a peer fails, it delivers all requests that have passed, and their responses, also if the client has closed
    /// its sending side. A client that leaves before a broker has responded ends the search, unless it has sent more than
    /// ApiVersions.
    ///
    /// After requests with acks 0, it asks for metadata, since the response proves that the broker has read them. It cannot
    /// ask after a request that has passed only in part, or after a response that has stopped the gateway. It then calls
    /// [`Upstream::shut_down`], and waits for the broker to close the connection.
    ///
    /// To let several clients share the connection, see [`Site::MERGES_CLIENTS`].
    ///
    /// A read from `client` must be safe to cancel, as those of embassy-net, tokio and rustls are. [`Upstream::connect`]
    /// says what the broker's transport needs. If the future is dropped, close both connections.
    ///
    /// # Without an executor
    /// A main loop can poll the same future. Wrap each socket in `Polled`, and let [`Site::sleep`] and [`Upstream::connect`]
    /// call `yield_now` until they are done. This needs `embassy-futures` 0.1, which has no executor, and `embedded-io` 0.7.
    /// `read_ready` also has to return `true` once the peer has closed. Each future accepts a client on any of the ports,
    /// serves it, and starts again, so the number of futures limits the connections.
    ///
    /// ```
    /// use core::pin::Pin;
    /// use core::task::{Context, Waker};
    /// use embassy_futures::yield_now;
    /// use embedded_io::{ErrorType, Read, ReadReady, Write, WriteReady};
    ///
    /// /// A socket of a driver without `async`, which sends without a flush.
    /// pub struct Polled<S>(pub S);
    ///
    /// impl<S: ErrorType> ErrorType for Polled<S> {
    ///     type Error = S::Error;
    /// }
    ///
    /// impl<S: Read + ReadReady> embedded_io_async::Read for Polled<S> {
    ///     async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, S::Error> {
    ///         while !self.0.read_ready()? {
    ///             yield_now().await;
    ///         }
    ///         self.0.read(buffer)
    ///     }
    /// }
    ///
    /// impl<S: Write + WriteReady> embedded_io_async::Write for Polled<S> {
    ///     async fn write(&mut self, bytes: &[u8]) -> Result<usize, S::Error> {
    ///         while !self.0.write_ready()? {
    ///             yield_now().await;
    ///         }
    ///         self.0.write(bytes)
    ///     }
    ///
    ///     async fn flush(&mut self) -> Result<(), S::Error> {
    ///         Ok(())
    ///     }
    /// }
    ///
    /// /// Call this in each round of the main loop. Each connection is an endless loop around `serve`, in `core::pin::pin!`.
    /// pub fn poll_all(connections: &mut [Pin<&mut dyn Future<Output = ()>>]) {
    ///     for connection in connections {
    ///         _ = connection.as_mut().poll(&mut Context::from_waker(Waker::noop()));
    ///     }
    /// }
    /// ```
    pub async fn serve<const B: usize>(
        &mut self,
        mut client: impl Read + Write,
        port: u16,
        upstream: &mut impl Upstream,
        site: &impl Site<B>,
    ) -> End {
        let has_login = site.login().is_some();
        let mut relay = Relay::new(self, port, site.timeouts(), has_login, site.now_ms());
        relay.gateway.policy.merges_clients = site::merges_clients(site);
        let mut attempts = Attempts::new();
        while attempts.next(&mut relay, site) {
            let address = &attempts.address;
            attempts.exit =
                Some(transfer::attempt(&mut relay, &mut client, upstream, site, address).await);
        }
        if relay.would_fail_again() {
            site.sleep(PAUSE_MS).await;
        }
        relay.end()
    }

    /// Returns the number of responses that have not passed completely.
    fn responses_due(&self) -> usize {
        self.in_flight.len() + usize::from(self.response.is_some())
    }
}
