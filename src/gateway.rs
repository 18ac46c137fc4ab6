//! A proxy between clients and brokers that needs a few KB of RAM for each connection.
//!
//! A [`Gateway`] passes frames of any size through one small buffer, replaces the addresses of brokers, and can filter
//! topics, groups and transactions. With the feature `embedded-io-async`, it also routes clients through a table of `Brokers`,
//! and logs in for them.

// This file begins each frame, and pairs responses with requests. `pipe` is the buffer of one direction, and `transit`
// takes a frame through it. For each event, `editor` applies the `change` that `redirect` or `filter` decides on, and
// `outgoing` keeps the size of the frame true. `policy` has what the program has chosen, and `stop` the errors. `addresses`
// finds the addresses of brokers in responses, `brokers` gives each broker a port, and `serve` adds the I/O.

pub(crate) mod addresses;
#[cfg(feature = "embedded-io-async")]
mod brokers;
mod change;
mod editor;
mod filter;
mod outgoing;
mod pipe;
mod policy;
mod redirect;
#[cfg(feature = "embedded-io-async")]
mod serve;
mod stop;
mod transit;

#[cfg(feature = "embedded-io-async")]
pub use brokers::{Brokers, InvalidBootstrap};
pub use pipe::Pipe;
#[cfg(feature = "embedded-io-async")]
pub use serve::{End, Site, Timeouts, Upstream};
pub use stop::{Stop, StopReason};

use crate::error::ErrorCode;
use crate::frame::fixed::{API_VERSION, CORRELATION_ID};
use crate::frame::{RequestIds, SIZE, answered_version, check_size};
use crate::schema::{ApiKey, ApiSchema, Role};
use crate::stream::{Event, Value};
use filter::{Query, Rules};
use heapless::Deque;
use pipe::Room;
use policy::{Policy, Program};
use transit::Transit;

