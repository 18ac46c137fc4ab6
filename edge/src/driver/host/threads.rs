//! The threads of a host client: one for each connection, and one for the store.

use crate::base::ids::ConnectionId;
use crate::base::wakers::Interest;
use crate::client::Client;
use crate::client::session::{Action, Session};
use crate::cluster::address::Address;
use crate::status::cause::Cause;
use crate::store::Store;
use crate::store::worker::{SharedClient, catch_up};
use embassy_futures::block_on;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{TcpStream, ToSocketAddrs};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::task::{Wake, Waker};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

/// The size of the largest request. By default, brokers accept batches up to 1 MiB.
pub(super) const REQUEST_SIZE: usize = 1 << 20;

/// The size up to which requests are collected for one write.
const COALESCE: usize = 64 << 10;

/// The time after which a store is tried again if it has failed, or is full.
const STORE_RETRY: Duration = Duration::from_secs(1);

/// The target of log messages. Programs filter by it, so it does not follow the module's path.
const LOG_TARGET: &str = "kafka_edge::host";

/// The bytes of a connection, once they are decrypted.
pub(super) trait Stream: Read + Write {}

impl<S: Read + Write> Stream for S {}

/// Encrypts a connection to a host with this name.
pub(super) type Encrypt = dyn Fn(&str, TcpStream) -> io::Result<Box<dyn Stream>> + Send + Sync;

/// The milliseconds after which a thread checks whether a long poll holds up other work.
const LONG_POLL_SLICE: u32 = 50;

/// The part of a client that its threads share.
pub(super) struct Shared {
    inner: Mutex<Inner>,
    start: Instant,
    /// Wakes the threads of the program.
    callers: Arc<Signal>,
    /// Wakes the threads of the connections and the store.
    workers: Arc<Signal>,
    /// `None` without TLS.
    encrypt: Option<Box<Encrypt>>,
}

struct Inner {
    client: Client<'static>,
    /// The number of threads that have a connection each.
    connections: u8,
    /// `true` until the thread of the store has dropped it.
    has_store: bool,
    is_closed: bool,
}

#[derive(Default)]
struct Signal(Condvar);

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        self.0.notify_all();
    }
}

impl Signal {
    /// Unlocks the client until the event or the timeout.
    fn wait<'s>(
        self: &Arc<Self>,
        mut inner: MutexGuard<'s, Inner>,
        interest: Interest,
        timeout: Duration,
    ) -> MutexGuard<'s, Inner> {
        inner.client.register(interest, &Waker::from(self.clone()));
        self.0.wait_timeout(inner, timeout).unwrap_or_else(PoisonError::into_inner).0
    }
}

impl SharedClient for Shared {
    fn with<T>(&self, f: impl FnOnce(&mut Client<'_>) -> T) -> T {
        f(&mut self.lock().client)
    }
}

impl Shared {
    /// Starts the threads of a client.
    pub(super) fn spawn<S: Store + Send + 'static>(
        mut client: Client<'static>,
        store: S,
        encrypt: Option<Box<Encrypt>>,
    ) -> Arc<Self> {
        client.set_connections(ConnectionId::COUNT, REQUEST_SIZE);
        if !S::LASTS {
            client.start();
        }
        let inner =
            Mutex::new(Inner { client, connections: 0, has_store: S::LASTS, is_closed: false });
        let (callers, workers) = (Arc::default(), Arc::default());
        let shared = Arc::new(Self { inner, start: Instant::now(), callers, workers, encrypt });
        shared.add_connection(&mut shared.lock());
        if S::LASTS {
            let shared = shared.clone();
            thread::spawn(move || shared.serve_store(store));
        }
        shared
    }

    /// Lets the threads end. Waits up to `timeout` until the store is released, so that it can be opened again.
    pub(super) fn close(&self, timeout: Duration) {
        self.lock().is_closed = true;
        self.workers.0.notify_all();
        drop(self.callers.0.wait_timeout_while(self.lock(), timeout, |inner| inner.has_store));
    }

