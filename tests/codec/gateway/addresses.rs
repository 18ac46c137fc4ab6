//! The addresses and versions that clients get.

use super::link::{HOST, PORT};
use super::*;
use kafka_codec::api::api_versions::{ApiVersion, ApiVersionsRequest, ApiVersionsResponse};
use kafka_codec::api::describe_cluster::{
    DescribeClusterBroker, DescribeClusterRequest, DescribeClusterResponse,
};
use kafka_codec::api::produce::{NodeEndpoint, ProduceResponse};
use kafka_codec::{ApiKey, Mode, Request, TaggedField, TaggedFields};

#[test]
fn clusters_of_any_size_get_the_address_of_the_gateway() {
    let long = "b-1.production.abcdef.c2.kafka.eu-central-1.amazonaws.com";
    for (version, host) in [(12, long), (12, "b"), (4, long), (4, "b")] {
        for (count, chunk) in (1..130).chain([1_000]).zip(CHUNKS.into_iter().skip(1).cycle()) {
            let response = metadata(version, count, host, &[("t", 120)]);
            let outcome =
                pass(gateway(&mut [0xa5; 4096]), &metadata_request(version), &[response], chunk);
            assert_eq!(outcome.stop, None);
            assert!(outcome.routed.iter().cloned().eq((0..count).map(|id| (
                id,
                host.into(),
                9092
            ))));

            let got = MetadataResponse::decode(
                version,
                body_of::<MetadataResponse>(version, &outcome.client),
            );
            let got = got.unwrap();
            let brokers =
                got.brokers.iter().map(|broker| (broker.node_id, broker.host, broker.port));
            assert!(brokers.eq((0..count).map(|id| (id, HOST, PORT.into()))));
            assert_eq!(got.topics.get(0).unwrap().partitions.len(), 120);
            // A list of this length fits the buffer with either name, so it needs no padding.
            if count <= 24 {
                assert_eq!(
                    outcome.client.len(),
                    metadata(version, count, HOST, &[("t", 120)]).len()
                );
            }
        }
    }
}

/// Checks the rule for padding in the documentation of `Gateway`.
#[test]
fn a_buffer_of_the_documented_size_needs_no_padding() {
    let mut random = fastrand::Rng::with_seed(1);
    for chunk in CHUNKS.into_iter().cycle().take(100) {
        let (brokers, version) = (random.usize(1..60), random.i16(0..=12));
        let [old, new] = ["o", "n"].map(|letter| letter.repeat(random.usize(1..140)));
        let list = 2 * brokers * (old.len().max(new.len()) + 20);
        let growth = 8 * (brokers * (new.len().saturating_sub(old.len()) + 1) + new.len() + 10);
        let mut buffer = vec![0xa5; list.max(growth).max(1_024)];
        // The partitions keep the buffer full, so that the names can grow only into its spare bytes.
        let topics = vec![("t", 60); buffer.len() / 1_024 + 1];
        let response = |host: &str| metadata(version, brokers as i32, host, &topics);

        let gateway = Gateway::new(api::find_api, &new, &mut buffer);
        let outcome = pass(gateway, &metadata_request(version), &[response(&old)], chunk);
        assert_eq!(outcome.client.len(), response(&new).len(), "{brokers} from {old} to {new}");
    }
}

#[test]
fn the_longest_hosts_and_topics_fit_into_1024_bytes() {
    let (old, new, topic) = ("o".repeat(255), "n".repeat(255), "t".repeat(249));
    for (version, old) in [(4, &*old), (12, &*old), (12, "b")] {
        let requests = [produce(version, 1, 0, &[&topic], 10), metadata_request(version)].concat();
        let responses = [Vec::new(), metadata(version, 5, old, &[(&topic, 1)])];
        for chunk in CHUNKS {
            let mut buffer = [0xa5; 1024];
            let gateway = Gateway::new(api::find_api, &new, &mut buffer).only_topics(&|_| true);
            let outcome = pass(gateway, &requests, &responses, chunk);
            assert_eq!(outcome.stop, None);
            let got = MetadataResponse::decode(
                version,
                body_of::<MetadataResponse>(version, &outcome.client),
            );
            assert!(got.unwrap().brokers.iter().map(|broker| broker.host).eq([&*new; 5]));
        }
    }
}

#[test]
fn brokers_can_follow_a_text_that_is_larger_than_the_buffer() {
    let (cluster_id, brokers) = ("c".repeat(9_000), [DescribeClusterBroker::default(); 50]);
    let response = DescribeClusterResponse {
        cluster_id: &cluster_id,
        brokers: (&brokers).into(),
        ..Default::default()
    };
    let request = encode(2, 0, &DescribeClusterRequest::default());
    let outcome = pass(gateway(&mut [0; 4096]), &request, &[encode(2, 0, &response)], 700);
    let got =
        DescribeClusterResponse::decode(2, body_of::<DescribeClusterResponse>(2, &outcome.client))
            .unwrap();
    assert!(got.brokers.iter().map(|broker| broker.host).eq([HOST; 50]));
}

