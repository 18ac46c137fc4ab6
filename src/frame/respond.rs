//! The server's side: responds to requests.

use super::encode::{fill_response, needed};
use super::{Frame, RequestHeader, RequestIds, ResponseHeader, encode_response};
use crate::api::api_versions::{ApiVersion, ApiVersionsResponse};
use crate::api::produce::ProduceRequest;
use crate::error::{Error, ErrorCode, ErrorKind, Result};
use crate::message::{Array, AsMessage, Message};
use crate::schema::{ApiKey, MessageSchema};
use crate::stream::Encoder;
use crate::wire::{Context, FromWire, Mode, Reader};

impl Frame<'_, RequestHeader<'_>> {
    /// Writes the frame of a response to this request to the start of `buffer`, and returns it.
    ///
    /// The frame is empty if the request gets no response: see [`is_answered`](Self::is_answered).
    ///
    /// To respond to an unsupported version of ApiVersions, use [`RequestIds::refuse_version`] instead. Clients read
    /// that response in version 0, whatever the version of the request.
    ///
    /// ```
    /// use kafka_codec::api::heartbeat::{HeartbeatRequest, HeartbeatResponse};
    /// use kafka_codec::{ErrorCode, Request, frame};
    ///
    /// # fn main() -> kafka_codec::Result<()> {
    /// // A heartbeat of member "m" in generation 5 of group "g".
    /// let received = b"\0\x0c\0\0\0\0\0\x2a\xff\xff\0\x01g\0\0\0\x05\0\x01m";
    /// let request = frame::decode_request_with(received, |_| Some(HeartbeatRequest::API))?;
    ///
    /// let error_code = ErrorCode::IllegalGeneration.code();
    /// let response = HeartbeatResponse { error_code, ..Default::default() };
    /// let mut buffer = [0; 64];
    /// assert_eq!(request.respond(&response, &mut buffer)?, b"\0\0\0\x06\0\0\0\x2a\0\x16");
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// - [`ErrorKind::WrongMessage`] if the response belongs to another API.
    /// - The errors of [`Message::encode`]. The byte offset counts from the start of `buffer`.
    pub fn respond<'r, 'b, R: AsMessage<'r>>(
        &self,
        response: &R,
        buffer: &'b mut [u8],
    ) -> Result<&'b [u8]> {
        self.check_response(const { &R::Message::SCHEMA })?;
        if !self.is_answered() {
            return Ok(&[]);
        }
        encode_response(self.version, &self.response_header(), response, buffer)
    }

    /// Returns the size of the frame that [`respond`](Self::respond) writes.
    ///
    /// # Errors
    /// The errors of [`respond`](Self::respond), except for [`ErrorKind::BufferTooSmall`].
    pub fn response_len<'r, R: AsMessage<'r>>(&self, response: &R) -> Result<usize> {
        needed(self.respond(response, &mut []))
    }

    /// Writes the frame of a response to this request to the start of `buffer`, and returns it. `fill` writes
    /// the fields of the response with an [`Encoder`]. This suits programs that learn the message or its fields only at
    /// run time. Others pass a [`compose!`](crate::compose!) value to [`respond`](Self::respond).
    ///
    /// The frame is empty if the request gets no response: see [`is_answered`](Self::is_answered). `fill`
    /// is also called then, so it can store the records of a Produce request.
    ///
    /// ```
    /// use kafka_codec::api::metadata::{MetadataRequest, MetadataResponse, MetadataResponseTopic};
    /// use kafka_codec::{Request, frame};
    ///
    /// # fn main() -> kafka_codec::Result<()> {
    /// # let received = b"\0\x03\0\x0c\0\0\0\x07\xff\xff\0\0\x01\0\0";
    /// let request = frame::decode_request_with(received, |_| Some(MetadataRequest::API))?;
    /// let mut buffer = [0; 256];
    /// let frame = request.respond_with(&mut buffer, |response| {
    ///     response.each(MetadataResponse::topics, ["orders", "readings"], |response, name| {
    ///         response.put(MetadataResponseTopic::name, name)
    ///     })
    /// })?;
    /// # let decoded = frame::decode_response(MetadataRequest::API.response, 12, &frame[4..])?;
    /// # let topics = decoded.decode::<MetadataResponse>()?.topics;
    /// # assert!(topics.iter().map(|topic| topic.name).eq([Some("orders"), Some("readings")]));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// - The errors of `fill`. The byte offset counts from the start of `buffer`.
    /// - The errors of [`Encoder::finish`]. If the buffer is too small, the error contains a sufficient size.
    ///   A retry runs `fill` again, so keep side effects, such as appending to a log, outside it.
    pub fn respond_with<'b>(
        &self,
        buffer: &'b mut [u8],
        fill: impl FnOnce(&mut Encoder<'_>) -> Result<()>,
    ) -> Result<&'b [u8]> {
        let header = self.response_header();
        let len = fill_response(self.response, self.version, &header, buffer, fill)?;
        let frame = buffer.get(..len).unwrap_or_default();
        Ok(if self.is_answered() { frame } else { &[] })
    }

    /// Returns `false` if the request gets no response, which is a Produce request with acks 0.
    ///
    /// The methods that respond return an empty frame then. To report an error to such a client,
    /// a broker closes the connection.
    #[doc(alias = "acks")]
    pub fn is_answered(&self) -> bool {
        is_answered(self.schema, self.version, self.body)
    }

    /// Checks that `message` is the response of this request's API.
    #[inline]
    pub(super) fn check_response(&self, message: &MessageSchema) -> Result<()> {
        match self.response.is(message) {
            true => Ok(()),
            false => Err(Error::new(ErrorKind::WrongMessage { api_key: message.api_key }, 0)),
        }
    }

    pub(super) fn response_header(&self) -> ResponseHeader<'static> {
        ResponseHeader { correlation_id: self.header.correlation_id, ..Default::default() }
    }
}

