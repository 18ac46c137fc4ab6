//! Brokers whose transport is as strict as embedded-tls on embassy-net. It sends only after a flush, loses what
//! is on its way when it is dropped, hides the errors of writes, and does not survive a cancelled read within a response.

use super::world::World;
use super::writes::Fault;
use super::{encode, frames, java, with_size};
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_codec::api::*;
use kafka_codec::frame::{self, RequestIds};
use kafka_codec::gateway::Site;
use kafka_codec::{ApiKey, ErrorCode, Records};
use std::collections::{BTreeMap, VecDeque};
use std::future::{pending, poll_fn};
use std::task::Poll;

/// The time that bytes take in each direction by default.
pub(super) const LATENCY_MS: u64 = 10;
/// The token to which a broker responds with a challenge.
pub(super) const SCRAM_FIRST: &[u8] = b"n,,n=client";

#[derive(Default)]
pub(super) struct Cluster {
    /// The id and the host of each broker in Metadata responses.
    pub(super) listed: Vec<(i32, String)>,
    /// The things at the hosts. All other hosts refuse connections.
    pub(super) hosts: BTreeMap<String, Host>,
    /// The hosts of all attempts to connect.
    pub(super) dialled: Vec<String>,
    /// The id of the broker of each Produce request.
    pub(super) stored: Vec<i32>,
    /// The time and the API of each request that has arrived.
    pub(super) requests: Vec<(u64, ApiKey)>,
    pub(super) produce_error: i16,
    pub(super) answers_acks_0: bool,
    /// The time that a broker takes for Produce and Fetch.
    pub(super) delay_ms: u64,
    /// The password, if clients have to log in.
    pub(super) password: Option<&'static str>,
    /// `true` if Metadata before the login gets an empty list before the connection closes.
    pub(super) answers_strangers: bool,
    pub(super) session_ms: i64,
    /// The id of a broker that refuses every password.
    pub(super) refusing: Option<i32>,
    /// An API, and the body of a response after which the broker closes the connection.
    pub(super) last_response: Option<(ApiKey, Vec<u8>)>,
    /// An API whose responses have a wrong correlation id.
    pub(super) misnumbered: Option<ApiKey>,
    /// The most bytes of one read.
    pub(super) read_len: usize,
    pub(super) latency_ms: u64,
    /// The bytes that a connection carries to its broker in a millisecond, if that is limited.
    pub(super) rate: Option<usize>,
    /// The bytes that leave the queue of a transport in a millisecond, if it takes all bytes at once and queues them.
    pub(super) queue_rate: Option<usize>,
    /// `true` if the transport cannot close its sending side.
    pub(super) lacks_shutdown: bool,
    /// `true` if the transport stays usable after a read is cancelled while a response is due.
    pub(super) survives_cancelled_reads: bool,
    /// The number of request bytes that the sockets hold while the broker is blocked on a large response. Defaults to 0.
    pub(super) socket_capacity: usize,
    /// The fault of each new connection.
    pub(super) fault: Fault,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Host {
    Broker(i32),
    /// It is a broker whose network threads complete a login, and whose handlers hang.
    Hanging,
    /// It drops all packets.
    Blackhole,
    /// It accepts connections, and never responds.
    Frozen,
    /// It accepts connections and closes them, as a load balancer without a broker does.
    Closing,
    /// It responds with a TLS alert.
    Tls,
    /// It is a web server.
    Http,
}

impl Cluster {
    pub(super) fn new(ids: &[i32]) -> Self {
        let mut cluster = Self { latency_ms: LATENCY_MS, read_len: 700, ..Self::default() };
        ids.iter().for_each(|id| cluster.add(*id, &format!("b{id}")));
        cluster
    }

    pub(super) fn add(&mut self, id: i32, host: &str) {
        self.listed.push((id, host.into()));
        self.hosts.insert(host.into(), Host::Broker(id));
    }

    pub(super) fn remove(&mut self, id: i32) {
        self.listed.retain(|(other, _)| *other != id);
        self.hosts.retain(|_, host| *host != Host::Broker(id));
    }

    pub(super) fn times_of(&self, api: ApiKey) -> Vec<u64> {
        self.requests.iter().filter(|(_, key)| *key == api).map(|(at, _)| *at).collect()
    }

