//! Client certificates, and the files that they come in.

use crate::broker::{Broker, PATIENCE};
use kafka_edge::host::rustls::crypto::aws_lc_rs::default_provider;
use kafka_edge::host::rustls::pki_types::pem::PemObject;
use kafka_edge::host::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use kafka_edge::host::rustls::server::WebPkiClientVerifier;
use kafka_edge::host::rustls::version::{TLS12, TLS13};
use kafka_edge::host::rustls::{
    RootCertStore, ServerConfig, ServerConnection, StreamOwned, SupportedProtocolVersion,
};
use kafka_edge::host::{Client, Tls};
use kafka_edge::{Options, Record, Start};
use kafka_sim::Settings;
use std::collections::HashMap;
use std::fs;
use std::process::Command;
use std::sync::{Arc, LazyLock};
use test_support::items::{HostItems, Item};

const FILES: &str = r#"
    issue root P-256
    issue middle P-256 root
    issue broker P-256 root IP:127.0.0.1
    issue misnamed P-256 root DNS:other.test
    FROM='2 days ago' UNTIL='1 day ago' issue expired P-256 root IP:127.0.0.1
    issue client P-256 middle DNS:client
    issue p384 P-384 root DNS:client
    issue rsa rsa:2048 root DNS:client
    issue weak rsa:1024 root DNS:client
    issue other P-256
    issue stranger P-256 other DNS:client
    openssl pkey -in rsa.key -traditional -out rsa.pkcs1
    { openssl ecparam -name prime256v1; openssl pkey -in client.key -traditional; } >client.sec1
    openssl pkey -in client.key -aes128 -passout pass:secret -out client.encrypted
    openssl pkey -in rsa.key -traditional -aes128 -passout pass:secret -out rsa.encrypted
    openssl x509 -in root.pem -trustout -out root.trusted
    openssl crl2pkcs7 -nocrl -certfile root.pem -out root.p7b
    openssl pkcs12 -export -in client.pem -inkey client.key -passout pass:secret -out client.p12
    openssl req -new -key client.key -subj /CN=old | openssl x509 -req -CA root.pem -CAkey root.key -out bare.pem
"#;

/// Returns one of the [`FILES`].
pub(crate) fn file(name: &str) -> &'static [u8] {
    static ALL: LazyLock<HashMap<String, Vec<u8>>> = LazyLock::new(|| {
        let directory = tempfile::tempdir().unwrap();
        let issue = concat!(env!("CARGO_MANIFEST_DIR"), "/../tools/scripts/issue-certificate");
        let script = format!("issue() {{ '{issue}' \"$@\"; }}\n{FILES}");
        let output = Command::new("bash").args(["-euc", &script]).current_dir(&directory).output();
        assert!(output.as_ref().unwrap().status.success(), "{output:?}");
        let entries = fs::read_dir(&directory).unwrap().map(Result::unwrap);
        entries
            .map(|it| (it.file_name().into_string().unwrap(), fs::read(it.path()).unwrap()))
            .collect()
    });
    &ALL[name]
}

/// Returns a client's TLS without a certificate.
pub(crate) fn anonymous() -> Tls {
    Tls::with_authorities(file("root.pem")).unwrap()
}

/// Returns the settings of a server with the certificate `name`. If it `is_mutual`, it requires one from the root CA.
pub(crate) fn server(
    name: &str,
    version: &'static SupportedProtocolVersion,
    is_mutual: bool,
) -> ServerConfig {
    let provider = Arc::new(default_provider());
    let mut roots = RootCertStore::empty();
    roots.add(file("root.der").into()).unwrap();
    let verifier = match is_mutual {
        true => WebPkiClientVerifier::builder_with_provider(roots.into(), provider.clone()).build(),
        false => Ok(WebPkiClientVerifier::no_client_auth()),
    };
    let store = file(&format!("{name}.store"));
    let chain = CertificateDer::pem_slice_iter(store).map(Result::unwrap).collect();
    let config = ServerConfig::builder_with_provider(provider).with_protocol_versions(&[version]);
    let config = config.unwrap().with_client_cert_verifier(verifier.unwrap());
    config.with_single_cert(chain, PrivateKeyDer::from_pem_slice(store).unwrap()).unwrap()
}

pub(crate) fn broker_with(config: ServerConfig) -> Broker {
    let config = Arc::new(config);
    Broker::over(Settings::default(), move |socket| {
        Box::new(StreamOwned::new(ServerConnection::new(config.clone()).unwrap(), socket))
    })
}

#[track_caller]
pub(crate) fn assert_delivers(broker: &Broker, tls: Tls, topic: &str) {
    let kafka = Client::builder(Options::new(&broker.address)).tls(tls).start();
    kafka.send(topic, Record::new(b"20.5")).unwrap();
    let mut consumer = kafka.subscribe(topic, Start::Oldest).unwrap();
    let next = consumer.item_within(PATIENCE);
    let is_read = matches!(&next, Some(Item::Record(record)) if record.value == b"20.5");
    assert!(is_read, "{topic}: {:?}", kafka.status().problem);
}

