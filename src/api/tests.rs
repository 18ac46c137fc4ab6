//! Structs, captures and events agree on the values and the errors of all messages.
//!
//! They read lengths with different code, and only lenient mode uses the code that passes a structure. If that accepted
//! faulty bytes, iterating over a decoded array would return defaults without an error.

#![allow(clippy::indexing_slicing, clippy::unwrap_used, reason = "a panic fails the test")]

mod bodies;
pub(crate) mod kept;

use crate::capture::Capture;
use crate::error::{ErrorKind, Result};
use crate::message::Message;
use crate::schema::MessageSchema;
use crate::stream::{Decoder, Edit, EventKind, transcode};
use crate::wire::Mode;
use fastrand::Rng;
use kept::Kept;
use std::{format, vec, vec::Vec};

/// A body, and the way to read it.
struct Input<'b> {
    mode: Mode,
    version: i16,
    body: &'b [u8],
    chunk_size: usize,
}

/// The results of reading a body with the typed code of its message.
struct Typed {
    /// The result of decoding the struct, and within it that of encoding the struct again.
    again: Result<Result<Vec<u8>>>,
    /// The results of capturing all fields from the whole body and from chunks: `true` if they equal those of the struct.
    all_fields: [Result<bool>; 2],
    no_field: [Result<()>; 2],
}

type Read = fn(&Input<'_>) -> Typed;

macro_rules! table { ($($key:literal, $role:ident, $($message:ident)::+;)*) => { [$({
    crate::capture! { struct Nothing: $($message)::+ {} }
    let read: Read = |input| typed::<$($message)::+<'_>, Nothing>(input);
    (<$($message)::+<'_>>::SCHEMA, read)
}),*] } }

#[test]
fn structs_captures_and_events_agree() {
    let rounds = if std::env::var_os("THOROUGH").is_some() { 1_000 } else { 40 };
    let (mut rng, mut outcomes) = (Rng::with_seed(1), Vec::new());
    for (message, read) in for_each_message!(table) {
        for version in (0..rounds).flat_map(|_| message.versions.iter()) {
            let body = bodies::body(&message, version, &mut rng);
            let chunk_size = rng.choice([1, 7, 64, 1_000, usize::MAX]).unwrap();
            outcomes.push([Mode::Strict, Mode::Lenient].map(|mode| {
                let input = Input { mode, version, body: &body, chunk_size };
                compare(&message, &input, read(&input))
            }));
        }
    }
    // The bodies are of all three kinds: valid, valid only in lenient mode, and faulty.
    for kind in [[true, true], [false, true], [false, false]] {
        let count = outcomes.iter().filter(|outcome| **outcome == kind).count();
        assert!(count > outcomes.len() / 8, "{count} of {} are {kind:?}", outcomes.len());
    }
}

fn typed<'b, M, Nothing>(input: &Input<'b>) -> Typed
where
    M: Message<'b> + Kept<Container: Capture<Of = M::With<'static>>>,
    M::With<'static>: Message<'static>,
    Nothing: Capture<Of = M::With<'static>>,
{
    let Input { mode, version, body, .. } = *input;
    let decoded = M::decode_with_mode(mode, version, body);
    let equals = |kept| decoded.as_ref().is_ok_and(|decoded| decoded.equals(&kept));
    let whole = M::Container::decode_with_mode(mode, version, body);
    Typed {
        all_fields: [whole.map(equals), from_chunks(input).map(equals)],
        no_field: [Nothing::decode_with_mode(mode, version, body), from_chunks(input)]
            .map(|kept| kept.map(drop)),
        again: decoded.map(|decoded| decoded.encode_to_vec(version)),
    }
}

fn from_chunks<C: Capture<Of: Message<'static>>>(input: &Input<'_>) -> Result<C> {
    let mut decoder = C::decoder_with_mode(input.mode, input.version, input.body.len())?;
    input.body.chunks(input.chunk_size).try_for_each(|chunk| decoder.push(chunk))?;
    // A message without bytes has no chunk.
    decoder.push(&[])?;
    decoder.finish()
}

/// Compares the results of the typed code with those of events. Returns `true` if the struct was decoded.
fn compare(message: &MessageSchema, input: &Input<'_>, typed: Typed) -> bool {
    let Input { mode, version, body, chunk_size } = *input;
    let case =
        || format!("{} v{version}, {mode:?}, chunks of {chunk_size}: {body:x?}", message.name());
    let decoded = typed.again.as_ref().map(drop).map_err(|error| *error);
    for captured in typed.all_fields {
        assert_eq!(captured, decoded.map(|()| true), "{}", case());
    }
    let events = events(message, input);
    assert_eq!(typed.no_field, [events; 2], "{}", case());
    // Lenient events leave it to the program to check text.
    if mode == Mode::Strict || !decoded.is_err_and(|error| error.kind == ErrorKind::InvalidUtf8) {
        assert_eq!(decoded, events, "{}", case());
    }
    match typed.again {
        Ok(again) if mode == Mode::Strict => assert_eq!(again.as_deref(), Ok(body), "{}", case()),
        Ok(again) => match (again, copy(message, input)) {
            (Ok(again), Ok(copy)) => assert_eq!(again, copy, "{}", case()),
            // Unknown tagged fields that are out of order cannot be written.
            (Err(error), _) | (_, Err(error)) => {
                assert!(matches!(error.kind, ErrorKind::TagOrder { .. }), "{error}: {}", case());
            }
        },
        Err(_) => {}
    }
    decoded.is_ok()
}

/// Reads all events of the body.
fn events(message: &MessageSchema, input: &Input<'_>) -> Result<()> {
    let mut decoder = Decoder::with_mode(input.mode, message, input.version, input.body.len())?;
    for mut chunk in input.body.chunks(input.chunk_size).chain([&[][..]]) {
        while decoder.next(&mut chunk)?.is_some() {}
    }
    decoder.finish()
}

/// Encodes the values of the body's events.
fn copy(message: &MessageSchema, input: &Input<'_>) -> Result<Vec<u8>> {
    let mut copy = vec![0xa5; 2 * input.body.len() + 1_000];
    let len = transcode(message, input.version, input.body, &mut copy, |event| match event.kind {
        EventKind::Trailing(_) => Edit::Drop,
        _ => Edit::Keep,
    })?;
    copy.truncate(len);
    Ok(copy)
}
