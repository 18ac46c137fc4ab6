//! Typed decoding in both modes. It must accept the messages that events accept, and give the same error for the others.
//! Messages that strict mode accepts must encode to the same bytes.
#![no_main]

use kafka_codec::{Error, ErrorKind, Mode};
use kafka_codec_fuzz::{events, select, typed};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| {
    let [message, version, bytes @ ..] = input else { return };
    let (index, message, version) = select(*message, *version);
    for mode in [Mode::Strict, Mode::Lenient] {
        let end = events(message, mode, version, bytes, &[], &[]).end;
        match typed(index)(mode, version, bytes) {
            Ok(again) => {
                if mode == Mode::Strict {
                    assert_eq!(again.as_deref(), Ok(bytes), "decoded and encoded");
                }
                assert_eq!(end, Some(Ok(())), "the events of what typed decoding accepts");
            }
            // Lenient events leave it to the program to check text.
            Err(Error { kind: ErrorKind::InvalidUtf8, .. }) if mode == Mode::Lenient => {}
            Err(error) => {
                assert_eq!(end, Some(Err(error)), "the events of what typed decoding refuses")
            }
        }
    }
});
