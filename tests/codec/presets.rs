//! A field that a program leaves out gets its preset, while decoding and copying keep Kafka's default.
#![cfg(feature = "std")]

use kafka_codec::api::constants::{Acks, IsolationLevel};
use kafka_codec::api::{
    describe_log_dirs::*, fetch::*, list_offsets::*, offset_fetch::*, produce::*,
};
use kafka_codec::capture::Capture;
use kafka_codec::capture::heapless::{String, Vec};
use kafka_codec::{
    Array, Decoder, Edit, Encoder, ErrorKind, EventKind, Message, Pinned, Transcoder, compose,
    encode_to_vec, transcode,
};

kafka_codec::capture! {
    struct Produce: ProduceRequest {}
    struct Fetch: FetchRequest { topics: Vec<Topic, 1> }
    struct Topic: FetchTopic { topic: String<1>, partitions: Vec<Partition, 1> }
    struct Partition: FetchPartition { fetch_offset: i64 }
    struct List: ListOffsetsRequest {}
    struct Isolation: FetchRequest { isolation_level: i8 }
}

/// Returns the bytes of a request, which have to be the same from its struct, from `compose!` and from a captured struct.
macro_rules! written {
    ($version:literal, $name:ident { $($field:ident: $value:expr),* }, $captured:expr) => {{
        let typed = $name { $($field: $value,)* ..Default::default() };
        let bytes = encode_to_vec(|out| typed.encode($version, out)).unwrap();
        let pinned = Pinned::<$name<'_>, $version>::NEWEST;
        let composed = encode_to_vec(|out| pinned.encode(compose!($name { $($field: $value),* }), out));
        assert_eq!(composed.unwrap(), bytes);
        assert_eq!(encode_to_vec(|out| $captured.encode($version, out)).unwrap(), bytes);
        bytes
    }};
}

#[test]
fn produce_waits_for_all_replicas() {
    let bytes = written!(7, ProduceRequest {}, Produce {});
    let request = ProduceRequest::decode(7, &bytes).unwrap();
    assert_eq!((request.acks, request.timeout_ms), (Acks::ALL, 30_000));
}

#[test]
fn fetch_reads_committed_records_of_each_partition() {
    let partitions = [FetchPartition { fetch_offset: 7, ..Default::default() }];
    let topics =
        [FetchTopic { topic: "a", partitions: Array::Items(&partitions), ..Default::default() }];
    let partitions = [Partition { fetch_offset: 7 }].into();
    let captured = Fetch { topics: [Topic { topic: "a".try_into().unwrap(), partitions }].into() };
    let bytes = written!(12, FetchRequest { topics: Array::Items(&topics) }, captured);
    let request = FetchRequest::decode(12, &bytes).unwrap();
    assert_eq!(request.isolation_level, IsolationLevel::READ_COMMITTED);
    let partition = request.topics.get(0).unwrap().partitions.get(0).unwrap();
    assert_eq!(partition.partition_max_bytes, 1 << 20);
}

#[test]
fn list_offsets_stops_at_open_transactions() {
    let bytes = written!(2, ListOffsetsRequest {}, List {});
    let request = ListOffsetsRequest::decode(2, &bytes).unwrap();
    assert_eq!((request.replica_id, request.isolation_level), (-1, IsolationLevel::READ_COMMITTED));
}

#[test]
fn describe_configs_asks_for_all_settings() {
    use kafka_codec::api::describe_configs::*;
    let resource = DescribeConfigsResource { resource_type: 2, ..Default::default() };
    let resources = [compose!(DescribeConfigsResource { resource_type: 2 })];
    let pinned = Pinned::<DescribeConfigsRequest<'_>, 1>::NEWEST;
    let out = &mut [0xa5; 32];
    let len = pinned.encode(compose!(DescribeConfigsRequest { resources }), out).unwrap();
    assert_eq!(pinned.decode(&out[..len]).unwrap().resources.get(0), Some(resource));
    assert_eq!(resource.configuration_keys, None);
}

