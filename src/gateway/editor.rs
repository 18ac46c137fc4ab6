//! Asks the parts of the gateway what happens to each event of a message, and changes its bytes.

use super::change::Change;
use super::filter::{self, Filter, PLACEHOLDER};
use super::outgoing::{Count, MAX_PADDING_HEAD, Outgoing};
use super::pipe::Pipe;
use super::policy::{Policy, Route};
use super::redirect::Redirect;
use super::stop::StopReason;
use crate::api::api_versions::{ApiVersion, ApiVersionsResponse};
use crate::api::metadata::MetadataResponseTopic;
use crate::api::produce::ProduceRequest;
use crate::api::sasl_authenticate::SaslAuthenticateResponse;
use crate::api::sasl_handshake::SaslHandshakeResponse;
use crate::error::{Error, ErrorCode, ErrorKind};
use crate::schema::{ApiKey, FieldId, MessageSchema, Role};
use crate::stream::{Event, EventKind, Value, place_for};
use crate::wire::{FromWire, varint};

/// The changes of one message.
#[derive(Clone)]
pub(super) struct Editor {
    pub(super) schema: &'static MessageSchema,
    pub(super) version: i16,
    pub(super) outgoing: Outgoing,
    redirect: Redirect,
    pub(super) filter: Filter,
    /// The deepest level at which an event other than a string can cause a change.
    depth: u8,
    removing: Removing,
    /// The number of elements of the array that can lose some.
    count: Count,
    /// In an ApiVersions response, the newest version of the current API that clients are told.
    newest: i16,
    /// `false` for a Produce request with acks 0.
    pub(super) is_answered: bool,
    /// `true` for a SaslHandshake or SaslAuthenticate response with an error code.
    pub(super) is_sasl_refusal: bool,
}

/// The part of an array whose bytes are being removed.
#[derive(Clone, Copy, PartialEq)]
enum Removing {
    Nothing,
    Element(FieldId),
    AllElements(FieldId),
}

/// Returns the most bytes that the change for one event adds, if clients find the gateway at `host`.
pub(super) fn max_growth(host: &str) -> usize {
    // The length of a host takes one to three bytes.
    (host.len() + 2).max(MAX_PADDING_HEAD)
}

const _: () = assert!(
    ApiVersion::api_key.id().index() == 0
        && ApiVersion::min_version.id().follows(ApiVersion::api_key.id())
        && MetadataResponseTopic::error_code.id().index() == 0,
    "an API or a topic begins with a new field, which its removal has to include"
);

impl Editor {
    /// Returns the editor for a frame of `size` bytes.
    pub(super) fn new(schema: &'static MessageSchema, version: i16, size: usize) -> Self {
        Self {
            schema,
            version,
            outgoing: Outgoing::Held { size },
            redirect: Redirect::new(schema, size),
            filter: Filter::default(),
            depth: filter::depth(schema.api_key),
            removing: Removing::Nothing,
            count: Count::default(),
            newest: -1,
            is_answered: true,
            is_sasl_refusal: false,
        }
    }

    /// Returns `true` if addresses or padding can follow, which need room in the pipe.
    pub(super) fn can_grow(&self) -> bool {
        self.redirect.left > 0 || self.outgoing.slack() > 0
    }

    /// Returns the most bytes by which the rest of the message can grow.
    pub(super) fn growth_left(&self, host: &str) -> usize {
        self.redirect.left.saturating_mul(max_growth(host))
    }

    /// Refuses an unknown tagged field in the header or the body of a request, if there is a filter.
    ///
    /// A Java broker that knows the tag ignores the size of the field, and reads its value by type. With a false size, it
    /// would find topics in bytes that the gateway has skipped.
    pub(super) fn check_tag(
        &self,
        event: &Event<'_, '_>,
        policy: &Policy<'_>,
    ) -> Result<(), StopReason> {
        match event.kind {
            EventKind::UnknownTaggedField(tag, _)
                if policy.rules.is_some() && self.schema.role == Role::Request =>
            {
                Err(StopReason::UnknownTag(tag))
            }
            _ => Ok(()),
        }
    }

    /// Returns `true` for the empty tag 0 with which librdkafka 2.2 lists topics. It writes too many bytes for the null
    /// array, so brokers read its flag for creating topics as the number of tagged fields. Metadata 9 has no such tag, and
    /// no field follows it.
    fn is_misread_flag(&self, event: &Event<'_, '_>) -> bool {
        matches!(event.kind, EventKind::UnknownTaggedField(0, data) if data.total() == 0)
            && (self.schema.api_key, self.version, event.level()) == (ApiKey::METADATA, 9, 0)
    }

    /// Returns `true` while the bytes of events stay open, to be removed together.
    pub(super) fn is_removing(&self) -> bool {
        self.removing != Removing::Nothing
    }

