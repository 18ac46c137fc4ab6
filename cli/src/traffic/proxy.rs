//! The header of HAProxy's PROXY protocol, with which load balancers tell a broker the address of the client.

use std::net::{IpAddr, SocketAddr};

/// The start of a header of version 1, which is a line of text.
const TEXT: &[u8] = b"PROXY ";

/// The longest header of version 1 in bytes.
const LONGEST_LINE: usize = 107;

/// The start of a header of version 2, which is binary.
const BINARY: &[u8] = b"\r\n\r\n\0\r\nQUIT\n";

/// The result of looking for a header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Proxy {
    /// No header begins here.
    No,
    /// More bytes are needed.
    More,
    /// A header of `len` bytes. Those of health checks and of Unix sockets name no client.
    Header { len: usize, client: Option<SocketAddr> },
}

/// Returns the first bytes of a connection without their PROXY header of version 1 or 2, if they have a complete one.
///
/// ```
/// use kafka_codec_cli::traffic::without_proxy_header;
///
/// assert_eq!(without_proxy_header(b"PROXY TCP4 192.0.2.7 10.0.0.2 41000 9092\r\n\0\0\0\x0a"), b"\0\0\0\x0a");
/// assert_eq!(without_proxy_header(b"\0\0\0\x0a"), b"\0\0\0\x0a");
/// ```
pub fn without_proxy_header(bytes: &[u8]) -> &[u8] {
    match header(bytes) {
        Proxy::Header { len, .. } => &bytes[len..],
        Proxy::No | Proxy::More => bytes,
    }
}

/// Looks for a header at the start of `bytes`.
pub(super) fn header(bytes: &[u8]) -> Proxy {
    if bytes.starts_with(TEXT) {
        text(bytes)
    } else if let Some(rest) = bytes.strip_prefix(BINARY) {
        binary(rest)
    } else if TEXT.starts_with(bytes) || BINARY.starts_with(bytes) {
        Proxy::More
    } else {
        Proxy::No
    }
}

/// Reads `PROXY TCP4 source destination source-port destination-port`, or `PROXY UNKNOWN`.
fn text(bytes: &[u8]) -> Proxy {
    let Some(end) = bytes.iter().take(LONGEST_LINE).position(|byte| *byte == b'\n') else {
        return if bytes.len() < LONGEST_LINE { Proxy::More } else { Proxy::No };
    };
    let word = |index| str::from_utf8(bytes[..end].split(|byte| *byte == b' ').nth(index)?).ok();
    let client = || Some(SocketAddr::new(word(2)?.parse().ok()?, word(4)?.parse().ok()?));
    let names_client = matches!(word(1), Some("TCP4" | "TCP6"));
    Proxy::Header { len: end + 1, client: client().filter(|_| names_client) }
}

/// Reads the bytes after the signature. The length in them includes any fields after the addresses (TLVs).
fn binary(bytes: &[u8]) -> Proxy {
    const LOCAL: u8 = 0x20;
    const PROXY: u8 = 0x21;
    let Some((&[command, family, a, b], rest)) = bytes.split_first_chunk() else {
        return Proxy::More;
    };
    if !matches!(command, LOCAL | PROXY) {
        return Proxy::No;
    }
    let Some(fields) = rest.get(..u16::from_be_bytes([a, b]).into()) else { return Proxy::More };
    // The addresses of the source and the destination come first, and then their ports.
    let client = || {
        let (address, port) = match (command, family >> 4) {
            (PROXY, 1) => (IpAddr::from(*fields.first_chunk::<4>()?), 8),
            (PROXY, 2) => (IpAddr::from(*fields.first_chunk::<16>()?), 32),
            _ => return None,
        };
        Some(SocketAddr::new(address, u16::from_be_bytes(*fields.get(port..)?.first_chunk()?)))
    };
    Proxy::Header { len: BINARY.len() + 4 + fields.len(), client: client() }
}
