//! The traits that a program implements for `serve`, and its timeouts.

use super::End;
use crate::error::{ErrorCode, Result};
use crate::gateway::Brokers;
use crate::session::sasl::{Mechanism, Step};
use crate::stream::{Event, Value};
use embedded_io_async::{ErrorKind, Read, Write};

/// The parts of a program that all connections of a gateway share: a clock, the table of `N` brokers, and settings.
///
/// ```
/// use kafka_codec::gateway::{Brokers, Site};
/// use std::sync::Mutex;
/// use std::time::{Duration, Instant};
///
/// struct Plant {
///     brokers: Mutex<Brokers<'static, 4>>,
///     start: Instant,
/// }
///
/// impl Site<4> for Plant {
///     fn with_brokers<R>(&self, access: impl FnOnce(&mut Brokers<'_, 4>) -> R) -> R {
///         access(&mut self.brokers.lock().unwrap())
///     }
///
///     fn now_ms(&self) -> u64 {
///         self.start.elapsed().as_millis() as u64
///     }
///
///     async fn sleep(&self, ms: u32) {
///         tokio::time::sleep(Duration::from_millis(ms.into())).await
///     }
/// }
/// ```
///
/// With a `Mutex`, the future of [`serve`](crate::gateway::Gateway::serve) is `Send` if those of the transports and the
/// clock are. On one thread, a `RefCell` is enough, and nothing needs atomics.
pub trait Site<const N: usize> {
    /// `true` if the program merges the requests of several clients into the `client` of
    /// [`serve`](crate::gateway::Gateway::serve), so that they share one connection. Defaults to `false`.
    ///
    /// A broker responds in order, so for each call of `serve`, the program keeps a queue that records which client sent
    /// each request:
    /// - The program adds an entry when `serve` begins to read a request. The request's size prefix tells where it ends. The
    ///   program supplies no further request before [`handle_request_end`](Self::handle_request_end). With `Gateway<N>`, the
    ///   queue can reach `N + 2` entries, unless the program holds requests back.
    /// - The program forwards the bytes that `serve` writes to the client of the first entry, and removes that entry only at
    ///   [`handle_response_end`](Self::handle_response_end). It discards the bytes for a client that has left or stalls,
    ///   since after a write that fails or times out, `serve` delivers no more responses to any client.
    /// - If a client disconnects in the middle of a request, the program returns 0 from the read. That request, like a
    ///   refused one, is the last on the connection. A client that sends its request slowly delays all later requests, so
    ///   prefer requests that have arrived completely.
    /// - When `serve` returns, the program disconnects the clients that are left in the queue.
    ///
    /// `serve` then works differently:
    /// - Requests of any API are pipelined, and so is the gateway's own Metadata request. A broker does not read while it
    ///   writes a large response, so while a request other than Produce is in flight, at most 32 KB of requests follow it.
    /// - **A read from the broker is cancelled whenever a read from `client` returns bytes,** even if a response is due.
    ///   `embedded-tls` does not survive that in the middle of a TLS record. With such a transport, keep reads from `client`
    ///   pending while a TLS record has arrived only in part. Both reads are polled together, the broker's first.
    /// - A Produce request with acks 0 reaches the broker with acks 1, and its response is dropped. `handle_response_end` is
    ///   therefore called for these requests too.
    /// - SASL and delegation token requests are refused, since all clients would share the identity of the one that logs in.
    ///
    /// A response that the broker delays, such as that to JoinGroup, also delays those after it. The program decides which
    /// requests may be pipelined after such a request.
    #[doc(alias("multiplex", "pipeline"))]
    const MERGES_CLIENTS: bool = false;

