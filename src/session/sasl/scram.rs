//! SCRAM (RFC 5802, RFC 7677): client and broker prove to each other that they know the password, without
//! sending it.

// `key` keeps the derived key between exchanges.

mod key;

pub use key::{KeepingScram, ScramKey, ScramKeyStore};

use super::{Mechanism, Step, Text, broken};
use crate::error::Result;
use base64ct::{Base64, Encoding};
use core::marker::PhantomData;
use core::ops::RangeInclusive;
use hmac::{Hmac, KeyInit, Mac};

/// SASL/SCRAM. Like Kafka's own clients, it does not support channel binding, and uses the
/// password without normalizing it.
///
/// Each exchange derives a key from the password, which takes a microcontroller a second or more. With
/// [`keeping`](Self::keeping), only the first one does.
///
/// ```
/// use kafka_codec::session::sasl::{Mechanism, Scram, Sha256};
///
/// # let random = [7; 15];
/// let mut scram = Scram::<Sha256>::new("user", "secret", random);
/// assert_eq!(scram.name(), "SCRAM-SHA-256");
/// # let mut out = [0; 64];
/// # scram.respond(None, &mut out).expect("fits");
/// # assert!(out.starts_with(b"n,,n=user,r=BwcH"));
/// ```
// Not `Clone`, since another exchange with the same random bytes would not be safe.
pub struct Scram<'a, H> {
    username: &'a str,
    password: &'a str,
    progress: ScramProgress,
    hash: PhantomData<H>,
}

/// A SCRAM exchange, without the user's name and password. It borrows nothing, so a program can keep it between two
/// steps. See [`Scram::into_progress`].
pub struct ScramProgress {
    nonce: [u8; NONCE_TEXT],
    is_token: bool,
    state: State,
}

/// The number of random bytes in an exchange.
const NONCE: usize = 15;
const NONCE_TEXT: usize = NONCE / 3 * 4;
/// The longest output of a [`Hash`], in bytes.
const LONGEST: usize = 64;
/// The longest salt that is accepted, in bytes. Those of Redpanda have 130 bytes.
const SALT: usize = 192;
/// The numbers of iterations that Kafka can be configured with. More would only cost time.
const ITERATIONS: RangeInclusive<u32> = 4_096..=16_384;
/// The number of iterations between two chances for other work. They take some milliseconds on a
/// microcontroller.
const AT_ONCE: u32 = 64;

#[derive(Clone, Copy)]
enum State {
    First,
    Prove,
    /// The key is being derived from the password.
    Derive(Derivation),
    /// The broker has to send this signature.
    Verify([u8; LONGEST]),
    Over,
}

/// The state of PBKDF2 (RFC 8018) between two iterations.
// The crate `pbkdf2` cannot stop between two iterations.
#[derive(Clone, Copy)]
struct Derivation {
    /// The number of iterations left.
    left: u32,
    /// The result of the last iteration.
    last: [u8; LONGEST],
    /// All results so far, combined by XOR. In the end this is the key.
    key: [u8; LONGEST],
}

impl Derivation {
    fn begin<H: Hash>(password: &str, salt: &[u8], iterations: u32) -> Self {
        // The key is as long as a hash, so it needs only block number 1.
        let last = H::hmac(password.as_bytes(), &mut |push| {
            push(salt);
            push(&1_u32.to_be_bytes());
        });
        Self { left: iterations - 1, last, key: last }
    }

    /// Computes up to [`AT_ONCE`] iterations.
    fn advance<H: Hash>(&mut self, password: &str) {
        let count = self.left.min(AT_ONCE);
        H::iterate(password.as_bytes(), count, &mut self.last, &mut self.key);
        self.left -= count;
    }
}

impl<'a, H: Hash> Scram<'a, H> {
    /// Returns the mechanism for this user. `random` has to come from a cryptographically secure generator, and
    /// must not be used for another exchange.
    pub fn new(username: &'a str, password: &'a str, random: [u8; NONCE]) -> Self {
        let mut nonce = [0; NONCE_TEXT];
        // The text fits exactly, so this does not fail.
        let _ = Base64::encode(&random, &mut nonce);
        let progress = ScramProgress { nonce, is_token: false, state: State::First };
        Self::with_progress(username, password, progress)
    }

    /// Continues an exchange. User name, password and hash function must be the same as before: otherwise, authentication
    /// fails.
    pub const fn with_progress(
        username: &'a str,
        password: &'a str,
        progress: ScramProgress,
    ) -> Self {
        Self { username, password, progress, hash: PhantomData }
    }

    /// Returns what [`with_progress`](Self::with_progress) needs to continue this exchange.
    pub fn into_progress(self) -> ScramProgress {
        self.progress
    }

