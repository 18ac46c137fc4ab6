//! Strategies of the crate `proptest`.

use super::body;
use crate::error::Result;
use crate::schema::MessageSchema;
use proptest::prelude::*;
use std::vec::Vec;

/// The body of a message in one of its versions.
#[derive(Clone, Debug)]
pub struct Body {
    /// The schema of the message.
    pub message: &'static MessageSchema,
    /// The version.
    pub version: i16,
    /// The encoded body.
    pub bytes: Vec<u8>,
}

/// Returns a strategy for valid bodies of these messages, in all of their versions.
///
/// If a test fails, proptest looks for a simpler body with which it fails too.
pub fn bodies(messages: &'static [MessageSchema]) -> impl Strategy<Value = Body> {
    let versions = messages
        .iter()
        .flat_map(|message| message.versions.iter().map(move |version| (message, version)));
    let versions: Vec<_> = versions.collect();
    let choices = prop::collection::vec(any::<u8>(), 0..300);
    (prop::sample::select(versions), choices).prop_map(|((message, version), choices)| {
        let bytes = encoded(|buffer| body(message, version, &choices, buffer));
        Body { message, version, bytes }
    })
}

/// Returns the bytes that `encode` writes. Calls it again with a larger buffer until they fit.
#[expect(clippy::panic, reason = "a test that uses a broken strategy has to fail")]
pub(super) fn encoded(encode: impl Fn(&mut [u8]) -> Result<usize>) -> Vec<u8> {
    let mut bytes = Vec::new();
    loop {
        match encode(&mut bytes) {
            Ok(len) => {
                bytes.truncate(len);
                return bytes;
            }
            Err(error) => match error.needed() {
                Some(need) => bytes.resize(need, 0),
                None => panic!("a generated message cannot be encoded: {error}"),
            },
        }
    }
}
