//! A cluster, the records that devices have sent to it, and its other producers.

use super::text;
use kafka_codec::api::init_producer_id::InitProducerIdRequest;
use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::frame::{RequestIds, decode_request};
use kafka_codec::record::{BatchOptions, Compression, Record, RecordBatch, encode_batch};
use kafka_codec::{ApiKey, Connection, Records, Uuid};
use kafka_sim::{Cluster, Reason, Settings, Stream};
use std::cell::{Ref, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

const BROKERS: u16 = 2;

/// The highest number of partitions that these tests give a topic of a site.
const MAX_PARTITIONS: i32 = 64;

/// A cluster whose Produce requests are recorded. A clone is the same site.
#[derive(Clone)]
pub(crate) struct Site {
    pub(crate) cluster: Cluster,
    sent: Rc<RefCell<Vec<Sent>>>,
}

/// A record in a Produce request of a device.
#[derive(Debug)]
pub(crate) struct Sent {
    pub(crate) value: String,
    pub(crate) producer_id: i64,
    epoch: i16,
    /// The name or the id.
    topic: (String, Uuid),
    partition: i32,
    sequence: i32,
}

impl Site {
    /// Starts a cluster with an id, and with topics that have these numbers of partitions.
    pub(crate) fn new(id: &str, topics: &[(&str, i32)]) -> Self {
        Self::with_settings(id, topics, Settings::default())
    }

    pub(crate) fn with_settings(id: &str, topics: &[(&str, i32)], settings: Settings) -> Self {
        let cluster =
            Cluster::new(Settings { brokers: BROKERS, creates_topics: false, ..settings });
        cluster.set_cluster_id(id);
        topics.iter().for_each(|(name, partitions)| cluster.create_topic(name, *partitions));
        Self { cluster, sent: Rc::default() }
    }

    pub(crate) fn partition(&self, topic: &str, index: i32) -> Vec<String> {
        self.cluster.values(topic, index).iter().map(|value| text(value)).collect()
    }

    /// Returns the values that begin with `prefix`, by partition and then by offset.
    pub(crate) fn values(&self, topic: &str, prefix: &str) -> Vec<String> {
        let values = (0..MAX_PARTITIONS).flat_map(|index| self.partition(topic, index));
        values.filter(|value| value.starts_with(prefix)).collect()
    }

    /// Waits until the brokers have forgotten the producers whose records have no timestamps.
    pub(crate) fn expire_producers(&self) {
        self.cluster.advance(Duration::from_secs(600));
    }

    /// Records a request of a device.
    pub(crate) fn observe(&self, frame: &[u8]) {
        if RequestIds::of(frame).unwrap().api_key != ApiKey::PRODUCE {
            return;
        }
        let request: ProduceRequest<'_> = decode_request(frame).unwrap().decode().unwrap();
        let mut buffer = vec![0; 1 << 16];
        for topic in request.topic_data {
            for partition in topic.partition_data {
                let batch = partition.batch().unwrap();
                let records = batch.records_with(&mut buffer).unwrap().zip(batch.base_sequence()..);
                self.sent.borrow_mut().extend(records.map(|(record, sequence)| Sent {
                    value: text(record.unwrap().value.unwrap()),
                    producer_id: batch.producer_id(),
                    epoch: batch.producer_epoch(),
                    topic: (topic.name.into(), topic.topic_id),
                    partition: partition.index,
                    sequence,
                }));
            }
        }
    }

    pub(crate) fn sent(&self) -> Ref<'_, Vec<Sent>> {
        self.sent.borrow()
    }

    /// Forgets the attempts with all but these values, so that their sequence numbers may be used again.
    pub(crate) fn retain_attempts(&self, values: &BTreeSet<String>) {
        self.sent.borrow_mut().retain(|own| values.contains(&own.value));
    }

    /// Returns the producer ids with which devices have last sent the values that begin with `prefix`. An earlier attempt can have
    /// named a topic of another cluster.
    pub(crate) fn producer_ids(&self, prefix: &str) -> BTreeSet<i64> {
        let sent = self.sent();
        let attempts = sent.iter().filter(|own| own.value.starts_with(prefix));
        BTreeMap::from_iter(attempts.map(|own| (&own.value, own.producer_id)))
            .into_values()
            .collect()
    }

    /// Asserts that no sequence number was used for two values, and that the brokers have no complaints.
    #[track_caller]
    pub(crate) fn check(&self) {
        let (sent, mut values) = (self.sent(), BTreeMap::new());
        for own in sent.iter() {
            let key = (own.producer_id, own.epoch, &own.topic, own.partition, own.sequence);
            let first = *values.entry(key).or_insert(&own.value);
            assert!(*first == own.value, "{own:?} reuses the sequence number of {first}");
        }
        // A device that a test no longer runs cannot close its connection.
        let mut complaints = self.cluster.complaints();
        complaints.retain(|complaint| complaint.reason != Reason::LeftOpen);
        assert_eq!(complaints, []);
    }

    /// Writes a batch without a producer id.
    pub(crate) fn produce(&self, topic: &str, partition: i32, values: &[String]) {
        let (options, compression) = (BatchOptions::default(), Compression::None);
        Producer { site: self, options, compression }.produce(topic, partition, values);
    }

    /// Returns a producer with this id, which the cluster gives to nobody else from now on.
    pub(crate) fn producer(&self, id: i64) -> Producer<'_> {
        let request = InitProducerIdRequest { transactional_id: None, ..Default::default() };
        self.connect(0, |kafka| while kafka.call(&request).unwrap().producer_id < id {});
        let options = BatchOptions::idempotent(id, 0);
        Producer { site: self, options, compression: Compression::None }
    }

    /// Connects to the preferred leader of a partition.
    fn connect<T>(&self, partition: i32, work: impl FnOnce(&mut Connection<'_, Stream>) -> T) -> T {
        let address = format!("localhost:{}", 9092 + partition as u16 % BROKERS);
        let (mut incoming, mut outgoing) = ([0; 16_384], [0; 8_192]);
        let stream = self.cluster.connect(&address).unwrap();
        let mut kafka = Connection::new(stream, "other", &mut incoming, &mut outgoing);
        kafka.negotiate().unwrap();
        work(&mut kafka)
    }
}

