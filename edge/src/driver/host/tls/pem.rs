//! Reads certificates and keys, with errors that say what is wrong with a file.

mod sections;

use crate::driver::host::tls::pem::sections::{certificates, normalize};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SigningKey};
use std::io::{self, ErrorKind};
use std::sync::Arc;

/// Returns the certificates of a file, at least one. Errors call them `name`.
pub(super) fn read_certificates(
    file: &[u8],
    name: &str,
) -> io::Result<Vec<CertificateDer<'static>>> {
    match certificates(file) {
        Ok(all) if all.is_empty() => Err(unreadable(file, name, "x509", &pem::Error::NoItemsFound)),
        all => all.map_err(|fault| invalid(&format!("{name} {fault}"))),
    }
}

/// Returns the first private key of a file.
pub(super) fn read_key(file: &[u8], provider: &CryptoProvider) -> io::Result<Arc<dyn SigningKey>> {
    let text = normalize(file);
    // The marks of PKCS #8, and of OpenSSL's older formats.
    if text.contains("BEGIN ENCRYPTED PRIVATE KEY") || text.contains("Proc-Type: 4,ENCRYPTED") {
        return Err(invalid(
            "the private key is encrypted: decrypt it with `openssl pkey -in FILE`",
        ));
    }
    let key = PrivateKeyDer::from_pem_slice(text.as_bytes());
    let key = key.map_err(|error| unreadable(file, "private key", "pkey", &error))?;
    provider.key_provider.load_private_key(key).map_err(|_| {
        invalid(
            "the private key is malformed, or is not RSA of 2,048 to 8,192 bits, P-256, P-384, P-521 or Ed25519",
        )
    })
}

/// Joins a key and the file with its certificates, after checking that they belong together.
pub(super) fn certified_key(file: &[u8], key: Arc<dyn SigningKey>) -> io::Result<CertifiedKey> {
    let chain = read_certificates(file, "client certificate")?;
    // `CertifiedKey::keys_match` refuses X.509 version 1, which `openssl x509 -req` issues and brokers accept.
    let owner = key.public_key().map_or(Some(0), |public| {
        let contains_key = |der: &[u8]| der.windows(public.len().max(1)).any(|it| it == &*public);
        chain.iter().position(|certificate| contains_key(certificate))
    });
    match owner {
        Some(0) => Ok(CertifiedKey::new(chain, key)),
        Some(_) => Err(invalid("the client certificate must come before those of its CAs")),
        None => Err(invalid("the private key does not match the client certificate")),
    }
}

/// Returns the error for a file without a usable `name`. `command` is the one of OpenSSL that converts it from DER.
fn unreadable(file: &[u8], name: &str, command: &str, error: &pem::Error) -> io::Error {
    const SEQUENCE: u8 = 0x30;
    let format = match (error, file) {
        (pem::Error::NoItemsFound, [SEQUENCE, ..]) if str::from_utf8(file).is_err() => &format!(
            "DER or PKCS #12, not PEM: convert it with `openssl {command} -inform der -in FILE` or \
             `openssl pkcs12 -nodes -in FILE`"
        ),
        (pem::Error::NoItemsFound, [0xfe, 0xed, 0xfe, 0xed, ..]) => {
            "in a Java keystore, not PEM: export it with `keytool`"
        }
        (pem::Error::NoItemsFound, _) => {
            let message = format!("there is no {name} in PEM: pass the content of its file");
            return io::Error::new(ErrorKind::NotFound, message);
        }
        (pem::Error::MissingSectionEnd { .. }, _) => "cut off: its END line is missing",
        // The parser's own text can quote a line of a key.
        _ => "malformed PEM",
    };
    io::Error::new(ErrorKind::InvalidData, format!("the {name} is {format}"))
}

pub(super) fn invalid(message: &str) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, message)
}
