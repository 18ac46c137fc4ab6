//! At 200 ms, one client delays the others by at most 10 s, and costs them no record.

use crate::clock::now;
use crate::cloud::{FORBIDDEN, UP};
use crate::devices;
use crate::peer::{Peer, fetch, frame, offset_in, produce, receive};
use crate::setup::Setup;
use crate::site::{Site, leak};
use embassy_futures::join::{join, join_array};
use embassy_time::Timer;
use embedded_io_async::Write;
use kafka_codec::Message;
use kafka_codec::api::find_coordinator::{FindCoordinatorRequest, FindCoordinatorResponse};
use kafka_codec::api::join_group::{JoinGroupRequest, JoinGroupRequestProtocol};
use std::cell::Cell;

cases![
    beside_a_stream_of_small_requests,
    beside_a_stream_with_acks_0,
    beside_a_stream_of_batches,
    beside_uploads,
    beside_downloads,
    beside_long_polls,
    beside_a_client_that_stops_reading,
    beside_half_frames,
    beside_a_trickle,
    beside_nine_slow_senders,
    beside_forbidden_requests,
    beside_more_members_than_connections,
];

/// The topic of the disturbing client.
const OWN: &str = "plant.own";

/// Lets one node `disturb` with a socket for each broker. It connects again whenever that returns.
fn beside(setup: Setup, disturb: impl AsyncFn(&Site, &mut Peer, i32) -> Option<()> + 'static) {
    Setup { sensors: 3, edges: 3, interval_ms: 30_000, ..setup }.run(async move |site| {
        site.cluster.create_topic(OWN, 3);
        let (node, disturb) = (site.add_node::<4>(), &*leak(disturb));
        for partition in 0..3 {
            site.spawn(async move {
                loop {
                    let mut peer = Peer::connect(node, site.port_of(OWN, partition)).await;
                    disturb(site, &mut peer, partition).await;
                    peer.reset().await;
                }
            });
        }
        // It has the gateway to itself at first, and takes all that it can.
        Timer::after_millis(fastrand::u64(8_000..12_000)).await;
        let ((), report) = join(require_service(site), devices::run(site, 90)).await;
        // The first reading of a device takes 5 s in any case.
        assert!(report.readings.worst() <= 15_000);
    });
}

/// Runs nine producers for 90 seconds. They do not retry, so none may lose its socket.
async fn require_service(site: &'static Site) {
    let (worst, end) = (&Cell::new(0), now() + 90_000);
    let producers = [0, 1, 2, 0, 1, 2, 0, 1, 2].map(async |partition| {
        let mut peer = Peer::new(site, site.port_of(UP, partition)).await;
        while now() < end {
            Timer::after_millis(fastrand::u64(..5_000)).await;
            let start = now();
            offset_in(&peer.ask(&produce(UP, partition, -1, b"reading")).await.unwrap()).unwrap();
            worst.update(|worst| worst.max(now() - start));
        }
    });
    join_array(producers).await;
    println!("the worst request: {} ms", worst.get());
    assert!(worst.get() <= 10_000, "a request took {} ms", worst.get());
}

/// Sends one request again and again, without waiting for the responses. That must not cost the socket either.
fn beside_a_stream(setup: Setup, acks: i16, len: usize) {
    beside(setup, async move |_, peer, partition| {
        let request = produce(OWN, partition, acks, &vec![0; len]);
        let (mut reader, mut writer) = peer.0.split();
        let send = async { while writer.write_all(&request).await.is_ok() {} };
        join(send, async { while receive(&mut reader).await.is_some() {} }).await;
        panic!("the stream has been cut");
    });
}

fn beside_a_stream_of_small_requests(setup: Setup) {
    beside_a_stream(setup, 1, 100);
}

fn beside_a_stream_with_acks_0(setup: Setup) {
    beside_a_stream(setup, 0, 100);
}

fn beside_a_stream_of_batches(setup: Setup) {
    beside_a_stream(setup, 1, 19_000);
}

fn beside_uploads(setup: Setup) {
    beside_a_stream(setup, 1, 900_000);
}

fn beside_downloads(setup: Setup) {
    let was_cut = Cell::new(false);
    beside(setup, async move |site, peer, partition| {
        site.cluster.append(OWN, partition, None, &vec![0; 900_000]);
        match peer.ask(&fetch(OWN, partition, 0, 500)).await {
            Some(response) => assert!(response.len() > 900_000),
            None => assert!(!was_cut.replace(true), "only the download beyond the share is cut"),
        }
        None
    });
}

fn beside_long_polls(setup: Setup) {
    beside(setup, async |_, peer, partition| {
        loop {
            peer.ask(&fetch(OWN, partition, 0, 300_000)).await?;
        }
    });
}

fn beside_a_client_that_stops_reading(setup: Setup) {
    beside(setup, async |site, peer, partition| {
        site.cluster.append(OWN, partition, None, &vec![0; fastrand::usize(..100_000)]);
        loop {
            peer.send(&fetch(OWN, partition, 0, 500)).await?;
        }
    });
}

fn beside_half_frames(setup: Setup) {
    beside(setup, async |_, peer, partition| {
        assert_eq!(peer.ask(&produce(OWN, partition, 1, &[0; 4_000])[..2_000]).await, None);
        None
    });
}

fn beside_a_trickle(setup: Setup) {
    beside(setup, async |_, peer, partition| {
        for chunk in produce(OWN, partition, 1, &[0; 15_000]).chunks(100) {
            peer.send(chunk).await?;
            Timer::after_secs(1).await;
        }
        None
    });
}

/// These are too fast to count as stalled, and each request takes 13 s.
fn beside_nine_slow_senders(setup: Setup) {
    setup.run(async |site| {
        let node = site.add_node::<10>();
        for partition in [0, 1, 2].repeat(3) {
            site.spawn(async move {
                let mut peer = Peer::connect(node, site.port_of(UP, partition)).await;
                loop {
                    for chunk in produce(UP, partition, 0, &[0; 19_000]).chunks(150) {
                        peer.send(chunk).await.expect("the sender has been cut");
                        Timer::after_millis(100).await;
                    }
                }
            });
        }
        require_service(site).await;
    });
}

fn beside_forbidden_requests(setup: Setup) {
    beside(setup, async |_, peer, partition| {
        assert_eq!(peer.ask(&produce(FORBIDDEN, partition, 1, b"forged")).await, None);
        None
    });
}

fn beside_more_members_than_connections(setup: Setup) {
    Setup { sensors: 2, interval_ms: 30_000, ..setup }.run(async move |site| {
        let request =
            frame(1, &FindCoordinatorRequest { key: "plant.group", ..Default::default() });
        let body = Peer::new(site, setup.port).await.ask(&request).await.unwrap();
        let port = FindCoordinatorResponse::decode(1, &body).unwrap().port as u16;
        let protocols = [JoinGroupRequestProtocol { name: "range", ..Default::default() }];
        let request = JoinGroupRequest {
            group_id: "plant.group",
            session_timeout_ms: 300_000,
            rebalance_timeout_ms: 300_000,
            protocol_type: "consumer",
            protocols: (&protocols).into(),
            ..Default::default()
        };
        // The first member does not join again, so the others wait for it.
        Peer::new(site, port).await.ask(&frame(3, &request)).await.unwrap();
        for _ in 0..5 {
            leak(Peer::new(site, port).await).send(&frame(3, &request)).await;
        }
        join(require_service(site), devices::run(site, 60)).await;
        assert_eq!(site.cluster.requests(kafka_codec::ApiKey::JOIN_GROUP), 1 + 3);
        assert!(site.logged("raise `connections`") > 0);
    });
}
