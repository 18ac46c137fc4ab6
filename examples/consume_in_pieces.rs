//! Prints records of partition 0 of a topic, like `read_records`, but in the memory of a device: three buffers of 512 bytes,
//! 2 KB for aborted transactions, and a window of 64 KB for compressed batches.
//!
//!     cargo run --example consume_in_pieces --all-features -- BROKER TOPIC [OFFSET [COUNT]]
//!
//! Batches can be larger than the buffers. Only each record has to fit, but a batch above the incoming buffer is
//! fetched several times, so that it is verified first.

mod leader;

use kafka_codec::record::{PartitionReader, StreamedRecord, TransactionSlot, Unpacker};
use kafka_codec::{Connection, Remedy};
use std::error::Error;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let [broker, topic, options @ ..] = &arguments[..] else {
        return Err("usage: consume_in_pieces BROKER TOPIC [OFFSET [COUNT]]".into());
    };
    let mut reader = PartitionReader::new(options.first().map_or(Ok(0), |text| text.parse())?);
    let mut left = options.get(1).map_or(Ok(1), |text| text.parse())?;

    let [incoming, outgoing, buffer] = &mut [[0; 512]; 3];
    let leader = leader::find(broker, topic, leader::IfMissing::Fail)?;
    let mut kafka = Connection::connect(leader, "consume_in_pieces", incoming, outgoing)?;
    let mut window = [0; 1 << 16];
    let mut unpacker = Unpacker::new(&mut window);
    let mut aborted = [TransactionSlot::EMPTY; 128];
    while left > 0 {
        let records = kafka.fetch(topic, 0, &mut reader, buffer);
        let mut records = records.with_unpacker(&mut unpacker).with_transactions(&mut aborted);
        while left > 0 {
            match records.next() {
                Ok(Some(StreamedRecord::Whole(record))) => {
                    let value = String::from_utf8_lossy(record.value.unwrap_or_default());
                    println!("{} {value}", record.offset);
                }
                Ok(Some(StreamedRecord::TooLarge { offset, need })) => {
                    eprintln!("{offset} needs a buffer of {need} bytes");
                }
                Ok(None) => break,
                Err(error) if matches!(error.remedy(), Remedy::Repeat | Remedy::Wait) => {
                    leader::wait(&error);
                    break;
                }
                // kafka-sensor and kafka-edge also recover from the other errors.
                Err(error) => return Err(error.into()),
            }
            left -= 1;
        }
    }
    Ok(())
}
