//! Firmware that keeps the settings of topics and the ISRs of partitions in heapless containers, and sends them to
//! Kafka. It needs no `std`, no allocator and no buffer for a whole response, and cannot panic.

use embedded_io::{Read, Write};
use kafka_codec::api::alter_configs::{
    AlterConfigsRequest, AlterConfigsResource, AlterConfigsResourceResponse, AlterConfigsResponse,
    AlterableConfig,
};
use kafka_codec::api::alter_partition::{AlterPartitionRequest, request, response};
use kafka_codec::api::constants::ConfigResource;
use kafka_codec::capture::TruncatedString;
use kafka_codec::capture::heapless::{String, Vec};
use kafka_codec::pinned::from_iter;
use kafka_codec::session::io::Result;
use kafka_codec::{Connection, ErrorCode, EventKind, Pinned, Uuid, compose};

const ALTER_CONFIGS: Pinned<AlterConfigsRequest<'_>, 2> = Pinned::NEWEST;
const ALTER_PARTITION: Pinned<AlterPartitionRequest<'_>, 3> = Pinned::NEWEST;

#[derive(Default)]
pub(crate) struct TopicAdmin {
    /// The broker that leads the partitions.
    pub(crate) leader: Broker,
    pub(crate) topics: Vec<Topic, 2>,
    /// `true` if the broker should check the settings without applying them.
    pub(crate) validate_only: bool,
}

#[derive(Clone, Copy, Default)]
pub(crate) struct Broker {
    pub(crate) id: i32,
    pub(crate) epoch: i64,
}

#[derive(Default)]
pub(crate) struct Topic {
    pub(crate) name: String<32>,
    pub(crate) id: Uuid,
    /// The names and values of the settings.
    pub(crate) configs: Vec<(String<32>, String<32>), 4>,
    pub(crate) partitions: Vec<Partition, 4>,
}

#[derive(Default)]
pub(crate) struct Partition {
    pub(crate) index: i32,
    pub(crate) leader_epoch: i32,
    pub(crate) epoch: i32,
    pub(crate) isr: Vec<Broker, 3>,
}

/// The broker's verdict on the settings of a topic.
#[derive(Debug, Default, defmt::Format)]
pub(crate) struct Verdict {
    pub(crate) topic: String<32>,
    pub(crate) error_code: i16,
    pub(crate) reason: TruncatedString<48>,
}

impl TopicAdmin {
    /// Replaces the settings of all topics, and calls `on_verdict` for each. **A setting that a topic's `configs` lack returns to
    /// its default,** which can delete records. To keep the others, use IncrementalAlterConfigs.
    pub(crate) fn alter_configs<T: Read + Write>(
        &self,
        broker: &mut Connection<'_, T>,
        mut on_verdict: impl FnMut(Verdict),
    ) -> Result<(), T::Error> {
        let resources = self.topics.iter().map(|topic| {
            let configs = topic
                .configs
                .iter()
                .map(|(name, value)| compose!(AlterableConfig { name, value: Some(value) }));
            compose!(AlterConfigsResource {
                resource_type: ConfigResource::TOPIC,
                resource_name: &topic.name,
                configs: from_iter(configs),
            })
        });
        let request = compose!(AlterConfigsRequest {
            resources: from_iter(resources),
            validate_only: self.validate_only
        });
        let sent = broker.send_pinned(ALTER_CONFIGS, request)?;

        let mut verdict = Verdict::default();
        let mut events = broker.events(sent);
        while let Some(event) = events.next()? {
            defmt::trace!("{}", event);
            event.append(AlterConfigsResourceResponse::resource_name, &mut verdict.topic)?;
            event.append(AlterConfigsResourceResponse::error_message, &mut verdict.reason)?;
            match event.kind {
                EventKind::I16(AlterConfigsResourceResponse::error_code, code) => {
                    verdict.error_code = code
                }
                EventKind::StructEnd(AlterConfigsResponse::responses) => {
                    on_verdict(core::mem::take(&mut verdict))
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Proposes the ISRs of all partitions to the controller. Calls `on_member` with the topic, the partition and the
    /// broker of each member of the resulting ISRs. Stops at the first error code.
    pub(crate) fn alter_partitions<T: Read + Write>(
        &self,
        controller: &mut Connection<'_, T>,
        mut on_member: impl FnMut(Uuid, i32, i32),
    ) -> Result<(), T::Error> {
        let topics = self.topics.iter().map(|topic| {
            let partitions = topic.partitions.iter().map(|partition| {
                let isr = partition.isr.iter().map(|broker| {
                    compose!(request::BrokerState {
                        broker_id: broker.id,
                        broker_epoch: broker.epoch
                    })
                });
                compose!(request::PartitionData {
                    partition_index: partition.index,
                    leader_epoch: partition.leader_epoch,
                    new_isr_with_epochs: from_iter(isr),
                    partition_epoch: partition.epoch,
                })
            });
            compose!(request::TopicData { topic_id: topic.id, partitions: from_iter(partitions) })
        });
        let request = compose!(AlterPartitionRequest {
            broker_id: self.leader.id,
            broker_epoch: self.leader.epoch,
            topics: from_iter(topics),
        });
        let sent = controller.send_pinned(ALTER_PARTITION, request)?;

        let (mut topic, mut partition) = (Uuid::ZERO, 0);
        let mut events = controller.events(sent);
        while let Some(event) = events.next()? {
            defmt::trace!("{}", event);
            match event.kind {
                EventKind::Uuid(response::TopicData::topic_id, id) => topic = id,
                EventKind::I32(response::PartitionData::partition_index, index) => {
                    partition = index
                }
                EventKind::I32(response::PartitionData::isr, broker) => {
                    on_member(topic, partition, broker)
                }
                EventKind::I16(
                    response::AlterPartitionResponse::error_code
                    | response::PartitionData::error_code,
                    code,
                ) => ErrorCode::check(code)?,
                _ => {}
            }
        }
        Ok(())
    }
}
