//! A kernel that filters the traffic of Kafka clients, and then reports to a broker. See README.md.

#![no_std]
#![no_main]

mod broker;
mod filter;
mod machine;

use broker::Broker;
use core::fmt::{self, Write as _};
use filter::{Filter, Rule};
use kafka_codec::Connection;
use kafka_codec::capture::heapless::String;
use machine::{FileError, HostFile, Serial, Uplink};

/// The topic that receives the kernel's report.
const REPORTS: &str = "kernel-reports";
/// The largest TCP payload in an Ethernet frame.
const MAX_PACKET: usize = 1_460;
/// The length of the longest topic name.
const MAX_NAME: usize = 249;

fn main() -> Result<(), Error> {
    let (mut name, mut incoming, mut outgoing) = ([0; MAX_NAME], [0; 512], [0; 640]);
    let name = HostFile::text("opt/topic", &mut name)?;
    let mut broker = Broker(Connection::new(Serial, "kernel", &mut incoming, &mut outgoing));
    // In this order, the new id of a topic that is created in between is refused too.
    let known_ids = broker.topic_ids()?;
    let rule = Rule { name, id: broker.topic_id(name)?, known_ids: &known_ids };

    let (passed, refused) = filter_connections(&rule, HostFile::open("opt/packets")?)?;

    let mut report = String::<{ MAX_NAME + 80 }>::new();
    write!(report, "{name}: {passed} requests passed, {refused} refused").expect("the report fits");
    let offset = broker.produce(REPORTS, report.as_bytes())?;
    println!("produced \"{report}\" at offset {offset}");
    println!("filter state: {} bytes for each connection", size_of::<Filter<'_>>());
    Ok(())
}

/// Filters one connection after the other. Returns the numbers of passed and of refused requests.
fn filter_connections(rule: &Rule<'_>, mut packets: HostFile) -> Result<(u64, u64), Error> {
    let (mut passed, mut refused) = (0, 0);
    let (mut filter, mut refusal) = (Filter::new(rule), None);
    let mut buffer = [0; MAX_PACKET];
    while let Some(packet) = packets.packet(&mut buffer)? {
        if !packet.is_empty() {
            let verdict = filter.inspect(packet);
            if !verdict.forward.is_empty() {
                Uplink::send(verdict.forward);
            }
            // A network stack would reset the connection here. Recorded clients go on sending.
            refusal = verdict.refusal;
            continue;
        }
        // An empty packet closes the connection.
        Uplink::send(&[]);
        match refusal {
            Some(refusal) => println!("connection: {} passed, {refusal}", filter.passed()),
            None => println!("connection: {} passed, no refusal", filter.passed()),
        }
        passed += filter.passed();
        refused += u64::from(refusal.is_some());
        (filter, refusal) = (Filter::new(rule), None);
    }
    Ok((passed, refused))
}

enum Error {
    Input(FileError),
    Broker(broker::Error),
}

impl From<FileError> for Error {
    fn from(error: FileError) -> Self {
        Self::Input(error)
    }
}

impl From<broker::Error> for Error {
    fn from(error: broker::Error) -> Self {
        Self::Broker(error)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Input(error) => error.fmt(f),
            Self::Broker(error) => write!(f, "broker: {error}"),
        }
    }
}
