//! Checks a body: typed, as events, as JSON, and truncated.

use crate::events::Whole;
use crate::tree;
use kafka_codec::inspect::{self, Framing, Subject};
use kafka_codec::schema::MessageSchema;
use kafka_codec::{Decoder, Edit, Encoder, Error, ErrorKind, Event, EventKind, Mode, transcode};
use kafka_codec_cli::value::Object;
use kafka_codec_cli::{json, write};
use kafka_codec_verify::{RoundTrip, Typed};
use serde_json::Value as Json;

/// The body of a message, with the expected values from its line of test data.
pub(crate) struct Body<'l> {
    pub(crate) message: &'static MessageSchema,
    pub(crate) version: i16,
    pub(crate) typed: RoundTrip,
    pub(crate) bytes: &'l [u8],
    /// The bytes after the end of the body.
    pub(crate) trailing: &'l [u8],
    pub(crate) json: Option<&'l Json>,
    pub(crate) unknown_tagged_fields: Option<&'l Json>,
}

/// The maximum number of events that are read to truncate a body at each byte. Larger bodies are only
/// truncated at some bytes.
const CUT_WORK: usize = 4_000_000;
/// The number of bytes at each end of a large body that are always tried.
const CUT_EDGE: usize = 256;

/// Checks a body. Returns `true` if it was truncated only at some bytes.
///
/// # Errors
/// The first difference.
pub(crate) fn check(body: &Body<'_>) -> Result<bool, String> {
    check_typed(body)?;
    let whole = Whole::read(Mode::Strict, body.message, body.version, body.bytes)?;
    if let Err(error) = whole.end {
        return Err(format!("events: {}", error.in_message(body.message, body.version)));
    }
    whole.same_in_halves()?;
    whole.same_in_pieces(1)?;
    check_encoder(body, Mode::Strict, &whole)?;
    check_trailing(body)?;
    check_json(body)?;
    check_cuts(body, whole.len())
}

fn check_typed(body: &Body<'_>) -> Result<(), String> {
    let name = |error: Error| format!("typed: {}", error.in_message(body.message, body.version));
    let mut out = vec![0xa5; body.bytes.len() + 8];
    let typed = (body.typed)(Mode::Strict, body.version, body.bytes, &mut out).map_err(name)?;
    if typed.consumed != body.bytes.len() {
        return Err(format!("typed: takes {} of {} bytes", typed.consumed, body.bytes.len()));
    }
    let (len, need) = typed.encoded.map_err(name)?;
    same_bytes("typed encode", out.get(..len).unwrap_or(&out), body.bytes)?;
    if need != len {
        return Err(format!("encoded_len: {need}, but encode writes {len}"));
    }
    if out.iter().skip(len).any(|byte| *byte != 0xa5) {
        return Err("typed encode: writes behind its end".into());
    }
    Ok(())
}

/// Checks that strict decoding refuses bytes after the end. Lenient decoding must skip them, return them
/// as events, and copy them unless they are dropped.
fn check_trailing(body: &Body<'_>) -> Result<(), String> {
    let Body { message, version, trailing, .. } = *body;
    if trailing.is_empty() {
        return Ok(());
    }
    let name =
        |error: Error| format!("with trailing bytes: {}", error.in_message(message, version));
    let (end, all) = (body.bytes.len(), [body.bytes, trailing].concat());
    let mut out = vec![0xa5; all.len()];
    for mode in [Mode::Strict, Mode::Lenient] {
        let typed = (body.typed)(mode, version, &all, &mut out).map_err(name)?;
        if typed.consumed != end || typed.is_accepted != (mode == Mode::Lenient) {
            let Typed { consumed, is_accepted, .. } = typed;
            return Err(format!(
                "typed, {mode:?}: takes {consumed} bytes, accepted: {is_accepted}"
            ));
        }
    }
    let strict = Whole::read(Mode::Strict, message, version, &all)?.end;
    let kind = ErrorKind::TrailingBytes { remaining: trailing.len() as u32 };
    if strict != Err(Error::new(kind, end as u32)) {
        return Err(format!("events: {strict:?} in place of {} trailing bytes", trailing.len()));
    }
    let lenient = Whole::read(Mode::Lenient, message, version, &all)?;
    lenient.end.map_err(name)?;
    if lenient.trailing_at() != Some(end) {
        return Err(format!("events: trailing bytes at {:?}, not {end}", lenient.trailing_at()));
    }
    lenient.same_in_halves()?;
    lenient.same_in_pieces(1)?;
    check_encoder(&Body { bytes: &all, ..*body }, Mode::Lenient, &lenient)?;
    for (edit, expected) in [(Edit::Keep, &all[..]), (Edit::Drop, body.bytes)] {
        let of_trailing = |event: &Event<'_, '_>| match event.kind {
            EventKind::Trailing(_) => edit,
            _ => Edit::Keep,
        };
        let len = transcode(message, version, &all, &mut out, of_trailing);
        let copied = out.get(..len.map_err(name)?).unwrap_or(&out);
        same_bytes("copied with trailing bytes", copied, expected)?;
    }
    Ok(())
}

