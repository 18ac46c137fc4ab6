//! A Kafka cluster in memory, to test clients.
//!
//! The cluster has no threads, sockets or clock. Time is simulated: it passes while a client waits for a response, and
//! with [`Cluster::advance`]. So a test with minutes of faults takes milliseconds, and always does the same.
//!
//! ```
//! use kafka_codec::ApiKey;
//! use kafka_sim::{Cluster, Effect, Fault};
//! # mod client { include!(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/simulator/client.rs")); }
//! # use client::MyClient;
//!
//! // Keep the name of your test, and replace `MyClient` by your client.
//! fn a_reading_is_stored_once_if_the_answer_is_lost() {
//!     let cluster = Cluster::default();
//!     cluster.create_topic("readings", 1);
//!     cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::CutResponse(0))]);
//!
//!     // Replace the `TcpStream`, the sleep and the clock of your client.
//!     let (connect, sleep) = (|address: &str| cluster.connect(address), |time| cluster.advance(time));
//!     let mut client = MyClient::new(connect, sleep, || cluster.timestamp());
//!     client.send("readings", "20.5");
//!
//!     assert_eq!(cluster.values("readings", 0), [b"20.5"]);
//!     assert_eq!(cluster.complaints(), []);
//! }
//! # a_reading_is_stored_once_if_the_answer_is_lost();
//! ```
//!
//! # What it does
//! - [`Settings`] choose the number of brokers, the release of Kafka and much else.
//! - A [`Fault`] says what goes wrong, and at which requests. [`Fault::of_seed`] has random ones.
//! - A running [`Cluster`] can change its brokers, topics, ACLs and quotas, get a slow [`Link`], and imitate another [`Service`].
//! - A [`Complaint`] is about a client that does something wrong which a real broker would not report.
//! - Clients without I/O write requests to a [`Stream`] and read responses. [`Cluster::advance`] lets time pass.
//!
//! The brokers answer like those of Kafka 4.4 and 3.9, error for error. The README lists what is missing.
//! The simulator also differs in these details:
//! - SASL needs SaslAuthenticate, which clients send since Kafka 1.0.
//! - Followers copy records at once, unless they lag or are down, and reassignments take no time.
//! - Members of a group subscribe to topics by name, and a new group does not wait for more members than the first.

/// Returns a structure with these fields, and the defaults of all others.
macro_rules! new { ($type:ident { $($fields:tt)* }) => {
    $type { $($fields)*, ..Default::default() }
} }

mod acls;
mod apis;
mod brokers;
mod cluster;
mod complaints;
mod connection;
mod error;
mod faults;
mod fetch_sessions;
mod groups;
mod network;
mod quotas;
mod requests;
mod sasl;
mod serve;
mod service;
mod settings;
mod simulation;
mod state;
mod stream;
mod time;
mod topics;
mod traffic;

pub use cluster::{Backup, Cluster};
pub use complaints::{Complaint, Reason};
pub use faults::{Effect, Fault};
pub use network::Link;
pub use sasl::Mechanism;
pub use serve::serve;
pub use service::Service;
pub use settings::{Release, Settings};
pub use stream::Stream;
pub use topics::Record;
pub use traffic::Traffic;
