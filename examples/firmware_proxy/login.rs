//! A login whose mechanism is chosen at run time. Firmware names one mechanism instead, and links only that.

use kafka_codec::session::sasl::{Mechanism, OauthBearer, Plain, Step};
#[cfg(feature = "scram")]
use kafka_codec::session::sasl::{Scram, Sha256, Sha512};

/// The gateway's credentials.
pub(crate) struct Credentials {
    begin: Begin,
    username: String,
    password: String,
}

/// Returns a mechanism for a user name and a password.
type Begin = for<'a> fn(&'a str, &'a str) -> Box<dyn Mechanism + Send + 'a>;

/// One exchange with a broker.
pub(crate) struct Login<'a>(Box<dyn Mechanism + Send + 'a>);

impl Credentials {
    /// Returns the credentials in the environment for a mechanism, or what is wrong with them.
    pub(crate) fn from_environment(mechanism: &str) -> Result<Self, String> {
        let begin: Begin = match mechanism.to_ascii_uppercase().as_str() {
            "PLAIN" => |username, password| Box::new(Plain { username, password }),
            #[cfg(feature = "scram")]
            "SCRAM-SHA-256" => {
                |name, password| Box::new(Scram::<Sha256>::new(name, password, nonce()))
            }
            #[cfg(feature = "scram")]
            "SCRAM-SHA-512" => {
                |name, password| Box::new(Scram::<Sha512>::new(name, password, nonce()))
            }
            #[cfg(not(feature = "scram"))]
            "SCRAM-SHA-256" | "SCRAM-SHA-512" => {
                return Err(format!("{mechanism} needs '--features std,registry,scram'"));
            }
            "OAUTHBEARER" => |_, token| Box::new(OauthBearer { token, extensions: &[] }),
            _ => return Err(format!("'{mechanism}' is not a mechanism")),
        };
        let read = |name| std::env::var(name).map_err(|error| format!("{name}: {error}"));
        let has_name = !mechanism.eq_ignore_ascii_case("OAUTHBEARER");
        let username = if has_name { read("KAFKA_USERNAME")? } else { String::new() };
        Ok(Self { begin, username, password: read("KAFKA_PASSWORD")? })
    }

    /// Returns a new exchange.
    pub(crate) fn login(&self) -> Login<'_> {
        Login((self.begin)(&self.username, &self.password))
    }
}

#[cfg(feature = "scram")]
fn nonce() -> [u8; 15] {
    let mut random = [0; 15];
    getrandom::fill(&mut random).expect("the system has random numbers");
    random
}

impl Mechanism for Login<'_> {
    fn name(&self) -> &str {
        self.0.name()
    }

    fn respond(&mut self, challenge: Option<&[u8]>, out: &mut [u8]) -> kafka_codec::Result<Step> {
        self.0.respond(challenge, out)
    }
}
