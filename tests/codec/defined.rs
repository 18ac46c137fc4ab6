//! Messages that programs define: what is written for defaults, for null, and in versions that lack a field.

use kafka_codec::define::since;
use kafka_codec::{
    Array, Decoder, Encoder, ErrorKind, Message, Mode, Result, TaggedField, TaggedFields, Uuid,
};

kafka_codec::structure! {
    /// A structure with fields that can be empty.
    pub struct Part<'a> {
        /// Elements.
        pub names: Array<'a, &'a str> = since(0),
        /// A text or null.
        pub text: Option<&'a str> = since(0).nullable_since(0),
    }
}

kafka_codec::message! {
    /// Version 0 lacks most of the fields.
    #[message(Data, versions = 0..=1, flexible = 1..)]
    pub struct Sample<'a> {
        /// A number.
        pub number: u32 = since(0),
        /// Elements of 1 byte, of which not all values are valid.
        pub bools: Array<'a, bool> = since(0),
        /// Elements of 16 bytes.
        pub uuids: Array<'a, Uuid> = since(0),
        /// A structure that cannot be null in version 0.
        pub part: Option<Part<'a>> = since(0).nullable_since(1),
        /// A value that is true by default.
        pub is_on: bool = since(1).default(true),
        /// A text.
        pub text: &'a str = since(1),
        /// Bytes.
        pub bytes: &'a [u8] = since(1),
        /// A text that is null by default.
        pub no_text: Option<&'a str> = since(1).nullable_since(1).default(None),
        /// Bytes that are null by default.
        pub no_bytes: Option<&'a [u8]> = since(1).nullable_since(1).default(None),
        /// A tagged structure.
        pub tagged_part: Part<'a> = since(1).tagged(0),
        /// A tagged text that is empty by default.
        pub tagged_text: Option<&'a str> = since(1).nullable_since(1).tagged(1),
        /// A tagged text that is null by default.
        pub tagged_no_text: Option<&'a str> = since(1).nullable_since(1).default(None).tagged(2),
        /// A tagged structure that is null by default.
        pub tagged_no_part: Option<Part<'a>> = since(1).nullable_since(1).default(None).tagged(5),
    }
}

/// Reads all events of a message that comes in pieces of `size` bytes, and returns the number in it.
fn number(version: i16, body: &[u8], size: usize) -> Result<Option<u32>> {
    let mut decoder = Decoder::with_mode(Mode::Strict, &Sample::SCHEMA, version, body.len())?;
    let mut number = None;
    for mut piece in body.chunks(size) {
        while let Some(event) = decoder.next(&mut piece)? {
            number = number.or(event.get(Sample::number));
        }
    }
    decoder.finish().map(|()| number)
}

#[test]
fn each_field_is_written_unless_it_has_its_default() {
    let part = Part::default();
    let named = Part { names: Array::Items(&["a"]), ..part };
    let default = Sample::default();
    let absent = Some(ErrorKind::NotInVersion);
    // Samples that differ in one field, and the error in version 0.
    let samples = [
        (default, None),
        (Sample { number: 0x0102_0304, ..default }, None),
        (Sample { bools: Array::Items(&[true, false]), ..default }, None),
        (Sample { uuids: Array::Items(&[Uuid([7; 16]), Uuid([8; 16])]), ..default }, None),
        (Sample { part: Some(named), ..default }, None),
        (Sample { part: None, ..default }, Some(ErrorKind::NullNotAllowed)),
        (Sample { is_on: false, ..default }, absent),
        (Sample { text: "a", ..default }, absent),
        (Sample { bytes: b"a", ..default }, absent),
        (Sample { no_text: Some(""), ..default }, absent),
        (Sample { no_bytes: Some(b""), ..default }, absent),
        (Sample { tagged_part: named, ..default }, absent),
        (Sample { tagged_part: Part { text: Some("a"), ..part }, ..default }, absent),
        (Sample { tagged_part: Part { text: None, ..part }, ..default }, absent),
        (Sample { tagged_text: Some("a"), ..default }, absent),
        (Sample { tagged_text: None, ..default }, absent),
        (Sample { tagged_no_text: Some(""), ..default }, absent),
        (Sample { tagged_no_part: Some(part), ..default }, absent),
    ];
    for (index, (sample, expected)) in samples.iter().enumerate() {
        for (other, (another, _)) in samples.iter().enumerate() {
            assert_eq!(sample == another, index == other, "{sample:?} {another:?}");
        }
        for version in [0, 1] {
            let mut buffer = [0xa5; 128];
            let len = match sample.encode(version, &mut buffer) {
                Ok(len) => len,
                Err(error) => {
                    assert_eq!((version, Some(error.kind)), (0, *expected), "{sample:?}");
                    continue;
                }
            };
            assert!(version == 1 || expected.is_none(), "{sample:?}");
            let body = &buffer[..len];
            assert_eq!(Sample::decode_with_mode(Mode::Strict, version, body), Ok(*sample));
            for size in [1, len] {
                assert_eq!(number(version, body, size), Ok(Some(sample.number)), "{sample:?}");
            }
        }
    }
}

#[test]
fn an_encoder_accepts_only_defaults_in_versions_that_lack_the_field() {
    let put = |write: fn(&mut Encoder<'_>) -> Result<()>| {
        let mut buffer = [0xa5; 64];
        let mut encoder = Encoder::new(&Sample::SCHEMA, 0, &mut buffer).unwrap();
        write(&mut encoder).map_err(|error| error.kind)
    };
    let absent = Err(ErrorKind::NotInVersion);
    assert_eq!(put(|e| e.put(Sample::is_on, true)), Ok(()));
    assert_eq!(put(|e| e.put(Sample::is_on, false)), absent);
    assert_eq!(put(|e| e.put(Sample::text, "")), Ok(()));
    assert_eq!(put(|e| e.put(Sample::text, "a")), absent);
    assert_eq!(put(|e| e.put(Sample::bytes, b"")), Ok(()));
    assert_eq!(put(|e| e.put(Sample::bytes, b"a")), absent);
    assert_eq!(put(|e| e.begin_payload(Sample::text, 0)), Ok(()));
    assert_eq!(put(|e| e.begin_payload(Sample::text, 1)), absent);
    // The default of these is null.
    assert_eq!(put(|e| e.put_null(Sample::no_text)), Ok(()));
    assert_eq!(put(|e| e.put(Sample::no_text, "")), absent);
    assert_eq!(put(|e| e.put(Sample::no_bytes, b"")), absent);
    assert_eq!(put(|e| e.begin_payload(Sample::no_text, 0)), absent);
}

#[test]
fn a_tagged_field_that_is_written_twice_stays_after_lower_unknown_tags() {
    let mut buffer = [0xa5; 64];
    let mut encoder = Encoder::new(&Sample::SCHEMA, 1, &mut buffer).unwrap();
    let put = |encoder: &mut Encoder<'_>, text| {
        encoder.begin_struct(Sample::tagged_no_part)?;
        encoder.put(Part::text, text)?;
        encoder.end_struct()
    };
    put(&mut encoder, "first").unwrap();
    encoder.put_tag(4, b"unknown").unwrap();
    put(&mut encoder, "last").unwrap();
    let len = encoder.finish().unwrap();
    let expected = Sample {
        tagged_no_part: Some(Part { text: Some("last"), ..Default::default() }),
        unknown_tagged_fields: TaggedFields::Items(&[TaggedField { tag: 4, data: b"unknown" }]),
        ..Default::default()
    };
    assert_eq!(Sample::decode_with_mode(Mode::Strict, 1, &buffer[..len]), Ok(expected));
}
