//! Checks the batches in a frame: checksums, decompression, counts, decoding in pieces, control records,
//! and encoding them again.

use crate::body::same_bytes;
use kafka_codec::Error;
use kafka_codec::inspect::{Framing, Subject};
use kafka_codec::record::{
    Batch, BatchRebuilder, Batches, Compression, ControlRecord, LegacyBuilder, LegacyMessage,
    LegacyOptions, RecordBatch, RecordDecoder, RecordEvent, TimestampType,
};
use kafka_codec::schema::{MessageSchema, Role};
use kafka_codec_cli::records::{decompress, fields};
use serde_json::Value as Json;
use std::collections::BTreeSet;

/// Checks the records of a body, and compares their kinds with those in the line.
///
/// # Errors
/// The first difference.
pub(crate) fn check(
    message: &'static MessageSchema,
    version: i16,
    bytes: &[u8],
    said: Option<&Json>,
) -> Result<(), String> {
    let subject = Subject::new(message, version, Framing::Body, bytes);
    let subject = subject.map_err(|error| error.to_string())?;
    let mut kinds = BTreeSet::new();
    for field in fields(&subject) {
        check_field(field.bytes, message.role, &mut kinds)
            .map_err(|what| format!("records at byte 0x{:04x}: {what}", field.start))?;
    }
    let Some(said) = said else {
        return match kinds.is_empty() {
            true => Ok(()),
            false => Err(format!("the line says nothing of the batches {kinds:?}")),
        };
    };
    let said: Option<BTreeSet<String>> = said
        .as_array()
        .and_then(|kinds| kinds.iter().map(|k| k.as_str().map(str::to_owned)).collect());
    match said {
        Some(said) if said == kinds => Ok(()),
        Some(said) => Err(format!("the batches are {kinds:?}, not {said:?}")),
        None => Err("the batches of the line are malformed".into()),
    }
}

fn check_field(bytes: &[u8], role: Role, kinds: &mut BTreeSet<String>) -> Result<(), String> {
    let is_from_broker = role == Role::Response;
    for (index, batch) in Batches::new(bytes).enumerate() {
        let batch = batch.map_err(|error| error.to_string())?;
        let named = |what: String| format!("batch {index}: {what}");
        match &batch {
            Batch::Records(records) => check_batch(records).map_err(named)?,
            Batch::Legacy(message) => check_message(message, is_from_broker).map_err(named)?,
            // Brokers truncate responses at a number of bytes.
            Batch::Incomplete(_) if is_from_broker => continue,
            _ => return Err(named("is not whole".into())),
        }
        kinds.insert(kind(&batch));
    }
    Ok(())
}

fn check_batch(batch: &RecordBatch<'_>) -> Result<(), String> {
    let say = |error: Error| error.to_string();
    batch.verify_crc().map_err(say)?;
    let batch = &batch.without_crc_checks();
    let inner = match batch.compression() {
        Compression::None => batch.body().to_vec(),
        _ => decompress(&Batch::Records(*batch)).map_err(say)?,
    };
    let (mut count, mut last, mut newest) = (0, None, None);
    for record in batch.records_in(&inner).map_err(say)? {
        let record = record.map_err(say)?;
        if last.is_some_and(|last| record.offset <= last) {
            return Err(format!("offset {} does not grow", record.offset));
        }
        (count, last) = (count + 1, Some(record.offset));
        newest = newest.max(Some(record.timestamp));
        if batch.attributes().is_control() {
            let control = ControlRecord::decode(&record).map_err(say)?;
            control.decode_value().map_err(say)?;
        }
    }
    if count != batch.record_count() {
        return Err(format!("{count} records, not {}", batch.record_count()));
    }
    // Compaction can remove the last record of a batch, but does not change the last offset in its
    // header.
    if last.is_some_and(|last| last > batch.last_offset()) {
        return Err("a record follows the last offset".into());
    }
    if newest.is_some_and(|newest| newest > batch.max_timestamp()) {
        return Err("a record is newer than the batch".into());
    }
    // Decoding the decompressed batch in pieces, and encoding it again, must give the same result.
    let mut plain = vec![0xa5; batch.bytes().len() - batch.body().len() + inner.len()];
    let len = batch.decompress_into(&mut plain).map_err(say)?;
    let plain = plain.get(..len).unwrap_or(&[]);
    // `count_in_pieces` verifies the checksum of this copy.
    let copy = RecordBatch::decode(plain).map_err(say)?.without_crc_checks();
    let again = build(&copy).map_err(say)?;
    same_bytes("built again", &again, plain)?;
    if batch.compression() == Compression::None {
        same_bytes("not compressed", plain, batch.bytes())?;
    }
    for size in [1, 7, 1 << 20] {
        let counted = count_in_pieces(plain, size).map_err(say)?;
        if counted != count {
            return Err(format!("{counted} records in pieces of {size}, not {count}"));
        }
    }
    check_codec(batch, plain)
}

