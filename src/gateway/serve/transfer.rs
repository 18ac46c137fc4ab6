//! Carries out the steps of a relay on the transports.

use super::departure::Departure;
use super::login::{self, Login};
use super::race::race;
use super::relay::{Client, Relay};
use super::site::merges_clients;
use super::step::{Awaited, Exit, Peer, Step, Wait};
use super::{End, Site, Upstream};
use crate::gateway::Pipe;
use crate::gateway::brokers::Address;
use crate::session::io::pause;
use core::future::pending;
use embedded_io_async::{Error as _, ErrorKind, Read, Write};

/// The time that a transport gets to deliver its last requests, if it cannot close its sending side.
const LINGER_MS: u32 = 2_000;

/// Connects to `address`, and serves the client with that connection.
pub(super) async fn attempt<const N: usize, const B: usize, U: Upstream>(
    relay: &mut Relay<'_, '_, N, B>,
    client: &mut (impl Read + Write),
    upstream: &mut U,
    site: &impl Site<B>,
    address: &Address,
) -> Exit {
    let Wait { awaited, limit_ms, .. } = relay.wait_for_broker();
    let result = race(
        upstream.connect(&address.host, address.port),
        watch(client, &mut relay.client, &mut relay.gateway.requests, site, awaited, limit_ms),
    )
    .await;
    // Matching on `result` itself would keep it in the future, beside the connection.
    let mut broker = match core::convert::identity(result) {
        Ok(Ok(broker)) => broker,
        Ok(Err(kind)) => return relay.handle_unreachable(kind),
        Err(Wake::Client | Wake::Timeout) => return relay.handle_unreachable(ErrorKind::TimedOut),
        Err(Wake::Departure(departure)) => {
            relay.handle_departure(departure);
            return Exit::Abandoned;
        }
    };
    run(relay, client, &mut broker, U::shut_down, site, address).await
}

/// Serves the client with one connection to a broker.
// As a part of `attempt`, this would keep the connection from sharing its RAM with the handshake.
async fn run<const N: usize, const B: usize, C: Read + Write>(
    relay: &mut Relay<'_, '_, N, B>,
    client: &mut (impl Read + Write),
    broker: &mut C,
    shut_down: impl Fn(&mut C) -> bool,
    site: &impl Site<B>,
    address: &Address,
) -> Exit {
    relay.handle_connect();
    let mut login = None;
    loop {
        let step = login.as_mut().and_then(|login| relay.next_of_login(login, site, address));
        let step = step.unwrap_or_else(|| {
            login = None;
            relay.next(site, address)
        });
        match step {
            Step::Write(peer) | Step::Flush(peer) => {
                let bytes = relay.output(peer);
                debug_assert_eq!(bytes.is_empty(), step == Step::Flush(peer));
                let write = async {
                    match peer {
                        Peer::Client => write_or_flush(client, bytes).await,
                        Peer::Broker => write_or_flush(broker, bytes).await,
                    }
                };
                let result = race(write, site.sleep(relay.limit_ms(peer))).await;
                match result.unwrap_or(Err(ErrorKind::TimedOut)) {
                    Ok(0) => relay.handle_flush(peer),
                    Ok(len) => relay.handle_write(peer, len),
                    Err(kind) => relay.handle_error(peer, kind),
                }
            }
            Step::Read(wait) => read(relay, client, broker, site, wait).await,
            Step::LogIn => match site.login() {
                Some(mechanism) => login = Some(Login::new(mechanism)),
                None => relay.lose_broker(End::Login(login::INVALID)),
            },
            Step::Yield => pause().await,
            Step::Linger if shut_down(broker) => {
                let limit_ms = relay.limit_ms(Peer::Broker);
                _ = race(drain(broker, &mut relay.gateway.responses), site.sleep(limit_ms)).await;
            }
            Step::Linger => site.sleep(LINGER_MS).await,
            Step::Leave(exit) => return exit,
        }
    }
}

/// Writes some of `bytes`, and returns their number. Without bytes, flushes and returns 0.
async fn write_or_flush(io: &mut impl Write, bytes: &[u8]) -> Result<usize, ErrorKind> {
    if bytes.is_empty() {
        return io.flush().await.map(|()| 0).map_err(|error| error.kind());
    }
    match io.write(bytes).await {
        Ok(0) => Err(ErrorKind::WriteZero),
        result => result.map_err(|error| error.kind()),
    }
}

/// Reads to the end of the broker's stream, and drops the bytes. A broker that is blocked writing a response would
/// otherwise never read the remaining requests.
async fn drain(broker: &mut impl Read, responses: &mut Pipe<'_>) {
    responses.reset();
    while let Ok(1..) = broker.read(responses.space()).await {}
}

/// The cause for which a wait ends without bytes of the broker.
enum Wake {
    /// The client has sent bytes, or has finished.
    Client,
    /// The client has left, and needs no broker any more.
    Departure(Departure),
    Timeout,
}

/// Reads from both peers until the wait is over.
async fn read<const N: usize, const B: usize>(
    relay: &mut Relay<'_, '_, N, B>,
    client: &mut impl Read,
    broker: &mut impl Read,
    site: &impl Site<B>,
    Wait { awaited, limit_ms, reads_broker }: Wait,
) {
    let (gateway, state) = (&mut *relay.gateway, &mut relay.client);
    let from_broker = async {
        if !reads_broker {
            pending::<()>().await;
        }
        broker.read(gateway.responses.space()).await.map_err(|error| error.kind())
    };
    let wake = watch(client, state, &mut gateway.requests, site, awaited, limit_ms);
    match race(from_broker, wake).await {
        Ok(result) => relay.handle_broker_read(result),
        Err(Wake::Client) => {}
        Err(Wake::Departure(departure)) => relay.handle_departure(departure),
        Err(Wake::Timeout) => relay.handle_timeout(awaited),
    }
}

/// Reads from the client into `requests`, until the client or the time limit ends the wait.
async fn watch<const B: usize>(
    client: &mut impl Read,
    state: &mut Client,
    requests: &mut Pipe<'_>,
    site: &impl Site<B>,
    awaited: Awaited,
    limit_ms: u32,
) -> Wake {
    let from_client = async move {
        while state.is_readable() {
            if requests.space().is_empty() {
                pending::<()>().await;
            }
            let result = client.read(requests.space()).await.map_err(|error| error.kind());
            state.handle_read(requests, result);
            match (awaited, *state) {
                (Awaited::Broker(waiting), Client::Finished(error)) => {
                    if let Some(departure) =
                        waiting.departure(requests.input(), error, site.now_ms())
                    {
                        return Wake::Departure(departure);
                    }
                }
                (Awaited::Response(_), Client::Sending) if merges_clients(site) => {
                    return Wake::Client;
                }
                (Awaited::Broker(_) | Awaited::Response(_), _) => {}
                _ => return Wake::Client,
            }
        }
        let rest_ms = match awaited {
            // The wait is shortened only for a single client. With merged clients, the response may be for one that is still
            // connected.
            Awaited::Response(ms) if !merges_clients(site) => ms,
            _ => limit_ms,
        };
        site.sleep(rest_ms).await;
        Wake::Timeout
    };
    let timeout = async move {
        match awaited {
            // A timer of 0 ms can take a whole tick.
            Awaited::Glance | Awaited::NextRequest if limit_ms == 0 => {}
            Awaited::NextRequest => _ = race(site.evict(), site.sleep(limit_ms)).await,
            _ => site.sleep(limit_ms).await,
        }
    };
    race(from_client, timeout).await.unwrap_or(Wake::Timeout)
}
