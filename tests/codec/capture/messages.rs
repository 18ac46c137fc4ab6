//! Captures of messages with large arrays, tagged structures, nullable fields and records.

use super::{encode, everywhere};
use heapless::{String, Vec};
use kafka_codec::api::describe_cluster::*;
use kafka_codec::api::describe_topic_partitions::request as topics;
use kafka_codec::api::fetch;
use kafka_codec::api::find_coordinator::*;
use kafka_codec::api::metadata::*;
use kafka_codec::capture::{Capture, CaptureDecoder, CaptureField, TruncatedString, TruncatedVec};
use kafka_codec::{Decoder, ErrorKind, Message, Mode, Records, Uuid, capture};

capture! {
    #[derive(Debug, PartialEq)]
    struct Large: MetadataResponse {
        brokers: TruncatedVec<Node, 3>,
        topics: Vec<Topic, 1>,
    }
    #[derive(Debug, PartialEq)]
    struct Node: MetadataResponseBroker {
        host: String<24>,
        port: i32,
    }
    #[derive(Debug, PartialEq)]
    struct Topic: MetadataResponseTopic {
        name: Option<TruncatedString<16>>,
        partitions: TruncatedVec<Leader, 16>,
    }
    #[derive(Debug, PartialEq)]
    struct Leader: MetadataResponsePartition {
        partition_index: i32,
        leader_id: i32,
    }
}

#[test]
fn a_response_of_a_megabyte_goes_through_512_bytes() {
    let nodes: std::vec::Vec<i32> = (0..7).collect();
    let partitions: std::vec::Vec<_> = (0..10_000)
        .map(|partition_index| MetadataResponsePartition {
            partition_index,
            leader_id: partition_index % 7,
            replica_nodes: nodes.as_slice().into(),
            isr_nodes: nodes.as_slice().into(),
            offline_replicas: nodes.as_slice().into(),
            ..Default::default()
        })
        .collect();
    let brokers = [0, 1, 2, 3, 4, 5, 6].map(|node_id| MetadataResponseBroker {
        node_id,
        host: "broker.example",
        port: 9092 + node_id,
        ..Default::default()
    });
    let topics = [MetadataResponseTopic {
        name: Some("a topic of 10,000 partitions"),
        partitions: partitions.as_slice().into(),
        ..Default::default()
    }];
    let response = MetadataResponse {
        brokers: (&brokers).into(),
        topics: (&topics).into(),
        ..Default::default()
    };
    let body = encode(&response, 12);
    assert!(body.len() > 1_000_000);

    let mut capturing = Large::decoder(12, body.len()).unwrap();
    assert!(size_of_val(&capturing) < 1_024 && size_of::<Large>() < 1_024);
    let (mut source, mut buffer) = (body.as_slice(), [0; 512]);
    while capturing.remaining() > 0 {
        let n = std::io::Read::read(&mut source, &mut buffer).unwrap();
        capturing.push(&buffer[..n]).unwrap();
    }
    let large = capturing.finish().unwrap();
    assert_eq!((large.brokers.total, large.brokers.kept[2].port), (7, 9094));
    let topic = &large.topics[0];
    assert_eq!(topic.name.as_ref().unwrap().kept, "a topic of 10,00");
    assert_eq!((topic.partitions.total, topic.partitions.kept.len()), (10_000, 16));
    let leader = Leader { partition_index: 15, leader_id: 1 };
    assert_eq!(topic.partitions.kept[15], leader);
    assert_eq!(Large::decode(12, &body), Ok(large));
}

#[test]
fn the_state_beside_the_value_is_the_decoder_and_a_few_bytes() {
    capture! { struct Nothing: MetadataResponse {} }
    assert!(size_of::<CaptureDecoder<Nothing>>() <= size_of::<Decoder>() + 8);
}

