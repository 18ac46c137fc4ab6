//! Restarts with a WRITE-only ACL, on a compacted topic, and on a cluster that was rebuilt.
//!
//! These tests have a broker of their own, which enforces ACLs and forgets producers after 2 seconds. `KAFKA_CODEC_STRICT`
//! has its addresses without and with SASL, and `KAFKA_CODEC_STRICT_DIR` its directory.

use embassy_futures::select::select;
use embassy_time::with_timeout;
use futures_lite::future::block_on;
use kafka_codec::api::create_acls::{AclCreation, CreateAclsRequest};
use kafka_codec::api::create_topics::{CreatableTopic, CreatableTopicConfig, CreateTopicsRequest};
use kafka_codec::api::describe_producers::{DescribeProducersRequest, TopicRequest};
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
use kafka_codec::api::init_producer_id::InitProducerIdRequest;
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::record::{self, BatchOptions, RecordBatch, encode_batch};
use kafka_codec::session::io::StdStream;
use kafka_codec::{Connection, ErrorCode, Records, Uuid};
use kafka_edge::host::Client;
use kafka_edge::{
    Cause, FileStore, Kafka, Login, Memory, Options, Promise, Record, Start, Status, Tcp,
};
use std::net::TcpStream;
use std::ops::Range;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use test_support::items::{Item, Items};
use test_support::network::Network;

type Flash = test_support::chip::Flash<4, 4_096>;

const KEY: &[u8] = b"valve";

/// The time after which a test counts as stuck.
const PATIENCE: Duration = Duration::from_secs(60);

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_backlog_reaches_a_rebuilt_cluster() {
    let (topic, flash, [address, _]) = (Topic::create("rebuilt", &[]), erased(), addresses());
    let read = async |kafka: Kafka<'_>, expected: &str| {
        let (mut consumer, mut buffer) =
            (kafka.subscribe("rebuilt", Start::Oldest).unwrap(), [0; 100]);
        let next = consumer.item_in(&mut buffer).await;
        assert!(matches!(&next, Item::Record(own) if own.value == expected.as_bytes()), "{next:?}");
        consumer.commit().await.unwrap();
    };
    boot(&flash, Options::new(&address), async |kafka| {
        deliver(kafka, topic.name, &numbered("first", 0..1)).await;
        read(kafka, "first0").await;
    });
    let id = topic.batches()[0].0;
    let (backlog, theirs) = (numbered("a", 0..100), numbered("b", 0..160));
    // Without a bootstrap server, the device stays offline.
    boot(&flash, Options::new(""), async |kafka| {
        for value in &backlog {
            let ticket = kafka.send(topic.name, Record::keyed(KEY, value.as_bytes())).await;
            kafka.stored(ticket.unwrap()).await;
        }
    });

    rebuild_cluster();
    let (topic, other) = (Topic::create("rebuilt", &[]), BatchOptions::idempotent(id, 0));
    let request = InitProducerIdRequest { transactional_id: None, ..Default::default() };
    wait_until("the same producer id", || {
        admin(|kafka| kafka.call(&request).unwrap().producer_id == id)
    });
    topic.produce(other, &theirs[..150]);
    let status = boot(&flash, Options::new(&address), async |kafka| {
        kafka.flush().await;
        topic.produce(other.after(150), &theirs[150..]);
        assert_eq!((topic.values("a"), topic.values("b")), (backlog, theirs));
        read(kafka, "b0").await;
    });
    assert_eq!((status.delivered, status.cluster_changes, status.promise), (101, 1, Promise::Once));
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn restarts_with_a_write_only_acl_duplicate_nothing() {
    let (topic, flash, [_, address]) = (Topic::create("write-only", &[]), erased(), addresses());
    topic.allow_only_write("User:alice");
    let options = Options::new(&address).sasl(Login::plain("alice", "alice-secret"));
    // The ACL is in force once a consumer is refused.
    boot(&erased(), options, async |kafka| {
        let _consumer = kafka.subscribe(topic.name, Start::Oldest).unwrap();
        let denied = Cause::Refused(ErrorCode::TopicAuthorizationFailed);
        while kafka.problems().all(|problem| problem.cause() != denied) {
            kafka.status_changed(&kafka.status()).await;
        }
    });
    let values = numbered("a", 0..200);
    for values in values.chunks(20) {
        let status = boot(&flash, options, async |kafka| deliver(kafka, topic.name, values).await);
        assert_eq!(status.uncertain, 0);
    }
    let found = topic.values("");
    assert_eq!((found.len(), found), (200, values));
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn acknowledged_records_are_not_resent_after_compaction() {
    let settings =
        [("cleanup.policy", "compact"), ("segment.ms", "100"), ("min.cleanable.dirty.ratio", "0")];
    let (topic, flash, [address, _]) = (Topic::create("state", &settings), erased(), addresses());
    let run = |values: &[String]| {
        boot(&flash, Options::new(&address), async |kafka| deliver(kafka, topic.name, values).await)
    };
    run(&numbered("old", 0..5));
    wait_until("the producer's expiry", || !topic.has_producers());
    wait_until("compaction", || {
        // Only a write rolls the active segment.
        topic.produce(BatchOptions::default(), &numbered("other", 0..1));
        topic.batches().iter().all(|(producer_id, _)| *producer_id == -1)
    });
    // Compaction would remove resent values again, but not their offsets.
    let before = topic.produce(BatchOptions::default(), &numbered("other", 0..1));
    let status = run(&numbered("new", 0..1));
    assert_eq!(topic.values("new"), ["new0"]);
    let after = topic.produce(BatchOptions::default(), &numbered("other", 0..1));
    assert_eq!(after - before - 1, 1, "records written after the restart");
    assert_eq!((status.delivered, status.uncertain, status.promise), (6, 0, Promise::Once));
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_compacted_topic_refuses_only_the_record_without_a_key() {
    let (directory, [address, _]) = (tempfile::tempdir().unwrap(), addresses());
    let store = FileStore::open(directory.path().join("store")).unwrap();
    let builder = || Client::builder(Options::new(&address));
    let hosts = [("keyless", builder().start()), ("stored", builder().store(store).start())];
    for (name, host) in hosts {
        let topic = Topic::create(name, &[("cleanup.policy", "compact")]);
        let mut values = numbered("a", 0..1_000);
        for (index, value) in values.iter().enumerate() {
            let key = (index != 617).then_some(value.as_bytes());
            host.send(name, Record { key, ..Record::new(value.as_bytes()) }).unwrap();
        }
        let status = host.close(PATIENCE);
        assert_eq!((status.delivered, status.refused, status.uncertain), (999, 1, 0), "{status}");
        values.remove(617);
        assert_eq!(topic.values(""), values);
    }
}

fn erased() -> Flash {
    Flash::blank(8)
}

fn numbered(prefix: &str, numbers: Range<usize>) -> Vec<String> {
    numbers.map(|number| format!("{prefix}{number}")).collect()
}

fn unix_ms() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as i64
}

/// Runs a device until its program ends, and cuts its power.
fn boot(flash: &Flash, options: Options<'_>, program: impl AsyncFnOnce(Kafka<'_>)) -> Status {
    let mut memory: Memory<8_192> = Memory::new();
    let (kafka, mut runner) = kafka_edge::with_options(&mut memory, options);
    kafka.set_time(unix_ms());
    let work = select(program(kafka), runner.run(Tcp::new(Network, Network), flash.boot()));
    let result =
        block_on(with_timeout(embassy_time::Duration::from_secs(PATIENCE.as_secs()), work));
    assert!(result.is_ok(), "stuck: {}", kafka.status());
    kafka.status()
}

