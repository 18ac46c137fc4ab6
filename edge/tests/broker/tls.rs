//! Clients that connect over TLS to a real broker, which this test starts.

use embassy_futures::block_on;
use embassy_futures::select::{Either, select};
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_edge::{
    Cause, Config, Connect, Login, Memory, Ram, Record, Report, Status, Tls, TlsFault, Trouble,
};
use rand_core::OsRng;
use std::io;
use std::net::TcpStream;
use std::path::Path;
use std::process::Command;

/// Connects over sockets of the standard library, which block.
struct Network;

struct Socket(TcpStream);

impl Connect for Network {
    type Error = io::Error;
    type Connection<'a> = Socket;

    async fn connect<'a>(&'a mut self, host: &'a str, port: u16) -> io::Result<Socket> {
        TcpStream::connect((host, port)).map(Socket)
    }
}

impl ErrorType for Socket {
    type Error = io::Error;
}

impl Read for Socket {
    async fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        io::Read::read(&mut self.0, buffer)
    }
}

impl Write for Socket {
    async fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        io::Write::write(&mut self.0, bytes)
    }

    async fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Sends a record over TLS. Returns the status once the record is delivered, or there is trouble.
fn send(address: &str, authority: &[u8], incoming: &mut [u8]) -> Status {
    let mut memory: Memory<4096> = Memory::new();
    let login = Login::scram_sha256("alice", "alice-secret", [7; 16]);
    let (kafka, mut runner) =
        kafka_edge::new(&mut memory, Config { login, ..Config::new(address) });
    let mut outgoing = [0; 1_024];
    let network = Tls::new(Network, authority, OsRng, incoming, &mut outgoing);
    let sent = async {
        kafka.send("readings", Record::new(b"21.5")).await.unwrap();
        let mut report = kafka.report();
        // The first request creates the topic.
        while report.waiting() > 0 && !matches!(report.trouble, Some(Trouble::Unreachable(_))) {
            report = kafka.changed(report).await;
        }
        kafka.status()
    };
    match block_on(select(runner.run(network, Ram), sent)) {
        Either::First(never) => never,
        Either::Second(status) => status,
    }
}

/// Does the same on a host.
#[cfg(feature = "rustls")]
fn send_from_host(address: &str, authority: &[u8]) -> Status {
    use kafka_edge::host::{Client, Tls};

    let login = Login::scram_sha512("alice", "alice-secret", [7; 16]);
    let tls = Tls::with_authorities(authority).unwrap();
    let kafka = Client::with_tls(Config { login, ..Config::new(address) }, tls, Ram);
    kafka.send("readings", Record::new(b"21.5")).unwrap();
    let is_done = |report: &Report| {
        report.waiting() == 0 || matches!(report.trouble, Some(Trouble::Unreachable(_)))
    };
    while !is_done(&kafka.report()) {
        std::thread::sleep(std::time::Duration::from_millis(10));
    }
    kafka.status()
}

/// A broker, which stops when this is dropped.
struct Cluster<'t>(&'t Path);

impl Drop for Cluster<'_> {
    fn drop(&mut self) {
        run(self.0, &format!("{CLUSTER} stop $PWD/cluster"));
    }
}

pub(crate) const CLUSTER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tools/broker/cluster");

pub(crate) fn run(directory: &Path, command: &str) -> String {
    let output = Command::new("bash").args(["-euc", command]).current_dir(directory).output();
    let output = output.expect("bash is there");
    assert!(output.status.success(), "{command}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("prints text")
}

#[test]
#[ignore = "needs a broker: tools/broker/test"]
fn brokers_have_to_prove_who_they_are() {
    let directory = tempfile::tempdir().unwrap();
    run(
        directory.path(),
        r#"
        new() { # NAME SUBJECT [OPTION]...
            openssl req -x509 -days 2 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
                -keyout "$1.key" -out "$1.pem" -subj "/CN=$2" "${@:3}"
            openssl x509 -in "$1.pem" -outform der -out "$1.der"
        }
        new authority authority
        new other authority
        new stranger stranger
        new broker 127.0.0.1 -CA authority.pem -CAkey authority.key \
            -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE
        cat broker.key broker.pem authority.pem >keystore.pem
        "#,
    );
    let path = directory.path().display();
    let version = std::env::var("KAFKA_CODEC_VERSION").unwrap_or("4.4.0".into());
    let _cluster = Cluster(directory.path());
    let addresses = run(
        directory.path(),
        &format!(
            "{CLUSTER} start {version} {path}/cluster 1 \
             listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_SSL,CONTROLLER:PLAINTEXT \
             listener.name.sasl_plaintext.ssl.keystore.type=PEM \
             listener.name.sasl_plaintext.ssl.keystore.location={path}/keystore.pem"
        ),
    );
    let address = addresses.split_whitespace().nth(1).expect("prints two addresses");
    let certificate = |name| std::fs::read(directory.path().join(name)).unwrap();

    #[cfg(feature = "rustls")]
    {
        let report = send_from_host(address, &certificate("authority.pem"));
        assert_eq!(report.delivered, 1, "{report:?}");
        let wrong = send_from_host(address, &certificate("other.pem"));
        let other_name = address.replace("127.0.0.1", "localhost");
        let other_name = send_from_host(&other_name, &certificate("authority.pem"));
        let stranger = send_from_host(address, &certificate("stranger.pem"));
        for (report, fault) in [
            (wrong, TlsFault::BadCertificate),
            (stranger, TlsFault::UnknownCa),
            (other_name, TlsFault::WrongName),
        ] {
            assert_eq!(report.delivered, 0);
            assert_eq!(
                Report::from(&report).trouble,
                Some(Trouble::Unreachable(ErrorKind::InvalidData))
            );
            assert_eq!(report.problem.unwrap().cause(), Cause::Tls(fault, ErrorKind::InvalidData));
        }
    }

    let right = certificate("authority.der");
    let reports = [2_304, 4_352, 16_640].map(|len| send(address, &right, &mut vec![0; len]));
    let wrong = send(address, &certificate("other.der"), &mut [0; 4_352]);
    let other_name = send(&address.replace("127.0.0.1", "localhost"), &right, &mut [0; 4_352]);

    for report in reports {
        assert_eq!(report.delivered, 1, "{report:?}");
    }
    for report in [wrong, other_name] {
        assert_eq!(report.delivered, 0);
        assert_eq!(Report::from(&report).trouble, Some(Trouble::Unreachable(ErrorKind::Other)));
        assert_eq!(
            report.problem.unwrap().cause(),
            Cause::Tls(TlsFault::BadCertificate, ErrorKind::Other)
        );
    }
}
