//! Starts a client on a host.

use crate::client::Client as Core;
use crate::client::options::Options;
use crate::client::setup::Platform;
use crate::driver::host::client::{Client, random};
use crate::driver::host::connection;
use crate::driver::host::limits::{Capacities, Limits};
use crate::driver::host::socket::Security;
use crate::driver::host::storing;
use crate::driver::host::threads::{LOG_TARGET, Shared};
#[cfg(feature = "rustls")]
use crate::driver::host::tls::Tls;
use crate::store::Store;
use crate::store::ram::Ram;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

/// The size of a batch, unless the program sets one. By default, brokers accept no larger ones.
const BATCH_SIZE: u32 = 1 << 20;

const SYNC_INTERVAL: Duration = Duration::from_secs(1);

/// A client that has not started yet. [`Client::builder`] returns it.
///
/// ```no_run
/// use kafka_edge::{FileStore, Options, host::Client};
///
/// let kafka = Client::builder(Options::new("localhost:9092"))
///     .store(FileStore::open("readings.queue")?)
///     .memory_limit(48 << 20)
///     .max_partitions(12_000)
///     .try_start()?;
/// # Ok::<(), std::io::Error>(())
/// ```
#[must_use]
pub struct Builder<'o, S = Ram> {
    options: Options<'o>,
    store: S,
    limits: Limits,
    sync_interval: Duration,
    security: Security,
}