#[test]
fn find_coordinator_and_describe_cluster_agree_with_typed_decoding() {
    capture! {
        #[derive(Debug, PartialEq)]
        struct Found: FindCoordinatorResponse {
            error_code: i16,
            host: String<20>,
            port: i32,
            coordinators: Vec<Keyed, 1>,
        }
        #[derive(Debug, PartialEq)]
        struct Keyed: Coordinator {
            key: String<10>,
            host: String<20>,
            error_message: Option<String<8>>,
        }
        #[derive(Debug, PartialEq)]
        struct Brokers: DescribeClusterResponse {
            endpoint_type: i8,
            cluster_id: String<10>,
            brokers: Vec<Host, 2>,
        }
        #[derive(Debug, PartialEq)]
        struct Host: DescribeClusterBroker {
            rack: Option<String<4>>,
            host: String<20>,
            is_fenced: bool,
        }
    }
    for version in 0..=6 {
        let coordinators = [Coordinator {
            key: "group",
            host: "b.example",
            error_message: Some(""),
            ..Default::default()
        }];
        let response = if version < 4 {
            FindCoordinatorResponse { host: "a.example", port: 9, ..Default::default() }
        } else {
            FindCoordinatorResponse { coordinators: (&coordinators).into(), ..Default::default() }
        };
        let body = encode(&response, version);
        let found = everywhere::<Found>(Mode::Strict, version, &body).unwrap();
        assert_eq!((&*found.host, found.port), (response.host, response.port));
        let keys = found.coordinators.iter().map(|kept| (&*kept.key, &*kept.host));
        assert!(keys.eq(response.coordinators.iter().map(|c| (c.key, c.host))));
        if let Some(kept) = found.coordinators.first() {
            assert_eq!(kept.error_message.as_deref(), Some(""));
        }
    }
    for version in 0..=2 {
        let brokers = [None, Some("r")].map(|rack| DescribeClusterBroker {
            host: "c.example",
            rack,
            is_fenced: version == 2,
            ..Default::default()
        });
        let response = DescribeClusterResponse {
            cluster_id: "id",
            brokers: (&brokers).into(),
            ..Default::default()
        };
        let body = encode(&response, version);
        let kept = everywhere::<Brokers>(Mode::Strict, version, &body).unwrap();
        assert_eq!((kept.endpoint_type, &*kept.cluster_id), (1, "id"));
        let hosts = kept.brokers.iter().map(|b| (b.rack.as_deref(), &*b.host, b.is_fenced));
        assert!(hosts.eq(brokers.iter().map(|b| (b.rack, b.host, b.is_fenced))));
    }
}

capture! {
    #[derive(Debug, PartialEq)]
    struct Fetched: fetch::FetchResponse {
        responses: Vec<FetchedTopic, 2>,
        node_endpoints: Vec<Endpoint, 2>,
    }
    #[derive(Debug, PartialEq)]
    struct FetchedTopic: fetch::FetchableTopicResponse {
        topic: String<8>,
        topic_id: Uuid,
        partitions: TruncatedVec<FetchedPartition, 2>,
    }
    #[derive(Debug, PartialEq)]
    struct FetchedPartition: fetch::PartitionData {
        high_watermark: i64,
        current_leader: Leadership,
        aborted_transactions: Option<Vec<Aborted, 1>>,
        records: Option<TruncatedVec<u8, 4>>,
    }
    #[derive(Debug, PartialEq)]
    struct Leadership: fetch::LeaderIdAndEpoch {
        leader_id: i32,
        leader_epoch: i32,
    }
    #[derive(Debug, PartialEq)]
    struct Aborted: fetch::AbortedTransaction {
        producer_id: i64,
    }
    #[derive(Debug, PartialEq)]
    struct Endpoint: fetch::NodeEndpoint {
        node_id: i32,
        host: TruncatedString<3>,
    }
    #[derive(Debug, PartialEq)]
    struct AllRecords: fetch::FetchResponse { responses: Vec<TopicRecords, 1> }
    #[derive(Debug, PartialEq)]
    struct TopicRecords: fetch::FetchableTopicResponse { partitions: Vec<PartitionRecords, 3> }
    #[derive(Debug, PartialEq)]
    struct PartitionRecords: fetch::PartitionData { records: Option<Vec<u8, 7, u8>> }
}

