//! The programs of docs/proxies.md, on the stacks that they name, through reboots.

#[expect(unreachable_pub, reason = "the file is a copy of the guide's code")]
pub(super) mod embassy;
#[expect(unreachable_pub, reason = "the file is a copy of the guide's code")]
mod polled;

use super::{TOPIC, produce};
use embassy_futures::join::join_array;
use embassy_futures::select::{select, select3};
use embassy_futures::yield_now;
use embassy_net::{Stack, tcp::TcpSocket};
use embedded_io::{ErrorKind, ErrorType, Read, ReadReady, Write, WriteReady};
use kafka_codec::exchange::{Brokers, End, Gateway, Site, Upstream};
use kafka_codec::session::sasl::{Mechanism, Scram, Sha256};
use kafka_sim::{Cluster, Settings, Stream};
use polled::Polled;
use std::cell::RefCell;
use std::collections::VecDeque;
use std::net::Ipv4Addr;
use std::pin::pin;
use std::time::Duration;
use test_support::embassy_link;

#[test]
fn the_guide_shows_these_programs() {
    let guide = include_str!("../../../../docs/proxies.md");
    for program in [include_str!("guide/embassy.rs"), include_str!("guide/polled.rs")] {
        assert!(guide.contains(&format!("```rust\n{program}```")), "{program}");
    }
}

/// The first address has no broker.
const BOOTSTRAP: &str = "v4.test:9000,v4.test:9092";
const RECORDS: usize = 20;

/// Returns a cluster of two brokers, and the port of the gateway for the leader of each of its two partitions.
fn cluster(users: &[(String, String)]) -> (Cluster, [u16; 2]) {
    let (host, users) = ("v4.test".into(), users.into());
    let cluster = Cluster::new(Settings { brokers: 2, host, users, ..Settings::default() });
    cluster.create_topic(TOPIC, 2);
    let ports = [0, 1].map(|partition| 19_001 + cluster.leader(TOPIC, partition).unwrap() as u16);
    assert_ne!(ports[0], ports[1]);
    (cluster, ports)
}

/// Returns records that need several reads and writes, and no response.
fn records(partition: i32) -> Vec<u8> {
    produce(partition, 0, &[7; 700]).repeat(RECORDS)
}

/// Connects one client after the other to a simulated broker.
async fn broker(stack: Stack<'_>, cluster: &Cluster, port: u16) {
    use embedded_io_async::Write as _;
    let [incoming, outgoing, bytes] = &mut [[0; 1_024]; 3];
    let mut socket = TcpSocket::new(stack, incoming, outgoing);
    loop {
        socket.accept(port).await.unwrap();
        let mut stream = cluster.connect(&format!("v4.test:{port}")).unwrap();
        stream.set_read_timeout(Duration::from_millis(100));
        while let Ok(len @ 1..) = socket.read(bytes).await {
            stream.write_all(&bytes[..len]).unwrap();
            while let Ok(len @ 1..) = stream.read(bytes) {
                socket.write_all(&bytes[..len]).await.unwrap();
            }
        }
        socket.abort();
        _ = socket.flush().await;
    }
}

#[test]
fn on_embassy_net_records_with_acks_0_reach_their_leader_right_after_a_reboot() {
    use embedded_io_async::Write as _;
    let (cluster, ports) = cluster(&[]);
    embassy_link::run(async |device, server, _| {
        for (boot, partition) in (1..).zip([0, 1, 0, 1]) {
            let plant = embassy::Plant(RefCell::new(Brokers::new(BOOTSTRAP, 19_000).unwrap()));
            let ends = RefCell::new(Vec::new());
            let log = |end| ends.borrow_mut().push(end);
            let gateway =
                ports.map(|port| embassy::connection(device, &plant, "192.0.2.1", port, log));
            let brokers = [9092, 9092, 9093].map(|port| broker(server, &cluster, port));
            let client = async {
                let [incoming, outgoing] = &mut [[0; 1_024]; 2];
                let mut socket = TcpSocket::new(server, incoming, outgoing);
                socket.connect((Ipv4Addr::new(192, 0, 2, 1), ports[partition])).await.unwrap();
                socket.write_all(&records(partition as i32)).await.unwrap();
                socket.close();
                assert_eq!(socket.read(&mut [0]).await, Ok(0));
            };
            select3(join_array(gateway), join_array(brokers), client).await;
            let stored = cluster.end_offset(TOPIC, 0) + cluster.end_offset(TOPIC, 1);
            assert_eq!((ends.take(), stored as usize), (vec![End::Closed], boot * RECORDS));
        }
    });
}

