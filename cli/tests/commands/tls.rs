//! `call` over TLS, with a server in front of a simulated broker.

use super::call::{broker, reply_with};
use super::{Run, run};
use kafka_edge::host::rustls::crypto::aws_lc_rs::default_provider;
use kafka_edge::host::rustls::pki_types::pem::PemObject as _;
use kafka_edge::host::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use kafka_edge::host::rustls::server::WebPkiClientVerifier;
use kafka_edge::host::rustls::{RootCertStore, ServerConfig, ServerConnection, StreamOwned};
use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::process::Command;
use std::sync::{Arc, LazyLock};
use std::thread;

const FILES: &str = "
    issue root P-256
    issue middle P-256 root
    issue client P-256 middle DNS:client
    issue broker P-256 root IP:127.0.0.1
    issue misnamed P-256 root DNS:other.test
    FROM='2 days ago' UNTIL='1 day ago' issue expired P-256 root IP:127.0.0.1
    issue other P-256
";

/// Returns the path of one of the [`FILES`].
fn path(name: &str) -> String {
    static DIRECTORY: LazyLock<&str> = LazyLock::new(|| {
        let directory = concat!(env!("CARGO_TARGET_TMPDIR"), "/certificates");
        std::fs::create_dir_all(directory).expect("a directory");
        let issue = concat!(env!("CARGO_MANIFEST_DIR"), "/../tools/scripts/issue-certificate");
        let script = format!("issue() {{ '{issue}' \"$@\"; }}\n{FILES}");
        let output = Command::new("bash").args(["-euc", &script]).current_dir(directory).output();
        assert!(output.as_ref().is_ok_and(|it| it.status.success()), "{output:?}");
        directory
    });
    format!("{}/{name}", *DIRECTORY)
}

/// Starts a broker with the certificate `name`, which requires one of its clients. Returns its address.
fn secure_broker(name: &str) -> String {
    let (provider, mut roots) = (Arc::new(default_provider()), RootCertStore::empty());
    roots.add_parsable_certificates(CertificateDer::from_pem_file(path("root.pem")));
    let verifier = WebPkiClientVerifier::builder_with_provider(roots.into(), provider.clone());
    let store = path(&format!("{name}.store"));
    let chain = vec![CertificateDer::from_pem_file(&store).expect("a certificate")];
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("versions")
        .with_client_cert_verifier(verifier.build().expect("a verifier"))
        .with_single_cert(chain, PrivateKeyDer::from_pem_file(&store).expect("a key"));
    let (config, backend) = (Arc::new(config.expect("a configuration")), broker(&[]));
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    thread::spawn(move || {
        for socket in listener.incoming().flatten() {
            let tls = ServerConnection::new(config.clone()).expect("a connection");
            let mut client = StreamOwned::new(tls, socket);
            let mut broker = TcpStream::connect(&backend).expect("a broker");
            while forward(&mut client, &mut broker).is_ok()
                && forward(&mut broker, &mut client).is_ok()
            {}
        }
    });
    address
}

/// Copies one frame.
fn forward(from: &mut impl Read, to: &mut impl Write) -> io::Result<()> {
    let mut size = [0; 4];
    from.read_exact(&mut size)?;
    io::copy(&mut size.chain(from.take(u32::from_be_bytes(size).into())), to)?;
    to.flush()
}

/// Calls Metadata with `--tls` and `flags`, whose values are names of files.
fn call(address: &str, flags: &str) -> Run {
    let resolve = |word: &str| if word.starts_with("--") { word.to_owned() } else { path(word) };
    let flags: Vec<_> = flags.split(' ').map(resolve).collect();
    let args = ["call", address, "Metadata", "--tls"].into_iter();
    run(&args.chain(flags.iter().map(String::as_str)).collect::<Vec<_>>(), b"")
}

#[test]
fn a_client_certificate_comes_in_one_file_or_two() {
    let address = secure_broker("broker");
    for flags in ["--cert client.chain --key client.key", "--cert client.store"] {
        let shown = call(&address, &format!("--ca root.pem {flags}"));
        assert_eq!((shown.code, &*shown.err), (Some(0), ""));
        assert!(shown.out.contains("\"brokers\""), "{}", shown.out);
    }
}

#[test]
fn errors_name_the_cause_and_what_to_do() {
    let [good, misnamed, expired] = ["broker", "misnamed", "expired"].map(secure_broker);
    // The alert `protocol_version`.
    let outdated = reply_with(b"\x15\x03\x02\0\x02\x02\x46");
    let trusted = "--ca root.pem";
    for (address, flags, cause, advice) in [
        (&good, "--ca other.pem", "not from a trusted CA", "with --ca"),
        (&misnamed, trusted, "other.test", "connect by a name"),
        (&expired, trusted, "has expired", "clock"),
        (&outdated, trusted, "TLS versions", "ssl.enabled.protocols"),
        (&broker(&[]), trusted, "may be plaintext", "leave out --tls"),
        (&good, trusted, "requires a client certificate", "with --cert and --key"),
        (&good, "--ca root.pem --cert client.pem --key client.key", "refuses", "intermediate"),
    ] {
        let shown = call(address, flags);
        let (error, help) = shown.err.split_once("\nhelp: ").expect(&shown.err);
        assert!(error.starts_with(&format!("error: {address}: ")), "{error}");
        assert!(error.contains(cause) && help.contains(advice), "{}", shown.err);
        assert_eq!(shown.code, Some(1));
    }
}

#[test]
fn errors_name_the_file_that_is_wrong() {
    let address = broker(&[]);
    for (flags, expected) in [
        ("--ca missing.pem", "missing.pem: No such file"),
        ("--ca root.der", "root.der: the CA certificate is DER"),
        ("--ca root.pem --cert client.pem", "client.pem without --key: there is no private key"),
        ("--ca root.pem --cert client.pem --key root.key", "root.key: the private key does not"),
        ("--key client.key", "--cert <FILE>"),
    ] {
        let shown = call(&address, flags);
        assert!(shown.code != Some(0) && shown.err.contains(expected), "{}", shown.err);
    }
}
