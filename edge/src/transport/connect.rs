//! Connections to brokers.

use crate::status::cause::Cause;
use embedded_io_async::{Error as _, ErrorKind, Read, Write};
use embedded_nal_async::{AddrType, Dns, TcpConnect};

/// Opens connections to brokers.
///
/// [`Tcp`] does this over any network stack of `embedded-nal-async`. For TLS, wrap it in an implementation of your own:
/// a connection can borrow buffers of the connector, and each new connection borrows them again.
pub trait Connect {
    /// The error of the transport.
    type Error: embedded_io_async::Error;
    /// An open connection.
    type Connection<'a>: Read + Write
    where
        Self: 'a;

    /// Connects to a broker. `host` is a name or an address, and is also the name in the broker's certificate.
    ///
    /// # Errors
    /// The errors of the transport.
    async fn connect<'a>(
        &'a mut self,
        host: &'a str,
        port: u16,
    ) -> Result<Self::Connection<'a>, Self::Error>;

    /// Returns the cause that the status shows for the error of the last [`connect`](Self::connect). A connector with TLS
    /// returns [`Cause::Tls`] where it applies.
    fn diagnose(&self, error: &Self::Error) -> Cause {
        Cause::Unreachable(error.kind())
    }

    /// Returns `true` if the connections use TLS, which addresses with `SSL://` or `SASL_SSL://` require. Defaults to `false`.
    fn is_encrypted(&self) -> bool {
        false
    }
}

impl<C: Connect> Connect for &mut C {
    type Error = C::Error;
    type Connection<'a>
        = C::Connection<'a>
    where
        Self: 'a;

    async fn connect<'a>(
        &'a mut self,
        host: &'a str,
        port: u16,
    ) -> Result<Self::Connection<'a>, Self::Error> {
        C::connect(self, host, port).await
    }

    fn diagnose(&self, error: &Self::Error) -> Cause {
        C::diagnose(self, error)
    }

    fn is_encrypted(&self) -> bool {
        C::is_encrypted(self)
    }
}

/// Connects over TCP, with any network stack that implements the traits of `embedded-nal-async`.
#[derive(Clone, Copy, Debug)]
pub struct Tcp<T, D> {
    stack: T,
    dns: D,
}

impl<T: TcpConnect, D: Dns> Tcp<T, D> {
    /// Returns a connector. With `embassy-net`, `stack` is a `TcpClient` and `dns` a `DnsSocket`. Both can be
    /// references.
    pub const fn new(stack: T, dns: D) -> Self {
        Self { stack, dns }
    }
}

impl<T: TcpConnect, D: Dns> Connect for Tcp<T, D> {
    type Error = ErrorKind;
    type Connection<'a>
        = T::Connection<'a>
    where
        Self: 'a;

    async fn connect<'a>(
        &'a mut self,
        host: &'a str,
        port: u16,
    ) -> Result<Self::Connection<'a>, Self::Error> {
        let address = match host.parse() {
            Ok(address) => address,
            Err(_) => {
                let found = self.dns.get_host_by_name(host, AddrType::Either).await;
                found.map_err(|_| ErrorKind::AddrNotAvailable)?
            }
        };
        let connection = self.stack.connect((address, port).into()).await;
        connection.map_err(|error| error.kind())
    }
}