    /// Authenticates with a delegation token (KIP-48). The user name must be the id of the token, and the
    /// password its HMAC in base64.
    #[doc(alias = "delegation token")]
    pub fn for_token(self) -> Self {
        Self { progress: ScramProgress { is_token: true, ..self.progress }, ..self }
    }

    fn nonce(&self) -> &str {
        str::from_utf8(&self.progress.nonce).unwrap_or("")
    }

    /// Passes the first message to `push`, without the `n,,` before it (`client-first-message-bare`).
    fn first_bare(&self, push: &mut dyn FnMut(&str)) {
        push("n=");
        // Commas and equals signs are escaped, since they separate attributes.
        for part in self.username.split_inclusive([',', '=']) {
            let (text, escaped) = match (part.strip_suffix(','), part.strip_suffix('=')) {
                (Some(text), _) => (text, "=2C"),
                (_, Some(text)) => (text, "=3D"),
                (None, None) => (part, ""),
            };
            push(text);
            push(escaped);
        }
        push(",r=");
        push(self.nonce());
        if self.progress.is_token {
            push(",tokenauth=true");
        }
    }

    /// Continues to compute the proof that the client knows the password. Writes it once it is complete.
    fn prove(&mut self, challenge: &[u8], out: &mut [u8]) -> Result<Step> {
        let text = text(challenge)?;
        let Challenge { nonce, salt, iterations } = Challenge::parse(text)?;
        let is_ours = nonce.strip_prefix(self.nonce()).is_some_and(|theirs| !theirs.is_empty());
        if !is_ours || !ITERATIONS.contains(&iterations) {
            return Err(broken(0));
        }

        // `biws` is base64 of `n,,`: no channel binding.
        let last = ["c=biws,r=", nonce];
        let mut out = Text::new(out);
        for part in [last[0], last[1], ",p="] {
            out.push(part);
        }
        if out.len + H::TEXT > out.buffer.len() {
            // Fails before the iterations, which take long.
            out.len += H::TEXT;
            return out.end().map(Step::Send);
        }

        let mut derivation = match self.progress.state {
            State::Derive(derivation) => derivation,
            _ => {
                let mut salt_bytes = [0; SALT];
                let salt = Base64::decode(salt, &mut salt_bytes).map_err(|_| broken(0))?;
                Derivation::begin::<H>(self.password, salt, iterations)
            }
        };
        if derivation.left > 0 {
            derivation.advance::<H>(self.password);
            self.progress.state = State::Derive(derivation);
            return Ok(Step::Busy);
        }

        let signed = |key: &[u8; LONGEST]| {
            hmac::<H>(key, &mut |push| {
                self.first_bare(&mut |part| push(part.as_bytes()));
                for part in [",", text, ",", last[0], last[1]] {
                    push(part.as_bytes());
                }
            })
        };
        let client_key = hmac::<H>(&derivation.key, &mut |push| push(b"Client Key"));
        let server_key = hmac::<H>(&derivation.key, &mut |push| push(b"Server Key"));
        let signature = signed(&H::hash(&client_key));
        let mut proof = client_key;
        for (byte, mask) in proof.iter_mut().zip(signature) {
            *byte ^= mask;
        }
        let proof = proof.get(..H::LEN).unwrap_or(&[]);
        let mut encoded = [0; LONGEST.div_ceil(3) * 4];
        out.push(Base64::encode(proof, &mut encoded).map_err(|_| broken(0))?);
        self.progress.state = State::Verify(signed(&server_key));
        out.end().map(Step::Send)
    }
}

impl<H: Hash> Mechanism for Scram<'_, H> {
    fn name(&self) -> &str {
        H::NAME
    }

    fn respond(&mut self, challenge: Option<&[u8]>, out: &mut [u8]) -> Result<Step> {
        match (self.progress.state, challenge) {
            (State::First, None) => {
                let mut out = Text::new(out);
                out.push("n,,");
                self.first_bare(&mut |part| out.push(part));
                let len = out.end()?;
                self.progress.state = State::Prove;
                Ok(Step::Send(len))
            }
            (State::Prove | State::Derive(_), Some(challenge)) => self.prove(challenge, out),
            (State::Verify(expected), Some(challenge)) => {
                self.progress.state = State::Over;
                let signature = attribute(text(challenge)?, "v=").map(|(value, _)| value);
                let mut place = [0; LONGEST];
                let shown = Base64::decode(signature.ok_or(broken(0))?, &mut place);
                let expected = expected.get(..H::LEN).unwrap_or(&[]);
                if shown.is_ok_and(|shown| shown == expected) {
                    return Ok(Step::Done);
                }
                Err(broken(0))
            }
            _ => Err(broken(0)),
        }
    }
}

/// The broker's first message.
struct Challenge<'c> {
    nonce: &'c str,
    salt: &'c str,
    iterations: u32,
}

