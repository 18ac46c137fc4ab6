//! Requests of several clients are in flight together. These cases have the gains, and the limits that the page states.

use crate::clock::now;
use crate::cloud::{DOWN, UP};
use crate::peer::{Peer, api_versions, fetch, frame, offset_in, produce, receive};
use crate::setup::Setup;
use crate::site::{Site, leak};
use embassy_futures::join::{join, join_array};
use embassy_time::{Duration, Timer, with_timeout};
use embedded_io_async::Write;
use kafka_codec::ApiKey;
use kafka_codec::api::metadata::MetadataRequest;
use kafka_sim::{Effect, Fault};
use std::cell::Cell;

cases![
    twenty_clients_share_one_round_trip,
    only_a_whole_request_follows_that_of_another_client,
    a_change_of_leader_closes_only_the_client_with_acks_0,
    a_delayed_request_delays_only_those_behind_it,
    a_broker_that_closes_resets_the_clients_in_flight,
    only_fetches_are_behind_a_download_and_they_are_reset,
    no_record_is_behind_a_list_of_all_topics,
    a_record_does_not_wait_for_a_long_queue_of_fetches,
    a_client_that_stops_reading_delays_those_behind_it_briefly,
    a_download_ends_with_its_client,
    three_uploads_of_one_client_pass_together,
    downloads_leave_a_connection_to_producers,
    uploads_of_four_addresses_leave_a_connection,
    clients_that_trickle_on_all_connections_lose_them,
    an_address_leaves_uploads_and_fetches_to_others,
    small_requests_keep_up_beside_batches,
    small_requests_keep_up_beside_their_consumer,
    busy_consumers_fetch_in_time_beside_small_requests,
    backlogs_of_medium_requests_fill_the_window,
    a_busy_broker_gets_further_connections,
    a_fade_of_60_s_loses_no_record_with_acks_0,
    a_record_outlasts_a_fade_without_a_connection,
    brokers_move_and_are_replaced,
];

/// Returns clients of the leader of a partition of [`UP`], whose connection is open.
async fn peers<const N: usize>(site: &'static Site, partition: i32) -> [Peer; N] {
    let mut peers =
        join_array([site.port_of(UP, partition); N].map(|it| Peer::new(site, it))).await;
    peers[0].ask(&api_versions()).await.unwrap();
    peers
}

/// Stores a record, and returns the milliseconds that it has taken.
async fn time_record(peer: &mut Peer, partition: i32, len: usize) -> u64 {
    let start = now();
    let response = peer.ask(&produce(UP, partition, -1, &vec![0; len])).await;
    offset_in(&response.expect("a lost socket")).unwrap();
    now() - start
}

