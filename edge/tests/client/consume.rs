//! Consumers against a simulated cluster.

mod damage;
mod endings;
mod group;
#[cfg(feature = "std")]
mod host;
mod scale;

use crate::status::newest_cause;
use embassy_futures::block_on;
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::record::{BatchOptions, Compression, RecordBatch, encode_batch};
use kafka_codec::session::Session;
use kafka_codec::{ApiKey, Array, ErrorKind, Records};
use kafka_edge::{Cause, Consumer, Memory, Options, Record, Start};
use kafka_sim::{Cluster, Effect, Fault, Settings};
use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake};
use std::time::Duration;
use test_support::device;
use test_support::device::Device;
use test_support::disk::Disk;
use test_support::items::{Item, Items};
use test_support::seeds;
use test_support::woken::Woken;

/// The values of each partition.
type Values = BTreeMap<i32, Vec<Vec<u8>>>;

/// Sends a batch to a cluster with one broker.
pub(crate) fn produce(
    cluster: &Cluster,
    topic: &str,
    partition: i32,
    values: &[Vec<u8>],
    compression: Compression,
) {
    let records = values
        .iter()
        .map(|value| kafka_codec::record::Record { value: Some(value), ..Default::default() });
    let mut buffer = vec![0; 1 << 20];
    let len = encode_batch(BatchOptions::default(), records, &mut buffer).unwrap();
    let mut packed = vec![0; 1 << 20];
    let batch = match compression {
        Compression::None => &buffer[..len],
        compression => {
            let batch = RecordBatch::decode(&buffer[..len]).unwrap();
            let len = batch.compress_into(compression, &mut packed).unwrap();
            &packed[..len]
        }
    };
    let partitions = [PartitionProduceData {
        index: partition,
        records: Some(Records(batch)),
        ..Default::default()
    }];
    let partition_data = Array::Items(&partitions);
    let topics = [TopicProduceData { name: topic, partition_data, ..Default::default() }];
    let request = ProduceRequest::new(Array::Items(&topics));
    let mut frame = vec![0; 1 << 20];
    let sent = Session::new(1_000).encode(8, None, &request, &mut frame).unwrap();
    let mut stream = cluster.connect("localhost:9092").unwrap();
    stream.write_all(sent.frame).unwrap();
    let mut answer = [0; 100];
    let len = stream.read(&mut answer).unwrap();
    // The error code follows the correlation id, the names and the partition.
    assert_eq!(answer[22 + topic.len()..][..2], [0, 0], "{:?}", &answer[..len]);
}

