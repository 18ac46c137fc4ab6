//! Bytes that anyone on the network path can send, to each constructor that the manual recommends for devices.

use crate::client::{BROKER, HOST, echo_at, echo_with_one_ca, fault};
use crate::server::{Pki, Server};
use embedded_io_async::ErrorKind;
use kafka_edge::Cause;
use kafka_edge::TlsFault::*;
use test_support::seeds::stride;

type Echo = fn(&Pki, &mut Server) -> Result<(), Cause>;

const CONSTRUCTORS: [(&str, Echo); 2] = [
    ("with_settings", |pki, server| echo_at(pki, server, HOST, None)),
    ("with_authority", |pki, server| echo_with_one_ca(pki, server, HOST)),
];

/// Returns what each constructor makes of a server.
fn results(pki: &Pki, server: &mut Server) -> [Result<(), Cause>; 2] {
    CONSTRUCTORS.map(|(_, echo)| echo(pki, server))
}

/// Inserts `record` before the server's flight with this index. The second one follows the handshake.
fn inject(server: &mut Server, flight: usize, record: Vec<u8>) {
    server.tamper(move |index, bytes| {
        if index == flight {
            bytes.splice(..0, record.clone());
        }
    });
}

/// Lets `edit` change the server's handshake messages after the ServerHello.
fn rewrite(server: &mut Server, mut edit: impl FnMut(&mut Vec<u8>) + 'static) {
    let keys = server.keys();
    server.tamper(move |index, bytes| {
        if index == 0 {
            keys.rewrite(bytes, &mut edit);
        }
    });
}

#[test]
fn injected_records_are_errors() {
    let pki = Pki::new(BROKER);
    let mut server = pki.server("broker");
    let finished = [&b"\x16\x03\x03\0\x24\x14\0\0\x20"[..], &[0; 32]].concat();
    let encrypted = |len: u8| [&[23, 3, 3, 0, len][..], &vec![0; len.into()]].concat();
    for (flight, record, expected) in [
        (1, finished, Other),
        (1, b"\x16\x03\x03\0\x06\x08\0\0\x02\0\0".to_vec(), Other),
        (1, encrypted(0), Other),
        (1, encrypted(16), Other),
        (1, encrypted(17), Other),
        (1, b"\x14\x03\x03\0\x01\x01".to_vec(), Other),
        (1, b"\x15\x03\x03\0\0".to_vec(), Other),
        (1, b"\x18\x03\x03\0\0".to_vec(), Other),
        (1, b"\x17\x03\x03\xff\xff".to_vec(), BufferTooSmall),
        (0, encrypted(17), NoHandshake),
        (0, b"HTTP/1.1 400 Bad Request".to_vec(), NoHandshake),
    ] {
        inject(&mut server, flight, record.clone());
        assert_eq!(results(&pki, &mut server).map(fault), [Some(expected); 2], "{record:x?}");
    }
}

#[test]
fn a_sealed_record_without_content_is_an_error() {
    let pki = Pki::new(BROKER);
    let mut server = pki.server("broker");
    rewrite(&mut server, |_| {});
    assert_eq!(results(&pki, &mut server), [Ok(()); 2]);
    for len in [0, 1, 20] {
        rewrite(&mut server, move |plaintext| *plaintext = vec![0; len]);
        assert_eq!(results(&pki, &mut server).map(fault), [Some(Other); 2], "{len}");
    }
}

#[test]
fn a_handshake_that_breaks_off_is_not_taken_for_a_plaintext_port() {
    let pki = Pki::new(BROKER);
    let mut server = pki.server("broker");
    for (len, expected) in [
        (0, Cause::Tls(NoHandshake, ErrorKind::InvalidData)),
        (20, Cause::Disconnected),
        (300, Cause::Disconnected),
    ] {
        server.tamper(move |_, bytes| bytes.truncate(len));
        assert_eq!(results(&pki, &mut server), [Err(expected); 2], "{len}");
    }
}

#[test]
fn no_damaged_byte_of_the_server_hello_panics_or_passes_or_blames_settings() {
    let pki = Pki::new(BROKER);
    let (mut server, mut random) = (pki.server("broker"), fastrand::Rng::with_seed(1));
    // The minor version in the header of a record, at offset 2, is ignored.
    for offset in (0..128).filter(|offset| *offset != 2).step_by(stride(3)) {
        let flip = random.u8(1..);
        server.tamper(move |index, bytes| {
            if index == 0 {
                bytes[offset] ^= flip;
            }
        });
        for (name, echo) in CONSTRUCTORS {
            let cause = echo(&pki, &mut server).expect_err(name);
            let blames_settings =
                matches!(cause, Cause::Tls(UnknownGroupOrScheme | SplitHandshake, _));
            assert!(!blames_settings, "{name}: {offset} ^ {flip}: {cause:?}");
        }
    }
}

/// `FORGERIES` sets the number of handshakes for each constructor.
#[test]
fn no_damaged_byte_of_the_encrypted_handshake_panics_or_passes() {
    let pki = Pki::new(BROKER);
    let mut server = pki.server("broker");
    for seed in
        0..std::env::var("FORGERIES").map_or(50 / stride(3) as u64, |count| count.parse().unwrap())
    {
        rewrite(&mut server, move |plaintext| {
            let mut random = fastrand::Rng::with_seed(seed);
            let offset = random.usize(..plaintext.len() - 1);
            match random.u8(..4) {
                0 => drop(plaintext.drain(offset..random.usize(offset + 1..plaintext.len()))),
                _ => plaintext[offset] ^= random.u8(1..),
            }
        });
        for (name, echo) in CONSTRUCTORS {
            assert!(echo(&pki, &mut server).is_err(), "{name}: seed {seed}");
        }
    }
}

/// `openssl.rs` has the same with OpenSSL 4 itself.
#[test]
fn an_unknown_group_is_named() {
    let pki = Pki::new(BROKER);
    let mut server = pki.server("broker");
    // EncryptedExtensions with the groups P-256 and SM2.
    let extensions = b"\x08\0\0\x0c\0\x0a\0\x0a\0\x06\0\x04\0\x17\0\x29";
    rewrite(&mut server, |plaintext| drop(plaintext.splice(..0, *extensions)));
    assert_eq!(results(&pki, &mut server).map(fault), [Some(UnknownGroupOrScheme); 2]);
}
