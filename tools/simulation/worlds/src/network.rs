//! The device's transport over the simulated cluster.

use crate::clock;
use crate::digest;
use crate::feature::Feature;
use crate::trace::message::Tap;
use crate::trace::{short, trace};
use crate::world::World;
use crate::world::broker::address;
use embedded_io_async::{ErrorKind, ErrorType};
use kafka_codec::ApiKey;
use kafka_sim::{Cluster, Stream};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::{pending, poll_fn};
use std::io::{self, Read, Write};
use std::task::Poll;
use std::time::Duration;

pub struct Network<'w> {
    world: &'w World,
    cluster: RefCell<Cluster>,
    streams: RefCell<BTreeMap<u64, Stream>>,
    /// The sockets on which the device has waited in its last poll.
    awaited: RefCell<Vec<u64>>,
    /// The number of connections so far.
    opened: Cell<u64>,
    usage: Cell<Usage>,
    has_produced: Cell<bool>,
}

/// The traffic of the device.
#[derive(Clone, Copy, Default)]
pub struct Usage {
    pub attempts: u64,
    pub requests: u64,
    pub bytes: u64,
}

impl<'w> Network<'w> {
    pub fn new(world: &'w World, cluster: Cluster) -> Self {
        let (streams, awaited, opened, usage, has_produced) = Default::default();
        Self { world, cluster: cluster.into(), streams, awaited, opened, usage, has_produced }
    }

    /// Resets all connections. Later ones go to `cluster`.
    pub fn reroute(&self, cluster: Cluster) {
        self.streams.take();
        self.cluster.replace(cluster);
    }

    pub fn take_usage(&self) -> Usage {
        self.usage.take()
    }

    /// Returns `true` if the device has sent a Produce request, or a request after one in flight, since the last call.
    pub fn take_has_produced(&self) -> bool {
        self.has_produced.take()
    }

    pub fn begin_poll(&self) {
        self.awaited.borrow_mut().clear();
    }

    /// Returns `true` if a read that the device waits for can complete.
    pub fn is_ready(&self) -> bool {
        let streams = self.streams.borrow();
        self.awaited.borrow().iter().any(|id| streams.get(id).is_none_or(Stream::is_readable))
    }

    pub fn is_awaited(&self) -> bool {
        !self.awaited.borrow().is_empty()
    }

    /// Begins to connect. The device learns the result after a round trip.
    pub fn open(&self, address: &str) -> io::Result<Socket<'_>> {
        self.usage.update(|usage| Usage { attempts: usage.attempts + 1, ..usage });
        digest::note_traffic(address.as_bytes());
        trace!("net", "dial {}", short(address));
        self.cluster.borrow().try_connect(address).map(|mut stream| {
            let id = self.opened.replace(self.opened.get() + 1);
            stream.set_read_timeout(Duration::ZERO);
            self.streams.borrow_mut().insert(id, stream);
            Socket { network: self, id, tap: Tap::default() }
        })
    }

    /// Connects, which takes a round trip.
    pub async fn dial(&self, address: String) -> Result<Socket<'_>, ErrorKind> {
        let socket = self.open(&address);
        clock::sleep(self.world.link.round_trip).await;
        match socket {
            Ok(socket) => {
                trace!(format!("c{}", socket.id), "open to {}", short(&address));
                Ok(socket)
            }
            Err(_) if self.world.has(Feature::Blackhole) => pending().await,
            Err(error) => {
                trace!("net", "no connection to {}: {error}", short(&address));
                Err(error.kind().into())
            }
        }
    }

    fn count(&self, requests: u64, bytes: usize) {
        self.usage.update(|old| Usage {
            requests: old.requests + requests,
            bytes: old.bytes + bytes as u64,
            ..old
        });
    }
}

impl kafka_edge::Connect for &Network<'_> {
    type Error = ErrorKind;
    type Connection<'a>
        = Socket<'a>
    where
        Self: 'a;

    async fn connect<'a>(&'a mut self, host: &'a str, port: u16) -> Result<Socket<'a>, ErrorKind> {
        self.dial(address(host, port)).await
    }
}

/// An open connection.
pub struct Socket<'n> {
    network: &'n Network<'n>,
    id: u64,
    tap: Tap,
}

impl Socket<'_> {
    /// Reads bytes that have arrived.
    pub fn try_read(&mut self, buffer: &mut [u8]) -> Poll<Result<usize, ErrorKind>> {
        let room = buffer.len().min(self.network.world.firmware.chunk);
        let read = self.with_stream(|stream| stream.read(&mut buffer[..room]));
        match read {
            Err(ErrorKind::TimedOut) => return Poll::Pending,
            Ok(len @ 1..) => {
                self.tap.receive(self.id, &buffer[..len]);
                self.network.count(0, len);
            }
            _ => trace!(format!("c{}", self.id), "closed by the peer: {read:?}"),
        }
        Poll::Ready(read)
    }

    /// Writes some of `bytes`, which never waits.
    pub fn send(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        let room = bytes.len().min(self.network.world.firmware.chunk);
        let len = self.with_stream(|stream| stream.write(&bytes[..room]))?;
        self.network.count(self.tap.send(self.id, &bytes[..len]), len);
        digest::note_traffic(&bytes[..len]);
        self.network.has_produced.update(|has_produced| has_produced || self.is_producing());
        // A loop that never waits would not return to the oracle.
        assert!(
            self.network.usage.get().requests < 20_000,
            "the client sends requests without end"
        );
        Ok(len)
    }

    /// Returns `true` if a Produce request has no response yet.
    pub fn is_producing(&self) -> bool {
        self.tap.awaits(ApiKey::PRODUCE)
    }

    fn with_stream(
        &self,
        call: impl FnOnce(&mut Stream) -> io::Result<usize>,
    ) -> Result<usize, ErrorKind> {
        let mut streams = self.network.streams.borrow_mut();
        call(streams.get_mut(&self.id).ok_or(ErrorKind::ConnectionReset)?)
            .map_err(|error| error.kind().into())
    }
}

impl ErrorType for Socket<'_> {
    type Error = ErrorKind;
}

impl embedded_io_async::Read for Socket<'_> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        poll_fn(|_| {
            let read = self.try_read(buffer);
            if read.is_pending() {
                self.network.awaited.borrow_mut().push(self.id);
            }
            read
        })
        .await
    }
}

impl embedded_io_async::Write for Socket<'_> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        self.send(bytes)
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        Ok(())
    }
}

impl Drop for Socket<'_> {
    fn drop(&mut self) {
        trace!(format!("c{}", self.id), "close, {} in flight", self.tap.in_flight());
        self.network.streams.borrow_mut().remove(&self.id);
        self.network.awaited.borrow_mut().retain(|id| *id != self.id);
    }
}
