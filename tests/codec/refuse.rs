//! Refusals of every API and version, of malformed requests, and into buffers that are too small.
//! `tools/conformance/oracle/compare` compares them with those of Kafka's own classes.
#![cfg(all(feature = "inspect", feature = "std"))]

use kafka_codec::api::alter_client_quotas::AlterClientQuotasResponse;
use kafka_codec::api::alter_client_quotas::{AlterClientQuotasRequest, request, response};
use kafka_codec::api::delete_topics::{
    DeletableTopicResult, DeleteTopicState, DeleteTopicsRequest, DeleteTopicsResponse,
};
use kafka_codec::api::describe_configs::{
    DescribeConfigsRequest, DescribeConfigsResource, DescribeConfigsResponse, DescribeConfigsResult,
};
use kafka_codec::api::fetch::{
    FetchPartition, FetchRequest, FetchResponse, FetchTopic, FetchableTopicResponse,
    ForgottenTopic, PartitionData,
};
use kafka_codec::api::kip_179::{
    alter_topics::AlterTopicsRequest, replica_status::ReplicaStatusRequest,
};
use kafka_codec::api::metadata::{
    MetadataRequest, MetadataRequestTopic, MetadataResponse, MetadataResponseTopic,
};
use kafka_codec::api::produce::{ProduceRequest, ProduceResponse};
use kafka_codec::api::write_txn_markers::{
    WritableTxnMarker, WritableTxnMarkerPartitionResult, WritableTxnMarkerResult,
    WritableTxnMarkerTopic, WritableTxnMarkerTopicResult, WriteTxnMarkersRequest,
    WriteTxnMarkersResponse,
};
use kafka_codec::api::{MESSAGES, find, find_api};
use kafka_codec::frame::{self, RequestHeader, ResponseHeader};
use kafka_codec::inspect::smallest_frame;
use kafka_codec::schema::{MessageSchema, Role};
use kafka_codec::{
    ApiKey, Array, Decoder, Edit, ErrorCode, ErrorKind, EventKind, Message, Mode, Records, Request,
    Uuid, Value, patch, transcode,
};

const ERROR: ErrorCode = ErrorCode::TopicAuthorizationFailed;

/// Returns the smallest request of each API and version, without its size.
fn requests() -> impl Iterator<Item = (&'static MessageSchema, i16, Vec<u8>)> {
    let requests = MESSAGES.iter().filter(|schema| schema.role == Role::Request);
    requests.flat_map(|schema| {
        schema.versions.iter().map(move |version| {
            let mut buffer = vec![0; 1_000];
            let len = smallest_frame(schema, version, &mut buffer).expect("fits");
            let mut frame = buffer[4..len].to_vec();
            // Produce requests with acks 0 get no answer.
            let body = decode_request(&frame).expect("decodes").body_offset as usize;
            patch(schema, version, &mut frame[body..], |event| {
                event.get(ProduceRequest::acks).map(|_| Value::I16(-1))
            })
            .expect("decodes");
            (schema, version, frame)
        })
    })
}

#[test]
fn each_response_is_valid_and_contains_the_error() {
    for (schema, version, request) in requests() {
        let request = decode_request(&request).expect("decodes");
        let mut buffer = vec![0xa5; 1_000];
        let frame = request.refuse(ERROR, &mut buffer).expect("fits").to_vec();
        let response = find(schema.api_key, Role::Response).expect("there is a response");
        let mut body =
            frame::decode_response(response, version, &frame[4..]).expect("decodes").body;
        let mut decoder = Decoder::with_mode(Mode::Strict, response, version, body.len()).unwrap();
        let mut errors = 0;
        while let Some(event) = decoder.next(&mut body).expect("is valid") {
            if let EventKind::I16(_, code) = event.kind
                && event.name().ends_with("error_code")
            {
                assert_eq!(code, ERROR.code());
                errors += 1;
            }
        }
        // These versions can report errors only for directories.
        let cannot_tell = schema.api_key == ApiKey::DESCRIBE_LOG_DIRS && version < 3;
        assert_eq!(errors == 0, cannot_tell, "{} {version}", response.name());

        for room in 0..frame.len() {
            let error = request.refuse(ERROR, &mut buffer[..room]).expect_err("is too small");
            assert_eq!(error.needed(), Some(frame.len()), "{} {version}", response.name());
        }
    }
}

