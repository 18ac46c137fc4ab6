//! The handle that tasks use.
//!
//! A handle only locks the client and delegates. This file has [`Kafka`], and [`consumer`] the handle of a subscription, whose calls for
//! long records and positions are in [`reading`].

pub(crate) mod consumer;
pub(crate) mod reading;

use crate::base::wakers::Interest;
use crate::client::Client;
use crate::connection::login::Login;
use crate::outbox::Inheritance;
use crate::producer::record::{Record, SendError, Ticket};
use crate::status::Status;
use crate::status::cause::Cause;
use crate::status::problem::Problem;
use crate::status::report::{Outcome, PowerOff, RefusalCause, Report};
use core::cell::{RefCell, RefMut};
use core::future::poll_fn;
use core::task::{Poll, Waker};
use embassy_time::{Duration, Instant};

/// A handle to a client, which is both producer and consumer. Each task can have a copy.
///
/// ```
/// use embassy_time::Timer;
/// use kafka_edge::{Kafka, Record};
///
/// async fn measure(kafka: Kafka<'_>) {
///     loop {
///         // Waits for room in the client's memory, but not for the network.
///         kafka.send("readings", Record::new(b"20.5")).await.unwrap();
///         Timer::after_secs(1).await;
///     }
/// }
/// ```
///
/// All copies belong to one executor. Interrupts, and tasks on other executors, can send records through a channel of
/// `embassy-sync` to a task that has a handle.
///
/// Four tasks can sleep on the same kind of event (room, progress or status), or 1,024 with the feature `std`. Further ones check
/// every 50 ms.
#[doc(alias("Producer", "KafkaProducer"))]
#[derive(Clone, Copy)]
pub struct Kafka<'d> {
    shared: &'d RefCell<Client<'d>>,
}

impl<'d> Kafka<'d> {
    pub(crate) const fn new(shared: &'d RefCell<Client<'d>>) -> Self {
        Self { shared }
    }

    /// Accepts a record. If there is no room, waits until there is.
    ///
    /// The client sends the record later, and retries without a limit. To know when the cluster has it, pass the ticket to
    /// [`outcome`](Self::outcome). If there is a store, it gets the record shortly after this returns. To know when a loss of power
    /// cannot take it away any more, pass the ticket to [`stored`](Self::stored). Records are stored in the order in which they
    /// are accepted.
    ///
    /// # Errors
    /// - [`SendError::TooLarge`] if the record does not fit into the client's memory.
    /// - [`SendError::Topics`] if the client cannot accept records for this topic.
    ///
    /// # Cancellation
    /// If the future is dropped before it is ready, the record was not accepted.
    #[doc(alias = "produce")]
    pub async fn send(&self, topic: &str, record: Record<'_>) -> Result<Ticket, SendError> {
        self.wait_for(Interest::Room, |client| match client.send(topic, &record) {
            Err(SendError::Full) => None,
            result => Some(result),
        })
        .await
    }

    /// Accepts a record without waiting.
    ///
    /// # Errors
    /// - [`SendError::Full`] if there is no room at the moment.
    /// - The errors of [`send`](Self::send).
    #[doc(alias = "produce")]
    pub fn try_send(&self, topic: &str, record: Record<'_>) -> Result<Ticket, SendError> {
        self.with(|client| client.send(topic, &record))
    }

    /// Does the same as [`send`](Self::send), and gives the record a timestamp in milliseconds since 1970, such as the time of its
    /// measurement. A store keeps it. One before 2020 counts as none, so the record gets the time at which it is sent. Unless it is
    /// negative, the status then has [`Cause::ClockNotSet`], since it is probably an uptime or in seconds.
    ///
    /// Retention goes by timestamps, so a broker can delete a backdated record at once. A record whose timestamp the topic does not
    /// accept, by default one more than an hour ahead, is refused with [`Reason::Invalid`](crate::Reason::Invalid).
    ///
    /// # Errors
    /// The errors of [`send`](Self::send). The timestamp takes 8 bytes of the record's size limit.
    #[doc(alias("timestamp", "CreateTime"))]
    pub async fn send_at(
        &self,
        topic: &str,
        record: Record<'_>,
        unix_ms: i64,
    ) -> Result<Ticket, SendError> {
        self.wait_for(Interest::Room, |client| {
            match client.send_at(topic, &record, Some(unix_ms)) {
                Err(SendError::Full) => None,
                result => Some(result),
            }
        })
        .await
    }

