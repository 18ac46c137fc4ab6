//! The codec's `NoFlush` on embassy-net. This test is here because the codec's tests do not have that stack.

use embassy_futures::join::join;
use embassy_futures::select::select;
use embassy_futures::yield_now;
use embassy_net::tcp::TcpSocket;
use embedded_io_async::{Read, Write};
use kafka_codec::api::heartbeat::HeartbeatRequest;
use kafka_codec::session::io::NoFlush;
use kafka_codec::{AsyncConnection, Pinned};
use std::net::Ipv4Addr;
use test_support::embassy_link;

const HEARTBEAT: Pinned<HeartbeatRequest<'_>, 0> = Pinned::NEWEST;
const REQUEST_LEN: usize = 22;

/// Lets both stacks run until they have nothing left to do.
async fn settle() {
    for _ in 0..20 {
        yield_now().await;
    }
}

/// Sends four requests before it reads their responses.
async fn pipeline(socket: impl Read + Write) {
    let [incoming, outgoing] = &mut [[0; 64]; 2];
    let (mut kafka, mut sent) = (AsyncConnection::new(socket, "", incoming, outgoing), vec![]);
    for _ in 0..4 {
        sent.push(kafka.send_pinned(HEARTBEAT, &HeartbeatRequest::default()).await.unwrap());
        yield_now().await;
    }
    kafka.receive(sent[0]).await.unwrap();
}

/// Returns the number of requests that reach the broker before any of its segments reaches the client.
fn requests_in_first_round_trip(client: impl AsyncFnOnce(TcpSocket<'_>)) -> usize {
    let mut arrived = 0;
    // The broker is on the stack whose segments the test can drop.
    embassy_link::run(async |broker, device, from_broker| {
        let [a, b, c, d] = &mut [[0; 1_024]; 4];
        let (mut broker, mut device) = (TcpSocket::new(broker, a, b), TcpSocket::new(device, c, d));
        let address = (Ipv4Addr::new(192, 0, 2, 1), 9092);
        assert_eq!(join(broker.accept(9092), device.connect(address)).await, (Ok(()), Ok(())));
        device.set_nagle_enabled(false);
        from_broker.unrouted.set(Some(4));
        select(client(device), settle()).await;
        arrived = broker.recv_queue();
    });
    arrived / REQUEST_LEN
}

#[test]
fn four_pipelined_requests_take_one_round_trip() {
    assert_eq!(requests_in_first_round_trip(async |socket| pipeline(socket).await), 1);
    assert_eq!(requests_in_first_round_trip(async |socket| pipeline(NoFlush(socket)).await), 4);
}
