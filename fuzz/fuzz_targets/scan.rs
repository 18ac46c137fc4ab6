//! The `Scan` of a connection's calls must find the fields and the errors that a `Decoder` does.
//!
//! The input has the index of a response, a list of piece sizes, and the body.
#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    let [response, count, rest @ ..] = input else { return };
    let Some((sizes, body)) = rest.split_at_checked(usize::from(count % 8)) else { return };
    kafka_codec::compare_scan(*response, body, sizes);
});
