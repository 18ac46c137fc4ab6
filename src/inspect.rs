//! Prints messages for people to read: as JSON, tree, byte layout, grammar or schema. Also writes the
//! smallest valid example of each message.
//!
//! ```
//! use kafka_codec::Message;
//! use kafka_codec::api::metadata::MetadataRequest;
//! use kafka_codec::inspect::{Framing, Json, Subject, Tree};
//!
//! # fn main() -> kafka_codec::Result<()> {
//! let body = b"\0\0\0\x01\0\x08readings";
//! let subject = Subject::new(&MetadataRequest::SCHEMA, 1, Framing::Body, body)?;
//! println!("{}", Tree::new(subject));
//! assert_eq!(Json::new(subject).to_string(), r#"{"topics":[{"name":"readings"}]}"#);
//! # Ok(())
//! # }
//! ```
//!
//! The schema of any message is found by its API key, with [`api::find`].
//!
//! Everything here uses the same schemas and the same [`Decoder`] as the rest of the crate, prints through
//! `core::fmt`, and does not allocate. Truncated or malformed bytes are printed up to the first error, which
//! [`Subject::check`] returns.

// `tree`, `layout`, `json`, `grammar` and `schema` each print one form, and `printer` prints a long log in parts.
// `seen` pairs events with their schemas, `batch`, `log` and `payload` look into records and bytes, and `secret` finds
// what to mask. `smallest` writes the examples. `name` and `width` help with text.

mod batch;
mod grammar;
mod json;
mod layout;
mod log;
mod name;
mod payload;
mod printer;
mod schema;
mod secret;
mod seen;
mod smallest;
mod tree;
mod width;

pub use grammar::{Grammar, Notation};
pub use json::{Json, MASK};
pub use layout::{Layout, Paint, Part};
pub use log::{Log, RecordTypes};
pub use name::{Camel, FieldName};
pub use payload::{Inner, Prefix, text};
pub use printer::LogPrinter;
pub use schema::Schema;
pub use secret::Secrets;
pub use smallest::{smallest, smallest_frame};
pub use tree::{Ink, Row, Tone, Tree, Unpack};

use crate::api::{self, header};
use crate::error::{Error, ErrorKind, Result};
use crate::frame::answered_version;
use crate::message::Message;
use crate::schema::{ApiKey, MessageSchema, Role};
use crate::stream::{Decoder, EventKind};
use crate::wire::{Context, FromWire, Mode, Reader};
use core::ops::Range;

/// The parts that precede the body in the bytes of a [`Subject`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Framing {
    /// Nothing precedes the body.
    Body,
    /// A request or response header.
    Header,
    /// The size of the frame as an `i32`, and then a request or response header.
    Size,
}

/// The bytes of a message, with its schema and version.
///
/// Passwords and other [`Secrets`] are masked in all that is printed, unless [`with_secrets`](Self::with_secrets) is
/// called.
#[derive(Clone, Copy)]
pub struct Subject<'a> {
    message: &'a MessageSchema,
    version: i16,
    framing: Framing,
    mode: Mode,
    has_secrets: bool,
    types: RecordTypes,
    bytes: &'a [u8],
}

// Leaves out the bytes, which may contain a password.
impl core::fmt::Debug for Subject<'_> {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("Subject")
            .field("message", self.message)
            .field("version", &self.version)
            .field("framing", &self.framing)
            .field("bytes", &format_args!("{} bytes", self.bytes.len()))
            .finish_non_exhaustive()
    }
}

impl<'a> Subject<'a> {
    /// Creates a subject from the bytes of a message in version `version`. They are decoded in
    /// [`Mode::Strict`], except for a header whose client id is not UTF-8.
    ///
    /// For a response, pass the version of its request. A broker refuses a version of ApiVersions [in version
    /// 0](answered_version), which is then the [`version`](Self::version) of the subject.
    ///
    /// # Errors
    /// - [`ErrorKind::UnsupportedVersion`] if the message does not have this version.
    /// - [`ErrorKind::UnknownApi`] if `framing` includes a header, but the message is neither a request nor a
    ///   response.
    pub fn new(
        message: &'a MessageSchema,
        version: i16,
        framing: Framing,
        bytes: &'a [u8],
    ) -> Result<Self> {
        let asked = Self::in_version(message, version, framing, bytes);
        match Self::in_version(message, 0, framing, bytes) {
            // An encoder can also write that error code in a later version.
            Ok(oldest)
                if oldest.refuses(version) && asked.and_then(|asked| asked.check()).is_err() =>
            {
                Ok(oldest)
            }
            _ => asked,
        }
    }

