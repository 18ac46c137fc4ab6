//! The part of the gateway that runs in firmware: a port for each broker, and a loop that serves all clients. It needs
//! neither `std` nor an allocator, and never waits, so a peer that stops reading stalls only its own connection.

use embedded_io::{Error as _, ErrorKind, Read, ReadReady, Write, WriteReady};
use heapless::{String, Vec};
use kafka_codec::api::*;
use kafka_codec::exchange::{Gateway, Pipe, Stop};
use kafka_codec::schema::ApiSchema;
use kafka_codec::{ApiKey, Event, Request, Value};

/// The TCP stack of the firmware. No method may wait. Sockets send without a `flush` and without Nagle's algorithm, and
/// dropping one closes it.
pub trait Network {
    /// A connection. A socket that has failed or has been closed is ready, and then returns an error or the end.
    type Socket: Read + ReadReady + Write + WriteReady;

    /// Begins to accept clients on `port`. Returns `false` if that is not possible.
    fn listen(&mut self, port: u16) -> bool;
    /// Returns a new client, with the port that it has connected to.
    fn accept(&mut self) -> Option<(u16, Self::Socket)>;
    /// Begins to connect to a broker. The socket is not ready before that has ended.
    fn connect(&mut self, host: &str, port: u16) -> Option<Self::Socket>;
    /// Reports that a connection to `port` has ended.
    fn log(&mut self, port: u16, end: End);
}

/// The reason why a connection has ended.
#[derive(Clone, Copy, Debug)]
pub enum End {
    /// One of the peers has closed its socket.
    Closed,
    /// One of the sockets has failed.
    Failed(ErrorKind),
    /// The gateway has refused a frame.
    Stopped(Stop),
    /// All slots are in use, or the network has no socket for the broker.
    Busy,
}

/// The memory for one client.
pub struct Slot<'b, S> {
    gateway: Gateway<'b>,
    /// The port that the client has connected to, its socket, and the socket of its broker.
    sockets: Option<(u16, S, S)>,
}

impl<'b, S> Slot<'b, S> {
    /// Returns a free slot.
    pub fn new(gateway: Gateway<'b>) -> Self {
        Self { gateway, sockets: None }
    }
}

/// The brokers behind `N` ports in a row. The first port leads to the bootstrap address.
pub struct Brokers<const N: usize> {
    first_port: u16,
    /// The id, the host and the port of each broker, in the order in which they have appeared.
    list: Vec<(i32, String<MAX_HOST>, u16), N>,
}

/// The length of the longest name in DNS.
const MAX_HOST: usize = 253;

impl<const N: usize> Brokers<N> {
    /// Begins to accept clients for the bootstrap address. Returns `None` if `first_port` is not free.
    pub fn new(network: &mut impl Network, first_port: u16, host: &str, port: u16) -> Option<Self> {
        let mut brokers = Self { first_port, list: Vec::new() };
        brokers.route(network, -1, host, port.into())?;
        Some(brokers)
    }

    /// Remembers the address of a broker, and returns the port that leads to it.
    fn route(&mut self, network: &mut impl Network, id: i32, host: &str, port: i32) -> Option<u16> {
        let index = self.list.iter().position(|broker| broker.0 == id).unwrap_or(self.list.len());
        let own_port = self.first_port.checked_add(index.try_into().ok()?)?;
        let port = port.try_into().ok().filter(|_| host.len() <= MAX_HOST)?;
        if index == self.list.len() {
            if index == N || !network.listen(own_port) {
                return None;
            }
            self.list.push((id, String::new(), port)).ok()?;
        }
        // Changed in place, since a new string would take its whole capacity on the stack.
        let broker = self.list.get_mut(index)?;
        broker.1.clear();
        broker.1.push_str(host).ok()?;
        broker.2 = port;
        Some(own_port)
    }

    fn connect<W: Network>(&self, network: &mut W, own_port: u16) -> Option<W::Socket> {
        let (_, host, port) = self.list.get(usize::from(own_port.checked_sub(self.first_port)?))?;
        network.connect(host, *port)
    }
}