/// librdkafka cannot parse a Fetch response with null records.
#[test]
fn records_are_empty_instead_of_null() {
    assert_eq!(PartitionData::default().records, Some(Records(&[])));
    let mut with_records = vec![];
    for (schema, version, request) in requests() {
        let request = decode_request(&request).expect("decodes");
        let mut buffer = [0xa5; 1_000];
        let frame = request.refuse(ERROR, &mut buffer).expect("fits");
        let response = find(schema.api_key, Role::Response).expect("there is a response");
        let mut body =
            frame::decode_response(response, version, &frame[4..]).expect("decodes").body;
        let mut decoder = Decoder::with_mode(Mode::Strict, response, version, body.len()).unwrap();
        while let Some(event) = decoder.next(&mut body).expect("is valid") {
            if event.name() == "records" {
                assert!(!matches!(event.kind, EventKind::Null(_)), "{} {version}", response.name());
                with_records.push(schema.api_key);
            }
        }
    }
    assert!(with_records.contains(&ApiKey::FETCH));
}

#[test]
fn parts_are_listed_as_in_the_request() {
    let named = MetadataRequestTopic { name: Some("orders"), ..Default::default() };
    let topics = [named, MetadataRequestTopic { name: Some("readings"), ..Default::default() }];
    let request = MetadataRequest { topics: Some(Array::Items(&topics)), ..Default::default() };
    let header = RequestHeader::of(&MetadataRequest::SCHEMA, 1, 7, None);
    let mut buffer = [0; 100];
    let frame = frame::encode_request(&header, &request, &mut buffer).expect("fits");
    let request = decode_request(&frame[4..]).expect("decodes");
    let expected = b"\0\0\0\x30\0\0\0\x07\0\0\0\0\xff\xff\xff\xff\0\0\0\x02\
        \0\x1d\0\x06orders\0\0\0\0\0\0\x1d\0\x08readings\0\0\0\0\0";
    assert_eq!(request.refuse(ERROR, &mut [0; 100]), Ok(&expected[..]));
}

/// Checks that the refusal of `request` has the same bytes as `expected`.
fn check<'q, 'r>(version: i16, request: &impl Message<'q>, expected: &impl Message<'r>) {
    fn schema<'a, M: Message<'a>>(_: &M) -> &'static MessageSchema {
        const { &M::SCHEMA }
    }
    let header = RequestHeader::of(schema(request), version, 7, None);
    let (mut sent, mut refused, mut encoded) = ([0; 200], [0; 200], [0; 200]);
    let frame = frame::encode_request(&header, request, &mut sent).expect("fits");
    let refusal = decode_request(&frame[4..]).and_then(|r| r.refuse(ERROR, &mut refused));
    let header = ResponseHeader { correlation_id: 7, ..Default::default() };
    let expected_frame = frame::encode_response(version, &header, expected, &mut encoded);
    assert_eq!(refusal, expected_frame, "{} {version}", schema(request).name());
}

#[test]
fn fetch_requests_are_refused_by_partition_up_to_version_12() {
    let partitions = [3, 5].map(|partition| FetchPartition { partition, ..Default::default() });
    let topics =
        [FetchTopic { topic: "t", partitions: (&partitions).into(), ..Default::default() }];
    let forgotten = [ForgottenTopic { topic: "old", ..Default::default() }];
    let request = FetchRequest {
        topics: (&topics).into(),
        forgotten_topics_data: (&forgotten).into(),
        ..Default::default()
    };
    let error_code = ERROR.code();
    let partitions = [3, 5].map(|partition_index| PartitionData {
        partition_index,
        error_code,
        high_watermark: -1,
        ..Default::default()
    });
    let partitions = (&partitions).into();
    let responses = [FetchableTopicResponse { topic: "t", partitions, ..Default::default() }];
    let whole = FetchResponse { error_code, ..Default::default() };
    check(12, &request, &FetchResponse { responses: (&responses).into(), ..whole });
    check(13, &request, &whole);
}

