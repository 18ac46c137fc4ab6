//! The cluster of these tests, and its topics, which are written and read without the client under test.

use super::{PAUSE, retry};
use kafka_codec::api::alter_partition_reassignments::{
    AlterPartitionReassignmentsRequest, ReassignablePartition, ReassignableTopic,
};
use kafka_codec::api::create_topics::{
    CreatableReplicaAssignment, CreatableTopic, CreateTopicsRequest,
};
use kafka_codec::api::elect_leaders::{ElectLeadersRequest, TopicPartitions};
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
use kafka_codec::api::find_coordinator::FindCoordinatorRequest;
use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::record::{BatchOptions, Record, RecordBatch, encode_batch};
use kafka_codec::session::io::StdStream;
use kafka_codec::{Connection, Records, Uuid};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::{LazyLock, Mutex};
use std::thread::sleep;
use std::time::{SystemTime, UNIX_EPOCH};

pub(super) const BROKERS: usize = 3;

/// The server ends with this process, which closes its standard input.
pub(super) static CLUSTER: LazyLock<Cluster> = LazyLock::new(Cluster::start);

pub(super) struct Cluster {
    pub(super) kind: Kind,
    /// The node id and the address of each broker. The tests name a broker by its index here.
    brokers: Vec<(i32, String)>,
    server: Mutex<Server>,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Kind {
    Kfake,
    Mock,
    Kafka,
}

impl Cluster {
    fn start() -> Self {
        let variable =
            |name| std::env::var(name).expect("is set by tools/conformance/other-brokers/test");
        let kind = match variable("KAFKA_CODEC_OTHER").as_str() {
            "kfake" | "kfake-like-tansu" => Kind::Kfake,
            "mock" => Kind::Mock,
            "kafka-2.8" => Kind::Kafka,
            other => panic!("unknown broker {other}"),
        };
        let mut server = Server::start(&variable("KAFKA_CODEC_OTHER_SERVER"));
        let list = server.read_line();
        let first = list.split(',').next().unwrap();
        let brokers = retry(|| {
            let request = MetadataRequest { topics: Some((&[]).into()), ..Default::default() };
            let brokers: Vec<_> = call(first, |kafka| {
                let brokers = kafka.call(&request).unwrap().brokers.iter();
                brokers.map(|own| (own.node_id, format!("{}:{}", own.host, own.port))).collect()
            });
            or_pause(brokers.len() == BROKERS, "brokers").map(|()| brokers)
        });
        // Kafka creates the topic for offsets at the first request, and refuses all until it has leaders.
        for (_, address) in brokers.iter().filter(|_| kind == Kind::Kafka) {
            let request = FindCoordinatorRequest { key: "any", ..Default::default() };
            let find = || call(address, |kafka| kafka.call(&request).unwrap().error_code);
            retry(|| or_pause(find() == 0, "a coordinator"));
        }
        Self { kind, brokers, server: Mutex::new(server) }
    }

    pub(super) fn address(&self, broker: usize) -> &str {
        &self.brokers[broker].1
    }

    /// Returns the node ids of all brokers, with that of `leader` first.
    fn replicas(&self, leader: usize) -> [i32; BROKERS] {
        std::array::from_fn(|index| self.brokers[(leader + index) % BROKERS].0)
    }

    fn command(&self, line: &str) {
        let mut server = self.server.lock().unwrap();
        writeln!(server.process.stdin.as_mut().unwrap(), "{line}").unwrap();
        assert_eq!(server.read_line(), "done", "{line}");
    }

    /// Connects to the controller of Apache Kafka.
    fn control<T>(&self, work: impl FnOnce(&mut Admin<'_>) -> T) -> T {
        let request = MetadataRequest { topics: Some((&[]).into()), ..Default::default() };
        let id = call(self.address(0), |kafka| kafka.call(&request).unwrap().controller_id);
        call(&self.brokers.iter().find(|(node, _)| *node == id).unwrap().1, work)
    }
}

struct Server {
    process: Child,
    output: BufReader<ChildStdout>,
}

impl Server {
    /// Runs a program. The first line of `command` is its path, and each further line an argument.
    fn start(command: &str) -> Self {
        let mut lines = command.lines();
        let mut command = Command::new(lines.next().unwrap());
        let mut process =
            command.args(lines).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        Self { output: BufReader::new(process.stdout.take().unwrap()), process }
    }

    fn read_line(&mut self) -> String {
        self.output.by_ref().lines().next().expect("the server has ended").unwrap()
    }
}

/// A topic with two partitions, of which each broker has a replica.
pub(super) struct Topic {
    pub(super) name: String,
    id: Uuid,
    leaders: [usize; 2],
}

impl Topic {
    /// Returns each way in which the brokers can lead the two partitions.
    pub(super) fn placements() -> impl Iterator<Item = [usize; 2]> {
        (0..BROKERS * BROKERS).map(|number| [number / BROKERS, number % BROKERS])
    }

    pub(super) fn create(name: &str, leaders: [usize; 2]) -> Self {
        let mut topic = Self { name: name.into(), id: Uuid::default(), leaders };
        if CLUSTER.kind == Kind::Kafka {
            let replicas = leaders.map(|leader| CLUSTER.replicas(leader));
            let assignments = [0, 1].map(|index| CreatableReplicaAssignment {
                partition_index: index,
                broker_ids: (&replicas[index as usize]).into(),
                ..Default::default()
            });
            let assignments = (&assignments).into();
            let topics = [CreatableTopic { assignments, ..CreatableTopic::new(name) }];
            let request = CreateTopicsRequest { topics: (&topics).into(), ..Default::default() };
            CLUSTER.control(|kafka| {
                assert_eq!(kafka.call(&request).unwrap().topics.get(0).unwrap().error_code, 0)
            });
            topic.await_leaders();
        } else {
            CLUSTER.command(&format!("create {name} 2"));
            topic.move_leaders(leaders);
        }
        topic
    }

