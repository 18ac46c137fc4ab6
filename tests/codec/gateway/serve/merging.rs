//! A program that merges clients, as the documentation of `Site::MERGES_CLIENTS` describes it.

use super::*;
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_codec::api::fetch::FetchRequest;
use kafka_codec::api::sasl_handshake::SaslHandshakeRequest;
use kafka_codec::gateway::{Brokers, Site};
use kafka_codec::session::sasl::Mechanism;
use kafka_codec::{ErrorCode, Event, Value};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::future::poll_fn;
use std::task::Poll;

const ROUND_TRIP_MS: u64 = 200;
/// The start of a request, after which the stream ends.
const LEAVING: &[u8] = b"\0\0\0\x20\0";

/// Each request stands for a client of its own.
struct Merger<'w> {
    world: &'w World,
    start: u64,
    /// The time at which each request arrives, and its bytes that `serve` has not read.
    requests: RefCell<VecDeque<(u64, Vec<u8>)>>,
    /// The replies of all requests that have begun. Those from `ended` on are in flight.
    replies: RefCell<Vec<Reply>>,
    ended: Cell<usize>,
    is_passing: Cell<bool>,
    has_left: Cell<bool>,
    unflushed: RefCell<Vec<u8>>,
}

#[derive(Default)]
struct Reply {
    bytes: Vec<u8>,
    has_passed: bool,
    /// The error codes that `inspect` has got while this was the oldest request.
    codes: Vec<i16>,
    /// The time and the argument of `handle_response_end`.
    end: Option<(u64, Option<End>)>,
}

fn distant(world: World) -> World {
    world.cluster().latency_ms = ROUND_TRIP_MS / 2;
    world.cluster().survives_cancelled_reads = true;
    // This is the limit that `Site::MERGES_CLIENTS` documents.
    world.cluster().socket_capacity = 32 * 1_024;
    world
}

fn world() -> World {
    distant(World::new("b1", &[1]))
}

/// Serves requests that arrive at their times, until the connection ends.
fn merge(world: &World, requests: impl IntoIterator<Item = (u64, Vec<u8>)>) -> (End, Vec<Reply>) {
    let (replies, ended, is_passing, has_left, unflushed) = Default::default();
    let (start, requests) = (world.now_ms(), RefCell::new(requests.into_iter().collect()));
    let merger = Merger { world, start, requests, replies, ended, is_passing, has_left, unflushed };
    let mut buffer = [0xa5; 2_048];
    let end = world.run(filtered(&mut buffer).serve(&merger, FIRST, &mut &*world, &merger));
    (end, merger.replies.take())
}

fn fetch() -> Vec<u8> {
    encode(12, 0, &FetchRequest::default())
}

fn ends(replies: &[Reply]) -> Vec<Option<End>> {
    replies.iter().map(|reply| reply.end.expect("a response has not ended").1).collect()
}

#[test]
fn requests_of_any_api_take_one_round_trip_while_responses_are_due() {
    let kinds = [api_versions(), metadata_request(12), record(1), record(0)];
    let requests = (0..40).map(|number| (1_000 + 50 * number, kinds[number as usize % 4].clone()));
    let (end, replies) = merge(&world(), [(0, record(1))].into_iter().chain(requests.clone()));
    assert_eq!((end, replies.len()), (End::Idle, 41));
    for ((arrival, _), reply) in requests.zip(&replies[1..]) {
        assert_eq!(reply.end, Some((arrival + ROUND_TRIP_MS, None)));
    }
}

#[test]
fn each_client_gets_exactly_its_response_in_any_chunks() {
    for (seed, read_len) in (0..40).zip(CHUNKS.into_iter().cycle()) {
        let mut random = fastrand::Rng::with_seed(seed);
        let world = distant(logins::world(Some(logins::PASSWORD), 3_000));
        world.cluster().read_len = read_len;
        let (mut time, mut ids) = (0, Vec::new());
        let requests = Vec::from_iter((1..=30).map(|id| {
            time += random.u64(..2) * random.u64(..600);
            let acks = random.i16(0..2);
            let (request, is_answered) = match random.u8(..8) {
                0 => (encode(12, id, &FetchRequest::default()), true),
                1 | 2 => (encode(12, id, &MetadataRequest::default()), true),
                3 => (encode(3, id, &ApiVersionsRequest::default()), true),
                _ => (produce(9, id, acks, &["plant.a"], random.usize(..3_000)), acks != 0),
            };
            ids.push(Vec::from_iter(is_answered.then_some(id.to_be_bytes())));
            (time, request)
        }));
        let (end, replies) = merge(&world, requests);
        assert_eq!((end, ends(&replies)), (End::Idle, vec![None; 30]), "seed {seed}");
        for (reply, ids) in replies.iter().zip(ids) {
            let responses = frames(&reply.bytes);
            assert!(responses.iter().map(|it| &it[..4]).eq(&ids), "seed {seed}");
            assert_eq!(responses.iter().map(|it| 4 + it.len()).sum::<usize>(), reply.bytes.len());
        }
    }
}