/// Lets a client send the same request without a pause, and returns the counter of its responses.
async fn stream(site: &'static Site, partition: i32, len: usize) -> &'static Cell<u64> {
    let (mut peer, count) =
        (Peer::new(site, site.port_of(UP, partition)).await, &*leak(Cell::new(0)));
    site.spawn(async move {
        let request = produce(UP, partition, 1, &vec![0; len]);
        let (mut reader, mut writer) = peer.0.split();
        let send = async { while writer.write_all(&request).await.is_ok() {} };
        let count = async {
            while receive(&mut reader).await.is_some() {
                count.update(|count| count + 1);
            }
        };
        join(send, count).await;
        panic!("the stream has been cut");
    });
    count
}

/// Lets the other brokers have all other connections, so that the clients of the first partition share one.
async fn occupy_other_connections(site: &'static Site) {
    for partition in 1..4 {
        let [mut peer] = peers(site, partition).await;
        site.spawn(async move {
            while peer.ask(&api_versions()).await.is_some() {
                Timer::after_millis(50).await;
            }
        });
    }
}

fn twenty_clients_share_one_round_trip(setup: Setup) {
    setup.run(async |site| {
        let mut peers = peers::<20>(site, 0).await;
        let times = join_array(peers.each_mut().map(|peer| time_record(peer, 0, 10))).await;
        assert!(times.iter().all(|ms| *ms < 300) && site.handshakes() == 1, "{times:?}");
    });
}

fn only_a_whole_request_follows_that_of_another_client(setup: Setup) {
    Setup { round_trip_ms: 600, ..setup }.run(async |site| {
        let [mut first, mut partial, mut whole] = peers(site, 0).await;
        for (peer, len, round_trips) in [(&mut whole, 300, 1), (&mut partial, 600, 2)] {
            let second = async {
                Timer::after_millis(20).await;
                time_record(peer, 0, len).await
            };
            let (_, ms) = join(time_record(&mut first, 0, 10), second).await;
            assert_eq!((ms + 100) / 600, round_trips, "{ms} ms");
        }
    });
}

fn a_change_of_leader_closes_only_the_client_with_acks_0(setup: Setup) {
    setup.run(async |site| {
        let [mut unacked, mut other] = peers(site, 0).await;
        let (old_port, handshakes) = (site.port_of(UP, 0), site.handshakes());
        site.cluster.plan([Fault { skip: 1, ..Fault::at(ApiKey::PRODUCE, Effect::MoveLeaders) }]);
        unacked.send(&[b"stored", b"missed"].map(|it| produce(UP, 0, 0, it)).concat()).await;
        Timer::after_millis(20).await;
        other.ask(&api_versions()).await.unwrap();
        assert_eq!(with_timeout(Duration::from_secs(1), unacked.receive()).await, Ok(None));
        other.ask(&api_versions()).await.unwrap();
        assert_eq!((site.handshakes(), site.logged("acks 0 has failed")), (handshakes, 1));

        assert_ne!(site.port_of(UP, 0), old_port);
        let [mut unacked] = peers(site, 0).await;
        unacked.send(&produce(UP, 0, 0, b"repeat")).await;
        unacked.ask(&api_versions()).await.unwrap();
        assert_eq!(site.cluster.values(UP, 0), [b"stored", b"repeat"]);
    });
}

fn a_delayed_request_delays_only_those_behind_it(setup: Setup) {
    setup.run(async |site| {
        let [mut first, mut behind, mut later] = peers(site, 0).await;
        let lasts = std::time::Duration::from_secs(50);
        site.cluster.plan([Fault { lasts, ..Fault::at(ApiKey::PRODUCE, Effect::Delay) }]);
        let after = async |ms, peer| {
            Timer::after_millis(ms).await;
            time_record(peer, 0, 10).await / 1_000
        };
        let times = [after(0, &mut first), after(100, &mut behind), after(25_000, &mut later)];
        assert_eq!(join_array(times).await, [50, 50, 1]);
        assert_eq!((site.logged("a broker delays"), site.logged("uplink")), (1, 0));
    });
}

fn a_broker_that_closes_resets_the_clients_in_flight(setup: Setup) {
    setup.run(async |site| {
        let [mut first, mut behind, mut idle] = peers(site, 0).await;
        site.cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::CutRequest)]);
        first.send(&produce(UP, 0, 1, b"first")).await;
        Timer::after_millis(20).await;
        assert_eq!((behind.ask(&api_versions()).await, first.receive().await), (None, None));
        time_record(&mut idle, 0, 10).await;
        assert_eq!((site.logged("WARN"), site.logged("uplink")), (1, 0));
    });
}

fn only_fetches_are_behind_a_download_and_they_are_reset(setup: Setup) {
    Setup { brokers: 4, ..setup }.run(async |site| {
        let [mut large, mut behind, mut producer] = peers(site, 0).await;
        occupy_other_connections(site).await;
        site.cluster.append(UP, 0, None, &vec![0; 600_000]);
        large.send(&fetch(UP, 0, 0, 500)).await;
        Timer::after_millis(20).await;
        behind.send(&fetch(UP, 0, 1, 500)).await;
        Timer::after_millis(20).await;
        let others = async {
            let reset = with_timeout(Duration::from_secs(3), behind.receive());
            let (reset, ms) = join(reset, time_record(&mut producer, 0, 10)).await;
            assert!(reset == Ok(None) && ms < 10_000, "{ms} ms");
        };
        assert!(join(large.receive(), others).await.0.unwrap().len() > 600_000);
        assert_eq!((site.logged("behind a long response"), site.logged("uplink")), (1, 0));
    });
}

