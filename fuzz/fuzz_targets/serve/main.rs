//! `Gateway::serve` runs between clients and brokers, in virtual time. The input decides on the settings, the frames of both
//! peers, and the size, delay and failure of each read and write. Two gateways share a site, and each serves two clients in turn.
//!
//! Whatever happens, `serve` has to return, keep requests and responses in order, and uphold the filter. It may report a normal
//! close only if the broker has read all requests. If no fault was drawn, each request has to pass and get its response.
#![no_main]

mod broker;
mod choices;
mod client;
#[path = "../../../tests/codec/gateway/java.rs"]
mod java;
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
use socket::Socket;
use world::{HOST, PASSWORD, PORTS, World};

fuzz_target!(|input: &[u8]| {
    let world = World::new(input);
    world.run(embassy_futures::join::join(serve_clients(&world), serve_clients(&world)));
});

async fn serve_clients(world: &World) {
    let len = if world.choices.fault() { 48..1_024 } else { 2_048..4_096 };
    let mut buffer = vec![0xa5; world.choices.within(len)];
    let mut gateway = Gateway::<3>::new(api::latest::find_api, HOST, &mut buffer);
    if world.is_filtered {
        gateway = gateway.only_topics(&allows);
    }
    for _ in 0..2 {
        let mut client = Client::new(world);
        let mut uplink = Uplink::new(world);
        let port = world.choices.one_of(PORTS);
        let end = gateway.serve(Socket::new(world, &mut client), port, &mut uplink, world).await;
        check(world, &client, &uplink, end);
        if !world.choices.has_faults() {
            check_progress(world, &client, &uplink, end);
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

    let mut responses = frames(&client.received);
    for request in uplink.client_requests() {
        let topics = java::topics(request).expect("Java can read each request that passes");
        assert!(!world.is_filtered || !topics.break_filter(allows), "{topics:?}");
        if let Some(response) = topics.is_answered.then(|| responses.next()).flatten() {
            let view = View { host: HOST, ports: PORTS, is_filtered: world.is_filtered };
            view.check_response(ids(request), topics.names.is_empty(), response);
        }
    }
    assert!(responses.next().is_none() || uplink.has_lied, "a response has no request");
    assert!(!client.received.windows(PASSWORD.len()).any(|bytes| bytes == PASSWORD.as_bytes()));
}

/// Checks that a client is served if nothing fails.
fn check_progress(world: &World, client: &Client, uplink: &Uplink<'_>, end: End) {
    // A client that closes a while after a lone ApiVersions request has given up.
    if end == End::Client(ErrorKind::ConnectionAborted) {
        let [request] = &client.requests[..] else { panic!("requests were abandoned") };
        return assert_eq!(ids(&request[4..]).api_key, ApiKey::API_VERSIONS);
    }
    // A login does not complete at the wrong broker.
    let last = uplink.client_requests().last().map(|request| ids(request).api_key);
    let withheld = usize::from(end == End::WrongBroker && last == Some(ApiKey::SASL_AUTHENTICATE));
    let due = uplink.client_requests().filter(|request| java::topics(request).unwrap().is_answered);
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
        End::Stopped(stop) if world.is_filtered => assert!(
            matches!(stop.reason, StopReason::ForbiddenTopic | StopReason::UnknownTag(_)),
            "{end}"
        ),
        // A client's own login cannot move to the right broker.
        End::WrongBroker if uplink.client_requests().any(logs_in) => {}
        _ => panic!("without a fault, {end}"),
    }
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
