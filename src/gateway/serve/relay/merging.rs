//! Serves a program that merges clients: responses pass one at a time, and requests do not wait for them.

use super::passing::REBOOTSTRAP;
use super::{Address, Broker, End, List, Phase, Relay, Site, merges_clients};
use crate::api::api_versions::ApiVersionsResponse;
use crate::api::produce::PartitionProduceResponse;
use crate::gateway::serve::misdirection::is_wrong_broker;
use crate::gateway::serve::step::Exit;
use crate::gateway::{Gateway, Recipient};
use crate::schema::{ApiKey, FieldId};

/// The most bytes of requests behind a response that can be long. A broker reads nothing while it writes a response, and the
/// relay reads nothing while it writes a request, so the sockets have to hold these bytes. Kafka's holds 100 KB by default.
const MAX_BYTES_BEHIND: u32 = 32 * 1_024;

/// The state of the oldest response, and of the requests behind it.
#[derive(Default)]
pub(super) struct Merging {
    recipient: Recipient,
    /// `true` from its end in the gateway until its bytes have been delivered.
    has_ended: bool,
    fault: Option<Fault>,
    /// The bytes of the requests that have begun since only responses to Produce were due.
    bytes_behind: u32,
    /// The low bits of the time since which the relay has waited for bytes of the broker.
    silent_since_ms: Option<u32>,
}

/// A reason to close the client of a response.
#[derive(Clone, Copy)]
enum Fault {
    FailedWithAcks0,
    WrongBroker,
    UnexpectedBroker,
}

impl Merging {
    /// Prepares for bytes of the oldest response, and returns its API.
    pub(super) fn begin<const N: usize>(&mut self, gateway: &Gateway<'_, N>) -> ApiKey {
        match &gateway.response {
            _ if self.has_ended => ApiKey::NONE,
            Some(response) => response.ids.api_key,
            None => {
                let oldest = gateway.in_flight.front();
                self.recipient = oldest.map_or(Recipient::Client, |request| request.recipient);
                oldest.map_or(ApiKey::NONE, |request| request.ids.api_key)
            }
        }
    }

    /// Takes an error code, or any other `i16` of a message.
    pub(super) fn observe(&mut self, field: FieldId, code: i16) {
        let is_dropped = self.recipient == Recipient::Nobody;
        if is_dropped && field == PartitionProduceResponse::error_code.id() && code != 0 {
            self.fault = Some(Fault::FailedWithAcks0);
        } else if field == ApiVersionsResponse::error_code.id() && code == REBOOTSTRAP {
            // This is the first field, so no byte of the response has left.
            self.recipient = Recipient::Nobody;
            self.fault = Some(Fault::UnexpectedBroker);
        } else if is_wrong_broker(field, code) {
            self.fault = Some(Fault::WrongBroker);
        }
    }

    pub(super) fn handle_response_end(&mut self) {
        self.has_ended = true;
    }

    pub(super) fn handle_broker_bytes(&mut self) {
        self.silent_since_ms = None;
    }

    /// Returns `true` while a response is delivered, so that the next one has to wait.
    pub(super) fn has_ended(&self) -> bool {
        self.has_ended
    }

    pub(super) fn is_list(&self) -> bool {
        self.recipient == Recipient::Gateway
    }

    pub(super) fn is_dropped(&self) -> bool {
        self.recipient != Recipient::Client
    }

    /// Returns the time for which the broker has kept the relay waiting. Each request begins a new wait, and must not give a
    /// silent broker more time.
    pub(super) fn silence_ms(&mut self, now_ms: u64) -> u32 {
        (now_ms as u32).wrapping_sub(*self.silent_since_ms.get_or_insert(now_ms as u32))
    }
}

impl<const N: usize, const B: usize> Relay<'_, '_, N, B> {
    /// Returns `true` if a response has ended, and none of its bytes are left to write or to flush.
    pub(super) fn is_response_delivered(&self) -> bool {
        self.merging.has_ended
            && self.gateway.responses.output().is_empty()
            && (self.is_client_flushed || self.client.is_gone())
    }

    /// Reports a response that has been delivered, so that the next one can pass. Returns an exit if it was a list that
    /// leads to another broker.
    pub(super) fn finish_response(
        &mut self,
        site: &impl Site<B>,
        address: &Address,
    ) -> Option<Exit> {
        self.merging.has_ended = false;
        if self.merging.is_list() {
            return self.handle_list(site, address);
        }
        let end = self.merging.fault.take().map(|fault| match fault {
            Fault::FailedWithAcks0 => End::BrokerClosed,
            Fault::WrongBroker => End::WrongBroker,
            Fault::UnexpectedBroker => End::UnexpectedBroker,
        });
        // The list lets the client's next connection reach the right broker.
        if matches!((end, &self.list), (Some(End::UnexpectedBroker), List::Stale)) {
            self.list = List::Wanted;
        }
        if !self.client.is_gone() {
            site.handle_response_end(end);
        }
        None
    }

    /// Returns `true` if the request for the list of brokers can follow those in flight.
    pub(super) fn can_pipeline_list(&self, site: &impl Site<B>) -> bool {
        merges_clients(site)
            && self.phase == Phase::Relaying
            && self.broker == Broker::Usable
            && self.waiting().is_some()
            && self.gateway.requests.output().is_empty()
            && self.fits_behind()
    }

    /// Returns `true` if the broker gets the whole request at the gate, however long the responses before it are.
    pub(super) fn fits_behind(&self) -> bool {
        self.bytes_behind() <= MAX_BYTES_BEHIND
    }

    /// Counts the request at the gate, which is about to begin.
    pub(super) fn count_bytes_behind(&mut self) {
        self.merging.bytes_behind = self.bytes_behind();
    }

    /// Returns the bytes that follow a response that can be long, together with the request at the gate.
    fn bytes_behind(&self) -> u32 {
        let Gateway { in_flight, response, requests, .. } = &*self.gateway;
        let mut due = in_flight.iter().map(|it| it.ids).chain(response.iter().map(|it| it.ids));
        if due.all(|ids| ids.api_key == ApiKey::PRODUCE) {
            return 0;
        }
        let size = requests.input().first_chunk().map_or(0, |size| u32::from_be_bytes(*size));
        self.merging.bytes_behind.saturating_add(size)
    }
}
