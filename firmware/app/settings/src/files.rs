//! Reads settings, certificates and keys, as people save them.

use crate::{Algorithm, Result, ensure, sections};
use p256::pkcs8::DecodePrivateKey;
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{PrivateKeyDer, alg_id};
use std::fs;
use std::path::Path;

/// A certificate that the device can decode.
pub struct Certificate {
    pub der: Vec<u8>,
    /// The type of its key, if the device has that.
    pub algorithm: Option<Algorithm>,
    /// The content of its SubjectPublicKeyInfo.
    key: Vec<u8>,
}

/// Returns the certificates in a file in PEM or DER, at least one.
pub fn certificates(path: &Path) -> Result<Vec<Certificate>> {
    let bytes = read(path)?;
    if let Some(certificate) = decode(&bytes) {
        return Ok(vec![certificate]);
    }
    let unreadable = |fault| format!("{}: certificate {fault}", path.display());
    let mut all = Vec::new();
    for (der, number) in sections::certificates(&bytes).map_err(unreadable)?.iter().zip(1..) {
        all.push(decode(der).ok_or(unreadable(format!("{number} is damaged or unsupported")))?);
    }
    ensure(!all.is_empty(), &format!("{} has no certificate in PEM or DER", path.display()))?;
    Ok(all)
}

/// Returns the P-256 key in a file in PEM or DER, if `certificate` is for it.
pub fn private_key(path: &Path, certificate: &Certificate) -> Result<Vec<u8>> {
    let bytes = read(path)?;
    let key = PrivateKeyDer::from_pem_slice(sections::normalize(&bytes).as_bytes()).ok();
    let key = key.or_else(|| PrivateKeyDer::try_from(bytes).ok());
    let key = key.ok_or(format!("{} has no unencrypted private key", path.display()))?;
    let der = key.secret_der();
    let secret =
        p256::SecretKey::from_pkcs8_der(der).or_else(|_| p256::SecretKey::from_sec1_der(der));
    let secret = secret.map_err(|_| {
        format!("{} is not a P-256 key, the only type that the device signs with", path.display())
    })?;
    ensure(
        certificate.key.ends_with(p256::EncodedPoint::from(secret.public_key()).as_bytes()),
        &format!("{} is not the key of `tls.certificate`", path.display()),
    )?;
    Ok(der.to_vec())
}

pub fn read(path: &Path) -> Result<Vec<u8>> {
    println!("cargo::rerun-if-changed={}", path.display());
    fs::read(path).map_err(|error| format!("cannot read {}: {error}", path.display()))
}

/// Decodes a certificate with the device's own parser.
fn decode(der: &[u8]) -> Option<Certificate> {
    let key = webpki::anchor_from_trusted_cert(&der.into()).ok()?.subject_public_key_info.to_vec();
    let algorithms = [
        (alg_id::ECDSA_P256, Algorithm::P256),
        (alg_id::ECDSA_P384, Algorithm::P384),
        (alg_id::RSA_ENCRYPTION, Algorithm::RSA),
    ];
    // The identifier follows a tag and a length.
    let found =
        algorithms.into_iter().find(|(id, _)| key.get(2..).is_some_and(|key| key.starts_with(id)));
    Some(Certificate { der: der.to_vec(), algorithm: found.map(|(_, algorithm)| algorithm), key })
}
