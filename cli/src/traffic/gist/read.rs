//! Reads the gist of a message from its events.

use super::again;
use super::meaning::{self, Meaning};
use super::{Fault, Gist, Places, is_step};
use crate::traffic::topics::Topics;
use kafka_codec::schema::{MessageSchema, Role};
use kafka_codec::{ApiKey, Decoder, ErrorCode, EventKind, Uuid};
use std::borrow::Cow;

/// The values in the fields of a structure.
#[derive(Clone, Copy, Default)]
struct Scope<'i> {
    topic: Option<&'i [u8]>,
    topic_id: Option<Uuid>,
    partition: Option<i32>,
    offset: Option<i64>,
    high_watermark: i64,
    stable_offset: Option<i64>,
    /// The number of records, if the structure has a field for them.
    records: Option<u64>,
    error: i16,
    error_message: &'i [u8],
    /// `true` if the topic does not have to be added, since its partitions have been.
    is_shown: bool,
}

/// A walk through the events of a message.
struct Walk<'w, 'i> {
    gist: &'w mut Gist,
    topics: &'w mut Topics,
    is_response: bool,
    /// The structures that contain the present event. The first is outside of the message.
    scopes: [Scope<'i>; 8],
    depth: usize,
}

impl Gist {
    /// Reads a message. At the end of its body, `missing` bytes are missing.
    pub(in super::super) fn read(
        &mut self,
        schema: Option<&'static MessageSchema>,
        version: i16,
        body: &[u8],
        missing: usize,
        topics: &mut Topics,
    ) {
        self.clear();
        let Some(schema) = schema else { return };
        let Ok(mut decoder) = Decoder::new(schema, version, body.len() + missing) else { return };
        let is_response = schema.role == Role::Response;
        let scopes = Default::default();
        let mut walk = Walk { gist: self, topics, is_response, scopes, depth: 0 };
        let mut input = body;
        while let Ok(Some(event)) = decoder.next(&mut input) {
            match event.kind {
                EventKind::Struct(_) => walk.begin(),
                EventKind::StructEnd(_) => walk.end(),
                kind => {
                    if let Some(meaning) = meaning::of(event.field()) {
                        walk.value(meaning, kind);
                    }
                }
            }
        }
        // A fault in a later field must not hide a refused login.
        if walk.depth > 0
            && matches!(schema.api_key, ApiKey::SASL_HANDSHAKE | ApiKey::SASL_AUTHENTICATE)
        {
            walk.end();
        }
        for fault in &mut self.errors {
            fault.is_step = is_step(schema.api_key, fault.code);
        }
        self.malformed = if missing > 0 { decoder.error() } else { decoder.finish().err() };
    }
}

impl<'i> Walk<'_, 'i> {
    fn begin(&mut self) {
        self.depth += 1;
        if let Some(scope) = self.scopes.get_mut(self.depth) {
            *scope = Scope::default();
        }
    }

    /// Adds what a structure says about its topic or partition.
    fn end(&mut self) {
        let Self { gist, topics, scopes, depth, .. } = self;
        let scope = scopes.get(*depth).copied().unwrap_or_default();
        if let (Some(id), Some(name)) = (scope.topic_id, scope.topic) {
            topics.learn(id, &String::from_utf8_lossy(name));
        }
        let is_place =
            scope.partition.is_some() || scope.topic.is_some() || scope.topic_id.is_some();
        let topic = topic(scopes, *depth, topics).filter(|_| is_place);
        if let (Some(offset), Some(0), Some(topic), Some(partition)) =
            (scope.stable_offset, scope.records, &topic, scope.partition)
            && offset < scope.high_watermark
        {
            gist.transactions.push((format!("{topic}-{partition}"), offset));
        }
        if scope.error != 0 {
            let message = String::from_utf8_lossy(scope.error_message);
            let fault = gist.fault(ErrorCode::from_code(scope.error), &message);
            if let Some(topic) = topic {
                fault.places.add(&topic, scope.partition, None);
            }
        } else if let Some(topic) = topic
            && !scope.is_shown
            && scope.records != Some(0)
        {
            gist.places.add(&topic, scope.partition, scope.offset);
        }
        *depth = depth.saturating_sub(1);
        if let Some(parent) = scopes.get_mut(*depth) {
            parent.is_shown |= is_place;
        }
    }

