//! Patching a value in place gives the same bytes as encoding the message with the new value.

use kafka_codec::api::api_versions::{ApiVersion, ApiVersionsResponse};
use kafka_codec::define::since;
use kafka_codec::{Array, Error, ErrorKind, EventKind, Message, Uuid, Value, patch};

kafka_codec::message! {
    /// A value of each type.
    #[message(Data, versions = 0..=1, flexible = 1..)]
    pub struct Everything<'a> {
        /// A text before the other fields, so that their offsets vary.
        pub text: &'a str = since(0),
        /// A value of 1 byte.
        pub bool: bool = since(0),
        /// A value of 1 byte.
        pub i8: i8 = since(0),
        /// A value of 2 bytes.
        pub i16: i16 = since(0),
        /// A value of 2 bytes.
        pub u16: u16 = since(0),
        /// A value of 4 bytes.
        pub i32: i32 = since(0),
        /// A value of 4 bytes.
        pub u32: u32 = since(0),
        /// A value of 8 bytes.
        pub i64: i64 = since(0),
        /// A value of 8 bytes.
        pub f64: f64 = since(0),
        /// A value of 16 bytes.
        pub uuid: Uuid = since(0),
        /// Elements.
        pub array: Array<'a, i16> = since(0),
        /// A tagged field.
        pub tagged: i32 = since(1).tagged(3).default(-1),
        /// Tagged elements.
        pub tagged_array: Array<'a, i16> = since(1).tagged(4),
    }
}

const BEFORE: Everything<'_> =
    Everything { text: "abc", array: Array::Items(&[1, 2]), ..<Everything<'_>>::ZERO };

impl Everything<'_> {
    const ZERO: Self = <Self as kafka_codec::define::FieldType<'_>>::DEFAULT;
}

fn encode(value: &Everything<'_>, version: i16) -> Vec<u8> {
    let mut bytes = vec![0xa5; value.encoded_len(version).unwrap()];
    value.encode(version, &mut bytes).unwrap();
    bytes
}

#[test]
fn each_type_is_written_as_encoding_writes_it() {
    macro_rules! check { ($before:expr, $version:expr, $($field:ident = $value:expr;)*) => { $(
        let mut body = encode(&$before, $version);
        patch(&Everything::SCHEMA, $version, &mut body, |event| {
            event.get(Everything::$field).map(|_| $value.into())
        })
        .unwrap();
        let after = Everything { $field: $value, ..$before };
        assert_eq!(body, encode(&after, $version), stringify!($field));
    )* } }
    for (version, tagged) in [(0, -1), (1, 8)] {
        let before = Everything { tagged, ..BEFORE };
        check! { before, version,
            bool = true; i8 = -3_i8; i16 = -300_i16; u16 = 60_000_u16; i32 = -70_000;
            u32 = 4_000_000_000_u32; i64 = i64::MIN; f64 = -0.5; uuid = Uuid([7; 16]);
        }
        if version == 1 {
            check! { before, version, tagged = 7; }
        }
    }
}

#[test]
fn elements_are_replaced_but_not_their_array() {
    let mut body = encode(&BEFORE, 0);
    patch(&Everything::SCHEMA, 0, &mut body, |event| {
        event.get(Everything::array).map(|element| (element + 10).into())
    })
    .unwrap();
    assert!(Everything::decode(0, &body).unwrap().array.iter().eq([11, 12]));

    for begins in [true, false] {
        let before = body.clone();
        let result = patch(&Everything::SCHEMA, 0, &mut body, |event| match event.kind {
            EventKind::Array(..) if begins => Some(Value::I16(0)),
            EventKind::ArrayEnd(_) if !begins => Some(Value::I16(0)),
            _ => None,
        });
        assert_eq!(result.unwrap_err().kind, ErrorKind::FieldType);
        assert_eq!(body, before);
    }
}

kafka_codec::message! {
    /// A null array between numbers.
    #[message(Data, versions = 0..=1, flexible = 1..)]
    pub struct Nullable<'a> {
        /// The number before it.
        pub before: i32 = since(0),
        /// The array.
        pub array: Option<Array<'a, i32>> = since(0).nullable_since(0),
        /// A tagged field.
        pub tagged: i64 = since(1).tagged(0),
    }
}

