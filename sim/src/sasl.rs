//! The SASL mechanisms of the cluster, and the progress of each connection's login.

mod scram;

pub(crate) use scram::Lengths;

use crate::error::{Result, ensure};
use kafka_codec::ErrorCode;
use scram::{Credentials, Exchange};
use std::collections::BTreeMap;

/// A SASL mechanism that a cluster can [enable](crate::Cluster::enable_sasl_mechanism).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Mechanism {
    /// PLAIN.
    Plain,
    /// SCRAM-SHA-256, with 4,096 iterations.
    ScramSha256,
    /// SCRAM-SHA-512, with 4,096 iterations.
    ScramSha512,
    /// OAUTHBEARER. The password of any user is a valid token.
    OauthBearer,
}

impl Mechanism {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Plain => "PLAIN",
            Self::ScramSha256 => "SCRAM-SHA-256",
            Self::ScramSha512 => "SCRAM-SHA-512",
            Self::OauthBearer => "OAUTHBEARER",
        }
    }
}

#[derive(Debug)]
pub(crate) struct Sasl {
    users: Vec<(String, String)>,
    mechanisms: Vec<Mechanism>,
    /// The salted passwords, which take milliseconds to compute.
    credentials: BTreeMap<(Mechanism, String, Lengths), Credentials>,
    /// By connection.
    logins: BTreeMap<u64, Login>,
    exchanges: BTreeMap<u64, Exchange>,
}

/// The progress of a connection's login.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Login {
    /// The cluster has no users.
    None,
    /// SaslHandshake comes next.
    Required,
    /// SaslAuthenticate comes next.
    Begun(Mechanism),
    Done,
    Failed,
}

const FAILED: ErrorCode = ErrorCode::SaslAuthenticationFailed;

impl Sasl {
    pub(crate) fn new(users: &[(String, String)]) -> Self {
        let (credentials, logins, exchanges) = Default::default();
        Self {
            users: users.into(),
            mechanisms: vec![Mechanism::Plain],
            credentials,
            logins,
            exchanges,
        }
    }

    pub(crate) fn enable(&mut self, mechanism: Mechanism) {
        if !self.mechanisms.contains(&mechanism) {
            self.mechanisms.push(mechanism);
        }
    }

    pub(crate) fn mechanisms(&self) -> &[Mechanism] {
        &self.mechanisms
    }

    pub(crate) fn login(&mut self, id: u64) -> &mut Login {
        let first = if self.users.is_empty() { Login::None } else { Login::Required };
        self.logins.entry(id).or_insert(first)
    }

    pub(crate) fn forget(&mut self, id: u64) {
        self.logins.remove(&id);
        self.exchanges.remove(&id);
    }

    /// Takes a message of a connection's client. Returns the broker's message, and the state of the login after it.
    pub(crate) fn authenticate(
        &mut self,
        id: u64,
        message: &[u8],
        lengths: Lengths,
    ) -> Result<(String, Login)> {
        let Login::Begun(mechanism) = *self.login(id) else {
            return Err(ErrorCode::IllegalSaslState);
        };
        let message = str::from_utf8(message).map_err(|_| FAILED)?;
        let is_valid = match mechanism {
            Mechanism::Plain => {
                // The name to act as comes before the name and the password.
                let given: Vec<_> = message.split('\0').skip(1).collect();
                self.users.iter().any(|(name, password)| given == [name, password])
            }
            Mechanism::OauthBearer => {
                let token =
                    message.split('\x01').find_map(|pair| pair.strip_prefix("auth=Bearer "));
                self.users.iter().any(|(_, password)| token == Some(password))
            }
            Mechanism::ScramSha256 | Mechanism::ScramSha512 => {
                return self.continue_scram(id, mechanism, message, lengths).ok_or(FAILED);
            }
        };
        ensure(is_valid, FAILED).map(|()| (String::new(), Login::Done))
    }

    fn continue_scram(
        &mut self,
        id: u64,
        mechanism: Mechanism,
        message: &str,
        lengths: Lengths,
    ) -> Option<(String, Login)> {
        let Some(exchange) = self.exchanges.remove(&id) else {
            let exchange = Exchange::begin(message, id, lengths)?;
            let challenge = exchange.challenge().into();
            self.exchanges.insert(id, exchange);
            return Some((challenge, Login::Begun(mechanism)));
        };
        let (name, password) = self.users.iter().find(|(name, _)| name == exchange.user())?;
        let lengths = exchange.lengths();
        let credentials = self
            .credentials
            .entry((mechanism, name.clone(), lengths))
            .or_insert_with(|| match mechanism {
                Mechanism::ScramSha256 => Credentials::new::<sha2::Sha256>(password, lengths),
                _ => Credentials::new::<sha2::Sha512>(password, lengths),
            });
        Some((exchange.finish(credentials, message)?, Login::Done))
    }
}
