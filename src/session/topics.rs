//! The requests in which the ids of topics have replaced their names (KIP-516).
//!
//! Kafka marks both fields as ignorable, so that a request with both can be encoded in any version. A request with only
//! one of them can be encoded in any version too, but in some it no longer says which topic it means.

use crate::api::fetch::{FetchTopic, ForgottenTopic};
use crate::api::offset_commit::OffsetCommitRequestTopic;
use crate::api::offset_fetch::OffsetFetchRequestTopics;
use crate::api::produce::TopicProduceData;
#[cfg(feature = "all-apis")]
use crate::api::{
    alter_partition::request::TopicData, delete_topics::DeleteTopicsRequest,
    txn_offset_commit::TxnOffsetCommitRequestTopic,
};
use crate::error::Result;
use crate::message::Uuid;
use crate::schema::{ApiKey, FieldId, MessageSchema};
use crate::stream::{Decoder, EventKind};

/// The names or ids with which an encoded request identifies its topics.
#[derive(Default)]
pub(crate) struct Topics {
    /// The first name or id that is empty.
    pub(super) empty: Option<FieldId>,
    /// `true` if some name or id is not empty.
    pub(super) has_any: bool,
}

impl Topics {
    /// Reads the names or ids in the body of a request.
    pub(crate) fn of(message: &MessageSchema, version: i16, mut body: &[u8]) -> Result<Self> {
        let mut topics = Self::default();
        if first_with_ids(message.api_key).is_none() {
            return Ok(topics);
        }
        let mut decoder = Decoder::new(message, version, body.len())?;
        // The structure of the last topic. Its arrays contain the partitions, which are most of the bytes.
        let mut topic = FieldId::NONE.structure();
        while let Some(event) = decoder.next(&mut body)? {
            let field = event.field();
            let is_topic = || FIELDS.as_flattened().contains(&field);
            let is_empty = match event.kind {
                EventKind::Array(_, count) if is_topic() => count == 0,
                EventKind::Str(_, name) if is_topic() => name.bytes.is_empty(),
                EventKind::Uuid(_, id) if is_topic() => id == Uuid::ZERO,
                EventKind::Array(..) if field.structure() == topic => {
                    decoder.skip();
                    continue;
                }
                _ => continue,
            };
            topic = field.structure();
            topics.empty = topics.empty.or(is_empty.then_some(field));
            topics.has_any |= !is_empty;
        }
        Ok(topics)
    }
}

/// Returns the first version of an API in which topics have an id instead of a name.
pub(crate) const fn first_with_ids(api_key: ApiKey) -> Option<i16> {
    match api_key {
        ApiKey::PRODUCE | ApiKey::FETCH => Some(13),
        ApiKey::OFFSET_COMMIT | ApiKey::OFFSET_FETCH => Some(10),
        ApiKey::TXN_OFFSET_COMMIT | ApiKey::DELETE_TOPICS => Some(6),
        ApiKey::ALTER_PARTITION => Some(2),
        _ => None,
    }
}

/// Each name, and the field that has replaced it. In DeleteTopics, these are arrays.
const FIELDS: &[[FieldId; 2]] = &[
    [TopicProduceData::name.id(), TopicProduceData::topic_id.id()],
    [FetchTopic::topic.id(), FetchTopic::topic_id.id()],
    [ForgottenTopic::topic.id(), ForgottenTopic::topic_id.id()],
    [OffsetCommitRequestTopic::name.id(), OffsetCommitRequestTopic::topic_id.id()],
    [OffsetFetchRequestTopics::name.id(), OffsetFetchRequestTopics::topic_id.id()],
    #[cfg(feature = "all-apis")]
    [TxnOffsetCommitRequestTopic::name.id(), TxnOffsetCommitRequestTopic::topic_id.id()],
    #[cfg(feature = "all-apis")]
    [TopicData::topic_name.id(), TopicData::topic_id.id()],
    #[cfg(feature = "all-apis")]
    [DeleteTopicsRequest::topic_names.id(), DeleteTopicsRequest::topics.id()],
];

#[cfg(all(test, feature = "registry"))]
mod tests {
    use super::*;
    use crate::schema::{Kind, Role, StructSchema};
    use std::vec::Vec;

    /// Adds each ignorable string that ends in the version before the one in which a UUID of its structure begins.
    fn find(of: &'static StructSchema, found: &mut Vec<(FieldId, FieldId, i16)>) {
        let fields = || of.fields().iter().zip(0..).map(|(row, index)| (row, of.field_id(index)));
        for (name, name_field) in fields() {
            for (id, id_field) in fields().filter(|(id, _)| id.kind() == Kind::Uuid) {
                let first = i16::from(id.versions().first);
                if name.is_str()
                    && name.is_ignorable()
                    && i16::from(name.versions().last) + 1 == first
                {
                    found.push((name_field, id_field, first));
                }
            }
            if let Some(child) = of.child(name) {
                find(child, found);
            }
        }
    }

    #[test]
    fn every_name_that_an_id_has_replaced_is_listed() {
        let mut count = 0;
        for request in crate::api::MESSAGES.iter().filter(|message| message.role == Role::Request) {
            let mut found = Vec::new();
            find(request.body, &mut found);
            for (name, id, first) in found {
                assert!(FIELDS.contains(&[name, id]), "{request:?}");
                assert_eq!(first_with_ids(request.api_key), Some(first), "{request:?}");
                count += 1;
            }
        }
        // The search cannot find the two arrays of DeleteTopics.
        assert_eq!(count + 1, FIELDS.len());
    }
}
