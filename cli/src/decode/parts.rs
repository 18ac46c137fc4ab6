//! Cuts a log into parts of whole batches, while it is read.

use crate::input::{AHEAD, Source};
use kafka_codec::record::{BATCH_HEADER_LEN, Batch, Batches, RecordBatch};
use kafka_codec_cli::records::{self, LONGEST};
use std::ops::Range;

/// The place of the length in a batch. It counts the bytes after itself.
const LENGTH: Range<usize> = 8..12;
/// The place of the format in a batch.
const MAGIC: usize = 16;

/// The next bytes of a log to print.
pub(super) struct Part {
    /// The number of bytes, from the first one of the source.
    pub(super) len: usize,
    /// The reason why no part follows.
    pub(super) end: Option<End>,
}

/// The end of a log.
pub(super) enum End {
    /// The input ends, after this number of zeros.
    Padding(u64),
    /// The next batch cannot be found, for this reason.
    Fault(String),
}

/// Reads the next part into `source`, whose first byte has the offset `start` in the log.
pub(super) fn next(source: &mut Source, start: u64) -> Part {
    let mut wanted = AHEAD;
    loop {
        let is_slow = !source.gather(wanted);
        let bytes = source.arrived();
        if source.is_ended() {
            let len = records::without_padding(bytes).len();
            return Part { len, end: Some(End::Padding((bytes.len() - len) as u64)) };
        }
        // The tree draws the last batch differently, so a batch waits for the start of the next one if that comes soon.
        let len = whole_len(&bytes[..bytes.len() - if is_slow { 0 } else { LENGTH.end }]);
        let (rest, at) = (&bytes[len..], start + len as u64);
        let stop = |fault| Part { len, end: Some(End::Fault(fault)) };
        let need = match Batches::new(rest).next() {
            Some(Ok(Batch::Incomplete(batch))) => batch.present.saturating_add(batch.missing),
            None | Some(Ok(_)) => rest.len(),
            Some(Err(_)) if is_slow && len > 0 => return Part { len, end: None },
            Some(Err(_)) => {
                let fault = records::fault(rest, at).unwrap_or_default();
                return match skip_zeros(source, len) {
                    Some(zeros) => Part { len, end: Some(End::Padding(zeros)) },
                    None => stop(fault),
                };
            }
        };
        if len > 0 {
            return Part { len, end: None };
        }
        if is_slow {
            source.wait();
        } else if let Some(doubt) = doubt(rest, need) {
            let (at, says) = (at + LENGTH.start as u64, need - LENGTH.end);
            return stop(format!(
                "records, byte 0x{at:04x}: the length says {says} bytes, but {doubt}"
            ));
        } else {
            wanted = need + LENGTH.end;
        }
    }
}

/// Returns the size of the whole batches at the start of `bytes`.
fn whole_len(bytes: &[u8]) -> usize {
    let (mut batches, mut len) = (Batches::new(bytes), 0);
    while let Some(Ok(Batch::Records(_) | Batch::Legacy(_))) = batches.next() {
        len = bytes.len() - batches.rest().len();
    }
    len
}

/// Drops the zeros after the first `len` bytes, and returns their number if they reach to the end of the input.
fn skip_zeros(source: &mut Source, len: usize) -> Option<u64> {
    let mut count = 0;
    while records::is_zero(&source.arrived()[len..]) {
        count += (source.arrived().len() - len) as u64;
        source.truncate(len);
        if source.is_ended() {
            return Some(count);
        }
        source.wait();
    }
    None
}

/// Returns a reason not to read the `need` bytes of the long batch that begins with `bytes`. A damaged length would
/// otherwise load the batches after it into memory.
fn doubt(bytes: &[u8], need: usize) -> Option<String> {
    if need > LONGEST {
        Some(format!("no batch of more than {} MiB is read", LONGEST >> 20))
    } else if !matches!(bytes.get(MAGIC), Some(0..=2)) {
        Some("no batch begins here".to_owned())
    } else {
        true_length(bytes).map(|length| format!("the batch ends after {length}"))
    }
}

/// Returns the length with which the checksum of the first batch is right, if another batch follows at that length.
fn true_length(bytes: &[u8]) -> Option<usize> {
    /// Each try computes a checksum. Records hardly ever look like the next batch.
    const TRIES: usize = 8;
    let offset = i64::from_be_bytes(*bytes.first_chunk()?);
    let is_next = |end: &usize| {
        let Ok((next, _)) = RecordBatch::decode_prefix(&bytes[*end..]) else { return false };
        next.base_offset().checked_sub(offset).is_some_and(|delta| u32::try_from(delta).is_ok())
    };
    (BATCH_HEADER_LEN..bytes.len()).filter(is_next).take(TRIES).find_map(|end| {
        let (mut batch, length) = (bytes[..end].to_vec(), end - LENGTH.end);
        batch[LENGTH].copy_from_slice(&(length as u32).to_be_bytes());
        records::are_in(&batch).then_some(length)
    })
}
