//! The connectors over embassy-net. No packet leaves the process.

use embassy_futures::join::join;
use embassy_futures::select::{Either, select};
use embassy_net::Stack;
use embassy_net::dns::DnsSocket;
use embassy_net::tcp::TcpSocket;
use embassy_net::tcp::client::{TcpClient, TcpClientState};
use embedded_io_async::{ErrorKind, Write as _};
use kafka_edge::{
    Cause, Connect, EmbassyTcp, Memory, Options, Ram, Record, Runner, Tcp, Tls, TlsFault,
};
use kafka_sim::{Cluster, Settings};
use rand_core::OsRng;
use std::io::{Read as _, Write as _};
use test_support::embassy_link::{self, FIN, RST, SYN, Wire};

const PORT: u16 = 9092;

fn buffer() -> &'static mut [u8] {
    vec![0; 2_304].leak()
}

fn embassy(stack: Stack<'_>) -> EmbassyTcp<'_> {
    EmbassyTcp::new(stack, buffer(), buffer())
}

fn generic(stack: Stack<'_>) -> impl Connect<Error = ErrorKind> {
    let sockets = Box::leak(Box::new(TcpClientState::<1, 512, 512>::new()));
    Tcp::new(TcpClient::new(stack, sockets), DnsSocket::new(stack))
}

fn tls(stack: Stack<'_>) -> impl Connect {
    Tls::with_authority(embassy(stack), b"", OsRng, buffer(), buffer()).without_date_checks()
}

/// Returns the runner of a client that has a record to send.
fn runner() -> Runner<'static> {
    let memory = Box::leak(Box::new(Memory::<4096>::new()));
    let (kafka, runner) = kafka_edge::with_options(memory, Options::new("v4.test:9092"));
    kafka.try_send("readings", Record::new(b"1")).unwrap();
    runner
}

