//! The tutorial's TLS, as it is printed, with rustls before kafka-sim. Once a write or flush of a socket has not finished,
//! `embedded-tls` would seal the next record with the same nonce, so the socket must get none.

use crate::simulated::{Socket, World};
use crate::tutorial::connect::{connect, encrypt};
use crate::tutorial::write::write;
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_codec::record::{PartitionWriter, Record};
use kafka_codec::session::io::{Error, Timed};
use kafka_codec::{AsyncConnection, Remedy};
use kafka_edge::tls::MAX_RECORD_LEN;
use kafka_edge::{Cause, Connect, TlsFault};
use kafka_sim::Cluster;
use rand_core::OsRng;
use rustls::pki_types::{PrivateKeyDer, pem::PemObject};
use rustls::{ServerConfig, ServerConnection};
use std::cell::Cell;
use std::io::{Read as _, Write as _};
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

const HOUR: Duration = Duration::from_secs(3_600);
const HOST: &str = "localhost";
const PORT: u16 = 9092;

/// A broker with TLS and a login, and the network that leads to it.
struct Site {
    world: World,
    config: Arc<ServerConfig>,
    root: Vec<u8>,
    /// The number of writes and flushes after handshakes that succeed before the one with this error. Without an error, that
    /// one is pending until it is cancelled.
    fault: Cell<Option<(usize, Option<ErrorKind>)>>,
}

impl Site {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let issue = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tools/scripts/issue-certificate");
        for arguments in [&["root", "P-256"][..], &["broker", "P-256", "root", "DNS:localhost"]] {
            let output = Command::new(issue).args(arguments).current_dir(&directory).output();
            assert!(output.as_ref().unwrap().status.success(), "{output:?}");
        }
        let read = |name| std::fs::read(directory.path().join(name)).unwrap();
        let key = PrivateKeyDer::from_pem_slice(&read("broker.key")).unwrap();
        let provider = rustls::crypto::aws_lc_rs::default_provider();
        let config = ServerConfig::builder_with_provider(provider.into());
        let config = config.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
        let config = config.with_single_cert(vec![read("broker.der").into()], key).unwrap();

        let users = vec![("alice".into(), "secret".into())];
        let cluster = Cluster::new(kafka_sim::Settings { brokers: 1, users, ..Default::default() });
        cluster.create_topic("readings", 1);
        cluster.create_topic("commands", 1);
        let world = World::new(cluster);
        Self { world, config: config.into(), root: read("root.der"), fault: Cell::new(None) }
    }
}

impl<'s> Connect for &'s Site {
    type Error = ErrorKind;
    type Connection<'a>
        = Proxy<'s>
    where
        Self: 'a;

    async fn connect(&mut self, _: &str, port: u16) -> Result<Proxy<'s>, ErrorKind> {
        let broker = self.world.connect(&format!("{HOST}:{port}")).unwrap();
        let tls = ServerConnection::new(self.config.clone()).unwrap();
        Ok(Proxy { site: self, tls, broker, is_counted: false, has_failed: false })
    }
}

/// The device's socket, which decrypts for the broker. Like a modem, it has sent the bytes of a write that fails.
pub(crate) struct Proxy<'s> {
    site: &'s Site,
    tls: ServerConnection,
    broker: Socket<'s>,
    /// `true` from the first request on.
    is_counted: bool,
    has_failed: bool,
}

impl Proxy<'_> {
    async fn finish(&mut self) -> Result<(), ErrorKind> {
        let Some((calls, error)) = self.site.fault.get().filter(|_| self.is_counted) else {
            return Ok(());
        };
        self.site.fault.set(calls.checked_sub(1).map(|calls| (calls, error)));
        self.has_failed = calls == 0;
        match error {
            _ if calls > 0 => Ok(()),
            Some(kind) => Err(kind),
            None => std::future::pending().await,
        }
    }
}

impl ErrorType for Proxy<'_> {
    type Error = ErrorKind;
}

impl Read for Proxy<'_> {
    async fn read(&mut self, mut buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        if !self.tls.wants_write() {
            let mut response = [0; 1_024];
            let read = self.broker.read(&mut response).await;
            let len = read.map_err(|error| embedded_io::Error::kind(&error))?;
            self.tls.writer().write_all(&response[..len]).unwrap();
        }
        Ok(self.tls.write_tls(&mut buffer).unwrap())
    }
}

