#[path = "../../../../../examples/firmware_proxy/sockets.rs"]
mod sockets;

use embedded_io_adapters::tokio_1::FromTokio;
use embedded_io_async::ErrorKind;
use kafka_codec::gateway::{Brokers, Gateway, Site, Upstream};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::net::{TcpListener, TcpStream};

/// The gateway listens here and tells clients to connect here, so it cannot be 0.0.0.0.
const HOST: &str = "127.0.0.1";

#[tokio::main]
async fn main() -> Result<(), String> {
    run("localhost:9092", 19_000).await
}

pub async fn run(bootstrap: &'static str, first_port: u16) -> Result<(), String> {
    let brokers = Brokers::new(bootstrap, first_port).map_err(|error| error.to_string())?;
    let ports = brokers.ports();
    let site = Arc::new(Plant { brokers: Mutex::new(brokers), start: Instant::now() });
    for port in ports {
        let listener = sockets::listen(HOST, port).await;
        let listener = listener.map_err(|error| format!("port {port}: {error}"))?;
        tokio::spawn(accept(listener, port, site.clone()));
    }
    std::future::pending().await
}

async fn accept(listener: TcpListener, port: u16, site: Arc<Plant>) {
    loop {
        match listener.accept().await {
            Ok((client, peer)) => _ = tokio::spawn(serve(client, peer, port, site.clone())),
            Err(error) => {
                eprintln!("port {port}: {error}");
                site.sleep(1_000).await;
            }
        }
    }
}

async fn serve(client: TcpStream, peer: SocketAddr, port: u16, site: Arc<Plant>) {
    let (mut client, mut buffer) = (adapt(client), vec![0; 65_536]);
    let mut gateway = Gateway::<256>::new(kafka_codec::api::find_api, HOST, &mut buffer);
    let end = gateway.serve(&mut client, port, &mut Tcp, &*site).await;
    eprintln!("{peer}: {end}");
    if end.needs_reset() {
        _ = sockets::reset(client.into_inner(), 30_000).await;
    }
}

fn adapt(stream: TcpStream) -> FromTokio<TcpStream> {
    _ = stream.set_nodelay(true);
    FromTokio::new(stream)
}

struct Plant {
    brokers: Mutex<Brokers<'static, 8>>,
    start: Instant,
}

impl Site<8> for Plant {
    fn with_brokers<R>(&self, access: impl FnOnce(&mut Brokers<'_, 8>) -> R) -> R {
        access(&mut self.brokers.lock().unwrap())
    }

    fn now_ms(&self) -> u64 {
        self.start.elapsed().as_millis() as u64
    }

    async fn sleep(&self, ms: u32) {
        tokio::time::sleep(Duration::from_millis(ms.into())).await
    }
}

struct Tcp;

impl Upstream for Tcp {
    type Connection<'a> = FromTokio<TcpStream>;

    async fn connect(&mut self, host: &str, port: u16) -> Result<FromTokio<TcpStream>, ErrorKind> {
        sockets::connect(host, port).await.map(adapt).map_err(|error| {
            eprintln!("{host}:{port}: {error}");
            error.kind().into()
        })
    }

    fn shut_down(broker: &mut FromTokio<TcpStream>) -> bool {
        sockets::shut_down(broker.inner()).is_ok()
    }
}
