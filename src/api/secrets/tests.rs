//! Makes a maintainer decide for each new field that could hold a secret.

use super::SecretFinder;
use crate::api::{MESSAGES, cluster_metadata::RECORD_TYPES};
use crate::schema::{Kind, StructSchema};
use std::collections::BTreeSet;
use std::format;
use std::string::String;

/// The suspicious fields that need no masking.
const HARMLESS: &[&str] = &[
    // Subscriptions and assignments.
    "ConsumerProtocolAssignment.user_data",
    "ConsumerProtocolSubscription.user_data",
    "DescribedGroupMember.member_assignment",
    "DescribedGroupMember.member_metadata",
    "JoinGroupRequestProtocol.metadata",
    "JoinGroupResponseMember.metadata",
    "MemberMetadata.assignment",
    "MemberMetadata.subscription",
    "SyncGroupRequestAssignment.assignment",
    "SyncGroupResponse.assignment",
    // These describe a client, but cannot authenticate one.
    "EnvelopeRequest.client_host_address",
    "EnvelopeRequest.request_principal",
    "PushTelemetryRequest.metrics",
];

/// Returns `true` for bytes, and for a string that is named like a secret or a setting, or replaces another field.
fn is_suspicious(of: &StructSchema, kind: Kind, name: &str) -> bool {
    let has_word = ["pass", "secret", "credential"].iter().any(|word| name.contains(word));
    let is_setting = of.name().contains("Config") && name.contains("value");
    let is_replacement = name.trim_end_matches(char::is_numeric).ends_with("_v");
    kind == Kind::Bytes
        || kind == Kind::Str
            && (has_word || is_setting || is_replacement || name.ends_with("token"))
}

fn add_unmasked(of: &StructSchema, unmasked: &mut BTreeSet<String>) {
    for (row, index) in of.fields().iter().zip(0..) {
        let name = of.field_name(index).unwrap_or_default();
        let mut after_password = SecretFinder { is_password: true };
        if after_password.find(of.field_id(index), b"x", true) {
            let can_mask = matches!(row.kind(), Kind::Str | Kind::Bytes) && !row.is_array();
            assert!(can_mask, "{name}: only single strings and bytes are masked everywhere");
        } else if is_suspicious(of, row.kind(), name) {
            unmasked.insert(format!("{}.{name}", of.name()));
        }
        if let Some(child) = of.child(row) {
            add_unmasked(child, unmasked);
        }
    }
}

#[test]
fn each_field_of_bytes_is_secret_or_harmless() {
    let mut unmasked = BTreeSet::new();
    for message in MESSAGES.iter().chain(RECORD_TYPES.iter().map(|(_, record)| record)) {
        add_unmasked(message.body, &mut unmasked);
    }
    for field in HARMLESS {
        assert!(unmasked.remove(*field), "{field} need not be in `HARMLESS`");
    }
    assert!(unmasked.is_empty(), "list {unmasked:?} in `is_secret`, `find_password` or `HARMLESS`");
}
