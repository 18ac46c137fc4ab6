//! The programs of the gateway's guides. Those for tokio and for a main loop run here, through reboots, and the firmware runs
//! in QEMU.

#[expect(dead_code, unreachable_pub, reason = "the file is a copy of the guide's code")]
mod computer;
#[expect(unreachable_pub, reason = "the file is a copy of the guide's code")]
mod polled;

use super::{BOOTSTRAP, RECORDS, TOPIC, cluster, records};
use crate::broker::PATIENCE;
use embassy_futures::yield_now;
use embedded_io::{ErrorKind, ErrorType, Read, ReadReady, Write, WriteReady};
use kafka_codec::Connection;
use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::gateway::{Brokers, End, Gateway, Site, Upstream};
use kafka_codec::session::sasl::{Mechanism, Scram, ScramKey, Sha256};
use kafka_edge::host::Client;
use kafka_edge::{Record, Start};
use kafka_sim::{Cluster, Stream};
use polled::Polled;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeSet, VecDeque};
use std::pin::pin;
use std::time::Duration;
use test_support::items::{HostItems, Item};

#[test]
fn the_guide_shows_these_programs() {
    let guide = include_str!("../../../../docs/proxies.md");
    // The first line leads to the example's file, which a user copies.
    let (_, program) = include_str!("guide/computer.rs").split_once('\n').unwrap();
    assert!(guide.contains(&format!("```rust,ignore\n{program}```")));
    let rustdoc = include_str!("../../../../src/gateway/serve.rs");
    let rustdoc = rustdoc.replace("    /// ", "").replace("    ///", "");
    assert!(rustdoc.contains(&format!("```\n{}```", include_str!("guide/polled.rs"))));
    let readme = include_str!("../../../../firmware/gateway/README.md");
    let excerpt = readme.split_once("```rust,ignore\n").unwrap().1.split_once("```").unwrap().0;
    assert!(include_str!("../../../../firmware/gateway/src/main.rs").contains(excerpt));
}

#[test]
fn a_client_reaches_all_brokers_through_restarts_of_the_program_for_tokio() {
    let (brokers, port) = (&*crate::start_cluster(3).leak(), crate::free_ports(9));
    let address = format!("127.0.0.1:{port}");
    let kafka = Client::new(&address);
    let mut readings = kafka.subscribe(TOPIC, Start::Oldest).unwrap();
    for boot in 0..2 {
        // Dropping the runtime closes all sockets.
        let runtime = tokio::runtime::Runtime::new().unwrap();
        runtime.spawn(async move { computer::run(brokers, port).await.unwrap() });
        let mut keys = BTreeSet::from_iter((0..20).map(|key| vec![boot, key]));
        for key in &keys {
            kafka.send(TOPIC, Record::keyed(key, b"20.5")).unwrap();
        }
        while !keys.is_empty() {
            match readings.item_within(PATIENCE) {
                Some(Item::Record(record)) => assert!(keys.remove(record.key.as_ref().unwrap())),
                other => panic!("{other:?}"),
            }
        }

        let (mut incoming, mut outgoing) = ([0; 2_000], [0; 200]);
        let mut connection =
            Connection::connect(&address, "me", &mut incoming, &mut outgoing).unwrap();
        for broker in connection.call(&MetadataRequest::default()).unwrap().brokers {
            assert_eq!(broker.port, i32::from(port) + 1 + broker.node_id % 8);
        }
    }
}

/// Firmware without an executor, which logs in with SCRAM.
struct Board<'c>(&'c Cluster, RefCell<Brokers<'static, 4>>, Cell<ScramKey>);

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
        Some(
            Scram::<Sha256>::new("gateway", "secret", [(); 15].map(|()| fastrand::u8(..)))
                .keeping(&self.2),
        )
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

    // A simulated stream cannot close one side.
    fn shut_down(_: &mut Polled<Socket>) -> bool {
        false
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
        let board = &Board(
            &cluster,
            RefCell::new(Brokers::new(BOOTSTRAP, 19_000).unwrap()),
            Cell::default(),
        );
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
