//! Helpers for topics of one partition, which are written and read through their leader, and for
//! transactions.

use super::{Kafka, brokers, connect};
use kafka_codec::api::add_partitions_to_txn::{AddPartitionsToTxnRequest, AddPartitionsToTxnTopic};
use kafka_codec::api::create_topics::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig, CreateTopicsRequest,
    CreateTopicsResponse,
};
use kafka_codec::api::delete_records::{
    DeleteRecordsPartition, DeleteRecordsRequest, DeleteRecordsTopic,
};
use kafka_codec::api::end_txn::{EndTxnRequest, EndTxnResponse};
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchResponse, FetchTopic};
use kafka_codec::api::find_coordinator::{FindCoordinatorRequest, FindCoordinatorResponse};
use kafka_codec::api::init_producer_id::{InitProducerIdRequest, InitProducerIdResponse};
use kafka_codec::api::list_offsets::{
    ListOffsetsPartition, ListOffsetsRequest, ListOffsetsResponse, ListOffsetsTopic,
};
use kafka_codec::api::produce::{
    PartitionProduceData, ProduceRequest, ProduceResponse, TopicProduceData,
};
use kafka_codec::record::{
    Batch, BatchBuilder, BatchHeader, BatchOptions, Batches, Compression, Record, RecordBatch,
};
use kafka_codec::schema::Versions;
use kafka_codec::{ApiKey, ErrorCode, Records, Uuid, compose};
use std::time::Duration;

/// Repeats `step` until it succeeds or fails with a permanent error.
pub(super) fn patiently<T>(mut step: impl FnMut() -> Result<T, i16>) -> T {
    for _ in 0..100 {
        match step().map_err(ErrorCode::from_code) {
            Ok(done) => return done,
            Err(error) if error.is_retriable() => std::thread::sleep(Duration::from_millis(100)),
            Err(error) => panic!("{error}"),
        }
    }
    panic!("still fails after 10 s");
}

pub(super) fn wait_until(mut condition: impl FnMut() -> bool) {
    let not_yet = ErrorCode::RequestTimedOut.code();
    patiently(|| if condition() { Ok(()) } else { Err(not_yet) });
}

pub(super) fn check(code: i16) -> Result<(), i16> {
    if code == 0 { Ok(()) } else { Err(code) }
}

/// Connects to the coordinator of a group if `key_type` is 0, or of a transactional id if it is 1.
pub(super) fn connect_to_coordinator(key_type: i8, key: &str) -> Kafka {
    let mut kafka = connect(&brokers()[0]);
    let keys = [key];
    let coordinator_keys = (&keys).into();
    let request = FindCoordinatorRequest { key_type, coordinator_keys, ..Default::default() };
    let address = patiently(|| {
        let response: FindCoordinatorResponse<'_> = kafka.call(&request).expect("is answered");
        let coordinator = response.coordinators.get(0).expect("is there");
        check(coordinator.error_code)?;
        assert_eq!(coordinator.key, key);
        Ok(format!("{}:{}", coordinator.host, coordinator.port))
    });
    connect(&address)
}

