//! The filter: the APIs that it can check, and what happens to a message with a forbidden topic.

mod ids;
mod tags;

use super::change::{Change, text_before};
use super::stop::StopReason;
use crate::api::constants::ConfigResource;
use crate::api::describe_configs::DescribeConfigsResource;
use crate::api::metadata::{
    MetadataRequest, MetadataRequestTopic, MetadataResponse, MetadataResponseTopic,
};
use crate::api::offset_fetch::{
    OffsetFetchResponse, OffsetFetchResponseGroup, OffsetFetchResponseTopic,
    OffsetFetchResponseTopics,
};
use crate::api::*;
use crate::error::ErrorCode;
use crate::message::Message;
use crate::schema::{ApiKey, FieldId, MessageSchema, StructId};
use crate::stream::{Event, EventKind};
use ids::{IDS, Id};

/// The progress through the topics and ids of one message.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Filter {
    /// The length of the current name or id in bytes.
    name_len: usize,
    /// The kind of the last forbidden topic of a Metadata request, or of the current topic of a response.
    topic: Topic,
    /// The last of [`LISTS`] that has begun.
    pub(super) list: Option<FieldId>,
    pub(super) query: Query,
}

/// The program's predicates.
#[derive(Clone, Copy)]
pub(super) struct Rules<'b> {
    pub(super) topics: &'b Allows<'b>,
    /// The predicate for group ids and transactional ids, or `None` if it is that for topics.
    pub(super) ids: Option<&'b Allows<'b>>,
    // Only this field names `Filter::decide`, so a program without a filter does not link it.
    pub(super) decide: &'static Decide,
}

type Allows<'b> = dyn Fn(&str) -> bool + Sync + 'b;
type Decide = fn(&mut Filter, &Event<'_, '_>, &[u8], i16, &Rules<'_>) -> Result<Change, StopReason>;

impl Rules<'_> {
    /// The rules that allow all topics and ids.
    pub(super) const OPEN: Self =
        Self { topics: &|_| true, ids: None, decide: &(Filter::decide as Decide) };
}

/// The facts of a request that the filter needs for its response.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) struct Query {
    lookup: Lookup,
    id: Id,
}

#[cfg(feature = "embedded-io-async")]
impl Query {
    /// Returns the query of a Metadata request that names its topics.
    pub(super) fn by_name() -> Self {
        Self { lookup: Lookup::ByName, ..Self::default() }
    }
}

/// The way in which a Metadata request chooses its topics. Other requests keep the default.
#[derive(Clone, Copy, Default, PartialEq)]
enum Lookup {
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
const _: () = assert!(
    OffsetFetchResponseTopic::name.id().index() == 0
        && OffsetFetchResponseTopics::name.id().index() == 0,
    "a topic with offsets begins with a new field, which its removal has to include"
);

impl Filter {
    /// Returns the change for an event of a message in `version`. `open` ends with the bytes of the event.
    fn decide(
        &mut self,
        event: &Event<'_, '_>,
        open: &[u8],
        version: i16,
        rules: &Rules<'_>,
    ) -> Result<Change, StopReason> {
        let is_topic =
            matches!(event.kind, EventKind::Str(field, _) if TOPICS.contains(&field.id()));
        Ok(match event.kind {
            EventKind::Str(field, name) if is_topic || IDS.contains(&field.id()) => {
                if name.is_first {
                    self.name_len = name.total() as usize;
                }
                if !name.is_last() {
                    return Ok(Change::Undecided);
                }
                // Java replaces bytes that are not UTF-8, so it would read another name.
                let name = text_before(open, self.name_len, 0);
                if is_topic {
                    let name = name.ok_or(StopReason::ForbiddenTopic)?;
                    return self.check_topic(field.id(), name, version, rules.topics);
                }
                let id = name.ok_or(StopReason::ForbiddenId)?;
                self.query.id.check(field.id(), rules.ids.unwrap_or(rules.topics)(id))?
            }
            EventKind::Array(field, 1..) if field == MetadataRequest::topics.id() => {
                self.query.lookup = Lookup::ById;
                Change::None
            }
            EventKind::Bool(MetadataRequest::allow_auto_topic_creation, _)
                if self.topic != Topic::Allowed =>
            {
                Change::Byte(false.into())
            }
            EventKind::Array(field, count) if LISTS.contains(&field) => {
                self.list = Some(field);
                Change::Count(count)
            }
            // A placeholder has no offsets.
            EventKind::Array(field, 1..)
                if self.topic != Topic::Allowed && OFFSETS.contains(&field) =>
            {
                Change::Empty(field)
            }
            // The error code of a topic comes before its name.
            EventKind::I16(MetadataResponseTopic::error_code, _) => {
                self.topic = Topic::Allowed;
                Change::Undecided
            }
            // With KIP-848, the broker matches a consumer's pattern, and assigns topics by their ids. If the consumer could
            // resolve a forbidden one, it would name it in the same requests as the allowed ones, and get none of them.
            EventKind::Uuid(MetadataResponseTopic::topic_id, _)
                if self.query.lookup == Lookup::ById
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
                if self.query.lookup != Lookup::All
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
            _ => self.query.id.decide(&event.kind)?,
        })
    }

