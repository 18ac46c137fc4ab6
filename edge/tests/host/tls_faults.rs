//! The causes that the status names when TLS fails.

use crate::broker::{Broker, wait_until};
use crate::certificates::{anonymous, assert_delivers, broker_with, file, server};
use kafka_edge::TlsFault::{self, *};
use kafka_edge::host::rustls::crypto::CryptoProvider;
use kafka_edge::host::rustls::crypto::aws_lc_rs::{default_provider, kx_group, sign};
use kafka_edge::host::rustls::sign::{Signer, SigningKey};
use kafka_edge::host::rustls::version::{TLS12, TLS13};
use kafka_edge::host::rustls::{
    self, ClientConfig, HandshakeKind, RootCertStore, ServerConfig, ServerConnection,
    SignatureAlgorithm, SignatureScheme, SupportedProtocolVersion,
};
use kafka_edge::host::{Client, Tls};
use kafka_edge::{Cause, Options, Record};
use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::Duration;

/// Returns the first cause that a client with a record reports.
fn cause(address: &str, tls: Option<Tls>) -> Cause {
    let builder = Client::builder(Options::new(address));
    let kafka = tls.into_iter().fold(builder, |builder, tls| builder.tls(tls)).start();
    kafka.send("readings", Record::new(b"20.5")).unwrap();
    let mut problem = None;
    wait_until(|| {
        problem = kafka.status().problem;
        problem.is_some()
    });
    // Dropping the client would wait for the record.
    kafka.close(Duration::ZERO);
    problem.unwrap().cause()
}

#[track_caller]
fn fault(address: &str, tls: Tls) -> TlsFault {
    match cause(address, Some(tls)) {
        Cause::Tls(fault, _) => fault,
        other => panic!("{other:?}"),
    }
}

fn identity(name: &str) -> Tls {
    let store = file(&format!("{name}.store"));
    anonymous().client_certificate(store, store).unwrap()
}

/// Returns the TLS of a program that configures rustls itself.
fn custom(provider: CryptoProvider, version: &'static SupportedProtocolVersion) -> Tls {
    let mut roots = RootCertStore::empty();
    roots.add(file("root.der").into()).unwrap();
    let config = ClientConfig::builder_with_provider(provider.into());
    let config = config.with_protocol_versions(&[version]).unwrap();
    config.with_root_certificates(roots).with_no_client_auth().into()
}

/// Starts a server that closes each connection after `serve`. Returns its address.
fn listen(serve: impl Fn(&mut TcpStream) + Send + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    thread::spawn(move || {
        for mut socket in listener.incoming().flatten() {
            serve(&mut socket);
            // Unread bytes would cause a reset.
            let _ = socket.shutdown(Shutdown::Write);
            let _ = io::copy(&mut socket, &mut io::sink());
        }
    });
    address
}

/// Starts a server that closes each connection after the handshake, and sends no alerts.
fn listen_without_alerts(config: ServerConfig) -> String {
    let config = Arc::new(config);
    listen(move |socket| {
        let mut tls = ServerConnection::new(config.clone()).unwrap();
        while tls.is_handshaking()
            && tls.read_tls(socket).is_ok_and(|len| len > 0)
            && tls.process_new_packets().is_ok()
        {
            while tls.wants_write() && tls.write_tls(socket).is_ok() {}
        }
    })
}

#[test]
fn certificates_of_brokers_are_checked() {
    for version in [&TLS12, &TLS13] {
        // The request for a client certificate does not hide the cause.
        for (name, expected) in
            [("stranger", UnknownCa), ("misnamed", WrongName), ("expired", Expired)]
        {
            let broker = broker_with(server(name, version, true));
            assert_eq!(fault(&broker.address, anonymous()), expected);
        }
    }
}

#[test]
fn a_client_certificate_is_required_or_refused() {
    for version in [&TLS12, &TLS13] {
        let broker = broker_with(server("broker", version, true));
        assert_eq!(fault(&broker.address, anonymous()), ClientCertificateRequired);
        assert_eq!(
            fault(&broker.address, custom(default_provider(), version)),
            ClientCertificateRequired
        );
        assert_eq!(fault(&broker.address, identity("stranger")), ClientCertificateRefused);
        assert_eq!(fault(&broker.address, identity("expired")), ClientCertificateRefused);
    }
}

#[test]
fn a_connection_that_ends_without_an_alert_may_only_have_been_cut() {
    for version in [&TLS12, &TLS13] {
        let address = listen_without_alerts(server("broker", version, true));
        for tls in [anonymous(), identity("stranger")] {
            assert_eq!(cause(&address, Some(tls)), Cause::Disconnected);
        }
    }
}

