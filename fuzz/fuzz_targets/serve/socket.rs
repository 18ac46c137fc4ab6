//! A connection that sends only after a flush, delays and splits bytes, and loses those that are on their way when it is dropped.

use crate::world::World;
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_codec::gateway::Site;
use std::collections::VecDeque;
use std::future::poll_fn;
use std::task::Poll;

/// A client or a broker.
pub trait Peer {
    /// `true` if flushed bytes take time to arrive. The program closes a client's socket, and can wait for that.
    const IS_REMOTE: bool;

    /// Takes bytes from the gateway, and returns what the peer does next. The first call has no bytes.
    fn receive(&mut self, bytes: &[u8]) -> Vec<Segment>;
}

/// The things that travel to the gateway.
pub enum Segment {
    Bytes(Vec<u8>),
    Close,
    Reset,
}

/// The gateway's end of a connection.
pub struct Socket<'a, P: Peer> {
    world: &'a World,
    peer: &'a mut P,
    unflushed: Vec<u8>,
    /// The contents of both directions, with their times of arrival.
    outgoing: VecDeque<(u64, Vec<u8>)>,
    incoming: VecDeque<(u64, Segment)>,
    /// `true` if a write or a flush has failed or was cancelled.
    is_broken: bool,
    /// `true` if the gateway has closed its sending side.
    is_shut_down: bool,
}

impl<'a, P: Peer> Socket<'a, P> {
    pub fn new(world: &'a World, peer: &'a mut P) -> Self {
        Self {
            world,
            peer,
            unflushed: Vec::new(),
            outgoing: [(world.now_ms(), Vec::new())].into(),
            incoming: VecDeque::new(),
            is_broken: false,
            is_shut_down: false,
        }
    }

    /// Closes the sending side, unless this socket turns out to lack that ability. Returns `true` if it has.
    pub fn shut_down(&mut self) -> bool {
        assert!(!self.is_broken && self.unflushed.is_empty());
        self.is_shut_down = self.world.choices.one_of([true, false]);
        self.is_shut_down
    }

    /// Gives the peer the bytes that have arrived.
    fn deliver(&mut self) {
        while self.outgoing.front().is_some_and(|(at_ms, _)| self.world.has_reached(*at_ms)) {
            let (mut at_ms, bytes) = self.outgoing.pop_front().expect("has a front");
            for segment in self.peer.receive(&bytes) {
                at_ms += self.world.choices.delay_ms();
                self.incoming.push_back((at_ms, segment));
            }
        }
    }

    fn poll_read(&mut self, buffer: &mut [u8]) -> Poll<Result<usize, ErrorKind>> {
        self.deliver();
        self.incoming
            .retain(|entry| !matches!(&entry.1, Segment::Bytes(bytes) if bytes.is_empty()));
        if self.is_shut_down && self.outgoing.is_empty() && self.incoming.is_empty() {
            return Poll::Ready(Ok(0));
        }
        match self.incoming.front_mut().filter(|(at_ms, _)| self.world.has_reached(*at_ms)) {
            None => Poll::Pending,
            Some((_, Segment::Close)) => Poll::Ready(Ok(0)),
            Some((_, Segment::Reset)) => Poll::Ready(Err(ErrorKind::ConnectionReset)),
            Some((_, Segment::Bytes(bytes))) => {
                let len = bytes.len().min(buffer.len()).min(self.world.choices.chunk());
                buffer[..len].copy_from_slice(bytes.drain(..len).as_slice());
                Poll::Ready(Ok(len))
            }
        }
    }

    /// Lets a write or a flush take its time, or fail.
    async fn hinder(&mut self) -> Result<(), ErrorKind> {
        self.is_broken = true;
        self.world.wait(self.world.choices.delay_ms()).await;
        self.is_broken = self.world.choices.fault();
        if self.is_broken { Err(ErrorKind::BrokenPipe) } else { Ok(()) }
    }
}

impl<P: Peer> Drop for Socket<'_, P> {
    fn drop(&mut self) {
        self.deliver();
    }
}

impl<P: Peer> ErrorType for Socket<'_, P> {
    type Error = ErrorKind;
}

impl<P: Peer> Read for Socket<'_, P> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        assert!(!self.is_broken && !buffer.is_empty());
        poll_fn(|_| self.poll_read(buffer)).await
    }
}

impl<P: Peer> Write for Socket<'_, P> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        assert!(!self.is_broken && !self.is_shut_down && !bytes.is_empty());
        let len = bytes.len().min(self.world.choices.chunk());
        self.hinder().await?;
        self.unflushed.extend(&bytes[..len]);
        Ok(len)
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        assert!(!self.is_broken);
        self.hinder().await?;
        let delay_ms = if P::IS_REMOTE { self.world.choices.delay_ms() } else { 0 };
        let bytes = std::mem::take(&mut self.unflushed);
        self.outgoing.push_back((self.world.now_ms() + delay_ms, bytes));
        Ok(())
    }
}
