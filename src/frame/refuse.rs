//! Refuses requests of every API and version.
//!
//! If a response has a field for the error of the whole request, it contains the error there. Other responses
//! list the parts of the request, such as topics and partitions, each with the error. In Kafka, each class of
//! requests has code for this (`AbstractRequest.getErrorResponse`). Here, the names of the fields decide.

use super::{Frame, RequestHeader, RequestIds};
use crate::api::api_versions::ApiVersion;
use crate::error::{ErrorCode, Result};
use crate::schema::{ApiKey, FieldId, FieldSchema, Kind, MessageSchema, StructSchema};
use crate::stream::{Decoder, Encoder, Event, EventKind, Value};

impl Frame<'_, RequestHeader<'_>> {
    /// Writes the frame of a response that refuses the whole request with `error` to the start of `buffer`, and
    /// returns it. Works for all APIs and versions.
    ///
    /// Responses without a field for such an error contain it in each of the topics, partitions, groups or
    /// resources that the request names. Kafka's brokers do the same.
    ///
    /// The frame is empty if the request gets no response: see [`is_answered`](Self::is_answered).
    ///
    /// ```
    /// use kafka_codec::api::delete_topics::{DeleteTopicsRequest, DeleteTopicsResponse};
    /// use kafka_codec::{ErrorCode, Request, frame};
    ///
    /// # fn main() -> kafka_codec::Result<()> {
    /// # let received = b"\0\x14\0\x04\0\0\0\x07\xff\xff\0\x03\x07orders\x09readings\0\0\0\0\0";
    /// let request = frame::decode_request_with(received, |_| Some(DeleteTopicsRequest::API))?;
    /// let mut buffer = [0; 64];
    /// let frame = request.refuse(ErrorCode::ClusterAuthorizationFailed, &mut buffer)?;
    /// # let frame = frame::decode_response(DeleteTopicsRequest::API.response, 4, &frame[4..])?;
    /// # let response: DeleteTopicsResponse = frame.decode()?;
    /// # let topics = response.responses.iter().map(|topic| (topic.name, topic.error_code));
    /// # assert!(topics.eq([(Some("orders"), 31), (Some("readings"), 31)]));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// - The first error in the body of the request, if the response lists parts of it. The byte offset counts from
    ///   the start of the request's frame.
    /// - [`ErrorKind::BodyMissing`](crate::ErrorKind::BodyMissing) if the response lists parts of the request, and the frame
    ///   comes from a [`RequestDecoder`](super::RequestDecoder).
    /// - [`ErrorKind::BufferTooSmall`](crate::ErrorKind::BufferTooSmall) if `buffer` is too small. The error
    ///   contains a sufficient size.
    #[doc(alias = "getErrorResponse")]
    pub fn refuse<'b>(&self, error: ErrorCode, buffer: &'b mut [u8]) -> Result<&'b [u8]> {
        let MessageSchema { api_key, versions, max_negotiated, .. } = *self.schema;
        if api_key == ApiKey::API_VERSIONS && error == ErrorCode::UnsupportedVersion {
            // After this error, clients read the response in version 0.
            let RequestHeader { correlation_id, .. } = self.header;
            let ids = RequestIds { api_key, api_version: self.version, correlation_id };
            let versions = i16::from(versions.first)..=max_negotiated.into();
            return ids.refuse_version(&[ApiVersion::new(api_key, versions)], buffer);
        }
        let decoder = Decoder::new(self.schema, self.version, self.body.len())?;
        let request = Part { decoder, bytes: self.body };
        let (refusal, of) = (Refusal { error, version: self.version as u8 }, self.response.body);
        let lists_parts = match api_key {
            // These responses contain the error for the whole request, and also for its parts.
            ApiKey::FETCH => self.version < 13,
            ApiKey::METADATA
            | ApiKey::ELECT_LEADERS
            | ApiKey::ALTER_PARTITION_REASSIGNMENTS
            | ApiKey::DESCRIBE_USER_SCRAM_CREDENTIALS => true,
            // The response lists directories, which the request does not name.
            ApiKey::DESCRIBE_LOG_DIRS => false,
            _ => !refusal.has_own_error(of),
        };
        if lists_parts {
            request.check().map_err(|error| self.locate(error))?;
        }
        self.respond_with(buffer, |response| {
            refusal.write(response, of, &request, true, lists_parts)
        })
    }
}

