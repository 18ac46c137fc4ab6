//! The deprecated `Tls::new`. The type of its connections is public and has no room for the guard of `records.rs`.

use crate::status::cause::{Cause, TlsFault};
use crate::transport::connect::Connect;
use crate::transport::tls::authority::config;
use crate::transport::tls::authority::security::Security;
use crate::transport::tls::connection::failure;
use crate::transport::tls::connector::Tls;
use crate::transport::tls::fault::fault_of;
use crate::transport::tls::records::is_closed;
use embedded_io_async::Error as _;
use embedded_tls::{Aes128GcmSha256, CryptoRngCore, TlsConnection, TlsContext, TlsError};

impl<'b, C: Connect, R: CryptoRngCore> Tls<'b, C, R> {
    /// Returns a connector like that of [`with_authority`](Tls::with_authority), except that it does not check the TLS
    /// records that it receives. **Do not use it**; call `with_authority` instead.
    ///
    /// This deprecation concerns only the `Tls` for devices. `kafka_edge::host::Tls::new` is safe to use.
    ///
    /// Its connections are those of `embedded-tls`, which reuse a nonce if they are written to after a write or flush has failed
    /// or was cancelled. A [`Runner`](crate::Runner) never does that.
    ///
    /// # Panics
    /// The connector and its connections panic at certain records, which anyone on the network path can forge.
    #[deprecated(
        note = "anyone on the network path can make it panic; `Tls::with_authority` takes the same arguments, and returns a `Tls<'b, C, R, tls::Authority<'b>>`"
    )]
    pub const fn new(
        network: C,
        authority: &'b [u8],
        random: R,
        incoming: &'b mut [u8],
        outgoing: &'b mut [u8],
    ) -> Self {
        Self::from_parts(network, authority, random, incoming, outgoing)
    }
}

impl<C: Connect, R: CryptoRngCore> Connect for Tls<'_, C, R> {
    type Error = TlsError;
    type Connection<'a>
        = TlsConnection<'a, C::Connection<'a>, Aes128GcmSha256>
    where
        Self: 'a;

    async fn connect<'a>(
        &'a mut self,
        host: &'a str,
        port: u16,
    ) -> Result<Self::Connection<'a>, TlsError> {
        let config = config(host, self.incoming, self.outgoing);
        self.fault = config.as_ref().err().copied();
        let config = config.map_err(|_| TlsError::InsufficientSpace)?;
        let connection = self.network.connect(host, port).await;
        let connection = connection.map_err(|error| TlsError::Io(error.kind()))?;
        let mut tls = TlsConnection::new(connection, self.incoming, self.outgoing);
        let mut security = Security::new(&mut self.random, self.settings, host);
        let result = tls.open(TlsContext::new(&config, &mut security)).await;
        self.fault = match result {
            Err(error) if !security.has_certificate() && has_ended(error) => {
                Some(TlsFault::NoHandshake)
            }
            _ => security.fault(&result),
        };
        result?;
        if self.fault.is_some() {
            return Err(TlsError::InvalidCertificate);
        }
        Ok(tls)
    }

    fn close(&mut self) -> impl Future<Output = ()> {
        self.network.close()
    }

    fn prefer_next_address(&mut self) {
        self.network.prefer_next_address();
    }

    fn diagnose(&self, error: &TlsError) -> Cause {
        match (self.fault, error) {
            (Some(TlsFault::NameTooLong), _) => failure(TlsFault::NameTooLong),
            (Some(fault), _) => Cause::Tls(fault, error.kind()),
            (None, _) => Self::diagnose_io(error),
        }
    }

    fn diagnose_io<'a>(error: &TlsError) -> Cause
    where
        Self: 'a,
    {
        match error {
            TlsError::Io(_) | TlsError::IoError | TlsError::ConnectionClosed => {
                Cause::Unreachable(error.kind())
            }
            // The broker has split its ticket.
            TlsError::InvalidTicketLength => Cause::Tls(TlsFault::BufferTooSmall, error.kind()),
            _ => Cause::Tls(fault_of(error), error.kind()),
        }
    }

    fn is_encrypted(&self) -> bool {
        true
    }
}

/// Returns `true` if an error means that the broker has closed the connection.
fn has_ended(error: TlsError) -> bool {
    match error {
        TlsError::Io(kind) => is_closed(kind),
        error => matches!(error, TlsError::IoError),
    }
}
