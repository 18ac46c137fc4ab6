//! The syntax of `bootstrap.servers`, as Java's clients and librdkafka accept it.
//!
//! ```
//! use kafka_codec::session::bootstrap::{DEFAULT_PORT, entries, parse};
//!
//! let list = b"PLAINTEXT://kafka-1:9093, [::1]";
//! let addresses = entries(list).map(|entry| parse(entry, Some(DEFAULT_PORT)));
//! assert!(addresses.eq([Some((&b"kafka-1"[..], 9093)), Some((b"::1", 9092))]));
//! ```

/// The port of an entry that names none.
pub const DEFAULT_PORT: u16 = 9092;

/// Returns the entries of a list. Commas and white space separate them.
pub fn entries(list: &[u8]) -> impl Iterator<Item = &[u8]> {
    let list = list.strip_prefix("\u{feff}".as_bytes()).unwrap_or(list);
    list.split(|byte| *byte == b',' || byte.is_ascii_whitespace()).filter(|entry| !entry.is_empty())
}

/// Returns the host and the port of an entry, unless it is malformed. Without `default_port`, it has to name one.
pub fn parse(entry: &[u8], default_port: Option<u16>) -> Option<(&[u8], u16)> {
    let address = strip_scheme(entry);
    let address = address.strip_suffix(b"/").unwrap_or(address);
    let colon = address.iter().rposition(|byte| matches!(byte, b':' | b']'));
    let (host, port) = match colon.and_then(|colon| address.split_at_checked(colon)) {
        Some((host, [b':', digits @ ..])) => (host, parse_port(digits)?),
        _ => (address, default_port?),
    };
    let (name, is_ipv6) = match host {
        [b'[', name @ .., b']'] => (name, true),
        [.., b':'] => return None,
        _ => (host, host.iter().filter(|byte| **byte == b':').count() > 1),
    };
    let is_legal = |byte: &u8| {
        byte.is_ascii_alphanumeric()
            || matches!(byte, b'.' | b'-' | b'_')
            || is_ipv6 && matches!(byte, b':' | b'%')
    };
    // A number is no host, but the port in `kafka: 9093`.
    (name.iter().all(is_legal) && !name.iter().all(u8::is_ascii_digit)).then_some((name, port))
}

/// Returns `true` if the scheme of an entry asks for TLS, as `SSL://` and `SASL_SSL://` do.
pub fn asks_for_tls(entry: &[u8]) -> bool {
    // A missing slash must not lead to plaintext.
    let colon = entry.windows(2).position(|pair| pair == b":/");
    let mut scheme = colon.and_then(|colon| entry.get(..colon)).unwrap_or_default();

    while let [_, rest @ ..] = scheme {
        let begins_with = |word: &&[u8]| {
            scheme.get(..word.len()).is_some_and(|start| start.eq_ignore_ascii_case(word))
        };
        if [&b"ssl"[..], b"tls", b"https"].iter().any(begins_with) {
            return true;
        }
        scheme = rest;
    }
    false
}

/// Removes the scheme, which can be the name of any listener.
fn strip_scheme(entry: &[u8]) -> &[u8] {
    let colon = entry.iter().position(|byte| *byte == b':');
    colon.and_then(|colon| entry.get(colon..)?.strip_prefix(b"://")).unwrap_or(entry)
}

fn parse_port(digits: &[u8]) -> Option<u16> {
    let append = |port: u16, byte: &u8| {
        port.checked_mul(10)?.checked_add(char::from(*byte).to_digit(10)? as u16)
    };
    digits.iter().try_fold(0, append).filter(|port| *port > 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_are_read_as_people_type_them() {
        let list = b" a:1, PLAINTEXT://b.c:2/ ,,[::1]:3\r\n::1:4\td_e INTERNAL://[fe80::1%eth0],";
        let expected =
            [("a", 1), ("b.c", 2), ("::1", 3), ("::1", 4), ("d_e", 9092), ("fe80::1%eth0", 9092)];
        assert!(
            entries(list)
                .map(|entry| parse(entry, Some(DEFAULT_PORT)))
                .eq(expected.map(|(host, port)| Some((host.as_bytes(), port))))
        );
    }

    #[test]
    fn malformed_entries_are_not_dialled() {
        for entry in [
            "a:",
            "a:0",
            "a:65536",
            "a:1x",
            "a:1;b:2",
            "a:1:2",
            "::1",
            "[::1:2",
            "[::1]2",
            "\"a:1",
            "me:secret@a:1",
            "a:1/b",
        ] {
            assert_eq!(parse(entry.as_bytes(), Some(DEFAULT_PORT)), None, "{entry}");
        }
    }

    #[test]
    fn only_the_scheme_asks_for_tls() {
        let asks = |entry: &str| asks_for_tls(entry.as_bytes());
        assert!(
            ["SSL://a:1", "sasl_ssl://a", "kafka+tls://a:1", "https://a"].into_iter().all(asks)
        );
        assert!(!["ssl:1", "SASL_PLAINTEXT://ssl:1"].into_iter().any(asks));
    }
}
