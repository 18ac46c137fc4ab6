//! Compares the ways in which a decoder advances, on random bodies of all messages, whole and damaged.

#![allow(clippy::indexing_slicing, reason = "a panic fails the test")]

use super::{Decoder, NO_SKIP, Step};
use crate::api::MESSAGES;
use crate::stream::EventKind;
use crate::wire::Mode;
use fastrand::Rng;
use std::vec::Vec;
use std::{format, vec};

/// Returns an event in a form that equals itself, which a NaN does not. A float is replaced by its bits.
fn comparable(kind: EventKind<'_>) -> (EventKind<'_>, u64) {
    match kind {
        EventKind::F64(field, value) => (EventKind::F64(field, 0.0), value.to_bits()),
        _ => (kind, 0),
    }
}

#[test]
fn skipping_agrees_with_reading_each_event() {
    for_each_body(|new, body, rng| {
        let (mut tested, mut plain) = (new.clone(), new.clone());
        let size = rng.choice([1, 7, 64, usize::MAX]).unwrap();
        for chunk in body.chunks(size) {
            let (mut input, mut plain_input) = (chunk, chunk);
            loop {
                let skip = tested.skip;
                let kind = match rng.u8(..2) {
                    0 => tested.next(&mut input).ok().flatten().map(|event| event.kind),
                    _ => tested.next_kind(&mut input),
                };
                let expected = step_past_skipped(&mut plain, &mut plain_input, skip);
                assert_eq!(kind.map(comparable), expected.map(comparable));
                assert_eq!((tested.error(), tested.position()), (plain.error(), plain.position()));
                if kind.is_none() {
                    break;
                }
                assert_eq!(input, plain_input);
                assert!(skip != NO_SKIP || tested.span() == plain.span());
                match rng.u8(..12) {
                    0 | 1 => tested.skip(),
                    2 => tested.skip_struct(),
                    _ => {}
                }
            }
        }
        assert_eq!(tested.finish(), plain.finish());
    });
}

#[test]
fn events_are_the_same_from_any_chunks() {
    for_each_body(|new, body, rng| {
        let [whole, split] = [usize::MAX, rng.usize(1..=9)].map(|size| {
            let (mut decoder, mut events) = (new.clone(), Vec::new());
            for mut input in body.chunks(size) {
                while let Some(kind) = decoder.any_event(&mut input) {
                    let number = kind.fixed_kind().map(|_| format!("{kind} {:?}", decoder.span()));
                    if decoder.step != Step::Payload {
                        events.push((kind.field(), number, decoder.clone()));
                    }
                }
            }
            (events, decoder.finish())
        });
        assert!(whole == split, "{:?} and {:?} for {body:?}", whole.1, split.1);
    });
}

/// Returns the event that a decoder with this `skip` has to return, by reading each event before it.
fn step_past_skipped<'i>(
    decoder: &mut Decoder,
    input: &mut &'i [u8],
    skip: u8,
) -> Option<EventKind<'i>> {
    let mut kind = decoder.any_event(input)?;
    if skip == NO_SKIP {
        return Some(kind);
    }
    while decoder.nesting() > skip || decoder.step == Step::Payload {
        kind = decoder.any_event(input)?;
    }
    match kind {
        EventKind::StructEnd(_) | EventKind::ArrayEnd(_) => Some(kind),
        _ => decoder.any_event(input),
    }
}

/// Calls `check` with a new decoder and its input, for each version of each message in both modes.
fn for_each_body(check: impl Fn(&Decoder, &[u8], &mut Rng)) {
    let rounds = if std::env::var_os("THOROUGH").is_some() { 200 } else { 8 };
    let (mut rng, mut buffer, mut choices) = (Rng::with_seed(1), vec![0; 1 << 20], [0; 256]);
    for schema in MESSAGES.iter().cycle().take(rounds * MESSAGES.len()) {
        for version in (schema.versions.first..=schema.versions.last).map(i16::from) {
            rng.fill(&mut choices);
            let len = crate::arbitrary::body(schema, version, &choices, &mut buffer).unwrap();
            let len = if rng.u8(..8) == 0 { rng.usize(..len + 4) } else { len };
            if rng.bool() {
                buffer[rng.usize(..=len)] = rng.choice([0, 1, 2, 0x7f, 0x80, 0xff]).unwrap();
            }
            for mode in [Mode::Lenient, Mode::Strict] {
                let decoder = Decoder::with_mode(mode, schema, version, len).unwrap();
                check(&decoder, &buffer[..len], &mut rng);
            }
        }
    }
}

#[test]
fn the_bytes_after_an_error_in_a_nested_structure_can_become_trailing_ones() {
    // The name of the only topic is null, which version 1 does not allow.
    let body = b"\0\0\0\x01\xff\xffrest";
    let schema = <crate::api::metadata::MetadataRequest<'_> as crate::message::Message<'_>>::SCHEMA;
    let (mut decoder, mut input) = (Decoder::new(&schema, 1, body.len()).unwrap(), &body[..]);
    while let Ok(event) = decoder.next(&mut input) {
        assert!(event.is_some());
    }
    decoder.resume_as_trailing();
    let event = decoder.next(&mut &b"\xff\xffrest"[..]).unwrap().unwrap();
    assert!(
        matches!(event.kind, crate::stream::EventKind::Trailing(chunk) if chunk.bytes == b"\xff\xffrest")
    );
    assert!(decoder.is_done());
}
