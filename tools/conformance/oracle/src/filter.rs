//! Shows that the gateway's filter sees the topics and ids that Kafka's own classes read, also in damaged requests. Java
//! writes each request that has passed again in its usual form, and the filter has to see the same ones in both.

use crate::{Result, hex, unhex};
use kafka_codec::api::constants::ConfigResource;
use kafka_codec::api::describe_configs::DescribeConfigsResource;
use kafka_codec::api::find_coordinator::FindCoordinatorRequest;
use kafka_codec::frame::RequestHeader;
use kafka_codec::gateway::Gateway;
use kafka_codec::{ApiKey, Message as _, api, patch};
use std::collections::BTreeSet;
use std::io::{self, BufRead as _, Write as _};
use std::process::ExitCode;
use std::sync::Mutex;

/// Replacements for a byte of a request: lengths of null and of nothing, negative ones, and the start of a longer varint.
const BYTES: [u8; 6] = [0, 1, 2, 0x7f, 0x80, 0xff];
/// The number of bytes at the start of each body that are damaged in turn.
const DAMAGED: usize = 100;
/// The minimum number of damaged requests with topics that Java reads.
const LEAST: u32 = 5_000;
/// The number of APIs whose topics or ids the filter checks.
const APIS: usize = 22;

/// A Metadata request with the one unknown tag that passes, and a second topic in the bytes after it.
const EMPTY_TAG: &str = "3\t9\t02026100010000010000026200010000";

/// Reads lines with an API key, a version and a body. Prints each damaged form of the request that has topics or ids, and
/// passes the filter, without its size.
pub(crate) fn write() -> Result<ExitCode> {
    let mut out = io::BufWriter::new(io::stdout().lock());
    for line in io::stdin().lock().lines().chain([Ok(EMPTY_TAG.into())]) {
        let line = line?;
        let [api_key, version, body] = line.split('\t').collect::<Vec<_>>()[..] else {
            return Err("no line of three parts".into());
        };
        let schema = api::find_api(ApiKey(api_key.parse()?)).ok_or("no such API")?.request;
        let (version, mut body) = (version.parse()?, unhex(body).ok_or("no hex")?);
        // A random type of resource or key would hardly ever pass.
        patch(schema, version, &mut body, |event| {
            let resource = event.get(DescribeConfigsResource::resource_type);
            let key = event.get(FindCoordinatorRequest::key_type);
            resource.map(|_| ConfigResource::TOPIC).or(key.map(|kind| kind & 1)).map(Into::into)
        })?;
        let mut header = vec![0; 100];
        let header_version = schema.header_version(version).ok_or("no such version")?;
        let len =
            RequestHeader::of(schema, version, 7, None).encode(header_version, &mut header)?;
        let frame = [&header[..len], &body].concat();
        if body.len() > 1_000 || topics(&frame).is_none_or(|topics| topics.is_empty()) {
            continue;
        }
        // The damage begins after the correlation id.
        for at in 8..frame.len().min(len + DAMAGED) {
            let first = frame[at] | 0x80;
            let longer_varints: [&[u8]; 2] = [&[first, 0], &[first, 0x80, 0x80, 0x80, 0x70]];
            for new in BYTES.chunks(1).chain(longer_varints) {
                let damaged = [&frame[..at], new, &frame[at + 1..]].concat();
                if topics(&damaged).is_some() {
                    writeln!(out, "{}", hex(&damaged))?;
                }
            }
        }
    }
    out.flush()?;
    Ok(ExitCode::SUCCESS)
}

/// Reads lines with such a request and Java's form of it, and compares their topics.
pub(crate) fn read() -> Result<ExitCode> {
    let (mut passed, mut failed, mut apis) = (0, 0, BTreeSet::new());
    for line in io::stdin().lock().lines() {
        let line = line?;
        let (damaged, java) = line.split_once('\t').ok_or("no line of two parts")?;
        let [ours, theirs] = [damaged, java].map(|frame| topics(&unhex(frame)?));
        if ours == theirs {
            passed += 1;
            apis.extend(damaged.get(..4).map(str::to_owned));
        } else {
            failed += 1;
            println!("FAILED: in {damaged}, Java reads {theirs:?}, and the filter sees {ours:?}");
        }
    }
    if passed < LEAST {
        return Err(format!("only {passed} passed").into());
    }
    if apis.len() < APIS {
        return Err(format!("only the API keys {apis:?} passed").into());
    }
    println!("{passed} passed, {failed} failed");
    Ok(if failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Returns the topics and ids that a filter is asked about, or `None` if the request does not pass although it allows all.
fn topics(frame: &[u8]) -> Option<Vec<String>> {
    let (seen, mut buffer) = (Mutex::new(Vec::new()), [0; 8_192]);
    let allows = |topic: &str| seen.lock().map(|mut seen| seen.push(topic.to_owned())).is_ok();
    let mut gateway: Gateway<'_> =
        Gateway::new(api::find_api, "", &mut buffer).only_topics(&allows).allow_topic_maintenance();
    let request = [&(frame.len() as u32).to_be_bytes(), frame].concat();
    gateway.requests.space().get_mut(..request.len())?.copy_from_slice(&request);
    gateway.requests.received(request.len());
    gateway.advance(|_, _, _| None, |_| Ok(None)).ok()?;
    seen.into_inner().ok()
}