    /// Blocks until `poll` returns a value.
    pub(super) fn wait<T>(
        &self,
        interest: Interest,
        mut poll: impl FnMut(&mut Client<'static>) -> Option<T>,
    ) -> T {
        loop {
            if let Some(value) = self.wait_timeout(interest, Duration::MAX, &mut poll) {
                return value;
            }
        }
    }

    pub(super) fn wait_timeout<T>(
        &self,
        interest: Interest,
        timeout: Duration,
        mut poll: impl FnMut(&mut Client<'static>) -> Option<T>,
    ) -> Option<T> {
        let (mut inner, mut start) = (self.lock(), None);
        loop {
            if let Some(value) = poll(&mut inner.client) {
                return Some(value);
            }
            let left = timeout.checked_sub(start.get_or_insert_with(Instant::now).elapsed())?;
            inner = self.callers.wait(inner, interest, left);
        }
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn now(&self) -> u64 {
        self.start.elapsed().as_millis() as u64
    }

    /// Keeps the store up to date, until the client is dropped.
    fn serve_store(&self, mut store: impl Store) {
        loop {
            if !block_on(catch_up(self, &mut store)) {
                // New records would end the wait below at once.
                thread::sleep(STORE_RETRY / 2);
            }
            if !self.wait_for_store_work() {
                break;
            }
        }
        drop(store);
        self.lock().has_store = false;
        self.callers.0.notify_all();
    }

    /// Returns `false` if the client was dropped.
    fn wait_for_store_work(&self) -> bool {
        let mut inner = self.lock();
        if !inner.is_closed && !inner.client.has_store_work() {
            inner = self.workers.wait(inner, Interest::Store, STORE_RETRY);
        }
        !inner.is_closed
    }

    fn add_connection(self: &Arc<Self>, inner: &mut Inner) {
        let mut session = Session::new(&inner.client, ConnectionId::new(inner.connections));
        session.set_encrypted(self.encrypt.is_some());
        inner.connections += 1;
        let shared = self.clone();
        thread::spawn(move || shared.serve_connection(session));
    }

    /// Keeps one connection open while there is work, until the client is dropped.
    fn serve_connection(self: Arc<Self>, mut session: Session) {
        let mut buffer = vec![0; COALESCE + REQUEST_SIZE];
        while let Some(action) = self.poll(&mut session, &mut buffer, true) {
            let error = match action {
                Action::Open => self.open(&mut session, &mut buffer).err(),
                _ => None,
            };
            if let Some(error) = &error {
                let (host, port) = (session.address().host(), session.address().port());
                log::warn!(target: LOG_TARGET, "{host}:{port}: {error}");
            }
            self.with(|client| {
                session.handle_close(client, self.now(), error.as_ref().map(cause_of))
            });
        }
    }

    /// Opens a connection, and serves it until it is to be closed.
    fn open(self: &Arc<Self>, session: &mut Session, buffer: &mut [u8]) -> io::Result<()> {
        let timeouts = self
            .with(|client| [client.timing().connect_timeout(), client.timing().write_timeout()]);
        let [connect_timeout, write_timeout] = timeouts.map(Duration::from_millis);
        let socket = connect(session.address(), connect_timeout)?;
        socket.set_write_timeout(Some(write_timeout))?;
        let mut stream: Box<dyn Stream> = match &self.encrypt {
            Some(encrypt) => encrypt(session.address().host(), socket.try_clone()?)?,
            None => Box::new(socket.try_clone()?),
        };
        self.with(|client| session.handle_open(client, self.now()));
        self.exchange(session, &socket, &mut *stream, buffer)
    }

    /// Returns the next action, or `None` if the client was dropped. If `can_wait` is `true`, waits until there is work.
    fn poll(
        self: &Arc<Self>,
        session: &mut Session,
        buffer: &mut [u8],
        can_wait: bool,
    ) -> Option<Action> {
        let mut inner = self.lock();
        while !inner.is_closed {
            let now = self.now();
            let unix = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
            inner.client.set_unix_time(now, unix.as_millis() as i64);
            // A thread for each broker that has work.
            if usize::from(inner.connections) < ConnectionId::COUNT
                && inner.client.schedule(None).next_broker().is_some()
            {
                self.add_connection(&mut inner);
            }
            let time = match session.poll(&mut inner.client, now, buffer) {
                Action::Wait(time) if can_wait => time.min(60_000),
                action => return Some(action),
            };
            inner = self.workers.wait(inner, Interest::Network, Duration::from_millis(time.into()));
        }
        None
    }

    /// Writes and reads until the connection is to be closed.
    fn exchange(
        self: &Arc<Self>,
        session: &mut Session,
        socket: &TcpStream,
        stream: &mut dyn Stream,
        buffer: &mut [u8],
    ) -> io::Result<()> {
        // The part of `buffer` that has arrived and was not read yet.
        let mut unread = 0..0;
        let mut timeout = Duration::ZERO;
        loop {
            match self.write(session, stream, buffer)? {
                Some(Action::Write(_) | Action::Wait(_)) => {}
                Some(Action::Read(time)) => {
                    if unread.is_empty() {
                        let is_interruptible = session.is_interruptible(&self.lock().client);
                        let slice = if is_interruptible { time.min(LONG_POLL_SLICE) } else { time };
                        let time = Duration::from_millis(slice.max(1).into());
                        if time != timeout {
                            socket.set_read_timeout(Some(time))?;
                            timeout = time;
                        }
                        unread = match stream.read(buffer) {
                            Err(error)
                                if is_interruptible && cause_of(&error) == Cause::TimedOut =>
                            {
                                match session.poll_interruption(&mut self.lock().client, self.now())
                                {
                                    0 => return Ok(()),
                                    _ => continue,
                                }
                            }
                            read => 0..read?,
                        };
                        if unread.is_empty() {
                            return Err(ErrorKind::ConnectionReset.into());
                        }
                    }
                    let chunk = &buffer[unread.clone()];
                    let received = session.handle_input(&mut self.lock().client, self.now(), chunk);
                    unread.start += received.map_err(|_| ErrorKind::InvalidData)?;
                }
                _ => return Ok(()),
            }
        }
    }

    /// Writes the requests that are ready, and returns the last action. Small ones are written together: that takes less time
    /// than to write each.
    fn write(
        self: &Arc<Self>,
        session: &mut Session,
        stream: &mut dyn Stream,
        buffer: &mut [u8],
    ) -> io::Result<Option<Action>> {
        let mut len = 0;
        loop {
            let action = self.poll(session, &mut buffer[len..], len == 0);
            if let Some(Action::Write(size)) = action {
                len += size;
                // The next poll erases secrets.
                if len < COALESCE && !session.has_secret() {
                    continue;
                }
            }
            if len > 0 {
                stream.write_all(&buffer[..len])?;
                stream.flush()?;
            }
            return Ok(action);
        }
    }
}

fn connect(address: &Address, timeout: Duration) -> io::Result<TcpStream> {
    let mut result = Err(ErrorKind::AddrNotAvailable.into());
    for address in (address.host(), address.port()).to_socket_addrs()? {
        result = TcpStream::connect_timeout(&address, timeout);
        if let Ok(stream) = &result {
            stream.set_nodelay(true)?;
            // With TLS, the first write also reads.
            stream.set_read_timeout(Some(timeout))?;
            break;
        }
    }
    result
}

fn cause_of(error: &io::Error) -> Cause {
    #[cfg(feature = "rustls")]
    if let Some(fault) = crate::driver::host::tls::fault_of(error) {
        return Cause::Tls(fault, error.kind().into());
    }
    match error.kind() {
        ErrorKind::ConnectionReset | ErrorKind::UnexpectedEof => Cause::Disconnected,
        ErrorKind::WouldBlock | ErrorKind::TimedOut => Cause::TimedOut,
        kind => Cause::Unreachable(kind.into()),
    }
}
