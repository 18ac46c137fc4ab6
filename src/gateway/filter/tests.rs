//! Makes a maintainer decide for each new field that could take a topic past the filter.

use super::{TOPICS, newest};
use crate::api::find_api;
use crate::schema::{ApiKey, Entity, Kind, StructSchema};
use std::collections::BTreeSet;
use std::format;
use std::string::String;

/// The fields with topics that need no check.
const HARMLESS: &[&str] = &[
    // These responses repeat the topics of their requests.
    "AddPartitionsToTxnTopicResult.name",
    "CreatableTopicResult.name",
    "DeletableTopicResult.name",
    "DeleteRecordsTopicResult.name",
    "ListOffsetsTopicResponse.name",
    "OffsetCommitResponseTopic.name",
    "OffsetForLeaderTopicResult.topic",
    "TopicProduceResponse.name",
    "TxnOffsetCommitResponseTopic.name",
    // The subscriptions and offsets of a group give no access to records.
    "ConsumerGroupHeartbeatRequest.subscribed_topic_names",
    "ConsumerGroupHeartbeatRequest.subscribed_topic_regex",
    "OffsetFetchResponseTopic.name",
    "OffsetFetchResponseTopics.name",
];

fn add_unchecked(of: &StructSchema, newest: i16, unchecked: &mut BTreeSet<String>) {
    let rows = of.fields().iter().zip(0..);
    for (row, index) in rows.filter(|(row, _)| i16::from(row.versions().first) <= newest) {
        let name = of.field_name(index).unwrap_or_default();
        let is_topic = matches!(of.annotation(index).entity, Some(Entity::TopicName))
            || row.kind() == Kind::Str && (name.contains("topic") || of.has_topics(name));
        if is_topic && !TOPICS.contains(&of.field_id(index)) {
            unchecked.insert(format!("{}.{name}", of.name()));
        }
        if let Some(child) = of.child(row) {
            add_unchecked(child, newest, unchecked);
        }
    }
}

#[test]
fn each_topic_that_passes_is_checked_or_harmless() {
    let mut unchecked = BTreeSet::new();
    for api in (0..).map_while(|key| find_api(ApiKey(key))) {
        for message in [api.request, api.response] {
            add_unchecked(message.body, newest(api.request, true), &mut unchecked);
        }
    }
    for field in HARMLESS {
        assert!(unchecked.remove(*field), "{field} need not be in `HARMLESS`");
    }
    assert!(unchecked.is_empty(), "list {unchecked:#?} in `TOPICS` or in `HARMLESS`");
}
