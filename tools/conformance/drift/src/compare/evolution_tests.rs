//! Each test lets Kafka change a message, and checks the lines to paste. The definitions that have these lines must
//! then equal the schema.

use super::*;
use kafka_codec::Message;
use serde_json::{Value as Json, json};

/// Defines `PaintRequest` in a module, with these versions.
macro_rules! paint { ($module:ident, [$($facts:tt)*] { $($fields:tt)* }) => {
    #[allow(unreachable_pub, dead_code, reason = "only the schema is used")]
    mod $module {
        use kafka_codec::define::*;
        kafka_codec::message! {
            #[api(1000, Request, $($facts)*)]
            pub struct PaintRequest<'a> { $($fields)* }
        }
    }
} }

paint! { released, [versions = 0..=1] {
    pub colour: &'a str = since(0),
    pub coats: i8 = since(0),
} }
const RELEASED: &MessageSchema = &released::PaintRequest::SCHEMA;

/// Returns the schema of the released message, with the properties in `changes` replaced.
fn schema(changes: Json) -> Json {
    let mut schema = json!({
        "apiKey": 1000, "type": "request", "name": "PaintRequest", "validVersions": "0-1",
        "fields": [field("Colour", "string", "0+"), field("Coats", "int8", "0+")],
    });
    for (property, value) in changes.as_object().expect("an object") {
        schema[property] = value.clone();
    }
    schema
}

fn field(name: &str, of: &str, versions: &str) -> Json {
    json!({ "name": name, "type": of, "versions": versions })
}

fn differences(schema: &Json, message: &'static MessageSchema) -> Vec<Difference> {
    let release = Release { version: "99.0.0".into(), is_partial: true, ..Release::default() };
    let (schema, _) = Schema::parse(&schema.to_string()).expect("a schema");
    let mut check = Check { release: &release, renames: &[], result: Comparison::default() };
    check.message(message.name(), &schema, message);
    check.result.differences
}

fn to_paste(schema: &Json, message: &'static MessageSchema) -> String {
    let texts: Vec<_> = differences(schema, message).into_iter().filter_map(|d| d.new).collect();
    texts.join("\n")
}

#[test]
fn each_changed_fact_gives_one_attribute() {
    assert_eq!(differences(&schema(json!({})), RELEASED), []);
    for (changes, facts) in [
        (json!({ "validVersions": "0-2" }), "0..=2, max_negotiated = 1"),
        (json!({ "validVersions": "1" }), "0..=1, current = 1..=1"),
        (json!({ "validVersions": "none" }), "0..=1, current = none"),
        (json!({ "latestVersionUnstable": true }), "0..=1, unstable = 1..=1"),
        (
            json!({ "validVersions": "0-2", "flexibleVersions": "2+" }),
            "0..=2, flexible = 2.., max_negotiated = 1",
        ),
        (json!({ "headerVersions": { "0": "0", "1+": "1" } }), "0..=1, header = 0..=0 => 0"),
    ] {
        assert_eq!(
            to_paste(&schema(changes), RELEASED),
            format!("#[api(1000, Request, response = super::PaintResponse, versions = {facts})]")
        );
    }
}

#[test]
fn the_attribute_repeats_the_facts_that_still_hold() {
    paint! { adopted,
        [versions = 0..=3, flexible = 2.., current = 1..=3, unstable = 3..=3, header = 3..=3 => 3, max_negotiated = 1] {
        pub colour: &'a str = since(0),
        pub coats: i8 = since(0),
    } }
    let adopted = &adopted::PaintRequest::SCHEMA;
    let mut schema = schema(json!({
        "validVersions": "1-3", "flexibleVersions": "2+", "latestVersionUnstable": true,
        "headerVersions": { "0-1": "1", "2": "2", "3+": "3" },
    }));
    assert_eq!(
        to_paste(&schema, RELEASED),
        "#[api(1000, Request, response = super::PaintResponse, versions = 0..=3, flexible = 2.., current = 1..=3, unstable = 3..=3, header = 3..=3 => 3, max_negotiated = 1)]"
    );
    assert_eq!(differences(&schema, adopted), []);

    schema["validVersions"] = "1-4".into();
    schema["latestVersionUnstable"] = false.into();
    schema["headerVersions"] = Json::Null;
    assert_eq!(
        to_paste(&schema, adopted),
        "#[api(1000, Request, response = super::PaintResponse, versions = 0..=4, flexible = 2.., current = 1..=4, header = 3..=4 => 3, max_negotiated = 1)]"
    );
}

#[test]
fn a_version_that_becomes_stable_is_not_negotiated() {
    paint! { unstable, [versions = 0..=1, unstable = 1..=1] {
        pub colour: &'a str = since(0),
        pub coats: i8 = since(0),
    } }
    let text = to_paste(&schema(json!({})), &unstable::PaintRequest::SCHEMA);
    assert!(text.ends_with(" versions = 0..=1, max_negotiated = 0)]"), "{text}");
}

#[test]
fn two_unusual_headers_are_pointed_out() {
    let schema = schema(json!({ "headerVersions": { "0": "0", "1+": "3" } }));
    assert_eq!(
        to_paste(&schema, RELEASED),
        "// The attribute has room for one range, so it lacks `header = 0..=0 => 0`.\n\
         #[api(1000, Request, response = super::PaintResponse, versions = 0..=1, header = 1..=1 => 3)]"
    );
}

