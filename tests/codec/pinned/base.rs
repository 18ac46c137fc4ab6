//! `compose!` with `..base` changes the named fields of a decoded message, and keeps all others.

#[allow(unreachable_pub, reason = "the manual shows it as part of a library")]
mod redirect;

use super::written;
use kafka_codec::api::fetch::{FetchRequest, ForgottenTopic};
use kafka_codec::api::metadata::{MetadataResponse, MetadataResponseBroker, MetadataResponseTopic};
use kafka_codec::api::produce::{ProduceRequest, TopicProduceData};
use kafka_codec::frame::{self, ResponseHeader};
use kafka_codec::pinned::{from_fn, from_iter};
use kafka_codec::{
    Array, ErrorKind, Message, Pinned, TaggedField, TaggedFields, arbitrary, compose,
};

const UNKNOWN: TaggedFields<'_> = TaggedFields::Items(&[TaggedField { tag: 77, data: b"new" }]);

#[test]
fn a_produce_request_keeps_its_acks_its_transaction_and_its_unknown_tags() {
    let topics = ["salaries", "readings"].map(|name| TopicProduceData {
        name,
        unknown_tagged_fields: UNKNOWN,
        ..Default::default()
    });
    let request = ProduceRequest {
        transactional_id: Some("billing"),
        acks: 0,
        timeout_ms: 7,
        topic_data: Array::Items(&topics),
        unknown_tagged_fields: UNKNOWN,
    };
    let body = written(128, |out| request.encode(9, out)).unwrap();
    let decoded = ProduceRequest::decode(9, &body).unwrap();
    let allowed = from_iter(decoded.topic_data.iter().skip(1));
    let changed = compose!(ProduceRequest { topic_data: allowed, ..decoded });

    let expected = ProduceRequest { topic_data: Array::Items(&topics[1..]), ..request };
    let pinned = Pinned::<ProduceRequest<'_>, 9>::NEWEST;
    assert_eq!(
        written(128, |out| pinned.encode(changed, out)),
        written(128, |out| expected.encode(9, out))
    );
}

#[test]
fn a_tagged_field_is_kept_replaced_or_removed() {
    let (cluster_id, unknown_tagged_fields) = (Some("old"), UNKNOWN);
    let base = FetchRequest { cluster_id, unknown_tagged_fields, ..Default::default() };
    let pinned = Pinned::<FetchRequest<'_>, 12>::NEWEST;
    assert_eq!(
        written(128, |out| pinned.encode(compose!(FetchRequest { ..base }), out)),
        written(128, |out| base.encode(12, out))
    );
    for cluster_id in [Some("new"), None] {
        assert_eq!(
            written(128, |out| pinned.encode(compose!(FetchRequest { cluster_id, ..base }), out)),
            written(128, |out| FetchRequest { cluster_id, ..base }.encode(12, out))
        );
    }
}

/// Fetch has the forgotten topics from version 7 on.
#[test]
fn an_array_that_the_version_lacks_has_to_be_empty_however_it_is_given() {
    let all = [ForgottenTopic { topic: "salaries", ..Default::default() }];
    for (version, len) in [(6, 0), (6, 1), (7, 0), (7, 1)] {
        let pinned = Pinned::<FetchRequest<'_>, 4, 12>::new(version).unwrap();
        let (base, topics) = (FetchRequest { min_bytes: 7, ..Default::default() }, &all[..len]);
        let whole = FetchRequest { forgotten_topics_data: Array::Items(topics), ..base };
        let expected = written(128, |out| whole.encode(version, out));
        let lost = ((version, len) == (6, 1)).then_some(ErrorKind::NotInVersion);
        assert_eq!(expected.as_ref().err().map(|error| error.kind), lost);

        macro_rules! check {
            ($array:expr) => {
                let changed = compose!(FetchRequest { forgotten_topics_data: $array, ..base });
                assert_eq!(
                    written(128, |out| pinned.encode(changed, out)),
                    expected,
                    "v{version}, {len}"
                );
            };
        }
        check!(topics);
        check!(from_iter(topics));
        check!(from_iter(all.iter().filter(|_| len > 0)));
        check!(from_fn(|array| topics.iter().for_each(|topic| array.push(topic))));
        if len == 0 {
            check!([all[0]; 0]);
        } else {
            check!(all);
        }
    }
}

#[test]
fn the_manual_shows_this_proxy() {
    let program = include_str!("base/redirect.rs");
    assert!(include_str!("../../../docs/proxies.md").contains(&format!("```rust\n{program}```")));
}

#[test]
fn the_proxy_changes_only_addresses_and_topics_without_allocating() {
    let (mut rng, mut choices) = (fastrand::Rng::with_seed(1), [0; 256]);
    let [mut body, mut received, mut sent, mut expected] = [(); 4].map(|()| vec![0xa5; 1 << 16]);
    let header = ResponseHeader { correlation_id: 7, ..Default::default() };
    for version in (0..20).flat_map(|_| MetadataResponse::SCHEMA.versions.iter()) {
        rng.fill(&mut choices);
        let len = arbitrary::body(&MetadataResponse::SCHEMA, version, &choices, &mut body).unwrap();
        let allowed = MetadataResponse::decode(version, &body[..len]).unwrap();
        let named = Vec::from_iter(allowed.topics.iter().filter(|topic| topic.name.is_some()));
        let allowed = MetadataResponse { topics: Array::Items(&named), ..allowed };
        // From version 12 on, a topic can have only its id.
        let names = [Some("salaries"), None].into_iter().take(if version < 12 { 1 } else { 2 });
        let secrets = names.map(|name| MetadataResponseTopic { name, ..Default::default() });
        let topics = Vec::from_iter(secrets.chain(allowed.topics));
        let all = MetadataResponse { topics: Array::Items(&topics), ..allowed };
        let received = frame::encode_response(version, &header, &all, &mut received).unwrap();

        let mut len = 0;
        let allocations = allocation_counter::measure(|| {
            len = redirect::redirect(&received[4..], version, &mut sent).unwrap().len();
        });
        assert_eq!(allocations.count_total, 0);

        let brokers = Vec::from_iter(allowed.brokers.iter().map(|broker| {
            let port = broker.node_id.saturating_add(19_001);
            MetadataResponseBroker { host: "proxy.example", port, ..broker }
        }));
        let changed = MetadataResponse { brokers: Array::Items(&brokers), ..allowed };
        let expected = frame::encode_response(version, &header, &changed, &mut expected);
        assert_eq!(Ok(&sent[..len]), expected, "v{version}");
    }
}
