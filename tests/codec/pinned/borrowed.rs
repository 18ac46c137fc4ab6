//! References to slices and heapless containers have the bytes and the errors of the structs with the same values.

use super::written;
use heapless::{String, Vec};
use kafka_codec::define::since;
use kafka_codec::pinned::{Nullable, from_fn, from_iter};
use kafka_codec::{Array, Message, Pinned, Records, compose};

kafka_codec::message! {
    /// Has each kind of field. Version 0 lacks them all, so it takes only their defaults.
    #[message(Data, versions = 0..=2, flexible = 2..)]
    pub struct All<'a> {
        /// A string.
        pub text: &'a str = since(1),
        /// Bytes.
        pub bytes: &'a [u8] = since(1),
        /// Numbers.
        pub numbers: Array<'a, i64> = since(1),
        /// Strings.
        pub texts: Array<'a, &'a str> = since(1),
        /// Structures.
        pub items: Array<'a, Item<'a>> = since(1),
        /// A string or null.
        pub maybe_text: Option<&'a str> = since(1).nullable_since(2),
        /// Bytes or null.
        pub maybe_bytes: Option<&'a [u8]> = since(1).nullable_since(1).default(None),
        /// Records or null.
        pub maybe_records: Option<Records<'a>> = since(1).nullable_since(1),
        /// Numbers or null.
        pub maybe_numbers: Option<Array<'a, i64>> = since(1).nullable_since(1),
        /// A tagged string.
        pub tagged_text: Option<&'a str> = since(2).nullable_since(2).tagged(0).default(None),
        /// Tagged bytes.
        pub tagged_bytes: &'a [u8] = since(2).tagged(1).ignorable(),
        /// A tagged number.
        pub tagged_number: i32 = since(2).tagged(2),
        /// Tagged structures.
        pub tagged_items: Array<'a, Item<'a>> = since(2).tagged(4),
        /// Tagged strings.
        pub tagged_texts: Option<Array<'a, &'a str>> = since(2).nullable_since(2).tagged(5),
    }
}

kafka_codec::structure! {
    /// An element.
    pub struct Item<'a> {
        /// A number.
        pub id: i64 = since(0),
    }
}

kafka_codec::capture! {
    struct Kept: Item { id: i64 }
}

type Any = Pinned<All<'static>, 0, 2>;

/// Asserts that each of the values in `compose!` has the result of `$expected` in the struct.
macro_rules! assert_same { ($field:ident: $expected:expr => $($value:expr),+) => { $(
    for (version, size) in [(0, 8), (1, 8), (2, 8), (1, 40_000), (2, 40_000)] {
        let any = Any::new(version).unwrap();
        assert_eq!(
            written(size, |out| any.encode(compose!(All { $field: $value }), out)),
            written(size, |out| All { $field: $expected, ..Default::default() }.encode(version, out)),
            "{}: {} in version {version}", stringify!($field), stringify!($value),
        );
    }
)+ } }

const LENGTHS: [usize; 4] = [0, 1, 127, 130];

#[test]
fn heapless_strings_are_strings() {
    for len in LENGTHS {
        let text: String<130, u8> = ('a'..='z').cycle().take(len).collect();
        assert_same!(text: &text => &text, text.as_view());
        for maybe in [None, Some(text)] {
            assert_same!(maybe_text: maybe.as_deref() => &maybe, maybe.as_ref(), Nullable(maybe.as_ref()));
            assert_same!(tagged_text: maybe.as_deref() => &maybe, maybe.as_ref(), maybe.as_deref());
        }
    }
}

#[test]
fn heapless_vectors_and_slices_are_bytes_and_records() {
    assert_same!(bytes: b"abc" => b"abc", &[97, 98, 99]);
    for len in LENGTHS {
        let bytes: Vec<u8, 130> = (0..).take(len).collect();
        assert_same!(bytes: &bytes => &bytes, bytes.as_view());
        assert_same!(tagged_bytes: &bytes => &bytes, &bytes[..]);
        assert_same!(maybe_bytes: Some(&bytes) => Some(&bytes), Nullable(Some(&bytes)));
        assert_same!(maybe_records: Some(Records(&bytes)) => Some(&bytes), Some(&bytes[..]));
    }
}

#[test]
fn heapless_vectors_and_slices_are_arrays() {
    assert_same!(numbers: Array::Items(&[1, 2]) => &[1, 2]);
    for len in LENGTHS {
        let ids: Vec<i64, 130> = (0..).take(len).collect();
        assert_same!(numbers: Array::Items(&ids) => &ids, &ids[..]);
        assert_same!(maybe_numbers: Some(Array::Items(&ids)) => Some(&ids), Nullable(Some(&ids[..])));

        let items: Vec<_, 130> = ids.iter().map(|&id| Item { id, ..Default::default() }).collect();
        let kept: Vec<_, 130> = ids.iter().map(|&id| Kept { id }).collect();
        assert_same!(items: Array::Items(&items) => &items, &kept);
        assert_same!(tagged_items: Array::Items(&items) => &items, &kept[..]);

        let names: Vec<String<4>, 130> = ids.iter().map(|&id| id.try_into().unwrap()).collect();
        let texts: Vec<&str, 130> = names.iter().map(|name| name.as_str()).collect();
        assert_same!(texts: Array::Items(&texts) => &names, &texts);
        assert_same!(tagged_texts: Some(Array::Items(&texts)) => Some(&names));
        assert_same!(tagged_texts: None => None, Some(&names).filter(|_| false));
    }
}

#[test]
fn heapless_strings_are_elements() {
    let name = String::<4>::try_from("a").unwrap();
    assert_same!(texts: Array::Items(&["a"]) => [&name], from_iter([&name]), from_fn(|texts| texts.push(&name)));
}

#[test]
fn tagged_fields_are_written_in_the_order_of_their_tags() {
    let expected = All {
        tagged_number: 7,
        text: "a",
        tagged_text: Some("b"),
        tagged_texts: None,
        ..Default::default()
    };
    let composed =
        compose!(All { tagged_texts: None, tagged_number: 7, text: "a", tagged_text: Some("b") });
    assert_eq!(
        written(64, |out| Any::NEWEST.encode(composed.clone(), out)),
        written(64, |out| expected.encode(2, out))
    );
}

#[test]
fn a_value_whose_type_is_open_gets_the_type_of_its_field() {
    let name = std::string::String::from("a");
    assert_same!(maybe_text: None => None, &None);
    assert_same!(maybe_text: Some("a") => Some(name.as_ref()));
    assert_same!(maybe_text: Some("") => Some(Default::default()));
    assert_same!(maybe_numbers: Some(Array::Items(&[1])) => Some((&[1]).into()), Nullable(Some(&(&[1]).into())));
    assert_same!(numbers: Array::EMPTY => &Default::default(), Array::Items(&[]));

    // The first element makes the compiler coerce the second.
    let [first, second] =
        [compose!(All { maybe_text: Some("a") }), compose!(All { maybe_text: Some(&name) })];
    // The type of this parameter is known only at the call.
    let with = |maybe_text| compose!(All { maybe_text });
    let expected = written(64, |out| Any::NEWEST.encode(first.clone(), out));
    assert_eq!(written(64, |out| Any::NEWEST.encode(second.clone(), out)), expected);
    assert_eq!(written(64, |out| Any::NEWEST.encode(with(Nullable(Some("a"))), out)), expected);
}
