//! Batches in which a producer has set wrong offsets, counts or lengths.

use super::brokers;
use super::clients::example;
use super::topic::Topic;
use kafka_codec::record::{BatchBuilder, BatchOptions, Record, RecordBatchMut};

/// Brokers store the offsets in uncompressed batches unchecked. Kafka's own consumer then skips the
/// next batch, but `read_records` does not.
#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn consume_reads_on_after_a_wrong_offset() {
    let mut topic = Topic::create("wrong-offset", &[1], &[]);
    let mut buffer = [0; 1_024];
    let mut builder = BatchBuilder::new(&mut buffer, BatchOptions::default()).expect("fits");
    for offset in [0, 1_000_000] {
        let record = Record { offset, value: Some(b"wrong"), ..Default::default() };
        builder.append_with_offset(&record).expect("fits");
    }
    let len = builder.finish();
    let mut batch = RecordBatchMut::decode(&mut buffer[..len]).expect("is a batch");
    batch.set_last_offset_delta(1).update_crc();
    topic.append_batch(None, &buffer[..len]);
    topic.append(&[Record { value: Some(b"right"), ..Default::default() }]);

    let printed = example("read_records", &brokers()[0], &[&topic.name, "0", "3"], "");
    assert_eq!(printed, "0 wrong\n1000000 wrong\n2 right\n");
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn brokers_check_the_records_of_a_batch() {
    let topic = Topic::create("wrong-records", &[1], &[]);
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64;
    super::batches::assert_records_are_checked(&brokers()[0], &topic.name, now, Ok(()));
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn brokers_refuse_what_our_servers_refuse() {
    let topic = Topic::create("refused-batches", &[1], &[]);
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64;
    let unreadable = kafka_codec::ErrorCode::UnknownServerError;
    super::batches::assert_refusals_are_those_of_kafka(&brokers()[0], &topic.name, now, unreadable);
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn brokers_find_offsets_by_time() {
    let topic = Topic::create("offsets-by-time", &[1], &[]);
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64;
    super::batches::assert_offsets_are_found_by_time(&brokers()[0], &topic.name, now);
}
