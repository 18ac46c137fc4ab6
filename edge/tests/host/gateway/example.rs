//! The codec's example `firmware_proxy` as a process, between clients and a simulated cluster.

use super::{TOPIC, produce};
use crate::broker::{Broker, PATIENCE, wait_until};
use crate::start_cluster;
use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::record::{self, Page, PartitionReader, StreamedRecord, ValueSum};
use kafka_codec::session::io::StdStream;
use kafka_codec::{Connection, ErrorCode, Remedy};
use kafka_edge::host::Client;
use kafka_edge::{Record, Start};
use kafka_sim::{Mechanism, Settings};
use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::Duration;
use test_support::items::{HostItems, Item};

struct Gateway {
    process: Child,
    host: String,
    port: u16,
}

/// Returns a new address on loopback. A gateway takes 256 ports, which other tests must not need.
fn new_host() -> String {
    static LAST: AtomicU8 = AtomicU8::new(1);
    format!("127.0.1.{}", LAST.fetch_add(1, Ordering::Relaxed))
}

fn command(brokers: &str) -> Command {
    let mut command = Command::new(crate::examples::path_of("firmware_proxy"));
    command.arg(brokers).envs([("KAFKA_USERNAME", "gateway"), ("KAFKA_PASSWORD", "secret")]);
    command
}

impl Gateway {
    fn start(brokers: &str, options: &[&str]) -> Self {
        Self::start_at(new_host(), crate::free_ports(5), brokers, options)
    }

