//! Makes a maintainer decide for each new field that could take a topic, a group or a transaction past the filter.

use super::{IDS, TOPICS, newest};
use crate::api::find_api;
use crate::schema::{ApiKey, Entity, FieldId, Kind, StructSchema};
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
    // The subscriptions of a group give no access to records or offsets.
    "ConsumerGroupHeartbeatRequest.subscribed_topic_names",
    "ConsumerGroupHeartbeatRequest.subscribed_topic_regex",
];

/// The fields that look like group ids or transactional ids, and need no check.
const HARMLESS_IDS: &[&str] = &[
    // The response repeats the groups of its request.
    "OffsetFetchResponseGroup.group_id",
    // These are the names of configs.
    "DescribeConfigsResource.configuration_keys",
];

/// Returns `true` if the field with this index in a structure needs a review. The name is empty unless the field has strings.
type IsSuspect = fn(&StructSchema, u8, &str) -> bool;

/// Adds the suspect fields up to the version `newest` that are not among `checked`.
fn add_unchecked(
    of: &StructSchema,
    newest: i16,
    (is_suspect, checked): (IsSuspect, &[FieldId]),
    unchecked: &mut BTreeSet<String>,
) {
    let rows = of.fields().iter().zip(0..);
    for (row, index) in rows.filter(|(row, _)| i16::from(row.versions().first) <= newest) {
        let name = of.field_name(index).unwrap_or_default();
        let text = if row.kind() == Kind::Str { name } else { "" };
        if is_suspect(of, index, text) && !checked.contains(&of.field_id(index)) {
            unchecked.insert(format!("{}.{name}", of.name()));
        }
        if let Some(child) = of.child(row) {
            add_unchecked(child, newest, (is_suspect, checked), unchecked);
        }
    }
}

/// Returns the suspect fields of the messages that pass which are neither `checked` nor `harmless`.
fn unreviewed(is_suspect: IsSuspect, checked: &[FieldId], harmless: &[&str]) -> BTreeSet<String> {
    let mut unchecked = BTreeSet::new();
    for api in (0..).map_while(|key| find_api(ApiKey(key))) {
        for message in [api.request, api.response] {
            let newest = newest(api.request, true);
            add_unchecked(message.body, newest, (is_suspect, checked), &mut unchecked);
        }
    }
    for field in harmless {
        assert!(unchecked.remove(*field), "{field} need not be listed as harmless");
    }
    unchecked
}

#[test]
fn each_topic_that_passes_is_checked_or_harmless() {
    let is_topic: IsSuspect = |of, index, name| {
        matches!(of.annotation(index).entity, Some(Entity::TopicName))
            || name.contains("topic")
            || of.has_topics(name)
    };
    let fields = unreviewed(is_topic, &TOPICS, HARMLESS);
    assert!(fields.is_empty(), "list {fields:#?} in `TOPICS` or in `HARMLESS`");
}

#[test]
fn each_group_id_and_transactional_id_that_passes_is_checked_or_harmless() {
    let is_id: IsSuspect = |of, index, name| {
        matches!(of.annotation(index).entity, Some(Entity::GroupId | Entity::TransactionalId))
            // An instance id names a member within its group.
            || name != "group_instance_id"
                && ["group", "transaction", "txn", "key"].iter().any(|word| name.contains(word))
    };
    let fields = unreviewed(is_id, &IDS, HARMLESS_IDS);
    assert!(fields.is_empty(), "list {fields:#?} in `IDS` or in `HARMLESS_IDS`");
}
