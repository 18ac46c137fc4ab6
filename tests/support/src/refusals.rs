//! Bodies of SASL responses that are malformed after their error code. The codec's tests share this file.

use kafka_codec::ApiKey;

/// The `error_message` of the responses.
pub const TEXT: &str = "who are you?";

/// Returns malformed bodies with the error `code`, each with its [`TEXT`] if the fault comes after that.
/// The first has null for `auth_bytes` or `mechanisms`.
pub fn malformed(api: ApiKey, version: i16, code: i16) -> Vec<(Vec<u8>, Option<&'static str>)> {
    let body = |parts: &[&[u8]]| [&code.to_be_bytes()[..], &parts.concat()].concat();
    if api == ApiKey::SASL_HANDSHAKE {
        let lists: [&[u8]; 5] = [
            b"\xff\xff\xff\xff",
            b"",
            b"\0\0",
            b"\0\0\0\x02\0\x05PLAIN",
            b"\0\0\0\x02\xff\xff\0\x05PLAIN",
        ];
        return lists.map(|list| (body(&[list]), None)).into();
    }
    let length = |len: i32, width: usize| match version {
        2 => vec![(len + 1) as u8],
        _ => len.to_be_bytes()[4 - width..].to_vec(),
    };
    let text = [&length(TEXT.len() as i32, 2), TEXT.as_bytes()].concat();
    // The lifetime of the session, and the number of tagged fields.
    let end = vec![0; [0, 8, 9][version as usize]];
    let mut bodies = vec![
        (body(&[&text, &length(-1, 4), &end]), Some(TEXT)),
        (body(&[&text, &length(100, 4), &end]), Some(TEXT)),
        (body(&[&text, &[0x80; 6], &end]), Some(TEXT)),
        (body(&[&length(100, 2), &length(0, 4), &end]), None),
        (body(&[&length(1, 2), b"\xff", &length(-1, 4), &end]), None),
    ];
    if version == 2 {
        // The second tagged field runs past the end.
        bodies.push((body(&[&text, &[1], &[0; 8], b"\x02\x01\x01a\x82\x01\x09b"]), Some(TEXT)));
    }
    let valid = [text.clone(), length(0, 4), end].concat();
    let truncated = |len| (body(&[&valid[..len]]), (len >= text.len()).then_some(TEXT));
    bodies.extend((0..valid.len()).map(truncated));
    bodies
}
