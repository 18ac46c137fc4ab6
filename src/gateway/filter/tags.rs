//! The tagged fields that the filter lets pass.
//!
//! Kafka can add a tag to an existing version, and the filter refuses it only while it is unknown. So its definition does not
//! compile until it is listed here.

use crate::api::fetch;
use crate::api::header::RequestHeader;
use crate::message::Message;
use crate::schema::{FieldId, MessageSchema, StructSchema};

/// The reviewed tags of requests. Each names any topic or id that it acts on in a field that is in `TOPICS` or `IDS`.
const TAGS: &[FieldId] = &[fetch::FetchRequest::cluster_id.id()];

/// Returns `true` if all tags of a request and of its header are in [`TAGS`], up to the version `newest`.
pub(super) const fn are_reviewed(request: &MessageSchema, newest: i16) -> bool {
    let Some(header) = request.header_version(newest) else { return false };
    are_listed(request.body, newest) && are_listed(RequestHeader::SCHEMA.body, header)
}

const fn are_listed(of: &StructSchema, newest: i16) -> bool {
    let mut rest = of.fields();
    while let [before @ .., row] = rest {
        rest = before;
        if row.versions().first as i16 > newest {
            continue;
        }
        if row.tag().is_some() && !of.field_id(before.len() as u8).is_among(TAGS) {
            return false;
        }
        if let Some(child) = of.const_child(row)
            && !are_listed(child, newest)
        {
            return false;
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unreviewed_tags_are_found_at_any_depth() {
        // Version 15 adds a tag to the request, and 17 one to its partitions.
        assert!(are_reviewed(&fetch::FetchRequest::SCHEMA, 12));
        assert!(!are_reviewed(&fetch::FetchRequest::SCHEMA, 15));
        let topic = crate::define::support::body::<fetch::FetchTopic<'_>>();
        assert!(are_listed(topic, 12) && !are_listed(topic, 17));
    }
}
