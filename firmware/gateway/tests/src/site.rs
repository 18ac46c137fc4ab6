//! Builds a site, and runs its tasks in virtual time.

use crate::cloud;
use crate::network::{Interface, Network, address};
use embassy_executor::{Spawner, raw::Executor};
use embassy_net::{Config, ConfigV4, Ipv4Cidr, Stack, StackResources, StaticConfigV4};
use embassy_time::{Instant, MockDriver};
use gateway::Gateway;
use kafka_codec::Request;
use kafka_codec::api::create_topics::CreateTopicsRequest;
use kafka_codec::api::{
    create_delegation_token::CreateDelegationTokenRequest, sasl_handshake::SaslHandshakeRequest,
};
use kafka_sim::Cluster;
use std::cell::{Cell, RefCell};
use std::pin::Pin;
use std::time::Duration;

/// The node to which clients connect. On a direct connection, that is the cloud.
pub const ENTRANCE: u8 = 1;
/// A node that does not exist.
const NOBODY: u8 = 253;
/// The value of `max_brokers` in `site.toml`.
pub const MAX_BROKERS: u16 = 16;

/// The shape of a site. The program's usage explains the fields.
#[derive(Clone, Copy)]
pub struct Setup {
    pub round_trip_ms: u64,
    pub rate: u64,
    pub loss_per_mille: u64,
    pub seed: u64,
    pub brokers: u16,
    pub is_direct: bool,
    pub sensors: u64,
    pub edges: u64,
    pub interval_ms: u64,
    pub wake_together: bool,
    pub has_commands: bool,
    pub backlog: u64,
    pub port: u16,
    pub is_first_dns_server_down: bool,
    pub is_live: bool,
}

pub struct Site {
    pub setup: Setup,
    pub cluster: Cluster,
    pub network: RefCell<Network>,
    spawner: Spawner,
    last_node: Cell<u8>,
}

thread_local! {
    static IS_TASK_READY: Cell<bool> = const { Cell::new(false) };
    static LOG: RefCell<Vec<String>> = RefCell::default();
}

impl Default for Setup {
    fn default() -> Self {
        Self {
            round_trip_ms: 200,
            rate: 0,
            loss_per_mille: 0,
            seed: 0,
            brokers: 3,
            is_direct: false,
            sensors: 0,
            edges: 0,
            interval_ms: 5_000,
            wake_together: false,
            has_commands: false,
            backlog: 0,
            port: 19_000,
            is_first_dns_server_down: false,
            is_live: false,
        }
    }
}

impl Setup {
    /// Runs the site until `case` returns.
    pub fn run(self, case: impl AsyncFnOnce(&'static Site) + 'static) {
        fastrand::seed(self.seed);
        log::set_logger(&Log).expect("a process has one site");
        log::set_max_level(log::LevelFilter::Info);
        let executor = &*leak(Executor::new(std::ptr::null_mut()));
        let cloud_node = if self.is_direct { ENTRANCE } else { 254 };
        let site = &*leak(Site {
            setup: self,
            cluster: cloud::cluster(self),
            network: RefCell::new(Network::new(self, cloud_node)),
            spawner: executor.spawner(),
            last_node: Cell::new(ENTRANCE),
        });
        let cloud = site.start_stack::<512>(cloud_node);
        site.spawn(cloud::serve_dns(cloud, address(cloud_node)));
        if !self.is_direct {
            site.start_gateway(cloud_node);
        }
        let is_done = &*leak(Cell::new(false));
        site.spawn(async move {
            case(site).await;
            is_done.set(true);
        });

        let start = std::time::Instant::now();
        while !is_done.get() {
            for port in site.network.borrow_mut().step() {
                site.spawn(cloud::accept(site, cloud, port));
            }
            for round in (0..).take_while(|_| IS_TASK_READY.take()) {
                assert!(round < 10_000, "a task spins");
                // SAFETY: no task polls the executor, so this call is not reentrant.
                unsafe { executor.poll() }
            }
            MockDriver::get().advance(embassy_time::Duration::from_millis(1));
            site.cluster.advance(Duration::from_millis(1));
            if self.is_live {
                std::thread::sleep(Duration::from_millis(now()).saturating_sub(start.elapsed()));
            } else {
                assert!(now() < 1_800_000, "the case hangs");
            }
        }
    }
}

impl Site {
    pub fn spawn(&self, future: impl Future<Output = ()> + 'static) {
        #[embassy_executor::task(pool_size = 2_048)]
        async fn task(future: Pin<Box<dyn Future<Output = ()>>>) {
            future.await
        }
        self.spawner.spawn(task(Box::pin(future)).unwrap());
    }

