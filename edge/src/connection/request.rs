//! Writes requests.
//!
//! The client uses few messages, each in versions with one layout, so it writes them field by field. The order of the fields
//! is that of [`kafka_codec::api`], whose types can write every version, but need three times as much flash.

use crate::base::bytes::copy;
use crate::base::strings::StringRef;
use crate::context::Context;
use crate::status::cause::{Cause, Limit};
use kafka_codec::schema::{MessageSchema, Versions};
use kafka_codec::session::ApiVersions;
use kafka_codec::{ApiKey, FieldId};

/// The size of a size field.
pub(super) const SIZE: usize = 4;

/// Writes one request to the start of a buffer.
///
/// Writing cannot fail. The connection refuses to send a request that does not fit, or that the broker does not support.
pub(crate) struct RequestWriter<'b> {
    buffer: &'b mut [u8],
    supported: &'b ApiVersions,
    correlation_id: i32,
    client_id: StringRef,
    /// The size so far. It exceeds the buffer if the request does not fit.
    len: usize,
    /// The API of the request, once it has begun.
    api: Option<&'static Api>,
    /// The version of the request, if the broker supports one.
    version: Option<u8>,
    /// `true` if lengths are compact, and structures end with tagged fields.
    is_flexible: bool,
}

/// An API as the client uses it.
pub(crate) struct Api {
    pub(super) response: &'static MessageSchema,
    versions: Versions,
    pub(super) throttle: FieldId,
    pub(super) error: FieldId,
    pub(super) hold_ms: u32,
}

/// A request that has been written.
pub(super) struct Written {
    pub(super) api: &'static Api,
    pub(super) version: u8,
    /// Its size, or the reason why it cannot be sent.
    pub(super) len: Result<usize, Cause>,
}

impl Api {
    /// Returns an API whose requests the client can write in the versions from `first` to `last`.
    pub(crate) const fn new(response: &'static MessageSchema, first: u8, last: u8) -> Self {
        let versions = Versions { first, last };
        Self { response, versions, throttle: FieldId::NONE, error: FieldId::NONE, hold_ms: 0 }
    }

    /// Names the response's field with the throttle time, which the connection observes.
    pub(crate) const fn throttle(self, throttle: FieldId) -> Self {
        Self { throttle, ..self }
    }

    /// Sets the time for which a broker may hold the response back on purpose. It adds to the request timeout.
    pub(crate) const fn held_for(self, hold_ms: u32) -> Self {
        Self { hold_ms, ..self }
    }

    /// Names the field whose error code stands for the whole response.
    pub(crate) const fn error(self, error: FieldId) -> Self {
        Self { error, ..self }
    }
}

impl<'b> RequestWriter<'b> {
    pub(super) fn new(
        buffer: &'b mut [u8],
        supported: &'b ApiVersions,
        correlation_id: i32,
        client_id: StringRef,
    ) -> Self {
        Self {
            buffer,
            supported,
            correlation_id,
            client_id,
            len: 0,
            api: None,
            version: None,
            is_flexible: false,
        }
    }

    /// Returns the newest version of an API that both the client and the broker support.
    pub(crate) fn version(&self, api: &Api) -> Option<u8> {
        let common = self.supported.get(api.response.api_key).and(api.versions);
        (!common.is_empty()).then_some(common.last)
    }

    /// Returns `true` if the broker supports this version of an API.
    pub(crate) fn supports(&self, key: ApiKey, version: u8) -> bool {
        self.supported.get(key).contains(version)
    }

    /// Writes the request header, in place of anything written before.
    pub(crate) fn begin(&mut self, cx: &Context<'_>, api: &'static Api) -> &mut Self {
        (self.api, self.version) = (Some(api), self.version(api));
        (self.len, self.is_flexible) = (SIZE, false);
        let version = self.version.unwrap_or(0).into();
        let (correlation_id, client_id) = (self.correlation_id, cx.strings.get(self.client_id));
        self.i16(api.response.api_key.0).i16(version).i32(correlation_id).string(client_id);
        self.is_flexible = api.response.is_flexible(version);
        self.end()
    }

    /// Ends the request. Returns `None` if none has begun.
    #[inline(never)]
    pub(super) fn finish(&mut self) -> Option<Written> {
        let api = self.api?;
        self.fill_size(0);
        let len = match self.version {
            None => Err(Cause::UnsupportedApi),
            Some(_) if !self.fits() => Err(Cause::Limit(Limit::RequestBuffer)),
            Some(_) => Ok(self.len),
        };
        Some(Written { api, version: self.version.unwrap_or(0), len })
    }

    pub(crate) fn fits(&self) -> bool {
        self.len <= self.buffer.len()
    }

    /// Takes the second half of the buffer away, as scratch memory.
    pub(super) fn split_off_half(&mut self) -> &'b mut [u8] {
        let buffer = core::mem::take(&mut self.buffer);
        let (kept, scratch) = buffer.split_at_mut(buffer.len() / 2);
        self.buffer = kept;
        scratch
    }

    #[inline(never)]
    pub(crate) fn put(&mut self, bytes: &[u8]) -> &mut Self {
        self.put_with(|room| copy(bytes, room))
    }

    /// Lets `write` fill the start of the free room. It returns the number of bytes.
    pub(crate) fn put_with(&mut self, write: impl FnOnce(&mut [u8]) -> usize) -> &mut Self {
        self.len += write(self.buffer.get_mut(self.len..).unwrap_or_default());
        self
    }

    pub(crate) fn i8(&mut self, value: i8) -> &mut Self {
        self.put(&value.to_be_bytes())
    }

    pub(crate) fn i16(&mut self, value: i16) -> &mut Self {
        self.put(&value.to_be_bytes())
    }

    pub(crate) fn i32(&mut self, value: i32) -> &mut Self {
        self.put(&value.to_be_bytes())
    }

    pub(crate) fn i64(&mut self, value: i64) -> &mut Self {
        self.put(&value.to_be_bytes())
    }

    pub(crate) fn string(&mut self, text: &[u8]) -> &mut Self {
        match self.is_flexible {
            true => self.compact(text.len() + 1),
            false => self.i16(text.len() as i16),
        };
        self.put(text)
    }

    /// Writes a string that is null.
    pub(crate) fn null(&mut self) -> &mut Self {
        if self.is_flexible { self.compact(0) } else { self.i16(-1) }
    }

    /// Begins an array. Its elements follow.
    pub(crate) fn array(&mut self, count: usize) -> &mut Self {
        if self.is_flexible { self.compact(count + 1) } else { self.i32(count as i32) }
    }

    /// Ends a structure, without tagged fields.
    pub(crate) fn end(&mut self) -> &mut Self {
        if self.is_flexible { self.i8(0) } else { self }
    }

    fn compact(&mut self, mut value: usize) -> &mut Self {
        while value > 0x7f {
            self.put(&[value as u8 | 0x80]);
            value >>= 7;
        }
        self.put(&[value as u8])
    }

    /// Leaves room for an `i32` that is known only later, and returns its position.
    pub(crate) fn placeholder(&mut self) -> usize {
        let position = self.len;
        self.i32(0);
        position
    }

    pub(crate) fn fill(&mut self, placeholder: usize, value: i32) {
        if let Some(room) = self.buffer.get_mut(placeholder..).and_then(<[u8]>::first_chunk_mut) {
            *room = value.to_be_bytes();
        }
    }

    /// Fills a placeholder with the size of all that was written after it.
    pub(crate) fn fill_size(&mut self, placeholder: usize) {
        self.fill(placeholder, (self.len - placeholder - SIZE) as i32);
    }
}
