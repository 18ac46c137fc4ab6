//! Neighbours that vanish, peers with other TCP stacks, and routers that forget.

use crate::clock::now;
use crate::cloud::{DOWN, UP};
use crate::devices;
use crate::network::{ENTRANCE, ROUTER, address};
use crate::peer::{Peer, api_versions, fetch, offset_in, produce, receive, upload_rate};
use crate::setup::Setup;
use crate::site::{DNS_SERVER, Site, leak};
use embassy_futures::join::{join, join_array};
use embassy_net::Stack;
use embassy_net::tcp::TcpSocket;
use embassy_net::udp::{PacketMetadata, UdpSocket};
use embassy_time::{Duration, Instant, Timer, with_timeout};
use embedded_io_async::Write;
use kafka_edge::{Connect, EmbassyTcp};

cases![
    beside_a_device_without_power,
    beside_ten_devices_without_power,
    beside_ten_devices_without_power_with_a_local_cluster,
    beside_ten_devices_without_power_in_a_crowd,
    silent_clients_outlast_a_crowd_of_clients,
    silent_clients_outlast_a_crowd_that_only_asks_for_the_mac,
    beside_an_absent_time_server,
    beside_a_dns_server_without_power,
    the_gateway_finds_a_router_that_has_restarted,
    a_client_that_delays_its_acks_reads_200_kb,
    an_mtu_of_1280_passes_both_ways_with_loss,
    a_direct_device_passes_an_mtu_of_1280_with_a_buffer_of_1240,
    connections_that_the_nat_has_forgotten_lose_their_places,
    a_long_poll_that_the_nat_has_forgotten_loses_its_place,
    an_abandoned_long_poll_keeps_its_connection,
    a_device_restarts_with_the_same_port,
    an_hour_of_power_cuts,
    records_with_acks_0_outlast_a_partial_request,
];

/// Returns the milliseconds that a record takes.
async fn time_record(peer: &mut Peer, partition: i32) -> u64 {
    let (start, request) = (now(), produce(UP, partition, -1, b"reading"));
    let response = with_timeout(Duration::from_secs(60), peer.ask(&request)).await;
    offset_in(&response.expect("a stall").expect("a lost socket")).unwrap();
    now() - start
}

/// Lets `fault` happen after the gateway has started. For 15 minutes, no request may then take 2 s longer than it does without
/// the fault. The clients pause for so long that smoltcp forgets its neighbours, and that connections close.
async fn require_service_beside(site: &'static Site, fault: impl Future<Output = ()>) {
    let mut peers =
        join_array([0, 1, 2].map(async |partition| {
            (partition, Peer::new(site, site.port_of(UP, partition)).await)
        }))
        .await;
    for (partition, peer) in &mut peers {
        time_record(peer, *partition).await;
    }
    let end = now() + 900_000;
    let clients = peers.map(async |(partition, mut peer)| {
        while now() < end {
            Timer::after_millis(fastrand::u64(..150_000)).await;
            // DNS, TCP, TLS, three for the login, the list of brokers, the probe and the record take a round trip each.
            let (usual_ms, ms) =
                (9 * site.setup.round_trip_ms + 100, time_record(&mut peer, partition).await);
            assert!(ms <= usual_ms + 2_000, "a record took {ms} ms");
        }
    });
    join(fault, join_array(clients)).await;
    assert_eq!(site.logged("uplink") + site.logged("cannot connect"), 0);
}

/// Lets `N` devices lose their power together with their sockets open, once in two minutes.
async fn vanish<const N: usize>(site: &'static Site) {
    let nodes = [(); N].map(|()| site.new_node());
    for _ in 0..6 {
        let visits = nodes.map(async |node| {
            let stack = site.boot::<2>(node, fastrand::u64(..));
            let mut peer = Peer::connect(stack, site.setup.port).await;
            Timer::after_millis(100).await;
            site.switch_off(node).await;
            peer.0.abort();
        });
        join_array(visits).await;
        Timer::after_millis(fastrand::u64(100_000..140_000)).await;
    }
}

fn beside_a_device_without_power(setup: Setup) {
    setup.run(async |site| require_service_beside(site, vanish::<1>(site)).await);
}

fn beside_ten_devices_without_power(setup: Setup) {
    setup.run(async |site| require_service_beside(site, vanish::<10>(site)).await);
}

fn beside_ten_devices_without_power_with_a_local_cluster(setup: Setup) {
    beside_ten_devices_without_power(Setup { is_cluster_local: true, ..setup });
}

/// The crowd pushes the router and the vanished devices out of the stack's cache of neighbours.
fn beside_ten_devices_without_power_in_a_crowd(setup: Setup) {
    Setup { sensors: 120, interval_ms: 20_000, round_trip_ms: 20, ..setup }.run(async |site| {
        let late = async {
            Timer::after_secs(30).await;
            vanish::<10>(site).await
        };
        site.spawn(late);
        // The cold start has its own case.
        assert!(devices::run(site, 200).await.readings.worst() <= 3_000);
    });
}

