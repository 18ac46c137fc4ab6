//! Faults that cost connections. On a small board, each handshake then stops all clients.

use crate::clock::now;
use crate::cloud::{DOWN, UP};
use crate::devices;
use crate::peer::{Peer, api_versions, fetch, produce};
use crate::setup::{PICO_W_HANDSHAKE_MS, Setup};
use crate::site::{Site, leak};
use embassy_futures::join::join_array;
use embassy_time::{Duration, Instant, Timer, with_timeout};
use kafka_codec::ApiKey;
use kafka_sim::Effect;
use std::cell::Cell;

cases![
    a_handshake_stops_the_other_connections,
    lost_local_frames_cost_a_pico_w_few_handshakes,
    lost_local_frames_cost_a_fast_board_few_handshakes,
    a_pico_w_serves_more_leaders_than_connections,
    an_outdated_device_costs_its_neighbours_few_records,
    an_outdated_device_costs_its_neighbours_few_records_at_600_ms,
    three_outdated_devices_cost_their_neighbours_few_records,
    an_outdated_device_with_a_socket_for_each_request_does_not_stop_a_pico_w,
    a_client_is_served_again_after_its_broker_has_restarted,
];

fn a_handshake_stops_the_other_connections(setup: Setup) {
    Setup { handshake_ms: PICO_W_HANDSHAKE_MS, ..setup }.run(async |site| {
        let [mut open, mut new] =
            join_array([0, 1].map(|it| Peer::new(site, site.port_of(UP, it)))).await;
        open.ask(&api_versions()).await.unwrap();
        new.send(&api_versions()).await;
        let mut longest_ms = 0;
        while !new.0.can_recv() {
            let start = now();
            open.ask(&api_versions()).await.unwrap();
            longest_ms = longest_ms.max(now() - start);
        }
        assert!((1_800..2_100).contains(&longest_ms), "{longest_ms} ms");
    });
}

/// On three leaders, six clients send 50 bytes, six send 4 KB, and three fetch 16 KB, each about every 5 s.
fn lost_local_frames_cost_few_handshakes(setup: Setup) {
    Setup { round_trip_ms: 50, local_loss_per_mille: 10, ..setup }.run(async |site| {
        site.cluster.create_topic("plant.full", 3);
        (0..3)
            .for_each(|partition| site.cluster.append("plant.full", partition, None, &[0; 16_000]));
        let longest_ms = &*leak(Cell::new(0));
        for index in 0..15 {
            let (node, partition) = (site.add_node::<2>(), index % 3);
            let (topic, request) = match index {
                ..6 => (UP, produce(UP, partition, 1, &[0; 50])),
                6..12 => (UP, produce(UP, partition, 1, &[0; 4_000])),
                _ => ("plant.full", fetch("plant.full", partition, 0, 500)),
            };
            site.spawn(async move {
                let mut peer = Peer::connect(node, site.port_of(topic, partition)).await;
                peer.ask(&api_versions()).await.unwrap();
                Timer::at(Instant::from_secs(20)).await;
                loop {
                    Timer::after_millis(fastrand::u64(..10_000)).await;
                    let start = now();
                    while peer.ask(&request).await.is_none() {
                        peer.reset().await;
                        peer = Peer::connect(node, site.port_of(topic, partition)).await;
                    }
                    if index < 6 {
                        longest_ms.update(|ms| ms.max(now() - start));
                    }
                }
            });
        }
        Timer::at(Instant::from_secs(20)).await;
        let at_start = site.handshakes();
        Timer::after_secs(120).await;
        let handshakes = site.handshakes() - at_start;
        println!("{handshakes} handshakes, and readings take up to {} ms", longest_ms.get());
        assert!(handshakes <= 12 && (1..=10_000).contains(&longest_ms.get()));
    });
}

fn lost_local_frames_cost_a_pico_w_few_handshakes(setup: Setup) {
    lost_local_frames_cost_few_handshakes(Setup { handshake_ms: PICO_W_HANDSHAKE_MS, ..setup });
}

fn lost_local_frames_cost_a_fast_board_few_handshakes(setup: Setup) {
    lost_local_frames_cost_few_handshakes(Setup { handshake_ms: 300, ..setup });
}

fn a_pico_w_serves_more_leaders_than_connections(setup: Setup) {
    let setup = Setup { edges: 20, brokers: 6, round_trip_ms: 50, ..setup };
    Setup { handshake_ms: PICO_W_HANDSHAKE_MS, ..setup }.run(async |site| {
        assert!(devices::run(site, 180).await.readings.worst() <= 20_000);
    });
}

