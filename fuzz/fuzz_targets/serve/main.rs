//! `Gateway::serve` runs between clients and brokers, in virtual time. The input decides on the settings, the frames of both
//! peers, and the size, delay and failure of each read and write. Two gateways share a site, and each serves two clients in turn.
//! Either of these can be a program that merges clients.
//!
//! Whatever happens, `serve` has to return, keep requests and responses in order, and uphold the filter. It may report a normal
//! close only if the broker has read all requests. If no fault was drawn, each request has to pass and get its response.
#![no_main]

mod broker;
mod choices;
mod client;
#[path = "../../../tests/codec/gateway/java.rs"]
mod java;
mod merger;
mod socket;
mod world;

use broker::Uplink;
use client::Client;
use embedded_io_async::ErrorKind;
use kafka_codec::frame::{self, RequestIds};
use kafka_codec::gateway::{End, Gateway, StopReason};
use kafka_codec::{ApiKey, api};
use kafka_codec_fuzz::gateway::{View, allows};
use libfuzzer_sys::fuzz_target;
use merger::{Merged, Merger};
use socket::Socket;
use world::{HOST, PASSWORD, PORTS, World};

/// The most requests in flight on one connection.
const IN_FLIGHT: usize = 3;
/// The end of a client that closes a while after a lone ApiVersions request.
const GAVE_UP: End = End::Client(ErrorKind::ConnectionAborted);

fuzz_target!(|input: &[u8]| {
    let world = World::new(input);
    world.run(embassy_futures::join::join(serve_clients(&world), serve_clients(&world)));
});

async fn serve_clients(world: &World) {
    let len = if world.choices.fault() { 48..1_024 } else { 2_048..4_096 };
    let mut buffer = vec![0xa5; world.choices.within(len)];
    let mut gateway = Gateway::<IN_FLIGHT>::new(api::find_api, HOST, &mut buffer);
    if world.is_filtered {
        gateway = gateway.only_topics(&allows);
    }
    for _ in 0..2 {
        let is_merged = world.choices.flag();
        let mut client = Client::new(world, is_merged);
        let mut uplink = Uplink::new(world);
        let port = world.choices.one_of(PORTS);
        let end;
        if is_merged {
            let merger = &Merger::new(world, &client);
            let merged = Merged { merger, socket: Socket::new(world, &mut client) };
            end = gateway.serve(merged, port, &mut uplink, merger).await;
            merger.check(&uplink, end);
        } else {
            end = gateway.serve(Socket::new(world, &mut client), port, &mut uplink, world).await;
            check_responses(world, &client, &uplink);
        }
        check(world, &client, &uplink, end);
        if !world.choices.has_faults() {
            check_progress(world, &client, &uplink, end, is_merged);
            uplink.check_route(port);
        }
    }
}

/// Checks what holds despite any fault.
fn check(world: &World, client: &Client, uplink: &Uplink<'_>, end: End) {
    let arrived: Vec<_> = uplink.client_requests().map(ids).collect();
    let sent: Vec<_> = client.requests.iter().map(|request| ids(&request[4..])).collect();
    assert!(sent.starts_with(&arrived), "{sent:?} have arrived as {arrived:?}");
    // A broker can pretend to have read a request by responding to it in advance.
    if end == End::Closed && !uplink.has_lied {
        assert_eq!(arrived, sent, "a normal close has lost requests");
    }

    for request in uplink.client_requests() {
        let topics = java::topics(request).expect("Java can read each request that passes");
        assert!(!world.is_filtered || !topics.break_filter(allows), "{topics:?}");
        assert!(!world.is_filtered || !topics.break_id_filter(allows), "{topics:?}");
    }
    assert!(!client.received.windows(PASSWORD.len()).any(|bytes| bytes == PASSWORD.as_bytes()));
}

/// Checks the responses of a client that has the connection to itself.
fn check_responses(world: &World, client: &Client, uplink: &Uplink<'_>) {
    let mut responses = frames(&client.received);
    let due = uplink.client_requests().filter(|request| is_answered(request));
    for (request, response) in due.zip(&mut responses) {
        check_response(world, request, response);
    }
    assert!(responses.next().is_none() || uplink.has_lied, "a response has no request");
    for (arrived, sent) in uplink.client_requests().zip(&client.requests) {
        assert_eq!(is_answered(arrived), is_answered(&sent[4..]), "the acks have changed");
    }
}

fn check_response(world: &World, request: &[u8], response: &[u8]) {
    let view = View { host: HOST, ports: PORTS, is_filtered: world.is_filtered };
    view.check_response(ids(request), java::topics(request).unwrap().names.is_empty(), response);
}

/// Checks that a client is served if nothing fails.
fn check_progress(world: &World, client: &Client, uplink: &Uplink<'_>, end: End, is_merged: bool) {
    if end == GAVE_UP {
        // Each of the merged clients can have sent one.
        assert!(client.requests.len() == 1 || is_merged, "requests were abandoned");
        let mut apis = client.requests.iter().map(|request| ids(&request[4..]).api_key);
        return assert!(apis.all(|api| api == ApiKey::API_VERSIONS), "requests were abandoned");
    }
    // A login does not complete at the wrong broker.
    let last = uplink.client_requests().last().map(|request| ids(request).api_key);
    let withheld = usize::from(end == End::WrongBroker && last == Some(ApiKey::SASL_AUTHENTICATE));
    let arrived = &client.requests[..uplink.client_requests().count()];
    let due = arrived.iter().filter(|request| is_answered(&request[4..]));
    assert_eq!(
        frames(&client.received).count() + withheld,
        due.count(),
        "a response is missing: {end}"
    );
    let logs_in = |request| ids(request).api_key == ApiKey::SASL_HANDSHAKE;
    match end {
        End::Closed | End::Idle => {
            assert_eq!(uplink.client_requests().count(), client.requests.len(), "{end}")
        }
        End::Stopped(stop) if world.is_filtered && stop.reason == StopReason::ForbiddenId => {
            let refused = java::topics(&client.requests[arrived.len()][4..]).unwrap();
            assert!(refused.break_id_filter(allows), "{refused:?}");
        }
        End::Stopped(stop) if world.is_filtered => assert!(
            matches!(stop.reason, StopReason::ForbiddenTopic | StopReason::UnknownTag(_)),
            "{end}"
        ),
        // A client's own login cannot move to the right broker.
        End::WrongBroker if uplink.client_requests().any(logs_in) => {}
        _ => panic!("without a fault, {end}"),
    }
}

fn is_answered(request: &[u8]) -> bool {
    java::topics(request).expect("Java can read each request that passes").is_answered
}

fn ids(request: &[u8]) -> RequestIds {
    RequestIds::of(request).expect("a request has its ids")
}

/// Returns the complete frames of a stream, without their sizes.
fn frames(mut stream: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || frame::next(&mut stream, u32::MAX).expect("a valid size"))
}

fn with_size(header: &[u8], body: &[u8]) -> Vec<u8> {
    [&((header.len() + body.len()) as u32).to_be_bytes(), header, body].concat()
}
