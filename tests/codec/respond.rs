//! Answers to requests: known bytes, buffers of every size, and answers that do not belong to the request.

use kafka_codec::api::api_versions::{ApiVersion, ApiVersionsRequest, ApiVersionsResponse};
use kafka_codec::api::heartbeat::{HeartbeatRequest, HeartbeatResponse};
use kafka_codec::api::metadata::{MetadataRequest, MetadataResponse, MetadataResponseTopic};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, ProduceResponse};
use kafka_codec::frame::{self, Frame, RequestHeader, RequestIds};
use kafka_codec::record::{
    Attributes, BatchHeader, BatchOptions, Record, RecordBatchMut, encode_batch,
};
use kafka_codec::{ApiKey, Array, Encoder, Error, ErrorCode, ErrorKind, Records, Request, Result};

/// Encodes a request, and passes it to `test` as a server receives it.
fn received<R: Request<'static>>(
    version: i16,
    request: &R,
    test: impl FnOnce(Frame<'_, RequestHeader<'_>>),
) {
    let header = RequestHeader::of(&R::SCHEMA, version, 0x0102_0304, Some("id"));
    let mut buffer = [0; 128];
    let frame = frame::encode_request(&header, request, &mut buffer).expect("fits");
    test(frame::decode_request_with(&frame[4..], |_| Some(R::API)).expect("decodes"));
}

/// The fields of a Metadata response with two topics.
fn fill(response: &mut Encoder<'_>) -> Result<()> {
    response.put(MetadataResponse::controller_id, 5)?;
    response.each(MetadataResponse::topics, ["a", "b"], |response, name| {
        response.put(MetadataResponseTopic::name, name)
    })
}

#[test]
fn responses_have_known_bytes() {
    let (request, response) = (HeartbeatRequest::default(), HeartbeatResponse::default());
    let flexible = b"\0\0\0\x0c\x01\x02\x03\x04\0\0\0\0\0\0\0\0";
    for (version, expected) in [
        (0, &b"\0\0\0\x06\x01\x02\x03\x04\0\0"[..]),
        (1, b"\0\0\0\x0a\x01\x02\x03\x04\0\0\0\0\0\0"),
        (4, flexible),
    ] {
        received(version, &request, |request| {
            let mut buffer = [0xa5; 20];
            assert_eq!(request.respond(&response, &mut buffer), Ok(expected));
            assert!(buffer[expected.len()..].iter().all(|byte| *byte == 0xa5));
            let mut buffer = [0xa5; 20];
            assert_eq!(request.respond_with(&mut buffer, |_| Ok(())), Ok(expected));
            assert!(buffer[expected.len()..].iter().all(|byte| *byte == 0xa5));
        });
    }
    // The header of ApiVersions responses is never flexible.
    received(3, &ApiVersionsRequest::default(), |request| {
        let expected = b"\0\0\0\x0c\x01\x02\x03\x04\0\0\x01\0\0\0\0\0";
        let response = ApiVersionsResponse::default();
        assert_eq!(request.respond(&response, &mut [0; 20]), Ok(&expected[..]));
        assert_eq!(request.respond_with(&mut [0; 20], |_| Ok(())), Ok(&expected[..]));
    });
}

#[test]
fn the_size_of_a_frame_is_known_before_it_is_written() {
    let topics =
        ["a", "b"].map(|name| MetadataResponseTopic { name: Some(name), ..Default::default() });
    let topics = Array::Items(&topics);
    let response = MetadataResponse { controller_id: 5, topics, ..Default::default() };
    for version in [1, 8, 9, 12] {
        received(version, &MetadataRequest::default(), |request| {
            let mut buffer = [0; 128];
            let expected = request.respond(&response, &mut buffer).expect("fits");
            assert_eq!(request.response_len(&response), Ok(expected.len()));
            for room in 0..expected.len() {
                let mut buffer = vec![0xa5; room];
                let error = request.respond(&response, &mut buffer).expect_err("is too small");
                assert_eq!(error.needed(), Some(expected.len()));
                let error = request.respond_with(&mut buffer, fill).expect_err("is too small");
                assert_eq!(error.needed(), Some(expected.len()));
                // A program that ignores the error does not send a frame with a wrong size.
                assert!(buffer.iter().take(4).all(|byte| *byte == 0));
            }
            let mut exact = vec![0xa5; expected.len()];
            assert_eq!(request.respond_with(&mut exact, fill), Ok(expected));
        });
    }
}

