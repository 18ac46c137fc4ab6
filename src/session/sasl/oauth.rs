//! OAUTHBEARER (RFC 7628, KIP-255).

use super::{Mechanism, Step, Text};
use crate::error::Result;

/// SASL/OAUTHBEARER: an OAuth bearer token, such as a JSON Web Token. Use it only on encrypted connections.
#[derive(Clone, Copy)]
pub struct OauthBearer<'a> {
    /// The token, as the authorization server has issued it.
    pub token: &'a str,
    /// Further keys and values for the broker, without control characters. Some managed brokers want the ids of
    /// the cluster and of the identity pool here.
    pub extensions: &'a [(&'a str, &'a str)],
}

impl Mechanism for OauthBearer<'_> {
    fn name(&self) -> &str {
        "OAUTHBEARER"
    }

    fn respond(&mut self, challenge: Option<&[u8]>, out: &mut [u8]) -> Result<Step> {
        let mut out = Text::new(out);
        match challenge {
            None => {
                out.push("n,,\x01auth=Bearer ");
                out.push(self.token);
                for (key, value) in self.extensions {
                    for part in ["\x01", key, "=", value] {
                        out.push(part);
                    }
                }
                out.push("\x01\x01");
            }
            Some([]) => return Ok(Step::Done),
            // The challenge says why the broker refuses the token. It sends the error code after this response.
            Some(_) => out.push("\x01"),
        }
        out.end().map(Step::Send)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_token_and_its_extensions_have_known_bytes() {
        let extensions = &[("a", "1"), ("b", "2")];
        for (extensions, expected) in [
            (&[][..], "n,,\x01auth=Bearer t.o.k\x01\x01"),
            (extensions, "n,,\x01auth=Bearer t.o.k\x01a=1\x01b=2\x01\x01"),
        ] {
            let mut oauth = OauthBearer { token: "t.o.k", extensions };
            assert_eq!(oauth.name(), "OAUTHBEARER");
            let mut out = [0xa5; 64];
            for room in 0..expected.len() {
                let error = oauth.respond(None, &mut out[..room]).expect_err("is too small");
                assert_eq!(error.needed(), Some(expected.len()));
            }
            assert_eq!(oauth.respond(None, &mut out), Ok(Step::Send(expected.len())));
            assert_eq!(&out[..expected.len()], expected.as_bytes());
            assert_eq!(oauth.respond(Some(b""), &mut out), Ok(Step::Done));
            assert_eq!(oauth.respond(Some(b"{}"), &mut out), Ok(Step::Send(1)));
            assert_eq!(out[0], 1);
        }
    }
}