    /// Returns `true` if [`decide`](Self::decide) would learn nothing from the event, and neither begin nor end a change.
    // Most events take this shortcut, and save the calls of `decide` and `apply`. Debug builds check it against `decide`.
    pub(super) fn ignores(&self, event: &Event<'_, '_>) -> bool {
        use EventKind::{Array, Bool, I8, I16, Null, Str, Struct, UnknownTaggedField, Uuid};
        match event.kind {
            Str(..) | UnknownTaggedField(..) => false,
            Struct(_) | Null(_) => true,
            // The other rules are about the message itself and its brokers, groups, topics, resources or APIs.
            _ if event.level() > self.depth => true,
            Array(..) | Bool(..) | I8(..) | I16(..) | Uuid(..) => false,
            _ => !self.is_removing() && !self.can_grow(),
        }
    }

    /// Returns `true` if it was right to [ignore](Self::ignores) the event. This tries `decide` on a copy, and without the
    /// program's route, so that an assertion changes nothing.
    pub(super) fn is_unaffected_by(&self, event: &Event<'_, '_>, policy: &Policy<'_>) -> bool {
        let mut copy = self.clone();
        let nothing = if self.is_removing() { Change::Undecided } else { Change::None };
        copy.decide(event, None, &[], policy, &mut |_, _, _| None) == Ok(nothing)
            && copy.learned() == self.learned()
    }

    /// Returns the state that `decide` can change.
    fn learned(&self) -> impl PartialEq {
        let flags = (self.is_answered, self.is_sasl_refusal);
        (self.redirect.learned(), &self.filter, self.removing, self.newest, flags)
    }

    /// Checks the program's `value` for an event, and returns the gateway's own change. `open` ends with the bytes of the
    /// event.
    #[inline]
    pub(super) fn decide(
        &mut self,
        event: &Event<'_, '_>,
        value: Option<Value<'_>>,
        open: &[u8],
        policy: &Policy<'_>,
        route: &mut Route<'_>,
    ) -> Result<Change, StopReason> {
        if !self.is_misread_flag(event) {
            self.check_tag(event, policy)?;
        }
        if let Some(value) = &value {
            place_for(value, event).map_err(StopReason::InvalidValue)?;
        }
        if self.is_removing() {
            let ended = match event.kind {
                EventKind::StructEnd(field) => Removing::Element(field.id()),
                EventKind::ArrayEnd(field) => Removing::AllElements(field),
                _ => Removing::Nothing,
            };
            // The bytes go all at once, since each removal moves the input after it.
            if ended != self.removing {
                return Ok(Change::Undecided);
            }
            self.removing = Removing::Nothing;
            return Ok(Change::Remove);
        }
        match event.kind {
            EventKind::I16(ProduceRequest::acks, acks) => {
                self.is_answered = acks != 0;
                if matches!(value, Some(Value::I16(new)) if (new != 0) != self.is_answered) {
                    return Err(StopReason::ChangedAcks);
                }
                // A broker closes the connection if a Produce request with acks 0 fails, which would disconnect all
                // clients that share it. So the broker gets acks 1, and `serve` drops the response.
                if policy.merges_clients && acks == 0 {
                    return Ok(Change::Byte(1));
                }
            }
            EventKind::I16(
                SaslHandshakeResponse::error_code | SaslAuthenticateResponse::error_code,
                code,
            ) => self.is_sasl_refusal = code != 0,
            EventKind::Array(field, count) if field == ApiVersionsResponse::api_keys.id() => {
                return Ok(Change::Count(count));
            }
            EventKind::I16(ApiVersion::api_key, key) => {
                self.newest = policy.announced(ApiKey(key));
                return Ok(Change::Undecided);
            }
            // aiokafka refuses a whole response in which one range of versions is empty.
            EventKind::I16(ApiVersion::min_version, oldest) if self.newest < oldest.max(0) => {
                self.newest = -1;
                return Ok(Change::LeaveOutApi);
            }
            EventKind::I16(ApiVersion::max_version, _) => return Ok(Change::AtMost(self.newest)),
            EventKind::TaggedFields(count) if self.outgoing.slack() > 0 && event.level() == 0 => {
                return Ok(Change::CountPadding(count));
            }
            EventKind::StructEnd(field)
                if self.outgoing.slack() > 0 && field.id() == FieldId::NONE =>
            {
                return Ok(Change::Pad(event.decoder.remaining() as usize));
            }
            _ => {}
        }
        match (self.redirect.decide(event, open, route)?, &policy.rules) {
            (Change::None, Some(rules)) => {
                (rules.decide)(&mut self.filter, event, open, self.version, rules)
            }
            // The field has come twice, and only one field of padding can take its place.
            (Change::RemoveTagged(field), _) if self.outgoing.slack() > 0 => {
                let (kind, offset) = (ErrorKind::TagOrder { tag: 0 }, event.span().start as u32);
                Err(StopReason::Malformed(Error { kind, offset, field }))
            }
            (change, _) => Ok(change),
        }
    }