/// `crowd` has more addresses than the stack's cache of neighbours, and the stack asks for only one neighbour a second.
async fn require_service_after(site: &'static Site, crowd: impl Future<Output = ()>) {
    let mut peers = join_array([(); 20].map(|()| Peer::new(site, site.port_of(UP, 0)))).await;
    time_record(&mut peers[0], 0).await;
    crowd.await;
    let delays = join_array(peers.each_mut().map(|peer| time_record(peer, 0))).await;
    assert!(delays.iter().all(|ms| *ms < 1_000), "{delays:?}");
}

/// Lets a node ask for the gateway's MAC, without becoming a client.
async fn knock(node: Stack<'static>) {
    let mut socket = TcpSocket::new(node, leak([0; 64]), leak([0; 64]));
    socket.connect((address(ENTRANCE), 9)).await.unwrap_err();
}

fn silent_clients_outlast_a_crowd_of_clients(setup: Setup) {
    setup.run(async |site| {
        let nodes = [(); 100].map(|()| site.add_node::<2>());
        for node in nodes {
            knock(node).await;
        }
        let crowd = async {
            for node in nodes {
                Peer::connect(node, site.setup.port).await.reset().await;
            }
        };
        require_service_after(site, crowd).await;
    });
}

fn silent_clients_outlast_a_crowd_that_only_asks_for_the_mac(setup: Setup) {
    setup.run(async |site| {
        let crowd = async {
            for _ in 0..100 {
                knock(site.add_node::<2>()).await;
            }
        };
        require_service_after(site, crowd).await;
    });
}

fn beside_an_absent_time_server(setup: Setup) {
    Setup { is_cluster_local: true, ..setup }.run(async |site| {
        // The stack serves its sockets in the order of their creation, and the gateway's tasks have not run yet.
        let metadata = || leak([PacketMetadata::EMPTY; 1]);
        let (stack, buffer) = (*site.gateway.get().unwrap(), || leak([0; 48]));
        let socket = leak(UdpSocket::new(stack, metadata(), buffer(), metadata(), buffer()));
        socket.bind(123).unwrap();
        let ask = async {
            for _ in 0..300 {
                let request = socket.send_to(&[0; 48], (address(251), 123));
                _ = join(with_timeout(Duration::from_secs(3), request), Timer::after_secs(3)).await;
            }
        };
        require_service_beside(site, ask).await;
    });
}

fn beside_a_dns_server_without_power(setup: Setup) {
    Setup { has_local_dns_server: true, ..setup }
        .run(async |site| require_service_beside(site, site.switch_off(DNS_SERVER)).await);
}

fn the_gateway_finds_a_router_that_has_restarted(setup: Setup) {
    Setup { edges: 6, ..setup }.run(async |site| {
        let restart = async {
            Timer::after_millis(fastrand::u64(20_000..80_000)).await;
            site.switch_off(ROUTER).await;
            site.network.borrow_mut().link.forget();
            Timer::after_secs(100).await;
            site.network.borrow_mut().switch_on(ROUTER);
        };
        assert!(join(restart, devices::run(site, 240)).await.1.readings.worst() <= 140_000);
    });
}

fn a_client_that_delays_its_acks_reads_200_kb(setup: Setup) {
    Setup { backlog: 200, ack_delay_ms: 200, ..setup }.run(async |site| {
        Peer::new(site, site.port_of(DOWN, 0)).await.read_backlog(200).await;
        println!("{} ms", now());
        assert!(now() <= 20_000);
    });
}

fn an_mtu_of_1280_passes_both_ways_with_loss(setup: Setup) {
    Setup { mtu: 1_280, loss_per_mille: 10, backlog: 100, ..setup }.run(async |site| {
        assert!(upload_rate(site).await > 5_000);
        Peer::new(site, site.port_of(DOWN, 0)).await.read_backlog(100).await;
        assert_eq!(site.logged("WARN"), 0);
    });
}

/// The sensors' firmware and the documentation of `EmbassyTcp::new` rely on this limit.
fn a_direct_device_passes_an_mtu_of_1280_with_a_buffer_of_1240(setup: Setup) {
    Setup { is_direct: true, mtu: 1_280, ..setup }.run(async |site| {
        let passes = async |buffer_len| {
            let (mut incoming, mut outgoing) = ([0; 1_024], vec![0; buffer_len]);
            let mut tcp = EmbassyTcp::new(site.add_node::<2>(), &mut incoming, &mut outgoing);
            let host = address(ENTRANCE).to_string();
            let mut broker = tcp.connect(&host, site.port_of(UP, 0)).await.unwrap();
            let upload = async {
                broker.write_all(&produce(UP, 0, 1, &[7; 8_000])).await.unwrap();
                offset_in(&receive(&mut broker).await.unwrap()).unwrap()
            };
            with_timeout(Duration::from_secs(30), upload).await.is_ok()
        };
        assert!(passes(1_240).await);
        assert!(!passes(1_241).await, "a larger buffer works, so the limit is outdated");
    });
}

