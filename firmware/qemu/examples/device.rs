//! The device of the codec's tutorial, on embassy-net. tutorial.sh runs it.
//!
//! Its argument is the port of a broker on the host. It takes a reading every 100 ms, and keeps its offset in RAM.
#![no_std]
#![no_main]

// Paste the tutorial's device here.
mod tutorial {
    include!(env!("TUTORIAL_DEVICE"));
}

use core::cell::Cell;
use embassy_executor::Spawner;
use embassy_futures::select::{Either, select};
use embassy_net::dns::DnsSocket;
use embassy_net::tcp::client::{TcpClient, TcpClientState, TcpConnection};
use embassy_net::{Config, StackResources, tcp};
use embassy_time::{Duration, Instant, Timer};
use embedded_nal_async::{AddrType, Dns, TcpConnect};
use kafka_codec::api::constants::ListOffsetsTimestamp;
use kafka_codec::record::Record;
use kafka_codec::session::{Leader, io::Error};
use semihosting::{experimental::env::args, println, process};
use static_cell::ConstStaticCell;
use tutorial::{Board, Job, TIMEOUT_MS, run};

/// Each job has one socket at a time.
const SOCKETS: usize = 2;
// A larger buffer lets smoltcp send packets that a path with an MTU of 1,280 drops, and repeat them for ever.
const TCP_OUT: usize = 1_240;
const TCP_IN: usize = 2_048;

struct Device<'d> {
    tcp: &'d TcpClient<'d, SOCKETS, TCP_OUT, TCP_IN>,
    dns: DnsSocket<'d>,
    bootstrap: (&'d str, u16),
    /// The number of readings that have been delivered.
    delivered: Cell<u32>,
    saved_offset: Cell<i64>,
}

impl Board for Device<'_> {
    type Error = tcp::Error;
    type Network = ();
    type Socket<'a>
        = TcpConnection<'a, SOCKETS, TCP_OUT, TCP_IN>
    where
        Self: 'a;

    async fn connect<'a>(
        &'a self,
        (): &'a mut (),
        leader: Option<&'a Leader>,
    ) -> Result<Self::Socket<'a>, Error<tcp::Error>> {
        let (host, port) = leader.map_or(self.bootstrap, |leader| (&leader.host, leader.port));
        let address = self.dns.get_host_by_name(host, AddrType::IPv4).await;
        let address = address.or(Err(Error::Io(tcp::Error::ConnectionReset)))?;
        self.tcp.connect((address, port).into()).await.map_err(Error::Io)
    }

    async fn log_and_sleep(&self, error: Error<tcp::Error>, time_ms: u32) {
        println!("waiting {time_ms} ms after: {error}");
        Timer::after_millis(time_ms.into()).await;
    }

    // This board has no clock, so the topic needs `LogAppendTime`.
    fn timestamp(&self) -> i64 {
        -1
    }

    async fn reading(&self) -> impl AsRef<[u8]> {
        let number = self.delivered.get();
        Timer::at(Instant::from_millis(100 * u64::from(number))).await;
        heapless::format!(10; "{number}").unwrap_or_default()
    }

    async fn delivered(&self, partition: i32, offset: i64) {
        println!("delivered {partition} {offset} {}", self.delivered.get());
        self.delivered.update(|count| count + 1);
    }

    async fn obey(&self, command: Record<'_>) {
        println!("obeyed {}", command.value.unwrap_or_default().escape_ascii());
    }

    fn report_too_large(&self, offset: i64) {
        println!("skipped {offset}");
    }

    fn saved_offset(&self) -> i64 {
        self.saved_offset.get()
    }

    async fn save_offset(&self, offset: i64) {
        self.saved_offset.set(offset);
    }
}

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    // DHCP and DNS take a socket each.
    static RESOURCES: ConstStaticCell<StackResources<{ SOCKETS + 2 }>> =
        ConstStaticCell::new(StackResources::new());
    let (ethernet, mut seed) = (qemu_board::start_hardware(), [0; 8]);
    qemu_board::fill_random(&mut seed);
    let dhcp = Config::dhcpv4(Default::default());
    let (network, runner) =
        embassy_net::new(ethernet, dhcp, RESOURCES.take(), u64::from_le_bytes(seed));
    spawner.spawn(qemu_board::run_network(runner).unwrap());
    network.wait_config_up().await;

    let buffers = TcpClientState::new();
    let mut tcp = TcpClient::new(network, &buffers);
    tcp.set_timeout(Some(Duration::from_millis(TIMEOUT_MS)));
    let port = (&args::<16>().unwrap()).next().unwrap().unwrap().parse().unwrap();
    let device = Device {
        tcp: &tcp,
        dns: DnsSocket::new(network),
        bootstrap: ("127.0.0.1", port),
        delivered: Cell::new(0),
        saved_offset: Cell::new(ListOffsetsTimestamp::EARLIEST),
    };
    let jobs = select(run(&device, (), Job::SendReadings), run(&device, (), Job::ObeyCommands));
    let (Either::First(error) | Either::Second(error)) = jobs.await;
    println!("gave up after: {error}");
    process::exit(1)
}