    /// Does the same as [`send_at`](Self::send_at) without waiting.
    ///
    /// # Errors
    /// The errors of [`try_send`](Self::try_send).
    pub fn try_send_at(
        &self,
        topic: &str,
        record: Record<'_>,
        unix_ms: i64,
    ) -> Result<Ticket, SendError> {
        self.with(|client| client.send_at(topic, &record, Some(unix_ms)))
    }

    /// Waits for the delivery report of a record: until the cluster has acknowledged it, or refuses it for good.
    ///
    /// The outcome is [`Unknown`](Outcome::Unknown) if the client no longer knows what became of the record.
    #[doc(alias("delivery report", "ack", "dr_msg_cb"))]
    pub async fn outcome(&self, ticket: Ticket) -> Outcome {
        self.wait(|client| client.outcome(ticket)).await
    }

    /// Does the same as [`outcome`](Self::outcome) without waiting.
    pub fn try_outcome(&self, ticket: Ticket) -> Option<Outcome> {
        self.with(|client| client.outcome(ticket))
    }

    /// Returns the cause for which a record was refused, or `None` if it is delivered or still waits. It does not wait.
    ///
    /// ```
    /// use kafka_edge::{Kafka, Outcome, RefusalCause, Ticket};
    ///
    /// async fn was_dropped(kafka: Kafka<'_>, ticket: Ticket) -> bool {
    ///     kafka.outcome(ticket).await != Outcome::Delivered
    ///         && kafka.refusal_cause(ticket) == Some(RefusalCause::Dropped)
    /// }
    /// ```
    pub fn refusal_cause(&self, ticket: Ticket) -> Option<RefusalCause> {
        self.with(|client| client.refusal_cause(ticket))
    }

    /// Waits until no loss of power can take a record away: until the store has it or, without a store, the cluster.
    ///
    /// ```
    /// use kafka_edge::{Kafka, Record, SendError};
    ///
    /// async fn count(kafka: Kafka<'_>, coins: &[u8]) -> Result<(), SendError> {
    ///     let ticket = kafka.send("coins", Record::new(coins)).await?;
    ///     kafka.stored(ticket).await;
    ///     // The counter can begin at 0 again.
    ///     Ok(())
    /// }
    /// ```
    pub async fn stored(&self, ticket: Ticket) {
        self.wait(|client| client.is_stored(ticket).then_some(())).await
    }

    /// Returns `true` if no loss of power can take a record away any more.
    pub fn is_stored(&self, ticket: Ticket) -> bool {
        self.with(|client| client.is_stored(ticket))
    }

    /// Waits until all records are delivered or refused, including those that the store has from before a restart.
    /// It does not wait for [held](crate::Status::held) records.
    /// While a task waits for this, batches do not wait for more records.
    #[doc(alias = "drain")]
    pub async fn flush(&self) -> Report {
        self.wait(|client| client.poll_flush()).await
    }

    /// Does the same as [`flush`](Self::flush) without waiting. Returns `None` while records wait.
    pub fn try_flush(&self) -> Option<Report> {
        self.with(Client::poll_flush)
    }

    /// Waits until the power can go with [no work left](PowerOff::Done): the records are delivered, the program has consumed its
    /// topics, and the store knows all that.
    ///
    /// This needs the network, so give it a timeout. [`Runner::run_until`](crate::Runner::run_until) then stores what is left.
    #[doc(alias = "close")]
    pub async fn finish(&self) -> Report {
        self.wait(|client| (client.poll_finish() == PowerOff::Done).then(|| client.report())).await
    }

