//! Decodes the header of a request as brokers do, which accept any bytes as its client id.

use super::RequestHeader;
use crate::error::Result;
use crate::message::{Message, Reading};
use crate::schema::Kind;
use crate::wire::{AnyVersion, Context, Mode, Reader};

/// Decodes the header of this version at the start of `frame`. Returns it and the bytes after it.
///
/// Unlike [`Message::decode_prefix`], it accepts a client id that is not UTF-8.
pub(crate) fn decode_request_header(
    version: i16,
    frame: &[u8],
) -> Result<(RequestHeader<'_>, &[u8])> {
    let cx = Context::of_message(&RequestHeader::SCHEMA, Mode::default(), version)?;
    let mut reader = Reader::new(frame);
    let mut ids = Reading::begin::<AnyVersion, RequestHeader<'_>>(&mut reader, cx);
    let header = RequestHeader {
        request_api_key: ids.next::<AnyVersion, _>(),
        request_api_version: ids.next::<AnyVersion, _>(),
        correlation_id: ids.next::<AnyVersion, _>(),
        client_id: read_client_id(&mut reader, cx),
        unknown_tagged_fields: Reading::begin::<AnyVersion, RequestHeader<'_>>(&mut reader, cx)
            .unknown_tagged_fields(),
    };
    reader.error(frame).map_or(Ok((header, reader.rest())), Err)
}

/// Reads the client id, or returns its default if this version lacks it.
fn read_client_id<'a>(reader: &mut Reader<'a>, cx: Context) -> Option<&'a str> {
    let field = RequestHeader::client_id.id();
    let row = RequestHeader::SCHEMA.body.fields().get(usize::from(field.index()))?;
    if !row.versions().contains(cx.version()) {
        return RequestHeader::default().client_id;
    }
    reader.payload(Kind::Str, cx.of(row), field).map(client_id_text)
}

/// Returns a client id up to its first byte that is not UTF-8.
pub(super) fn client_id_text(bytes: &[u8]) -> &str {
    // Most programs link `from_utf8` anyway, but not `utf8_chunks`.
    let valid = |len| str::from_utf8(bytes.get(..len)?).ok();
    str::from_utf8(bytes).unwrap_or_else(|error| valid(error.valid_up_to()).unwrap_or(""))
}