#[test]
fn a_connection_that_ends_later_is_not_blamed_on_the_certificate() {
    for version in [&TLS12, &TLS13] {
        for is_mutual in [false, true] {
            let address = listen_without_alerts(server("broker", version, is_mutual));
            assert_eq!(cause(&address, Some(identity("client"))), Cause::Disconnected);
        }
    }
}

#[test]
fn versions_and_algorithms_must_overlap() {
    for (own, other) in [(&TLS12, &TLS13), (&TLS13, &TLS12)] {
        let broker = broker_with(server("broker", other, false));
        assert_eq!(fault(&broker.address, custom(default_provider(), own)), ProtocolVersion);
    }
    // The server does not have this group.
    let provider = CryptoProvider { kx_groups: vec![kx_group::MLKEM768], ..default_provider() };
    let broker = broker_with(server("broker", &TLS13, false));
    assert_eq!(fault(&broker.address, custom(provider, &TLS13)), UnsupportedAlgorithm);
}

#[test]
fn tls_on_a_plaintext_port_and_the_reverse_are_named() {
    assert_eq!(fault(&Broker::start().address, anonymous()), NoHandshake);
    let web = listen(|socket| _ = socket.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n"));
    assert_eq!(fault(&web, anonymous()), NoHandshake);
    let broker = broker_with(server("broker", &TLS13, false));
    assert_eq!(cause(&broker.address, None), Cause::TlsExpected);
}

#[test]
fn forged_records_are_errors() {
    let finished = [&b"\x16\x03\x03\0\x24\x14\0\0\x20"[..], &[0; 32]].concat();
    let empty = [&b"\x17\x03\x03\0\x10"[..], &[0; 16]].concat();
    for version in [&TLS12, &TLS13] {
        for record in [finished.clone(), empty.clone()] {
            let config = Arc::new(server("broker", version, false));
            let address = listen(move |socket| {
                let mut tls = ServerConnection::new(config.clone()).unwrap();
                let _ = tls.complete_io(socket).and_then(|_| socket.write_all(&record));
            });
            assert_eq!(fault(&address, anonymous()), Other);
        }
    }
}

/// A key that does not tell its public half, and signs only while it is plugged in.
#[derive(Clone, Debug)]
struct Element {
    scheme: SignatureScheme,
    is_present: Arc<AtomicBool>,
}

impl SigningKey for Element {
    fn choose_scheme(&self, offered: &[SignatureScheme]) -> Option<Box<dyn Signer>> {
        offered.contains(&self.scheme).then(|| Box::new(self.clone()) as _)
    }

    fn algorithm(&self) -> SignatureAlgorithm {
        SignatureAlgorithm::ECDSA
    }
}

impl Signer for Element {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rustls::Error> {
        if !self.is_present.load(Ordering::SeqCst) {
            return Err(rustls::Error::General("the element does not respond".into()));
        }
        let key = sign::any_ecdsa_type(&file("client.key.der").try_into().unwrap())?;
        key.choose_scheme(&[self.scheme]).unwrap().sign(message)
    }

    fn scheme(&self) -> SignatureScheme {
        self.scheme
    }
}

#[test]
fn a_secure_element_signs_or_is_named() {
    for version in [&TLS12, &TLS13] {
        let (broker, is_present) = (broker_with(server("broker", version, true)), Arc::default());
        let with = |scheme| {
            let element = Arc::new(Element { scheme, is_present: Arc::clone(&is_present) });
            anonymous().client_certificate_with_signer(file("client.chain"), element).unwrap()
        };
        let tls = with(SignatureScheme::ECDSA_NISTP256_SHA256);
        assert_eq!(fault(&broker.address, tls.clone()), SigningFailed);
        is_present.store(true, Ordering::SeqCst);
        assert_delivers(&broker, tls, "readings");
        let outdated = with(SignatureScheme::ECDSA_SHA1_Legacy);
        assert_eq!(fault(&broker.address, outdated), UnsupportedAlgorithm);
    }
}

#[test]
fn a_second_stream_resumes_the_session() {
    let (config, (sender, kinds)) = (Arc::new(server("broker", &TLS13, true)), mpsc::channel());
    let address = listen(move |socket| {
        let mut tls = ServerConnection::new(config.clone()).unwrap();
        rustls::Stream::new(&mut tls, socket).write_all(b"!").unwrap();
        sender.send(tls.handshake_kind().unwrap()).unwrap();
    });
    let tls = identity("client");
    for expected in [HandshakeKind::Full, HandshakeKind::Resumed] {
        let mut stream = tls.connect("127.0.0.1", TcpStream::connect(&address).unwrap()).unwrap();
        stream.read_exact(&mut [0]).unwrap();
        assert_eq!(kinds.recv().unwrap(), expected);
    }
}
