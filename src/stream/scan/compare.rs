//! Compares a [`Scan`] with the [`Decoder`]. Only tests and fuzz targets contain this.

use super::{Scan, Step, Then, outline};
use crate::api::{
    fetch::FetchResponse,
    list_offsets::ListOffsetsResponse,
    metadata::{MetadataResponse, MetadataResponsePartition, MetadataResponseTopic},
    produce::{PartitionProduceResponse, ProduceResponse},
    sasl_authenticate::SaslAuthenticateResponse,
    sasl_handshake::SaslHandshakeResponse,
};
use crate::error::Result;
use crate::message::Message;
use crate::schema::{FieldId, MessageSchema};
use crate::stream::{Decoder, EventKind};
use std::vec::Vec;

macro_rules! responses {
    ($($message:ident $version:literal $(only $wanted:expr)?),*) => {
        [$((&$message::SCHEMA, $version, outline!($message<'_>, $version $(, only $wanted)?))),*]
    };
}

/// The responses that connections scan, with their versions and steps. The last two return only some fields.
pub(super) const RESPONSES: [(&MessageSchema, i16, &[Step]); 8] = responses!(
    ProduceResponse 7, FetchResponse 6, ListOffsetsResponse 2, MetadataResponse 5,
    SaslHandshakeResponse 1, SaslAuthenticateResponse 1,
    ProduceResponse 7 only &[PartitionProduceResponse::base_offset.id(), ProduceResponse::throttle_time_ms.id()],
    MetadataResponse 5 only &[MetadataResponsePartition::leader_id.id()]
);

/// A field with its number, length or count, which is -1 for null, and the bytes that follow a length.
type Item = (FieldId, i64, Vec<u8>);

/// Reads `body` as one of the responses that connections scan, in chunks of the `sizes` in turn. Returns `true` if it is valid.
///
/// # Panics
/// Panics if a scan has other fields, values or errors than a decoder.
#[cfg_attr(not(fuzzing), allow(unreachable_pub, reason = "only fuzz targets get it"))]
pub fn compare_scan(response: u8, body: &[u8], sizes: &[u8]) -> bool {
    let (mut scanned, mut decoded) = (Vec::new(), Vec::new());
    let Some(&(message, version, steps)) = RESPONSES.get(usize::from(response) % RESPONSES.len())
    else {
        unreachable!()
    };
    let result = decode(message, version, body, &mut decoded);
    decoded.retain(|(field, ..)| steps.iter().any(|step| step.field == *field && step.is_wanted));
    assert_eq!(scan(steps, body, sizes, &mut scanned), result);
    assert_eq!(scanned, decoded);
    result.is_ok()
}

fn scan(steps: &'static [Step], body: &[u8], sizes: &[u8], items: &mut Vec<Item>) -> Result<()> {
    let (mut scan, mut rest) = (Scan::new(steps), body);
    let mut sizes = sizes.iter().cycle();
    while !scan.is_done() {
        let size = sizes.next().map_or(usize::MAX, |size| usize::from(*size) + 1);
        let mut chunk = rest.split_off(..size.min(rest.len())).unwrap_or_default();
        let (end, beyond) = ((body.len() - rest.len()) as u32, rest.len() as u32);
        loop {
            if let Some((.., bytes)) = items.last_mut().filter(|item| is_length(steps, item.0)) {
                bytes.extend(scan.take(&mut chunk, usize::MAX));
            }
            let Some(field) = scan.next(&mut chunk, end, beyond)? else { break };
            let value = match field {
                _ if field == MetadataResponseTopic::is_internal => i64::from(scan.value() != 0),
                _ if is_length(steps, field) => scan.value().max(-1),
                _ => scan.value(),
            };
            items.push((field, value, Vec::new()));
        }
        assert!(scan.is_done() || chunk.is_empty() && beyond > 0, "the scan is stuck");
    }
    Ok(())
}

fn is_length(steps: &[Step], field: FieldId) -> bool {
    steps.iter().any(|step| step.field == field && !matches!(step.then, Then::Nothing))
}

fn decode(
    message: &MessageSchema,
    version: i16,
    mut body: &[u8],
    items: &mut Vec<Item>,
) -> Result<()> {
    let mut decoder = Decoder::new(message, version, body.len())?;
    let mut array = FieldId::NONE;
    while let Some(event) = decoder.next(&mut body)? {
        let field = event.kind.field().unwrap_or(FieldId::NONE);
        let (value, bytes) = match event.kind {
            // To a scan, the elements of an array of numbers are its payload.
            EventKind::I32(_, element) if field == array => {
                items.last_mut().into_iter().for_each(|item| item.2.extend(element.to_be_bytes()));
                continue;
            }
            EventKind::Array(_, count) => {
                array = field;
                (count.into(), &[][..])
            }
            EventKind::Null(_) => (-1, &[][..]),
            EventKind::Bool(_, value) => (value.into(), &[][..]),
            EventKind::I16(_, value) => (value.into(), &[][..]),
            EventKind::I32(_, value) => (value.into(), &[][..]),
            EventKind::I64(_, value) => (value, &[][..]),
            EventKind::Str(_, chunk)
            | EventKind::Bytes(_, chunk)
            | EventKind::Records(_, chunk) => (chunk.total().into(), chunk.bytes),
            _ => continue,
        };
        items.push((field, value, bytes.into()));
    }
    decoder.finish()
}
