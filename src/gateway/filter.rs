//! The filter of topics: the APIs that it can check, and what happens to a message with a forbidden topic.

mod tags;

use super::change::{Change, text_before};
use super::policy::Allows;
use super::stop::StopReason;
use crate::api::constants::ConfigResource;
use crate::api::describe_configs::DescribeConfigsResource;
use crate::api::metadata::{
    MetadataRequest, MetadataRequestTopic, MetadataResponse, MetadataResponseTopic,
};
use crate::api::*;
use crate::message::Message;
use crate::schema::{FieldId, MessageSchema, StructId};
use crate::stream::{Event, EventKind};

/// The progress through the topics of one message.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Filter {
    /// The length of the current name in bytes.
    name_len: usize,
    /// The kind of the last forbidden topic of a Metadata request, or of the current topic of a Metadata response.
    topic: Topic,
    pub(super) lookup: Lookup,
}

/// The way in which a Metadata request chooses its topics.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Lookup {
    #[default]
    All,
    ById,
    ByName,
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Topic {
    #[default]
    Allowed,
    Forbidden,
    /// It has the name of a placeholder, and is forbidden too.
    Placeholder,
}

/// The byte of which the name of a placeholder consists. A placeholder stands for a forbidden topic in a list whose
/// number of topics has left the gateway.
pub(super) const PLACEHOLDER: u8 = b'-';

/// The first version of Metadata requests that can tell the broker not to create topics.
const METADATA_WITHOUT_CREATION: i16 = 4;
/// The first version of Metadata in which brokers look topics up by their ids.
const METADATA_BY_ID: i16 = 12;

const _: () = assert!(
    MetadataResponseTopic::name.id().follows(MetadataResponseTopic::error_code.id()),
    "a new field precedes the name of a topic, so `decide` has to keep its bytes open"
);

impl Filter {
    /// Returns the change for an event of a message in `version`. `open` ends with the bytes of the event.
    // Inlined into the loop over events, this takes 300 bytes more.
    #[inline(never)]
    pub(super) fn decide(
        &mut self,
        event: &Event<'_, '_>,
        open: &[u8],
        version: i16,
        allows: &Allows<'_>,
    ) -> Result<Change, StopReason> {
        Ok(match event.kind {
            EventKind::Str(field, name) if TOPICS.contains(&field.id()) => {
                if name.is_first {
                    self.name_len = name.total() as usize;
                }
                if !name.is_last() {
                    return Ok(Change::Undecided);
                }
                // Java replaces bytes that are not UTF-8, so it would read another name.
                let name = text_before(open, self.name_len, 0).ok_or(StopReason::ForbiddenTopic)?;
                if field == MetadataRequestTopic::name && !name.is_empty() {
                    self.lookup = Lookup::ByName;
                }
                self.topic = match name {
                    _ if is_placeholder(name) => Topic::Placeholder,
                    _ if allows(name) => return Ok(Change::None),
                    _ => Topic::Forbidden,
                };
                match field {
                    MetadataResponseTopic::name if self.lookup == Lookup::All => {
                        self.topic = Topic::Placeholder;
                        Change::LeaveOutTopic(self.name_len)
                    }
                    // A pattern of kafkajs matches placeholders, and an error for one would stop its consumer.
                    MetadataResponseTopic::name if self.topic == Topic::Placeholder => {
                        Change::Disguise(self.name_len)
                    }
                    MetadataResponseTopic::name => Change::Forbid,
                    // Clients learn from the Metadata response that a topic is forbidden, so its request has to pass.
                    MetadataRequestTopic::name if version >= METADATA_WITHOUT_CREATION => {
                        Change::None
                    }
                    _ => return Err(StopReason::ForbiddenTopic),
                }
            }
            EventKind::Array(field, 1..) if field == MetadataRequest::topics.id() => {
                self.lookup = Lookup::ById;
                Change::None
            }
            EventKind::Bool(MetadataRequest::allow_auto_topic_creation, _)
                if self.topic != Topic::Allowed =>
            {
                Change::Byte(false.into())
            }
            EventKind::Array(field, count) if field == MetadataResponse::topics.id() => {
                Change::Count(count)
            }
            // The error code of a topic comes before its name.
            EventKind::I16(MetadataResponseTopic::error_code, _) => {
                self.topic = Topic::Allowed;
                Change::Undecided
            }
            // With KIP-848, the broker matches a consumer's pattern, and assigns topics by their ids. If the consumer could
            // resolve a forbidden one, it would name it in the same requests as the allowed ones, and get none of them.
            EventKind::Uuid(MetadataResponseTopic::topic_id, _)
                if self.lookup == Lookup::ById
                    && version >= METADATA_BY_ID
                    && self.topic != Topic::Allowed =>
            {
                Change::Zero
            }
            // Most clients leave internal topics out of their lists and patterns.
            EventKind::Bool(MetadataResponseTopic::is_internal, _)
                if self.topic == Topic::Placeholder =>
            {
                Change::Byte(true.into())
            }
            // librdkafka 2.0 ignores the error of a topic that has partitions, and its producer waits for a leader. A
            // placeholder in a list keeps them, since kafka-go panics at a topic without an error and without partitions.
            EventKind::Array(field, 1..)
                if self.lookup != Lookup::All
                    && self.topic != Topic::Allowed
                    && field == MetadataResponseTopic::partitions.id() =>
            {
                Change::EmptyIfHarmless(field)
            }
            // The change keeps the program from overwriting the type that has been checked.
            EventKind::I8(DescribeConfigsResource::resource_type, kind) => match kind {
                ConfigResource::TOPIC => Change::Byte(kind as u8),
                _ => return Err(StopReason::ForbiddenResource(kind)),
            },
            _ => Change::None,
        })
    }
}

