//! Compressed batches against a simulated cluster.

#[cfg(feature = "std")]
mod host;

use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::{Compression, Memory, Options, Record};
use kafka_sim::{Cluster, Effect, Fault};
use std::time::Duration;
use test_support::device::Device;

/// Sends these values. Returns the number of bytes that this took.
fn send(cluster: &Cluster, compression: Compression, values: &[Vec<u8>]) -> usize {
    cluster.create_topic("readings", 1);
    let mut memory: Memory<8192> = Memory::new();
    let options = Options::new("localhost:9092").compression(compression);
    let mut device = Device::new(cluster, &mut memory, options);
    let mut left = values.iter().peekable();
    while left.peek().is_some() || device.kafka.status().waiting() > 0 {
        while let Some(value) = left.peek()
            && device.kafka.try_send("readings", Record::new(value)).is_ok()
        {
            left.next();
        }
        device.step(Duration::from_secs(1));
        assert!(cluster.now() < Duration::from_secs(600), "{:?}", device.kafka.status());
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
