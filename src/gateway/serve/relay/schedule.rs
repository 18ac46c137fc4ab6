//! Chooses the next step: first whatever needs no I/O, then writes, and only then a wait.

use super::admission::Need;
use super::{
    Address, Broker, Client, Delivery, End, List, Phase, Relay, Site, StandIn, merges_clients,
};
use crate::gateway::Recipient;
use crate::gateway::serve::step::{Awaited, Exit, Peer, Step, Wait};
use crate::schema::ApiKey;
use embedded_io_async::ErrorKind;

/// The time for which the rest of a request comes before a response that is due. Without it, each gap in a large
/// request would cost a round trip.
const GLANCE_MS: u32 = 100;

impl<const N: usize, const B: usize> Relay<'_, '_, N, B> {
    /// Returns the next step, or `None` if it has changed the state instead.
    pub(super) fn decide(&mut self, site: &impl Site<B>, address: &Address) -> Option<Step> {
        let is_asking = matches!(self.list, List::Asked { .. });
        let is_dropped = if merges_clients(site) { self.merging.is_dropped() } else { is_asking };
        let responses = &mut self.gateway.responses;
        if (is_dropped || self.client.is_gone()) && !responses.output().is_empty() {
            responses.sent(responses.output().len());
            return None;
        }
        if merges_clients(site) {
            if self.is_response_delivered() {
                return self.finish_response(site, address).map(Step::Leave);
            }
        } else if is_asking && self.is_idle() {
            return self.handle_list(site, address).map(Step::Leave);
        }
        if self.end.is_none() {
            self.end = self.new_end();
        }
        let need = self.need(site);
        match (need, self.waiting()) {
            (None, Some(api)) if self.can_follow(site) => self.admit(api, site, address),
            (Some(Need::List), _) if self.is_idle() || self.can_pipeline_list(site) => {
                self.ask(site)
            }
            _ => {
                let login = (need == Some(Need::Login) && self.is_idle()).then_some(Step::LogIn);
                return Some(self.write().or(login).unwrap_or_else(|| self.read(site)));
            }
        }
        None
    }

    /// Returns `true` if the broker owes bytes.
    pub(super) fn is_response_due(&self) -> bool {
        self.gateway.responses_due() > 0 || !self.gateway.responses.input().is_empty()
    }

    /// Returns `true` if the gateway can exchange frames of its own with the broker.
    fn is_idle(&self) -> bool {
        let gateway = &self.gateway;
        self.broker == Broker::Usable
            && gateway.request.as_ref().is_none_or(|request| request.is_held())
            && gateway.requests.output().is_empty()
            && gateway.responses.output().is_empty()
            && !self.is_response_due()
    }

    /// Returns `true` if a part of a request has arrived, and the gateway waits for the rest.
    fn is_within_request(&self) -> bool {
        self.gateway.request.is_some() || !self.gateway.requests.input().is_empty()
    }

    /// Returns a cause for the end that follows from the state, and not from a step.
    fn new_end(&self) -> Option<End> {
        let requests = &self.gateway.requests;
        let has_more =
            self.waiting().is_some() || requests.is_paused || !requests.output().is_empty();
        match self.client {
            _ if self.misdirection.is_certain() => Some(End::WrongBroker),
            Client::Finished(_) if has_more => None,
            Client::Finished(Some(kind)) => Some(End::Client(kind)),
            Client::Finished(None) if self.is_within_request() => Some(End::Truncated),
            Client::Finished(None) => Some(End::Closed),
            _ => None,
        }
    }

    /// Returns a write, or the flush after a whole response.
    fn write(&self) -> Option<Step> {
        let is_usable = self.broker == Broker::Usable;
        if self.broker != Broker::Gone && !self.output(Peer::Broker).is_empty() {
            Some(Step::Write(Peer::Broker))
        } else if !self.output(Peer::Client).is_empty() {
            Some(Step::Write(Peer::Client))
        } else if self.client.is_gone() || is_usable && self.gateway.response.is_some() {
            None
        } else {
            (!self.is_client_flushed).then_some(Step::Flush(Peer::Client))
        }
    }