impl<'c> Challenge<'c> {
    fn parse(text: &'c str) -> Result<Self> {
        let parse = || {
            let (nonce, rest) = attribute(text, "r=")?;
            let (salt, rest) = attribute(rest, "s=")?;
            let (iterations, _) = attribute(rest, "i=")?;
            Some(Self { nonce, salt, iterations: iterations.parse().ok()? })
        };
        parse().ok_or(broken(0))
    }
}

/// Returns the value of the attribute `name` at the start of `text`, and the text after it.
fn attribute<'c>(text: &'c str, name: &str) -> Option<(&'c str, &'c str)> {
    let value = text.strip_prefix(name)?;
    Some(value.split_once(',').unwrap_or((value, "")))
}

fn text(challenge: &[u8]) -> Result<&str> {
    str::from_utf8(challenge).map_err(|bad| broken(bad.valid_up_to()))
}

/// Returns the HMAC of a message. The key is a hash.
fn hmac<H: Hash>(key: &[u8; LONGEST], message: &mut Feed<'_>) -> [u8; LONGEST] {
    H::hmac(key.get(..H::LEN).unwrap_or(&[]), message)
}

/// A function that passes the parts of a message, one after another, to its argument.
type Feed<'f> = dyn FnMut(&mut dyn FnMut(&[u8])) + 'f;

/// A hash function for which Kafka has a SCRAM mechanism: [`Sha256`] or [`Sha512`].
pub trait Hash: private::Sealed {
    /// The name of the mechanism.
    const NAME: &'static str;
    /// The size of a hash in bytes.
    const LEN: usize;
    /// The size of a hash in base64.
    const TEXT: usize = Self::LEN.div_ceil(3) * 4;

    /// Returns the hash of the first [`LEN`](Self::LEN) bytes of `input`, followed by zeros.
    #[doc(hidden)]
    fn hash(input: &[u8; LONGEST]) -> [u8; LONGEST];

    /// Returns the HMAC of a message.
    #[doc(hidden)]
    fn hmac(key: &[u8], message: &mut Feed<'_>) -> [u8; LONGEST];

    /// Replaces `last` with its HMAC `count` times, and combines each result with `all` by XOR.
    #[doc(hidden)]
    fn iterate(key: &[u8], count: u32, last: &mut [u8; LONGEST], all: &mut [u8; LONGEST]);
}

mod private {
    pub trait Sealed {}
}

macro_rules! hashes { ($($hash:ident, $name:literal, $len:literal;)*) => { $(
    #[doc = concat!("The hash function of ", $name, ".")]
    #[derive(Clone, Copy, Debug)]
    pub struct $hash;

    impl private::Sealed for $hash {}

    impl Hash for $hash {
        const NAME: &'static str = $name;
        const LEN: usize = $len;

        fn hash(input: &[u8; LONGEST]) -> [u8; LONGEST] {
            use sha2::Digest;
            widen(&sha2::$hash::digest(input.get(..$len).unwrap_or(&[])))
        }

        fn hmac(key: &[u8], message: &mut Feed<'_>) -> [u8; LONGEST] {
            let Ok(mut mac) = Hmac::<sha2::$hash>::new_from_slice(key) else {
                // HMAC accepts keys of all sizes.
                return [0; LONGEST];
            };
            message(&mut |part| mac.update(part));
            widen(&mac.finalize().into_bytes())
        }

        fn iterate(key: &[u8], count: u32, last: &mut [u8; LONGEST], all: &mut [u8; LONGEST]) {
            let Ok(keyed) = Hmac::<sha2::$hash>::new_from_slice(key) else { return };
            for _ in 0..count {
                let mut mac = keyed.clone();
                mac.update(last.get(..$len).unwrap_or(&[]));
                *last = widen(&mac.finalize().into_bytes());
                for (byte, mask) in all.iter_mut().zip(&*last) {
                    *byte ^= mask;
                }
            }
        }
    }
)* } }
hashes! {
    Sha256, "SCRAM-SHA-256", 32;
    Sha512, "SCRAM-SHA-512", 64;
}

fn widen(hash: &[u8]) -> [u8; LONGEST] {
    let mut wide = [0; LONGEST];
    for (place, byte) in wide.iter_mut().zip(hash) {
        *place = *byte;
    }
    wide
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The exchange in section 3 of RFC 7677.
    pub(super) const RANDOM: [u8; NONCE] =
        [0xac, 0xea, 0x6b, 0x34, 0x67, 0xf0, 0x11, 0xb7, 0x91, 0x5a, 0x06, 0xcd, 0x12, 0x4a, 0x8e];
    pub(super) const SERVER_FIRST: &str = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,\
         s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
    pub(super) const CLIENT_FINAL: &str = "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,\
         p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
    pub(super) const SERVER_FINAL: &str = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";

    fn begun() -> Scram<'static, Sha256> {
        let mut scram = Scram::new("user", "pencil", RANDOM);
        let mut out = [0xa5; 64];
        let first = b"n,,n=user,r=rOprNGfwEbeRWgbNEkqO";
        assert_eq!(scram.respond(None, &mut out), Ok(Step::Send(first.len())));
        assert!(out.starts_with(first));
        scram
    }

