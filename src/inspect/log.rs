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
#[derive(Clone, Copy, Debug)]
pub struct Log<'a> {
    bytes: &'a [u8],
    has_secrets: bool,
    /// Empty unless the batches are those of the metadata log.
    types: RecordTypes,
}

impl<'a> Log<'a> {
    /// Creates a log from the bytes of its batches.
    pub const fn new(bytes: &'a [u8]) -> Self {
        Self { bytes, has_secrets: false, types: &[] }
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
        let assumed = Self { types, ..self };
        if assumed.is_metadata() { assumed } else { self }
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

    /// Weighs the evidence that [`with_metadata`](Self::with_metadata) describes.
    fn is_metadata(&self) -> bool {
        let (mut known, mut unknown, mut foreign, mut longest) = (0_usize, 0_usize, 0_usize, 0);
        for batch in batches(self.bytes) {
            let is_control = batch.attributes().is_control();
            if !is_like_kraft(&batch) {
                foreign = foreign.saturating_add(batch.record_count().try_into().unwrap_or(0));
                continue;
            }
            for (key, value) in records(&batch).filter_map(|mut record| record.key_and_value()) {
                match (self.message_in(&batch, key, value), key, value) {
                    (Some(_), ..) if is_control => return true,
                    (Some(inner), ..) => (known, longest) = (known + 1, longest.max(inner.len())),
                    // A newer release may have written it.
                    (None, None, Some([Inner::FRAME_VERSION, _, _, _, ..])) => unknown += 1,
                    (None, ..) => foreign = foreign.saturating_add(1),
                }
            }
        }
        longest >= 12 && known >= foreign || known >= 3 && unknown == 0 && foreign == 0
    }
}

impl Section<'_> {
    /// Returns the log for a field of this message with records. Here the topic tells if they are metadata.
    pub(super) fn log<'r>(&self, bytes: &'r [u8]) -> Log<'r> {
        let types = if self.types.is_empty() || !self.is_of_kraft() { &[] } else { self.types };
        Log { bytes, has_secrets: self.has_secrets, types }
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
