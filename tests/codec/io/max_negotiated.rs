//! A connection chooses no version above a request's `max_negotiated`, unless the program pins it.

use super::server::{Server, kind};
use kafka_codec::define::{since, versions};
use kafka_codec::schema::Versions;
use kafka_codec::session::Session;
use kafka_codec::{ApiKey, Connection, ErrorKind, Message, Pinned, Request, SessionFault, compose};
use std::ops::RangeInclusive;

kafka_codec::message! {
    #[api(55, Request, response = SiteResponse,
        versions = 0..=3, flexible = 2.., max_negotiated = 2)]
    pub struct SiteRequest<'a> {
        pub zone: &'a str = since(3),
        pub hint: &'a str = since(3).ignorable(),
    }
}
kafka_codec::message! {
    #[api(55, Response, versions = 0..=3, flexible = 2..)]
    pub struct SiteResponse<'a> {
        pub name: &'a str = versions(0, 2).ignorable(),
        pub id: i32 = since(3).ignorable(),
    }
}
kafka_codec::message! {
    #[api(55, Request, versions = 0..=3, unstable = 2..=3, max_negotiated = 2)]
    pub struct UnstableRequest<'a> {}
}

const KEY: ApiKey = SiteRequest::SCHEMA.api_key;

fn connect(versions: RangeInclusive<i16>) -> Connection<'static, Server> {
    let mut server = Server::new([(KEY, versions)]);
    server.find = |api_key| (api_key == KEY).then_some(SiteRequest::API);
    server.respond = |request, buffer| {
        Ok(request.respond(&compose!(SiteResponse { name: "north", id: 7 }), buffer)?.len())
    };
    server.connect()
}

fn sent_versions(kafka: &mut Connection<'_, Server>) -> Vec<i16> {
    kafka.io_mut().requests.iter().map(|(_, version, _)| *version).collect()
}

#[test]
fn the_limit_defaults_to_the_last_version() {
    assert_eq!(SiteResponse::SCHEMA.max_negotiated, 3);
}

#[test]
fn call_and_send_keep_the_version_with_the_replaced_field() {
    let mut kafka = connect(0..=9);
    assert_eq!(kafka.call(&SiteRequest::default()).unwrap().name, "north");
    let sent = kafka.send(&compose!(SiteRequest { hint: "dropped" })).unwrap();
    assert_eq!(kafka.receive(sent).unwrap().name, "north");
    assert_eq!(sent_versions(&mut kafka), [2, 2]);
}

#[test]
fn call_refuses_a_field_above_the_limit() {
    let mut kafka = connect(0..=9);
    let result = kafka.call(&compose!(SiteRequest { zone: "east" }));
    assert_eq!(kind(result), Some(ErrorKind::NotInVersion));
    assert!(kafka.io_mut().requests.is_empty());
}

#[test]
fn call_fails_if_the_broker_has_only_newer_versions() {
    let expected = ErrorKind::Session(SessionFault::NoVersion(KEY));
    assert_eq!(kind(connect(3..=9).call(&SiteRequest::default())), Some(expected));
}

#[test]
fn send_pinned_uses_a_version_above_the_limit() {
    let mut kafka = connect(0..=9);
    let pinned = Pinned::<SiteRequest<'_>, 3>::NEWEST;
    let sent = kafka.send_pinned(pinned, compose!(SiteRequest { zone: "east" })).unwrap();
    assert_eq!(kafka.receive(sent), Ok(SiteResponse { id: 7, ..Default::default() }));
    assert_eq!(kafka.io_mut().requests, [(KEY, 3, b"\x05east\x01\0".to_vec())]);
}

#[test]
fn a_session_chooses_no_version_above_the_limit() {
    let mut session = Session::new(128);
    session.versions_mut().set(KEY, 0, 9);
    let schema = &SiteRequest::SCHEMA;
    let encode = |version, buffer: &mut [u8]| SiteRequest::default().encode(version, buffer);
    assert_eq!(session.version(schema), Ok(2));
    assert_eq!(session.version_in(schema, Versions { first: 1, last: 9 }), Ok(2));
    assert_eq!(session.version_for(schema, &mut [0; 16], encode), Ok(2));
    assert_eq!(session.version(&UnstableRequest::SCHEMA), Ok(1));
    assert_eq!(schema.latest_stable(), 3);
}
