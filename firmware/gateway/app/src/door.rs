//! Lets `N` sockets of embassy-net accept clients on any number of ports.
//!
//! In smoltcp, a socket listens on one port with all its buffers, and a client that finds no such socket is refused. So a
//! wrapper of the driver keeps each client's first segment, its SYN, until a free socket listens on the port. It knows IPv4
//! over Ethernet, which drivers for Wi-Fi present too, and passes all other frames on.
//!
//! This file needs nothing of the board or of Kafka. It depends on `embassy-futures`, `embassy-net`, `embassy-sync`,
//! `embassy-time`, `heapless`, and the `smoltcp` of `embassy-net`. Its tasks have to share one executor.

#[cfg(test)]
mod lan;
#[cfg(test)]
mod tests;

use core::cell::RefCell;
use core::future::poll_fn;
use core::net::SocketAddrV4;
use core::ops::RangeInclusive;
use core::task::{Context, Poll};
use embassy_futures::poll_once;
use embassy_net::driver::{Capabilities, Driver, HardwareAddress, LinkState, RxToken};
use embassy_net::tcp::{self, TcpSocket};
use embassy_sync::waitqueue::MultiWakerRegistration;
use embassy_time::{Duration, Instant, Timer, with_timeout};
use heapless::Vec;
use smoltcp::wire::{
    ArpOperation, ArpPacket, ArpRepr, EthernetFrame, EthernetProtocol, IpProtocol, Ipv4Packet,
    TcpPacket,
};

/// The number of SYNs that can wait. Further ones are dropped, and their clients repeat them.
pub const BACKLOG: usize = 32;
/// The time after which a SYN that is not repeated is forgotten, since its client has probably given up.
const SYN_LIFETIME: Duration = Duration::from_secs(20);
/// The time without a request after which a connection can make room. Consumers send a heartbeat at least every 5 seconds.
const MIN_IDLE_MS: u32 = 6_000;
/// The time for a client to complete TCP's handshake. smoltcp repeats its SYN-ACK after a second.
const HANDSHAKE_MS: u64 = 2_000;
/// The wait after which a client can get the socket of a busy one.
const OVERDUE: Duration = Duration::from_secs(2);
/// The time for a client to close its side, and the time for the stack to transmit an RST.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// The frame of a SYN: the headers of Ethernet and IPv4, and the longest one of TCP.
type Frame = Vec<u8, { 14 + 20 + 60 }>;

/// The entrance to `N` sockets, each of which has a task that calls [`accept`](Self::accept) and [`close`](Self::close) in turn.
pub struct Door<const N: usize> {
    ports: RangeInclusive<u16>,
    state: RefCell<State<N>>,
}

/// The two ends of a client's connection.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Ends {
    pub address: SocketAddrV4,
    /// The port to which the client has connected.
    pub port: u16,
}

struct State<const N: usize> {
    /// The clients that wait for a socket, oldest first. The first may be in its handshake.
    syns: Vec<Syn, BACKLOG>,
    /// `true` if a free socket has been chosen for the next client.
    is_accepting: bool,
    connected: Vec<Ends, N>,
    /// For each connection that could make room, the time at which it became idle.
    idle: Vec<Instant, N>,
    /// The number of connections that are making room, and are not closed yet.
    leaving: usize,
    wakers: MultiWakerRegistration<N>,
}

struct Syn {
    client: Ends,
    frame: Frame,
    /// The time of the first transmission.
    since: Instant,
    /// The time of the last repetition.
    seen: Instant,
    stage: Stage,
}

#[derive(Clone, Copy, PartialEq)]
enum Stage {
    Waiting,
    /// A socket listens, so the stack gets an [introduction] next.
    Chosen,
    /// The stack gets the frame next.
    Introduced,
    /// The stack has got the frame.
    Passed,
}

impl<const N: usize> Door<N> {
    /// Returns a door for `ports`.
    pub fn new(ports: RangeInclusive<u16>) -> Self {
        let state = State {
            syns: Vec::new(),
            is_accepting: false,
            connected: Vec::new(),
            idle: Vec::new(),
            leaving: 0,
            wakers: MultiWakerRegistration::new(),
        };
        Self { ports, state: RefCell::new(state) }
    }

