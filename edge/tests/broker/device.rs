//! A device with one connection reads partitions that several brokers lead.

use kafka_codec::Connection;
use kafka_codec::api::create_topics::{
    CreatableReplicaAssignment, CreatableTopic, CreateTopicsRequest, CreateTopicsResponse,
};
use kafka_edge::host::Client;
use kafka_edge::{Line, Memory, Options, Record, Start};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use test_support::items::Items;

/// Creates a topic with two partitions, which both brokers have, and each leads one of.
fn create(broker: &str, name: &str) {
    let replicas = [[1, 2], [2, 1]];
    let assignments = [0, 1].map(|index| CreatableReplicaAssignment {
        partition_index: index,
        broker_ids: (&replicas[index as usize]).into(),
        ..Default::default()
    });
    let assignments = (&assignments).into();
    let topics = [CreatableTopic { assignments, ..CreatableTopic::new(name) }];
    let request = CreateTopicsRequest { topics: (&topics).into(), ..Default::default() };
    let mut buffers = ([0; 2_000], [0; 2_000]);
    let mut kafka = Connection::connect(broker, "device", &mut buffers.0, &mut buffers.1).unwrap();
    let response: CreateTopicsResponse<'_> = kafka.call(&request).unwrap();
    assert_eq!(response.topics.get(0).unwrap().error_code, 0);
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn one_connection_is_enough_for_partitions_with_several_leaders() {
    let brokers = std::env::var("KAFKA_CODEC_BROKERS").expect("is set by tools/conformance/broker");
    let brokers = brokers.replace(' ', ",");
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis();
    let topic = format!("edge-commands-{now}");
    create(brokers.split(',').next().unwrap(), &topic);

    let mut memory = Memory::<4096>::new();
    let (kafka, runner) = kafka_edge::with_options(&mut memory, Options::new(&brokers));
    let mut consumer = kafka.subscribe(&topic, Start::Oldest).unwrap();
    let (mut steps, begin) = (runner.into_steps(), Instant::now());
    let (mut stream, mut unread, mut out) = (None::<TcpStream>, vec![], [0; 500]);
    let (mut opened, mut read) = (0, [0; 2]);
    let sender = Client::new(&brokers);
    let mut next = Duration::from_secs(1);
    while read != [5, 5] {
        assert!(begin.elapsed() < Duration::from_secs(60), "{read:?}, {}", kafka.status());
        if begin.elapsed() > next {
            next += Duration::from_secs(1);
            for partition in [0, 1] {
                let record = Record { partition: Some(partition), ..Record::new(b"open") };
                sender.send(&topic, record).unwrap();
            }
        }
        while let Some(record) = consumer.try_record() {
            read[record.partition as usize] += 1;
        }
        let step = steps.poll(begin.elapsed(), &unread, &mut out);
        unread.drain(..step.read);
        match step.line {
            Line::Keep => {}
            Line::Open { host, port } => {
                stream = TcpStream::connect((host, port)).ok();
                opened += 1;
                steps.connected(begin.elapsed(), stream.is_some());
                continue;
            }
            Line::Close => stream = None,
        }
        if let Some(stream) = &mut stream {
            stream.write_all(&out[..step.write]).unwrap();
            stream.set_read_timeout(Some(Duration::from_millis(10))).unwrap();
            let mut piece = [0; 500];
            let len = stream.read(&mut piece).unwrap_or(0);
            unread.extend_from_slice(&piece[..len]);
        }
    }
    // Each leader had to say where its partition begins.
    assert!(opened <= 4, "{opened} connections");
}
