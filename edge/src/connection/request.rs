//! Chooses the version of a request, and frames it. The codec encodes the header and the body.

use crate::base::strings::StringRef;
use crate::base::time::Time;
use crate::context::Context;
use crate::status::cause::{Cause, Limit};
use core::marker::PhantomData;
use kafka_codec::api::header::RequestHeader;
use kafka_codec::pinned::{Nullable, Source, StrBytes};
use kafka_codec::schema::{MessageSchema, Versions};
use kafka_codec::session::ApiVersions;
use kafka_codec::{ApiKey, FieldId, Message, Pinned, Request, compose};

/// The size of a size field.
pub(super) const SIZE: usize = 4;

/// The size of the longest header, without the client id.
const HEADER_LEN: usize = 11;

/// Writes one request to the start of a buffer.
///
/// Writing cannot fail. The connection refuses to send a request that does not fit, or that the broker does not support.
pub(crate) struct RequestWriter<'b> {
    buffer: &'b mut [u8],
    supported: &'b ApiVersions,
    correlation_id: i32,
    client_id: StringRef,
    /// The size so far, or `None` if the request does not fit.
    len: Option<usize>,
    /// The API of the request, once it has begun.
    api: Option<&'static ApiInfo>,
    /// The version of the request, if the broker supports one.
    version: Option<u8>,
    hold: Time,
}

/// An API as the client uses it: with the request `M`, in the versions from `FIRST` to `LAST`.
pub(crate) struct Api<M, const FIRST: u8, const LAST: u8 = FIRST> {
    info: ApiInfo,
    request: PhantomData<M>,
}

/// The part of an [`Api`] that the connection needs, which has the same type for all requests.
pub(super) struct ApiInfo {
    pub(super) response: &'static MessageSchema,
    versions: Versions,
    pub(super) throttle: FieldId,
    pub(super) error: FieldId,
}

/// A request that has been written.
pub(super) struct Written {
    pub(super) api: &'static ApiInfo,
    pub(super) version: u8,
    pub(super) hold: Time,
    /// Its size, or the reason why it cannot be sent.
    pub(super) len: Result<usize, Cause>,
}

impl<M: Request<'static>, const FIRST: u8, const LAST: u8> Api<M, FIRST, LAST> {
    pub(crate) const fn new() -> Self {
        let info = ApiInfo {
            response: const { &M::Response::<'static>::SCHEMA },
            versions: Pinned::<M, FIRST, LAST>::VERSIONS,
            throttle: FieldId::NONE,
            error: FieldId::NONE,
        };
        Self { info, request: PhantomData }
    }

    /// Names the response's field with the throttle time, which the connection observes.
    pub(crate) const fn throttle(mut self, throttle: FieldId) -> Self {
        self.info.throttle = throttle;
        self
    }

    /// Names the field whose error code stands for the whole response.
    pub(crate) const fn error(mut self, error: FieldId) -> Self {
        self.info.error = error;
        self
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
            len: None,
            api: None,
            version: None,
            hold: 0,
        }
    }

    /// Returns the newest version of an API that both the client and the broker support.
    pub(crate) fn version<M, const FIRST: u8, const LAST: u8>(
        &self,
        api: &Api<M, FIRST, LAST>,
    ) -> Option<u8> {
        self.negotiate(&api.info)
    }

    fn negotiate(&self, api: &ApiInfo) -> Option<u8> {
        let common = self.supported.get(api.response.api_key).and(api.versions);
        (!common.is_empty()).then_some(common.last)
    }

    /// Returns `true` if the broker supports this version of an API.
    pub(crate) fn supports(&self, key: ApiKey, version: u8) -> bool {
        self.supported.get(key).contains(version)
    }

    /// Writes a request, in place of anything written before.
    // Inlined, so that the constants in `body` fold away.
    #[inline(always)]
    pub(crate) fn write<'a, M: Request<'static>, const FIRST: u8, const LAST: u8>(
        &mut self,
        cx: &Context<'_>,
        api: &'static Api<M, FIRST, LAST>,
        body: impl Source<M::With<'a>, Pinned<M, FIRST, LAST>>,
    ) {
        let version = self.write_header(cx, &api.info);
        let pinned = Pinned::<M, FIRST, LAST>::new(version).unwrap_or(Pinned::NEWEST);
        let encoded = pinned.encode(body, self.room());
        self.advance(&encoded);
    }

    /// Begins a request, and returns its version.
    fn write_header(&mut self, cx: &Context<'_>, api: &'static ApiInfo) -> i16 {
        (self.api, self.version, self.len) = (Some(api), self.negotiate(api), Some(SIZE));
        // An unsupported request is written too, so that its part learns of the failure as it does of any other.
        let version = self.version.unwrap_or(api.versions.first).into();
        let header = compose!(RequestHeader {
            request_api_key: api.response.api_key.0,
            request_api_version: version,
            correlation_id: self.correlation_id,
            client_id: Nullable(Some(StrBytes(cx.strings.get(self.client_id)))),
        });
        let header_version = if api.response.is_flexible(version) { 2 } else { 1 };
        let encoded = Pinned::<RequestHeader<'_>, 1, 2>::new(header_version)
            .and_then(|pinned| pinned.encode(header, self.room()));
        self.advance(&encoded);
        version
    }

    /// Returns the free part of the buffer.
    #[inline(never)]
    fn room(&mut self) -> &mut [u8] {
        self.len.and_then(|len| self.buffer.get_mut(len..)).unwrap_or_default()
    }

    /// Counts the bytes that were encoded into [`room`](Self::room). The client's values can fail only by their size.
    #[inline(never)]
    fn advance(&mut self, encoded: &kafka_codec::Result<usize>) {
        self.len = self.len.zip(encoded.ok()).map(|(len, added)| len + added);
    }

    /// Ends the request. Returns `None` if none has begun.
    #[inline(never)]
    pub(super) fn finish(&mut self) -> Option<Written> {
        let api = self.api?;
        let len = match (self.version, self.len, self.buffer.first_chunk_mut()) {
            (None, ..) => Err(Cause::UnsupportedApi),
            (_, Some(len), Some(size)) => {
                *size = ((len - SIZE) as i32).to_be_bytes();
                Ok(len)
            }
            _ => Err(Cause::Limit(Limit::RequestBuffer)),
        };
        Some(Written { api, version: self.version.unwrap_or(0), len, hold: self.hold })
    }

    /// Returns the size of the largest body of a request.
    pub(crate) fn capacity(&self) -> usize {
        self.buffer.len().saturating_sub(SIZE + HEADER_LEN + self.client_id.capacity())
    }

    /// Returns `true` if the request that was written fits into the buffer.
    pub(crate) fn fits(&self) -> bool {
        self.len.is_some()
    }

    /// Sets the time for which the broker may hold the response back on purpose. It adds to the request timeout.
    pub(crate) fn allow_hold(&mut self, hold: Time) {
        self.hold = hold;
    }
}