    /// Writes the program's value to the open bytes of the pipe, and then the gateway's change, which overrules it.
    #[inline]
    pub(super) fn apply(
        &mut self,
        value: Option<Value<'_>>,
        change: Change,
        pipe: &mut Pipe<'_>,
        host: &str,
    ) -> Result<(), StopReason> {
        if let Some(value) = value {
            value.with_bytes(|new| overwrite_end(pipe.open_mut(), new));
        }
        match change {
            Change::None => {}
            Change::Undecided => return Ok(()),
            Change::Byte(byte) => overwrite_end(pipe.open_mut(), &[byte]),
            Change::Zero => pipe.open_mut().fill(0),
            Change::Count(count) => self.count = Count::new(pipe, count),
            Change::LeaveOutApi | Change::LeaveOutTopic(_) if self.stays_held(pipe) => {
                self.removing = Removing::Element(
                    self.filter.list.unwrap_or(ApiVersionsResponse::api_keys.id()),
                );
                let is_flexible = self.is_flexible();
                self.outgoing.decrement(pipe, &mut self.count, is_flexible);
                return Ok(());
            }
            Change::LeaveOutApi => overwrite_end(pipe.open_mut(), &(-1_i16).to_be_bytes()),
            Change::LeaveOutTopic(len) | Change::Disguise(len) => {
                pipe.open_mut().iter_mut().rev().take(len).for_each(|byte| *byte = PLACEHOLDER);
                // Only in Metadata, the name follows an error code.
                if self.schema.api_key == ApiKey::METADATA {
                    overwrite_start(pipe, ErrorCode::None.code());
                }
            }
            Change::AtMost(most) => {
                if let Some(old) = pipe.open_mut().last_chunk_mut() {
                    *old = i16::from_wire(*old).min(most).to_be_bytes();
                }
            }
            Change::Leading(value) => overwrite_start(pipe, value),
            Change::Null => {
                let null: &[u8] = if self.is_flexible() { &[0] } else { &[0xff; 2] };
                self.outgoing.replace(pipe, &[null])?;
            }
            Change::Address(port) => self.write_address(pipe, host, port)?,
            Change::EmptyIfHarmless(_) if !self.can_shrink_without_zeros(pipe) => {}
            Change::Empty(field) | Change::EmptyIfHarmless(field) => {
                self.removing = Removing::AllElements(field);
                let empty: &[u8] = if self.is_flexible() { &[1] } else { &[0; 4] };
                self.outgoing.replace(pipe, &[empty])?;
            }
            Change::RemoveTagged(field) => {
                // The number of tagged fields has passed, so even a frame that is held cannot just shrink.
                self.outgoing.announce(pipe, 0)?;
                self.removing = Removing::AllElements(field);
                self.outgoing.replace(pipe, &[])?;
            }
            Change::Remove => self.outgoing.replace(pipe, &[])?,
            Change::CountPadding(count) => self.outgoing.write_varint(pipe, count + 1)?,
            Change::Pad(trailing) => self.begin_padding(pipe, trailing)?,
        }
        pipe.settle();
        Ok(())
    }

    /// Frees the open bytes of the pipe for more input, if they are being removed.
    pub(super) fn discard_removed(&mut self, pipe: &mut Pipe<'_>) -> Result<(), StopReason> {
        if self.is_removing() { self.outgoing.replace(pipe, &[]) } else { Ok(()) }
    }

    fn is_flexible(&self) -> bool {
        self.schema.is_flexible(self.version)
    }

    /// Returns `true` if the partitions of a Metadata response can be removed without being the cause of trailing zeros.
    fn can_shrink_without_zeros(&self, pipe: &Pipe<'_>) -> bool {
        self.stays_held(pipe) || self.is_flexible() || self.outgoing.slack() > 0
    }

    /// Returns `true` if no byte of the frame leaves before the end of a removal that begins now.
    fn stays_held(&self, pipe: &Pipe<'_>) -> bool {
        // Removed bytes free their space, so it is enough that the buffer has any.
        self.outgoing.is_held() && pipe.can_hold_more()
    }

    fn write_address(
        &mut self,
        pipe: &mut Pipe<'_>,
        host: &str,
        port: u16,
    ) -> Result<(), StopReason> {
        let len = i16::try_from(host.len()).map_err(|_| StopReason::TooLong)?;
        let (is_flexible, port) = (self.is_flexible(), i32::from(port).to_be_bytes());
        varint::with_bytes(len as u32 + 1, |compact| {
            let len = if is_flexible { compact } else { &len.to_be_bytes() };
            self.outgoing.replace(pipe, &[len, host.as_bytes(), &port])
        })
    }

    fn begin_padding(&mut self, pipe: &mut Pipe<'_>, trailing: usize) -> Result<(), StopReason> {
        self.redirect.left = 0;
        if !self.is_flexible() {
            return Ok(());
        }
        // The end of a message without tagged fields contains their number, 0.
        if !pipe.open_mut().is_empty() {
            self.outgoing.write_varint(pipe, 1)?;
        }
        self.outgoing.begin_tagged_padding(pipe, trailing)
    }
}

/// Overwrites the `i16` with which the open bytes begin.
fn overwrite_start(pipe: &mut Pipe<'_>, value: i16) {
    if let Some(old) = pipe.open_mut().first_chunk_mut() {
        *old = value.to_be_bytes();
    }
}

/// Overwrites the last bytes of `bytes`.
fn overwrite_end(bytes: &mut [u8], new: &[u8]) {
    bytes.iter_mut().rev().zip(new.iter().rev()).for_each(|(old, new)| *old = *new);
}
