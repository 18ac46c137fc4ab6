//! Authentication.

use super::*;
use kafka_codec::api::sasl_authenticate::SaslAuthenticateResponse;
use kafka_codec::api::sasl_handshake::SaslHandshakeResponse;

const PLAIN: Options<'_> = OPTIONS.sasl(Login::plain("sensor-7", "secret"));
const SCRAM: Options<'_> = OPTIONS.sasl(Login::scram_sha256("sensor-7", "secret", [7; 16]));

/// Connects, and returns the request with the mechanism's first message.
fn begin(script: &mut Script) -> Vec<u8> {
    script.connect(&[
        (ApiKey::SASL_HANDSHAKE, 1),
        (ApiKey::SASL_AUTHENTICATE, 2),
        (ApiKey::METADATA, 7),
    ]);
    script.exchange(&SaslHandshakeResponse::default());
    script.request()
}

fn nonce(request: &[u8]) -> &str {
    let from = request.windows(3).position(|window| window == b",r=").unwrap() + 3;
    str::from_utf8(&request[from..from + 20]).unwrap()
}

#[test]
fn the_password_is_erased_from_the_buffer() {
    let mut script = Script::with_record(PLAIN);
    let is_secret = |bytes: &[u8]| bytes.windows(6).any(|window| window == b"secret");
    assert!(is_secret(&begin(&mut script)));
    script.poll();
    assert!(!is_secret(&script.buffer));
}

/// Otherwise, the broker would close the connection, perhaps before it responds to a request.
#[test]
fn a_connection_closes_before_its_session_expires() {
    for (now, closes) in [(89_999, false), (90_000, true)] {
        let mut script = Script::with_record(PLAIN);
        let request = begin(&mut script);
        let response =
            SaslAuthenticateResponse { session_lifetime_ms: 100_000, ..Default::default() };
        assert!(script.respond(&request, &response));
        script.now = now;
        assert_eq!(script.poll() == Action::Close, closes);
    }
}

#[test]
fn other_tasks_run_while_scram_computes() {
    let mut script = Script::with_record(SCRAM);
    let request = begin(&mut script);
    // Redpanda sends random text and salts of these lengths.
    let (random, salt) = ("x".repeat(130), "AAAA".repeat(43) + "AA==");
    let challenge = format!("r={}{random},s={salt},i=4096", nonce(&request));
    let auth_bytes = challenge.as_bytes();
    assert!(
        script.respond(&request, &SaslAuthenticateResponse { auth_bytes, ..Default::default() })
    );
    let pauses = (0..100).take_while(|_| script.poll() == Action::Wait(0)).count();
    assert!((50..100).contains(&pauses), "{pauses}");
    assert_eq!(script.session.failure(), None);
}

#[test]
fn each_connection_has_another_nonce() {
    let mut script = Script::with_record(SCRAM);
    let mut nonces = std::collections::BTreeSet::new();
    for _ in 0..50 {
        assert!(nonces.insert(nonce(&begin(&mut script)).to_owned()));
        script.session.handle_close(&mut script.client, 0, None);
    }
}
