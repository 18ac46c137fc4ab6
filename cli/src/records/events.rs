//! Batches as text: the bytes and what they contain, one event in each line.

use super::{LONGEST, batches, decompress};
use crate::compressed;
use crate::hex::Hex;
use crate::path::Path;
use kafka_codec::inspect::{Log, MASK, Secrets, Subject};
use kafka_codec::record::{
    BATCH_HEADER_LEN, Batch, Compression, LegacyMessage, RecordBatch, RecordDecoder, RecordEvent,
};
use kafka_codec::{Chunk, Decoder};
use std::fmt::{self, Display, Write};
use std::ops::Range;

/// Writes lines that begin with offsets. Offsets in decompressed bytes count from the first decompressed
/// byte, and are in braces.
struct Lines<'o> {
    out: &'o mut dyn Write,
    log: &'o Log<'o>,
    base: u64,
    indent: usize,
    is_inner: bool,
}

/// Writes the events of batches to `out`. `base` is the offset that is printed for the first byte.
///
/// # Errors
/// The errors of `out`.
pub fn events(log: &Log<'_>, base: u64, indent: usize, out: &mut dyn Write) -> fmt::Result {
    let bytes = log.bytes();
    let mut lines = Lines { out, log, base, indent, is_inner: false };
    for (start, batch) in batches(bytes) {
        let bytes = bytes.get(start..).unwrap_or(&[]);
        lines.base = base + start as u64;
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
    fn line(&mut self, at: Range<usize>, more: usize, text: &dyn Display) -> fmt::Result {
        let (start, end) = (at.start as u64 + self.base, at.end as u64 + self.base);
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
        // Rebuilds the batch without compression, so that the decoder returns its records. `walk` has reported a wrong checksum.
        let limit = BATCH_HEADER_LEN + LONGEST;
        match compressed::to_vec(batch.bytes().len(), limit, &mut |plain| {
            batch.without_crc_checks().decompress_into(plain)
        }) {
            Ok(plain) => self.decompressed().walk(&plain),
            Err(error) => self.line(0..0, 2, &format!("not decompressed: {error}")),
        }
    }

    /// Writes the events of a batch, or only those of its records if it has been decompressed.
    fn walk(&mut self, bytes: &[u8]) -> fmt::Result {
        let header_len = BATCH_HEADER_LEN;
        let (mut decoder, mut input) = (RecordDecoder::new().without_crc_checks(), bytes);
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
                    self.event(at, &event, bytes)?;
                }
                Ok(None) => return Ok(()),
                Err(error) => return self.line(at, 2, &format!("fault: {}", error.kind)),
            }
        }
    }

    /// Writes an event of the batch in `batch`.
    fn event(&mut self, at: Range<usize>, event: &RecordEvent<'_>, batch: &[u8]) -> fmt::Result {
        let mut line = |more, text: fmt::Arguments<'_>| self.line(at.clone(), more, &text);
        match event {
            RecordEvent::Batch(_) => match RecordBatch::decode(batch) {
                Ok(batch) => line(0, format_args!("{batch}")),
                Err(_) => line(0, format_args!("batch")),
            },
            RecordEvent::Compressed(chunk) => {
                line(2, format_args!("compressed {}", chunk.bytes.len()))
            }
            RecordEvent::Record(record) => {
                line(2, format_args!("record {} time {}", record.offset, record.timestamp))
            }
            RecordEvent::Key(chunk) => line(4, format_args!("key {}", Bytes::of(chunk))),
            RecordEvent::Value(chunk) => line(4, format_args!("value {}", Bytes::of(chunk))),
            RecordEvent::Headers { count } => line(4, format_args!("headers: {count}")),
            RecordEvent::HeaderKey(chunk) => {
                line(6, format_args!("key {:?}", String::from_utf8_lossy(chunk.bytes)))
            }
            RecordEvent::HeaderValue(chunk) => line(6, format_args!("value {}", Bytes::of(chunk))),
            RecordEvent::RecordEnd => line(2, format_args!("end of record")),
            RecordEvent::BatchEnd(verdict) => {
                let (crc, computed) = (verdict.expected, verdict.computed);
                match verdict.check() {
                    Ok(()) => line(0, format_args!("end of batch: crc 0x{crc:08x} right")),
                    Err(_) => line(
                        0,
                        format_args!("end of batch: crc 0x{crc:08x} wrong, it is 0x{computed:08x}"),
                    ),
                }
            }
            other => line(0, format_args!("{other:?}")),
        }
    }

    /// Writes the events of the message at the end of a value.
    fn value(&mut self, at: Range<usize>, subject: &Subject<'_>) -> fmt::Result {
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
                false => format!("{name}{colon}{:#}", event.kind),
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
        for result in message.without_crc_checks().messages_in(&inner).into_iter().flatten() {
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
    let (key, value) = (Bytes(*key), Bytes(*value));
    format!("message magic {magic}{codec} offset {offset} time {timestamp} key {key} value {value}")
}

/// Prints a key or a value.
struct Bytes<'b>(Option<&'b [u8]>);

impl<'b> Bytes<'b> {
    fn of(chunk: &Option<Chunk<'b>>) -> Self {
        Self(chunk.map(|chunk| chunk.bytes))
    }
}

impl Display for Bytes<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            None => f.write_str("null"),
            Some([]) => f.write_str("empty"),
            Some(bytes) => Hex(bytes).fmt(f),
        }
    }
}