#[test]
fn unreadable_header_versions_are_a_difference() {
    for headers in [json!("1"), json!({ "all": "1" }), json!({ "0+": [] }), json!({ "0": "1" })] {
        let found = differences(&schema(json!({ "headerVersions": headers })), RELEASED);
        let found: Vec<_> = found.into_iter().map(|d| (d.what, d.theirs)).collect();
        assert_eq!(found, [("headerVersions", headers.to_string())]);
    }
}

#[test]
fn new_fields_and_structures_have_their_places() {
    let mut brushes = field("Brushes", "[]Brush", "2+");
    brushes["fields"] = json!([field("Width", "int8", "2+")]);
    let schema = schema(json!({ "validVersions": "0-2", "fields": [
        field("RoomId", "int32", "2+"), brushes, field("Colour", "string", "0-1"), field("Coats", "int8", "0+"),
    ] }));
    let expected = "\
#[api(1000, Request, response = super::PaintResponse, versions = 0..=2, max_negotiated = 1)]
// In `PaintRequest`, as the first field:
pub room_id: i32 = since(2),
// In `PaintRequest`, after `room_id`:
pub brushes: Array<'a, Brush<'a>> = since(2),
structure! {
    pub struct Brush<'a> {
        pub width: i8 = since(2),
    }
}
// In `PaintRequest`, end `colour` with `versions(0, 1)`.";
    assert_eq!(to_paste(&schema, RELEASED), expected);
}

#[test]
fn a_field_that_becomes_nullable_gets_a_successor() {
    paint! { adopted, [versions = 0..=2, max_negotiated = 1] {
        pub colour: &'a str = versions(0, 1),
        pub colour_v2: Option<&'a str> = since(2).nullable_since(2).default(None),
        pub coats: i8 = since(0),
    } }
    let mut schema = schema(json!({ "validVersions": "0-2" }));
    schema["fields"][0]["nullableVersions"] = "2+".into();
    schema["fields"][0]["default"] = "null".into();
    let expected = "\
#[api(1000, Request, response = super::PaintResponse, versions = 0..=2, max_negotiated = 1)]
// In `PaintRequest`, end `colour` with `versions(0, 1)`. Add after it:
pub colour_v2: Option<&'a str> = since(2).nullable_since(2).default(None),";
    assert_eq!(to_paste(&schema, RELEASED), expected);
    assert_eq!(differences(&schema, &adopted::PaintRequest::SCHEMA), []);
}

#[test]
fn a_field_that_widens_gets_a_successor() {
    paint! { adopted, [versions = 0..=2, max_negotiated = 1] {
        pub colour: &'a str = since(0),
        pub coats: i8 = versions(0, 1),
        pub coats_v2: i32 = since(2),
    } }
    let adopted = &adopted::PaintRequest::SCHEMA;
    let twice = schema(json!({ "validVersions": "0-2", "fields": [
        field("Colour", "string", "0+"), field("Coats", "int8", "0-1"), field("Coats", "int32", "2+"),
    ] }));
    let mut in_place = schema(json!({ "validVersions": "0-2" }));
    in_place["fields"][1]["type"] = "int32".into();
    for schema in [&twice, &in_place] {
        let text = to_paste(schema, RELEASED);
        assert!(text.contains("end `coats` with `versions(0, 1)`"), "{text}");
        assert!(text.ends_with("\npub coats_v2: i32 = since(2),"), "{text}");
    }
    assert_eq!(differences(&twice, adopted), []);
    // Here Kafka has changed the bytes of released versions, which a maintainer has to judge.
    let [remaining] = &differences(&in_place, adopted)[..] else { panic!("one difference") };
    assert_eq!((&*remaining.place, remaining.what), ("PaintRequest.coats", "type"));
    assert_eq!(remaining.new, None);
}

#[test]
fn a_new_field_follows_the_successor_of_the_field_before_it() {
    let schema = schema(json!({ "validVersions": "0-2", "fields": [
        field("Colour", "string", "0+"), field("Coats", "int32", "0+"), field("Dry", "bool", "2+"),
    ] }));
    assert!(to_paste(&schema, RELEASED).ends_with("after `coats_v2`:\npub dry: bool = since(2),"));
}

#[test]
fn a_new_api_has_its_header_and_the_instability_of_its_request() {
    let folder = std::env::temp_dir().join(format!("kafka-codec-drift-new-{}", std::process::id()));
    std::fs::create_dir_all(&folder).expect("a folder");
    let request = schema(json!({ "latestVersionUnstable": true, "headerVersions": { "0+": "3" } }));
    let response = schema(json!({ "name": "PaintResponse", "type": "response" }));
    for (name, text) in [("A.json", request), ("B.json", response), ("README.md", Json::Null)] {
        std::fs::write(folder.join(name), text.to_string()).expect("a file");
    }
    let release = Release::from_folders("99.0.0", &[&folder]);
    std::fs::remove_dir_all(&folder).expect("the folder");

    // The messages, error codes and constants that the folder lacks are no differences.
    let found = compare(&release.expect("schemas"), &Constants::new(), &[]).differences;
    let attributes: Vec<_> = found.iter().map(|d| d.new.as_ref()?.lines().nth(1)).collect();
    let expected = [
        "    #[api(1000, Request, response = super::PaintResponse, versions = 0..=1, unstable = 1..=1, header = 0..=1 => 3)]",
        "    #[api(1000, Response, versions = 0..=1, unstable = 1..=1)]",
    ];
    assert_eq!(attributes, expected.map(Some));
}
