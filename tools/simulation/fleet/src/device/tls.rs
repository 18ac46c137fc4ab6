//! Runs the TLS of devices on a blocking socket.

use crate::cluster::unix_ms;
use crate::device::socket::{Meter, Socket, Stream};
use embassy_futures::block_on;
use embedded_io_async::{ErrorType, Read, Write};
use kafka_edge::tls::{MAX_RECORD_LEN, P256, PrivateKey, RSA, Settings};
use kafka_edge::{Connect, Tls};
use rand_core::OsRng;
use std::io;

/// The connector of a device. Certificates and keys are in DER.
#[derive(Clone, Copy)]
pub(crate) enum Security {
    /// `Tls::with_authority`, with the buffers that its documentation advises.
    Small { root: &'static [u8] },
    /// `Tls::with_settings`, and optionally a client certificate and its key.
    Settings { root: &'static [u8], client: Option<[&'static [u8]; 2]> },
}

impl Security {
    /// Connects, and panics if that fails.
    pub(crate) fn open(self, meter: &Meter, host: &str, port: u16) -> Box<dyn Stream> {
        let (tcp, buffer) = (meter.clone(), |len| vec![0; len].leak());
        match self {
            Self::Small { root } => open(
                Tls::with_authority(tcp, root, OsRng, buffer(2_304), buffer(1_024)),
                host,
                port,
            ),
            Self::Settings { root, client } => {
                let mut settings = Settings::new(leak([root]), &[P256, RSA]).expect("is a root");
                if let Some([certificate, key]) = client {
                    let key = leak(PrivateKey::from_der(key).expect("is a key"));
                    settings = settings.client_certificate(certificate, key).expect("is on P-256");
                }
                let (incoming, outgoing) = (buffer(MAX_RECORD_LEN), buffer(2_048));
                open(Tls::with_settings(tcp, settings, OsRng, incoming, outgoing), host, port)
            }
        }
    }
}

fn open(mut tls: impl Connect + 'static, host: &str, port: u16) -> Box<dyn Stream> {
    tls.set_unix_time(unix_ms());
    let connection = block_on(leak(tls).connect(host.to_owned().leak(), port));
    Box::new(Blocking(connection.unwrap_or_else(|error| panic!("{host}:{port}: {error:?}"))))
}

// A connection borrows its connector and all that is in it. The benchmark opens only a few.
fn leak<T>(value: T) -> &'static mut T {
    Box::leak(Box::new(value))
}

/// A connection whose futures are always ready.
struct Blocking<T>(T);

impl<T: Read> io::Read for Blocking<T> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(block_on(self.0.read(buffer)).expect("TLS reads"))
    }
}

impl<T: Write> io::Write for Blocking<T> {
    // The runner also flushes after each write.
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        block_on(self.0.write_all(bytes)).expect("TLS writes");
        self.flush().map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        block_on(self.0.flush()).expect("TLS writes");
        Ok(())
    }
}

impl Connect for Meter {
    type Error = io::Error;
    type Connection<'a> = Socket;

    async fn connect<'a>(&'a mut self, host: &'a str, port: u16) -> io::Result<Socket> {
        self.open(host, port)
    }
}

impl ErrorType for Socket {
    type Error = io::Error;
}

impl Read for Socket {
    async fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        io::Read::read(self, buffer)
    }
}

impl Write for Socket {
    async fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        io::Write::write(self, bytes)
    }

    async fn flush(&mut self) -> io::Result<()> {
        io::Write::flush(self)
    }
}