fn device<const N: usize>(cluster: &Cluster, options: Options<'_>) -> Device<'static> {
    // Tests are short.
    Device::new(cluster, Box::leak(Box::new(Memory::<N>::new())), options)
}

/// A program that reads a topic, with a buffer of `size` bytes.
struct Reader {
    consumer: Consumer<'static>,
    buffer: Vec<u8>,
    /// The partition and the beginning of a long record.
    long: Option<(i32, Vec<u8>, usize)>,
    values: Values,
    missed: u64,
    cut: u64,
}

impl Reader {
    fn new(device: &Device<'static>, size: usize, start: Start) -> Self {
        let consumer = device.kafka.subscribe("commands", start).unwrap();
        let (buffer, values) = (vec![0; size], Values::new());
        Self { consumer, buffer, long: None, values, missed: 0, cut: 0 }
    }

    /// Continues with another device.
    fn restart(&mut self, device: &Device<'static>) {
        self.consumer = device.kafka.subscribe("commands", Start::Oldest).unwrap();
        self.long = None;
    }

    /// Reads a record or a chunk of it, and begins to commit the records before it. Returns `false` if nothing has arrived.
    fn read(&mut self) -> bool {
        if let Some((partition, mut value, length)) = self.long.take() {
            let len = self.consumer.try_rest(&mut self.buffer);
            value.extend_from_slice(&self.buffer[..len.and_then(Result::ok).unwrap_or(0)]);
            match len {
                Some(Ok(0)) => {
                    assert_eq!(value.len(), length);
                    self.values.entry(partition).or_default().push(value);
                }
                // The record was damaged, and is returned again.
                Some(Err(_)) => self.cut += 1,
                _ => self.long = Some((partition, value, length)),
            }
            return len.is_some();
        }
        self.consumer.try_commit();
        match self.consumer.try_item_in(&mut self.buffer) {
            Some(Item::Record(record)) => {
                self.values.entry(record.partition).or_default().push(record.value);
            }
            Some(Item::Long { begin, length }) => {
                self.long = Some((begin.partition, begin.value, length));
            }
            Some(Item::Missed { records }) => self.missed += records,
            Some(Item::Error(cause)) => panic!("{cause}"),
            None => return false,
        }
        true
    }

    fn count(&self) -> usize {
        self.values.values().map(Vec::len).sum()
    }
}

#[test]
fn records_are_read_in_order() {
    let cluster = Cluster::default();
    cluster.create_topic("commands", 1);
    let mut device = device::<2048>(&cluster, Options::new("localhost:9092"));
    let mut reader = Reader::new(&device, 100, Start::Oldest);
    for number in 0..100 {
        while device.kafka.try_send("commands", Record::new(&[number])).is_err() {
            device.step(Duration::from_millis(100));
        }
        if number % 10 == 0 {
            device.step(Duration::from_millis(10));
        }
    }
    while reader.count() < 100 {
        if !reader.read() {
            device.step(Duration::from_millis(100));
        }
        assert!(cluster.now() < Duration::from_secs(60), "{:?}", device.kafka.status());
    }
    assert_eq!(reader.values[&0], (0..100).map(|number| vec![number]).collect::<Vec<_>>());
    assert_eq!(cluster.complaints(), []);
}

#[test]
fn batches_of_all_sizes_are_read_with_all_buffers() {
    let settings = Settings { brokers: 1, ..Settings::default() };
    for seed in 0..300 {
        let mut random = fastrand::Rng::with_seed(seed);
        let cluster = Cluster::new(settings.clone());
        let count = random.i32(1..4);
        cluster.create_topic("commands", count);
        let mut sent = Values::new();
        for _ in 0..random.usize(1..12) {
            let partition = random.i32(0..count);
            let longest = *random.choice(&[1, 10, 100, 500, 3_000]).unwrap();
            let value = |_| (0..random.usize(..=longest)).map(|index| index as u8).collect();
            let count = fastrand::Rng::with_seed(longest as u64).usize(1..20);
            let values: Vec<Vec<u8>> = (0..count).map(value).collect();
            produce(&cluster, "commands", partition, &values, Compression::None);
            sent.entry(partition).or_default().extend(values);
        }
        let mut device = device::<2048>(&cluster, Options::new("localhost:9092"));
        let mut reader = Reader::new(&device, random.usize(20..1_000), Start::Oldest);
        while reader.values != sent {
            if !reader.read() {
                device.step(Duration::from_millis(100));
            }
            assert!(
                cluster.now() < Duration::from_secs(600),
                "{seed}: {} of {sent:?}, {:?}",
                reader.count(),
                device.kafka.status()
            );
        }
        assert_eq!(cluster.complaints(), []);
    }
}

/// The rest of a long record arrives only after the program has read its beginning.
#[test]
fn a_program_that_waits_is_woken_for_each_part_of_a_long_record() {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    cluster.create_topic("commands", 1);
    produce(&cluster, "commands", 0, &[4, 5_000, 5].map(|len| vec![b'x'; len]), Compression::None);
    let mut device = device::<4096>(&cluster, Options::new("localhost:9092"));
    let mut commands = device.kafka.subscribe("commands", Start::Oldest).unwrap();
    let mut program = pin!(async {
        let (mut lengths, mut buffer) = (Vec::new(), [0; 256]);
        while lengths.len() < 3 {
            let mut len = match commands.item_in(&mut buffer).await {
                Item::Record(command) => command.value.len(),
                Item::Long { begin, .. } => begin.value.len(),
                other => panic!("{other:?}"),
            };
            while let piece @ 1.. = commands.rest(&mut buffer).await.unwrap() {
                len += piece;
            }
            lengths.push(len);
        }
        lengths
    });
    let woken = Arc::new(Woken::default());
    let waker = woken.clone().into();
    woken.clone().wake();
    for _ in 0..1_000 {
        if woken.take()
            && let Poll::Ready(lengths) = program.as_mut().poll(&mut Context::from_waker(&waker))
        {
            return assert_eq!(lengths, [4, 5_000, 5]);
        }
        device.step(Duration::from_millis(100));
    }
    panic!("the program was not woken");
}

#[test]
fn a_consumer_of_new_records_gets_no_old_ones() {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    cluster.create_topic("commands", 2);
    produce(&cluster, "commands", 0, &[b"old".to_vec()], Compression::None);
    let mut device = device::<2048>(&cluster, Options::new("localhost:9092"));
    let mut reader = Reader::new(&device, 100, Start::Newest);
    while cluster.now() < Duration::from_secs(3) {
        assert!(!reader.read());
        device.step(Duration::from_secs(1));
    }
    let end = cluster.now() + Duration::from_millis(100);
    produce(&cluster, "commands", 0, &[b"new".to_vec()], Compression::None);
    produce(&cluster, "commands", 1, &[b"newer".to_vec()], Compression::None);
    while reader.count() < 2 {
        if !reader.read() {
            device.step(Duration::from_millis(10));
        }
        // The broker answers as soon as it has records.
        assert!(cluster.now() < end, "{:?}", device.kafka.status());
    }
    assert_eq!(reader.values[&0], [b"new"]);
    assert_eq!(reader.values[&1], [b"newer"]);
}

#[test]
fn partitions_of_a_new_topic_are_read_without_delay() {
    let cluster = Cluster::new(Settings { partitions: 6, ..Settings::default() });
    let options = Options::new("kafka.local:9092");
    let (mut device, mut sender) =
        (device::<4096>(&cluster, options), device::<4096>(&cluster, options));
    // The topic does not exist yet.
    let mut reader = Reader::new(&device, 100, Start::Newest);
    while cluster.now() < Duration::from_secs(4) {
        device.step(Duration::from_millis(10));
    }
    for partition in 0..6 {
        let record = Record { partition: Some(partition), ..Record::new(b"on") };
        sender.kafka.try_send("commands", record).unwrap();
    }
    while reader.count() < 6 {
        sender.step(Duration::from_millis(10));
        if !reader.read() {
            device.step(Duration::from_millis(10));
        }
        assert!(cluster.now() < Duration::from_secs(15), "{:?}", reader.values);
    }
}

#[test]
fn the_number_of_deleted_records_is_told() {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    cluster.create_topic("commands", 1);
    let mut device = device::<2048>(&cluster, Options::new("localhost:9092"));
    let mut reader = Reader::new(&device, 100, Start::Oldest);
    for number in 0..10 {
        produce(&cluster, "commands", 0, &[vec![number]], Compression::None);
    }
    while reader.count() < 3 {
        device.step(Duration::from_secs(1));
        reader.read();
    }
    // Until the program reads them, some that were deleted are still in its memory.
    cluster.delete_records("commands", 0, 10);
    while reader.read() {}
    let left = reader.count() as i64;
    produce(&cluster, "commands", 0, &[vec![10], vec![11]], Compression::None);
    cluster.delete_records("commands", 0, 11);
    while reader.values[&0].last() != Some(&vec![11]) {
        device.step(Duration::from_secs(1));
        reader.read();
        assert!(cluster.now() < Duration::from_secs(60), "{:?}", device.kafka.status());
    }
    assert_eq!((reader.count() as i64, reader.missed as i64), (left + 1, 11 - left));
}

#[test]
fn compressed_batches_are_read_if_there_is_room() {
    let all = [Compression::Gzip, Compression::Snappy, Compression::Lz4, Compression::Zstd];
    for compression in all {
        let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
        cluster.create_topic("commands", 1);
        let values = |len: usize| -> Vec<_> { (0..5).map(|index| vec![index; len]).collect() };
        // Two that fit together, one that waits for room, one that does not fit, and another one.
        let batches = [values(10), values(20), values(150), values(2_000), values(30)];
        for values in &batches {
            produce(&cluster, "commands", 0, values, compression);
        }
        let mut device = device::<4096>(&cluster, Options::new("localhost:9092"));
        let mut reader = Reader::new(&device, 300, Start::Oldest);
        while reader.count() < 20 {
            if !reader.read() {
                device.step(Duration::from_secs(1));
            }
            let status = device.kafka.status();
            assert!(cluster.now() < Duration::from_secs(60), "{} {status:?}", reader.count());
        }
        assert_eq!((reader.count(), reader.missed), (20, 5), "{compression}");
        let [a, b, c, _, e] = batches;
        assert_eq!(reader.values[&0], [a, b, c, e].concat(), "{compression}");
        let cause = newest_cause(device.kafka);
        let Some(Cause::Unreadable(ErrorKind::BufferTooSmall { need })) = cause else {
            panic!("{cause:?}");
        };
        // With the memory that the problem asks for, all of them are read.
        assert!(need < 16_384, "{compression} {need}");
        let options = Options::new("localhost:9092").fetch_max_bytes(need);
        let mut device = self::device::<32_768>(&cluster, options);
        let mut reader = Reader::new(&device, 3_000, Start::Oldest);
        while reader.count() < 25 {
            if !reader.read() {
                device.step(Duration::from_secs(1));
            }
            let status = device.kafka.status();
            assert!(cluster.now() < Duration::from_secs(120), "{} {status:?}", reader.count());
        }
    }
}

/// The bytes may have been damaged on the way, so the client fetches them again.
#[test]
fn a_batch_that_is_damaged_ten_times_is_left_out() {
    for (count, expected) in [(9, (2, 0)), (10, (0, 2))] {
        let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
        cluster.create_topic("commands", 1);
        produce(&cluster, "commands", 0, &[b"on".to_vec(), b"off".to_vec()], Compression::None);
        cluster.plan([Fault { count, ..Fault::at(ApiKey::FETCH, Effect::Corrupt) }]);
        let mut device = device::<2048>(&cluster, Options::new("localhost:9092"));
        let mut reader = Reader::new(&device, 100, Start::Oldest);
        while cluster.now() < Duration::from_secs(600) && reader.count() < 2 && reader.missed == 0 {
            if !reader.read() {
                device.step(Duration::from_secs(1));
            }
        }
        assert_eq!((reader.count(), reader.missed), expected, "{:?}", device.kafka.status());
    }
}

/// Returns `true` if all values were found in their order. With `may_repeat`, some can follow again after others.
fn is_all(found: &Values, sent: &Values, may_repeat: bool) -> Result<bool, String> {
    let mut is_all = true;
    for (partition, sent) in sent {
        let mut next = 0;
        for value in found.get(partition).into_iter().flatten() {
            if sent.get(next) != Some(value) {
                let index = sent[..next].iter().position(|earlier| earlier == value);
                let text = || String::from_utf8_lossy(value).into_owned();
                next = index.filter(|_| may_repeat).ok_or_else(|| {
                    format!("{} instead of {next} in {partition}, or {index:?}", text())
                })?;
            }
            next += 1;
        }
        is_all &= next == sent.len();
    }
    Ok(is_all)
}

/// Sends records to several partitions and reads them, while things go wrong.
fn life(seed: u64, faults: Vec<Fault>) -> Result<(), String> {
    let mut random = fastrand::Rng::with_seed(seed);
    let cluster = Cluster::default();
    let partitions = random.i32(1..4);
    cluster.create_topic("commands", partitions);
    let address = *random.choice(&["localhost:9092", "kafka.local:9092"]).unwrap();
    let options = Options::new(address).seed(seed as u32);
    let mut sender = device::<4096>(&cluster, options.client_id("sender"));
    let size = random.u8(0..3);
    let start = || match size {
        0 => device::<1024>(&cluster, options),
        1 => device::<2048>(&cluster, options),
        _ => device::<8192>(&cluster, options),
    };
    let (mut device, mut disk) = (start(), random.bool().then(Disk::default));
    let mut reader = Reader::new(&device, random.usize(20..600), Start::Oldest);
    cluster.plan(faults);
    let (mut sent, mut count) = (Values::new(), 0);
    let longest = *random.choice(&[5, 50, 500]).unwrap();
    let pause = *random.choice(&[0, 10, 1_000, 5_000]).unwrap();
    let end = Duration::from_secs(3_600);
    // After a loss of power, records are read again that the store does not know about. A batch that is larger than the memory
    // is read before its checksum is known.
    let may_repeat =
        disk.is_some() || cluster.faults().iter().any(|fault| fault.effect == Effect::Corrupt);
    while count < 100 || !is_all(&reader.values, &sent, may_repeat)? {
        if let Some(disk) = &mut disk {
            block_on(device.steps.keep(disk));
            if cluster.now() < Duration::from_secs(300) && random.u16(0..1_000) == 0 {
                // Its power fails.
                disk.restart(&mut random);
                device = start();
                reader.restart(&device);
                continue;
            }
        }
        if count < 100 && random.u8(0..10) > 0 {
            let mut value = count.to_string().into_bytes();
            value.resize(value.len().max(random.usize(0..longest)), b'.');
            let partition = random.i32(0..partitions);
            let record = Record { partition: Some(partition), ..Record::new(&value) };
            if sender.kafka.try_send("commands", record).is_ok() {
                sent.entry(partition).or_default().push(value);
                count += 1;
            }
        }
        sender.step(Duration::from_millis(random.u64(0..20)));
        // The program does something else at times.
        if random.u8(0..20) > 0 || !reader.read() {
            device.step(Duration::from_millis(random.u64(0..100)));
        } else if random.u8(0..20) == 0 {
            let back = cluster.now() + Duration::from_millis(pause);
            while cluster.now() < back {
                device.step(back - cluster.now());
            }
        }
        if cluster.now() > end {
            let (found, status, cut) = (reader.count(), device.kafka.status(), reader.cut);
            return Err(format!("{found} of {count}, {cut} cut, {status:?}"));
        }
        if reader.missed > 0 {
            return Err(format!("{} missed", reader.missed));
        }
    }
    let complaints = cluster.complaints();
    if complaints.is_empty() { Ok(()) } else { Err(format!("{complaints:?}")) }
}

#[test]
fn records_are_read_despite_faults() {
    seeds::live(|seed| life(seed, Fault::of_seed(seed)));
}
