//! A simulated broker on loopback that a test can inspect, cut off and silence.

use kafka_sim::{Cluster, Settings, Stream};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

/// The time after which a test gives up.
pub(crate) const PATIENCE: Duration = Duration::from_secs(120);

/// The handle of a broker, which serves until this is dropped.
pub(crate) struct Broker {
    pub(crate) address: String,
    calls: Sender<Box<dyn FnOnce(&mut Server) + Send>>,
}

impl Broker {
    pub(crate) fn start() -> Self {
        Self::with(Settings::default())
    }

    pub(crate) fn with(settings: Settings) -> Self {
        Self::over(settings, |socket| Box::new(socket))
    }

    /// Starts a broker that passes each socket, which does not block, through `wrap`.
    pub(crate) fn over(
        settings: Settings,
        wrap: impl Fn(TcpStream) -> Box<dyn Transport> + Send + 'static,
    ) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        let port = listener.local_addr().unwrap().port();
        let settings = Settings {
            brokers: 1,
            host: "127.0.0.1".into(),
            port,
            latency: Duration::ZERO,
            begins_at: SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64,
            ..settings
        };
        let (address, (calls, received)) = (format!("127.0.0.1:{port}"), mpsc::channel());
        let broker = Self { address: address.clone(), calls };
        thread::spawn(move || {
            let (cluster, start, mut links) = (Cluster::new(settings), Instant::now(), Vec::new());
            let mut server = Server {
                cluster,
                address,
                is_offline: false,
                holds_responses: false,
                connections: 0,
            };
            loop {
                server.cluster.advance(start.elapsed().saturating_sub(server.cluster.now()));
                links.extend(server.accept(&listener, &wrap));
                links.retain_mut(|link| server.exchange(link));
                match received.recv_timeout(Duration::from_micros(500)) {
                    Ok(call) => call(&mut server),
                    Err(RecvTimeoutError::Timeout) => {}
                    Err(RecvTimeoutError::Disconnected) => break,
                }
            }
        });
        broker
    }

    pub(crate) fn cluster<T: Send + 'static>(&self, f: fn(&Cluster) -> T) -> T {
        self.call(move |server| f(&server.cluster))
    }

    /// Closes all connections, and each new one.
    pub(crate) fn set_offline(&self, is_offline: bool) {
        self.call(move |server| server.is_offline = is_offline);
    }

    /// Handles requests, but keeps their responses back.
    pub(crate) fn hold_responses(&self, holds: bool) {
        self.call(move |server| server.holds_responses = holds);
    }

    /// Returns the number of connections so far.
    pub(crate) fn connections(&self) -> usize {
        self.call(|server| server.connections)
    }

    fn call<T: Send + 'static>(&self, f: impl FnOnce(&mut Server) -> T + Send + 'static) -> T {
        let (sender, result) = mpsc::channel();
        self.calls.send(Box::new(move |server| sender.send(f(server)).unwrap())).unwrap();
        result.recv().unwrap()
    }
}

struct Server {
    cluster: Cluster,
    address: String,
    is_offline: bool,
    holds_responses: bool,
    connections: usize,
}

impl Server {
    fn accept(
        &mut self,
        listener: &TcpListener,
        wrap: impl Fn(TcpStream) -> Box<dyn Transport>,
    ) -> Option<Link> {
        let (socket, _) = listener.accept().ok()?;
        self.connections += 1;
        socket.set_nonblocking(true).unwrap();
        socket.set_nodelay(true).unwrap();
        let mut stream = self.cluster.connect(&self.address).ok()?;
        stream.set_read_timeout(Duration::ZERO);
        Some(Link { socket: wrap(socket), stream, responses: Vec::new() })
    }

    /// Returns `false` at the end of the connection.
    fn exchange(&self, Link { socket, stream, responses }: &mut Link) -> bool {
        let is_open =
            |error: io::Error| matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut);
        if self.is_offline || !io::copy(socket, stream).is_err_and(is_open) {
            return false;
        }
        let has_more = io::copy(stream, responses).is_err_and(is_open);
        while !responses.is_empty() && !self.holds_responses {
            match socket.write(responses) {
                Ok(0) => break,
                Ok(len) => _ = responses.drain(..len),
                Err(error) => return is_open(error),
            }
        }
        socket.flush().err().is_none_or(is_open) && has_more
    }
}

pub(crate) trait Transport: Read + Write {}

impl<T: Read + Write> Transport for T {}

struct Link {
    socket: Box<dyn Transport>,
    stream: Stream,
    responses: Vec<u8>,
}

#[track_caller]
pub(crate) fn wait_until(mut condition: impl FnMut() -> bool) {
    let start = Instant::now();
    while !condition() {
        assert!(start.elapsed() < PATIENCE, "the condition does not come true");
        thread::sleep(Duration::from_millis(1));
    }
}