fn no_record_is_behind_a_list_of_all_topics(setup: Setup) {
    Setup { forbidden_topics: 2_000, ..setup }.run(async |site| {
        let [mut lister, mut producer] = peers(site, 0).await;
        lister.send(&frame(8, &MetadataRequest { topics: None, ..Default::default() })).await;
        Timer::after_millis(300).await;
        let (list, ms) = join(lister.receive(), time_record(&mut producer, 0, 10)).await;
        assert!(list.is_some() && now() > 10_000 && ms < 3_000, "{ms} ms");
    });
}

fn a_record_does_not_wait_for_a_long_queue_of_fetches(setup: Setup) {
    Setup { brokers: 4, ..setup }.run(async |site| {
        let [mut producer, mut consumers @ ..] = peers::<25>(site, 0).await;
        occupy_other_connections(site).await;
        site.cluster.append(UP, 0, None, &[0; 15_000]);
        for consumer in &mut consumers {
            consumer.send(&fetch(UP, 0, 0, 0)).await;
        }
        Timer::after_millis(50).await;
        let fetches = join_array(consumers.each_mut().map(Peer::receive));
        let (responses, ms) = join(fetches, time_record(&mut producer, 0, 10)).await;
        assert!(responses.iter().all(Option::is_some) && ms < 10_000, "{ms} ms");
    });
}

fn a_client_that_stops_reading_delays_those_behind_it_briefly(setup: Setup) {
    Setup { brokers: 4, ..setup }.run(async |site| {
        let [mut deaf, mut behind] = peers(site, 0).await;
        occupy_other_connections(site).await;
        site.cluster.append(UP, 0, None, &vec![0; 20_000]);
        let handshakes = site.handshakes();
        deaf.send(&fetch(UP, 0, 0, 0)).await;
        Timer::after_millis(20).await;
        let response = with_timeout(Duration::from_secs(6), behind.ask(&fetch(UP, 0, 1, 0))).await;
        assert!(matches!(response, Ok(Some(_))) && site.handshakes() == handshakes);
        assert_eq!(site.logged("the client has stalled"), 1);
    });
}

fn a_download_ends_with_its_client(setup: Setup) {
    setup.run(async |site| {
        let [mut peer] = peers(site, 0).await;
        site.cluster.append(UP, 0, None, &vec![0; 900_000]);
        assert!(with_timeout(Duration::from_secs(1), peer.ask(&fetch(UP, 0, 0, 0))).await.is_err());
        peer.reset().await;
        Timer::after_secs(60).await;
        assert!(site.network.borrow().link.bytes < 100_000);
    });
}

/// librdkafka repeats a request after 60 s, and its records are then stored twice.
fn three_uploads_of_one_client_pass_together(setup: Setup) {
    setup.run(async |site| {
        let node = site.add_node::<4>();
        let uploads = [0, 1, 2].map(async |partition| {
            let mut peer = Peer::connect(node, site.port_of(UP, partition)).await;
            time_record(&mut peer, partition, 700_000).await
        });
        let arrivals = [0, 1, 2].map(async |partition| {
            Timer::after_millis(fastrand::u64(5_000..20_000)).await;
            time_record(&mut Peer::new(site, site.port_of(UP, partition)).await, partition, 10)
                .await
        });
        let (uploads, arrivals) = join(join_array(uploads), join_array(arrivals)).await;
        assert!(uploads.iter().all(|ms| *ms < 45_000), "{uploads:?}");
        assert!(arrivals.iter().all(|ms| *ms < 15_000), "{arrivals:?}");
    });
}

/// Four consumers, which wait at their brokers or not, all get a large record.
fn downloads_leave_a_connection_to_producers(setup: Setup) {
    Setup { brokers: 4, ..setup }.run(async |site| {
        let mut consumers = join_array([0, 1, 2, 3].map(|it| peers::<1>(site, it))).await;
        for (partition, [consumer]) in (0..).zip(&mut consumers) {
            site.cluster.append(UP, partition, None, &vec![0; 900_000]);
            consumer.send(&fetch(UP, partition, 0, 500)).await;
        }
        let downloads = join_array(consumers.each_mut().map(|[consumer]| consumer.receive()));
        let mut producer = Peer::new(site, site.port_of(UP, 0)).await;
        let (responses, ms) = join(downloads, time_record(&mut producer, 0, 10)).await;
        assert!(responses.iter().flatten().count() == 3 && ms < 10_000, "{ms} ms");
    });
}

