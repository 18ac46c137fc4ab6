//! A site with a virtual clock, and its clients.

use super::broker::{Cluster, Connection};
use super::writes::Fault;
use super::{End, filtered, frames, gateway};
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_codec::gateway::{Brokers, Site, Timeouts, Upstream};
use kafka_codec::session::sasl::{Mechanism, Plain};
use std::cell::{Cell, RefCell, RefMut};
use std::collections::VecDeque;
use std::future::{pending, poll_fn};
use std::pin::pin;
use std::task::{Context, Poll, Waker};

/// The first port of the gateway.
pub(super) const FIRST: u16 = 19_000;
const PORTS: usize = 8;

type Change = Box<dyn FnOnce(&mut Cluster)>;

pub(super) struct World {
    bootstrap: &'static str,
    table: RefCell<Brokers<'static, PORTS>>,
    cluster: RefCell<Cluster>,
    changes: RefCell<VecDeque<(u64, Change)>>,
    now: Cell<u64>,
    /// The earliest time that something has waited for in the current poll.
    next: Cell<u64>,
    pub(super) password: Cell<Option<&'static str>>,
    pub(super) timeouts: Timeouts,
    pub(super) evicts_after: Option<u32>,
    pub(super) busy_port: u16,
    pub(super) buffer_len: usize,
    pub(super) has_filter: bool,
}

/// The script of a client. All times count from its start.
#[derive(Default)]
pub(super) struct Client {
    chunks: VecDeque<(u64, Vec<u8>)>,
    /// `true` if it does not close its sending side after the last chunk.
    stays: bool,
    /// The error of each write to it. With `TimedOut`, writes wait for ever.
    pub(super) write_error: Option<ErrorKind>,
    pub(super) fault: Fault,
}

pub(super) struct Served {
    pub(super) end: End,
    /// The bytes that were written to the client and flushed.
    pub(super) received: Vec<u8>,
    /// The time at which each response was complete.
    pub(super) response_ms: Vec<u64>,
    pub(super) took_ms: u64,
}

impl Client {
    /// Returns a client that sends all frames at once, and closes its sending side.
    pub(super) fn sending(frames: impl IntoIterator<Item = Vec<u8>>) -> Self {
        Self::timed([(0, frames.into_iter().flatten().collect())])
    }

    pub(super) fn timed(chunks: impl IntoIterator<Item = (u64, Vec<u8>)>) -> Self {
        Self { chunks: chunks.into_iter().collect(), ..Self::default() }
    }

    /// Lets the client close its connection at a time after its last chunk.
    pub(super) fn leaving_at(mut self, ms: u64) -> Self {
        self.chunks.push_back((ms, Vec::new()));
        self
    }

    pub(super) fn staying(self) -> Self {
        Self { stays: true, ..self }
    }
}

impl World {
    /// Returns a world in which the broker with each id runs at `b` and that id.
    pub(super) fn new(bootstrap: &'static str, ids: &[i32]) -> Self {
        Self {
            bootstrap,
            table: RefCell::new(Brokers::new(bootstrap, FIRST).unwrap()),
            cluster: RefCell::new(Cluster::new(ids)),
            changes: RefCell::default(),
            now: Cell::new(0),
            next: Cell::new(u64::MAX),
            password: Cell::new(None),
            timeouts: Timeouts::default(),
            evicts_after: None,
            busy_port: 0,
            buffer_len: 2_048,
            has_filter: true,
        }
    }

