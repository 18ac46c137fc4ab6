//! The limits of the builder.

use crate::broker::{Broker, PATIENCE};
use kafka_edge::host::Client;
use kafka_edge::{Options, Record, SendError, Start};
use std::io::ErrorKind;
use test_support::items::{HostItems, Item};

#[test]
fn an_invalid_limit_is_named() {
    let broker = Broker::start();
    let builder = || Client::builder(Options::new(&broker.address));
    for (builder, message) in [
        (builder().memory_limit(64), "memory_limit is 64, and must be at least"),
        (builder().memory_limit(64 << 20).max_request_size(8 << 20), "memory_limit is 67108864"),
        (builder().max_request_size(usize::MAX), "must be from 4096 to 104857600"),
        (builder().max_topics(0), "max_topics is 0"),
        (builder().max_partitions(65_535), "max_partitions is 65535, and must be from 1 to 65534"),
    ] {
        let error = builder.try_start().unwrap_err();
        assert!(
            error.kind() == ErrorKind::InvalidInput && error.to_string().contains(message),
            "{error}"
        );
    }
}

#[test]
fn the_least_limits_work() {
    let broker = Broker::start();
    let builder = Client::builder(Options::new(&broker.address));
    let kafka = builder.memory_limit(0).max_request_size(0).max_topics(0).max_partitions(0).start();
    kafka.send("readings", Record::new(&[7; 3_000])).unwrap();
    let mut readings = kafka.subscribe("readings", Start::Oldest).unwrap();
    assert!(readings.item_within(PATIENCE).unwrap().record().value == [7; 3_000]);
    assert_eq!(kafka.send("alarms", Record::new(b"hot")), Err(SendError::Topics));
    assert!(matches!(
        kafka.send("readings", Record::new(&[7; 4_096])),
        Err(SendError::TooLarge { .. })
    ));
}

/// It is also larger than the buffers of the socket.
#[test]
fn a_larger_request_carries_a_larger_record() {
    let (broker, value) = (Broker::start(), vec![7; 6 << 20]);
    broker.cluster(|it| it.create_topic("images", 1));
    broker.cluster(|it| it.configure_topic("images", "max.message.bytes", "8000000"));
    let kafka = Client::builder(Options::new(&broker.address))
        .max_request_size(7 << 20)
        .try_start()
        .unwrap();
    kafka.send("images", Record::new(&value)).unwrap();
    assert_eq!(kafka.flush().delivered, 1);

    let kafka = Client::new(&broker.address);
    assert!(matches!(kafka.send("images", Record::new(&value)), Err(SendError::TooLarge { .. })));
    let mut images = kafka.subscribe("images", Start::Oldest).unwrap();
    assert!(images.item_within(PATIENCE).unwrap().record().value == value);
}

#[test]
fn a_consumer_takes_its_memory_from_a_backlog_once_that_is_delivered() {
    let (broker, record) = (Broker::start(), Record::new(&[7; 10_000]));
    broker.set_offline(true);
    let builder = Client::builder(Options::new(&broker.address));
    let kafka = builder.max_request_size(64 << 10).memory_limit(0).start();
    let taken = (0..1_000).map_while(|_| kafka.try_send("readings", record).ok()).count();
    let mut readings = kafka.subscribe("readings", Start::Oldest).unwrap();
    broker.set_offline(false);
    for _ in 0..taken {
        assert!(matches!(readings.item_within(PATIENCE), Some(Item::Record(_))));
    }
    broker.set_offline(true);
    assert!((0..1_000).map_while(|_| kafka.try_send("alarms", record).ok()).count() < taken);
}

#[test]
fn a_record_of_32_mb_is_whole_by_default() {
    let broker = Broker::start();
    broker.cluster(|it| {
        it.create_topic("images", 1);
        it.configure_topic("images", "max.message.bytes", "40000000");
        it.append("images", 0, None, &vec![7; 32_000_000]);
    });
    let kafka = Client::new(&broker.address);
    let mut images = kafka.subscribe("images", Start::Oldest).unwrap();
    let next = images.item_within(PATIENCE);
    assert!(matches!(&next, Some(Item::Record(record)) if record.value.len() == 32_000_000));
}
