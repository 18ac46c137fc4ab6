//! Faults of the uplink and the cluster, the cost of polls, and the log.

use crate::clock::now;
use crate::cloud::{DOWN, FORBIDDEN, UP};
use crate::devices;
use crate::peer::{Peer, api_versions, fetch, offset_in, produce, receive};
use crate::setup::Setup;
use crate::site::{DNS_SERVER, Site, leak};
use embassy_futures::join::{join, join_array};
use embassy_time::{Duration, Timer, with_timeout};
use embedded_io_async::Write;
use kafka_codec::ApiKey;
use kafka_sim::{Effect, Fault};

cases![
    an_outage_is_blamed_on_the_uplink,
    no_idle_connection_outlasts_an_outage,
    devices_go_on_while_brokers_crash_and_join,
    too_many_brokers_name_their_setting,
    the_second_dns_server_is_tried_in_time,
    a_handshake_outlasts_impatient_clients,
    a_burst_waits_on_all_ports,
    only_a_vanished_or_stalled_client_loses_a_socket_that_nobody_needs,
    a_client_at_the_wrong_broker_has_to_connect_again,
    a_fetch_waits_at_the_broker_unless_connections_are_scarce,
    the_status_counts_clients_bytes_and_refusals,
    clients_that_stream_make_room_for_others,
    requests_of_clients_that_have_given_up_do_not_pass,
    a_client_that_repeats_a_refused_request_costs_few_handshakes,
    silent_brokers_lose_their_connections_to_clients_that_wait,
    a_long_queue_names_its_setting,
];

fn an_outage_is_blamed_on_the_uplink(setup: Setup) {
    Setup { edges: 20, sensors: 20, interval_ms: 30_000, ..setup }.run(async |site| {
        let outage = async {
            Timer::after_millis(fastrand::u64(70_000..80_000)).await;
            let earlier = site.logged("raise");
            site.network.borrow_mut().link.set_down(true);
            Timer::after_secs(120).await;
            assert!(site.logged("the uplink may be down") > 0);
            assert_eq!((site.logged("raise"), site.logged("the uplink is back")), (earlier, 0));
            site.network.borrow_mut().link.set_down(false);
            Timer::after_secs(30).await;
            assert_eq!(site.logged("the uplink is back"), 1);
        };
        join(outage, devices::run(site, 300)).await;
    });
}

fn no_idle_connection_outlasts_an_outage(setup: Setup) {
    setup.run(async |site| {
        let mut peers = join_array([0, 1].map(|it| Peer::new(site, site.port_of(UP, it)))).await;
        for peer in &mut peers {
            peer.ask(&api_versions()).await.unwrap();
        }
        site.network.borrow_mut().link.set_down(true);
        peers[0].send(&api_versions()).await;
        Timer::after_secs(30).await;
        site.network.borrow_mut().link.set_down(false);
        with_timeout(Duration::from_secs(3), peers[1].ask(&api_versions())).await.unwrap().unwrap();
    });
}

fn devices_go_on_while_brokers_crash_and_join(setup: Setup) {
    Setup { edges: 10, sensors: 5, interval_ms: 10_000, ..setup }.run(async |site| {
        let maintenance = async {
            for (node, effect) in [(1, Effect::Crash), (2, Effect::Restart)] {
                Timer::after_millis(fastrand::u64(40_000..50_000)).await;
                site.cluster.strike(node, effect, std::time::Duration::from_secs(30));
                site.cluster.add_broker(3 + node, "kafka.test", 9_100 + node as u16);
            }
            Timer::after_secs(40).await;
            site.cluster.rebalance();
        };
        assert!(join(maintenance, devices::run(site, 180)).await.1.readings.worst() <= 60_000);
    });
}

fn too_many_brokers_name_their_setting(setup: Setup) {
    Setup { brokers: 17, ..setup }.run(async move |site| {
        assert_eq!(Peer::new(site, setup.port).await.ask(&api_versions()).await, None);
        assert_eq!(site.logged("raise `max_brokers`"), 1);
    });
}

