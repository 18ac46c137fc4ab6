//! Connections to brokers.

use crate::status::cause::Cause;
use crate::transport::dial::{Misses, Preference};
use core::net::IpAddr;
use embedded_io_async::{Error as _, ErrorKind, ErrorType, Read, Write};
use embedded_nal_async::{AddrType, Dns, TcpConnect};

/// Opens connections to brokers.
///
/// [`Tcp`] does this over any network stack of `embedded-nal-async`. A connector with TLS, such as `Tls`, wraps
/// another one: a connection can borrow buffers of the connector, and each new connection borrows them again.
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

    /// Finishes closing the last connection, for transports that cannot do so in `Drop`. By default, it does nothing.
    ///
    /// The runner calls this after it has dropped a connection or given up an attempt, and before
    /// [`run_until`](crate::Runner::run_until) returns. It waits for at most 5 seconds. There may be nothing to close, and after a
    /// cancellation [`connect`](Self::connect) may come first. A connector that wraps another one has to forward the call.
    async fn close(&mut self) {}

    /// Asks the connector to begin with another address the next time, if a name has several. By default, it does nothing.
    ///
    /// The runner calls this if an attempt or its connection has failed before the broker has served a request. An address may
    /// accept and then close or stay silent, as a load balancer without a broker does. A connector that wraps another one has to
    /// forward the call.
    fn prefer_next_address(&mut self) {}

    /// Returns the cause that the status shows for the error of the last [`connect`](Self::connect). A connector with TLS
    /// returns [`Cause::Tls`] where it applies.
    fn diagnose(&self, error: &Self::Error) -> Cause {
        Cause::Unreachable(error.kind())
    }

    /// Returns the cause that the status shows for the error of a read or write. With TLS 1.3, a broker refuses a client
    /// certificate only then. A connector that hands on the connections of another one has to forward the call.
    fn diagnose_io<'a>(error: &<Self::Connection<'a> as ErrorType>::Error) -> Cause
    where
        Self: 'a,
    {
        Cause::Unreachable(error.kind())
    }

    /// Tells the connector the time, in milliseconds since 1970, for the dates of certificates. By default, it does nothing.
    ///
    /// The runner calls this before each [`connect`](Self::connect), once the program has [set the time](crate::Kafka::set_time).
    /// A connector that wraps one with TLS has to forward the call.
    fn set_unix_time(&mut self, unix_ms: i64) {
        let _ = unix_ms;
    }

    /// Returns `true` if the connections use TLS, which addresses with `SSL://` or `SASL_SSL://` require. Defaults to `false`.
    ///
    /// The client then [avoids new connections](crate::Options::fetch_max_wait). A connector that wraps another one has to forward
    /// the call.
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

    fn close(&mut self) -> impl Future<Output = ()> {
        C::close(self)
    }

    fn prefer_next_address(&mut self) {
        C::prefer_next_address(self)
    }

    fn diagnose(&self, error: &Self::Error) -> Cause {
        C::diagnose(self, error)
    }

    fn diagnose_io<'a>(error: &<Self::Connection<'a> as ErrorType>::Error) -> Cause
    where
        Self: 'a,
    {
        C::diagnose_io(error)
    }

    fn set_unix_time(&mut self, unix_ms: i64) {
        C::set_unix_time(self, unix_ms)
    }

    fn is_encrypted(&self) -> bool {
        C::is_encrypted(self)
    }
}

/// Connects over TCP, with any network stack that implements the traits of `embedded-nal-async`.
///
/// If a name has an IPv4 and an IPv6 address, and the first fails or is silent for 3 seconds, the connector tries the other. It
/// then keeps to the family that has worked, until an attempt fails or a connection ends before the broker has served it.
/// Pass the connector as `&mut` to keep that choice from one [`run_until`](crate::Runner::run_until) to the next.
///
/// With `embassy-net`, use `EmbassyTcp` instead. The `TcpClient` of version 0.9 cannot close connections, so brokers keep them for
/// 10 minutes, and without its feature `proto-ipv6` it panics if a host is given as an IPv6 address.
#[derive(Clone, Copy, Debug)]
pub struct Tcp<T, D> {
    stack: T,
    dns: D,
    preference: Preference,
    misses: Misses,
}

impl<T: TcpConnect, D: Dns> Tcp<T, D> {
    /// Returns a connector. Both arguments can be references.
    pub const fn new(stack: T, dns: D) -> Self {
        Self { stack, dns, preference: Preference::None, misses: Misses::NONE }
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
        let Self { stack, dns, preference, .. } = self;
        let stack = &*stack;
        let connect = async |address: IpAddr| {
            stack.connect((address, port).into()).await.map_err(|error| error.kind())
        };
        if let Ok(address) = host.parse() {
            return connect(address).await;
        }
        // For `Either`, embassy-net 0.9 gives up after the family that it prefers.
        let queries = &[AddrType::Either, AddrType::IPv4, AddrType::IPv6];
        preference
            .dial(queries, async |query| dns.get_host_by_name(host, query).await.ok(), connect)
            .await
    }

    fn prefer_next_address(&mut self) {
        self.preference.handle_miss(&mut self.misses);
    }
}
