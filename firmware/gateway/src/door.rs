//! Lets `N` sockets of embassy-net accept clients on any number of ports.
//!
//! In smoltcp, a socket listens on one port with all its buffers, and a client that finds no such socket is refused. So a
//! wrapper of the driver keeps each client's first segment, its SYN, until a free socket listens on the port. It knows IPv4
//! over Ethernet, which drivers for Wi-Fi present too, and passes all other frames on.
//!
//! Clients enter one at a time: the next one when the last has got its first bytes. Otherwise, after a power cut, the TLS
//! handshakes and logins of all would share the processor, and each client would give up before its own had finished.
//!
//! This file needs nothing of the board or of Kafka. It depends on `embassy-futures`, `embassy-net`, `embassy-sync`,
//! `embassy-time`, `embedded-io-async`, `heapless`, and the `smoltcp` of `embassy-net`. Its tasks have to share one executor.

use core::cell::RefCell;
use core::future::poll_fn;
use core::net::{Ipv4Addr, SocketAddrV4};
use core::ops::RangeInclusive;
use core::task::{Context, Poll};
use embassy_futures::{poll_once, select::select};
use embassy_net::driver::{Capabilities, Driver, HardwareAddress, LinkState, RxToken};
use embassy_net::tcp::{self, TcpSocket};
use embassy_sync::waitqueue::MultiWakerRegistration;
use embassy_time::{Duration, Instant, Timer, with_timeout};
use embedded_io_async::{ErrorType, Read, Write};
use heapless::Vec;
use smoltcp::wire::{EthernetFrame, EthernetProtocol, IpProtocol, Ipv4Packet, TcpPacket};

/// The number of SYNs that can wait. Further ones are dropped, and their clients repeat them.
pub const BACKLOG: usize = 8;
/// The time after which a SYN that is not repeated is forgotten, since its client has probably given up.
const SYN_LIFETIME: Duration = Duration::from_secs(20);
/// The time without a request after which a connection can make room. Consumers send a heartbeat at least every 5 seconds.
const MIN_IDLE_MS: u32 = 6_000;
/// The time for a client to complete TCP's handshake. smoltcp repeats its SYN-ACK after a second.
const HANDSHAKE_MS: u64 = 2_000;
/// The time after which the next client enters although the last has got nothing, since it or its broker may be silent.
const START_MS: u32 = 2_000;
/// The time for a client to close its side, and the time for the stack to transmit an RST.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// The frame of a SYN: an Ethernet header, and the longest headers of IPv4 and TCP.
type Frame = Vec<u8, { 14 + 60 + 60 }>;

/// The entrance to `N` sockets, each of which has a task that calls [`accept`](Self::accept) and [`Connection::close`] in turn.
pub struct Door<const N: usize> {
    ports: RangeInclusive<u16>,
    on_wait: fn(Ipv4Addr),
    state: RefCell<State<N>>,
}

/// The two ends of a client's connection.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Client {
    pub address: SocketAddrV4,
    /// The port to which the client has connected.
    pub port: u16,
}

struct State<const N: usize> {
    /// The clients that wait for a socket, oldest first. The first may be in its handshake.
    syns: Vec<Syn, BACKLOG>,
    /// `true` if a free socket has been chosen for the next client.
    is_accepting: bool,
    /// The last client that has entered, until it has got its first bytes.
    starting: Option<Client>,
    connected: Vec<Client, N>,
    /// For each connection that could make room, the time at which it became idle.
    idle: Vec<Instant, N>,
    /// The number of connections that are making room, and are not closed yet.
    leaving: usize,
    wakers: MultiWakerRegistration<N>,
}

struct Syn {
    client: Client,
    frame: Frame,
    /// The time of the last repetition.
    seen: Instant,
    stage: Stage,
}

#[derive(Clone, Copy, PartialEq)]
enum Stage {
    Waiting,
    /// A socket listens, so the stack gets the frame next.
    Due,
    /// The stack has got the frame.
    Passed,
}

impl<const N: usize> Door<N> {
    /// Returns a door for `ports`. It calls `on_wait` for each SYN that finds neither a free socket nor an idle connection.
    pub fn new(ports: RangeInclusive<u16>, on_wait: fn(Ipv4Addr)) -> Self {
        let state = State {
            syns: Vec::new(),
            is_accepting: false,
            starting: None,
            connected: Vec::new(),
            idle: Vec::new(),
            leaving: 0,
            wakers: MultiWakerRegistration::new(),
        };
        Self { ports, on_wait, state: RefCell::new(state) }
    }