fn the_second_dns_server_is_tried_in_time(setup: Setup) {
    Setup { has_local_dns_server: true, round_trip_ms: 600, ..setup }.run(async move |site| {
        site.switch_off(DNS_SERVER).await;
        Peer::new(site, setup.port).await.ask(&api_versions()).await.unwrap();
        assert_eq!(site.logged("cannot connect"), 0);
    });
}

fn a_handshake_outlasts_impatient_clients(setup: Setup) {
    Setup { round_trip_ms: 600, ..setup }.run(async move |site| {
        loop {
            let mut peer = Peer::new(site, setup.port).await;
            match with_timeout(Duration::from_secs(3), peer.ask(&api_versions())).await {
                Ok(Some(_)) => break,
                _ => peer.reset().await,
            }
        }
        assert!((3_000..9_000).contains(&now()) && site.logged("WARN") == 0);
    });
}

fn a_burst_waits_on_all_ports(setup: Setup) {
    Setup { round_trip_ms: 50, ..setup }.run(async move |site| {
        let node = site.add_node::<101>();
        let visits = std::array::from_fn::<_, 100, _>(async |index| {
            let mut peer = Peer::connect(node, setup.port + index as u16 % 17).await;
            peer.ask(&api_versions()).await.unwrap();
            peer.reset().await;
        });
        join_array(visits).await;
        assert!(now() < 20_000, "{} ms", now());
    });
}

fn only_a_vanished_or_stalled_client_loses_a_socket_that_nobody_needs(setup: Setup) {
    setup.run(async |site| {
        let [mut idle, mut stalled, vanished] =
            join_array([site.port_of(UP, 0); 3].map(|port| Peer::new(site, port))).await;
        idle.send(&produce(UP, 0, 0, b"first")).await;
        assert_eq!(stalled.ask(&api_versions()[..9]).await, None);
        drop(vanished);
        Timer::after_secs(400).await;
        assert!(site.logged("clients: 1 of 32, waiting: 0, connections: 0 of 4") > 0);
        assert_eq!(offset_in(&idle.ask(&produce(UP, 0, 1, b"second")).await.unwrap()), Some(1));
        assert_eq!((site.logged("WARN"), site.logged("has not finished its request")), (1, 1));
    });
}

fn a_client_at_the_wrong_broker_has_to_connect_again(setup: Setup) {
    setup.run(async |site| {
        let port = site.port_of(UP, 0);
        let (mut right, mut wrong) = (Peer::new(site, port).await, Peer::new(site, port).await);
        assert_eq!(offset_in(&wrong.ask(&produce(UP, 1, 1, b"wrong")).await.unwrap()), None);
        let (start, handshakes) = (now(), site.handshakes());
        assert_eq!(wrong.receive().await, None);
        assert_eq!(offset_in(&right.ask(&produce(UP, 0, 1, b"right")).await.unwrap()), Some(0));
        assert!(now() - start < 1_000 && site.handshakes() == handshakes);
        assert_eq!(site.logged("client 127.0.0.3: its broker is not the leader"), 1);
    });
}

fn a_fetch_waits_at_the_broker_unless_connections_are_scarce(setup: Setup) {
    /// Lets `N` clients poll with a wait of 20 s, and returns the polls of each in a minute once all has settled.
    async fn polls<const N: usize>(site: &'static Site) -> u64 {
        let end = now() + 180_000;
        let clients = [(); N].map(async |()| {
            let node = site.add_node::<2>();
            while now() < end {
                let mut peer = Peer::connect(node, site.port_of(DOWN, 0)).await;
                while now() < end && peer.ask(&fetch(DOWN, 0, 0, 20_000)).await.is_some() {}
                peer.reset().await;
            }
        });
        let count = async {
            Timer::after_secs(120).await;
            let (fetches, handshakes) = (site.cluster.requests(ApiKey::FETCH), site.handshakes());
            Timer::after_secs(60).await;
            assert_eq!(site.handshakes(), handshakes);
            (site.cluster.requests(ApiKey::FETCH) - fetches).div_ceil(N as u64)
        };
        join(join_array(clients), count).await.1
    }
    // Three of the ten wait at the broker, and the others for 5 s at the gateway.
    setup.run(async |site| assert_eq!([polls::<10>(site).await, polls::<3>(site).await], [10, 3]));
}

