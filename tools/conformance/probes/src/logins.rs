//! Probes of SaslHandshake and SaslAuthenticate.

use super::Scenario;
use super::probe::Probe;
use kafka_codec::api::api_versions::ApiVersionsRequest;
use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::api::sasl_authenticate::SaslAuthenticateRequest;
use kafka_codec::api::sasl_handshake::SaslHandshakeRequest;

pub(crate) const SCENARIOS: &[Scenario] = &[
    ("SaslHandshake where nobody logs in", &[0, 1, 2], handshake),
    ("SaslAuthenticate where nobody logs in", &[0, 1, 2, 3], authenticate),
    ("Logins", &[0, 1, 2], log_in),
];

fn handshake(probe: &mut Probe<'_>) {
    for name in ["PLAIN", "", "x"] {
        probe.ask(&format!("mechanism \"{name}\""), &mechanism(name));
    }
}

fn authenticate(probe: &mut Probe<'_>) {
    probe.ask("nothing", &password(b""));
    probe.ask("a password", &password(b"\0alice\0alice-secret"));
}

fn mechanism(mechanism: &str) -> SaslHandshakeRequest<'_> {
    SaslHandshakeRequest { mechanism, ..Default::default() }
}

fn password(auth_bytes: &[u8]) -> SaslAuthenticateRequest<'_> {
    SaslAuthenticateRequest { auth_bytes, ..Default::default() }
}

/// The version is that of SaslAuthenticate.
fn log_in(probe: &mut Probe<'_>) {
    let names =
        ["first", "second", "third", "fourth", "fifth", "sixth", "seventh", "eighth", "ninth"];
    let mut names = names.into_iter();
    let mut connect = |probe: &mut Probe<'_>| {
        probe.on(names.next().expect("is left"), 3);
    };
    let topics = Some((&[]).into());
    let metadata = MetadataRequest { topics, ..Default::default() };
    connect(probe);
    probe.ask_in(1, "a request before the login", &metadata);
    connect(probe);
    probe.ask("a password before the handshake", &password(b"\0alice\0alice-secret"));
    connect(probe);
    probe.ask_in(0, "versions", &ApiVersionsRequest::default());
    probe.ask_in(1, "an unknown mechanism", &mechanism("x"));
    probe.ask_in(1, "another mechanism after that", &mechanism("PLAIN"));
    for (label, auth_bytes) in [
        ("a wrong password", &b"\0alice\0wrong"[..]),
        ("an unknown user", b"\0bob\0alice-secret"),
        ("no name", b"\0\0alice-secret"),
        ("rubbish", b"x"),
    ] {
        connect(probe);
        probe.call(1, &mechanism("PLAIN"));
        probe.ask(label, &password(auth_bytes));
        probe.ask_in(1, &format!("a request after {label}"), &metadata);
    }
    connect(probe);
    probe.call(1, &mechanism("PLAIN"));
    probe.ask_in(1, "a request instead of the password", &metadata);
    probe.ask_in(1, "another one", &metadata);
    connect(probe);
    probe.ask_in(1, "the handshake", &mechanism("PLAIN"));
    probe.ask("the right password", &password(b"\0alice\0alice-secret"));
    probe.ask_in(1, "a request after the login", &metadata);
    probe.ask("the password again", &password(b"\0alice\0alice-secret"));
    probe.ask_in(1, "the handshake again", &mechanism("PLAIN"));
    probe.ask_in(1, "a request after that", &metadata);
}