    /// Returns the driver to pass to `embassy_net::new` in place of `driver`.
    pub const fn guard<D>(&self, driver: D) -> Guarded<'_, D, N> {
        Guarded { driver, door: self }
    }

    /// Connects `socket` to the next client of any port. Do not cancel this call.
    pub async fn accept<'a, 's>(&'a self, socket: &'a mut TcpSocket<'s>) -> Connection<'a, 's, N> {
        self.until(|state| (!state.is_accepting).then(|| state.is_accepting = true)).await;
        select(self.until(|state| state.starting.is_none().then_some(())), sleep(START_MS)).await;
        loop {
            let client = self.until(State::next_client).await;
            let is_connected = self.shake_hands(socket, client).await;
            self.update(|state| state.handle_handshake(client, is_connected));
            if is_connected {
                // The end of a response would wait for the acknowledgement of its beginning.
                socket.set_nagle_enabled(false);
                return Connection { client, door: self, socket };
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

    /// Listens for `client`, and returns `true` if it completes the handshake.
    async fn shake_hands(&self, socket: &mut TcpSocket<'_>, client: Client) -> bool {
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
        if let Ok(frame) = Frame::from_slice(frame)
            && self.update(|state| state.handle_syn(client, frame))
        {
            (self.on_wait)(*client.address.ip());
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
    /// Keeps a SYN, and returns `true` if its client has to wait for a busy connection.
    fn handle_syn(&mut self, client: Client, frame: Frame) -> bool {
        // A late repetition would give the connection a second socket, which resets it.
        if self.connected.contains(&client) {
            return false;
        }
        self.forget_old_syns();
        let (seen, stage) = (Instant::now(), Stage::Waiting);
        match self.syn(client) {
            Some(syn) => (syn.frame, syn.seen) = (frame, seen),
            None => _ = self.syns.push(Syn { client, frame, seen, stage }),
        }
        self.shortage() > self.idle.len()
    }

    /// Chooses the client for a free socket.
    fn next_client(&mut self) -> Option<Client> {
        let syn = self.syns.first_mut()?;
        syn.stage = Stage::Due;
        Some(syn.client)
    }

    fn handle_handshake(&mut self, client: Client, is_connected: bool) {
        self.syns.retain(|syn| syn.client != client);
        if is_connected {
            (self.is_accepting, self.starting) = (false, Some(client));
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

    fn syn(&mut self, client: Client) -> Option<&mut Syn> {
        self.syns.iter_mut().find(|syn| syn.client == client)
    }
}

impl Syn {
    fn is_due(&self) -> bool {
        self.stage == Stage::Due
    }
}

/// A socket with a client.
pub struct Connection<'a, 's, const N: usize> {
    pub client: Client,
    door: &'a Door<N>,
    socket: &'a mut TcpSocket<'s>,
}

impl<const N: usize> Connection<'_, '_, N> {
    /// Ends the connection: with RST if `needs_reset`, and otherwise with FIN after the bytes that are unsent.
    pub async fn close(self, needs_reset: bool) {
        self.let_next_enter();
        let Self { client, door, socket } = self;
        if !needs_reset {
            socket.close();
            let finished = async {
                while let Ok(1..) = socket.read_with(|bytes| (bytes.len(), bytes.len())).await {}
                socket.flush().await
            };
            _ = with_timeout(CLOSE_TIMEOUT, finished).await;
        }
        reset(socket).await;
        door.update(|state| {
            state.connected.retain(|other| *other != client);
            state.leaving = state.leaving.saturating_sub(1);
        });
    }

    fn let_next_enter(&self) {
        if self.door.state.borrow().starting == Some(self.client) {
            self.door.update(|state| state.starting = None);
        }
    }
}

impl<const N: usize> ErrorType for Connection<'_, '_, N> {
    type Error = tcp::Error;
}

impl<const N: usize> Read for Connection<'_, '_, N> {
    fn read(&mut self, buffer: &mut [u8]) -> impl Future<Output = Result<usize, tcp::Error>> {
        Read::read(self.socket, buffer)
    }
}

impl<const N: usize> Write for Connection<'_, '_, N> {
    fn write(&mut self, bytes: &[u8]) -> impl Future<Output = Result<usize, tcp::Error>> {
        self.let_next_enter();
        Write::write(self.socket, bytes)
    }

    fn flush(&mut self) -> impl Future<Output = Result<(), tcp::Error>> {
        self.socket.flush()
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
fn parse_syn(frame: &[u8]) -> Option<(Client, &[u8])> {
    let ethernet = EthernetFrame::new_checked(frame).ok()?;
    let ip = Ipv4Packet::new_checked(ethernet.payload()).ok()?;
    let tcp = TcpPacket::new_checked(ip.payload()).ok()?;
    let is_ipv4 = ethernet.ethertype() == EthernetProtocol::Ipv4 && ip.frag_offset() == 0;
    let is_syn = is_ipv4 && ip.next_header() == IpProtocol::Tcp && tcp.syn() && !tcp.ack();
    let address = SocketAddrV4::new(ip.src_addr(), tcp.src_port());
    let frame = frame.get(..EthernetFrame::<&[u8]>::buffer_len(ip.total_len().into()))?;
    is_syn.then_some((Client { address, port: tcp.dst_port() }, frame))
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
            syn.stage = Stage::Passed;
            return Some((Received::Kept(syn.frame.clone()), tx));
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
