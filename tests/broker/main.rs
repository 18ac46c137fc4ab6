//! Tests against a cluster of two real brokers, which `tools/conformance/broker` starts. It sets
//!
//! - `KAFKA_CODEC_BROKERS` to the addresses of the brokers 1 and 2,
//! - `KAFKA_CODEC_SASL` to the address of broker 1 for clients that log in,
//! - `KAFKA_CODEC_STRICT` to both addresses of another broker with ACLs, only for Kafka 4.4,
//! - `KAFKA_CODEC_CONTROLLER` to the address of the controller,
//! - `KAFKA_CODEC_VERSION` to the version of Kafka and `KAFKA_CODEC_CLASSPATH` to its classes,
//! - `KAFKA_CODEC_DIR` to an empty directory for a cluster that a test starts itself.
#![cfg(all(
    feature = "inspect",
    feature = "scram",
    feature = "embedded-io",
    feature = "embedded-io-async",
    feature = "gzip",
    feature = "snappy",
    feature = "lz4",
    feature = "zstd"
))]

#[path = "../codec/server/batches.rs"]
mod batches;
mod calls;
mod clients;
mod cluster;
mod compaction;
mod constructors;
mod defaults;
mod download;
mod firmware;
mod group;
mod guide;
mod leaders;
mod logins;
mod names;
mod offsets;
mod power_cut;
mod retention;
mod settings;
mod sweep;
mod topic;
mod transactions;
mod upload;

use kafka_codec::session::io::{Connection, StdStream};
use kafka_codec::session::{BufferedSession, Session};
use std::net::TcpStream;
use std::time::Duration;

type Kafka = Connection<'static, StdStream<TcpStream>, 4>;

fn environment(name: &str) -> String {
    std::env::var(name)
        .unwrap_or_else(|_| panic!("{name} is not set: run tools/conformance/broker"))
}

/// Returns the addresses of the two brokers. Their ids are 1 and 2.
fn brokers() -> [String; 2] {
    let addresses = environment("KAFKA_CODEC_BROKERS");
    let (one, two) = addresses.split_once(' ').expect("two addresses");
    [one.into(), two.into()]
}

fn open(address: &str) -> TcpStream {
    let stream = TcpStream::connect(address).expect("the broker is there");
    stream.set_read_timeout(Some(Duration::from_secs(30))).expect("has timeouts");
    stream
}

/// Connects to a broker and negotiates versions. The buffers stay until the test process ends.
fn connect(address: &str) -> Kafka {
    let (incoming, outgoing) = (vec![0; 1 << 16].leak(), vec![0; 1 << 16].leak());
    let session = BufferedSession::new(Session::new(1 << 20), Some("tests"), incoming, outgoing);
    let mut kafka = Connection::with_session(StdStream::new(open(address)), session);
    kafka.negotiate().expect("agrees");
    kafka
}
