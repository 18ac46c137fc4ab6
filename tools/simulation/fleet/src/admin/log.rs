//! Writes and reads the logs of a topic, and asks about their producers.

use crate::admin::Socket;
use crate::admin::topic::Topic;
use crate::cluster::{unix_ms, wait_for};
use kafka_codec::api::describe_producers::{
    DescribeProducersRequest, DescribeProducersResponse, TopicRequest,
};
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchResponse, FetchTopic};
use kafka_codec::api::list_offsets::ListOffsetsPartition;
use kafka_codec::api::produce::{
    PartitionProduceData, ProduceRequest, ProduceResponse, TopicProduceData,
};
use kafka_codec::record::{BatchOptions, Record, RecordBatch, encode_batch};
use kafka_codec::{ErrorCode, Records};

/// The first producer id of a crowd. Brokers take ids that they have not handed out, and do not get this far themselves.
const CROWD: i64 = 1 << 40;

/// A record of a log.
pub(crate) struct Logged {
    pub(crate) producer_id: i64,
    /// The milliseconds since 1970, or -1 if the record has no timestamp.
    pub(crate) timestamp: i64,
    pub(crate) value: String,
}

/// Returns a batch of one short record.
pub(crate) fn batch(options: BatchOptions, key: Option<&str>, value: &str) -> Vec<u8> {
    let (key, value) = (key.map(str::as_bytes), Some(value.as_bytes()));
    let record = Record { timestamp: unix_ms(), key, value, ..Default::default() };
    let mut batch = vec![0; 256];
    let len = encode_batch(options, [record], &mut batch).expect("fits");
    batch.truncate(len);
    batch
}

impl Topic<'_> {
    /// Sends Produce v13 with a batch for each partition from `first` on. Returns their errors and base offsets.
    pub(crate) fn produce(
        &self,
        socket: &mut Socket,
        first: i32,
        batches: &[Vec<u8>],
    ) -> Vec<(ErrorCode, i64)> {
        let partitions = Vec::from_iter((first..).zip(batches).map(|(index, batch)| {
            PartitionProduceData { index, records: Some(Records(batch)), ..Default::default() }
        }));
        let partition_data = partitions[..].into();
        let topics = [TopicProduceData { topic_id: self.id, partition_data, ..Default::default() }];
        let response: ProduceResponse<'_> = socket.call(13, &ProduceRequest::new((&topics).into()));
        let results = response.responses.iter().flat_map(|topic| topic.partition_responses);
        results
            .map(|result| (ErrorCode::from_code(result.error_code), result.base_offset))
            .collect()
    }

    /// Appends a record to the first partition, in a batch of its own.
    pub(crate) fn append(&self, key: &str, value: &str) {
        let batch = batch(BatchOptions::default(), Some(key), value);
        let results = self.produce(&mut self.connect(self.leader(0)), 0, &[batch]);
        assert_eq!(results[0].0, ErrorCode::None);
    }

    /// Lets `count` other producers in each partition write their batch number `sequence`. One broker has to lead all partitions.
    pub(crate) fn add_crowd(&self, count: i64, sequence: usize) {
        const THREADS: usize = 8;
        let leader = self.leader(0);
        let write = |first: i64| {
            let mut socket = self.connect(leader);
            for index in (first..count).step_by(THREADS) {
                let batches = Vec::from_iter((0..self.partitions.into()).map(|partition: i64| {
                    let options = BatchOptions::idempotent(CROWD + partition * count + index, 0);
                    batch(options.after(sequence), None, "another one's record")
                }));
                let results = self.produce(&mut socket, 0, &batches);
                assert!(results.iter().all(|(error, _)| *error == ErrorCode::None), "{results:?}");
            }
        };
        std::thread::scope(|scope| {
            (0..THREADS as i64).for_each(|first| _ = scope.spawn(move || write(first)))
        });
    }

    /// Returns the offset at which a log starts.
    pub(crate) fn start(&self, partition: i32) -> i64 {
        let wanted = ListOffsetsPartition::earliest(partition);
        self.offset(self.leader(partition), wanted).expect("the leader has the log")
    }

    pub(crate) fn records(&self, partition: i32) -> Vec<Logged> {
        let (mut socket, mut records) = (self.connect(self.leader(partition)), Vec::new());
        let mut wanted = FetchPartition {
            partition,
            fetch_offset: self.start(partition),
            partition_max_bytes: 1 << 20,
            ..Default::default()
        };
        loop {
            let partitions = [wanted];
            let partitions = (&partitions).into();
            let topics = [FetchTopic { topic: &self.name, partitions, ..Default::default() }];
            let request =
                FetchRequest { isolation_level: 0, topics: (&topics).into(), ..Default::default() };
            let response: FetchResponse<'_> = socket.call(12, &request);
            let found = response.responses.get(0).and_then(|topic| topic.partitions.get(0));
            let found =
                found.filter(|found| found.error_code == 0).expect("the leader has the log");
            let mut unread = found.records.unwrap_or_default().0;
            if unread.is_empty() {
                return records;
            }
            while let Ok((batch, rest)) = RecordBatch::decode_prefix(unread) {
                for record in batch.records().expect("is not compressed") {
                    let Record { timestamp, value, .. } = record.expect("is valid");
                    let value = String::from_utf8_lossy(value.unwrap_or_default()).into();
                    records.push(Logged { producer_id: batch.producer_id(), timestamp, value });
                }
                (wanted.fetch_offset, unread) = (batch.next_offset(), rest);
            }
        }
    }

    /// Returns the values in the first partition.
    pub(crate) fn values(&self) -> Vec<String> {
        self.records(0).into_iter().map(|record| record.value).collect()
    }

    /// Returns the producer ids that the leader remembers.
    pub(crate) fn producers(&self, partition: i32) -> Vec<i64> {
        let partitions = [partition];
        let partition_indexes = (&partitions).into();
        let topics = [TopicRequest { name: &self.name, partition_indexes, ..Default::default() }];
        let request = DescribeProducersRequest { topics: (&topics).into(), ..Default::default() };
        let mut socket = self.connect(self.leader(partition));
        let response: DescribeProducersResponse<'_> = socket.call(0, &request);
        let found = response.topics.get(0).and_then(|topic| topic.partitions.get(0));
        let found = found.filter(|found| found.error_code == 0).expect("the leader knows them");
        found.active_producers.iter().map(|producer| producer.producer_id).collect()
    }

    /// Waits until the leader of the first partition has forgotten the producer of the record with this value.
    pub(crate) fn wait_until_forgotten(&self, value: &str) {
        let record = self.records(0).into_iter().find(|record| record.value == value);
        let id = record.expect("is in the log").producer_id;
        wait_for("the producer's expiry", || (!self.producers(0).contains(&id)).then_some(()));
    }
}
