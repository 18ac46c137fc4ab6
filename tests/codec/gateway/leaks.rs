//! No response tells a client the address of a broker, whichever fields Kafka adds.

use super::*;
use kafka_codec::schema::{Kind, StructSchema};
use kafka_codec::{ApiKey, Encoder, Result, Value, encode_to_vec};
use std::collections::BTreeSet;

/// The fields that are named like an address, but are not one of a broker.
const HARMLESS: &[&str] = &[
    // Controllers.
    "BeginQuorumEpochResponse.node_endpoints.host",
    "DescribeQuorumResponse.nodes.listeners.host",
    "EndQuorumEpochResponse.node_endpoints.host",
    "FetchSnapshotResponse.node_endpoints.host",
    "UpdateRaftVoterResponse.current_leader.host",
    "VoteResponse.node_endpoints.host",
    // Clients and applications.
    "ConsumerGroupDescribeResponse.groups.members.client_host",
    "DeleteAclsResponse.filter_results.matching_acls.host",
    "DescribeAclsResponse.resources.acls.host",
    "DescribeGroupsResponse.groups.members.client_host",
    "ShareGroupDescribeResponse.groups.members.client_host",
    "StreamsGroupDescribeResponse.groups.members.client_host",
    "StreamsGroupDescribeResponse.groups.members.user_endpoint.host",
    "StreamsGroupHeartbeatResponse.partitions_by_user_endpoint.user_endpoint.host",
];

/// Returns `true` if a field's name suggests an address.
fn is_address(name: &str) -> bool {
    ["host", "addr", "endpoint", "listener", "server", "bootstrap", "url", "uri"]
        .iter()
        .any(|start| name.split('_').any(|word| word.starts_with(start)))
}

/// Writes each structure that the version has. Each address is its own path, in angle brackets.
fn fill(encoder: &mut Encoder<'_>, of: &StructSchema, path: &str) -> Result<()> {
    let mut rows: Vec<_> = of.fields().iter().zip(0..).collect();
    rows.retain(|(row, _)| row.versions().contains(encoder.version()));
    rows.sort_by_key(|(row, _)| row.tag());
    for (row, index) in rows {
        let (field, name) = (of.field_id(index), of.field_name(index).unwrap());
        let path = format!("{path}.{name}");
        if row.is_array() {
            encoder.begin_array(field)?;
        }
        for _ in 0..if row.is_array() { 2 } else { 1 } {
            if let Some(child) = of.child(row) {
                encoder.begin_struct(field)?;
                fill(encoder, child, &path)?;
                encoder.end_struct()?;
            } else if row.kind() == Kind::Str && is_address(name) {
                encoder.put_value(field, format!("<{path}>").as_str().into())?;
            } else if row.kind() == Kind::I32 {
                // A negative id would mean that there is no broker.
                encoder.put_value(field, Value::I32(1))?;
            }
        }
        if row.is_array() {
            encoder.end_array()?;
        }
    }
    Ok(())
}

/// Returns the paths of the addresses that reach the client in this version of a response.
fn revealed(response: &MessageSchema, version: i16) -> Vec<String> {
    let request = api::find(response.api_key, Role::Request).unwrap();
    let [request, filled] = [request, response].map(|message| {
        let body = encode_to_vec(|buffer| {
            let mut encoder = Encoder::new(message, version, buffer)?;
            if message.role == Role::Response {
                fill(&mut encoder, message.body, message.name())?;
            } else if message.api_key == ApiKey::PRODUCE {
                encoder.put(ProduceRequest::acks, 1)?;
            }
            encoder.finish()
        });
        frame_of(message, version, 0, &body.unwrap())
    });
    let outcome = pass(gateway(&mut [0xa5; 4096]), &request, &[filled], usize::MAX);
    // The gateway refuses this version, since the tokens that follow it are no requests.
    if (response.api_key, version) == (ApiKey::SASL_HANDSHAKE, 0) {
        assert!(outcome.client.is_empty());
        return Vec::new();
    }
    assert_eq!(outcome.stop, None, "{} {version}", response.name());
    assert_eq!(link::frames(&outcome.client).len(), 1);
    let text = String::from_utf8_lossy(&outcome.client);
    let paths = text.split('<').filter_map(|rest| Some(rest.split_once('>')?.0));
    paths.filter(|path| path.starts_with(response.name())).map(String::from).collect()
}

#[test]
fn each_address_is_hidden_or_harmless() {
    let mut found = BTreeSet::new();
    for response in api::MESSAGES.iter().filter(|message| message.role == Role::Response) {
        let request = api::find(response.api_key, Role::Request).unwrap();
        found.extend(negotiated(request).flat_map(|version| revealed(response, version)));
    }
    for path in HARMLESS {
        assert!(found.remove(*path), "{path} need not be in `HARMLESS`");
    }
    assert!(
        found.is_empty(),
        "hide {found:#?} in src/gateway/redirect.rs, or list them in `HARMLESS`"
    );
}
