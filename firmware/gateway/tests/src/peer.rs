//! A client that sends exactly the frames of a case. All of them have the same correlation id.

use crate::clock::now;
use crate::cloud::{DOWN, UP};
use crate::network::{ENTRANCE, address};
use crate::site::{Site, leak};
use embassy_net::Stack;
use embassy_net::tcp::TcpSocket;
use embedded_io_async::{Read, Write};
use kafka_codec::api::api_versions::ApiVersionsRequest;
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchResponse, FetchTopic};
use kafka_codec::api::produce::{
    PartitionProduceData, ProduceRequest, ProduceResponse, TopicProduceData,
};
use kafka_codec::frame::{RequestHeader, encode_request};
use kafka_codec::record::{BatchOptions, Batches, Record, encode_batch};
use kafka_codec::{Message, Records};

/// The id that the gateway's own requests have too.
const CORRELATION_ID: i32 = 0;
const PRODUCE_VERSION: i16 = 7;
const FETCH_VERSION: i16 = 11;

pub struct Peer(pub TcpSocket<'static>);

impl Peer {
    /// Connects a new node to a port.
    pub async fn new(site: &'static Site, port: u16) -> Self {
        Self::connect(site.add_node::<2>(), port).await
    }

    pub async fn connect(node: Stack<'static>, port: u16) -> Self {
        let mut socket = TcpSocket::new(node, leak([0; 4_096]), leak([0; 32_768]));
        socket.set_nagle_enabled(false);
        socket.connect((address(ENTRANCE), port)).await.unwrap();
        Self(socket)
    }

    pub async fn send(&mut self, bytes: &[u8]) -> Option<()> {
        self.0.write_all(bytes).await.ok()
    }

    /// Returns the body of the next response, or `None` if the connection ends.
    pub async fn receive(&mut self) -> Option<Vec<u8>> {
        receive(&mut self.0).await
    }

    pub async fn ask(&mut self, request: &[u8]) -> Option<Vec<u8>> {
        self.send(request).await?;
        self.receive().await
    }

    /// Fetches the first `count` records of [`DOWN`].
    pub async fn read_backlog(&mut self, count: i64) {
        let mut offset = 0;
        while offset < count {
            offset += self.count_fetched(DOWN, offset).await;
        }
    }

    /// Fetches from the first partition of `topic`, and returns the number of batches.
    pub async fn count_fetched(&mut self, topic: &str, offset: i64) -> i64 {
        let body = self.ask(&fetch(topic, 0, offset, 500)).await.unwrap();
        assert!(body.len() < 17_000);
        let partition = FetchResponse::decode(FETCH_VERSION, &body).unwrap().only().unwrap();
        Batches::new(partition.records.unwrap().0).flatten().count() as i64
    }

    pub async fn reset(mut self) {
        self.0.abort();
        _ = self.0.flush().await;
    }
}

pub async fn receive(socket: &mut impl Read) -> Option<Vec<u8>> {
    let mut size = [0; 4];
    socket.read_exact(&mut size).await.ok()?;
    let mut frame = vec![0; u32::from_be_bytes(size) as usize];
    socket.read_exact(&mut frame).await.ok()?;
    Some(frame.strip_prefix(&CORRELATION_ID.to_be_bytes()).expect("the correlation id").into())
}

pub fn frame<'a, M: Message<'a>>(version: i16, request: &M) -> Vec<u8> {
    let header = RequestHeader::of(&M::SCHEMA, version, CORRELATION_ID, Some("peer"));
    encode_request(&header, request, &mut vec![0; 64 + request.encoded_len(version).unwrap()])
        .unwrap()
        .into()
}

pub fn api_versions() -> Vec<u8> {
    frame(0, &ApiVersionsRequest::default())
}

pub fn produce(topic: &str, partition: i32, acks: i16, value: &[u8]) -> Vec<u8> {
    let (record, buffer) =
        (Record { value: Some(value), ..Default::default() }, &mut vec![0; 128 + value.len()]);
    let len = encode_batch(BatchOptions::default(), [record], buffer).unwrap();
    let records = Some(Records(&buffer[..len]));
    let partitions = [PartitionProduceData { index: partition, records, ..Default::default() }];
    let topics = [TopicProduceData {
        name: topic,
        partition_data: (&partitions).into(),
        ..Default::default()
    }];
    frame(
        PRODUCE_VERSION,
        &ProduceRequest {
            acks,
            timeout_ms: 30_000,
            topic_data: (&topics).into(),
            ..Default::default()
        },
    )
}

/// Returns the offset in a response to [`produce`], unless it has an error.
pub fn offset_in(response: &[u8]) -> Option<i64> {
    Some(ProduceResponse::decode(PRODUCE_VERSION, response).unwrap().only().ok()?.base_offset)
}

pub fn fetch(topic: &str, partition: i32, offset: i64, max_wait_ms: i32) -> Vec<u8> {
    let partitions = [FetchPartition::new(partition, offset)];
    let topics = [FetchTopic { topic, partitions: (&partitions).into(), ..Default::default() }];
    frame(
        FETCH_VERSION,
        &FetchRequest { max_wait_ms, min_bytes: 1, topics: (&topics).into(), ..Default::default() },
    )
}

/// Returns the bytes a second of a large request on an open connection.
pub async fn upload_rate(site: &'static Site) -> u64 {
    let mut peer = Peer::new(site, site.port_of(UP, 0)).await;
    peer.ask(&produce(UP, 0, 1, b"first")).await.expect("the connection has ended");
    let (start, request) = (now(), produce(UP, 0, 1, &vec![0; 300_000]));
    assert_eq!(offset_in(&peer.ask(&request).await.expect("the connection has ended")), Some(1));
    1_000 * request.len() as u64 / (now() - start)
}

/// Returns the bytes a second of a large fetched batch on an open connection.
pub async fn download_rate(site: &'static Site) -> u64 {
    let mut peer = Peer::new(site, site.port_of(UP, 0)).await;
    peer.ask(&produce(UP, 0, 1, b"first")).await.expect("the connection has ended");
    site.cluster.append(UP, 0, None, &vec![0; 300_000]);
    let start = now();
    let response = peer.ask(&fetch(UP, 0, 1, 0)).await.expect("the connection has ended");
    assert!(response.len() > 300_000);
    1_000 * response.len() as u64 / (now() - start)
}
