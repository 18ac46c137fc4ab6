//! Several connections of one client and a slow store, in simulated time.

use super::*;
use crate::store::worker::{SharedClient, catch_up};
use core::cell::RefCell;
use core::future::pending;
use core::pin::pin;
use embassy_futures::{block_on, poll_once, yield_now};
use fastrand::Rng;
use kafka_sim::{Cluster, Fault, Stream};
use std::io::{ErrorKind, Read, Write};
use std::time::Duration;
use test_support::disk::Disk;
use test_support::seeds;

const TOPICS: [&str; 2] = ["readings", "alarms"];

const PARTITIONS: i32 = 4;

/// The number of records.
const COUNT: u64 = 200;

struct Connection {
    session: Session,
    stream: Option<Stream>,
    frame: Vec<u8>,
}

impl Connection {
    fn new(client: &Client<'_>, index: u8) -> Self {
        Self {
            session: Session::new(client, ConnectionId::new(index)),
            stream: None,
            frame: vec![0; 500],
        }
    }

    /// Does all that there is to do now.
    fn serve(&mut self, client: &mut Client<'_>, cluster: &Cluster) {
        loop {
            let now = cluster.now().as_millis() as u64;
            let done = match (self.session.poll(client, now, &mut self.frame), &mut self.stream) {
                (Action::Wait(_), _) => return,
                (Action::Open, _) => {
                    let (host, port) =
                        (self.session.address().host(), self.session.address().port());
                    self.stream = cluster.connect(&format!("{host}:{port}")).ok();
                    self.stream.iter_mut().for_each(|own| own.set_read_timeout(Duration::ZERO));
                    self.session.handle_open(client, now);
                    Ok(())
                }
                (Action::Write(len), Some(stream)) => stream.write_all(&self.frame[..len]),
                (Action::Read(pause), Some(stream)) => match stream.read(&mut self.frame) {
                    Err(error) if error.kind() == ErrorKind::TimedOut && pause > 0 => return,
                    Ok(len @ 1..) => {
                        let received = self.session.handle_input(client, now, &self.frame[..len]);
                        received.map(|_| ()).map_err(|_| ErrorKind::InvalidData.into())
                    }
                    _ => Err(ErrorKind::ConnectionReset.into()),
                },
                _ => Err(ErrorKind::NotConnected.into()),
            };
            if done.is_err() {
                self.stream = None;
                self.session.handle_close(client, now, Some(Cause::Disconnected));
            }
        }
    }
}

/// A client with a thread for its store and one for each connection.
struct Host<'c> {
    client: RefCell<Client<'static>>,
    connections: RefCell<Vec<Connection>>,
    cluster: &'c Cluster,
    random: RefCell<Rng>,
}

impl SharedClient for Host<'_> {
    fn with<T>(&self, change: impl FnOnce(&mut Client<'_>) -> T) -> T {
        // The other threads can come first.
        if self.random.borrow_mut().u8(..4) == 0 {
            self.serve();
        }
        change(&mut self.client.borrow_mut())
    }
}

impl<'c> Host<'c> {
    fn new(cluster: &'c Cluster, mut random: Rng) -> Self {
        let mut client = new_client(Options::new("localhost:9092").seed(random.u32(..)));
        client.set_unix_time(cluster.now().as_millis() as u64, cluster.timestamp());
        let connections =
            (0..random.u8(1..=3)).map(|index| Connection::new(&client, index)).collect();
        Self {
            client: client.into(),
            connections: RefCell::new(connections),
            cluster,
            random: random.into(),
        }
    }

    /// Does all that there is to do for the connections now.
    fn serve(&self) {
        let client = &mut *self.client.borrow_mut();
        self.connections.borrow_mut().iter_mut().for_each(|own| own.serve(client, self.cluster));
    }
}

