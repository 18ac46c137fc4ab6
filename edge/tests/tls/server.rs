//! A TLS server in memory, which echoes, and certificates for it.

use crate::keys::Keys;
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_edge::Connect;
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{RootCertStore, ServerConfig, ServerConnection};
use std::collections::VecDeque;
use std::io::{Read as _, Write as _};
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use tempfile::TempDir;

/// A directory of certificates.
pub(crate) struct Pki(TempDir);

impl Pki {
    /// Issues the CA `root`, and then runs a script in which `issue` is `tools/scripts/issue-certificate`.
    pub(crate) fn new(script: &str) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let tools = concat!(env!("CARGO_MANIFEST_DIR"), "/../tools/scripts");
        let issue = format!("issue() {{ '{tools}/issue-certificate' \"$@\"; }}");
        let script = format!("{issue}\nFROM='1 year ago' issue root P-256\n{script}");
        let output =
            Command::new("bash").args(["-euc", &script]).current_dir(&directory).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Self(directory)
    }

    pub(crate) fn read(&self, name: &str) -> Vec<u8> {
        std::fs::read(self.0.path().join(name)).unwrap()
    }

    pub(crate) fn directory(&self) -> &Path {
        self.0.path()
    }

    /// Returns a server that sends the chain of `name`.
    pub(crate) fn server(&self, name: &str) -> Server {
        self.server_with(name, name, false)
    }

    /// Returns a server that signs with the key of `owner`, and may require a client certificate from `root`.
    pub(crate) fn server_with(&self, name: &str, owner: &str, asks: bool) -> Server {
        let provider = Arc::new(aws_lc_rs::default_provider());
        let chain = self.read(&format!("{name}.chain"));
        let chain = CertificateDer::pem_slice_iter(&chain).map(Result::unwrap).collect();
        let key = PrivateKeyDer::from_pem_slice(&self.read(&format!("{owner}.key"))).unwrap();
        let key = CertifiedKey::new(chain, provider.key_provider.load_private_key(key).unwrap());
        let mut roots = RootCertStore::empty();
        roots.add(self.read("root.der").into()).unwrap();
        let clients = match asks {
            true => WebPkiClientVerifier::builder_with_provider(roots.into(), provider.clone())
                .build()
                .unwrap(),
            false => WebPkiClientVerifier::no_client_auth(),
        };
        let config = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .unwrap();
        let config = config
            .with_client_cert_verifier(clients)
            .with_cert_resolver(Arc::new(SingleCertAndKey::from(key)));
        Server { config: config.into(), tamper: Box::new(|_, _| {}), name: None }
    }
}

/// Changes the bytes of the server's flight with this index.
type Tamper = Box<dyn FnMut(usize, &mut Vec<u8>)>;

pub(crate) struct Server {
    config: Arc<ServerConfig>,
    tamper: Tamper,
    /// The name that the last client has asked for.
    pub(crate) name: Option<String>,
}

impl Server {
    pub(crate) fn limit_records(&mut self, len: usize) {
        Arc::make_mut(&mut self.config).max_fragment_size = Some(len);
    }

    /// Returns the keys of the server's handshakes, which follow each new one.
    pub(crate) fn keys(&mut self) -> Arc<Keys> {
        let keys = Arc::new(Keys::default());
        Arc::make_mut(&mut self.config).key_log = keys.clone();
        keys
    }

    pub(crate) fn tamper(&mut self, tamper: impl FnMut(usize, &mut Vec<u8>) + 'static) {
        self.tamper = Box::new(tamper);
    }
}

impl Connect for Server {
    type Error = ErrorKind;
    type Connection<'a> = Socket<'a>;

    async fn connect<'a>(&'a mut self, _: &'a str, _: u16) -> Result<Socket<'a>, ErrorKind> {
        let tls = ServerConnection::new(self.config.clone()).unwrap();
        Ok(Socket { server: self, tls, unread: VecDeque::new(), flights: 0, has_failed: false })
    }
}

/// The client's end. It ends where a real one would wait, and takes no more bytes once the server has failed.
pub(crate) struct Socket<'a> {
    server: &'a mut Server,
    tls: ServerConnection,
    unread: VecDeque<u8>,
    flights: usize,
    has_failed: bool,
}

impl ErrorType for Socket<'_> {
    type Error = ErrorKind;
}

impl Read for Socket<'_> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        if self.unread.is_empty() && self.tls.wants_write() {
            let mut flight = Vec::new();
            while self.tls.wants_write() {
                self.tls.write_tls(&mut flight).unwrap();
            }
            (self.server.tamper)(self.flights, &mut flight);
            (self.unread, self.flights) = (flight.into(), self.flights + 1);
        }
        // Headers are split, too.
        let len = buffer.len().min(3);
        Ok(std::io::Read::read(&mut self.unread, &mut buffer[..len]).unwrap())
    }
}

impl Write for Socket<'_> {
    async fn write(&mut self, mut bytes: &[u8]) -> Result<usize, ErrorKind> {
        if self.has_failed {
            return Err(ErrorKind::BrokenPipe);
        }
        let len = self.tls.read_tls(&mut bytes).unwrap();
        self.has_failed = self.tls.process_new_packets().is_err();
        self.server.name = self.tls.server_name().map(String::from);
        let mut received = Vec::new();
        let _ = self.tls.reader().read_to_end(&mut received);
        self.tls.writer().write_all(&received).unwrap();
        Ok(len)
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        Ok(())
    }
}