#[test]
fn each_part_has_the_key_that_it_has_in_the_request() {
    let (error_code, topic_id) = (ERROR.code(), Uuid([7; 16]));

    // Version 10 requests can name a topic by its id, but version 10 responses have no null for its name.
    let topics = [MetadataRequestTopic { name: None, topic_id, ..Default::default() }];
    let request = MetadataRequest { topics: Some((&topics).into()), ..Default::default() };
    for (version, name) in [(10, Some("")), (12, None), (13, None)] {
        let topic = MetadataResponseTopic { error_code, name, topic_id, ..Default::default() };
        let error_code = if version < 13 { 0 } else { error_code };
        let topics = [topic];
        let topics = (&topics).into();
        check(version, &request, &MetadataResponse { error_code, topics, ..Default::default() });
    }

    let topics = [DeleteTopicState { name: None, topic_id, ..Default::default() }];
    let topics = (&topics).into();
    let names = ["a", "b"];
    let request =
        DeleteTopicsRequest { topics, topic_names: (&names).into(), ..Default::default() };
    let responses = names.map(|name| DeletableTopicResult {
        name: Some(name),
        error_code,
        ..Default::default()
    });
    let responses = (&responses).into();
    let by_name = DeleteTopicsRequest { topics: Array::EMPTY, ..request };
    check(5, &by_name, &DeleteTopicsResponse { responses, ..Default::default() });
    let responses =
        [DeletableTopicResult { name: None, topic_id, error_code, ..Default::default() }];
    let responses = (&responses).into();
    check(6, &request, &DeleteTopicsResponse { responses, ..Default::default() });

    let (resource_type, resource_name) = (2, "orders");
    let resources =
        [DescribeConfigsResource { resource_type, resource_name, ..Default::default() }];
    let resources = (&resources).into();
    let results = [DescribeConfigsResult {
        error_code,
        error_message: None,
        resource_type,
        resource_name,
        ..Default::default()
    }];
    let results = (&results).into();
    check(
        4,
        &DescribeConfigsRequest { resources, ..Default::default() },
        &DescribeConfigsResponse { results, ..Default::default() },
    );
}

#[test]
fn nested_parts_keep_their_keys() {
    let error_code = ERROR.code();
    let topics = [WritableTxnMarkerTopic {
        name: "t",
        partition_indexes: (&[4, 6]).into(),
        ..Default::default()
    }];
    let topics = (&topics).into();
    let markers = [WritableTxnMarker { producer_id: 1 << 40, topics, ..Default::default() }];
    let request = WriteTxnMarkersRequest { markers: (&markers).into(), ..Default::default() };
    let partitions = [4, 6].map(|partition_index| WritableTxnMarkerPartitionResult {
        partition_index,
        error_code,
        ..Default::default()
    });
    let partitions = (&partitions).into();
    let topics = [WritableTxnMarkerTopicResult { name: "t", partitions, ..Default::default() }];
    let topics = (&topics).into();
    let markers = [WritableTxnMarkerResult { producer_id: 1 << 40, topics, ..Default::default() }];
    let markers = (&markers).into();
    check(1, &request, &WriteTxnMarkersResponse { markers, ..Default::default() });

    // The key of a quota is a list: here the default quota of a client for a user.
    let entity = [("user", Some("alice")), ("client-id", None)];
    let asked = entity.map(|(entity_type, entity_name)| request::EntityData {
        entity_type,
        entity_name,
        ..Default::default()
    });
    let entries = [request::EntryData { entity: (&asked).into(), ..Default::default() }];
    let request = AlterClientQuotasRequest { entries: (&entries).into(), ..Default::default() };
    let refused = entity.map(|(entity_type, entity_name)| response::EntityData {
        entity_type,
        entity_name,
        ..Default::default()
    });
    let entries = [response::EntryData {
        error_code,
        error_message: None,
        entity: (&refused).into(),
        ..Default::default()
    }];
    let entries = (&entries).into();
    check(1, &request, &AlterClientQuotasResponse { entries, ..Default::default() });
}

