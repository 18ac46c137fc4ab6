//! The connector, for programs with a `Runner`.

use crate::settings::Settings;
use crate::tunnel::Tunnel;
use core::fmt;
use embedded_io_async::{Error as _, ErrorKind, ErrorType, Read, Write};
use kafka_edge::{Cause, Connect};

/// A connector that adds TLS to another one.
pub struct MbedTls<'d, C> {
    transport: C,
    settings: Settings<'d>,
    unix_ms: Option<i64>,
}

impl<'d, C: Connect> MbedTls<'d, C> {
    /// Returns a connector. It connects once the program has [set the time](kafka_edge::Kafka::set_time).
    pub fn new(transport: C, settings: Settings<'d>) -> Self {
        Self { transport, settings, unix_ms: None }
    }
}

impl<C: Connect> Connect for MbedTls<'_, C> {
    type Error = Error<C::Error>;
    type Connection<'a>
        = Connection<'a, C>
    where
        Self: 'a;

    async fn connect<'a>(
        &'a mut self,
        host: &'a str,
        port: u16,
    ) -> Result<Connection<'a, C>, Self::Error> {
        let tunnel = Tunnel::new(&self.settings, host, self.unix_ms)?;
        let socket = self.transport.connect(host, port).await.map_err(Error::Connect)?;
        let mut connection = Connection { socket, tunnel };
        connection.handshake().await?;
        Ok(connection)
    }

    async fn close(&mut self) {
        self.transport.close().await;
    }

    fn prefer_next_address(&mut self) {
        self.transport.prefer_next_address();
    }

    fn diagnose(&self, error: &Self::Error) -> Cause {
        match error {
            Error::Connect(error) => self.transport.diagnose(error),
            Error::Failed(cause) => *cause,
        }
    }

    fn diagnose_io<'a>(cause: &Cause) -> Cause
    where
        Self: 'a,
    {
        *cause
    }

    fn set_unix_time(&mut self, unix_ms: i64) {
        self.unix_ms = Some(unix_ms);
        self.transport.set_unix_time(unix_ms);
    }

    fn is_encrypted(&self) -> bool {
        true
    }
}

/// A connection of [`MbedTls`]. Dropping it frees its heap. It sends no `close_notify`, which Kafka does not need.
pub struct Connection<'a, C: Connect + 'a> {
    socket: C::Connection<'a>,
    tunnel: Tunnel<'a>,
}

impl<'a, C: Connect + 'a> Connection<'a, C> {
    async fn handshake(&mut self) -> Result<(), Cause> {
        loop {
            let is_open = self.tunnel.handshake()?;
            self.send().await?;
            if is_open {
                return Ok(());
            }
            self.receive().await?;
        }
    }

    async fn receive(&mut self) -> Result<(), Cause> {
        let mut chunk = [0; 256];
        match self.socket.read(&mut chunk).await {
            Ok(0) => Err(self.tunnel.closed()),
            Ok(len) => self.tunnel.receive(chunk.get(..len).unwrap_or(&chunk)),
            Err(error) if is_closed(error.kind()) => Err(self.tunnel.closed()),
            Err(error) => Err(C::diagnose_io(&error)),
        }
    }

    async fn send(&mut self) -> Result<(), Cause> {
        let error = loop {
            match self.tunnel.unsent() {
                [] => match self.socket.flush().await {
                    Ok(()) => return Ok(()),
                    Err(error) => break error,
                },
                bytes => match self.socket.write(bytes).await {
                    Ok(0) => return Err(Cause::Disconnected),
                    Ok(len) => self.tunnel.sent(len),
                    Err(error) => break error,
                },
            }
        };
        if !is_closed(error.kind()) {
            return Err(C::diagnose_io(&error));
        }
        // A broker that refuses the client certificate closes at once. Its alert may still be readable.
        while self.tunnel.read(&mut [0])? == 0 {
            self.receive().await?;
        }
        Err(Cause::Disconnected)
    }
}

fn is_closed(kind: ErrorKind) -> bool {
    matches!(kind, ErrorKind::ConnectionReset | ErrorKind::BrokenPipe)
}

impl<'a, C: Connect + 'a> ErrorType for Connection<'a, C> {
    type Error = Cause;
}

impl<'a, C: Connect + 'a> Read for Connection<'a, C> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Self::Error> {
        loop {
            match self.tunnel.read(buffer)? {
                0 if !buffer.is_empty() => self.receive().await?,
                len => return Ok(len),
            }
        }
    }
}

impl<'a, C: Connect + 'a> Write for Connection<'a, C> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, Self::Error> {
        if !self.tunnel.unsent().is_empty() {
            self.flush().await?;
        }
        self.tunnel.write(bytes)
    }

    async fn flush(&mut self) -> Result<(), Self::Error> {
        self.send().await
    }
}

/// The error of an attempt to connect.
#[derive(Debug)]
pub enum Error<E> {
    /// The inner connector cannot connect.
    Connect(E),
    /// Any other failure.
    Failed(Cause),
}

impl<E> From<Cause> for Error<E> {
    fn from(cause: Cause) -> Self {
        Self::Failed(cause)
    }
}

impl<E: fmt::Display> fmt::Display for Error<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Connect(error) => error.fmt(f),
            Self::Failed(cause) => cause.fmt(f),
        }
    }
}

impl<E: core::error::Error> core::error::Error for Error<E> {}

impl<E: embedded_io_async::Error> embedded_io_async::Error for Error<E> {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Connect(error) => error.kind(),
            Self::Failed(cause) => cause.kind(),
        }
    }
}
