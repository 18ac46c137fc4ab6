//! The log tells the operator the true cause.

use crate::clock::now;
use crate::cloud::{DOWN, UP};
use crate::devices;
use crate::peer::{Peer, api_versions, fetch, frame, produce};
use crate::setup::Setup;
use crate::site::leak;
use embassy_futures::join::join_array;
use embassy_time::{Duration, Timer, with_timeout};
use kafka_codec::api::metadata::MetadataRequest;

cases![
    the_log_has_the_address_and_warns_of_another_host,
    each_vanished_client_has_a_line,
    a_client_that_makes_room_has_a_line,
    a_cut_long_poll_has_a_line,
    the_only_client_has_a_line_if_it_stops_reading,
    many_cuts_keep_the_limit_of_one_a_minute,
    an_idle_consumer_of_six_leaders_names_its_setting,
    a_client_that_leaves_during_a_long_response_has_a_warning,
    a_long_filtered_response_is_no_outage,
];

fn the_log_has_the_address_and_warns_of_another_host(setup: Setup) {
    setup.run(async |site| {
        Timer::after_secs(5).await;
        assert_eq!(site.logged("127.0.0.1/24 and the MAC 02:00:00:00:00:01"), 1);
        assert_eq!(site.logged("WARN"), 0);
        site.configure_gateway(200);
        Timer::after_secs(100).await;
        assert_eq!((site.logged("127.0.0.200/24"), site.logged("clients can connect")), (1, 1));
        assert_eq!(site.logged("WARN `host` is 127.0.0.1, but the gateway has 127.0.0.200"), 2);
    });
}

fn each_vanished_client_has_a_line(setup: Setup) {
    setup.run(async move |site| {
        for _ in 0..10 {
            let node = site.new_node();
            let mut peer = Peer::connect(site.boot::<2>(node, 0), setup.port).await;
            peer.ask(&api_versions()).await.unwrap();
            site.switch_off(node).await;
        }
        // These leave by themselves, or stay.
        Peer::new(site, setup.port).await.reset().await;
        let mut idle = Peer::new(site, setup.port).await;
        Timer::after_secs(200).await;
        idle.ask(&api_versions()).await.unwrap();
        assert_eq!((site.logged("may have lost power"), site.logged("client 1")), (10, 10));
    });
}

fn a_client_that_makes_room_has_a_line(setup: Setup) {
    setup.run(async move |site| {
        for _ in 0..33 {
            leak(Peer::new(site, setup.port).await);
            Timer::after_millis(100).await;
        }
        assert_eq!(site.logged("client 127.0.0.2: it is idle, and another client needs"), 1);
    });
}

fn a_cut_long_poll_has_a_line(setup: Setup) {
    setup.run(async |site| {
        let mut consumers = Vec::new();
        for _ in 0..3 {
            let mut consumer = Peer::new(site, site.port_of(DOWN, 0)).await;
            consumer.send(&fetch(DOWN, 0, 0, 300_000)).await;
            consumers.push(consumer);
            Timer::after_secs(5).await;
        }
        // Two brokers would share the last connection.
        for partition in 0..2 {
            Peer::new(site, site.port_of(UP, partition)).await.ask(&api_versions()).await.unwrap();
        }
        let cut = consumers.iter().filter(|consumer| !consumer.0.may_send()).count();
        assert_eq!((cut, site.logged("its long poll keeps others waiting")), (1, 1));
    });
}

fn the_only_client_has_a_line_if_it_stops_reading(setup: Setup) {
    Setup { backlog: 1, record_kb: 100, ..setup }.run(async |site| {
        let mut peer = Peer::new(site, site.port_of(DOWN, 0)).await;
        peer.send(&fetch(DOWN, 0, 0, 0)).await;
        Timer::after_secs(40).await;
        assert_eq!(peer.receive().await, None);
        let line = "WARN client 127.0.0.2: the client has stalled";
        assert_eq!((site.logged(line), site.logged("WARN")), (1, 1));
    });
}

fn many_cuts_keep_the_limit_of_one_a_minute(setup: Setup) {
    Setup { edges: 100, interval_ms: 2_000, round_trip_ms: 50, ..setup }.run(async move |site| {
        site.spawn(async { _ = devices::run(site, 60).await });
        let node = site.add_node::<2>();
        site.spawn(async move {
            loop {
                let mut peer = Peer::connect(node, setup.port).await;
                peer.ask(&produce("payroll", 0, 1, b"forged")).await;
                peer.reset().await;
            }
        });
        Timer::after_secs(59).await;
        assert!(site.logged("another client needs") >= 10);
        assert_eq!((site.logged("the filter forbids"), site.repeated_lines()), (1, 0));
    });
}

fn an_idle_consumer_of_six_leaders_names_its_setting(setup: Setup) {
    Setup { brokers: 6, ..setup }.run(async |site| {
        let node = site.add_node::<7>();
        let poll = async |leaders| {
            let end = now() + 120_000;
            let sockets = [0, 1, 2, 3, 4, 5].map(async |partition| {
                let mut peer = Peer::connect(node, site.port_of(UP, partition)).await;
                while partition < leaders && now() < end {
                    peer.ask(&fetch(UP, partition, 0, 500)).await.unwrap();
                }
                peer.reset().await;
            });
            join_array(sockets).await;
        };
        poll(3).await;
        assert_eq!(site.logged("WARN"), 0);
        poll(6).await;
        assert_eq!(site.logged("raise `connections` above 6"), 2);
        assert_eq!(site.logged("is needed for another broker"), 2);
    });
}

fn all_topics() -> Vec<u8> {
    frame(8, &MetadataRequest { topics: None, ..Default::default() })
}

fn a_client_that_leaves_during_a_long_response_has_a_warning(setup: Setup) {
    Setup { forbidden_topics: 300, round_trip_ms: 600, ..setup }.run(async move |site| {
        let mut peer = Peer::new(site, setup.port).await;
        peer.ask(&all_topics()).await.unwrap();
        // The length of a response is not why a client has left before it.
        let mut early = Peer::new(site, setup.port).await;
        early.send(&all_topics()).await;
        early.0.close();
        Timer::after_secs(30).await;
        assert_eq!(site.logged("WARN"), 0);
        assert!(with_timeout(Duration::from_secs(3), peer.ask(&all_topics())).await.is_err());
        peer.0.close();
        Timer::after_secs(30).await;
        assert_eq!((site.logged("during a long Metadata response"), site.logged("WARN")), (1, 1));
    });
}

fn a_long_filtered_response_is_no_outage(setup: Setup) {
    Setup { forbidden_topics: 2_000, round_trip_ms: 600, ..setup }.run(async move |site| {
        Peer::new(site, setup.port).await.ask(&all_topics()).await.unwrap();
        assert!(now() > 30_000 && site.logged("WARN") == 0);
    });
}
