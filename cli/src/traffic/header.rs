//! The header of a request, with all bytes of its client id.

use kafka_codec::frame::RequestHeader;
use kafka_codec::{Decoder, EventKind, Message as _, Result};
use std::borrow::Cow;

/// The client id in a header, and the bytes after that header.
pub(super) struct Header<'a> {
    /// Bytes that are not UTF-8 are replaced, as in the logs of brokers. The codec's own header ends the id before them, so it
    /// would not tell such clients apart.
    pub(super) client_id: Option<Cow<'a, str>>,
    pub(super) body: &'a [u8],
}

impl<'a> Header<'a> {
    /// Reads the header of this version at the start of `frame`.
    pub(super) fn read(version: i16, frame: &'a [u8]) -> Result<Self> {
        let mut decoder = Decoder::new(&RequestHeader::SCHEMA, version, frame.len())?;
        let mut header = Self { client_id: None, body: frame };
        while let Some(event) = decoder.next(&mut header.body)? {
            if let Some(chunk) = event.get(RequestHeader::client_id) {
                header.client_id = Some(String::from_utf8_lossy(chunk.bytes));
            } else if let EventKind::StructEnd(_) = event.kind {
                break;
            }
        }
        Ok(header)
    }
}
