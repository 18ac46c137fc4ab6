//! Strings that are appended from events, or captured in the containers of the standard library.
#![cfg(feature = "std")]

use kafka_codec::api::delete_groups::DeleteGroupsRequest;
use kafka_codec::api::metadata::{
    MetadataResponse, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_codec::api::sync_group::SyncGroupResponse;
use kafka_codec::capture::{Capture, Text, TruncatedString};
use kafka_codec::pinned::{StrBytes, from_iter};
use kafka_codec::{
    Array, Decoder, ErrorKind, Message, Mode, Pinned, Result, compose, encode_to_vec,
};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

fn body(names: &[&[u8]]) -> Vec<u8> {
    let request = compose!(DeleteGroupsRequest {
        groups_names: from_iter(names.iter().map(|name| StrBytes(name)))
    });
    encode_to_vec(|buffer| {
        Pinned::<DeleteGroupsRequest<'_>, 2>::NEWEST.encode(request.clone(), buffer)
    })
    .unwrap()
}

/// Returns the strings of a body that comes in chunks of `size` bytes.
fn strings<T: Text + Default>(body: &[u8], mode: Mode, size: usize) -> Result<Vec<T>> {
    let mut decoder = Decoder::with_mode(mode, &DeleteGroupsRequest::SCHEMA, 2, body.len())?;
    let (mut all, mut text) = (Vec::new(), T::default());
    for mut chunk in body.chunks(size) {
        while let Some(event) = decoder.next(&mut chunk)? {
            if event.append(DeleteGroupsRequest::groups_names, &mut text)? {
                all.push(std::mem::take(&mut text));
            }
        }
    }
    decoder.finish().map(|()| all)
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(51), failure_persistence: None, ..Default::default() })]

    #[test]
    fn strings_survive_every_split(names in prop::collection::vec("[a\\x00é€😀]{0,8}", 0..4)) {
        let body = body(&names.iter().map(String::as_bytes).collect::<Vec<_>>());
        let start = |name: &String| {
            let end = (0..=9).rfind(|end| name.is_char_boundary(*end)).unwrap();
            TruncatedString::<9> { kept: name[..end].try_into().unwrap(), total: name.len() as u32 }
        };
        for (mode, size) in (1..=body.len()).flat_map(|size| [(Mode::Strict, size), (Mode::Lenient, size)]) {
            prop_assert_eq!(&strings::<String>(&body, mode, size).unwrap(), &names);
            let bounded = strings::<heapless::String<32>>(&body, mode, size).unwrap();
            prop_assert!(bounded.iter().map(|name| name.as_str()).eq(&names));
            prop_assert_eq!(strings(&body, mode, size), Ok(names.iter().map(start).collect::<Vec<_>>()));
        }
    }

    #[test]
    fn the_first_invalid_character_is_found_at_every_split(
        name in prop::collection::vec(prop::sample::select(&[b'a', 0x80, 0x9f, 0xbf, 0xc3, 0xe2, 0xed, 0xf0, 0xff][..]), 0..7),
    ) {
        let body = body(&[&name]);
        let expected = match str::from_utf8(&name) {
            Ok(name) => Ok(vec![name.to_owned()]),
            Err(error) => Err((ErrorKind::InvalidUtf8, 2 + error.valid_up_to() as u32)),
        };
        for size in 1..=body.len() {
            let result = strings::<String>(&body, Mode::Lenient, size).map_err(|error| (error.kind, error.offset));
            prop_assert_eq!(&result, &expected);
        }
    }
}

#[test]
fn a_string_that_does_not_fit_after_the_earlier_text_is_an_error() {
    let body = body(&[b"abc", "dé".as_bytes(), b"f"]);
    for size in 1..=body.len() {
        let mut decoder = Decoder::new(&DeleteGroupsRequest::SCHEMA, 2, body.len()).unwrap();
        let (mut whole, mut start, mut error) =
            (heapless::String::<5>::new(), TruncatedString::<5>::default(), None);
        for mut chunk in body.chunks(size) {
            while let Some(event) = decoder.next(&mut chunk).unwrap() {
                event.append(DeleteGroupsRequest::groups_names, &mut start).unwrap();
                error = error
                    .or_else(|| event.append(DeleteGroupsRequest::groups_names, &mut whole).err());
            }
        }
        let error = error.unwrap();
        assert_eq!(error.kind, ErrorKind::CaptureOverflow { bound: 5, need: 6 });
        assert_eq!(
            (error.field, error.offset, whole.as_str()),
            (DeleteGroupsRequest::groups_names.id(), 5, "abc")
        );
        assert_eq!((start.kept.as_str(), start.total), ("abcd", 7));
    }
}

kafka_codec::capture! {
    #[derive(Debug, PartialEq)]
    struct Cluster: MetadataResponse { topics: Vec<Topic> }
    #[derive(Debug, PartialEq)]
    struct Topic: MetadataResponseTopic { name: Option<String>, partitions: Vec<Partition> }
    #[derive(Debug, PartialEq)]
    struct Partition: MetadataResponsePartition { isr_nodes: Vec<i32> }

    struct Assignment: SyncGroupResponse { protocol_name: Option<Vec<u8>>, assignment: Vec<u8> }
}

#[test]
fn the_containers_of_the_standard_library_keep_everything() {
    let partition = |count| Partition { isr_nodes: (0..count).collect() };
    let topic = |count: i32| Topic {
        name: (count > 0).then(|| "é😀".repeat(count as usize)),
        partitions: (0..count % 7).map(partition).collect(),
    };
    let cluster = Cluster { topics: (0..200).map(topic).collect() };
    let body = encode_to_vec(|buffer| cluster.encode(12, buffer)).unwrap();
    let last = MetadataResponse::decode(12, &body).unwrap().topics.get(199).unwrap();
    assert_eq!(last.name, cluster.topics[199].name.as_deref());
    assert_eq!(last.partitions.get(2).unwrap().isr_nodes, Array::from(&vec![0, 1]));
    for size in [1, 2, 7, 64, body.len()] {
        let mut decoder = Cluster::decoder(12, body.len()).unwrap();
        body.chunks(size).try_for_each(|chunk| decoder.push(chunk)).unwrap();
        assert_eq!(decoder.finish().unwrap(), cluster);
    }

    let response = SyncGroupResponse {
        protocol_name: Some("range"),
        assignment: &[0xff; 300],
        ..Default::default()
    };
    let body = response.encode_to_vec(5).unwrap();
    let mut decoder = Assignment::decoder(5, body.len()).unwrap();
    body.chunks(7).try_for_each(|chunk| decoder.push(chunk)).unwrap();
    let kept = decoder.finish().unwrap();
    assert_eq!(
        (kept.protocol_name.as_deref(), kept.assignment.as_slice()),
        (Some(&b"range"[..]), response.assignment)
    );
    assert_eq!(encode_to_vec(|buffer| kept.encode(5, buffer)), Ok(body));
}
