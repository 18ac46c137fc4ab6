//! SASL mechanisms, without allocation.
//!
//! A [`Mechanism`] responds to the broker's challenges, and a connection's `login` sends the responses.
//! [`Plain`] sends the password in clear text. `Scram` (feature `scram`) proves that the client knows the
//! password without sending it. [`OauthBearer`] sends a token.

// PLAIN is in this file, SCRAM in `scram`, and OAUTHBEARER in `oauth`. `reply` reads the broker's responses.

mod oauth;
#[cfg(any(feature = "embedded-io", feature = "embedded-io-async"))]
mod reply;
#[cfg(feature = "scram")]
mod scram;

pub use oauth::OauthBearer;
#[cfg(any(feature = "embedded-io", feature = "embedded-io-async"))]
pub(crate) use reply::Reply;
#[cfg(feature = "scram")]
pub use scram::{
    Hash, KeepingScram, Scram, ScramKey, ScramKeyStore, ScramProgress, Sha256, Sha512,
};

#[cfg(feature = "scram")]
use crate::error::SessionFault;
use crate::error::{Error, ErrorKind, Result};
use crate::wire::copy_exact;

/// The client's side of one SASL exchange.
#[doc(alias = "sasl.mechanism")]
pub trait Mechanism {
    /// Returns the name of the mechanism in Kafka, such as `PLAIN`.
    fn name(&self) -> &str;

    /// Writes the response to the broker's challenge into the start of `out`. In the first call there is no
    /// challenge. After [`Step::Busy`], the next call has the same challenge.
    ///
    /// # Errors
    /// - [`Authentication`](crate::error::SessionFault::Authentication) if the challenge breaks the rules of
    ///   the mechanism, or shows that the broker does not know the password.
    /// - [`ErrorKind::BufferTooSmall`] if the response does not fit into `out`.
    fn respond(&mut self, challenge: Option<&[u8]>, out: &mut [u8]) -> Result<Step>;
}

/// The response of a [`Mechanism`] to a challenge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Step {
    /// Send this number of bytes from the start of the buffer.
    Send(usize),
    /// Send nothing: the exchange is complete.
    Done,
    /// Send nothing yet: the response takes more processor time.
    Busy,
}

/// SASL/PLAIN: user name and password in clear text (RFC 4616). Use it only on encrypted connections.
#[derive(Clone, Copy)]
pub struct Plain<'a> {
    /// The user's name, without NUL characters.
    pub username: &'a str,
    /// The user's password, without NUL characters.
    pub password: &'a str,
}

impl Mechanism for Plain<'_> {
    fn name(&self) -> &str {
        "PLAIN"
    }

    fn respond(&mut self, challenge: Option<&[u8]>, out: &mut [u8]) -> Result<Step> {
        if challenge.is_some() {
            return Ok(Step::Done);
        }
        let mut out = Text::new(out);
        // The first field, the user to act for, is empty: it is the user who authenticates.
        for part in ["\0", self.username, "\0", self.password] {
            out.push(part);
        }
        out.end().map(Step::Send)
    }
}

/// Joins strings in a buffer. Also counts strings that do not fit, to report the size that the buffer
/// needs.
struct Text<'b> {
    buffer: &'b mut [u8],
    len: usize,
}

impl<'b> Text<'b> {
    const fn new(buffer: &'b mut [u8]) -> Self {
        Self { buffer, len: 0 }
    }

    fn push(&mut self, part: &str) {
        let end = self.len + part.len();
        if let Some(place) = self.buffer.get_mut(self.len..end) {
            copy_exact(place, part.as_bytes());
        }
        self.len = end;
    }

    fn end(self) -> Result<usize> {
        if self.len <= self.buffer.len() {
            return Ok(self.len);
        }
        let kind = ErrorKind::BufferTooSmall { need: self.len as u32 };
        Err(Error::new(kind, self.buffer.len() as u32))
    }
}

/// Returns the error for a challenge that breaks the rules of the mechanism at the byte offset `offset`.
#[cfg(feature = "scram")]
const fn broken(offset: usize) -> Error {
    Error::new(ErrorKind::Session(SessionFault::Authentication), offset as u32)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_has_known_bytes_and_tells_its_size() {
        let mut plain = Plain { username: "user", password: "päss" };
        let expected = "\0user\0päss".as_bytes();
        for room in 0..expected.len() {
            let error = plain.respond(None, &mut [0; 32][..room]).expect_err("is too small");
            assert_eq!(error.needed(), Some(expected.len()));
        }
        let mut out = [0xa5; 16];
        assert_eq!(plain.respond(None, &mut out), Ok(Step::Send(expected.len())));
        assert_eq!(&out[..expected.len()], expected);
        assert!(out[expected.len()..].iter().all(|byte| *byte == 0xa5));
        assert_eq!(plain.respond(Some(b""), &mut out), Ok(Step::Done));
    }
}
