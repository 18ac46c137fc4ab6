//! Connections, logins, capture, gaps and Snappy. These are the public functions that `panic` does not
//! use, and they must not panic either. Async connections are left out, since the compiler makes
//! each `async fn` panic if it is polled after its end.
#![no_std]
#![no_main]

mod wire;

use core::convert::Infallible;
use core::hint::black_box;
use kafka_codec::api::fetch::{FetchRequest, FetchResponse, FetchableTopicResponse, PartitionData};
use kafka_codec::api::metadata::{MetadataRequest, MetadataResponse, MetadataResponseBroker};
use kafka_codec::capture::Capture;
use kafka_codec::frame::{self, Parts};
use kafka_codec::pinned::{Nullable, from_iter, gap};
use kafka_codec::record::{Batch, Batches, Snappy};
use kafka_codec::session::io::{Connection, Error};
use kafka_codec::session::sasl::{Mechanism, OauthBearer, Plain, Scram, Sha256};
use kafka_codec::session::{BufferedSession, Session};
use kafka_codec::{Request, Result, compose};
use wire::Wire;

kafka_codec::capture! {
    /// The captured fields of a cluster.
    pub struct Cluster: MetadataResponse {
        /// The cluster id.
        pub cluster_id: Option<heapless::String<32>>,
        /// The brokers.
        pub brokers: heapless::Vec<Node, 4>,
    }

    /// A broker.
    pub struct Node: MetadataResponseBroker {
        /// The id of the broker.
        pub node_id: i32,
        /// The host.
        pub host: heapless::String<32>,
    }
}

fn connection() -> core::result::Result<(), Error<Infallible>> {
    let (mut incoming, mut outgoing) = ([0; 128], [0; 128]);
    let session = Session::<4>::new(65_536);
    let session = BufferedSession::new(session, Some("x"), &mut incoming, &mut outgoing);
    let mut connection = Connection::with_session(Wire, session);
    connection.negotiate()?;
    let plain: &mut dyn Mechanism = &mut Plain { username: "x", password: "y" };
    black_box(connection.login(plain)?);
    let scram: &mut dyn Mechanism = &mut Scram::<Sha256>::new("x", "y", black_box([0; 15]));
    black_box(connection.login(scram)?);
    let token: &mut dyn Mechanism = &mut OauthBearer { token: "x", extensions: &[("y", "z")] };
    black_box(connection.login(token)?);
    black_box(connection.session().refusal());
    black_box(connection.call(&black_box(MetadataRequest::default()))?);
    let sent = connection.send(&black_box(MetadataRequest::default()))?;
    black_box(connection.receive(sent)?);
    black_box(connection.events(sent).next()?);
    black_box(connection.capture::<Cluster>(sent)?);
    black_box(connection.restart(Wire));
    black_box(connection.throttle_time_ms());
    Err(connection.session_mut().close().into())
}

fn captured(buffer: &mut [u8]) -> Result<()> {
    let input = size::input();
    let mut capturing = Cluster::decoder(size::version(), input.len())?;
    capturing.push(input)?;
    let cluster = capturing.finish()?;
    black_box(cluster.encode(size::version(), buffer)?);
    Ok(())
}

fn with_gaps(buffer: &mut [u8]) -> Result<()> {
    let request = frame::decode_request_with(size::input(), |_| Some(FetchRequest::API))?;
    let lengths = size::input().iter().map(|&len| black_box(len.into()));
    let partitions =
        lengths.map(|len| compose!(PartitionData { records: Nullable(Some(gap(len))) }));
    let topic = compose!(FetchableTopicResponse { partitions: from_iter(partitions) });
    let parts: Parts<'_, 8> =
        request.response_parts(compose!(FetchResponse { responses: [topic] }), buffer)?;
    parts.for_each(|part| _ = black_box(part));
    Ok(())
}

fn compressed(buffer: &mut [u8]) -> Result<()> {
    for batch in Batches::new(size::input()) {
        match batch? {
            Batch::Records(batch) => {
                black_box(batch.compress_into(Snappy::default(), buffer)?);
                for record in batch.records_with(buffer)? {
                    black_box(record?);
                }
            }
            Batch::Legacy(message) => {
                for inner in message.messages_with(buffer)? {
                    black_box(inner?);
                }
            }
            other => {
                black_box(other);
            }
        }
    }
    Ok(())
}

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let mut buffer = [0; 256];
    let _ = black_box(connection());
    let _ = black_box(captured(&mut buffer));
    let _ = black_box(with_gaps(black_box(&mut buffer)));
    let _ = black_box(compressed(black_box(&mut buffer)));
}
