//! `serve` delivers the requests that have passed, and each end names its cause.

use super::broker::LATENCY_MS;
use super::*;
use embedded_io_async::ErrorKind;
use kafka_codec::api::fetch::FetchRequest;

fn world() -> World {
    World::new("b1", &[1])
}

fn fetch() -> Vec<u8> {
    encode(12, 0, &FetchRequest::default())
}

#[test]
fn records_with_acks_0_arrive_whatever_follows_them() {
    let forbidden = |len| produce(9, 0, 1, &["plant.a", "secret"], len);
    let refused = "Produce v9 request: the filter forbids one of its topics";
    let truncated = "the client has left in the middle of a request";
    for (last, expected) in [
        (Vec::new(), "the client has closed the connection"),
        (record(0)[..20].to_vec(), truncated),
        (produce(9, 0, 0, &["plant.a"], 9_000)[..5_000].to_vec(), truncated),
        (forbidden(10), refused),
        (forbidden(9_000), refused),
    ] {
        let world = world();
        let served = world.serve(FIRST, Client::sending([record(0).repeat(20), last]));
        assert_eq!((&*served.end.to_string(), world.take_stored().len()), (expected, 20));
        assert!(served.received.is_empty());
    }
}

#[test]
fn a_broker_that_dies_before_it_confirms_is_no_normal_end() {
    let world = world();
    world.after(45, |cluster| cluster.remove(1));
    let served = world.serve(FIRST, Client::sending([record(0)]));
    assert_eq!((served.end, world.take_stored().len()), (End::BrokerClosed, 0));
}

#[test]
fn a_closed_broker_is_noticed_although_no_response_is_due() {
    // The gaps in the second stream are all within requests.
    for offset in [0, 20] {
        let (world, stream) = (world(), record(0).repeat(1_000));
        let (first, rest) = stream.split_at(record(0).len() + offset);
        let chunks = std::iter::once(first).chain(rest.chunks(record(0).len())).map(<[u8]>::to_vec);
        world.after(1_000, |cluster| cluster.remove(1));
        let served = world.serve(FIRST, Client::timed((0..).step_by(50).zip(chunks)));
        assert_eq!((served.end, served.took_ms), (End::BrokerClosed, 1_000));
    }
}

#[test]
fn a_client_that_has_closed_its_sending_side_gets_all_responses() {
    let requests = [fetch(), produce(9, 0, 1, &["plant.a"], 50_000), record(1).repeat(30), fetch()];
    let served = world().serve(FIRST, Client::sending(requests));
    assert_eq!((served.end, frames(&served.received).len()), (End::Closed, 33));
}

#[test]
fn the_responses_before_a_refused_request_arrive() {
    let requests = [record(1), record(1), produce(9, 0, 1, &["secret"], 10), record(1)];
    let served = world().serve(FIRST, Client::sending(requests).staying());
    assert!(matches!(served.end, End::Stopped(_)) && frames(&served.received).len() == 2);
}

#[test]
fn requests_that_have_passed_arrive_although_the_client_takes_no_response() {
    for kind in [ErrorKind::BrokenPipe, ErrorKind::TimedOut] {
        let (world, mut client) =
            (world(), Client::sending([record(1), record(0), record(1)]).staying());
        client.write_error = Some(kind);
        assert_eq!(
            (world.serve(FIRST, client).end, world.take_stored().len()),
            (End::Client(kind), 3)
        );
    }
}

#[test]
fn a_consumer_that_leaves_during_a_fetch_is_a_normal_end() {
    let mut client = Client::sending([fetch()]);
    client.write_error = Some(ErrorKind::BrokenPipe);
    assert_eq!(world().serve(FIRST, client).end, End::Closed);
}

#[test]
fn produce_requests_are_pipelined() {
    let served = world().serve(FIRST, Client::sending([record(1).repeat(8)]));
    // These are the connection, the list of brokers, and the records.
    assert_eq!(served.took_ms, 3 * 2 * LATENCY_MS);
}

#[test]
fn a_response_does_not_wait_for_the_rest_of_the_next_request() {
    let large = produce(9, 0, 1, &["plant.a"], 9_000);
    let served =
        world().serve(FIRST, Client::sending([record(1), large[..5_000].into()]).staying());
    assert_eq!((served.end, frames(&served.received).len()), (End::Client(ErrorKind::TimedOut), 1));
}

