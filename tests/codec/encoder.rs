//! The encoder checks order, type and version, fills in defaults, and updates sizes.

mod calls;
mod payloads;

use kafka_codec::api::api_versions::{ApiVersion, ApiVersionsResponse};
use kafka_codec::api::describe_configs::DescribeConfigsRequest;
use kafka_codec::api::describe_topic_partitions::DescribeTopicPartitionsRequest;
use kafka_codec::api::fetch::{FetchRequest, ForgottenTopic, ReplicaState};
use kafka_codec::api::list_transactions::ListTransactionsRequest;
use kafka_codec::api::metadata::{
    MetadataRequest, MetadataRequestTopic, MetadataResponse, MetadataResponseBroker,
    MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_codec::api::produce::{NodeEndpoint, ProduceRequest, ProduceResponse};
use kafka_codec::api::update_raft_voter::{CurrentLeader, UpdateRaftVoterResponse};
use kafka_codec::schema::FieldId;
use kafka_codec::{
    Array, Encoder, Error, ErrorKind, Message, Result, TaggedField, TaggedFields, Value,
};

/// Returns the message that `write` encodes. Larger buffers must give the same message, and smaller
/// ones an error with the right size.
fn written<'a, B: Message<'a>>(
    version: i16,
    write: impl Fn(&mut Encoder<'_>) -> Result<()>,
) -> Result<Vec<u8>> {
    let message = B::SCHEMA;
    let run = |buffer: &mut [u8]| {
        let mut encoder = Encoder::new(&message, version, buffer)?;
        write(&mut encoder)?;
        encoder.finish()
    };
    let mut buffer = vec![0xa5; 100_000];
    let len = run(&mut buffer)?;
    assert!(buffer[len..].iter().all(|byte| *byte == 0xa5), "nothing is written behind the end");
    for short in (0..len).step_by(1 + len / 50) {
        let error = run(&mut vec![0xa5; short]).expect_err("the buffer is too small");
        assert_eq!(error.needed(), Some(len), "with room for {short}");
    }
    assert_eq!(run(&mut vec![0xa5; len]), Ok(len));
    buffer.truncate(len);
    Ok(buffer)
}

#[test]
fn what_is_left_out_is_at_its_default() {
    let message = FetchRequest::SCHEMA;
    for version in message.versions.iter() {
        let bytes = written::<FetchRequest<'_>>(version, |_| Ok(())).unwrap();
        let default = FetchRequest::default();
        let mut typed = vec![0; default.encoded_len(version).unwrap()];
        default.encode(version, &mut typed).unwrap();
        assert_eq!(bytes, typed, "v{version}");
    }
}

#[test]
fn arrays_have_an_element_for_each_item() {
    let replicas = [vec![1, 2, 3], vec![], vec![4]];
    for version in MetadataResponse::SCHEMA.versions.iter() {
        let bytes = written::<MetadataResponse<'_>>(version, |encoder| {
            encoder.each(MetadataResponse::topics, ["a", "b"], |encoder, name| {
                encoder.put(MetadataResponseTopic::name, name)?;
                encoder.each(MetadataResponseTopic::partitions, &replicas, |encoder, replicas| {
                    // Borrowed values, values, and values that version 4 and earlier versions lack.
                    encoder.put_all(MetadataResponsePartition::replica_nodes, replicas)?;
                    encoder.put_all(MetadataResponsePartition::isr_nodes, [7, 8])?;
                    encoder.put_all(MetadataResponsePartition::offline_replicas, &[9])
                })
            })
        })
        .expect("encodes");
        let partitions =
            [&replicas[0], &replicas[1], &replicas[2]].map(|replicas| MetadataResponsePartition {
                replica_nodes: Array::Items(replicas),
                isr_nodes: Array::Items(&[7, 8]),
                offline_replicas: Array::Items(&[9]),
                ..Default::default()
            });
        let topics = ["a", "b"].map(|name| MetadataResponseTopic {
            name: Some(name),
            partitions: Array::Items(&partitions),
            ..Default::default()
        });
        let typed = MetadataResponse { topics: Array::Items(&topics), ..Default::default() };
        let mut expected = vec![0; typed.encoded_len(version).expect("is right")];
        typed.encode(version, &mut expected).expect("fits");
        assert_eq!(bytes, expected, "version {version}");
    }
}