    /// Does the same as [`finish`](Self::finish) without waiting, and returns what a loss of power would mean now.
    ///
    /// A device sleeps at [`PowerOff::Done`] or, once it has been awake for long enough, at [`PowerOff::Safe`].
    #[doc(alias("sleep", "close", "shutdown"))]
    pub fn try_finish(&self) -> PowerOff {
        self.with(Client::poll_finish)
    }

    /// Leaves the [consumer group](crate::Options::group_id), so that its other members get the partitions at once.
    /// Returns once the offsets are committed and the member has left. If the group keeps refusing that last commit,
    /// the client leaves without it after a few seconds, and reports the error. While there is no working coordinator, this waits.
    ///
    /// A [`Consumer`](crate::Consumer) has to commit its records first.
    /// Call this before the device sleeps for longer than the [session timeout](crate::Options::session_timeout). The next
    /// [`subscribe`](Self::subscribe) joins the group again.
    #[doc(alias("LeaveGroup", "consumer_close", "leave_group"))]
    pub async fn leave(&self) {
        self.wait(Client::poll_leave).await;
    }

    /// Does the same as [`leave`](Self::leave) without waiting. Returns `true` once the cluster knows it.
    pub fn try_leave(&self) -> bool {
        self.with(Client::poll_leave).is_some()
    }

    /// Waits until it is known what is in the store. Only then does the report count the records that were accepted before
    /// the device started.
    pub async fn resumed(&self) -> Report {
        self.wait(|client| client.is_started().then(|| client.report())).await
    }

    /// Sends the records that the store has [inherited](crate::Options::device_id) from another device, if there are any. Use this
    /// if the store has moved here, for example from a broken device.
    ///
    /// The other device may have sent them too, so the guarantee becomes [`AtLeastOnce`](crate::Promise::AtLeastOnce).
    pub fn send_inherited(&self) {
        self.with(|client| client.decide_inheritance(Inheritance::Send));
    }

    /// Discards the records that the store has inherited. Use this if devices start with copies of one image. They count as refused.
    ///
    /// This and [`send_inherited`](Self::send_inherited) can be called before the store is loaded.
    pub fn discard_inherited(&self) {
        self.with(|client| client.decide_inheritance(Inheritance::Discard));
    }

    /// Discards the records that earlier runs have stored for a topic, such as one with a mistyped name, and waits until they are
    /// gone. They count as refused, and a batch in doubt also as [uncertain](Status::uncertain), which lowers the
    /// [promise](Status::promise) as a resent batch does. If the topic takes records, those that the client has already read back into
    /// memory may still be delivered, and then count as that.
    ///
    /// Returns `false`, and discards nothing, if the program has sent or subscribed to the topic since it started. Otherwise
    /// returns `true`, also offline or without such records; [`Status::discarded`] counts them.
    pub async fn discard_topic(&self, topic: &str) -> bool {
        let has_begun = self.wait(|client| client.begin_discard(topic)).await;
        if has_begun {
            self.wait(|client| client.poll_discarded()).await;
        }
        has_begun
    }

    /// Begins a [`discard_topic`](Self::discard_topic) without waiting for its end. Returns `None` until the store is loaded.
    pub fn try_discard_topic(&self, topic: &str) -> Option<bool> {
        self.with(|client| client.begin_discard(topic))
    }

    /// Returns the counts of records, the delivery guarantee, and the newest problem.
    #[doc(alias("metrics", "statistics"))]
    pub fn status(&self) -> Status {
        self.with(|client| client.status())
    }

    /// Returns the current problems, newest first. The client keeps up to eight.
    #[doc(alias("errors", "error_cb"))]
    pub fn problems(&self) -> impl Iterator<Item = Problem> {
        let problems = self.with(|client| client.problems());
        problems.map(|problem| self.with(|client| client.describe(problem)))
    }

