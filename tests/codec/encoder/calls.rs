//! Makes arbitrary calls to the encoder. If it accepts them, the result passes strict decoding, and a
//! buffer of the size that it requests is large enough.

use kafka_codec::api::create_topics::CreatableTopic;
use kafka_codec::api::describe_topic_partitions::DescribeTopicPartitionsResponse;
use kafka_codec::api::fetch::FetchResponse;
use kafka_codec::api::metadata::MetadataResponse;
use kafka_codec::api::produce::{ProduceRequest, ProduceResponse};
use kafka_codec::define::since;
use kafka_codec::schema::{Kind, MessageSchema, StructSchema};
use kafka_codec::{Array, Decoder, Encoder, Error, ErrorKind, Message, Mode, Uuid, Value};
use proptest::prelude::*;

kafka_codec::message! {
    /// A message whose structures may be null or tagged.
    #[message(Data, versions = 0..=2, flexible = 1..)]
    pub struct Shapes<'a> {
        /// A string before the structures.
        pub first: Option<&'a str> = since(0).nullable_since(1),
        /// A structure that may be null.
        pub maybe: Option<CreatableTopic<'a>> = since(0).nullable_since(0),
        /// Elements that are strings.
        pub names: Array<'a, &'a str> = since(0),
        /// A field that not all versions have.
        pub late: i64 = since(2).default(-1),
        /// A tagged structure.
        pub tagged: CreatableTopic<'a> = since(1).tagged(0),
        /// Tagged elements.
        pub tagged_names: Array<'a, &'a str> = since(1).tagged(3),
    }
}

/// A call. The numbers select the function and its arguments.
#[derive(Clone, Copy, Debug)]
struct Call {
    what: u8,
    field: u8,
    number: u16,
}

/// A structure that is open.
#[derive(Clone, Copy)]
struct Open {
    of: &'static StructSchema,
    /// The next field or, in an array, the field of the array.
    next: u8,
    is_array: bool,
}

impl Open {
    const fn new(of: &'static StructSchema) -> Self {
        Self { of, next: 0, is_array: false }
    }
}

/// Makes one call, which usually is a valid one.
fn call(encoder: &mut Encoder<'_>, open: &mut Vec<Open>, one: Call) -> Result<(), Error> {
    let Call { what, field, number } = one;
    let Some(Open { of, next, is_array }) = open.last().copied() else { return Ok(()) };
    let skipped = if is_array { 0 } else { [0, 0, 0, 1, 2, 5][usize::from(field % 6)] };
    let index = (next + skipped) % of.fields().len().max(1) as u8;
    let (id, length) = (of.field_id(index), usize::from(number % 300));
    let Some(row) = of.fields().get(usize::from(index)) else { return Ok(()) };
    let text = "a".repeat(length);
    match what % 16 {
        0..=5 if row.is_array() && !is_array => {
            encoder.begin_array(id)?;
            *open.last_mut().unwrap() = Open { of, next: index, is_array: true };
            return Ok(());
        }
        0..=5 => {
            let value = match row.kind() {
                Kind::Bool => Value::Bool(number % 2 == 1),
                Kind::I8 => Value::I8(number as i8),
                Kind::I16 => Value::I16(number as i16),
                Kind::U16 => Value::U16(number),
                Kind::I32 => Value::I32(number.into()),
                Kind::U32 => Value::U32(number.into()),
                Kind::I64 => Value::I64(number.into()),
                Kind::F64 => Value::F64(number.into()),
                Kind::Uuid => Value::Uuid(Uuid([number as u8; 16])),
                Kind::Str => Value::Str(&text),
                Kind::Bytes => Value::Bytes(text.as_bytes()),
                Kind::Records => Value::Records(text.as_bytes()),
                Kind::Struct => {
                    encoder.begin_struct(id)?;
                    if !is_array {
                        open.last_mut().unwrap().next = index + 1;
                    }
                    open.extend(of.child(row).map(Open::new));
                    return Ok(());
                }
            };
            encoder.put_value(id, value)?;
        }
        6 => encoder.put_null(id)?,
        7 | 8 => {
            encoder.end_array()?;
            *open.last_mut().unwrap() = Open { of, next: next + 1, is_array: false };
            return Ok(());
        }
        9 | 10 => {
            encoder.end_struct()?;
            open.pop();
            return Ok(());
        }
        11 => {
            encoder.drop_element()?;
            open.pop();
            return Ok(());
        }
        12 => return encoder.put_tag(u32::from(field) + 4, text.as_bytes()),
        13 => {
            encoder.begin_payload(id, length as u32)?;
            let (front, back) = text.as_bytes().split_at(length / 2);
            encoder.push(front)?;
            if number % 7 == 0 {
                return encoder.drop_payload();
            }
            encoder.push(back)?;
        }
        _ => encoder.fill_payload(id, |room| {
            if let Some(room) = room.get_mut(..length) {
                room.copy_from_slice(text.as_bytes());
            }
            Ok(length)
        })?,
    }
    if !is_array {
        open.last_mut().unwrap().next = index + 1;
    }
    Ok(())
}

