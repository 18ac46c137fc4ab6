//! Sends each line of standard input as a record to partition 0 of a topic, in batches of up to 16 KB,
//! and prints the offset of each batch.
//!
//!     cargo run --example write_records --all-features -- BROKER TOPIC [ACKS [CODEC]]
//!
//! The call `produce` has neither idempotence nor compression, so this program composes the request.
//!
//! ACKS tells when the broker answers: -1, the default, when all in-sync replicas have the batch, 1 when
//! the leader has it, and 0 never. With -1, the producer is idempotent: a batch that is sent again is not
//! stored twice. For that it asks the broker for a producer id (InitProducerId). CODEC is none, gzip, snappy, lz4 or zstd.

mod leader;

use kafka_codec::api::init_producer_id::InitProducerIdRequest;
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::record::{BatchBuilder, BatchOptions, Compression, Record, RecordBatch};
use kafka_codec::{Connection, ErrorCode, Records, compose};
use std::error::Error;
use std::io::{Lines, StdinLock};
use std::thread::sleep;
use std::time::{SystemTime, UNIX_EPOCH};

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [broker, topic, options @ ..] = &arguments[..] else {
        return Err("usage: write_records BROKER TOPIC [ACKS [CODEC]]".into());
    };
    let acks = options.first().map_or(Ok(-1), |text| text.parse())?;
    let codec = match options.get(1).map_or("none", String::as_str) {
        "none" => Compression::None,
        "gzip" => Compression::Gzip,
        "snappy" => Compression::Snappy,
        "lz4" => Compression::Lz4,
        "zstd" => Compression::Zstd,
        other => return Err(format!("no codec {other}").into()),
    };
    let options = if acks == -1 { idempotent(broker)? } else { BatchOptions::default() };
    let mut batches = Batches { lines: std::io::stdin().lines(), line: None, options, codec };

    let (mut incoming, mut outgoing) = ([0; 16_384], [0; 32_768]);
    let mut batch = batches.next()?;
    while batch.is_some() {
        let leader = leader::find(broker, topic, leader::IfMissing::Create)?;
        let mut kafka = Connection::connect(leader, "write_records", &mut incoming, &mut outgoing)?;
        while let Some(records) = &batch {
            let partition =
                compose!(PartitionProduceData { index: 0, records: Some(Records(records)) });
            let data =
                compose!(TopicProduceData { name: topic.as_str(), partition_data: [partition] });
            let request = compose!(ProduceRequest { acks, timeout_ms: 30_000, topic_data: [data] });
            if acks == 0 {
                kafka.send(&request)?;
            } else {
                match kafka.call(&request)?.only() {
                    Ok(partition) => println!("partition 0 offset {}", partition.base_offset),
                    // The partition may have a new leader, so this finds the leader again.
                    Err(error) if error.is_retriable() => {
                        sleep(leader::PAUSE);
                        break;
                    }
                    Err(error) => return Err(error.into()),
                }
            }
            batch = batches.next()?;
        }
        if acks == 0 {
            // Brokers process requests in order. After this response, they have processed all batches.
            kafka.negotiate()?;
            println!("sent");
        }
    }
    Ok(())
}

/// Makes batches from the lines of standard input.
struct Batches {
    lines: Lines<StdinLock<'static>>,
    /// A line that did not fit into the last batch.
    line: Option<String>,
    options: BatchOptions,
    codec: Compression,
}

impl Batches {
    fn next(&mut self) -> Result<Option<Vec<u8>>, Box<dyn Error>> {
        let mut plain = vec![0; 16_384];
        let mut builder = BatchBuilder::new(&mut plain, self.options)?;
        while let Some(line) = self.line.take().map(Ok).or_else(|| self.lines.next()).transpose()? {
            let timestamp = SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis() as i64;
            let value = Some(line.as_bytes());
            match builder.append(&Record { timestamp, value, ..Default::default() }) {
                Ok(()) => {}
                Err(error) if error.needed().is_some() && !builder.is_empty() => {
                    self.line = Some(line);
                    break;
                }
                Err(error) => return Err(error.into()),
            }
        }
        if builder.is_empty() {
            return Ok(None);
        }
        // Gives the next batch its sequence number, by which the broker recognizes a batch that is sent
        // again.
        self.options = self.options.after(builder.record_count());
        let len = builder.finish();
        plain.truncate(len);
        if self.codec == Compression::None {
            return Ok(Some(plain));
        }
        // Data that cannot be compressed grows a little.
        let mut packed = vec![0; 20_480];
        // The batch has just been built, so its checksum need not be verified.
        let batch = RecordBatch::decode(&plain)?.without_crc_checks();
        let len = batch.compress_into(self.codec, &mut packed)?;
        packed.truncate(len);
        Ok(Some(packed))
    }
}

/// Returns the options of an idempotent producer, with an id from the broker. A broker that has just
/// started needs some time before it can assign ids.
fn idempotent(broker: &str) -> Result<BatchOptions, Box<dyn Error>> {
    let (mut incoming, mut outgoing) = ([0; 1_024], [0; 1_024]);
    let mut kafka = Connection::connect(broker, "write_records", &mut incoming, &mut outgoing)?;
    for _ in 0..leader::TRIES {
        let response = kafka.call(&InitProducerIdRequest::idempotent())?;
        match ErrorCode::check(response.error_code) {
            Ok(()) => {
                return Ok(BatchOptions::idempotent(response.producer_id, response.producer_epoch));
            }
            Err(error) if error.is_retriable() => sleep(leader::PAUSE),
            Err(error) => return Err(error.into()),
        }
    }
    Err("the broker assigns no producer ids".into())
}