    /// Returns the driver to pass to `embassy_net::new` in place of `driver`.
    pub const fn guard<D>(&self, driver: D) -> Guarded<'_, D, N> {
        Guarded { driver, door: self }
    }

    /// Connects `socket` to the next client of any port. Do not cancel this call.
    pub async fn accept(&self, socket: &mut TcpSocket<'_>) -> Ends {
        self.until(|state| (!state.is_accepting).then(|| state.is_accepting = true)).await;
        loop {
            let client = self.until(State::next_client).await;
            let is_connected = self.shake_hands(socket, client).await;
            self.update(|state| state.handle_handshake(client, is_connected));
            if is_connected {
                // The end of a response would wait for the acknowledgement of its beginning.
                socket.set_nagle_enabled(false);
                return client;
            }
            reset(socket).await;
        }
    }

    /// Returns when the caller has to close its connection for a client that waits. Call it when the connection becomes
    /// idle, and drop the future when a request arrives. The connection that has been idle longest goes first.
    pub async fn make_room(&self) {
        let since = Instant::now();
        sleep(MIN_IDLE_MS).await;
        let _idle = Idle::new(self, since);
        self.until(|state| {
            let is_next = state.shortage() > 0 && state.idle.iter().all(|other| since <= *other);
            is_next.then(|| state.leaving += 1)
        })
        .await
    }

    /// Returns `true` if the caller has to close its busy connection, since a client is overdue.
    pub fn try_make_room(&self) -> bool {
        let is_needed = self.is_anyone_overdue();
        self.state.borrow_mut().leaving += usize::from(is_needed);
        is_needed
    }

    /// Returns `true` if a client has waited for some time, and no socket is about to be free for it.
    pub fn is_anyone_overdue(&self) -> bool {
        let state = &mut *self.state.borrow_mut();
        state.forget_old_syns();
        state.syns.iter().rev().take(state.shortage()).any(|syn| syn.since.elapsed() >= OVERDUE)
    }

    /// Ends a connection after the bytes that are unsent: with RST if `needs_reset`, and otherwise with FIN.
    pub async fn close(&self, socket: &mut TcpSocket<'_>, client: Ends, needs_reset: bool) {
        let finished = async {
            if !needs_reset {
                socket.close();
                while let Ok(1..) = socket.read_with(|bytes| (bytes.len(), bytes.len())).await {}
            }
            socket.flush().await
        };
        _ = with_timeout(CLOSE_TIMEOUT, finished).await;
        reset(socket).await;
        self.update(|state| {
            state.connected.retain(|other| *other != client);
            state.leaving = state.leaving.saturating_sub(1);
        });
    }

    /// Listens for `client`, and returns `true` if it completes the handshake.
    async fn shake_hands(&self, socket: &mut TcpSocket<'_>, client: Ends) -> bool {
        // The first poll begins to listen. The future would not notice a client that has given up and responds with RST.
        _ = poll_once(socket.accept(client.port));
        const STEP_MS: u64 = 5;
        for _ in 0..HANDSHAKE_MS / STEP_MS {
            Timer::after_millis(STEP_MS).await;
            let is_due = self.state.borrow_mut().syn(client).is_some_and(|syn| syn.is_due());
            match socket.state() {
                tcp::State::Listen if is_due => {}
                tcp::State::SynReceived => {}
                tcp::State::Listen | tcp::State::Closed => return false,
                _ => return true,
            }
        }
        false
    }

    /// Returns `true` if the frame is a SYN for one of the ports, which the stack must not get now.
    fn intercept(&self, frame: &[u8]) -> bool {
        let syn = parse_syn(frame).filter(|(client, _)| self.ports.contains(&client.port));
        let Some((client, frame)) = syn else { return false };
        // A longer SYN has data (TCP Fast Open), and its client repeats it without the data.
        if let Ok(frame) = Frame::from_slice(frame) {
            self.update(|state| state.handle_syn(client, frame));
        }
        true
    }

    /// Changes the state, and wakes the tasks that wait for a change.
    fn update<T>(&self, change: impl FnOnce(&mut State<N>) -> T) -> T {
        let state = &mut *self.state.borrow_mut();
        state.wakers.wake();
        change(state)
    }

    /// Waits until `attempt` returns a value.
    fn until<T>(&self, attempt: impl Fn(&mut State<N>) -> Option<T>) -> impl Future<Output = T> {
        poll_fn(move |context| {
            let state = &mut *self.state.borrow_mut();
            state.forget_old_syns();
            state.wakers.register(context.waker());
            attempt(state).map_or(Poll::Pending, Poll::Ready)
        })
    }
}