/// Delivers each value in a batch of its own.
async fn deliver(kafka: Kafka<'_>, topic: &str, values: &[String]) {
    for value in values {
        kafka.send(topic, Record::keyed(KEY, value.as_bytes())).await.unwrap();
        kafka.flush().await;
    }
}

fn wait_until(event: &str, mut has_happened: impl FnMut() -> bool) {
    let end = Instant::now() + PATIENCE;
    while !has_happened() {
        assert!(Instant::now() < end, "still waiting for {event}");
        std::thread::sleep(Duration::from_millis(100));
    }
}

fn addresses() -> [String; 2] {
    let addresses =
        std::env::var("KAFKA_CODEC_STRICT").expect("is set by tools/conformance/broker");
    let (plain, sasl) = addresses.split_once(' ').unwrap();
    [plain.into(), sasl.into()]
}

/// Replaces the broker with an empty one that has the same addresses and another cluster id.
fn rebuild_cluster() {
    const CLUSTER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tools/scripts/cluster");
    let directory =
        std::env::var("KAFKA_CODEC_STRICT_DIR").expect("is set by tools/conformance/broker");
    let script = format!(
        r#"
        {CLUSTER} stop "$PWD"
        mv 1/data 1/old-data
        java -XX:TieredStopAtLevel=1 -cp "$KAFKA_CODEC_CLASSPATH" kafka.tools.StorageTool format \
            --config 1/server.properties --cluster-id kafka-codec-rebuilt-00 >1/log
        {CLUSTER} restart "$PWD" 1
        "#
    );
    let bash =
        std::process::Command::new("bash").args(["-euc", &script]).current_dir(&directory).output();
    let output = bash.expect("bash is there");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let log = || std::fs::read_to_string(format!("{directory}/1/log")).unwrap();
    wait_until("the new broker", || log().contains("Kafka Server started"));
}

