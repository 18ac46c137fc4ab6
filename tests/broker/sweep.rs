//! Sends the smallest legal request of every API, in every version that the broker lists. Each
//! response must decode to its last byte.

use super::{brokers, connect, open};
use kafka_codec::api::create_acls::{AclCreation, CreateAclsRequest};
use kafka_codec::api::delete_acls::{DeleteAclsFilter, DeleteAclsRequest};
use kafka_codec::api::describe_acls::DescribeAclsRequest;
use kafka_codec::api::fetch::FetchRequest;
use kafka_codec::api::produce::ProduceRequest;
use kafka_codec::frame::{self, RequestHeader};
use kafka_codec::schema::{MessageSchema, Role};
use kafka_codec::{ApiKey, Decoder, Message, Mode, api, inspect};
use std::io::{Read, Write};
use std::net::TcpStream;

/// The maximum size of a response.
const MAX: u32 = 1 << 20;

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn every_version_of_every_api_is_answered() {
    let [broker, _] = brokers();
    let kafka = connect(&broker);
    let (mut swept, mut closed, mut unknown, mut broken) = (0, vec![], vec![], vec![]);
    for (key, theirs) in kafka.versions().iter() {
        let request = api::find(key, Role::Request).expect("keys have no gap");
        let response = api::find(key, Role::Response).expect("keys have no gap");
        let mut answered = vec![];
        for version in theirs.iter() {
            if request.version(version).is_none() {
                unknown.push(format!("{} {version}", request.name()));
                continue;
            }
            let mut stream = open(&broker);
            stream.write_all(&smallest(request, version)).expect("is read");
            match read(&mut stream) {
                None => closed.push(format!("{} {version}", request.name())),
                Some(frame) => match decode(response, version, &frame) {
                    Ok(()) => {
                        swept += 1;
                        answered.push(version.to_string());
                    }
                    Err(error) => broken.push(format!("{} {version}: {error}", response.name())),
                },
            }
        }
        println!("{key:3} {:40} {}", request.name(), answered.join(" "));
    }
    println!("{swept} versions swept; closed: {closed:?}");
    assert_eq!((unknown, broken), (vec![], vec![]));
    // Kafka 4 lists Produce 0 to 2 for clients that look for them, but does not accept them
    // (KIP-896). It closes the connection.
    let is_listed_only = kafka.versions().get(FetchRequest::SCHEMA.api_key).first > 0;
    let listed_only = ["ProduceRequest 0", "ProduceRequest 1", "ProduceRequest 2"];
    assert_eq!(closed, if is_listed_only { &listed_only[..] } else { &[] });
    assert!(swept > 250);
}

/// Returns the smallest request that the broker can answer, as a frame with its size.
fn smallest(message: &MessageSchema, version: i16) -> Vec<u8> {
    let mut buffer = [0; 1_024];
    let header = RequestHeader::of(message, version, 0, Some(""));
    let mut out = [0; 1_024];
    let frame = match message.api_key {
        ApiKey::PRODUCE => {
            // Brokers do not answer requests with acks 0.
            let len = inspect::smallest(message, version, &mut buffer).expect("fits");
            let smallest = ProduceRequest::decode(version, &buffer[..len]).expect("is right");
            let request = ProduceRequest { acks: 1, ..smallest };
            frame::encode_request(&header, &request, &mut out)
        }
        // For the broker, 0 in the enums of ACLs means "unknown", and it closes the connection. 1 means
        // ANY.
        ApiKey::DESCRIBE_ACLS => {
            let request = DescribeAclsRequest {
                // Version 0 can have no other.
                pattern_type_filter: 3,
                ..Default::default()
            };
            frame::encode_request(&header, &request, &mut out)
        }
        ApiKey::CREATE_ACLS => {
            let creations = [AclCreation {
                resource_type: 2,
                resource_name: "t",
                principal: "User:u",
                host: "*",
                operation: 3,
                permission_type: 3,
                ..Default::default()
            }];
            let request =
                CreateAclsRequest { creations: (&creations).into(), ..Default::default() };
            frame::encode_request(&header, &request, &mut out)
        }
        ApiKey::DELETE_ACLS => {
            let filters = [DeleteAclsFilter {
                resource_type_filter: 1,
                operation: 1,
                permission_type: 1,
                ..Default::default()
            }];
            let request = DeleteAclsRequest { filters: (&filters).into(), ..Default::default() };
            frame::encode_request(&header, &request, &mut out)
        }
        _ => {
            let len = inspect::smallest_frame(message, version, &mut buffer).expect("fits");
            return buffer[..len].to_vec();
        }
    };
    frame.expect("fits").to_vec()
}

/// Reads a frame. Returns `None` if the broker closes the connection.
fn read(stream: &mut TcpStream) -> Option<Vec<u8>> {
    let mut bytes = vec![];
    loop {
        let mut rest = &bytes[..];
        if let Some(frame) = frame::next(&mut rest, MAX).expect("has a right size") {
            assert!(rest.is_empty());
            return Some(frame.to_vec());
        }
        let have = bytes.len();
        bytes.resize(have + 4_096, 0);
        match stream.read(&mut bytes[have..]) {
            Ok(0) => {
                assert_eq!(have, 0, "closed in the middle of an answer");
                return None;
            }
            Ok(len) => bytes.truncate(have + len),
            Err(error) if error.kind() == std::io::ErrorKind::ConnectionReset => return None,
            Err(error) => panic!("{error}"),
        }
    }
}

fn decode(message: &'static MessageSchema, version: i16, frame: &[u8]) -> Result<(), String> {
    let shown = |error: kafka_codec::Error| error.in_message(message, version).to_string();
    let parts = frame::decode_response(message, version, frame).map_err(shown)?;
    assert_eq!(parts.header.correlation_id, 0);
    let len = parts.body.len();
    let mut decoder =
        Decoder::with_mode(Mode::Strict, message, parts.version, len).map_err(shown)?;
    let mut input = parts.body;
    while decoder.next(&mut input).map_err(shown)?.is_some() {}
    decoder.finish().map_err(shown)
}
