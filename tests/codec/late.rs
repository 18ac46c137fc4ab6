//! Messages that have gained fields and versions since their release.
#![cfg(all(feature = "std", feature = "names", feature = "proptest"))]

mod definitions;
mod sessions;

use definitions::after::{Link, Marker, Node, RequestHeader, SiteRequest, SiteResponse};
use definitions::{after, before};
use kafka_codec::capture::{Capture, MaxLen, heapless};
use kafka_codec::schema::MessageSchema;
use kafka_codec::{
    Array, Decoder, ErrorKind, Message, Mode, Pinned, Request, TaggedField, TaggedFields, Uuid,
    arbitrary, capture, compose, encode_to_vec, frame,
};
use proptest::prelude::*;

const V4: Pinned<SiteRequest<'_>, 4> = Pinned::NEWEST;

/// Version 4 with a node in the zone "east", a link, the owner "me", and the unknown tag 9.
const GROWN: &[u8] =
    b"\0\x02n\0\x07\x01\x02\0\0\0\x01\x05east\0\0\0\x03\x02\0\x02\0\0\0\x05\0\x02\x01\x03\x03me\x09\x01x";

const OWNER: TaggedField<'_> = TaggedField { tag: 1, data: b"\x03me" };
const UNKNOWN: TaggedField<'_> = TaggedField { tag: 9, data: b"x" };

capture! {
    #[derive(Debug, PartialEq)]
    struct Zones: SiteRequest { nodes: heapless::Vec<Zone, 1>, links: heapless::Vec<Start, 1>, owner: heapless::String<4> }
    #[derive(Debug, PartialEq)]
    struct Zone: Node { zone: heapless::String<8> }
    #[derive(Debug, PartialEq)]
    struct Start: Link { from: i32 }
}