/// Accepts a client, and moves some bytes on each connection. Returns `false` if there was nothing to do, so that the
/// firmware can sleep until a socket is ready.
pub fn poll<W: Network, const N: usize>(
    network: &mut W,
    brokers: &mut Brokers<N>,
    slots: &mut [Slot<'_, W::Socket>],
) -> bool {
    let mut is_busy = accept(network, brokers, slots);
    for Slot { gateway, sockets } in slots {
        let Some((own_port, client, broker)) = sockets else { continue };
        let route = |id, host: &str, port| match host {
            // Beside an error, some brokers send the id 0 without an address. That must not replace the real one.
            "" => Some(brokers.first_port),
            _ => brokers.route(network, id, host, port),
        };
        match serve(gateway, client, broker, route) {
            Ok(has_moved) => is_busy |= has_moved,
            Err(end) => {
                network.log(*own_port, end);
                *sockets = None;
                gateway.reset();
            }
        }
    }
    is_busy
}

fn accept<W: Network, const N: usize>(
    network: &mut W,
    brokers: &Brokers<N>,
    slots: &mut [Slot<'_, W::Socket>],
) -> bool {
    let Some((port, client)) = network.accept() else { return false };
    if let Some(slot) = slots.iter_mut().find(|slot| slot.sockets.is_none())
        && let Some(broker) = brokers.connect(network, port)
    {
        slot.sockets = Some((port, client, broker));
    } else {
        network.log(port, End::Busy);
    }
    true
}

/// Moves bytes in both directions until no socket is ready, or the other connections are due. Returns `true` if there were
/// any.
fn serve<S: Read + ReadReady + Write + WriteReady>(
    gateway: &mut Gateway<'_>,
    client: &mut S,
    broker: &mut S,
    mut route: impl FnMut(i32, &str, i32) -> Option<u16>,
) -> Result<bool, End> {
    for step in 0..MAX_STEPS {
        gateway.advance(&mut route, |event| Ok(edit(event))).map_err(End::Stopped)?;
        let has_moved = pump(&mut gateway.responses, broker, client)?
            | pump(&mut gateway.requests, client, broker)?;
        if !has_moved {
            return Ok(step > 0);
        }
    }
    Ok(true)
}

/// The most steps of one connection in a row. With fewer, a large frame spends its time waiting for idle sockets to be polled.
const MAX_STEPS: usize = 64;

/// Writes output, or else reads input. In this order, a peer gets all complete frames before the other one's end is seen.
fn pump<S: Read + ReadReady + Write + WriteReady>(
    pipe: &mut Pipe<'_>,
    from: &mut S,
    to: &mut S,
) -> Result<bool, End> {
    let failed = |error: S::Error| End::Failed(error.kind());
    if !pipe.output().is_empty() {
        if !to.write_ready().map_err(failed)? {
            return Ok(false);
        }
        let len = to.write(pipe.output()).map_err(failed)?;
        pipe.sent(len);
    } else {
        if pipe.space().is_empty() || !from.read_ready().map_err(failed)? {
            return Ok(false);
        }
        match from.read(pipe.space()).map_err(failed)? {
            0 => return Err(End::Closed),
            len => pipe.received(len),
        }
    }
    Ok(true)
}

/// Shows how to change a value: no producer lets a broker wait longer than 30 s for its replicas.
fn edit(event: &Event<'_, '_>) -> Option<Value<'static>> {
    event.get(produce::ProduceRequest::timeout_ms).map(|timeout| timeout.min(30_000).into())
}

/// Returns the schemas of the 17 APIs of producers, consumer groups and SASL. They take half the flash of all APIs.
pub fn find_basic_api(key: ApiKey) -> Option<ApiSchema> {
    const APIS: [ApiSchema; 17] = [
        api_versions::ApiVersionsRequest::API,
        sasl_handshake::SaslHandshakeRequest::API,
        sasl_authenticate::SaslAuthenticateRequest::API,
        metadata::MetadataRequest::API,
        init_producer_id::InitProducerIdRequest::API,
        produce::ProduceRequest::API,
        fetch::FetchRequest::API,
        list_offsets::ListOffsetsRequest::API,
        offset_for_leader_epoch::OffsetForLeaderEpochRequest::API,
        find_coordinator::FindCoordinatorRequest::API,
        offset_commit::OffsetCommitRequest::API,
        offset_fetch::OffsetFetchRequest::API,
        join_group::JoinGroupRequest::API,
        sync_group::SyncGroupRequest::API,
        heartbeat::HeartbeatRequest::API,
        leave_group::LeaveGroupRequest::API,
        consumer_group_heartbeat::ConsumerGroupHeartbeatRequest::API,
    ];
    APIS.iter().find(|api| api.request.api_key == key).copied()
}