fn uploads_of_four_addresses_leave_a_connection(setup: Setup) {
    setup.run(async |site| {
        let mut uploaders = peers::<4>(site, 0).await;
        let uploads = join_array(uploaders.each_mut().map(|peer| time_record(peer, 0, 900_000)));
        let other = async {
            Timer::after_secs(20).await;
            time_record(&mut Peer::new(site, site.port_of(UP, 1)).await, 1, 10).await
        };
        assert!(join(uploads, other).await.1 < 3_000);
    });
}

fn clients_that_trickle_on_all_connections_lose_them(setup: Setup) {
    Setup { brokers: 4, ..setup }.run(async |site| {
        for [mut peer] in join_array([0, 1, 2, 3].map(|it| peers::<1>(site, it))).await {
            site.spawn(async move {
                for chunk in produce(UP, 0, 1, &[0; 15_000]).chunks(200) {
                    peer.send(chunk).await;
                    Timer::after_secs(1).await;
                }
            });
        }
        Timer::after_millis(100).await;
        assert!(time_record(&mut Peer::new(site, site.port_of(UP, 0)).await, 0, 10).await < 7_000);
    });
}

fn an_address_leaves_uploads_and_fetches_to_others(setup: Setup) {
    setup.run(async |site| {
        let [mut other] = peers(site, 0).await;
        site.cluster.create_topic("plant.own", 3);
        let node = site.add_node::<7>();
        for partition in [0, 1, 2, 0, 1, 2] {
            site.spawn(async move {
                let mut peer = Peer::connect(node, site.port_of("plant.own", partition)).await;
                let upload = produce("plant.own", partition, 1, &vec![0; 900_000]);
                while peer.ask(&upload).await.is_some() {}
                panic!("the uploads have been cut");
            });
        }
        while now() < 100_000 {
            Timer::after_millis(fastrand::u64(..2_000)).await;
            let ms = time_record(&mut other, 0, 25_000).await;
            assert!(ms < 10_000, "{ms} ms");
        }
    });
}

fn small_requests_keep_up_beside_batches(setup: Setup) {
    Setup { brokers: 4, ..setup }.run(async |site| {
        occupy_other_connections(site).await;
        let (small, large) = (stream(site, 0, 20).await, stream(site, 0, 16_000).await);
        Timer::after_secs(30).await;
        println!("{} small and {} large requests", small.get(), large.get());
        assert!(small.get() >= 600 && large.get() >= 10);
    });
}

fn small_requests_keep_up_beside_their_consumer(setup: Setup) {
    Setup { brokers: 4, ..setup }.run(async |site| {
        occupy_other_connections(site).await;
        let [mut consumer] = peers(site, 0).await;
        let (stored, end, mut read) = (stream(site, 0, 20).await, now() + 30_000, 0);
        while now() < end {
            read += consumer.count_fetched(UP, read).await;
        }
        println!("{} records are stored, and {read} read", stored.get());
        // If each Fetch followed at once, about 600 would be stored.
        assert!(stored.get() >= 2_800 && read >= 1_000);
    });
}

/// Each of the three leaders has a stream of records, and three consumers that are behind.
fn busy_consumers_fetch_in_time_beside_small_requests(setup: Setup) {
    Setup { round_trip_ms: 600, ..setup }.run(async |site| {
        let streams = join_array([0, 1, 2].map(|partition| stream(site, partition, 20))).await;
        let count_for_a_minute = async || {
            Timer::after_secs(30).await;
            streams.iter().for_each(|count| count.set(0));
            Timer::after_secs(60).await;
            streams.iter().map(|count| count.get()).sum::<u64>()
        };
        let (without, longest_ms) = (count_for_a_minute().await, &*leak(Cell::new(0)));
        for partition in [0, 1, 2].repeat(3) {
            let mut consumer = Peer::new(site, site.port_of(UP, partition)).await;
            site.spawn(async move {
                loop {
                    let start = now();
                    consumer.ask(&fetch(UP, partition, 0, 500)).await.expect("a lost socket");
                    longest_ms.update(|ms| ms.max(now() - start));
                }
            });
        }
        let with = count_for_a_minute().await;
        println!(
            "{without} records without consumers, and {with} with; the longest Fetch takes {} ms",
            longest_ms.get()
        );
        // Without the pause after fetches, a sixth would be stored. Without its limit, a Fetch would take almost a minute.
        assert!(with > without / 3 && longest_ms.get() < 15_000);
    });
}