/// Runs a program that was written for the release, and returns all that it observes.
macro_rules! released_program {
    ($module:ident) => {{
        use $module::{Node, SiteRequest};
        capture! { struct Name: SiteRequest { name: heapless::String<8> } }

        let nodes = [Node { id: 1, r#type: 2, unknown_tagged_fields: TaggedFields::None }];
        let unknown_tagged_fields = TaggedFields::Items(&[OWNER, UNKNOWN]);
        let request = SiteRequest {
            name: "n",
            size: 7,
            note: "",
            nodes: Array::Items(&nodes),
            epoch: 4,
            unknown_tagged_fields,
        };
        let bytes = request.encode_to_vec(2).unwrap();
        let decoded = SiteRequest::decode_with_mode(Mode::Strict, 2, &bytes).unwrap();
        assert_eq!(decoded, request);
        let SiteRequest { name: _, size: _, note: _, nodes, epoch: _, unknown_tagged_fields } =
            decoded;
        (
            format!("{request:?} {nodes:?} {unknown_tagged_fields:?} {:?}", SiteRequest::API),
            SiteRequest { size: 8, ..decoded }.encode_to_vec(1).unwrap(),
            decoded.encode_to_vec(0).unwrap_err().kind,
            (Name::MAX_FRAME_LEN, size_of::<SiteRequest<'_>>(), bytes.clone()),
        )
    }};
}

#[test]
fn a_released_program_sees_no_change() {
    assert_eq!(released_program!(before), released_program!(after));
}

#[test]
fn all_has_the_late_fields() {
    for request in [SiteRequest::decode(4, GROWN).unwrap(), V4.decode(GROWN).unwrap()] {
        let (all, node) = (request.all(), request.nodes.get(0).unwrap().all());
        assert_eq!((all.first, all.name, all.owner, all.nullable_note), (false, "n", "me", None));
        assert_eq!(all.links.get(0).unwrap().from, 5);
        assert_eq!((node.id, node.zone, node.weight, node.r#type), (1, "east", 3, 2));
        assert!(all.unknown_tagged_fields.iter().eq([UNKNOWN]));
        assert!(request.unknown_tagged_fields.iter().eq([OWNER, UNKNOWN]));
        assert!(
            format!("{request:?}").contains(r#"Node { id: 1, zone: "east", weight: 3, type: 2,"#)
        );
    }
    assert_eq!((SiteRequest::default().all().first, Node::default().all().weight), (true, -1));
}

#[test]
fn a_changed_member_or_late_field_leaves_the_others() {
    let request = SiteRequest::decode(4, GROWN).unwrap();
    let mut expected = GROWN.to_vec();
    expected[2] = b'm';
    let renamed = SiteRequest { name: "m", ..request };
    assert_eq!(renamed.encode_to_vec(4).unwrap(), expected);

    let mut all = renamed.all();
    all.owner = "we";
    expected[GROWN.len() - 5] = b'w';
    assert_eq!(encode_to_vec(|out| V4.encode(all, out)).unwrap(), expected);
    assert_ne!(SiteRequest::decode(4, &expected).unwrap(), renamed);
    assert_ne!(request.nodes.get(0).unwrap(), Node { id: 1, r#type: 2, ..Node::default() });
}

#[test]
fn late_fields_replace_members_that_have_ended() {
    let request =
        compose!(SiteRequest { id: Uuid([7; 16]), wide_size: 1 << 40, nullable_note: Some("x") });
    let bytes =
        encode_to_vec(|out| Pinned::<SiteRequest<'_>, 5>::NEWEST.encode(request.clone(), out))
            .unwrap();
    assert_eq!(bytes, [&[1][..], &[7; 16], b"\0\0\x01\0\0\0\0\0\x02x\x01\x01\0"].concat());
    let all = SiteRequest::decode(5, &bytes).unwrap().all();
    assert_eq!((all.size, all.wide_size, all.nullable_note), (0, 1 << 40, Some("x")));

    let error = SiteRequest { size: 1, ..Default::default() }.encoded_len(5).unwrap_err();
    assert_eq!((error.kind, error.field), (ErrorKind::NotInVersion, SiteRequest::size.id()));
}

#[test]
fn an_older_version_drops_only_an_ignorable_field() {
    let error = SiteRequest::decode(4, GROWN).unwrap().encoded_len(3).unwrap_err();
    assert_eq!((error.kind, error.field), (ErrorKind::NotInVersion, SiteRequest::first.id()));

    let response = SiteResponse::decode(4, b"\0\x01\x02x\0").unwrap();
    assert_eq!(response.encode_to_vec(0).unwrap(), [0, 1]);
    let old = Pinned::<SiteResponse<'_>, 0>::NEWEST;
    assert_eq!(old.encode(response, &mut [0; 2]).unwrap_err().kind, ErrorKind::NotInVersion);
    assert_eq!(old.encode(response.all(), &mut [0; 2]), Ok(2));
}

#[test]
fn events_and_captures_have_late_fields() {
    let mut decoder = Decoder::new(&SiteRequest::LATEST, 4, GROWN.len()).unwrap();
    let (mut input, mut weights) = (GROWN, Vec::new());
    while let Some(event) = decoder.next(&mut input).unwrap() {
        weights.extend(event.get(Node::weight));
    }
    assert_eq!(weights, [3]);

    let zones = Zones::decode(4, GROWN).unwrap();
    assert_eq!((&*zones.nodes[0].zone, zones.links[0].from, &*zones.owner), ("east", 5, "me"));
    let (nodes, links) = ([compose!(Node { zone: "east" })], [compose!(Link { from: 5 })]);
    let composed = compose!(SiteRequest { nodes, links, owner: "me" });
    assert_eq!(
        encode_to_vec(|out| zones.encode(4, out)).unwrap(),
        encode_to_vec(|out| V4.encode(composed.clone(), out)).unwrap()
    );
}

#[test]
fn a_late_tag_is_checked_and_never_written_twice() {
    let with = |tags| SiteRequest {
        unknown_tagged_fields: TaggedFields::Items(tags),
        ..Default::default()
    };
    let malformed = with(&[TaggedField { tag: 1, data: b"\x09" }]).encode_to_vec(2).unwrap();
    assert_eq!(SiteRequest::decode(2, &malformed).unwrap_err().field, SiteRequest::owner.id());

    let of_member = with(&[TaggedField { tag: 0, data: &[0; 4] }]);
    assert_eq!(of_member.encoded_len(2).unwrap_err().kind, ErrorKind::TagOrder { tag: 0 });
    let mut all = with(&[OWNER]).all();
    all.owner = "we";
    assert_eq!(V4.encode(all, &mut [0; 64]).unwrap_err().kind, ErrorKind::TagOrder { tag: 1 });
}

#[test]
fn another_struct_takes_only_the_tags() {
    let unknown_tagged_fields = SiteRequest::decode(4, GROWN).unwrap().unknown_tagged_fields;
    let response = SiteResponse { error_code: 0, unknown_tagged_fields };
    assert_eq!(response.encode_to_vec(4).unwrap(), b"\0\0\x01\x02\x01\x03\x03me\x09\x01x");
}

#[test]
fn a_message_can_become_flexible() {
    let marker = Marker::decode(1, b"\0\0\0\x01x and more").unwrap();
    assert!(marker.unknown_tagged_fields.is_empty());
    assert_eq!(marker.encode_to_vec(1).unwrap(), b"\0\0\0\x01x");
    assert_eq!(marker.encode_to_vec(2).unwrap(), b"\x02x\0");
}

#[test]
fn the_third_request_header_has_a_late_tag() {
    let headers = [2, 4, 5].map(|version| SiteRequest::LATEST.header_version(version));
    assert_eq!(headers, [Some(2), Some(2), Some(3)]);

    let bytes = [&b"\0\x3c\0\x05\0\0\0\x01\0\x01c\x01\0\x10"[..], &[7; 16]].concat();
    let header = RequestHeader::decode_with_mode(Mode::Strict, 3, &bytes).unwrap();
    assert_eq!(header.all().client_instance_id, Uuid([7; 16]));
    let unknown_tagged_fields = TaggedFields::Items(&[TaggedField { tag: 0, data: &[7; 16] }]);
    for header in [header, RequestHeader { unknown_tagged_fields, ..header }] {
        assert_eq!(header.encode_to_vec(3).unwrap(), bytes);
    }
    let released = frame::RequestHeader::of(&SiteRequest::LATEST, 5, 1, Some("c"));
    assert_eq!(header.encode_to_vec(2).unwrap(), released.encode_to_vec(2).unwrap());
}

/// The compiler reports these when it builds a wrong `#[latest]` line.
#[test]
fn latest_has_to_agree_with_the_released_versions() {
    let (released, latest) = (SiteRequest::SCHEMA, SiteRequest::LATEST);
    for (wrong, word) in [
        (MessageSchema { versions: latest.current, ..latest }, "include"),
        (MessageSchema { flexible_since: u8::MAX, ..latest }, "`flexible`"),
        (MessageSchema { header_exception: (latest.versions, 3), ..latest }, "`header`"),
    ] {
        let panic =
            std::panic::catch_unwind(|| kafka_codec::define::support::extend(&released, wrong));
        assert!(panic.unwrap_err().downcast_ref::<&str>().unwrap().contains(word));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), cases: 1_000, ..Default::default() })]

    #[test]
    fn valid_messages_stay_the_same(body in arbitrary::bodies(const { &[SiteRequest::LATEST] })) {
        let request = SiteRequest::decode_with_mode(Mode::Strict, body.version, &body.bytes)?;
        prop_assert_eq!(&request.encode_to_vec(body.version)?, &body.bytes);
        // After lenient decoding, the elements of arrays are encoded again instead of being copied.
        let pinned = Pinned::<SiteRequest<'_>, 0, 5>::new(body.version)?;
        let request = pinned.decode(&body.bytes)?;
        prop_assert_eq!(&encode_to_vec(|out| pinned.encode(request, out))?, &body.bytes);
    }

    #[test]
    fn damaged_messages_keep_their_values(
        mut body in arbitrary::bodies(const { &[SiteRequest::LATEST] }),
        place: prop::sample::Index,
        byte in 0..4_u8,
    ) {
        *place.get_mut(&mut body.bytes) = byte;
        if let Ok(request) = SiteRequest::decode(body.version, &body.bytes) {
            match request.encode_to_vec(body.version) {
                Ok(bytes) => prop_assert_eq!(SiteRequest::decode_with_mode(Mode::Strict, body.version, &bytes)?, request),
                Err(error) => prop_assert!(matches!(error.kind, ErrorKind::TagOrder { .. }), "{error}"),
            }
        }
    }

    #[test]
    fn captures_have_later_versions_on_request(
        (released, _) in arbitrary::captures::<Zones>(..),
        (version, zones) in arbitrary::captures::<Zones>(4..=5),
    ) {
        prop_assert!(released <= 2);
        prop_assert_eq!(&Zones::decode(version, &encode_to_vec(|out| zones.encode(version, out))?)?, &zones);
    }
}