#[test]
fn a_refused_or_unfinished_request_does_not_end_but_earlier_ones_get_their_responses() {
    let forbidden = produce(9, 0, 1, &["plant.a", "secret"], 2_000);
    let unfinished = record(1).split_last().unwrap().1.to_vec();
    for last in [forbidden, unfinished, encode(1, 0, &SaslHandshakeRequest::default())] {
        let world = world();
        let (end, replies) = merge(&world, [record(1), record(0), last].map(|it| (0, it)));
        assert!(matches!(end, End::Stopped(_) | End::Client(ErrorKind::TimedOut)), "{end}");
        assert_eq!((ends(&replies[..2]), world.take_stored().len()), (vec![None; 2], 2));
        assert!(!replies[2].has_passed && replies[2].end.is_none());
    }
}

#[test]
fn a_response_with_a_wrong_correlation_id_does_not_end() {
    let world = world();
    world.cluster().misnumbered = Some(ApiKey::FETCH);
    let (end, replies) = merge(&world, [record(1), fetch()].map(|it| (0, it)));
    assert!(matches!(end, End::Stopped(stop) if stop.reason == StopReason::UnexpectedResponse));
    assert_eq!(ends(&replies[..1]), [None]);
    assert!(replies[1].bytes.is_empty() && replies[1].end.is_none());
}

#[test]
fn a_client_that_leaves_within_a_request_does_not_shorten_the_wait_of_others() {
    let world = world();
    world.cluster().delay_ms = 100_000;
    let (end, replies) = merge(&world, [fetch(), LEAVING.into()].map(|it| (0, it)));
    assert_eq!((end, ends(&replies[..1])), (End::Truncated, vec![None]));
}

#[test]
fn a_fault_ends_one_client_and_not_the_connection() {
    let (world, moved) = (world(), ErrorCode::NotLeaderOrFollower.code());
    let too_large = ErrorCode::MessageTooLarge.code();
    world.cluster().produce_error = moved;
    world.after(9_500, move |cluster| cluster.produce_error = too_large);
    let elsewhere = encode(5, 0, &ApiVersionsRequest { node_id: 7, ..Default::default() });
    let requests = [record(0), elsewhere, record(1), record(1), record(0), record(1)];
    let (end, replies) = merge(&world, [0, 0, 0, 9_000, 10_000, 10_000].into_iter().zip(requests));
    let (closed, wrong) = (Some(End::BrokerClosed), Some(End::WrongBroker));
    assert_eq!(ends(&replies), [closed, Some(End::UnexpectedBroker), wrong, wrong, closed, None]);
    assert!(replies.iter().map(|it| it.bytes.is_empty()).eq([1, 1, 0, 0, 1, 0].map(|it| it == 1)));
    assert_eq!([&replies[0].codes, &replies[4].codes], [&[moved], &[too_large]]);
    assert_eq!((end, world.cluster().dialled.len()), (End::Idle, 1));
}

#[test]
fn metadata_has_the_ports_of_brokers_that_are_new_or_replace_others() {
    let world = distant(World::new("b1", &[1, 2]));
    world.after(5_000, |cluster| cluster.add(3, "b3"));
    world.after(10_000, |cluster| {
        cluster.remove(2);
        cluster.add(10, "b10");
    });
    let (_, replies) = merge(&world, [0, 6_000, 11_000].map(|at| (at, metadata_request(12))));
    let ports = replies.into_iter().map(|Reply { bytes: received, .. }| {
        ports_in(&Served { end: End::Idle, received, response_ms: Vec::new(), took_ms: 0 }, 0)
    });
    let (one, two, three, ten) = ((1, 19_002), (2, 19_003), (3, 19_004), (10, 19_003));
    assert!(ports.eq([vec![one, two], vec![one, two, three], vec![one, three, ten]]));
}

#[test]
fn a_burst_of_metadata_shares_one_list() {
    let world = world();
    merge(&world, [(0, record(1))].into_iter().chain(vec![(1_000, metadata_request(12)); 6]));
    assert_eq!(world.cluster().times_of(ApiKey::METADATA).len(), 1 + 1 + 6);
}

