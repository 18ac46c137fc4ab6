//! The SASL mechanisms that a program can name.

use crate::base::strings::Strings;
#[cfg(feature = "scram")]
use crate::connection::sasl::Exchange;
use crate::connection::sasl::{Credentials, Mechanism, Method, Secrets, TokenSource};
use core::fmt;
use kafka_codec::session::sasl::{self, OauthBearer, Plain};
#[cfg(feature = "scram")]
use kafka_codec::session::sasl::{Hash, Step};
use kafka_codec::{Error, ErrorKind, SessionFault};

/// A SASL mechanism with its credentials.
///
/// ```
/// use kafka_edge::{Login, Options};
///
/// # let mut generator = fastrand::Rng::new();
/// // From the random number generator of the device.
/// let mut random = [0; 16];
/// generator.fill(&mut random);
/// # #[cfg(feature = "scram")] {
/// let login = Login::scram_sha256("sensor-7", "secret", random);
/// let options = Options::new("broker.local:9092").sasl(login);
/// # }
/// ```
///
/// If authentication fails, [`Status::problem`](crate::Status::problem) says so, and the client retries after a backoff of one
/// to two minutes, or as soon as the program calls [`Kafka::set_login`](crate::Kafka::set_login). A
/// [token](Self::oauth_bearer) has the usual backoff instead. A program contains only the mechanisms that it names.
#[doc(alias("SASL", "authentication", "credentials"))]
#[derive(Clone, Copy)]
pub struct Login<'c>(Secrets<'c>);

impl<'c> Login<'c> {
    /// No authentication.
    pub const NONE: Self = Self::new("", "", None);

    const fn new(
        username: &'c str,
        password: &'c str,
        mechanism: Option<&'static Mechanism>,
    ) -> Self {
        let method = Method { mechanism, random: [0; 15], token: TokenSource::Function(|_| {}) };
        Self(Secrets { username, password, method })
    }

    /// Authenticates with SASL PLAIN, which sends the password in clear text. Use it only with TLS.
    pub const fn plain(username: &'c str, password: &'c str) -> Self {
        const PLAIN: &Mechanism = &Mechanism::new("PLAIN", |exchange, secrets, _, out| {
            let mut plain = Plain { username: secrets.username, password: secrets.password };
            sasl::Mechanism::respond(&mut plain, exchange.challenge.as_deref(), out)
        });
        Self::new(username, password, Some(PLAIN))
    }

    /// Authenticates with SASL SCRAM-SHA-256. The password is never sent, and the broker has to prove that it knows it too.
    ///
    /// Fill `random` from the random number generator of the device at each start. The client makes different bytes from it
    /// for each exchange. If a device has the same `random` after a restart, an attacker who has recorded an earlier exchange can
    /// pretend to be the broker, unless the connection uses TLS. The password stays secret. A device without a generator can
    /// use its serial number and the number of its starts. `host::Client` adds random bytes, so there it can be `[0; 16]`.
    ///
    /// The password is hashed thousands of times, which is slow on a microcontroller. The client does that in short steps, between
    /// which other tasks run. It keeps the result in RAM, so later connections skip that.
    /// As in Kafka, the number of iterations has to be 4,096 to 16,384, or authentication fails.
    #[doc(alias = "SCRAM-SHA-256")]
    #[cfg(feature = "scram")]
    pub const fn scram_sha256(username: &'c str, password: &'c str, random: [u8; 16]) -> Self {
        const SCRAM: &Mechanism = &Mechanism::new("SCRAM-SHA-256", scram::<sasl::Sha256>);
        Self::new(username, password, Some(SCRAM)).with_random(random)
    }

