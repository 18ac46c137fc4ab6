//! Moves the bytes that have arrived through the gateway, and connects it with the table of brokers.

use super::{Broker, Client, Delivery, End, List, Relay, Site, merges_clients};
use crate::api::api_versions::ApiVersionsResponse;
use crate::api::produce::ProduceRequest;
use crate::error::ErrorCode;
use crate::gateway::policy::Program;
use crate::schema::ApiKey;
use crate::stream::{Event, EventKind::I16};
use core::cell::Cell;

pub(super) const REBOOTSTRAP: i16 = ErrorCode::RebootstrapRequired.code();

impl<const N: usize, const B: usize> Relay<'_, '_, N, B> {
    /// Turns the input of both pipes into output. A stop in one direction does not hold up the other.
    pub(super) fn pass(&mut self, site: &impl Site<B>) {
        // The closures below call `merges_clients` instead of capturing `merges`. A captured value is no longer a constant,
        // so programs that do not merge clients would link the code for it.
        let merges = merges_clients(site);
        let api = if merges { self.merging.begin(self.gateway) } else { self.last_api };
        let is_asking = matches!(self.list, List::Asked { .. });
        let is_own = Cell::new(if merges { self.merging.is_list() } else { is_asking });
        let is_readable = self.broker == Broker::Usable && !(merges && self.merging.has_ended());
        let (mut overflow, mut is_unexpected) = (None, false);
        let mut route = |id, host: &str, port| match &mut self.list {
            List::Asked { listed, .. } if !merges_clients(site) || is_own.get() => {
                let address = (host, u16::try_from(port).unwrap_or_default());
                overflow = site.with_brokers(|brokers| brokers.learn(listed, id, address)).err();
                // The response is dropped, so any port will do.
                overflow.is_none().then_some(0)
            }
            _ => port_for(site, id, host, api),
        };
        let mut inspect = |event: &Event<'_, '_>| {
            if is_own.get() {
                return Ok(None);
            }
            self.stand_in.observe(&event.kind);
            match event.kind {
                I16(field, code) if merges_clients(site) => self.merging.observe(field.id(), code),
                I16(ProduceRequest::acks, 0) => self.delivery = Delivery::Unconfirmed,
                I16(ApiVersionsResponse::error_code, REBOOTSTRAP) => is_unexpected = true,
                I16(field, code) => self.misdirection.observe(field.id(), code, || site.now_ms()),
                _ => {}
            }
            site.inspect(event)
        };
        let program = &mut Program { route: &mut route, inspect: &mut inspect };
        let due = self.gateway.responses_due();
        let responses = if is_readable { self.gateway.pass_responses(program) } else { Ok(()) };
        let ended = due - self.gateway.responses_due();
        if merges {
            // Requests come from clients and have to be inspected, even if the current response is for the gateway itself.
            is_own.set(false);
        }
        let is_open = self.end.is_none() && responses.is_ok();
        let requests = if is_open { self.gateway.pass_requests(program) } else { Ok(()) };
        self.deadline.update(ended, self.gateway.responses_due(), site.now_ms());
        // `ended` also counts a response whose header is rejected, such as one with a wrong correlation id. The program must
        // not be told that such a response has been delivered.
        if merges && ended > 0 && responses.is_ok() {
            self.merging.handle_response_end();
        }
        // Each complete request of a merged client adds a response that is due. The gate admits one request at a time, so
        // at most one has been completed in this call.
        if merges && self.gateway.responses_due() > due - ended {
            site.handle_request_end();
        }

        if let Err(stop) = responses {
            self.broker = Broker::Unreadable;
            if self.has_responded && !self.gateway.in_flight.is_empty() {
                self.delivery = Delivery::Unconfirmed;
            }
            self.has_responded |= overflow.is_some();
            self.close(overflow.map_or(End::Stopped(stop), End::of));
        } else if let Err(stop) = requests {
            self.close(End::Stopped(stop));
        }
        if is_unexpected {
            // This error makes Java 4.4.0 drop all its connections, and can crash its consumer. A closed connection is
            // enough, and the list before the end lets the next one reach the right broker.
            self.client = Client::Gone;
            self.list = List::Wanted;
            self.close(End::UnexpectedBroker);
        }
        self.has_responded |= !self.gateway.responses.output().is_empty();
        self.withhold_login();
    }
}

/// Returns the port that the client is told for a broker in a response of `api`.
fn port_for<const B: usize>(site: &impl Site<B>, id: i32, host: &str, api: ApiKey) -> Option<u16> {
    let port = site.with_brokers(|brokers| match brokers.port_of(id) {
        // Beside an error code, some brokers send the id 0 without an address.
        _ if host.is_empty() => Some(brokers.first_port()),
        // DescribeCluster can name fenced brokers, which no list has, and to which no client connects.
        None if api == ApiKey::DESCRIBE_CLUSTER => Some(brokers.first_port()),
        port => port,
    });
    port.filter(|port| site.listens_on(*port))
}