    /// Responds to the broker's first message. Returns the length of the response.
    fn proven(scram: &mut Scram<'_, Sha256>, out: &mut [u8]) -> usize {
        loop {
            let step = scram.respond(Some(SERVER_FIRST.as_bytes()), out).expect("is answered");
            let progress = std::mem::replace(scram, begun()).into_progress();
            *scram = Scram::with_progress("user", "pencil", progress);
            match step {
                Step::Busy => {}
                Step::Send(len) => return len,
                Step::Done => panic!("sends nothing"),
            }
        }
    }

    #[test]
    fn the_exchange_of_the_rfc_succeeds() {
        let mut scram = begun();
        for room in [0, 64, CLIENT_FINAL.len() - 1] {
            let error = scram.respond(Some(SERVER_FIRST.as_bytes()), &mut [0; 200][..room]);
            assert_eq!(error.expect_err("is too small").needed(), Some(CLIENT_FINAL.len()));
        }
        let mut out = [0xa5; 200];
        // The response fits exactly.
        assert_eq!(proven(&mut scram, &mut out[..CLIENT_FINAL.len()]), CLIENT_FINAL.len());
        assert!(out.starts_with(CLIENT_FINAL.as_bytes()));
        assert!(out[CLIENT_FINAL.len()..].iter().all(|byte| *byte == 0xa5));
        assert_eq!(scram.respond(Some(SERVER_FINAL.as_bytes()), &mut out), Ok(Step::Done));
        assert!(scram.respond(Some(SERVER_FINAL.as_bytes()), &mut out).is_err());
    }

    #[test]
    fn a_broker_that_does_not_know_the_password_is_found_out() {
        let mut out = [0; 200];
        for wrong in [
            "v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=",
            "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95A==",
            "v=",
            "v=????",
            "e=other-error",
            "",
        ] {
            let mut scram = begun();
            proven(&mut scram, &mut out);
            let error = scram.respond(Some(wrong.as_bytes()), &mut out).expect_err("is wrong");
            assert_eq!(error, broken(0), "{wrong}");
        }
    }

    #[test]
    fn challenges_that_break_the_rules_are_refused() {
        let mut out = [0; 200];
        for wrong in [
            "",
            "e=unknown-user",
            "m=ext,r=rOprNGfwEbeRWgbNEkqOx,s=W22Z,i=4096",
            "r=rOprNGfwEbeRWgbNEkqO,s=W22Z,i=4096",
            "r=otherNonceOtherNonceX,s=W22Z,i=4096",
            "r=rOprNGfwEbeRWgbNEkqOx,i=4096",
            "r=rOprNGfwEbeRWgbNEkqOx,s=W22Z,i=4095",
            "r=rOprNGfwEbeRWgbNEkqOx,s=W22Z,i=16385",
            "r=rOprNGfwEbeRWgbNEkqOx,s=W22Z,i=99999999999",
            "r=rOprNGfwEbeRWgbNEkqOx,s=W22Z,i=-1",
            "r=rOprNGfwEbeRWgbNEkqOx,s=!,i=4096",
        ] {
            let error = begun().respond(Some(wrong.as_bytes()), &mut out).expect_err("is wrong");
            assert_eq!(error, broken(0), "{wrong}");
        }
        let long = std::format!("r=rOprNGfwEbeRWgbNEkqOx,s={},i=4096", "AAAA".repeat(SALT / 3 + 1));
        assert_eq!(begun().respond(Some(long.as_bytes()), &mut out), Err(broken(0)));
        assert_eq!(begun().respond(Some(b"r=\xff"), &mut out), Err(broken(2)));
        assert_eq!(begun().respond(None, &mut out), Err(broken(0)));
    }

    #[test]
    fn the_most_iterations_of_kafka_are_accepted() {
        let challenge = b"r=rOprNGfwEbeRWgbNEkqOx,s=W22Z,i=16384";
        assert_eq!(begun().respond(Some(challenge), &mut [0; 200]), Ok(Step::Busy));
    }

    #[test]
    fn names_are_escaped_and_tokens_marked() {
        let mut scram = Scram::<Sha512>::new("a=b,,c", "", [0; NONCE]).for_token();
        let mut out = [0; 80];
        let Ok(Step::Send(len)) = scram.respond(None, &mut out) else { panic!("is too long") };
        let expected = "n,,n=a=3Db=2C=2Cc,r=AAAAAAAAAAAAAAAAAAAA,tokenauth=true";
        assert_eq!(str::from_utf8(&out[..len]), Ok(expected));
    }
}