    /// Returns `true` if this is a response to ApiVersions that refuses `version`.
    fn refuses(&self, version: i16) -> bool {
        let MessageSchema { api_key, role, .. } = *self.message;
        (api_key, role) == (ApiKey::API_VERSIONS, Role::Response)
            && self
                .body()
                .is_some_and(|body| answered_version(api_key, version, body.bytes) < version)
    }

    fn in_version(
        message: &'a MessageSchema,
        version: i16,
        framing: Framing,
        bytes: &'a [u8],
    ) -> Result<Self> {
        if message.version(version).is_none() {
            return Err(Error::new(ErrorKind::UnsupportedVersion { version }, 0));
        }
        if framing != Framing::Body && message.header_version(version).is_none() {
            return Err(Error::new(ErrorKind::UnknownApi { api_key: message.api_key }, 0));
        }
        let mode = Mode::Strict;
        Ok(Self { message, version, framing, mode, has_secrets: false, types: &[], bytes })
    }

    /// Decodes the bytes in this mode instead of [`Mode::Strict`].
    pub const fn with_mode(self, mode: Mode) -> Self {
        Self { mode, ..self }
    }

    /// Prints secrets too, instead of masking them.
    pub const fn with_secrets(self) -> Self {
        Self { has_secrets: true, ..self }
    }

    /// Prints the fields of these metadata records, if the message is a Fetch or FetchSnapshot response for the topic
    /// `__cluster_metadata`.
    pub const fn with_metadata(self, types: RecordTypes) -> Self {
        Self { types, ..self }
    }

    /// Returns the log for `records`, which are the value of a field in this message. It has the options of the subject.
    pub fn log<'r>(&self, records: &'r [u8]) -> Log<'r> {
        self.sections().body.map_or(Log::new(records), |body| body.log(records))
    }

    /// Returns `true` if secrets are printed instead of masked.
    pub const fn shows_secrets(&self) -> bool {
        self.has_secrets
    }

    /// Returns the schema of the message.
    pub const fn message(&self) -> &'a MessageSchema {
        self.message
    }

    /// Returns the version of the message.
    pub const fn version(&self) -> i16 {
        self.version
    }

    /// Returns which parts precede the body.
    pub const fn framing(&self) -> Framing {
        self.framing
    }

    /// Returns all bytes, including the parts that precede the body.
    pub const fn bytes(&self) -> &'a [u8] {
        self.bytes
    }

    fn has_size(&self) -> bool {
        self.framing == Framing::Size
    }

    /// Returns the header as a separate subject, or `None` if there is no header or it is incomplete or
    /// malformed.
    pub fn header(&self) -> Option<Subject<'a>> {
        let sections = self.sections();
        sections.body.and(sections.header).map(|section| section.alone())
    }

    /// Returns the body as a separate subject, or `None` if the size or header before it is incomplete or
    /// malformed.
    pub fn body(&self) -> Option<Subject<'a>> {
        self.sections().body.map(|section| section.alone())
    }

    /// Decodes all bytes.
    ///
    /// # Errors
    /// The first error in the header or the body. If both are valid, an error if the size is incomplete,
    /// negative, or differs from the number of bytes that follow the size. The byte offset counts from the
    /// start of [`bytes`](Self::bytes).
    pub fn check(&self) -> Result<()> {
        let sections = self.sections();
        if let Some(section) = &sections.header {
            section.check()?;
        }
        if let Some(section) = &sections.body {
            section.check()?;
        }
        sections.size_fault.map_or(Ok(()), Err)
    }

    pub(crate) fn sections(&self) -> Sections<'a> {
        let mut sections = Sections { size: None, size_fault: None, header: None, body: None };
        let (mut base, mut rest) = (0, self.bytes);
        if self.framing == Framing::Size {
            let Some((size, follows)) = rest.split_first_chunk() else {
                let kind = ErrorKind::Truncated { need: 4, remaining: rest.len() as u32 };
                sections.size_fault = Some(Error::new(kind, 0));
                return sections;
            };
            base = size.len() as u32;
            let size = i32::from_wire(*size);
            sections.size = Some(size);
            (rest, sections.size_fault) = sized(size, follows, base);
        }
        if let (true, Some(version)) =
            (self.framing != Framing::Body, self.message.header_version(self.version))
        {
            let message = header_of(self.message.role);
            let mut whole = self.section(message, version, base, rest);
            // The only string in a header is the client id, for which brokers accept any bytes.
            if whole.check().is_err_and(|error| error.kind == ErrorKind::InvalidUtf8) {
                whole.mode = Mode::Lenient;
            }
            let Some((header, follows)) =
                whole.len().and_then(|len| rest.split_at_checked(len as usize))
            else {
                sections.header = Some(whole);
                return sections;
            };
            sections.header = Some(Section { bytes: header, ..whole });
            (base, rest) = (base + header.len() as u32, follows);
        }
        sections.body = Some(self.section(self.message, self.version, base, rest));
        sections
    }

    const fn section(
        &self,
        message: &'a MessageSchema,
        version: i16,
        base: u32,
        bytes: &'a [u8],
    ) -> Section<'a> {
        let Self { mode, has_secrets, types, .. } = *self;
        Section { message, version, mode, has_secrets, types, base, bytes }
    }
}