#[test]
fn on_embassy_net_a_client_is_reset_while_the_cluster_is_down() {
    embassy_link::run(async |device, server, _| {
        let plant = embassy::Plant(RefCell::new(Brokers::new(BOOTSTRAP, 19_000).unwrap()));
        let log = |end| assert_eq!(end, End::Unreachable(ErrorKind::ConnectionRefused));
        let client = async {
            let [incoming, outgoing] = &mut [[0; 1_024]; 2];
            let mut socket = TcpSocket::new(server, incoming, outgoing);
            socket.connect((Ipv4Addr::new(192, 0, 2, 1), 19_000)).await.unwrap();
            assert!(socket.read(&mut [0]).await.is_err());
        };
        select(embassy::connection(device, &plant, "192.0.2.1", 19_000, log), client).await;
    });
}

/// Firmware without an executor, which logs in with SCRAM.
struct Board<'c>(&'c Cluster, RefCell<Brokers<'static, 4>>);

impl Site<4> for Board<'_> {
    fn with_brokers<R>(&self, access: impl FnOnce(&mut Brokers<'_, 4>) -> R) -> R {
        access(&mut self.1.borrow_mut())
    }

    fn now_ms(&self) -> u64 {
        self.0.now().as_millis() as u64
    }

    async fn sleep(&self, ms: u32) {
        let end = self.now_ms() + u64::from(ms);
        while self.now_ms() < end {
            yield_now().await;
        }
    }

    fn login(&self) -> Option<impl Mechanism> {
        Some(Scram::<Sha256>::new("gateway", "secret", [(); 15].map(|()| fastrand::u8(..))))
    }
}

impl Upstream for &Board<'_> {
    type Connection<'a>
        = Polled<Socket>
    where
        Self: 'a;

    async fn connect(&mut self, host: &str, port: u16) -> Result<Polled<Socket>, ErrorKind> {
        let stream = self.0.try_connect(&format!("{host}:{port}"));
        stream.map(|stream| Polled(Socket::Broker(stream))).map_err(|error| error.kind().into())
    }
}

enum Socket {
    /// The bytes that a client has sent before it has closed its side.
    Client(VecDeque<u8>),
    Broker(Stream),
}

impl ErrorType for Socket {
    type Error = std::io::Error;
}

impl ReadReady for Socket {
    fn read_ready(&mut self) -> std::io::Result<bool> {
        Ok(!matches!(self, Self::Broker(stream) if !stream.is_readable()))
    }
}

impl Read for Socket {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        match self {
            Self::Client(bytes) => std::io::Read::read(bytes, buffer),
            Self::Broker(stream) => stream.read(buffer),
        }
    }
}

impl WriteReady for Socket {
    fn write_ready(&mut self) -> std::io::Result<bool> {
        Ok(fastrand::bool())
    }
}

impl Write for Socket {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        let Self::Broker(stream) = self else { panic!("acks 0 has no response") };
        stream.write(bytes)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

#[test]
fn a_main_loop_serves_two_clients_at_a_time() {
    fastrand::seed(1);
    let (cluster, ports) = cluster(&[("gateway".into(), "secret".into())]);
    cluster.enable_sasl_mechanism(kafka_sim::Mechanism::ScramSha256);
    for boot in 1..=2 {
        let board = &Board(&cluster, RefCell::new(Brokers::new(BOOTSTRAP, 19_000).unwrap()));
        let ends = &RefCell::new(Vec::new());
        let [first, second] = [0, 1].map(|partition| async move {
            let mut buffer = [0; 2_048];
            let mut gateway: Gateway =
                Gateway::new(kafka_codec::api::find_api, "board", &mut buffer);
            let client = Polled(Socket::Client(records(partition).into()));
            let end = gateway.serve(client, ports[partition as usize], &mut &*board, board).await;
            ends.borrow_mut().push(end);
            std::future::pending().await
        });
        let (mut first, mut second) = (pin!(first), pin!(second));
        for _ in 0..2_000 {
            cluster.advance(Duration::from_millis(1));
            polled::poll_all(&mut [first.as_mut(), second.as_mut()]);
        }
        let stored = [0, 1].map(|partition| cluster.end_offset(TOPIC, partition) as usize);
        assert_eq!((ends.take(), stored), (vec![End::Closed; 2], [boot * RECORDS; 2]));
    }
}
