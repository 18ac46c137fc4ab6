//! Moves the bytes between the client and its brokers.

use crate::base::ids::ConnectionId;
use crate::base::time::Time;
use crate::base::wakers::{Interest, with_cloned_waker};
use crate::client::Client;
use crate::client::session::{Action, Session};
use crate::driver::poller::{BlockingStore, Poller};
use crate::driver::steps::Steps;
use crate::handle::Kafka;
use crate::status::cause::Cause;
use crate::store::Store;
use crate::store::worker::{catch_up, wait_for_work};
use crate::transport::connect::Connect;
use core::cell::Cell;
use core::convert::Infallible;
use core::future::{pending, poll_fn};
use core::pin::pin;
use core::task::Poll;
use embassy_futures::join::{join, join_array, join3};
use embassy_futures::select::{Either, select};
use embassy_time::{Duration, Instant, Timer, with_timeout};
use embedded_io_async::{Read, Write};

/// Does the work of a client. There is one for each client.
pub struct Runner<'d> {
    kafka: Kafka<'d>,
    /// Holds a request until it is written, and then chunks of its response.
    buffer: &'d mut [u8],
    /// The size of the part of the buffer in which the last batches were built.
    batch_room: usize,
}

impl<'d> Runner<'d> {
    pub(super) const fn new(kafka: Kafka<'d>, buffer: &'d mut [u8]) -> Self {
        Self { kafka, buffer, batch_room: 0 }
    }

    /// Returns the client in steps, for programs without an executor.
    pub fn into_steps(mut self) -> Steps<'d> {
        self.use_one_connection();
        // The program's clock replaces that of an earlier run.
        self.kafka.with(|client| client.set_counter(None));
        Steps::new(self.kafka, self.buffer)
    }

    /// Returns the client for a transport that does not block.
    #[doc(hidden)]
    #[inline]
    pub fn into_poller(mut self, store: Option<&'d mut dyn BlockingStore>) -> Poller<'d> {
        self.use_one_connection();
        self.kafka.with(|client| client.set_counter(None));
        Poller::new(self.kafka, self.buffer, store)
    }

    /// Connects to the cluster when there is work, and sends the records. Never ends: after a failure, it tries again.
    ///
    /// # Cancellation
    /// The client loses nothing if the future is dropped, but that also drops the store's current call, which some flash drivers
    /// do not allow. To switch a radio off, use [`run_until`](Self::run_until).
    pub async fn run(&mut self, mut network: impl Connect, mut store: impl Store) -> ! {
        self.use_one_connection();
        // Without an array, the futures take less of the stack than in `run_on`.
        let session = serve(self.kafka, 0, &mut network, self.buffer);
        with_cloned_waker(pin!(join3(session, store.serve(self.kafka), timers(self.kafka)))).await.1
    }

    /// Does the same as [`run`](Self::run) until `stop` is ready, and returns its output.
    ///
    /// The connection is [closed](Connect::close). The store finishes its current call, and takes all records that were accepted before the
    /// stop, unless it is full or fails. Then the power can go. To continue instead, call this again with the same store, and with
    /// the same network or another one.
    ///
    /// ```
    /// use embassy_time::{Duration, Timer, with_timeout};
    /// use kafka_edge::{Connect, Kafka, Runner, Store};
    ///
    /// async fn upload_hourly<C: Connect>(kafka: Kafka<'_>, mut runner: Runner<'_>, radio_on: impl Fn() -> C, mut store: impl Store) {
    ///     loop {
    ///         let uploaded = with_timeout(Duration::from_secs(60), kafka.flush());
    ///         let _ = runner.run_until(radio_on(), &mut store, uploaded).await;
    ///         runner.hold_until(&mut store, Timer::after_secs(3_600)).await;
    ///     }
    /// }
    /// ```
    pub async fn run_until<T>(
        &mut self,
        mut network: impl Connect,
        mut store: impl Store,
        stop: impl Future<Output = T>,
    ) -> T {
        self.use_one_connection();
        let output = keep_until(
            self.kafka,
            &mut store,
            serve(self.kafka, 0, &mut network, self.buffer),
            stop,
        )
        .await;
        close(&mut network).await;
        output
    }

    /// Does the same as [`run`](Self::run) with a connection for each network, if several brokers lead the partitions. The
    /// connections share the memory for messages equally, so batches are smaller, and so is the limit of
    /// [`SendError::TooLarge`](crate::SendError::TooLarge). It uses up to eight networks.
    ///
    /// Larger records that were accepted or stored before this call are still delivered: the client uses only the first
    /// network until it has sent them, and has no batch in flight.
    ///
    /// If more brokers have work than there are connections, they take turns.
    pub async fn run_on<C: Connect, const N: usize>(
        &mut self,
        mut networks: [C; N],
        mut store: impl Store,
    ) -> ! {
        let kafka = self.kafka;
        with_cloned_waker(pin!(join3(
            self.serve_all(&mut networks),
            store.serve(kafka),
            timers(kafka)
        )))
        .await
        .1
    }

    /// Does the same as [`run_on`](Self::run_on), and ends as [`run_until`](Self::run_until) does.
    pub async fn run_on_until<C: Connect, const N: usize, T>(
        &mut self,
        mut networks: [C; N],
        mut store: impl Store,
        stop: impl Future<Output = T>,
    ) -> T {
        let output = keep_until(self.kafka, &mut store, self.serve_all(&mut networks), stop).await;
        join_array(networks.each_mut().map(close)).await;
        output
    }

    async fn serve_all<C: Connect, const N: usize>(&mut self, networks: &mut [C; N]) {
        let (kafka, share) = (self.kafka, self.buffer.len() / N.clamp(1, ConnectionId::COUNT));
        kafka.with(|client| client.set_connections(N, share));
        while let Some(first) = networks.first_mut() {
            if self.batch_room > share || kafka.with(|client| client.has_oversized_record()) {
                // A retry has to be the same batch, so it needs at least the same room.
                self.batch_room = self.buffer.len();
                let fits = until(kafka, |client| {
                    !client.has_oversized_record() && !client.has_unacknowledged_batch()
                });
                select(fits, serve(kafka, 0, first, self.buffer)).await;
            }
            self.batch_room = share;
            let mut shares =
                (0..ConnectionId::COUNT as u8).zip(self.buffer.chunks_exact_mut(share.max(1)));
            let sessions = networks.each_mut().map(|network| {
                let share = shares.next();
                async move {
                    match share {
                        Some((index, buffer)) => serve(kafka, index, network, buffer).await,
                        None => pending().await,
                    }
                }
            });
            select(until(kafka, |client| client.has_oversized_record()), join_array(sessions))
                .await;
        }
    }

    fn use_one_connection(&mut self) {
        self.batch_room = self.buffer.len();
        self.kafka.with(|client| client.set_connections(1, self.buffer.len()));
    }

    /// Keeps the store up to date while there is no network. Never ends.
    ///
    /// # Cancellation
    /// Dropping the future also drops the store's current call. [`hold_until`](Self::hold_until) lets it finish.
    pub async fn hold(&mut self, mut store: impl Store) -> ! {
        with_cloned_waker(pin!(join(store.serve(self.kafka), timers(self.kafka)))).await.0
    }

    /// Does the same as [`hold`](Self::hold), and ends as [`run_until`](Self::run_until) does.
    pub async fn hold_until<T>(
        &mut self,
        mut store: impl Store,
        stop: impl Future<Output = T>,
    ) -> T {
        keep_until(self.kafka, &mut store, async {}, stop).await
    }
}