/// The bytes that a tree or JSON is made from.
#[derive(Clone, Copy, Debug)]
enum Of<'a> {
    Message(Subject<'a>),
    /// Consecutive batches.
    Batches(Log<'a>),
}

/// Returns the part of `follows` that belongs to a frame of this size. Also returns an error if `size` is
/// negative or differs from the length of `follows`. `base` is the byte offset of `follows` in the bytes of
/// the [`Subject`].
fn sized(size: i32, follows: &[u8], base: u32) -> (&[u8], Option<Error>) {
    let remaining = follows.len() as u32;
    let Ok(need) = u32::try_from(size) else {
        let kind = ErrorKind::FrameSize { size, limit: i32::MAX as u32 };
        return (follows, Some(Error::new(kind, 0)));
    };
    match follows.split_at_checked(need as usize) {
        Some((all, [])) => (all, None),
        Some((all, over)) => {
            let kind = ErrorKind::TrailingBytes { remaining: over.len() as u32 };
            (all, Some(Error::new(kind, base + need)))
        }
        None => (follows, Some(Error::new(ErrorKind::Truncated { need, remaining }, base))),
    }
}

/// The parts of a [`Subject`]. A part is `None` if the subject does not have it, or if an earlier part is
/// incomplete or malformed.
pub(crate) struct Sections<'a> {
    pub(crate) size: Option<i32>,
    size_fault: Option<Error>,
    /// The header. If its end cannot be found, this contains all bytes after the size.
    pub(crate) header: Option<Section<'a>>,
    pub(crate) body: Option<Section<'a>>,
}

/// A header or a body. `base` is its byte offset in the bytes of the [`Subject`].
#[derive(Clone, Copy)]
pub(crate) struct Section<'a> {
    pub(crate) message: &'a MessageSchema,
    pub(crate) version: i16,
    mode: Mode,
    has_secrets: bool,
    types: RecordTypes,
    pub(crate) base: u32,
    pub(crate) bytes: &'a [u8],
}

impl<'a> Section<'a> {
    /// Returns a decoder for the header or body.
    pub(crate) fn decoder(&self) -> Result<Decoder> {
        Decoder::with_mode(self.mode, self.message, self.version, self.bytes.len())
    }

    /// Returns the finder of secrets, unless they are printed.
    pub(crate) fn secrets(&self) -> Option<Secrets> {
        (!self.has_secrets).then(Secrets::new)
    }

    /// Returns the size of the header or body in bytes, or `None` if it is incomplete or malformed.
    fn len(&self) -> Option<u32> {
        let mut decoder = self.decoder().ok()?;
        let mut input = self.bytes;
        decoder.next(&mut input).ok()?;
        decoder.skip();
        match decoder.next(&mut input).ok()??.kind {
            EventKind::StructEnd(_) => Some(decoder.offset()),
            _ => None,
        }
    }

    fn check(&self) -> Result<()> {
        let mut decoder = self.decoder()?;
        let mut input = self.bytes;
        while decoder.next(&mut input).map_err(|error| error.at(self.base))?.is_some() {}
        Ok(())
    }

