//! An executor and async sockets in the time of kafka-sim.

use kafka_sim::{Cluster, Stream};
use std::cell::Cell;
use std::io::{self, Read, Write};
use std::pin::pin;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

pub(crate) struct World {
    pub(crate) cluster: Cluster,
    /// The earliest time for which a task waits.
    wake_at: Cell<Duration>,
}

impl World {
    pub(crate) fn new(cluster: Cluster) -> Self {
        Self { cluster, wake_at: Cell::default() }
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

    /// Waits until a condition holds, or this time has passed.
    async fn wait(&self, time: Duration, condition: impl Fn() -> bool) {
        let end = self.cluster.now().saturating_add(time);
        std::future::poll_fn(|_| {
            if condition() || self.cluster.now() >= end {
                return Poll::Ready(());
            }
            self.wake_at.set(self.wake_at.get().min(end));
            Poll::Pending
        })
        .await
    }

    pub(crate) async fn sleep(&self, time_ms: u64) {
        self.wait(Duration::from_millis(time_ms), || false).await;
    }

    pub(crate) fn connect(&self, address: &str) -> io::Result<Socket<'_>> {
        Ok(Socket { world: self, stream: self.cluster.try_connect(address)? })
    }
}

pub(crate) struct Socket<'w> {
    world: &'w World,
    stream: Stream,
}

impl embedded_io_async::ErrorType for Socket<'_> {
    type Error = io::Error;
}

impl embedded_io_async::Read for Socket<'_> {
    async fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.world.sleep(1).await;
        self.world.wait(Duration::MAX, || self.stream.is_readable()).await;
        let len = buffer.len().min(100);
        self.stream.read(&mut buffer[..len])
    }
}

impl embedded_io_async::Write for Socket<'_> {
    async fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.world.sleep(1).await;
        self.stream.write(&bytes[..bytes.len().min(100)])
    }

    async fn flush(&mut self) -> io::Result<()> {
        self.world.sleep(1).await;
        Ok(())
    }
}
