//! Does one job on partition 0 of a topic, for the tests with simulated and real brokers. It uses either the calls of a
//! connection, or the functions that users have copied from an earlier guide.
//!
//! It appends one record whole, and one in chunks. Then it prints the committed values from the first offset to the end, first
//! from `fetch` and then from `download`.

mod calls;
mod copied;

#[allow(dead_code, unreachable_pub, reason = "the guide's code is written for a library")]
mod guide {
    include!(concat!(env!("OUT_DIR"), "/guide.rs"));
}

use kafka_codec::Connection;
use kafka_codec::session::io::StdStream;
use kafka_codec::session::sasl::{OauthBearer, Plain, Scram, Sha256, Sha512};
use std::net::TcpStream;

type Error = Box<dyn std::error::Error>;

const USAGE: &str = "usage: kafka-codec-guide calls|copied BROKER TOPIC [MECHANISM USER PASSWORD]";

fn main() -> Result<(), Error> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match &arguments[..] {
        [way, broker, topic, login @ ..] if way == "calls" => calls::run(broker, topic, login),
        [way, broker, topic, login @ ..] if way == "copied" => copied::run(broker, topic, login),
        _ => Err(USAGE.into()),
    }
}

/// Connects, and logs in with the buffers that the tutorial advises.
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
