//! Logs messages with fields of each type, and with each secret. `expected.txt` has the decoded log.
#![no_std]
#![no_main]

mod board;

use core::hint::black_box;
use defmt::{Format, info};
use kafka_codec::api::cluster_metadata::{ConfigRecord, MetadataRecord, UserScramCredentialRecord};
use kafka_codec::api::*;
use kafka_codec::record::PartitionReader;
use kafka_codec::{Array, Decoder, Message, Records, Result, TaggedField, TaggedFields, Uuid};

/// `run` fails if the stream contains this text.
const SECRET: &str = "hunter2";

/// Builds a structure whose other fields have their defaults.
macro_rules! new { ($($path:ident)::+ { $($field:ident: $value:expr),* $(,)? }) => {
    $($path)::+ { $($field: $value,)* ..Default::default() }
} }

// The FPU is off at the start of the caller.
#[inline(never)]
fn main() {
    types();
    secret_bytes();
    passwords();
    frames();
    if let Err(error) = events().and_then(|()| decoded()) {
        info!("{}", error);
    }
    if let Err(error) = without_page() {
        info!("{}", error);
    }
}

/// Logs a value that the compiler does not know, so that all code for its type is linked.
fn log(value: impl Format) {
    info!("{}", black_box(&value));
}

fn types() {
    use metadata::{MetadataResponsePartition, MetadataResponseTopic};
    let partitions = [new!(MetadataResponsePartition { replica_nodes: Array::Items(&[1, 2]) })];
    let topic = new!(MetadataResponseTopic {
        name: Some("readings"),
        topic_id: Uuid([7; 16]),
        partitions: Array::Items(&partitions),
    });
    log(topic);
    // The hint does not put the names in quotes.
    info!("{:?}", new!(metadata::MetadataResponseBroker { host: "kafka-1" }));
    log(new!(alter_client_quotas::request::OpData { key: "rate", value: 1.5 }));
    log(new!(broker_registration::Listener { port: 9092 }));
    log(new!(sync_group::SyncGroupRequestAssignment { assignment: &[1, 2] }));
    log(new!(delete_groups::DeleteGroupsRequest { groups_names: Array::Items(&["a", "b"]) }));
    let unknown = TaggedFields::Items(&[TaggedField { tag: 9, data: &[1] }]);
    log(new!(header::ResponseHeader { unknown_tagged_fields: unknown }));
    log(cluster_metadata::NoOpRecord { unknown_tagged_fields: unknown });
    log(cluster_metadata::NoOpRecord::default());
}

fn secret_bytes() {
    let secret = SECRET.as_bytes();
    log(new!(sasl_authenticate::SaslAuthenticateRequest { auth_bytes: secret }));
    log(new!(sasl_authenticate::SaslAuthenticateResponse { auth_bytes: secret }));
    log(sasl_authenticate::SaslAuthenticateRequest::default());
    log(new!(alter_user_scram_credentials::ScramCredentialUpsertion {
        salt: secret,
        salted_password: secret,
    }));
    log(new!(create_delegation_token::CreateDelegationTokenResponse { hmac: secret }));
    log(new!(describe_delegation_token::DescribedDelegationToken { hmac: secret }));
    log(new!(expire_delegation_token::ExpireDelegationTokenRequest { hmac: secret }));
    log(new!(renew_delegation_token::RenewDelegationTokenRequest { hmac: secret }));
    log(new!(envelope::EnvelopeRequest { request_data: secret }));
    log(new!(envelope::EnvelopeResponse { response_data: Some(secret) }));
    log(new!(UserScramCredentialRecord { salt: secret, stored_key: secret, server_key: secret }));
    log(new!(produce::PartitionProduceData { records: Some(Records(secret)) }));
    log(MetadataRecord::Unknown { record_type: 4, version: 9, body: secret });
}

fn passwords() {
    let (name, value) = ("ssl.key.PASSWORD", Some(SECRET));
    log(new!(incremental_alter_configs::AlterableConfig { name: name, value: value }));
    log(new!(create_topics::CreatableTopicConfig { name: name, value: value }));
    log(new!(create_topics::CreatableTopicConfigs { name: name, value: value }));
    let synonyms = [new!(describe_configs::DescribeConfigsSynonym { name: name, value: value })];
    log(new!(describe_configs::DescribeConfigsResourceResult {
        name: name,
        value: value,
        synonyms: Array::Items(&synonyms),
    }));
    log(MetadataRecord::Config(new!(ConfigRecord { name: name, value: value })));
    let name = "sasl.oauthbearer.assertion.private.key.passphrase";
    log(new!(alter_configs::AlterableConfig { name: name, value: value }));
}

/// Logs the types that have the bytes of a request.
fn frames() {
    use kafka_codec::{frame::Part, session::Outgoing};
    use kafka_sensor::{Action, Event};
    let bytes = SECRET.as_bytes();
    log(Outgoing { frame: bytes, correlation_id: 3, is_answered: true });
    log([Part::Bytes(bytes), Part::Gap(5)]);
    log(Event::Action(Action::Write { bytes, timeout_ms: 1 }));
    log(Action::Connect { host: "kafka-1", port: 9092, timeout_ms: 2 });
    log([Action::Read { timeout_ms: 3 }, Action::Close, Action::Sleep { millis: 4 }, Action::Done]);
}

fn events() -> Result<()> {
    let secret = SECRET.as_bytes();
    log_events(new!(sasl_authenticate::SaslAuthenticateRequest { auth_bytes: secret }))?;
    log_events(new!(ConfigRecord { name: "ssl.key.password", value: Some(SECRET) }))?;
    let chunk = kafka_codec::Chunk { bytes: secret, is_first: true, left: 0 };
    log(kafka_codec::EventKind::Records(fetch::PartitionData::records, chunk));
    Ok(())
}

fn log_events<'a, M: Message<'a>>(message: M) -> Result<()> {
    let mut buffer = [0; 64];
    let len = message.encode(0, &mut buffer)?;
    let mut decoder = Decoder::new(&M::SCHEMA, 0, len)?;
    let mut body = buffer.get(..len).unwrap_or_default();
    while let Some(event) = decoder.next(&mut body)? {
        log(event);
    }
    Ok(())
}

/// Logs a decoded message, whose arrays hold their elements as bytes, and then fails.
fn decoded() -> Result<()> {
    use alter_configs::*;
    let configs = [
        new!(AlterableConfig { name: "sasl.jaas.config", value: Some(SECRET) }),
        new!(AlterableConfig { name: "retention.ms", value: Some("60000") }),
        new!(AlterableConfig { name: "ssl.key.password", value: None }),
    ];
    let resources = [new!(AlterConfigsResource { configs: Array::Items(&configs) })];
    let mut buffer = [0; 128];
    let request = new!(AlterConfigsRequest { resources: Array::Items(&resources) });
    let len = request.encode(2, &mut buffer)?;
    log(AlterConfigsRequest::decode(2, black_box(buffer.get(..len).unwrap_or_default()))?);
    // `api::field_name` has the id in this error as its example.
    AlterConfigsResponse::decode(0, black_box(b"\0\0\0\0\0\0\0\x01\0\0\0\x09abc")).map(log)
}

/// Fails for a buffer, which the log has to name.
fn without_page() -> Result<()> {
    let mut decoder = Decoder::new(&fetch::FetchResponse::SCHEMA, 4, 8)?;
    let Some(event) = decoder.next(&mut [0; 8].as_slice())? else { return Ok(()) };
    PartitionReader::new(0).chunks(&mut []).next(&event).map(drop)
}
