//! Batches as text: the bytes and what they contain, one event in each line.

use super::{batches, decompress};
use crate::hex;
use crate::path::Path;
use kafka_codec::inspect::{Log, MASK, Secrets, Subject};
use kafka_codec::record::{
    Batch, Compression, LegacyMessage, RecordBatch, RecordDecoder, RecordEvent,
};
use kafka_codec::{Chunk, Decoder};
use std::fmt::{self, Write as _};

/// Writes lines that begin with offsets. Offsets in decompressed bytes count from the first decompressed
/// byte, and are in braces.
struct Lines<'o> {
    out: &'o mut String,
    log: &'o Log<'o>,
    base: usize,
    indent: usize,
    is_inner: bool,
}

/// Writes the events of batches to `out`. `base` is the offset that is printed for the first byte.
///
/// # Errors
/// None, as writing to a string does not fail.
pub fn events(bytes: &[u8], base: usize, indent: usize, out: &mut String) -> fmt::Result {
    events_of_log(&Log::new(bytes), base, indent, out)
}

/// Does the same as [`events`], with the options of `log`.
///
/// # Errors
/// None, as writing to a string does not fail.
pub fn events_of_log(log: &Log<'_>, base: usize, indent: usize, out: &mut String) -> fmt::Result {
    let bytes = log.bytes();
    let mut lines = Lines { out, log, base, indent, is_inner: false };
    for (start, batch) in batches(bytes) {
        let bytes = bytes.get(start..).unwrap_or(&[]);
        lines.base = base + start;
        match batch {
            Batch::Records(batch) => lines.batch(&batch)?,
            Batch::Legacy(message) => lines.message(&message)?,
            Batch::Incomplete(incomplete) => {
                let missing = incomplete.missing;
                let text = format!("incomplete batch: {missing} bytes are missing");
                lines.line(0..bytes.len(), 0, &text)?;
            }
            _ => {}
        }
    }
    Ok(())
}

impl Lines<'_> {
    fn line(&mut self, at: std::ops::Range<usize>, more: usize, text: &str) -> fmt::Result {
        let (start, end) = (at.start + self.base, at.end + self.base);
        let indent = self.indent + more;
        match self.is_inner {
            true => write!(self.out, "{{0x{start:04x}..0x{end:04x}}}")?,
            false => write!(self.out, "0x{start:04x}..0x{end:04x}  ")?,
        }
        writeln!(self.out, "{:indent$}{text}", "")
    }

    /// Returns the lines for the decompressed bytes of a batch.
    fn decompressed(&mut self) -> Lines<'_> {
        Lines { out: self.out, log: self.log, base: 0, indent: self.indent + 2, is_inner: true }
    }

    fn batch(&mut self, batch: &RecordBatch<'_>) -> fmt::Result {
        self.walk(batch.bytes())?;
        if batch.compression() == Compression::None {
            return Ok(());
        }
        match decompress(&Batch::Records(*batch)) {
            Ok(inner) => self.inner(batch, &inner),
            Err(error) => self.line(0..0, 2, &format!("not decompressed: {error}")),
        }
    }

    /// Writes the events of the records in a compressed batch.
    fn inner(&mut self, batch: &RecordBatch<'_>, inner: &[u8]) -> fmt::Result {
        // Rebuilds the batch without compression, so that the decoder returns its records.
        let mut plain = vec![0; batch.bytes().len() - batch.body().len() + inner.len()];
        let Ok(len) = batch.decompress_into(&mut plain) else { return Ok(()) };
        plain.truncate(len);
        let mut lines = self.decompressed();
        lines.walk(&plain)
    }

    /// Writes the events of a batch, or only those of its records if it has been decompressed.
    fn walk(&mut self, bytes: &[u8]) -> fmt::Result {
        let header_len = kafka_codec::record::BATCH_HEADER_LEN;
        let (mut decoder, mut input) = (RecordDecoder::new(), bytes);
        let batch = RecordBatch::decode(bytes).ok().filter(|_| !self.is_inner);
        let mut key = None;
        loop {
            let start = bytes.len() - input.len();
            let event = decoder.next(&mut input);
            let mut at = start..bytes.len() - input.len();
            if self.is_inner {
                at = at.start.saturating_sub(header_len)..at.end.saturating_sub(header_len);
            }
            match event {
                Ok(Some(RecordEvent::Batch(_) | RecordEvent::BatchEnd(_))) if self.is_inner => {}
                Ok(Some(event)) => {
                    if let RecordEvent::Key(chunk) = event {
                        key = chunk.map(|chunk| chunk.bytes);
                    }
                    if let (RecordEvent::Value(Some(value)), Some(batch)) = (event, &batch)
                        && let Some(inner) = self.log.message_in(batch, key, Some(value.bytes))
                    {
                        self.value(at, &inner.subject())?;
                        continue;
                    }
                    let (more, text) = shown(&event, bytes);
                    self.line(at, more, &text)?;
                }
                Ok(None) => return Ok(()),
                Err(error) => return self.line(at, 2, &format!("fault: {}", error.kind)),
            }
        }
    }

    /// Writes the events of the message at the end of a value.
    fn value(&mut self, at: std::ops::Range<usize>, subject: &Subject<'_>) -> fmt::Result {
        let (message, version, mut input) = (subject.message(), subject.version(), subject.bytes());
        let start = at.end - input.len();
        self.line(at, 4, &format!("value {} v{version}", message.name()))?;
        let Ok(mut decoder) = Decoder::new(message, version, input.len()) else { return Ok(()) };
        let (mut path, mut secrets) = (Path::new(message.body), Secrets::new());
        while let Ok(Some(event)) = decoder.next(&mut input) {
            let (name, span) = (path.step(&event), event.span());
            let colon = if name.is_empty() { "" } else { ": " };
            let text = match secrets.find(&event.kind) && !subject.shows_secrets() {
                true => format!("{name}{colon}{MASK}"),
                false => format!("{name}{colon}{}", event.kind),
            };
            self.line(
                start + span.start..start + span.end,
                6 + usize::from(event.level()) * 2,
                &text,
            )?;
        }
        Ok(())
    }

    fn message(&mut self, message: &LegacyMessage<'_>) -> fmt::Result {
        let verdict = if message.verify_crc().is_ok() { "right" } else { "wrong" };
        let text = format!("{}, crc {verdict}", message_text(message));
        self.line(0..message.bytes().len(), 0, &text)?;
        if message.compression() == Compression::None {
            return Ok(());
        }
        let inner = match decompress(&Batch::Legacy(*message)) {
            Ok(inner) => inner,
            Err(error) => return self.line(0..0, 2, &format!("not decompressed: {error}")),
        };
        let mut at = 0;
        let mut lines = self.decompressed();
        for result in message.messages_in(&inner).into_iter().flatten() {
            match result {
                Ok(message) => {
                    let end = at + message.bytes().len();
                    lines.line(at..end, 0, &message_text(&message))?;
                    at = end;
                }
                Err(error) => return lines.line(at..at, 0, &format!("fault: {error}")),
            }
        }
        Ok(())
    }
}

