//! The compressed batches of `host::Client`.

use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
use kafka_codec::record::RecordBatch;
use kafka_codec::{ApiKey, Array, Connection};
use kafka_edge::{Compression, Options, Record, host};
use kafka_sim::{Settings, serve};
use std::net::{TcpListener, TcpStream};
use std::thread;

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