    pub(super) fn move_leaders(&mut self, leaders: [usize; 2]) {
        self.leaders = leaders;
        for (partition, leader) in (0..).zip(leaders) {
            let replicas = CLUSTER.replicas(leader);
            if CLUSTER.kind == Kind::Kafka {
                self.elect(partition, &replicas);
            } else {
                CLUSTER.command(&format!("lead {} {partition} {}", self.name, replicas[0]));
            }
        }
        self.await_leaders();
    }

    /// Has Apache Kafka make the first of `replicas` the leader of a partition.
    fn elect(&self, partition_index: i32, replicas: &[i32]) {
        let replicas = Some(replicas.into());
        let partitions =
            [ReassignablePartition { partition_index, replicas, ..Default::default() }];
        let (name, partitions) = (self.name.as_str(), (&partitions).into());
        let topics = [ReassignableTopic { name, partitions, ..Default::default() }];
        let reassignment =
            AlterPartitionReassignmentsRequest { topics: (&topics).into(), ..Default::default() };
        let partitions = [partition_index];
        let partitions = (&partitions).into();
        let topics = [TopicPartitions { topic: name, partitions, ..Default::default() }];
        let election =
            ElectLeadersRequest { topic_partitions: Some((&topics).into()), ..Default::default() };
        CLUSTER.control(|kafka| {
            assert_eq!(kafka.call(&reassignment).unwrap().error_code, 0);
            assert_eq!(kafka.call(&election).unwrap().error_code, 0);
        });
    }

    /// Waits until each broker names the leaders, and notes the id of the topic.
    fn await_leaders(&mut self) {
        let expected = self.leaders.map(|leader| CLUSTER.brokers[leader].0);
        let topics = [MetadataRequestTopic { name: Some(&self.name), ..Default::default() }];
        let request = MetadataRequest { topics: Some((&topics).into()), ..Default::default() };
        for (_, address) in &CLUSTER.brokers {
            self.id = retry(|| {
                call(address, |kafka| {
                    let topic = kafka.call(&request).unwrap().topics.get(0).unwrap();
                    let mut leaders = [-1; 2];
                    for partition in topic.partitions {
                        leaders[partition.partition_index as usize] = partition.leader_id;
                    }
                    or_pause(leaders == expected, &format!("the leaders of {}", self.name))?;
                    Ok(topic.topic_id)
                })
            });
        }
    }

    /// Writes a batch with one record.
    pub(super) fn append(&self, index: i32, value: &str) {
        let timestamp = unix_ms();
        let record = Record { timestamp, value: Some(value.as_bytes()), ..Default::default() };
        let mut batch = [0; 200];
        let len = encode_batch(BatchOptions::default(), [record], &mut batch).unwrap();
        let records = Some(Records(&batch[..len]));
        let partitions = [PartitionProduceData { index, records, ..Default::default() }];
        let (name, topic_id, partition_data) = (self.name.as_str(), self.id, (&partitions).into());
        let topics = [TopicProduceData { name, topic_id, partition_data, ..Default::default() }];
        let request = ProduceRequest::new((&topics).into());
        self.call_leader(index, |kafka| _ = kafka.call(&request).unwrap().only().unwrap());
    }

    /// Returns all values in a partition.
    pub(super) fn values(&self, partition: i32) -> Vec<String> {
        let (mut values, mut fetch_offset) = (Vec::new(), 0);
        self.call_leader(partition, |kafka| {
            loop {
                let partitions = [FetchPartition {
                    partition,
                    fetch_offset,
                    partition_max_bytes: 1 << 18,
                    ..Default::default()
                }];
                let (topic, topic_id) = (self.name.as_str(), self.id);
                let partitions = (&partitions).into();
                let topics = [FetchTopic { topic, topic_id, partitions, ..Default::default() }];
                let request = FetchRequest {
                    isolation_level: 0,
                    topics: (&topics).into(),
                    ..Default::default()
                };
                let found = kafka.call(&request).unwrap().only().unwrap();
                if fetch_offset >= found.high_watermark {
                    return values;
                }
                let mut unread = found.records.unwrap_or_default().0;
                while let Ok((batch, rest)) = RecordBatch::decode_prefix(unread) {
                    for record in batch.records().unwrap() {
                        values.push(String::from_utf8_lossy(record.unwrap().value.unwrap()).into());
                    }
                    (fetch_offset, unread) = (batch.next_offset(), rest);
                }
            }
        })
    }

    fn call_leader<T>(&self, partition: i32, work: impl FnOnce(&mut Admin<'_>) -> T) -> T {
        call(CLUSTER.address(self.leaders[partition as usize]), work)
    }
}

pub(super) fn unix_ms() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as i64
}

type Admin<'b> = Connection<'b, StdStream<TcpStream>>;

fn call<T>(address: &str, work: impl FnOnce(&mut Admin<'_>) -> T) -> T {
    let (mut incoming, mut outgoing) = (vec![0; 1 << 21], vec![0; 1 << 12]);
    work(&mut Connection::connect(address, "admin", &mut incoming, &mut outgoing).unwrap())
}

/// Ends an attempt of [`retry`] with a pause, unless `is_there`.
fn or_pause(is_there: bool, what: &str) -> Result<(), String> {
    if !is_there {
        sleep(PAUSE);
        return Err(format!("no sign of {what}"));
    }
    Ok(())
}
