//! Answers as text that is the same in each run.

use super::probe::{ID, Names};
use kafka_codec::record::{Batch, Batches};
use kafka_codec::schema::{FieldId, MessageSchema, Role};
use kafka_codec::{ApiKey, Decoder, ErrorCode, EventKind, Message, Mode, api, frame};

/// The reaction of a broker to a request.
pub(crate) enum Answer {
    Response {
        schema: &'static MessageSchema,
        version: i16,
        body: Vec<u8>,
    },
    /// The broker answers the requests after it, but not this one.
    None,
    /// The broker answers no more requests on this connection, and leaves it open.
    Silence,
    Closed,
}

impl Answer {
    /// Reads the frame of a response to a request in this version.
    pub(crate) fn new(api_key: ApiKey, version: i16, frame: &[u8]) -> Self {
        let schema = api::find(api_key, Role::Response).expect("has a response");
        // Only ApiVersions is answered in a version that does not exist, and then in version 0.
        let version = if schema.version(version).is_some() { version } else { 0 };
        let parts = frame::decode_response(schema, version, frame).expect("has a header");
        assert_eq!(parts.header.correlation_id, ID, "the correlation id");
        Self::Response { schema, version: parts.version, body: parts.body.to_vec() }
    }

    /// Returns the response, or its default if there is none.
    pub(crate) fn read<'a, R: Message<'a> + Default>(&'a self) -> R {
        match self {
            Self::Response { version, body, .. } => {
                R::decode(*version, body).expect("is the right type")
            }
            _ => R::default(),
        }
    }

    /// Returns the answer on one line, without the texts of errors and without fields that are null,
    /// empty or -1. `names` has the names of ids, which differ in each run.
    pub(crate) fn text(&self, names: &mut Names) -> String {
        match self {
            Self::None => "no answer".into(),
            Self::Silence => "silence".into(),
            Self::Closed => "closed".into(),
            Self::Response { schema, version, body } => {
                let decoder = Decoder::with_mode(Mode::Strict, schema, *version, body.len());
                let decoder = decoder.expect("has this version");
                let text = Reading { decoder, input: body, names }.next().1;
                text.filter(|text| !text.is_empty()).unwrap_or_else(|| "an empty answer".into())
            }
        }
    }
}

/// Fields that depend on the machine, the configuration or the moment, and texts for people.
const LEFT_OUT: [&str; 12] = [
    "mechanisms",
    "controller_id",
    "throttle_time_ms",
    "log_start_offset",
    "error_message",
    "batch_index_error_message",
    "host",
    "cluster_id",
    "supported_features",
    "finalized_features",
    "finalized_features_epoch",
    "configs",
];

/// Arrays that brokers return in any order.
const UNORDERED: [&str; 5] =
    ["topics", "partitions", "responses", "partition_responses", "members"];

/// The APIs that `kafka-sim` has.
const APIS: [ApiKey; 18] = [
    ApiKey::PRODUCE,
    ApiKey::FETCH,
    ApiKey::LIST_OFFSETS,
    ApiKey::METADATA,
    ApiKey::OFFSET_COMMIT,
    ApiKey::OFFSET_FETCH,
    ApiKey::FIND_COORDINATOR,
    ApiKey::JOIN_GROUP,
    ApiKey::HEARTBEAT,
    ApiKey::LEAVE_GROUP,
    ApiKey::SYNC_GROUP,
    ApiKey::SASL_HANDSHAKE,
    ApiKey::API_VERSIONS,
    ApiKey::CREATE_TOPICS,
    ApiKey::INIT_PRODUCER_ID,
    ApiKey::SASL_AUTHENTICATE,
    ApiKey::DESCRIBE_PRODUCERS,
    ApiKey::CONSUMER_GROUP_HEARTBEAT,
];

struct Reading<'a, 'n> {
    decoder: Decoder,
    input: &'a [u8],
    names: &'n mut Names,
}

