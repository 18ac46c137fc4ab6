//! The parts of a frame with gaps have the bytes of the frame that is written whole.

use kafka_codec::api::fetch::*;
use kafka_codec::api::heartbeat::HeartbeatResponse;
use kafka_codec::api::produce::*;
use kafka_codec::frame::{self, Frame, Part, Parts, RequestHeader};
use kafka_codec::pinned::{Nullable, Source, WithGaps, from_iter, gap, in_place};
use kafka_codec::record::{
    BatchOptions, Record, RecordHeader, ValueSum, encode_batch, large_batch,
};
use kafka_codec::{Array, ErrorKind, Pinned, Records, Request, compose};

type Produce = Pinned<ProduceRequest<'static>, 3, 12>;

macro_rules! produce {
    ($records:expr) => {{
        let partition = compose!(PartitionProduceData { records: Nullable(Some($records)) });
        let topic = compose!(TopicProduceData { name: "t", partition_data: [partition] });
        compose!(ProduceRequest { acks: -1, timeout_ms: 0, topic_data: [topic] })
    }};
}

fn with_gap<'a>(
    records: impl Source<Records<'a>, WithGaps<Produce>>,
) -> impl Source<ProduceRequest<'a>, WithGaps<Produce>> {
    produce!(records)
}

/// Returns the frame with one of `values` in each gap.
fn join<const N: usize>(parts: Parts<'_, N>, values: &[&[u8]]) -> Vec<u8> {
    let (mut frame, mut values) = (Vec::new(), values.iter());
    for part in parts {
        frame.extend(match part {
            Part::Bytes(bytes) => Some(bytes).filter(|bytes| !bytes.is_empty()).unwrap(),
            Part::Gap(len) => values.next().filter(|value| value.len() == len).unwrap(),
        });
    }
    assert_eq!(values.len(), 0);
    frame
}

fn random_bytes(random: &mut fastrand::Rng, len: usize) -> Vec<u8> {
    let mut bytes = vec![0; len];
    random.fill(&mut bytes);
    bytes
}

/// Returns the frame of a request without its size.
fn request<'a, Q: Request<'a>>(version: i16, request: &Q) -> Vec<u8> {
    let header = RequestHeader::of(&Q::SCHEMA, version, 9, None);
    frame::encode_request(&header, request, &mut [0; 100]).unwrap()[4..].to_vec()
}

fn fetch(bytes: &[u8]) -> Frame<'_, RequestHeader<'_>> {
    frame::decode_request_with(bytes, |_| Some(FetchRequest::API)).unwrap()
}

#[test]
fn a_large_batch_is_the_batch_of_its_record() {
    let mut random = fastrand::Rng::with_seed(1);
    let headers = [RecordHeader { key: b"type", value: Some(b"jpeg") }; 2];
    let full = Record {
        timestamp: 77,
        key: Some(b"cam"),
        headers: (&headers).into(),
        ..Default::default()
    };
    let unusual = BatchOptions {
        transactional: true,
        log_append_time: Some(5),
        delete_horizon: Some(900),
        ..BatchOptions::idempotent(5, 1)
    };
    // The lengths of the value, the record and the batch each grow by a byte in these ranges.
    for len in (0..140).chain(8_150..8_200).chain(16_270..16_320).chain([1 << 20]) {
        let (value, mut sum) = (random_bytes(&mut random, len), ValueSum::default());
        value.chunks(random.usize(1..300)).for_each(|chunk| sum.update(chunk));
        for (record, options) in [(Record::default(), BatchOptions::default()), (full, unusual)] {
            for version in [3, 12] {
                let (pinned, mut large) = (Produce::new(version).unwrap(), vec![0; len + 200]);
                let whole = Record { value: Some(&value), ..record };
                let batch = in_place(|room| encode_batch(options, [whole], room));
                let expected =
                    pinned.encode_request(1, Some("c"), produce!(batch), &mut large).unwrap();

                let request = || with_gap(large_batch(options, record, sum));
                let mut small = vec![0xa5; expected.len() - len];
                let parts: Parts<'_> =
                    pinned.request_parts(1, Some("c"), request(), &mut small).unwrap();
                assert!(join(parts, &[&value]) == expected, "{len} {version}");

                let need = small.len();
                for room in (0..need).filter(|_| len % 64 == 0) {
                    let mut small = vec![0xa5; room];
                    let error =
                        pinned.request_parts::<1>(1, Some("c"), request(), &mut small).unwrap_err();
                    assert_eq!(error.needed(), Some(need));
                    assert!(small.first_chunk().is_none_or(|size| size == &[0; 4]));
                }
            }
        }
    }
}

