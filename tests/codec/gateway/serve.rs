//! `Gateway::serve` between scripted clients and imitated brokers, in virtual time.

mod broker;
mod ends;
mod logins;
mod merging;
mod routing;
mod search;
mod slow_link;
mod world;
mod writes;

use super::link::frames;
use super::*;
use kafka_codec::ApiKey;
use kafka_codec::api::api_versions::ApiVersionsRequest;
use kafka_codec::gateway::End;
use world::{Client, FIRST, Served, World};

fn api_versions() -> Vec<u8> {
    encode(3, 0, &ApiVersionsRequest::default())
}

fn record(acks: i16) -> Vec<u8> {
    produce(9, 0, acks, &["plant.a"], 10)
}

/// Returns the id and the port of each broker that a new client of the first port is told.
fn ports(world: &World) -> Vec<(i32, u16)> {
    let served = world.serve(FIRST, Client::sending([api_versions(), metadata_request(12)]));
    assert_eq!(served.end, End::Closed);
    ports_in(&served, 1)
}

/// Returns the id and the port of each broker in a Metadata response of version 12.
fn ports_in(served: &Served, index: usize) -> Vec<(i32, u16)> {
    let frame = with_size(&[frames(&served.received)[index]]);
    let response = MetadataResponse::decode(12, body_of::<MetadataResponse>(12, &frame)).unwrap();
    assert!(response.brokers.iter().all(|broker| broker.host == HOST));
    response.brokers.iter().map(|broker| (broker.node_id, broker.port as u16)).collect()
}

/// Sends a record as most clients do, and returns the id of the broker that has stored it.
fn store_through(world: &World, port: u16) -> i32 {
    let served = world.serve(port, Client::sending([api_versions(), record(1)]));
    assert_eq!((served.end, frames(&served.received).len()), (End::Closed, 2));
    let [id] = world.take_stored()[..] else { panic!("not one record") };
    id
}