impl Write for Proxy<'_> {
    async fn write(&mut self, mut record: &[u8]) -> Result<usize, ErrorKind> {
        assert!(!self.has_failed, "a record follows one that has not finished");
        let len = self.tls.read_tls(&mut record).unwrap();
        self.tls.process_new_packets().unwrap();
        let mut request = vec![];
        let _ = self.tls.reader().read_to_end(&mut request);
        self.is_counted |= !request.is_empty();
        self.broker.write_all(&request).await.unwrap();
        self.finish().await.map(|()| len)
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        self.finish().await
    }
}

/// Returns the real time, since the certificates have its dates.
fn unix_ms() -> i64 {
    UNIX_EPOCH.elapsed().unwrap().as_millis() as i64
}

#[test]
fn no_record_follows_a_write_of_the_login_that_does_not_finish() {
    let site = &Site::new();
    let (roots, buffers) = ([&site.root[..]], &mut ([0; MAX_RECORD_LEN], [0; 1_024]));
    let tls = &mut encrypt(site, &roots, OsRng, buffers).unwrap();
    let mut attempt = || {
        site.world.run(HOUR, async {
            let socket = connect(tls, HOST, PORT, unix_ms(), "alice", "secret").await?;
            write(socket, b"21.5", site.world.cluster.timestamp()).await
        })
    };
    for error in [Some(ErrorKind::Interrupted), Some(ErrorKind::TimedOut), None] {
        // ApiVersions, SaslHandshake and SaslAuthenticate each take a write and a flush.
        for calls in 0..6 {
            site.fault.set(Some((calls, error)));
            let remedy = attempt().map(|result| result.unwrap_err().remedy());
            assert_eq!((remedy, site.fault.get()), (error.map(|_| Remedy::Locate), None));
        }
    }
    assert_eq!(attempt(), Some(Ok(0)));
}

#[test]
fn the_certificate_of_the_broker_is_verified() {
    const YEAR_MS: i64 = 365 * 86_400_000;
    let (site, other) = (&Site::new(), Site::new());
    for (root, host, time, expected) in [
        (&other.root, HOST, unix_ms(), TlsFault::UnknownCa),
        (&site.root, "other.test", unix_ms(), TlsFault::WrongName),
        (&site.root, HOST, unix_ms() + YEAR_MS, TlsFault::Expired),
    ] {
        let (roots, buffers) = ([&root[..]], &mut ([0; MAX_RECORD_LEN], [0; 1_024]));
        let tls = &mut encrypt(site, &roots, OsRng, buffers).unwrap();
        let result = site.world.run(HOUR, connect(tls, host, PORT, time, "alice", "secret"));
        let error = result.unwrap().err().unwrap();
        assert!(matches!(error, Error::Io(Cause::Tls(fault, _)) if fault == expected), "{error}");
    }
}

#[test]
fn a_timed_socket_ends_a_write_that_hangs_and_the_next_connection_delivers() {
    let (site, buffer) = (&Site::new(), &mut [0; 100]);
    let (roots, buffers) = ([&site.root[..]], &mut ([0; MAX_RECORD_LEN], [0; 1_024]));
    let tls = &mut encrypt(site, &roots, OsRng, buffers).unwrap();
    let writer = &mut PartitionWriter::new("readings", 0, buffer);
    let mut attempt = |writer: &mut PartitionWriter<'_>, fault| {
        let result = site.world.run(HOUR, async {
            let socket = connect(tls, HOST, PORT, unix_ms(), "alice", "secret").await.unwrap();
            site.fault.set(fault);
            let socket = Timed(socket, || site.world.sleep(30_000));
            let (incoming, outgoing) = (&mut [0; 512], &mut [0; 512]);
            AsyncConnection::new(socket, "boiler-7", incoming, outgoing).deliver(writer).await
        });
        result.unwrap().map_err(|error| error.remedy())
    };
    // Metadata and Produce each take a write and a flush.
    let faults = (0..4).flat_map(|calls| [(calls, None), (calls, Some(ErrorKind::Interrupted))]);
    for (offset, fault) in (0..).zip(faults) {
        let timestamp = site.world.cluster.timestamp();
        writer.push(Record { timestamp, ..Record::default() }).unwrap();
        assert_eq!(attempt(writer, Some(fault)), Err(Remedy::Locate), "{fault:?}");
        assert_eq!(attempt(writer, None), Ok(offset), "{fault:?}");
    }
}
