//! Topics and ids for the probes.

use super::probe::Probe;
use kafka_codec::api::create_topics::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig, CreateTopicsRequest,
    CreateTopicsResponse,
};
use kafka_codec::api::find_coordinator::{FindCoordinatorRequest, FindCoordinatorResponse};
use kafka_codec::api::init_producer_id::{InitProducerIdRequest, InitProducerIdResponse};
use kafka_codec::api::list_offsets::{
    ListOffsetsPartition, ListOffsetsRequest, ListOffsetsResponse, ListOffsetsTopic,
};
use kafka_codec::{ErrorCode, Uuid};
use std::time::Duration;

/// A partition of a topic.
#[derive(Clone)]
pub(crate) struct Topic {
    pub(crate) name: String,
    pub(crate) id: Uuid,
    pub(crate) partition: i32,
}

impl Probe<'_> {
    /// Creates a topic that broker 1 leads.
    pub(crate) fn topic(&mut self, partitions: i32) -> Topic {
        self.topic_with(partitions, &[])
    }

    /// Creates a topic of one partition that broker 2 copies.
    pub(crate) fn replicated_topic(&mut self) -> Topic {
        self.create(1, &[1, 2], &[])
    }

    /// Creates a topic with these settings.
    pub(crate) fn topic_with(&mut self, partitions: i32, settings: &[(&str, &str)]) -> Topic {
        self.create(partitions, &[1], settings)
    }

    fn create(&mut self, partitions: i32, brokers: &[i32], settings: &[(&str, &str)]) -> Topic {
        let name = self.unused_name("t");
        let assignments: Vec<_> = (0..partitions)
            .map(|partition_index| CreatableReplicaAssignment {
                partition_index,
                broker_ids: brokers.into(),
                ..Default::default()
            })
            .collect();
        let settings: Vec<_> = settings
            .iter()
            .map(|&(name, value)| CreatableTopicConfig {
                name,
                value: Some(value),
                ..Default::default()
            })
            .collect();
        let topics = [CreatableTopic {
            assignments: assignments[..].into(),
            configs: settings[..].into(),
            ..CreatableTopic::new(&name)
        }];
        let request = CreateTopicsRequest { topics: (&topics).into(), ..Default::default() };
        let answer = self.call(7, &request);
        let created: CreateTopicsResponse<'_> = answer.read();
        let created = created.topics.get(0).expect("the topic is in the answer");
        assert_eq!(ErrorCode::from_code(created.error_code), ErrorCode::None, "{name}");
        let id = created.topic_id;
        let short = self.names.text(name.clone());
        self.call_it(id.to_string(), &short);
        // The brokers hear of the topic a little later.
        let partitions: Vec<_> = (0..partitions).map(ListOffsetsPartition::latest).collect();
        let partitions = partitions[..].into();
        let topics = [ListOffsetsTopic { name: &name, partitions, ..Default::default() }];
        let request = ListOffsetsRequest::new((&topics).into());
        for (broker, error) in [(2, ErrorCode::NotLeaderOrFollower), (1, ErrorCode::None)] {
            self.on("", broker);
            patiently(|| {
                let answer = self.call(7, &request);
                let found = answer.read::<ListOffsetsResponse<'_>>().topics.get(0)?;
                let mut partitions = found.partitions.iter();
                partitions.all(|found| found.error_code == error.code()).then_some(())
            });
        }
        Topic { name, id, partition: 0 }
    }

    /// Waits until the brokers are ready. New ones do not know coordinators or producer ids at first.
    pub(crate) fn warm_up(&mut self) {
        let request = FindCoordinatorRequest { key: "t", key_type: 1, ..Default::default() };
        patiently(|| {
            let answer = self.call(1, &request);
            (answer.read::<FindCoordinatorResponse<'_>>().error_code == 0).then_some(())
        });
        self.group();
        for broker in [2, 1] {
            self.on("", broker).producer_id();
        }
    }

    /// Returns a new producer id.
    pub(crate) fn producer_id(&mut self) -> i64 {
        patiently(|| {
            let answer = self.call(4, &InitProducerIdRequest::idempotent());
            let given: InitProducerIdResponse<'_> = answer.read();
            (given.error_code == 0).then_some(given.producer_id)
        })
    }
}

/// Repeats `step` until it returns something.
pub(crate) fn patiently<T>(mut step: impl FnMut() -> Option<T>) -> T {
    for _ in 0..500 {
        if let Some(done) = step() {
            return done;
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    panic!("nothing after 10 s");
}