    fn response(&self, ids: RequestIds) -> Vec<u8> {
        let version = ids.api_version;
        let id = ids.correlation_id ^ i32::from(self.misnumbered == Some(ids.api_key));
        match ids.api_key {
            ApiKey::API_VERSIONS => {
                let apis = (0..50).map(|key| api_versions::ApiVersion::new(ApiKey(key), 0..=99));
                let apis: Vec<_> = apis.collect();
                let api_keys = apis[..].into();
                encode(version, id, &api_versions::ApiVersionsResponse { api_keys, ..default() })
            }
            ApiKey::METADATA => {
                let brokers =
                    self.listed.iter().map(|(node_id, host)| metadata::MetadataResponseBroker {
                        node_id: *node_id,
                        host,
                        port: 9092,
                        ..default()
                    });
                let brokers: Vec<_> = brokers.collect();
                let brokers = brokers[..].into();
                encode(version, id, &metadata::MetadataResponse { brokers, ..default() })
            }
            ApiKey::DESCRIBE_CLUSTER => {
                let broker = |broker_id, is_fenced| describe_cluster::DescribeClusterBroker {
                    broker_id,
                    host: "real",
                    is_fenced,
                    ..default()
                };
                let brokers = [broker(self.listed[0].0, false), broker(77, true)];
                let brokers = brokers[..].into();
                encode(
                    version,
                    id,
                    &describe_cluster::DescribeClusterResponse { brokers, ..default() },
                )
            }
            ApiKey::PRODUCE => {
                let error_code = self.produce_error;
                let partitions = [produce::PartitionProduceResponse { error_code, ..default() }];
                let partition_responses = partitions[..].into();
                let topics = [produce::TopicProduceResponse { partition_responses, ..default() }];
                encode(
                    version,
                    id,
                    &produce::ProduceResponse { responses: topics[..].into(), ..default() },
                )
            }
            ApiKey::FETCH => {
                let records = Some(Records(&[7; 20_000]));
                let partitions = [fetch::PartitionData { records, ..default() }];
                let (topic, partitions) = ("plant.a", partitions[..].into());
                let topics = [fetch::FetchableTopicResponse { topic, partitions, ..default() }];
                encode(
                    version,
                    id,
                    &fetch::FetchResponse { responses: topics[..].into(), ..default() },
                )
            }
            ApiKey::SASL_HANDSHAKE => {
                encode(version, id, &sasl_handshake::SaslHandshakeResponse::default())
            }
            other => panic!("the brokers do not serve {other}"),
        }
    }
}

/// Returns the id that an ApiVersions request expects of its broker (KIP-1242).
fn expected_id(request: &[u8]) -> Option<i32> {
    let request: api_versions::ApiVersionsRequest =
        frame::decode_request(request).unwrap().decode().unwrap();
    Some(request.node_id).filter(|id| *id >= 0)
}

fn len_of(queue: &VecDeque<(u64, Vec<u8>)>) -> usize {
    queue.iter().map(|(_, bytes)| bytes.len()).sum()
}

fn default<T: Default>() -> T {
    T::default()
}

pub(super) struct Connection<'w> {
    world: &'w World,
    name: String,
    host: Host,
    unflushed: Vec<u8>,
    /// The bytes in each direction, with the times at which they arrive.
    outgoing: VecDeque<(u64, Vec<u8>)>,
    incoming: VecDeque<(u64, Vec<u8>)>,
    /// The start of the next request.
    arrived: Vec<u8>,
    /// The number of bytes written after the last request that the broker has handled while it was not blocked.
    backlog: usize,
    /// The time at which the session ends, if the broker demands a login.
    session_end: u64,
    is_closed: bool,
    /// The time at which the end of the gateway's stream arrives, once the gateway has closed its sending side.
    end_at: Option<u64>,
    /// `true` if a read that needs all its bytes has begun and not ended.
    is_torn: bool,
    has_responded: bool,
    fault: Fault,
}