/// Passes both directions of one connection between a client and a broker, and replaces the addresses of brokers with its
/// own. Frames can have any size. The gateway works in one buffer, for which 4,096 bytes are enough.
///
/// With the feature `embedded-io-async`, `serve` does all the work for one client: it finds the broker, logs in, and moves
/// the bytes. `docs/proxies.md` in the repository leads to whole programs.
///
/// A program that routes by itself copies bytes between its sockets and the two [`Pipe`]s instead, and calls
/// [`advance`](Self::advance) after each read or write. It must never wait for one socket only, since either peer may have
/// to write before it reads again. It also needs timeouts of its own, and has to deliver the output before it closes.
///
/// ```
/// use kafka_codec::api::find_coordinator::{FindCoordinatorRequest, FindCoordinatorResponse};
/// use kafka_codec::gateway::Gateway;
/// use kafka_codec::{ApiKey, Message, Request};
///
/// # fn main() -> Result<(), Box<dyn std::error::Error>> {
/// # let request = b"\0\0\0\x0d\0\x0a\0\0\0\0\0\x07\xff\xff\0\x01g";
/// # let response = b"\0\0\0\x11\0\0\0\x07\0\0\0\0\0\x01\0\x01b\0\0\x23\x84";
/// let find_api = |key| (key == ApiKey::FIND_COORDINATOR).then_some(FindCoordinatorRequest::API);
/// let port_of = |broker: i32, _host: &str, _port: i32| u16::try_from(broker).ok()?.checked_add(19_000);
/// let mut buffer = [0; 4096];
/// let mut gateway: Gateway = Gateway::new(find_api, "gateway.local", &mut buffer);
///
/// gateway.requests.space()[..request.len()].copy_from_slice(request);
/// gateway.requests.received(request.len());
/// gateway.advance(port_of, |_| Ok(None))?;
/// assert_eq!(gateway.requests.output(), request);
/// gateway.requests.sent(request.len());
///
/// gateway.responses.space()[..response.len()].copy_from_slice(response);
/// gateway.responses.received(response.len());
/// gateway.advance(port_of, |_| Ok(None))?;
/// let coordinator = FindCoordinatorResponse::decode(0, &gateway.responses.output()[8..])?;
/// assert_eq!((coordinator.host, coordinator.port), ("gateway.local", 19_001));
/// # Ok(())
/// # }
/// ```
///
/// At most `N` requests are in flight. Further ones wait in the client's socket. The annotation `: Gateway` chooses the
/// default. At most `N` requests pass in a round trip to the broker, and each takes 12 bytes, so raise `N` for a distant one.
///
/// # What changes
/// - Each address that [`Addresses`](crate::exchange::Addresses) finds is replaced or removed. Those in Metadata,
///   FindCoordinator and DescribeCluster are replaced. Those of new leaders (KIP-951) are removed, so clients look them up in
///   the metadata. Configs, DescribeQuorum and the texts of errors can still reveal addresses. With a
///   [filter](Self::only_topics), only the texts of errors can.
/// - In ApiVersions responses, the maximum version of each API is lowered to the newest one that the gateway lets
///   through. An API that it does not let through is left out, or gets the versions -1 to -1 once the response has filled
///   the buffer. Produce and Fetch always stay, since clients need to see both, and are refused when they are used.
///
/// # Padding
/// New host names change the size of a frame, which is sent first. So the gateway buffers a response up to the end of its
/// list of brokers. If the list does not fit, it sends an upper bound, and pads the response to that size. What it removes
/// after it has sent the size becomes padding too.
///
/// Padding is an unknown tagged field, which clients skip. Metadata before version 9 and OffsetFetch before version 6 have no
/// tagged fields, and get trailing zeros instead. For clients that reject those, take a buffer of twice the size of any list of
/// offsets that passes the filter, and of at least the largest of these sizes:
///
/// ```text
/// 1024
/// 2 * brokers * (longest_name + rack + 20)
/// 8 * (brokers * (growth + 1) + gateway_name + 10)
/// ```
///
/// All lengths are in bytes. `rack` is the longest rack, and `longest_name` the longest host name of a broker or the gateway.
/// `growth` is the length by which the gateway's name exceeds the shortest name of a broker, or 0.
///
/// # What stops it
/// The gateway writes no responses of its own. If a frame cannot pass, `advance` returns a [`Stop`], and the program closes
/// both connections. The peer may have received the start of that frame, but never its last byte, so a broker does not
/// carry out a refused request.
///
/// A SaslHandshake or SaslAuthenticate response with an error code passes even if a later field is malformed, so that the
/// client learns of the refusal. From the fault on, `inspect` gets only [trailing bytes](crate::EventKind::Trailing), and
/// no event for the end of the message.
///
/// Version 0 of SaslHandshake never passes, since the frames after it have no header.
#[doc(alias = "proxy")]
pub struct Gateway<'b, const N: usize = 8> {
    /// The bytes from the client to the broker.
    pub requests: Pipe<'b>,
    /// The bytes from the broker to the client.
    pub responses: Pipe<'b>,
    /// The frames that are passing.
    request: Option<Transit>,
    response: Option<Transit>,
    // Not an `Exchange`, which needs a whole header in the buffer, and overlooks a response that is missing.
    in_flight: Deque<InFlight, N>,
    gate: Gate,
    policy: Policy<'b>,
    stop: Option<Stop>,
}

/// A request that waits for its response.
#[derive(Clone, Copy)]
struct InFlight {
    ids: RequestIds,
    query: Query,
    #[cfg_attr(not(feature = "embedded-io-async"), expect(dead_code))]
    recipient: Recipient,
}

/// The recipient of a response. It is always the client, except in `serve`.
#[derive(Clone, Copy, Default, PartialEq)]
#[cfg_attr(not(feature = "embedded-io-async"), expect(dead_code))]
enum Recipient {
    #[default]
    Client,
    /// The gateway itself, which has sent a Metadata request to learn the cluster's brokers.
    Gateway,
    /// The response is dropped. Usually, a merged client has produced with acks 0, which the gateway has changed to acks 1.
    Nobody,
}

/// Stands before each request, so that `serve` can decide when it begins.
#[derive(Clone, Copy, PartialEq)]
#[cfg_attr(not(feature = "embedded-io-async"), expect(dead_code))]
enum Gate {
    /// All requests pass, as they do with `advance`.
    Open,
    Shut,
    /// A request of this API waits.
    Holds(ApiKey),
    /// The next request passes, and the gate shuts after it.
    Admits,
}