#[test]
fn arrays_that_a_version_lacks_are_omitted_if_they_are_empty_or_ignorable() {
    let forget = |version, topics: &[&str]| {
        written::<FetchRequest<'_>>(version, |encoder| {
            encoder.each(FetchRequest::forgotten_topics_data, topics, |encoder, name| {
                encoder.put(ForgottenTopic::topic, name)?;
                encoder.put_all(ForgottenTopic::partitions, [1])
            })
        })
    };
    let unchanged = |version| written::<FetchRequest<'_>>(version, |_| Ok(()));
    assert_eq!(forget(6, &[]), unchanged(6));
    assert_eq!(forget(7, &[]), unchanged(7));
    assert_eq!(forget(6, &["a"]).map_err(|error| error.kind), Err(ErrorKind::NotInVersion));
    assert_eq!(forget(7, &["a"]).map(|bytes| bytes.len()), unchanged(7).map(|b| b.len() + 11));

    // A tagged field.
    let endpoints = |version, ids: &[i32]| {
        written::<ProduceResponse<'_>>(version, |encoder| {
            encoder.each(ProduceResponse::node_endpoints, ids, |encoder, id| {
                encoder.put(NodeEndpoint::node_id, *id)
            })
        })
    };
    assert_eq!(endpoints(9, &[]), written::<ProduceResponse<'_>>(9, |_| Ok(())));
    assert_eq!(endpoints(9, &[5]).map_err(|error| error.kind), Err(ErrorKind::NotInVersion));
    assert_eq!(endpoints(10, &[]), written::<ProduceResponse<'_>>(10, |_| Ok(())));
    assert_ne!(endpoints(10, &[5]), endpoints(10, &[]));
}

#[test]
fn an_array_is_not_written_after_an_error() {
    let refused = |write: &dyn Fn(&mut Encoder<'_>) -> Result<()>, kind, field: FieldId| {
        let mut buffer = [0; 100];
        let mut encoder = Encoder::new(&MetadataResponse::SCHEMA, 12, &mut buffer).unwrap();
        let error = write(&mut encoder).expect_err("is refused");
        assert_eq!((error.kind, error.field), (kind, field));
        // The error stays, also for an array that could be omitted.
        let none: [i32; 0] = [];
        assert_eq!(encoder.put_all(MetadataResponsePartition::isr_nodes, none), Err(error));
        let again = encoder.each(MetadataResponse::brokers, [()], |_, ()| panic!("is not called"));
        assert_eq!(again, Err(error));
        assert_eq!(encoder.finish(), Err(error));
    };
    let nothing = |_: &mut Encoder<'_>, ()| Ok(());
    let (brokers, throttle) = (MetadataResponse::brokers, MetadataResponse::throttle_time_ms);
    refused(&|e| e.each(throttle, [()], nothing), ErrorKind::FieldType, throttle.id());
    refused(&|e| e.put_all(throttle, [1]), ErrorKind::FieldType, throttle.id());
    refused(
        &|e| e.each(brokers, [()], |e, ()| e.put(throttle, 1)),
        ErrorKind::FieldOrder,
        throttle.id(),
    );
    refused(
        &|e| e.each(brokers, [()], |e, ()| e.each(brokers, [()], nothing)),
        ErrorKind::FieldOrder,
        brokers.id(),
    );
    let open = |e: &mut Encoder<'_>, ()| e.begin_payload(MetadataResponseBroker::host, 1);
    refused(&|e| e.each(brokers, [()], open), ErrorKind::Structure, FieldId::NONE);
}

#[test]
fn counts_are_patched_whatever_their_size() {
    for count in [0, 1, 126, 127, 128, 300, 16_383, 16_384] {
        let write = |encoder: &mut Encoder<'_>| {
            encoder.begin_array(ApiVersionsResponse::api_keys)?;
            for api_key in 0..count {
                encoder.begin_struct(ApiVersionsResponse::api_keys)?;
                encoder.put(ApiVersion::api_key, api_key)?;
                encoder.end_struct()?;
            }
            encoder.end_array()
        };
        let keys: Vec<_> =
            (0..count).map(|api_key| ApiVersion { api_key, ..Default::default() }).collect();
        let typed = ApiVersionsResponse { api_keys: keys[..].into(), ..Default::default() };
        for version in [0, 3] {
            let len = typed.encoded_len(version).unwrap();
            if len > 100_000 {
                continue;
            }
            let mut bytes = vec![0; len];
            typed.encode(version, &mut bytes).unwrap();
            assert_eq!(written::<ApiVersionsResponse<'_>>(version, write).unwrap(), bytes);
        }
    }
}

#[test]
fn a_dropped_element_leaves_no_trace() {
    let bytes = written::<MetadataRequest<'_>>(9, |encoder| {
        encoder.begin_array(MetadataRequest::topics)?;
        for name in ["a", "d", "bb"] {
            encoder.begin_struct(MetadataRequest::topics)?;
            encoder.put(MetadataRequestTopic::name, name)?;
            if name == "d" {
                encoder.drop_element()?;
            } else {
                encoder.end_struct()?;
            }
        }
        encoder.end_array()
    });
    let topics = ["a", "bb"].map(|n| MetadataRequestTopic { name: Some(n), ..Default::default() });
    let typed = MetadataRequest { topics: Some((&topics).into()), ..Default::default() };
    let mut expected = [0; 64];
    let len = typed.encode(9, &mut expected).unwrap();
    assert_eq!(bytes.unwrap(), expected[..len]);
}

