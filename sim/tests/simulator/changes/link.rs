//! The link between clients and the cluster, and the traffic on it.

use super::*;
use kafka_codec::ApiKey;
use kafka_sim::Link;
use std::io::{self, ErrorKind, Read, Write};

/// A frame with ApiVersions v0.
const REQUEST: [u8; 14] = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0, 0];

/// Returns a cluster whose only delays are those of `link`.
fn behind(link: Link) -> Cluster {
    let cluster = Cluster::new(Settings { latency: Duration::ZERO, ..Settings::default() });
    cluster.set_link(link);
    cluster
}

/// Reads a response, and returns its size with that of the length prefix.
fn receive(stream: &mut Stream) -> Result<u64, ErrorKind> {
    let mut size = [0; 4];
    stream.read_exact(&mut size).map_err(|error| error.kind())?;
    let mut body = stream.take(u32::from_be_bytes(size).into());
    Ok(4 + io::copy(&mut body, &mut io::sink()).unwrap())
}

fn call(stream: &mut Stream) -> Result<u64, ErrorKind> {
    stream.write_all(&REQUEST).unwrap();
    receive(stream)
}

#[test]
fn the_handshake_a_request_and_a_refusal_each_take_a_round_trip() {
    let cluster = behind(Link::default().round_trip(SECOND));
    let mut stream = dial(&cluster, 1);
    assert_eq!(cluster.now(), Duration::ZERO);
    for seconds in [2, 3] {
        call(&mut stream).unwrap();
        assert_eq!(cluster.now(), seconds * SECOND);
    }
    assert!(cluster.try_connect("nowhere:1").is_err());
    assert_eq!(cluster.now(), 3 * SECOND);
    assert!(cluster.connect("nowhere:1").is_err());
    assert_eq!(cluster.now(), 4 * SECOND);
}

#[test]
fn connections_share_the_bandwidth() {
    let cluster = behind(Link::default().bandwidth(10));
    let mut streams = [dial(&cluster, 1), dial(&cluster, 2)];
    let len = call(&mut streams[0]).unwrap();
    let alone = cluster.now();
    assert_eq!(alone, Duration::from_millis(100 * (REQUEST.len() as u64 + len)));
    streams.iter_mut().for_each(|stream| stream.write_all(&REQUEST).unwrap());
    // They take turns, so even the first response takes about twice as long.
    receive(&mut streams[0]).unwrap();
    assert!((cluster.now() - alone).abs_diff(2 * alone) < 2 * SECOND, "{:?}", cluster.now());
}

#[test]
fn a_nat_silently_drops_a_connection_after_its_timeout() {
    let cluster = behind(Link::default().nat_timeout(100 * SECOND));
    let mut stream = dial(&cluster, 1);
    let errors = [99, 99, 100].map(|seconds| {
        cluster.advance(seconds * SECOND);
        call(&mut stream).err()
    });
    assert_eq!(errors, [None, None, Some(ErrorKind::TimedOut)]);
    // The client does not see the broker close it either, and is not blamed.
    cluster.advance(DAY);
    assert!(!stream.is_readable());
    assert_eq!((cluster.requests(ApiKey::API_VERSIONS), cluster.complaints()), (2, vec![]));
}

#[test]
fn connections_stay_dead_after_an_outage() {
    let cluster = behind(Link::default().round_trip(2 * SECOND));
    let mut old = dial(&cluster, 1);
    old.write_all(&REQUEST).unwrap();
    cluster.advance(3 * SECOND);
    cluster.set_online(false);
    assert_eq!(
        cluster.connect("localhost:9092").unwrap_err().kind(),
        ErrorKind::NetworkUnreachable
    );
    cluster.set_online(true);
    assert_eq!(call(&mut old), Err(ErrorKind::TimedOut));
    assert_eq!(cluster.requests(ApiKey::API_VERSIONS), 1);
    assert!(call(&mut dial(&cluster, 1)).is_ok());
}

#[test]
fn next_event_leads_to_the_arrival_of_a_response() {
    let cluster = behind(Link::default().round_trip(2 * SECOND));
    let (mut stream, mut seconds) = (dial(&cluster, 1), vec![]);
    stream.write_all(&REQUEST).unwrap();
    while !stream.is_readable() {
        cluster.advance(cluster.next_event() - cluster.now());
        seconds.push(cluster.now().as_secs());
    }
    // The handshake ends, the request arrives, and the response arrives.
    assert_eq!(seconds, [2, 3, 4]);
}

#[test]
fn traffic_counts_connections_requests_and_bytes() {
    let cluster = cluster();
    let mut stream = dial(&cluster, 1);
    let len = call(&mut stream).unwrap();
    drop(dial(&cluster, 2));
    cluster.set_online(false);
    cluster.connect("localhost:9092").unwrap_err();
    stream.write_all(&REQUEST).unwrap();
    let traffic = cluster.traffic();
    assert_eq!(
        (traffic.connections, traffic.open_connections, traffic.refused_connections),
        (2, 1, 1)
    );
    assert_eq!((traffic.requests, traffic.bytes_sent, traffic.bytes_received), (1, 28, len));
}
