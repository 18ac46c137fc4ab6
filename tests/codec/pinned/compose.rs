//! Composed messages have the bytes of the structs with the same values.

use super::written;
use kafka_codec::define::since;
use kafka_codec::pinned::{Nullable, StrBytes, from_fn, from_iter, in_place};
use kafka_codec::{Array, Error, ErrorKind, Message, Pinned, Result, compose};

kafka_codec::message! {
    /// Has a field for each kind of source.
    #[message(Data, versions = 0..=2, flexible = 2..)]
    pub struct Outer<'a> {
        /// A number with a default.
        pub first: i16 = since(0).default(-1),
        /// A number in the same run.
        pub second: i64 = since(0),
        /// Structures.
        pub parts: Array<'a, Part<'a>> = since(0),
        /// A structure that not all versions allow to be null.
        pub extra: Option<Part<'a>> = since(0).nullable_since(1),
        /// A field that version 0 lacks.
        pub numbers: Option<Array<'a, i8>> = since(1).nullable_since(1).default(None),
        /// A field that version 0 omits.
        pub note: &'a str = since(1).ignorable(),
    }
}

kafka_codec::structure! {
    /// A part of `Outer`.
    pub struct Part<'a> {
        /// Bytes.
        pub data: &'a [u8] = since(0),
    }
}

type Any = Pinned<Outer<'static>, 0, 2>;

/// Compares the results in all versions, with buffers that are too small, exact and larger.
fn assert_same(expected: &Outer<'_>, encode: impl Fn(Any, &mut [u8]) -> Result<usize>) {
    for version in 0..=2 {
        let len = expected.encoded_len(version).unwrap_or(0);
        for size in (0..24).chain(len.saturating_sub(12)..len + 2) {
            let pinned = written(size, |out| encode(Any::new(version).unwrap(), out));
            assert_eq!(
                pinned,
                written(size, |out| expected.encode(version, out)),
                "v{version}, {size} bytes"
            );
        }
    }
}

fn copy(data: &[u8], room: &mut [u8]) -> Result<usize> {
    let too_small = Error::new(ErrorKind::BufferTooSmall { need: data.len() as u32 }, 0);
    room.get_mut(..data.len()).ok_or(too_small)?.copy_from_slice(data);
    Ok(data.len())
}

#[test]
fn fields_come_in_any_order_and_others_have_their_defaults() {
    assert_same(&Outer::default(), |any, out| any.encode(compose!(Outer {}), out));
    let parts = [b"a", b"b"].map(|data| Part { data, ..Default::default() });
    for len in (0..40).chain(125..130) {
        let note = &('a'..='z').cycle().take(len).collect::<String>();
        let expected = Outer { second: 5, note, parts: Array::Items(&parts), ..Default::default() };
        assert_same(&expected, |any, out| any.encode(expected, out));
        assert_same(&expected, |any, out| {
            any.encode(compose!(Outer { note: StrBytes(note.as_bytes()), parts, second: 5 }), out)
        });
    }
}

#[test]
fn nested_lengths_and_counts_are_filled_in_afterwards() {
    for (count, len) in [(0, 0), (1, 0), (126, 1), (127, 127), (2, 126), (1, 16_382), (2, 16_383)] {
        let data: Vec<u8> = (0..len).map(|index| index as u8).collect();
        let parts = vec![Part { data: &data, ..Default::default() }; count];
        let expected = Outer { parts: Array::Items(&parts), ..Default::default() };
        assert_same(&expected, |any, out| {
            let parts =
                (0..count).map(|_| compose!(Part { data: in_place(|room| copy(&data, room)) }));
            any.encode(compose!(Outer { parts: from_iter(parts) }), out)
        });
    }
}

#[test]
fn nullable_fields_follow_the_rules_of_the_version() {
    for extra in [None, Some(Part { data: b"a", ..Default::default() })] {
        for numbers in [None, Some(&[1_i8, 2])] {
            let expected = Outer { extra, numbers: numbers.map(Array::from), ..Default::default() };
            assert_same(&expected, |any, out| {
                any.encode(
                    compose!(Outer {
                        extra: Nullable(extra),
                        numbers: Nullable(numbers.map(from_iter))
                    }),
                    out,
                )
            });
        }
    }
}

#[test]
fn too_many_elements_are_an_error() {
    let numbers = Nullable(Some(from_fn(|numbers| (0..=1_000_000).for_each(|_| numbers.push(0)))));
    let error = Any::NEWEST.encode(compose!(Outer { numbers }), &mut [0; 64]).unwrap_err();
    assert_eq!(
        (error.kind, error.field),
        (ErrorKind::TooLong { length: 1_000_001 }, Outer::numbers.id())
    );
}

#[test]
fn failures_and_wrong_lengths_in_place_are_errors() {
    for version in [1, 2] {
        let error = |result: Result<usize>| {
            let parts = [compose!(Part { data: in_place(|_| result) })];
            Any::new(version).unwrap().encode(compose!(Outer { parts }), &mut [0; 64]).unwrap_err()
        };
        for kind in [ErrorKind::InvalidUtf8, ErrorKind::BufferTooSmall { need: 1 }] {
            let error = error(Err(Error::new(kind, 0)));
            assert_eq!((error.kind, error.field), (kind, Part::data.id()));
        }
        assert!(error(Ok(100)).needed() > Some(100));
        assert_eq!(error(Ok(usize::MAX)).kind, ErrorKind::TooLong { length: u32::MAX });
    }
}

#[test]
fn a_length_that_is_too_long_is_located_at_its_field() {
    let numbers = vec![0; 1_000_001];
    let expected = Outer { numbers: Some(Array::Items(&numbers)), ..Default::default() };
    let composed = compose!(Outer { numbers: Nullable(Some(from_iter(&numbers))) });
    assert_eq!(Any::NEWEST.encode(composed, &mut [0; 64]), expected.encode(2, &mut [0; 64]));
}

#[test]
fn an_empty_array_is_lost_where_the_default_is_null() {
    let numbers = Nullable(Some(from_iter([0_i8; 0])));
    let result = Any::new(0).unwrap().encode(compose!(Outer { numbers }), &mut [0; 64]);
    assert_eq!(result.unwrap_err().kind, ErrorKind::NotInVersion);
}