#[test]
fn the_usual_forms_of_certificates_and_keys_are_accepted() {
    let windows = |name| {
        let text = str::from_utf8(file(name)).unwrap().replace('\n', "\r\n");
        format!("\u{feff}{text}").into_bytes()
    };
    let with_marks = ["client.key", "client.pem", "middle.pem"].map(windows).concat();
    let without_breaks =
        ["client.pem", "middle.pem", "client.key"].map(|it| file(it).trim_ascii()).concat();
    for version in [&TLS12, &TLS13] {
        let broker = broker_with(server("broker", version, true));
        for (form, certificates, key) in [
            ("pkcs8", file("client.chain"), file("client.key")),
            ("sec1", file("client.chain"), file("client.sec1")),
            ("p384", file("p384.pem"), file("p384.key")),
            ("rsa", file("rsa.pem"), file("rsa.key")),
            ("pkcs1", file("rsa.pem"), file("rsa.pkcs1")),
            ("one-file", file("client.store"), file("client.store")),
            ("windows", &with_marks, &with_marks),
            ("joined", &without_breaks, &without_breaks),
        ] {
            let tls = Tls::with_authorities(&windows("root.pem")).unwrap();
            assert_delivers(&broker, tls.client_certificate(certificates, key).unwrap(), form);
        }
    }
    // Before OpenSSL 3.2, this is X.509 version 1, which Java accepts and the server here does not.
    anonymous().client_certificate(file("bare.pem"), file("client.key")).unwrap();
}

#[test]
fn the_error_says_what_is_wrong_with_a_file() {
    let (chain, key) = (file("client.chain"), file("client.key"));
    let reversed = [file("middle.pem"), file("client.pem")].concat();
    let damaged = str::from_utf8(key).unwrap().replacen("\nM", "\n?", 1);
    for (certificates, key, expected) in [
        (chain, file("stranger.key"), "does not match"),
        (chain, file("rsa.key"), "does not match"),
        (&reversed, key, "must come before"),
        (chain, file("client.encrypted"), "key is encrypted"),
        (file("rsa.pem"), file("rsa.encrypted"), "key is encrypted"),
        (file("weak.pem"), file("weak.key"), "RSA of 2,048"),
        (chain, file("client.key.der"), "private key is DER"),
        (file("client.der"), key, "client certificate is DER"),
        (file("client.p12"), file("client.p12"), "PKCS #12"),
        (chain, b"\xfe\xed\xfe\xed\0\0\0\x02", "Java keystore"),
        (chain, &key[..100], "cut off"),
        (chain, damaged.as_bytes(), "key is malformed PEM"),
        (key, chain, "no private key"),
        (key, key, "no client certificate"),
        (b"client.pem", key, "pass the content"),
        (b"", b"", "no private key"),
    ] {
        let error = anonymous().client_certificate(certificates, key).unwrap_err().to_string();
        assert!(error.contains(expected), "{expected}: {error}");
    }
    let error = Tls::with_authorities(file("root.der")).unwrap_err().to_string();
    assert!(error.contains("CA certificate is DER"), "{error}");
}

#[test]
fn each_root_is_trusted_or_named_in_an_error() {
    let text = |name| str::from_utf8(file(name)).unwrap();
    let (first, root) = (text("other.pem"), text("root.pem"));
    let broker = broker_with(server("broker", &TLS13, false));
    let indented = format!("{first}  {}", root.replace('\n', "\r\n  "));
    let utf16 = format!("\u{feff}{indented}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let with_key = [first, text("other.key"), "subject=CN = root\n", root].concat();
    for (form, roots) in [("indented", indented.into()), ("utf16", utf16), ("key", with_key.into())]
    {
        let roots: Vec<u8> = roots;
        assert_delivers(&broker, Tls::with_authorities(&roots).unwrap(), form);
    }
    let without_line = |line| {
        let lines = root.split_inclusive('\n').enumerate();
        String::from_iter(lines.filter(|(index, _)| *index != line).map(|(_, text)| text))
    };
    for (second, expected) in [
        (text("root.trusted"), "is a TRUSTED CERTIFICATE"),
        (text("root.p7b"), "is in PKCS #7"),
        (&root[1..], "is damaged"),
        (&root[..200], "is damaged"),
        (&without_line(0), "is damaged"),
        (&without_line(3), "is damaged"),
    ] {
        let error = Tls::with_authorities([first, second].concat().as_bytes()).unwrap_err();
        assert!(error.to_string().starts_with(&format!("CA certificate 2 {expected}")), "{error}");
    }
}
