//! `Gateway::serve` under `tokio::spawn`, with the broker behind rustls on a narrow link, and behind embedded-tls.

use super::embassy::Network;
use super::{TOPIC, produce};
use crate::broker::{PATIENCE, wait_until};
use embedded_io_adapters::tokio_1::FromTokio;
use embedded_io_async::ErrorKind;
use kafka_codec::gateway::{Brokers, End, Gateway, Site, Upstream};
use kafka_edge::host::Client;
use kafka_edge::tls::{MAX_RECORD_LEN, P256, Settings};
use kafka_edge::{Record, Start, Tcp, Tls};
use rand_core::OsRng;
use rustls::crypto::aws_lc_rs;
use rustls::{ClientConfig, RootCertStore};
use std::io::Write;
use std::pin::Pin;
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant};
use test_support::items::HostItems;
use test_support::network;
use tokio::io::{AsyncWrite, DuplexStream};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::{TlsConnector, client::TlsStream};

struct Plant {
    brokers: Mutex<Brokers<'static, 1>>,
    start: Instant,
    /// The certificate of the authority, in DER.
    root: Vec<u8>,
    ends: Mutex<Vec<End>>,
}

impl Site<1> for Plant {
    fn with_brokers<R>(&self, access: impl FnOnce(&mut Brokers<'_, 1>) -> R) -> R {
        access(&mut self.brokers.lock().unwrap())
    }

    fn now_ms(&self) -> u64 {
        self.start.elapsed().as_millis() as u64
    }

    async fn sleep(&self, ms: u32) {
        tokio::time::sleep(Duration::from_millis(ms.into())).await
    }
}

impl Plant {
    async fn serve(&self, client: TcpStream, port: u16, mut upstream: impl Upstream) {
        let mut buffer = [0; 4_096];
        let mut gateway: Gateway =
            Gateway::new(kafka_codec::api::find_api, "127.0.0.1", &mut buffer);
        client.set_nodelay(true).unwrap();
        let end = gateway.serve(FromTokio::new(client), port, &mut upstream, self).await;
        self.ends.lock().unwrap().push(end);
    }
}

/// Connects with rustls over a link that takes 100 bytes at a time, so that each write leaves a rest in rustls.
struct Narrow(&'static [u8]);

impl Upstream for Narrow {
    type Connection<'a> = FromTokio<TlsStream<DuplexStream>>;

    async fn connect(&mut self, host: &str, port: u16) -> Result<Self::Connection<'_>, ErrorKind> {
        let mut socket = TcpStream::connect((host, port)).await.unwrap();
        socket.set_nodelay(true).unwrap();
        let (near, mut far) = tokio::io::duplex(100);
        tokio::spawn(async move { tokio::io::copy_bidirectional(&mut far, &mut socket).await });
        let mut roots = RootCertStore::empty();
        roots.add(self.0.into()).unwrap();
        let config = ClientConfig::builder_with_provider(aws_lc_rs::default_provider().into());
        let config = config.with_safe_default_protocol_versions().unwrap();
        let config = config.with_root_certificates(roots).with_no_client_auth();
        let name = host.to_owned().try_into().unwrap();
        Ok(FromTokio::new(TlsConnector::from(Arc::new(config)).connect(name, near).await.unwrap()))
    }

    fn shut_down(broker: &mut Self::Connection<'_>) -> bool {
        let link = Pin::new(broker.inner_mut().get_mut().0);
        matches!(link.poll_shutdown(&mut Context::from_waker(Waker::noop())), Poll::Ready(Ok(())))
    }
}

/// Starts a broker with TLS and a gateway that calls `spawn` for each client, and passes records both ways.
fn check(spawn: fn(&'static Plant, TcpStream, u16)) {
    let directory = tempfile::tempdir().unwrap();
    for arguments in ["root P-256", "broker P-256 root IP:127.0.0.1"] {
        let issue = concat!(env!("CARGO_MANIFEST_DIR"), "/../tools/scripts/issue-certificate");
        let output =
            Command::new(issue).args(arguments.split(' ')).current_dir(&directory).output();
        assert!(output.unwrap().status.success());
    }
    let read = |name| std::fs::read(directory.path().join(name)).unwrap();
    let broker = crate::tls::broker_with(&read("broker.store"));
    broker.cluster(|it| it.create_topic(TOPIC, 1));

    let first = crate::free_ports(2);
    let brokers = Mutex::new(Brokers::new(broker.address.clone().leak(), first).unwrap());
    let plant =
        Plant { brokers, start: Instant::now(), root: read("root.der"), ends: Mutex::default() };
    let (plant, runtime) = (&*Box::leak(Box::new(plant)), tokio::runtime::Runtime::new().unwrap());
    for port in [first, first + 1] {
        let listener = runtime.block_on(TcpListener::bind(("127.0.0.1", port))).unwrap();
        runtime.spawn(async move {
            loop {
                spawn(plant, listener.accept().await.unwrap().0, port);
            }
        });
    }

    let mut socket = std::net::TcpStream::connect(("127.0.0.1", first)).unwrap();
    socket.write_all(&produce(0, 0, b"20.5").repeat(20)).unwrap();
    drop(socket);
    wait_until(|| *plant.ends.lock().unwrap() == [End::Closed]);
    assert_eq!(broker.cluster(|it| it.end_offset(TOPIC, 0)), 20);

    let (kafka, large) = (Client::new(&format!("127.0.0.1:{first}")), vec![7; 300_000]);
    kafka.send(TOPIC, Record::new(&large)).unwrap();
    let mut readings = kafka.subscribe(TOPIC, Start::Oldest).unwrap();
    for value in std::iter::repeat_n(&b"20.5"[..], 20).chain([&large[..]]) {
        assert!(readings.item_within(PATIENCE).unwrap().record().value == value);
    }
    assert!(plant.ends.lock().unwrap().iter().all(|end| *end == End::Closed));
}

#[test]
fn records_pass_rustls_on_a_narrow_link() {
    check(|plant, client, port| _ = tokio::spawn(plant.serve(client, port, Narrow(&plant.root))));
}

#[test]
fn records_pass_embedded_tls() {
    check(|plant, client, port| {
        // The connectors for devices are not `Send`.
        let runtime = tokio::runtime::Handle::current();
        std::thread::spawn(move || {
            let (mut incoming, mut outgoing) = ([0; MAX_RECORD_LEN], [0; 1_024]);
            let roots = [&plant.root[..]];
            let settings = Settings::new(&roots, &[P256]).unwrap();
            let tcp = Tcp::new(network::Network, network::Network);
            let tls = Tls::with_settings(tcp, settings, OsRng, &mut incoming, &mut outgoing);
            let tls = tls.without_date_checks();
            runtime.block_on(plant.serve(client, port, Network(tls)));
        });
    });
}
