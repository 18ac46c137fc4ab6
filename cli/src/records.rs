//! Record batches: decompressed, found in a message, printed as events, and made from JSON.

mod events;
mod parse;

pub use events::events;
pub use parse::{Parser, parse};

use crate::{compressed, names};
use kafka_codec::inspect::{Log, Subject};
use kafka_codec::record::{BATCH_HEADER_LEN, Batch, Batches, Compression};
use kafka_codec::{Decoder, Error, EventKind, Mode};
use std::fmt;

/// The maximum size of a decompressed batch. This is a little more than 100 MB, the largest request that
/// Kafka accepts by default.
pub const LONGEST: usize = 128 << 20;

/// Decompresses the records or messages of a batch.
///
/// # Errors
/// If they are damaged, or larger than 128 MiB.
pub fn decompress(batch: &Batch<'_>) -> Result<Vec<u8>, Error> {
    let len = match batch {
        Batch::Records(batch) => batch.body().len(),
        Batch::Legacy(message) => message.bytes().len(),
        _ => 0,
    };
    compressed::to_vec(len, LONGEST, &mut |buffer| batch.decompress(buffer))
}

/// Calls `then` with the decompressed records or the error. Can be passed to `Tree::unpacked` of
/// `kafka_codec::inspect`.
///
/// # Errors
/// The errors of `then`.
pub fn unpack(
    batch: &Batch<'_>,
    then: &mut dyn FnMut(kafka_codec::Result<&[u8]>) -> fmt::Result,
) -> fmt::Result {
    match decompress(batch) {
        Ok(bytes) => then(Ok(&bytes)),
        Err(error) => then(Err(error)),
    }
}

/// Returns consecutive batches for printing. Secrets are masked, and the records of `__cluster_metadata` are decoded.
pub fn log(bytes: &[u8]) -> Log<'_> {
    Log::new(bytes).with_metadata(names::METADATA)
}

/// A field of records in a message.
pub struct Field<'b> {
    /// Offset of its first byte in the message.
    pub start: usize,
    /// The batches.
    pub bytes: &'b [u8],
}

/// Returns all fields of records in a message without header. Stops at the first fault.
pub fn fields<'b>(subject: &Subject<'b>) -> Vec<Field<'b>> {
    let (message, version, mut input) = (subject.message(), subject.version(), subject.bytes());
    let mut fields = Vec::new();
    let Ok(mut decoder) = Decoder::with_mode(Mode::Strict, message, version, input.len()) else {
        return fields;
    };
    while let Ok(Some(event)) = decoder.next(&mut input) {
        let end = event.span().end;
        if let EventKind::Records(_, chunk) = event.kind {
            fields.push(Field { start: end - chunk.bytes.len(), bytes: chunk.bytes });
        }
    }
    fields
}

/// Returns batches and their offsets in `bytes`. Stops at the first fault.
pub fn batches(bytes: &[u8]) -> impl Iterator<Item = (usize, Batch<'_>)> {
    let mut batches = Batches::new(bytes);
    std::iter::from_fn(move || {
        let start = bytes.len() - batches.rest().len();
        Some((start, batches.next()?.ok()?))
    })
}

/// Returns `true` if `bytes` begin with a batch whose checksum is right.
pub fn are_in(bytes: &[u8]) -> bool {
    match Batches::new(bytes).next() {
        Some(Ok(Batch::Records(batch))) => batch.verify_crc().is_ok(),
        Some(Ok(Batch::Legacy(message))) => message.verify_crc().is_ok(),
        _ => false,
    }
}

/// Returns a log segment without the zeros after its last batch, which it has if the broker preallocates files
/// (`log.preallocate`). Zeros that other bytes follow are kept, since they are a fault.
pub fn without_padding(segment: &[u8]) -> &[u8] {
    /// Fewer zeros can be the start of the offset of an incomplete batch.
    const FEWEST: usize = size_of::<i64>();
    let mut batches = Batches::new(segment);
    let mut rest = segment;
    while let Some(Ok(Batch::Records(_) | Batch::Legacy(_))) = batches.next() {
        rest = batches.rest();
    }
    let is_padding = rest.len() >= FEWEST && is_zero(rest);
    if is_padding { &segment[..segment.len() - rest.len()] } else { segment }
}

