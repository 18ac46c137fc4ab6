//! Overwrites values in a message without encoding it again.

use crate::error::{Error, ErrorKind, Result};
use crate::schema::MessageSchema;
use crate::stream::{Decoder, Event, Value};
use core::ops::Range;

/// Replaces numbers, `bool`s and [`Uuid`](crate::Uuid)s in a message, in its own buffer.
///
/// Calls `replace` with each event. `replace` returns the new value, or `None` to keep the old one. For
/// values whose length changes, use [`transcode`](crate::transcode()), which writes to another buffer.
///
/// ```
/// use kafka_codec::api::metadata::{MetadataResponse, MetadataResponseBroker};
/// use kafka_codec::{Array, Message, patch};
///
/// # fn main() -> kafka_codec::Result<()> {
/// let response = MetadataResponse {
///     brokers: Array::Items(&[MetadataResponseBroker { port: 9092, ..Default::default() }]),
///     ..Default::default()
/// };
/// let mut body = [0; 64];
/// let len = response.encode(13, &mut body)?;
///
/// patch(&MetadataResponse::SCHEMA, 13, &mut body[..len], |event| {
///     event.get(MetadataResponseBroker::port).map(|_| 19_092.into())
/// })?;
/// let response = MetadataResponse::decode(13, &body[..len])?;
/// assert_eq!(response.brokers.get(0).unwrap().port, 19092);
/// # Ok(())
/// # }
/// ```
///
/// # Errors
/// - The first error in the bytes.
/// - [`ErrorKind::FieldType`] if the new value has another type than the old one, or a type without a fixed
///   size.
/// - [`ErrorKind::TagAtDefault`] if the new value is the default of a tagged field. Such a field would have
///   to be omitted.
///
/// After an error, the values before it are already replaced.
///
/// The check for defaults does not cover a tagged field that is a structure. If you set all fields of such a structure
/// to their defaults, `patch` succeeds, but a decoder in [`Mode::Strict`](crate::Mode::Strict) refuses the result.
pub fn patch<'v>(
    schema: &MessageSchema,
    version: i16,
    body: &mut [u8],
    mut replace: impl FnMut(&Event<'_, '_>) -> Option<Value<'v>>,
) -> Result<()> {
    let mut decoder = Decoder::new(schema, version, body.len())?;
    loop {
        let mut input = body.get(decoder.position()..).unwrap_or(&[]);
        let Some(event) = decoder.next(&mut input)? else { return Ok(()) };
        if let Some(value) = replace(&event) {
            let place = place_for(&value, &event)?;
            let old = body.get_mut(place).unwrap_or_default();
            value.with_bytes(|new| old.iter_mut().zip(new).for_each(|(old, new)| *old = *new));
        }
    }
}

/// Returns the range of bytes that `value` has to overwrite, or an error if it cannot replace the value of
/// the event.
pub(crate) fn place_for(value: &Value<'_>, event: &Event<'_, '_>) -> Result<Range<usize>> {
    let size = usize::from(value.kind().size());
    // The span of a tagged field begins with its tag and size.
    let end = event.span().end;
    let start = end.saturating_sub(size);
    let fail = |kind| Err(Error { kind, offset: start as u32, field: event.field() });

    if event.kind.fixed_kind() != Some(value.kind()) {
        return fail(ErrorKind::FieldType);
    }
    if let Some(row) = event.decoder.tagged_row()
        && let Some(tag) = row.tag()
        && value.is_default_of(row)
    {
        return fail(ErrorKind::TagAtDefault { tag: tag.into() });
    }
    Ok(start..end)
}
