//! The TLS of a cellular modem, whose power can fail at any byte on the wire.

use crate::device::socket::{Meter, Socket};
use rustls::client::Resumption;
use rustls::crypto::{CryptoProvider, aws_lc_rs};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};
use std::cell::Cell;
use std::io::{self, ErrorKind, Read, Write};
use std::rc::Rc;
use std::sync::Arc;

/// A modem during one wake. Its clones share the counts and the power.
#[derive(Clone)]
pub(crate) struct Radio {
    pub(crate) meter: Meter,
    config: Arc<ClientConfig>,
    /// The number of bytes, in both directions, after which the power fails.
    cut: usize,
    /// The number of bytes that the modem has sent and received. The meter also counts those that arrive after the end.
    used: Rc<Cell<usize>>,
}

/// Returns the settings for TLS 1.3 with X25519 and AES-128-GCM, without resumption. `root` is in DER.
pub(crate) fn config(root: &[u8]) -> Arc<ClientConfig> {
    let provider = CryptoProvider {
        cipher_suites: vec![aws_lc_rs::cipher_suite::TLS13_AES_128_GCM_SHA256],
        kx_groups: vec![aws_lc_rs::kx_group::X25519],
        ..aws_lc_rs::default_provider()
    };
    let mut roots = RootCertStore::empty();
    roots.add(root.into()).expect("is a root");
    let mut config = ClientConfig::builder_with_provider(provider.into())
        .with_protocol_versions(&[&rustls::version::TLS13])
        .expect("the cipher suite is one of TLS 1.3")
        .with_root_certificates(roots)
        .with_no_client_auth();
    config.resumption = Resumption::disabled();
    config.into()
}

impl Radio {
    /// Returns a modem whose power fails after `cut` bytes, or never.
    pub(crate) fn new(config: &Arc<ClientConfig>, cut: Option<usize>) -> Self {
        let (meter, used) = Default::default();
        Self { meter, config: config.clone(), cut: cut.unwrap_or(usize::MAX), used }
    }

    /// Connects, and completes the handshake.
    pub(crate) fn open(&self, host: &str, port: u16) -> io::Result<Tls> {
        let name = host.to_owned().try_into().expect("is a host name");
        let mut tls = ClientConnection::new(self.config.clone(), name).expect("TLS starts");
        let mut wire = Wire { socket: self.meter.open(host, port)?, radio: self.clone() };
        tls.complete_io(&mut wire)?;
        Ok(Tls(StreamOwned::new(tls, wire)))
    }

    pub(crate) fn used(&self) -> usize {
        self.used.get()
    }

    pub(crate) fn is_off(&self) -> bool {
        self.used() >= self.cut
    }

    /// Calls `transfer` with `len`, or with fewer bytes if the power does not last.
    fn spend(
        &self,
        len: usize,
        transfer: impl FnOnce(usize) -> io::Result<usize>,
    ) -> io::Result<usize> {
        if self.is_off() {
            return Err(ErrorKind::NetworkDown.into());
        }
        let len = transfer(len.min(self.cut - self.used()))?;
        self.used.update(|used| used + len);
        Ok(len)
    }
}

/// A connection that sends each write as one record, and `close_notify` when it is dropped.
pub(crate) struct Tls(StreamOwned<ClientConnection, Wire>);

impl Read for Tls {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer)
    }
}

impl Write for Tls {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let len = self.0.write(bytes)?;
        self.flush().map(|()| len)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

impl Drop for Tls {
    fn drop(&mut self) {
        self.0.conn.send_close_notify();
        _ = self.0.conn.write_tls(&mut self.0.sock);
    }
}

/// The socket below TLS.
struct Wire {
    socket: Socket,
    radio: Radio,
}

impl Read for Wire {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.radio.spend(buffer.len(), |len| self.socket.read(&mut buffer[..len]))
    }
}

impl Write for Wire {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.radio.spend(bytes.len(), |len| self.socket.write(&bytes[..len]))
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for Wire {
    fn drop(&mut self) {
        self.socket.drain();
    }
}
