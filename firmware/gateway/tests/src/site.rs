//! Builds a site, and runs its tasks in virtual time.

use crate::clock::{self, now};
use crate::cloud;
use crate::network::{CLOUD, ENTRANCE, Interface, Network, ROUTER, address};
use crate::processor::{Owner, Processor};
use crate::random::Oracle;
use crate::setup::Setup;
use embassy_executor::Spawner;
use embassy_futures::select::select;
use embassy_net::{Config, ConfigV4, Ipv4Cidr, Stack, StackResources, StaticConfigV4};
use embassy_time::Timer;
use gateway::Gateway;
use kafka_codec::Request;
use kafka_codec::api::create_topics::CreateTopicsRequest;
use kafka_codec::api::{
    create_delegation_token::CreateDelegationTokenRequest, sasl_handshake::SaslHandshakeRequest,
};
use kafka_sim::Cluster;
use smoltcp::wire::DnsRcode;
use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeSet;
use std::future::poll_fn;
use std::net::Ipv4Addr;
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

/// The node of the local DNS server, if the site has one.
pub const DNS_SERVER: u8 = 252;
/// The value of `max_brokers` in `site.toml`.
pub const MAX_BROKERS: u16 = 16;

pub struct Site {
    pub setup: Setup,
    pub cluster: Cluster,
    pub network: RefCell<Network>,
    /// The gateway's stack, which has a spare socket since it asks no time server.
    pub gateway: OnceCell<Stack<'static>>,
    /// The judge of all frames at the brokers, once random clients run.
    pub oracle: OnceCell<Oracle>,
    pub gateway_processor: Processor,
    /// The address that the DNS servers give for every name, or their error code. With `None`, they are silent.
    pub dns_response: Cell<Option<Result<Ipv4Addr, DnsRcode>>>,
    spawner: Spawner,
    last_node: Cell<u8>,
}

thread_local! {
    static LOG: RefCell<Vec<String>> = RefCell::default();
}

impl Setup {
    /// Runs the site until `case` returns.
    pub fn run(self, case: impl AsyncFnOnce(&'static Site) + 'static) {
        fastrand::seed(self.seed);
        log::set_logger(&Log).expect("a process has one site");
        log::set_max_level(log::LevelFilter::Info);
        let processor = Processor::new(Owner::Others);
        let site = &*leak(Site {
            setup: self,
            cluster: cloud::cluster(self),
            network: RefCell::new(Network::new(self)),
            gateway: OnceCell::new(),
            oracle: OnceCell::new(),
            gateway_processor: Processor::new(Owner::Gateway),
            dns_response: Cell::new(Some(Ok(self.cloud_address()))),
            spawner: processor.spawner(),
            last_node: Cell::new(ENTRANCE),
        });
        let cloud = site.boot::<512>(CLOUD, fastrand::u64(..));
        site.spawn(cloud::serve_dns(site, cloud));
        if self.has_linux_tcp {
            crate::linux::listen(site);
        }
        if !self.is_direct {
            site.start_gateway();
        }
        if self.nat_lifetime_s > 0 {
            site.spawn(site.let_nat_forget());
        }
        let is_done = &*leak(Cell::new(false));
        site.spawn(async move {
            case(site).await;
            is_done.set(true);
        });

        let start = std::time::Instant::now();
        loop {
            for port in site.network.borrow_mut().step() {
                site.spawn(cloud::accept(site, cloud, port));
            }
            for round in 0.. {
                let have_run = [processor.poll(), site.gateway_processor.poll()];
                if !have_run.contains(&true) {
                    break;
                }
                assert!(round < 10_000, "a task spins");
            }
            // There may be no timer left to advance to.
            if is_done.get() {
                return;
            }
            let before = now();
            clock::advance(
                site.network.borrow().next_step().min(site.gateway_processor.next_step()),
            );
            site.cluster.advance(Duration::from_millis(now() - before));
            if self.is_live {
                std::thread::sleep(Duration::from_millis(now()).saturating_sub(start.elapsed()));
            } else {
                assert!(now() < 1_000 * self.seconds + 1_500_000, "the case hangs");
            }
        }
    }
}

impl Site {
    pub fn spawn(&self, future: impl Future<Output = ()> + 'static) {
        self.spawner.spawn(task(Box::pin(future)).unwrap());
    }

