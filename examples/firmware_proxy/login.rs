//! A login whose mechanism is chosen at run time. Firmware names one mechanism instead, and links only that.

#[cfg(feature = "scram")]
use kafka_codec::session::sasl::{Hash, Scram, ScramKey, Sha256, Sha512};
use kafka_codec::session::sasl::{Mechanism, OauthBearer, Plain, Step};

/// The gateway's credentials.
pub(crate) struct Credentials {
    begin: Begin,
    username: String,
    password: String,
    /// Spares all later logins the derivation of the key. On one thread, a `Cell` does the same.
    #[cfg(feature = "scram")]
    key: std::sync::Mutex<ScramKey>,
}

/// Returns a mechanism for the credentials.
type Begin = fn(&Credentials) -> Box<dyn Mechanism + Send + '_>;

/// One exchange with a broker.
pub(crate) struct Login<'a>(Box<dyn Mechanism + Send + 'a>);

impl Credentials {
    /// Returns the credentials in the environment for a mechanism, or what is wrong with them.
    pub(crate) fn from_environment(mechanism: &str) -> Result<Self, String> {
        let begin: Begin = match mechanism.to_ascii_uppercase().as_str() {
            "PLAIN" => |Self { username, password, .. }| Box::new(Plain { username, password }),
            #[cfg(feature = "scram")]
            "SCRAM-SHA-256" => scram::<Sha256>,
            #[cfg(feature = "scram")]
            "SCRAM-SHA-512" => scram::<Sha512>,
            #[cfg(not(feature = "scram"))]
            "SCRAM-SHA-256" | "SCRAM-SHA-512" => {
                return Err(format!("{mechanism} needs '--features std,registry,scram'"));
            }
            "OAUTHBEARER" => {
                |Self { password: token, .. }| Box::new(OauthBearer { token, extensions: &[] })
            }
            _ => return Err(format!("'{mechanism}' is not a mechanism")),
        };
        let read = |name| std::env::var(name).map_err(|error| format!("{name}: {error}"));
        let has_name = !mechanism.eq_ignore_ascii_case("OAUTHBEARER");
        let username = if has_name { read("KAFKA_USERNAME")? } else { String::new() };
        Ok(Self {
            begin,
            username,
            password: read("KAFKA_PASSWORD")?,
            #[cfg(feature = "scram")]
            key: ScramKey::NONE.into(),
        })
    }

    /// Returns a new exchange.
    pub(crate) fn login(&self) -> Login<'_> {
        Login((self.begin)(self))
    }
}

#[cfg(feature = "scram")]
fn scram<H: Hash + Send + 'static>(credentials: &Credentials) -> Box<dyn Mechanism + Send + '_> {
    let Credentials { username, password, key, .. } = credentials;
    let mut random = [0; 15];
    getrandom::fill(&mut random).expect("the system has random numbers");
    Box::new(Scram::<H>::new(username, password, random).keeping(key))
}

impl Mechanism for Login<'_> {
    fn name(&self) -> &str {
        self.0.name()
    }

    fn respond(&mut self, challenge: Option<&[u8]>, out: &mut [u8]) -> kafka_codec::Result<Step> {
        self.0.respond(challenge, out)
    }
}
