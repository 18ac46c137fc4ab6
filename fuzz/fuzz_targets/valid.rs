//! A valid body is accepted by every way to read it, and stays the same in every way to write it.
//!
//! The input is: message, version, and the choices from which the body is made.
#![no_main]

use kafka_codec::{Edit, Mode, transcode};
use kafka_codec_fuzz::{events, select, typed, valid_body};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| {
    let [message, version, choices @ ..] = input else { return };
    let (index, message, version) = select(*message, *version);
    let bytes = valid_body(message, version, choices);
    let len = bytes.len();
    for mode in [Mode::Strict, Mode::Lenient] {
        assert_eq!(typed(index)(mode, version, &bytes), Ok(Ok(bytes.clone())), "{mode:?}");
        assert_eq!(events(message, mode, version, &bytes, &[3], &[]).end, Some(Ok(())), "{mode:?}");
    }
    let mut copy = vec![0x5a; len];
    assert_eq!(transcode(message, version, &bytes, &mut copy, |_| Edit::Keep), Ok(len));
    assert_eq!(copy, bytes, "copied");
});
