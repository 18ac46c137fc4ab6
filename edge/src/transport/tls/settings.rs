//! The trusted CAs and the client certificate.

use crate::transport::tls::algorithm::{Algorithm, Method};
use crate::transport::tls::error::SettingsError;
use crate::transport::tls::signer::Signer;
use rustls_pki_types::{CertificateDer, alg_id};

/// The settings of [`Tls::with_settings`](crate::Tls::with_settings).
///
/// A broker has to own a certificate that lists its host name or IP address among the subject alternative names, and that
/// leads to a trusted CA through the intermediates that it sends. Revocation is not checked.
///
/// The common name does not count. A chain can have up to six intermediates. As in rustls, it is refused if it has a name
/// constraint on directory names, or a critical extension that `rustls-webpki` does not know, such as certificate policies.
pub struct Settings<'b> {
    pub(super) trust: Trust<'b>,
    pub(super) identity: Option<Identity<'b>>,
}

/// The CAs and algorithms that can vouch for a broker.
#[derive(Clone, Copy)]
pub(super) struct Trust<'b> {
    pub(super) roots: &'b [&'b [u8]],
    algorithms: &'b [Algorithm],
}

/// A client certificate in DER, and its key.
pub(super) struct Identity<'b> {
    pub(super) certificate: &'b [u8],
    pub(super) key: &'b mut dyn Signer,
}

impl<'b> Settings<'b> {
    /// Trusts the CAs whose certificates are in `roots`, each in DER. A broker's self-signed certificate can be one of them.
    ///
    /// `algorithms` have to cover the keys of the brokers, and of each CA up to the trusted one: [`P256`](crate::tls::P256),
    /// `P384` with the feature `tls-p384`, and `RSA` with `tls-rsa`.
    /// `openssl s_client -connect HOST:PORT` prints the types of the keys after `PKEY`. Always name `P256`: the handshake offers
    /// ECDSA first, so a server with several certificates sends its ECDSA one.
    ///
    /// # Errors
    /// If a list is empty, or an element of `roots` is not one certificate in DER.
    #[doc(alias("ssl.ca.location", "ssl.truststore.location", "truststore"))]
    pub fn new(roots: &'b [&'b [u8]], algorithms: &'b [Algorithm]) -> Result<Self, SettingsError> {
        let is_invalid = |root: &&[u8]| webpki::anchor_from_trusted_cert(&(*root).into()).is_err();
        match roots.iter().position(is_invalid) {
            Some(index) => Err(SettingsError::InvalidRoot(index)),
            None if roots.is_empty() => Err(SettingsError::NoRoots),
            None if algorithms.is_empty() => Err(SettingsError::NoAlgorithms),
            None => Ok(Self { trust: Trust { roots, algorithms }, identity: None }),
        }
    }

    /// Presents a certificate in DER to brokers that ask for one. `key` signs for it.
    ///
    /// Intermediates are not sent, so the brokers' truststore needs the CA that has issued this certificate itself.
    ///
    /// # Errors
    /// If `certificate` is not one certificate in DER, or its key is not on the curve P-256, or is not `key`.
    #[doc(alias(
        "mtls",
        "keystore",
        "ssl.certificate.location",
        "ssl.key.location",
        "ssl.keystore.location"
    ))]
    pub fn client_certificate(
        self,
        certificate: &'b [u8],
        key: &'b mut dyn Signer,
    ) -> Result<Self, SettingsError> {
        let der = CertificateDer::from(certificate);
        let decoded = webpki::anchor_from_trusted_cert(&der)
            .map_err(|_| SettingsError::InvalidCertificate)?;
        // After a tag and a length, this has the identifier of the key's algorithm, and ends with the key.
        let info = decoded.subject_public_key_info.get(2..).unwrap_or_default();
        if !info.starts_with(&alg_id::ECDSA_P256) {
            return Err(SettingsError::UnsupportedCertificate);
        } else if key.public_key().is_some_and(|point| !info.ends_with(&point)) {
            return Err(SettingsError::KeyMismatch);
        }
        Ok(Self { identity: Some(Identity { certificate, key }), ..self })
    }
}

impl Trust<'_> {
    pub(super) fn methods(&self) -> impl Iterator<Item = &'static Method> {
        self.algorithms.iter().flat_map(|algorithm| algorithm.0)
    }
}
