//! The manual's remedy for a second transaction that fails with PRODUCER_FENCED works.

use super::environment;
use super::topic::{Topic, check, connect_to_coordinator, patiently, producer};
use kafka_codec::api::add_partitions_to_txn::{AddPartitionsToTxnRequest, AddPartitionsToTxnTopic};
use kafka_codec::api::end_txn::EndTxnRequest;
use kafka_codec::{ErrorCode, Pinned, compose};

/// Later versions are only for brokers.
const ADD_PARTITIONS: Pinned<AddPartitionsToTxnRequest<'_>, 3> = Pinned::NEWEST;

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_second_transaction_needs_the_epoch_from_end_txn() {
    let name = "two-transactions";
    Topic::create(name, &[1], &[]);
    let kafka = &mut connect_to_coordinator(1, name);
    let first = producer(kafka, Some(name));
    let begin = |kafka: &mut super::Kafka, producer_id: i64, producer_epoch: i16| {
        patiently(|| {
            let request = compose!(AddPartitionsToTxnRequest {
                v3_and_below_transactional_id: name,
                v3_and_below_producer_id: producer_id,
                v3_and_below_producer_epoch: producer_epoch,
                v3_and_below_topics: [compose!(AddPartitionsToTxnTopic { name, partitions: [0] })],
            });
            let sent = kafka.send_pinned(ADD_PARTITIONS, request).unwrap();
            let topic = kafka.receive(sent).unwrap().results_by_topic_v3_and_below.get(0).unwrap();
            match ErrorCode::from_code(
                topic.results_by_partition.get(0).unwrap().partition_error_code,
            ) {
                // The coordinator may still be ending the first transaction.
                code if code.is_retriable() => Err(code.code()),
                code => Ok(code),
            }
        })
    };
    let (producer_id, producer_epoch) = (first.producer_id, first.producer_epoch);
    assert_eq!(begin(kafka, producer_id, producer_epoch), ErrorCode::None);
    let end = compose!(EndTxnRequest {
        transactional_id: name,
        producer_id,
        producer_epoch,
        committed: true
    });
    let (next_id, next_epoch) = patiently(|| {
        let response = kafka.call(&end).unwrap();
        check(response.error_code).map(|()| (response.producer_id, response.producer_epoch))
    });

    if environment("KAFKA_CODEC_VERSION").starts_with('3') {
        assert_eq!((next_id, next_epoch), (-1, -1));
        assert_eq!(begin(kafka, producer_id, producer_epoch), ErrorCode::None);
    } else {
        assert_eq!(begin(kafka, producer_id, producer_epoch), ErrorCode::ProducerFenced);
        assert_eq!(begin(kafka, next_id, next_epoch), ErrorCode::None);
    }
}