    /// Returns the stack of a new local node. DNS takes one of its `SOCKETS`.
    pub fn add_node<const SOCKETS: usize>(&'static self) -> Stack<'static> {
        self.boot::<SOCKETS>(self.new_node(), fastrand::u64(..))
    }

    /// Returns the number of a new local node, which has no power yet.
    pub fn new_node(&self) -> u8 {
        self.last_node.update(|node| node + 1);
        self.last_node.get()
    }

    /// Switches a node on, and returns its new stack. Its source ports and sequence numbers follow from `seed`.
    pub fn boot<const SOCKETS: usize>(&'static self, node: u8, seed: u64) -> Stack<'static> {
        self.network.borrow_mut().switch_on(node);
        let own = if node == CLOUD { self.setup.cloud_address() } else { address(node) };
        let (stack, mut runner) = embassy_net::new(
            Interface { network: &self.network, node },
            Config::ipv4_static(config(own, &[])),
            leak(StackResources::<SOCKETS>::new()),
            seed,
        );
        // The driver wakes this task at the cut.
        let power_cut = poll_fn(move |_| match self.network.borrow().has_power(node) {
            true => Poll::Pending,
            false => Poll::Ready(()),
        });
        self.spawn(async move { _ = select(power_cut, runner.run()).await });
        stack
    }

    /// Cuts the power of a node, and returns once its stack has ended.
    pub async fn switch_off(&self, node: u8) {
        self.network.borrow_mut().switch_off(node);
        Timer::after_millis(1).await;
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

    /// Returns the number of the gateway's lines that equal an earlier one.
    pub fn repeated_lines(&self) -> usize {
        LOG.with_borrow(|lines| lines.len() - BTreeSet::from_iter(lines).len())
    }

    /// Returns the number of connections that have crossed the link.
    pub fn handshakes(&self) -> u64 {
        self.network.borrow().link.connections
    }

    /// Gives the gateway the address of `node`.
    pub fn configure_gateway(&self, node: u8) {
        let dns_servers = [address(DNS_SERVER), self.setup.cloud_address()];
        let dns_servers = &dns_servers[usize::from(!self.setup.has_local_dns_server)..];
        let config = ConfigV4::Static(config(address(node), dns_servers));
        self.gateway.get().unwrap().set_config_v4(config);
    }

    fn start_gateway(&'static self) {
        if self.setup.has_local_dns_server {
            let server = self.boot::<2>(DNS_SERVER, 0);
            self.spawn(cloud::serve_dns(self, server));
        }
        self.network.borrow_mut().switch_on(ENTRANCE);
        let interface = Interface { network: &self.network, node: ENTRANCE };
        // Only the first of these may pass.
        let apis = &[
            CreateTopicsRequest::API,
            SaslHandshakeRequest::API,
            CreateDelegationTokenRequest::API,
        ];
        let gateway = Gateway::new(interface, fastrand::fill).with_apis(apis);
        _ = self.gateway.set(gateway.network());
        self.configure_gateway(ENTRANCE);
        let spawner = self.gateway_processor.spawner();
        spawner.spawn(task(Box::pin(async move { gateway.run(spawner, || {}).await })).unwrap());
    }

    async fn let_nat_forget(&self) {
        loop {
            Timer::after_millis(fastrand::u64(..2_000 * self.setup.nat_lifetime_s)).await;
            self.network.borrow_mut().link.forget();
        }
    }
}

#[embassy_executor::task(pool_size = 2_048)]
async fn task(future: Pin<Box<dyn Future<Output = ()>>>) {
    future.await
}

fn config(own: Ipv4Addr, dns_servers: &[Ipv4Addr]) -> StaticConfigV4 {
    let dns_servers = dns_servers.iter().copied().collect();
    StaticConfigV4 { address: Ipv4Cidr::new(own, 24), gateway: Some(address(ROUTER)), dns_servers }
}

pub fn leak<T>(value: T) -> &'static mut T {
    Box::leak(Box::new(value))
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