#[test]
fn produce_requests_with_acks_0_get_no_refusal() {
    let header = RequestHeader::of(&ProduceRequest::SCHEMA, 9, 7, None);
    let mut buffer = [0; 100];
    let request = ProduceRequest { acks: 0, ..Default::default() };
    let frame = frame::encode_request(&header, &request, &mut buffer).expect("fits");
    let request = decode_request(&frame[4..]).expect("decodes");
    assert_eq!(request.refuse(ERROR, &mut [0; 100]), Ok(&[][..]));
    assert!(request.respond(&ProduceResponse::default(), &mut [0; 100]).is_ok());
}

#[test]
fn truncated_parts_are_errors() {
    let (mut whole, mut truncated) = (0, 0);
    for (schema, _, request) in requests() {
        let begin = decode_request(&request).expect("decodes").body_offset as usize;
        for end in begin..request.len() {
            let request = decode_request(&request[..end]).expect("has a complete header");
            let name = schema.name();
            match request.refuse(ERROR, &mut [0; 1_000]) {
                Ok(_) => whole += 1,
                Err(error) => {
                    truncated += 1;
                    assert!((begin..=end).contains(&(error.offset as usize)), "{name}: {error}");
                }
            }
        }
    }
    // Responses with a field for the error do not depend on the body.
    assert!(whole > 1_000 && truncated > 1_000, "{whole}, {truncated}");
}

/// After this error, clients read the response in version 0.
#[test]
fn an_unsupported_version_of_api_versions_is_refused_in_version_0() {
    for (schema, _, request) in
        requests().filter(|(schema, ..)| schema.api_key == ApiKey::API_VERSIONS)
    {
        let request = decode_request(&request).expect("decodes");
        let expected =
            [&b"\0\0\0\x10\0\0\0\0\0\x23\0\0\0\x01\0\x12\0\0\0"[..], &[schema.max_negotiated]]
                .concat();
        let mut buffer = [0; 100];
        let refusal = request.refuse(ErrorCode::UnsupportedVersion, &mut buffer);
        assert_eq!(refusal, Ok(&expected[..]));
    }
}

/// The response stays in proportion to the request, and has no more elements than the request has bytes.
#[test]
fn changed_bytes_are_refused_or_errors() {
    for (schema, version, request) in requests() {
        let begin = decode_request(&request).expect("decodes").body_offset as usize;
        for at in begin..request.len() {
            for byte in [0x01, 0x7f, 0x80, 0xff] {
                let mut request = request.clone();
                request[at] = byte;
                let request = decode_request(&request).expect("has a complete header");
                let whole = request.refuse(ERROR, &mut [0; 10_000]).map(<[u8]>::len);
                let name = schema.name();
                match whole {
                    Ok(len) => assert!(len < 100 + 100 * request.body.len(), "{name} {version}"),
                    Err(error) => assert!(
                        error.needed().is_none() && error.kind != ErrorKind::FieldOrder,
                        "{name} {version}: {error}"
                    ),
                }
            }
        }
    }
}

/// Returns a request with one element in each array, in which all numbers, strings and ids differ, without its size.
fn distinct(schema: &MessageSchema, version: i16) -> Vec<u8> {
    let (mut smallest, mut body) = (vec![0; 1_000], vec![0; 4_000]);
    let len = kafka_codec::inspect::smallest(schema, version, &mut smallest).unwrap();
    let texts: Vec<_> = (0..=u8::MAX).map(|number| format!("text {number}")).collect();
    let mut number = 40;
    let len = transcode(schema, version, &smallest[..len], &mut body, |event| {
        number += 1;
        Edit::Replace(match event.kind {
            EventKind::I8(..) => Value::I8(number as i8),
            EventKind::I16(..) => Value::I16(number.into()),
            EventKind::I32(..) => Value::I32(number.into()),
            EventKind::I64(..) => Value::I64(number.into()),
            EventKind::Uuid(..) => Value::Uuid(Uuid([number; 16])),
            EventKind::Str(..) => Value::Str(&texts[usize::from(number)]),
            _ => return Edit::Keep,
        })
    });
    let header = RequestHeader::of(schema, version, 7, None);
    let header = header.encode_to_vec(schema.header_version(version).unwrap());
    [&header.unwrap(), &body[..len.unwrap()]].concat()
}