    pub(super) fn cluster(&self) -> RefMut<'_, Cluster> {
        self.cluster.borrow_mut()
    }

    /// Changes the cluster after `ms` milliseconds. Calls have to come in the order of their times.
    pub(super) fn after(&self, ms: u64, change: impl FnOnce(&mut Cluster) + 'static) {
        self.changes.borrow_mut().push_back((self.now.get() + ms, Box::new(change)));
    }

    /// Returns the id of the broker of each record that was stored since the last call.
    pub(super) fn take_stored(&self) -> Vec<i32> {
        std::mem::take(&mut self.cluster().stored)
    }

    pub(super) fn reboot(&self) {
        self.table.replace(Brokers::new(self.bootstrap, FIRST).unwrap());
    }

    pub(super) fn serve(&self, port: u16, script: Client) -> Served {
        self.run(self.serving(port, script))
    }

    pub(super) async fn serving(&self, port: u16, script: Client) -> Served {
        let mut buffer = vec![0xa5; self.buffer_len];
        let mut client = Socket::new(self, script);
        let mut gateway =
            if self.has_filter { filtered(&mut buffer) } else { gateway(&mut buffer) };
        let end = gateway.serve(&mut client, port, &mut &*self, self).await;
        let password = self.password.get().unwrap_or("no password").as_bytes();
        assert!(
            !buffer[self.buffer_len / 4..].windows(password.len()).any(|bytes| bytes == password)
        );
        client.finish(end)
    }

    /// Polls a future as firmware without an executor does, and lets time pass whenever it waits.
    pub(super) fn run<T>(&self, future: impl Future<Output = T>) -> T {
        let mut future = pin!(future);
        loop {
            if let Poll::Ready(output) =
                future.as_mut().poll(&mut Context::from_waker(Waker::noop()))
            {
                return output;
            }
            let mut changes = self.changes.borrow_mut();
            let change_at = changes.front().map_or(u64::MAX, |(at, _)| *at);
            self.now.set(self.next.replace(u64::MAX).min(change_at));
            assert!(self.now.get() < u64::MAX, "the gateway waits without a timeout");
            if self.now.get() == change_at {
                changes.pop_front().unwrap().1(&mut self.cluster());
            }
        }
    }

    /// Returns `true` if the time `at` has come, and otherwise has the future polled again then.
    pub(super) fn has_reached(&self, at: u64) -> bool {
        if self.now.get() < at {
            self.next.set(self.next.get().min(at));
        }
        self.now.get() >= at
    }

    fn until(&self, at: u64) -> impl Future<Output = ()> {
        poll_fn(move |_| if self.has_reached(at) { Poll::Ready(()) } else { Poll::Pending })
    }
}

impl Site<PORTS> for World {
    fn with_brokers<R>(&self, access: impl FnOnce(&mut Brokers<'_, PORTS>) -> R) -> R {
        access(&mut self.table.borrow_mut())
    }

    fn now_ms(&self) -> u64 {
        self.now.get()
    }

    fn sleep(&self, ms: u32) -> impl Future<Output = ()> {
        self.until(self.now.get() + u64::from(ms))
    }

    fn login(&self) -> Option<impl Mechanism> {
        self.password.get().map(|password| Plain { username: "gateway", password })
    }

    fn timeouts(&self) -> Timeouts {
        self.timeouts
    }

    async fn evict(&self) {
        match self.evicts_after {
            Some(ms) => self.sleep(ms).await,
            None => pending().await,
        }
    }

    fn listens_on(&self, port: u16) -> bool {
        port != self.busy_port
    }
}

impl<'w> Upstream for &'w World {
    type Connection<'a>
        = Connection<'w>
    where
        Self: 'a;

    async fn connect(&mut self, host: &str, _: u16) -> Result<Connection<'w>, ErrorKind> {
        Connection::open(self, host).await
    }

    fn shut_down(connection: &mut Connection<'w>) -> bool {
        connection.shut_down()
    }
}

/// The gateway's end of a client's connection.
pub(super) struct Socket<'w> {
    world: &'w World,
    script: Client,
    start: u64,
    unflushed: Vec<u8>,
    received: Vec<u8>,
    response_ms: Vec<u64>,
}

impl<'w> Socket<'w> {
    pub(super) fn new(world: &'w World, script: Client) -> Self {
        Self {
            world,
            script,
            start: world.now_ms(),
            unflushed: Vec::new(),
            received: Vec::new(),
            response_ms: Vec::new(),
        }
    }

    pub(super) fn finish(self, end: End) -> Served {
        let took_ms = self.world.now_ms() - self.start;
        Served { end, received: self.received, response_ms: self.response_ms, took_ms }
    }
}

impl ErrorType for Socket<'_> {
    type Error = ErrorKind;
}

impl Read for Socket<'_> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        assert!(!buffer.is_empty());
        let Some((at, bytes)) = self.script.chunks.front_mut() else {
            return if self.script.stays { pending().await } else { Ok(0) };
        };
        self.world.until(self.start + *at).await;
        let len = bytes.len().min(buffer.len());
        buffer[..len].copy_from_slice(bytes.drain(..len).as_slice());
        if bytes.is_empty() {
            self.script.chunks.pop_front();
        }
        Ok(len)
    }
}

impl Write for Socket<'_> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        self.script.fault.call().await?;
        match self.script.write_error {
            Some(ErrorKind::TimedOut) => pending().await,
            Some(kind) => Err(kind),
            None => {
                let len = bytes.len().min(100);
                self.unflushed.extend(&bytes[..len]);
                Ok(len)
            }
        }
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        self.script.fault.call().await?;
        self.received.append(&mut self.unflushed);
        self.response_ms.resize(frames(&self.received).len(), self.world.now_ms() - self.start);
        Ok(())
    }
}