    /// Calls `access` with the table. `access` never waits, and calls no other method of the program.
    fn with_brokers<R>(&self, access: impl FnOnce(&mut Brokers<'_, N>) -> R) -> R;

    /// Returns the milliseconds since any fixed moment, such as the boot. They must not go back or wrap around.
    fn now_ms(&self) -> u64;

    /// Waits for `ms` milliseconds. Several of these futures can exist at a time, and most are dropped early.
    fn sleep(&self, ms: u32) -> impl Future<Output = ()>;

    /// Returns a new mechanism if the gateway logs in for its clients. By default, it does not, and the program links no
    /// code for that. Clients can then log in by themselves.
    ///
    /// **If a gateway logs in, anyone who reaches it has the gateway's rights.** The APIs of SASL and of delegation tokens
    /// do not pass then.
    ///
    /// This is called once for each client to learn whether there is a login, and again for each login. Once half of a
    /// session has passed, the next request renews it. The broker needs Kafka 2.2 or later, and each request of the
    /// login has to fit into half of the gateway's buffer, together with the response before it.
    ///
    /// After a broker refuses a login, the gateway turns that broker's clients away for a backoff of 1 to 30 s, even if the
    /// cause is already gone.
    #[doc(alias("SASL", "authentication"))]
    fn login(&self) -> Option<impl Mechanism> {
        None::<NoLogin>
    }

    /// Returns the timeouts for a new client.
    fn timeouts(&self) -> Timeouts {
        Timeouts::default()
    }

    /// Sees and can overwrite each field that passes, like the argument `inspect` of
    /// [`advance`](crate::gateway::Gateway::advance). By default, it changes nothing.
    ///
    /// # Errors
    /// The code with which the program refuses the frame.
    fn inspect(
        &self,
        event: &Event<'_, '_>,
    ) -> core::result::Result<Option<Value<'static>>, ErrorCode> {
        _ = event;
        Ok(None)
    }

    /// Returns when an idle connection should end before its timeout, for example because another client waits for its
    /// memory. By default, it never does. The future begins each time that the connection becomes idle, and is dropped
    /// when a request arrives. After requests with acks 0, the end takes a round trip to the broker, and requests that
    /// arrive meanwhile still pass.
    fn evict(&self) -> impl Future<Output = ()> {
        core::future::pending()
    }

    /// Returns `true`, the default, if the program listens on this port of the table. Otherwise, no client is sent there,
    /// and a response that names the port's broker stops the gateway with [`NoPort`](crate::gateway::StopReason::NoPort).
    fn listens_on(&self, port: u16) -> bool {
        _ = port;
        true
    }

    /// Tells a program that [merges clients](Self::MERGES_CLIENTS) that a request is complete: `serve` has read its last
    /// byte, and the filter and [`inspect`](Self::inspect) have accepted all its fields. It may not have reached the broker yet.
    ///
    /// A request that is refused or unfinished gets no such call, so the program never supplies another client's bytes as
    /// the rest of it. `serve` then delivers the responses to the earlier requests, and returns.
    fn handle_request_end(&self) {}

    /// Tells a program that [merges clients](Self::MERGES_CLIENTS) that the response to the oldest request has been written
    /// and flushed, or dropped. Only after this call do [`inspect`](Self::inspect) and `client` get any of the next response.
    ///
    /// If `end` is `Some`, the program disconnects the client of that request, and `serve` continues for the others. That
    /// client's later entries stay in the queue, since their responses still arrive. If `serve` has read a part of another
    /// request from that client, the program still has to supply the rest.
    ///
    /// | `end` | Cause |
    /// |---|---|
    /// | [`BrokerClosed`](End::BrokerClosed) | A Produce request with acks 0 has failed. A broker would close the connection, which is the only way for the client to learn that the partition's leader has moved |
    /// | [`WrongBroker`](End::WrongBroker) | The response says that the broker is not the leader or the coordinator |
    /// | [`UnexpectedBroker`](End::UnexpectedBroker) | The client's ApiVersions request names another broker or cluster (KIP-1242). The response has been dropped |
    fn handle_response_end(&self, end: Option<End>) {
        _ = end;
    }
}

/// Returns [`Site::MERGES_CLIENTS`]. It is a constant, so programs that do not merge clients link no code for merging.
#[inline(always)]
pub(super) const fn merges_clients<S: Site<N>, const N: usize>(_: &S) -> bool {
    S::MERGES_CLIENTS
}

/// Connects to brokers for one client at a time, with TCP or with TLS.
pub trait Upstream {
    /// A connection, which can borrow the buffers of `self`.
    ///
    /// It needs no halves, and can hold bytes back until a `flush`. A read is cancelled only while no response is due,
    /// unless the program [merges clients](Site::MERGES_CLIENTS), and never before the first response. Any other cancelled
    /// call is the last on its connection, and so is a call that fails, even with `Interrupted`.
    type Connection<'a>: Read + Write
    where
        Self: 'a;

