//! Tries the addresses of a bootstrap list in turn.

use anyhow::{Context as _, Result, anyhow};
use kafka_codec::session::bootstrap::{self, DEFAULT_PORT};
use std::io;
use std::net::{SocketAddr, TcpStream, ToSocketAddrs as _};
use std::time::{Duration, Instant};

/// An address of an entry in a bootstrap list.
#[derive(Clone)]
pub(super) struct Address {
    host: String,
    socket: SocketAddr,
}

/// Returns the addresses of all entries whose names can be resolved.
///
/// # Errors
/// If an entry is malformed, or no name can be resolved.
pub(super) fn resolve(list: &str) -> Result<Vec<Address>> {
    let (mut found, mut failure) = (Vec::new(), anyhow!("the list of brokers is empty"));
    for entry in bootstrap::entries(list.as_bytes()) {
        let name = || String::from_utf8_lossy(entry).into_owned();
        let (host, port) = bootstrap::parse(entry, Some(DEFAULT_PORT))
            .with_context(|| format!("{}: expected an address such as localhost:9092", name()))?;
        let host = str::from_utf8(host)?;
        match (host, port).to_socket_addrs().with_context(name) {
            Ok(sockets) => {
                found.extend(sockets.map(|socket| Address { host: host.into(), socket }))
            }
            Err(error) => failure = error,
        }
    }
    if found.is_empty() { Err(failure) } else { Ok(found) }
}

/// Passes the host's name and a socket to `greet`, and returns its result for the first address at which it succeeds. Reads and
/// writes of that socket then have `timeout`.
///
/// The addresses share `timeout`, so that a silent one leaves time for the others.
///
/// # Errors
/// The last error of `greet`, or that of the last address if none has accepted a connection.
// `Connection::connect` has the same loop, but neither TLS nor a choice of the timeout.
pub(super) fn connect<T>(
    addresses: &[Address],
    timeout: Duration,
    greet: impl Fn(&str, TcpStream) -> Result<T>,
) -> Result<T> {
    let start = Instant::now();
    let (mut unreachable, mut refusal) = (anyhow!("no address was found"), None);
    for (address, left) in addresses.iter().zip((1..=addresses.len() as u32).rev()) {
        let name = || format!("{}:{}", address.host, address.socket.port());
        match open(&address.socket, timeout.saturating_sub(start.elapsed()) / left) {
            Ok(socket) => match greet(&address.host, socket.try_clone()?) {
                Ok(greeted) => {
                    set_timeout(&socket, timeout)?;
                    return Ok(greeted);
                }
                Err(error) => refusal = Some(error.context(name())),
            },
            Err(error) => unreachable = anyhow!(error).context(name()),
        }
    }
    // An address that has accepted tells more than one at which nothing listens.
    Err(refusal.unwrap_or(unreachable))
}

/// Connects to an address. A read or write may take what is then left of `time`.
fn open(address: &SocketAddr, time: Duration) -> io::Result<TcpStream> {
    /// Sockets refuse a timeout of zero.
    const SHORTEST: Duration = Duration::from_millis(10);
    let start = Instant::now();
    let socket = TcpStream::connect_timeout(address, time.max(SHORTEST))?;
    socket.set_nodelay(true)?;
    set_timeout(&socket, time.saturating_sub(start.elapsed()).max(SHORTEST))?;
    Ok(socket)
}

fn set_timeout(socket: &TcpStream, timeout: Duration) -> io::Result<()> {
    socket.set_read_timeout(Some(timeout))?;
    socket.set_write_timeout(Some(timeout))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::TcpListener;

    #[test]
    fn an_address_that_accepts_and_fails_leaves_time_for_the_next() {
        let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").expect("a port"));
        let addresses = listeners
            .each_ref()
            .map(|it| Address { host: "a".into(), socket: it.local_addr().expect("an address") });
        let timeout = Duration::from_secs(60);
        let greet = |_: &str, socket: TcpStream| {
            if socket.peer_addr()? == addresses[1].socket {
                return Ok(socket);
            }
            assert!(socket.read_timeout()?.is_some_and(|share| share <= timeout / 2));
            Err(anyhow!("no broker"))
        };
        let socket = connect(&addresses, timeout, greet).expect("the second address");
        assert_eq!(socket.read_timeout().expect("a socket"), Some(timeout));
        let error =
            connect(&vec![addresses[0].clone(); 2], timeout / 2, greet).expect_err("no broker");
        assert_eq!(error.root_cause().to_string(), "no broker");
    }
}
