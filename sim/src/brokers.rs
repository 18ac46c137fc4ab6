//! The brokers of a cluster: their addresses, and which of them are running.

use crate::error::Result;
use crate::settings::Settings;
use crate::time::Time;
use kafka_codec::ErrorCode;
use std::collections::BTreeMap;

/// The time until the others notice that a broker has crashed (`broker.session.timeout.ms`).
const SESSION_TIMEOUT: Time = Time::from_secs(9);
/// The maximum length of a name in DNS.
const MAX_HOST: usize = 253;

/// The brokers, by node id.
#[derive(Clone, Debug, Default)]
pub(crate) struct Brokers {
    endpoints: BTreeMap<i32, Endpoint>,
    /// The brokers that are down.
    outages: BTreeMap<i32, Outage>,
    /// The brokers that do not replicate, and until when.
    lags: BTreeMap<i32, Time>,
    /// The addresses that lead to any running broker.
    aliases: Vec<String>,
    /// The number of connections made through aliases, which take the brokers in turn.
    alias_connections: usize,
    /// `true` in the copy that an isolated broker keeps.
    is_outdated: bool,
}

#[derive(Clone, Debug)]
struct Outage {
    /// The time at which the others notice a crash, unless they have done so.
    noticed_at: Option<Time>,
    ends_at: Time,
    /// `true` if the broker is only cut off from the others.
    is_reachable: bool,
}

/// The host and port that a broker advertises.
#[derive(Clone, Debug)]
pub(crate) struct Endpoint {
    pub(crate) host: String,
    pub(crate) port: i32,
    /// Both as clients dial them.
    pub(crate) address: String,
}

impl Brokers {
    pub(crate) fn new(settings: &Settings) -> Self {
        let endpoints = (0..i32::from(settings.brokers)).map(|index| {
            let (host, port) = (settings.host.clone(), i32::from(settings.port) + index);
            let address = format!("{host}:{port}");
            (i32::from(settings.first_node) + index, Endpoint { host, port, address })
        });
        new!(Self { endpoints: endpoints.collect() })
    }

    pub(crate) fn add(&mut self, node: i32, host: &str, port: u16) {
        assert!(node >= 0, "node ids are not negative");
        assert!(!self.contains(node), "the cluster already has broker {node}");
        self.advertise(node, host, port);
    }

    pub(crate) fn relocate(&mut self, node: i32, host: &str, port: u16) {
        self.assert_contains(node);
        self.advertise(node, host, port);
    }

    fn advertise(&mut self, node: i32, host: &str, port: u16) {
        // Kafka advertises IPv6 addresses without brackets.
        let host = host.trim_matches(['[', ']']);
        assert!((1..=MAX_HOST).contains(&host.len()), "host names have 1 to {MAX_HOST} bytes");
        let is_ipv6 = host.contains(':');
        let address = if is_ipv6 { format!("[{host}]:{port}") } else { format!("{host}:{port}") };
        assert!(self.at(&address).is_none_or(|owner| owner == node), "{address} is in use");
        self.endpoints.insert(node, Endpoint { host: host.into(), port: port.into(), address });
    }

    pub(crate) fn remove(&mut self, node: i32) {
        self.assert_contains(node);
        assert!(self.endpoints.len() > 1, "the last broker cannot be removed");
        self.endpoints.remove(&node);
        self.outages.remove(&node);
        self.lags.remove(&node);
    }

    pub(crate) fn add_alias(&mut self, address: &str) {
        self.aliases.push(address.into());
    }

    /// Returns the running broker that accepts a connection to `address`.
    pub(crate) fn dial(&mut self, address: &str) -> Option<i32> {
        if !self.aliases.iter().any(|alias| alias == address) {
            return self.at(address).filter(|node| self.is_reachable(*node));
        }
        let running = self.nodes().filter(|node| self.is_reachable(*node)).count();
        let turn = self.alias_connections.checked_rem(running)?;
        self.alias_connections += 1;
        self.nodes().filter(|node| self.is_reachable(*node)).nth(turn)
    }

    fn at(&self, address: &str) -> Option<i32> {
        let found = self.endpoints.iter().find(|(_, endpoint)| endpoint.address == address);
        found.map(|(node, _)| *node)
    }