/// Connects as a user with all permissions.
fn admin<T>(work: impl FnOnce(&mut Connection<'_, StdStream<TcpStream>>) -> T) -> T {
    let (mut incoming, mut outgoing) = (vec![0; 1 << 20], vec![0; 1 << 16]);
    work(&mut Connection::connect(&addresses()[0], "admin", &mut incoming, &mut outgoing).unwrap())
}

/// A topic with one partition, which the tests read and write without the client under test.
struct Topic {
    name: &'static str,
    id: Uuid,
}

impl Topic {
    fn create(name: &'static str, settings: &[(&str, &str)]) -> Self {
        let config = |&(name, value)| CreatableTopicConfig {
            name,
            value: Some(value),
            ..Default::default()
        };
        let configs: Vec<_> = settings.iter().map(config).collect();
        let topics = [CreatableTopic {
            num_partitions: 1,
            replication_factor: 1,
            configs: configs[..].into(),
            ..CreatableTopic::new(name)
        }];
        let request = CreateTopicsRequest { topics: (&topics).into(), ..Default::default() };
        let topic = admin(|kafka| {
            let result = kafka.call(&request).unwrap().topics.get(0).unwrap();
            assert_eq!(result.error_code, 0);
            Self { name, id: result.topic_id }
        });
        wait_until("a leader", || topic.fetch(0).is_some());
        topic
    }

    fn allow_only_write(&self, principal: &str) {
        let (topic, write, allow) = (2, 4, 3);
        let creations = [AclCreation {
            resource_type: topic,
            resource_name: self.name,
            principal,
            host: "*",
            operation: write,
            permission_type: allow,
            ..Default::default()
        }];
        let request = CreateAclsRequest { creations: (&creations).into(), ..Default::default() };
        assert_eq!(
            admin(|kafka| kafka.call(&request).unwrap().results.get(0).unwrap().error_code),
            0
        );
    }

    /// Writes a batch, and returns its offset.
    fn produce(&self, options: BatchOptions, values: &[String]) -> i64 {
        // With timestamps in the future, a producer does not expire during the test.
        let timestamp = unix_ms() + if options.producer_id < 0 { 0 } else { 600_000 };
        let records = values.iter().map(|value| record::Record {
            timestamp,
            key: Some(KEY),
            value: Some(value.as_bytes()),
            ..Default::default()
        });
        let mut batch = [0; 4_096];
        let len = encode_batch(options, records, &mut batch).unwrap();
        let partitions =
            [PartitionProduceData { records: Some(Records(&batch[..len])), ..Default::default() }];
        let (name, topic_id, partition_data) = (self.name, self.id, (&partitions).into());
        let topics = [TopicProduceData { name, topic_id, partition_data, ..Default::default() }];
        let request = ProduceRequest::new((&topics).into());
        admin(|kafka| kafka.call(&request).unwrap().only().unwrap().base_offset)
    }

    fn has_producers(&self) -> bool {
        let topics = [TopicRequest {
            name: self.name,
            partition_indexes: (&[0]).into(),
            ..Default::default()
        }];
        let request = DescribeProducersRequest { topics: (&topics).into(), ..Default::default() };
        admin(|kafka| {
            let topic = kafka.call(&request).unwrap().topics.get(0).unwrap();
            let partition = topic.partitions.get(0).unwrap();
            assert_eq!(partition.error_code, 0);
            !partition.active_producers.is_empty()
        })
    }

    /// Returns the values that begin with `prefix`.
    fn values(&self, prefix: &str) -> Vec<String> {
        let values = self.batches().into_iter().flat_map(|(_, values)| values);
        values.filter(|value| value.starts_with(prefix)).collect()
    }

    /// Returns the producer id and the values of each batch.
    fn batches(&self) -> Vec<(i64, Vec<String>)> {
        let (mut batches, mut offset) = (Vec::new(), 0);
        loop {
            let bytes = self.fetch(offset).unwrap();
            if bytes.is_empty() {
                return batches;
            }
            let mut unread = &bytes[..];
            while let Ok((batch, rest)) = RecordBatch::decode_prefix(unread) {
                let values = batch.records().unwrap().map(|record| record.unwrap().value.unwrap());
                let values = values.map(|value| String::from_utf8_lossy(value).into());
                batches.push((batch.producer_id(), values.collect()));
                (offset, unread) = (batch.next_offset(), rest);
            }
        }
    }

    /// Returns the batches of one segment from an offset on, or `None` after an error.
    fn fetch(&self, fetch_offset: i64) -> Option<Vec<u8>> {
        let partitions =
            [FetchPartition { fetch_offset, partition_max_bytes: 1 << 19, ..Default::default() }];
        let (topic, topic_id, partitions) = (self.name, self.id, (&partitions).into());
        let topics = [FetchTopic { topic, topic_id, partitions, ..Default::default() }];
        let request =
            FetchRequest { isolation_level: 0, topics: (&topics).into(), ..Default::default() };
        admin(|kafka| {
            let partition = kafka.call(&request).unwrap().responses.get(0)?.partitions.get(0)?;
            (partition.error_code == 0).then(|| partition.records.unwrap_or_default().0.to_vec())
        })
    }
}
