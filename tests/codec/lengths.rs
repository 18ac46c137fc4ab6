//! Tries every possible start of a length or a count, followed by few bytes and by many. Typed
//! decoding, events and skipping must agree.

use crate::stride;
use kafka_codec::define::since;
use kafka_codec::{Array, Decoder, Error, ErrorKind, EventKind, Message, Mode, Records};

macro_rules! messages { ($($name:ident<$a:lifetime>: $ty:ty = [$($spec:tt)*];)*) => {
    $(kafka_codec::message! {
        /// One value, with and without compact lengths.
        #[message(Data, versions = 0..=1, flexible = 1..)]
        pub struct $name<$a> {
            /// The value.
            pub value: $ty = $($spec)*,
            /// An array after the value.
            pub end: Array<$a, End<$a>> = since(0),
        }
    })*

    /// Compares typed decoding and events for each of the messages.
    fn verdicts(mode: Mode, version: i16, body: &[u8]) {
        $(
            let typed = $name::decode_with_mode(mode, version, body).map(|body| body.end.len());
            let message = &$name::SCHEMA;
            for skips in [false, true] {
                let events = events(mode, message, version, body, skips);
                assert!(same(mode, &typed, &events), concat!(
                    stringify!($name), " {:?} v{}, {:x?} of {}: typed {:?}, events {:?}",
                ), mode, version, &body[..body.len().min(6)], body.len(), typed, events);
            }
        )*
    }
} }
messages! {
    OfBytes<'a>: &'a [u8] = [since(0)];
    OfBytesOrNull<'a>: Option<&'a [u8]> = [since(0).nullable_since(0)];
    OfText<'a>: &'a str = [since(0)];
    OfTextOrNull<'a>: Option<&'a str> = [since(0).nullable_since(0)];
    OfRecords<'a>: Records<'a> = [since(0)];
    OfRecordsOrNull<'a>: Option<Records<'a>> = [since(0).nullable_since(0)];
    OfClassicText<'a>: Option<&'a str> = [since(0).nullable_since(0).classic()];
    OfNumbers<'a>: Array<'a, i32> = [since(0)];
    OfNumbersOrNull<'a>: Option<Array<'a, i32>> = [since(0).nullable_since(0)];
    OfFlags<'a>: Array<'a, bool> = [since(0)];
    OfTexts<'a>: Array<'a, &'a str> = [since(0)];
    OfStructs<'a>: Option<Array<'a, End<'a>>> = [since(0).nullable_since(0)];
}
kafka_codec::structure! {
    /// An element.
    pub struct End<'a> {
        /// A value.
        pub text: &'a str = since(0),
    }
}

/// Returns the number of elements in the array at the end, once the message is complete.
fn events(
    mode: Mode,
    message: &kafka_codec::schema::MessageSchema,
    version: i16,
    body: &[u8],
    skips: bool,
) -> Result<usize, Error> {
    let mut decoder = Decoder::with_mode(mode, message, version, body.len())?;
    let (mut input, mut count) = (body, 0);
    while let Some(event) = decoder.next(&mut input)? {
        if let EventKind::Array(_, elements) = event.kind {
            count = elements as usize;
            if skips {
                decoder.skip();
            }
        }
    }
    Ok(count)
}

/// Returns `true` if both results are as expected. In lenient mode, only typed decoding refuses text
/// that is not UTF-8.
fn same(mode: Mode, typed: &Result<usize, Error>, events: &Result<usize, Error>) -> bool {
    match (typed, events) {
        (Ok(typed), Ok(events)) => typed == events,
        (Err(Error { kind: ErrorKind::InvalidUtf8, .. }), _) if mode == Mode::Lenient => true,
        (typed, events) => typed == events,
    }
}

#[test]
fn beginnings_of_lengths() {
    const FEW: [u8; 9] = [0, 1, 2, 3, 0x7e, 0x7f, 0x80, 0x81, 0xff];
    let tails = [vec![], vec![0; 3], vec![1; 150], vec![1; 33_000]];
    let beginnings = (0..=0xff).flat_map(|a| FEW.map(|b| FEW.map(|c| [a, b, c]))).flatten();
    for beginning in beginnings.step_by(stride(5)) {
        let is_long = matches!(beginning, [0 | 0x80 | 0x81, _, 0..=2]);
        let tails = if is_long { &tails[..] } else { &tails[..3] };
        for tail in tails {
            let body = [&beginning, &tail[..]].concat();
            for (mode, version) in [(Mode::Strict, 1), (Mode::Lenient, 1), (Mode::Strict, 0)] {
                verdicts(mode, version, &body);
            }
        }
    }
}

/// Compact lengths take one to three bytes here.
#[test]
fn values_of_any_length_come_back() {
    let content = vec![7; 40_000];
    for len in [0, 1, 126, 127, 128, 300, 16_382, 16_383, 16_384, 16_511, 33_333, 40_000] {
        let message = OfBytes { value: &content[..len], ..OfBytes::default() };
        for version in [0, 1] {
            let mut body = vec![0xa5; len + 20];
            let size = message.encode(version, &mut body).unwrap();
            assert_eq!(OfBytes::decode(version, &body[..size]), Ok(message), "{len} bytes");
        }
    }
}
