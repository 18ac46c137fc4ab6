//! Holds the sockets that clients have lent for their turns, and carries out the schedule's decisions.

use crate::client::{Client, Outcome, PENALTY_MS};
use crate::cut::Cut;
use crate::log;
use crate::monitor::Monitor;
use crate::request::Request;
use crate::schedule::{Ms, Schedule, State, Verdict};
use crate::settings::{CONNECTIONS, FIRST_PORT, SOCKETS};
use crate::turn::{Delivery, Turn, copy};
use core::net::Ipv4Addr;
use core::task::{Context, Poll, ready};
use embassy_net::tcp;
use embassy_sync::waitqueue::WakerRegistration;
use kafka_codec::gateway::{End, Stop};
use kafka_codec::schema::Role;
use kafka_codec::{Event, Value};

/// ApiVersions 0, which every broker answers. The response proves that a connection works, and that the broker has read
/// all before it.
const PROBE: &[u8] = b"\0\0\0\x0a\0\x12\0\0\0\0\0\0\xff\xff";

pub struct Pool {
    schedule: Schedule<SOCKETS, CONNECTIONS>,
    pub monitor: Monitor,
    loans: [Loan; SOCKETS],
    /// For each connection with a probe in flight, the bytes of it that are unsent.
    probes: [Option<&'static [u8]>; CONNECTIONS],
    wakers: [WakerRegistration; CONNECTIONS],
    /// The address of the last client that has cost a connection, and the time of that.
    offender: Option<(Ipv4Addr, Ms)>,
    /// `true` while connections open one at a time. Each would otherwise derive SCRAM's key, which can take many seconds, and
    /// would spend a handshake on the list of brokers.
    is_starting: bool,
}

/// The place for the turn of one socket.
struct Loan {
    turn: Option<Turn>,
    /// The result, once the turn is over.
    outcome: Option<Outcome>,
    waker: WakerRegistration,
}

impl Pool {
    pub const fn new() -> Self {
        Self {
            schedule: Schedule::new(FIRST_PORT),
            monitor: Monitor::new(),
            loans: [const { Loan { turn: None, outcome: None, waker: WakerRegistration::new() } };
                _],
            probes: [None; _],
            wakers: [const { WakerRegistration::new() }; _],
            offender: None,
            is_starting: false,
        }
    }

    /// Lets time pass. `lacks_sockets` is `true` if a client has waited too long for one.
    pub fn tick(&mut self, lacks_sockets: bool) {
        // Responding to clients that have timed out would make further ones time out.
        for (client, loan) in self.loans.iter_mut().enumerate() {
            if loan.turn.as_ref().is_some_and(Turn::is_abandoned)
                && self.schedule.is_overdue(client)
            {
                self.schedule.handle_departure(client);
                loan.turn_away(Cut::Abandoned);
            }
        }
        self.schedule.handle_tick();
        self.monitor.report(&self.schedule, lacks_sockets);
        self.wake_connections();
    }

    fn wake_connections(&mut self) {
        self.wakers.iter_mut().for_each(WakerRegistration::wake);
    }
}

/// The calls of a socket's task. `index` is that of the socket.
impl Pool {
    /// Counts a new client. Returns `true` if its address has just cost a connection, and may do so again.
    pub fn handle_arrival(&mut self, address: Ipv4Addr) -> bool {
        self.monitor.clients += 1;
        self.offender.is_some_and(|(other, at)| {
            other == address && self.schedule.now() - at < PENALTY_MS.into()
        })
    }

    pub fn lend(&mut self, index: usize, client: Client, request: Request) {
        self.schedule.handle_request(
            index,
            *client.ends.address.ip(),
            client.ends.port,
            request.kind,
        );
        self.monitor.handle_request(client.ends.port);
        self.loans[index].turn = Some(Turn::new(client, request));
        self.wake_connections();
    }