    /// Authenticates with SASL SCRAM-SHA-512. On microcontrollers, this takes several times as long as
    /// [`scram_sha256`](Self::scram_sha256), which has the details.
    #[doc(alias = "SCRAM-SHA-512")]
    #[cfg(feature = "scram")]
    pub const fn scram_sha512(username: &'c str, password: &'c str, random: [u8; 16]) -> Self {
        const SCRAM: &Mechanism = &Mechanism::new("SCRAM-SHA-512", scram::<sasl::Sha512>);
        Self::new(username, password, Some(SCRAM)).with_random(random)
    }

    /// Adds random bytes to those of the program.
    #[cfg(feature = "std")]
    pub(crate) fn add_random(mut self, random: &[u8]) -> Self {
        self.0.method.add_random(random);
        self
    }

    #[cfg(feature = "scram")]
    const fn with_random(mut self, [random @ .., _]: [u8; 16]) -> Self {
        self.0.method.random = random;
        self
    }

    /// Authenticates with SASL OAUTHBEARER, which sends a token in clear text. Use it only with TLS.
    ///
    /// Since tokens expire, the client asks for the current one for each connection: it calls `token`, which passes the token on.
    /// If there is none, or the broker refuses it, the client asks again after its [usual backoff](crate::Options::retry_backoff).
    ///
    /// ```
    /// use kafka_edge::{Login, OauthBearer};
    /// use std::sync::Mutex;
    ///
    /// // Another task renews it.
    /// static TOKEN: Mutex<String> = Mutex::new(String::new());
    ///
    /// let login = Login::oauth_bearer(|log_in| {
    ///     log_in(OauthBearer { token: &TOKEN.lock().unwrap(), extensions: &[] });
    /// });
    /// ```
    #[doc(alias("OAUTHBEARER", "oauthbearer_token_refresh_cb"))]
    pub const fn oauth_bearer(token: fn(&mut dyn FnMut(OauthBearer<'_>))) -> Self {
        Self::with_token(TokenSource::Function(token))
    }

    /// Does the same as [`oauth_bearer`](Self::oauth_bearer), and passes `context` to `token`.
    #[doc(hidden)]
    pub const fn oauth_bearer_with(
        context: usize,
        token: fn(usize, &mut dyn FnMut(OauthBearer<'_>)),
    ) -> Self {
        Self::with_token(TokenSource::WithContext(token, context))
    }

    const fn with_token(token: TokenSource) -> Self {
        const OAUTH_BEARER: &Mechanism =
            &Mechanism::new("OAUTHBEARER", |exchange, secrets, _, out| {
                // If there is no token at the moment.
                let mut step = Err(Error::new(ErrorKind::Session(SessionFault::Authentication), 0));
                secrets.method.token.lend(&mut |mut token| {
                    step = sasl::Mechanism::respond(&mut token, exchange.challenge.as_deref(), out);
                });
                step
            })
            .with_token();
        let mut login = Self::new("", "", Some(OAUTH_BEARER));
        login.0.method.token = token;
        login
    }

    /// Returns the number of bytes that a copy takes.
    pub(crate) fn len(&self) -> usize {
        self.0.username.len() + self.0.password.len()
    }

    /// Copies the login into the client's memory.
    pub(crate) fn copy_to(&self, strings: &mut Strings<'_>) -> Credentials {
        Credentials::new(strings, &self.0)
    }

    /// Copies the login over an earlier one.
    pub(crate) fn copy_over(&self, strings: &mut Strings<'_>, credentials: &mut Credentials) {
        credentials.replace(strings, &self.0);
    }
}

/// Does not show the password.
impl fmt::Debug for Login<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.method.mechanism.map_or("NONE", |mechanism| mechanism.name))
    }
}

#[cfg(feature = "scram")]
fn scram<H: Hash>(
    exchange: &mut Exchange,
    secrets: &Secrets<'_>,
    credentials: &Credentials,
    out: &mut [u8],
) -> kafka_codec::Result<Step> {
    let Secrets { username, password, method } = *secrets;
    let (key, challenge) = (&credentials.scram_key, exchange.challenge.as_deref());
    exchange.scram.respond::<H>((username, password), method.random, key, challenge, out)
}
