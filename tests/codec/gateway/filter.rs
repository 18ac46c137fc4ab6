//! The requests and responses that pass the filter of topics.

use super::link::frames;
use super::*;
use kafka_codec::api::alter_configs::AlterConfigsRequest;
use kafka_codec::api::constants::ConfigResource;
use kafka_codec::api::delete_records::{DeleteRecordsRequest, DeleteRecordsTopic};
use kafka_codec::api::describe_configs::{DescribeConfigsRequest, DescribeConfigsResource};
use kafka_codec::api::fetch::{FetchRequest, FetchResponse, FetchableTopicResponse, PartitionData};
use kafka_codec::{ApiKey, Request, TaggedFields, Uuid, message};

#[test]
fn the_apis_that_pass_are_those_in_the_documentation() {
    let docs = include_str!("../../../src/gateway.rs");
    for (rows, gateway) in
        [(3, filtered(&mut [0; 1024])), (4, filtered(&mut [0; 1024]).allow_topic_maintenance())]
    {
        let rows = docs.lines().skip_while(|line| !line.contains("| Passes |")).skip(2).take(rows);
        let mut listed: Vec<_> =
            rows.flat_map(|row| row.split('|').nth(2).unwrap().trim().split(", ")).collect();
        let passing = addresses::versions(gateway);
        let mut passing: Vec<_> =
            passing.iter().map(|(key, newest)| format!("{key} {newest}")).collect();
        listed.sort_unstable();
        passing.sort_unstable();
        assert_eq!(passing, listed);
    }
}

#[test]
fn requests_that_the_filter_cannot_check_do_not_begin_to_pass() {
    for (request, expected) in [
        (encode(2, 0, &AlterConfigsRequest::default()), StopReason::UnsupportedApi),
        // This version has ids instead of names.
        (produce(13, 0, 1, &[""], 9_000), StopReason::UnsupportedVersion),
    ] {
        let outcome = pass(filtered(&mut [0; 1024]), &request, &[], 700);
        assert_eq!((reason(&outcome), outcome.broker), (Some(expected), Vec::new()));
    }
}

#[test]
fn another_definition_of_a_request_does_not_pass() {
    use kafka_codec::define::since;
    message! {
        /// Has the key of Produce, but other fields.
        #[api(0, Request, response = OwnResponse, versions = 0..=3)]
        pub struct OwnRequest<'a> {
            /// The topic.
            pub name: &'a str = since(0),
        }
    }
    message! {
        /// The response to it.
        #[api(0, Response, versions = 0..=3)]
        pub struct OwnResponse<'a> {}
    }
    let request = encode(3, 0, &OwnRequest { name: "secret", ..Default::default() });
    let mut buffer = [0; 1024];
    let gateway =
        Gateway::new(|_| Some(OwnRequest::API), HOST, &mut buffer).only_topics(&|_| false);
    assert_eq!(reason(&pass(gateway, &request, &[], 700)), Some(StopReason::UnsupportedApi));
}

#[test]
fn a_forbidden_topic_after_a_large_allowed_one_keeps_the_request_incomplete() {
    for (version, chunk) in
        [3, 12].into_iter().flat_map(|version| CHUNKS.map(|chunk| (version, chunk)))
    {
        let allowed = produce(version, 0, 0, &["plant.a"], 10);
        let requests =
            [&allowed[..], &produce(version, 1, 1, &["plant.a", "secret"], 5_000)].concat();
        let outcome = pass(filtered(&mut [0; 1024]), &requests, &[], chunk);
        assert_eq!(frames(&outcome.broker), [&allowed[4..]]);
        assert!(!outcome.broker.windows(3).any(|bytes| bytes == b"sec"));
        let text = format!("Produce v{version} request: the filter forbids one of its topics");
        assert_eq!(outcome.stop.unwrap().to_string(), text);
    }
}

