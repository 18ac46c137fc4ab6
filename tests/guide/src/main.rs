//! Makes each call of a connection on partition 0 of a topic, for the tests with simulated and real brokers.
//!
//! It appends one record whole, one with a producer id, and one in chunks. Then it prints the committed values from the first
//! offset to the end, first from `fetch` and then from `download`.

use kafka_codec::api::constants::ListOffsetsTimestamp;
use kafka_codec::record::{
    Page, PartitionReader, PartitionWriter, Record, StreamedRecord, TransactionSlot, ValueSum,
};
use kafka_codec::session::io::StdStream;
use kafka_codec::session::sasl::{OauthBearer, Plain, Scram, Sha256, Sha512};
use kafka_codec::{Connection, Remedy};
use std::net::TcpStream;

type Error = Box<dyn std::error::Error>;

const USAGE: &str = "usage: kafka-codec-guide BROKER TOPIC [MECHANISM USER PASSWORD]";
/// The size that the tutorial advises for the buffers of a login.
const LOGIN_BUFFER_LEN: usize = include!(concat!(env!("OUT_DIR"), "/login_buffer_len.rs"));

fn main() -> Result<(), Error> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [broker, topic, login @ ..] = &arguments[..] else { return Err(USAGE.into()) };
    let [incoming, outgoing, buffer] = &mut [[0; 256]; 3];
    let mut kafka = Connection::new(open(broker, login)?, "guide", incoming, outgoing);
    let leader = kafka.find_leader(topic, 0)?;
    kafka.restart(open(&format!("{}:{}", leader.host, leader.port), login)?);

    let timestamp = std::time::UNIX_EPOCH.elapsed()?.as_millis() as i64;
    let record = Record { timestamp, value: Some(b"reading"), ..Record::default() };
    kafka.produce(topic, 0, [record])?;
    let mut writer = PartitionWriter::new(topic, 0, buffer);
    writer.push(Record { value: Some(b"once"), ..record })?;
    // A broker that has just started has no producer ids yet.
    while let Err(error) = kafka.deliver(&mut writer) {
        if error.remedy() != Remedy::Wait {
            return Err(error.into());
        }
        std::thread::sleep(std::time::Duration::from_millis(100));
    }
    let mut sum = ValueSum::default();
    sum.update(b"picture");
    let mut large = kafka.produce_large(topic, 0, record, sum)?;
    large.write_all(b"picture")?;
    large.finish()?;

    let first = kafka.find_offset(topic, 0, ListOffsetsTimestamp::EARLIEST)?;
    let end = kafka.find_offset(topic, 0, timestamp + 1)?;
    let (mut reader, aborted) = (PartitionReader::new(first), &mut [TransactionSlot::EMPTY; 128]);
    loop {
        let mut records = kafka.fetch(topic, 0, &mut reader, buffer).with_transactions(aborted);
        while let Some(record) = records.next()? {
            match record {
                StreamedRecord::Whole(record) => print(record.value.unwrap_or_default()),
                StreamedRecord::TooLarge { .. } => print(b"too large"),
            }
        }
        if records.is_at_end() {
            break;
        }
    }
    let (mut reader, mut value) = (PartitionReader::new(first), Vec::new());
    while reader.next_offset() < end {
        let mut pages = kafka.download(topic, 0, &mut reader, buffer).with_transactions(aborted);
        while let Some(page) = pages.next()? {
            match page {
                Page::Begin { .. } => value.clear(),
                Page::Bytes { bytes, .. } => value.extend(bytes),
                Page::Verified { .. } => print(&value),
                _ => {}
            }
        }
    }
    Ok(())
}

/// Connects, and logs in with the buffers that the tutorial advises.
fn open(address: &str, login: &[String]) -> Result<StdStream<TcpStream>, Error> {
    let mut socket = StdStream::new(TcpStream::connect(address)?);
    if let [mechanism, username, password] = login {
        let [incoming, outgoing] = &mut [[0; LOGIN_BUFFER_LEN]; 2];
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
