//! Failures, and their causes.

use crate::modem::Modem;
use crate::{
    address, anonymous, connector, deliver, deliver_at, deliver_to, file, host, identified,
    library, port, run, trusting,
};
use futures_lite::future::block_on;
use kafka_edge::{Cause, Connect, Options, TlsFault};
use kafka_mbedtls::{MbedTls, Settings, SettingsError};
use std::io::{Read, Write};
use std::net::TcpListener;

#[track_caller]
fn assert_fault(result: Result<(), Cause>, expected: TlsFault) {
    assert!(matches!(result, Err(Cause::Tls(fault, _)) if fault == expected), "{result:?}");
}

#[test]
fn unknown_ca() {
    for listener in ["rsa12", "rsa13"] {
        assert_fault(deliver_to(listener, trusting("ec-root.pem")), TlsFault::UnknownCa);
    }
}

#[test]
fn wrong_name_even_if_the_common_name_matches() {
    assert_fault(deliver_to("misnamed", anonymous()), TlsFault::WrongName);
    let address = address("ec12").replace("localhost", "broker-21.test");
    let result = deliver_at(host::unix_ms(), Options::new(&address), connector(anonymous()));
    assert_fault(result, TlsFault::WrongName);
}

#[test]
fn dates_are_checked_with_the_time_of_the_client() {
    assert_fault(deliver_to("expired", anonymous()), TlsFault::Expired);
    for hours in [-6, 54] {
        let (time, address) = (host::unix_ms() + hours * 3_600_000, address("ec12"));
        let result = deliver_at(time, Options::new(&address), connector(anonymous()));
        assert_fault(result, TlsFault::Expired);
    }
}

#[test]
fn records_wait_until_the_time_is_known() {
    run(Options::new(&address("ec13")), connector(anonymous()), async |kafka| {
        assert_fault(deliver(kafka).await, TlsFault::TimeUnknown);
        kafka.set_time(host::unix_ms());
        assert_eq!(kafka.flush().await.delivered, 1);
    });
}

#[test]
fn no_common_version() {
    assert_fault(deliver_to("ec12", anonymous().require_tls_1_3()), TlsFault::ProtocolVersion);
}

#[test]
fn no_common_cipher_suite() {
    assert_fault(deliver_to("chacha", anonymous()), TlsFault::UnsupportedAlgorithm);
}

#[test]
fn plaintext_port() {
    assert_fault(deliver_to("plaintext", anonymous()), TlsFault::NoHandshake);
}

#[test]
fn port_of_another_protocol() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let server = std::thread::spawn(move || {
        let (mut socket, _) = listener.accept().unwrap();
        socket.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n").unwrap();
        let _ = socket.read_to_end(&mut Vec::new());
    });
    let result = deliver_at(host::unix_ms(), Options::new(&address), connector(anonymous()));
    assert_fault(result, TlsFault::NoHandshake);
    server.join().unwrap();
}

#[test]
fn inner_connector_diagnoses_its_own_errors() {
    let result =
        deliver_at(host::unix_ms(), Options::new("down.test:9093"), connector(anonymous()));
    assert_eq!(result, Err(Cause::InvalidAddress));
}

#[test]
fn client_certificate_is_missing_or_untrusted_or_has_another_key() {
    for listener in ["mutual12", "mutual13"] {
        assert_fault(deliver_to(listener, anonymous()), TlsFault::ClientCertificateRequired);
        let mismatched =
            anonymous().client_certificate(&file("rsa-client.chain"), &file("rsa.key"));
        for settings in [identified("stranger"), mismatched.unwrap()] {
            assert_fault(deliver_to(listener, settings), TlsFault::ClientCertificateRefused);
        }
    }
}

#[test]
fn alert_is_read_after_a_failed_write() {
    for address in ["mutual12", "mutual13"].map(address) {
        let network = MbedTls::new(Modem { breaks: true, ..Modem::default() }, anonymous());
        let result = deliver_at(host::unix_ms(), Options::new(&address), network);
        assert_fault(result, TlsFault::ClientCertificateRequired);
    }
}

#[test]
fn forged_records_are_errors() {
    let finished = [&b"\x16\x03\x03\0\x24\x14\0\0\x20"[..], &[0; 32]].concat();
    let empty = [&b"\x17\x03\x03\0\x10"[..], &[0; 16]].concat();
    for listener in ["ec12", "ec13"] {
        for record in [&finished, &empty] {
            let modem = Modem::default();
            let mut network = MbedTls::new(modem.clone(), anonymous());
            network.set_unix_time(host::unix_ms());
            let result = block_on(async {
                let mut connection = network.connect("localhost", port(listener)).await.unwrap();
                modem.forged.borrow_mut().extend(record);
                embedded_io_async::Read::read(&mut connection, &mut [0; 16]).await.map(drop)
            });
            let diagnose = <MbedTls<'_, Modem>>::diagnose_io;
            assert_fault(result.map_err(|error| diagnose(&error)), TlsFault::Other);
        }
    }
}

#[test]
fn client_chain_exceeds_a_record() {
    let chain = file("rsa-client.chain") + &file("rsa-root.pem").repeat(3);
    let settings = anonymous().client_certificate(&chain, &file("rsa-client.key")).unwrap();
    for listener in ["mutual12", "mutual13"] {
        assert_fault(deliver_to(listener, settings.clone()), TlsFault::BufferTooSmall);
    }
}

#[test]
fn settings_name_what_they_cannot_load() {
    let (root, key) = (file("ec-root.pem"), file("ec-client.key"));
    let damaged = root.clone() + &root.replacen("MII", "AAA", 1);
    let truncated = root.clone() + &root[..200];
    for roots in ["", "text", "\0", &key, &damaged, &truncated] {
        let error = Settings::new(library().reference(), roots).err();
        assert_eq!(error, Some(SettingsError::Roots), "{roots}");
    }
    let error = |chain, key| anonymous().client_certificate(chain, key).err();
    assert_eq!(error(&key, &key), Some(SettingsError::ClientCertificate));
    assert_eq!(error(&root, &root), Some(SettingsError::ClientKey));
}