#[test]
fn at_most_32_kb_follow_a_response_that_can_be_long() {
    for (first, count) in [(fetch(), 3), (record(1), 7)] {
        let world = world();
        world.cluster().delay_ms = 5_000;
        let batches = vec![(0, produce(9, 0, 1, &["plant.a"], 10_000)); 6];
        let (_, replies) = merge(&world, [(0, first)].into_iter().chain(batches));
        let arrivals = world.cluster().times_of(ApiKey::PRODUCE);
        assert_eq!(arrivals.iter().filter(|at| **at < 5_000).count(), count);
        assert_eq!(ends(&replies), [None; 7]);
    }
}

#[test]
fn requests_that_arrive_while_the_broker_writes_a_large_response_do_not_deadlock() {
    // The Fetch request reaches the broker after half a round trip, and its response takes the other half.
    let arrival = 1_000 + ROUND_TRIP_MS * 3 / 4;
    for (len, count) in [(10_000, 6), (40_000, 1)] {
        let batches = vec![(arrival, produce(9, 0, 1, &["plant.a"], len)); count];
        let requests = [(0, record(1)), (1_000, fetch())].into_iter().chain(batches);
        let (end, replies) = merge(&world(), requests);
        assert_eq!((end, ends(&replies)), (End::Idle, vec![None; 2 + count]));
    }
}

#[test]
fn the_broker_gets_nothing_after_a_write_that_does_not_finish() {
    for (fault, kind) in super::writes::faults(40) {
        let world = world();
        world.cluster().fault = fault;
        let (end, _) = merge(&world, (0..10).map(|index| (50 * index, record(1))));
        assert_eq!(end, End::Broker(kind));
    }
}

#[test]
fn further_requests_give_a_silent_broker_no_more_time() {
    let world = world();
    world.cluster().delay_ms = 1_000_000;
    let (end, _) = merge(&world, (0..7).map(|number| (20_000 * number, record(1))));
    assert_eq!(end, End::Broker(ErrorKind::TimedOut));
    assert!(world.now_ms() < 92_000, "{} ms", world.now_ms());
}

impl ErrorType for &Merger<'_> {
    type Error = ErrorKind;
}

impl Read for &Merger<'_> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        poll_fn(|_| match self.requests.borrow_mut().front_mut() {
            Some((at, bytes)) if !bytes.is_empty() && self.world.has_reached(self.start + *at) => {
                if !self.is_passing.replace(true) {
                    self.replies.borrow_mut().push(Reply::default());
                }
                self.has_left.set(bytes == LEAVING);
                let len = bytes.len().min(buffer.len());
                buffer[..len].copy_from_slice(bytes.drain(..len).as_slice());
                Poll::Ready(Ok(len))
            }
            _ if self.has_left.get() => Poll::Ready(Ok(0)),
            _ => Poll::Pending,
        })
        .await
    }
}

impl Write for &Merger<'_> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        let len = bytes.len().min(100);
        self.unflushed.borrow_mut().extend(&bytes[..len]);
        Ok(len)
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        self.replies.borrow_mut()[self.ended.get()].bytes.extend(self.unflushed.take());
        Ok(())
    }
}

impl Site<8> for Merger<'_> {
    const MERGES_CLIENTS: bool = true;

    fn with_brokers<R>(&self, access: impl FnOnce(&mut Brokers<'_, 8>) -> R) -> R {
        self.world.with_brokers(access)
    }

    fn now_ms(&self) -> u64 {
        self.world.now_ms()
    }

    fn sleep(&self, ms: u32) -> impl Future<Output = ()> {
        self.world.sleep(ms)
    }

    fn login(&self) -> Option<impl Mechanism> {
        self.world.login()
    }

    fn inspect(&self, event: &Event<'_, '_>) -> Result<Option<Value<'static>>, ErrorCode> {
        use kafka_codec::{EventKind::I16, api::produce::PartitionProduceResponse};
        if let I16(PartitionProduceResponse::error_code, code) = event.kind {
            self.replies.borrow_mut()[self.ended.get()].codes.push(code);
        }
        Ok(None)
    }

    fn handle_request_end(&self) {
        let (_, unread) = self.requests.borrow_mut().pop_front().unwrap();
        assert!(self.is_passing.replace(false) && unread.is_empty());
        self.replies.borrow_mut().last_mut().unwrap().has_passed = true;
    }

    fn handle_response_end(&self, end: Option<End>) {
        let reply = &mut self.replies.borrow_mut()[self.ended.replace(self.ended.get() + 1)];
        assert!(reply.has_passed && self.unflushed.borrow().is_empty());
        reply.end = Some((self.world.now_ms() - self.start, end));
    }
}
