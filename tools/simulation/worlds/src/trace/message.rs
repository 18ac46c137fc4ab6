//! Requests and responses in one line each.

use crate::trace::{IS_FULL, short, trace};
use kafka_codec::inspect::{self, Framing, Json, Subject};
use kafka_codec::schema::Role;
use kafka_codec::{ApiKey, ErrorCode, api};
use serde_json::{Map, Value};
use std::collections::VecDeque;

/// The number of elements that are shown of an array, besides those with errors.
const ELEMENTS: usize = 12;

/// The fields that only `--full` shows.
const HIDDEN: &str = "acks allowAutoTopicCreation apiKeys authBytes clientSoftwareName clientSoftwareVersion \
    clusterAuthorizedOperations controllerId finalizedFeatures finalizedFeaturesEpoch isolationLevel isrNodes lastStableOffset \
    logStartOffset minBytes replicaNodes sessionId supportedFeatures topicAuthorizedOperations transactionTimeoutMs";

/// Finds the messages in the bytes of a connection, and traces them.
#[derive(Default)]
pub struct Tap {
    sent: Vec<u8>,
    received: Vec<u8>,
    in_flight: VecDeque<(ApiKey, i16)>,
}

impl Tap {
    /// Returns the number of requests that end in `bytes`.
    pub fn send(&mut self, connection: u64, bytes: &[u8]) -> u64 {
        self.sent.extend(bytes);
        let mut count = 0;
        while let Some(frame) = take_frame(&mut self.sent) {
            let [key, version] = [4, 6].map(|at| i16::from_be_bytes([frame[at], frame[at + 1]]));
            self.in_flight.push_back((ApiKey(key), version));
            trace!(
                format!("c{connection}"),
                "> {}",
                describe(ApiKey(key), version, Role::Request, &frame)
            );
            count += 1;
        }
        count
    }

    pub fn receive(&mut self, connection: u64, bytes: &[u8]) {
        self.received.extend(bytes);
        while let Some(frame) = take_frame(&mut self.received) {
            let (api, version) = self.in_flight.pop_front().expect("a response has a request");
            trace!(
                format!("c{connection}"),
                "< {}",
                describe(api, version, Role::Response, &frame)
            );
        }
    }

    pub fn awaits(&self, api: ApiKey) -> bool {
        self.in_flight.iter().any(|(own, _)| *own == api)
    }

    pub fn in_flight(&self) -> usize {
        self.in_flight.len()
    }
}

/// Removes the first complete frame from `bytes`, and returns it with its size.
pub fn take_frame(bytes: &mut Vec<u8>) -> Option<Vec<u8>> {
    let len = 4 + u32::from_be_bytes(*bytes.first_chunk()?) as usize;
    (len <= bytes.len()).then(|| bytes.drain(..len).collect())
}

fn describe(api: ApiKey, version: i16, role: Role, frame: &[u8]) -> String {
    let Some(message) = api::find(api, role) else { return format!("{api:?}") };
    let json = Subject::new(message, version, Framing::Size, frame)
        .map(|subject| Json::new(subject).unpacked(|_, _| Ok(())).to_string())
        .unwrap_or_default();
    let content = match serde_json::from_str(&json) {
        Ok(value) if IS_FULL.get() == Some(&false) => render(&value),
        _ => json,
    };
    format!("{} v{version} {}B {content}", inspect::api_name(message), frame.len())
}

fn render(value: &Value) -> String {
    match value {
        Value::String(text) => short(text),
        Value::Object(fields) => render_object(fields),
        Value::Array(elements) => {
            let all = elements.iter().map(render).enumerate();
            let shown = all.filter(|(index, text)| *index < ELEMENTS || text.contains('!'));
            let mut shown: Vec<_> = shown.map(|(_, text)| text).take(2 * ELEMENTS).collect();
            if shown.len() < elements.len() {
                shown.push(format!("+{}", elements.len() - shown.len()));
            }
            format!("[{}]", shown.join(" "))
        }
        other => other.to_string(),
    }
}

fn render_object(fields: &Map<String, Value>) -> String {
    let shown: Vec<_> =
        fields.iter().filter_map(|(name, value)| render_field(name, value)).collect();
    format!("{{{}}}", shown.join(" "))
}

/// Returns `None` if the field is hidden, empty or -1.
fn render_field(name: &str, value: &Value) -> Option<String> {
    if let ("errorCode", Some(code)) = (name, value.as_i64()) {
        return (code != 0).then(|| format!("!{}", ErrorCode::from_code(code as i16)));
    }
    let text = render(value);
    let is_empty =
        matches!(&*text, "" | "null" | "false" | "-1" | "[]" | "{}" | "AAAAAAAAAAAAAAAAAAAAAA");
    match name {
        "throttleTimeMs" if text == "0" => None,
        _ if is_empty || HIDDEN.split(' ').any(|hidden| hidden == name) => None,
        "name" | "topic" | "host" | "topics" | "responses" | "topicData" | "partitions"
        | "partitionData" | "partitionResponses" => Some(text),
        "index" | "partition" | "partitionIndex" => Some(format!("p{text}")),
        _ => Some(format!("{name}={text}")),
    }
}