#[test]
fn a_response_of_another_api_is_refused() {
    received(4, &HeartbeatRequest::default(), |request| {
        let mut buffer = [0xa5; 128];
        let kind = ErrorKind::WrongMessage { api_key: ApiKey::METADATA };
        let wrong = MetadataResponse::default();
        assert_eq!(request.respond(&wrong, &mut buffer), Err(Error::new(kind, 0)));
        assert_eq!(request.response_len(&wrong), Err(Error::new(kind, 0)));
        assert_eq!(buffer, [0xa5; 128]);
        let error = request.respond_with(&mut buffer, fill).expect_err("has no such field");
        assert_eq!(
            (error.kind, error.field, error.offset),
            (ErrorKind::FieldOrder, MetadataResponse::controller_id.id(), 9)
        );
        assert_eq!(buffer[..4], [0; 4]);
    });
}

#[test]
fn a_value_that_the_version_lacks_is_refused() {
    received(1, &MetadataRequest::default(), |request| {
        let response = MetadataResponse { cluster_authorized_operations: 8, ..Default::default() };
        let error = request.respond(&response, &mut [0; 64]).expect_err("is not in the version");
        assert_eq!(error.kind, ErrorKind::NotInVersion);
        assert_eq!(request.response_len(&response), Err(error));
    });
}

#[test]
fn produce_requests_with_acks_0_get_empty_answers() {
    for version in 3..=13 {
        for transactional_id in [None, Some(""), Some("payments")] {
            for acks in [-1, 0, 1] {
                let request = ProduceRequest { transactional_id, acks, ..Default::default() };
                received(version, &request, |request| {
                    assert_eq!(request.is_answered(), acks != 0);
                    let response = ProduceResponse::default();
                    let frame = request.respond(&response, &mut [0; 64]).map(<[u8]>::len);
                    assert_eq!(frame.is_ok_and(|len| len > 0), acks != 0);
                    assert_eq!(request.response_len(&response), frame);
                    let mut calls = 0;
                    let mut buffer = [0; 64];
                    let filled = request.respond_with(&mut buffer, |_| {
                        calls += 1;
                        Ok(())
                    });
                    assert_eq!((filled.map(<[u8]>::len), calls), (frame, 1));
                    assert!(request.respond(&HeartbeatResponse::default(), &mut [0; 64]).is_err());
                });
            }
        }
    }
}

#[test]
fn unsupported_versions_of_api_versions_get_an_answer_and_others_do_not() {
    let apis =
        [ApiVersion::new(ApiKey::METADATA, 1..=12), ApiVersion::new(ApiKey::API_VERSIONS, 1..=4)];
    let ids = |api_key, api_version| RequestIds { api_key, api_version, correlation_id: 7 };
    let answer = b"\0\0\0\x10\0\0\0\x07\0\x23\0\0\0\x01\0\x12\0\x01\0\x04";
    for version in [i16::MIN, -1, 0, 13, 257, i16::MAX] {
        let api_versions = ids(ApiKey::API_VERSIONS, version);
        assert!(!api_versions.is_supported(&apis));
        assert_eq!(api_versions.refuse_version(&apis, &mut [0; 20]), Ok(&answer[..]));
        for room in 0..20 {
            let error = api_versions.refuse_version(&apis, &mut vec![0; room]).unwrap_err();
            assert_eq!(error.needed(), Some(20));
        }
        for (api_key, kind) in [
            (ApiKey::METADATA, ErrorKind::UnsupportedVersion { version }),
            (ApiKey::HEARTBEAT, ErrorKind::UnknownApi { api_key: ApiKey::HEARTBEAT }),
        ] {
            let other = ids(api_key, version);
            assert!(!other.is_supported(&apis));
            let error = other.refuse_version(&apis, &mut [0; 20]).unwrap_err();
            assert_eq!(error.kind, kind);
        }
    }
    for version in 1..=12 {
        assert!(ids(ApiKey::METADATA, version).is_supported(&apis));
        assert_eq!(ids(ApiKey::API_VERSIONS, version).is_supported(&apis), version <= 4);
    }
    let schema = ApiVersionsRequest::API.response;
    let decoded = frame::decode_response(schema, 5, &answer[4..]).expect("decodes");
    let response: ApiVersionsResponse = decoded.decode().expect("decodes");
    assert_eq!(
        (decoded.version, response.api_keys.get(0).map(|api| api.max_version)),
        (0, Some(4))
    );
}