/// The ids in a [`Stop`] that belongs to no request.
const NO_REQUEST: RequestIds =
    RequestIds { api_key: ApiKey::NONE, api_version: -1, correlation_id: 0 };

/// The number of bytes after its size that tell the schema of a request: its API key, version and correlation id.
const REQUEST_START: usize = CORRELATION_ID.end;
/// The number of bytes after its size that tell the schema of a response: its correlation id, and the error code on which
/// the version of an ApiVersions response depends.
const RESPONSE_START: usize = size_of::<i32>() + size_of::<i16>();

impl<'b, const N: usize> Gateway<'b, N> {
    /// Returns the gateway for a new connection. Clients find all brokers at `host`, each on its own port.
    ///
    /// `find` returns the schemas for an API key. Only the APIs for which it returns `Some` can pass, and only their
    /// schemas are linked. To allow every API, pass `api::find_api`, which needs the feature `registry`. The gateway
    /// finds broker addresses only in the messages that this crate defines, and not in messages that the program
    /// defines itself. No version above a request's [`max_negotiated`](crate::schema::MessageSchema::max_negotiated) passes.
    ///
    /// A quarter of `buffer` is for requests, and the rest for responses. A buffer of 1,024 bytes is enough for any
    /// valid host name or topic name. A larger buffer needs fewer reads and writes, and responses can list more brokers
    /// before they need [padding](Self#padding).
    pub fn new(find: fn(ApiKey) -> Option<ApiSchema>, host: &'b str, buffer: &'b mut [u8]) -> Self {
        const { assert!(N > 0, "a gateway needs room for one request in flight") };
        let quarter = buffer.len() / 4;
        let (requests, responses) = buffer.split_at_mut_checked(quarter).unwrap_or_default();
        Self {
            requests: Pipe::new(requests, 0),
            // Only responses can grow.
            responses: Pipe::new(responses, (quarter / 2).max(editor::max_growth(host))),
            request: None,
            response: None,
            in_flight: Deque::new(),
            gate: Gate::Open,
            policy: Policy {
                find,
                host,
                rules: None,
                allows_maintenance: false,
                has_login: false,
                merges_clients: false,
            },
            stop: None,
        }
    }

    /// Adds a filter, with which clients can use only the topics for whose names `allows` returns `true`. The same predicate
    /// decides on group ids and transactional ids, unless [`only_ids`](Self::only_ids) gives another.
    ///
    /// Clients cannot write or read the records of other topics, list the offsets in their logs, commit or fetch offsets for
    /// them, or create or delete those topics.
    ///
    /// - A request that names a forbidden topic stops the gateway, even if it also names allowed ones. A Fetch response
    ///   with a forbidden topic stops it too, since a fetch session can contain topics that the request does not name.
    /// - Metadata requests of version 4 or later are the exception. They pass, but the gateway turns off
    ///   `allow_auto_topic_creation`, which affects all topics of the request. In the response, a forbidden topic has
    ///   the error `TopicAuthorizationFailed`, which clients report. The partitions of that topic are removed, unless
    ///   the gateway would have to pad the shortened response with zeros, which some clients reject. If the request has only
    ///   ids, the topic's id becomes zero, so a consumer leaves it out of an assignment (KIP-848).
    /// - A list of all topics leaves the forbidden ones out. Once the allowed ones have filled the buffer, the number of
    ///   topics has been sent, so each further forbidden one becomes a placeholder: an internal topic whose name consists
    ///   of `-`. Such names are forbidden whatever `allows` says, but Metadata reports no error for them.
    /// - A list of all offsets of a group leaves the forbidden topics out in the same way. Its placeholders have no partitions.
    /// - The gateway refuses everything that the filter cannot check: APIs and versions that are not in the table
    ///   below, unknown tagged fields in requests, and names or ids that are not UTF-8. The APIs for ACLs, share groups and
    ///   changes of configs are therefore unavailable even for allowed topics, as is any API or version that Kafka adds
    ///   later. Only an empty tag 0 at the top level of Metadata 9 passes, which librdkafka 2.2 sends.
    ///
    /// | Passes | APIs, with their newest version |
    /// |---|---|
    /// | With allowed topics and ids | Produce 12, Fetch 12, ListOffsets 11, Metadata 13, OffsetCommit 9, OffsetFetch 9, OffsetForLeaderEpoch 4, AddPartitionsToTxn 3, TxnOffsetCommit 5, CreateTopics 7, DeleteTopics 5 |
    /// | With allowed ids, and any subscription or assignment | JoinGroup 9, SyncGroup 5, ConsumerGroupHeartbeat 1, Heartbeat 4, LeaveGroup 5, InitProducerId 5, AddOffsetsToTxn 4, EndTxn 5 |
    /// | Always | ApiVersions 5, SaslHandshake 1, SaslAuthenticate 2, FindCoordinator 6, DescribeCluster 2 |
    /// | With allowed topics, after [`allow_topic_maintenance`](Self::allow_topic_maintenance) | DeleteRecords 2, DescribeConfigs 4 |
    ///
    /// Clients can still learn the names and ids of other topics. They can create allowed topics with any settings, and delete
    /// them, unless `find` leaves those APIs out. Use the broker's ACLs against these.
    #[must_use]
    pub fn only_topics(mut self, allows: &'b (dyn Fn(&str) -> bool + Sync)) -> Self {
        self.policy.rules.get_or_insert(Rules::OPEN).topics = allows;
        self
    }