fn build(batch: &RecordBatch<'_>) -> Result<Vec<u8>, Error> {
    let mut out = vec![0xa5; batch.bytes().len()];
    let mut builder = BatchRebuilder::new(&mut out, &batch.header())?;
    for record in batch.records()?.with_own_timestamps() {
        builder.append(&record?)?;
    }
    let len = builder.finish();
    out.truncate(len);
    Ok(out)
}

fn count_in_pieces(bytes: &[u8], size: usize) -> Result<i32, Error> {
    let (mut decoder, mut count) = (RecordDecoder::new(), 0);
    for mut piece in bytes.chunks(size) {
        while let Some(event) = decoder.next(&mut piece)? {
            count += i32::from(event == RecordEvent::RecordEnd);
        }
    }
    // The decoder may verify the checksum of a batch only on the next call.
    while decoder.next(&mut &[][..])?.is_some() {}
    Ok(count)
}

/// Checks that compressing and decompressing the batch gives the same bytes.
fn check_codec(batch: &RecordBatch<'_>, plain: &[u8]) -> Result<(), String> {
    let say = |error: Error| error.to_string();
    if batch.compression() == Compression::None {
        return Ok(());
    }
    let mut packed = vec![0xa5; plain.len() * 2 + (1 << 10)];
    let len = RecordBatch::decode(plain)
        .and_then(|plain| {
            plain.without_crc_checks().compress_into(batch.compression(), &mut packed)
        })
        .map_err(say)?;
    let again = RecordBatch::decode(packed.get(..len).unwrap_or(&[])).map_err(say)?;
    let mut out = vec![0xa5; plain.len()];
    let len = again.decompress_into(&mut out).map_err(say)?;
    same_bytes("compressed and decompressed", out.get(..len).unwrap_or(&[]), plain)
}

/// Checks a message, and the messages inside it. Only checks their offsets if `has_offsets` is `true`:
/// producers may write any offsets, often 0 for all messages, and brokers replace them.
fn check_message(message: &LegacyMessage<'_>, has_offsets: bool) -> Result<(), String> {
    let say = |error: Error| error.to_string();
    // A wrong checksum explains a fault of decompression, so it comes first.
    message.verify_crc().map_err(say)?;
    if message.compression() == Compression::None {
        return rebuild(message);
    }
    let inner = decompress(&Batch::Legacy(*message)).map_err(say)?;
    let mut last = None;
    for inner in message.without_crc_checks().messages_in(&inner).map_err(say)? {
        let inner = inner.map_err(say)?;
        inner.verify_crc().map_err(say)?;
        if has_offsets && last.is_some_and(|last| inner.offset <= last) {
            return Err(format!("offset {} does not grow", inner.offset));
        }
        last = Some(inner.offset);
    }
    if has_offsets && last != Some(message.offset) {
        return Err(format!("the last offset is {last:?}, not {}", message.offset));
    }
    // Checks the messages again with the offsets that are stored in the wrapper.
    Batches::new(&inner).try_for_each(|inner| match inner.map_err(say)? {
        Batch::Legacy(message) => rebuild(&message),
        other => Err(format!("{other:?} in a wrapper")),
    })
}

/// Checks that an uncompressed message is encoded to the same bytes again.
fn rebuild(message: &LegacyMessage<'_>) -> Result<(), String> {
    let options = LegacyOptions {
        magic: message.magic,
        timestamp_type: match message.magic {
            0 => TimestampType::CreateTime,
            _ => message.attributes.timestamp_type(),
        },
        ..LegacyOptions::default()
    };
    let mut out = vec![0xa5; message.bytes().len()];
    let build = |out: &mut [u8]| {
        let mut builder = LegacyBuilder::new(out, options)?;
        builder.append_with_offset(&message.record())?;
        Ok(builder.finish())
    };
    let len = build(&mut out).map_err(|error: Error| error.to_string())?;
    same_bytes("built again", out.get(..len).unwrap_or(&[]), message.bytes())
}

/// Returns the kind of a batch as captures name it: `m<magic>/<compression>`, then `/idem` or `/txn`, then
/// `/ctl`.
fn kind(batch: &Batch<'_>) -> String {
    match batch {
        Batch::Records(batch) => {
            let attributes = batch.attributes();
            let producer = match () {
                () if attributes.is_transactional() => "/txn",
                () if batch.has_producer_id() => "/idem",
                () => "",
            };
            let control = if attributes.is_control() { "/ctl" } else { "" };
            format!("m2/{}{producer}{control}", batch.compression())
        }
        Batch::Legacy(message) => format!("m{}/{}", message.magic, message.compression()),
        _ => "incomplete".into(),
    }
}
