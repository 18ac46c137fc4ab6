//! The addresses of brokers in responses.

use crate::api::describe_cluster::DescribeClusterBroker;
use crate::api::fetch::NodeEndpoint as FetchEndpoint;
use crate::api::find_coordinator::{Coordinator, FindCoordinatorResponse};
use crate::api::metadata::MetadataResponseBroker;
use crate::api::produce::NodeEndpoint as ProduceEndpoint;
use crate::api::share_acknowledge::NodeEndpoint as ShareAcknowledgeEndpoint;
use crate::api::share_fetch::NodeEndpoint as ShareFetchEndpoint;
use crate::schema::FieldId;
use crate::stream::{Event, EventKind};

/// Finds the addresses of brokers in a response, for proxies that replace them.
///
/// Clients connect to the brokers that responses name: in Metadata, FindCoordinator and DescribeCluster, and if a partition
/// has another leader, also in Produce, Fetch, ShareFetch and ShareAcknowledge. So a client passes the proxy by unless all of
/// these addresses are replaced:
///
/// ```
/// use kafka_codec::api::metadata::MetadataResponse;
/// use kafka_codec::exchange::{AddressPart, Addresses};
/// use kafka_codec::{Edit, Message, transcode};
///
/// # fn main() -> kafka_codec::Result<()> {
/// # let body = [0, 0, 0, 0, 2, 0, 0, 0, 7, 2, b'h', 0, 0, 0x23, 0x84, 0, 0, 0, 0, 0, 0, 7, 1, 0];
/// let (mut copy, mut addresses) = ([0; 256], Addresses::new());
/// let len = transcode(&MetadataResponse::SCHEMA, 12, &body, &mut copy, |event| {
///     match addresses.find(event) {
///         // The proxy has a port for each broker.
///         Some((broker, AddressPart::Port)) => Edit::Replace((19_000 + broker).into()),
///         Some((_, AddressPart::Host)) => Edit::Replace("proxy.example".into()),
///         None => Edit::Keep,
///     }
/// })?;
/// let broker = MetadataResponse::decode(12, &copy[..len])?.brokers.get(0).unwrap();
/// assert_eq!((broker.host, broker.port), ("proxy.example", 19_007));
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug, Default)]
#[doc(alias = "advertised.listeners")]
pub struct Addresses {
    /// The id of the broker whose address comes next.
    pub(super) broker: i32,
}

/// A part of a broker's address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum AddressPart {
    /// The name or IP address: a string, which can come in chunks.
    Host,
    /// The TCP port, an `i32`.
    Port,
}

/// The id, the host and the port of a broker in each structure that has them.
const FIELDS: [[FieldId; 3]; 8] = [
    [
        MetadataResponseBroker::node_id.id(),
        MetadataResponseBroker::host.id(),
        MetadataResponseBroker::port.id(),
    ],
    [
        FindCoordinatorResponse::node_id.id(),
        FindCoordinatorResponse::host.id(),
        FindCoordinatorResponse::port.id(),
    ],
    [Coordinator::node_id.id(), Coordinator::host.id(), Coordinator::port.id()],
    [
        DescribeClusterBroker::broker_id.id(),
        DescribeClusterBroker::host.id(),
        DescribeClusterBroker::port.id(),
    ],
    [ProduceEndpoint::node_id.id(), ProduceEndpoint::host.id(), ProduceEndpoint::port.id()],
    [FetchEndpoint::node_id.id(), FetchEndpoint::host.id(), FetchEndpoint::port.id()],
    [
        ShareFetchEndpoint::node_id.id(),
        ShareFetchEndpoint::host.id(),
        ShareFetchEndpoint::port.id(),
    ],
    [
        ShareAcknowledgeEndpoint::node_id.id(),
        ShareAcknowledgeEndpoint::host.id(),
        ShareAcknowledgeEndpoint::port.id(),
    ],
];

const _: () = {
    let mut rest = FIELDS.as_slice();
    while let [[id, host, port], others @ ..] = rest {
        assert!(id.index() < host.index(), "the id of a broker has to precede its address");
        assert!(
            port.follows(*host),
            "a field separates a host in `FIELDS` from its port, so `Redirect` has to skip it"
        );
        rest = others;
    }
};

impl Addresses {
    /// Returns the state at the start of a response.
    pub const fn new() -> Self {
        Self { broker: 0 }
    }

    /// Returns the id of a broker and the part of its address that the event contains. Returns `None` for other events,
    /// and if there is no broker, since a group has no coordinator yet.
    ///
    /// Call this for each event of the response, in order.
    #[inline]
    pub fn find(&mut self, event: &Event<'_, '_>) -> Option<(i32, AddressPart)> {
        let field = match event.kind {
            EventKind::I32(field, _) => field.id(),
            EventKind::Str(field, _) => field.id(),
            _ => return None,
        };
        let [id, host, _] = FIELDS.iter().find(|fields| fields.contains(&field))?;
        if let EventKind::I32(_, broker) = event.kind
            && field == *id
        {
            self.broker = broker;
            return None;
        }
        let part = if field == *host { AddressPart::Host } else { AddressPart::Port };
        (self.broker >= 0).then_some((self.broker, part))
    }
}

#[cfg(all(test, feature = "names", feature = "registry"))]
mod tests {
    use super::*;
    use crate::api;
    use crate::schema::{ApiKey, Role, StructSchema};
    use std::vec::Vec;

    /// Responses with addresses that clients do not connect to: those of controllers, and those of applications.
    const OTHERS: [ApiKey; 8] = [
        ApiKey::VOTE,
        ApiKey::BEGIN_QUORUM_EPOCH,
        ApiKey::END_QUORUM_EPOCH,
        ApiKey::DESCRIBE_QUORUM,
        ApiKey::FETCH_SNAPSHOT,
        ApiKey::UPDATE_RAFT_VOTER,
        ApiKey::STREAMS_GROUP_HEARTBEAT,
        ApiKey::STREAMS_GROUP_DESCRIBE,
    ];

    /// Adds each host that has a port, with the name of its structure.
    fn collect(structure: &StructSchema, found: &mut Vec<(&str, [FieldId; 2])>) {
        for (host, name) in (0..).map_while(|index| Some((index, structure.field_name(index)?))) {
            if name.contains("host")
                && let Some((port, _)) = structure.field_by_name(&name.replace("host", "port"))
            {
                found
                    .push((structure.name(), [structure.field_id(host), structure.field_id(port)]));
            }
        }
        let children = structure.fields().iter().filter_map(|field| structure.child(field));
        children.for_each(|child| collect(child, found));
    }

    #[test]
    fn no_address_is_missing() {
        let mut found = Vec::new();
        for message in api::MESSAGES.iter().filter(|message| message.role == Role::Response) {
            let before = found.len();
            collect(message.body, &mut found);
            if OTHERS.contains(&message.api_key) {
                assert!(found.len() > before, "{} has no address", message.name());
                found.truncate(before);
            }
        }
        let known = FIELDS.map(|[_, host, port]| [host, port]);
        for (name, fields) in &found {
            assert!(known.contains(fields), "`FIELDS` lacks the address in {name}");
        }
        assert_eq!(found.len(), known.len());
    }
}
