//! Tries the addresses of a host in turn.

use anyhow::{Result, anyhow};
use std::io;
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

/// Returns the result of `greet` for the first address at which it succeeds. Reads and writes of that socket then have
/// `timeout`.
///
/// The addresses share `timeout`, so that a silent one leaves time for the others.
///
/// # Errors
/// The last error of `greet`, or that of the last address if none has accepted a connection.
// `Connection::connect` has the same loop, but neither TLS nor a choice of the timeout.
pub(super) fn connect<T>(
    addresses: &[SocketAddr],
    timeout: Duration,
    greet: impl Fn(TcpStream) -> Result<T>,
) -> Result<T> {
    let start = Instant::now();
    let (mut unreachable, mut refusal) = (anyhow!("no address was found"), None);
    for (address, left) in addresses.iter().zip((1..=addresses.len() as u32).rev()) {
        match open(address, timeout.saturating_sub(start.elapsed()) / left) {
            Ok(socket) => match greet(socket.try_clone()?) {
                Ok(greeted) => {
                    set_timeout(&socket, timeout)?;
                    return Ok(greeted);
                }
                Err(error) => refusal = Some(error),
            },
            Err(error) => unreachable = error.into(),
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
        let addresses = listeners.each_ref().map(|it| it.local_addr().expect("an address"));
        let timeout = Duration::from_secs(60);
        let greet = |socket: TcpStream| {
            if socket.peer_addr()? == addresses[1] {
                return Ok(socket);
            }
            assert!(socket.read_timeout()?.is_some_and(|share| share <= timeout / 2));
            Err(anyhow!("no broker"))
        };
        let socket = connect(&addresses, timeout, greet).expect("the second address");
        assert_eq!(socket.read_timeout().expect("a socket"), Some(timeout));
        let error = connect(&addresses[..1].repeat(2), timeout / 2, greet).expect_err("no broker");
        assert_eq!(error.to_string(), "no broker");
    }
}