    fn value(&mut self, meaning: Meaning, kind: EventKind<'i>) {
        let Self { gist, topics, scopes, depth, is_response } = self;
        let Some(scope) = scopes.get_mut(*depth) else { return };
        let bytes = match kind {
            EventKind::Str(_, chunk) => chunk.whole().unwrap_or_default(),
            _ => &[],
        };
        let text = || String::from_utf8_lossy(bytes);
        match (meaning, kind) {
            (Meaning::Topic, _) => scope.topic = Some(bytes).filter(|name| !name.is_empty()),
            (Meaning::TopicId, EventKind::Uuid(_, id)) => {
                scope.topic_id = Some(id).filter(|id| *id != Uuid::ZERO);
                gist.topic_ids.extend(scope.topic_id);
            }
            (Meaning::Partition, EventKind::I32(_, partition)) => scope.partition = Some(partition),
            (Meaning::Offset, EventKind::I64(_, offset @ 0..)) => scope.offset = Some(offset),
            (Meaning::Records, EventKind::Records(_, chunk)) => {
                let (before, earlier) = (gist.records.count, gist.opaque.take());
                let first = gist.add_records(chunk, *is_response);
                // A partition without records is left out, which one with unreadable records must not be.
                scope.records = Some(gist.records.count - before).filter(|_| gist.opaque.is_none());
                gist.opaque = gist.opaque.or(earlier);
                // Producers count offsets from 0.
                scope.offset = first.filter(|_| *is_response);
                let partition = scope.partition;
                if !*is_response && let Some(topic) = topic(scopes, *depth, topics) {
                    gist.batches.extend(again::fingerprints(&topic, partition, chunk.bytes));
                }
            }
            (Meaning::Records, EventKind::Null(_)) => scope.records = Some(0),
            (Meaning::HighWatermark, EventKind::I64(_, offset)) => scope.high_watermark = offset,
            (Meaning::StableOffset, EventKind::I64(_, offset @ 0..)) => {
                scope.stable_offset = Some(offset);
            }
            (Meaning::Error, EventKind::I16(_, code)) if code != 0 => scope.error = code,
            (Meaning::ErrorMessage, _) => scope.error_message = bytes,
            (Meaning::Partitions, EventKind::I32(_, partition)) => {
                scope.is_shown = true;
                if let Some(topic) = topic(scopes, *depth, topics) {
                    gist.places.add(&topic, Some(partition), None);
                }
            }
            (Meaning::Topics, EventKind::Str(..)) => gist.places.add(&text(), None, None),
            _ => gist.value(meaning, kind, &text()),
        }
    }
}

/// Returns the name of the topic to which a structure at `depth` belongs, or its id if the name is unknown.
fn topic<'t>(scopes: &[Scope<'t>], depth: usize, topics: &'t Topics) -> Option<Cow<'t, str>> {
    let mut outwards = scopes.get(..=depth)?.iter().rev();
    let scope = outwards.find(|scope| scope.topic.is_some() || scope.topic_id.is_some())?;
    if let Some(name) = scope.topic {
        return Some(String::from_utf8_lossy(name));
    }
    Some(topics.label(scope.topic_id?))
}

impl Gist {
    /// Adds a value that applies to the whole message.
    fn value(&mut self, meaning: Meaning, kind: EventKind<'_>, text: &str) {
        match (meaning, kind) {
            (Meaning::Group, _) => add(&mut self.group, text),
            (Meaning::Member, _) => add(&mut self.member, text),
            (Meaning::Instance, _) => add(&mut self.instance, text),
            (Meaning::Reason, _) => add(&mut self.reason, text),
            (Meaning::Transaction, _) => add(&mut self.transaction, text),
            (Meaning::Name, _) => add(&mut self.details, text),
            (Meaning::Generation, EventKind::I32(_, generation)) => {
                self.generation = Some(generation)
            }
            (Meaning::SessionTimeout, EventKind::I32(_, millis)) => {
                self.session_timeout = Some(millis)
            }
            (Meaning::RebalanceTimeout, EventKind::I32(_, millis @ 0..)) => {
                self.rebalance_timeout = Some(millis)
            }
            (Meaning::Isolation, EventKind::I8(_, 1)) => self.is_isolated = true,
            (Meaning::Acks, EventKind::I16(_, 0)) => add(&mut self.details, "acks 0"),
            (Meaning::Committed, EventKind::Bool(_, true)) => add(&mut self.details, "commits"),
            (Meaning::Committed, EventKind::Bool(_, false)) => add(&mut self.details, "aborts"),
            (Meaning::Members, EventKind::Array(_, 1)) => add(&mut self.details, "leads 1 member"),
            (Meaning::Members, EventKind::Array(_, count @ 2..)) => {
                add(&mut self.details, &format!("leads {count} members"));
            }
            (Meaning::Subscription, EventKind::Bytes(_, chunk)) => self.add_subscription(chunk),
            (Meaning::Assigned, EventKind::Array(..)) => self.is_assignment = true,
            (Meaning::Assignment, EventKind::Bytes(_, chunk)) => self.add_assignment(chunk),
            _ => {}
        }
    }

    /// Returns the fault with this code and message, and adds it if it is new.
    fn fault(&mut self, code: ErrorCode, message: &str) -> &mut Fault {
        let is_it = |fault: &Fault| fault.code == code && fault.message == message;
        let index = self.errors.iter().position(is_it).unwrap_or(self.errors.len());
        if index == self.errors.len() {
            self.errors.push(Fault {
                code,
                places: Places::default(),
                message: message.to_owned(),
                is_step: false,
            });
        }
        &mut self.errors[index]
    }
}

/// Adds a word to a text.
fn add(text: &mut String, word: &str) {
    if !text.is_empty() && !word.is_empty() {
        text.push(' ');
    }
    text.push_str(word);
}
