//! Valid messages with any content, for property tests and fuzzing.
//!
//! With the feature `proptest`, [`bodies`] returns a strategy that generates encoded messages. The following test draws
//! Metadata requests and responses from all of their versions:
//!
#![cfg_attr(feature = "proptest", doc = "```")]
#![cfg_attr(not(feature = "proptest"), doc = "```ignore")]
//! use kafka_codec::api::metadata::{MetadataRequest, MetadataResponse};
//! use kafka_codec::{Message, arbitrary};
//! use proptest::prelude::*;
//!
//! proptest! {
//!     # /*
//!     #[test]
//!     # */
//!     fn my_proxy_copies_messages(body in arbitrary::bodies(&[MetadataRequest::SCHEMA, MetadataResponse::SCHEMA])) {
//!         # let my_proxy = |bytes: &[u8]| bytes.to_vec();
//!         prop_assert_eq!(my_proxy(&body.bytes), body.bytes);
//!     }
//! }
//! # my_proxy_copies_messages();
//! ```
//!
//! Pass [`MESSAGES`](crate::api::MESSAGES) for all messages of Kafka. Other test frameworks and fuzzers can call [`body`]
//! with any bytes.
//!
//! [`captures`] generates values of your own [`capture!`](crate::capture!) structs, within their capacities.
#![cfg_attr(
    not(all(feature = "proptest", feature = "registry")),
    allow(rustdoc::broken_intra_doc_links)
)]

// `strategy` adapts the generator in this file to proptest. `captured` builds a strategy from the bounds of a capture,
// and `content` has the values that it generates.

#[cfg(feature = "proptest")]
mod captured;
#[cfg(feature = "proptest")]
mod content;
#[cfg(feature = "proptest")]
mod strategy;

#[cfg(feature = "proptest")]
pub use captured::captures;
#[cfg(feature = "proptest")]
pub use strategy::{Body, bodies};

use crate::error::Result;
use crate::message::Uuid;
use crate::record::{BatchBuilder, BatchOptions, Record};
use crate::schema::{FieldId, FieldSchema, Kind, MessageSchema, StructSchema};
use crate::stream::{Encoder, Value};

/// Writes a valid body to the start of `buffer`, and returns its size in bytes.
///
/// The same `choices` give the same body, and fewer or smaller bytes a simpler one: after their end, numbers are 0, and
/// strings and arrays empty. The content is what Kafka's schema allows. It need not make sense to a broker.
///
/// Strict decoding accepts the body, so encoding it again gives the same bytes.
///
/// # Errors
/// - [`ErrorKind::UnsupportedVersion`](crate::ErrorKind::UnsupportedVersion) if the message does not have this version.
/// - [`ErrorKind::BufferTooSmall`](crate::ErrorKind::BufferTooSmall) with a size that `buffer` should have.
pub fn body(
    message: &MessageSchema,
    version: i16,
    choices: &[u8],
    buffer: &mut [u8],
) -> Result<usize> {
    let mut encoder = Encoder::new(message, version, buffer)?;
    let is_flexible = message.is_flexible(version);
    Choices { rest: choices, is_flexible }.structure(&mut encoder, message.body)?;
    encoder.finish()
}

struct Choices<'c> {
    rest: &'c [u8],
    is_flexible: bool,
}

/// Characters of one to four bytes, among them some that JSON escapes.
const CHARACTERS: [char; 8] = ['a', '0', '"', '\\', '\0', 'é', '€', '😀'];
/// The largest number of characters or elements. Compact lengths from 127 on take two bytes.
const LONGEST: usize = 130;

impl<'c> Choices<'c> {
    fn next(&mut self) -> u8 {
        let Some((first, rest)) = self.rest.split_first() else { return 0 };
        self.rest = rest;
        *first
    }

    /// Returns `true` with a chance of 1 to `n`, and never after the end of the choices.
    fn one_in(&mut self, n: u8) -> bool {
        self.next() % n == n - 1
    }