#[test]
fn unknown_tags_of_any_size() {
    for size in [0, 1, 127, 128, 20_000] {
        let data = vec![7; size];
        let fields = [TaggedField { tag: 3, data: &data }, TaggedField { tag: 200, data: b"x" }];
        let typed = ProduceRequest {
            unknown_tagged_fields: TaggedFields::Items(&fields),
            ..Default::default()
        };
        let mut expected = vec![0; typed.encoded_len(9).unwrap()];
        typed.encode(9, &mut expected).unwrap();
        let bytes = written::<ProduceRequest<'_>>(9, |encoder| {
            encoder.put_tag(3, &data)?;
            encoder.put_tag(200, b"x")
        });
        assert_eq!(bytes.unwrap(), expected);
        assert_eq!(ProduceRequest::decode(9, &expected), Ok(typed));
    }
    let twice = written::<ProduceRequest<'_>>(9, |encoder| {
        encoder.put_tag(3, b"")?;
        encoder.put_tag(3, b"")
    });
    assert_eq!(twice.unwrap_err().kind, ErrorKind::TagOrder { tag: 3 });
    let classic = written::<ProduceRequest<'_>>(8, |encoder| encoder.put_tag(3, b""));
    assert_eq!(classic.unwrap_err().kind, ErrorKind::NotInVersion);
}

/// Decoders refuse messages with more tags.
#[test]
fn there_are_at_most_10_000_tags() {
    for count in [10_000, 10_001] {
        let fields: Vec<_> = (50..50 + count).map(|tag| TaggedField { tag, data: b"" }).collect();
        let typed = ProduceRequest {
            unknown_tagged_fields: TaggedFields::Items(&fields),
            ..Default::default()
        };
        let mut buffer = vec![0xa5; 30_000];
        let one_by_one = {
            let mut encoder = Encoder::new(&ProduceRequest::SCHEMA, 9, &mut buffer).unwrap();
            let put = fields.iter().try_for_each(|field| encoder.put_tag(field.tag, field.data));
            put.and_then(|()| encoder.finish())
        };
        let at_once = typed.encode(9, &mut buffer);
        if count == 10_000 {
            assert_eq!(at_once, one_by_one);
            assert_eq!(ProduceRequest::decode(9, &buffer[..at_once.unwrap()]), Ok(typed));
        } else {
            for written in [at_once, one_by_one] {
                let kind = ErrorKind::TooLong { length: count };
                assert_eq!(written.map_err(|error| error.kind), Err(kind));
            }
        }
    }
}

