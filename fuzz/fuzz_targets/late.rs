//! Messages with late fields keep all their values, and typed decoding agrees with their events. No message of the registry
//! has such a field yet, so this uses the definitions of the tests.
//!
//! The input is: message, two versions, a place and a value for one wrong byte, and the rest. The rest is used as a body, and
//! as the choices from which a valid body is made.
#![no_main]

#[path = "../../tests/codec/late/definitions.rs"]
#[allow(dead_code, reason = "only the definitions with late fields are used")]
mod definitions;

use definitions::after::{Marker, RequestHeader, SiteRequest, SiteResponse};
use kafka_codec::schema::MessageSchema;
use kafka_codec::{ErrorKind, Message, Mode, Pinned, encode_to_vec};
use kafka_codec_fuzz::{events, round_trip, valid_body};
use libfuzzer_sys::fuzz_target;

/// Checks a body in the first version, and its conversion to the second. Returns `true` if strict decoding accepts it.
type Check = fn(i16, i16, &[u8]) -> bool;

// `all` belongs to no trait, so a generic function could not call it.
macro_rules! messages { ($($name:ident),*) => { [$(($name::LATEST, |version, other, bytes| {
    let strict = round_trip::<$name<'_>>(Mode::Strict, version, bytes);
    let end = events(&$name::LATEST, Mode::Strict, version, bytes, &[], &[]).end;
    assert_eq!(Some(strict.clone()), end.map(|end| end.map(|()| Ok(bytes.to_vec()))), "typed and events");

    let Ok(view) = $name::decode_with_mode(Mode::Lenient, version, bytes) else {
        assert!(strict.is_err(), "only lenient decoding refuses it");
        return false;
    };
    match view.encode_to_vec(version) {
        Ok(again) => assert_eq!($name::decode_with_mode(Mode::Strict, version, &again), Ok(view)),
        Err(error) => assert!(strict.is_err(), "{error}"),
    }

    let converted = view.encode_to_vec(other).map_err(|error| error.kind);
    if strict.is_ok() {
        let latest = Pinned::<$name<'_>, 0, { $name::LATEST.versions.last }>::new(other).expect("exists");
        let all = encode_to_vec(|out| latest.encode(view.all(), out)).map_err(|error| error.kind);
        assert_eq!(all, converted, "the view and all its fields");
    }
    if let Ok(released) = Pinned::<$name<'_>, 0, { $name::SCHEMA.versions.last }>::new(other) {
        // These versions may refuse a late field that is set, but must never write other bytes.
        let pinned = encode_to_vec(|out| released.encode(view, out)).map_err(|error| error.kind);
        assert!(pinned == converted || pinned == Err(ErrorKind::NotInVersion), "{pinned:?}, {converted:?}");
    }
    strict.is_ok()
})),*] } }

static MESSAGES: [(MessageSchema, Check); 4] =
    messages!(SiteRequest, SiteResponse, Marker, RequestHeader);

fuzz_target!(|input: &[u8]| {
    let [message, version, other, place, value, rest @ ..] = input else { return };
    let (message, check) = &MESSAGES[usize::from(*message) % MESSAGES.len()];
    let [version, other] =
        [version, other].map(|byte| i16::from(byte % (message.versions.last + 1)));
    check(version, other, rest);

    let mut body = valid_body(message, version, rest);
    assert!(check(version, other, &body), "a valid body is refused");
    if let Some(byte) = body.get_mut(usize::from(*place)) {
        *byte = *value;
        check(version, other, &body);
    }
});
