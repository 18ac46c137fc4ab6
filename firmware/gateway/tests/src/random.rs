//! Seeded random clients. Some behave well, and the others also send bad requests and leave in every way.

mod oracle;
mod tap;

pub use oracle::Oracle;
pub use tap::Tap;

use crate::clock::now;
use crate::cloud::{FORBIDDEN, UP};
use crate::peer::{Peer, fetch, frame, produce};
use crate::site::{Site, leak};
use embassy_futures::join::join;
use embassy_net::Stack;
use embassy_time::{Duration, Timer, with_timeout};
use embedded_io_async::{Read, Write};
use kafka_codec::api::api_versions::ApiVersionsRequest;
use kafka_codec::api::find_coordinator::FindCoordinatorRequest;
use kafka_codec::api::metadata::MetadataRequest;
use oracle::{Passage, Request};
use std::cell::Cell;

/// A topic without records, so that a Fetch waits.
const EMPTY: &str = "plant.empty";
/// The time after which a well-behaved client counts as stalled.
const PATIENCE: Duration = Duration::from_secs(90);

/// The harm to well-behaved clients.
#[derive(Debug, Default, PartialEq)]
struct Harm {
    lost_sockets: u64,
    stalls: u64,
    /// The requests that the broker has not got, although their client has kept its socket.
    lost_requests: u64,
}

struct Client {
    site: &'static Site,
    oracle: &'static Oracle,
    node: Stack<'static>,
    is_faulty: bool,
    harm: Harm,
}

/// Runs the site's random clients, and prints their figures. The site must have no other clients.
///
/// # Panics
/// Panics at the first frame that the [`Oracle`] rejects, and at the end if a well-behaved client has come to harm.
pub async fn require_no_harm(site: &'static Site) {
    let (setup, end) = (site.setup, now() + 1_000 * site.setup.seconds);
    let oracle = site.oracle.get_or_init(Oracle::default);
    site.cluster.create_topic(EMPTY, setup.brokers.into());
    let shared = setup.share_address.then(|| site.add_node::<256>());
    let running = &*leak(Cell::new(setup.good_clients + setup.faulty_clients));
    let (lost_sockets, stalls) = (&*leak(Cell::new(0)), &*leak(Cell::new(0)));
    for index in 0..running.get() {
        let node = shared.unwrap_or_else(|| site.add_node::<2>());
        let is_faulty = index >= setup.good_clients;
        let mut client = Client { site, oracle, node, is_faulty, harm: Harm::default() };
        site.spawn(async move {
            while now() < end {
                client.visit().await;
            }
            if !is_faulty {
                lost_sockets.update(|count| count + client.harm.lost_sockets);
                stalls.update(|count| count + client.harm.stalls);
            }
            running.update(|count| count - 1);
        });
    }
    while running.get() > 0 {
        Timer::after_secs(1).await;
    }
    let (passed, lost_requests) = oracle.count();
    let harm = Harm { lost_sockets: lost_sockets.get(), stalls: stalls.get(), lost_requests };
    println!("{passed} requests have passed; {} handshakes; {harm:?}", site.handshakes());
    assert!(passed > 0, "no request has passed");
    assert!(harm == Harm::default(), "a well-behaved client has come to harm");
}

impl Client {
    /// Connects to a broker, sends some bursts of requests, and leaves.
    async fn visit(&mut self) {
        let partition = fastrand::i32(0..self.site.setup.brokers.into());
        let mut peer = Peer::connect(self.node, self.site.port_of(UP, partition)).await;
        let socket = self.oracle.new_socket();
        for left in (0..fastrand::u8(1..5)).rev() {
            Timer::after_millis(fastrand::u64(..3_000)).await;
            let mut burst =
                Vec::from_iter((0..fastrand::u8(1..6)).map(|_| self.request(partition)));
            let is_leaving = self.is_faulty && left == 0;
            if is_leaving && fastrand::bool() {
                cut_short(burst.last_mut().unwrap());
            }
            burst.iter_mut().for_each(|request| self.oracle.register(socket, request));
            let patience = match is_leaving {
                true => Duration::from_millis(fastrand::u64(..4 << fastrand::u8(5..12))),
                false => PATIENCE,
            };
            match with_timeout(patience, self.exchange(&mut peer, &burst)).await {
                Ok(Some(())) => continue,
                _ if is_leaving => break,
                Ok(None) => self.harm.lost_sockets += 1,
                Err(_) => self.harm.stalls += 1,
            }
            burst.iter().for_each(|request| self.oracle.excuse(request));
            return peer.reset().await;
        }
        self.leave(peer).await;
    }

