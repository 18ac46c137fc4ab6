//! The schema of a message.

use super::{ApiKey, StructSchema, Versions};
use core::fmt;

/// The purpose of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Role {
    /// The body of a request.
    Request,
    /// The body of a response.
    Response,
    /// The header of a request or response.
    Header,
    /// Data in records, or inside other messages.
    Data,
}

/// The schema of a message: its API, its versions and its fields.
#[derive(Clone, Copy)]
pub struct MessageSchema {
    /// The key of the API, or [`ApiKey::NONE`].
    pub api_key: ApiKey,
    /// The purpose of the message.
    pub role: Role,
    /// The versions that this crate supports: all versions of the message in Kafka 3.9 and in Kafka
    /// 4.4.
    pub versions: Versions,
    /// The newest version of a request that connections and gateways choose by themselves. It stays the same when this
    /// crate [adds a version](crate::api#new-fields-and-versions), which could replace a field that a program reads.
    /// Defaults to the last of `versions`, and has no effect on other messages than requests.
    pub max_negotiated: u8,
    /// The first version with compact lengths and tagged fields, or 255 if there is none.
    pub flexible_since: u8,
    /// The versions that Kafka 4.4 accepts.
    pub current: Versions,
    /// The versions that Kafka calls unstable. For each version, this is taken from the newest
    /// Kafka release that has it.
    pub unstable: Versions,
    /// Versions with a non-standard header, and the version of that header.
    pub header_exception: (Versions, u8),
    /// The structure of the message.
    pub body: &'static StructSchema,
}

/// The schemas of a request and of its response.
///
/// [`Request::API`](crate::Request::API) contains those of one API. With the feature `registry`, `api::find_api`
/// returns those of any API.
// The schema of a request does not refer to that of the response. A client would link both then, also for
// responses that it never reads.
#[derive(Clone, Copy, Debug)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub struct ApiSchema {
    /// The schema of the request.
    pub request: &'static MessageSchema,
    /// The schema of the response.
    pub response: &'static MessageSchema,
}

impl ApiSchema {
    /// Returns the schemas of an API.
    ///
    /// # Panics
    /// At compile time, if `request` is not a request, or `response` is not the response to it.
    pub(crate) const fn new(
        request: &'static MessageSchema,
        response: &'static MessageSchema,
    ) -> Self {
        assert!(
            matches!((request.role, response.role), (Role::Request, Role::Response))
                && request.api_key.0 == response.api_key.0,
            "`response = TYPE` needs a request, and a response with the same API key"
        );
        Self { request, response }
    }
}

impl MessageSchema {
    /// Returns the version as a `u8`, or `None` if the message has no such version.
    pub const fn version(&self, version: i16) -> Option<u8> {
        if version < 0 || version > u8::MAX as i16 || !self.versions.contains(version as u8) {
            return None;
        }
        Some(version as u8)
    }

    /// Returns `true` if a frame of this message can have `api_key`. For a message without a key, programs choose one.
    pub(crate) fn accepts(&self, api_key: ApiKey) -> bool {
        self.api_key == api_key || self.api_key == ApiKey::NONE
    }

    /// Returns `true` if both schemas define the same message. Two definitions with the same API key and role do.
    pub(crate) fn is(&self, other: &Self) -> bool {
        (self.api_key, self.role) == (other.api_key, other.role)
            && (self.api_key != ApiKey::NONE || self.body.id() == other.body.id())
    }

    /// Returns `true` if this version has compact lengths and tagged fields.
    pub const fn is_flexible(&self, version: i16) -> bool {
        version >= self.flexible_since as i16
    }

    /// Returns the version of the header for this version of a request or response. Returns `None`
    /// for other messages, and if the message has no such version.
    pub const fn header_version(&self, version: i16) -> Option<i16> {
        let Some(v) = self.version(version) else {
            return None;
        };
        let flexible = self.is_flexible(version) as i16;
        match self.role {
            Role::Request | Role::Response if self.header_exception.0.contains(v) => {
                Some(self.header_exception.1 as i16)
            }
            Role::Request => Some(1 + flexible),
            Role::Response => Some(flexible),
            Role::Header | Role::Data => None,
        }
    }

    /// Returns the newest stable version, or the oldest version if no version is stable.
    pub const fn latest_stable(&self) -> i16 {
        self.stable_up_to(self.versions.last) as i16
    }

    /// Returns the versions of a request among which a connection chooses. They end at the newest stable one that
    /// `max_negotiated` allows.
    pub(crate) const fn negotiated(&self) -> Versions {
        Versions { first: self.versions.first, last: self.stable_up_to(self.max_negotiated) }
    }

    /// Returns the newest stable version that is at most `version`, or the oldest version if there is none.
    const fn stable_up_to(&self, mut version: u8) -> u8 {
        while version > self.versions.first && self.unstable.contains(version) {
            version -= 1;
        }
        version
    }

    /// Returns the name of the message, such as `MetadataResponse`.
    #[cfg(feature = "names")]
    pub fn name(&self) -> &'static str {
        self.body.name()
    }
}

impl fmt::Debug for MessageSchema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut out = f.debug_struct("MessageSchema");
        #[cfg(feature = "names")]
        out.field("name", &self.name());
        out.field("api_key", &self.api_key).field("role", &self.role);
        out.field("versions", &self.versions).finish_non_exhaustive()
    }
}