    /// Connects to a broker.
    ///
    /// `serve` cancels a call that takes too long or whose client leaves, and tries other addresses after an error.
    /// It reports only the last error, so log each one here. Turn Nagle's algorithm off, or each frame that takes
    /// several writes waits about 40 ms for an acknowledgement.
    ///
    /// # Errors
    /// The errors of the transport.
    fn connect<'a>(
        &'a mut self,
        host: &'a str,
        port: u16,
    ) -> impl Future<Output = core::result::Result<Self::Connection<'a>, ErrorKind>>;

    /// Closes the sending side of a connection after the bytes that are unsent (TCP's FIN), and returns `true` if it has.
    /// Reads have to keep working. With TLS, it is enough to do this to the socket below.
    ///
    /// `serve` calls this after a flush, if records with acks 0 may be on their way and it cannot send a Metadata request to
    /// confirm that they have arrived. It then reads for at most [`broker_ms`](Timeouts::broker_ms) until the broker closes
    /// its side, which proves that the broker has read them. After `false`, it has no such proof, and waits for two seconds,
    /// so a slow link can lose those records. Return `false` only if the transport cannot close one side.
    ///
    /// An implementation without this method does not compile:
    ///
    /// ```compile_fail,E0046
    /// # use embedded_io_async::{ErrorKind, Read, Write};
    /// # struct Tcp<C>(C);
    /// impl<C: Read + Write> kafka_codec::gateway::Upstream for Tcp<C> {
    ///     type Connection<'a> = &'a mut C where C: 'a;
    ///
    ///     async fn connect<'a>(&'a mut self, _: &'a str, _: u16) -> Result<&'a mut C, ErrorKind> {
    ///         Ok(&mut self.0)
    ///     }
    /// }
    /// ```
    #[doc(alias("shutdown", "linger"))]
    fn shut_down(connection: &mut Self::Connection<'_>) -> bool;
}

/// The times in milliseconds after which [`serve`](crate::gateway::Gateway::serve) gives up. Each limits a wait for the
/// next bytes, so a large frame on a slow link can take longer.
///
/// ```
/// let mut timeouts = kafka_codec::gateway::Timeouts::default();
/// timeouts.idle_ms = 600_000;
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub struct Timeouts {
    /// The time to connect to one address, with its TLS handshake, and then for each response until the broker has listed
    /// the brokers. Defaults to 10 s.
    pub connect_ms: u32,
    /// The time for which a client can keep a connection without a request. Defaults to 120 s, since routers of mobile
    /// networks forget silent connections.
    pub idle_ms: u32,
    /// The time for a client to continue a request, or to take a response. It also limits `response_ms` once the client
    /// has closed its side, unless the program merges clients. Defaults to 30 s.
    pub client_ms: u32,
    /// The time for a broker to take bytes, to continue a response, and to respond to Produce or to a request of the
    /// gateway. It also limits the whole wait after [`Upstream::shut_down`]. Defaults to 90 s, since producers let a broker
    /// wait for its replicas for up to a minute.
    pub broker_ms: u32,
    /// The time for a broker to respond to any other request. Defaults to 360 s, since JoinGroup can take five minutes.
    pub response_ms: u32,
}

impl Default for Timeouts {
    fn default() -> Self {
        Self {
            connect_ms: 10_000,
            idle_ms: 120_000,
            client_ms: 30_000,
            broker_ms: 90_000,
            response_ms: 360_000,
        }
    }
}

/// The mechanism of a program without a login. It has no values, so the compiler removes all code that needs one.
enum NoLogin {}

impl Mechanism for NoLogin {
    fn name(&self) -> &str {
        match *self {}
    }

    fn respond(&mut self, _: Option<&[u8]>, _: &mut [u8]) -> Result<Step> {
        match *self {}
    }
}
