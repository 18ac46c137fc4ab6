//! TLS, by that of `kafka-edge`.

use anyhow::{Context as _, Result};
use kafka_edge::TlsFault;
use kafka_edge::host::Tls;
use std::path::Path;
use std::{fs, io};

/// Reads the files for TLS. Without `ca`, trusts the CAs of the operating system. Without `key`, the key is in `cert`.
pub(super) fn configure(ca: Option<&Path>, cert: Option<&Path>, key: Option<&Path>) -> Result<Tls> {
    let read = |file: &Path| fs::read(file).with_context(|| file.display().to_string());
    let tls = match ca {
        Some(ca) => Tls::with_authorities(&read(ca)?).with_context(|| ca.display().to_string())?,
        None => Tls::new().context("the CAs of the operating system (use --ca)")?,
    };
    let Some(cert) = cert else { return Ok(tls) };
    tls.client_certificate(&read(cert)?, &read(key.unwrap_or(cert))?).with_context(|| match key {
        Some(key) => format!("--cert {} --key {}", cert.display(), key.display()),
        None => format!("--cert {} without --key", cert.display()),
    })
}

/// Returns what the user can do about an error, if it comes from TLS.
pub(super) fn advice(error: &io::Error) -> Option<&'static str> {
    Some(match Tls::fault(error)? {
        TlsFault::UnknownCa => "pass the root certificate of the cluster's CA with --ca",
        TlsFault::WrongName => "connect by a name or address that the certificate lists",
        TlsFault::Expired => "check this computer's clock, or renew the broker's certificate",
        TlsFault::BadCertificate => {
            "check that --ca has the CA that has issued the certificate; a self-signed one needs CA:FALSE"
        }
        TlsFault::ProtocolVersion => "enable TLS 1.2 or 1.3 in the broker's ssl.enabled.protocols",
        TlsFault::UnsupportedAlgorithm => {
            "check the broker's ssl.cipher.suites for ECDHE with AES-GCM, and the key types of all certificates"
        }
        TlsFault::NoHandshake => "leave out --tls, or use the port of a TLS listener",
        TlsFault::ClientCertificateRequired => "pass a client certificate with --cert and --key",
        TlsFault::ClientCertificateRefused => {
            "check that the broker trusts its CA, that it has not expired, and that --cert has the intermediate CAs too"
        }
        _ => return None,
    })
}
