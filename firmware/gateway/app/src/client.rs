//! The task of a socket, which has its client between the turns.

use crate::cut::Cut;
use crate::door::{Ends, sleep};
use crate::request::{HEAD_LEN, Head, Next, Refusal, Request};
use crate::schedule::PENALTY;
use crate::settings::SOCKETS;
use crate::{Shared, log};
use core::future::poll_fn;
use embassy_futures::select::{Either, select};
use embassy_net::tcp::{State, TcpSocket};
use embassy_time::{Duration, Instant, Timer};

/// The size of each buffer of the socket. The local network's round trip is short, so this does not limit the speed.
pub const BUFFER: usize = 512;
/// The time for a client to send the start of a request.
const START_TIMEOUT_MS: u16 = 30_000;
/// The time for which a busy client keeps its socket although others wait for one.
const MIN_STAY: Duration = Duration::from_secs(15);

pub type Buffers = [[u8; BUFFER]; 2];

/// A socket with a client.
pub struct ClientSocket {
    pub socket: TcpSocket<'static>,
    pub ends: Ends,
    pub head: Head,
    /// The end of a response that [waits at the gateway](crate::turn::Turn::wait_at_gateway).
    pub last_byte: Option<u8>,
    /// The time from its request until that byte is due.
    pub wait_ms: u16,
    /// `true` once the client has sent a record with acks 0, which it would not repeat.
    pub uses_acks_0: bool,
}

/// The fate of a client's socket.
#[derive(Clone, Copy, PartialEq)]
pub enum Outcome {
    Stay,
    /// The client stays, unless another one needs the socket.
    MayLeave,
    Close,
    /// The client should try again. `End::needs_reset` says why that takes a reset.
    Reset,
}

/// Serves one client after the other, on any port.
#[embassy_executor::task(pool_size = SOCKETS)]
pub async fn run(shared: &'static Shared, index: u8, buffers: &'static mut Buffers) {
    let [incoming, outgoing] = buffers;
    let mut socket = TcpSocket::new(shared.network, incoming, outgoing);
    loop {
        let ends = shared.door.accept(&mut socket).await;
        let stays_until = Instant::now() + MIN_STAY;
        let address = *ends.address.ip();
        if shared.pool.borrow_mut().handle_arrival(address) {
            sleep(PENALTY as u32).await;
        }
        let mut client = ClientSocket {
            socket,
            ends,
            head: Head::default(),
            last_byte: None,
            wait_ms: 0,
            uses_acks_0: false,
        };
        let mut outcome = Outcome::Stay;
        while matches!(outcome, Outcome::Stay | Outcome::MayLeave) {
            match select(client.read_start(), shared.door.make_room()).await {
                Either::First(Next::Request(request)) => {
                    shared.pool.borrow_mut().lend(index, client, request)
                }
                Either::First(Next::Refused(refusal)) => {
                    log::client(address, &refusal);
                    shared.pool.borrow_mut().monitor.handle_refusal();
                    break;
                }
                Either::First(Next::End) => break,
                Either::Second(()) => {
                    Cut::IdleSocketNeeded.log(Some(address));
                    outcome = Outcome::Reset;
                    break;
                }
            }
            let asked_at = Instant::now();
            (client, outcome) = poll_fn(|task| {
                // The turn of a client that streams would otherwise never end.
                let may_go_on = asked_at.elapsed() < MIN_STAY || !shared.door.is_anyone_overdue();
                shared.pool.borrow_mut().poll_return(index, may_go_on, task)
            })
            .await;
            client.finish_response(asked_at).await;
            if outcome == Outcome::MayLeave
                && Instant::now() >= stays_until
                && shared.door.try_make_room()
            {
                Cut::BusySocketNeeded.log(Some(address));
                break;
            }
        }
        if shared.door.has_vanished(ends) {
            Cut::Vanished.log(Some(address));
        }
        shared.pool.borrow_mut().monitor.clients -= 1;
        socket = client.socket;
        shared.door.close(&mut socket, ends, outcome == Outcome::Reset).await;
    }
}

impl ClientSocket {
    /// Reads a head, and waits for as much of the rest as surely fits, so that half of a short request takes no connection.
    async fn read_start(&mut self) -> Next {
        // A socket that has bytes cannot wake its task for further ones.
        const STEP_MS: u16 = 10;
        let next = poll_fn(|task| self.head.poll(&mut self.socket, task)).await;
        let Next::Request(Request { len, .. }) = next else { return next };
        for _ in 0..START_TIMEOUT_MS / STEP_MS {
            if HEAD_LEN + self.socket.recv_queue() >= len.min(BUFFER / 4) {
                return next;
            }
            if self.socket.state() != State::Established {
                break;
            }
            Timer::after_millis(STEP_MS.into()).await;
        }
        Next::Refused(Refusal::Unfinished)
    }

    /// Sends a withheld byte when the wait is over, or as soon as the client sends more or leaves.
    async fn finish_response(&mut self, asked_at: Instant) {
        let Some(byte) = self.last_byte.take() else { return };
        let end = Timer::at(asked_at + Duration::from_millis(self.wait_ms.into()));
        select(end, poll_fn(|task| self.head.poll(&mut self.socket, task))).await;
        // The socket had room for the byte when it was withheld.
        _ = self.socket.write(&[byte]).await;
    }
}
