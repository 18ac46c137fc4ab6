//! The asynchronous client.

use crate::status::newest_cause;
use embassy_futures::select::{Either, select};
use embassy_futures::{block_on, poll_once, yield_now};
use embassy_time::with_timeout;
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_codec::ApiKey;
use kafka_edge::{Cause, Connect, Limit, Memory, Options, Ram, Record, Runner, SendError, Start};
use kafka_sim::{Cluster, Effect, Fault, Stream};
use std::cell::Cell;
use std::future::pending;
use std::io;
use std::pin::pin;
use std::time::Duration;
use test_support::disk::Disk;
use test_support::items::{Item, Items};

/// Counts attempts to connect, which never end.
struct Network<'c>(&'c Cell<u32>);

struct Socket;

impl Connect for Network<'_> {
    type Error = ErrorKind;
    type Connection<'a>
        = Socket
    where
        Self: 'a;

    async fn connect<'a>(&'a mut self, _: &'a str, _: u16) -> Result<Socket, ErrorKind> {
        self.0.set(self.0.get() + 1);
        pending().await
    }
}

impl ErrorType for Socket {
    type Error = ErrorKind;
}

impl Read for Socket {
    async fn read(&mut self, _: &mut [u8]) -> Result<usize, ErrorKind> {
        pending().await
    }
}

impl Write for Socket {
    async fn write(&mut self, _: &[u8]) -> Result<usize, ErrorKind> {
        pending().await
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        pending().await
    }
}

#[test]
fn the_client_connects_again_after_its_future_was_dropped() {
    let attempts = Cell::new(0);
    let mut memory: Memory<2048> = Memory::new();
    let (kafka, mut runner) = kafka_edge::with_options(&mut memory, Options::new("broker:9092"));
    kafka.try_send("readings", Record::new(b"1")).unwrap();
    for count in 1..4 {
        {
            let mut run = pin!(runner.run(Network(&attempts), Ram));
            for _ in 0..3 {
                assert!(poll_once(run.as_mut()).is_pending());
            }
        }
        assert_eq!(attempts.get(), count);
    }
}

/// Connects to a simulated cluster, whose time passes only while the client reads.
struct Simulation<'c>(&'c Cluster);

struct Simulated(Stream);

impl Connect for Simulation<'_> {
    type Error = ErrorKind;
    type Connection<'a>
        = Simulated
    where
        Self: 'a;

    async fn connect<'a>(&'a mut self, host: &'a str, port: u16) -> Result<Simulated, ErrorKind> {
        let mut stream = self.0.connect(&format!("{host}:{port}")).map_err(|_| ErrorKind::Other)?;
        stream.set_read_timeout(Duration::from_millis(1));
        Ok(Simulated(stream))
    }
}

impl ErrorType for Simulated {
    type Error = ErrorKind;
}

impl Read for Simulated {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        loop {
            match io::Read::read(&mut self.0, buffer) {
                Err(error) if error.kind() == io::ErrorKind::TimedOut => yield_now().await,
                read => return read.map_err(|_| ErrorKind::Other),
            }
        }
    }
}

impl Write for Simulated {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        // Sockets often take only a part.
        let part = &bytes[..bytes.len().min(50)];
        io::Write::write(&mut self.0, part).map_err(|_| ErrorKind::Other)
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        Ok(())
    }
}

#[test]
fn records_are_sent_and_read_over_two_connections() {
    let cluster = Cluster::default();
    cluster.create_topic("readings", 2);
    let mut memory: Memory<4096> = Memory::new();
    let (kafka, mut runner) = kafka_edge::with_options(&mut memory, Options::new("localhost:9092"));
    let program = async {
        let begin = cluster.timestamp();
        kafka.set_time(begin);
        for number in 0..100_u8 {
            let value = [number];
            let record = Record { partition: Some(i32::from(number) % 2), ..Record::new(&value) };
            kafka.send("readings", record).await.unwrap();
        }
        assert_eq!(kafka.flush().await.delivered, 100);
        let (mut readings, mut buffer) =
            (kafka.subscribe("readings", Start::Oldest).unwrap(), [0; 100]);
        let mut numbers = Vec::new();
        while numbers.len() < 100 {
            let next = readings.item_in(&mut buffer).await;
            let Item::Record(record) = next else { panic!("{next:?}") };
            assert!(record.timestamp >= begin);
            numbers.extend(record.value);
        }
        numbers.sort_unstable();
        assert!(numbers.into_iter().eq(0..100));
    };
    let networks = [&cluster; 2].map(Simulation);
    assert!(matches!(block_on(select(program, runner.run_on(networks, Ram))), Either::First(())));
}

/// Runs a client until its program ends.
fn finish(runner: impl Future, program: impl Future<Output = ()>) {
    let result =
        block_on(with_timeout(embassy_time::Duration::from_secs(30), select(runner, program)));
    assert!(result.is_ok(), "the program hangs");
}