fn the_status_counts_clients_bytes_and_refusals(setup: Setup) {
    setup.run(async move |site| {
        let mut peer = Peer::new(site, setup.port).await;
        let response = peer.ask(&api_versions()).await.unwrap();
        for bytes in [&b"GET / HTTP/1.1\r\n"[..], b"\x16\x03\x01\x02\0\x01\0", &[0; 8]] {
            assert_eq!(Peer::new(site, setup.port).await.ask(bytes).await, None);
        }
        Timer::after_secs(61).await;
        assert_eq!((site.logged("is the peer a Kafka client?"), site.logged("the peer speaks TLS")), (2, 1));
        // The gateway has sent one such request of its own, without a client id.
        let (sent, received) = (2 * api_versions().len() - "peer".len(), 2 * (8 + response.len()));
        let line = format!("clients: 1 of 32, waiting: 0, connections: 1 of 4, bytes sent: {sent}, bytes received: {received}, requests refused: 3, clients turned away: 0, handshakes: 1");
        assert_eq!(site.logged(&line), 1);
    });
}

/// Lets a new client send the same request without a pause, until it loses its socket.
async fn start_stream(site: &'static Site, len: usize) {
    let mut peer = Peer::new(site, site.port_of(UP, 0)).await;
    site.spawn(async move {
        let request = produce(UP, 0, 1, &vec![0; len]);
        let (mut reader, mut writer) = peer.0.split();
        let send = async { while writer.write_all(&request).await.is_ok() {} };
        join(send, async { while receive(&mut reader).await.is_some() {} }).await;
    });
}

fn clients_that_stream_make_room_for_others(setup: Setup) {
    setup.run(async move |site| {
        join_array([(); 32].map(|()| start_stream(site, 10))).await;
        Peer::new(site, setup.port).await.ask(&api_versions()).await.unwrap();
        assert!(now() < 20_000, "{} ms", now());
    });
}

fn requests_of_clients_that_have_given_up_do_not_pass(setup: Setup) {
    Setup { round_trip_ms: 1_000, ..setup }.run(async move |site| {
        let mut peer = Peer::new(site, site.port_of(DOWN, 0)).await;
        peer.send(&fetch(DOWN, 0, 0, 500)).await;
        Timer::after_secs(1).await;
        peer.reset().await;
        Timer::after_secs(20).await;
        assert_eq!((site.cluster.requests(ApiKey::FETCH), site.logged("before its turn")), (0, 1));
    });
}

fn a_client_that_repeats_a_refused_request_costs_few_handshakes(setup: Setup) {
    Setup { round_trip_ms: 50, ..setup }.run(async move |site| {
        let node = site.add_node::<2>();
        while now() < 60_000 {
            let mut peer = Peer::connect(node, setup.port).await;
            assert_eq!(peer.ask(&produce(FORBIDDEN, 0, 1, b"forged")).await, None);
            peer.reset().await;
        }
        assert!(site.handshakes() <= 13, "{} handshakes", site.handshakes());
    });
}

fn silent_brokers_lose_their_connections_to_clients_that_wait(setup: Setup) {
    Setup { brokers: 4, ..setup }.run(async |site| {
        site.cluster.plan([Fault { count: 4, ..Fault::at(ApiKey::FETCH, Effect::Silence) }]);
        for partition in 0..4 {
            let peer = leak(Peer::new(site, site.port_of(UP, partition)).await);
            peer.send(&fetch(UP, partition, 0, 0)).await;
        }
        Timer::after_secs(10).await;
        Peer::new(site, site.port_of(UP, 0)).await.ask(&api_versions()).await.unwrap();
        assert!(now() < 100_000 && site.logged("its broker is silent") > 0, "{} ms", now());
    });
}

fn a_long_queue_names_its_setting(setup: Setup) {
    setup.run(async |site| {
        join_array([(); 24].map(|()| start_stream(site, 16_000))).await;
        Timer::after_secs(61).await;
        assert_eq!(site.logged("many clients wait for a turn; raise `connections`"), 1);
    });
}
