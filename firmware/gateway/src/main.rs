//! A gateway for a site. Clients on the local network speak plaintext to it, without credentials. It passes only the allowed
//! topics, and reaches the cluster with TLS and a login, as `settings.toml` says. For another board, replace `board.rs`.
#![no_std]
#![no_main]

mod apis;
mod board;
mod door;
mod log;
mod settings;
mod uplink;

use board::Board;
use core::cell::RefCell;
use door::Door;
use embassy_net::tcp::TcpSocket;
use embassy_time::Instant;
use kafka_codec::gateway::{Brokers, Gateway, Site};
use static_cell::StaticCell;

/// The number of connections that clients can have at a time.
const CONNECTIONS: usize = 6;
/// The largest number of brokers in the cluster. Each takes a port after `first_port`.
const BROKERS: usize = 4;

/// The state that all connections share.
struct Plant {
    board: Board,
    brokers: &'static RefCell<Brokers<'static, BROKERS>>,
    door: &'static Door<CONNECTIONS>,
}

impl Site<BROKERS> for Plant {
    fn with_brokers<R>(&self, access: impl FnOnce(&mut Brokers<'_, BROKERS>) -> R) -> R {
        access(&mut self.brokers.borrow_mut())
    }

    fn now_ms(&self) -> u64 {
        Instant::now().as_millis()
    }

    fn sleep(&self, ms: u32) -> impl Future<Output = ()> {
        door::sleep(ms)
    }

    fn evict(&self) -> impl Future<Output = ()> {
        self.door.make_room()
    }

    #[cfg(sasl)]
    fn login(&self) -> Option<impl kafka_codec::session::sasl::Mechanism> {
        Some(settings::mechanism(self.board.random()))
    }
}

/// Serves one client after the other, on any port.
#[embassy_executor::task(pool_size = CONNECTIONS)]
async fn connection(plant: &'static Plant) {
    let ([incoming, outgoing], mut buffer) = (&mut [[0; 1_024]; 2], [0; 2_048]);
    let mut socket = TcpSocket::new(plant.board.network, incoming, outgoing);
    let mut memory = uplink::Memory::EMPTY;
    let mut uplink = uplink::Uplink::new(&plant.board, &mut memory).await;
    let mut gateway: Gateway =
        Gateway::new(apis::find, settings::HOST, &mut buffer).only_topics(&settings::is_allowed);
    loop {
        let mut connection = plant.door.accept(&mut socket).await;
        let client = connection.client;
        let end = gateway.serve(&mut connection, client.port, &mut uplink, plant).await;
        log::end(*client.address.ip(), end);
        connection.close(end.needs_reset()).await;
        uplink.close().await;
    }
}

#[embassy_executor::main]
async fn main(spawner: embassy_executor::Spawner) {
    static DOOR: StaticCell<Door<CONNECTIONS>> = StaticCell::new();
    static PLANT: StaticCell<Plant> = StaticCell::new();
    let brokers = settings::brokers();
    let door = DOOR.init_with(|| Door::new(brokers.borrow().ports(), log::waiting));
    let plant = PLANT.init_with(|| Plant { board: Board::start(spawner, door), brokers, door });
    (0..CONNECTIONS).for_each(|_| spawner.spawn(connection(plant).unwrap()));
}
