//! The first requests on a connection to a broker that the client knows already. They share one round trip.
//!
//! Anything can have changed since the last connection, even the cluster. So these requests name topics by their ids, which no
//! other cluster has, and a response without an error proves the cluster. After any other, the connection asks for metadata.

use crate::base::ids::NodeId;
use crate::base::time::Time;
use crate::client::Client;
use crate::client::route::{FirstRequest, Opening, Route};
use crate::cluster::profile::{FETCH_WITH_IDS, PRODUCE_WITH_IDS};
use crate::connection::request::RequestWriter;
use crate::producer::sender::readiness::Batches;
use kafka_codec::ApiKey;

/// The longest linger for which the first requests wait, so that they do not go without the batch.
const SHORT_LINGER: Time = 100;

/// Returns `true` if there is no batch for a broker yet, and the store or the end of a short linger is about to provide one.
pub(super) fn awaits_batch(client: &mut Client<'_>, node: NodeId) -> bool {
    let soon = client.cx.now() + SHORT_LINGER;
    let is_ready = client.producer.poll_ready(&mut client.cx, node);
    let lingers = client
        .producer
        .sender()
        .next_request_at(Some(node), Batches::All)
        .is_some_and(|time| time > client.cx.now() && time <= soon);
    !is_ready && !client.producer.is_idle() && (lingers || client.has_store_work())
}

/// Chooses the next request. Metadata that has expired follows the batches, and Fetch comes last, since its response can stall.
pub(super) fn next_request(
    client: &mut Client<'_>,
    route: &Route,
    out: &RequestWriter<'_>,
) -> Option<FirstRequest> {
    let node = route.node()?;
    if let Some(hooks) = client.optional.consumer {
        (hooks.review_topics)(client);
    }
    let has_batch = client.producer.poll_ready(&mut client.cx, node);
    let Client { cx, producer, consumer, .. } = &*client;
    let produces_by_id = out.supports(ApiKey::PRODUCE, PRODUCE_WITH_IDS)
        && producer
            .sender()
            .partitions()
            .values()
            .all(|known| known.leader() != Some(node) || cx.topics.has_uuid(known.topic()));
    let fetches_by_id = out.supports(ApiKey::FETCH, FETCH_WITH_IDS)
        && consumer.used_assignment().is_some_and(|assignment| {
            assignment.has_work_at(node)
                && assignment
                    .partitions()
                    .all(|known| cx.topics.has_uuid(known.topic()) && !known.needs_lookup_at(node))
        });
    // The later requests of the producer need a proof of the cluster in any case.
    let needs_proof = route.opening == Opening::Pending
        && (producer.sender().needs_broker(node) || !fetches_by_id);
    if has_batch && produces_by_id && route.opening != Opening::Asking {
        Some(FirstRequest::Produce)
    } else if needs_proof
        || cx.topics.next_refresh(cx.now(), |topic| client.needs_topic(topic)).is_some()
    {
        Some(FirstRequest::Metadata)
    } else {
        fetches_by_id.then_some(FirstRequest::Fetch)
    }
}
