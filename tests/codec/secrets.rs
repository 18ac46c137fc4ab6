//! `Debug` and `Display` mask the secrets that `defmt` masks.
#![cfg(all(feature = "inspect", feature = "cluster-metadata", feature = "std"))]

use kafka_codec::api::alter_configs::*;
use kafka_codec::api::alter_user_scram_credentials::ScramCredentialUpsertion;
use kafka_codec::api::cluster_metadata::{ConfigRecord, MetadataRecord};
use kafka_codec::api::describe_client_quotas::ComponentData;
use kafka_codec::api::envelope::{EnvelopeRequest, EnvelopeResponse};
use kafka_codec::api::produce::PartitionProduceData;
use kafka_codec::api::sasl_authenticate::SaslAuthenticateRequest;
use kafka_codec::frame::{self, Part, RequestHeader};
use kafka_codec::inspect::{Framing, Log, Subject};
use kafka_codec::session::Outgoing;
use kafka_codec::{Array, Decoder, Message, OwnedMessage, Records, encode_to_vec};
use std::fmt::Debug;

const PASSWORD: &str = "hunter2";
const SECRET: &[u8] = PASSWORD.as_bytes();

/// Returns `true` if a text contains the password as a string, in hexadecimal or as a list of numbers.
fn reveals(text: &str) -> bool {
    let text: String = text.split_whitespace().collect();
    [PASSWORD, "68756e746572", "104,117,110,116"].iter().any(|form| text.contains(form))
}

#[track_caller]
fn assert_masked(value: &dyn Debug) {
    let text = format!("{value:?} {value:#?}");
    assert!(!reveals(&text), "{text}");
}

fn login() -> SaslAuthenticateRequest<'static> {
    SaslAuthenticateRequest { auth_bytes: SECRET, ..Default::default() }
}

fn settings() -> Vec<u8> {
    let config = |(name, value)| AlterableConfig { name, value: Some(value), ..Default::default() };
    let configs = [("ssl.key.password", PASSWORD), ("retention.ms", "1000")].map(config);
    let resources =
        [AlterConfigsResource { configs: Array::Items(&configs), ..Default::default() }];
    let request = AlterConfigsRequest { resources: Array::Items(&resources), ..Default::default() };
    encode_to_vec(|out| request.encode(2, out)).unwrap()
}

#[test]
fn structs_print_a_mask_for_each_secret() {
    assert_eq!(
        format!("{:?}", login()),
        "SaslAuthenticateRequest { auth_bytes: ***, unknown_tagged_fields: [] }"
    );
    assert_masked(&ScramCredentialUpsertion {
        salt: SECRET,
        salted_password: SECRET,
        ..Default::default()
    });
    assert_masked(&EnvelopeRequest { request_data: SECRET, ..Default::default() });
    assert_masked(&EnvelopeResponse { response_data: Some(SECRET), ..Default::default() });
    assert_masked(&PartitionProduceData { records: Some(Records(SECRET)), ..Default::default() });
}

#[test]
fn other_fields_print_as_with_derive() {
    assert_eq!(
        format!("{:?}", ComponentData { entity_type: "user", ..Default::default() }),
        r#"ComponentData { entity_type: "user", match_type: 0, match: Some(""), unknown_tagged_fields: [] }"#
    );
}

#[test]
fn decoded_and_owned_messages_mask_only_the_settings_that_are_passwords() {
    let bytes = settings();
    let decoded = AlterConfigsRequest::decode(2, &bytes).unwrap();
    let owned = OwnedMessage::<AlterConfigsRequest<'static>>::new(2, bytes.clone()).unwrap();
    for message in [&decoded as &dyn Debug, &owned] {
        assert_masked(message);
        assert!(format!("{message:?}").contains(r#"name: "retention.ms", value: Some("1000")"#));
    }
}

#[test]
fn metadata_records_are_masked_even_if_they_are_unknown() {
    let record =
        ConfigRecord { name: "sasl.jaas.config", value: Some(PASSWORD), ..Default::default() };
    assert_masked(&MetadataRecord::Config(record));
    assert_masked(&MetadataRecord::Unknown { record_type: 4, version: 99, body: SECRET });
}

#[test]
fn frames_and_subjects_leave_out_their_bytes() {
    let (header, mut buffer) =
        (RequestHeader::of(&SaslAuthenticateRequest::SCHEMA, 2, 1, None), [0; 64]);
    let bytes = frame::encode_request(&header, &login(), &mut buffer).unwrap();
    assert_masked(&frame::decode_request(&bytes[4..]).unwrap());
    assert_masked(&Part::Bytes(bytes));
    assert_masked(&Outgoing { frame: bytes, correlation_id: 1, is_answered: true });
    assert_masked(&Subject::new(&SaslAuthenticateRequest::SCHEMA, 2, Framing::Body, SECRET));
    assert_masked(&Log::new(SECRET));
}

#[test]
fn events_reveal_a_secret_only_in_the_alternate_form_of_display() {
    let login = encode_to_vec(|out| login().encode(2, out)).unwrap();
    for (schema, bytes) in
        [(&SaslAuthenticateRequest::SCHEMA, login), (&AlterConfigsRequest::SCHEMA, settings())]
    {
        let (mut decoder, mut input) = (Decoder::new(schema, 2, bytes.len()).unwrap(), &bytes[..]);
        let (mut masked, mut shown) = (String::new(), String::new());
        while let Some(event) = decoder.next(&mut input).unwrap() {
            assert_masked(&event);
            masked += &format!("{}\n", event.kind);
            shown += &format!("{:#}\n", event.kind);
        }
        assert!(!reveals(&masked) && masked.contains("***"), "{masked}");
        assert!(reveals(&shown), "{shown}");
    }
}
