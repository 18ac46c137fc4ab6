//! The thread of a connection. It waits for its socket, for new work and for its timers at once.

use crate::base::ids::ConnectionId;
use crate::base::wakers::Interest;
use crate::client::Client;
use crate::client::session::{Action, Session};
use crate::driver::host::dialer::Dialer;
use crate::driver::host::limits::{COALESCE, READ_SIZE};
use crate::driver::host::socket::{Security, Socket, cause_of};
use crate::driver::host::threads::{Inner, LOG_TARGET, Shared, thread_waker};
use crate::driver::host::waiters::{Key, Urgency};
use crate::store::worker::SharedClient;
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::sync::Arc;
use std::task::Waker;
use std::thread;
use std::time::{Duration, Instant};

/// The most milliseconds for which a thread sleeps.
const MAX_SLEEP: u32 = 60_000;

/// The milliseconds for which a thread ignores routine events once they come faster than that. It is one tick of the client's clock.
const NAP: u32 = 1;

/// Starts the thread of the first connection, and that of the group's. The first starts others as brokers need them.
pub(super) fn spawn_first(shared: &Arc<Shared>, security: Security) -> io::Result<()> {
    let dialer = Dialer::new(security);
    shared.lock(|inner| {
        if inner.client.has_group() {
            spawn(shared, inner, dialer.clone(), true)?;
        }
        spawn(shared, inner, dialer, false)
    })
}

fn spawn(
    shared: &Arc<Shared>,
    inner: &mut Inner,
    dialer: Dialer,
    is_for_group: bool,
) -> io::Result<()> {
    let id = ConnectionId::new(inner.connections);
    let mut session = Session::new(&inner.client, id);
    session.set_encrypted(dialer.is_encrypted());
    if is_for_group {
        session.reserve_for_group(&mut inner.client);
    }
    let connection = Connection {
        shared: shared.clone(),
        dialer,
        session,
        output: vec![0; COALESCE + shared.capacities().request_size()],
        input: vec![0; READ_SIZE],
        unread: 0..0,
        key: None,
        pace: Pace::default(),
    };
    thread::Builder::new().name(format!("kafka-{}", id.index())).spawn(|| connection.serve())?;
    if !is_for_group {
        Session::stand_by(&mut inner.client, id);
    }
    inner.connections += 1;
    Ok(())
}

/// One connection, through all of its reconnects.
struct Connection {
    shared: Arc<Shared>,
    dialer: Dialer,
    session: Session,
    output: Vec<u8>,
    input: Vec<u8>,
    /// The part of `input` that has arrived and was not handled yet.
    unread: Range<usize>,
    /// The thread's entry among the waiters, since its last sleep.
    key: Option<Key>,
    pace: Pace,
}

/// The next step of a thread. Durations are in milliseconds.
enum Step {
    Open,
    /// Write this number of bytes from the start of the output.
    Write(usize),
    /// Read what has arrived. If there is nothing, sleep for this time, or fail if the response is overdue.
    Read {
        sleep: u32,
        is_overdue: bool,
    },
    Sleep(u32),
    Close,
    /// End the thread, since the client is closed.
    End,
}

impl Connection {
    /// Keeps the connection open while there is work, until the client is closed.
    fn serve(mut self) {
        let waker = thread_waker();
        loop {
            let error = match self.poll(&waker) {
                Step::End => return,
                Step::Sleep(time) => {
                    thread::park_timeout(millis(time));
                    continue;
                }
                Step::Open => self.open().and_then(|socket| self.exchange(socket)).err(),
                Step::Write(_) | Step::Read { .. } | Step::Close => None,
            };
            if let Some(error) = &error {
                let (host, port) = (self.session.address().host(), self.session.address().port());
                log::warn!(target: LOG_TARGET, "{host}:{port}: {error}");
                if !self.session.is_set_up() {
                    self.dialer.handle_miss();
                }
            }
            self.unread = 0..0;
            self.shared.with(|client| {
                self.session.handle_close(client, self.shared.now(), error.as_ref().map(cause_of))
            });
        }
    }

    fn open(&mut self) -> io::Result<Socket> {
        let timeout =
            Duration::from_millis(self.shared.with(|client| self.session.connect_timeout(client)));
        let socket = self.dialer.connect(self.session.address(), timeout)?;
        self.shared.with(|client| self.session.handle_open(client, self.shared.now()));
        Ok(socket)
    }

    /// Writes and reads until the connection is to be closed.
    fn exchange(&mut self, mut socket: Socket) -> io::Result<()> {
        loop {
            match self.poll(socket.waker()) {
                Step::Write(len) => self.write(&mut socket, len)?,
                Step::Read { sleep, is_overdue } => {
                    if is_overdue {
                        // If the process was suspended, the response may be there.
                        socket.wait(Duration::ZERO)?;
                    }
                    if self.has_input(&mut socket)? {
                        self.handle_input()?;
                    } else if is_overdue {
                        return Err(ErrorKind::TimedOut.into());
                    } else {
                        socket.wait(millis(sleep))?;
                        // This saves a poll.
                        if self.has_input(&mut socket)? {
                            self.handle_input()?;
                        }
                    }
                }
                Step::Sleep(time) => socket.wait(millis(time))?,
                Step::Open | Step::Close | Step::End => return Ok(()),
            }
        }
    }