/// A producer for one partition that is independent of the client under test.
pub(crate) struct Producer<'s> {
    site: &'s Site,
    options: BatchOptions,
    pub(crate) compression: Compression,
}

impl Producer<'_> {
    /// Writes a batch in which each record has the key [`KEY`].
    pub(crate) fn produce(&mut self, name: &str, index: i32, values: &[String]) {
        let records = values.iter().map(|value| Record {
            key: Some(KEY.as_bytes()),
            value: Some(value.as_bytes()),
            ..Default::default()
        });
        let (mut plain, mut bytes) = ([0; 4_096], [0; 4_096]);
        let len = encode_batch(self.options, records, &mut plain).unwrap();
        let batch = RecordBatch::decode(&plain[..len]).unwrap();
        let len = batch.compress_into(self.compression, &mut bytes).unwrap();
        let records = Some(Records(&bytes[..len]));
        let partitions = [PartitionProduceData { index, records, ..Default::default() }];
        let attempt = |kafka: &mut Connection<'_, Stream>| {
            let metadata = kafka.call(&MetadataRequest { topics: None, ..Default::default() });
            let topic_id = metadata.unwrap().leader(name, index).unwrap().topic_id;
            let partition_data = (&partitions).into();
            let topics =
                [TopicProduceData { name, topic_id, partition_data, ..Default::default() }];
            kafka.call(&ProduceRequest::new((&topics).into())).is_ok_and(|own| own.only().is_ok())
        };
        // An attempt can meet a fault that was planned for a device.
        let is_written = (0..=self.site.cluster.faults().len()).any(|_| {
            self.site.cluster.advance(Duration::from_millis(20));
            self.site.connect(index, attempt)
        });
        assert!(is_written, "the broker refuses {values:?}");
        self.options = self.options.after(values.len());
    }
}

/// The key of all records whose key does not matter.
pub(crate) const KEY: &str = "valve";