/// Returns an encoded batch.
pub(super) fn batch(options: BatchOptions, codec: Compression, records: &[Record<'_>]) -> Vec<u8> {
    let (mut plain, mut packed) = ([0; 4_096], [0; 4_096]);
    let mut builder = BatchBuilder::new(&mut plain, options).expect("fits");
    for record in records {
        builder.append(record).expect("fits");
    }
    let len = builder.finish();
    if codec == Compression::None {
        return plain[..len].to_vec();
    }
    let batch = RecordBatch::decode(&plain[..len]).expect("is right");
    let len = batch.compress_into(codec, &mut packed).expect("fits");
    packed[..len].to_vec()
}

/// A topic of one partition.
pub(super) struct Topic {
    pub(super) name: String,
    pub(super) id: Uuid,
    /// The connection to the leader.
    pub(super) leader: Kafka,
}

impl Topic {
    /// Creates a topic on the brokers with these ids, the first of which becomes the leader.
    pub(super) fn create(name: &str, replicas: &[i32], settings: &[(&str, &str)]) -> Self {
        let mut leader = connect(&brokers()[replicas[0] as usize - 1]);
        let assignments =
            [CreatableReplicaAssignment { broker_ids: replicas.into(), ..Default::default() }];
        let setting = |&(name, value)| CreatableTopicConfig {
            name,
            value: Some(value),
            ..Default::default()
        };
        let configs: Vec<_> = settings.iter().map(setting).collect();
        let topics = [CreatableTopic {
            name,
            num_partitions: -1,
            replication_factor: -1,
            assignments: (&assignments).into(),
            configs: configs[..].into(),
            ..Default::default()
        }];
        let request = CreateTopicsRequest { topics: (&topics).into(), ..Default::default() };
        let response: CreateTopicsResponse<'_> = leader.call(&request).expect("is answered");
        let created = response.topics.get(0).expect("is there");
        assert_eq!((created.name, created.error_code, created.num_partitions), (name, 0, 1));
        let mut this = Self { name: name.into(), id: created.topic_id, leader };
        // The leader hears of its topic a little later.
        patiently(|| this.find_offset(-1, -1, 0));
        this
    }

    /// Appends `records` in one batch.
    pub(super) fn append(&mut self, records: &[Record<'_>]) {
        self.append_batch(None, &batch(BatchOptions::default(), Compression::None, records));
    }

    pub(super) fn append_batch(&mut self, transactional_id: Option<&str>, batch: &[u8]) {
        assert_eq!(self.produce(transactional_id, 5_000, batch), Ok(()));
    }

    pub(super) fn produce(
        &mut self,
        transactional_id: Option<&str>,
        timeout_ms: i32,
        batch: &[u8],
    ) -> Result<(), ErrorCode> {
        let records = Some(Records(batch));
        let partitions = [PartitionProduceData { records, ..Default::default() }];
        let topics = [TopicProduceData {
            name: &self.name,
            topic_id: self.id,
            partition_data: (&partitions).into(),
            ..Default::default()
        }];
        let request = ProduceRequest {
            transactional_id,
            acks: -1,
            timeout_ms,
            topic_data: (&topics).into(),
            ..Default::default()
        };
        let response: ProduceResponse<'_> = self.leader.call(&request).expect("is answered");
        let topic = response.responses.get(0).expect("is there");
        let partition = topic.partition_responses.get(0).expect("is there");
        check(partition.error_code).map_err(ErrorCode::from_code)
    }

    /// Deletes the records before `offset`.
    pub(super) fn delete_records(&mut self, offset: i64, timeout_ms: i32) -> Result<(), ErrorCode> {
        let partitions = [compose!(DeleteRecordsPartition { offset })];
        let topics = [compose!(DeleteRecordsTopic { name: self.name.as_str(), partitions })];
        let response = self
            .leader
            .call(&compose!(DeleteRecordsRequest { topics, timeout_ms }))
            .expect("is answered");
        let partition = response.topics.get(0).and_then(|topic| topic.partitions.get(0));
        check(partition.expect("is there").error_code).map_err(ErrorCode::from_code)
    }

    /// Returns the offset of the first record.
    pub(super) fn start(&mut self) -> i64 {
        self.find_offset(-1, -2, 0).expect("is found")
    }

    /// Returns the offset after the last record.
    pub(super) fn end(&mut self) -> i64 {
        self.find_offset(-1, -1, 0).expect("is found")
    }

    /// Returns the offset for a timestamp. The timestamp -1 stands for the end of the log, and -2 for
    /// its start. `replica_id` is -1 for consumers.
    pub(super) fn find_offset(
        &mut self,
        replica_id: i32,
        timestamp: i64,
        isolation_level: i8,
    ) -> Result<i64, i16> {
        let partitions = [ListOffsetsPartition { timestamp, ..Default::default() }];
        let partitions = (&partitions).into();
        let topics = [ListOffsetsTopic { name: &self.name, partitions, ..Default::default() }];
        let topics = (&topics).into();
        let request =
            ListOffsetsRequest { replica_id, isolation_level, topics, ..Default::default() };
        let response: ListOffsetsResponse<'_> = self.leader.call(&request).expect("is answered");
        let partition = response.topics.get(0).and_then(|topic| topic.partitions.get(0));
        let partition = partition.expect("is there");
        check(partition.error_code)?;
        Ok(partition.offset)
    }

    /// Reads the complete log. Returns the header of each batch with the offsets of its records.
    pub(super) fn batches(&mut self) -> Vec<(BatchHeader, Vec<i64>)> {
        let (mut batches, mut offset, end) = (vec![], 0, self.end());
        let mut decompressed = [0; 4_096];
        while offset < end {
            let partitions = [FetchPartition {
                fetch_offset: offset,
                partition_max_bytes: 1 << 15,
                ..Default::default()
            }];
            let topics = [FetchTopic {
                topic: &self.name,
                topic_id: self.id,
                partitions: (&partitions).into(),
                ..Default::default()
            }];
            let request =
                FetchRequest { isolation_level: 0, topics: (&topics).into(), ..Default::default() };
            let response: FetchResponse<'_> = self.leader.call(&request).expect("is answered");
            let partition = response.responses.get(0).and_then(|topic| topic.partitions.get(0));
            let partition = partition.expect("is there");
            assert_eq!(partition.error_code, 0);
            for batch in Batches::new(partition.records.unwrap_or_default().0) {
                let Batch::Records(batch) = batch.expect("is right") else { break };
                batch.verify_crc().expect("is right");
                let records = batch.records_with(&mut decompressed).expect("is right");
                let offsets = records.map(|record| record.expect("is right").offset).collect();
                batches.push((batch.header(), offsets));
                offset = batch.next_offset();
            }
        }
        batches
    }
}

/// Gets a producer id. Without a `transactional_id`, it is for an idempotent producer.
pub(super) fn producer(kafka: &mut Kafka, transactional_id: Option<&str>) -> BatchOptions {
    let request = InitProducerIdRequest {
        transactional_id,
        transaction_timeout_ms: 60_000,
        ..Default::default()
    };
    patiently(|| {
        let response: InitProducerIdResponse<'_> = kafka.call(&request).expect("is answered");
        check(response.error_code)?;
        Ok(BatchOptions {
            producer_id: response.producer_id,
            producer_epoch: response.producer_epoch,
            base_sequence: 0,
            transactional: transactional_id.is_some(),
            ..Default::default()
        })
    })
}

/// A transaction that stays open until [`end`](Self::end) is called.
pub(super) struct Transaction {
    id: String,
    options: BatchOptions,
    coordinator: Kafka,
}

impl Transaction {
    /// Begins a transaction with a batch of `records`.
    pub(super) fn begin(id: &str, topic: &mut Topic, records: &[Record<'_>]) -> Self {
        let mut coordinator = connect_to_coordinator(1, id);
        let options = producer(&mut coordinator, Some(id));
        let topics = [AddPartitionsToTxnTopic {
            name: &topic.name,
            partitions: (&[0]).into(),
            ..Default::default()
        }];
        let request = AddPartitionsToTxnRequest {
            v3_and_below_transactional_id: id,
            v3_and_below_producer_id: options.producer_id,
            v3_and_below_producer_epoch: options.producer_epoch,
            v3_and_below_topics: (&topics).into(),
            ..Default::default()
        };
        // Later versions are only for brokers.
        let versions = Versions { first: 0, last: 3 };
        coordinator.versions_mut().narrow(ApiKey::ADD_PARTITIONS_TO_TXN, versions);
        let response = coordinator.call(&request).expect("is answered");
        let added = response.results_by_topic_v3_and_below.get(0).expect("is there");
        let added = added.results_by_partition.get(0).expect("is there");
        assert_eq!(added.partition_error_code, 0);
        topic.append_batch(Some(id), &batch(options, Compression::None, records));
        Self { id: id.into(), options, coordinator }
    }

    /// Ends the transaction, and waits for the marker in the log.
    pub(super) fn end(mut self, topic: &mut Topic, committed: bool) {
        let end = topic.end();
        let BatchOptions { producer_id, producer_epoch, .. } = self.options;
        let transactional_id = self.id.as_str();
        let request =
            compose!(EndTxnRequest { transactional_id, producer_id, producer_epoch, committed });
        let response: EndTxnResponse<'_> = self.coordinator.call(&request).expect("is answered");
        assert_eq!(response.error_code, 0);
        wait_until(|| topic.end() > end);
    }
}