#[test]
fn padding_follows_the_tagged_fields_of_the_broker() {
    // The padding is the 128th tagged field, so the number of fields grows to two bytes.
    let tags: Vec<_> = (10_000..10_127).map(|tag| TaggedField { tag, data: b"own" }).collect();
    let (unknown_tagged_fields, host) = (TaggedFields::Items(&tags), "broker");
    let brokers = [MetadataResponseBroker::default(); 300];
    let endpoints = [NodeEndpoint { host, ..Default::default() }];
    let metadata = MetadataResponse {
        brokers: (&brokers).into(),
        unknown_tagged_fields,
        ..Default::default()
    };
    let produced = ProduceResponse {
        node_endpoints: (&endpoints).into(),
        unknown_tagged_fields,
        ..Default::default()
    };
    for chunk in CHUNKS {
        let outcome = pass(
            gateway(&mut [0; 4096]),
            &metadata_request(12),
            &[encode(12, 0, &metadata)],
            chunk,
        );
        let got = MetadataResponse::decode_with_mode(
            Mode::Strict,
            12,
            body_of::<MetadataResponse>(12, &outcome.client),
        );
        assert!(got.unwrap().unknown_tagged_fields.iter().take(127).eq(tags.iter().copied()));

        let outcome = pass(
            gateway(&mut [0; 4096]),
            &produce(12, 0, 1, &[], 0),
            &[encode(12, 0, &produced)],
            chunk,
        );
        let got = ProduceResponse::decode_with_mode(
            Mode::Strict,
            12,
            body_of::<ProduceResponse>(12, &outcome.client),
        );
        let got = got.unwrap();
        assert!(
            got.node_endpoints.is_empty()
                && got.unknown_tagged_fields.iter().take(127).eq(tags.iter().copied())
        );
    }
}

#[test]
fn the_zeros_of_padding_follow_all_bytes_of_the_broker() {
    for version in [4, 12] {
        let response = with_size(&[&metadata(version, 300, "b", &[])[4..], &[7; 5_000]]);
        let run = |response: &[u8]| {
            pass(gateway(&mut [0; 1024]), &metadata_request(version), &[response.to_vec()], 700)
        };
        // Otherwise a few bytes that announce a large frame could make the gateway write for a long time.
        assert!(run(&response[..response.len() - 1]).client.ends_with(&[7; 4_999]));
        let outcome = run(&response);
        let got = MetadataResponse::decode(
            version,
            body_of::<MetadataResponse>(version, &outcome.client),
        );
        assert_eq!(got.unwrap().brokers.len(), 300);
    }
}

#[test]
fn a_second_field_of_endpoints_does_not_pass() {
    let endpoints = b"\0\x12\x02\0\0\0\x01\x07broker\0\0\x23\x84\0\0";
    let response = with_size(&[b"\0\0\0\0\0\x01\0\0\0\0\x02", endpoints, endpoints]);
    for chunk in CHUNKS {
        let outcome = pass(
            gateway(&mut [0; 4096]),
            &produce(12, 0, 1, &[], 0),
            std::slice::from_ref(&response),
            chunk,
        );
        assert!(matches!(reason(&outcome), Some(StopReason::Malformed(_))));
        assert!(!outcome.client.windows(6).any(|bytes| bytes == b"broker"));
    }
}

/// Returns the newest version of each API that clients are told, if the broker has all versions of the API keys up to 200.
pub(super) fn versions(gateway: Gateway<'_>) -> Vec<(ApiKey, i16)> {
    let apis: Vec<_> = (0..200).map(|key| ApiVersion::new(ApiKey(key), 0..=99)).collect();
    let response =
        encode(3, 0, &ApiVersionsResponse { api_keys: apis[..].into(), ..Default::default() });
    let outcome = pass(gateway, &encode(3, 0, &ApiVersionsRequest::default()), &[response], 7);
    let got =
        ApiVersionsResponse::decode(3, body_of::<ApiVersionsResponse>(3, &outcome.client)).unwrap();
    got.api_keys.iter().map(|api| (ApiKey(api.api_key), api.max_version)).collect()
}

#[test]
fn versions_are_lowered_to_those_of_the_apis_that_the_program_returns() {
    // The schemas of another API do not count.
    let find = |key| {
        Some(if key == ApiKey::METADATA { MetadataRequest::API } else { ApiVersionsRequest::API })
    };
    let passing = versions(Gateway::new(find, HOST, &mut [0; 1024]));
    // Produce and Fetch stay as the broker has announced them.
    let hidden = [(ApiKey::PRODUCE, 99), (ApiKey::FETCH, 99)];
    assert_eq!(passing, [hidden, [(ApiKey::METADATA, 13), (ApiKey::API_VERSIONS, 5)]].concat());
    let outcome = pass(Gateway::new(find, HOST, &mut [0; 1024]), &produce(9, 0, 1, &[], 0), &[], 7);
    assert_eq!(reason(&outcome), Some(StopReason::UnsupportedApi));
}

#[test]
fn a_newer_api_versions_request_is_made_too_new_for_the_broker_too() {
    let request = |version: i16| {
        with_size(&[b"\0\x12", &version.to_be_bytes(), b"\0\0\0\0\0\x02me\0 new fields"])
    };
    let response = |max| {
        let api_keys = [ApiVersion::new(ApiKey::API_VERSIONS, 0..=max)];
        encode(
            0,
            0,
            &ApiVersionsResponse {
                error_code: 35,
                api_keys: (&api_keys).into(),
                ..Default::default()
            },
        )
    };
    for chunk in CHUNKS {
        let newer = i16::from(ApiVersionsRequest::SCHEMA.max_negotiated) + 1;
        let outcome = pass(filtered(&mut [0; 1024]), &request(newer), &[response(newer)], chunk);
        assert_eq!(
            (outcome.stop, outcome.broker, outcome.client),
            (None, request(i16::MAX), response(5))
        );
    }
}
