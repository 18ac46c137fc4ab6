//! A commit to a group, while several connections share the fetch buffer.

use super::*;
use embassy_futures::select::select;
use embassy_futures::yield_now;
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_codec::ApiKey;
use kafka_edge::{Connect, Ram};
use kafka_sim::Stream;
use std::cell::Cell;
use std::future::pending;
use std::io;

/// A byte that makes a connection stall when it arrives eight times in a row.
const STALL: u8 = 0xa5;

#[derive(Clone, Copy)]
struct Network<'n> {
    cluster: &'n Cluster,
    has_stalled: &'n Cell<bool>,
}

struct Socket<'n> {
    stream: Stream,
    has_stalled: &'n Cell<bool>,
}

impl Connect for Network<'_> {
    type Error = ErrorKind;
    type Connection<'a>
        = Socket<'a>
    where
        Self: 'a;

    async fn connect<'a>(&'a mut self, host: &'a str, port: u16) -> Result<Socket<'a>, ErrorKind> {
        let mut stream = self.cluster.connect(&format!("{host}:{port}")).unwrap();
        stream.set_read_timeout(Duration::from_millis(1));
        Ok(Socket { stream, has_stalled: self.has_stalled })
    }
}

impl ErrorType for Socket<'_> {
    type Error = ErrorKind;
}

impl Read for Socket<'_> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        let room = buffer.len().min(50);
        loop {
            yield_now().await;
            match io::Read::read(&mut self.stream, &mut buffer[..room]) {
                Err(error) if error.kind() == io::ErrorKind::TimedOut => {}
                Ok(len) if buffer[..len].windows(8).any(|bytes| bytes == [STALL; 8]) => {
                    self.has_stalled.set(true);
                    return pending().await;
                }
                read => return read.map_err(|_| ErrorKind::Other),
            }
        }
    }
}

impl Write for Socket<'_> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        io::Write::write(&mut self.stream, bytes).map_err(|_| ErrorKind::Other)
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        Ok(())
    }
}

#[test]
fn only_the_response_that_blocks_a_commit_is_dropped() {
    let commits = [(0, 1), (1, 0)].map(|(slow, other)| {
        let cluster = Cluster::new(Settings { brokers: 2, ..Settings::default() });
        cluster.create_topic("jobs", 2);
        (0..2).for_each(|partition| cluster.append("jobs", partition, None, b"job"));
        let (mut memory, has_stalled) = (Memory::<4096>::new(), Cell::new(false));
        let (kafka, mut runner) = kafka_edge::with_options(&mut memory, MEMBER);
        let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
        let program = async {
            // Each partition is assigned, and has a record.
            for _ in 0..4 {
                jobs.poll(&mut [0; 100]).await;
            }
            cluster.append("jobs", slow, None, &[STALL; 200]);
            while !has_stalled.get() {
                yield_now().await;
            }
            cluster.append("jobs", other, None, b"job");
            let fetches = cluster.requests(ApiKey::FETCH);
            for _ in 0..500 {
                jobs.try_commit();
                yield_now().await;
            }
            let fetches = cluster.requests(ApiKey::FETCH) - fetches;
            assert!(fetches <= 2, "{fetches} Fetch requests while partition {slow} stalls");
        };
        let network = Network { cluster: &cluster, has_stalled: &has_stalled };
        block_on(select(runner.run_on([network; 2], Ram), program));
        jobs.try_commit()
    });
    // The commit passes a stalled response of any broker but the coordinator.
    assert!(commits.contains(&Some(Ok(()))) && commits.contains(&None), "{commits:?}");
}