    /// Returns the node ids in ascending order.
    pub(crate) fn nodes(&self) -> impl ExactSizeIterator<Item = i32> {
        self.endpoints.keys().copied()
    }

    pub(crate) fn contains(&self, node: i32) -> bool {
        self.endpoints.contains_key(&node)
    }

    pub(crate) fn assert_contains(&self, node: i32) {
        assert!(self.contains(node), "the cluster has the broker");
    }

    pub(crate) fn endpoint(&self, node: i32) -> &Endpoint {
        &self.endpoints[&node]
    }

    /// Returns `count` brokers for the replicas of a partition. Consecutive turns begin with consecutive brokers.
    pub(crate) fn place(&self, turn: usize, count: usize) -> Vec<i32> {
        let ring = self.nodes().chain(self.nodes());
        ring.skip(turn % self.endpoints.len()).take(count).collect()
    }

    /// Returns the broker that coordinates all groups.
    pub(crate) fn coordinator(&self) -> Result<i32> {
        self.nodes().find(|node| self.is_listed(*node)).ok_or(ErrorCode::CoordinatorNotAvailable)
    }

    pub(crate) fn is_running(&self, node: i32) -> bool {
        !self.outages.contains_key(&node)
    }

    /// Returns `true` if clients can connect to the broker.
    pub(crate) fn is_reachable(&self, node: i32) -> bool {
        self.outages.get(&node).is_none_or(|outage| outage.is_reachable)
    }

    /// Returns `true` if this is the view of an isolated broker, in which no record gets committed.
    pub(crate) const fn is_outdated(&self) -> bool {
        self.is_outdated
    }

    /// Returns `true` if Metadata lists the broker. It does so for some time after a crash.
    pub(crate) fn is_listed(&self, node: i32) -> bool {
        self.outages.get(&node).is_none_or(|outage| outage.noticed_at.is_some())
    }

    /// Returns `true` if records are copied to the broker and from it.
    pub(crate) fn replicates(&self, node: i32) -> bool {
        self.is_running(node) && !self.lags.contains_key(&node)
    }

    /// Stops a broker without telling the others.
    pub(crate) fn crash(&mut self, node: i32, now: Time, ends_at: Time) {
        let noticed_at = self.is_running(node).then_some(now + SESSION_TIMEOUT);
        self.outages.insert(node, Outage { noticed_at, ends_at, is_reachable: false });
    }

    pub(crate) fn shut_down(&mut self, node: i32, ends_at: Time) {
        self.outages.insert(node, Outage { noticed_at: None, ends_at, is_reachable: false });
    }

    /// Cuts a broker off from the others, and returns the view that it keeps.
    pub(crate) fn isolate(&mut self, node: i32, ends_at: Time) -> Self {
        let view = Self { is_outdated: true, ..self.clone() };
        self.outages.insert(node, Outage { noticed_at: None, ends_at, is_reachable: true });
        view
    }

    pub(crate) fn lag(&mut self, node: i32, until: Time) {
        self.lags.insert(node, until);
    }

    /// Returns the next time at which a crash is noticed, or an outage or a lag ends.
    pub(crate) fn next_event(&self) -> Option<Time> {
        let notices = self.outages.values().filter_map(|outage| outage.noticed_at);
        let starts = self.outages.values().map(|outage| outage.ends_at);
        notices.chain(starts).chain(self.lags.values().copied()).min()
    }

    /// Ends the lags and the sessions of crashed brokers that are due.
    pub(crate) fn expire(&mut self, now: Time) {
        self.lags.retain(|_, until| *until > now);
        for outage in self.outages.values_mut() {
            // The others also notice a crash when the broker is back.
            outage.noticed_at.take_if(|time| *time <= now || outage.ends_at <= now);
        }
    }

    /// Starts the brokers whose outage is over. Returns `true` if there was one.
    pub(crate) fn start_due(&mut self, now: Time) -> bool {
        let down = self.outages.len();
        self.lags.retain(|node, _| self.outages.get(node).is_none_or(|own| own.ends_at > now));
        self.outages.retain(|_, outage| outage.ends_at > now);
        self.outages.len() < down
    }
}
