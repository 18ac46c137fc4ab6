//! Secrets are masked wherever messages are printed.

use kafka_codec::api::alter_configs::{AlterConfigsRequest, AlterConfigsResource, AlterableConfig};
use kafka_codec::api::alter_user_scram_credentials::{
    AlterUserScramCredentialsRequest, ScramCredentialUpsertion,
};
use kafka_codec::api::create_delegation_token::CreateDelegationTokenResponse;
use kafka_codec::api::sasl_authenticate::{SaslAuthenticateRequest, SaslAuthenticateResponse};
use kafka_codec::inspect::{Framing, Json, Layout, Subject, Tree};
use kafka_codec::{Array, Message};

/// Returns the tree, the layout and the JSON of a message, without and with its secrets.
fn shown<'a, M: Message<'a>>(message: &M) -> [[String; 3]; 2] {
    let (mut buffer, version) = ([0; 256], M::SCHEMA.latest_stable());
    let len = message.encode(version, &mut buffer).expect("a body");
    let schema = M::SCHEMA;
    let subject = Subject::new(&schema, version, Framing::Body, &buffer[..len]).expect("a subject");
    [subject, subject.with_secrets()].map(|subject| {
        let layout = Layout::new(subject).to_string();
        [Tree::new(subject).to_string(), layout, Json::new(subject).to_string()]
    })
}

/// Checks that `secret`, in plain text and in base64, is only printed if secrets are asked for.
fn assert_masked<'a, M: Message<'a>>(message: &M, secret: &str, base64: &str) {
    let [masked, open] = shown(message);
    let first = &secret.as_bytes()[..1];
    let hex = format!(" {:02x} ", first[0]);
    for (index, parts) in [[secret, secret], [&hex, &hex], [secret, base64]].iter().enumerate() {
        for part in parts {
            assert!(!masked[index].contains(part), "{}", masked[index]);
        }
        assert!(parts.iter().any(|part| open[index].contains(part)), "{}", open[index]);
    }
    assert!(masked[0].contains("= *** ("), "{}", masked[0]);
    assert!(masked[1].contains(" ** ") && masked[1].contains("X secret"), "{}", masked[1]);
    assert!(masked[2].contains("\"***\""), "{}", masked[2]);
}

#[test]
fn logins_and_tokens_are_masked() {
    let (secret, base64) = ("qqzz", "cXF6eg==");
    let bytes = secret.as_bytes();
    assert_masked(
        &SaslAuthenticateRequest { auth_bytes: bytes, ..Default::default() },
        secret,
        base64,
    );
    assert_masked(
        &SaslAuthenticateResponse { auth_bytes: bytes, ..Default::default() },
        secret,
        base64,
    );
    assert_masked(
        &CreateDelegationTokenResponse { hmac: bytes, ..Default::default() },
        secret,
        base64,
    );
    let upsertion = ScramCredentialUpsertion { salted_password: bytes, ..Default::default() };
    let request = AlterUserScramCredentialsRequest {
        upsertions: Array::Items(&[upsertion]),
        ..Default::default()
    };
    assert_masked(&request, secret, base64);
}

#[test]
fn only_passwords_in_configurations_are_masked() {
    let config = |name, value| AlterableConfig { name, value: Some(value), ..Default::default() };
    let configs = [config("ssl.Key.Password", "xyz"), config("retention.ms", "100")];
    let resource = AlterConfigsResource { configs: Array::Items(&configs), ..Default::default() };
    let resources = [resource];
    let request = AlterConfigsRequest { resources: Array::Items(&resources), ..Default::default() };
    assert_masked(&request, "xyz", "xyz");
    let [masked, _] = shown(&request);
    assert!(masked[2].contains(r#"{"name":"retention.ms","value":"100"}"#), "{}", masked[2]);
}

/// The settings of Kafka 4.4.0 that have the type PASSWORD. A Java program listed them by reflection, from each static
/// `ConfigDef` in the Maven artifacts `kafka_2.13`, `connect-runtime` and `kafka-streams` and in Kafka's artifacts that
/// these depend on, such as `kafka-clients`. MirrorMaker's were not among them.
const PASSWORDS: &[&str] = &[
    "delegation.token.secret.key",
    "sasl.jaas.config",
    "sasl.oauthbearer.assertion.private.key.passphrase",
    "sasl.oauthbearer.client.credentials.client.secret",
    "ssl.key.password",
    "ssl.keystore.certificate.chain",
    "ssl.keystore.key",
    "ssl.keystore.password",
    "ssl.truststore.certificates",
    "ssl.truststore.password",
];

fn is_setting_masked(name: &str) -> bool {
    let configs = [AlterableConfig { name, value: Some("qqzz"), ..Default::default() }];
    let resources =
        [AlterConfigsResource { configs: Array::Items(&configs), ..Default::default() }];
    let [[tree, _, json], _] =
        shown(&AlterConfigsRequest { resources: Array::Items(&resources), ..Default::default() });
    assert_eq!(tree.contains("qqzz"), json.contains("qqzz"), "{name}");
    !json.contains("qqzz")
}

#[test]
fn each_password_setting_of_kafka_is_masked_with_any_prefix() {
    for prefix in [
        "",
        "listener.name.outside.",
        "listener.name.outside.oauthbearer.",
        "producer.override.",
        "source.cluster.",
    ] {
        let names = PASSWORDS.iter().map(|name| format!("{prefix}{name}"));
        let shown: Vec<_> = names.filter(|name| !is_setting_masked(name)).collect();
        assert_eq!(shown, [""; 0]);
    }
}

#[test]
fn settings_are_masked_by_the_words_in_their_names() {
    assert!(is_setting_masked("plugin.vault.Passphrase"));
    for name in [
        "sasl.oauthbearer.assertion.private.key.file",
        "ssl.truststore.type",
        "ssl.keystore.location",
    ] {
        assert!(!is_setting_masked(name), "{name}");
    }
}

#[test]
fn empty_values_are_not_masked() {
    let [masked, open] = shown(&SaslAuthenticateRequest::default());
    assert_eq!(masked, open);
}
