//! Producers behind a link with a low rate or a long round trip.

#[path = "../../../../examples/firmware_proxy/proxy.rs"]
#[expect(dead_code, unreachable_pub)]
mod example;

use super::world::Socket;
use super::*;
use kafka_codec::schema::Role;

fn world(round_trip_ms: u64, rate: Option<usize>) -> World {
    let world = World::new("b1", &[1]);
    world.cluster().latency_ms = round_trip_ms / 2;
    world.cluster().rate = rate;
    world
}

/// Returns a client that sends `count` requests with `len` bytes of records as fast as the gateway takes them.
fn backlog(count: usize, len: usize) -> Client {
    let stream = produce(9, 0, 1, &["plant.a"], len).repeat(count);
    Client::timed(stream.chunks(10_000).map(|chunk| (0, chunk.to_vec())))
}

#[test]
fn a_backlog_delays_no_response_for_long_and_keeps_the_link_busy() {
    for (count, len, rate, round_trip_ms) in
        [(4, 1_000_000, 80, 200), (30, 50_000, 80, 600), (60, 4_000, 8, 50)]
    {
        let mut world = world(round_trip_ms, Some(rate));
        world.buffer_len = 2_560;
        let served = world.serve(FIRST, backlog(count, len));
        assert_eq!((served.end, served.response_ms.len()), (End::Closed, count));
        let stored_ms = world.cluster().times_of(ApiKey::PRODUCE);
        let waits = served.response_ms.iter().zip(stored_ms).map(|(at, stored)| at - stored);
        assert!(waits.clone().all(|ms| ms < 2_500), "{:?}", Vec::from_iter(waits));
        let link_ms = (count * len / rate) as u64 + 3 * round_trip_ms;
        assert!(served.took_ms < link_ms * 21 / 20, "{} ms for {link_ms}", served.took_ms);
    }
}

/// Serves 20 records of 500 bytes with acks 0, and then `last`, on a link that queues them and carries 1 KB/s. The client leaves
/// after 1.5 s.
fn serve_at_1_kb_a_second(world: &World, last: Vec<u8>) -> (End, usize, u64) {
    world.cluster().queue_rate = Some(1);
    let records = produce(9, 0, 0, &["plant.a"], 500).repeat(20);
    let served = world.serve(FIRST, Client::sending([records, last]).leaving_at(1_500));
    (served.end, world.take_stored().len(), served.took_ms)
}

fn partial_request() -> Vec<u8> {
    produce(9, 0, 0, &["plant.a"], 9_000)[..5_000].to_vec()
}

#[test]
fn records_with_acks_0_outlast_a_partial_request() {
    for last in [partial_request(), produce(9, 0, 1, &["plant.a", "secret"], 9_000)] {
        let (end, stored, took_ms) = serve_at_1_kb_a_second(&world(200, None), last);
        assert!(matches!(end, End::Truncated | End::Stopped(_)), "{end}");
        assert_eq!(stored, 20);
        assert!(took_ms < 22_000, "{took_ms} ms");
    }
}

#[test]
fn records_with_acks_0_outlast_a_response_that_cannot_pass() {
    for (lacks_shutdown, expected) in [(false, 20..=20), (true, 1..=6)] {
        let world = world(200, None);
        world.cluster().answers_acks_0 = true;
        world.cluster().lacks_shutdown = lacks_shutdown;
        let (end, stored, took_ms) = serve_at_1_kb_a_second(&world, Vec::new());
        assert!(matches!(end, End::Stopped(stop) if stop.role == Role::Response), "{end}");
        assert!(expected.contains(&stored), "{stored}");
        assert!(took_ms < 14_000, "{took_ms} ms");
    }
}

#[test]
fn the_wait_for_the_last_records_has_a_limit() {
    for (lacks_shutdown, limit_ms) in [(false, 5_000), (true, 2_000)] {
        let mut world = world(200, None);
        world.timeouts.broker_ms = 5_000;
        world.cluster().lacks_shutdown = lacks_shutdown;
        let (end, _, took_ms) = serve_at_1_kb_a_second(&world, partial_request());
        assert_eq!((end, took_ms), (End::Truncated, 1_500 + limit_ms));
    }
}

#[test]
fn a_fast_link_carries_many_large_requests_in_one_round_trip() {
    // The other two round trips are for the connection and the list of brokers.
    assert_eq!(world(100, None).serve(FIRST, backlog(8, 200_000)).response_ms, [300; 8]);
}

#[test]
fn half_a_header_costs_no_round_trip() {
    for split in 1..20 {
        let stream = record(1).repeat(2);
        let (first, rest) = stream.split_at(record(1).len() + split);
        let client = Client::timed([(0, record(1)), (1_000, first.into()), (1_001, rest.into())]);
        assert_eq!(world(200, None).serve(FIRST, client).response_ms[2], 1_201, "{split}");
    }
}

#[test]
fn the_example_keeps_up_with_50_requests_a_second_at_200_ms() {
    let world = world(200, None);
    let sent_ms = (1_000..11_000).step_by(20);
    let requests = sent_ms.clone().map(|at| (at, record(1)));
    let mut client =
        Socket::new(&world, Client::timed([(0, record(1))].into_iter().chain(requests)));
    let proxy = example::Proxy { host: HOST, prefix: None, id_prefix: None, find: api::find_api };
    let end = world.run(proxy.serve(&mut [0; 2_048], (&mut client, FIRST), &mut &world, &world));
    let served = client.finish(end);
    assert_eq!((served.end, served.response_ms.len()), (End::Closed, 501));
    let delays = served.response_ms[1..].iter().zip(sent_ms).map(|(at, sent)| at - sent);
    assert!(delays.clone().all(|ms| ms <= 400), "{:?}", delays.max());
}