impl<const N: usize> State<N> {
    fn handle_syn(&mut self, client: Ends, frame: Frame) {
        // A late repetition would give the connection a second socket, which resets it.
        if self.connected.contains(&client) {
            return;
        }
        self.forget_old_syns();
        let (seen, stage) = (Instant::now(), Stage::Waiting);
        match self.syn(client) {
            Some(syn) => (syn.frame, syn.seen) = (frame, seen),
            None => _ = self.syns.push(Syn { client, frame, since: seen, seen, stage }),
        }
    }

    /// Chooses the client for a free socket.
    fn next_client(&mut self) -> Option<Ends> {
        let syn = self.syns.first_mut()?;
        syn.stage = Stage::Chosen;
        Some(syn.client)
    }

    fn handle_handshake(&mut self, client: Ends, is_connected: bool) {
        self.syns.retain(|syn| syn.client != client);
        if is_connected {
            self.is_accepting = false;
            let result = self.connected.push(client);
            debug_assert!(result.is_ok(), "the door has more than N sockets");
        }
    }

    fn forget_old_syns(&mut self) {
        self.syns.retain(|syn| syn.stage != Stage::Waiting || syn.seen.elapsed() < SYN_LIFETIME);
    }

    /// Returns the number of clients for which no socket is free or about to be.
    fn shortage(&self) -> usize {
        (self.syns.len() + self.connected.len()).saturating_sub(N + self.leaving)
    }

    fn syn(&mut self, client: Ends) -> Option<&mut Syn> {
        self.syns.iter_mut().find(|syn| syn.client == client)
    }
}

impl Syn {
    fn is_due(&self) -> bool {
        matches!(self.stage, Stage::Chosen | Stage::Introduced)
    }

    /// Returns the frame that is due.
    fn next_frame(&mut self) -> Frame {
        if self.stage == Stage::Chosen {
            self.stage = Stage::Introduced;
            return introduction(&self.frame);
        }
        self.stage = Stage::Passed;
        self.frame.clone()
    }
}

/// An entry of [`State::idle`], which is removed when this is dropped.
struct Idle<'d, const N: usize>(&'d Door<N>, Instant);

impl<'d, const N: usize> Idle<'d, N> {
    fn new(door: &'d Door<N>, since: Instant) -> Self {
        let result = door.state.borrow_mut().idle.push(since);
        debug_assert!(result.is_ok(), "the door has more than N sockets");
        Self(door, since)
    }
}

impl<const N: usize> Drop for Idle<'_, N> {
    fn drop(&mut self) {
        self.0.update(|state| {
            let index = state.idle.iter().position(|since| *since == self.1);
            index.map(|index| state.idle.swap_remove(index))
        });
    }
}

/// Waits for `ms` milliseconds in which this task could have run. A TLS handshake blocks all tasks for seconds, and that time
/// must not count against a peer.
pub async fn sleep(ms: u32) {
    const STEP_MS: u32 = 100;
    for _ in 0..ms.div_ceil(STEP_MS) {
        Timer::after_millis(STEP_MS.into()).await;
    }
}

/// Resets the socket's connection, unless both sides have closed it.
async fn reset(socket: &mut TcpSocket<'_>) {
    if socket.state() != tcp::State::TimeWait {
        socket.abort();
        // Without this wait, the socket could listen again before the RST is transmitted.
        _ = with_timeout(CLOSE_TIMEOUT, socket.flush()).await;
    }
}

