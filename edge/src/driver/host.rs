//! A client for programs with an operating system: it blocks, and threads do its work.

mod follower;
mod threads;
#[cfg(feature = "rustls")]
mod tls;

pub use crate::driver::host::follower::Follower;
#[cfg(feature = "rustls")]
pub use crate::driver::host::tls::Tls;

use crate::base::wakers::Interest;
use crate::client::Client as Core;
use crate::client::config::Config;
use crate::client::options::Options;
use crate::client::setup::{Platform, Resources};
use crate::consumer::selection::Selection;
use crate::consumer::subscription::Start;
use crate::driver::host::threads::{Encrypt, REQUEST_SIZE, Shared};
use crate::producer::record::{Record, SendError, Ticket};
use crate::producer::spool::Inheritance;
use crate::status::Status;
use crate::status::cause::Cause;
use crate::status::problem::Problem;
use crate::status::report::{Fate, Outcome, Report};
use crate::store::Store;
use crate::store::ram::Ram;
use crate::store::worker::SharedClient;
use std::fmt;
use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;
use std::time::Duration;

/// The memory for records that wait.
const MEMORY: usize = 64 << 20;

/// The number of topics and of partitions.
const SLOTS: usize = 4_096;

/// A client that threads can share.
///
/// It has 64 MiB for records that wait in memory, requests of up to 1 MiB, and 4,096 slots each for topics, for partitions with
/// records to send, and for followed partitions. It takes the time from the system.
///
/// ```no_run
/// use kafka_edge::{Record, host::Client};
///
/// let kafka = Client::new("localhost:9092");
/// for line in std::io::stdin().lines() {
///     kafka.send("lines", Record::new(line?.as_bytes()))?;
/// }
/// println!("{} acknowledged", kafka.flush().delivered);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// If the client is dropped, it delivers its records, but waits for a second at most. Without a [store](Self::with_store),
/// the others are lost. To wait longer, call [`flush`](Self::flush) before. It then waits up to another second for the
/// store to be released.
pub struct Client(Arc<Shared>);

impl Client {
    /// Returns a client for the cluster to which these brokers belong, such as `kafka-1:9092,kafka-2:9092`.
    ///
    /// It does not wait for a connection. If there is none, it tries again until there is.
    pub fn new(brokers: &str) -> Self {
        Self::with_config(Config::new(brokers))
    }