#[test]
fn unusual_encodings_hide_no_topic() {
    let header = b"\0\0\0\x09\0\0\0\0\xff\xff\0";
    let (fields, rest) = (b"\0\x01\0\0\0\0\x02", b"\x01\0\0");
    for (transactional_id, name) in [
        (&b"\0"[..], &b"\x87\x80\x80\x80\0secret"[..]),
        // Java drops the bits above the 32nd.
        (b"\0", b"\x87\x80\x80\x80\x70secret"),
        // Any negative length is null.
        (b"\xf0\xff\xff\xff\x0f", b"\x07secret"),
        // Java reads another name than these bytes.
        (b"\0", b"\x08plant.\xff"),
    ] {
        let request = with_size(&[header, transactional_id, fields, name, rest]);
        assert_eq!(java::topics(&request[4..]).unwrap().names.len(), 1);
        for chunk in CHUNKS {
            let outcome = pass(filtered(&mut [0; 1024]), &request, &[], chunk);
            assert_eq!(
                (reason(&outcome), outcome.broker),
                (Some(StopReason::ForbiddenTopic), Vec::new())
            );
        }
    }
}

#[test]
fn unknown_tags_in_a_request_pass_only_without_a_filter() {
    let (start, tag) = (b"\0\0\0\x09\0\0\0\0\xff\xff", b"\x01\x05\x02ab");
    let topic = b"\0\0\x01\0\0\0\0\x02\x08plant.a\x01";
    for request in
        [with_size(&[start, tag, topic, b"\0\0"]), with_size(&[start, b"\0", topic, tag, b"\0"])]
    {
        assert_eq!(pass(gateway(&mut [0; 1024]), &request, &[], 7).broker, request);
        assert_eq!(
            reason(&pass(filtered(&mut [0; 1024]), &request, &[], 7)),
            Some(StopReason::UnknownTag(5))
        );
    }
}

#[test]
fn only_the_empty_tag_of_librdkafka_2_2_passes() {
    let run = |version: u8, header_tags: &[u8], body: &[u8]| {
        let request = with_size(&[&[0, 3, 0, version], b"\0\0\0\0\xff\xff", header_tags, body]);
        let outcome = pass(filtered(&mut [0; 1024]), &request, &[], 1);
        assert!(outcome.stop.is_some() || outcome.broker == request);
        reason(&outcome)
    };
    assert_eq!(run(9, b"\0", b"\0\0\0\0\x01\0\0\0"), None);
    for (version, header_tags, body, tag) in [
        (10, &b"\0"[..], &b"\0\0\0\0\x01\0\0\0"[..], 0),
        (9, b"\0", b"\0\0\0\0\x01\x01\0\0", 1),
        (9, b"\0", b"\0\0\0\0\x01\0\x01\0", 0),
        (9, b"\x01\0\0", b"\0\0\0\0\0", 0),
        (9, b"\0", b"\x02\x08plant.a\x01\0\0\0\0\0\0", 0),
    ] {
        assert_eq!(run(version, header_tags, body), Some(StopReason::UnknownTag(tag)));
    }
    let produce = with_size(&[b"\0\0\0\x09\0\0\0\0\xff\xff\0\0\0\x01\0\0\0\0\x01\x01\0\0"]);
    let outcome = pass(filtered(&mut [0; 1024]), &produce, &[], 1);
    assert_eq!(reason(&outcome), Some(StopReason::UnknownTag(0)));
}