/// Makes the calls, ends all open structures and arrays, and returns the size of the message.
fn run(
    message: &MessageSchema,
    version: i16,
    calls: &[Call],
    buffer: &mut [u8],
) -> Result<usize, Error> {
    let mut encoder = Encoder::new(message, version, buffer)?;
    let mut open = vec![Open::new(message.body)];
    for one in calls {
        call(&mut encoder, &mut open, *one)?;
    }
    encoder.finish()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 3_000,
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn what_is_accepted_is_a_message(
        which in 0..6_usize,
        version: prop::sample::Index,
        calls in prop::collection::vec((any::<u8>(), 0..12_u8, any::<u16>()), 1..100),
        room: prop::sample::Index,
    ) {
        let messages = [
            Shapes::SCHEMA,
            ProduceRequest::SCHEMA,
            ProduceResponse::SCHEMA,
            FetchResponse::SCHEMA,
            MetadataResponse::SCHEMA,
            DescribeTopicPartitionsResponse::SCHEMA,
        ];
        let message = &messages[which];
        let versions: Vec<_> = message.versions.iter().collect();
        let version = versions[version.index(versions.len())];
        let mut buffer = vec![0xa5; 1 << 16];
        // The calls that were valid after the ones before them.
        let mut accepted = vec![];
        let is_open = |error: Error| matches!(error.kind, ErrorKind::Structure);
        for (what, field, number) in calls {
            accepted.push(Call { what, field, number });
            let mut encoder = Encoder::new(message, version, &mut buffer).unwrap();
            let mut open = vec![Open::new(message.body)];
            let mut calls = accepted.iter();
            if calls.any(|one| call(&mut encoder, &mut open, *one).is_err()) {
                accepted.pop();
            }
        }
        let ends = [7, 9].map(|what| Call { what, field: 0, number: 0 });
        let len = loop {
            match run(message, version, &accepted, &mut buffer) {
                Ok(len) => break len,
                Err(error) => {
                    prop_assert!(is_open(error), "{error:?}");
                    let end = ends.into_iter().find(|end| {
                        let calls = [&accepted[..], &[*end]].concat();
                        let mut encoder = Encoder::new(message, version, &mut buffer).unwrap();
                        let mut open = vec![Open::new(message.body)];
                        calls.iter().all(|one| call(&mut encoder, &mut open, *one).is_ok())
                    });
                    accepted.extend(end);
                    prop_assert!(end.is_some(), "nothing ends {accepted:?}");
                }
            }
        };

        let mut decoder = Decoder::with_mode(Mode::Strict, message, version, len).unwrap();
        let mut input = &buffer[..len];
        loop {
            match decoder.next(&mut input) {
                Ok(None) => break,
                Ok(Some(_)) => {}
                Err(error) => prop_assert!(false, "{error:?} in {:x?} of {accepted:?}", &buffer[..len]),
            }
        }

        // One retry is enough.
        let expected = buffer[..len].to_vec();
        let room = room.index(len + 1);
        let mut small = vec![0xa5; room];
        match run(message, version, &accepted, &mut small) {
            Ok(again) => prop_assert_eq!(&small[..again], &expected),
            Err(error) => {
                let need = error.needed();
                prop_assert!(need.is_some_and(|need| need > room), "{error:?} with {room}");
                let mut told = vec![0xa5; need.unwrap_or(0)];
                let again = run(message, version, &accepted, &mut told);
                prop_assert_eq!(again, Ok(len), "with the size that was told, {:?}", need);
                prop_assert_eq!(&told[..len], &expected);
            }
        }
    }
}