    /// Lets clients use only the group ids and transactional ids for which `allows` returns `true`, in place of those that
    /// the predicate of [`only_topics`](Self::only_topics) allows. Without that call, this adds a filter that allows all topics.
    ///
    /// A client can disturb the members of an allowed group, and end the transactions of an allowed id, whichever topics
    /// they use. So allow no id that the consumers or producers of forbidden topics have.
    ///
    /// - FindCoordinator passes, and a forbidden key gets the error `GroupAuthorizationFailed` or
    ///   `TransactionalIdAuthorizationFailed`. Clients send this request before they use an id, and report its error.
    /// - AddOffsetsToTxn with a forbidden group gets `GroupAuthorizationFailed`, since producers send it before they look for
    ///   the group's coordinator. The broker gets it with the epoch -1, and so does not carry it out.
    /// - Any other request with a forbidden id stops the gateway, even if it also has allowed ones. So does an id that does not
    ///   fit into a quarter of the buffer.
    /// - A producer without transactions has no id, and needs no permission.
    ///
    /// ```
    /// # use kafka_codec::gateway::Gateway;
    /// # let (find_api, mut buffer) = (|_| None, [0; 4096]);
    /// let gateway: Gateway = Gateway::new(find_api, "gateway.local", &mut buffer)
    ///     .only_topics(&|topic| topic.starts_with("plant."))
    ///     .only_ids(&|id| id.starts_with("line-") || id == "dashboard");
    /// ```
    #[doc(alias("group.id", "transactional.id"))]
    #[must_use]
    pub fn only_ids(mut self, allows: &'b (dyn Fn(&str) -> bool + Sync)) -> Self {
        self.policy.rules.get_or_insert(Rules::OPEN).ids = Some(allows);
        self
    }

    /// Lets the filter of [`only_topics`](Self::only_topics) also pass DeleteRecords and DescribeConfigs for allowed topics.
    /// Kafka Streams purges its repartition topics with the first, and `kafka-topics --describe` needs the second. The
    /// configs of brokers and other resources stay forbidden. Without a filter, this changes nothing.
    #[must_use]
    pub fn allow_topic_maintenance(mut self) -> Self {
        self.policy.allows_maintenance = true;
        self
    }

