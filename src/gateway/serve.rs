//! Serves one client over async transports.

// This file finds a broker for the client. For each connection to one, `relay` decides on a `step`, and `transfer`
// carries it out. `site` has what the program provides, and `end` the results. `login` frames the gateway's own login,
// and `misdirection` notices a client at the wrong broker.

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
use crate::gateway::brokers::{Address, Backoff, Search};
use embedded_io_async::{Read, Write};
use relay::Relay;
use step::Exit;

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
    /// Before it returns, it delivers all requests that have passed, and their responses, also if the client has closed
    /// its sending side. After requests with acks 0, it waits until the broker has read them.
    ///
    /// A read from `client` must be safe to cancel, as those of embassy-net, tokio and rustls are. [`Upstream::connect`]
    /// says what the broker's transport needs. If the future is dropped, close both connections.
    pub async fn serve<const B: usize>(
        &mut self,
        mut client: impl Read + Write,
        port: u16,
        upstream: &mut impl Upstream,
        site: &impl Site<B>,
    ) -> End {
        let has_login = site.login().is_some();
        let now_ms = site.now_ms();
        let mut relay = Relay::new(self, port, site.timeouts(), has_login, now_ms);
        let (mut search, mut address) = (Search::Own, Address::NONE);
        if has_login && site.with_brokers(|brokers| brokers.is_backing_off(port, now_ms)) {
            relay.handle_no_connection(End::LoginBackoff);
            search = Search::Over;
        }
        let mut is_first_attempt = true;
        while site.with_brokers(|brokers| search.next(brokers, port, &mut address)) {
            if has_login && with_backoff(site, &address, |it, now_ms| it.is_running(now_ms)) {
                relay.handle_no_connection(End::LoginBackoff);
                // The unlisted addresses share one backoff. This one keeps its turn, so that each is tried in the end.
                if !site.with_brokers(|brokers| brokers.is_listed(&address)) {
                    break;
                }
                site.with_brokers(|brokers| brokers.handle_failure(&address));
                continue;
            }
            relay.handle_address(site, &address);
            let mut exit = Exit::Reconnect;
            while exit == Exit::Reconnect {
                exit = transfer::run(&mut relay, &mut client, upstream, site, &address).await;
            }
            let has_failed = match exit {
                Exit::Failed { .. } => true,
                // Otherwise, clients that give up before the gateway does would never get past a silent address. A later
                // address has had only the rest of the client's patience.
                Exit::Abandoned => is_first_attempt && matches!(relay.end(), departure::GAVE_UP),
                _ => false,
            };
            if has_failed {
                site.with_brokers(|brokers| brokers.handle_failure(&address));
            }
            match exit {
                Exit::Failed { can_retry: true } => {}
                Exit::Redirect => search = search.redirected(),
                _ => break,
            }
            is_first_attempt = false;
        }
        if has_login && matches!(relay.end(), End::Login(_)) {
            with_backoff(site, &address, Backoff::handle_failure);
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

/// Calls `access` with the backoff of logins at `address`, and the current time.
fn with_backoff<R, const B: usize>(
    site: &impl Site<B>,
    address: &Address,
    access: impl FnOnce(&mut Backoff, u64) -> R,
) -> R {
    let now_ms = site.now_ms();
    site.with_brokers(|brokers| access(brokers.backoff(address), now_ms))
}