/// The error, and the version of the response.
struct Refusal {
    error: ErrorCode,
    version: u8,
}

impl Refusal {
    /// Writes the fields of a structure of the response that depend on the error or on the request. `part` is the
    /// part of the request that the structure responds to.
    fn write(
        &self,
        response: &mut Encoder<'_>,
        of: &'static StructSchema,
        part: &Part<'_>,
        is_message: bool,
        lists_parts: bool,
    ) -> Result<()> {
        for (field, row, name) in self.fields(of) {
            let key = key(name);
            if is_error(name) {
                response.put_value(field, Value::I16(self.error.code()))?;
            } else if name == "error_message" && row.nullable().contains(self.version) {
                response.put_null(field)?;
            } else if is_unknown(name) {
                let is_offset = row.kind() == Kind::I64;
                let unknown = if is_offset { Value::I64(-1) } else { Value::I32(-1) };
                response.put_value(field, unknown)?;
            } else if let Some(child) = of.child(row).filter(|_| row.is_array()) {
                // Only in quotas, an array is a key: it names the user and the client.
                let is_listed = match key {
                    Some(_) => !is_message,
                    None => lists_parts && self.has_error(child),
                };
                if is_listed {
                    response.begin_array(field)?;
                    self.write_elements(response, field, child, part, key)?;
                    response.end_array()?;
                }
            } else if let Some(key) = key
                && !is_message
                && let Some(value) = part.value(key)
            {
                put(response, field, row, &value)?;
            }
        }
        Ok(())
    }

    /// Writes an array element for each element of the arrays in `part` whose names have this key.
    fn write_elements(
        &self,
        response: &mut Encoder<'_>,
        field: FieldId,
        of: &'static StructSchema,
        part: &Part<'_>,
        array_key: Option<&str>,
    ) -> Result<()> {
        let mut part = part.clone();
        part.next();
        while let Some((value, name)) = part.next_field() {
            if !matches!(value, EventKind::Array(..)) {
                continue;
            }
            if key(name) != array_key || name == "forgotten_topics_data" {
                part.decoder.skip();
                continue;
            }
            while let Some(element) = part.next_element() {
                if name == "dirs" {
                    // AlterReplicaLogDirs requests group topics by directory, and their responses do not.
                    self.write_elements(response, field, of, &element, array_key)?;
                } else {
                    response.begin_struct(field)?;
                    self.write(response, of, &element, false, !self.has_own_error(of))?;
                    response.end_struct()?;
                }
            }
        }
        Ok(())
    }

    /// Returns `true` if a structure has a field for an error.
    fn has_own_error(&self, of: &'static StructSchema) -> bool {
        self.fields(of).any(|(.., name)| is_error(name))
    }

    /// Returns `true` if a structure, or a structure in it, has a field for an error.
    fn has_error(&self, of: &'static StructSchema) -> bool {
        self.has_own_error(of)
            || self.fields(of).any(|(_, row, _)| of.child(row).is_some_and(|of| self.has_error(of)))
    }

    /// Returns the fields of a structure in this version, without tagged fields, and their names.
    fn fields(
        &self,
        of: &'static StructSchema,
    ) -> impl Iterator<Item = (FieldId, &'static FieldSchema, &'static str)> {
        let (version, names) = (self.version, of.names.split(' ').skip(1));
        let fields = (0..).zip(of.fields()).zip(names);
        fields
            .map(|((index, row), name)| (of.field_id(index), row, name))
            .filter(move |(_, row, _)| row.in_line(version))
    }
}