    /// Reads the tag and the size of the tagged field at `offset`, which counts from the start of the header
    /// or body. Returns `None` if the tag or the size is incomplete or malformed.
    fn tag_at(&self, offset: u32) -> Option<TagAt> {
        let bytes = self.bytes.get(offset as usize..)?;
        // Always lenient: in strict mode, the decoder has already refused padded varints.
        let cx = Context::new(0, true, Mode::Lenient);
        let mut reader = Reader::new(bytes);
        let number = reader.uvarint(cx).ok()?;
        let size_at = self.len_before(&reader);
        let size = reader.uvarint(cx).ok()?;
        let start = self.len_before(&reader);
        let end = start.checked_add(size)?.min(self.bytes.len() as u32);
        Some(TagAt { number, size_at, value: start..end })
    }

    /// Returns the position of `reader`, counted from the start of the header or body. `reader` has to end
    /// where the header or body ends.
    fn len_before(&self, reader: &Reader<'_>) -> u32 {
        (self.bytes.len() - reader.remaining()) as u32
    }

    fn alone(&self) -> Subject<'a> {
        let Section { message, version, mode, has_secrets, types, bytes, .. } = *self;
        Subject { message, version, framing: Framing::Body, mode, has_secrets, types, bytes }
    }
}

/// A tagged field: its tag, the byte offset of its size, and the byte range of its value. Offsets count from
/// the start of the header or body that contains the field.
struct TagAt {
    number: u32,
    size_at: u32,
    value: Range<u32>,
}

/// Returns the schema of the header before a request or response.
fn header_of(role: Role) -> &'static MessageSchema {
    static REQUEST: MessageSchema = header::RequestHeader::SCHEMA;
    static RESPONSE: MessageSchema = header::ResponseHeader::SCHEMA;
    if role == Role::Response { &RESPONSE } else { &REQUEST }
}

/// The messages that KIP-179 proposed. They have names but no API key.
static KIP_179: [MessageSchema; 4] = {
    use crate::api::kip_179::{alter_topics, replica_status};
    [
        alter_topics::AlterTopicsRequest::SCHEMA,
        alter_topics::AlterTopicsResponse::SCHEMA,
        replica_status::ReplicaStatusRequest::SCHEMA,
        replica_status::ReplicaStatusResponse::SCHEMA,
    ]
};

/// Returns all messages of Kafka, and then the messages that KIP-179 proposed.
pub fn messages() -> impl Iterator<Item = &'static MessageSchema> + Clone {
    api::MESSAGES.iter().chain(&KIP_179)
}

/// Returns the messages that `name` refers to: an API key, an API such as `AlterPartition`, or a message such
/// as `AlterPartitionRequest`. Case, dashes, underscores and spaces do not matter. For an API, the request comes before
/// the response.
///
/// For the API that Kafka renamed between 3.9 and 4.4, both the old and the new name work.
pub fn find(name: &str) -> impl Iterator<Item = &'static MessageSchema> + Clone {
    let key = name.parse::<i16>().ok().filter(|key| *key >= 0);
    messages().filter(move |message| {
        if let Some(key) = key {
            return message.api_key.0 == key;
        }
        let api = api_name(message);
        let suffix = message.name().strip_prefix(api).unwrap_or("");
        let is = |api: &str| is_same(name, api, "") || is_same(name, api, suffix);
        is(api) || api == "ListConfigResources" && is("ListClientMetricsResources")
    })
}

/// Returns `true` if the letters of `name` are those of `api` and `suffix`.
fn is_same(name: &str, api: &str, suffix: &str) -> bool {
    let letters = name.bytes().filter(|byte| !b"-_ ".contains(byte));
    letters
        .map(|byte| byte.to_ascii_lowercase())
        .eq(api.bytes().chain(suffix.bytes()).map(|byte| byte.to_ascii_lowercase()))
}

/// Returns the name of the API that a request or response belongs to. For other messages, this is the name of
/// the message.
pub fn api_name(message: &MessageSchema) -> &'static str {
    let name = message.name();
    let suffix = match message.role {
        Role::Request => "Request",
        Role::Response => "Response",
        Role::Header | Role::Data => "",
    };
    name.strip_suffix(suffix).unwrap_or(name)
}
