//! TLS for hosts.

use crate::status::cause::TlsFault;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, ClientConnection, RootCertStore, crypto};
use std::io::{self, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::sync::Arc;
use std::time::Duration;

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

    /// Completes the handshake with a host of this name, on a stream that blocks. Each read and write can take `timeout`.
    pub(super) fn handshake(
        &self,
        host: &str,
        mut stream: &TcpStream,
        timeout: Duration,
    ) -> io::Result<Encryption> {
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
        let mut connection =
            ClientConnection::new(self.0.clone(), name).map_err(io::Error::other)?;
        stream.set_read_timeout(Some(timeout))?;
        stream.set_write_timeout(Some(timeout))?;
        while connection.is_handshaking() {
            if connection.complete_io(&mut stream)? == (0, 0) {
                return Err(ErrorKind::UnexpectedEof.into());
            }
        }
        Ok(Encryption(connection))
    }

    fn trust(certificates: Vec<CertificateDer<'_>>) -> io::Result<Self> {
        let mut roots = RootCertStore::empty();
        // Systems also have certificates that are not valid any more.
        if roots.add_parsable_certificates(certificates).0 == 0 {
            return Err(io::Error::new(
                ErrorKind::NotFound,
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

/// The state of TLS on a stream that does not block.
// Unlike the streams of rustls, it reads while it cannot write. Otherwise, both ends could wait for each other.
pub(super) struct Encryption(ClientConnection);

impl Encryption {
    /// Reads plaintext. This would block only if neither rustls nor the stream has any left.
    pub(super) fn read(&mut self, stream: &mut impl Read, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            match self.0.reader().read(buffer) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                result => return result,
            }
            // After the end of the stream, the reader returns that.
            self.0.read_tls(stream)?;
            self.0
                .process_new_packets()
                .map_err(|error| io::Error::new(ErrorKind::InvalidData, error))?;
        }
    }

    /// Encrypts the beginning of `bytes`, once the stream has taken all earlier ones.
    pub(super) fn write(&mut self, stream: &mut impl Write, bytes: &[u8]) -> io::Result<usize> {
        self.flush(stream)?;
        self.0.writer().write(bytes)
    }

    pub(super) fn flush(&mut self, stream: &mut impl Write) -> io::Result<()> {
        while self.0.wants_write() {
            if self.0.write_tls(stream)? == 0 {
                return Err(ErrorKind::WriteZero.into());
            }
        }
        Ok(())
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