/// Returns the newest version of a request that the filter can check, or -1 if there is none.
pub(super) fn newest(request: &MessageSchema, allows_maintenance: bool) -> i16 {
    let maintenance = if allows_maintenance { &MAINTENANCE[..] } else { &[] };
    let mut requests = REQUESTS.iter().chain(maintenance);
    requests.find(|(id, _)| *id == request.body.id()).map_or(-1, |(_, newest)| *newest)
}

fn is_placeholder(name: &str) -> bool {
    !name.is_empty() && name.bytes().all(|byte| byte == PLACEHOLDER)
}

const fn up_to<M: Message<'static>>(newest: i16) -> (StructId, i16) {
    assert!(
        tags::are_reviewed(&M::SCHEMA, newest),
        "a new tag would pass the filter: review it for `TAGS` in filter/tags.rs"
    );
    (M::SCHEMA.body.id(), newest)
}

/// The requests that pass, up to the newest version that names each topic that it acts on in one of [`TOPICS`].
///
/// The versions are written out, so that a new one passes only after somebody has read it. The list has definitions and
/// not API keys, since a program's own definition of a request has other fields than those in `TOPICS`.
const REQUESTS: [(StructId, i16); 24] = [
    up_to::<produce::ProduceRequest<'_>>(12),
    up_to::<fetch::FetchRequest<'_>>(12),
    up_to::<list_offsets::ListOffsetsRequest<'_>>(11),
    up_to::<metadata::MetadataRequest<'_>>(13),
    up_to::<offset_commit::OffsetCommitRequest<'_>>(9),
    up_to::<offset_fetch::OffsetFetchRequest<'_>>(9),
    up_to::<offset_for_leader_epoch::OffsetForLeaderEpochRequest<'_>>(4),
    up_to::<add_partitions_to_txn::AddPartitionsToTxnRequest<'_>>(3),
    up_to::<txn_offset_commit::TxnOffsetCommitRequest<'_>>(5),
    up_to::<create_topics::CreateTopicsRequest<'_>>(7),
    up_to::<delete_topics::DeleteTopicsRequest<'_>>(5),
    // Subscriptions and assignments give no access to records, so they are not checked.
    up_to::<join_group::JoinGroupRequest<'_>>(9),
    up_to::<sync_group::SyncGroupRequest<'_>>(5),
    up_to::<consumer_group_heartbeat::ConsumerGroupHeartbeatRequest<'_>>(1),
    // These have no topics.
    up_to::<api_versions::ApiVersionsRequest<'_>>(5),
    up_to::<sasl_handshake::SaslHandshakeRequest<'_>>(1),
    up_to::<sasl_authenticate::SaslAuthenticateRequest<'_>>(2),
    up_to::<find_coordinator::FindCoordinatorRequest<'_>>(6),
    up_to::<heartbeat::HeartbeatRequest<'_>>(4),
    up_to::<leave_group::LeaveGroupRequest<'_>>(5),
    up_to::<init_producer_id::InitProducerIdRequest<'_>>(5),
    up_to::<add_offsets_to_txn::AddOffsetsToTxnRequest<'_>>(4),
    up_to::<end_txn::EndTxnRequest<'_>>(5),
    up_to::<describe_cluster::DescribeClusterRequest<'_>>(2),
];

/// The requests that pass only if the program has allowed the maintenance of topics.
const MAINTENANCE: [(StructId, i16); 2] = [
    up_to::<delete_records::DeleteRecordsRequest<'_>>(2),
    up_to::<describe_configs::DescribeConfigsRequest<'_>>(4),
];

/// The fields with names of topics that the filter checks.
const TOPICS: [FieldId; 17] = [
    produce::TopicProduceData::name.id(),
    fetch::FetchTopic::topic.id(),
    fetch::ForgottenTopic::topic.id(),
    // A client can continue the fetch session of another one, and get topics that its request does not name.
    fetch::FetchableTopicResponse::topic.id(),
    list_offsets::ListOffsetsTopic::name.id(),
    MetadataRequestTopic::name.id(),
    MetadataResponseTopic::name.id(),
    offset_commit::OffsetCommitRequestTopic::name.id(),
    offset_fetch::OffsetFetchRequestTopic::name.id(),
    offset_fetch::OffsetFetchRequestTopics::name.id(),
    offset_for_leader_epoch::OffsetForLeaderTopic::topic.id(),
    add_partitions_to_txn::AddPartitionsToTxnTopic::name.id(),
    txn_offset_commit::TxnOffsetCommitRequestTopic::name.id(),
    create_topics::CreatableTopic::name.id(),
    delete_topics::DeleteTopicsRequest::topic_names.id(),
    delete_records::DeleteRecordsTopic::name.id(),
    DescribeConfigsResource::resource_name.id(),
];

#[cfg(all(test, feature = "inspect", feature = "descriptions"))]
mod tests;