#[test]
fn known_tags_go_where_they_belong() {
    // The known tag comes after an unknown one with a higher number, once or twice. The last value
    // counts.
    let [once, twice] = [&["last"][..], &["first", "last"]].map(|ids| {
        written_once(|encoder| {
            encoder.put_tag(50, b"u")?;
            ids.iter().try_for_each(|id| encoder.put(FetchRequest::cluster_id, id))
        })
    });
    let tags = [TaggedField { tag: 50, data: b"u" }];
    let typed = FetchRequest {
        cluster_id: Some("last"),
        unknown_tagged_fields: TaggedFields::Items(&tags),
        ..Default::default()
    };
    let mut expected = vec![0; typed.encoded_len(12).unwrap()];
    typed.encode(12, &mut expected).unwrap();
    assert_eq!((&once, &twice), (&expected, &expected));
    // A tagged field that is set back to its default is removed.
    let bytes = written_once(|encoder| {
        encoder.put(FetchRequest::cluster_id, "first")?;
        encoder.put_null(FetchRequest::cluster_id)
    });
    assert_eq!(bytes, written_once(|_| Ok(())));

    fn written_once(write: impl Fn(&mut Encoder<'_>) -> Result<()>) -> Vec<u8> {
        let mut buffer = vec![0xa5; 256];
        let mut encoder = Encoder::new(&FetchRequest::SCHEMA, 12, &mut buffer).unwrap();
        write(&mut encoder).unwrap();
        let len = encoder.finish().unwrap();
        buffer.truncate(len);
        buffer
    }
}

#[test]
fn tagged_fields_may_be_written_in_any_order() {
    let unknown = [TaggedField { tag: 50, data: b"u" }, TaggedField { tag: 60, data: b"" }];
    let replica_state = ReplicaState { replica_id: 7, replica_epoch: 1, ..Default::default() };
    let encode = |cluster_id| {
        let typed = FetchRequest {
            cluster_id,
            replica_state,
            unknown_tagged_fields: TaggedFields::Items(&unknown),
            ..Default::default()
        };
        let mut buffer = vec![0; typed.encoded_len(15).unwrap()];
        typed.encode(15, &mut buffer).unwrap();
        buffer
    };
    let write = |encoder: &mut Encoder<'_>, tag| match tag {
        0 => encoder.put(FetchRequest::cluster_id, "id"),
        1 => {
            encoder.begin_struct(FetchRequest::replica_state)?;
            encoder.put(ReplicaState::replica_id, 7)?;
            encoder.put(ReplicaState::replica_epoch, 1)?;
            encoder.end_struct()
        }
        50 => encoder.put_tag(50, b"u"),
        _ => encoder.put_tag(60, b""),
    };
    // Unknown tags have to ascend.
    for order in [
        [0, 1, 50, 60],
        [1, 0, 50, 60],
        [0, 50, 1, 60],
        [1, 50, 0, 60],
        [0, 50, 60, 1],
        [1, 50, 60, 0],
        [50, 0, 1, 60],
        [50, 1, 0, 60],
        [50, 0, 60, 1],
        [50, 1, 60, 0],
        [50, 60, 0, 1],
        [50, 60, 1, 0],
    ] {
        for is_reset in [false, true] {
            let mut buffer = [0xa5; 128];
            let mut encoder = Encoder::new(&FetchRequest::SCHEMA, 15, &mut buffer).unwrap();
            order.iter().try_for_each(|tag| write(&mut encoder, *tag)).unwrap();
            if is_reset {
                encoder.put_null(FetchRequest::cluster_id).unwrap();
            }
            let len = encoder.finish().unwrap();
            let cluster_id = if is_reset { None } else { Some("id") };
            assert_eq!(buffer[..len], encode(cluster_id), "{order:?}");
        }
    }
}

#[test]
fn a_tagged_structure_is_omitted_only_at_its_default() {
    let write = |leader_id, leader_epoch, tags: &[TaggedField<'_>]| {
        let mut buffer = [0xa5; 64];
        let mut encoder = Encoder::new(&UpdateRaftVoterResponse::SCHEMA, 0, &mut buffer)?;
        encoder.begin_struct(UpdateRaftVoterResponse::current_leader)?;
        encoder.put(CurrentLeader::leader_id, leader_id)?;
        encoder.put(CurrentLeader::leader_epoch, leader_epoch)?;
        tags.iter().try_for_each(|field| encoder.put_tag(field.tag, field.data))?;
        encoder.end_struct()?;
        let len = encoder.finish()?;
        Ok::<_, Error>(buffer[..len].to_vec())
    };
    let tags = [TaggedField { tag: 7, data: b"" }];
    for (leader_id, leader_epoch, tags) in
        [(-1, -1, &[][..]), (-1, -1, &tags), (5, 0, &[]), (-1, 0, &[])]
    {
        let unknown_tagged_fields = TaggedFields::Items(tags);
        let current_leader =
            CurrentLeader { leader_id, leader_epoch, unknown_tagged_fields, ..Default::default() };
        let typed = UpdateRaftVoterResponse { current_leader, ..Default::default() };
        let mut expected = vec![0; typed.encoded_len(0).unwrap()];
        typed.encode(0, &mut expected).unwrap();
        assert_eq!(write(leader_id, leader_epoch, tags), Ok(expected));
    }
}

