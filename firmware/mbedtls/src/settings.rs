//! The trusted CAs and the client certificate.

use alloc::ffi::CString;
use core::fmt;
use mbedtls_rs::{
    Certificate, ClientSessionConfig, Credentials, PrivateKey, TlsReference, TlsVersion, X509,
};

/// The trusted CAs and the client's identity. Clones share the parsed certificates.
#[derive(Clone)]
pub struct Settings<'d> {
    pub(crate) library: TlsReference<'d>,
    pub(crate) config: ClientSessionConfig<'d>,
}

impl<'d> Settings<'d> {
    /// Returns settings that trust each certificate in the PEM text `roots`.
    ///
    /// # Errors
    /// If there is no certificate, or one cannot be parsed.
    pub fn new(library: TlsReference<'d>, roots: &str) -> Result<Self, SettingsError> {
        let ca_chain = Some(certificates(roots).ok_or(SettingsError::Roots)?);
        Ok(Self { library, config: ClientSessionConfig { ca_chain, ..ClientSessionConfig::new() } })
    }

    /// Sets the client certificate, followed by its intermediate CAs, and its RSA or ECDSA key. Both are PEM text.
    ///
    /// # Errors
    /// If a certificate or the key cannot be parsed. Only the broker notices a key of another certificate.
    pub fn client_certificate(mut self, chain: &str, key: &str) -> Result<Self, SettingsError> {
        let certificate = certificates(chain).ok_or(SettingsError::ClientCertificate)?;
        let key = CString::new(key).map_err(|_| SettingsError::ClientKey)?;
        let key = PrivateKey::new(X509::PEM(&key), None).map_err(|_| SettingsError::ClientKey)?;
        self.config.creds = Some(Credentials { certificate, private_key: key });
        Ok(self)
    }

    /// Refuses brokers that have only TLS 1.2.
    pub fn require_tls_1_3(mut self) -> Self {
        self.config.min_version = TlsVersion::Tls1_3;
        self
    }
}

fn certificates(pem: &str) -> Option<Certificate<'static>> {
    let parse = |pem: &str| Certificate::new(X509::PEM(&CString::new(pem).ok()?)).ok();
    // In a list, Mbed TLS silently skips what it cannot parse.
    for block in pem.split_inclusive("-----END CERTIFICATE-----") {
        if block.contains("-----BEGIN CERTIFICATE") {
            parse(block)?;
        }
    }
    parse(pem)
}

/// The part of the [`Settings`] that is not valid PEM, needs an algorithm that is not enabled, or does not fit into the heap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SettingsError {
    /// The trusted CAs.
    Roots,
    /// The client certificate or one of its intermediate CAs.
    ClientCertificate,
    /// The client's key, which must not be encrypted.
    ClientKey,
}

impl fmt::Display for SettingsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Roots => "the trusted CAs are not PEM certificates that Mbed TLS can load",
            Self::ClientCertificate => "the client certificate is not PEM that Mbed TLS can load",
            Self::ClientKey => "the client key is not unencrypted PEM that Mbed TLS can load",
        })
    }
}

impl core::error::Error for SettingsError {}