    /// Turns the input of both pipes into output, and frees the space of output that has been sent. Call this before
    /// each wait for the sockets, so at the start and after each [`received`](Pipe::received) and [`sent`](Pipe::sent).
    ///
    /// `route` gets the id, host and port of each broker whose address is replaced. It returns the port on which the
    /// program accepts clients for that broker, or `None` to stop the gateway. The address of a broker can change, so
    /// the program should store the latest one. A broker may send an empty host together with an error code. Do not
    /// store such an address, and return any port for it.
    ///
    /// `inspect` gets each event of the body of each request and response, as the peer has sent it. It returns `Ok(None)` to
    /// keep the value, `Ok(Some(..))` to overwrite a number, `bool` or UUID, or an error to refuse the frame. Strings, bytes
    /// and records can come in chunks. The gateway's own changes overrule those of `inspect`.
    ///
    /// # Errors
    /// The cause for which the program has to close both connections. Each later call returns it again.
    pub fn advance(
        &mut self,
        mut route: impl FnMut(i32, &str, i32) -> Option<u16>,
        mut inspect: impl FnMut(&Event<'_, '_>) -> Result<Option<Value<'static>>, ErrorCode>,
    ) -> Result<(), Stop> {
        self.advance_with(&mut Program { route: &mut route, inspect: &mut inspect })
    }

    /// Forgets the connection, and keeps the buffer and the settings for the next one.
    pub fn reset(&mut self) {
        self.requests.reset();
        self.forget_responses();
        (self.request, self.stop) = (None, None);
        (self.gate, self.policy.has_login) = (Gate::Open, false);
        self.policy.merges_clients = false;
    }

    fn forget_responses(&mut self) {
        self.responses.reset();
        self.in_flight.clear();
        self.response = None;
    }

    fn advance_with(&mut self, program: &mut Program<'_>) -> Result<(), Stop> {
        if self.stop.is_none() {
            // Responses come first, since they let waiting requests pass.
            self.stop =
                self.pass_responses(program).and_then(|()| self.pass_requests(program)).err();
        }
        self.stop.map_or(Ok(()), Err)
    }

    fn pass_requests(&mut self, program: &mut Program<'_>) -> Result<(), Stop> {
        check_lengths(&self.requests, Role::Request)?;
        loop {
            if let Some(transit) = &mut self.request {
                let is_done = transit.pass(&mut self.requests, &self.policy, program);
                if !is_done.map_err(stop(transit.ids, Role::Request))? {
                    return Ok(());
                }
                if transit.is_answered() || self.policy.merges_clients {
                    let (ids, query) = (transit.ids, transit.query());
                    let recipient =
                        if transit.is_answered() { Recipient::Client } else { Recipient::Nobody };
                    // The request has begun only because there was room.
                    _ = self.in_flight.push_back(InFlight { ids, query, recipient });
                }
                self.request = None;
            }
            let pipe = &mut self.requests;
            // The program reads nothing while a request waits, so that the end of the stream cannot overtake it.
            pipe.is_paused = self.in_flight.is_full() && !pipe.input().is_empty();
            if pipe.is_paused {
                return Ok(());
            }
            match next_frame(pipe, REQUEST_START).map_err(stop(NO_REQUEST, Role::Request))? {
                Some(size) => self.begin_request(size)?,
                None => return Ok(()),
            }
            if self.request.is_none() {
                return Ok(());
            }
        }
    }

    fn pass_responses(&mut self, program: &mut Program<'_>) -> Result<(), Stop> {
        check_lengths(&self.responses, Role::Response)?;
        loop {
            if let Some(transit) = &mut self.response {
                let is_done = transit.pass(&mut self.responses, &self.policy, program);
                if !is_done.map_err(stop(transit.ids, Role::Response))? {
                    return Ok(());
                }
                self.response = None;
                // The next response may be for another client, so `serve` first delivers this one.
                if self.policy.merges_clients {
                    return Ok(());
                }
            }
            let oldest = self.in_flight.front().map_or(NO_REQUEST, |request| request.ids);
            let stop = stop(oldest, Role::Response);
            match next_frame(&mut self.responses, RESPONSE_START).map_err(stop)? {
                Some(size) => self.begin_response(size).map_err(stop)?,
                None => return Ok(()),
            }
        }
    }