fn connections_that_the_nat_has_forgotten_lose_their_places(setup: Setup) {
    setup.run(async |site| {
        let devices = [0, 1, 2].map(async |partition| {
            let (node, port) = (site.add_node::<2>(), site.port_of(UP, partition));
            for reading in 0..11 {
                Timer::at(Instant::from_secs(30 * reading + 10 * partition as u64)).await;
                let mut response = None;
                while response.is_none() {
                    let mut peer = Peer::connect(node, port).await;
                    let visit = async {
                        peer.ask(&api_versions()).await.unwrap();
                        peer.ask(&produce(UP, partition, -1, b"reading")).await.unwrap()
                    };
                    response = with_timeout(Duration::from_secs(30), visit).await.ok();
                    peer.reset().await;
                }
            }
        });
        let forget = async {
            Timer::after_secs(55).await;
            site.network.borrow_mut().link.forget();
        };
        join(forget, join_array(devices)).await;
        let stored: i64 = (0..3).map(|partition| site.cluster.end_offset(UP, partition)).sum();
        println!("{} handshakes", site.handshakes());
        assert!(stored == 33 && site.handshakes() <= 15);
        assert!(site.logged("so the connection is dropped") > 0);
    });
}

fn a_long_poll_that_the_nat_has_forgotten_loses_its_place(setup: Setup) {
    setup.run(async |site| {
        let mut peer = Peer::new(site, site.port_of(DOWN, 0)).await;
        peer.ask(&api_versions()).await.unwrap();
        site.network.borrow_mut().link.forget();
        peer.send(&fetch(DOWN, 0, 0, 20_000)).await;
        Timer::after_secs(30).await;
        peer.reset().await;
        Timer::after_secs(31).await;
        assert_eq!(site.logged("clients: 0 of 32, waiting: 0, connections: 0 of 4"), 1);
    });
}

/// A device with one socket closes it during a long poll in order to send a reading.
fn an_abandoned_long_poll_keeps_its_connection(setup: Setup) {
    Setup { edges: 1, interval_ms: 60_000, has_commands: true, ..setup }.run(async |site| {
        devices::run(site, 300).await;
        assert!(site.handshakes() <= 4 && site.logged("forgotten") == 0);
    });
}

fn a_device_restarts_with_the_same_port(setup: Setup) {
    /// The number of embassy-net's source ports. Seeds that differ by it give the same ports, but other sequence numbers.
    const PORTS: u64 = 65_535 - 1_025;
    setup.run(async |site| {
        let port = site.port_of(UP, 0);
        // The old connection is unused, idle, within a request, waiting for a response, or closed by the gateway.
        let requests = [
            Vec::new(),
            api_versions(),
            produce(UP, 0, 1, b"unfinished")[..40].into(),
            fetch(UP, 0, 0, 60_000),
            b"GET / HTTP/1.1\r\n".into(),
        ];
        for (request, seed_step) in requests.iter().flat_map(|it| [(it, 0), (it, PORTS)]) {
            let (node, seed) = (site.new_node(), fastrand::u64(..1 << 32));
            let mut old = Peer::connect(site.boot::<2>(node, seed), port).await;
            let source = old.0.local_endpoint();
            old.send(request).await;
            Timer::after_secs(3).await;
            if !old.0.may_recv() {
                old.0.close();
                Timer::after_millis(20).await;
            }
            site.switch_off(node).await;
            Timer::after_millis(fastrand::u64(..3_000)).await;

            let start = now();
            let mut new = Peer::connect(site.boot::<2>(node, seed + seed_step), port).await;
            assert!(now() - start <= 5_000, "{} ms after {request:?}", now() - start);
            assert_eq!(new.0.local_endpoint(), source);
            new.ask(&api_versions()).await.unwrap();
            new.reset().await;
        }
    });
}

/// The part `gateway-day` runs the same for a day.
fn an_hour_of_power_cuts(setup: Setup) {
    let setup = Setup { sensors: 15, edges: 15, interval_ms: 60_000, seconds: 3_600, ..setup };
    Setup { uptime_s: 600, nat_lifetime_s: 900, ..setup }.run(devices::require_short_waits);
}

fn records_with_acks_0_outlast_a_partial_request(setup: Setup) {
    Setup { rate: 1_000, ..setup }.run(async |site| {
        let mut peer = Peer::new(site, site.port_of(UP, 0)).await;
        peer.ask(&api_versions()).await.unwrap();
        // After the fade, the records are in the gateway's socket, and not in the queue of the modem.
        site.network.borrow_mut().link.set_faded(true);
        peer.send(&produce(UP, 0, 0, &[7; 10]).repeat(20)).await;
        peer.send(&produce(UP, 0, 0, &[7; 3_000])[..1_200]).await;
        peer.0.close();
        Timer::after_secs(5).await;
        site.network.borrow_mut().link.set_faded(false);
        assert_eq!(peer.receive().await, None);
        assert_eq!((site.cluster.end_offset(UP, 0), now() < 30_000), (20, true));
    });
}
