//! A proxy before a Kafka cluster. Clients need to reach only the proxy, which has a port for each broker:
//!
//!     cargo run --example proxy --all-features -- localhost:9092
//!
//! Then connect clients to `localhost:19000`. They cannot delete topics.

use kafka_codec::api::api_versions::ApiVersion;
use kafka_codec::exchange::{AddressPart, Addresses, Exchange};
use kafka_codec::schema::MessageSchema;
use kafka_codec::{ApiKey, Edit, ErrorCode, EventKind, api, frame, transcode};
use std::collections::HashMap;
use std::error::Error;
use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex};
use std::thread;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// The name by which clients find the proxy.
pub const HOST: &str = "localhost";
/// The port that leads to the given broker. The next ones lead to the brokers with the ids 0, 1, and so on.
const FIRST_PORT: i32 = 19_000;
/// The requests that the proxy refuses.
const REFUSED: &[ApiKey] = &[ApiKey::DELETE_TOPICS];
/// The size of the largest message in bytes.
const LONGEST: u32 = 100 << 20;
/// The number of requests that a client can have in flight. It waits before it can send more.
const IN_FLIGHT: usize = 1_000;

/// The ports of the proxy.
pub struct Proxy {
    first_port: i32,
    /// The address of the broker behind each port.
    brokers: Mutex<HashMap<i32, String>>,
}

/// A connection between a client and a broker.
struct Link {
    exchange: Exchange<IN_FLIGHT>,
    /// The answers of the proxy, by the ids of their requests.
    refusals: HashMap<i32, Vec<u8>>,
    is_closed: bool,
}

fn main() -> Result<()> {
    let broker = std::env::args().nth(1).ok_or("usage: proxy HOST:PORT")?;
    Proxy::start(FIRST_PORT, broker)?;
    println!("clients can connect to {HOST}:{FIRST_PORT}");
    loop {
        thread::park();
    }
}

impl Proxy {
    /// Starts a proxy whose first port leads to `broker`.
    pub fn start(first_port: i32, broker: String) -> io::Result<()> {
        Arc::new(Self { first_port, brokers: Mutex::default() }).open(first_port, broker)
    }

    /// Lets a port lead to a broker. After the second call for a port, new clients get to the new broker.
    fn open(self: &Arc<Self>, port: i32, broker: String) -> io::Result<()> {
        let is_open = self.brokers.lock().unwrap().insert(port, broker).is_some();
        if is_open {
            return Ok(());
        }
        let own = u16::try_from(port).map_err(io::Error::other)?;
        let (proxy, listener) = (self.clone(), TcpListener::bind((HOST, own))?);
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let (proxy, broker) = (proxy.clone(), proxy.brokers.lock().unwrap()[&port].clone());
                thread::spawn(move || {
                    proxy.serve(&client, &broker).unwrap_or_else(|e| eprintln!("{broker}: {e}"));
                });
            }
        });
        Ok(())
    }

    /// Connects a client to a broker, until one of them closes the connection.
    fn serve(self: &Arc<Self>, client: &TcpStream, broker: &str) -> Result<()> {
        let broker = &TcpStream::connect(broker)?;
        // Small messages do not wait for others.
        client.set_nodelay(true)?;
        broker.set_nodelay(true)?;
        let exchange = Exchange::new(api::find_api, LONGEST);
        let link = &Mutex::new(Link { exchange, refusals: HashMap::new(), is_closed: false });
        let answered = &Condvar::new();
        thread::scope(|scope| {
            scope.spawn(move || {
                let done = forward(client, broker, |request| {
                    let is_full =
                        |link: &mut Link| link.exchange.in_flight() == IN_FLIGHT && !link.is_closed;
                    let link = answered.wait_while(link.lock().unwrap(), is_full);
                    link.unwrap().request(request)
                });
                done.unwrap_or_else(|error| eprintln!("connection of a client closed: {error}"));
                broker.shutdown(Shutdown::Both)
            });
            let done = forward(broker, client, |response| {
                let response = self.response(&mut link.lock().unwrap(), response);
                answered.notify_one();
                response
            });
            link.lock().unwrap().is_closed = true;
            answered.notify_one();
            client.shutdown(Shutdown::Both)?;
            done
        })
    }

    /// Returns what the client gets instead of a response.
    fn response(self: &Arc<Self>, link: &mut Link, response: Vec<u8>) -> Result<Vec<u8>> {
        let mut body = &response[..];
        let Some(head) = link.exchange.response(&mut body)? else { return Ok(response) };
        link.exchange.skip_response_body();
        if let Some(refusal) = head.request.and_then(|of| link.refusals.remove(&of.correlation_id))
        {
            return Ok(refusal);
        }
        let Some(schema) = head.schema else { return Ok(response) };
        let header = response.len() - body.len();
        let mut changed = vec![0; response.len() + 256];
        let len = loop {
            match self.redirect(schema, head.version, body, &mut changed[header..]) {
                Ok(len) => break header + len,
                // The names of the brokers are much shorter than that of the proxy.
                Err(error) => changed.resize(header + error.needed().ok_or(error)?, 0),
            }
        };
        changed.truncate(len);
        changed[4..header].copy_from_slice(&response[4..header]);
        changed[..4].copy_from_slice(&(len as u32 - 4).to_be_bytes());
        Ok(changed)
    }

    /// Copies the body of a response, with the addresses of the proxy instead of those of brokers.
    fn redirect(
        self: &Arc<Self>,
        schema: &'static MessageSchema,
        version: i16,
        body: &[u8],
        copy: &mut [u8],
    ) -> kafka_codec::Result<usize> {
        let (mut addresses, mut name, mut newest) = (Addresses::new(), String::new(), i16::MAX);
        transcode(schema, version, body, copy, |event| {
            match (addresses.find(event), event.kind) {
                (Some((_, AddressPart::Host)), EventKind::Str(_, host)) => {
                    name = String::from_utf8_lossy(host.bytes).into_owned();
                    Edit::Replace(HOST.into())
                }
                (Some((id, AddressPart::Port)), EventKind::I32(_, port)) => {
                    let own = (self.first_port + 1).saturating_add(id);
                    if let Err(error) = self.open(own, format!("{name}:{port}")) {
                        eprintln!("port {own}: {error}");
                    }
                    Edit::Replace(own.into())
                }
                (_, EventKind::I16(ApiVersion::api_key, key)) => {
                    let api = api::find_api(ApiKey(key));
                    newest = api.map_or(i16::MAX, |api| api.request.versions.last.into());
                    Edit::Keep
                }
                // Clients then send nothing that is newer than this crate.
                (_, EventKind::I16(ApiVersion::max_version, version)) => {
                    Edit::Replace(version.min(newest).into())
                }
                _ => Edit::Keep,
            }
        })
    }
}