    /// Begins the request of `size` bytes at the start of the input, unless the gate holds it.
    fn begin_request(&mut self, size: usize) -> Result<(), Stop> {
        let pipe = &mut self.requests;
        let ids = RequestIds::of(frame_start(pipe, size)).map_err(StopReason::Malformed);
        let ids = ids.map_err(stop(NO_REQUEST, Role::Request))?;
        let stop = stop(ids, Role::Request);
        let (api, newest) =
            self.policy.api(ids.api_key).ok_or(StopReason::UnsupportedApi).map_err(stop)?;
        match self.gate {
            Gate::Open => {}
            Gate::Admits => self.gate = Gate::Shut,
            Gate::Shut | Gate::Holds(_) => {
                self.gate = Gate::Holds(ids.api_key);
                return Ok(());
            }
        }
        let mut version = ids.api_version;
        if ids.api_key == ApiKey::API_VERSIONS && version > newest {
            // The broker might know this version, and respond in it. It cannot know the highest one, so it tells the client to
            // ask again (KIP-511). Version 0 has no fields, so the body passes as trailing bytes.
            if let Some([.., high, low]) =
                pipe.input_mut().first_chunk_mut::<{ SIZE.end + API_VERSION.end }>()
            {
                [*high, *low] = i16::MAX.to_be_bytes();
            }
            version = 0;
        } else if version > newest || (ids.api_key, version) == (ApiKey::SASL_HANDSHAKE, 0) {
            return Err(stop(StopReason::UnsupportedVersion));
        }
        Transit::begin(&mut self.request, pipe, size, ids, (api.request, version), Query::default())
            .map_err(stop)
    }

    /// Begins the frame of `size` bytes at the start of the input, which has to be the response to the oldest request.
    fn begin_response(&mut self, size: usize) -> Result<(), StopReason> {
        let pipe = &mut self.responses;
        let InFlight { ids, query, .. } =
            self.in_flight.pop_front().ok_or(StopReason::UnexpectedResponse)?;
        let body = frame_start(pipe, size).strip_prefix(&ids.correlation_id.to_be_bytes());
        let body = body.ok_or(StopReason::UnexpectedResponse)?;
        let version = answered_version(ids.api_key, ids.api_version, body);
        let api = (self.policy.find)(ids.api_key).ok_or(StopReason::UnsupportedApi)?;
        Transit::begin(&mut self.response, pipe, size, ids, (api.response, version), query)
    }
}

foldable! {
    /// Returns the size of the next frame if its first `len` bytes have arrived, or all of a shorter one.
    fn next_frame(pipe: &mut Pipe<'_>, len: usize) -> Result<Option<usize>, StopReason> {
        if let Some((size, start)) = pipe.input().split_first_chunk() {
            let size = frame_size(*size)?;
            if start.len() >= len.min(size) {
                return Ok(Some(size));
            }
        }
        loop {
            match pipe.make_room() {
                Room::Made => {}
                Room::Wait => return Ok(None),
                Room::Full => return Err(StopReason::BufferTooSmall),
            }
        }
    }
}

/// Returns the size with which a frame begins.
#[inline(always)]
fn frame_size(size: [u8; SIZE.end]) -> Result<usize, StopReason> {
    // As a size, the start of a TLS alert or handshake would be about 360 MB, for which both peers would wait.
    if let [0x15 | 0x16, 3, 0..=4, _] = size {
        return Err(StopReason::Tls);
    }
    Ok(check_size(size, i32::MAX as u32).map_err(StopReason::Malformed)? as usize)
}

/// Returns the bytes that have arrived of the frame at the start of the pipe's input, without its size.
fn frame_start<'p>(pipe: &'p Pipe<'_>, size: usize) -> &'p [u8] {
    let start = pipe.input().get(SIZE.end..).unwrap_or_default();
    start.get(..size).unwrap_or(start)
}

fn check_lengths(pipe: &Pipe<'_>, role: Role) -> Result<(), Stop> {
    if pipe.is_overrun { Err(stop(NO_REQUEST, role)(StopReason::Overrun)) } else { Ok(()) }
}

/// Returns a function that adds the frame to a reason.
fn stop(ids: RequestIds, role: Role) -> impl Fn(StopReason) -> Stop + Copy {
    move |reason| Stop { api_key: ids.api_key, version: ids.api_version, role, reason }
}
