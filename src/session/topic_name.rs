//! The names that Kafka allows for topics.

/// The length of the longest name of a topic.
pub const MAX_TOPIC_NAME_LEN: usize = 249;

/// Returns `true` if Kafka allows a topic with this name: 1 to 249 ASCII letters, digits, `.`, `_` and `-`, other than
/// `.` and `..`.
///
/// ```
/// use kafka_codec::session::is_valid_topic_name;
///
/// assert!(is_valid_topic_name(b"site-1.readings"));
/// assert!(!is_valid_topic_name(b"site/1") && !is_valid_topic_name(b".."));
/// ```
#[must_use]
pub fn is_valid_topic_name(name: &[u8]) -> bool {
    let is_legal = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b'-');
    !matches!(name, b"" | b"." | b"..")
        && name.len() <= MAX_TOPIC_NAME_LEN
        && name.iter().all(is_legal)
}
