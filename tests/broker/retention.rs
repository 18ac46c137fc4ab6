//! Retention does not delete new records, even without a timestamp. `tools/conformance/broker` makes the
//! brokers check for old records often. Topics keep records for 7 days, which is the default.

use super::brokers;
use super::clients::example;
use super::topic::{Topic, wait_until};
use kafka_codec::record::Record;

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn records_outlive_retention_checks() {
    let mut topics = ["keeps-produce", "keeps-async-produce", "keeps-default"]
        .map(|name| Topic::create(name, &[1], &[]));
    let broker = &brokers()[0];
    example("write_records", broker, &[&topics[0].name, "-1"], "one");
    example("async_produce", broker, &[&topics[1].name, "1"], "");
    let record = Record { value: Some(b"one"), ..Default::default() };
    topics[2].append(&[record]);

    // The next check deletes a record from 1970. Wait for three checks.
    let mut old = Topic::create("keeps-nothing", &[1], &[]);
    let record = Record { timestamp: 0, ..record };
    for offset in 0..3 {
        old.append(&[record]);
        wait_until(|| old.start() > offset);
    }
    let left = topics.each_mut().map(|topic| (topic.name.clone(), topic.start()..topic.end()));
    assert_eq!(
        left.map(|(name, offsets)| format!("{name} {offsets:?}")),
        ["keeps-produce 0..1", "keeps-async-produce 0..1", "keeps-default 0..1"]
    );
}
