//! Consumers whose batches exceed a Fetch's limit. A Fetch behind such a response is reset, which must not starve its client.

use crate::clock::now;
use crate::cloud::{DOWN, UP};
use crate::peer::{Peer, api_versions, fetch};
use crate::setup::Setup;
use crate::site::{Site, leak};
use embassy_net::Stack;
use embassy_time::Timer;
use std::cell::RefCell;

cases![
    two_consumers_of_large_batches_take_turns,
    three_consumers_of_large_batches_take_turns,
    three_consumers_of_large_batches_take_turns_on_one_connection,
    three_consumers_of_large_batches_take_turns_at_one_address,
    three_consumers_of_large_batches_take_turns_with_new_sockets,
    twelve_consumers_of_large_batches_take_turns,
    six_consumers_of_very_large_batches_take_turns,
    five_consumers_of_three_leaders_take_turns,
    fetches_of_other_brokers_are_pipelined_beside_downloads,
    fetches_of_the_same_broker_are_pipelined_beside_downloads,
];

#[derive(Clone, Copy)]
struct Consumer {
    node: Stack<'static>,
    topic: &'static str,
    partition: i32,
    /// `false` if it connects again for each Fetch.
    keeps_socket: bool,
}

/// The times at which a consumer has begun, and has got its responses.
type Times = &'static RefCell<Vec<u64>>;

impl Consumer {
    fn new(site: &'static Site) -> Self {
        Self { node: site.add_node::<16>(), topic: DOWN, partition: 0, keeps_socket: true }
    }

    /// Fetches the first batch again and again. After a reset, it connects again with a backoff, and may begin with ApiVersions.
    fn start(self, site: &'static Site) -> Times {
        let times = &*leak(RefCell::new(vec![now()]));
        let request = fetch(self.topic, self.partition, 0, 500);
        site.spawn(async move {
            loop {
                Timer::after_millis(fastrand::u64(1..1 << fastrand::u8(1..11))).await;
                let port = site.port_of(self.topic, self.partition);
                let mut peer = Peer::connect(self.node, port).await;
                let mut goes_on = fastrand::bool() || peer.ask(&api_versions()).await.is_some();
                while goes_on && peer.ask(&request).await.is_some() {
                    times.borrow_mut().push(now());
                    goes_on = self.keeps_socket;
                }
                peer.reset().await;
            }
        });
        times
    }
}

fn longest_wait(times: Times) -> u64 {
    let times = [&times.borrow()[..], &[now()]].concat();
    times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap()
}

/// Fails unless each consumer gets half of its share of the batches, and never waits for longer than `limit_ms`.
async fn require_turns(site: &'static Site, consumers: &[Consumer], limit_ms: u64) {
    let times = Vec::from_iter(consumers.iter().map(|consumer| consumer.start(site)));
    Timer::after_secs(site.setup.seconds).await;
    let counts = Vec::from_iter(times.iter().map(|it| it.borrow().len() - 1));
    let wait_ms = times.into_iter().map(longest_wait).max().unwrap();
    println!("{counts:?} batches, waits of up to {wait_ms} ms, {} handshakes", site.handshakes());
    let total: usize = counts.iter().sum();
    assert!(counts.iter().all(|count| 2 * count * counts.len() >= total) && wait_ms <= limit_ms);
}

fn large_batches(setup: Setup) -> Setup {
    Setup { backlog: 1, record_kb: 50, seconds: 200, ..setup }
}

fn take_turns<const N: usize>(setup: Setup, limit_ms: u64) {
    setup.run(async move |site| {
        require_turns(site, &[(); N].map(|()| Consumer::new(site)), limit_ms).await;
        // A reset costs a handshake, so only the first batches may cause any.
        assert!(site.handshakes() <= 10);
    });
}

fn two_consumers_of_large_batches_take_turns(setup: Setup) {
    take_turns::<2>(large_batches(setup), 30_000);
}

fn three_consumers_of_large_batches_take_turns(setup: Setup) {
    take_turns::<3>(large_batches(setup), 30_000);
}

fn three_consumers_of_large_batches_take_turns_on_one_connection(setup: Setup) {
    Setup { brokers: 4, ..large_batches(setup) }.run(async |site| {
        for partition in (0..4).filter(|it| site.port_of(UP, *it) != site.port_of(DOWN, 0)) {
            Consumer { topic: UP, partition, ..Consumer::new(site) }.start(site);
        }
        require_turns(site, &[(); 3].map(|()| Consumer::new(site)), 30_000).await;
    });
}

fn three_consumers_of_large_batches_take_turns_at_one_address(setup: Setup) {
    large_batches(setup)
        .run(async |site| require_turns(site, &[Consumer::new(site); 3], 30_000).await);
}

fn three_consumers_of_large_batches_take_turns_with_new_sockets(setup: Setup) {
    large_batches(setup).run(async |site| {
        let consumers = [(); 3].map(|()| Consumer { keeps_socket: false, ..Consumer::new(site) });
        require_turns(site, &consumers, 30_000).await;
    });
}

fn twelve_consumers_of_large_batches_take_turns(setup: Setup) {
    take_turns::<12>(large_batches(setup), 60_000);
}

fn six_consumers_of_very_large_batches_take_turns(setup: Setup) {
    take_turns::<6>(Setup { record_kb: 400, seconds: 600, ..large_batches(setup) }, 120_000);
}

fn five_consumers_of_three_leaders_take_turns(setup: Setup) {
    Setup { seconds: 400, ..setup }.run(async |site| {
        (0..3).for_each(|partition| site.cluster.append(UP, partition, None, &vec![0; 200_000]));
        let consumers = [0, 1, 2, 0, 1].map(|partition| Consumer {
            topic: UP,
            partition,
            ..Consumer::new(site)
        });
        require_turns(site, &consumers, 60_000).await;
    });
}

/// Twenty consumers of small batches would each wait for 12 s if a round trip carried only one Fetch.
fn require_pipelining(setup: Setup, is_same_broker: bool) {
    Setup { round_trip_ms: 600, ..large_batches(setup) }.run(async move |site| {
        let shares_broker = |it: &i32| site.port_of(UP, *it) == site.port_of(DOWN, 0);
        let partition = (0..3).find(|it| shares_broker(it) == is_same_broker).unwrap();
        site.cluster.append(UP, partition, None, b"command");
        let small =
            [(); 20].map(|()| Consumer { topic: UP, partition, ..Consumer::new(site) }.start(site));
        let large = Consumer::new(site).start(site);
        Timer::after_secs(200).await;
        let fewest = small.iter().map(|it| it.borrow().len()).min().unwrap();
        let wait_ms = small.into_iter().map(longest_wait).max().unwrap();
        println!(
            "at least {fewest} small batches, waits of up to {wait_ms} ms, and {} large ones",
            large.borrow().len()
        );
        assert!(fewest >= 100 && large.borrow().len() >= 10);
    });
}

fn fetches_of_other_brokers_are_pipelined_beside_downloads(setup: Setup) {
    require_pipelining(setup, false);
}

fn fetches_of_the_same_broker_are_pipelined_beside_downloads(setup: Setup) {
    require_pipelining(setup, true);
}
