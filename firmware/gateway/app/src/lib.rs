//! A gateway for a site. Clients on the local network speak plaintext to it, without credentials, and share a few
//! connections to the brokers. It passes only the allowed topics, and uses TLS and a login, as `settings.toml` says.
//!
//! A board sets up its hardware, and calls [`Gateway::run`].
#![cfg_attr(not(test), no_std)]

// `door` gives each client a socket, whose task in `client` reads the start of a `request`. It then lends the socket to the
// `pool` for a `turn`. The `schedule` decides which `connection` passes its requests, and each connection reaches its broker
// through an `uplink`. `interface` adapts the driver to a real network. `monitor` and `cut` tell the operator how all of that goes.

mod apis;
mod client;
mod connection;
mod cut;
mod door;
mod interface;
mod log;
mod monitor;
mod pool;
mod request;
mod schedule;
mod settings;
mod turn;
mod uplink;

pub use settings::STACK_SIZE;
#[cfg(feature = "wifi")]
pub use settings::{WIFI_PASSWORD, WIFI_SSID};

use core::cell::RefCell;
use door::{Door, Guarded};
use embassy_executor::Spawner;
use embassy_futures::join::join;
use embassy_net::driver::Driver;
use embassy_net::{Config, Runner, Stack, StackResources};
use embassy_time::{Instant, Timer};
use firmware_basics::{Random, RngCore};
use interface::{Interface, Neighbours};
use kafka_codec::gateway::Brokers;
use kafka_codec::schema::ApiSchema;
use pool::Pool;
use settings::{BOOTSTRAP, CONNECTIONS, FIRST_PORT, MAX_BROKERS, SOCKETS};
use static_cell::{ConstStaticCell, StaticCell};

/// The gateway on a driver for Ethernet or Wi-Fi.
pub struct Gateway<D: Driver> {
    shared: &'static Shared,
    runner: Runner<'static, Interface<'static, Guarded<'static, D, SOCKETS>>>,
}

/// The state that all tasks share.
struct Shared {
    network: Stack<'static>,
    brokers: &'static RefCell<Brokers<'static, MAX_BROKERS>>,
    door: &'static Door<SOCKETS>,
    pool: &'static RefCell<Pool>,
    neighbours: &'static Neighbours,
    names: uplink::Names,
    #[cfg(tls)]
    records: [core::cell::Cell<uplink::Records>; CONNECTIONS],
    #[cfg_attr(not(any(tls, sasl)), expect(dead_code))]
    random: RefCell<Random>,
    #[cfg(sasl)]
    key: core::cell::Cell<kafka_codec::session::sasl::ScramKey>,
}

impl<D: Driver> Gateway<D> {
    /// Returns a gateway that gets its address by DHCP. It takes 4,096 bytes from `noise`, which need 256 bits of entropy together.
    ///
    /// # Panics
    /// Panics if it is called twice, or if `noise` is stuck.
    pub fn new(driver: D, noise: impl FnMut(&mut [u8])) -> Self {
        // The pool and the network stack are each built on the stack, so one is finished before the other begins.
        static POOL: StaticCell<RefCell<Pool>> = StaticCell::new();
        Self::with_pool(driver, noise, init(&POOL, || RefCell::new(Pool::new())))
    }