#[test]
fn a_fetch_response_is_served_without_its_records() {
    let mut random = fastrand::Rng::with_seed(2);
    let (mut large, mut small) = (vec![0; 1 << 20], vec![0xa5; 1 << 16]);
    for version in 0..=18 {
        let bytes = request(version, &FetchRequest::default());
        // From 127 elements on, a count takes two bytes, and moves the gaps after it.
        for shape in [&[][..], &[0], &[1], &[126, 127, 1], &[2; 126], &[2; 127], &[130, 0, 200]] {
            let mut log = || {
                Some(random.usize(..300))
                    .filter(|len| *len > 20)
                    .map(|len| random_bytes(&mut random, len - 21))
            };
            let logs: Vec<Vec<_>> =
                shape.iter().map(|&len| (0..len).map(|_| log()).collect()).collect();
            let partitions: Vec<Vec<_>> = (logs.iter())
                .map(|logs| logs.iter().map(|log| log.as_deref().map(Records)))
                .map(|logs| {
                    logs.map(|records| PartitionData { records, ..Default::default() }).collect()
                })
                .collect();
            let topics: Vec<_> = (partitions.iter())
                .map(|all| FetchableTopicResponse {
                    partitions: Array::Items(all),
                    ..Default::default()
                })
                .collect();
            let whole = FetchResponse { responses: Array::Items(&topics), ..Default::default() };
            let expected = fetch(&bytes).respond(&whole, &mut large).unwrap();

            let responses = from_iter(logs.iter().map(|logs| {
                let partitions = from_iter(logs.iter().map(|log| {
                    compose!(PartitionData {
                        records: Nullable(log.as_ref().map(|log| gap(log.len())))
                    })
                }));
                compose!(FetchableTopicResponse { partitions })
            }));
            let parts: Parts<'_, 330> = fetch(&bytes)
                .response_parts(compose!(FetchResponse { responses }), &mut small)
                .unwrap();
            let values: Vec<_> = logs.iter().flatten().flatten().map(Vec::as_slice).collect();
            assert!(join(parts, &values) == expected, "{version} {shape:?}");
        }
    }
}

#[test]
fn a_frame_above_2_gib_is_refused() {
    let is_too_long = |result: kafka_codec::Result<Parts<'_, 3>>| {
        matches!(result.unwrap_err().kind, ErrorKind::TooLong { .. })
    };
    let buffer = &mut [0; 200];
    for len in [i32::MAX as u32 - 80, i32::MAX as u32 - 8, i32::MAX as u32, u32::MAX] {
        let batch =
            large_batch(BatchOptions::default(), Record::default(), ValueSum { len, crc: 0 });
        assert!(
            is_too_long(Produce::NEWEST.request_parts(1, None, with_gap(batch), buffer)),
            "{len}"
        );
    }
    assert!(is_too_long(Produce::NEWEST.request_parts(1, None, with_gap(gap(usize::MAX)), buffer)));

    let batch = large_batch(
        BatchOptions::default(),
        Record::default(),
        ValueSum { len: 3_000_000_000, crc: 0 },
    );
    let error = Produce::NEWEST.request_parts::<1>(1, None, with_gap(batch), buffer).unwrap_err();
    assert_eq!(error.kind, ErrorKind::TooLong { length: 3_000_000_000 });

    // Together they overflow 32 bits.
    let partition = compose!(PartitionProduceData { records: Nullable(Some(gap(1_500_000_000))) });
    let topic =
        compose!(TopicProduceData { partition_data: from_iter(std::iter::repeat_n(partition, 3)) });
    let request = compose!(ProduceRequest { acks: 0, timeout_ms: 0, topic_data: [topic] });
    assert!(is_too_long(Produce::NEWEST.request_parts(1, None, request, buffer)));

    let mut sum = ValueSum { len: u32::MAX - 1, crc: 0 };
    sum.update(b"abc");
    assert_eq!(sum.len, u32::MAX);
}

#[test]
fn too_many_gaps_are_refused() {
    let partition = compose!(PartitionData { records: Nullable(Some(gap(1))) });
    let topic = compose!(FetchableTopicResponse {
        partitions: from_iter(std::iter::repeat_n(partition, 200))
    });
    let (bytes, buffer) = (request(12, &FetchRequest::default()), &mut [0; 10_000]);
    let parts: Result<Parts<'_, 199>, _> =
        fetch(&bytes).response_parts(compose!(FetchResponse { responses: [topic] }), buffer);
    let error = parts.unwrap_err();
    assert_eq!(
        (error.kind, error.field),
        (ErrorKind::TooManyGaps { limit: 199 }, PartitionData::records.id())
    );
}

#[test]
fn a_response_has_parts_only_if_respond_returns_bytes() {
    let buffer = &mut [0; 100];
    for acks in [0, 1] {
        let bytes = request(9, &ProduceRequest { acks, ..Default::default() });
        let request = frame::decode_request_with(&bytes, |_| Some(ProduceRequest::API)).unwrap();
        let expected = request.respond(&ProduceResponse::default(), buffer).unwrap().to_vec();
        let parts: Parts<'_> = request.response_parts(&ProduceResponse::default(), buffer).unwrap();
        assert_eq!((join(parts, &[]), expected.is_empty()), (expected, acks == 0));

        let other: Result<Parts<'_>, _> =
            request.response_parts(compose!(HeartbeatResponse {}), buffer);
        assert!(matches!(other.unwrap_err().kind, ErrorKind::WrongMessage { .. }));
    }
}
