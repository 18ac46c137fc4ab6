//! Compares both paths on the bodies that Kafka's Java classes have written, on arbitrary ones, and on damaged ones.

use super::written;
use kafka_codec::api::*;
use kafka_codec::{Message, Mode, Pinned, arbitrary};
use serde_json::Value as Json;

/// Returns the version and the bytes of each golden vector of a message.
fn golden(name: &str) -> Vec<(i16, Vec<u8>)> {
    let lines = include_str!("../../data/vectors.jsonl").lines();
    let vector = |line| {
        let json: Json = serde_json::from_str(line).unwrap();
        let hex = json["hex"].as_str().unwrap();
        let bytes =
            (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap());
        (json["message"] == name)
            .then(|| (json["version"].as_i64().unwrap() as i16, bytes.collect()))
    };
    lines.filter_map(vector).collect()
}

fn check<M: Message<'static, With<'static> = M>, const FIRST: u8, const LAST: u8>(name: &str) {
    let versions = i16::from(FIRST)..=i16::from(LAST);
    let mut bodies = golden(name);
    bodies.retain(|(version, _)| versions.contains(version));
    assert!(!bodies.is_empty(), "no golden vector is in the range");
    for version in versions {
        let choices: Vec<u8> = (0..200).map(|index| (index * 37 + version) as u8).collect();
        let body =
            written(1 << 20, |out| arbitrary::body(const { &M::SCHEMA }, version, &choices, out));
        bodies.push((version, body.unwrap()));
    }
    for (version, body) in bodies {
        let (pinned, body) = (Pinned::<M, FIRST, LAST>::new(version).unwrap(), &*body.leak());
        let encode = |message: &M, size| written(size, |out| pinned.encode(message, out));
        // After lenient decoding, the elements of arrays are encoded again and not copied.
        let message = pinned.decode(body).unwrap();
        assert_eq!(encode(&message, body.len()).unwrap(), body, "v{version}");

        for at in (0..body.len()).step_by(body.len() / 100 + 1) {
            assert_eq!(encode(&message, at), written(at, |out| message.encode(version, out)));
            let damaged = body.to_vec().leak();
            damaged[at] ^= 0x82;
            for bytes in [&body[..at], damaged] {
                for mode in [Mode::Strict, Mode::Lenient] {
                    assert_eq!(
                        pinned.decode_prefix(mode, bytes),
                        M::decode_prefix(mode, version, bytes)
                    );
                }
            }
        }
    }
}

macro_rules! tests { ($($test:ident: $api:ident::$message:ident, $first:literal..=$last:literal;)*) => { $(
    #[test]
    fn $test() {
        check::<$api::$message<'static>, $first, $last>(stringify!($message));
    }
)* } }
tests! {
    one_classic_version: produce::ProduceRequest, 2..=2;
    one_flexible_version: produce::ProduceRequest, 13..=13;
    all_versions_with_tagged_structures: fetch::FetchRequest, 0..=18;
    tagged_arrays: api_versions::ApiVersionsResponse, 3..=5;
    arrays_of_numbers: metadata::MetadataResponse, 9..=13;
    nullable_structure: consumer_group_heartbeat::ConsumerGroupHeartbeatResponse, 0..=1;
    classic_string_in_a_flexible_version: header::RequestHeader, 1..=2;
}
