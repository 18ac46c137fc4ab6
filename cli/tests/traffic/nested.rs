//! Subscriptions, assignments and records within messages are shown, or reported if they cannot be read.

use super::newer::open;
use super::undecoded::{assert_reported, pcap};
use super::wire::{self, Format};
use super::{produce, read, request, response, talk};
use kafka_codec::api::join_group::{JoinGroupRequest, JoinGroupRequestProtocol, JoinGroupResponse};
use kafka_codec::api::produce::ProduceResponse;
use kafka_codec::api::sync_group::{SyncGroupRequest, SyncGroupResponse};
use kafka_codec_cli::json;
use serde_json::{Value as Json, json};

/// A subscription as kafka-go writes it: version 1, without the owned partitions of that version.
const KAFKA_GO: &[u8] = b"\0\x01\0\0\0\x01\0\x06orders\xff\xff\xff\xff";

fn capture(request: Vec<u8>, response: Vec<u8>) -> Vec<u8> {
    let mut connection = open();
    talk(&mut connection, &[(request, response)], 1_400);
    wire::capture(&connection.segments, Format::default())
}

fn join_request(subscriptions: &[&[u8]]) -> Vec<u8> {
    let protocol = |metadata| JoinGroupRequestProtocol { metadata, ..Default::default() };
    let protocols: Vec<_> = subscriptions.iter().copied().map(protocol).collect();
    request(1, 1, &JoinGroupRequest::new("billing", protocols[..].into()))
}

fn join(subscriptions: &[&[u8]]) -> Vec<u8> {
    capture(join_request(subscriptions), response(1, 1, &JoinGroupResponse::default()))
}

fn sync(assignment: &[u8]) -> Vec<u8> {
    let sync = SyncGroupRequest { group_id: "billing", member_id: "m", ..Default::default() };
    let synced = SyncGroupResponse { assignment, ..Default::default() };
    capture(request(0, 1, &sync), response(0, 1, &synced))
}

/// Returns the first subscription in a capture, as `pcap` prints it in JSON.
fn subscription_in(capture: &[u8]) -> Json {
    let [out, _] = pcap(capture, &["--as=json"]);
    let request: Json = serde_json::from_str(out.lines().next().unwrap()).unwrap();
    request["body"]["protocols"][0]["metadata"].clone()
}

#[test]
fn the_topics_of_kafka_go_are_shown_in_each_form() {
    let capture = join(&[KAFKA_GO, KAFKA_GO]);
    let [out, _] = pcap(&capture, &["--filter=topic=orders"]);
    assert!(out.contains("JoinGroup v1 group=billing orders\n"), "{out}");
    let [out, _] = pcap(&capture, &["--as=tree"]);
    assert!(out.contains("= \"orders\"") && out.contains("fields are those of v0"), "{out}");
    let subscription = subscription_in(&capture);
    assert_eq!(subscription["body"], json!({ "topics": ["orders"], "userData": null }));
    assert_eq!((&subscription["version"], &subscription["statedVersion"]), (&json!(0), &json!(1)));
    assert_eq!(json::payload(&subscription).unwrap(), KAFKA_GO);
}

#[test]
fn the_fields_of_newer_subscriptions_are_shown() {
    let newest = b"\0\x03\0\0\0\x01\0\x06orders\xff\xff\xff\xff\0\0\0\0\0\0\0\x05\0\x01r";
    let subscription = subscription_in(&join(&[newest]));
    assert_eq!(subscription["body"]["rackId"], "r");
    assert_eq!(subscription.get("statedVersion"), None);
    let too_new = [b"\0\x09", &newest[2..], b"more"].concat();
    assert!(read(&join(&[&too_new]), &[], 1 << 20).lines.contains("group=billing orders\n"));
}

#[test]
fn the_topics_of_all_protocols_are_shown() {
    let other = b"\0\0\0\0\0\x02\0\x06orders\0\x04more\0\0\0\0";
    let first = [b"\0\0", &KAFKA_GO[2..]].concat();
    let lines = read(&join(&[&first, other]), &[], 1 << 20).lines;
    assert!(lines.contains("group=billing orders more\n"), "{lines}");
}

#[test]
fn what_cannot_be_read_within_a_message_is_reported() {
    let produced = response(9, 1, &ProduceResponse::default());
    for (capture, fault) in [
        (join(&[&KAFKA_GO[..12]]), "not read: a subscription of 12 B"),
        (join(&[KAFKA_GO, b"{}"]), "not read: a subscription of 2 B"),
        (sync(b"connect"), "not read: an assignment of 7 B"),
        (capture(produce(1, -1, &[0; 70]), produced), "not read: records of 70 B"),
    ] {
        for form in ["--as=lines", "--as=json"] {
            let [out, _] = pcap(&capture, &[form]);
            assert!(out.contains(fault), "{out}");
        }
        assert_reported(&capture, &[], "assignment or records that could not be read: 1.");
        // The members of Kafka Connect get such assignments, which are no errors.
        assert_eq!(pcap(&capture, &["--errors", "--as=json"])[0], "");
    }
}

#[test]
fn only_an_empty_assignment_is_nothing() {
    let groups = |assignment| read(&sync(assignment), &[], 1 << 20).groups;
    assert!(groups(b"").contains("gets nothing"));
    assert!(groups(b"connect").contains("gets an assignment that cannot be read"));
    assert!(groups(b"\0\x01\0\0\0\x01\0\x01t\0\0\0\x01\0\0\0\x02\0\0\0\0").contains("gets t-2"));
}

#[test]
fn names_that_are_not_utf8_are_shown() {
    let mut join = join_request(&[KAFKA_GO]);
    let at = join.windows(7).position(|name| name == b"billing").unwrap();
    join[at + 1] = 0xed;
    let capture = capture(join, response(1, 1, &JoinGroupResponse::default()));
    let lines = read(&capture, &[], 1 << 20).lines;
    assert!(lines.contains("group=b\u{fffd}lling"), "{lines}");
}
