//! The socket options that a gateway needs on a computer.
//!
//! A request's timeout runs while it waits in the queues of sockets, each of which Linux lets grow to several MB. A gateway
//! adds two sockets to the way, so on a slow link, clients would time out and send their records again. These options
//! keep the gateway's queues short, and slow the growth of the client's.

use socket2::SockRef;
use std::io;
use std::net::Shutdown;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};

/// The bytes that can wait in each of the gateway's sockets. A client sends about as many in a round trip to the gateway, so
/// raise this if clients are far away.
const QUEUE_BYTES: u32 = 65_536;

/// Listens for clients.
pub(crate) async fn listen(host: &str, port: u16) -> io::Result<TcpListener> {
    let listener = TcpListener::bind((host, port)).await?;
    SockRef::from(&listener).set_recv_buffer_size(QUEUE_BYTES as usize)?;
    // A client's send buffer grows with the size of its segments, which is 64 KB on loopback. This is that of Ethernet.
    #[cfg(target_os = "linux")]
    SockRef::from(&listener).set_tcp_mss(1_460)?;
    Ok(listener)
}

/// Connects to a broker.
pub(crate) async fn connect(host: &str, port: u16) -> io::Result<TcpStream> {
    let broker = TcpStream::connect((host, port)).await?;
    // A small send buffer would also limit the bytes in flight, which a fast and distant link needs.
    limit_unsent(&broker, QUEUE_BYTES);
    Ok(broker)
}

/// Closes the sending side of a connection. The bytes in its queue are still sent.
pub(crate) fn shut_down(stream: &TcpStream) -> io::Result<()> {
    SockRef::from(stream).shutdown(Shutdown::Write)
}

/// Resets a connection once all responses have left, since a reset would discard them. After `limit_ms`, closes it instead.
pub(crate) async fn reset(client: TcpStream, limit_ms: u32) -> io::Result<()> {
    limit_unsent(&client, 1);
    // tokio remembers that the socket was writable, unless it is registered again.
    let client = TcpStream::from_std(client.into_std()?)?;
    tokio::time::timeout(Duration::from_millis(limit_ms.into()), client.writable()).await??;
    client.set_zero_linger()
}

/// Makes a socket writable only while fewer than `len` of its bytes are unsent, if the system has such an option.
#[cfg_attr(not(target_os = "linux"), expect(unused_variables))]
fn limit_unsent(stream: &TcpStream, len: u32) {
    #[cfg(target_os = "linux")]
    let _ = SockRef::from(stream).set_tcp_notsent_lowat(len);
}