    #[inline(never)] // Its locals would otherwise stay on the stack.
    fn with_pool(driver: D, noise: impl FnMut(&mut [u8]), pool: &'static RefCell<Pool>) -> Self {
        // DHCP, DNS and SNTP take a socket each.
        static RESOURCES: ConstStaticCell<StackResources<{ SOCKETS + CONNECTIONS + 3 }>> =
            ConstStaticCell::new(StackResources::new());
        static BROKERS: StaticCell<RefCell<Brokers<MAX_BROKERS>>> = StaticCell::new();
        static DOOR: StaticCell<Door<SOCKETS>> = StaticCell::new();
        static NEIGHBOURS: StaticCell<Neighbours> = StaticCell::new();
        static SHARED: StaticCell<Shared> = StaticCell::new();

        let brokers =
            init(&BROKERS, || RefCell::new(Brokers::new(BOOTSTRAP, FIRST_PORT).expect("brokers")));
        let door = init(&DOOR, || Door::new(brokers.borrow().ports()));
        let mut random = firmware_basics::random(noise);
        let dhcp = Config::dhcpv4(Default::default());
        let neighbours = init(&NEIGHBOURS, || Neighbours::new(driver.hardware_address()));
        let driver = Interface::new(door.guard(driver), neighbours);
        let (network, runner) = embassy_net::new(driver, dhcp, RESOURCES.take(), random.next_u64());
        let shared = init(&SHARED, || Shared {
            network,
            brokers,
            door,
            pool,
            neighbours,
            names: Default::default(),
            #[cfg(tls)]
            records: core::array::from_fn(|_| Default::default()),
            random: RefCell::new(random),
            #[cfg(sasl)]
            key: Default::default(),
        });
        Self { shared, runner }
    }

    /// Lets clients also use `apis`, such as `&[CreateTopicsRequest::API]`, if the filter of topics can check them.
    /// Those of SASL and of delegation tokens never pass.
    #[must_use]
    pub fn with_apis(self, apis: &'static [ApiSchema]) -> Self {
        apis::set_extra(apis);
        self
    }

    /// Returns the network stack, for a board that watches its link or sets a static address. It has no spare socket.
    pub fn network(&self) -> Stack<'static> {
        self.shared.network
    }

    /// Serves clients, and calls `feed_watchdog` ten times a second. No task runs while TLS handshakes compute, so the
    /// watchdog should allow a minute.
    pub async fn run(mut self, spawner: Spawner, mut feed_watchdog: impl FnMut()) -> ! {
        self.shared.spawn(spawner);
        let ticks = async {
            loop {
                let start = Instant::now();
                Timer::after_millis(schedule::TICK).await;
                self.shared.neighbours.configure(self.shared.network.config_v4().as_ref());
                let lacks_sockets = self.shared.door.is_anyone_overdue();
                self.shared.pool.borrow_mut().tick(start.elapsed().as_millis(), lacks_sockets);
                feed_watchdog();
            }
        };
        // Each tick also polls the stack, which sets no timer for changing to the next DNS server, and the interface.
        join(self.runner.run(), ticks).await.0
    }
}

impl Shared {
    #[inline(never)] // As for `Gateway::with_pool`.
    fn spawn(&'static self, spawner: Spawner) {
        static BUFFERS: ConstStaticCell<[client::Buffers; SOCKETS]> =
            ConstStaticCell::new([[[0; _]; _]; _]);
        spawner.spawn(monitor::announce(self.network, self.neighbours.mac()).unwrap());
        #[cfg(tls)]
        spawner.spawn(uplink::keep_time(self.network).unwrap());
        (0..CONNECTIONS).for_each(|index| spawner.spawn(connection::run(self, index).unwrap()));
        for (index, buffers) in BUFFERS.take().iter_mut().enumerate() {
            spawner.spawn(client::run(self, index as u8, buffers).unwrap());
        }
    }

    /// Returns `true` if a login would have to derive SCRAM's key.
    fn lacks_key(&self) -> bool {
        #[cfg(sasl)]
        return settings::IS_SCRAM && self.key.get().0 == [0; _];
        #[cfg(not(sasl))]
        false
    }

    /// Returns bytes for a nonce or a key.
    #[cfg(any(tls, sasl))]
    fn random<const N: usize>(&self) -> [u8; N] {
        let mut bytes = [0; N];
        self.random.borrow_mut().fill_bytes(&mut bytes);
        bytes
    }
}

// Out of line, so that the stack needs room for only one of the values at a time.
#[inline(never)]
fn init<T>(cell: &'static StaticCell<T>, value: impl FnOnce() -> T) -> &'static T {
    cell.init_with(value)
}
