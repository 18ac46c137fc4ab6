//! Members whose connection or memory is scarce.

use super::*;
use crate::others::device::{Device, erased};
use kafka_codec::api::alter_client_quotas::request::{
    AlterClientQuotasRequest, EntityData, EntryData, OpData,
};
use kafka_edge::{Cause, Event, Limit, Start};

fn limit_producer(client_id: &str, bytes_per_second: f64) {
    let entity = [EntityData {
        entity_type: "client-id",
        entity_name: Some(client_id),
        ..Default::default()
    }];
    let ops = [OpData { key: "producer_byte_rate", value: bytes_per_second, ..Default::default() }];
    let entries =
        [EntryData { entity: (&entity).into(), ops: (&ops).into(), ..Default::default() }];
    let request = AlterClientQuotasRequest { entries: (&entries).into(), ..Default::default() };
    let mut buffers = ([0; 8_000], [0; 2_000]);
    let mut kafka = Connection::connect(&*BROKER, "tests", &mut buffers.0, &mut buffers.1).unwrap();
    assert_eq!(kafka.call(&request).unwrap().entries.get(0).unwrap().error_code, 0);
}

#[test]
#[ignore = "needs a broker: tools/conformance/rebalances"]
fn a_host_stays_in_its_group_while_a_quota_holds_its_records_back() {
    with_each_protocol("quota", 1, |group| {
        limit_producer(&group.name, 10_000.0);
        group.send(&["job"]);
        let kafka = Client::builder(group.options().client_id(&group.name)).start();
        let mut jobs = kafka.subscribe(&group.name, Start::Oldest).unwrap();
        while !matches!(jobs.poll_timeout(PATIENCE).unwrap(), Event::Record(_)) {}
        // This pauses the connection for a minute.
        kafka.outcome(kafka.send("backlog", Record::new(&[0; 700_000])).unwrap());
        let waiting = kafka.send("backlog", Record::new(b"next")).unwrap();
        assert!(jobs.poll_timeout(10 * SECOND).is_none());
        assert_eq!((jobs.commit(), kafka.try_outcome(waiting)), (Ok(()), None));
    });
}

#[test]
#[ignore = "needs a broker: tools/conformance/rebalances"]
fn a_device_reports_a_quota_and_hands_out_no_records_after_its_session() {
    let (group, flash) = (Group::new("throttled", "classic", 1), erased());
    limit_producer(&group.name, 30.0);
    create_topic("readings", 1);
    group.send(&["job"]);
    let mut device = Device::boot(&flash, group.options().client_id(&group.name));
    let (kafka, mut jobs) =
        (device.kafka, device.kafka.subscribe(&group.name, Start::Oldest).unwrap());
    device.run_until("the record has arrived", |_| jobs.lag() == Some(1));
    device.run_until("the quota shows", |_| {
        let _ = kafka.try_send("readings", Record::new(&[0; 200]));
        kafka.problems().any(|problem| problem.cause() == Cause::Throttled)
    });
    device.run_until("the session ends", |_| {
        let _ = kafka.try_send("readings", Record::new(&[0; 200]));
        kafka.problems().any(|problem| problem.cause() == Cause::SessionExpired)
    });
    assert!(jobs.try_poll(&mut [0; 100]).is_none() && jobs.partitions().count() == 0);
    assert_eq!(group.java().first_value(), "job");
}

#[test]
#[ignore = "needs a broker: tools/conformance/rebalances"]
fn a_member_with_more_topics_than_the_leading_device_has_slots_gets_all() {
    let (group, flash) = (Group::new("leader", "classic", 1), erased());
    let mut device = Device::boot(&flash, group.options());
    let jobs = device.kafka.subscribe(&group.name, Start::Oldest).unwrap();
    device.run_until("it leads the group", |_| jobs.partitions().count() == 1);
    let topics: Vec<_> = (0..12).map(|number| format!("topic-{number}")).collect();
    topics.iter().for_each(|topic| create_topic(topic, 1));
    let java = Java::start(&group, &topics);
    device.run_until("it resigns", |device| {
        device.kafka.problems().any(|problem| problem.cause() == Cause::Limit(Limit::Topics))
    });
    device.run_until("both have their topics", |_| java.has(12) && jobs.partitions().count() == 1);
}