/// Checks that encoding the events gives the same bytes, also if they come in pieces.
fn check_encoder(body: &Body<'_>, mode: Mode, whole: &Whole<'_>) -> Result<(), String> {
    let name = |error: Error| format!("encoder: {}", error.in_message(body.message, body.version));
    let mut out = vec![0xa5; body.bytes.len()];
    let encode = |out: &mut [u8]| {
        let mut encoder = Encoder::new(body.message, body.version, out)?;
        for item in whole.items() {
            encoder.copy(item)?;
        }
        encoder.finish()
    };
    let len = encode(&mut out).map_err(name)?;
    same_bytes("events through the encoder", out.get(..len).unwrap_or(&out), body.bytes)?;
    for room in [0, body.bytes.len() / 2, body.bytes.len().saturating_sub(1)] {
        let need = body.bytes.len();
        match encode(out.get_mut(..room).unwrap_or(&mut [])) {
            Err(error) if error.needed() == Some(need) => {}
            Ok(0) if need == 0 => {}
            other => return Err(format!("encoder: {other:?} with {room} of {need} bytes of room")),
        }
    }
    let len = encode_pieces(body, mode, &mut out).map_err(name)?;
    same_bytes("events of pieces through the encoder", out.get(..len).unwrap_or(&out), body.bytes)
}

fn encode_pieces(body: &Body<'_>, mode: Mode, out: &mut [u8]) -> Result<usize, Error> {
    let len = body.bytes.len();
    let mut decoder = Decoder::with_mode(mode, body.message, body.version, len)?;
    let mut encoder = Encoder::new(body.message, body.version, out)?;
    let mut pieces = body.bytes.chunks(3);
    let mut input: &[u8] = &[];
    loop {
        match decoder.next(&mut input)? {
            Some(event) => encoder.copy(&event.kind)?,
            None => match pieces.next() {
                Some(piece) => input = piece,
                None => return encoder.finish(),
            },
        }
    }
}

/// Checks the errors for a truncated body, on which typed decoding and events must agree. Also checks
/// that encoding to a buffer that is too small returns an error with the required size.
fn check_cuts(body: &Body<'_>, events: usize) -> Result<bool, String> {
    let len = body.bytes.len();
    let step = (len * events / CUT_WORK).max(1);
    let is_tried =
        |cut: &usize| cut.is_multiple_of(step) || *cut < CUT_EDGE || cut + CUT_EDGE >= len;
    let mut out = vec![0xa5; len];
    for cut in (0..len).filter(is_tried) {
        let short = body.bytes.get(..cut).unwrap_or(&[]);
        let at = |what: String| format!("cut to {cut} bytes: {what}");
        let typed = match (body.typed)(Mode::Strict, body.version, short, &mut out) {
            Err(error) => error,
            Ok(_) => return Err(at("typed decode finds no fault".into())),
        };
        // Decodes the bytes twice: first all at once, then with up to 16 bytes at the end passed one by
        // one.
        for alone in [0, 16.min(cut)] {
            match error_of(body, short, cut - alone) {
                Ok(Some(events)) if events == typed => {}
                other => return Err(at(format!("typed {typed:?}, events {other:?}"))),
            }
        }
        let room = out.get_mut(..cut).unwrap_or(&mut []);
        let full = (body.typed)(Mode::Strict, body.version, body.bytes, room);
        match full.map(|typed| typed.encoded) {
            Ok(Err(error)) if error.needed() == Some(len) => {}
            _ => return Err(format!("typed encode: no size needed with {cut} bytes of room")),
        }
    }
    Ok(step > 1)
}

