//! Decodes responses as their bytes arrive.

use crate::base::time::Time;
use crate::connection::request::{ApiInfo, SIZE};
use crate::status::cause::Cause;
use kafka_codec::define::since;
use kafka_codec::{ApiKey, Decoder, ErrorCode, EventKind, FieldId, Message};

/// The longest throttle time that is observed. A broker that wants more throttles the next request again.
const MAX_THROTTLE: i32 = 5 * 60_000;
/// The first two bytes of a TLS alert: its content type and major version.
const TLS_ALERT: i32 = 0x15_03;

/// An event of the response to a request. The part that wrote the request gets any number of fields, and then exactly one
/// of the others.
#[derive(Clone, Copy)]
pub(crate) enum Response<'a> {
    Field(&'a EventKind<'a>),
    /// The response is complete. The code is that of the field named by `Api::error`.
    Complete(ErrorCode),
    /// The connection has closed before the end of the response. The broker may have processed the request.
    Lost,
}

/// The bytes are not the response to the oldest request in flight.
#[derive(Debug)]
pub(crate) struct ProtocolError;

/// Decodes one response.
pub(super) struct ResponseDecoder {
    api: &'static ApiInfo,
    version: u8,
    correlation_id: i32,
    decoder: Decoder,
    section: Section,
    /// `true` once the bytes have turned out to be malformed.
    has_failed: bool,
    error: i16,
    throttled_until: Time,
}

#[derive(Clone, Copy)]
enum Section {
    Header { size: i32 },
    Body,
}

kafka_codec::message! {
    /// The size and the header of a response.
    #[message(Header, versions = 0..=1, flexible = 1..)]
    pub struct SizedHeader<'a> {
        /// The size of the rest of the response.
        pub size: i32 = since(0),
        /// The correlation id of the request.
        pub correlation_id: i32 = since(0),
    }
}

impl ResponseDecoder {
    pub(super) fn new(api: &'static ApiInfo, version: u8, correlation_id: i32) -> Option<Self> {
        let header_version = api.response.header_version(version.into())?;
        let decoder = Decoder::new(&SizedHeader::SCHEMA, header_version, u32::MAX as usize).ok()?;
        let section = Section::Header { size: 0 };
        Some(Self {
            api,
            version,
            correlation_id,
            decoder,
            section,
            has_failed: false,
            error: 0,
            throttled_until: 0,
        })
    }

    /// Consumes `input` up to the end of the response, and passes the fields of its body on. Returns `None` if it is
    /// malformed, or belongs to another request.
    pub(super) fn decode(
        &mut self,
        now: Time,
        input: &mut &[u8],
        mut on_field: impl FnMut(&EventKind<'_>),
    ) -> Option<()> {
        // This covers each early return.
        self.has_failed = true;
        while let Some(event) = self.decoder.next_tolerant(input).ok()? {
            match (self.section, &event.kind) {
                (Section::Header { .. }, &EventKind::I32(SizedHeader::size, size)) => {
                    self.section = Section::Header { size };
                }
                (Section::Header { .. }, &EventKind::I32(SizedHeader::correlation_id, id))
                    if id != self.correlation_id =>
                {
                    return None;
                }
                (Section::Header { size }, EventKind::StructEnd(of))
                    if of.id() == FieldId::NONE =>
                {
                    let end = usize::try_from(size).ok()? + SIZE;
                    let len = end.checked_sub(self.decoder.position())?;
                    self.decoder =
                        Decoder::new(self.api.response, self.version.into(), len).ok()?;
                    self.section = Section::Body;
                }
                (Section::Header { .. }, _) => {}
                (Section::Body, &EventKind::I32(field, time))
                    if field.id() == self.api.throttle =>
                {
                    self.throttled_until = now + time.clamp(0, MAX_THROTTLE) as Time;
                    on_field(&event.kind);
                }
                (Section::Body, &EventKind::I16(field, code)) if field.id() == self.api.error => {
                    self.error = code
                }
                (Section::Body, field) => on_field(field),
            }
        }
        // A response that ends within its header would otherwise time out.
        let read = self.decoder.position() as i32 - SIZE as i32;
        self.has_failed = matches!(self.section, Section::Header { size } if size <= read);
        (!self.has_failed).then_some(())
    }

    /// Returns what is wrong with the bytes so far, if they tell.
    pub(super) fn diagnose(&self) -> Option<Cause> {
        let api = self.api.response.api_key;
        let field = match self.section {
            Section::Header { size } if size >> 16 == TLS_ALERT => return Some(Cause::TlsExpected),
            // Without a first valid header, the peer may be no broker at all.
            Section::Header { .. } if api == ApiKey::API_VERSIONS => return None,
            Section::Header { .. } => FieldId::NONE,
            Section::Body => self.decoder.error()?.field,
        };
        self.has_failed.then_some(Cause::Undecodable(api, field))
    }

    pub(super) fn is_complete(&self) -> bool {
        self.decoder.is_done()
    }

    pub(super) fn error(&self) -> ErrorCode {
        ErrorCode::from_code(self.error)
    }

    /// Returns the time before which the broker reads no request.
    pub(super) fn throttled_until(&self) -> Time {
        self.throttled_until
    }
}
