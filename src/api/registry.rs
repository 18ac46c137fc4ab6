//! The table of all messages, and functions to find a message in it.

use crate::message::Message;
use crate::schema::{ApiKey, ApiSchema, MessageSchema, Role};

macro_rules! table { ($($key:literal, $role:ident, $body:path;)*) => {
    /// Every message: requests and responses by API key, then headers, then data messages.
    pub static MESSAGES: &[MessageSchema] = &[$(<$body as Message<'static>>::SCHEMA),*];
} }
for_each_message!(table);

/// Returns the request or response with this API key, or `None` if there is none.
pub fn find(api_key: ApiKey, role: Role) -> Option<&'static MessageSchema> {
    let (key, is_response) =
        (usize::try_from(api_key.0).ok()?, usize::from(role == Role::Response));
    // Each key has two entries, and no key is missing.
    let message = MESSAGES.get(key * 2 + is_response)?;
    (message.api_key == api_key && message.role == role).then_some(message)
}

/// Returns the schemas of the request and the response with this API key, or `None` if there are none.
pub fn find_api(api_key: ApiKey) -> Option<ApiSchema> {
    let (request, response) = (find(api_key, Role::Request)?, find(api_key, Role::Response)?);
    Some(ApiSchema { request, response })
}

/// Returns the message with this name, such as `MetadataResponse`, or `None` if there is none. Also
/// accepts the names from Kafka 3.9.
#[cfg(feature = "names")]
pub fn find_by_name(name: &str) -> Option<&'static MessageSchema> {
    let name = match name {
        "ListClientMetricsResourcesRequest" => "ListConfigResourcesRequest",
        "ListClientMetricsResourcesResponse" => "ListConfigResourcesResponse",
        _ => name,
    };
    MESSAGES.iter().find(|message| message.name() == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_have_no_gap() {
        for key in 0..=94 {
            for role in [Role::Request, Role::Response] {
                let message = find(ApiKey(key), role).expect("a message");
                assert_eq!((message.api_key, message.role), (ApiKey(key), role));
            }
        }
        assert!(find(ApiKey(95), Role::Request).is_none());
        assert!(find(ApiKey(-1), Role::Request).is_none());
        assert!(find(ApiKey(3), Role::Header).is_none());
        assert_eq!(MESSAGES.len(), 223);
    }
}