    /// Writes the first `len` bytes of the output. While the socket has no room, this handles responses: a broker reads no
    /// request until it has written its last response.
    fn write(&mut self, socket: &mut Socket, len: usize) -> io::Result<()> {
        let (mut written, mut blocked_since) = (0, None);
        loop {
            if let Some(rest @ [_, ..]) = self.output.get(written..len) {
                let more = socket.write(rest)?;
                if more > 0 {
                    (written, blocked_since) = (written + more, None);
                    continue;
                }
            } else if socket.flush()? {
                return Ok(());
            }
            while self.has_input(socket)? && self.handle_input()? > 0 {}
            let timeout =
                Duration::from_millis(self.shared.with(|client| client.timing().write_timeout()));
            let waited = blocked_since.get_or_insert_with(Instant::now).elapsed();
            socket.wait(timeout.checked_sub(waited).ok_or(ErrorKind::TimedOut)?)?;
        }
    }

    /// Returns `true` if bytes have arrived that were not handled yet.
    fn has_input(&mut self, socket: &mut Socket) -> io::Result<bool> {
        if self.unread.is_empty() {
            self.unread = 0..socket.read(&mut self.input)?;
        }
        Ok(!self.unread.is_empty())
    }

    /// Returns the number of bytes that the client has consumed.
    fn handle_input(&mut self) -> io::Result<usize> {
        let chunk = self.input.get(self.unread.clone()).unwrap_or_default();
        let consumed = self.shared.lock(|inner| {
            // The thread polls next, so the events of the response need not wake it.
            self.key.take().and_then(|key| inner.waiters.remove(key));
            self.session.handle_input(&mut inner.client, self.shared.now(), chunk)
        });
        let len = consumed.map_err(|_| ErrorKind::InvalidData)?;
        self.unread.start += len;
        self.pace.handle_work();
        Ok(len)
    }

    /// Returns the next step. If the thread may sleep in it, the next work for the network wakes `waker`.
    fn poll(&mut self, waker: &Waker) -> Step {
        let shared = self.shared.clone();
        shared.lock(|inner| {
            self.key.take().and_then(|key| inner.waiters.remove(key));
            if inner.is_closed {
                return Step::End;
            }
            let now = shared.tick(&mut inner.client);
            let timer = inner.client.poll_timers(now);
            self.add_connection(inner);
            let (time, timeout) = match self.poll_session(&mut inner.client, now) {
                Action::Open => {
                    // Other brokers do not wait while this one connects.
                    self.add_connection(inner);
                    return Step::Open;
                }
                Action::Write(len) => {
                    self.pace.handle_work();
                    return Step::Write(len);
                }
                Action::Close => return Step::Close,
                Action::Wait(time) => (time, None),
                Action::Read(timeout) => {
                    match self.session.poll_interruption(&mut inner.client, now) {
                        0 => return Step::Close,
                        time => (
                            time.min(timeout).min(self.session.next_write_in(&inner.client)),
                            Some(timeout),
                        ),
                    }
                }
            };
            // Its own events must not wake the thread.
            inner.notify(Urgency::Immediate);
            let (threshold, longest) = match self.pace.naps(now, inner.waiters.network_events()) {
                true => (Urgency::Immediate, NAP),
                false => (Urgency::Routine, MAX_SLEEP),
            };
            self.key = Some(inner.waiters.insert(Interest::Network, waker.clone(), threshold));
            let sleep = time.min(longest).min(timer);
            timeout.map_or(Step::Sleep(sleep), |timeout| Step::Read {
                sleep,
                is_overdue: timeout == 0,
            })
        })
    }

    /// Polls the session, and collects the requests that are ready. To write small ones together takes less time than to write each.
    fn poll_session(&mut self, client: &mut Client<'_>, now: u64) -> Action {
        let (mut len, request_size) = (0, self.shared.capacities().request_size());
        loop {
            let room = self.output.get_mut(len..len + request_size).unwrap_or_default();
            match self.session.poll(client, now, room) {
                Action::Write(size) => len += size,
                action if len == 0 => return action,
                _ => return Action::Write(len),
            }
            // The next poll erases secrets.
            if len >= COALESCE || self.session.has_secret() {
                return Action::Write(len);
            }
        }
    }

    /// Starts another thread if a broker needs one. Without it, the brokers take turns at the connections that there are.
    fn add_connection(&self, inner: &mut Inner) {
        if usize::from(inner.connections) < ConnectionId::COUNT
            && self.session.needs_another(&inner.client)
        {
            let _ = spawn(&self.shared, inner, self.dialer.clone(), false);
        }
    }
}

/// Detects repeated wakes that find no work, as when a burst of records begins the batches of many partitions.
#[derive(Default)]
struct Pace {
    /// The count of events for the network at the last sleep.
    events: u32,
    /// The time of the last sleep that followed an event, unless the thread has written or read since.
    idle_at: Option<u64>,
}

impl Pace {
    fn handle_work(&mut self) {
        self.idle_at = None;
    }

    /// Returns `true` if the sleep that begins is a [`NAP`].
    fn naps(&mut self, now: u64, events: u32) -> bool {
        std::mem::replace(&mut self.events, events) != events
            && self.idle_at.replace(now).is_some_and(|last| now - last <= NAP.into())
    }
}

fn millis(time: u32) -> Duration {
    Duration::from_millis(time.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_thread_naps_only_while_events_come_fast_and_in_vain() {
        let mut pace = Pace::default();
        assert!(!pace.naps(10, 1) && !pace.naps(12, 2));
        assert!(pace.naps(12, 3) && pace.naps(13, 500));
        assert!(!pace.naps(14, 500));
        pace.handle_work();
        assert!(!pace.naps(14, 501));
    }
}
