//! Decides when a request of the client may begin, and makes the gateway's own requests that have to come first.

use super::{
    Address, Delivery, End, Gate, List, Listed, Phase, Relay, Site, StandIn, merges_clients,
};
use crate::frame::RequestIds;
use crate::gateway::filter::Query;
use crate::gateway::policy::is_sasl;
use crate::gateway::redirect::names_brokers;
use crate::gateway::serve::step::Exit;
use crate::gateway::{InFlight, Recipient};
use crate::schema::ApiKey;

/// The reason why the gateway has to make a request of its own.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Need {
    Login,
    List,
}

/// Metadata 4 without topics and without a client id. Brokers have had this version since Kafka 1.0.
const LIST_REQUEST: &[u8] = b"\0\0\0\x0f\0\x03\0\x04\0\0\0\0\xff\xff\0\0\0\0\0";
const LIST_IDS: RequestIds =
    RequestIds { api_key: ApiKey::METADATA, api_version: 4, correlation_id: 0 };

impl<const N: usize, const B: usize> Relay<'_, '_, N, B> {
    /// Returns the API of the request that waits at the gate.
    pub(super) fn waiting(&self) -> Option<ApiKey> {
        match self.gateway.gate {
            Gate::Holds(api) if self.end.is_none() => Some(api),
            _ => None,
        }
    }

    /// Returns what has to happen before the waiting request passes, or before the connection ends.
    pub(super) fn need(&self, site: &impl Site<B>) -> Option<Need> {
        let needs_list = match self.waiting() {
            _ if matches!(self.list, List::Wanted) => true,
            // A flush proves nothing on most transports, but a response shows that the broker has read all before it.
            None if self.end.is_some() && self.delivery == Delivery::Unconfirmed => true,
            None => return None,
            // The response then names no broker that the table lacks.
            Some(api) if self.phase == Phase::Relaying => {
                names_brokers(api) && matches!(self.list, List::Stale)
            }
            Some(_) if self.stand_in == StandIn::AskFirst => true,
            Some(api) => self.logs_in(site) || phase_of(api) == Phase::Relaying,
        };
        // A broker accepts a renewal even after the session's end, so an idle connection needs none.
        let needs_login = self.logs_in(site) && site.now_ms() >= self.login_due_ms;
        if needs_login { Some(Need::Login) } else { needs_list.then_some(Need::List) }
    }

    /// Returns `true` if the waiting request can be sent without waiting for the responses to those in flight.
    ///
    /// Responses other than Produce can be large, and a broker does not read while it writes one. A single client's request
    /// is therefore pipelined only after Produce. Merged clients can pipeline a limited number of bytes after any request.
    pub(super) fn can_follow(&self, site: &impl Site<B>) -> bool {
        let is_asking = matches!(self.list, List::Asked { .. });
        // Until the gateway's own Metadata request has confirmed the broker, nothing is pipelined after that request, since
        // its response can show that the client's port belongs to another broker.
        if merges_clients(site) && (self.phase == Phase::Relaying || !is_asking) {
            return self.fits_behind();
        }
        !is_asking && (self.last_api == ApiKey::PRODUCE || !self.is_response_due())
    }

    /// Lets the waiting request begin, unless the port has another broker by now.
    pub(super) fn admit(&mut self, api: ApiKey, site: &impl Site<B>, address: &Address) {
        if self.phase != Phase::Relaying {
            self.phase = self.phase.max(phase_of(api));
        } else if !site.with_brokers(|brokers| brokers.leads_to(self.port, address)) {
            return self.close(End::WrongBroker);
        }
        if api != ApiKey::API_VERSIONS && matches!(self.list, List::Fresh) {
            self.list = List::Stale;
        }
        if merges_clients(site) {
            self.count_bytes_behind();
        }
        (self.gateway.gate, self.last_api) = (Gate::Admits, api);
    }

    /// Asks for the list of brokers. The response passes the gateway like any other, and is then dropped.
    pub(super) fn ask(&mut self, site: &impl Site<B>) {
        let request =
            InFlight { ids: LIST_IDS, query: Query::by_name(), recipient: Recipient::Gateway };
        let result = self.gateway.in_flight.push_back(request);
        debug_assert!(result.is_ok(), "the gateway asks only while there is room");
        let had_failed = site.with_brokers(|brokers| brokers.has_failed(self.port));
        self.list = List::Asked { unsent: LIST_REQUEST, listed: Listed::new(), had_failed };
        self.last_api = LIST_IDS.api_key;
    }

    /// Takes the complete list. Returns an exit if another broker should take over.
    pub(super) fn handle_list(&mut self, site: &impl Site<B>, address: &Address) -> Option<Exit> {
        let List::Asked { listed, had_failed, .. } = &mut self.list else { return None };
        // Kafka closes a connection that lacks its login, but another broker may respond with an empty list first.
        if listed.is_empty() && self.stand_in == StandIn::AskFirst && self.end.is_none() {
            return Some(self.retry_with_login());
        }
        let now_ms = site.now_ms();
        let is_right = site.with_brokers(|brokers| {
            if self.phase != Phase::Relaying {
                brokers.clients_log_in = self.phase == Phase::LoginBegun;
            }
            brokers.assign(listed);
            brokers.confirm(self.port, address, *had_failed, now_ms)
        });
        // With merged clients, the request that needed this metadata may have been sent right after the gateway's own. If no
        // request is waiting, the next one can come much later, so it must not rely on this response.
        let is_used = merges_clients(site) && self.waiting().is_none();
        self.list = if is_used { List::Stale } else { List::Fresh };
        self.delivery = Delivery::Confirmed;
        if is_right || self.end.is_some() {
            self.release_login();
        }
        if self.end.is_some() || self.phase == Phase::Relaying {
            return None;
        }
        if is_right {
            self.phase = Phase::Relaying;
            return None;
        }
        self.close(End::WrongBroker);
        (self.phase != Phase::LoginBegun).then_some(Exit::Redirect)
    }
}

/// Returns the phase that a request of `api` belongs to.
fn phase_of(api: ApiKey) -> Phase {
    match api {
        ApiKey::API_VERSIONS => Phase::Greeted,
        _ if is_sasl(api) => Phase::LoginBegun,
        _ => Phase::Relaying,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Pinned;
    use crate::api::metadata::MetadataRequest;
    use crate::message::Array;

    #[test]
    fn the_list_request_names_no_topic() {
        let topics = Some(Array::EMPTY);
        let request =
            MetadataRequest { topics, allow_auto_topic_creation: false, ..Default::default() };
        let (pinned, buffer) = (Pinned::<MetadataRequest<'_>, 4>::NEWEST, &mut [0xa5; 32]);
        assert_eq!(pinned.encode_request(0, None, &request, buffer), Ok(LIST_REQUEST));
        assert_eq!(RequestIds::of(&LIST_REQUEST[4..]), Ok(LIST_IDS));
    }
}
