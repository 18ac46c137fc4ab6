//! Logins with each mechanism, refused ones, and those that expire.

use super::{brokers, connect, environment, open};
use base64ct::{Base64UrlUnpadded, Encoding};
use kafka_codec::api::alter_user_scram_credentials::*;
use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic, MetadataResponse};
use kafka_codec::session::io::{Error, StdStream};
use kafka_codec::session::sasl::{
    Mechanism, OauthBearer, Plain, Scram, ScramKey, ScramKeyStore, Sha256, Sha512, Step,
};
use kafka_codec::{ErrorCode, ErrorKind, SessionFault};
use std::cell::RefCell;
use std::thread::sleep;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn logins_are_accepted_and_refused() {
    let (user, right) = ("alice", "alice-secret");
    for (password, is_pinned) in [(right, false), (right, true), ("wrong", false), ("wrong", true)]
    {
        let mechanisms: [&mut dyn Mechanism; 3] = [
            &mut Plain { username: user, password },
            &mut Scram::<Sha256>::new(user, password, *b"not so random 1"),
            &mut Scram::<Sha512>::new(user, password, *b"not so random 2"),
        ];
        for mechanism in mechanisms {
            let name = mechanism.name().to_string();
            let mut kafka = connect(&environment("KAFKA_CODEC_SASL"));
            let result = if is_pinned {
                // On this connection, the handshake is the first request.
                kafka.restart(StdStream::new(open(&environment("KAFKA_CODEC_SASL"))));
                kafka.login_pinned(mechanism)
            } else {
                kafka.login(mechanism)
            };
            match result {
                Ok(_) => assert_eq!(password, right, "{name}"),
                Err(Error::Kafka(error)) => {
                    let refused = SessionFault::Refused(ErrorCode::SaslAuthenticationFailed);
                    assert_eq!(error.kind, ErrorKind::Session(refused), "{name}");
                    assert_ne!(password, right, "{name}");
                    let refusal = kafka.session().refusal().expect("says why");
                    assert!(refusal.to_string().contains("uthentication failed"), "{refusal}");
                    continue;
                }
                Err(error) => panic!("{name}: {error}"),
            }
            let topics = [MetadataRequestTopic { name: Some("none"), ..Default::default() }];
            let request = MetadataRequest {
                topics: Some((&topics).into()),
                allow_auto_topic_creation: false,
                ..Default::default()
            };
            let response: MetadataResponse<'_> = kafka.call(&request).expect("may ask");
            let topic = response.topics.get(0).expect("is there");
            assert_eq!(topic.error_code, ErrorCode::UnknownTopicOrPartition.code());
        }
    }
    // Without a login, the broker answers no other request.
    let mut kafka = connect(&environment("KAFKA_CODEC_SASL"));
    let result = kafka.call(&MetadataRequest::default());
    match result.map(|_| ()) {
        Err(Error::Kafka(error)) => {
            assert_eq!(error.kind, ErrorKind::Session(SessionFault::Closed));
        }
        // The broker closes the connection at once.
        Err(Error::Io(error)) => assert_eq!(error.kind(), std::io::ErrorKind::ConnectionReset),
        Ok(()) => panic!("is answered"),
    }
}

