//! Tests against a real broker, which `tools/conformance/broker` starts. It sets `KAFKA_CODEC_SASL` to the address for clients that
//! log in.

mod delivery;
mod device;
mod others;
mod rebalances;

use base64ct::{Base64UrlUnpadded, Encoding};
use kafka_codec::ErrorCode;
use kafka_edge::host::Client;
use kafka_edge::{Cause, Compression, Login, OauthBearer, Options, Record};
use std::thread::sleep;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

fn client(login: Login<'_>, compression: Compression) -> Client {
    let address = std::env::var("KAFKA_CODEC_SASL").expect("is set by tools/conformance/broker");
    Client::builder(Options::new(&address).sasl(login).compression(compression)).start()
}

/// Logs in with a token without a signature, which the brokers of these tests accept. It is valid for 4 seconds.
fn log_in(log_in: &mut dyn FnMut(OauthBearer<'_>)) {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("is later").as_secs();
    let claims = format!(r#"{{"sub":"alice","iat":{now},"exp":{}}}"#, now + 4);
    let part = |text: &str| Base64UrlUnpadded::encode_string(text.as_bytes());
    let token = format!("{}.{}.", part(r#"{"alg":"none"}"#), part(&claims));
    log_in(OauthBearer { token: &token, extensions: &[] });
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn each_mechanism_and_codec_is_accepted() {
    let logins = [
        Login::plain("alice", "alice-secret"),
        Login::scram_sha256("alice", "alice-secret", [1; 16]),
        Login::scram_sha512("alice", "alice-secret", [2; 16]),
        Login::oauth_bearer(log_in),
    ];
    let codecs = [Compression::LZ4, Compression::SNAPPY, Compression::GZIP, Compression::ZSTD];
    for (login, compression) in logins.into_iter().zip(codecs) {
        let kafka = client(login, compression);
        for _ in 0..1_000 {
            kafka.send("edge-logins", Record::new(b"a reading like all others")).unwrap();
        }
        kafka.flush();
        let status = kafka.status();
        assert_eq!((status.delivered, status.problem), (1_000, None), "{login:?}, {compression:?}");
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn wrong_passwords_are_reported() {
    for login in [
        Login::plain("alice", "wrong"),
        Login::scram_sha256("alice", "wrong", [3; 16]),
        Login::scram_sha512("bob", "alice-secret", [4; 16]),
        Login::oauth_bearer(|log_in| {
            log_in(OauthBearer { token: "no.such.token", extensions: &[] })
        }),
    ] {
        let kafka = client(login, Compression::NONE);
        kafka.send("edge-logins", Record::new(b"1")).unwrap();
        let end = Instant::now() + Duration::from_secs(30);
        while kafka.status().problem.is_none() && Instant::now() < end {
            sleep(Duration::from_millis(10));
        }
        let refused = Some(Cause::Authentication(ErrorCode::SaslAuthenticationFailed));
        assert_eq!(kafka.status().problem.map(|problem| problem.cause()), refused, "{login:?}");
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn logins_are_renewed_before_they_expire() {
    let kafka = client(Login::oauth_bearer(log_in), Compression::NONE);
    // The first record can create the topic.
    kafka.send("edge-logins", Record::new(b"1")).unwrap();
    kafka.flush();
    let end = Instant::now() + Duration::from_secs(10);
    while Instant::now() < end {
        kafka.send("edge-logins", Record::new(b"1")).unwrap();
        // A broker that cuts the connection is a problem until the record is sent again.
        while kafka.status().waiting() > 0 {
            assert_eq!(kafka.status().problem, None);
        }
    }
}
