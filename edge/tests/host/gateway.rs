//! The codec's example `firmware_proxy` as a process, between clients and a simulated cluster.

use crate::broker::PATIENCE;
use crate::start_cluster;
use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::{Connection, ErrorCode};
use kafka_edge::host::Client;
use kafka_edge::{Record, Start};
use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use test_support::items::{HostItems, Item};

struct Gateway {
    process: Child,
    port: u16,
}

impl Gateway {
    fn start(broker: &str, options: &[&str]) -> Self {
        let path = crate::examples::path_of("firmware_proxy");
        let port = crate::free_ports(4);
        let mut command = Command::new(&path);
        command.args([broker, "--port", &port.to_string()]).args(options);
        let process = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let (mut gateway, mut line) = (Self { process, port }, String::new());
        BufReader::new(gateway.process.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
        assert_eq!(line.trim(), format!("clients can connect to {}", gateway.address()));
        gateway
    }

    fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    fn connect(&self) -> TcpStream {
        let socket = TcpStream::connect(self.address()).unwrap();
        socket.set_read_timeout(Some(PATIENCE)).unwrap();
        socket
    }

    /// Ends the process, and returns its log.
    fn stop(mut self) -> String {
        self.process.kill().unwrap();
        std::io::read_to_string(self.process.stderr.take().unwrap()).unwrap()
    }
}

impl Drop for Gateway {
    fn drop(&mut self) {
        _ = self.process.kill();
        _ = self.process.wait();
    }
}

#[test]
fn a_client_reaches_all_brokers_and_only_allowed_topics() {
    let gateway = Gateway::start(&start_cluster(3), &["--topics", "plant.", "--apis", "basic"]);
    let (mut incoming, mut outgoing) = ([0; 2_000], [0; 200]);
    let mut connection =
        Connection::connect(gateway.address(), "me", &mut incoming, &mut outgoing).unwrap();
    let metadata = connection.call(&MetadataRequest::default()).unwrap();
    assert!(
        metadata
            .brokers
            .iter()
            .map(|broker| broker.port as u16)
            .eq(gateway.port + 1..gateway.port + 4)
    );

    let kafka = Client::new(&gateway.address());
    let mut readings = kafka.subscribe("plant.readings", Start::Oldest).unwrap();
    let value = |key: u8| vec![key; if key == 7 { 900_000 } else { 100 }];
    for key in 0..20 {
        kafka.send("plant.readings", Record::keyed(&[key], &value(key))).unwrap();
    }
    let mut keys = Vec::from_iter((0..20).map(|_| match readings.item_within(PATIENCE) {
        Some(Item::Record(record)) if record.value == value(record.key.as_ref().unwrap()[0]) => {
            record.key.as_ref().unwrap()[0]
        }
        _ => panic!("a record is missing or has changed"),
    }));
    keys.sort_unstable();
    assert_eq!(keys, Vec::from_iter(0..20));

    let topics = [kafka_codec::api::metadata::MetadataRequestTopic {
        name: Some("secret"),
        ..Default::default()
    }];
    let request = MetadataRequest { topics: Some((&topics).into()), ..Default::default() };
    assert_eq!(
        connection.call(&request).unwrap().leader("secret", 0),
        Err(ErrorCode::TopicAuthorizationFailed)
    );

    let mut socket = gateway.connect();
    socket.write_all(b"\0\0\0\x22\0\0\0\x03\0\0\0\0\xff\xff\xff\xff\0\x01\0\0\0\0\0\0\0\x01\0\x06secret\0\0\0\0").unwrap();
    assert_eq!(socket.read(&mut [0]).unwrap(), 0);
    let log = format!(
        "port {}: Produce v3 request: the filter forbids one of its topics\n",
        gateway.port
    );
    assert_eq!(gateway.stop(), log);
}

/// Writes until the socket takes no more, and returns the number of bytes.
fn fill(socket: &mut TcpStream) -> usize {
    socket.set_write_timeout(Some(Duration::from_millis(300))).unwrap();
    let mut written = 0;
    loop {
        match socket.write(&[7; 65_536]) {
            Ok(len) => written += len,
            Err(error) if [ErrorKind::WouldBlock, ErrorKind::TimedOut].contains(&error.kind()) => {
                return written;
            }
            Err(error) => panic!("{error}"),
        }
    }
}

#[test]
fn peers_that_stop_reading_stall_only_their_own_connection() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let gateway = Gateway::start(&listener.local_addr().unwrap().to_string(), &[]);
    let link = || {
        let (client, (broker, _)) = (gateway.connect(), listener.accept().unwrap());
        broker.set_read_timeout(Some(PATIENCE)).unwrap();
        (client, broker)
    };
    let (request, response) =
        (b"\0\0\0\x0a\0\x12\0\0\0\0\0\x05\xff\xff", b"\0\0\0\x0a\0\0\0\x05\0\0\0\0\0\0");
    let copy = |from: &mut TcpStream, bytes: &[u8], to: &mut TcpStream| {
        from.write_all(bytes).unwrap();
        let mut got = vec![0; bytes.len()];
        to.read_exact(&mut got).unwrap();
        assert_eq!(got, bytes);
    };

    // Both peers send frames of 2 GB that consist of trailing bytes, and neither reads them.
    let (mut client, mut broker) = link();
    copy(&mut client, request, &mut broker);
    let starts = [request, response].map(|frame| [&[0x7f], &frame[1..]].concat());
    client.write_all(&starts[0]).unwrap();
    broker.write_all(&starts[1]).unwrap();
    let written = [fill(&mut client), fill(&mut broker)];

    let (mut other_client, mut other_broker) = link();
    copy(&mut other_client, request, &mut other_broker);
    copy(&mut other_broker, response, &mut other_client);

    for ((start, len), reader) in starts.iter().zip(written).zip([&mut broker, &mut client]) {
        let mut got = vec![0; start.len() + len];
        reader.read_exact(&mut got).unwrap();
        assert!(got.starts_with(start) && got[start.len()..].iter().all(|byte| *byte == 7));
    }
}

#[test]
fn requests_without_a_response_arrive_although_their_client_has_closed() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let gateway = Gateway::start(&listener.local_addr().unwrap().to_string(), &[]);
    let requests = b"\0\0\0\x16\0\0\0\x03\0\0\0\0\xff\xff\xff\xff\0\0\0\0\0\0\0\0\0\0".repeat(500);
    // More clients than the example has slots.
    for round in 0..510 {
        let requests = &requests[..if round == 0 { requests.len() } else { 26 }];
        gateway.connect().write_all(requests).unwrap();
        let mut got = Vec::new();
        listener.accept().unwrap().0.read_to_end(&mut got).unwrap();
        assert_eq!(got, requests);
    }
}
