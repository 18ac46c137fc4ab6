//! The server's side of SCRAM (RFC 5802).

use base64ct::{Base64, Encoding};
use hmac::{EagerHash, Hmac, KeyInit, Mac};
use sha2::Digest;

const SALT: &[u8] = b"kafka-sim";
const ITERATIONS: u32 = 4_096;

/// The lengths of the parts that a broker adds to an exchange.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Lengths {
    /// The least number of characters in the broker's part of the nonce.
    nonce: usize,
    /// The number of bytes in the salt, before base64.
    salt: usize,
}

impl Lengths {
    pub(crate) const SHORT: Self = Self { nonce: 1, salt: SALT.len() };
    pub(crate) const REDPANDA: Self = Self { nonce: 130, salt: 130 };

    fn salt(self) -> Vec<u8> {
        SALT.iter().copied().cycle().take(self.salt).collect()
    }
}

/// The salted password of a user, and the hash function.
#[derive(Debug)]
pub(super) struct Credentials {
    salted: Vec<u8>,
    hash: fn(&[u8]) -> Vec<u8>,
    hmac: fn(key: &[u8], text: &[u8]) -> Vec<u8>,
}

impl Credentials {
    pub(super) fn new<H: EagerHash + Digest>(password: &str, lengths: Lengths) -> Self {
        let mut salted = vec![0; <H as Digest>::output_size()];
        pbkdf2::pbkdf2_hmac::<H>(password.as_bytes(), &lengths.salt(), ITERATIONS, &mut salted);
        Self {
            salted,
            hash: |text| H::digest(text).to_vec(),
            hmac: |key, text| {
                let mac = Hmac::<H>::new_from_slice(key).expect("a key can have any size");
                mac.chain_update(text).finalize().into_bytes().to_vec()
            },
        }
    }
}

/// An exchange after the first message of each side.
#[derive(Debug)]
pub(super) struct Exchange {
    user: String,
    nonce: String,
    /// The client's message, without the header of GS2.
    first: String,
    challenge: String,
    lengths: Lengths,
}

impl Exchange {
    /// Takes the client's first message. `unique` differs for each exchange.
    pub(super) fn begin(message: &str, unique: u64, lengths: Lengths) -> Option<Self> {
        let first = message.splitn(3, ',').nth(2)?;
        let user = attribute(first, "n=")?.replace("=2C", ",").replace("=3D", "=");
        let nonce = format!("{}{unique:0width$}", attribute(first, "r=")?, width = lengths.nonce);
        let salt = Base64::encode_string(&lengths.salt());
        let challenge = format!("r={nonce},s={salt},i={ITERATIONS}");
        Some(Self { user, nonce, first: first.into(), challenge, lengths })
    }

    pub(super) fn user(&self) -> &str {
        &self.user
    }

    pub(super) fn challenge(&self) -> &str {
        &self.challenge
    }

    pub(super) const fn lengths(&self) -> Lengths {
        self.lengths
    }

    /// Takes the client's final message. Returns the server's if the proof is right.
    pub(super) fn finish(&self, credentials: &Credentials, message: &str) -> Option<String> {
        let Credentials { salted, hash, hmac } = credentials;
        let (unproven, proof) = message.rsplit_once(",p=")?;
        let signed = format!("{},{},{unproven}", self.first, self.challenge);
        let key = hmac(salted, b"Client Key");
        let signature = hmac(&hash(&key), signed.as_bytes());
        let expected: Vec<u8> = key.iter().zip(signature).map(|(a, b)| a ^ b).collect();
        // Like Kafka, this accepts the nonce after a second copy of the client's part, which librdkafka has sent.
        let is_proven = attribute(unproven, "r=")?.ends_with(&self.nonce)
            && Base64::encode_string(&expected) == proof;
        let verifier = hmac(&hmac(salted, b"Server Key"), signed.as_bytes());
        is_proven.then(|| format!("v={}", Base64::encode_string(&verifier)))
    }
}

fn attribute<'m>(message: &'m str, prefix: &str) -> Option<&'m str> {
    message.split(',').find_map(|part| part.strip_prefix(prefix))
}