    /// Sends requests in random chunks, and checks their responses. Returns `None` if the connection ends.
    async fn exchange(&self, peer: &mut Peer, burst: &[Request]) -> Option<()> {
        let bytes = Vec::from_iter(burst.iter().flat_map(|request| request.bytes.clone()));
        let (mut reader, mut writer) = peer.0.split();
        let send = async {
            for chunk in bytes.chunks(fastrand::usize(bytes.len().div_ceil(8)..=bytes.len())) {
                writer.write_all(chunk).await.ok()?;
                Timer::after_millis(fastrand::u64(..1 << fastrand::u8(..8))).await;
            }
            Some(())
        };
        let check = async {
            for request in burst.iter().filter(|request| request.has_response) {
                let mut response = vec![0; 8];
                reader.read_exact(&mut response).await.ok()?;
                self.oracle.check_response(request, &response);
                let mut len = response.len();
                response.resize(tap::frame_len(&response)?, 0);
                while len < response.len() {
                    len += reader.read(&mut response[len..]).await.ok().filter(|len| *len > 0)?;
                    self.oracle.check_response(request, &response[..len]);
                }
            }
            Some(())
        };
        let (sent, checked) = join(send, check).await;
        sent.and(checked)
    }

    async fn leave(&self, mut peer: Peer) {
        match if self.is_faulty { fastrand::u8(..3) } else { 0 } {
            0 => {
                peer.0.close();
                let patience = if self.is_faulty { Duration::from_secs(3) } else { PATIENCE };
                let end = with_timeout(patience, peer.0.read(&mut [0])).await;
                assert!(self.is_faulty || end != Ok(Ok(1)), "a byte follows the last response");
                // A dropped socket would not acknowledge the FIN.
                Timer::after_millis(30).await;
            }
            1 => peer.reset().await,
            // A dropped socket sends nothing.
            _ => {}
        }
    }

    /// Returns a request for the leader of `partition`.
    fn request(&self, partition: i32) -> Request {
        let site = self.site;
        let value = vec![fastrand::u8(..2); fastrand::usize(..3 << fastrand::u8(..14))];
        let passage = if self.is_faulty { Passage::Allowed } else { Passage::Required };
        let answered = |bytes| Request { bytes, id: 0, passage, has_response: true };
        let unanswered = |bytes| Request { has_response: false, ..answered(bytes) };
        match fastrand::u8(..if self.is_faulty { 15 } else { 12 }) {
            0..3 => unanswered(produce(UP, partition, 0, &value)),
            3..6 => answered(produce(UP, partition, -1, &value)),
            6 => {
                let offset = site.cluster.end_offset(UP, partition) - fastrand::i64(0..4);
                answered(fetch(UP, partition, offset.max(0), fastrand::i32(0..900)))
            }
            7 => {
                let is_here = |it: &i32| site.port_of(EMPTY, *it) == site.port_of(UP, partition);
                answered(fetch(EMPTY, (0..).find(is_here).unwrap(), 0, fastrand::i32(0..1_100)))
            }
            8 => {
                let request = MetadataRequest { topics: None, ..Default::default() };
                answered(frame(fastrand::i16(4..13), &request))
            }
            9 => answered(frame(1, &FindCoordinatorRequest { key: "g", ..Default::default() })),
            10 => answered(long_api_versions()),
            11 => {
                // A broker responds to a version that it does not know.
                let mut bytes = long_api_versions();
                bytes[oracle::VERSION].copy_from_slice(&99_i16.to_be_bytes());
                answered(bytes)
            }
            12 => Request {
                passage: Passage::Forbidden,
                ..unanswered(produce(FORBIDDEN, partition, fastrand::i16(0..2), &value))
            },
            13 => unanswered(produce("plant.missing", 0, 0, &value)),
            _ => answered(produce(UP, partition + 1, 1, &value)),
        }
    }
}

fn long_api_versions() -> Vec<u8> {
    let request = ApiVersionsRequest {
        client_software_name: &"a".repeat(fastrand::usize(1..900)),
        client_software_version: "1",
        ..Default::default()
    };
    frame(3, &request)
}

/// Removes the last byte of a request, all after a part of its header, or any end.
fn cut_short(request: &mut Request) {
    let len = request.bytes.len();
    let ends = [len - 1, fastrand::usize(1..19), fastrand::usize(1..len)];
    request.bytes.truncate(fastrand::choice(ends).unwrap());
    request.passage = Passage::Forbidden;
}
