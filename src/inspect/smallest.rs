//! The smallest valid example of a message.
//!
//! Numbers are 0, booleans `false`, uuids zero, and strings and bytes empty. Each array has one element.
//! Nullable fields are not null. Records are one empty batch. There are no tagged fields.

use super::{Error, ErrorKind, MessageSchema, Result, Role};
use crate::api::header::{RequestHeader, ResponseHeader};
use crate::message::Message;
use crate::schema::{Kind, StructSchema};
use crate::wire::{AnyVersion, Context, Extent, Mode, WriteStatus, Writer};

/// A batch of magic 2 without records.
#[rustfmt::skip]
pub(super) const EMPTY_BATCH: [u8; 61] = [
    0, 0, 0, 0, 0, 0, 0, 0, // base offset
    0, 0, 0, 49,            // length of what follows
    0, 0, 0, 0,             // partition leader epoch
    2,                      // magic
    0x59, 0x5f, 0xb7, 0xdd, // CRC-32C of what follows
    0, 0,                   // attributes
    0, 0, 0, 0,             // last offset delta
    0, 0, 0, 0, 0, 0, 0, 0, // base timestamp
    0, 0, 0, 0, 0, 0, 0, 0, // max timestamp
    0, 0, 0, 0, 0, 0, 0, 0, // producer id
    0, 0,                   // producer epoch
    0, 0, 0, 0,             // base sequence
    0, 0, 0, 0,             // record count
];

/// Writes the smallest example of a body to the start of `buffer`. Returns its size in bytes.
///
/// # Errors
/// - [`ErrorKind::UnsupportedVersion`] if the message does not have this version.
/// - [`ErrorKind::BufferTooSmall`] with the size that `buffer` should have.
pub fn smallest(message: &MessageSchema, version: i16, buffer: &mut [u8]) -> Result<usize> {
    let cx = Context::of_message(message, Mode::Strict, version)?;
    let room = WriteStatus::of(buffer);
    let mut writer = Writer::new(buffer, &room);
    structure(message.body, cx, &mut writer);
    writer.finish()
}

/// Writes the smallest example of a message, with size and header, to the start of `buffer`. Returns the
/// number of bytes.
///
/// The header contains correlation id 0 and an empty client id.
///
/// # Errors
/// The errors of [`smallest`], and [`ErrorKind::UnknownApi`] if the message is neither a request nor a
/// response.
pub fn smallest_frame(message: &MessageSchema, version: i16, buffer: &mut [u8]) -> Result<usize> {
    let cx = Context::of_message(message, Mode::Strict, version)?;
    let Some(header_version) = message.header_version(version) else {
        return Err(Error::new(ErrorKind::UnknownApi { api_key: message.api_key }, 0));
    };
    let (request, response) = (
        RequestHeader {
            request_api_key: message.api_key.0,
            request_api_version: version,
            client_id: Some(""),
            ..Default::default()
        },
        ResponseHeader::default(),
    );
    let header_len = match message.role {
        Role::Response => response.encoded_len(header_version)?,
        _ => request.encoded_len(header_version)?,
    };
    let room = WriteStatus::of(&[]);
    let mut counter = Writer::new(&mut [], &room);
    structure(message.body, cx, &mut counter);
    let size = header_len + counter.position();

    let room = WriteStatus::of(buffer);
    let mut writer = Writer::new(buffer, &room);
    writer.fixed((size as i32).to_be_bytes());
    if let Some(out) = writer.take(header_len) {
        match message.role {
            Role::Response => response.encode(header_version, out)?,
            _ => request.encode(header_version, out)?,
        };
    }
    structure(message.body, cx, &mut writer);
    writer.finish()
}

/// Writes a structure and the structures in it. The recursion is as deep as the schema.
fn structure(of: &StructSchema, cx: Context, writer: &mut Writer<'_>) {
    for (row, index) in of.fields().iter().zip(0..) {
        if !row.in_line(cx.version()) {
            continue;
        }
        let (id, kind) = (of.field_id(index), row.kind());
        let mut cx = cx.of(row);
        if row.is_array() {
            writer.length::<AnyVersion>(Extent::of(kind, true), Some(1), cx, id);
            cx = cx.element();
        }
        match kind {
            Kind::Struct => {
                if cx.is_nullable() {
                    writer.fixed([1]);
                }
                if let Some(child) = of.child(row) {
                    structure(child, cx.element(), writer);
                }
            }
            Kind::Str | Kind::Bytes => {
                writer.length::<AnyVersion>(Extent::of(kind, false), Some(0), cx, id)
            }
            Kind::Records => {
                writer.length::<AnyVersion>(Extent::BYTES, Some(EMPTY_BATCH.len()), cx, id);
                writer.put(&EMPTY_BATCH);
            }
            _ => writer.put([0; 16].get(..usize::from(kind.size())).unwrap_or(&[])),
        }
    }
    if cx.is_flexible() {
        writer.uvarint(0);
    }
}