#[test]
fn each_wait_has_its_default_timeout() {
    let (silent, stalled) = (End::Broker(ErrorKind::TimedOut), End::Client(ErrorKind::TimedOut));
    for (client, delay_s, end, took_s) in [
        (Client::default().staying(), 0, End::Idle, 120),
        (Client::sending([record(1)]).staying(), 0, End::Idle, 120),
        (Client::sending([vec![0; 2]]).staying(), 0, stalled, 30),
        (Client::sending([record(1)[..30].into()]).staying(), 0, stalled, 30),
        (Client::sending([record(1)]), 65, End::Closed, 65),
        (Client::sending([record(1)]).staying(), 1_000, silent, 90),
        (Client::sending([fetch()]).staying(), 300, End::Idle, 420),
        (Client::sending([fetch()]).staying(), 1_000, silent, 360),
        (Client::sending([fetch()]), 1_000, silent, 30),
    ] {
        let world = world();
        world.cluster().delay_ms = 1_000 * delay_s;
        let served = world.serve(FIRST, client);
        assert_eq!((served.end, served.took_ms / 1_000), (end, took_s));
    }
}

#[test]
fn the_site_can_end_idle_connections_sooner() {
    let client = || Client::sending([fetch()]).staying();
    let mut world = world();
    world.cluster().delay_ms = 20_000;
    world.timeouts.idle_ms = 9_000;
    assert_eq!(world.serve(FIRST, client()).took_ms / 1_000, 29);
    world.evicts_after = Some(6_000);
    let served = world.serve(FIRST, client());
    assert_eq!((served.end, served.took_ms / 1_000), (End::Idle, 26));
}

#[test]
fn an_idle_connection_is_reset_after_all_its_responses() {
    for evicts_after in [None, Some(0)] {
        let mut world = world();
        world.evicts_after = evicts_after;
        let served = world.serve(FIRST, Client::sending([record(0), record(1), fetch()]).staying());
        assert_eq!((served.end, frames(&served.received).len()), (End::Idle, 2));
        assert!(served.end.needs_reset());
    }
}

#[test]
fn a_record_that_arrives_before_an_idle_connection_has_ended_is_stored() {
    for (evicts_after, idle_ms) in [(None, 120_000), (Some(6_000), 6_000)] {
        for at in (idle_ms..idle_ms + 100).step_by(3) {
            let mut world = world();
            world.evicts_after = evicts_after;
            let served =
                world.serve(FIRST, Client::timed([(0, record(0)), (at, record(0))]).staying());
            let sent = 1 + usize::from(at <= served.took_ms);
            assert_eq!((served.end, world.take_stored().len()), (End::Idle, sent), "{at}");
            // The first record has passed after 40 ms. Once the time is up, the site does not wait for it again.
            assert!(at <= idle_ms + 40 || served.took_ms < idle_ms + 100);
        }
    }
}

#[test]
fn a_response_to_acks_0_ends_the_connection() {
    let world = world();
    world.cluster().answers_acks_0 = true;
    let served = world.serve(FIRST, Client::sending([record(0)]).staying());
    assert!(
        matches!(served.end, End::Stopped(stop) if stop.reason == StopReason::UnexpectedResponse)
    );
}

#[test]
fn bytes_that_are_not_kafka_end_the_connection_at_once() {
    for bytes in [&b"GET / HTTP/1.1\r\n"[..], b"\x16\x03\x01\x02\0\x01\0\x01"] {
        let world = world();
        let served = world.serve(FIRST, Client::sending([bytes.into()]).staying());
        assert!(matches!(served.end, End::Stopped(stop) if stop.role == Role::Request));
        assert!(served.took_ms < 100 && world.cluster().requests.is_empty());
    }
}

#[test]
fn random_requests_in_random_chunks_are_all_served() {
    for seed in 0..300 {
        let mut random = fastrand::Rng::with_seed(seed);
        let (mut world, mut stream, mut records, mut responses) = (world(), Vec::new(), 0, 0);
        world.buffer_len = random.usize(1_024..4_096);
        world.cluster().delay_ms = random.u64(..200);
        if random.bool() {
            world.password.set(Some("open sesame"));
            world.cluster().password = world.password.get();
            world.cluster().session_ms = 10_000;
        }
        for _ in 0..random.usize(..40) {
            let (kind, len) = (random.usize(..6), [10, 400, 3_000][random.usize(..3)]);
            stream.extend(match kind {
                0 => fetch(),
                1 => metadata_request(12),
                _ => produce(9, 0, (kind > 3).into(), &["plant.a"], len),
            });
            records += usize::from(kind > 1);
            responses += usize::from(!matches!(kind, 2 | 3));
        }
        let (mut chunks, mut at, mut rest) = (Vec::new(), 0, &stream[..]);
        while !rest.is_empty() {
            at += [0, 0, 5, 150, 400][random.usize(..5)];
            let len = random.usize(1..1_500).min(rest.len());
            chunks.push((at, rest.split_off(..len).unwrap().to_vec()));
        }
        let served = world.serve(19_002, Client::timed(chunks));
        let got = (served.end, world.take_stored().len(), frames(&served.received).len());
        assert_eq!(got, (End::Closed, records, responses), "seed {seed}");
    }
}
