//! Compressed batches against a simulated cluster.

use crate::device::Device;
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
use kafka_codec::record::RecordBatch;
use kafka_codec::{ApiKey, Array, Connection, ErrorCode};
use kafka_edge::{Compression, Config, Memory, Options, Record, host};
use kafka_sim::{Cluster, Effect, Fault, Settings, serve};
use std::net::{TcpListener, TcpStream};
use std::thread;
use std::time::Duration;

/// Sends these values. Returns the number of bytes that this took.
fn send(cluster: &Cluster, compression: Compression, values: &[Vec<u8>]) -> usize {
    cluster.create_topic("readings", 1);
    let mut memory: Memory<8192> = Memory::new();
    let config = Config { compression, ..Config::new("localhost:9092") };
    let mut device = Device::new(cluster, &mut memory, config);
    let mut left = values.iter().peekable();
    while left.peek().is_some() || device.kafka.report().waiting() > 0 {
        while let Some(value) = left.peek()
            && device.kafka.try_send("readings", Record::new(value)).is_ok()
        {
            left.next();
        }
        device.step(Duration::from_secs(1));
        assert!(cluster.now() < Duration::from_secs(600), "{:?}", device.kafka.report());
    }
    assert_eq!(cluster.values("readings", 0), values);
    assert_eq!(cluster.complaints(), []);
    device.sent
}

fn readings() -> Vec<Vec<u8>> {
    let text = |number| format!("{{\"sensor\":\"cellar\",\"temperature\":{}}}", number % 30);
    (0..2_000).map(|number| text(number).into_bytes()).collect()
}

#[test]
fn compressed_batches_take_fewer_bytes() {
    let plain = send(&Cluster::default(), Compression::NONE, &readings());
    for codec in [Compression::LZ4, Compression::SNAPPY, Compression::GZIP, Compression::ZSTD] {
        let compressed = send(&Cluster::default(), codec, &readings());
        assert!(compressed < plain / 2, "{codec:?}: {compressed} of {plain} bytes");
    }
}

#[test]
fn values_of_any_size_and_content_arrive() {
    let mut random = fastrand::Rng::with_seed(7);
    // The largest record that the client takes fills a message, so there is no room for a compressed copy.
    let sizes = [0, 1, 100, 900, 1_000, 1_100, 1_500, 1_900, 10, 1_900];
    let mut values: Vec<Vec<u8>> = sizes.iter().map(|size| vec![b'a'; *size]).collect();
    values.extend(sizes.iter().map(|size| (0..*size).map(|_| random.u8(..)).collect()));
    for codec in [Compression::LZ4, Compression::SNAPPY, Compression::GZIP, Compression::ZSTD] {
        send(&Cluster::default(), codec, &values);
    }
}

#[test]
fn a_host_compresses_records_of_any_size_unless_they_would_grow() {
    let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let settings =
        Settings { brokers: 1, partitions: 1, port: address.port(), ..Settings::default() };
    thread::spawn(|| serve(settings).unwrap());
    while TcpStream::connect(address).is_err() {
        thread::yield_now();
    }
    let (address, mut random) = (address.to_string(), fastrand::Rng::with_seed(7));
    let noise: Vec<_> = (0..1_040_000).map(|_| random.u8(..)).collect();
    // No codec can shrink this to less than a quarter.
    let text: Vec<_> =
        noise.chunks(64).flat_map(|part| [&part[..16], &[b' '; 48]].concat()).collect();
    let mut offset = 0;
    for compression in [Compression::LZ4, Compression::SNAPPY, Compression::GZIP, Compression::ZSTD]
    {
        let kafka = host::Client::builder(Options::new(&address).compression(compression)).start();
        let values = [2_000, 900_000, 1_040_000].map(|len| (&text[..len], len / 2));
        for (value, most) in values.into_iter().chain([(&noise[..], noise.len() + 80)]) {
            kafka.send("readings", Record::new(value)).unwrap();
            assert_eq!(kafka.flush().refused, 0);
            let batch = fetch_batch(&address, offset);
            assert!(batch.len() <= most, "{compression:?}: {} of {}", batch.len(), value.len());
            let mut plain = vec![0; value.len() + 80];
            let len = RecordBatch::decode(&batch).unwrap().decompress_into(&mut plain).unwrap();
            // The count of headers follows the value.
            assert!(plain[..len - 1].ends_with(value), "{compression:?}");
            offset += 1;
        }
    }
}

/// Returns the last batch of the topic, which starts at `offset`, as the broker has it.
fn fetch_batch(address: &str, offset: i64) -> Vec<u8> {
    let (mut incoming, mut outgoing) = (vec![0; 2 << 20], [0; 200]);
    let mut connection = Connection::connect(address, "me", &mut incoming, &mut outgoing).unwrap();
    // Later versions need the id of the topic.
    connection.versions_mut().set(ApiKey::FETCH, 12, 12);
    let partitions = Array::Items(&[FetchPartition::new(0, offset)]);
    let topics =
        Array::Items(&[FetchTopic { topic: "readings", partitions, ..Default::default() }]);
    let response = connection.call(&FetchRequest::new(topics, 2 << 20)).unwrap();
    response.only().unwrap().records.unwrap().0.to_vec()
}

#[test]
fn a_broker_without_the_codec_gets_plain_batches() {
    let cluster = Cluster::default();
    let refuse = Effect::Refuse(ErrorCode::UnsupportedCompressionType);
    cluster.plan([Fault::at(ApiKey::PRODUCE, refuse)]);
    let plain = send(&Cluster::default(), Compression::NONE, &readings());
    let refused = send(&cluster, Compression::LZ4, &readings());
    assert!(refused >= plain, "{refused} of {plain} bytes");
}

#[test]
fn compressed_batches_arrive_once_despite_faults() {
    for seed in 0..100 {
        let cluster = Cluster::default();
        cluster.plan(Fault::of_seed(seed));
        send(&cluster, Compression::LZ4, &readings()[..400]);
    }
}
