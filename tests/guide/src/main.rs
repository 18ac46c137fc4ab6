//! Runs the functions of `docs/codec.md` on partition 0 of a topic, for the tests with simulated and real brokers.
//!
//! It appends one record with `produce` and one with `upload`. Then it prints the committed values between the two results
//! of `find_offset`, first from `fetch` and then from `download`.

#[allow(dead_code, unreachable_pub, reason = "the guide's code is written for a library")]
mod guide {
    include!(concat!(env!("OUT_DIR"), "/guide.rs"));
}

use guide::find_offset::find_offset;
use guide::{download::download, fetch::fetch, leader::leader, produce::produce, upload::upload};
use kafka_codec::Connection;
use kafka_codec::api::constants::ListOffsetsTimestamp;
use kafka_codec::record::{PartitionReader, StreamedRecord};
use kafka_codec::session::io::StdStream;
use kafka_codec::session::sasl::{OauthBearer, Plain, Scram, Sha256, Sha512};
use std::io::Read;
use std::net::TcpStream;

type Error = Box<dyn std::error::Error>;

const USAGE: &str = "usage: kafka-codec-guide BROKER TOPIC [MECHANISM USER PASSWORD]";

fn main() -> Result<(), Error> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [broker, topic, login @ ..] = &arguments[..] else { return Err(USAGE.into()) };
    let [incoming, outgoing] = &mut [[0; 256]; 2];
    let mut kafka = Connection::new(open(broker, login)?, "guide", incoming, outgoing);
    let leader = leader(&mut kafka, topic)?;

    let mut socket = open(&format!("{}:{}", leader.host, leader.port), login)?;
    let now = std::time::UNIX_EPOCH.elapsed()?.as_millis() as i64;
    produce(&mut socket, topic, b"reading", now)?;
    upload::<_, Error>(&mut socket, topic, now, |at, chunk| Ok((&b"picture"[at..]).read(chunk)?))?;

    kafka.restart(socket);
    let first = find_offset(&mut kafka, topic, ListOffsetsTimestamp::EARLIEST)?;
    let end = find_offset(&mut kafka, topic, ListOffsetsTimestamp::LATEST)?;
    let mut reader = PartitionReader::new(first);
    while reader.next_offset() < end {
        twice(|| {
            fetch(&mut kafka, topic, &mut reader, |record| {
                match record {
                    StreamedRecord::Whole(record) => print(record.value.unwrap_or_default()),
                    StreamedRecord::TooLarge { .. } => print(b"too large"),
                }
                Ok(())
            })
        })?;
    }
    let (mut reader, mut flash) = (PartitionReader::new(first), Vec::new());
    while reader.next_offset() < end {
        let verified = twice(|| {
            download(&mut kafka, topic, &mut reader, |address, page| {
                flash.truncate(address);
                flash.extend(page);
                Ok(())
            })
        })?;
        if let Some(len) = verified {
            print(&flash[..len]);
        }
    }
    Ok(())
}

/// Retries a call once, whatever its error is.
fn twice<T>(mut call: impl FnMut() -> Result<T, Error>) -> Result<T, Error> {
    call().or_else(|_| call())
}

/// Connects, and logs in with the buffers that the guide advises.
fn open(address: &str, login: &[String]) -> Result<StdStream<TcpStream>, Error> {
    let mut socket = StdStream::new(TcpStream::connect(address)?);
    if let [mechanism, username, password] = login {
        let [incoming, outgoing] = &mut [[0; guide::LOGIN_BUFFER_LEN]; 2];
        let mut kafka = Connection::new(&mut socket, "boiler-7", incoming, outgoing);
        let nonce = *b"only for a test";
        match mechanism.as_str() {
            "PLAIN" => kafka.login(&mut Plain { username, password }),
            "SCRAM-SHA-256" => kafka.login(&mut Scram::<Sha256>::new(username, password, nonce)),
            "SCRAM-SHA-512" => kafka.login(&mut Scram::<Sha512>::new(username, password, nonce)),
            "OAUTHBEARER" => kafka.login(&mut OauthBearer { token: password, extensions: &[] }),
            _ => return Err(USAGE.into()),
        }?;
    }
    Ok(socket)
}

fn print(value: &[u8]) {
    println!("{}", value.escape_ascii());
}