/// Runs `connections` until `stop` is ready, and keeps the store up to date for one more round after that.
async fn keep_until<S: Store, T>(
    kafka: Kafka<'_>,
    store: &mut S,
    connections: impl Future,
    stop: impl Future<Output = T>,
) -> T {
    let is_stopped = Cell::new(false);
    let network = async {
        let Either::First(output) = select(stop, join(connections, timers(kafka))).await;
        is_stopped.set(true);
        output
    };
    let mut rounds = pin!(async {
        loop {
            let is_last = is_stopped.get();
            catch_up(&kafka, store).await;
            if is_last {
                break;
            }
            let stopped =
                poll_fn(|_| if is_stopped.get() { Poll::Ready(()) } else { Poll::Pending });
            select(stopped, wait_for_work(kafka)).await;
        }
    });
    // A constant in an `async` block would not keep the journal out of a program without a store.
    let rounds = poll_fn(|task| {
        if S::LASTS {
            return rounds.as_mut().poll(task);
        }
        kafka.with(|client| client.start());
        Poll::Ready(())
    });
    // In this order, the store notices the stop in the same poll.
    with_cloned_waker(pin!(join(network, rounds))).await.0
}

/// Runs the timers of a group's member. They must not wait for a connection, which can be blocked for minutes.
async fn timers(kafka: Kafka<'_>) -> Infallible {
    kafka.with(|client| client.set_counter(Some(now)));
    while kafka.with(|client| client.has_group()) {
        pause(kafka, kafka.with(|client| client.poll_timers(now()))).await;
    }
    pending().await
}

/// Waits until a condition holds. It is checked before each step of the connections in the same task.
async fn until(kafka: Kafka<'_>, condition: fn(&Client<'_>) -> bool) {
    kafka.wait_for(Interest::Network, |client| condition(client).then_some(())).await;
}

fn timeout(kafka: Kafka<'_>, which: impl FnOnce(&Client<'_>) -> Time) -> Duration {
    Duration::from_millis(kafka.with(|client| which(client)))
}

fn now() -> u64 {
    Instant::now().as_millis()
}

/// Tells the client that a connection is closed if the future that serves it is dropped.
struct Guard<'d> {
    kafka: Kafka<'d>,
    session: Session,
}

