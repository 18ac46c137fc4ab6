//! Writes and fetches a batch in each compression format, with the default settings and with all buffers in static memory.
//!
//! run.sh has kcat write the topics `to-guest-CODEC`, and read the topics `from-guest-CODEC`. All of them have the same values.

#![no_std]

#[allow(dead_code, reason = "only kafka_log waits and is stopped")]
#[path = "../../../src/linux.rs"]
mod linux;

use core::mem::MaybeUninit;
use core::net::{Ipv4Addr, SocketAddr};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::capture::heapless::{String, format};
use kafka_codec::record::{
    BatchBuilder, BatchOptions, Compression, PartitionReader, Record, RecordBatch, StreamedRecord,
    Unpacker,
};
use kafka_codec::{Connection, Records, compose, session};
use linux::{Errno, Socket};

/// The address at which run.sh relays to the broker without losing responses.
const BROKER: Ipv4Addr = Ipv4Addr::new(10, 0, 2, 98);
/// The number of records in each topic, which take about 40 KB.
const RECORDS: u32 = 1_000;

type Kafka<'b> = Connection<'b, Socket>;
type Result<T> = session::io::Result<T, Errno>;

struct Memory {
    /// This is smaller than a compressed batch, which therefore arrives in chunks.
    incoming: [u8; 4_096],
    outgoing: [u8; 65_536],
    plain: [u8; 65_536],
    packed: [u8; 65_536],
    record: [u8; 256],
    window: [u8; 131_072],
}

/// Writes or fetches with the codec that has this id. Returns `false` after an error, which it logs, and panics at a wrong record.
///
/// # Safety
/// Only one thread at a time may call this.
#[unsafe(no_mangle)]
unsafe extern "C" fn kafka_codecs_run(port: u16, codec: u8, writes: bool) -> bool {
    static mut MEMORY: MaybeUninit<Memory> = MaybeUninit::zeroed();
    static mut UNPACKER: MaybeUninit<Unpacker<'static>> = MaybeUninit::uninit();
    let (memory, unpacker) = (&raw mut MEMORY, &raw mut UNPACKER);
    // SAFETY: No other thread runs this function, nothing else can name the statics, and zeros are a valid `Memory`. The unpacker of
    // an earlier call is overwritten without being used, so its borrow of the window has ended.
    let (memory, unpacker) = unsafe { ((*memory).assume_init_mut(), &mut *unpacker) };
    let Memory { incoming, outgoing, plain, packed, record, window } = memory;

    let (name, codec) = match codec {
        1 => ("gzip", Compression::Gzip),
        2 => ("snappy", Compression::Snappy),
        3 => ("lz4", Compression::Lz4),
        4 => ("zstd", Compression::Zstd),
        _ => panic!("no codec has the id {codec}"),
    };
    let direction = if writes { "from" } else { "to" };
    let topic = format!(32; "{direction}-guest-{name}").expect("the name is short");
    let socket = Socket::connect(SocketAddr::new(BROKER.into(), port));
    let result = socket.map_err(session::io::Error::Io).and_then(|socket| {
        let mut kafka = Connection::new(socket, "kafka_codecs", incoming, outgoing);
        if writes {
            let len = compress(codec, plain, packed)?;
            produce(&mut kafka, &topic, &packed[..len])
        } else {
            fetch(&mut kafka, &topic, record, place(unpacker, window))
        }
    });
    result.inspect_err(|error| linux::warn(format_args!("{topic}: {error}"))).is_ok()
}

/// Writes the compressed batch to `packed`, and returns its size.
#[inline(never)] // Keeps this frame out of the figures for fetching.
fn compress(codec: Compression, plain: &mut [u8], packed: &mut [u8]) -> Result<usize> {
    let mut builder = BatchBuilder::new(plain, BatchOptions::default())?;
    let timestamp = linux::unix_ms();
    for number in 0..RECORDS {
        let value = value(number);
        builder.append(&Record {
            timestamp,
            value: Some(value.as_bytes()),
            ..Record::default()
        })?;
    }
    let len = builder.finish();
    Ok(RecordBatch::decode(&plain[..len])?.compress_into(codec, packed)?)
}

/// Sends a finished batch. The call `produce` takes only records, which it does not compress.
#[inline(never)] // Keeps this frame off the stack while the encoder runs.
fn produce(kafka: &mut Kafka<'_>, topic: &str, batch: &[u8]) -> Result<()> {
    let partition = compose!(PartitionProduceData { index: 0, records: Some(Records(batch)) });
    let topic = compose!(TopicProduceData { name: topic, partition_data: [partition] });
    let request = compose!(ProduceRequest { acks: -1, timeout_ms: 10_000, topic_data: [topic] });
    kafka.call(&request)?.only()?;
    Ok(())
}

#[inline(never)] // The compiler may build the unpacker on the stack, in a frame that has to be gone before the fetch.
fn place<'p, 'w>(
    place: &'p mut MaybeUninit<Unpacker<'w>>,
    window: &'w mut [u8],
) -> &'p mut Unpacker<'w> {
    place.write(Unpacker::new(window))
}

#[inline(never)] // Keeps this frame off the stack while the encoder runs.
fn fetch(
    kafka: &mut Kafka<'_>,
    topic: &str,
    buffer: &mut [u8],
    unpacker: &mut Unpacker<'_>,
) -> Result<()> {
    let mut reader = PartitionReader::new(0);
    let mut count = 0;
    loop {
        let mut records = kafka.fetch(topic, 0, &mut reader, buffer).with_unpacker(unpacker);
        while let Some(record) = records.next()? {
            let StreamedRecord::Whole(record) = record else {
                panic!("record {count} is too large")
            };
            assert!(record.value == Some(value(count).as_bytes()), "record {count} differs");
            count += 1;
        }
        let is_at_end = records.is_at_end();
        records.finish();
        if is_at_end {
            assert_eq!(count, RECORDS);
            return Ok(());
        }
    }
}

/// Returns a value as `values` in run.sh prints it. It has both repeated and irregular text.
fn value(number: u32) -> String<64> {
    let reading = number * number * 997 % 1_000_003;
    format!("record {number} has the reading {reading}").expect("the text is short")
}