impl RequestIds {
    /// Returns `true` if a server supports the version of the request. `apis` are all that it supports.
    pub fn is_supported(self, apis: &[ApiVersion<'_>]) -> bool {
        let mut own = apis.iter().filter(|api| api.api_key == self.api_key.0);
        own.any(|api| (api.min_version..=api.max_version).contains(&self.api_version))
    }

    /// Responds to a request in a version that the server does not [support](Self::is_supported), if that is possible.
    /// Call this before decoding the request.
    ///
    /// Clients ask for the supported versions in their newest version of ApiVersions. If the server is older, its
    /// response contains the versions of ApiVersions that it supports, and the client asks again (KIP-511).
    ///
    /// ```
    /// use kafka_codec::ApiKey;
    /// use kafka_codec::api::api_versions::ApiVersion;
    /// use kafka_codec::frame::RequestIds;
    ///
    /// const APIS: &[ApiVersion] =
    ///     &[ApiVersion::new(ApiKey::API_VERSIONS, 0..=4), ApiVersion::new(ApiKey::METADATA, 0..=12)];
    ///
    /// # fn main() -> kafka_codec::Result<()> {
    /// // An ApiVersions request in version 99.
    /// let ids = RequestIds::of(b"\0\x12\0\x63\0\0\0\x07 and more")?;
    /// let mut buffer = [0; 32];
    /// if !ids.is_supported(APIS) {
    ///     let response = ids.refuse_version(APIS, &mut buffer)?;
    ///     // Send the response.
    ///     # assert_eq!(response.len(), 20);
    /// }
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// - [`ErrorKind::UnknownApi`] or [`ErrorKind::UnsupportedVersion`] for all other requests. Kafka's brokers
    ///   close the connection then.
    /// - [`ErrorKind::BufferTooSmall`] if `buffer` is too small. The response takes 20 bytes.
    pub fn refuse_version<'b>(
        self,
        apis: &[ApiVersion<'_>],
        buffer: &'b mut [u8],
    ) -> Result<&'b [u8]> {
        let Some(own) = apis.iter().find(|api| api.api_key == self.api_key.0) else {
            return Err(self.unknown_api());
        };
        if self.api_key != ApiKey::API_VERSIONS {
            return Err(self.unsupported_version());
        }
        let response = ApiVersionsResponse {
            error_code: ErrorCode::UnsupportedVersion.code(),
            api_keys: Array::Items(&[*own]),
            ..Default::default()
        };
        let header = ResponseHeader { correlation_id: self.correlation_id, ..Default::default() };
        encode_response(0, &header, &response, buffer)
    }
}

/// Returns `true` if the broker responds to this request.
pub(crate) fn is_answered(message: &MessageSchema, version: i16, body: &[u8]) -> bool {
    message.api_key != ApiKey::PRODUCE || acks(message, version, body) != Some(0)
}

/// Returns the field `acks` of an encoded Produce request. Only the transactional id can precede this field.
pub(crate) fn acks(message: &MessageSchema, version: i16, body: &[u8]) -> Option<i16> {
    const _: () = assert!(
        ProduceRequest::transactional_id.id().index() == 0
            && ProduceRequest::acks.id().index() == 1,
        "`acks` has moved, so this function has to skip the new field"
    );
    let cx = Context::of_message(message, Mode::Lenient, version).ok()?;
    let mut reader = Reader::new(body);
    let transactional_id = message.body.row(ProduceRequest::transactional_id.id().index())?;
    if transactional_id.in_line(cx.version()) {
        // A null string has a negative length, and takes as many bytes as an empty one.
        let length = if cx.is_flexible() {
            (reader.uvarint(cx).ok()? as i32).wrapping_sub(1)
        } else {
            i16::from_wire(reader.array().ok()?).into()
        };
        reader.take(length.max(0) as usize).ok()?;
    }
    reader.array().ok().map(i16::from_wire)
}
