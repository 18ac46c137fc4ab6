//! The program "Retry without duplicates" of the codec's tutorial, on embassy-net. tutorial.sh runs it.
//!
//! Its argument is the port of a broker on the host. It takes a reading 100 ms after it has delivered the last.
#![no_std]
#![no_main]

// Paste the tutorial's program here.
mod tutorial {
    include!(env!("TUTORIAL_DEVICE"));
}

use embassy_executor::Spawner;
use embassy_net::dns::DnsQueryType;
use embassy_net::tcp::TcpSocket;
use embassy_net::{Config, Stack, StackResources};
use embassy_time::{Duration, Timer, with_timeout};
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_codec::record::{PartitionWriter, Record};
use kafka_codec::session::{Leader, io::Error};
use semihosting::{experimental::env::args, println, process};
use static_cell::ConstStaticCell;
use tutorial::{Network, send};

const KEY: &[u8] = b"boiler-7";
/// The time of silence after which an operation fails. A broker can take 10 s to respond.
const TIMEOUT: Duration = Duration::from_secs(30);
// A larger buffer lets smoltcp send packets that a path with an MTU of 1,280 drops, and repeat them for ever.
const TCP_OUT: usize = 1_240;
const TCP_IN: usize = 2_048;

struct Board<'d> {
    network: Stack<'d>,
    socket: TcpSocket<'d>,
    bootstrap: (&'d str, u16),
}

impl<'d> Network for Board<'d> {
    type Error = ErrorKind;
    type Socket<'a>
        = Timed<&'a mut TcpSocket<'d>>
    where
        Self: 'a;

    async fn connect<'a>(
        &'a mut self,
        leader: Option<&'a Leader>,
    ) -> Result<Self::Socket<'a>, Error<ErrorKind>> {
        self.hang_up().await;
        let (host, port) = leader.map_or(self.bootstrap, |leader| (&leader.host, leader.port));
        let addresses = self.network.dns_query(host, DnsQueryType::A).await.unwrap_or_default();
        let address = *addresses.first().ok_or(Error::Io(ErrorKind::AddrNotAvailable))?;
        timed(self.socket.connect((address, port))).await.map_err(Error::Io)?;
        Ok(Timed(&mut self.socket))
    }

    async fn log_and_sleep(&mut self, error: Option<Error<ErrorKind>>, time_ms: u32) {
        if let Some(error) = error {
            println!("waiting {time_ms} ms after: {error}");
        }
        self.hang_up().await;
        Timer::after_millis(time_ms.into()).await;
    }
}

impl Board<'_> {
    /// Ends the connection. A socket that is only dropped tells the broker nothing, which then keeps it for 10 minutes.
    async fn hang_up(&mut self) {
        self.socket.abort();
        _ = timed(self.socket.flush()).await;
    }
}

/// A socket whose operations time out. smoltcp's timeout also aborts an idle socket today, but promises that only for
/// unacknowledged data, and the system of a frozen broker still acknowledges.
struct Timed<S>(S);

async fn timed<T, E: embedded_io_async::Error>(
    operation: impl Future<Output = Result<T, E>>,
) -> Result<T, ErrorKind> {
    with_timeout(TIMEOUT, operation)
        .await
        .or(Err(ErrorKind::TimedOut))?
        .map_err(|error| error.kind())
}

impl<S> ErrorType for Timed<S> {
    type Error = ErrorKind;
}

impl<S: Read> Read for Timed<S> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        timed(self.0.read(buffer)).await
    }
}

impl<S: Write> Write for Timed<S> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        timed(self.0.write(bytes)).await
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        timed(self.0.flush()).await
    }
}

async fn report(board: &mut Board<'_>) -> Result<(), Error<ErrorKind>> {
    // This board has no clock, so the topic needs `LogAppendTime`.
    let mut buffer = [0; 128];
    let mut writer = PartitionWriter::for_key("readings", KEY, &mut buffer).without_clock();
    for number in 0..u32::MAX {
        let text = heapless::format!(10; "{number}").unwrap_or_default();
        writer.push(Record {
            timestamp: -1,
            key: Some(KEY),
            value: Some(text.as_bytes()),
            ..Record::default()
        })?;
        println!("delivered {} {number}", send(board, &mut writer).await?);
        Timer::after_millis(100).await;
    }
    Ok(())
}

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    // TCP, DHCP and DNS take a socket each.
    static RESOURCES: ConstStaticCell<StackResources<3>> =
        ConstStaticCell::new(StackResources::new());
    let (ethernet, mut seed) = (qemu_board::start_hardware(), [0; 8]);
    qemu_board::fill_random(&mut seed);
    let dhcp = Config::dhcpv4(Default::default());
    let (network, runner) =
        embassy_net::new(ethernet, dhcp, RESOURCES.take(), u64::from_le_bytes(seed));
    spawner.spawn(qemu_board::run_network(runner).unwrap());
    network.wait_config_up().await;

    let (mut incoming, mut outgoing) = ([0; TCP_IN], [0; TCP_OUT]);
    let socket = TcpSocket::new(network, &mut incoming, &mut outgoing);
    let port = (&args::<16>().unwrap()).next().unwrap().unwrap().parse().unwrap();
    if let Err(error) = report(&mut Board { network, socket, bootstrap: ("127.0.0.1", port) }).await
    {
        println!("gave up after: {error}");
    }
    process::exit(1)
}