/// Returns `true` if all `bytes` are zero.
pub fn is_zero(bytes: &[u8]) -> bool {
    // A segment has up to 1 GiB of zeros. Comparing slices is fast even in a debug build.
    let zeros = [0; 4_096];
    bytes.chunks(zeros.len()).all(|chunk| zeros.starts_with(chunk))
}

/// Returns `true` if `bytes` are a log segment and no request. Unlike for [`are_in`], its first batch may be damaged, and a
/// preallocated one may have no batch yet.
pub fn is_segment(bytes: &[u8]) -> bool {
    // The upper half of an offset is 0, unlike the size of a frame.
    let has_batch =
        bytes.starts_with(&[0; 4]) && matches!(batches(bytes).next(), Some((_, Batch::Records(_))));
    has_batch
        || are_in(bytes)
        || bytes.len() > BATCH_HEADER_LEN && without_padding(bytes).is_empty()
}

/// Returns the batches that are compressed, and their offsets in `bytes`.
pub fn compressed(bytes: &[u8]) -> impl Iterator<Item = (usize, Batch<'_>)> {
    batches(bytes).filter(|(_, batch)| match batch {
        Batch::Records(batch) => batch.compression() != Compression::None,
        Batch::Legacy(message) => message.compression() != Compression::None,
        _ => false,
    })
}

/// Describes the first fault in `bytes`, which contain consecutive batches. `base` is the offset of their first byte.
pub fn fault(bytes: &[u8], base: u64) -> Option<String> {
    let at = |start: u64, Error { offset, kind, .. }| {
        format!("records, byte 0x{:04x}: {kind}", start + u64::from(offset))
    };
    let mut batches = Batches::new(bytes);
    loop {
        let start = base + (bytes.len() - batches.rest().len()) as u64;
        match batches.next()? {
            Err(error) => return Some(at(base, error)),
            Ok(Batch::Incomplete(incomplete)) => return Some(at(start, incomplete.into_error())),
            Ok(batch) => {
                if let Err(error) = check(&batch) {
                    return Some(match error {
                        Place::Here(error) => at(start, error),
                        Place::Inside(error) => {
                            format!("records, batch at 0x{start:04x}, decompressed, {error}")
                        }
                    });
                }
            }
        }
    }
}

/// An error, and the bytes in which its offset is.
enum Place {
    /// The offset counts from the first byte of the batch.
    Here(Error),
    /// The offset counts from the first decompressed byte.
    Inside(Error),
}

impl From<Error> for Place {
    fn from(error: Error) -> Self {
        Self::Here(error)
    }
}

/// Checks a batch and all records in it.
fn check(batch: &Batch<'_>) -> Result<(), Place> {
    match batch {
        Batch::Records(records) => {
            // A wrong checksum explains a fault of decompression, so it comes first.
            records.verify_crc()?;
            let records = records.without_crc_checks();
            if records.compression() == Compression::None {
                return records.records()?.try_for_each(|record| Ok(record.map(drop)?));
            }
            // Like Java, does not decompress a batch without records.
            let inner = if records.record_count() == 0 { Vec::new() } else { decompress(batch)? };
            let mut records = records.records_in(&inner)?;
            records.try_for_each(|record| record.map(drop).map_err(Place::Inside))
        }
        Batch::Legacy(message) => {
            message.verify_crc()?;
            if message.compression() == Compression::None {
                return Ok(());
            }
            let inner = decompress(batch)?;
            let mut messages =
                message.without_crc_checks().messages_in(&inner).map_err(Place::Inside)?;
            messages.try_for_each(|inner| inner?.verify_crc()).map_err(Place::Inside)
        }
        _ => Ok(()),
    }
}