#[test]
fn maintenance_passes_only_after_its_call_and_only_for_allowed_topics() {
    let configs = |resource_type, resource_name| {
        let resources =
            [DescribeConfigsResource { resource_type, resource_name, ..Default::default() }];
        encode(
            4,
            0,
            &DescribeConfigsRequest { resources: (&resources).into(), ..Default::default() },
        )
    };
    let purge = |name| {
        let topics = [DeleteRecordsTopic { name, ..Default::default() }];
        encode(2, 0, &DeleteRecordsRequest { topics: (&topics).into(), ..Default::default() })
    };
    let (topic, broker) = (ConfigResource::TOPIC, ConfigResource::BROKER);
    for (request, expected) in [
        (configs(topic, "1"), None),
        (purge("1"), None),
        (configs(topic, "secret"), Some(StopReason::ForbiddenTopic)),
        (purge("secret"), Some(StopReason::ForbiddenTopic)),
        (configs(broker, "1"), Some(StopReason::ForbiddenResource(broker))),
    ] {
        let mut buffer = [0; 1024];
        let mut gateway = gateway(&mut buffer).only_topics(&|topic| topic == "1");
        // The filter overrules the program.
        let inspect = |event: &kafka_codec::Event<'_, '_>| {
            Ok(event.get(DescribeConfigsResource::resource_type).map(|_| broker.into()))
        };
        let outcome = link::run(&mut gateway, &request, &[], || 3, inspect);
        assert_eq!(reason(&outcome), Some(StopReason::UnsupportedApi));

        gateway.reset();
        let outcome =
            link::run(&mut gateway.allow_topic_maintenance(), &request, &[], || 3, inspect);
        assert_eq!(reason(&outcome), expected);
        assert_eq!(outcome.broker, if expected.is_none() { request } else { Vec::new() });
    }
}

#[test]
fn the_configs_of_a_broker_stay_refused_if_a_topic_has_its_id_as_a_name() {
    let [topic, broker] = [ConfigResource::TOPIC, ConfigResource::BROKER].map(|resource_type| {
        DescribeConfigsResource { resource_type, resource_name: "1", ..Default::default() }
    });
    for resources in [&[broker][..], &[topic, broker]] {
        let body = DescribeConfigsRequest { resources: resources.into(), ..Default::default() };
        for (version, chunk) in [(1, 1), (1, 1024), (4, 1), (4, 1024)] {
            let mut buffer = [0; 1024];
            let gateway = gateway(&mut buffer).only_topics(&|topic| topic == "1");
            // The program changes no value here, so the gateway ignores all events that it can.
            let request = encode(version, 0, &body);
            let outcome = pass(gateway.allow_topic_maintenance(), &request, &[], chunk);
            assert_eq!(
                reason(&outcome),
                Some(StopReason::ForbiddenResource(ConfigResource::BROKER))
            );
            assert!(outcome.broker.is_empty());
        }
    }
}

#[test]
fn a_consumer_cannot_resolve_the_id_of_a_forbidden_topic_in_its_assignment() {
    let assigned = [("secret", Uuid([1; 16])), ("plant.a", Uuid([2; 16]))];
    let topics = assigned.map(|(name, topic_id)| MetadataResponseTopic {
        name: Some(name),
        topic_id,
        ..Default::default()
    });
    let response =
        [encode(12, 0, &MetadataResponse { topics: (&topics).into(), ..Default::default() })];
    // librdkafka sends null as the name, and Java an empty string.
    for (name, chunk) in [None, Some("")].into_iter().flat_map(|name| CHUNKS.map(|it| (name, it))) {
        let ids = assigned.map(|(_, topic_id)| MetadataRequestTopic {
            topic_id,
            name,
            ..Default::default()
        });
        let request = MetadataRequest { topics: Some((&ids).into()), ..Default::default() };
        let outcome = pass(filtered(&mut [0; 1024]), &encode(12, 0, &request), &response, chunk);
        let body = body_of::<MetadataResponse>(12, &outcome.client);
        let got = Vec::from_iter(MetadataResponse::decode(12, body).unwrap().topics.iter());
        let forbidden = MetadataResponseTopic { error_code: 29, topic_id: Uuid::ZERO, ..topics[0] };
        assert_eq!(got, [forbidden, topics[1]]);
    }
}

