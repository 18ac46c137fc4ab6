//! The brokers and the DNS server at the far end of the link.

use crate::clock::now;
use crate::network::{ENTRANCE, address};
use crate::random::Tap;
use crate::setup::Setup;
use crate::site::Site;
use embassy_futures::select::select;
use embassy_net::Stack;
use embassy_net::tcp::{State, TcpSocket};
use embassy_net::udp::{PacketMetadata, UdpSocket};
use embassy_time::{Duration, Instant, Timer, with_timeout};
use embedded_io_async::Write as _;
use kafka_codec::ApiKey;
use kafka_sim::{Cluster, Effect, Fault, Mechanism, Settings, Stream};
use std::cell::RefCell;
use std::io::{self, ErrorKind, Read, Write};

/// The topic for readings, with a partition on each broker.
pub const UP: &str = "plant.up";
/// The topic for commands, with one partition.
pub const DOWN: &str = "plant.down";
/// A topic that the filter forbids.
pub const FORBIDDEN: &str = "payroll";
/// The size of each buffer of a computer's socket.
pub const SOCKET_BUFFER: usize = 65_535;

pub fn cluster(setup: Setup) -> Cluster {
    let mut settings = Settings { brokers: setup.brokers, host: host(setup), ..Default::default() };
    if setup.is_direct {
        settings.port = setup.port;
    } else {
        settings.users = vec![("site".into(), "site-secret".into())];
    }
    if setup.is_live {
        settings.begins_at = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64;
    }
    let cluster = Cluster::new(settings);
    cluster.enable_sasl_mechanism(Mechanism::ScramSha256);
    cluster.create_topic(UP, setup.brokers.into());
    cluster.create_topic(DOWN, 1);
    cluster.create_topic(FORBIDDEN, setup.brokers.into());
    if setup.produce_ms > 0 {
        let lasts = std::time::Duration::from_millis(setup.produce_ms);
        cluster.plan([Fault {
            lasts,
            count: u32::MAX,
            ..Fault::at(ApiKey::PRODUCE, Effect::Delay)
        }]);
    }
    for number in 0..setup.forbidden_topics {
        cluster.create_topic(&format!("office.topic-{number}"), setup.brokers.into());
    }
    for number in 0..setup.backlog {
        let mut value = format!("{number:01000}").into_bytes();
        value.resize(1_000 * setup.record_kb, b' ');
        cluster.append(DOWN, 0, None, &value);
    }
    cluster
}

fn host(setup: Setup) -> String {
    if setup.is_direct { address(ENTRANCE).to_string() } else { "kafka.test".into() }
}

/// Leads one connection to the broker at `port`. If that is down, no socket listens.
pub async fn accept(site: &Site, cloud: Stack<'_>, port: u16) {
    let Ok(stream) = connect(site, port) else { return };
    let (mut incoming, mut outgoing) = (vec![0; SOCKET_BUFFER], vec![0; SOCKET_BUFFER]);
    let mut socket = TcpSocket::new(cloud, &mut incoming, &mut outgoing);
    if with_timeout(Duration::from_secs(20), socket.accept(port)).await == Ok(Ok(())) {
        // TLS takes one round trip. SCRAM takes three, which only the gateway really makes.
        Timer::after_millis(site.setup.round_trip_ms * if site.setup.is_direct { 4 } else { 1 })
            .await;
        site.gateway_processor.compute(site.setup.handshake_ms);
        match site.oracle.get() {
            Some(oracle) => bridge(&mut socket, Tap::new(site, oracle, port, stream)).await,
            None => bridge(&mut socket, stream).await,
        }
    }
}

/// Returns a stream to the broker at `port` that never blocks.
pub fn connect(site: &Site, port: u16) -> io::Result<Stream> {
    let mut stream = site.cluster.try_connect(&format!("{}:{port}", host(site.setup)))?;
    stream.set_read_timeout(std::time::Duration::ZERO);
    Ok(stream)
}

/// Copies between a socket and a stream that never blocks, until either ends.
pub async fn bridge(socket: &mut TcpSocket<'_>, stream: impl Read + Write) {
    socket.set_nagle_enabled(false);
    // This stands for a broker's `connections.max.idle.ms`, and ends connections that the NAT has forgotten.
    socket.set_timeout(Some(Duration::from_secs(600)));
    let (mut reader, mut writer) = socket.split();
    let stream = RefCell::new(stream);
    let inward = async {
        let mut chunk = vec![0; 16_384];
        while let Ok(len @ 1..) = reader.read(&mut chunk).await {
            let mut rest = &chunk[..len];
            while !rest.is_empty() {
                let Ok(len) = retry(|| stream.borrow_mut().write(rest)).await else { return };
                rest = &rest[len..];
            }
        }
    };
    let outward = async {
        let mut chunk = vec![0; 16_384];
        while let Ok(len @ 1..) = retry(|| stream.borrow_mut().read(&mut chunk)).await
            && writer.write_all(&chunk[..len]).await.is_ok()
        {}
    };
    select(inward, outward).await;
    drop(stream);
    // As on Linux, a closed socket still delivers what it has taken, and responds to further bytes with RST.
    socket.close();
    let linger = async {
        if socket.read(&mut [0]).await == Ok(0) {
            _ = socket.flush().await;
        }
    };
    _ = with_timeout(Duration::from_secs(60), linger).await;
    if socket.state() != State::TimeWait {
        socket.abort();
    }
    // A dropped socket would not send its last segment.
    Timer::after_millis(20).await;
}

/// Repeats `attempt` while it would have to wait.
pub async fn retry<T>(mut attempt: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    loop {
        match attempt() {
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {
                // With all attempts at the same moments, the site can skip the time between.
                Timer::at(Instant::from_millis((now() + 1).next_multiple_of(5))).await
            }
            result => return result,
        }
    }
}

/// Gives each query the site's [`dns_response`](Site::dns_response).
pub async fn serve_dns(site: &Site, node: Stack<'_>) {
    /// A pointer to the question's name, type A, class IN, a lifetime, and the length of the address.
    const ANSWER: &[u8] = &[0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4];
    let [received, sent] = &mut [[PacketMetadata::EMPTY; 16]; 2];
    let [incoming, outgoing, query] = &mut [[0; 1_024]; 3];
    let mut socket = UdpSocket::new(node, received, incoming, sent, outgoing);
    socket.bind(53).unwrap();
    loop {
        let (len, client) = socket.recv_from(query).await.unwrap();
        let (id, question) = (&query[..2], &query[12..len]);
        let (code, answer) = match site.dns_response.get() {
            Some(Ok(address)) => (0, [ANSWER, &address.octets()].concat()),
            Some(Err(code)) => (u8::from(code), Vec::new()),
            None => continue,
        };
        let flags_and_counts = [0x81, 0x80 | code, 0, 1, 0, u8::from(code == 0), 0, 0, 0, 0];
        socket.send_to(&[id, &flags_and_counts, question, &answer].concat(), client).await.unwrap();
    }
}
