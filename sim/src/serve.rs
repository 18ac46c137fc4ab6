//! The cluster for clients that connect over TCP.

use crate::{Cluster, Settings, Stream};
use std::convert::Infallible;
use std::io::{self, ErrorKind, Write};
use std::net::{TcpListener, TcpStream};
use std::thread::sleep;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// A client, its connection to the simulated broker, and the answers that the socket has not taken yet.
type Client = (TcpStream, Stream, Vec<u8>);

/// Serves a new cluster on `127.0.0.1`, in real time. Prints the addresses of its brokers, and what clients do wrong.
///
/// The host, the latency and the time in the settings do not matter.
///
/// ```no_run
/// use kafka_sim::{Settings, serve};
///
/// std::thread::spawn(|| serve(Settings { brokers: 1, ..Settings::default() }));
/// // Clients can connect to localhost:9092.
/// ```
///
/// # Errors
/// If a port is not free. Otherwise, this never returns.
pub fn serve(settings: Settings) -> io::Result<Infallible> {
    let mut listeners = Vec::new();
    for (port, node) in
        (settings.port..).zip((i32::from(settings.first_node)..).take(settings.brokers.into()))
    {
        let address = format!("127.0.0.1:{port}");
        let listener = TcpListener::bind(&address)?;
        listener.set_nonblocking(true)?;
        println!("broker {node} listens on {address}");
        listeners.push((listener, address));
    }
    let unix = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let cluster = Cluster::new(Settings {
        host: "127.0.0.1".into(),
        latency: Duration::ZERO,
        begins_at: unix.as_millis() as i64,
        ..settings
    });
    let (mut clients, mut complaints, start) = (Vec::<Client>::new(), 0, Instant::now());
    loop {
        cluster.advance(start.elapsed().saturating_sub(cluster.now()));
        for (listener, address) in &listeners {
            while let Ok((socket, _)) = listener.accept() {
                // A broker that is down closes the connection at once.
                if let Ok(mut broker) = cluster.connect(address) {
                    socket.set_nonblocking(true)?;
                    socket.set_nodelay(true)?;
                    broker.set_read_timeout(Duration::ZERO);
                    clients.push((socket, broker, Vec::new()));
                }
            }
        }
        clients.retain_mut(exchange);
        let all = cluster.complaints();
        all[complaints..].iter().for_each(|complaint| eprintln!("{complaint:?}"));
        complaints = all.len();
        // Without clients, this takes little of the processor's time.
        sleep(Duration::from_micros(if clients.is_empty() { 10_000 } else { 100 }));
    }
}

/// Copies the available bytes in both directions. Returns `false` at the end of the connection.
fn exchange((socket, broker, answers): &mut Client) -> bool {
    let has_more =
        |error: io::Error| [ErrorKind::WouldBlock, ErrorKind::TimedOut].contains(&error.kind());
    let is_open = io::copy(socket, broker).is_err_and(has_more);
    let is_open = io::copy(broker, answers).is_err_and(has_more) && is_open;
    while !answers.is_empty() {
        match socket.write(answers) {
            Ok(len) => _ = answers.drain(..len),
            Err(error) => return has_more(error),
        }
    }
    is_open
}