fn message_text(message: &LegacyMessage<'_>) -> String {
    let LegacyMessage { magic, offset, timestamp, key, value, .. } = message;
    let codec = match message.compression() {
        Compression::None => String::new(),
        codec => format!(" {codec}"),
    };
    let (key, value) = (bytes(*key), bytes(*value));
    format!("message magic {magic}{codec} offset {offset} time {timestamp} key {key} value {value}")
}

/// Returns the indentation below the batch, and the text of an event.
fn shown(event: &RecordEvent<'_>, batch: &[u8]) -> (usize, String) {
    match event {
        RecordEvent::Batch(_) => match RecordBatch::decode(batch) {
            Ok(batch) => (0, batch.to_string()),
            Err(_) => (0, "batch".into()),
        },
        RecordEvent::Compressed(chunk) => (2, format!("compressed {}", chunk.bytes.len())),
        RecordEvent::Record(record) => {
            (2, format!("record {} time {}", record.offset, record.timestamp))
        }
        RecordEvent::Key(chunk) => (4, format!("key {}", of_chunk(chunk))),
        RecordEvent::Value(chunk) => (4, format!("value {}", of_chunk(chunk))),
        RecordEvent::Headers { count } => (4, format!("headers: {count}")),
        RecordEvent::HeaderKey(chunk) => {
            (6, format!("key {:?}", String::from_utf8_lossy(chunk.bytes)))
        }
        RecordEvent::HeaderValue(chunk) => (6, format!("value {}", of_chunk(chunk))),
        RecordEvent::RecordEnd => (2, "end of record".into()),
        RecordEvent::BatchEnd(verdict) => match verdict.check() {
            Ok(()) => (0, format!("end of batch: crc 0x{:08x} right", verdict.expected)),
            Err(_) => (
                0,
                format!(
                    "end of batch: crc 0x{:08x} wrong, it is 0x{:08x}",
                    verdict.expected, verdict.computed
                ),
            ),
        },
        other => (0, format!("{other:?}")),
    }
}

fn of_chunk(chunk: &Option<Chunk<'_>>) -> String {
    bytes(chunk.map(|chunk| chunk.bytes))
}

fn bytes(bytes: Option<&[u8]>) -> String {
    bytes.map_or("null".into(), |bytes| match bytes {
        [] => "empty".into(),
        bytes => hex::print(bytes),
    })
}
