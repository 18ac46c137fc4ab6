//! The generated content of a field, and how it is encoded.

use crate::error::Result;
use crate::record::{BatchBuilder, BatchOptions, Record};
use crate::schema::FieldId;
use crate::stream::{Encoder, Value};
use std::string::String;
use std::vec::Vec;

/// The content of a field, or of an element of an array.
#[derive(Clone, Debug)]
pub(super) enum Content {
    /// A tagged field that is not in the message.
    Omitted,
    Null,
    /// A number, `bool` or UUID.
    Fixed(Value<'static>),
    /// A string, bytes or records.
    Payload(Vec<u8>),
    Array(Vec<Content>),
    Struct(Vec<(FieldId, Content)>),
    /// `count` tagged fields with consecutive tags from `first` on, which share `bytes` evenly.
    UnknownTags {
        first: u32,
        count: usize,
        bytes: Vec<u8>,
    },
}

impl Content {
    /// Returns a string of at most `capacity` bytes. ASCII replaces the characters that do not fit, so that strings
    /// can be full.
    pub(super) fn text(characters: &[char], capacity: usize) -> Self {
        let mut text = String::new();
        for &character in characters {
            match capacity - text.len() {
                0 => break,
                room => text.push(if character.len_utf8() <= room { character } else { 'a' }),
            }
        }
        Self::Payload(text.into_bytes())
    }

    /// Returns a batch of up to `1 + more` records that is at most as long as `bytes`, and takes its values from them.
    /// Returns empty records if not even one record fits.
    pub(super) fn batch(bytes: &[u8], more: usize) -> Self {
        let mut buffer = std::vec![0; bytes.len()];
        let mut len = 0;
        if let Ok(mut builder) = BatchBuilder::new(&mut buffer, BatchOptions::default()) {
            for left in (1..=1 + more).rev() {
                // Each record gets the longest value that fits into its share of the remaining bytes.
                let share = builder.remaining() / left;
                let record = (0..share)
                    .rev()
                    .map(|len| Record { value: bytes.get(..len), ..Record::default() })
                    .find(|record| builder.record_len(record).is_ok_and(|len| len <= share));
                if let Some(record) = record {
                    // Never fails, since the record fits.
                    _ = builder.append(&record);
                }
            }
            if !builder.is_empty() {
                len = builder.finish();
            }
        }
        buffer.truncate(len);
        Self::Payload(buffer)
    }

    /// Encodes `fields` into the structure that `encoder` is writing.
    pub(super) fn put_fields(fields: &[(FieldId, Self)], encoder: &mut Encoder<'_>) -> Result<()> {
        fields.iter().try_for_each(|(field, content)| content.put(encoder, *field))
    }

    fn put(&self, encoder: &mut Encoder<'_>, field: FieldId) -> Result<()> {
        match self {
            Self::Omitted => Ok(()),
            Self::Null => encoder.put_null(field),
            Self::Fixed(value) => encoder.put_value(field, *value),
            Self::Payload(bytes) => {
                encoder.begin_payload(field, bytes.len() as u32)?;
                encoder.push(bytes)
            }
            Self::Array(elements) => {
                encoder.begin_array(field)?;
                elements.iter().try_for_each(|element| element.put(encoder, field))?;
                encoder.end_array()
            }
            Self::Struct(fields) => {
                encoder.begin_struct(field)?;
                Self::put_fields(fields, encoder)?;
                encoder.end_struct()
            }
            Self::UnknownTags { first, count, bytes } => {
                let mut values = bytes.chunks(bytes.len().div_ceil(*count.max(&1)).max(1));
                (*first..first + *count as u32)
                    .try_for_each(|tag| encoder.put_tag(tag, values.next().unwrap_or_default()))
            }
        }
    }
}