    fn take(&mut self, len: usize) -> &'c [u8] {
        let (bytes, rest) = self.rest.split_at_checked(len).unwrap_or((self.rest, &[]));
        self.rest = rest;
        bytes
    }

    /// Returns a length that is small most of the time.
    fn len(&mut self) -> usize {
        match self.next() {
            long @ 250.. => LONGEST - usize::from(u8::MAX - long),
            short => usize::from(short % 8),
        }
    }

    /// Returns a small number, a limit, or any number of this many bytes.
    fn number(&mut self, size: u8) -> i64 {
        let max = i64::MAX >> (i64::BITS - 8 * u32::from(size.clamp(1, 8)));
        match self.next() {
            small @ ..200 => i64::from(small / 2),
            200..210 => max,
            210..220 => -max - 1,
            220..230 => -1,
            _ => {
                self.take(size.into()).iter().fold(0, |number, byte| number << 8 | i64::from(*byte))
            }
        }
    }

    fn structure(&mut self, encoder: &mut Encoder<'_>, of: &StructSchema) -> Result<()> {
        // The encoder takes tagged fields after all others.
        for is_tagged in [false, true] {
            for (row, index) in of.fields().iter().zip(0..) {
                if row.tag().is_some() == is_tagged
                    && row.versions().contains(encoder.version())
                    && (!is_tagged || self.one_in(2))
                {
                    self.field(encoder, of, row, of.field_id(index))?;
                }
            }
        }
        if self.is_flexible && self.one_in(8) {
            // Larger than all tags of Kafka.
            let tag = 1_000 + self.number(2).unsigned_abs() as u32;
            let len = self.len();
            encoder.put_tag(tag, self.take(len))?;
        }
        Ok(())
    }

    fn field(
        &mut self,
        encoder: &mut Encoder<'_>,
        of: &StructSchema,
        row: &FieldSchema,
        id: FieldId,
    ) -> Result<()> {
        if row.nullable().contains(encoder.version()) && self.one_in(4) {
            return encoder.put_null(id);
        }
        if !row.is_array() {
            return self.value(encoder, of, row, id);
        }
        encoder.begin_array(id)?;
        // Long arrays of structures would only take time.
        let len = if row.kind() == Kind::Struct { self.len() % 4 } else { self.len() };
        for _ in 0..len {
            self.value(encoder, of, row, id)?;
        }
        encoder.end_array()
    }

    /// Writes a value, or an element of an array.
    fn value(
        &mut self,
        encoder: &mut Encoder<'_>,
        of: &StructSchema,
        row: &FieldSchema,
        id: FieldId,
    ) -> Result<()> {
        let (kind, mut buffer) = (row.kind(), [0; 4 * LONGEST]);
        let number = if kind.size() == 0 { 0 } else { self.number(kind.size()) };
        let value = match kind {
            Kind::Struct => {
                encoder.begin_struct(id)?;
                if let Some(child) = of.child(row) {
                    self.structure(encoder, child)?;
                }
                return encoder.end_struct();
            }
            Kind::Bool => Value::Bool(number % 2 != 0),
            Kind::I8 => Value::I8(number as i8),
            Kind::I16 => Value::I16(number as i16),
            Kind::U16 => Value::U16(number as u16),
            Kind::I32 => Value::I32(number as i32),
            Kind::U32 => Value::U32(number as u32),
            Kind::I64 => Value::I64(number),
            Kind::F64 => Value::F64(f64::from_bits(number as u64)),
            Kind::Uuid => Value::Uuid(Uuid((u128::from(number as u64) << 32).to_be_bytes())),
            Kind::Str => Value::Str(self.text(&mut buffer)),
            Kind::Bytes => {
                let len = self.len();
                Value::Bytes(self.take(len))
            }
            Kind::Records => Value::Records(self.batch(&mut buffer)?),
        };
        encoder.put_value(id, value)
    }

    fn text<'b>(&mut self, buffer: &'b mut [u8]) -> &'b str {
        let (mut len, first) = (0, usize::from(self.next()));
        for character in CHARACTERS.iter().cycle().skip(first % 8).take(self.len()) {
            let Some(out) = buffer.get_mut(len..len + 4) else { break };
            len += character.encode_utf8(out).len();
        }
        core::str::from_utf8(buffer.get(..len).unwrap_or(&[])).unwrap_or("")
    }

    /// Builds a batch of some records.
    fn batch<'b>(&mut self, buffer: &'b mut [u8]) -> Result<&'b [u8]> {
        let mut builder = BatchBuilder::new(buffer, BatchOptions::default())?;
        for _ in 0..self.len() % 4 {
            let (key, value) = (self.len() % 8, self.len());
            builder.append(&Record {
                timestamp: self.number(4),
                key: Some(self.take(key)),
                value: Some(self.take(value)),
                ..Record::default()
            })?;
        }
        let len = builder.finish();
        Ok(buffer.get(..len).unwrap_or(&[]))
    }
}