/// Returns the error of event decoding. The first `alone` bytes are passed at once, and the others one
/// by one.
fn error_of(body: &Body<'_>, bytes: &[u8], alone: usize) -> Result<Option<Error>, Error> {
    let mut decoder = Decoder::with_mode(Mode::Strict, body.message, body.version, bytes.len())?;
    let (mut input, rest) = bytes.split_at_checked(alone).unwrap_or((bytes, &[]));
    let mut pieces = rest.chunks(1);
    loop {
        match decoder.next(&mut input) {
            Err(error) => return Ok(Some(error)),
            Ok(Some(_)) => {}
            Ok(None) => match pieces.next() {
                Some(piece) => input = piece,
                None => return Ok(None),
            },
        }
    }
}

/// Checks that the printed JSON has the same values as the events and the line, and encodes to the same
/// bytes.
fn check_json(body: &Body<'_>) -> Result<(), String> {
    let Body { message, version, bytes, .. } = *body;
    let error = |error: Error| format!("json: {}", error.in_message(message, version));
    let parse = |what: &str, json: &Json| {
        json::parse(message, version, json).map_err(|error| format!("{what}: {error:#}"))
    };
    let same = |what: &str, ours: &Object, theirs: &Object| {
        let found = tree::difference(message.body, ours, theirs);
        found.map_or(Ok(()), |(path, ours, theirs)| {
            Err(format!("{what}: {path} is {ours}, not {theirs}"))
        })
    };
    let subject = Subject::new(message, version, Framing::Body, bytes).map_err(error)?;
    let subject = subject.with_secrets();
    let printed = serde_json::from_str(&inspect::Json::new(subject).to_string());
    let mut printed = parse("json printed", &printed.map_err(|e| format!("json printed: {e}"))?)?;

    let mut decoder =
        Decoder::with_mode(Mode::Strict, message, version, bytes.len()).map_err(error)?;
    let mut events = tree::read(&mut decoder, bytes).map_err(error)?.unwrap_or_default();
    let mut known = events.clone();
    tree::drop_unknown_tags(&mut known);
    same("json printed", &printed, &known)?;
    if let Some(line) = body.json {
        let line = parse("json", line)?;
        same("json", &printed, &line)?;
        printed = line;
    }
    if let Some(tags) = body.unknown_tagged_fields {
        tree::check_unknown_tags(message.body, version as u8, &events, tags)
            .map_err(|error| format!("unknownTags: {error:#}"))?;
    }
    let encode = |tree: &Object| {
        write::body(message, version, tree)
            .map_err(|error| format!("json encoded: {}", error.in_message(message, version)))
    };
    // JSON has only one NaN.
    let canonical = if tree::unify_nans(&mut events) { Some(encode(&events)?) } else { None };
    tree::drop_unknown_tags(&mut printed);
    tree::move_unknown_tags(&mut printed, &mut events);
    same_bytes("json encoded", &encode(&printed)?, canonical.as_deref().unwrap_or(bytes))
}

/// Returns an error with the position of the first difference.
pub(crate) fn same_bytes(what: &str, ours: &[u8], theirs: &[u8]) -> Result<(), String> {
    if ours == theirs {
        return Ok(());
    }
    let at = ours.iter().zip(theirs).position(|(a, b)| a != b);
    let at = at.unwrap_or(ours.len().min(theirs.len()));
    let show = |bytes: &[u8]| match bytes.get(at) {
        Some(byte) => format!("{byte:02x}"),
        None => "the end".into(),
    };
    Err(format!(
        "{what}: byte 0x{at:04x} is {}, not {} ({} bytes for {})",
        show(ours),
        show(theirs),
        ours.len(),
        theirs.len()
    ))
}
