//! Captures of a program's own messages, with the fields and capacities that are rare in Kafka's.

use super::full::{Full, filled};
use super::{exact, request};
use heapless::{String, Vec};
use kafka_codec::capture::macro_support::{Context, VersionSet, Writer};
use kafka_codec::capture::{Capture, CaptureField, CapturedTaggedFields, Cursor, MaxLen};
use kafka_codec::define::{since, versions};
use kafka_codec::frame::ResponseHeader;
use kafka_codec::{Array, Encoder, FieldId, Message, capture};

kafka_codec::message! {
    /// The largest version is not the last, and the header is that of version 1 although the body is flexible.
    #[api(10_001, Request, versions = 0..=3, flexible = 2.., header = 2..=2 => 1)]
    pub struct Odd<'a> {
        pub text: &'a str = since(0),
        pub classic: &'a [u8] = since(0).classic(),
        pub early: i64 = versions(1, 2).default(-1),
        pub inner: Inner<'a> = since(0),
        pub present: Option<Inner<'a>> = since(0).nullable_since(1),
        pub null: Option<Inner<'a>> = since(3).nullable_since(3).default(None),
        pub numbers: Array<'a, i8> = since(0),
        pub tagged_text: &'a str = since(2).tagged(0),
        pub tagged_default: Inner<'a> = since(2).tagged(5),
        pub tagged_inner: Option<Inner<'a>> = since(2).nullable_since(2).tagged(31).default(None),
    }
}
kafka_codec::structure! {
    pub struct Inner<'a> {
        pub port: u16 = since(0),
        pub size: u32 = since(1).default(1_000),
        pub blobs: Array<'a, &'a [u8]> = since(0),
        pub late: Option<&'a str> = since(0).nullable_since(3),
        pub note: &'a str = since(2).tagged(1).classic(),
    }
}

filled! {
    struct Defaults: Odd {}
    struct Nested: Odd { inner: Part, present: Option<Part>, null: Option<Part>, tagged_inner: Option<Part> }
    struct Part: Inner { port: u16, size: u32, blobs: Vec<Vec<u8, 60>, 2>, note: String<3> }
    struct LateNull: Odd { tagged_default: Late }
    struct Late: Inner { late: Option<String<2>> }
    struct NoRoom: Odd { text: String<0>, numbers: Vec<i8, 0> }
    struct TooLong: Odd { text: String<40_000> }
}

#[test]
fn nullable_and_tagged_structures_need_exactly_their_constants() {
    exact::<Defaults>(request);
    exact::<Nested>(request);
    exact::<LateNull>(request);
}

#[test]
fn capacities_around_the_steps_of_varints_need_exactly_their_constants() {
    exact::<NoRoom>(request);
    macro_rules! check { ($($name:ident: $n:literal),*) => { $({
        filled! {
            struct $name: Odd { classic: Vec<u8, $n>, numbers: Vec<i8, $n>, tagged_text: String<$n> }
        }
        exact::<$name>(request);
    })* } }
    check!(A: 126, B: 127, C: 128, D: 16_381, E: 16_382, F: 16_383);
}

#[test]
fn capacities_beyond_the_limits_of_kafka_count_as_those() {
    exact::<TooLong>(request);

    capture! { struct TooMany: Odd { numbers: Vec<i8, 1_000_001> } }
    let mut buffer = vec![0; TooMany::MAX_LEN];
    let mut encoder = Encoder::new(&Odd::SCHEMA, 1, &mut buffer).unwrap();
    encoder.put_all(Odd::numbers, std::iter::repeat_n(1, 1_000_000)).unwrap();
    assert_eq!(encoder.finish(), Ok(TooMany::MAX_LEN));
}

/// Each line has the two capacities, and the sizes of the values that make the fields longest.
macro_rules! unknown_tags { ($($name:ident: $n:literal, $bytes:literal, $sizes:expr;)*) => {
    $(
        filled! {
            struct $name: Odd { tagged_text: String<1>, unknown_tagged_fields: CapturedTaggedFields<$n, $bytes> }
        }

        impl Full for CapturedTaggedFields<$n, $bytes> {
            fn full(version: u8) -> Self {
                capture! {
                    struct Header: ResponseHeader { unknown_tagged_fields: CapturedTaggedFields<$n, $bytes> }
                }
                match Odd::SCHEMA.is_flexible(version.into()) {
                    true => Header::decode(1, &header_with_tags(&$sizes)).unwrap().unknown_tagged_fields,
                    false => Self::new(),
                }
            }
        }
    )*

    #[test]
    fn unknown_tagged_fields_need_exactly_their_constants() {
        $( exact::<$name>(request); )*
    }
} }
unknown_tags! {
    NoTags: 0, 50, [];
    ShortTags: 3, 127, [127, 0, 0];
    TwoLongTags: 3, 383, [128, 128, 127];
    LongTags: 2, 16_511, [16_383, 128];
    LongerTag: 2, 16_512, [16_384, 128];
    ManyTags: 127, 0, [0; 127];
}

/// Returns a response header with tagged fields of these sizes, whose tags take five bytes.
fn header_with_tags(sizes: &[usize]) -> std::vec::Vec<u8> {
    let mut bytes = vec![0; 20_000];
    let mut encoder = Encoder::new(&ResponseHeader::SCHEMA, 1, &mut bytes).unwrap();
    for (size, tag) in sizes.iter().zip(1 << 28..) {
        encoder.put_tag(tag, &vec![1; *size]).unwrap();
    }
    let len = encoder.finish().unwrap();
    bytes[..len].to_vec()
}

#[test]
fn a_tagged_structure_with_only_defaults_fits() {
    use kafka_codec::api::fetch::{FetchRequest, ReplicaState};
    capture! {
        struct Fetch: FetchRequest { replica_state: Nothing }
        struct Nothing: ReplicaState {}
    }
    for version in FetchRequest::SCHEMA.versions.iter() {
        let fetch = Fetch { replica_state: Nothing {} };
        assert!(fetch.encode(version, &mut [0; Fetch::MAX_LEN]).is_ok(), "v{version}");
    }
}

#[test]
fn a_struct_can_have_its_own_field_types_and_constants() {
    struct Ignored;
    impl CaptureField<&'static str> for Ignored {
        fn absent(_: &'static str) -> Self {
            Self
        }
        fn take(&mut self, _: &mut Cursor<'_, '_>, _: u8) -> bool {
            true
        }
        fn is_absent(&self, _: &'static str) -> bool {
            true
        }
        fn put<V: VersionSet>(&self, _: &mut Writer<'_>, _: Context, _: FieldId) {}
    }
    capture! { struct Own: Odd { text: Ignored } }
    impl Own {
        const MAX_LEN: usize = 100;
    }
    assert!(Own { text: Ignored }.encode(0, &mut [0; Own::MAX_LEN]).is_ok());
}
