//! The APIs that Kafka does not have: their keys, and the versions that the broker supports.

use crate::error::{Error, ErrorKind, Result, SessionFault};
use crate::schema::{ApiKey, MessageSchema, StructId, Versions};
use crate::session::fault;
use heapless::{Deque, LinearMap};

/// The keys that the program has chosen for requests that are defined without one.
pub(super) struct OwnKeys(LinearMap<StructId, ApiKey, 4>);

impl OwnKeys {
    pub(super) const fn new() -> Self {
        Self(LinearMap::new())
    }

    pub(super) fn assign(&mut self, request: &MessageSchema, api_key: ApiKey) -> Result<()> {
        let limit = self.0.capacity() as u32;
        match self.0.insert(request.body.id(), api_key) {
            Ok(_) => Ok(()),
            Err(_) => Err(Error::new(ErrorKind::AboveLimit { length: limit + 1, limit }, 0)),
        }
    }

    /// Returns the key under which a request is sent.
    // Inlined, so that a program whose requests all have keys does not link the search.
    #[inline(always)]
    pub(super) fn of(&self, request: &MessageSchema) -> Result<ApiKey> {
        match request.api_key {
            ApiKey::NONE => {
                self.0.get(&request.body.id()).copied().ok_or(fault(SessionFault::NoApiKey))
            }
            api_key => Ok(api_key),
        }
    }
}

/// The versions of some APIs for which [`ApiVersions`](super::ApiVersions) has no place.
///
/// A broker can list any number of these, so this keeps the first ones. For any other, a connection asks again.
#[derive(Clone)]
pub(super) struct OwnVersions {
    apis: Deque<(ApiKey, Versions), 8>,
    /// `true` if the broker has APIs that are not in `apis`.
    is_partial: bool,
}

impl OwnVersions {
    pub(super) const fn new() -> Self {
        Self { apis: Deque::new(), is_partial: false }
    }

    /// Adds an API if there is room for it.
    pub(super) fn offer(&mut self, api_key: ApiKey, versions: Versions) {
        self.is_partial |= self.apis.push_back((api_key, versions)).is_err();
    }

    /// Adds an API. To make room, forgets the one that was added first.
    pub(super) fn insert(&mut self, api_key: ApiKey, versions: Versions) {
        if self.apis.is_full() {
            self.apis.pop_front();
            self.is_partial = true;
        }
        self.offer(api_key, versions);
    }

    /// Returns the versions of an API, or `None` if the broker has to be asked for them.
    pub(super) fn get(&self, api_key: ApiKey) -> Option<Versions> {
        let found =
            self.apis.iter().find(|(key, _)| *key == api_key).map(|(_, versions)| *versions);
        found.or((!self.is_partial).then_some(Versions::NONE))
    }
}