async fn accept(server: Stack<'_>) -> TcpSocket<'_> {
    let mut socket = TcpSocket::new(server, buffer(), buffer());
    socket.accept(PORT).await.unwrap();
    socket
}

/// Accepts a connection, and reads its first request.
async fn accept_request(server: Stack<'_>) -> TcpSocket<'_> {
    let mut socket = accept(server).await;
    socket.read(&mut [0; 1_024]).await.unwrap();
    socket
}

/// Waits until the device has closed or reset the connection.
async fn closed(mut socket: TcpSocket<'_>) {
    while let Ok(1..) = socket.read(&mut [0; 1_024]).await {}
}

/// Connects to the server, and returns the IP versions that were tried.
async fn dial(network: &mut impl Connect, host: &str, server: Stack<'_>, wire: &Wire) -> Vec<u8> {
    join(accept(server), async {
        let _connection = network.connect(host, PORT).await.expect(host);
        // Lets the stack complete the handshake.
        embassy_time::Timer::after_millis(1).await;
    })
    .await;
    network.close().await;
    let attempts = wire.flags.take().into_iter().filter(|(_, flag)| *flag == SYN);
    attempts.map(|(version, _)| version).collect()
}

#[test]
fn each_upload_ends_with_fin() {
    embassy_link::run(async |device, server, wire| {
        let cluster =
            Cluster::new(Settings { brokers: 1, host: "v4.test".into(), ..Settings::default() });
        cluster.create_topic("readings", 1);
        let broker = async || {
            let (mut socket, mut bytes) = (accept(server).await, [0; 2_048]);
            let mut stream = cluster.connect("v4.test:9092").unwrap();
            stream.set_read_timeout(std::time::Duration::from_millis(100));
            while let len @ 1.. = socket.read(&mut bytes).await.unwrap() {
                stream.write_all(&bytes[..len]).unwrap();
                while let Ok(len @ 1..) = stream.read(&mut bytes) {
                    socket.write_all(&bytes[..len]).await.unwrap();
                }
            }
            socket.close();
            socket.flush().await.unwrap();
        };
        let mut memory: Memory<4096> = Memory::new();
        let (kafka, mut runner) =
            kafka_edge::with_options(&mut memory, Options::new("v4.test:9092"));
        let mut network = embassy(device);
        for value in [b"1", b"2"] {
            kafka.try_send("readings", Record::new(value)).unwrap();
            join(broker(), runner.run_until(&mut network, Ram, kafka.flush())).await;
            assert_eq!(wire.flags.take(), [(4, SYN), (4, FIN)]);
        }
        assert_eq!(cluster.values("readings", 0), [b"1", b"2"]);
    });
}

#[test]
fn a_stop_closes_the_connection() {
    embassy_link::run(async |device, server, _| {
        closed(runner().run_until(embassy(device), Ram, accept_request(server)).await).await;
        closed(runner().run_until(tls(device), Ram, accept_request(server)).await).await;
        let networks = [embassy(device), embassy(device)];
        closed(runner().run_on_until(networks, Ram, accept_request(server)).await).await;
    });
}

#[test]
fn a_failure_closes_the_connection() {
    embassy_link::run(async |device, server, _| {
        let broker = async || {
            let mut socket = accept_request(server).await;
            socket.write_all(&[0xff; 20]).await.unwrap();
            closed(socket).await;
        };
        select(broker(), runner().run(embassy(device), Ram)).await;
        select(broker(), runner().run(tls(device), Ram)).await;
    });
}

#[test]
fn a_broker_that_keeps_its_side_open_is_reset() {
    embassy_link::run(async |device, server, wire| {
        let mut network = embassy(device);
        let (_socket, connection) = join(accept(server), network.connect("192.0.2.2", PORT)).await;
        drop(connection);
        network.close().await;
        assert_eq!(wire.flags.take(), [(4, SYN), (4, FIN), (4, RST)]);
    });
}

#[test]
fn a_stop_returns_while_the_link_is_down() {
    embassy_link::run(async |device, server, wire| {
        let stop = async { (accept_request(server).await, wire.is_down.set(true)) };
        runner().run_until(embassy(device), Ram, stop).await;
        assert_eq!(wire.flags.take(), [(4, SYN)]);
    });
}

#[test]
fn hosts_of_either_family_are_reached_on_a_dual_stack() {
    embassy_link::run(async |device, server, wire| {
        let longest = format!("{}v4.test", "label.".repeat(41));
        let (mut generic, mut embassy) = (generic(device), embassy(device));
        for (host, version) in
            [("v4.test", 4), ("v6.test", 6), (&longest, 4), ("192.0.2.2", 4), ("2001:db8::2", 6)]
        {
            assert_eq!(dial(&mut generic, host, server, wire).await, [version]);
            assert_eq!(dial(&mut embassy, host, server, wire).await, [version]);
        }
        assert_eq!(
            generic.connect("none.test", PORT).await.err(),
            Some(ErrorKind::AddrNotAvailable)
        );
        assert_eq!(
            embassy.connect("none.test", PORT).await.err(),
            Some(ErrorKind::AddrNotAvailable)
        );
        assert_eq!(
            embassy.connect("v4.test", PORT).await.err(),
            Some(ErrorKind::ConnectionRefused)
        );
    });
}

async fn assert_follows_route(
    mut network: impl Connect,
    [first, second]: [u8; 2],
    server: Stack<'_>,
    wire: &Wire,
) {
    const HOST: &str = "v4.v6.test";
    wire.unrouted.set(Some(first));
    assert_eq!(dial(&mut network, HOST, server, wire).await, [first, second]);
    assert_eq!(dial(&mut network, HOST, server, wire).await, [second]);

    wire.unrouted.set(Some(second));
    let timeout = async {
        while !wire.flags.take().contains(&(second, SYN)) {
            embassy_futures::yield_now().await;
        }
    };
    assert!(matches!(select(network.connect(HOST, PORT), timeout).await, Either::Second(())));
    network.close().await;
    assert_eq!(dial(&mut network, HOST, server, wire).await, [first]);
}

#[test]
fn tcp_finds_the_routed_family() {
    embassy_link::run(async |device, server, wire| {
        assert_follows_route(generic(device), [6, 4], server, wire).await
    });
}

#[test]
fn embassy_tcp_finds_the_routed_family() {
    embassy_link::run(async |device, server, wire| {
        assert_follows_route(embassy(device), [4, 6], server, wire).await
    });
}

/// Returns the IP versions of a client's first attempts, if the server closes each connection at its first bytes.
async fn attempts_after_closes(network: impl Connect, server: Stack<'_>, wire: &Wire) -> Vec<u8> {
    let memory = Box::leak(Box::new(Memory::<4096>::new()));
    let (kafka, mut runner) = kafka_edge::with_options(memory, Options::new("v4.v6.test:9092"));
    kafka.try_send("readings", Record::new(b"1")).unwrap();
    let server = async {
        for _ in 0..3 {
            let mut socket = accept_request(server).await;
            socket.abort();
            socket.flush().await.unwrap();
        }
    };
    runner.run_until(network, Ram, server).await;
    let attempts = wire.flags.take().into_iter().filter(|(_, flag)| *flag == SYN);
    attempts.map(|(version, _)| version).collect()
}

#[test]
fn an_address_that_accepts_and_closes_gives_way_to_the_other() {
    embassy_link::run(async |device, server, wire| {
        assert_eq!(attempts_after_closes(generic(device), server, wire).await, [6, 4, 6]);
        assert_eq!(attempts_after_closes(&mut embassy(device), server, wire).await, [4, 6, 4]);
        assert_eq!(attempts_after_closes(tls(device), server, wire).await, [4, 6, 4]);
    });
}

#[test]
fn tls_reports_a_name_that_is_too_long() {
    embassy_link::run(async |device, _, _| {
        let mut network = tls(device);
        for (len, cause) in [
            (65, Cause::Tls(TlsFault::NameTooLong, ErrorKind::InvalidInput)),
            (64, Cause::Unreachable(ErrorKind::ConnectionRefused)),
        ] {
            let host = format!("{:a>len$}", ".v4.test");
            let error = network.connect(&host, PORT).await.err().unwrap();
            assert_eq!(network.diagnose(&error), cause);
        }
    });
}

#[test]
fn only_tls_is_encrypted() {
    embassy_link::run(async |device, _, _| {
        assert!(Connect::is_encrypted(&&mut tls(device)));
        assert!(!embassy(device).is_encrypted() && !generic(device).is_encrypted());
    });
}