fn backlogs_of_medium_requests_fill_the_window(setup: Setup) {
    Setup { brokers: 4, ..setup }.run(async |site| {
        occupy_other_connections(site).await;
        let counts = join_array([(); 4].map(|()| stream(site, 0, 1_000))).await;
        Timer::after_secs(30).await;
        let counts = counts.map(Cell::get);
        println!("{counts:?} requests");
        // Each client would have 37 if a round trip carried only one request.
        assert!(counts.iter().all(|count| *count >= 80));
    });
}

fn a_busy_broker_gets_further_connections(setup: Setup) {
    Setup { brokers: 1, ..setup }.run(async move |site| {
        // A client of the first port keeps its connection from closing.
        let mut visitor = Peer::new(site, setup.port).await;
        visitor.ask(&api_versions()).await.unwrap();
        let counts = join_array([(); 8].map(|()| stream(site, 0, 16_000))).await;
        for _ in 0..6 {
            Timer::after_secs(5).await;
            visitor.ask(&api_versions()).await.unwrap();
        }
        let rate = 16_000 * counts.iter().map(|count| count.get()).sum::<u64>() / (now() / 1_000);
        println!("{rate} bytes a second");
        assert!(rate >= 55_000);
    });
}

fn a_fade_of_60_s_loses_no_record_with_acks_0(setup: Setup) {
    setup.run(async |site| {
        // The last of these is silent during the start of the fade, so its connection closes.
        let producers = [(0, 100), (0, 1_000), (1, 700), (1, 7_000), (2, 40_000)];
        let producers = producers.map(async |(partition, interval_ms)| {
            let [mut peer] = peers(site, partition).await;
            for _ in 0..120_000 / interval_ms {
                peer.send(&produce(UP, partition, 0, b"reading")).await.expect("a lost socket");
                Timer::after_millis(interval_ms).await;
            }
            peer.ask(&api_versions()).await.expect("a lost socket");
            120_000 / interval_ms as i64
        });
        let fade = async {
            Timer::after_millis(fastrand::u64(10_000..20_000)).await;
            site.network.borrow_mut().link.set_faded(true);
            Timer::after_secs(60).await;
            site.network.borrow_mut().link.set_faded(false);
        };
        let sent: i64 = join(join_array(producers), fade).await.0.iter().sum();
        assert_eq!((0..3).map(|it| site.cluster.end_offset(UP, it)).sum::<i64>(), sent);
    });
}

fn a_record_outlasts_a_fade_without_a_connection(setup: Setup) {
    Setup { brokers: 1, ..setup }.run(async |site| {
        let [mut peer] = peers(site, 0).await;
        Timer::after_secs(130).await;
        site.network.borrow_mut().link.set_faded(true);
        peer.send(&produce(UP, 0, 0, b"reading")).await;
        Timer::after_secs(60).await;
        site.network.borrow_mut().link.set_faded(false);
        peer.ask(&api_versions()).await.expect("a lost socket");
        assert_eq!(site.cluster.values(UP, 0), [b"reading"]);
    });
}

fn brokers_move_and_are_replaced(setup: Setup) {
    Setup { edges: 10, sensors: 10, has_commands: true, ..setup }.run(async |site| {
        let maintenance = async {
            Timer::after_millis(fastrand::u64(20_000..30_000)).await;
            site.cluster.move_broker(site.cluster.leader(DOWN, 0).unwrap(), "kafka.test", 9_200);
            // Each new id wants the port of the broker that it replaces.
            for old in 1..=3 {
                Timer::after_millis(fastrand::u64(20_000..30_000)).await;
                site.cluster.add_broker(old + 16, "kafka.test", 9_100 + old as u16);
                Timer::after_secs(10).await;
                site.cluster.remove_broker(old);
                site.cluster.rebalance();
            }
        };
        let report = join(maintenance, crate::devices::run(site, 180)).await.1;
        assert!(report.readings.worst() <= 60_000);
    });
}
