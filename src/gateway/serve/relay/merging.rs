//! The parts of the relay that apply only if several clients share the connection to a broker (`Site::MERGES_CLIENTS`).
//!
//! Requests of any API are pipelined. Responses are delivered one at a time, since each can be for a different client.

use super::passing::REBOOTSTRAP;
use super::{Address, Broker, End, List, Phase, Relay, Site, merges_clients};
use crate::api::api_versions::ApiVersionsResponse;
use crate::api::produce::PartitionProduceResponse;
use crate::gateway::serve::misdirection::is_wrong_broker;
use crate::gateway::serve::step::Exit;
use crate::gateway::{Gateway, Recipient};
use crate::schema::{ApiKey, FieldId};

/// The limit on the total size of the requests that are pipelined after a request whose response can be large, which is any
/// request but Produce. Size prefixes and the gateway's own Metadata request are not counted.
///
/// A broker does not read while it writes a response, and the relay does not read while it writes a request. The two would
/// deadlock if the socket buffers could not hold these requests. A broker's receive buffer defaults to 100 KB.
const MAX_BYTES_BEHIND: u32 = 32 * 1_024;

/// The state of the current response, which is the oldest one not yet delivered, and of the requests pipelined after it.
#[derive(Default)]
pub(super) struct Merging {
    recipient: Recipient,
    /// `true` if the gateway has processed the whole current response, and `finish_response` has not yet been called for it.
    has_ended: bool,
    fault: Option<Fault>,
    /// The total size of the client requests that have been admitted while a request other than Produce was in flight,
    /// without their size prefixes. Admitting a request while no such request is in flight resets it to 0.
    bytes_behind: u32,
    /// The time, truncated to 32 bits, at which the relay began to wait for the broker. Any bytes from the broker clear it.
    silent_since_ms: Option<u32>,
}

/// An error in a response for which the program has to disconnect that response's client. The other clients stay connected.
#[derive(Clone, Copy)]
enum Fault {
    FailedWithAcks0,
    WrongBroker,
    UnexpectedBroker,
}

impl Merging {
    /// Returns the API key of the response that the gateway processes next, and notes its recipient if it has not begun.
    ///
    /// Returns `ApiKey::NONE` if no request is in flight, or if the previous response is still being delivered.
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

    /// Records a [`Fault`] if `field` is an error code whose value `code` calls for one. Other `i16` fields are ignored.
    pub(super) fn observe(&mut self, field: FieldId, code: i16) {
        let is_dropped = self.recipient == Recipient::Nobody;
        if is_dropped && field == PartitionProduceResponse::error_code.id() && code != 0 {
            self.fault = Some(Fault::FailedWithAcks0);
        } else if field == ApiVersionsResponse::error_code.id() && code == REBOOTSTRAP {
            // `RebootstrapRequired` can crash Java's consumer, so the response is dropped. The error code is its first
            // field, so none of it has been written to the client yet.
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

    /// Returns `true` if the current response is fully processed and still being delivered. The next response has to wait,
    /// since it may be for another client.
    pub(super) fn has_ended(&self) -> bool {
        self.has_ended
    }

    /// Returns `true` if the current response is the Metadata response that the gateway itself has requested.
    pub(super) fn is_list(&self) -> bool {
        self.recipient == Recipient::Gateway
    }

    pub(super) fn is_dropped(&self) -> bool {
        self.recipient != Recipient::Client
    }

    /// Returns the time for which the relay has waited without any bytes from the broker, and starts that clock if needed.
    ///
    /// Each new request interrupts the wait for a response. The caller subtracts this time from the timeout of the next
    /// wait, since a steady flow of requests would otherwise keep a silent broker from ever timing out.
    pub(super) fn silence_ms(&mut self, now_ms: u64) -> u32 {
        (now_ms as u32).wrapping_sub(*self.silent_since_ms.get_or_insert(now_ms as u32))
    }
}

impl<const N: usize, const B: usize> Relay<'_, '_, N, B> {
    /// Returns `true` if the current response is fully processed, and none of its bytes are left to write or to flush.
    pub(super) fn is_response_delivered(&self) -> bool {
        self.merging.has_ended
            && self.gateway.responses.output().is_empty()
            && (self.is_client_flushed || self.client.is_gone())
    }

    /// Completes the current response once it has been delivered or dropped, so that the gateway can process the next one.
    ///
    /// A response to a client's request is reported to the program with [`Site::handle_response_end`]. The Metadata response
    /// that the gateway itself has requested updates the table of brokers instead. Only that response can make this return
    /// an [`Exit`], if `serve` has to connect again, usually because the client's port belongs to another broker.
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
        // The table of brokers may be out of date. A refresh lets the client reach the right broker when it reconnects.
        if matches!((end, &self.list), (Some(End::UnexpectedBroker), List::Stale)) {
            self.list = List::Wanted;
        }
        if !self.client.is_gone() {
            site.handle_response_end(end);
        }
        None
    }

    /// Returns `true` if the gateway can send its own Metadata request now, without waiting for the requests in flight.
    pub(super) fn can_pipeline_list(&self, site: &impl Site<B>) -> bool {
        merges_clients(site)
            && self.phase == Phase::Relaying
            && self.broker == Broker::Usable
            && self.waiting().is_some()
            && self.gateway.requests.output().is_empty()
            && self.fits_behind()
    }

    /// Returns `true` if the request that waits for admission stays within [`MAX_BYTES_BEHIND`], so that writing it cannot
    /// deadlock with a broker that is writing a large response.
    pub(super) fn fits_behind(&self) -> bool {
        self.bytes_behind() <= MAX_BYTES_BEHIND
    }

    /// Counts the request that is being admitted towards [`MAX_BYTES_BEHIND`].
    pub(super) fn count_bytes_behind(&mut self) {
        self.merging.bytes_behind = self.bytes_behind();
    }

    /// Returns the number of bytes that count towards [`MAX_BYTES_BEHIND`] if the waiting request is admitted. This is 0 if
    /// nothing but Produce is in flight, since Produce responses are small.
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
