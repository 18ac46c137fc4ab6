//! Finds the topics and ids of a request as Kafka's Java classes would, also in malformed bytes. It shares only the schemas
//! with the gateway, and knows both by the names of their fields. The fuzz target `gateway` shares this file.

use kafka_codec::schema::{FieldSchema, Kind, StructSchema};
use kafka_codec::{ApiKey, api};

/// The topics, groups and transactions of a request.
#[derive(Debug, Default)]
pub(crate) struct Topics {
    pub(crate) names: Vec<String>,
    /// All group ids and transactional ids.
    pub(crate) ids: Vec<String>,
    /// The ids on which a broker can act. It only looks up the keys of FindCoordinator, and refuses AddOffsetsToTxn with the
    /// epoch -1.
    pub(crate) acting_ids: Vec<String>,
    /// `true` if the request asks for a coordinator that is not one of groups or transactions.
    pub(crate) has_other_key: bool,
    /// `true` if the request has the id of a topic.
    pub(crate) has_id: bool,
    /// `true` if the request has a resource that is no topic.
    pub(crate) has_other_resource: bool,
    /// `true` if the request makes a broker act on its topics, and not only describe them or assign them to members.
    pub(crate) is_acting: bool,
    /// `false` for a Produce request with acks 0.
    pub(crate) is_answered: bool,
}

impl Topics {
    /// Returns `true` if the request may act on anything but the topics that `allows` allows.
    pub(crate) fn break_filter(&self, allows: impl Fn(&str) -> bool) -> bool {
        let is_allowed = |name: &String| allows(name) && !is_placeholder(name);
        self.is_acting
            && (self.has_id || self.has_other_resource || !self.names.iter().all(is_allowed))
    }

    /// Returns `true` if the request may act on any group or transaction but those that `allows` allows.
    pub(crate) fn break_id_filter(&self, allows: impl Fn(&str) -> bool) -> bool {
        self.has_other_key || !self.acting_ids.iter().all(|id| allows(id))
    }
}

pub(crate) fn is_placeholder(name: &str) -> bool {
    name.starts_with('-') && name.trim_start_matches('-').is_empty()
}

/// Returns the topics of a frame without its size, or `None` if a broker cannot read it.
pub(crate) fn topics(frame: &[u8]) -> Option<Topics> {
    let mut reader = Reader { bytes: frame, ..Reader::default() };
    let (key, version) = (ApiKey(reader.number(2)? as i16), reader.number(2)? as i16);
    let schema = api::find_api(key)?.request;
    reader.topics.is_answered = true;
    if key == ApiKey::API_VERSIONS && version > schema.max_negotiated.into() {
        return Some(reader.topics);
    }
    reader.number(4)?;
    let header_version = schema.header_version(version)?;
    if header_version > 0 {
        let client_id = reader.number(2)?;
        reader.take(client_id.max(0))?;
    }
    if header_version > 1 {
        reader.tags(None)?;
    }
    (reader.version, reader.is_flexible) = (version as u8, schema.is_flexible(version));
    reader.topics.is_acting = key != ApiKey::CONSUMER_GROUP_HEARTBEAT;
    reader.structure(schema.body)?;
    // Metadata creates no topic by its id.
    reader.topics.has_id &= key != ApiKey::METADATA;
    Some(reader.topics)
}

#[derive(Default)]
struct Reader<'a> {
    bytes: &'a [u8],
    version: u8,
    is_flexible: bool,
    /// `true` after the epoch -1 in an AddOffsetsToTxn request.
    is_void: bool,
    topics: Topics,
}

impl<'a> Reader<'a> {
    fn take(&mut self, len: i32) -> Option<&'a [u8]> {
        self.bytes.split_off(..usize::try_from(len).ok()?)
    }

    fn number(&mut self, len: i32) -> Option<i32> {
        let (first, rest) = self.take(len)?.split_first()?;
        Some(
            rest.iter()
                .fold(i32::from(*first as i8), |number, byte| number << 8 | i32::from(*byte)),
        )
    }

    /// A varint can be longer than needed. Its bits above the 32nd are dropped, and the result is signed.
    fn varint(&mut self) -> Option<i32> {
        let mut number = 0;
        for shift in [0, 7, 14, 21, 28] {
            let byte = self.number(1)?;
            number |= (byte & 0x7f) << shift;
            if byte >= 0 {
                return Some(number);
            }
        }
        None
    }

    /// Any negative length stands for null.
    fn length(&mut self, classic_len: i32) -> Option<i32> {
        if self.is_flexible {
            Some(self.varint()?.wrapping_sub(1))
        } else {
            self.number(classic_len)
        }
    }

    fn structure(&mut self, of: &'static StructSchema) -> Option<()> {
        for (row, index) in of.fields().iter().zip(0..) {
            if row.in_line(self.version) {
                self.field(of, row, index)?;
            }
        }
        if self.is_flexible { self.tags(Some(of)) } else { Some(()) }
    }

    /// The size of a known tagged field does not count: the next field begins where its value ends.
    fn tags(&mut self, of: Option<&'static StructSchema>) -> Option<()> {
        for _ in 0..self.varint()? {
            let (tag, size) = (self.varint()?, self.varint()?);
            let mut rows = of.into_iter().flat_map(|of| of.fields().iter().zip(0..));
            match rows.find(|(row, _)| row.tag().map(i32::from) == Some(tag)) {
                Some((row, index)) if row.versions().contains(self.version) => {
                    self.field(of?, row, index)?
                }
                Some(_) => return None,
                None => _ = self.take(size)?,
            }
        }
        Some(())
    }

    fn field(&mut self, of: &'static StructSchema, row: &FieldSchema, index: u8) -> Option<()> {
        let name = of.field_name(index)?;
        let is_topic = of.has_topics(name) || name.starts_with("resource_name");
        let is_key = of.name() == "FindCoordinatorRequest";
        let is_id = is_key || name == "group_id" || name.ends_with("transactional_id");
        let count = if row.is_array() { self.length(4)? } else { 1 };
        if count > self.bytes.len() as i32 && row.is_array() {
            return None;
        }
        for _ in 0..count {
            match row.kind() {
                Kind::Struct => {
                    let has_marker = !row.is_array() && row.nullable().contains(self.version);
                    if !has_marker || self.number(1)? >= 0 {
                        self.structure(of.child(row)?)?;
                    }
                }
                Kind::Str | Kind::Bytes | Kind::Records => {
                    let len = self.length(if row.kind() == Kind::Str { 2 } else { 4 })?;
                    let bytes = self.take(len.max(0))?;
                    if is_topic && len >= 0 {
                        self.topics.names.push(String::from_utf8_lossy(bytes).into());
                    }
                    if is_id && len >= 0 {
                        self.topics.ids.push(String::from_utf8_lossy(bytes).into());
                        if !is_key && !self.is_void {
                            self.topics.acting_ids.push(String::from_utf8_lossy(bytes).into());
                        }
                    }
                }
                kind => {
                    let bytes = self.take(kind.size().into())?;
                    self.topics.has_id |= is_topic;
                    self.topics.has_other_resource |= name == "resource_type" && bytes != [2];
                    self.topics.has_other_key |= name == "key_type" && bytes[0] > 1;
                    self.is_void |= (of.name(), name)
                        == ("AddOffsetsToTxnRequest", "producer_epoch")
                        && bytes == [0xff; 2];
                    self.topics.is_answered &= name != "acks" || bytes != [0, 0];
                    if name == "allow_auto_topic_creation" {
                        self.topics.is_acting = bytes != [0];
                    }
                }
            }
        }
        Some(())
    }
}
