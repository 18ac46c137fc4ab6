//! Events as text: the bytes, the field and the value, one event in each line.

use kafka_codec::inspect::{MASK, Secrets};
use kafka_codec::{Decoder, EventKind, Mode};
use kafka_codec_cli::fault::{Section, sections};
use kafka_codec_cli::path::Path;
use kafka_codec_cli::records;
use kafka_codec_cli::target::Framed;
use std::fmt::{self, Write};

/// Prints the events of the header and the body, up to the first fault.
pub(super) fn show(framed: &Framed<'_>, show_secrets: bool, out: &mut dyn Write) -> fmt::Result {
    sections(framed).iter().try_for_each(|section| show_section(section, show_secrets, out))
}

fn show_section(section: &Section<'_>, show_secrets: bool, out: &mut dyn Write) -> fmt::Result {
    let Section { subject, base } = section;
    let (message, version) = (subject.message(), subject.version());
    writeln!(out, "{} v{version}", message.name())?;
    let mut input = subject.bytes();
    let (mut path, mut secrets) = (Path::new(message.body), Secrets::new());
    // A valid header can have a client id that is not UTF-8, at which strict mode would stop.
    let mode = if subject.check().is_ok() { Mode::Lenient } else { Mode::Strict };
    let Ok(mut decoder) = Decoder::with_mode(mode, message, version, input.len()) else {
        return Ok(());
    };
    while let Ok(Some(event)) = decoder.next(&mut input) {
        let at = path.step(&event);
        let span = event.span();
        let (start, end) = (span.start + base, span.end + base);
        let indent = usize::from(event.level()) * 2;
        let colon = if at.is_empty() { "" } else { ": " };
        write!(out, "0x{start:04x}..0x{end:04x}  {:indent$}{at}{colon}", "")?;
        match secrets.find(&event.kind) && !show_secrets {
            true => writeln!(out, "{MASK}")?,
            false => writeln!(out, "{:#}", event.kind)?,
        }
        if let EventKind::Records(_, chunk) = event.kind {
            let log = subject.log(chunk.bytes);
            records::events(&log, (end - chunk.bytes.len()) as u64, indent + 2, out)?;
        }
    }
    if decoder.is_done() {
        let end = decoder.position() + base;
        writeln!(out, "0x{end:04x}..0x{end:04x}  done")?;
    }
    Ok(())
}
