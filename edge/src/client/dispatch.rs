//! Asks the parts for the next request, and routes each response to the part that wrote the request.

use crate::base::time::{NEVER, Time};
use crate::client::Client;
use crate::client::metadata::MetadataRequest;
use crate::client::route::{FirstRequest, Opening, Route};
use crate::connection::request::RequestWriter;
use crate::connection::response::Response;
use crate::consumer::request::ConsumerRequest;
use crate::group::coordinator::GroupRequest;
use crate::outbox::recovery::RecoveryRequest;
use crate::producer::identity::ProducerIdRequest;
use crate::producer::sender::readiness::Batches;
use crate::producer::sender::response::ProduceRequest;
use crate::schedule::Schedule;

/// A request in flight, in the order of priority.
pub(super) enum Request {
    ProducerId(ProducerIdRequest),
    Metadata(MetadataRequest),
    Group(GroupRequest),
    Recovery(RecoveryRequest),
    Produce(ProduceRequest),
    Consumer(ConsumerRequest),
}

impl Request {
    /// Writes the most urgent request for a connection. `is_idle` is `true` if it has none in flight.
    pub(super) fn poll(
        client: &mut Client<'_>,
        route: &mut Route,
        is_idle: bool,
        out: &mut RequestWriter<'_>,
    ) -> Option<Self> {
        let schedule = client.schedule_of(route);
        if route.opening != Opening::None {
            let request = Self::poll_first(client, route, &schedule, out);
            route.opening = match (&request, route.opening) {
                (Some(Self::Produce(_)), _) => Opening::Producing,
                (Some(_), _) => Opening::Asking,
                (None, Opening::Pending) => Opening::None,
                (None, opening) => opening,
            };
            if route.opening != Opening::None {
                return request;
            }
        }
        // The choice of partitions waits for the producer id.
        if route.cluster.is_some()
            && let Some(request) = client.producer.poll_producer_id(&client.cx, out)
        {
            return Some(Self::ProducerId(request));
        }
        if let Some(request) = MetadataRequest::poll(client, route, &schedule, out) {
            return Some(Self::Metadata(request));
        }
        if let Some(hooks) = client.optional.group
            && is_idle
            && route.is_for_group() == client.has_group_connection
            && let Some(request) = (hooks.requests.poll_request)(client, route, out)
        {
            return Some(Self::Group(request));
        }

        let is_overtime = route.is_overtime(&client.cx, &schedule);
        let batches = if is_overtime { Batches::FirstOfTurn } else { Batches::All };
        if let Some(request) = Self::poll_recovery(client, route, batches, out) {
            return Some(request);
        }

        // Batches come first, but a producer that always has some must not starve the consumer.
        if route.owes_fetch(&client.cx) && wants_fetch(client, route) {
            if !is_idle {
                return None;
            } else if let Some(request) = Self::poll_consumer(client, route, out) {
                return Some(request);
            }
        }
        Self::poll_produce(client, route, batches, out)
            .or_else(|| is_idle.then(|| Self::poll_consumer(client, route, out))?)
    }

    /// Writes one of the requests that go before the first response.
    fn poll_first(
        client: &mut Client<'_>,
        route: &mut Route,
        schedule: &Schedule,
        out: &mut RequestWriter<'_>,
    ) -> Option<Self> {
        match (client.optional.store?.first_request)(client, route, out)? {
            FirstRequest::Produce => Self::poll_produce(client, route, Batches::All, out),
            FirstRequest::Metadata => {
                MetadataRequest::poll(client, route, schedule, out).map(Self::Metadata)
            }
            FirstRequest::Fetch => Self::poll_consumer(client, route, out),
        }
    }

    /// Writes a request of the recovery, or a batch that goes before it: a partition's first one, and one for each round
    /// trip of the recovery. So neither starves the other.
    fn poll_recovery(
        client: &mut Client<'_>,
        route: &mut Route,
        batches: Batches,
        out: &mut RequestWriter<'_>,
    ) -> Option<Self> {
        let hooks = client.optional.store?;
        let batches =
            if core::mem::take(&mut route.owes_batch) { batches } else { Batches::FirstOfTurn };
        Self::poll_produce(client, route, batches, out).or_else(|| {
            let request = (hooks.recovery.poll_request)(client, route, out)?;
            route.owes_batch = !request.allows_pipelining();
            Some(Self::Recovery(request))
        })
    }