impl Reading<'_, '_> {
    /// Reads the next value. Returns the name of its field, and its text unless it is left out. Returns
    /// an empty name at the end of a structure or array.
    fn next(&mut self) -> (&'static str, Option<String>) {
        let event = match self.decoder.next(&mut self.input) {
            Ok(Some(event)) => event,
            Ok(None) => return ("", None),
            Err(error) => panic!("the response is malformed: {error}"),
        };
        let name = if event.field() == FieldId::NONE { "response" } else { event.name() };
        let text = match event.kind {
            EventKind::StructEnd(_) | EventKind::ArrayEnd(_) => return ("", None),
            EventKind::Struct(_) => {
                let fields: Vec<_> = self.rest().map(|(name, text)| field(name, text)).collect();
                let text = fields.join(" ");
                Some(if name == "response" { text } else { format!("({text})") })
            }
            EventKind::Array(..) => {
                let mut items: Vec<_> = self.rest().map(|(_, text)| text).collect();
                if name == "brokers" {
                    return (name, Some(items.len().to_string()));
                }
                if UNORDERED.contains(&name) {
                    items.sort();
                }
                (!items.is_empty()).then(|| items.join(" "))
            }
            EventKind::TaggedFields(_) => return self.next(),
            EventKind::Null(_) => None,
            EventKind::Bool(_, value) => value.then(|| "true".into()),
            EventKind::I16(_, code) if name.ends_with("error_code") => {
                Some(ErrorCode::from_code(code).name().into())
            }
            EventKind::I8(_, value) => number(value.into()),
            EventKind::I16(_, value) => number(value.into()),
            EventKind::U16(_, value) => number(value.into()),
            // The coordinator can be any broker.
            EventKind::I32(_, 1..) if name == "node_id" || name == "port" => Some("set".into()),
            EventKind::I32(_, 0) if name == "session_id" => None,
            EventKind::I32(_, value) if name == "session_id" => {
                self.names.id("session", value.to_string())
            }
            EventKind::I32(_, value) => number(value.into()),
            EventKind::U32(_, value) => number(value.into()),
            EventKind::I64(_, value) if name == "producer_id" => {
                self.names.id("id", value.to_string())
            }
            EventKind::I64(_, value) => number(value).map(|_| self.names.number(value)),
            EventKind::F64(_, value) => Some(value.to_string()),
            EventKind::Uuid(_, value) => self.names.id("id", value.to_string()),
            EventKind::Str(_, chunk) => {
                let text = String::from_utf8_lossy(chunk.bytes).into_owned();
                match name {
                    "member_id" | "leader" => self.names.id("member", text),
                    _ if text.len() > 100 => Some(format!("{} bytes", text.len())),
                    _ => (!text.is_empty()).then(|| self.names.text(text)),
                }
            }
            EventKind::Bytes(_, chunk) => {
                (!chunk.bytes.is_empty()).then(|| chunk.bytes.escape_ascii().to_string())
            }
            EventKind::Records(_, chunk) => Some(batches(chunk.bytes)),
            EventKind::UnknownTaggedField(tag, _) => Some(format!("tag {tag}")),
            EventKind::Trailing(_) => Some("trailing bytes".into()),
        };
        (name, text.filter(|_| !LEFT_OUT.contains(&name)))
    }

    /// Reads the values up to the end of the structure or array.
    fn rest(&mut self) -> impl Iterator<Item = (&'static str, String)> {
        std::iter::from_fn(|| {
            loop {
                match self.next() {
                    ("", _) => return None,
                    (_, None) => {}
                    (name, Some(text)) => return Some((name, text)),
                }
            }
        })
        .filter(|(name, text)| {
            *name != "api_keys" || APIS.iter().any(|key| text.starts_with(&format!("({} ", key.0)))
        })
    }
}

/// Returns a field with its name, unless its value says enough.
fn field(name: &str, text: String) -> String {
    const OBVIOUS: [&str; 10] = [
        "api_key",
        "min_version",
        "max_version",
        "error_code",
        "name",
        "topic",
        "topic_id",
        "index",
        "partition_index",
        "partition",
    ];
    if OBVIOUS.contains(&name) || text.starts_with('(') { text } else { format!("{name}={text}") }
}

fn number(value: i64) -> Option<String> {
    // The last one stands for no set of operations.
    (![-1, i32::MIN.into()].contains(&value)).then(|| value.to_string())
}

/// Returns the offsets of all batches, and whether the last one is cut.
fn batches(bytes: &[u8]) -> String {
    let text = Batches::new(bytes).map(|batch| match batch {
        Ok(Batch::Records(batch)) => {
            let header = batch.header();
            let crc = if batch.verify_crc().is_ok() { "" } else { " with a wrong CRC" };
            let (first, last) = (header.base_offset, batch.last_offset());
            format!("{first}-{last}{crc}")
        }
        Ok(Batch::Legacy(_)) => "old messages".into(),
        Ok(_) => "cut".into(),
        Err(error) => error.to_string(),
    });
    format!("[{}]", text.collect::<Vec<_>>().join(" "))
}