    /// Returns the change for a complete value of one of [`TOPICS`].
    // As a call, this would copy its large result.
    #[inline(always)]
    fn check_topic(
        &mut self,
        field: FieldId,
        name: &str,
        version: i16,
        allows: &Allows<'_>,
    ) -> Result<Change, StopReason> {
        let is_lookup = field == MetadataRequestTopic::name.id();
        if !is_lookup {
            self.topic = Topic::Allowed;
        } else if !name.is_empty() {
            self.query.lookup = Lookup::ByName;
        }
        self.topic = match name {
            _ if is_placeholder(name) => Topic::Placeholder,
            _ if allows(name) => return Ok(Change::None),
            _ => Topic::Forbidden,
        };
        match self.query.lookup {
            // Clients learn from the Metadata response that a topic is forbidden, so its request has to pass.
            _ if is_lookup && version >= METADATA_WITHOUT_CREATION => Ok(Change::None),
            _ if self.list.is_none() => Err(StopReason::ForbiddenTopic),
            Lookup::All => {
                self.topic = Topic::Placeholder;
                Ok(Change::LeaveOutTopic(name.len()))
            }
            // A pattern of kafkajs matches placeholders, and an error for one would stop its consumer.
            _ if self.topic == Topic::Placeholder => Ok(Change::Disguise(name.len())),
            _ => Ok(Change::Leading(const { ErrorCode::TopicAuthorizationFailed.code() })),
        }
    }
}

/// Returns the deepest [level](Event::level) at which the filter can change anything but a string in the messages of an API.
pub(super) fn depth(api: ApiKey) -> u8 {
    // From version 8 on, the partitions of a topic are within a group.
    if api == ApiKey::OFFSET_FETCH { 2 } else { 1 }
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

/// The requests that pass, up to the newest version that names each topic that it acts on in one of [`TOPICS`], and
/// each group and transaction in one of [`IDS`].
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
const TOPICS: [FieldId; 19] = [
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
    // A request without topics gets all offsets of its groups.
    OffsetFetchResponseTopic::name.id(),
    OffsetFetchResponseTopics::name.id(),
    offset_for_leader_epoch::OffsetForLeaderTopic::topic.id(),
    add_partitions_to_txn::AddPartitionsToTxnTopic::name.id(),
    txn_offset_commit::TxnOffsetCommitRequestTopic::name.id(),
    create_topics::CreatableTopic::name.id(),
    delete_topics::DeleteTopicsRequest::topic_names.id(),
    delete_records::DeleteRecordsTopic::name.id(),
    DescribeConfigsResource::resource_name.id(),
];

/// The arrays of responses whose forbidden topics do not stop the gateway.
const LISTS: [FieldId; 3] = [
    MetadataResponse::topics.id(),
    OffsetFetchResponse::topics.id(),
    OffsetFetchResponseGroup::topics.id(),
];

/// The arrays with the committed offsets of one topic.
const OFFSETS: [FieldId; 2] =
    [OffsetFetchResponseTopic::partitions.id(), OffsetFetchResponseTopics::partitions.id()];

#[cfg(all(test, feature = "inspect", feature = "descriptions"))]
mod tests;