/// Decoders refuse longer arrays.
#[test]
fn arrays_have_at_most_1_000_000_elements() {
    for count in [1_000_000, 1_000_001] {
        // Without a buffer, the encoder only counts.
        let mut encoder = Encoder::new(&ListTransactionsRequest::SCHEMA, 0, &mut []).unwrap();
        let ids = std::iter::repeat_n(7, count);
        let put = encoder.put_all(ListTransactionsRequest::producer_id_filters, ids);
        let error = put.err().map(|error| error.kind);
        let too_long = ErrorKind::TooLong { length: count as u32 };
        assert_eq!(error, (count > 1_000_000).then_some(too_long));
    }
}

#[test]
fn wrong_calls_are_errors() {
    let kind = |write: fn(&mut Encoder<'_>) -> Result<()>| {
        let mut buffer = [0xa5; 256];
        let mut encoder = Encoder::new(&MetadataRequest::SCHEMA, 9, &mut buffer).unwrap();
        let error = write(&mut encoder).and_then(|()| encoder.finish().map(|_| ()));
        error.expect_err("a wrong call").kind
    };
    let topics = MetadataRequest::topics;
    assert_eq!(kind(|e| e.begin_array(MetadataRequest::topics)), ErrorKind::Structure);
    assert_eq!(kind(|e| e.end_array()), ErrorKind::Structure);
    assert_eq!(kind(|e| e.end_struct()), ErrorKind::Structure);
    assert_eq!(kind(|e| e.drop_element()), ErrorKind::Structure);
    assert_eq!(kind(|e| e.put(MetadataRequestTopic::name, "x")), ErrorKind::FieldOrder);
    assert_eq!(kind(|e| e.begin_struct(MetadataRequest::topics)), ErrorKind::FieldType);
    assert_eq!(
        kind(|e| e.put_value(MetadataRequest::topics.id(), Value::I32(1))),
        ErrorKind::FieldType
    );
    assert_eq!(
        kind(|e| e.put_value(MetadataRequest::allow_auto_topic_creation.id(), Value::I32(1))),
        ErrorKind::FieldType
    );
    assert_eq!(
        kind(|e| {
            e.put(MetadataRequest::allow_auto_topic_creation, true)?;
            e.put_null(MetadataRequest::topics)
        }),
        ErrorKind::FieldOrder
    );
    assert_eq!(
        kind(|e| e.put_null(MetadataRequest::allow_auto_topic_creation)),
        ErrorKind::NullNotAllowed
    );
    assert_eq!(
        kind(|e| {
            e.begin_array(MetadataRequest::topics)?;
            e.begin_struct(MetadataRequest::topics)?;
            let long: &str = &"x".repeat(40_000);
            e.put(MetadataRequestTopic::name, long)
        }),
        ErrorKind::TooLong { length: 40_000 }
    );
    // Only elements of arrays can be dropped.
    let mut buffer = [0; 64];
    let message = DescribeTopicPartitionsRequest::SCHEMA;
    let mut encoder = Encoder::new(&message, 0, &mut buffer).unwrap();
    encoder.begin_struct(DescribeTopicPartitionsRequest::cursor).unwrap();
    assert_eq!(encoder.drop_element().unwrap_err().kind, ErrorKind::Structure);
    // Version 9 has no topic ids. The encoder ignores one at its default.
    let id = kafka_codec::Uuid([1; 16]);
    let mut buffer = [0; 64];
    let mut encoder = Encoder::new(&MetadataRequest::SCHEMA, 9, &mut buffer).unwrap();
    encoder.begin_array(topics.id()).unwrap();
    encoder.begin_struct(topics.id()).unwrap();
    assert_eq!(encoder.put(MetadataRequestTopic::topic_id, Default::default()), Ok(()));
    assert_eq!(encoder.put(MetadataRequestTopic::topic_id, id), Ok(()), "it is ignorable");
    let field = MetadataRequest::include_topic_authorized_operations;
    encoder.end_struct().unwrap();
    encoder.end_array().unwrap();
    encoder.put(field, true).unwrap();
    assert!(encoder.finish().is_ok());
    let mut encoder = Encoder::new(&DescribeConfigsRequest::SCHEMA, 1, &mut buffer).unwrap();
    let error = encoder.put(DescribeConfigsRequest::include_documentation, true).unwrap_err();
    assert_eq!(error.kind, ErrorKind::NotInVersion);
    assert_eq!(error.field, DescribeConfigsRequest::include_documentation.id());
    assert_eq!(encoder.finish(), Err(error), "it stays failed");
}