#[test]
fn only_values_of_fixed_size_are_replaced() {
    for version in [0, 1] {
        let message = Nullable { before: 7, array: None, ..Default::default() };
        let tagged = if version == 1 { 9 } else { 0 };
        let message = Nullable { tagged, ..message };
        let mut body = vec![0xa5; message.encoded_len(version).unwrap()];
        message.encode(version, &mut body).unwrap();
        let before = body.clone();
        // For each event in turn, and for values of each size.
        for at in 0..20 {
            for value in [Value::I32(1), Value::I64(1), Value::Bool(true)] {
                let mut count = 0;
                let mut has_value = false;
                let result = patch(&Nullable::SCHEMA, version, &mut body, |event| {
                    count += 1;
                    has_value |= count == at + 1
                        && matches!(event.kind, EventKind::I32(..) | EventKind::I64(..));
                    (count == at + 1).then_some(value)
                });
                if result.is_ok() {
                    assert!(has_value || count <= at, "{value:?} at event {at}");
                } else {
                    assert_eq!(body, before);
                }
                body.copy_from_slice(&before);
            }
        }
    }
}

#[test]
fn a_value_of_another_type_is_refused() {
    let before = encode(&BEFORE, 0);
    for value in [Value::I16(1), Value::U32(1), Value::Str("1234"), Value::Bytes(b"1234")] {
        let mut body = before.clone();
        let error = patch(&Everything::SCHEMA, 0, &mut body, |event| {
            event.get(Everything::i32).map(|_| value)
        });
        let error = error.unwrap_err();
        assert_eq!((error.kind, error.field), (ErrorKind::FieldType, Everything::i32.id()));
        assert_eq!(body, before);
    }
}

#[test]
fn a_tagged_field_is_not_set_to_its_default() {
    let mut body = encode(&Everything { tagged: 5, ..BEFORE }, 1);
    let before = body.clone();
    let mut set = |value: i32| {
        patch(&Everything::SCHEMA, 1, &mut body, |event| {
            event.get(Everything::tagged).map(|_| value.into())
        })
    };
    let kind = ErrorKind::TagAtDefault { tag: 3 };
    // The four bytes of the field are the last ones of the message.
    let offset = before.len() as u32 - 4;
    assert_eq!(set(-1), Err(Error { kind, offset, field: Everything::tagged.id() }));
    set(0).unwrap();
    assert_eq!(Everything::decode(1, &body).unwrap().tagged, 0);

    // The default of a tagged array is to be empty, so each element may be 0.
    let mut body = encode(&Everything { tagged_array: Array::Items(&[5]), ..BEFORE }, 1);
    patch(&Everything::SCHEMA, 1, &mut body, |event| {
        event.get(Everything::tagged_array).map(|_| 0_i16.into())
    })
    .unwrap();
    assert_eq!(Everything::decode(1, &body).unwrap().tagged_array, Array::Items(&[0]));
}

#[test]
fn all_elements_are_patched_in_one_pass() {
    for version in 0..=5 {
        let keys =
            [1, 2, 3].map(|api_key| ApiVersion { api_key, max_version: 9, ..Default::default() });
        let response = ApiVersionsResponse { api_keys: (&keys).into(), ..Default::default() };
        let mut body = vec![0xa5; response.encoded_len(version).unwrap()];
        response.encode(version, &mut body).unwrap();
        patch(&ApiVersionsResponse::SCHEMA, version, &mut body, |event| {
            event.get(ApiVersion::max_version).map(|max| max.min(4).into())
        })
        .unwrap();
        let keys = keys.map(|key| ApiVersion { max_version: 4, ..key });
        let expected = ApiVersionsResponse { api_keys: (&keys).into(), ..Default::default() };
        assert_eq!(ApiVersionsResponse::decode(version, &body), Ok(expected));
        body.pop();
        assert_eq!(
            patch(&ApiVersionsResponse::SCHEMA, version, &mut body, |_| None).err(),
            ApiVersionsResponse::decode(version, &body).err(),
        );
    }
}
