//! Checks random messages of all kinds and versions. They include values that vectors may lack,
//! such as long arrays, tagged fields of inner structures, and NaN.

use crate::body::{self, Body};
use crate::verdicts::check_alone;
use kafka_codec::schema::MessageSchema;
use kafka_codec::{arbitrary, inspect};
use kafka_codec_cli::{hex, write};
use kafka_codec_verify::round_trip_of;

/// Marsaglia's xorshift, which returns the same numbers in each run.
struct Random(u64);

impl Random {
    fn next(&mut self) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0
    }

    fn below(&mut self, limit: u64) -> u64 {
        (self.next() >> 11) % limit
    }

    /// Changes, removes or inserts a byte, or truncates the bytes.
    fn damage(&mut self, bytes: &mut Vec<u8>) {
        let at = self.below(bytes.len() as u64 + 1) as usize;
        let odd = [0, 1, 2, 0x7f, 0x80, 0xc0, 0xff, self.next() as u8];
        let byte = odd.get(self.below(8) as usize).copied().unwrap_or(0);
        match (self.below(8), bytes.get_mut(at)) {
            (0, _) => bytes.insert(at, byte),
            (1, Some(_)) => drop(bytes.remove(at)),
            (2, _) => bytes.truncate(at),
            // Flips a bit, or adds a byte to a varint without changing its value.
            (3, Some(changed)) => *changed ^= 1 << self.below(8),
            (4, Some(changed)) if *changed < 0x80 => {
                *changed |= 0x80;
                bytes.insert(at + 1, 0);
            }
            (_, Some(changed)) => *changed = byte,
            (_, None) => bytes.push(byte),
        }
    }

    /// Returns a valid body.
    fn body(&mut self, message: &MessageSchema, version: i16) -> Vec<u8> {
        let choices: Vec<u8> = (0..300).map(|_| self.next() as u8).collect();
        write::to_vec(1 << 10, |buffer| arbitrary::body(message, version, &choices, buffer))
            .expect("a version that exists")
    }
}

#[test]
fn random_messages_pass() {
    let mut random = Random(0x5eed_0000_0000_0001);
    let mut count = 0;
    for message in inspect::messages() {
        let Some(typed) = round_trip_of(message) else { continue };
        for version in message.versions.iter() {
            let at = format!("{} v{version}", message.name());
            let bytes = random.body(message, version);
            let (trailing, json, unknown_tagged_fields) = (&[][..], None, None);
            let bytes = &bytes;
            let body =
                Body { message, version, typed, bytes, trailing, json, unknown_tagged_fields };
            if bytes.len() < 3_000 {
                assert_eq!(body::check(&body), Ok(false), "{at}");
                count += 1;
            }
        }
    }
    assert!(count > 600, "{count}");
}

/// The ways to decode agree on bodies in which bytes were changed, removed or inserted.
#[test]
fn damaged_messages_are_judged_alike() {
    let mut random = Random(0x5eed_0000_0000_0002);
    let (mut accepted, mut rejected) = (0, 0);
    for message in inspect::messages() {
        let Some(typed) = round_trip_of(message) else { continue };
        for version in message.versions.iter() {
            let at = format!("{} v{version}", message.name());
            let whole = random.body(message, version);
            for _ in 0..if whole.len() < 2_000 { 8 } else { 1 } {
                let mut bytes = whole.clone();
                for _ in 0..=random.below(2) {
                    random.damage(&mut bytes);
                }
                match check_alone(message, version, typed, &bytes) {
                    Ok(true) => accepted += 1,
                    Ok(false) => rejected += 1,
                    Err(what) => panic!("{at}: {what}: {}", hex::print(&bytes)),
                }
            }
        }
    }
    assert!(accepted > 500 && rejected > 2_000, "{accepted} {rejected}");
}