/// Returns the client and the frame without its padding, if the frame opens a TCP connection over IPv4.
fn parse_syn(frame: &[u8]) -> Option<(Ends, &[u8])> {
    let ethernet = EthernetFrame::new_checked(frame).ok()?;
    let ip = Ipv4Packet::new_checked(ethernet.payload()).ok()?;
    let tcp = TcpPacket::new_checked(ip.payload()).ok()?;
    let is_ipv4 = ethernet.ethertype() == EthernetProtocol::Ipv4 && ip.frag_offset() == 0;
    let is_syn = is_ipv4 && ip.next_header() == IpProtocol::Tcp && tcp.syn() && !tcp.ack();
    let address = SocketAddrV4::new(ip.src_addr(), tcp.src_port());
    let frame = frame.get(..EthernetFrame::<&[u8]>::buffer_len(ip.total_len().into()))?;
    is_syn.then_some((Ends { address, port: tcp.dst_port() }, frame))
}

/// Returns an ARP reply from the sender of a SYN. smoltcp forgets a neighbour after a minute or when its cache is full, and asks
/// for only one a second, so a crowd would otherwise get in at that rate. It ignores the reply if the sender is in another subnet.
fn introduction(syn: &Frame) -> Frame {
    let mut frame = syn.clone();
    let mut ethernet = EthernetFrame::new_unchecked(&mut frame[..]);
    let ip = Ipv4Packet::new_unchecked(&*ethernet.payload_mut());
    let reply = ArpRepr::EthernetIpv4 {
        operation: ArpOperation::Reply,
        source_protocol_addr: ip.src_addr(),
        target_protocol_addr: ip.dst_addr(),
        source_hardware_addr: ethernet.src_addr(),
        target_hardware_addr: ethernet.dst_addr(),
    };
    ethernet.set_ethertype(EthernetProtocol::Arp);
    reply.emit(&mut ArpPacket::new_unchecked(ethernet.payload_mut()));
    frame
}

/// A driver whose SYNs wait at a [`Door`].
pub struct Guarded<'d, D, const N: usize> {
    driver: D,
    door: &'d Door<N>,
}

/// A frame for the stack.
pub enum Received<'d, R, const N: usize> {
    New(R, &'d Door<N>),
    Kept(Frame),
}

impl<'d, D: Driver, const N: usize> Driver for Guarded<'d, D, N> {
    type RxToken<'a>
        = Received<'d, D::RxToken<'a>, N>
    where
        Self: 'a;
    type TxToken<'a>
        = D::TxToken<'a>
    where
        Self: 'a;

    fn receive(&mut self, task: &mut Context<'_>) -> Option<(Self::RxToken<'_>, D::TxToken<'_>)> {
        if let Some(syn) = self.door.state.borrow_mut().syns.iter_mut().find(|syn| syn.is_due()) {
            let tx = self.driver.transmit(task)?;
            return Some((Received::Kept(syn.next_frame()), tx));
        }
        self.driver.receive(task).map(|(rx, tx)| (Received::New(rx, self.door), tx))
    }

    fn transmit(&mut self, task: &mut Context<'_>) -> Option<D::TxToken<'_>> {
        self.driver.transmit(task)
    }

    fn link_state(&mut self, task: &mut Context<'_>) -> LinkState {
        self.driver.link_state(task)
    }

    fn capabilities(&self) -> Capabilities {
        self.driver.capabilities()
    }

    fn hardware_address(&self) -> HardwareAddress {
        self.driver.hardware_address()
    }
}

impl<R: RxToken, const N: usize> RxToken for Received<'_, R, N> {
    fn consume<T, F: FnOnce(&mut [u8]) -> T>(self, process: F) -> T {
        match self {
            // The stack ignores an empty frame.
            Self::New(rx, door) => {
                rx.consume(|frame| process(if door.intercept(frame) { &mut [] } else { frame }))
            }
            Self::Kept(mut frame) => process(&mut frame),
        }
    }
}
