//! Faults as data: what goes wrong, and at which requests.

use crate::time::Time;
use kafka_codec::{ApiKey, ErrorCode};
use std::time::Duration;

/// A fault that meets some of the requests to a cluster.
///
/// ```
/// use kafka_codec::ApiKey;
/// use kafka_sim::{Effect, Fault};
///
/// // Broker 2 crashes while it answers its third Fetch request.
/// let fault = Fault { node: Some(2), skip: 2, ..Fault::at(ApiKey::FETCH, Effect::Crash) };
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// The effect on each of these requests.
    pub effect: Effect,
    /// The duration of a `Delay`, `Crash`, `Restart`, `Lag` or `Isolate`. It defaults to 10 seconds.
    pub lasts: Duration,
    /// The API of the requests that the fault meets, or `None` for all.
    pub api: Option<ApiKey>,
    /// The broker that gets the requests, or `None` for all.
    pub node: Option<i32>,
    /// The number of such requests before the fault begins, including those that other faults meet.
    pub skip: u32,
    /// The number of requests that the fault meets.
    pub count: u32,
}

/// The effect of a fault on a request, its connection or the broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Effect {
    /// The broker refuses the request with this error, and does not process it.
    Refuse(ErrorCode),
    /// The connection is cut before the whole request has arrived.
    CutRequest,
    /// The request is processed, but the connection is cut after this number of bytes of the response, which may be 0.
    CutResponse(usize),
    /// The request is processed late, even if the client has closed the connection by then. In that case, batches
    /// of a producer that the broker has forgotten are dropped, as no client could find out what happened to them.
    Delay,
    /// Nothing is processed or answered on this connection any more. It stays open.
    Silence,
    /// A bit of the records in the request or the response flips, so that their checksum is wrong.
    Corrupt,
    /// The broker gives the partitions that it leads to others, then processes the request.
    MoveLeaders,
    /// The broker processes the request, and crashes before it answers.
    Crash,
    /// The broker shuts down properly before it processes the request.
    Restart,
    /// No records are copied to the broker or from it.
    Lag,
    /// The broker loses contact with the others, which replace it as the leader. Clients still reach it, and it serves them from
    /// the metadata and the logs that it had. It cannot replicate, so a Produce request that waits for that times out.
    Isolate,
}

impl Fault {
    /// Returns a fault that meets the next request.
    pub const fn new(effect: Effect) -> Self {
        let lasts = Duration::from_secs(10);
        Self { effect, lasts, api: None, node: None, skip: 0, count: 1 }
    }

    /// Returns a fault that meets the next request of this API.
    pub const fn at(api: ApiKey, effect: Effect) -> Self {
        Self { api: Some(api), ..Self::new(effect) }
    }

    /// Returns the faults of a seed: 8 of all kinds, which begin within 30 requests and last up to 20 seconds.
    /// The same seed always has the same faults in this version of the crate.
    ///
    /// ```
    /// # mod client { include!(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/simulator/client.rs")); }
    /// # use {client::MyClient, kafka_sim::{Cluster, Fault}, std::time::Duration};
    /// for seed in 0..100 {
    ///     let cluster = Cluster::default();
    ///     cluster.create_topic("readings", 1);
    ///     cluster.plan(Fault::of_seed(seed));
    ///
    ///     // Replace the `TcpStream`, the sleep and the clock of your client.
    ///     let (connect, sleep) = (|address: &str| cluster.connect(address), |time| cluster.advance(time));
    ///     let mut client = MyClient::new(connect, sleep, || cluster.timestamp());
    ///     (0..30).for_each(|number| client.send("readings", &number.to_string()));
    ///
    ///     // Late requests arrive, and all brokers are up again.
    ///     cluster.advance(Duration::from_secs(20));
    ///     let sent: Vec<_> = (0..30).map(|number| number.to_string().into_bytes()).collect();
    ///     assert_eq!(cluster.values("readings", 0), sent, "seed {seed}");
    ///     assert_eq!(cluster.complaints(), [], "seed {seed}");
    /// }
    /// ```
    pub fn of_seed(seed: u64) -> Vec<Self> {
        let mut random = fastrand::Rng::with_seed(seed);
        let fault = |_| {
            let effects = [
                Effect::Refuse(ErrorCode::UnknownServerError),
                Effect::Refuse(ErrorCode::NotLeaderOrFollower),
                Effect::Refuse(ErrorCode::RequestTimedOut),
                Effect::CutRequest,
                Effect::CutResponse(0),
                Effect::CutResponse(random.usize(1..100)),
                Effect::Delay,
                Effect::Silence,
                Effect::Corrupt,
                Effect::MoveLeaders,
                Effect::Crash,
                Effect::Restart,
                Effect::Lag,
            ];
            Self {
                lasts: Duration::from_millis(random.u64(1..20_000)),
                api: random.choice([None, Some(ApiKey::PRODUCE), Some(ApiKey::FETCH)]).flatten(),
                skip: random.u32(..30),
                count: random.u32(1..4),
                ..Self::new(effects[random.usize(..effects.len())])
            }
        };
        (0..8).map(fault).collect()
    }
}

/// The planned faults, in the order of their priority.
#[derive(Debug, Default)]
pub(crate) struct Faults(Vec<Fault>);

/// A fault that happens.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Hit {
    pub(crate) effect: Effect,
    pub(crate) until: Time,
}

impl Faults {
    pub(crate) fn plan(&mut self, faults: impl IntoIterator<Item = Fault>) {
        self.0.extend(faults);
    }

    pub(crate) fn planned(&self) -> &[Fault] {
        &self.0
    }

    /// Counts a request, and returns the fault that meets it.
    pub(crate) fn hit(&mut self, api: ApiKey, node: i32, now: Time) -> Option<Hit> {
        let has_records = matches!(api, ApiKey::PRODUCE | ApiKey::FETCH);
        let mut met = None;
        for fault in &mut self.0 {
            let is_met = fault.count > 0
                && fault.api.is_none_or(|wanted| wanted == api)
                && fault.node.is_none_or(|wanted| wanted == node)
                && (fault.effect != Effect::Corrupt || has_records);
            if is_met && fault.skip > 0 {
                fault.skip -= 1;
            } else if is_met && met.is_none() {
                fault.count -= 1;
                met = Some(Hit { effect: fault.effect, until: now.saturating_add(fault.lasts) });
            }
        }
        met
    }
}
