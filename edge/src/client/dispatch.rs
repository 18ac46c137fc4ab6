//! Asks the parts for the next request, and routes each response to the part that wrote the request.

use crate::client::Client;
use crate::client::metadata::MetadataRequest;
use crate::client::route::Route;
use crate::connection::request::RequestWriter;
use crate::connection::response::Response;
use crate::consumer::fetch::ConsumerRequest;
use crate::group::coordinator::GroupRequest;
use crate::persist::recovery::RecoveryRequest;
use crate::producer::sender::{ProduceRequest, ProducerIdRequest};
use kafka_codec::ErrorCode;

/// A request in flight, in the order of priority.
pub(super) enum Request {
    Metadata(MetadataRequest),
    Group(GroupRequest),
    ProducerId(ProducerIdRequest),
    Recovery(RecoveryRequest),
    Produce(ProduceRequest),
    Consumer(ConsumerRequest),
}

/// The meaning of a response for its connection.
pub(super) enum Outcome {
    /// The connection gets work done, so its earlier failures no longer count.
    Progress,
    Neutral,
    /// The request would be repeated at once, so the connection pauses.
    BackOff,
}

impl Request {
    /// Writes the most urgent request for a connection. `is_idle` is `true` if it has none in flight.
    pub(super) fn poll(
        client: &mut Client<'_>,
        route: &mut Route,
        is_idle: bool,
        out: &mut RequestWriter<'_>,
    ) -> Option<Self> {
        if let Some(request) = MetadataRequest::poll(client, route, out) {
            return Some(Self::Metadata(request));
        }
        if let Some(hooks) = client.optional.group.filter(|_| is_idle)
            && let Some(request) = (hooks.poll_request)(client, route, out)
        {
            return Some(Self::Group(request));
        }
        if let Some(request) = client.producer.poll_producer_id(&client.cx, out) {
            return Some(Self::ProducerId(request));
        }
        if let Some(hooks) = client.optional.store
            && let Some(request) = (hooks.recovery.poll_request)(client, route, out)
        {
            return Some(Self::Recovery(request));
        }
        if let Some(node) = route.node()
            && let Some(request) = client.producer.poll_produce(&mut client.cx, node, out)
        {
            route.has_produced = true;
            return Some(Self::Produce(request));
        }
        let hooks = client.optional.consumer.filter(|_| is_idle)?;
        (hooks.requests.poll_request)(client, route, out).map(Self::Consumer)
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
                (hooks.handle_response)(client, route, request, response);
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
    pub(super) fn poll_room(&self, client: &mut Client<'_>) -> usize {
        match (self, client.optional.consumer) {
            (Self::Consumer(request), Some(hooks)) => (hooks.poll_room)(client, request),
            _ => usize::MAX,
        }
    }

    /// Returns `true` if another request may follow before the response.
    pub(super) fn allows_pipelining(&self) -> bool {
        matches!(self, Self::Produce(_))
    }

    pub(super) fn outcome(&self, error: ErrorCode) -> Outcome {
        match self {
            Self::Produce(request) if request.result(error).is_ok() => Outcome::Progress,
            Self::Group(request) if request.is_work() => Outcome::Progress,
            Self::Consumer(_) => Outcome::Progress,
            Self::ProducerId(_) if error != ErrorCode::None => Outcome::BackOff,
            _ => Outcome::Neutral,
        }
    }
}
