//! The deprecated calls of a client on a host.

pub(crate) mod follower;

use crate::compat::config::Config;
use crate::compat::report::Fate;
use crate::driver::host::Client;
#[cfg(feature = "rustls")]
use crate::driver::host::Tls;
use crate::producer::record::Ticket;
use crate::status::report::Report;
use crate::store::Store;
use crate::store::worker::SharedClient;
use std::time::Duration;

impl Client {
    /// Starts a client with these settings.
    #[deprecated(since = "0.1.2", note = "use `Client::builder`")]
    pub fn with_config(config: Config<'_>) -> Self {
        Self::builder(config.into()).start()
    }

    /// Starts a client that keeps records in a store until the cluster has them.
    #[deprecated(since = "0.1.2", note = "use `Client::builder` with `Builder::store`")]
    pub fn with_store(config: Config<'_>, store: impl Store + Send + 'static) -> Self {
        Self::builder(config.into()).store(store).start()
    }

    /// Starts a client that encrypts its connections. Without a store, pass `Ram`.
    #[cfg(feature = "rustls")]
    #[deprecated(since = "0.1.2", note = "use `Client::builder` with `Builder::tls`")]
    pub fn with_tls(config: Config<'_>, tls: Tls, store: impl Store + Send + 'static) -> Self {
        Self::builder(config.into()).store(store).tls(tls).start()
    }

    /// Waits until the cluster has acknowledged a record, or refuses it for good.
    #[deprecated(since = "0.1.2", note = "use `outcome`")]
    pub fn fate(&self, ticket: Ticket) -> Fate {
        self.outcome(ticket).into()
    }

    /// Returns the delivery report of a record, or `None` if the record still waits.
    #[deprecated(since = "0.1.2", note = "use `try_outcome`")]
    pub fn try_fate(&self, ticket: Ticket) -> Option<Fate> {
        self.try_outcome(ticket).map(Fate::from)
    }

    /// Returns the delivery report of a record, or `None` if the record still waits after `timeout`.
    #[deprecated(since = "0.1.2", note = "use `outcome_timeout`")]
    #[must_use]
    pub fn fate_timeout(&self, ticket: Ticket, timeout: Duration) -> Option<Fate> {
        self.outcome_timeout(ticket, timeout).map(Fate::from)
    }

    /// Waits for the delivery report of a record without blocking the thread.
    #[deprecated(since = "0.1.2", note = "use `outcome_async`")]
    pub async fn fate_async(&self, ticket: Ticket) -> Fate {
        self.outcome_async(ticket).await.into()
    }

    /// Returns a summary of the [`status`](Self::status).
    #[deprecated(since = "0.1.2", note = "use `status`")]
    pub fn report(&self) -> Report {
        self.shared().with(|client| client.report())
    }
}