/// Sends `request` about each second for the site's seconds, and returns how often. It connects again once it notices a reset.
async fn send_each_second(site: &'static Site, request: Vec<u8>) -> i64 {
    let (node, port) = (site.add_node::<2>(), site.port_of(DOWN, 0));
    let (mut peer, mut count) = (Peer::connect(node, port).await, 0);
    while now() < 1_000 * site.setup.seconds {
        Timer::after_millis(fastrand::u64(500..1_500)).await;
        if !peer.0.may_send() || !peer.0.may_recv() {
            peer.reset().await;
            peer = Peer::connect(node, port).await;
        }
        peer.send(&request).await;
        count += 1;
    }
    _ = with_timeout(Duration::from_secs(30), peer.ask(&api_versions())).await;
    count
}

/// Returns a request at which the broker closes the connection.
fn produce_version_2() -> Vec<u8> {
    let mut request = produce(DOWN, 0, 1, b"outdated");
    request[6..8].copy_from_slice(&2_i16.to_be_bytes());
    // Version 2 has no transactional id.
    request.drain(18..20);
    request[3] -= 2;
    request
}

async fn outdated_device(site: &'static Site) {
    send_each_second(site, produce_version_2()).await;
}

/// Runs `count` devices that send Produce 2, beside six neighbours with acks 0.
fn require_few_losses(
    setup: Setup,
    count: usize,
    device: impl AsyncFn(&'static Site) + Copy + 'static,
) {
    setup.run(async move |site| {
        (0..count).for_each(|_| site.spawn(async move { device(site).await }));
        Timer::after_millis(1).await;
        let neighbours = [(); 6].map(|()| send_each_second(site, produce(DOWN, 0, 0, b"reading")));
        let sent: i64 = join_array(neighbours).await.iter().sum();
        let lost = sent - site.cluster.end_offset(DOWN, 0);
        println!("{lost} of {sent} records are lost, with {} handshakes", site.handshakes());
        assert!((0..=sent / 20).contains(&lost) && sent >= 5 * setup.seconds as i64);
        let line = "WARN client 127.0.0.2: the broker has closed the connection";
        assert!(
            site.logged(line) > 0 && site.logged("WARN") == site.logged("request was the oldest")
        );
    });
}

fn an_outdated_device_costs_its_neighbours_few_records(setup: Setup) {
    require_few_losses(Setup { seconds: 50, ..setup }, 1, outdated_device);
}

fn an_outdated_device_costs_its_neighbours_few_records_at_600_ms(setup: Setup) {
    require_few_losses(Setup { round_trip_ms: 600, ..setup }, 1, outdated_device);
}

fn three_outdated_devices_cost_their_neighbours_few_records(setup: Setup) {
    require_few_losses(setup, 3, outdated_device);
}

/// The device does not wait for the result, so its requests arrive faster than connections can open for them.
fn an_outdated_device_with_a_socket_for_each_request_does_not_stop_a_pico_w(setup: Setup) {
    require_few_losses(Setup { handshake_ms: PICO_W_HANDSHAKE_MS, ..setup }, 1, async |site| {
        let node = site.add_node::<8>();
        loop {
            let mut peer = Peer::connect(node, site.port_of(DOWN, 0)).await;
            peer.send(&produce_version_2()).await;
            Timer::after_secs(1).await;
            peer.0.close();
            Timer::after_millis(20).await;
        }
    });
}

fn a_client_is_served_again_after_its_broker_has_restarted(setup: Setup) {
    Setup { brokers: 1, ..setup }.run(async |site| {
        let (node, port) = (site.add_node::<2>(), site.port_of(DOWN, 0));
        let mut peer = Peer::connect(node, port).await;
        peer.send(&fetch(DOWN, 0, 0, 20_000)).await;
        Timer::after_secs(5).await;
        site.cluster.strike(1, Effect::Restart, std::time::Duration::from_secs(1));
        assert_eq!(peer.receive().await, None);
        peer.reset().await;
        Peer::connect(node, port).await.ask(&produce(DOWN, 0, 1, b"again")).await.unwrap();
        assert!(now() < 15_000 && site.cluster.requests(ApiKey::PRODUCE) == 1, "{} ms", now());
        assert_eq!((site.logged("may be restarting"), site.logged("WARN")), (1, 1));
    });
}
