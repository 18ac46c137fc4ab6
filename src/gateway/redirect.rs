//! Decides how the addresses in a response change, so that clients connect only to the gateway.

use super::change::{Change, text_before};
use super::policy::Route;
use super::stop::StopReason;
use crate::api::{describe_cluster, fetch, find_coordinator, metadata, produce};
use crate::api::{share_acknowledge, share_fetch};
use crate::error::{Error, ErrorKind};
use crate::gateway::addresses::{AddressPart, Addresses};
use crate::schema::{ApiKey, FieldId, MessageSchema, Role};
use crate::stream::{Event, EventKind};

/// The progress through the addresses of one message.
#[derive(Clone)]
pub(super) struct Redirect {
    addresses: Addresses,
    /// The most addresses that can still follow and have to be replaced.
    pub(super) left: usize,
    /// The length of the current host in bytes.
    host_len: usize,
}

/// The arrays whose addresses are replaced.
const BROKERS: [FieldId; 3] = [
    metadata::MetadataResponse::brokers.id(),
    find_coordinator::FindCoordinatorResponse::coordinators.id(),
    describe_cluster::DescribeClusterResponse::brokers.id(),
];

// The addresses of new leaders (KIP-951) are removed. They follow the records, so the size of the frame may have left long
// before their number is known. Clients then find the leader in the metadata.

/// The addresses of new leaders in tagged fields.
const TAGGED_ENDPOINTS: [FieldId; 2] =
    [produce::ProduceResponse::node_endpoints.id(), fetch::FetchResponse::node_endpoints.id()];

/// The addresses of new leaders in other fields.
const ENDPOINTS: [FieldId; 2] = [
    share_fetch::ShareFetchResponse::node_endpoints.id(),
    share_acknowledge::ShareAcknowledgeResponse::node_endpoints.id(),
];

/// The size of an id, an empty host and a port, in bytes.
const MIN_ADDRESS: usize = 4 + 1 + 4;

/// Returns `true` if the responses of an API have addresses that are replaced.
pub(super) fn names_brokers(key: ApiKey) -> bool {
    matches!(key, ApiKey::METADATA | ApiKey::FIND_COORDINATOR | ApiKey::DESCRIBE_CLUSTER)
}

impl Redirect {
    /// Returns the state at the start of a frame of `size` bytes.
    pub(super) fn new(schema: &MessageSchema, size: usize) -> Self {
        let has_brokers = schema.role == Role::Response && names_brokers(schema.api_key);
        // This bound holds until the array says how many brokers there are.
        let left = if has_brokers { size / MIN_ADDRESS } else { 0 };
        Self { addresses: Addresses::new(), left, host_len: 0 }
    }

    /// Returns the state that `decide` can change.
    pub(super) fn learned(&self) -> impl PartialEq {
        (self.addresses.broker, self.left, self.host_len)
    }

    /// Returns the change for an event of a response. `open` ends with the bytes of the event.
    #[inline]
    pub(super) fn decide(
        &mut self,
        event: &Event<'_, '_>,
        open: &[u8],
        route: &mut Route<'_>,
    ) -> Result<Change, StopReason> {
        match event.kind {
            EventKind::Array(field, 1..) if TAGGED_ENDPOINTS.contains(&field) => {
                return Ok(Change::RemoveTagged(field));
            }
            EventKind::Array(field, 1..) if ENDPOINTS.contains(&field) => {
                return Ok(Change::Empty(field));
            }
            _ if self.left == 0 => return Ok(Change::None),
            EventKind::Array(field, count) if BROKERS.contains(&field) => {
                self.left = count as usize
            }
            EventKind::ArrayEnd(field) if BROKERS.contains(&field) => self.left = 0,
            _ => {}
        }
        match (self.addresses.find(event), event.kind) {
            (Some((_, AddressPart::Host)), EventKind::Str(_, host)) => {
                if host.is_first {
                    self.host_len = host.total() as usize;
                }
                Ok(Change::Undecided)
            }
            (Some((broker, AddressPart::Port)), EventKind::I32(_, port)) => {
                let Some(host) = text_before(open, self.host_len, size_of::<i32>()) else {
                    let offset = (event.span().start - self.host_len) as u32;
                    return Err(StopReason::Malformed(Error::new(ErrorKind::InvalidUtf8, offset)));
                };
                // An address outside of an array is the only one of its message.
                self.left = if event.level() == 0 { 0 } else { self.left - 1 };
                route(broker, host, port).map(Change::Address).ok_or(StopReason::NoPort(broker))
            }
            _ => Ok(Change::None),
        }
    }
}
