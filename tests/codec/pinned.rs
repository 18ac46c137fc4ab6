//! Messages with pinned versions have the same bytes, values and errors as those with a version at run time.

mod base;
mod borrowed;
mod compose;
mod defaults;
mod mistakes;
mod parts;
mod stack;
mod vectors;

use kafka_codec::api::header::RequestHeader;
use kafka_codec::api::heartbeat::HeartbeatRequest;
use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
use kafka_codec::schema::Versions;
use kafka_codec::{Array, ErrorKind, Message, Pinned, Result, TaggedField, TaggedFields, frame};

type Heartbeat = Pinned<HeartbeatRequest<'static>, 2, 4>;
const METADATA: Pinned<MetadataRequest<'_>, 4> = Pinned::NEWEST;

/// Returns the bytes that `encode` writes to a buffer of `size` bytes.
fn written(size: usize, encode: impl FnOnce(&mut [u8]) -> Result<usize>) -> Result<Vec<u8>> {
    let mut buffer = vec![0xa5; size];
    let len = encode(&mut buffer)?;
    Ok(buffer[..len].to_vec())
}

#[test]
fn only_versions_of_the_range_can_be_selected() {
    for version in [-1, 1, 5, 258] {
        assert_eq!(
            Heartbeat::new(version).unwrap_err().kind,
            ErrorKind::UnsupportedVersion { version }
        );
    }
    assert_eq!(format!("{:?}", Heartbeat::new(2).unwrap()), "Pinned(2 of 2..=4)");
    let negotiate =
        |first, last| Heartbeat::negotiate(Versions { first, last }).map(Heartbeat::version);
    assert_eq!(
        [negotiate(0, 1), negotiate(0, 3), negotiate(4, 9), negotiate(5, 9)],
        [None, Some(3), Some(4), None]
    );
}

#[test]
fn values_that_the_version_cannot_hold_are_errors() {
    let (long, default) = ("x".repeat(32_768), HeartbeatRequest::default());
    let unknown_tagged_fields = TaggedFields::Items(&[TaggedField { tag: 7, data: b"x" }]);
    for request in [
        HeartbeatRequest { group_instance_id: Some("a"), ..default },
        HeartbeatRequest { member_id: &long, ..default },
        HeartbeatRequest { unknown_tagged_fields, ..default },
    ] {
        let error = request.encode(2, &mut [0; 64]).unwrap_err();
        assert_eq!(
            Pinned::<HeartbeatRequest<'_>, 2>::NEWEST.encode(request, &mut [0; 64]),
            Err(error)
        );
    }
}

#[test]
fn decoded_arrays_are_encoded_in_any_version_but_iterated_only_in_the_range() {
    let topics = [MetadataRequestTopic { name: Some("a"), ..Default::default() }];
    let request = MetadataRequest { topics: Some(Array::Items(&topics)), ..Default::default() };
    let [v4, v9] = [4, 9].map(|version| written(64, |out| request.encode(version, out)).unwrap());
    let unsupported = ErrorKind::UnsupportedVersion { version: 9 };

    let pinned = METADATA.decode(&v4).unwrap();
    assert!(METADATA.iter(pinned.topics.unwrap()).unwrap().eq(topics));
    assert_eq!(written(64, |out| pinned.encode(4, out)).unwrap(), v4);
    assert_eq!(written(64, |out| pinned.encode(9, out)).unwrap(), v9);

    let general = MetadataRequest::decode(9, &v9).unwrap();
    assert_eq!(METADATA.iter(general.topics.unwrap()).err().unwrap().kind, unsupported);
    assert_eq!(written(64, |out| METADATA.encode(general, out)).unwrap(), v4);
}

#[test]
fn frames_are_those_of_the_general_path() {
    let request = HeartbeatRequest { group_id: "pumps", ..Default::default() };
    for version in 2..=4 {
        let pinned = Heartbeat::new(version).unwrap();
        for client_id in [None, Some("sensor")] {
            let header = RequestHeader::of(&HeartbeatRequest::SCHEMA, version, 7, client_id);
            for size in 0..=frame::request_len(&header, &request).unwrap() {
                assert_eq!(
                    pinned.encode_request(7, client_id, request, &mut vec![0xa5; size]),
                    frame::encode_request(&header, &request, &mut vec![0xa5; size]),
                );
            }
        }
    }
}

#[test]
fn the_error_for_a_version_outside_the_range_does_not_blame_the_message() {
    let error = Heartbeat::new(1).unwrap_err();
    assert_eq!(error.kind.to_string(), "version 1 is not supported");
}