/// Returns the name and the value of each number, string and id in the arrays of a message.
fn values_in_arrays(
    schema: &MessageSchema,
    version: i16,
    mut body: &[u8],
) -> Vec<(&'static str, String)> {
    let (mut decoder, mut values) =
        (Decoder::new(schema, version, body.len()).unwrap(), Vec::new());
    while let Some(event) = decoder.next(&mut body).unwrap() {
        use EventKind::{I8, I16, I32, I64, Str, Uuid};
        if event.index().is_some()
            && matches!(event.kind, I8(..) | I16(..) | I32(..) | I64(..) | Str(..) | Uuid(..))
        {
            values.push((event.name(), format!("{:#}", event.kind)));
        }
    }
    values
}

#[test]
fn refusals_of_every_api_repeat_each_identifying_field() {
    let kafka = MESSAGES.iter().filter(|schema| schema.role == Role::Request);
    let kafka = kafka.map(|schema| find_api(schema.api_key).unwrap());
    // In a response, these are results, although the request has a field of the same name.
    let results =
        ["leader_epoch", "log_start_offset", "num_partitions", "replication_factor", "timestamp"];
    // These identify a part by any name that the request has for it.
    let is_id = |name: &str| {
        name.contains("name") || name.contains("partition") || name == "topic" || name == "index"
    };
    let mut repeated = 0;
    for api in kafka.chain([AlterTopicsRequest::API, ReplicaStatusRequest::API]) {
        for version in api.request.versions.iter() {
            let request = distinct(api.request, version);
            let request = frame::decode_request_with(&request, |_| Some(api)).unwrap();
            let mut buffer = [0; 1_000];
            let refusal = request.refuse(ERROR, &mut buffer).unwrap();
            let refusal = frame::decode_response(api.response, version, &refusal[4..]).unwrap();
            let asked = values_in_arrays(api.request, version, request.body);
            for (name, value) in values_in_arrays(api.response, version, refusal.body) {
                let place = format!("{name} of {} {version}", api.response.name());
                if results.contains(&name)
                    || name.ends_with("error_code")
                    || name == "assignor_name"
                {
                    continue;
                } else if asked.iter().any(|asked| asked.0 == name) {
                    assert!(asked.contains(&(name, value)), "{place}");
                } else if is_id(name) {
                    assert!(asked.iter().any(|asked| asked.1 == value), "{place}");
                } else {
                    continue;
                }
                repeated += 1;
            }
        }
    }
    assert!(repeated > 200, "{repeated}");
}

#[test]
fn a_request_without_its_body_is_refused_only_if_the_response_needs_none() {
    let (mut refused, mut bodiless) = (0, 0);
    for (schema, _, bytes) in requests() {
        let stream = [&(bytes.len() as u32).to_be_bytes(), &bytes[..]].concat();
        let (mut decoder, mut stream) = (frame::RequestDecoder::new(1_000), &stream[..]);
        decoder.front(&mut stream).unwrap();
        let mut request =
            decoder.header(&mut stream, find_api(schema.api_key).unwrap()).unwrap().unwrap();
        let (whole, mut buffer) = (decode_request(&bytes).unwrap(), [0; 1_000]);
        let expected = whole.refuse(ERROR, &mut buffer);
        match request.refuse(ERROR, &mut [0; 1_000]) {
            Ok(refusal) => {
                assert_eq!(Ok(refusal), expected);
                refused += 1;
            }
            Err(error) => {
                assert!(error.to_string().contains("RequestDecoder"), "{error}");
                bodiless += 1;
            }
        }
        if schema.api_key == ApiKey::PRODUCE {
            let error = request.decode::<ProduceRequest<'_>>().unwrap_err();
            assert!(error.to_string().contains("RequestDecoder"), "{error}");
        }
        request.body = decoder.body(&mut stream);
        assert_eq!(request.refuse(ERROR, &mut [0; 1_000]), expected);
    }
    assert!(refused > 100 && bodiless > 100, "{refused}, {bodiless}");
}

/// Splits a request in any version.
fn decode_request(frame: &[u8]) -> kafka_codec::Result<frame::Frame<'_, RequestHeader<'_>>> {
    frame::decode_request_with(frame, find_api)
}