impl<'w> Connection<'w> {
    pub(super) async fn open(world: &'w World, name: &str) -> Result<Self, ErrorKind> {
        world.cluster().dialled.push(name.into());
        let latency_ms = world.cluster().latency_ms;
        world.sleep(2 * latency_ms as u32).await;
        let host = *world.cluster().hosts.get(name).ok_or(ErrorKind::ConnectionRefused)?;
        if host == Host::Blackhole {
            pending::<()>().await;
        }
        Ok(Self {
            world,
            name: name.into(),
            host,
            unflushed: Vec::new(),
            outgoing: VecDeque::new(),
            incoming: VecDeque::new(),
            arrived: Vec::new(),
            backlog: 0,
            session_end: 0,
            is_closed: host == Host::Closing,
            end_at: None,
            is_torn: false,
            has_responded: false,
            fault: world.cluster().fault,
        })
    }

    pub(super) fn shut_down(&mut self) -> bool {
        assert!(self.unflushed.is_empty());
        self.end_at = Some(self.arrival(0)).filter(|_| !self.world.cluster().lacks_shutdown);
        self.end_at.is_some()
    }

    /// Returns the time at which `len` bytes arrive that are flushed now.
    fn arrival(&self, len: usize) -> u64 {
        let cluster = self.world.cluster();
        let queued = self.outgoing.back().map_or(0, |(at, _)| *at);
        let start = queued.max(self.world.now_ms() + cluster.latency_ms);
        start + cluster.queue_rate.map_or(0, |rate| (len / rate) as u64)
    }

    /// Returns `true` if the unread responses are large enough to block a broker in its write.
    fn is_blocked(&self) -> bool {
        len_of(&self.incoming) >= 1_000
    }

    /// Panics if the sockets cannot hold the requests after a large response. The gateway would then be blocked in a write
    /// too, and neither side would read.
    fn assert_no_deadlock(&self) {
        let (backlog, capacity) = (self.backlog, self.world.cluster().socket_capacity);
        assert!(
            !self.is_blocked() || backlog <= capacity,
            "a broker does not read while it writes a large response: \
             {backlog} bytes follow it, and the sockets hold {capacity}"
        );
    }

    /// Lets the broker handle the requests that have arrived.
    fn catch_up(&mut self) {
        self.is_closed |= self.world.cluster().hosts.get(&self.name) != Some(&self.host);
        while self.outgoing.front().is_some_and(|(at, _)| self.world.has_reached(*at)) {
            let (at, bytes) = self.outgoing.pop_front().unwrap();
            self.arrived.extend(bytes);
            for request in frames(&self.arrived.clone()) {
                self.arrived.drain(..4 + request.len());
                if !self.is_blocked() {
                    self.backlog =
                        self.arrived.len() + len_of(&self.outgoing) + self.unflushed.len();
                }
                if !self.is_closed {
                    self.handle(request, at);
                }
            }
        }
        self.is_closed |= self.end_at.is_some_and(|at| self.world.has_reached(at));
    }