impl<'o, S: Store + Send + 'static> Builder<'o, S> {
    /// Keeps records in a store until the cluster has them, and sends each once, even if the process is killed. A new record is
    /// [stored](Client::stored) within the [sync interval](Self::sync_interval), by default a second.
    pub fn store<T: Store + Send + 'static>(self, store: T) -> Builder<'o, T> {
        let Self { options, limits, sync_interval, security, .. } = self;
        Builder { options, store, limits, sync_interval, security }
    }

    /// Encrypts the connections, like `security.protocol=SSL` or `SASL_SSL`.
    #[doc(alias("SSL", "security.protocol"))]
    #[cfg(feature = "rustls")]
    pub fn tls(self, tls: Tls) -> Self {
        Self { security: Security::Tls(tls), ..self }
    }

    /// Limits the memory that the client keeps resident, with any backlog. Defaults to 64 MiB, plus what larger requests and more
    /// topics or partitions than by default need. With a limit, the [slots for partitions](Self::max_partitions) do not grow.
    ///
    /// The limit covers waiting and fetched records, tables, threads, connections and a [`FileStore`](crate::FileStore). The first
    /// [subscription](Client::subscribe) takes up to half of it for fetched records, which is also the size of the largest record that is
    /// not [long](crate::Event::Long). Each consumer has its own copy of the record that it returns, which does not count.
    ///
    /// With the defaults, code, tables and connections take about 21 MiB, and a store 6 MiB. The rest is for records, of which
    /// waiting ones take at most 24 MiB with a store, or four requests if that is more. The least limit is about 27 MiB, or 33 MiB
    /// with a store, and smaller [requests](Self::max_request_size) lower it. A batch that does not fit into the fetch buffer takes
    /// up to [`Options::max_decompressed_size`] on top.
    /// The client uses at most 2 GB each for waiting and for fetched records.
    #[doc(alias("buffer.memory", "queue.buffering.max.kbytes", "queued.max.messages.kbytes"))]
    pub fn memory_limit(mut self, bytes: usize) -> Self {
        (self.limits.memory, self.limits.may_grow) = (Some(bytes), false);
        self
    }

    /// Sets `max.request.size`, from 4 KiB to 100 MiB. Defaults to 1 MiB.
    ///
    /// A record has to fit into a request, and has less than 16 MiB, or 2 MiB with a [`FileStore`](crate::FileStore). For records
    /// above 1 MiB, also raise the topic's `max.message.bytes`. A batch of smaller records ends at 1 MiB, unless
    /// [`Options::batch_size`] is set.
    ///
    /// Stored records that no longer fit wait for a start with larger requests, and the client reports
    /// [`Limit::RequestBuffer`](crate::Limit::RequestBuffer).
    #[doc(alias("max.request.size", "message.max.bytes"))]
    pub fn max_request_size(mut self, bytes: usize) -> Self {
        self.limits.request_size = bytes;
        self
    }

    /// Sets the number of slots for topics, from 1 to 65,534. Defaults to 4,096.
    ///
    /// Their names share 64 KiB with the options. Past either limit, [`send`](Client::send) returns
    /// [`SendError::Topics`](crate::SendError::Topics).
    pub fn max_topics(mut self, count: usize) -> Self {
        self.limits.topics = count;
        self
    }

    /// Sets the number of slots for partitions with records to send, and as many for consumed partitions, from 1 to 65,534.
    /// Defaults to 4,096. Without this and [`memory_limit`](Self::memory_limit), those for sending grow to 32,768 as they are needed.
    ///
    /// Past it, partitions take turns in the slots, and a topic that does not fit is not consumed. Turns are slow, and the partitions
    /// of a broker that is down can take all slots until they have a leader again. So allow for all partitions that the program sends to.
    pub fn max_partitions(mut self, count: usize) -> Self {
        (self.limits.partitions, self.limits.may_grow) = (count, false);
        self
    }

    /// Sets the number of the newest records whose [receipts](Client::receipt) the client keeps, from 0 to 67,108,864. Each takes
    /// 16 bytes. Defaults to 131,072.
    pub fn max_receipts(mut self, count: usize) -> Self {
        self.limits.receipts = count;
        self
    }

    /// Sets the time for which new records are collected before the store takes and syncs them. Defaults to a second.
    ///
    /// A record is sent only after that sync, and a crash before it takes the record away. Each sync writes several pages, so a longer
    /// interval spares an SD card. With zero, the store takes each record as soon as it can.
    ///
    /// The first record after an idle time of this length does not wait. Neither do records while the program waits in
    /// [`stored`](Client::stored), [`outcome`](Client::outcome) or [`flush`](Client::flush), or once several megabytes have collected.
    #[doc(alias("fsync", "flush.ms"))]
    pub fn sync_interval(mut self, interval: Duration) -> Self {
        self.sync_interval = interval;
        self
    }

    /// Starts the client's threads. It does not wait for a connection.
    ///
    /// A limit that is out of its range is logged, and replaced by the nearest valid one. [`try_start`](Self::try_start) returns
    /// an error instead.
    ///
    /// # Panics
    /// If the operating system cannot create a thread.
    pub fn start(self) -> Client {
        if let Err(error) = self.limits.check(S::LASTS) {
            log::warn!(target: LOG_TARGET, "{error}; the client uses the nearest valid limit");
        }
        self.spawn().expect("the client needs threads")
    }

    /// Does the same as [`start`](Self::start), and checks the limits.
    ///
    /// # Errors
    /// - [`InvalidInput`](io::ErrorKind::InvalidInput) if a limit is out of its range. The message names both.
    /// - The error of the operating system if it cannot create a thread.
    pub fn try_start(self) -> io::Result<Client> {
        self.limits.check(S::LASTS)?;
        self.spawn()
    }

    fn spawn(self) -> io::Result<Client> {
        let capacities = Capacities::new(self.limits, S::LASTS);
        let options = self.options.add_random(random()).default_batch_size(BATCH_SIZE);
        let mut core = Core::new(&options, &Platform::HOST, capacities.allocate());
        capacities.apply(&mut core);
        if !S::LASTS {
            core.start();
        }
        let shared = Arc::new(Shared::new(core, capacities));
        let mut spawned = connection::spawn_first(&shared, self.security);
        if S::LASTS {
            spawned =
                spawned.and_then(|()| storing::spawn(&shared, self.store, self.sync_interval));
        }
        // After a failure, dropping the client ends the thread that has started.
        let client = Client(shared);
        spawned.map(|()| client)
    }
}

impl<S> fmt::Debug for Builder<'_, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Builder")
            .field("options", &self.options)
            .field("limits", &self.limits)
            .finish_non_exhaustive()
    }
}

impl Client {
    /// Returns a client for the cluster to which these brokers belong, such as `kafka-1:9092,kafka-2:9092`.
    ///
    /// It does not wait for a connection. If there is none, it tries again until there is.
    pub fn new(brokers: &str) -> Self {
        Self::builder(Options::new(brokers)).start()
    }

    /// Prepares a client with these options, to which the [`Builder`] can add a store, TLS and limits.
    pub fn builder(options: Options<'_>) -> Builder<'_> {
        Builder {
            options,
            store: Ram,
            limits: Limits::default(),
            sync_interval: SYNC_INTERVAL,
            security: Security::default(),
        }
    }
}
