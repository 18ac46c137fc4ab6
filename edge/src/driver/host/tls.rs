//! TLS for hosts.

use crate::status::cause::TlsFault;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned, crypto};
use std::io;
use std::net::TcpStream;
use std::sync::Arc;

/// TLS for the connections of a [`Client`](crate::host::Client), by `rustls`.
///
/// Brokers have to prove their names with certificates from an authority that the program trusts. If one does not,
/// the status has a [`TlsFault`], whose summary is `Unreachable(InvalidData)`. The crate `log` gets the details.
///
/// For anything else, such as certificates for clients, convert a [`ClientConfig`].
#[derive(Clone, Debug)]
pub struct Tls(Arc<ClientConfig>);

impl Tls {
    /// Trusts the authorities that the operating system trusts.
    ///
    /// # Errors
    /// If there are none.
    pub fn new() -> io::Result<Self> {
        let found = rustls_native_certs::load_native_certs();
        match found.errors.into_iter().next() {
            Some(error) if found.certs.is_empty() => Err(io::Error::other(error)),
            _ => Self::trust(found.certs),
        }
    }

    /// Trusts only some authorities. `certificates` are theirs, in PEM.
    ///
    /// ```no_run
    /// use kafka_edge::{Config, Ram, host::{Client, Tls}};
    ///
    /// let tls = Tls::with_authorities(&std::fs::read("authority.pem")?)?;
    /// let kafka = Client::with_tls(Config::new("kafka.example.com:9093"), tls, Ram);
    /// # Ok::<(), std::io::Error>(())
    /// ```
    ///
    /// # Errors
    /// If `certificates` contains none, or a malformed one.
    pub fn with_authorities(certificates: &[u8]) -> io::Result<Self> {
        let certificates: Result<Vec<_>, pem::Error> =
            CertificateDer::pem_slice_iter(certificates).collect();
        Self::trust(certificates.map_err(io::Error::other)?)
    }

    /// Encrypts a connection to a host with this name.
    pub(super) fn encrypt(
        &self,
        host: &str,
        socket: TcpStream,
    ) -> io::Result<StreamOwned<ClientConnection, TcpStream>> {
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
        let connection = ClientConnection::new(self.0.clone(), name).map_err(io::Error::other)?;
        Ok(StreamOwned::new(connection, socket))
    }

    fn trust(certificates: Vec<CertificateDer<'_>>) -> io::Result<Self> {
        let mut roots = RootCertStore::empty();
        // Systems also have certificates that are not valid any more.
        if roots.add_parsable_certificates(certificates).0 == 0 {
            return Err(io::Error::new(
                io::ErrorKind::NotFound,
                "there are no certificates of authorities",
            ));
        }
        let config =
            ClientConfig::builder_with_provider(crypto::aws_lc_rs::default_provider().into())
                .with_safe_default_protocol_versions()
                .map_err(io::Error::other)?;
        Ok(config.with_root_certificates(roots).with_no_client_auth().into())
    }
}

impl From<ClientConfig> for Tls {
    fn from(config: ClientConfig) -> Self {
        Self(config.into())
    }
}

/// Returns the reason for an error of a connection, if it comes from TLS.
pub(super) fn fault_of(error: &io::Error) -> Option<TlsFault> {
    use rustls::CertificateError::*;
    let rustls::Error::InvalidCertificate(error) = error.get_ref()?.downcast_ref()? else {
        return Some(TlsFault::Other);
    };
    Some(match error {
        UnknownIssuer => TlsFault::UnknownCa,
        NotValidForName | NotValidForNameContext { .. } => TlsFault::WrongName,
        Expired | ExpiredContext { .. } | NotValidYet | NotValidYetContext { .. } => {
            TlsFault::Expired
        }
        _ => TlsFault::BadCertificate,
    })
}
