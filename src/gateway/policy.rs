//! The settings of a gateway, and the program's closures.

use super::filter::{self, Rules};
use crate::error::ErrorCode;
use crate::schema::{ApiKey, ApiSchema};
use crate::stream::{Event, Value};

/// The settings of a gateway.
pub(super) struct Policy<'b> {
    pub(super) find: fn(ApiKey) -> Option<ApiSchema>,
    pub(super) host: &'b str,
    /// The rules of the filter, if there is one.
    pub(super) rules: Option<Rules<'b>>,
    /// `true` if the filter lets DeleteRecords and DescribeConfigs pass.
    pub(super) allows_maintenance: bool,
    /// `true` if the gateway logs in for the current client.
    pub(super) has_login: bool,
    /// `true` if `serve` is relaying the requests of several clients over one connection (`Site::MERGES_CLIENTS`).
    pub(super) merges_clients: bool,
}

/// The closures of one call of `advance`. As trait objects, they leave one copy of the gateway's code for all callers.
pub(super) struct Program<'p> {
    pub(super) route: &'p mut Route<'p>,
    pub(super) inspect: &'p mut Inspect<'p>,
}

pub(super) type Route<'p> = dyn FnMut(i32, &str, i32) -> Option<u16> + 'p;
type Inspect<'p> = dyn FnMut(&Event<'_, '_>) -> Result<Option<Value<'static>>, ErrorCode> + 'p;

impl Policy<'_> {
    /// Returns the schemas of an API that can pass, and its newest version that can.
    pub(super) fn api(&self, key: ApiKey) -> Option<(ApiSchema, i16)> {
        let api = (self.find)(key).filter(|api| api.request.accepts(key))?;
        if (self.has_login || self.merges_clients) && (is_sasl(key) || is_for_tokens(key)) {
            return None;
        }
        let checked = if self.rules.is_some() {
            filter::newest(api.request, self.allows_maintenance)
        } else {
            i16::MAX
        };
        // A newer version could replace a field that the program's `inspect` checks.
        let newest = checked.min(api.request.max_negotiated.into());
        (newest >= 0).then_some((api, newest))
    }

    /// Returns the newest version of an API that clients may be told, or -1 if the API is hidden.
    pub(super) fn announced(&self, key: ApiKey) -> i16 {
        // Clients infer the format of records from both of these, even if they use only one.
        let hidden = if matches!(key, ApiKey::PRODUCE | ApiKey::FETCH) { i16::MAX } else { -1 };
        self.api(key).map_or(hidden, |(_, newest)| newest)
    }
}

pub(super) fn is_sasl(key: ApiKey) -> bool {
    matches!(key, ApiKey::SASL_HANDSHAKE | ApiKey::SASL_AUTHENTICATE)
}

/// Returns `true` for the APIs of delegation tokens, with which a client could take the gateway's rights elsewhere.
fn is_for_tokens(key: ApiKey) -> bool {
    matches!(
        key,
        ApiKey::CREATE_DELEGATION_TOKEN
            | ApiKey::RENEW_DELEGATION_TOKEN
            | ApiKey::EXPIRE_DELEGATION_TOKEN
            | ApiKey::DESCRIBE_DELEGATION_TOKEN
    )
}