    fn poll_produce(
        client: &mut Client<'_>,
        route: &mut Route,
        batches: Batches,
        out: &mut RequestWriter<'_>,
    ) -> Option<Self> {
        let node = route.node()?;
        let request =
            client.producer.poll_produce(&mut client.cx, node, batches, &mut route.lane, out)?;
        client.rhythm.note_produce(client.cx.now());
        Some(Self::Produce(request))
    }

    fn poll_consumer(
        client: &mut Client<'_>,
        route: &mut Route,
        out: &mut RequestWriter<'_>,
    ) -> Option<Self> {
        (client.optional.consumer?.requests.poll_request)(client, route, out).map(Self::Consumer)
    }

    pub(super) fn handle_response(
        &mut self,
        client: &mut Client<'_>,
        route: &mut Route,
        response: Response<'_>,
    ) {
        match self {
            Self::Metadata(request) => request.handle_response(client, route, response),
            Self::ProducerId(request) => {
                client.producer.handle_producer_id(&mut client.cx, request, response)
            }
            Self::Produce(request) => {
                client.producer.handle_produce(&mut client.cx, request, response)
            }
            Self::Group(request) => {
                let Some(hooks) = client.optional.group else { return };
                (hooks.requests.handle_response)(client, route, request, response);
            }
            Self::Recovery(request) => {
                let Some(hooks) = client.optional.store else { return };
                (hooks.recovery.handle_response)(client, route, request, response);
            }
            Self::Consumer(request) => {
                let Some(hooks) = client.optional.consumer else { return };
                (hooks.requests.handle_response)(client, route, request, response);
            }
        }
    }

    /// Returns the number of bytes of the response that can be handled now.
    pub(super) fn poll_room(&mut self, client: &mut Client<'_>) -> usize {
        match (self, client.optional.consumer) {
            (Self::Consumer(request), Some(hooks)) => (hooks.poll_room)(client, request),
            _ => usize::MAX,
        }
    }

    /// Returns the time at which the response, which has waited `since` then, has to give way to other topics.
    pub(super) fn yield_at(&self, client: &Client<'_>, since: Time) -> Time {
        match (self, client.optional.consumer) {
            (Self::Consumer(request), Some(hooks)) => (hooks.yield_at)(client, request, since),
            _ => NEVER,
        }
    }

    /// Returns `true` if another request may follow before the response.
    pub(super) fn allows_pipelining(&self) -> bool {
        match self {
            Self::Recovery(request) => request.allows_pipelining(),
            _ => matches!(self, Self::Produce(_)),
        }
    }

    /// Returns `true` if further requests may belong to the same round trip.
    pub(super) fn has_companions(&self, opening: Opening) -> bool {
        match self {
            Self::Produce(_) | Self::Metadata(_) => {
                matches!(opening, Opening::Producing | Opening::Asking)
            }
            Self::Recovery(request) => request.allows_pipelining(),
            Self::Group(_) | Self::ProducerId(_) | Self::Consumer(_) => false,
        }
    }

    /// Returns `true` if the response shows that the connection gets work done, so that its earlier failures no longer count.
    pub(super) fn is_progress(&self) -> bool {
        match self {
            Self::Produce(request) => request.has_acknowledged(),
            Self::Group(request) => request.is_work(),
            Self::Consumer(_) => true,
            Self::Metadata(_) | Self::ProducerId(_) | Self::Recovery(_) => false,
        }
    }
}

/// Returns `true` if the consumer has a request for the broker of a connection.
fn wants_fetch(client: &Client<'_>, route: &Route) -> bool {
    let Some(hooks) = client.optional.consumer else { return false };
    let mut schedule = Schedule::new(&client.cx, route.node());
    (hooks.requests.schedule)(client, &mut schedule);
    schedule.is_due_here()
}