#[test]
fn every_record_that_is_accepted_for_two_connections_is_delivered() {
    let cluster = Cluster::default();
    cluster.create_topic("readings", 1);
    let mut memory: Memory<32_768> = Memory::new();
    let (kafka, mut runner) = kafka_edge::with_options(&mut memory, Options::new("localhost:9092"));
    let large = Record::new(&[7; 5_000]);
    // The client does not know yet that its buffer will be divided.
    for record in [Record::new(b"20.5"), large] {
        kafka.try_send("readings", record).unwrap();
    }
    let mut lengths = vec![4, 5_000];
    finish(runner.run_on([&cluster; 2].map(Simulation), Ram), async {
        let refused = kafka.send("readings", large).await;
        let Err(SendError::TooLarge { limit }) = refused else { panic!("{refused:?}") };
        assert_eq!(kafka.flush().await.delivered, 2);
        // The sizes of key, value and headers take 4 bytes.
        lengths.push(limit - 4);
        kafka.send("readings", Record::new(&vec![7; limit - 4])).await.unwrap();
        kafka.flush().await;
        assert_eq!(kafka.status().problem, None);
    });
    finish(runner.run(Simulation(&cluster), Ram), async {
        lengths.push(5_000);
        kafka.send("readings", large).await.unwrap();
        kafka.flush().await;
    });
    assert!(cluster.values("readings", 0).iter().map(Vec::len).eq(lengths));
}

/// A broker recognizes a retry only if it is the same batch.
#[test]
fn a_batch_in_doubt_is_not_split_for_more_connections() {
    resend_over_three_connections(async |runner, cluster| {
        runner.run(Simulation(cluster), Ram).await
    });
    resend_over_three_connections(async |runner, cluster| {
        runner.run_on([cluster; 2].map(Simulation), Ram).await
    });
}

fn resend_over_three_connections(run_before: impl AsyncFnOnce(&mut Runner<'_>, &Cluster)) {
    let cluster = Cluster::default();
    cluster.create_topic("readings", 1);
    cluster.plan([Fault { count: 2, ..Fault::at(ApiKey::PRODUCE, Effect::CutResponse(0)) }]);
    let mut memory: Memory<32_768> = Memory::new();
    let (kafka, mut runner) = kafka_edge::with_options(&mut memory, Options::new("localhost:9092"));
    for number in 0..7 {
        kafka.try_send("readings", Record::new(&[number; 1_000])).unwrap();
    }
    finish(run_before(&mut runner, &cluster), async {
        while cluster.values("readings", 0).is_empty() {
            yield_now().await;
        }
    });
    finish(runner.run_on([&cluster; 3].map(Simulation), Ram), async {
        assert_eq!(kafka.flush().await.delivered, 7);
    });
    assert_eq!(cluster.values("readings", 0).len(), 7);
}

/// Returns a store with these records, of a device that has never connected.
fn store_with(records: &[Record<'_>]) -> Disk {
    let (mut memory, mut disk) = (Memory::<4096>::new(), Disk::default());
    let (kafka, runner) = kafka_edge::with_options(&mut memory, Options::new("localhost:9092"));
    for record in records {
        kafka.try_send("readings", *record).unwrap();
    }
    block_on(runner.into_steps().keep(&mut disk));
    disk
}

#[test]
fn a_stored_record_that_fits_no_request_does_not_block_the_executor() {
    let (cluster, disk) = (Cluster::default(), store_with(&[Record::new(&[7; 450])]));
    let mut memory: Memory<2048> = Memory::new();
    let (kafka, mut runner) = kafka_edge::with_options(&mut memory, Options::new("localhost:9092"));
    finish(runner.run_on([Simulation(&cluster)], disk), async {
        while newest_cause(kafka) != Some(Cause::Limit(Limit::RequestBuffer)) {
            yield_now().await;
        }
    });
    assert_eq!(kafka.status().waiting(), 1);
}

#[test]
fn a_leader_is_visited_although_the_store_has_lost_its_next_record() {
    for partition in 0..3 {
        let cluster = Cluster::default();
        cluster.create_topic("readings", 3);
        let mut disk = store_with(
            &[b"20.5", b"20.6"]
                .map(|value| Record { partition: Some(partition), ..Record::new(value) }),
        );
        disk.entries[0].clear();
        let mut memory: Memory<4096> = Memory::new();
        let (kafka, mut runner) =
            kafka_edge::with_options(&mut memory, Options::new("localhost:9092"));
        finish(runner.run_on([&cluster; 2].map(Simulation), disk), async {
            assert_eq!(kafka.flush().await.refused, 1);
        });
        assert_eq!(cluster.values("readings", partition), [b"20.6"]);
    }
}
