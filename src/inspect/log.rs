//! Consecutive batches, and the records of KRaft in them.

use super::batch::{self, Form, Parts};
use super::seen::Seen;
use super::{Inner, Section};
use crate::api::fetch::FetchableTopicResponse;
use crate::api::fetch_snapshot::response::TopicSnapshot;
use crate::record::{Batch, Compression, Record, RecordBatch};
use crate::schema::{ApiKey, MessageSchema};
use crate::stream::EventKind;
use core::ops::Range;

/// The types of metadata records with their schemas, such as `api::cluster_metadata::RECORD_TYPES`. Types are below
/// 128.
pub type RecordTypes = &'static [(u8, MessageSchema)];

/// Consecutive batches, such as a log segment or a snapshot, with the options for printing them.
///
/// [`Secrets`](super::Secrets) in metadata records are masked, unless [`with_secrets`](Self::with_secrets) is called.
/// Records that are not decoded, such as those of a newer version or in an incomplete batch, are not searched.
#[derive(Clone, Copy)]
pub struct Log<'a> {
    bytes: &'a [u8],
    has_secrets: bool,
    /// Empty unless the batches are those of the metadata log.
    types: RecordTypes,
    pub(super) place: Place,
}

// Leaves out the bytes, which may contain a password.
impl core::fmt::Debug for Log<'_> {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        write!(f, "Log({} bytes)", self.bytes.len())
    }
}

impl<'a> Log<'a> {
    /// Creates a log from the bytes of its batches.
    pub const fn new(bytes: &'a [u8]) -> Self {
        Self { bytes, has_secrets: false, types: &[], place: Place::WHOLE }
    }

    /// Prints secrets too, instead of masking them.
    pub const fn with_secrets(self) -> Self {
        Self { has_secrets: true, ..self }
    }

    /// Prints the fields of these metadata records, if the batches are from `__cluster_metadata` or a snapshot of it.
    ///
    /// Batches do not contain the name of their topic, and an application can write a value that is a valid record
    /// too. So one of the following has to hold:
    /// - A control record is one of KRaft.
    /// - A value of at least 12 bytes is exactly a metadata record, and such records are not outnumbered by those
    ///   that no controller writes.
    /// - There are at least three values, and all of them are metadata records.
    pub fn with_metadata(self, types: RecordTypes) -> Self {
        self.with_evidence(types, &mut Evidence::default())
    }

    /// Adds the records to `evidence`, and prints the fields of these metadata records if all evidence speaks for that.
    pub(super) fn with_evidence(self, types: RecordTypes, evidence: &mut Evidence) -> Self {
        let assumed = Self { types, ..self };
        evidence.add(&assumed);
        if evidence.is_metadata() { assumed } else { self }
    }

    /// Makes the batches a part of a longer log.
    pub(super) const fn at(self, place: Place) -> Self {
        Self { place, ..self }
    }

    /// Returns the bytes of the batches.
    pub const fn bytes(&self) -> &'a [u8] {
        self.bytes
    }

    /// Returns the message in the value of a record in `batch`, if it is a metadata record or a control record of
    /// KRaft. Returns `None` for other records, and if the type or the version is unknown.
    pub fn message_in<'v>(
        &self,
        batch: &RecordBatch<'_>,
        key: Option<&'v [u8]>,
        value: Option<&'v [u8]>,
    ) -> Option<Inner<'v>> {
        if !is_like_kraft(batch) {
            return None;
        }
        let inner = match (batch.attributes().is_control(), key) {
            (true, _) => Inner::of_control(&Record { key, value, ..Record::default() })?,
            (false, None) => Inner::of_metadata(self.types, value?)?,
            (false, Some(_)) => return None,
        };
        Some(if self.has_secrets { inner.with_secrets() } else { inner })
    }

    /// Returns the messages in the key and in the value of a record, whether of KRaft or of a coordinator.
    pub(super) fn messages_in<'v>(
        &self,
        batch: Option<&RecordBatch<'_>>,
        key: Option<&'v [u8]>,
        value: Option<&'v [u8]>,
    ) -> [Option<Inner<'v>>; 2] {
        match Inner::of_record(key, value) {
            Some((key, value)) => [Some(key), value],
            None => [None, batch.and_then(|batch| self.message_in(batch, key, value))],
        }
    }

    /// Calls `each` with the byte range of every masked secret in `batch`, counted from the start of its records.
    pub(super) fn secrets_in(&self, batch: &RecordBatch<'_>, each: &mut dyn FnMut(Range<u32>)) {
        if self.has_secrets || self.types.is_empty() {
            return;
        }
        records(batch).for_each(|record| self.secrets_in_record(batch, record, each));
    }

    /// Calls `each` with the byte range of every masked secret in a record, whose length has already been read.
    pub(super) fn secrets_in_record(
        &self,
        batch: &RecordBatch<'_>,
        mut record: Parts<'_>,
        each: &mut dyn FnMut(Range<u32>),
    ) {
        let inner =
            record.key_and_value().and_then(|(key, value)| self.message_in(batch, key, value));
        let Some(body) = inner.and_then(|inner| inner.subject().sections().body) else { return };
        let Ok(mut decoder) = body.decoder() else { return };
        let (start, mut input) = (record.at - body.bytes.len() as u32, body.bytes);
        let mut secrets = body.secrets();
        while let Ok(Some(event)) = decoder.next(&mut input)
            && let Some(seen) = Seen::new(&event, &mut secrets)
        {
            if let Some(secret) = seen.secret() {
                each(start + secret.start..start + secret.end);
            }
        }
    }

    /// Returns `true` if some of `bytes`, which are batches of this log, are a masked secret.
    pub(super) fn masks(&self, bytes: &[u8]) -> bool {
        let mut is_found = false;
        for batch in batches(bytes) {
            self.secrets_in(&batch, &mut |_| is_found = true);
        }
        is_found
    }
}