    /// Waits until the status is different from `seen`.
    pub async fn status_changed(&self, seen: &Status) -> Status {
        self.wait_for(Interest::Status, |client| {
            Some(client.status()).filter(|status| status != seen)
        })
        .await
    }

    /// Replaces the SASL mechanism and credentials, for example after a password was corrected. If authentication has failed before,
    /// this ends the backoff.
    #[doc(alias("sasl", "credentials"))]
    pub fn set_login(&self, login: Login<'_>) {
        self.with(|client| client.set_login(login));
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
        self.with(|client| client.set_brokers(bootstrap_servers))
    }

    /// Tells the client the time, in milliseconds since 1970.
    ///
    /// Until then, records have no timestamp, unless they have [their own](Self::send_at), or their topic is configured with
    /// `message.timestamp.type=LogAppendTime`. For other topics, call this as soon as the device knows the time.
    ///
    /// A time before 2020 is that of a clock that was never set. The client ignores it, and has [`Cause::ClockNotSet`] in its status
    /// until it gets a later one.
    ///
    /// Programs without an executor use [`Steps::set_time`](crate::Steps::set_time) instead.
    pub fn set_time(&self, unix_ms: i64) {
        let now = Instant::now().as_millis();
        self.with(|client| client.set_unix_time(now, unix_ms));
    }

    pub(crate) fn with<T>(&self, f: impl FnOnce(&mut Client<'d>) -> T) -> T {
        f(&mut self.lock())
    }

    /// Returns the client. Within another call, this never returns, as with a mutex. Only a waker could do that.
    pub(crate) fn lock(&self) -> RefMut<'_, Client<'d>> {
        loop {
            if let Ok(client) = self.shared.try_borrow_mut() {
                return client;
            }
        }
    }

    /// Waits until `poll` returns a value. It is called again whenever the client makes progress.
    pub(crate) fn wait<T>(
        &self,
        poll: impl FnMut(&mut Client<'d>) -> Option<T>,
    ) -> impl Future<Output = T> {
        self.wait_for(Interest::Progress, poll)
    }

    /// Returns the guard that a consumer's poll holds while it waits.
    pub(crate) fn begin_poll(&self) -> Polling<'d> {
        Polling(*self)
    }

    /// Waits until the task is woken, by the next such event or otherwise.
    pub(crate) fn notified(&self, interest: Interest) -> impl Future<Output = ()> {
        let mut is_registered = false;
        self.wait_for(interest, move |_| core::mem::replace(&mut is_registered, true).then_some(()))
    }

    /// Waits until `poll` returns a value. It is called again at each such event.
    pub(crate) fn wait_for<T>(
        &self,
        interest: Interest,
        mut poll: impl FnMut(&mut Client<'d>) -> Option<T>,
    ) -> impl Future<Output = T> {
        poll_fn(move |task| {
            let mut client = self.lock();
            if let Some(value) = poll(&mut client) {
                return Poll::Ready(value);
            }
            if !client.register(interest, task.waker()) {
                // Too many tasks wait, so this one polls. `MultiWakerRegistration` of embassy-sync would wake all of them
                // instead, without end.
                wake_after(Duration::from_millis(50), task.waker());
            }
            Poll::Pending
        })
    }
}

/// Restarts the group's poll timer when it is dropped, so that a poll counts until its end even if it is cancelled.
pub(crate) struct Polling<'d>(Kafka<'d>);

impl Drop for Polling<'_> {
    fn drop(&mut self) {
        self.0.with(|client| client.restart_poll_timer(None));
    }
}

pub(crate) fn wake_after(delay: Duration, waker: &Waker) {
    // `with_cloned_waker` explains the clone.
    embassy_time_driver::schedule_wake((Instant::now() + delay).as_ticks(), &waker.clone());
}