    fn start_at(host: String, port: u16, brokers: &str, options: &[&str]) -> Self {
        let mut command = command(brokers);
        command.args(["--host", &host, "--port", &port.to_string()]).args(options);
        let process = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let (mut gateway, mut line) = (Self { process, host, port }, String::new());
        BufReader::new(gateway.process.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
        assert_eq!(line.trim(), format!("clients can connect to {}", gateway.address()));
        gateway
    }

    fn address(&self) -> String {
        format!("{}:{}", self.host, self.port)
    }

    /// Returns the ports that clients are told, or `None` if the gateway closes the connection.
    fn ports(&self) -> Option<Vec<u16>> {
        let (mut incoming, mut outgoing) = (vec![0; 100_000], [0; 200]);
        let mut connection =
            Connection::connect(self.address(), "me", &mut incoming, &mut outgoing).ok()?;
        let metadata = connection.call(&MetadataRequest::default()).ok()?;
        Some(metadata.brokers.iter().map(|broker| broker.port as u16).collect())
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
fn the_calls_of_a_connection_pass_through_a_small_buffer_and_a_filter() {
    let cluster = start_cluster(3);
    Client::new(&cluster).send("plant.images", Record::new(b"")).unwrap();
    let gateway = Gateway::start(&cluster, &["--topics", "plant.", "--buffer", "4096"]);
    let (topic, image) = ("plant.images", Vec::from_iter((0..300_000).map(|at| (at % 251) as u8)));
    let [incoming, outgoing, buffer] = &mut [[0; 256]; 3];
    let mut kafka = Connection::new(StdStream::new(gateway.connect()), "me", incoming, outgoing);
    let refused = kafka.find_leader("secret", 0).unwrap_err();
    assert_eq!(refused.remedy(), Remedy::GiveUp, "{refused}");

    for partition in 0..3 {
        let leader = kafka.find_leader(topic, partition).unwrap();
        assert_eq!(*leader.host, gateway.host);
        kafka.restart(StdStream::new(TcpStream::connect((&*leader.host, leader.port)).unwrap()));
        let record = record::Record { value: Some(b"21.5"), ..Default::default() };
        let first = kafka.produce(topic, partition, [record]).unwrap();
        let mut sum = ValueSum::default();
        sum.update(&image);
        let mut large = kafka.produce_large(topic, partition, record, sum).unwrap();
        large.write_all(&image).unwrap();
        assert_eq!(large.finish().unwrap(), first + 1);
        assert_eq!(kafka.find_offset(topic, partition, i64::MAX).unwrap(), first + 2);

        let (reader, mut copy) = (&mut PartitionReader::new(first), Vec::<u8>::new());
        let mut records = kafka.fetch(topic, partition, reader, buffer);
        let expected = StreamedRecord::Whole(record::Record { offset: first, ..record });
        assert_eq!(records.next().unwrap(), Some(expected));
        records.finish();
        let mut pages = kafka.download(topic, partition, reader, buffer);
        while let Some(page) = pages.next().unwrap() {
            if let Page::Bytes { bytes, .. } = page {
                copy.extend(bytes);
            }
        }
        assert!(pages.is_at_end() && copy == image);
    }
}

#[test]
fn a_client_reaches_all_brokers_and_only_allowed_topics() {
    let gateway = Gateway::start(&start_cluster(3), &["--topics", "plant.", "--apis", "basic"]);
    let (mut incoming, mut outgoing) = ([0; 2_000], [0; 200]);
    let mut connection =
        Connection::connect(gateway.address(), "me", &mut incoming, &mut outgoing).unwrap();
    assert_eq!(gateway.ports(), Some(Vec::from_iter(gateway.port + 2..gateway.port + 5)));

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

    // One broker and one client get frames of 2 GB that consist of trailing bytes, and do not read them.
    let starts = [request, response].map(|frame| [&[0x7f], &frame[1..]].concat());
    let ((mut writing_client, mut deaf_broker), (mut deaf_client, mut writing_broker)) =
        (link(), link());
    copy(&mut deaf_client, request, &mut writing_broker);
    writing_client.write_all(&starts[0]).unwrap();
    writing_broker.write_all(&starts[1]).unwrap();
    let written = [fill(&mut writing_client), fill(&mut writing_broker)];

    let (mut other_client, mut other_broker) = link();
    copy(&mut other_client, request, &mut other_broker);
    copy(&mut other_broker, response, &mut other_client);

    for ((start, len), reader) in
        starts.iter().zip(written).zip([&mut deaf_broker, &mut deaf_client])
    {
        let mut got = vec![0; start.len() + len];
        reader.read_exact(&mut got).unwrap();
        assert!(got.starts_with(start) && got[start.len()..].iter().all(|byte| *byte == 7));
    }
}

#[test]
fn requests_without_a_response_arrive_although_their_client_has_closed() {
    let broker = Broker::start();
    broker.cluster(|it| it.create_topic(TOPIC, 1));
    let gateway = Gateway::start(&broker.address, &[]);
    gateway.connect().write_all(&produce(0, 0, b"20.5").repeat(500)).unwrap();
    // More clients than the example serves at a time.
    for _ in 0..510 {
        let mut socket = gateway.connect();
        socket.write_all(&produce(0, 0, b"20.5")).unwrap();
        socket.shutdown(std::net::Shutdown::Write).unwrap();
        assert_eq!(socket.read(&mut [0]).unwrap(), 0);
    }
    wait_until(|| broker.cluster(|it| it.end_offset(TOPIC, 0)) == 1_010);
    assert_eq!(gateway.stop(), "");
}

#[test]
fn it_has_ports_for_255_brokers_with_the_longest_names() {
    let broker = Broker::start();
    broker.cluster(|it| (2..=255).for_each(|id| it.add_broker(id, &format!("{id:h>253}"), 9092)));
    let gateway = Gateway::start(&broker.address, &[]);
    let mut ports = gateway.ports().unwrap();
    ports.sort_unstable();
    assert!(ports.into_iter().eq(gateway.port + 1..=gateway.port + 255));

    broker.cluster(|it| it.add_broker(256, "one-more", 9092));
    assert_eq!(gateway.ports(), None);
    assert!(gateway.stop().contains("more brokers than the gateway's 255 ports"));
}

#[test]
fn a_busy_port_is_an_error_only_while_a_broker_needs_it() {
    let (broker, host, port) = (Broker::start(), new_host(), crate::free_ports(5));
    let other = TcpListener::bind((&*host, port + 3)).unwrap();
    let gateway = Gateway::start_at(host.clone(), port, &broker.address, &[]);
    assert_eq!(gateway.ports(), Some(vec![port + 2]));
    broker.cluster(|it| it.add_broker(2, "second", 9092));
    assert_eq!(gateway.ports(), None);
    drop(other);
    wait_until(|| gateway.ports() == Some(vec![port + 2, port + 3]));
    assert!(gateway.stop().starts_with(&format!("cannot listen on {host}:{}: ", port + 3)));
}

#[test]
fn it_logs_in_for_clients_at_the_first_broker_that_is_up() {
    let start = |password: &str| {
        let users = vec![("gateway".into(), password.into())];
        let broker = Broker::with(Settings { users, ..Settings::default() });
        broker.cluster(|it| it.enable_sasl_mechanism(Mechanism::ScramSha512));
        broker
    };
    let (right, wrong) = (start("secret"), start("another"));
    for mechanism in ["PLAIN", "SCRAM-SHA-512"] {
        let options = ["--login", mechanism, "--buffer", "2048"];
        let gateway = Gateway::start(&format!("{}:9,{}", new_host(), right.address), &options);
        assert_eq!(gateway.ports(), Some(vec![gateway.port + 2]));

        let gateway = Gateway::start(&wrong.address, &options);
        assert_eq!(gateway.ports(), None);
        assert!(gateway.stop().contains("the gateway's login has failed: the broker refused"));
    }
}

#[test]
fn a_client_that_should_try_again_is_reset() {
    let gateway = Gateway::start(&format!("{}:9", new_host()), &[]);
    assert_eq!(gateway.connect().read(&mut [0]).unwrap_err().kind(), ErrorKind::ConnectionReset);
    assert!(gateway.stop().ends_with("cannot connect to a broker: ConnectionRefused\n"));
}

#[test]
fn wrong_arguments_name_their_fault() {
    for (arguments, expected) in [
        ("a:1,b:x", "bootstrap address 2 is not HOST:PORT"),
        ("SASL_SSL://a:1", "asks for TLS"),
        ("localhost:19000", "127.0.0.1:19000: it is the address of a broker"),
        ("a:1 --buffer 64k", "'64k' is not 1024 to"),
        ("a:1 --login GSSAPI", "'GSSAPI' is not a mechanism"),
        ("a:1 --login PLAIN", "KAFKA_PASSWORD"),
    ] {
        let mut arguments = arguments.split(' ');
        let mut command = command(arguments.next().unwrap());
        let output = command.args(arguments).env_remove("KAFKA_PASSWORD").output().unwrap();
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(
            !output.status.success() && error.lines().next().unwrap().contains(expected),
            "{error}"
        );
    }
}
