//! The kernel's own connection to the broker.

#![forbid(unsafe_code)]

use crate::machine::Serial;
use kafka_codec::api::metadata::{
    MetadataRequest, MetadataRequestTopic, MetadataResponse, MetadataResponseTopic,
};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::capture::heapless::Vec;
use kafka_codec::record::{BatchBuilder, BatchOptions, Record};
use kafka_codec::{Array, Connection, ErrorCode, Records, Uuid};

/// The maximum number of topics in the cluster.
const MAX_TOPICS: usize = 64;
/// The timestamp of a record that has none.
const NO_TIMESTAMP: i64 = -1;

/// An error of the connection, or an error code of the broker.
pub type Error = kafka_codec::session::io::Error<embedded_io::ErrorKind>;

/// A connection to the broker.
pub struct Broker<'b>(pub Connection<'b, Serial>);

kafka_codec::capture! {
    struct Cluster: MetadataResponse {
        topics: Vec<Topic, MAX_TOPICS>,
    }
    struct Topic: MetadataResponseTopic {
        topic_id: Uuid,
    }
    struct Lookup: MetadataResponse {
        topics: Vec<Found, 1>,
    }
    struct Found: MetadataResponseTopic {
        error_code: i16,
        topic_id: Uuid,
    }
}

impl Broker<'_> {
    /// Returns the ids of all topics. The response is streamed, so it can be larger than the buffer.
    pub fn topic_ids(&mut self) -> Result<Vec<Uuid, MAX_TOPICS>, Error> {
        let sent = self.0.send(&MetadataRequest { topics: None, ..Default::default() })?;
        let cluster: Cluster = self.0.capture(sent)?;
        Ok(cluster.topics.iter().map(|topic| topic.topic_id).collect())
    }

    /// Returns the id of a topic, or `None` if the topic does not exist.
    pub fn topic_id(&mut self, name: &str) -> Result<Option<Uuid>, Error> {
        let sent = self.0.send(&MetadataRequest {
            topics: Some(Array::Items(&[MetadataRequestTopic {
                name: Some(name),
                ..Default::default()
            }])),
            allow_auto_topic_creation: false,
            ..Default::default()
        })?;
        let lookup: Lookup = self.0.capture(sent)?;
        let topic = lookup.topics.first().ok_or(ErrorCode::UnknownServerError)?;
        match ErrorCode::check(topic.error_code) {
            Ok(()) => Ok(Some(topic.topic_id)),
            Err(ErrorCode::UnknownTopicOrPartition) => Ok(None),
            Err(code) => Err(code.into()),
        }
    }

    /// Writes a record to partition 0 of a topic, which this broker has to lead. Returns the record's offset.
    pub fn produce(&mut self, name: &str, value: &[u8]) -> Result<i64, Error> {
        let topic_id = self.topic_id(name)?.ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let mut batch = [0; 512];
        let mut builder = BatchBuilder::new(&mut batch, BatchOptions::default())?;
        builder.append(&Record {
            timestamp: NO_TIMESTAMP,
            value: Some(value),
            ..Default::default()
        })?;
        let len = builder.finish();
        let records = Some(Records(&batch[..len]));
        let partitions = [PartitionProduceData { index: 0, records, ..Default::default() }];
        let partition_data = Array::Items(&partitions);
        let topics = [TopicProduceData { name, topic_id, partition_data, ..Default::default() }];
        Ok(self.0.call(&ProduceRequest::new(Array::Items(&topics)))?.only()?.base_offset)
    }
}
