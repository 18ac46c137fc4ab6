//! An executor and async sockets in the time of kafka-sim. That has no transactions, so the sockets add the list of the aborted
//! ones to each Fetch response.

use kafka_codec::ApiKey;
use kafka_codec::record::{BatchOptions, ControlType, Record, RecordBatch, encode_batch};
use kafka_sim::{Cluster, Stream};
use std::cell::{Cell, RefCell};
use std::io::{self, ErrorKind, Read, Write};
use std::pin::pin;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

pub(crate) struct World {
    pub(crate) cluster: Cluster,
    /// The earliest time for which a task waits.
    wake_at: Cell<Duration>,
    /// The producer id and the first offset of each aborted transaction, as a response has them.
    aborted: RefCell<Vec<[[u8; 8]; 2]>>,
}

impl World {
    pub(crate) fn new(cluster: Cluster) -> Self {
        Self { cluster, wake_at: Cell::default(), aborted: RefCell::default() }
    }

    /// Runs a future to its end, or cancels it after this time.
    pub(crate) fn run<T>(&self, time: Duration, future: impl Future<Output = T>) -> Option<T> {
        let (mut future, end) = (pin!(future), self.cluster.now() + time);
        while self.cluster.now() < end {
            self.wake_at.set(end);
            if let Poll::Ready(output) =
                future.as_mut().poll(&mut Context::from_waker(Waker::noop()))
            {
                return Some(output);
            }
            let next = self.wake_at.get().min(self.cluster.next_event());
            self.cluster.advance(next.saturating_sub(self.cluster.now()));
        }
        None
    }

    /// Waits until a condition holds, and returns `false` if this time passes first.
    async fn wait(&self, time: Duration, condition: impl Fn() -> bool) -> bool {
        let end = self.cluster.now() + time;
        std::future::poll_fn(|_| {
            if condition() || self.cluster.now() >= end {
                return Poll::Ready(condition());
            }
            self.wake_at.set(self.wake_at.get().min(end));
            Poll::Pending
        })
        .await
    }

    pub(crate) async fn sleep(&self, time_ms: u64) {
        self.wait(Duration::from_millis(time_ms), || false).await;
    }

    pub(crate) fn connect(&self, address: &str, timeout: Duration) -> io::Result<Socket<'_>> {
        let stream = self.cluster.try_connect(address)?;
        Ok(Socket {
            world: self,
            stream,
            timeout,
            request: vec![],
            awaits_list: false,
            arrived: vec![],
        })
    }

    /// Appends a batch to partition 0, in a transaction if `end` is given.
    pub(crate) fn append(
        &self,
        topic: &str,
        values: &[Vec<u8>],
        producer_id: i64,
        end: Option<ControlType>,
    ) {
        let append = |options, records: &[Record<'_>]| {
            let buffer = &mut [0; 4_096];
            let len = encode_batch(options, records.iter().copied(), buffer).unwrap();
            self.cluster.append_batch(topic, 0, &RecordBatch::decode(&buffer[..len]).unwrap())
        };
        let record = |value| Record { value: Some(value), ..Record::default() };
        let options =
            BatchOptions { producer_id, transactional: end.is_some(), ..Default::default() };
        let first = append(options, &Vec::from_iter(values.iter().map(|value| record(&value[..]))));
        let Some(end) = end else { return };
        append(
            BatchOptions { control: true, ..options },
            &[Record { key: Some(&end.key()), ..record(&[0; 6]) }],
        );
        if end == ControlType::Abort {
            self.aborted.borrow_mut().push([producer_id, first].map(i64::to_be_bytes));
        }
    }
}

pub(crate) struct Socket<'w> {
    world: &'w World,
    stream: Stream,
    timeout: Duration,
    /// The bytes since the last flush.
    request: Vec<u8>,
    /// `true` if `arrived` is the start of a Fetch response, which does not reach the list of aborted transactions yet.
    awaits_list: bool,
    arrived: Vec<u8>,
}

impl Socket<'_> {
    /// Adds the list to a response of version 6 for one partition.
    fn add_list(&mut self) {
        let number =
            |at| self.arrived.get(at..)?.first_chunk().map(|bytes| u32::from_be_bytes(*bytes));
        let (Some(size), Some(topics)) = (number(0), number(12)) else { return };
        self.awaits_list = topics > 0;
        let Some(list_at) = number(16).map(|name| 52 + (name >> 16) as usize) else { return };
        if number(list_at).is_some() {
            let list = self.world.aborted.borrow();
            let bytes = list.as_flattened().as_flattened();
            self.arrived
                .splice(list_at..list_at + 4, [&(list.len() as u32).to_be_bytes(), bytes].concat());
            self.arrived.splice(..4, (size + bytes.len() as u32).to_be_bytes());
            self.awaits_list = false;
        }
    }
}

impl embedded_io_async::ErrorType for Socket<'_> {
    type Error = io::Error;
}

impl embedded_io_async::Read for Socket<'_> {
    async fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.world.sleep(1).await;
        while self.awaits_list || self.arrived.is_empty() {
            if !self.world.wait(self.timeout, || self.stream.is_readable()).await {
                return Err(ErrorKind::TimedOut.into());
            }
            let mut chunk = [0; 100];
            let len @ 1.. = self.stream.read(&mut chunk)? else { return Ok(0) };
            self.arrived.extend(&chunk[..len]);
            if self.awaits_list {
                self.add_list();
            }
        }
        let len = Read::read(&mut &self.arrived[..], buffer)?;
        self.arrived.drain(..len);
        Ok(len)
    }
}

impl embedded_io_async::Write for Socket<'_> {
    async fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.world.sleep(1).await;
        let bytes = &bytes[..bytes.len().min(100)];
        self.request.extend(bytes);
        self.stream.write(bytes)
    }

    async fn flush(&mut self) -> io::Result<()> {
        self.world.sleep(1).await;
        self.awaits_list = std::mem::take(&mut self.request)[4..6] == ApiKey::FETCH.0.to_be_bytes();
        Ok(())
    }
}