    fn handle(&mut self, request: &[u8], at: u64) {
        let (mut cluster, ids) = (self.world.cluster(), RequestIds::of(request).unwrap());
        let id = match self.host {
            Host::Broker(id) => id,
            Host::Hanging if self.session_end == 0 => 0,
            Host::Tls => {
                return self.incoming.push_back((at, b"\x15\x03\x03\0\x02\x02\x50".into()));
            }
            Host::Http => return self.incoming.push_back((at, b"HTTP/1.1 400 Bad\r\n\r\n".into())),
            _ => return,
        };
        cluster.requests.push((at, ids.api_key));
        if let Some((_, body)) =
            cluster.last_response.as_ref().filter(|(api, _)| *api == ids.api_key)
        {
            self.is_closed = true;
            return self
                .incoming
                .push_back((at, with_size(&[&ids.correlation_id.to_be_bytes(), body])));
        }
        let is_allowed = cluster.password.is_none() || at < self.session_end;
        let response = match ids.api_key {
            ApiKey::SASL_AUTHENTICATE if request.ends_with(SCRAM_FIRST) => {
                let response = sasl_authenticate::SaslAuthenticateResponse {
                    auth_bytes: b"r=nonce",
                    ..default()
                };
                encode(ids.api_version, ids.correlation_id, &response)
            }
            ApiKey::SASL_AUTHENTICATE => {
                let request: sasl_authenticate::SaslAuthenticateRequest =
                    frame::decode_request(request).unwrap().decode().unwrap();
                let is_right = request.auth_bytes.ends_with(cluster.password.unwrap().as_bytes())
                    && cluster.refusing != Some(id);
                // A token `c=` stands for SCRAM's second message.
                let is_scram = request.auth_bytes.starts_with(b"c=");
                let session_lifetime_ms = cluster.session_ms;
                self.session_end = match session_lifetime_ms {
                    0 => u64::MAX,
                    ms => at + ms as u64,
                };
                self.is_closed = !is_right;
                let error_code =
                    if is_right { 0 } else { ErrorCode::SaslAuthenticationFailed.code() };
                let response = sasl_authenticate::SaslAuthenticateResponse {
                    error_code,
                    session_lifetime_ms,
                    auth_bytes: if is_scram && is_right { b"v=signature" } else { b"" },
                    ..default()
                };
                encode(ids.api_version, ids.correlation_id, &response)
            }
            ApiKey::SASL_HANDSHAKE => cluster.response(ids),
            ApiKey::API_VERSIONS if expected_id(request).is_some_and(|expected| expected != id) => {
                let error_code = ErrorCode::RebootstrapRequired.code();
                let response = api_versions::ApiVersionsResponse { error_code, ..default() };
                encode(ids.api_version, ids.correlation_id, &response)
            }
            ApiKey::API_VERSIONS if self.session_end == 0 => cluster.response(ids),
            _ if is_allowed => cluster.response(ids),
            ApiKey::METADATA if cluster.answers_strangers => {
                self.is_closed = true;
                Cluster::default().response(ids)
            }
            _ => return self.is_closed = true,
        };
        if ids.api_key == ApiKey::PRODUCE {
            cluster.stored.push(id);
        }
        if java::topics(request).unwrap().is_answered || cluster.answers_acks_0 {
            let is_slow = matches!(ids.api_key, ApiKey::PRODUCE | ApiKey::FETCH);
            let delay_ms = if is_slow { cluster.delay_ms } else { 0 };
            self.incoming.push_back((at + delay_ms + cluster.latency_ms, response));
        }
    }
}

impl Drop for Connection<'_> {
    fn drop(&mut self) {
        self.catch_up();
    }
}

impl ErrorType for Connection<'_> {
    type Error = ErrorKind;
}

impl Read for Connection<'_> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        assert!(!self.is_torn && !buffer.is_empty());
        let len = poll_fn(|_| {
            self.catch_up();
            // The gateway may have written too much before the request with the large response reached the broker.
            self.assert_no_deadlock();
            // The tickets of TLS come before the first response.
            self.is_torn |= !self.has_responded
                || !self.incoming.is_empty() && !self.world.cluster().survives_cancelled_reads;
            match self.incoming.front_mut() {
                Some((at, bytes)) if self.world.has_reached(*at) => {
                    let len = bytes.len().min(buffer.len()).min(self.world.cluster().read_len);
                    buffer[..len].copy_from_slice(bytes.drain(..len).as_slice());
                    self.incoming.retain(|(_, bytes)| !bytes.is_empty());
                    Poll::Ready(len)
                }
                None if self.is_closed => Poll::Ready(0),
                _ => Poll::Pending,
            }
        });
        let len = len.await;
        (self.is_torn, self.has_responded) = (false, true);
        Ok(len)
    }
}

impl Write for Connection<'_> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        assert!(!self.is_torn, "a read was cancelled while bytes were due");
        assert!(self.end_at.is_none(), "the sending side is closed");
        let rate = self.world.cluster().rate;
        let len = bytes.len().min(rate.unwrap_or(13));
        self.backlog += len;
        self.assert_no_deadlock();
        self.fault.call().await?;
        self.unflushed.extend(&bytes[..len]);
        if rate.is_some() {
            self.world.sleep(1).await;
            // A transport sends by itself once its buffer is full.
            if self.unflushed.len() >= 4_096 {
                self.flush().await?;
            }
        }
        Ok(len)
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        self.fault.call().await?;
        let bytes = std::mem::take(&mut self.unflushed);
        let segment_len = self.world.cluster().queue_rate.map_or(usize::MAX, |_| 100);
        for segment in bytes.chunks(segment_len) {
            self.outgoing.push_back((self.arrival(segment.len()), segment.into()));
        }
        Ok(())
    }
}