/// A part of the request: the message itself or an array element. The decoder is at its start.
#[derive(Clone)]
struct Part<'a> {
    decoder: Decoder,
    bytes: &'a [u8],
}

impl<'a> Part<'a> {
    /// Checks the whole message, so that the other methods cannot fail.
    fn check(&self) -> Result<()> {
        let Self { mut decoder, mut bytes } = self.clone();
        decoder.next(&mut bytes)?;
        decoder.skip();
        decoder.next(&mut bytes).map(|_| ())
    }

    fn next(&mut self) -> Option<Event<'_, 'a>> {
        self.decoder.next(&mut self.bytes).ok().flatten()
    }

    /// Returns the value and the name of the next field of the structure that has begun. If it is an array,
    /// callers have to read or skip its elements.
    fn next_field(&mut self) -> Option<(EventKind<'a>, &'static str)> {
        loop {
            let event = self.next()?;
            match event.kind {
                EventKind::StructEnd(_) => return None,
                EventKind::Struct(_) => self.skip_struct(),
                EventKind::ArrayEnd(_) => {}
                value => return Some((value, event.name())),
            }
        }
    }

    /// Returns the next element of the array that has begun.
    fn next_element(&mut self) -> Option<Self> {
        let element = self.clone();
        match self.next()?.kind {
            EventKind::ArrayEnd(_) => return None,
            EventKind::Struct(_) => self.skip_struct(),
            _ => {}
        }
        Some(element)
    }

    fn skip_struct(&mut self) {
        self.decoder.skip();
        self.next();
    }

    /// Returns the value of the field with this key. If the part is not a structure, returns its value.
    fn value(&self, of_key: &str) -> Option<EventKind<'a>> {
        let mut part = self.clone();
        let first = part.next()?.kind;
        if !matches!(first, EventKind::Struct(_)) {
            return Some(first);
        }
        while let Some((value, name)) = part.next_field() {
            if key(name) == Some(of_key) {
                return Some(value);
            }
            if let EventKind::Array(..) = value {
                part.decoder.skip();
            }
        }
        None
    }
}

fn is_error(name: &str) -> bool {
    matches!(name, "error_code" | "partition_error_code")
}

/// Returns `true` if a field is -1 beside an error. Most of these fields have that as their default anyway.
fn is_unknown(name: &str) -> bool {
    matches!(
        name,
        "base_offset"
            | "committed_offset"
            | "high_watermark"
            | "low_watermark"
            | "node_id"
            | "port"
    )
}

/// Returns the key of a field that identifies a part of the request, such as a topic or a partition. Returns
/// `None` for other fields.
///
/// Fields with the same key have the same value in request and response, but often different names.
fn key(name: &str) -> Option<&str> {
    match name {
        "name" | "topic" | "topic_name" | "user" => Some("name"),
        "partition" | "partition_id" | "partition_index" | "index" => Some("partition"),
        "topic_id" | "broker" | "group_id" | "producer_id" | "transactional_id" | "key"
        | "resource_type" | "resource_name" | "entity" | "entity_type" | "entity_name" => {
            Some(name)
        }
        _ => None,
    }
}

/// Writes a value of the request to a field of the response, if the field can have this value.
fn put(
    response: &mut Encoder<'_>,
    field: FieldId,
    row: &FieldSchema,
    value: &EventKind<'_>,
) -> Result<()> {
    let value = match *value {
        EventKind::I8(_, value) => Value::I8(value),
        EventKind::I32(_, value) => Value::I32(value),
        EventKind::I64(_, value) => Value::I64(value),
        EventKind::Uuid(_, value) => Value::Uuid(value),
        EventKind::Str(_, text) if row.is_str() => return response.copy_chunk(field, &text),
        EventKind::Null(_) if row.nullable().contains(response.version()) => {
            return response.put_null(field);
        }
        _ => return Ok(()),
    };
    if value.kind() == row.kind() { response.put_value(field, value) } else { Ok(()) }
}