    /// Returns the step for a relay that has nothing to write.
    fn read(&mut self, site: &impl Site<B>) -> Step {
        let is_due = self.broker == Broker::Usable && self.is_response_due();
        let reads_broker = self.has_responded && !is_due;
        let from_client = |awaited, limit_ms| Step::Read(Wait { awaited, limit_ms, reads_broker });
        if let Some(limit_ms) = self.glance_ms(site) {
            return from_client(Awaited::Glance, limit_ms);
        }
        if !self.is_broker_flushed && self.broker != Broker::Gone {
            return Step::Flush(Peer::Broker);
        }
        // The rest of a response that nobody takes is read only for the sake of the requests after it.
        let is_wanted = !self.client.is_gone()
            || self.delivery == Delivery::Unconfirmed
            || matches!(self.list, List::Wanted | List::Asked { .. })
            || !self.gateway.in_flight.is_empty();
        match self.end {
            _ if is_due && is_wanted => {
                let mut wait = self.wait_for_response();
                if merges_clients(site) {
                    wait.limit_ms =
                        wait.limit_ms.saturating_sub(self.merging.silence_ms(site.now_ms()));
                }
                Step::Read(wait)
            }
            None if self.is_within_request() => {
                from_client(Awaited::RestOfRequest, self.timeouts.client_ms)
            }
            None => from_client(Awaited::NextRequest, self.timeouts.idle_ms),
            Some(_) if self.delivery == Delivery::Unconfirmed && self.broker != Broker::Gone => {
                self.delivery = Delivery::Confirmed;
                Step::Linger
            }
            Some(_) => Step::Leave(self.exit()),
        }
    }

    /// Returns the outcome of a connection that has ended.
    fn exit(&mut self) -> Exit {
        let failed = Exit::Failed { can_retry: self.phase == Phase::Connected };
        match self.end {
            // Kafka's network threads complete a login even if its handlers hang, so only a list proves a broker healthy.
            Some(End::Broker(ErrorKind::TimedOut)) if self.phase != Phase::Relaying => failed,
            _ if self.has_responded || self.broker == Broker::Usable => Exit::Done,
            _ if self.client.is_gone() => Exit::Abandoned,
            Some(End::BrokerClosedEarly | End::Broker(_)) if self.stand_in == StandIn::AskFirst => {
                self.retry_with_login()
            }
            _ => failed,
        }
    }

    /// Returns the time for which more bytes of the client come before a flush or a response.
    fn glance_ms(&self, site: &impl Site<B>) -> Option<u32> {
        let is_taking = matches!(self.client, Client::Sending)
            && self.end.is_none()
            && self.waiting().is_none()
            && !self.gateway.requests.is_paused
            && !self.deadline.has_passed();
        // A request of a merged client interrupts the wait for a response, so the relay need not wait for one here. It only
        // checks for requests that have already arrived, so that one flush sends them all.
        if merges_clients(site) && self.is_response_due() {
            return (is_taking && !self.is_broker_flushed).then_some(0);
        }
        let can_pass = self.gateway.request.is_some() || self.last_api == ApiKey::PRODUCE;
        (is_taking && can_pass).then_some(if self.is_within_request() { GLANCE_MS } else { 0 })
    }

    pub(super) fn wait_for_response(&self) -> Wait {
        if !self.has_responded {
            return self.wait_for_broker();
        }
        let oldest = self.gateway.in_flight.front();
        let can_take_long = self.phase == Phase::Relaying
            && self.gateway.response.is_none()
            && oldest.is_some_and(|request| {
                request.recipient != Recipient::Gateway && request.ids.api_key != ApiKey::PRODUCE
            });
        let (limit_ms, after_client_ms) = match self.limit_ms(Peer::Broker) {
            // A client that has left must not keep its connection for minutes.
            _ if can_take_long => (self.timeouts.response_ms, self.timeouts.client_ms),
            limit_ms => (limit_ms, limit_ms),
        };
        Wait { awaited: Awaited::Response(after_client_ms), limit_ms, reads_broker: true }
    }
}