#[test]
fn a_version_that_cannot_stop_at_open_transactions_needs_kafkas_default() {
    let (pinned, out) = (Pinned::<ListOffsetsRequest<'_>, 1>::NEWEST, &mut [0; 16]);
    let refused = [
        ListOffsetsRequest::default().encode(1, out),
        pinned.encode(compose!(ListOffsetsRequest {}), out),
    ];
    for error in refused.map(Result::unwrap_err) {
        assert_eq!(
            (error.kind, error.field),
            (ErrorKind::NotInVersion, ListOffsetsRequest::isolation_level.id())
        );
    }
    assert_eq!(pinned.encode(compose!(ListOffsetsRequest { isolation_level: 0 }), out), Ok(8));
}

#[test]
fn a_named_value_replaces_the_preset() {
    let bytes = written!(4, FetchRequest { isolation_level: 0 }, Isolation { isolation_level: 0 });
    assert_eq!(FetchRequest::decode(4, &bytes).unwrap().isolation_level, 0);
}

#[test]
fn a_field_that_the_version_lacks_is_decoded_as_kafkas_default() {
    let bytes = encode_to_vec(|out| FetchRequest::default().encode(3, out)).unwrap();
    assert_eq!(FetchRequest::decode(3, &bytes).unwrap().isolation_level, 0);
    assert_eq!(Pinned::<FetchRequest<'_>, 3>::NEWEST.decode(&bytes).unwrap().isolation_level, 0);
    assert_eq!(Isolation::decode(3, &bytes).unwrap().isolation_level, 0);
}

#[test]
fn a_copy_into_a_newer_version_gets_kafkas_default() {
    let bytes = encode_to_vec(|out| FetchRequest::default().encode(3, out)).unwrap();
    let copy = encode_to_vec(|out| {
        let mut decoder = Decoder::new(&FetchRequest::SCHEMA, 3, bytes.len())?;
        let mut encoder = Encoder::new(&FetchRequest::SCHEMA, 4, out)?;
        let mut input = &bytes[..];
        while let Some(event) = decoder.next(&mut input)? {
            encoder.copy(&event.kind)?;
        }
        encoder.finish()
    });
    assert_eq!(FetchRequest::decode(4, &copy.unwrap()), FetchRequest::decode(3, &bytes));
}

#[test]
fn a_dropped_list_or_message_asks_for_nothing() {
    let topics = [DescribableLogDirTopic { topic: "secret", ..Default::default() }];
    let request =
        DescribeLogDirsRequest { topics: Some(Array::Items(&topics)), ..Default::default() };
    let bytes = encode_to_vec(|out| request.encode(4, out)).unwrap();
    for drops_message in [false, true] {
        let copy = encode_to_vec(|out| {
            transcode(&DescribeLogDirsRequest::SCHEMA, 4, &bytes, out, |event| {
                let is_list = event.field() == DescribeLogDirsRequest::topics;
                if drops_message || is_list { Edit::Drop } else { Edit::Keep }
            })
        });
        assert_eq!(
            DescribeLogDirsRequest::decode(4, &copy.unwrap()).unwrap().topics,
            Some(Array::EMPTY)
        );
    }
}

/// Returns a request in version 8 for all offsets of two groups.
fn two_groups() -> std::vec::Vec<u8> {
    let groups = ["a", "b"].map(OffsetFetchRequestGroup::all);
    let request = OffsetFetchRequest { groups: Array::Items(&groups), ..Default::default() };
    encode_to_vec(|out| request.encode(8, out)).unwrap()
}

/// Returns the number of topics of each group, or `None` for all topics.
fn topic_counts(bytes: &[u8]) -> std::vec::Vec<Option<usize>> {
    let groups = OffsetFetchRequest::decode(8, bytes).unwrap().groups;
    groups.iter().map(|group| group.topics.map(|topics| topics.len())).collect()
}

#[test]
fn a_dropped_list_in_an_element_asks_for_nothing() {
    let bytes = two_groups();
    for chunk_len in 1..=bytes.len() {
        let copy = encode_to_vec(|out| {
            let mut transcoder = Transcoder::new(&OffsetFetchRequest::SCHEMA, 8, bytes.len(), out)?;
            for chunk in bytes.chunks(chunk_len) {
                transcoder.push(chunk, |event| {
                    if event.field() == OffsetFetchRequestGroup::topics {
                        Edit::Drop
                    } else {
                        Edit::Keep
                    }
                })?;
            }
            transcoder.finish()
        });
        assert_eq!(topic_counts(&copy.unwrap()), [Some(0); 2], "{chunk_len}");
    }
}

#[test]
fn an_element_that_a_program_adds_to_a_copy_gets_presets() {
    let bytes = two_groups();
    let copy = encode_to_vec(|out| {
        let mut transcoder = Transcoder::new(&OffsetFetchRequest::SCHEMA, 8, bytes.len(), out)?;
        transcoder.push_with(&bytes, |event, copy| {
            if event.kind == EventKind::ArrayEnd(OffsetFetchRequest::groups.id()) {
                copy.begin_struct(OffsetFetchRequest::groups)?;
                copy.end_struct()?;
            }
            Ok(if event.field() == OffsetFetchRequestGroup::topics {
                Edit::Drop
            } else {
                Edit::Keep
            })
        })?;
        transcoder.finish()
    });
    assert_eq!(topic_counts(&copy.unwrap()), [Some(0), Some(0), None]);
}
