//! Prints consecutive batches, such as a log segment, while they are read.

use super::parts::{self, End, Part};
use super::{Form, Output};
use crate::input::Source;
use crate::terminal::{Out, Screen};
use anyhow::Result;
use kafka_codec::inspect::{self, Json, Layout, Log, LogPrinter, Tree};
use kafka_codec_cli::{names, records};
use std::fmt::{self, Write as _};

/// Prints the batches in `source`, and reports their first fault. Returns `true` if there is none.
///
/// # Errors
/// If the input cannot be read, or the output cannot be written.
pub(super) fn print(
    output: &Output,
    mut source: Source,
    screen: &Screen,
    out: &mut Out,
) -> Result<bool> {
    let mut printer = LogPrinter::new(names::METADATA, source.size());
    let (mut start, mut fault) = (0, None);
    let end = loop {
        let Part { len, end } = parts::next(&mut source, start);
        let bytes = &source.arrived()[..len];
        let log = printer.advance(Log::new(bytes), end.is_some());
        let log = if output.show_secrets { log.with_secrets() } else { log };
        match output.form.unwrap_or(Form::Tree) {
            Form::Tree => {
                printer.tree(screen.tree(Tree::of_log(log).unpacked(records::unpack)), out)?
            }
            Form::Json => printer.json(Json::of_log(log).unpacked(records::unpack), out)?,
            Form::KafkaJson => printer.json(Json::of_log(log), out)?,
            Form::Layout => {
                printer.layout(screen.layout(Layout::of_log(log)), out)?;
                unpacked(bytes, start, screen, out)?;
                if end.is_none() && records::compressed(bytes).next().is_some() {
                    writeln!(out, "\nthe log continues")?;
                }
            }
            Form::Events => records::events(&log, start, 0, out)?,
        }
        if source.is_live() {
            out.flush()?;
        }
        fault = fault.or_else(|| records::fault(bytes, start));
        start += len as u64;
        source.consume(len);
        if let Some(end) = end {
            break end;
        }
    };
    out.end_line()?;
    let stop = match end {
        End::Fault(fault) => {
            Some(format!("{fault}\nThe input from byte 0x{start:04x} on is not printed."))
        }
        End::Padding(zeros @ 1..) if start == 0 => {
            out.report(&format!(
                "No records: all {zeros} bytes are zero, as in a new preallocated segment."
            ))?;
            None
        }
        End::Padding(_) => None,
    };
    for fault in fault.iter().chain(&stop) {
        out.report(&screen.wrap(fault.clone()))?;
    }
    source.check()?;
    Ok(fault.or(stop).is_none())
}

/// Prints the layouts of all decompressed batches. A line before each says where the batch begins.
pub(super) fn unpacked(bytes: &[u8], base: u64, screen: &Screen, out: &mut Out) -> fmt::Result {
    for (start, batch) in records::compressed(bytes) {
        let at = base + start as u64;
        match records::decompress(&batch) {
            Ok(inner) => {
                writeln!(
                    out,
                    "\ndecompressed from the batch at 0x{at:04x}: {} bytes",
                    inner.len()
                )?;
                write!(out, "{}", screen.layout(Layout::of_part(inspect::Part::Record, &inner)))?;
            }
            Err(error) => writeln!(out, "\nbatch at 0x{at:04x}, not decompressed: {error}")?,
        }
    }
    Ok(())
}
