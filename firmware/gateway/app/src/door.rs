//! Lets `N` sockets of embassy-net accept clients on any number of ports.
//!
//! In smoltcp, a socket listens on one port with all its buffers, and a client that finds no such socket is refused. So a
//! wrapper of the driver keeps each client's first segment, its SYN, until a free socket listens on the port. It knows IPv4
//! over Ethernet, which drivers for Wi-Fi present too, and passes all other frames on.
//!
//! This file and its folder need nothing of the board or of Kafka. They depend on `embassy-futures`, `embassy-net`,
//! `embassy-sync`, `embassy-time`, `heapless`, and the `smoltcp` of `embassy-net`. Their tasks have to share one executor.

// This file has the calls of the sockets' tasks. `driver` wraps the driver, `segment` reads and writes its frames, and `state`
// knows the clients.

mod driver;
#[cfg(test)]
mod lan;
mod segment;
mod state;
#[cfg(test)]
mod tests;

pub use driver::Guarded;

use core::cell::RefCell;
use core::future::poll_fn;
use core::net::SocketAddrV4;
use core::ops::RangeInclusive;
use core::task::Poll;
use embassy_futures::poll_once;
use embassy_net::tcp::{self, TcpSocket};
use embassy_sync::waitqueue::MultiWakerRegistration;
use embassy_time::{Duration, Instant, Timer, with_timeout};
use state::State;

/// The interval of TCP's keep-alive.
const KEEP_ALIVE: Duration = Duration::from_secs(15);
/// The silence after which a client has vanished, and loses its socket.
// smoltcp forgets a neighbour after 60 s of silence. Asking for it would delay its requests for other neighbours.
pub const VANISHED: Duration = Duration::from_secs(50);
/// The time without a request after which a connection can make room. Consumers send a heartbeat at least every 5 seconds.
const MIN_IDLE_MS: u32 = 6_000;
/// The time for a client to complete TCP's handshake. smoltcp repeats its SYN-ACK after a second.
const HANDSHAKE_MS: u64 = 2_000;
/// The time in which the stack gets to run.
const STEP_MS: u64 = 5;
/// The time for a client to close its side, and the time for the stack to transmit an RST.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// The entrance to `N` sockets, each of which has a task that calls [`accept`](Self::accept) and [`close`](Self::close) in turn.
pub struct Door<const N: usize> {
    ports: RangeInclusive<u16>,
    state: RefCell<State<N>>,
    wakers: RefCell<MultiWakerRegistration<N>>,
}

/// The two ends of a client's connection.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Ends {
    pub address: SocketAddrV4,
    /// The port to which the client has connected.
    pub port: u16,
}

impl<const N: usize> Door<N> {
    /// Returns a door for `ports`.
    pub fn new(ports: RangeInclusive<u16>) -> Self {
        let wakers = RefCell::new(MultiWakerRegistration::new());
        Self { ports, state: RefCell::new(State::new()), wakers }
    }

    /// Returns the driver to pass to `embassy_net::new` in place of `driver`.
    pub const fn guard<D>(&self, driver: D) -> Guarded<'_, D, N> {
        Guarded::new(driver, self)
    }

    /// Connects `socket` to the next client of any port, and sets its options. Do not cancel this call.
    pub async fn accept(&self, socket: &mut TcpSocket<'_>) -> Ends {
        // The end of a response would wait for the acknowledgement of its beginning.
        socket.set_nagle_enabled(false);
        socket.set_keep_alive(Some(KEEP_ALIVE));
        socket.set_timeout(Some(VANISHED));
        // A client can delay the acknowledgement of a lone segment by 200 ms, so a full buffer has to leave as two.
        let max_segment_len = u16::try_from(socket.send_capacity() / 2).unwrap_or(u16::MAX);
        self.until(|state| state.begin_accepting().then_some(())).await;
        loop {
            let client = self.until(|state| state.next_client(max_segment_len)).await;
            let is_connected = self.shake_hands(socket, client).await;
            self.update(|state| state.handle_handshake(client, is_connected));
            if is_connected {
                return client;
            }
            release(socket, client).await;
        }
    }

    /// Returns when the caller has to close its connection for a client that waits. Call it when the connection becomes
    /// idle, and drop the future when a request arrives. The connection that has been idle longest goes first.
    pub async fn make_room(&self) {
        let since = Instant::now();
        sleep(MIN_IDLE_MS).await;
        let _idle = Idle::new(self, since);
        self.until(|state| state.try_leave_idle(since).then_some(())).await
    }

    /// Returns `true` if the caller has to close its busy connection, since a client is overdue.
    pub fn try_make_room(&self) -> bool {
        self.state.borrow_mut().try_leave_busy()
    }

    /// Returns `true` if a client has waited for some time, and no socket is about to be free for it.
    pub fn is_anyone_overdue(&self) -> bool {
        self.state.borrow_mut().is_anyone_overdue()
    }

    /// Returns `true` if a connection has ended because its client has been silent for [`VANISHED`].
    pub fn has_vanished(&self, client: Ends) -> bool {
        // The stack takes the time once for all frames of a poll.
        self.state.borrow().is_silent(client, VANISHED - Duration::from_secs(1))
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
        release(socket, client).await;
        self.update(|state| state.handle_close(client));
    }

    /// Listens for `client`, and returns `true` if it completes the handshake.
    async fn shake_hands(&self, socket: &mut TcpSocket<'_>, client: Ends) -> bool {
        // The first poll begins to listen. The future would not notice a client that has given up and responds with RST.
        _ = poll_once(socket.accept(client.port));
        for _ in 0..HANDSHAKE_MS / STEP_MS {
            Timer::after_millis(STEP_MS).await;
            match socket.state() {
                tcp::State::Listen if self.state.borrow().is_frame_due() => {}
                tcp::State::SynReceived => {}
                tcp::State::Listen | tcp::State::Closed => return false,
                _ => return true,
            }
        }
        false
    }

    /// Changes the state, and wakes the tasks that wait for a change.
    fn update<T>(&self, change: impl FnOnce(&mut State<N>) -> T) -> T {
        self.wakers.borrow_mut().wake();
        change(&mut self.state.borrow_mut())
    }

    /// Waits until `attempt` returns a value.
    fn until<T>(&self, attempt: impl Fn(&mut State<N>) -> Option<T>) -> impl Future<Output = T> {
        poll_fn(move |context| {
            self.wakers.borrow_mut().register(context.waker());
            attempt(&mut self.state.borrow_mut()).map_or(Poll::Pending, Poll::Ready)
        })
    }
}

/// Counts a connection as idle since a time, until this is dropped.
struct Idle<'d, const N: usize>(&'d Door<N>, Instant);

impl<'d, const N: usize> Idle<'d, N> {
    fn new(door: &'d Door<N>, since: Instant) -> Self {
        door.state.borrow_mut().add_idle(since);
        Self(door, since)
    }
}

impl<const N: usize> Drop for Idle<'_, N> {
    fn drop(&mut self) {
        self.0.update(|state| state.remove_idle(self.1));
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

/// Resets the socket's connection, unless both sides have closed it, and lets the socket forget its client.
async fn release(socket: &mut TcpSocket<'_>, client: Ends) {
    // Without these waits, the socket would forget its last segment too.
    if socket.state() == tcp::State::TimeWait {
        Timer::after_millis(STEP_MS).await;
    } else {
        socket.abort();
        _ = with_timeout(CLOSE_TIMEOUT, socket.flush()).await;
    }
    // Only a new use clears a socket. Until then, it would keep asking for an absent client, or drop the SYN of a restarted one.
    _ = poll_once(socket.accept(client.port));
    socket.abort();
}