    /// Returns a client that keeps records in a store until the cluster has them, and sends each once, even if the process
    /// is killed.
    ///
    /// ```no_run
    /// use kafka_edge::{Config, FileStore, Record, host::Client};
    ///
    /// let store = FileStore::open("lines.state")?;
    /// let kafka = Client::with_store(Config::new("localhost:9092"), store);
    /// let taken = kafka.resumed().taken as usize;
    /// for line in std::io::stdin().lines().skip(taken) {
    ///     kafka.send("lines", Record::new(line?.as_bytes()))?;
    /// }
    /// println!("{} acknowledged", kafka.flush().delivered);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn with_store(config: Config<'_>, store: impl Store + Send + 'static) -> Self {
        Self::builder(config.into()).store(store).start()
    }

    /// Waits until it is known what is in the store. Only then does the report count the records that were taken before
    /// the program started.
    pub fn resumed(&self) -> Report {
        self.0.wait(Interest::Progress, |client| client.is_started().then(|| client.report()))
    }

    /// Does the same as [`new`](Self::new) with other settings.
    pub fn with_config(config: Config<'_>) -> Self {
        Self::builder(config.into()).start()
    }

    /// Returns a client that encrypts its connections.
    ///
    /// `store` keeps records until the cluster has them, as for [`with_store`](Self::with_store). Without one, pass
    /// [`Ram`].
    ///
    /// ```no_run
    /// use kafka_edge::{Config, Login, Ram, host::{Client, Tls}};
    ///
    /// let login = Login::plain("sensor-7", "secret");
    /// let config = Config { login, ..Config::new("kafka.example.com:9093") };
    /// let kafka = Client::with_tls(config, Tls::new()?, Ram);
    /// # Ok::<(), std::io::Error>(())
    /// ```
    #[cfg(feature = "rustls")]
    pub fn with_tls(config: Config<'_>, tls: Tls, store: impl Store + Send + 'static) -> Self {
        Self::builder(config.into()).store(store).tls(tls).start()
    }

    /// Prepares a client with these options, to which a store and TLS can be added.
    ///
    /// ```no_run
    /// use kafka_edge::{FileStore, Options, host::Client};
    ///
    /// let options = Options::new("localhost:9092").client_id("gateway-3");
    /// let kafka = Client::builder(options).store(FileStore::open("gateway.state")?).start();
    /// # Ok::<(), std::io::Error>(())
    /// ```
    pub fn builder(options: Options<'_>) -> Builder<'_> {
        Builder { options, store: Ram, encrypt: None }
    }

    /// Takes a record. If there is no room, waits until there is.
    ///
    /// # Errors
    /// - [`SendError::TooLarge`] if the record is larger than a message.
    /// - [`SendError::Topics`] if the client cannot take records for this topic.
    pub fn send(&self, topic: &str, record: Record<'_>) -> Result<Ticket, SendError> {
        self.0.wait(Interest::Room, |client| match client.send(topic, &record) {
            Err(SendError::Full) => None,
            result => Some(result),
        })
    }

    /// Does the same as [`send`](Self::send), and gives the record a timestamp in milliseconds since 1970, as
    /// [`Kafka::send_at`](crate::Kafka::send_at) does. A negative one counts as none.
    ///
    /// # Errors
    /// The errors of [`send`](Self::send).
    pub fn send_at(
        &self,
        topic: &str,
        record: Record<'_>,
        unix_ms: i64,
    ) -> Result<Ticket, SendError> {
        self.0.wait(Interest::Room, |client| match client.send_at(topic, &record, Some(unix_ms)) {
            Err(SendError::Full) => None,
            result => Some(result),
        })
    }

    /// Reads a topic from `start` on, or, with a store, from where it stopped.
    ///
    /// ```no_run
    /// use kafka_edge::{Next, Start, host::Client};
    ///
    /// let kafka = Client::new("localhost:9092");
    /// let mut lines = kafka.follow("lines", Start::Oldest);
    /// loop {
    ///     if let Next::Record(line) = lines.read() {
    ///         println!("{}", String::from_utf8_lossy(line.value));
    ///     }
    /// }
    /// ```
    pub fn follow(&self, topic: &str, start: Start) -> Follower<'_> {
        Follower::new(&self.0, self.0.with(|client| client.subscribe(topic, start)), MEMORY / 2)
    }

    /// Does the same as [`follow`](Self::follow) for chosen partitions, or from an offset or a time on, like
    /// [`Kafka::follow_with`](crate::Kafka::follow_with).
    ///
    /// ```no_run
    /// use kafka_edge::{Next, Selection, host::Client};
    ///
    /// let kafka = Client::new("localhost:9092");
    /// let mut lines = kafka.follow_with("lines", Selection::new().partitions(&[2]).start_offset(100));
    /// while let Some(next) = lines.read_until_caught_up() {
    ///     if let Next::Record(line) = next {
    ///         println!("{}", String::from_utf8_lossy(line.value));
    ///     }
    /// }
    /// ```
    pub fn follow_with(&self, topic: &str, selection: Selection<'_>) -> Follower<'_> {
        Follower::new(&self.0, self.0.with(|client| client.select(topic, &selection)), MEMORY / 2)
    }

    /// Waits until the cluster has stored a record, or refuses it for ever.
    pub fn fate(&self, ticket: Ticket) -> Fate {
        self.outcome(ticket).into()
    }

    /// Does the same as [`fate`](Self::fate), but tells if the client [no longer knows](Outcome::Unknown) what became of the record.
    pub fn outcome(&self, ticket: Ticket) -> Outcome {
        self.0.wait(Interest::Progress, |client| client.outcome(ticket))
    }

    /// Waits until no crash can take a record away: until the store has it or, without a store, the cluster.
    pub fn stored(&self, ticket: Ticket) {
        self.0.wait(Interest::Progress, |client| client.is_stored(ticket).then_some(()))
    }

    /// Waits until all records are delivered or refused, including those that the store has from before a restart.
    /// It does not wait for [held](crate::Status::held) records.
    pub fn flush(&self) -> Report {
        self.0.wait(Interest::Progress, |client| client.poll_flush())
    }

    /// Leaves the [group](Options::group_id), so that its other members get the partitions at once. Returns once the cluster
    /// knows how far the program has read.
    ///
    /// A client that is dropped does the same, but waits for a second at most.
    pub fn leave(&self) {
        self.0.wait(Interest::Progress, Core::poll_leave);
    }

    /// Sends the records that the store has [inherited](crate::Options::device_id) from another device, if there are any. Use this
    /// if the store has moved here, for example from a broken gateway.
    ///
    /// The other device may have sent them too, so the promise becomes [`AtLeastOnce`](crate::Promise::AtLeastOnce).
    pub fn send_inherited(&self) {
        self.0.with(|client| client.decide_inheritance(Inheritance::Send));
    }

    /// Discards the records that the store has inherited. Use this if devices start with copies of one image. They count as refused.
    ///
    /// This and [`send_inherited`](Self::send_inherited) can be called before the store is loaded.
    pub fn discard_inherited(&self) {
        self.0.with(|client| client.decide_inheritance(Inheritance::Discard));
    }

    /// Discards the records that earlier runs have stored for a topic, such as one with a mistyped name, and waits until they are
    /// gone. They count as refused, although the cluster may have a batch that was in doubt. If the topic takes records, those that
    /// the client has already read back into memory may still be delivered, and then count as that.
    ///
    /// Returns `false`, and discards nothing, if the program has sent to the topic or followed it since it started. Otherwise
    /// returns `true`, also offline or without such records; [`Status::discarded`] counts them.
    pub fn discard_topic(&self, topic: &str) -> bool {
        let has_begun = self.0.wait(Interest::Progress, |client| client.begin_discard(topic));
        if has_begun {
            self.0.wait(Interest::Progress, |client| client.poll_discarded());
        }
        has_begun
    }

    /// Replaces the [bootstrap list](crate::Options::new), and reconnects unless it is the same. Waiting records go to these brokers.
    /// If they are another cluster, the client reports [`Cause::ClusterReplaced`]. A store does not keep the list.
    ///
    /// # Errors
    /// The old list stays in use.
    /// - [`Cause::InvalidAddress`] if no entry is an address.
    /// - [`Limit::Settings`](crate::Limit::Settings) if the list is longer than earlier ones, and the room for names is too small.
    #[doc(alias = "bootstrap.servers")]
    pub fn set_brokers(&self, bootstrap_servers: &str) -> Result<(), Cause> {
        self.0.with(|client| client.set_brokers(bootstrap_servers))
    }

    /// Returns the counts of records, the delivery guarantee, and the newest problem.
    pub fn status(&self) -> Status {
        self.0.with(|client| client.status())
    }

    /// Returns the current problems, newest first. The client keeps up to eight.
    pub fn problems(&self) -> impl Iterator<Item = Problem> {
        let problems = self.0.with(|client| client.problems());
        problems.map(|problem| self.0.with(|client| client.describe(problem)))
    }

    /// Returns a summary of the [`status`](Self::status).
    pub fn report(&self) -> Report {
        self.0.with(|client| client.report())
    }
}

