//! TLS on sockets that do not block.

use crate::broker::{Broker, PATIENCE, wait_until};
use kafka_edge::host::{Client, Tls};
use kafka_edge::{Cause, Options, Record, Start, TlsFault};
use kafka_sim::Settings;
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{ServerConfig, ServerConnection, StreamOwned};
use std::process::Command;
use std::sync::Arc;
use test_support::items::HostItems;

/// Returns a new key and its self-signed certificate, in PEM.
fn identity(name: &str) -> Vec<u8> {
    let arguments = format!(
        "req -x509 -days 2 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN={name} \
         -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE"
    );
    let output =
        Command::new("openssl").args(arguments.split(' ')).output().expect("openssl is there");
    assert!(output.status.success(), "{output:?}");
    output.stdout
}

/// Returns a broker that has this key and certificate.
pub(crate) fn broker_with(identity: &[u8]) -> Broker {
    let (certificate, key) =
        (CertificateDer::from_pem_slice(identity), PrivateKeyDer::from_pem_slice(identity));
    let config = ServerConfig::builder_with_provider(aws_lc_rs::default_provider().into());
    let config = config.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let config =
        Arc::new(config.with_single_cert(vec![certificate.unwrap()], key.unwrap()).unwrap());
    Broker::over(Settings::default(), move |socket| {
        Box::new(StreamOwned::new(ServerConnection::new(config.clone()).unwrap(), socket))
    })
}

#[test]
fn records_larger_than_all_buffers_pass_and_only_a_trusted_broker_gets_them() {
    let own = identity("broker");
    let broker = broker_with(&own);
    broker.cluster(|it| it.create_topic("images", 1));
    broker.cluster(|it| it.configure_topic("images", "max.message.bytes", "8000000"));
    let start = |authority: &[u8]| {
        let builder = Client::builder(Options::new(&broker.address)).max_request_size(7 << 20);
        builder.tls(Tls::with_authorities(authority).unwrap()).start()
    };

    let (kafka, values) = (start(&own), [vec![1; 10], vec![2; 6 << 20], vec![3; 20_000]]);
    for value in &values {
        kafka.send("images", Record::new(value)).unwrap();
    }
    let mut images = kafka.subscribe("images", Start::Oldest).unwrap();
    for value in &values {
        assert!(images.item_within(PATIENCE).unwrap().record().value == *value);
    }
    assert_eq!(broker.connections(), 1);

    let kafka = start(&identity("stranger"));
    kafka.send("images", Record::new(b"secret")).unwrap();
    wait_until(|| {
        kafka
            .problems()
            .any(|problem| matches!(problem.cause(), Cause::Tls(TlsFault::UnknownCa, _)))
    });
}