/// Returns a token without a signature, which the brokers of these tests accept for this time.
pub(super) fn token(seconds: u64) -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("is later").as_secs();
    let claims = format!(r#"{{"sub":"alice","iat":{now},"exp":{}}}"#, now + seconds);
    let part = |text: &str| Base64UrlUnpadded::encode_string(text.as_bytes());
    format!("{}.{}.", part(r#"{"alg":"none"}"#), part(&claims))
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn logins_that_expire_are_renewed() {
    let (renewed, expired) = (
        &mut connect(&environment("KAFKA_CODEC_SASL")),
        &mut connect(&environment("KAFKA_CODEC_SASL")),
    );
    for kafka in [&mut *renewed, &mut *expired] {
        let accepted = kafka.login(&mut OauthBearer { token: &token(4), extensions: &[] });
        let lifetime = accepted.expect("is accepted").session_lifetime_ms;
        assert!((1..=4_000).contains(&lifetime), "{lifetime}");
    }
    // Brokers refuse to renew a login within its first second.
    sleep(Duration::from_millis(1_500));
    let accepted = renewed.login(&mut OauthBearer { token: &token(60), extensions: &[] });
    assert!(accepted.expect("is accepted").session_lifetime_ms > 40_000);
    sleep(Duration::from_secs(4));
    assert!(renewed.call(&MetadataRequest::default()).is_ok());
    assert!(expired.call(&MetadataRequest::default()).is_err());
    assert!(!expired.is_open());
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn brokers_say_why_they_refuse_a_login() {
    let mut kafka = connect(&environment("KAFKA_CODEC_SASL"));
    assert!(kafka.login(&mut OauthBearer { token: "no.such.token", extensions: &[] }).is_err());
    let refusal = kafka.session().refusal().expect("says why");
    assert!(refusal.message.is_some_and(|message| message.contains("invalid_token")), "{refusal}");

    struct Unknown;
    impl Mechanism for Unknown {
        fn name(&self) -> &str {
            "UNKNOWN"
        }
        fn respond(&mut self, _: Option<&[u8]>, _: &mut [u8]) -> kafka_codec::Result<Step> {
            Ok(Step::Done)
        }
    }
    let mut kafka = connect(&environment("KAFKA_CODEC_SASL"));
    assert!(kafka.login(&mut Unknown).is_err());
    let refusal = kafka.session().refusal().expect("says why");
    assert!(refusal.mechanisms.iter().any(|name| name == "SCRAM-SHA-256"), "{refusal}");
}

/// All keys that have been derived.
#[derive(Default)]
struct Keys(RefCell<Vec<ScramKey>>);

impl ScramKeyStore for Keys {
    fn load(&self) -> ScramKey {
        self.0.borrow().last().copied().unwrap_or_default()
    }

    fn save(&self, key: ScramKey) {
        self.0.borrow_mut().push(key);
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_kept_key_logs_in_before_and_after_a_change_of_the_password() {
    let scram = |password| Scram::<Sha256>::new("carol", password, *b"not so random 3");
    let logs_in = |mechanism: &mut dyn Mechanism| {
        connect(&environment("KAFKA_CODEC_SASL")).login(mechanism).is_ok()
    };
    let keys = Keys::default();
    // The second password keeps the salt, so the broker's challenge does not show the change.
    for (password, salt, rounds, derived) in
        [("one", b"salt", 4_096, 1), ("two", b"salt", 4_096, 2), ("three", b"more", 8_192, 3)]
    {
        let salted =
            pbkdf2::pbkdf2_hmac_array::<sha2::Sha256, 32>(password.as_bytes(), salt, rounds);
        let upsertions = &[ScramCredentialUpsertion {
            name: "carol",
            mechanism: 1,
            iterations: rounds as i32,
            salt,
            salted_password: &salted,
            ..Default::default()
        }];
        let request = AlterUserScramCredentialsRequest {
            upsertions: upsertions.into(),
            ..Default::default()
        };
        let mut admin = connect(&brokers()[0]);
        assert_eq!(admin.call(&request).unwrap().results.get(0).unwrap().error_code, 0);
        let mut attempts = (0..100).inspect(|_| sleep(Duration::from_millis(100)));
        assert!(attempts.any(|_| logs_in(&mut scram(password))), "the broker gets the password");

        if password == "two" {
            assert!(!logs_in(&mut scram("one").keeping(&keys)));
        }
        for _ in 0..3 {
            assert!(logs_in(&mut scram(password).keeping(&keys)));
            assert_eq!(keys.0.borrow().len(), derived);
        }
    }
}
