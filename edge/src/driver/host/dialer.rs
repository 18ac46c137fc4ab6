//! The choice among the addresses of a host name.

use crate::cluster::address::Address;
use crate::driver::host::socket::{Security, Socket};
use crate::driver::host::threads::LOG_TARGET;
use std::io::{self, ErrorKind};
use std::net::{SocketAddr, TcpStream, ToSocketAddrs};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The number of failed addresses that a client remembers.
const MAX_MISSES: usize = 256;

/// Opens the sockets of a connection. Its clones share what they learn about addresses.
#[derive(Clone)]
pub(super) struct Dialer {
    security: Security,
    /// The addresses at which no broker has responded, with the latest failure last.
    // Resolvers may return the addresses in another order each time, so an index would not do.
    misses: Arc<Mutex<Vec<SocketAddr>>>,
    /// The address of the last attempt, if it has returned a socket.
    peer: Option<SocketAddr>,
}

impl Dialer {
    pub(super) fn new(security: Security) -> Self {
        Self { security, misses: Arc::default(), peer: None }
    }

    pub(super) fn is_encrypted(&self) -> bool {
        !matches!(self.security, Security::Plaintext)
    }

    /// Connects to the first address of a host that accepts and completes the handshake of TLS. Those that have failed come last.
    /// Each step at each address can take `timeout`.
    pub(super) fn connect(&mut self, address: &Address, timeout: Duration) -> io::Result<Socket> {
        self.peer = None;
        let peers = (address.host(), address.port()).to_socket_addrs()?;
        self.connect_any(address.host(), peers.collect(), timeout)
    }

    fn connect_any(
        &mut self,
        host: &str,
        mut peers: Vec<SocketAddr>,
        timeout: Duration,
    ) -> io::Result<Socket> {
        let misses = self.misses().clone();
        peers.sort_by_key(|peer| misses.iter().position(|miss| miss == peer));
        let (mut unreachable, mut refusal) = (ErrorKind::AddrNotAvailable.into(), None);
        for peer in peers {
            let stream = TcpStream::connect_timeout(&peer, timeout);
            let error =
                match stream.map(|stream| Socket::new(stream, host, &self.security, timeout)) {
                    Ok(Ok(socket)) => {
                        self.peer = Some(peer);
                        return Ok(socket);
                    }
                    Ok(Err(error)) => refusal.insert(error),
                    Err(error) => {
                        unreachable = error;
                        &unreachable
                    }
                };
            log::debug!(target: LOG_TARGET, "{host} at {peer}: {error}");
            self.note_miss(peer);
        }
        // An address that has accepted tells more than one at which nothing listens.
        Err(refusal.unwrap_or(unreachable))
    }

    /// Notes that the last socket has failed before a broker has responded, so that other addresses come first.
    pub(super) fn handle_miss(&mut self) {
        if let Some(peer) = self.peer.take() {
            self.note_miss(peer);
        }
    }

    fn note_miss(&self, peer: SocketAddr) {
        let mut misses = self.misses();
        misses.retain(|miss| *miss != peer);
        misses.push(peer);
        let excess = misses.len().saturating_sub(MAX_MISSES);
        misses.drain(..excess);
    }

    fn misses(&self) -> MutexGuard<'_, Vec<SocketAddr>> {
        self.misses.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::TcpListener;

    fn listeners<const N: usize>() -> ([TcpListener; N], [SocketAddr; N]) {
        let listeners = [(); N].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let peers = listeners.each_ref().map(|listener| listener.local_addr().unwrap());
        (listeners, peers)
    }

    #[test]
    fn the_address_that_has_failed_last_is_tried_last() {
        let (_listeners, [a, b, c, other]) = listeners();
        let dialer = Dialer::new(Security::Plaintext);
        // Each attempt is that of another connection.
        let attempt = |peers: &[SocketAddr], fails| {
            let mut dialer = dialer.clone();
            dialer.connect_any("broker", peers.to_vec(), Duration::from_secs(10)).unwrap();
            let peer = dialer.peer.unwrap();
            if fails {
                dialer.handle_miss();
            }
            peer
        };
        assert_eq!(attempt(&[a, b, c], true), a);
        assert_eq!(attempt(&[other], true), other);
        assert_eq!(attempt(&[a, b, c], true), b);
        assert_eq!(attempt(&[b, a, c], false), c);
        assert_eq!(attempt(&[a, b, c], true), c);
        assert_eq!(attempt(&[c, b, a], false), a);
    }

    #[cfg(feature = "rustls")]
    #[test]
    fn a_failed_or_silent_handshake_gives_way_to_the_next_address() {
        use rustls::crypto::aws_lc_rs::default_provider;
        let config = rustls::ClientConfig::builder_with_provider(default_provider().into());
        let config = config.with_safe_default_protocol_versions().unwrap();
        let config = config.with_root_certificates(rustls::RootCertStore::empty());
        let mut dialer = Dialer::new(Security::Tls(config.with_no_client_auth().into()));
        let ([closing, _silent], peers) = listeners();
        std::thread::spawn(move || closing.accept().map(drop));
        assert!(dialer.connect_any("broker", peers.to_vec(), Duration::from_millis(20)).is_err());
        assert_eq!(*dialer.misses(), peers);
    }
}
