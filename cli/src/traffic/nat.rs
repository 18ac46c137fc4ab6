//! Connections that a capture contains under several addresses, since it has their packets before and after NAT.
//!
//! NAT changes addresses and ports, but neither sequence numbers nor data. Both sides choose their first number at random, so
//! two segments with the same two numbers and the same data belong to one connection. The segments of all its addresses go
//! to one [`Connection`], which reads each byte once, and lacks only those of which the capture has no copy.

use super::Time;
use super::connection::Connection;
use super::segment::{Route, Segment};
use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::mem;
use std::net::SocketAddr;

/// The time in nanoseconds that a host may take to forward a packet.
const MAX_DELAY: i64 = 1_000_000_000;

/// The number of segments that may lie between two copies.
const MAX_BETWEEN: usize = 4_096;

/// The number of bytes of data that are compared. The copies can have different lengths, because of segmentation offload.
const COMPARED: usize = 64;

/// The connections between two addresses. There are several if virtual networks use the same addresses.
pub(super) type Connections = HashMap<[SocketAddr; 2], Vec<Connection>>;

/// Finds the addresses that belong to one connection.
#[derive(Debug, Default)]
pub(super) struct Nat {
    /// The route and the time of the last segments with data, by their fingerprints.
    recent: HashMap<u64, (Route, Time)>,
    /// The segments before those in `recent`.
    older: HashMap<u64, (Route, Time)>,
    /// The route of the connection that reads the segments of another route.
    aliases: HashMap<Route, Route>,
}

impl Nat {
    /// Returns the route of the connection that has to read a segment. If the segment shows that two connections are one,
    /// removes one of them.
    pub(super) fn route(&mut self, segment: &Segment<'_>, connections: &mut Connections) -> Route {
        let route = self.resolve(segment, connections);
        let Some(other) = self.remember(segment, route) else { return route };
        let Some(first) = find(connections, segment, other) else { return route };
        // The connection that had data first may already have passed on messages, so it stays.
        let since = find(connections, segment, route).and_then(Connection::first_data);
        let is_older = since.is_some_and(|since| Some(since) <= first.first_data());
        let (kept, copy) = if is_older { (route, other) } else { (other, route) };
        if let Some(all) = connections.get_mut(&copy.addresses) {
            all.retain(|connection| !connection.is_near(segment, copy.from));
        }
        self.aliases.extend([(copy, kept), (copy.reversed(), kept.reversed())]);
        kept
    }

    /// Returns the route that the segment's own route is known to stand for.
    fn resolve(&mut self, segment: &Segment<'_>, connections: &Connections) -> Route {
        let route = segment.route();
        // NAT uses its ports again for other connections.
        if segment.opens {
            self.aliases.remove(&route);
            self.aliases.remove(&route.reversed());
        }
        let alias = self.aliases.get(&route).copied();
        alias.filter(|alias| find(connections, segment, *alias).is_some()).unwrap_or(route)
    }

    /// Remembers a segment with data. Returns the route of a recent copy of it that has other addresses.
    fn remember(&mut self, segment: &Segment<'_>, route: Route) -> Option<Route> {
        let Segment { time, sequence, acknowledged, data, .. } = *segment;
        if data.is_empty() {
            return None;
        }
        let mut hasher = DefaultHasher::new();
        (sequence, acknowledged, data.get(..COMPARED).unwrap_or(data)).hash(&mut hasher);
        let fingerprint = hasher.finish();
        if self.recent.len() == MAX_BETWEEN {
            mem::swap(&mut self.recent, &mut self.older);
            self.recent.clear();
        }
        let copy = self.recent.insert(fingerprint, (route, time));
        let (other, seen) = copy.or_else(|| self.older.get(&fingerprint).copied())?;
        // The other connection can have been found to be a copy since then.
        let other = self.aliases.get(&other).copied().unwrap_or(other);
        let is_recent = time.since(seen).max(seen.since(time)) <= MAX_DELAY;
        (is_recent && other.addresses != route.addresses).then_some(other)
    }

    /// Returns the number of routes that stand for others.
    pub(super) fn len(&self) -> usize {
        self.aliases.len()
    }

    /// Forgets the routes of connections that are over.
    pub(super) fn sweep(&mut self, connections: &Connections) {
        self.aliases.retain(|_, route| connections.contains_key(&route.addresses));
    }
}

/// Returns the connection on a route whose sequence numbers fit a segment.
fn find<'c>(
    connections: &'c Connections,
    segment: &Segment<'_>,
    route: Route,
) -> Option<&'c Connection> {
    let all = connections.get(&route.addresses)?;
    all.iter().find(|connection| connection.is_near(segment, route.from))
}