#[test]
fn tagged_structures_nullable_arrays_and_records_are_kept() {
    let aborted = [fetch::AbortedTransaction { producer_id: 5, ..Default::default() }];
    let partitions = [(None, None), (Some(7), Some(&b"records"[..])), (Some(8), Some(b""))].map(
        |(leader_id, records)| fetch::PartitionData {
            high_watermark: 10,
            current_leader: fetch::LeaderIdAndEpoch {
                leader_id: leader_id.unwrap_or(-1),
                ..Default::default()
            },
            aborted_transactions: leader_id.map(|_| (&aborted).into()),
            records: records.map(Records),
            ..Default::default()
        },
    );
    let topics =
        [fetch::FetchableTopicResponse { partitions: (&partitions).into(), ..Default::default() }];
    let endpoints = [fetch::NodeEndpoint { node_id: 7, host: "d.example", ..Default::default() }];
    let response = fetch::FetchResponse {
        responses: (&topics).into(),
        node_endpoints: (&endpoints).into(),
        ..Default::default()
    };
    let body = encode(&response, 17);
    let fetched = everywhere::<Fetched>(Mode::Strict, 17, &body).unwrap();
    let TruncatedVec { kept, total } = &fetched.responses[0].partitions;
    assert_eq!((kept.len(), *total), (2, 3));
    assert_eq!((kept[0].current_leader.leader_id, kept[1].current_leader.leader_id), (-1, 7));
    assert_eq!((kept[0].aborted_transactions.as_ref(), kept[0].records.as_ref()), (None, None));
    assert_eq!(kept[1].aborted_transactions.as_ref().unwrap()[0].producer_id, 5);
    let records = kept[1].records.as_ref().unwrap();
    assert_eq!((&*records.kept, records.total), (&b"reco"[..], 7));
    assert_eq!(
        (fetched.node_endpoints[0].node_id, &*fetched.node_endpoints[0].host.kept),
        (7, "d.e")
    );

    // Tagged fields are written after all others, wherever they are declared.
    let mut again = [0xa5; 400];
    let len = fetched.encode(17, &mut again).unwrap();
    let cut = Fetched::decode(17, &again[..len]).unwrap();
    assert_eq!(cut.responses[0].partitions.kept[1].current_leader, kept[1].current_leader);
    assert_eq!(cut.responses[0].partitions.total, 2);
    let typed = fetch::FetchResponse::decode(17, &again[..len]).unwrap();
    assert_eq!(typed.node_endpoints.get(0).map(|endpoint| endpoint.host), Some("d.e"));

    let all = everywhere::<AllRecords>(Mode::Strict, 17, &body).unwrap();
    let kept: std::vec::Vec<_> =
        all.responses[0].partitions.iter().map(|p| p.records.as_deref()).collect();
    assert_eq!(kept, [None, Some(&b"records"[..]), Some(b"")]);
}

#[test]
fn a_nullable_structure_is_kept_in_an_option() {
    capture! {
        #[derive(Debug, PartialEq)]
        struct Page: topics::DescribeTopicPartitionsRequest { cursor: Option<From> }
        #[derive(Debug, PartialEq)]
        struct From: topics::Cursor { partition_index: i32, topic_name: String<8> }
    }
    let cursor = topics::Cursor { topic_name: "t", partition_index: 3, ..Default::default() };
    for cursor in [None, Some(cursor)] {
        let request = topics::DescribeTopicPartitionsRequest { cursor, ..Default::default() };
        let body = encode(&request, 0);
        let page = everywhere::<Page>(Mode::Strict, 0, &body).unwrap();
        assert_eq!(
            page.cursor.as_ref().map(|c| c.partition_index),
            cursor.map(|c| c.partition_index)
        );
        let mut again = vec![0xa5; body.len()];
        assert_eq!(page.encode(0, &mut again), Ok(body.len()));
        assert_eq!(again, body);
    }
}

#[test]
fn a_value_that_the_version_lacks_is_not_encoded() {
    capture! { #[derive(Clone)] struct Fenced: DescribeClusterResponse { endpoint_type: i8 } }
    let mut fenced = Fenced { endpoint_type: 1 };
    let mut buffer = [0xa5; 64];
    assert!(fenced.encode(0, &mut buffer).is_ok());
    fenced.endpoint_type = 2;
    assert!(fenced.encode(1, &mut buffer).is_ok());
    let error = fenced.encode(0, &mut buffer).unwrap_err();
    assert_eq!(error.kind, ErrorKind::NotInVersion);
    assert_eq!(error.field, DescribeClusterResponse::endpoint_type.id());
    assert!(<i8 as CaptureField<i8>>::absent(3) == 3);
}
