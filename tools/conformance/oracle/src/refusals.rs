//! Compares the responses that refuse requests with those of Kafka's own classes.

use crate::{Result, hex, unhex};
use kafka_codec::api::produce::ProduceRequest;
use kafka_codec::api::{MESSAGES, find, find_api};
use kafka_codec::frame::{self, RequestHeader};
use kafka_codec::inspect::smallest;
use kafka_codec::schema::{MessageSchema, Role};
use kafka_codec::{ApiKey, Decoder, ErrorCode, EventKind, Message as _, Mode, Value, patch};
use std::io::{self, BufRead as _, Write as _};
use std::process::ExitCode;

/// The error in all responses. `Oracle.java` uses the same.
const ERROR: ErrorCode = ErrorCode::ClusterAuthorizationFailed;

/// The fields that differ from Java's, and the reasons.
const INTENDED: [(&str, &[&str]); 5] = [
    ("the codec has no texts for errors", &["error_message"]),
    (
        "the field means nothing beside an error",
        &[
            "CreateDelegationTokenResponse.principal_type",
            "CreateDelegationTokenResponse.principal_name",
            "CreateDelegationTokenResponse.token_requester_principal_type",
            "CreateDelegationTokenResponse.token_requester_principal_name",
            "CreateDelegationTokenResponse.issue_timestamp_ms",
            "CreateDelegationTokenResponse.expiry_timestamp_ms",
            "CreateDelegationTokenResponse.max_timestamp_ms",
            "DescribeClientQuotasResponse.entries",
            "FetchResponse.records",
            "FetchResponse.session_id",
            "InitProducerIdResponse.producer_epoch",
            "JoinGroupResponse.protocol_name",
            "ListPartitionReassignmentsResponse.topics",
        ],
    ),
    (
        "the error of the whole request is enough for these APIs, which Kafka 4.0 has removed",
        &[
            "LeaderAndIsrResponse.partition_errors",
            "LeaderAndIsrResponse.topics",
            "StopReplicaResponse.partition_errors",
        ],
    ),
    ("null says that the request has the id of the topic", &["MetadataResponse.name"]),
    ("Java leaves the name out", &["DescribeUserScramCredentialsResponse.user"]),
];

/// The APIs for which Java collects the parts of the request in a map. It changes their order, and leaves out
/// topics without partitions and parts that occur twice.
const COLLECTED: [ApiKey; 4] = [
    ApiKey::PRODUCE,
    ApiKey::OFFSET_FETCH,
    ApiKey::WRITE_TXN_MARKERS,
    ApiKey::ALTER_USER_SCRAM_CREDENTIALS,
];

/// The minimum number of APIs and versions of a Kafka release.
const LEAST: u32 = 300;

const ACLS: [ApiKey; 3] = [ApiKey::DESCRIBE_ACLS, ApiKey::CREATE_ACLS, ApiKey::DELETE_ACLS];

/// Prints the smallest request of each API and version: API key, version and body, separated by tabs.
pub(crate) fn write() -> Result<ExitCode> {
    let mut out = io::stdout().lock();
    for schema in MESSAGES.iter().filter(|schema| schema.role == Role::Request) {
        for version in schema.versions.iter() {
            let mut body = vec![0; 1_000];
            let len = smallest(schema, version, &mut body)?;
            body.truncate(len);
            patch(schema, version, &mut body, |event| match event.kind {
                // Produce requests with acks 0 get no answer.
                EventKind::I16(ProduceRequest::acks, _) => Some(Value::I16(-1)),
                // Java refuses to read ACLs of unknown types. In each of their fields, 3 is a known type.
                EventKind::I8(..) if ACLS.contains(&schema.api_key) => Some(Value::I8(3)),
                _ => None,
            })?;
            writeln!(out, "{}\t{version}\t{}", schema.api_key.0, hex(&body))?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Reads such lines, with Java's response in a fourth column. Refuses each request, and compares the responses.
pub(crate) fn read() -> Result<ExitCode> {
    let (mut passed, mut failed) = (0, 0);
    for line in io::stdin().lock().lines() {
        let line = line?;
        let parts: Vec<_> = line.split('\t').collect();
        let [api_key, version, request, java] = parts[..] else {
            return Err("no line of four parts".into());
        };
        let (api_key, version) = (ApiKey(api_key.parse()?), version.parse()?);
        match check(api_key, version, request, java) {
            Ok(()) => passed += 1,
            Err(fault) => {
                failed += 1;
                println!("FAILED: refusal of API {api_key} version {version}: {fault}");
            }
        }
    }
    // Java leaves out the APIs and versions that it does not have.
    if passed < LEAST {
        return Err(format!("only {passed} passed").into());
    }
    println!("{passed} passed, {failed} failed");
    Ok(if failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn check(api_key: ApiKey, version: i16, request: &str, java: &str) -> Result<()> {
    let schema = find(api_key, Role::Request).ok_or("no such API")?;
    let header = RequestHeader::of(schema, version, 7, None);
    let mut frame = vec![0; 100];
    let header_version = schema.header_version(version).ok_or("no such version")?;
    let len = header.encode(header_version, &mut frame)?;
    frame.truncate(len);
    frame.extend(unhex(request).ok_or("no hex")?);

    let mut buffer = vec![0; 100_000];
    let ours = frame::decode_request_with(&frame, find_api)?.refuse(ERROR, &mut buffer)?;
    let ours = frame::next(&mut &*ours, u32::MAX)?.ok_or("no answer")?;
    let response = find(api_key, Role::Response).ok_or("no such API")?;
    let ours = frame::decode_response(response, version, ours)?.body;
    let java = unhex(java).ok_or("no hex")?;
    // Kafka 3.9 has an unstable version 0 with other fields.
    if ours == java || (api_key, version) == (ApiKey::READ_SHARE_GROUP_STATE_SUMMARY, 0) {
        return Ok(());
    }
    let (ours, java) = (events(response, version, ours)?, events(response, version, &java)?);
    let differs = |(at, event): &(usize, &String)| match COLLECTED.contains(&api_key) {
        true => !event.contains("array of") && !ours.contains(event),
        false => ours.get(*at) != Some(event),
    };
    match java.iter().enumerate().find(differs) {
        Some((at, java)) => Err(format!("Java {java}, we {:?}", ours.get(at)).into()),
        None if ours.len() != java.len() && !COLLECTED.contains(&api_key) => {
            Err("one ends before the other".into())
        }
        None => Ok(()),
    }
}

/// Returns the events of a response as text, without the fields that differ on purpose.
fn events(schema: &MessageSchema, version: i16, mut body: &[u8]) -> Result<Vec<String>> {
    let mut decoder = Decoder::with_mode(Mode::Strict, schema, version, body.len())?;
    let mut events = vec![];
    while let Some(event) = decoder.next(&mut body)? {
        let name = event.name();
        let full_name = format!("{}.{name}", schema.name());
        let mut intended = INTENDED.iter().flat_map(|(_, fields)| *fields);
        if !intended.any(|field| *field == name || *field == full_name) {
            events.push(format!("{name} {:#}", event.kind));
        } else if let EventKind::Array(..) = event.kind {
            decoder.skip();
        }
    }
    Ok(events)
}