impl Link {
    /// Returns what the broker gets instead of a request.
    fn request(&mut self, mut request: Vec<u8>) -> Result<Vec<u8>> {
        let head = self.exchange.request(&mut &request[..])?.ok_or("a request is incomplete")?;
        self.exchange.skip_request_body();
        // An old login consists of tokens without a header.
        let Some(header) = head.header else { return Ok(request) };
        let (api_key, version) = (ApiKey(header.request_api_key), header.request_api_version);
        if head.schema.is_none() && api_key == ApiKey::API_VERSIONS {
            // The broker does not know this version either. So the client asks again, in one that both know.
            request[6..8].copy_from_slice(&i16::MAX.to_be_bytes());
        } else if head.schema.is_none() {
            // The response could contain the addresses of brokers.
            return Err(format!("API {api_key} in version {version} is too new").into());
        } else if REFUSED.contains(&api_key) && !head.is_answered {
            return Ok(Vec::new());
        } else if REFUSED.contains(&api_key) {
            let frame = frame::decode_request(&request[4..])?;
            let mut buffer = vec![0; 256];
            let refusal = loop {
                match frame.refuse(ErrorCode::ClusterAuthorizationFailed, &mut buffer) {
                    Ok(refusal) => break refusal.to_vec(),
                    Err(error) => buffer.resize(error.needed().ok_or(error)?, 0),
                }
            };
            self.refusals.insert(header.correlation_id, refusal);
            // Responses have the order of their requests. So the broker gets a harmless request, whose response is replaced.
            let id = header.correlation_id.to_be_bytes();
            request = [&b"\0\0\0\x0a\0\x12\0\0"[..], &id, b"\xff\xff"].concat();
        }
        Ok(request)
    }
}

/// Copies each message, with the changes that `change` makes, until the connection is closed.
fn forward(
    mut from: &TcpStream,
    mut to: &TcpStream,
    mut change: impl FnMut(Vec<u8>) -> Result<Vec<u8>>,
) -> Result<()> {
    let mut size = [0; 4];
    while from.read_exact(&mut size).is_ok() {
        // A client that speaks TLS or HTTP gets an error here.
        frame::next(&mut &size[..], LONGEST)?;
        let (mut message, len) = (size.to_vec(), u32::from_be_bytes(size));
        from.take(len.into()).read_to_end(&mut message)?;
        to.write_all(&change(message)?)?;
    }
    Ok(())
}