/// A client that has not started yet. [`Client::builder`] returns it.
#[must_use]
pub struct Builder<'o, S = Ram> {
    options: Options<'o>,
    store: S,
    encrypt: Option<Box<Encrypt>>,
}

impl<'o, S: Store + Send + 'static> Builder<'o, S> {
    /// Keeps records in a store until the cluster has them, as [`Client::with_store`] does.
    pub fn store<T: Store + Send + 'static>(self, store: T) -> Builder<'o, T> {
        Builder { options: self.options, store, encrypt: self.encrypt }
    }

    /// Encrypts the connections, like `security.protocol=SSL` or `SASL_SSL`.
    #[cfg(feature = "rustls")]
    pub fn tls(self, tls: Tls) -> Self {
        let encrypt: Box<Encrypt> =
            Box::new(move |host, socket| Ok(Box::new(tls.encrypt(host, socket)?)));
        Self { encrypt: Some(encrypt), ..self }
    }

    /// Starts the client's threads. It does not wait for a connection.
    pub fn start(self) -> Client {
        // The operating system provides the keys of this hasher.
        let options =
            self.options.add_random([0, 1].map(|number| RandomState::new().hash_one(number)));
        let core =
            Core::new(&options, &Platform::HOST, Resources::allocate(MEMORY, REQUEST_SIZE, SLOTS));
        Client(Shared::spawn(core, self.store, self.encrypt))
    }
}

impl<S> fmt::Debug for Builder<'_, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Builder").field("options", &self.options).finish_non_exhaustive()
    }
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Client").field(&self.report()).finish()
    }
}

impl Drop for Client {
    fn drop(&mut self) {
        let is_done = |client: &mut Core<'static>| {
            let has_left = client.poll_leave();
            client.poll_flush().and(has_left)
        };
        self.0.wait_timeout(Interest::Progress, Duration::from_secs(1), is_done);
        self.0.close(Duration::from_secs(1));
    }
}