/// Sends records to partitions that several brokers lead, while things go wrong.
fn life(seed: u64) -> Result<(), String> {
    let mut random = Rng::with_seed(seed);
    let cluster = Cluster::default();
    for topic in TOPICS {
        cluster.create_topic(topic, PARTITIONS);
        // Some batches are larger.
        cluster.configure_topic(topic, "max.message.bytes", "300");
    }
    cluster.plan(Fault::of_seed(seed));
    let mut disk = random.bool().then(Disk::default);
    let mut losses = random.u8(..4);
    let topics = &TOPICS[..random.usize(1..=2)];
    let sent: Vec<_> = (0..COUNT)
        .map(|number| {
            let mut value = number.to_string().into_bytes();
            value.resize(value.len() + random.usize(..100), b'.');
            (topics[random.usize(..topics.len())], random.i32(0..PARTITIONS), value)
        })
        .collect();
    loop {
        if let Some(disk) = &disk {
            disk.power.set(if losses > 0 { random.u32(..300) } else { u32::MAX });
        }
        if work(&Host::new(&cluster, random.fork()), disk.as_mut(), &sent)? {
            break;
        }
        disk.iter_mut().for_each(|disk| disk.restart(&mut random));
        losses -= 1;
    }
    // Late requests arrive.
    cluster.advance(Duration::from_secs(20));
    for topic in TOPICS {
        for index in 0..PARTITIONS {
            let sent = sent.iter().filter(|sent| (sent.0, sent.1) == (topic, index));
            let (found, count) = (cluster.values(topic, index), sent.clone().count());
            if !found.iter().eq(sent.map(|(.., value)| value)) {
                return Err(format!("{} instead of {count} records", found.len()));
            }
        }
    }
    let complaints = cluster.complaints();
    if complaints.is_empty() { Ok(()) } else { Err(format!("{complaints:?}")) }
}

/// Lets a client work until all records are delivered. Returns `false` if its power fails before.
fn work(
    host: &Host<'_>,
    disk: Option<&mut Disk>,
    records: &[(&str, i32, Vec<u8>)],
) -> Result<bool, String> {
    let mut store_task = pin!(async {
        let Some(disk) = disk else {
            host.with(|client| client.start());
            return pending().await;
        };
        while catch_up(host, disk).await {
            yield_now().await;
        }
    });
    let end = host.cluster.now() + Duration::from_secs(600);
    while host.cluster.now() < end {
        if poll_once(store_task.as_mut()).is_ready() {
            return Ok(false);
        }
        let is_done = host.with(|client| {
            // Before the client has read the store, it does not know how many records it has taken.
            if client.is_started()
                && let Some((topic, partition, value)) = records.get(client.status().taken as usize)
            {
                let _ = client
                    .send(topic, &Record { partition: Some(*partition), ..Record::new(value) });
            }
            client.status().taken as usize == records.len() && client.producer.is_idle()
        });
        if is_done {
            return Ok(true);
        }
        host.serve();
        let pause = host.random.borrow_mut().u64(1..30);
        host.cluster.advance(Duration::from_millis(pause));
    }
    Err(format!("no end: {:?}", host.with(|client| client.status())))
}

#[test]
fn records_arrive_once_over_several_connections_despite_faults() {
    seeds::live(life);
}

#[test]
fn leaders_are_found_before_a_slow_store_is_read() {
    let (cluster, mut disk) = (Cluster::default(), Disk::default());
    for count in 1..=2 {
        let host = Host::new(&cluster, Rng::with_seed(0));
        host.with(|client| client.send("readings", &Record::new(b"20.5"))).unwrap();
        for second in 0..20 {
            host.serve();
            cluster.advance(Duration::from_secs(1));
            if second > 10 {
                block_on(catch_up(&host, &mut disk));
            }
        }
        assert_eq!(cluster.values("readings", 0).len(), count);
    }
}

#[test]
fn a_connection_leaves_another_leader_to_a_spare_one() {
    let cluster = Cluster::default();
    cluster.create_topic("readings", 3);
    let mut client = new_client(Options::new("localhost:9092"));
    client.start();
    let mut connections = [0, 1, 2].map(|index| Connection::new(&client, index));
    for partition in [0, 1, 2, 0, 1, 2] {
        client
            .send("readings", &Record { partition: Some(partition), ..Record::new(b"20.5") })
            .unwrap();
        for _ in 0..300 {
            connections.iter_mut().for_each(|own| own.serve(&mut client, &cluster));
            assert_eq!(client.status().problem, None, "a connection was closed");
            cluster.advance(Duration::from_millis(10));
        }
    }
    assert_eq!(client.status().delivered, 6);
    assert!(connections.iter().all(|own| own.stream.is_some()));
}