impl Drop for Guard<'_> {
    fn drop(&mut self) {
        self.kafka.with(|client| self.session.handle_close(client, now(), None));
        self.kafka.with(Client::handle_stop);
    }
}

/// Keeps one connection open while there is work.
async fn serve<C: Connect>(kafka: Kafka<'_>, index: u8, network: &mut C, buffer: &mut [u8]) {
    // As an argument, the session would be in the future twice.
    let mut guard = Guard {
        kafka,
        session: kafka.with(|client| Session::new(client, ConnectionId::new(index))),
    };
    let session = &mut guard.session;
    session.set_encrypted(network.is_encrypted());
    loop {
        match kafka.with(|client| session.poll(client, now(), buffer)) {
            Action::Open => {
                if let Some(time) = kafka.with(|client| client.stated_time()) {
                    network.set_unix_time(time);
                }
                let address = session.address().clone();
                let connecting = network.connect(address.host(), address.port());
                let limit = timeout(kafka, |client| session.connect_timeout(client));
                let result = match with_timeout(limit, connecting).await {
                    Ok(Ok(connection)) => {
                        kafka.with(|client| session.handle_open(client, now()));
                        Ok(exchange::<C>(kafka, session, connection, buffer).await.err())
                    }
                    Ok(Err(error)) => Err(error),
                    Err(_) => Ok(Some(Cause::TimedOut)),
                };
                let failure = result.unwrap_or_else(|error| Some(network.diagnose(&error)));
                if failure.is_some() && !session.is_set_up() {
                    network.prefer_next_address();
                }
                kafka.with(|client| session.handle_close(client, now(), failure));
                close(network).await;
            }
            Action::Wait(time) => pause(kafka, time).await,
            Action::Write(_) | Action::Read(_) | Action::Close => {
                kafka.with(|client| session.handle_close(client, now(), None))
            }
        }
    }
}

/// Writes and reads until the connection is to be closed.
// It does not write while it reads: a read that is dropped could lose bytes, for example with TLS.
async fn exchange<'c, C: Connect + 'c>(
    kafka: Kafka<'_>,
    session: &mut Session,
    mut connection: C::Connection<'c>,
    buffer: &mut [u8],
) -> Result<(), Cause> {
    // The part of `buffer` that has arrived and was not read yet.
    let mut unread = 0..0;
    loop {
        match kafka.with(|client| session.poll(client, now(), buffer)) {
            Action::Write(len) => {
                let request = buffer.get(..len).unwrap_or_default();
                let written = with_timeout(
                    timeout(kafka, |client| client.timing().write_timeout()),
                    write::<C>(&mut connection, request),
                )
                .await;
                written.map_err(|_| Cause::TimedOut)??;
            }
            Action::Read(time) => {
                if unread.is_empty() {
                    let time = Duration::from_millis(time.into());
                    let read = with_timeout(time, connection.read(buffer));
                    let Either::First(read) = select(read, interruption(kafka, session)).await
                    else {
                        return Ok(());
                    };
                    let len = read
                        .map_err(|_| Cause::TimedOut)?
                        .map_err(|error| C::diagnose_io(&error))?;
                    unread = 0..len;
                }
                let chunk = buffer
                    .get(unread.clone())
                    .filter(|chunk| !chunk.is_empty())
                    .ok_or(Cause::Disconnected)?;
                let received = kafka.with(|client| session.handle_input(client, now(), chunk));
                unread.start += received.map_err(|_| Cause::Disconnected)?;
            }
            Action::Wait(time) => pause(kafka, time).await,
            Action::Open | Action::Close => return Ok(()),
        }
    }
}

/// Waits until the connection has to close, although a read is under way.
async fn interruption(kafka: Kafka<'_>, session: &mut Session) {
    while kafka.with(|client| session.is_interruptible(client)) {
        match kafka.with(|client| session.poll_interruption(client, now())) {
            0 => return,
            time => pause(kafka, time).await,
        }
    }
    pending().await
}

async fn write<'c, C: Connect + 'c>(
    connection: &mut C::Connection<'c>,
    mut bytes: &[u8],
) -> Result<(), Cause> {
    // `write_all` would panic if the transport wrote nothing.
    while !bytes.is_empty() {
        let written = connection.write(bytes).await.map_err(|error| C::diagnose_io(&error))?;
        bytes = bytes.get(written..).filter(|_| written > 0).ok_or(Cause::Disconnected)?;
    }
    connection.flush().await.map_err(|error| C::diagnose_io(&error))
}

/// Lets a connector finish closing its last connection.
async fn close(network: &mut impl Connect) {
    let _ = with_cloned_waker(pin!(with_timeout(Duration::from_secs(5), network.close()))).await;
}

/// Waits for this time, or until there is work.
async fn pause(kafka: Kafka<'_>, time: u32) {
    select(kafka.notified(Interest::Network), Timer::after_millis(time.into())).await;
}