    /// Returns the stack of a new local node. DNS takes one of its `SOCKETS`.
    pub fn add_node<const SOCKETS: usize>(&'static self) -> Stack<'static> {
        self.last_node.update(|node| node + 1);
        self.start_stack::<SOCKETS>(self.last_node.get())
    }

    /// Returns the port of the leader of a partition.
    pub fn port_of(&self, topic: &str, partition: i32) -> u16 {
        let leader = self.cluster.leader(topic, partition).unwrap() as u16;
        self.setup.port + if self.setup.is_direct { leader - 1 } else { 1 + leader % MAX_BROKERS }
    }

    /// Returns the number of the gateway's lines that contain `text`.
    pub fn logged(&self, text: &str) -> usize {
        LOG.with_borrow(|lines| lines.iter().filter(|line| line.contains(text)).count())
    }

    /// Returns the number of connections that have crossed the link.
    pub fn handshakes(&self) -> u64 {
        self.network.borrow().connections
    }

    fn start_stack<const SOCKETS: usize>(&'static self, node: u8) -> Stack<'static> {
        let (interface, config) =
            (Interface { network: &self.network, node }, Config::ipv4_static(config(node, &[])));
        let (stack, mut runner) = embassy_net::new(
            interface,
            config,
            leak(StackResources::<SOCKETS>::new()),
            fastrand::u64(..),
        );
        self.spawn(async move { runner.run().await });
        stack
    }

    fn start_gateway(&'static self, cloud: u8) {
        let interface = Interface { network: &self.network, node: ENTRANCE };
        // Only the first of these may pass.
        let apis = &[
            CreateTopicsRequest::API,
            SaslHandshakeRequest::API,
            CreateDelegationTokenRequest::API,
        ];
        let gateway = Gateway::new(interface, fastrand::fill).with_apis(apis);
        let first = if self.setup.is_first_dns_server_down { NOBODY } else { cloud };
        gateway.network().set_config_v4(ConfigV4::Static(config(ENTRANCE, &[first, cloud])));
        self.spawn(async { gateway.run(self.spawner, || {}).await });
    }
}

fn config(node: u8, dns_servers: &[u8]) -> StaticConfigV4 {
    let dns_servers = dns_servers.iter().copied().map(address).collect();
    StaticConfigV4 { address: Ipv4Cidr::new(address(node), 24), gateway: None, dns_servers }
}

/// Returns the virtual time in milliseconds.
pub fn now() -> u64 {
    Instant::now().as_millis()
}

pub fn leak<T>(value: T) -> &'static mut T {
    Box::leak(Box::new(value))
}

// SAFETY: the executor has no platform here, so nothing else defines this symbol.
#[unsafe(export_name = "__pender")]
fn note_ready_task(_: *mut ()) {
    IS_TASK_READY.set(true);
}

struct Log;

impl log::Log for Log {
    fn enabled(&self, _: &log::Metadata<'_>) -> bool {
        true
    }

    fn log(&self, record: &log::Record<'_>) {
        let line = format!("{} {}", record.level(), record.args());
        eprintln!("{:7.1} {line}", now() as f64 / 1e3);
        LOG.with_borrow_mut(|lines| lines.push(line));
    }

    fn flush(&self) {}
}