/// Other clients may encode lengths in more bytes than needed.
#[test]
fn acks_0_is_found_after_a_padded_length() {
    let frame = b"\0\0\0\x09\0\0\0\x01\xff\xff\0\x82\x80\0x\0\0\0\0\0\0\x01\0";
    let request =
        frame::decode_request_with(frame, |_| Some(ProduceRequest::API)).expect("decodes");
    let body: ProduceRequest = request.decode().expect("decodes");
    assert_eq!((body.transactional_id, body.acks), (Some("x"), 0));
    assert!(!request.is_answered());
}

/// For Java, a compact string is null if its length is negative as an `i32`.
#[test]
fn acks_0_is_found_after_a_negative_length() {
    let frame = b"\0\0\0\x09\0\0\0\x01\xff\xff\0\xf0\xff\xff\xff\x0f\0\0\0\0\0\0\x01\0";
    let request =
        frame::decode_request_with(frame, |_| Some(ProduceRequest::API)).expect("decodes");
    let body: ProduceRequest = request.decode().expect("decodes");
    assert_eq!((body.transactional_id, body.acks), (None, 0));
    assert!(!request.is_answered());
}

/// A broker would refuse these, or lose records that it has acknowledged.
#[test]
fn wrong_batches_are_not_stored() {
    let mut buffer = [0; 200];
    let records = [b"one", b"two"].map(|value| Record { value: Some(value), ..Default::default() });
    let len = encode_batch(BatchOptions::default(), records, &mut buffer).expect("fits");
    let batch = buffer[..len].to_vec();
    let check = |batch: &[u8]| {
        let records = Some(Records(batch));
        let partition = PartitionProduceData { records, ..Default::default() };
        partition.batch().map(|batch| batch.record_count())
    };
    assert_eq!(check(&batch), Ok(2));
    // The checksum covers these fields.
    type Change = fn(&mut BatchHeader);
    let changes: [Change; 7] = [
        |header| header.base_offset = 1,
        |header| header.record_count = 0,
        |header| header.record_count = -1,
        |header| header.last_offset_delta = -1,
        |header| header.last_offset_delta = 2,
        |header| header.attributes = Attributes::default().with_control(true),
        |header| header.producer_id = 1,
    ];
    for (at, change) in changes.into_iter().enumerate() {
        let (mut changed, mut header) =
            (batch.clone(), BatchHeader::read(batch.first_chunk().unwrap()));
        change(&mut header);
        header.write(changed.first_chunk_mut().unwrap());
        RecordBatchMut::decode(&mut changed).expect("is a batch").update_crc();
        assert_eq!(check(&changed), Err(ErrorCode::InvalidRecord), "change {at}");
    }
    let mut corrupt = batch.clone();
    *corrupt.last_mut().unwrap() ^= 1;
    assert_eq!(check(&corrupt), Err(ErrorCode::CorruptMessage));
    for wrong in [&batch[..len - 1], &[&batch[..], &batch[..]].concat(), &[]] {
        assert_eq!(check(wrong), Err(ErrorCode::InvalidRecord));
    }
    assert_eq!(PartitionProduceData::default().batch().err(), Some(ErrorCode::InvalidRecord));
}
