//! A proxy on loopback that delays all bytes, and allows one connection at a time to the whole cluster.

use std::collections::VecDeque;
use std::io::{ErrorKind, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::time::{Duration, Instant};

const ROUND_TRIP: Duration = Duration::from_millis(400);

pub(crate) struct Proxy {
    /// A listener for each broker, and the broker's address.
    routes: Vec<(TcpListener, String)>,
    /// Requests and responses of the newest connection.
    pipes: Option<[Pipe; 2]>,
    /// The number of connections to each broker so far.
    pub(crate) connections: Vec<u32>,
}

impl Proxy {
    /// Listens on `host`, at the ports of the brokers.
    pub(crate) fn new(host: &str, brokers: &[&str]) -> Self {
        let listen = |broker: &&str| {
            let (_, port) = broker.split_once(':').unwrap();
            let listener = TcpListener::bind(format!("{host}:{port}")).unwrap();
            listener.set_nonblocking(true).unwrap();
            (listener, broker.to_string())
        };
        Self {
            routes: brokers.iter().map(listen).collect(),
            pipes: None,
            connections: vec![0; brokers.len()],
        }
    }

    pub(crate) fn bootstrap(&self) -> String {
        self.routes[0].0.local_addr().unwrap().to_string()
    }

    /// Forwards bytes. Panics if the client connects while it has a connection.
    pub(crate) async fn run(&mut self) -> ! {
        loop {
            self.accept();
            self.pipes.iter_mut().flatten().for_each(Pipe::forward);
            embassy_time::Timer::after_millis(1).await;
        }
    }

    fn accept(&mut self) {
        for ((listener, broker), count) in self.routes.iter().zip(&mut self.connections) {
            let Ok((client, _)) = listener.accept() else { continue };
            if let Some([requests, _]) = &mut self.pipes {
                requests.forward();
                assert!(requests.has_ended, "the client has two connections");
            }
            let broker = TcpStream::connect(broker).unwrap();
            self.pipes = Some([Pipe::new(&client, &broker), Pipe::new(&broker, &client)]);
            *count += 1;
        }
    }
}

/// One direction of a connection.
struct Pipe {
    from: TcpStream,
    to: TcpStream,
    /// The time at which the TCP handshake would have ended. The kernel completes the real one at once.
    opened: Instant,
    /// Chunks with their times of arrival. An empty one is the end.
    in_flight: VecDeque<(Instant, Vec<u8>)>,
    has_ended: bool,
}

impl Pipe {
    fn new(from: &TcpStream, to: &TcpStream) -> Self {
        from.set_nonblocking(true).unwrap();
        to.set_nodelay(true).unwrap();
        let [from, to] = [from, to].map(|stream| stream.try_clone().unwrap());
        Self {
            from,
            to,
            opened: Instant::now() + ROUND_TRIP,
            in_flight: VecDeque::new(),
            has_ended: false,
        }
    }

    fn forward(&mut self) {
        let (now, mut bytes) = (Instant::now(), [0; 4_096]);
        while !self.has_ended {
            let len = match self.from.read(&mut bytes) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                result => result.unwrap_or(0),
            };
            self.has_ended = len == 0;
            self.in_flight
                .push_back((now.max(self.opened) + ROUND_TRIP / 2, bytes[..len].to_vec()));
        }
        while let Some((_, chunk)) = self.in_flight.front().filter(|(arrival, _)| *arrival <= now) {
            if chunk.is_empty() || self.to.write_all(chunk).is_err() {
                let _ = self.to.shutdown(Shutdown::Write);
            }
            self.in_flight.pop_front();
        }
    }
}
