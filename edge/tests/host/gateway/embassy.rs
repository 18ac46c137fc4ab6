//! `Gateway::serve` on two stacks of embassy-net, through reboots.

use super::{BOOTSTRAP, RECORDS, TOPIC, cluster, records};
use embassy_futures::join::join_array;
use embassy_futures::select::{select, select3};
use embassy_net::{Stack, tcp::TcpSocket};
use embassy_time::{Duration, Instant, Timer, with_timeout};
use embedded_io::{Read, Write};
use embedded_io_async::{Error, ErrorKind};
use kafka_codec::api;
use kafka_codec::gateway::{Brokers, End, Gateway, Site, Upstream};
use kafka_edge::{Connect, EmbassyTcp};
use kafka_sim::Cluster;
use std::cell::RefCell;
use std::net::Ipv4Addr;
use test_support::embassy_link;

struct Plant(RefCell<Brokers<'static, 4>>);

impl Site<4> for Plant {
    fn with_brokers<R>(&self, access: impl FnOnce(&mut Brokers<'_, 4>) -> R) -> R {
        access(&mut self.0.borrow_mut())
    }

    fn now_ms(&self) -> u64 {
        Instant::now().as_millis()
    }

    async fn sleep(&self, ms: u32) {
        Timer::after_millis(ms.into()).await
    }
}

/// Lets the gateway use a connector of `kafka-edge`: `EmbassyTcp`, or `Tls` around it.
pub(super) struct Network<C>(pub(super) C);

impl<C: Connect> Upstream for Network<C> {
    type Connection<'a>
        = C::Connection<'a>
    where
        C: 'a;

    async fn connect<'a>(
        &'a mut self,
        host: &'a str,
        port: u16,
    ) -> Result<Self::Connection<'a>, ErrorKind> {
        self.0.connect(host, port).await.map_err(|error| error.kind())
    }

    // These connections cannot close one side.
    fn shut_down(_: &mut Self::Connection<'_>) -> bool {
        false
    }
}

/// Serves one client after the other on `port`. Clients know this device as `host`.
async fn connection(stack: Stack<'_>, plant: &Plant, host: &str, port: u16, log: impl Fn(End)) {
    let ([a, b, c, d], mut buffer) = (&mut [[0; 1024]; 4], [0; 4096]);
    let mut client = TcpSocket::new(stack, a, b);
    client.set_nagle_enabled(false);
    let mut network = Network(EmbassyTcp::new(stack, c, d));
    let mut gateway: Gateway = Gateway::new(api::find_api, host, &mut buffer)
        .only_topics(&|topic| topic.starts_with("plant."));
    loop {
        if client.accept(port).await.is_ok() {
            let end = gateway.serve(&mut client, port, &mut network, plant).await;
            log(end);
            match end.needs_reset() {
                true => client.abort(),
                false => client.close(),
            }
            _ = with_timeout(Duration::from_secs(2), client.flush()).await;
        }
        client.abort();
        network.0.close().await;
    }
}

/// Connects one client after the other to a simulated broker.
async fn broker(stack: Stack<'_>, cluster: &Cluster, port: u16) {
    use embedded_io_async::Write as _;
    let [incoming, outgoing, bytes] = &mut [[0; 1_024]; 3];
    let mut socket = TcpSocket::new(stack, incoming, outgoing);
    loop {
        socket.accept(port).await.unwrap();
        let mut stream = cluster.connect(&format!("v4.test:{port}")).unwrap();
        stream.set_read_timeout(Duration::from_millis(100).into());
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
            let plant = Plant(RefCell::new(Brokers::new(BOOTSTRAP, 19_000).unwrap()));
            let ends = RefCell::new(Vec::new());
            let log = |end| ends.borrow_mut().push(end);
            let gateway = ports.map(|port| connection(device, &plant, "192.0.2.1", port, log));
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
        let plant = Plant(RefCell::new(Brokers::new(BOOTSTRAP, 19_000).unwrap()));
        let log = |end| assert_eq!(end, End::Unreachable(ErrorKind::ConnectionRefused));
        let client = async {
            let [incoming, outgoing] = &mut [[0; 1_024]; 2];
            let mut socket = TcpSocket::new(server, incoming, outgoing);
            socket.connect((Ipv4Addr::new(192, 0, 2, 1), 19_000)).await.unwrap();
            assert!(socket.read(&mut [0]).await.is_err());
        };
        select(connection(device, &plant, "192.0.2.1", 19_000, log), client).await;
    });
}
