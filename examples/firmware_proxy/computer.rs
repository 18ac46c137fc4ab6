//! The clock, the sockets and the tasks of a computer, in place of those of a board.

use crate::login::Credentials;
use crate::proxy::{self, Proxy};
use crate::sockets;
use embedded_io_adapters::tokio_1::FromTokio;
use embedded_io_async::ErrorKind;
use kafka_codec::gateway::{Brokers, End, Site, Timeouts, Upstream};
use kafka_codec::session::bootstrap::{self, DEFAULT_PORT};
use kafka_codec::session::sasl::Mechanism;
use kafka_codec::{ErrorCode, Event, Value};
use std::collections::BTreeMap;
use std::io;
use std::sync::Mutex;
use std::time::{Duration, Instant};
use tokio::net::{TcpListener, TcpStream, lookup_host};
use tokio::sync::Semaphore;

/// The most brokers, and the most connections. A client opens up to five connections to each broker.
pub(crate) const BROKERS: usize = 255;
const CONNECTIONS: usize = 500;
/// The time for which a client can leave a response unread. A consumer may take five minutes between two polls.
const CLIENT_MS: u32 = 300_000;

/// The state that all tasks share.
pub(crate) struct Computer {
    proxy: Proxy<'static>,
    bootstrap: &'static str,
    brokers: Mutex<Brokers<'static, BROKERS>>,
    credentials: Option<Credentials>,
    buffer_len: usize,
    start: Instant,
    connections: Semaphore,
    /// The ports on which the gateway cannot listen, with the reasons.
    busy: Mutex<BTreeMap<u16, io::Error>>,
}

impl Computer {
    pub(crate) fn new(
        proxy: Proxy<'static>,
        bootstrap: &'static str,
        brokers: Brokers<'static, BROKERS>,
        credentials: Option<Credentials>,
        buffer_len: usize,
    ) -> Self {
        let (brokers, connections) = (Mutex::new(brokers), Semaphore::new(CONNECTIONS));
        let (start, busy) = (Instant::now(), Mutex::default());
        Self { proxy, bootstrap, brokers, credentials, buffer_len, start, connections, busy }
    }

    /// Accepts clients on all ports. Returns only if it cannot listen on the first one.
    pub(crate) async fn run(&'static self) {
        // The usual limit of 1,024 files is too low. If it stays, `accept` says so when it is reached.
        _ = rlimit::increase_nofile_limit((BROKERS + 2 * CONNECTIONS + 100) as u64);
        let ports = self.with_brokers(|brokers| brokers.ports());
        for port in ports.clone() {
            let listener = self.listen(port).await;
            if port == *ports.start() && !self.listens_on(port) {
                return;
            }
            tokio::spawn(self.accept(port, listener));
        }
        println!("clients can connect to {}:{}", self.proxy.host, ports.start());
        std::future::pending().await
    }

    async fn listen(&self, port: u16) -> Option<TcpListener> {
        let result = self.bind(port).await;
        let mut busy = self.busy.lock().unwrap();
        busy.remove(&port);
        result.map_err(|error| busy.insert(port, error)).ok()
    }

    async fn bind(&self, port: u16) -> io::Result<TcpListener> {
        // A broker on this computer may be down. With its port, the gateway would keep it down, and connect to itself.
        let entries = bootstrap::entries(self.bootstrap.as_bytes());
        for (host, its_port) in entries.filter_map(|it| bootstrap::parse(it, Some(DEFAULT_PORT))) {
            if its_port == port && is_same(&String::from_utf8_lossy(host), self.proxy.host).await {
                return Err(io::Error::other("it is the address of a broker"));
            }
        }
        sockets::listen(self.proxy.host, port).await
    }

    async fn accept(&'static self, port: u16, mut listener: Option<TcpListener>) {
        loop {
            match &listener {
                Some(listener) => match listener.accept().await {
                    Ok((client, _)) => {
                        tokio::spawn(self.serve(client, port));
                        continue;
                    }
                    Err(error) => eprintln!("port {port}: cannot accept a client: {error}"),
                },
                None => listener = self.listen(port).await,
            }
            self.sleep(1_000).await;
        }
    }

    async fn serve(&self, client: TcpStream, port: u16) {
        let Ok(_permit) = self.connections.try_acquire() else {
            return eprintln!("port {port}: there is no room for another client");
        };
        let (mut client, mut buffer) = (adapt(client), vec![0; self.buffer_len]);
        let end = self.proxy.serve(&mut buffer, (&mut client, port), &mut Tcp, self).await;
        if end != End::Closed {
            eprintln!("port {port}: {end}");
        }
        if end.needs_reset() {
            _ = sockets::reset(client.into_inner(), CLIENT_MS).await;
        }
    }
}

impl Site<BROKERS> for Computer {
    fn with_brokers<R>(&self, access: impl FnOnce(&mut Brokers<'_, BROKERS>) -> R) -> R {
        access(&mut self.brokers.lock().unwrap())
    }

    fn now_ms(&self) -> u64 {
        self.start.elapsed().as_millis() as u64
    }

    async fn sleep(&self, ms: u32) {
        tokio::time::sleep(Duration::from_millis(ms.into())).await
    }

    fn login(&self) -> Option<impl Mechanism> {
        self.credentials.as_ref().map(Credentials::login)
    }

    fn timeouts(&self) -> Timeouts {
        let mut timeouts = Timeouts::default();
        timeouts.client_ms = CLIENT_MS;
        timeouts
    }

    fn inspect(&self, event: &Event<'_, '_>) -> Result<Option<Value<'static>>, ErrorCode> {
        Ok(proxy::edit(event))
    }

    // Other programs may use some of the 256 ports, which matters only if a broker needs one.
    fn listens_on(&self, port: u16) -> bool {
        let busy = self.busy.lock().unwrap();
        let error = busy.get(&port);
        error.inspect(|error| eprintln!("cannot listen on {}:{port}: {error}", self.proxy.host));
        error.is_none()
    }
}

/// Connects to brokers without TLS.
struct Tcp;

impl Upstream for Tcp {
    type Connection<'a> = FromTokio<TcpStream>;

    async fn connect(&mut self, host: &str, port: u16) -> Result<FromTokio<TcpStream>, ErrorKind> {
        sockets::connect(host, port).await.map(adapt).map_err(|error| {
            eprintln!("cannot connect to {host}:{port}: {error}");
            error.kind().into()
        })
    }

    fn shut_down(broker: &mut FromTokio<TcpStream>) -> bool {
        sockets::shut_down(broker.inner()).is_ok()
    }
}

/// Returns `true` if two hosts have an address in common.
async fn is_same(one: &str, other: &str) -> bool {
    match (lookup_host((one, 0)).await, lookup_host((other, 0)).await) {
        (Ok(one), Ok(mut other)) => {
            let one: Vec<_> = one.collect();
            other.any(|address| one.contains(&address))
        }
        _ => false,
    }
}

fn adapt(stream: TcpStream) -> FromTokio<TcpStream> {
    // Otherwise the end of a large frame waits for the acknowledgement of its start. If this fails, the next read does too.
    _ = stream.set_nodelay(true);
    FromTokio::new(stream)
}