    pub fn poll_return(&mut self, index: usize, task: &mut Context<'_>) -> Poll<(Client, Outcome)> {
        let loan = &mut self.loans[index];
        loan.waker.register(task.waker());
        let result =
            loan.outcome.take().and_then(|outcome| Some((loan.turn.take()?.client, outcome)));
        result.map_or(Poll::Pending, Poll::Ready)
    }

    pub fn handle_departure(&mut self, index: usize) {
        self.monitor.clients -= 1;
        self.schedule.handle_departure(index);
    }
}

/// The calls of a connection's task. `index` is that of the connection.
impl Pool {
    /// Wakes `task` after the next tick or decision.
    pub fn register(&mut self, index: usize, task: &mut Context<'_>) {
        self.wakers[index].register(task.waker());
    }

    /// Returns the port for which the connection has to open.
    pub fn poll_wanted(&mut self, index: usize) -> Poll<u16> {
        // No client takes part in the handshake, so none can cancel it by timing out.
        self.probes[index] = Some(PROBE);
        if self.is_starting && self.schedule.opening() > 0 {
            return Poll::Pending;
        }
        self.schedule.begin_opening(index).map_or(Poll::Pending, Poll::Ready)
    }

    /// Takes an attempt to connect to a broker. `lacks_key` is `true` if its login will have to derive SCRAM's key.
    pub fn handle_attempt(&mut self, lacks_key: bool) {
        self.is_starting = lacks_key;
    }

    /// Takes bytes from the socket of a connection. TLS and the filter can keep them from the client for long.
    pub fn handle_broker_bytes(&mut self, index: usize, len: usize) {
        if let Some(turn) = self.turn(index) {
            turn.handle_broker_bytes(len);
            self.schedule.handle_progress(index);
        }
    }

    pub fn awaits_backlog(&mut self, index: usize) -> bool {
        self.turn(index).is_some_and(|turn| turn.awaits_backlog())
    }

    pub fn poll_read(
        &mut self,
        index: usize,
        buffer: &mut [u8],
        task: &mut Context<'_>,
    ) -> Poll<Result<usize, tcp::Error>> {
        let do_others_wait = self.schedule.waiting() > 0;
        let len = match (self.probes[index], self.turn(index)) {
            (Some([]), _) | (None, None) => return Poll::Pending,
            (Some(unsent), _) => {
                let len = copy(unsent, buffer);
                self.probes[index] = Some(&unsent[len..]);
                len
            }
            (None, Some(turn)) => ready!(turn.poll_read(buffer, do_others_wait, task))?,
        };
        self.schedule.handle_progress(index);
        self.monitor.handle_request_bytes(len);
        Poll::Ready(Ok(len))
    }

    pub fn poll_write(
        &mut self,
        index: usize,
        bytes: &[u8],
        task: &mut Context<'_>,
    ) -> Poll<Result<usize, tcp::Error>> {
        let len = match (self.probes[index], self.turn(index)) {
            (None, Some(turn)) => ready!(turn.poll_write(bytes, task))?,
            (probe, _) => {
                debug_assert!(probe.is_some(), "a turn ends only when no response is due");
                bytes.len()
            }
        };
        self.schedule.handle_progress(index);
        self.monitor.handle_response_bytes(len, self.schedule.now());
        Poll::Ready(Ok(len))
    }

    pub fn inspect(&mut self, index: usize, event: &Event<'_, '_>) -> Option<Value<'static>> {
        let are_scarce = self.schedule.are_connections_scarce();
        self.turn(index)?.inspect(event, are_scarce)
    }

