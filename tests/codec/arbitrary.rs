//! All bodies from `arbitrary` are valid, and together they have every value that a field can have.
#![cfg(all(feature = "proptest", feature = "registry", feature = "names"))]

use kafka_codec::api::MESSAGES;
use kafka_codec::arbitrary::{self, bodies};
use kafka_codec::record::{Batch, Batches};
use kafka_codec::schema::FieldId;
use kafka_codec::{Decoder, Edit, EventKind, Mode, Transcoder};
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, TestRunner};
use std::collections::HashSet;

/// Calls a function with each event of a body, which strict decoding has to accept.
fn events(body: &arbitrary::Body, mut each: impl FnMut(&kafka_codec::Event<'_, '_>)) {
    let arbitrary::Body { message, version, ref bytes } = *body;
    let mut decoder = Decoder::with_mode(Mode::Strict, message, version, bytes.len()).unwrap();
    let mut input = &bytes[..];
    while let Some(event) = decoder.next(&mut input).unwrap() {
        each(&event);
    }
    decoder.finish().unwrap();
}

proptest! {
    #![proptest_config(Config { cases: 3_000, ..Config::default() })]

    #[test]
    fn bodies_are_valid_and_stay_the_same_when_they_are_copied(body in bodies(MESSAGES)) {
        events(&body, |_| {});
        let (len, mut copy) = (body.bytes.len(), vec![0xa5; body.bytes.len()]);
        let mut transcoder =
            Transcoder::with_mode(Mode::Strict, body.message, body.version, len, &mut copy).unwrap();
        transcoder.push(&body.bytes, |_| Edit::Keep).unwrap();
        prop_assert_eq!(transcoder.finish(), Ok(len));
        prop_assert_eq!(copy, body.bytes);
    }
}

/// Without choices, the body is the simplest one. That is what proptest ends with.
#[test]
fn no_choices_give_the_defaults_of_types() {
    for message in MESSAGES {
        for version in message.versions.iter() {
            let mut buffer = [0xa5; 200];
            let len = arbitrary::body(message, version, &[], &mut buffer).unwrap();
            let bytes = buffer[..len].to_vec();
            events(&arbitrary::Body { message, version, bytes }, |event| match event.kind {
                EventKind::Array(_, count) => assert_eq!(count, 0),
                EventKind::Str(_, chunk) => assert_eq!(chunk.total(), 0),
                EventKind::I32(_, number) => assert_eq!(number, 0),
                EventKind::Null(_) => panic!("{} v{version} has a null", message.name()),
                _ => {}
            });
        }
    }
}

/// What a test of a program can meet: each field, nulls, records, unknown tagged fields, and long values.
#[test]
fn bodies_have_everything_that_messages_can_have() {
    let (mut runner, strategy) = (TestRunner::deterministic(), bodies(MESSAGES));
    let (mut fields, mut nulls) = (HashSet::<FieldId>::new(), HashSet::new());
    let (mut unknown, mut long, mut records) = (0, 0, 0);
    for _ in 0..20_000 {
        events(&strategy.new_tree(&mut runner).unwrap().current(), |event| {
            fields.insert(event.field());
            match event.kind {
                EventKind::Null(field) => drop(nulls.insert(field)),
                EventKind::UnknownTaggedField(..) => unknown += 1,
                EventKind::Str(_, chunk) => long += usize::from(chunk.total() > 127),
                EventKind::Records(_, chunk) => {
                    for batch in Batches::new(chunk.bytes) {
                        let Ok(Batch::Records(batch)) = batch else { panic!("not a batch") };
                        batch.verify_crc().unwrap();
                        records += batch.records().unwrap().map(Result::unwrap).count();
                    }
                }
                _ => {}
            }
        });
    }
    let seen = (fields.len(), nulls.len(), unknown, long, records);
    assert!(seen.0 > 1_500 && seen.1 > 100, "{seen:?}");
    assert!(seen.2 > 100 && seen.3 > 100 && seen.4 > 100, "{seen:?}");
}
