//! A device with one connection and SCRAM, on a slow link to five real brokers. `tools/simulation/slow-cluster` starts them.

mod proxy;

use embassy_futures::select::{Either3, select3};
use embassy_time::{Duration, Instant, with_timeout};
use kafka_codec::Connection;
use kafka_codec::api::create_topics::{
    CreatableReplicaAssignment, CreatableTopic, CreateTopicsRequest,
};
use kafka_edge::{Event, Kafka, Login, Memory, Options, Ram, Record, Start, Tcp};
use proxy::Proxy;
use std::collections::BTreeMap;
use test_support::network::Network;

const TOPIC: &str = "readings";
const BROKERS: usize = 5;
const PARTITIONS: usize = 10;
const KEYS: usize = 50;
const RECORDS: usize = 500;
/// The time after which the client counts as stuck.
const PATIENCE: Duration = Duration::from_secs(300);

#[test]
#[ignore = "needs five brokers: ./check.sh slow-cluster"]
fn each_record_is_delivered_and_consumed_once_and_in_order() {
    let [addresses, host] =
        ["KAFKA_CODEC_CLUSTER", "SASL_HOST"].map(|name| std::env::var(name).expect(name));
    let (plain, sasl): (Vec<_>, Vec<_>) =
        addresses.lines().map(|line| line.split_once(' ').unwrap()).unzip();
    create_topic(plain[0]);
    let mut proxy = Proxy::new(&host, &sasl);
    let bootstrap = proxy.bootstrap();
    let options =
        Options::new(&bootstrap).sasl(Login::scram_sha512("alice", "alice-secret", [1; 16]));
    let mut memory: Memory<8192, PARTITIONS, PARTITIONS> = Memory::new();
    let (kafka, mut runner) = kafka_edge::with_options(&mut memory, options);
    let (start, mut consumed) = (Instant::now(), 0);
    let work = with_timeout(PATIENCE, async {
        produce(kafka).await;
        println!("{RECORDS} records delivered after {} s", start.elapsed().as_secs());
        consume(kafka, &mut consumed).await;
    });
    let tasks = select3(work, runner.run(Tcp::new(Network, Network), Ram), proxy.run());
    let Either3::First(result) = futures_lite::future::block_on(tasks);
    let (delivered, seconds) = (kafka.status().delivered, start.elapsed().as_secs());
    println!("{delivered} records delivered and {consumed} consumed after {seconds} s");
    println!(
        "{} connections, one at a time: {:?}",
        proxy.connections.iter().sum::<u32>(),
        proxy.connections
    );
    assert!(result.is_ok(), "stuck: {:?}", kafka.status());
    assert!(!proxy.connections.contains(&0), "the client has bypassed the proxy");
}

/// Creates the topic with one replica, so that the client needs each broker.
fn create_topic(address: &str) {
    let nodes: [_; BROKERS] = std::array::from_fn(|index| [index as i32 + 1]);
    let assignments: [_; PARTITIONS] = std::array::from_fn(|index| CreatableReplicaAssignment {
        partition_index: index as i32,
        broker_ids: (&nodes[index % BROKERS]).into(),
        ..Default::default()
    });
    let topics =
        [CreatableTopic { assignments: (&assignments).into(), ..CreatableTopic::new(TOPIC) }];
    let request = CreateTopicsRequest { topics: (&topics).into(), ..Default::default() };
    let (mut incoming, mut outgoing) = ([0; 16_384], [0; 1_024]);
    let mut admin = Connection::connect(address, "admin", &mut incoming, &mut outgoing).unwrap();
    assert_eq!(admin.call(&request).unwrap().topics.get(0).unwrap().error_code, 0);
}

async fn produce(kafka: Kafka<'_>) {
    for number in 0..RECORDS {
        let (key, value) = ([(number % KEYS) as u8], number.to_be_bytes());
        kafka.send(TOPIC, Record::keyed(&key, &value)).await.unwrap();
    }
    assert_eq!(kafka.flush().await.delivered, RECORDS as u64);
    // A last record for each key, after which no duplicate can hide.
    for key in 0..KEYS {
        kafka
            .send(TOPIC, Record::keyed(&[key as u8], &(RECORDS + key).to_be_bytes()))
            .await
            .unwrap();
    }
}

/// Reads all records, including those that are still being sent.
async fn consume(kafka: Kafka<'_>, consumed: &mut usize) {
    let (mut consumer, mut buffer) = (kafka.subscribe(TOPIC, Start::Oldest).unwrap(), [0; 128]);
    let mut numbers: Vec<_> = (0..KEYS).collect();
    let mut offsets = BTreeMap::new();
    while *consumed < RECORDS + KEYS {
        let record = match consumer.poll(&mut buffer).await {
            Event::Record(record) => record,
            Event::Assigned { .. } => continue,
            event => panic!("{event:?}"),
        };
        let number = &mut numbers[usize::from(record.key.unwrap()[0])];
        let offset = offsets.entry(record.partition).or_insert(0);
        assert_eq!((record.value, record.offset), (&number.to_be_bytes()[..], *offset));
        (*number, *offset, *consumed) = (*number + KEYS, *offset + 1, *consumed + 1);
    }
    assert_eq!(offsets.len(), PARTITIONS);
}