/// The place of batches in a log that is printed in parts.
#[derive(Clone, Copy, Debug)]
pub(super) struct Place {
    /// The byte offset of the first batch.
    pub(super) start: u64,
    /// The number of batches before the first one.
    pub(super) index: u64,
    pub(super) is_first: bool,
    pub(super) is_last: bool,
    /// The size of all parts in bytes, if it is known.
    pub(super) log_len: Option<u32>,
}

impl Place {
    /// The place of the only part.
    pub(super) const WHOLE: Self =
        Self { start: 0, index: 0, is_first: true, is_last: true, log_len: None };
}

/// The evidence that [`Log::with_metadata`] describes.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Evidence {
    has_control: bool,
    /// The number of metadata records.
    known: usize,
    /// The size of the longest metadata record.
    longest: u32,
    /// `true` if a value may be a metadata record of a newer release.
    has_unknown: bool,
    /// The number of records that no controller writes.
    foreign: usize,
}

impl Evidence {
    fn add(&mut self, log: &Log<'_>) {
        for batch in batches(log.bytes) {
            if self.has_control {
                return;
            }
            if !is_like_kraft(&batch) {
                let count = batch.record_count().try_into().unwrap_or(0);
                self.foreign = self.foreign.saturating_add(count);
                continue;
            }
            for (key, value) in records(&batch).filter_map(|mut record| record.key_and_value()) {
                match (log.message_in(&batch, key, value), key, value) {
                    (Some(_), ..) if batch.attributes().is_control() => self.has_control = true,
                    (Some(inner), ..) => {
                        self.known = self.known.saturating_add(1);
                        self.longest = self.longest.max(inner.len());
                    }
                    (None, None, Some([Inner::FRAME_VERSION, _, _, _, ..])) => {
                        self.has_unknown = true;
                    }
                    (None, ..) => self.foreign = self.foreign.saturating_add(1),
                }
            }
        }
    }

    const fn is_metadata(&self) -> bool {
        let Self { has_control, known, longest, has_unknown, foreign } = *self;
        has_control
            || longest >= 12 && known >= foreign
            || known >= 3 && !has_unknown && foreign == 0
    }
}

impl Section<'_> {
    /// Returns the log for a field of this message with records. Here the topic tells if they are metadata.
    pub(super) fn log<'r>(&self, bytes: &'r [u8]) -> Log<'r> {
        let types = if self.types.is_empty() || !self.is_of_kraft() { &[] } else { self.types };
        Log { bytes, has_secrets: self.has_secrets, types, place: Place::WHOLE }
    }

    /// Returns `true` if this is a response with the records of `__cluster_metadata`. It has no other topic then.
    fn is_of_kraft(&self) -> bool {
        const NAME: &[u8] = b"__cluster_metadata";
        const ID: [u8; 16] = 1_u128.to_be_bytes();
        if !matches!(self.message.api_key, ApiKey::FETCH | ApiKey::FETCH_SNAPSHOT) {
            return false;
        }
        let Ok(mut decoder) = self.decoder() else { return false };
        let mut input = self.bytes;
        while let Ok(Some(event)) = decoder.next(&mut input) {
            match event.kind {
                EventKind::Str(FetchableTopicResponse::topic | TopicSnapshot::name, name) => {
                    return name.bytes == NAME;
                }
                EventKind::Uuid(FetchableTopicResponse::topic_id, id) => return id.0 == ID,
                _ => {}
            }
        }
        false
    }
}

/// Returns `true` if KRaft could have written the batch. It has no producer id, and never compresses.
fn is_like_kraft(batch: &RecordBatch<'_>) -> bool {
    batch.header().producer_id == -1 && batch.compression() == Compression::None
}

/// Returns the complete batches of magic 2.
fn batches(bytes: &[u8]) -> impl Iterator<Item = RecordBatch<'_>> {
    batch::entries(bytes).filter_map(|entry| match entry.form {
        Form::Whole(Batch::Records(batch)) => Some(batch),
        _ => None,
    })
}

/// Returns the records in a batch without compression. Like the tree, goes on after a malformed one.
fn records<'a>(batch: &RecordBatch<'a>) -> impl Iterator<Item = Parts<'a>> {
    let mut rest = Parts { at: 0, rest: batch.body() };
    core::iter::from_fn(move || rest.record())
}
