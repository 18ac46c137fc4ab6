//! The state that the threads of a host client share, and how they wait for each other.

use crate::base::wakers::Interest;
use crate::client::Client;
use crate::driver::host::limits::Capacities;
use crate::driver::host::waiters::{Key, Urgency, Waiters};
use crate::producer::record::{Record, SendError, Ticket};
use crate::store::worker::SharedClient;
use std::future::poll_fn;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Poll, Wake, Waker};
use std::thread::{self, Thread};
use std::time::{Duration, Instant, SystemTime};

/// The target of log messages. Programs filter by it, so it does not follow the module's path.
pub(super) const LOG_TARGET: &str = "kafka_edge::host";

/// The part of a client that its threads share.
pub(crate) struct Shared {
    inner: Mutex<Inner>,
    start: Instant,
    capacities: Capacities,
}

/// The state that the lock protects.
pub(super) struct Inner {
    pub(super) client: Client<'static>,
    pub(super) waiters: Waiters,
    /// The number of threads that have a connection each.
    pub(super) connections: u8,
    /// `true` while a thread has the store.
    pub(super) has_store: bool,
    pub(super) is_closed: bool,
}

impl Inner {
    /// Passes the client's events to those who wait for them.
    #[inline]
    pub(super) fn notify(&mut self, urgency: Urgency) {
        self.waiters.notify(self.client.take_events(), urgency);
    }
}

impl SharedClient for Shared {
    fn with<T>(&self, f: impl FnOnce(&mut Client<'_>) -> T) -> T {
        self.lock(|inner| f(&mut inner.client))
    }
}

impl Shared {
    pub(super) fn new(client: Client<'static>, capacities: Capacities) -> Self {
        let waiters = Waiters::default();
        let inner = Inner { client, waiters, connections: 0, has_store: false, is_closed: false };
        Self { inner: Mutex::new(inner), start: Instant::now(), capacities }
    }

    pub(super) fn capacities(&self) -> &Capacities {
        &self.capacities
    }

    /// Runs `f` under the lock. Its events wake others afterwards, so that they find the lock free.
    #[inline]
    pub(super) fn lock<T>(&self, f: impl FnOnce(&mut Inner) -> T) -> T {
        let mut inner = self.inner.lock().unwrap_or_else(PoisonError::into_inner);
        let value = f(&mut inner);
        inner.notify(Urgency::Immediate);
        let due = inner.waiters.take_due();
        drop(inner);
        if let Some(due) = due {
            due.into_iter().for_each(Waker::wake);
        }
        value
    }

    /// Runs `f` on the client, under the lock.
    pub(crate) fn call<T>(&self, f: impl FnOnce(&mut Client<'static>) -> T) -> T {
        self.lock(|inner| f(&mut inner.client))
    }

    /// Returns the reading of the driver's millisecond counter. Under the lock, it never precedes the client's time.
    pub(super) fn now(&self) -> u64 {
        self.start.elapsed().as_millis() as u64
    }

    /// Tells the client the time, and returns [`now`](Self::now).
    pub(super) fn tick(&self, client: &mut Client<'_>) -> u64 {
        let now = self.now();
        let unix = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        client.set_unix_time(now, unix.as_millis() as i64);
        now
    }

    pub(super) fn try_send(
        &self,
        topic: &str,
        record: &Record<'_>,
        timestamp: Option<i64>,
    ) -> Result<Ticket, SendError> {
        self.lock(|inner| {
            let result = inner.client.send_at(topic, record, timestamp);
            if result.is_ok() {
                inner.notify(Urgency::Routine);
            }
            result
        })
    }

    /// Lets the threads end. Waits up to `timeout` until the store is released, so that it can be opened again.
    pub(super) fn close(&self, timeout: Duration) {
        self.lock(|inner| {
            inner.is_closed = true;
            inner.waiters.notify_all();
        });
        self.block(Interest::Progress, timeout, |inner| (!inner.has_store).then_some(()));
    }

    pub(super) fn is_closed(&self) -> bool {
        self.lock(|inner| inner.is_closed)
    }

    /// Blocks until `poll` returns a value.
    pub(crate) fn wait<T>(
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

    pub(crate) fn wait_timeout<T>(
        &self,
        interest: Interest,
        timeout: Duration,
        mut poll: impl FnMut(&mut Client<'static>) -> Option<T>,
    ) -> Option<T> {
        self.block(interest, timeout, |inner| poll(&mut inner.client))
    }

    /// Blocks until `poll` returns a value, or until the timeout. It is called at least once.
    pub(super) fn block<T>(
        &self,
        interest: Interest,
        timeout: Duration,
        mut poll: impl FnMut(&mut Inner) -> Option<T>,
    ) -> Option<T> {
        let (mut registration, mut start) = (Registration { shared: self, key: None }, None);
        loop {
            if let Some(value) = registration.poll(interest, thread_waker, &mut poll) {
                return Some(value);
            }
            let waited = start.get_or_insert_with(Instant::now).elapsed();
            thread::park_timeout(timeout.checked_sub(waited).filter(|left| !left.is_zero())?);
        }
    }

    /// Returns a future that is ready once `poll` returns a value.
    pub(crate) fn until<T>(
        &self,
        interest: Interest,
        mut poll: impl FnMut(&mut Client<'static>) -> Option<T>,
    ) -> impl Future<Output = T> {
        let mut registration = Registration { shared: self, key: None };
        poll_fn(move |task| {
            registration
                .poll(interest, || task.waker().clone(), |inner| poll(&mut inner.client))
                .map_or(Poll::Pending, Poll::Ready)
        })
    }
}

/// The entry of one thread or task among the waiters. It is removed when the wait ends or is cancelled.
struct Registration<'s> {
    shared: &'s Shared,
    key: Option<Key>,
}

impl Registration<'_> {
    /// Returns the value of `poll`. If there is none, registers a waker for the next such event.
    #[inline]
    fn poll<T>(
        &mut self,
        interest: Interest,
        waker: impl FnOnce() -> Waker,
        poll: impl FnOnce(&mut Inner) -> Option<T>,
    ) -> Option<T> {
        let mut replaced = None;
        self.shared.lock(|inner| {
            if let Some(key) = self.key.take() {
                replaced = inner.waiters.remove(key);
            }
            let value = poll(inner);
            if value.is_none() {
                // Its own events must not wake the caller.
                inner.notify(Urgency::Immediate);
                self.key = Some(inner.waiters.insert(interest, waker(), Urgency::Routine));
            }
            value
        })
    }
}

impl Drop for Registration<'_> {
    #[inline]
    fn drop(&mut self) {
        if let Some(key) = self.key {
            drop(self.shared.lock(|inner| inner.waiters.remove(key)));
        }
    }
}

/// Returns a waker that unparks the current thread.
pub(super) fn thread_waker() -> Waker {
    struct Unpark(Thread);

    impl Wake for Unpark {
        fn wake(self: Arc<Self>) {
            self.0.unpark();
        }
    }

    Arc::new(Unpark(thread::current())).into()
}