    /// Ends the turn on a connection that has passed all that it has read, and has no response due. Only this lets a
    /// connection change clients.
    pub fn handle_idle(&mut self, index: usize, task: &mut Context<'_>) {
        if let Some([_, ..]) = self.probes[index] {
            return;
        }
        self.probes[index] = None;
        let do_others_wait = self.schedule.waiting() > 0;
        match (self.schedule.state(index), self.turn(index)) {
            (State::Opening, _) => {
                self.is_starting = false;
                self.schedule.handle_idle(index);
            }
            (State::Serving { client, .. }, Some(turn)) => match turn.delivery {
                Delivery::NotBegun => {}
                Delivery::Acknowledged | Delivery::Confirming => {
                    let outcome = turn.finish();
                    self.loans[client].finish(outcome);
                    self.schedule.handle_idle(index);
                }
                Delivery::Unconfirmed => match turn.poll_next(do_others_wait, task) {
                    // A probe costs traffic, so the client keeps the connection while nobody else needs it.
                    Poll::Pending => return self.schedule.handle_progress(index),
                    Poll::Ready(Some(_)) => {}
                    Poll::Ready(None) => {
                        turn.delivery = Delivery::Confirming;
                        self.probes[index] = Some(PROBE);
                    }
                },
            },
            _ => return,
        }
        self.wake_connections();
    }

    /// Resets a client that has stalled. It is ready when the connection itself has to be dropped.
    pub fn poll_cut(&mut self, index: usize) -> Poll<()> {
        // A router forgets its connections in an outage, so each one would later cost a client its timeout.
        if self.monitor.is_uplink_down && self.schedule.state(index) == State::Idle {
            Cut::Outage.log(None);
            return Poll::Ready(());
        }
        if let Some(awaited) = self.turn(index).map(|turn| turn.awaited()) {
            self.schedule.handle_wait(index, awaited);
        }
        match (self.schedule.verdict(index), self.turn(index)) {
            (Verdict::DropConnection(reason), turn) => {
                reason.log(turn.map(|turn| turn.address()));
                if reason == Cut::Moved {
                    self.monitor.handle_move();
                }
                return Poll::Ready(());
            }
            (Verdict::DropClient(reason), Some(turn)) => {
                turn.cut(reason);
                self.offender = Some((turn.address(), self.schedule.now()));
            }
            _ => {}
        }
        Poll::Pending
    }

    /// Takes the end of a connection, with its cause unless it was dropped.
    pub fn handle_end(&mut self, index: usize, end: Option<End>) {
        let state = self.schedule.state(index);
        let turn = self.turn(index).map(|turn| (turn.address(), turn.delivery, turn.is_cut()));
        let outcome = match (end, turn) {
            (
                Some(
                    end @ (End::Client(_)
                    | End::Truncated
                    | End::Stopped(Stop { role: Role::Request, .. })),
                ),
                Some((address, _, is_cut)),
            ) => {
                // The reset of a client that the gateway has cut is not the cause.
                if !is_cut {
                    log::client(address, &end);
                }
                self.offender = Some((address, self.schedule.now()));
                if let End::Stopped(_) = end {
                    self.monitor.handle_refusal();
                }
                Outcome::Close
            }
            (Some(End::Idle), _) => {
                Cut::Unused.log(None);
                Outcome::Stay
            }
            _ => {
                end.into_iter().for_each(log::end);
                if let Some((_, Delivery::NotBegun, _)) = turn {
                    Outcome::Stay
                } else {
                    Outcome::Reset
                }
            }
        };
        if let State::Serving { client, .. } = state {
            self.loans[client].finish(outcome);
        }
        self.schedule.handle_end(index, |client| {
            self.loans[client].turn_away(Cut::Unserved);
            self.monitor.handle_unserved_client();
        });
        if matches!(end, Some(End::Unreachable(_))) && self.schedule.open() == 0 {
            self.monitor.handle_outage();
        }
        self.wake_connections();
    }

    fn turn(&mut self, index: usize) -> Option<&mut Turn> {
        let State::Serving { client, .. } = self.schedule.state(index) else { return None };
        self.loans[client].turn.as_mut()
    }
}

impl Loan {
    /// Resets a client whose turn has not begun.
    fn turn_away(&mut self, reason: Cut) {
        reason.log(self.turn.as_ref().map(Turn::address));
        self.finish(Outcome::Reset);
    }

    fn finish(&mut self, outcome: Outcome) {
        self.outcome = Some(outcome);
        self.waker.wake();
    }
}
