//! With `names` and `std`, a printed error names its field.
#![cfg(all(feature = "names", feature = "std"))]

use kafka_codec::api::alter_configs::{AlterConfigsResourceResponse, AlterConfigsResponse};
use kafka_codec::api::kip_179::alter_topics::AlterTopicsRequest;
use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
use kafka_codec::define::since;
use kafka_codec::schema::StructSchema;
use kafka_codec::{Error, ErrorKind, FieldId, Message, SessionFault};

kafka_codec::message! {
    /// The path and name have the same hash as those of `AlterConfigsResourceResponse`.
    #[message(Data, versions = 0..=0)]
    pub struct Twin19022733<'a> {
        /// A number.
        pub number: i16 = since(0),
    }
}

fn text(field: FieldId) -> String {
    Error { kind: ErrorKind::InvalidUtf8, offset: 30, field }.to_string()
}

#[test]
fn display_and_debug_name_the_field() {
    let error = MetadataRequest::decode(0, &[0, 0, 0, 1, 0, 5, b'a']).unwrap_err();
    let expected =
        "byte 0x0004, field MetadataRequestTopic.name: length 5 runs past the end (1 byte remains)";
    assert_eq!(error.to_string(), expected);
    assert_eq!(format!("{error:?}"), expected);
    let in_message = error.in_message(&MetadataRequest::SCHEMA, 0).to_string();
    assert_eq!(in_message, format!("MetadataRequest v0, {expected}"));
}

#[test]
fn every_field_of_the_api_gets_its_own_name() {
    fn check(of: &'static StructSchema) {
        let named = |name| format!("byte 0x001e, field {}.{name}: string is not UTF-8", of.name());
        assert_eq!(text(of.field_id(FieldId::UNKNOWN)), named("tagged_fields"));
        for (index, field) in (0..).zip(of.fields()) {
            assert_eq!(text(of.field_id(index)), named(of.field_name(index).unwrap()));
            of.child(field).into_iter().for_each(check);
        }
    }
    macro_rules! each { ($($key:literal, $role:ident, $body:path;)*) => {
        $(check(<$body>::SCHEMA.body);)*
    } }
    kafka_codec::for_each_message!(each);
    check(AlterTopicsRequest::SCHEMA.body);
    #[cfg(feature = "cluster-metadata")]
    for (_, record) in kafka_codec::api::cluster_metadata::RECORD_TYPES {
        check(record.body);
    }
}

#[test]
fn an_error_without_a_known_field_has_no_name() {
    let beyond_the_last = AlterConfigsResponse::SCHEMA.body.field_id(2);
    for field in [FieldId::NONE, beyond_the_last] {
        assert_eq!(text(field), "byte 0x001e: string is not UTF-8");
    }
}

#[test]
fn a_field_of_a_program_never_gets_a_name_of_the_api() {
    let error = Twin19022733::decode(0, &[0]).unwrap_err();
    assert_eq!(error.to_string(), "byte 0x0000: input ends too early: needs 2 bytes (1 remains)");
    assert_ne!(error.field, AlterConfigsResourceResponse::error_code.id());
    let in_message = error.in_message(&Twin19022733::SCHEMA, 0).to_string();
    assert!(in_message.contains("field Twin19022733.number: "), "{in_message}");
}

#[test]
fn a_logged_id_can_be_looked_up() {
    let name = |id| kafka_codec::api::field_name(id).map(|name| name.to_string());
    assert_eq!(format!("{:?}", AlterConfigsResourceResponse::error_message), "FieldId(3146c4.1)");
    assert_eq!(name(0x3146_c401).as_deref(), Some("AlterConfigsResourceResponse.error_message"));
    assert_eq!(name(0x3146_c501), None);
}

#[test]
fn a_session_fault_names_its_field_but_no_byte() {
    let fault = SessionFault::UnidentifiedTopic;
    let error = Error::new(ErrorKind::Session(fault), 0);
    assert_eq!(error.to_string(), fault.to_string());
    let error = Error { field: MetadataRequestTopic::name.id(), ..error };
    assert_eq!(error.to_string(), format!("field MetadataRequestTopic.name: {fault}"));
}