#[test]
fn the_records_of_a_forbidden_topic_in_a_fetch_session_do_not_pass() {
    let partitions = [PartitionData { records: Some(Records(&[7; 9_000])), ..Default::default() }];
    let topics = [FetchableTopicResponse {
        topic: "secret",
        partitions: (&partitions).into(),
        ..Default::default()
    }];
    let response =
        encode(12, 0, &FetchResponse { responses: (&topics).into(), ..Default::default() });
    let request = encode(12, 0, &FetchRequest { session_id: 5, ..Default::default() });
    let outcome = pass(filtered(&mut [0; 1024]), &request, &[response], 700);
    let stop = outcome.stop.unwrap();
    assert_eq!(
        (stop.api_key, stop.role, stop.reason),
        (ApiKey::FETCH, Role::Response, StopReason::ForbiddenTopic)
    );
    assert!(outcome.client.is_empty());
}

#[test]
fn metadata_requests_create_no_forbidden_topic() {
    let request = |version, name, allow_auto_topic_creation| {
        let topics = [MetadataRequestTopic { name: Some(name), ..Default::default() }];
        let topics = Some((&topics).into());
        encode(
            version,
            0,
            &MetadataRequest { topics, allow_auto_topic_creation, ..Default::default() },
        )
    };
    let run = |request: Vec<u8>| {
        // The filter overrules the program.
        let inspect = |event: &kafka_codec::Event<'_, '_>| {
            Ok(event.get(MetadataRequest::allow_auto_topic_creation).map(|_| true.into()))
        };
        link::run(&mut filtered(&mut [0; 1024]), &request, &[], || 3, inspect)
    };
    assert_eq!(run(request(4, "plant.a", false)).broker, request(4, "plant.a", true));
    assert_eq!(run(request(4, "secret", true)).broker, request(4, "secret", false));
    assert_eq!(reason(&run(request(3, "secret", true))), Some(StopReason::ForbiddenTopic));
    let not_utf8 = request(4, "plant.?", true)
        .iter()
        .map(|byte| if *byte == b'?' { 0xff } else { *byte })
        .collect();
    assert_eq!(reason(&run(not_utf8)), Some(StopReason::ForbiddenTopic));
}

/// Returns the error code and the number of partitions of each topic that the client gets, and the size of its padding.
fn described(
    version: i16,
    brokers: i32,
    topics: &[(&str, usize)],
    chunk: usize,
) -> (Vec<(i16, usize)>, usize) {
    let response = metadata(version, brokers, "broker", topics);
    let request = metadata_request_for(version, &["secret"]);
    let outcome = pass(filtered(&mut [0; 4096]), &request, &[response], chunk);
    let body = body_of::<MetadataResponse>(version, &outcome.client);
    let got = MetadataResponse::decode(version, body).unwrap();
    let bare = MetadataResponse { unknown_tagged_fields: TaggedFields::None, ..got };
    let topics = got.topics.iter().map(|topic| (topic.error_code, topic.partitions.len()));
    (topics.collect(), body.len() - bare.encoded_len(version).unwrap())
}

#[test]
fn a_forbidden_topic_has_an_error_and_no_partitions() {
    for (version, chunk) in
        [4, 12].into_iter().flat_map(|version| CHUNKS.map(|chunk| (version, chunk)))
    {
        let topics = [("secret", 1_000), ("plant.a", 300)];
        assert_eq!(described(version, 3, &topics, chunk), (vec![(29, 0), (0, 300)], 0));
        assert_eq!(described(version, 200, &topics, chunk).0, [(29, 0), (0, 300)]);
    }
    assert_eq!(described(12, 3, &[("plant.a", 300), ("secret", 2)], 700).0, [(0, 300), (29, 0)]);
}

#[test]
fn a_forbidden_topic_adds_no_trailing_zeros_wherever_the_buffer_ends() {
    let mut kept = 0;
    for (count, len) in (130..140).flat_map(|count| (1..=18).map(move |len| (count, len))) {
        let (topics, padding) = described(4, 1, &[("plant.a", count), (&"s".repeat(len), 2)], 700);
        assert_eq!((topics[1].0, padding), (29, 0));
        kept += topics[1].1 / 2;
    }
    assert!((1..180).contains(&kept), "the buffer does not end near the forbidden topic");
}
