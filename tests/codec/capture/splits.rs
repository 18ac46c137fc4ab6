//! A capture gives the same values and errors wherever a chunk ends: in wanted values, in unwanted ones, and between them.

use super::{encode, everywhere, in_pieces};
use heapless::{String, Vec};
use kafka_codec::api::end_txn::EndTxnRequest;
use kafka_codec::api::find_coordinator::FindCoordinatorResponse;
use kafka_codec::capture::{Capture, TruncatedString, TruncatedVec};
use kafka_codec::define::since;
use kafka_codec::{Array, Decoder, Error, ErrorKind, Message, Mode, Pinned, capture};
use std::fmt::Debug;

kafka_codec::message! {
    /// Has each shape in which a capture can stop, and nests as deep as a definition may.
    #[api(10_164, Response, versions = 0..=1, flexible = 1..)]
    pub struct Tree<'a> {
        pub branches: Array<'a, Branch<'a>> = since(0),
        pub spare: Option<Twig<'a>> = since(0).nullable_since(0),
        pub tagged: Array<'a, Twig<'a>> = since(1).tagged(0),
        pub last: i16 = since(0),
    }
}
kafka_codec::structure! {
    pub struct Branch<'a> {
        pub first: i32 = since(0),
        pub second: i64 = since(0),
        pub numbers: Array<'a, i32> = since(0),
        pub flags: Array<'a, bool> = since(0),
        pub names: Option<Array<'a, &'a str>> = since(0).nullable_since(0),
        pub twigs: Array<'a, Twig<'a>> = since(0),
    }
}
kafka_codec::structure! { pub struct Twig<'a> { pub shoot: Option<Shoot<'a>> = since(0).nullable_since(0), } }
kafka_codec::structure! { pub struct Shoot<'a> { pub stem: Stem<'a> = since(0), } }
kafka_codec::structure! { pub struct Stem<'a> { pub leaves: Array<'a, Leaf<'a>> = since(0), } }
kafka_codec::structure! {
    pub struct Leaf<'a> {
        pub blob: &'a [u8] = since(0),
        pub id: i16 = since(0),
    }
}

capture! {
    #[derive(Debug, PartialEq)]
    struct Last: Tree { last: i16 }
    #[derive(Debug, PartialEq)]
    struct Firsts: Tree { branches: TruncatedVec<FirstsBranch, 2>, last: i16 }
    #[derive(Debug, PartialEq)]
    struct FirstsBranch: Branch {
        second: i64,
        numbers: TruncatedVec<i32, 1>,
        flags: TruncatedVec<bool, 1>,
        names: Option<TruncatedVec<String<4>, 1>>,
    }
    #[derive(Debug, PartialEq)]
    struct Ids: Tree { branches: Vec<IdsBranch, 3>, spare: Option<IdsTwig>, tagged: Vec<IdsTwig, 2> }
    #[derive(Debug, PartialEq)]
    struct IdsBranch: Branch { twigs: Vec<IdsTwig, 2> }
    #[derive(Debug, PartialEq)]
    struct IdsTwig: Twig { shoot: Option<IdsShoot> }
    #[derive(Debug, PartialEq)]
    struct IdsShoot: Shoot { stem: IdsStem }
    #[derive(Debug, PartialEq)]
    struct IdsStem: Stem { leaves: Vec<IdsLeaf, 2> }
    #[derive(Debug, PartialEq)]
    struct IdsLeaf: Leaf { id: i16 }
}

fn tree(version: i16, blob: &[u8]) -> std::vec::Vec<u8> {
    let leaves = [(blob, 5), (b"", 6)].map(|(blob, id)| Leaf { blob, id, ..Default::default() });
    let stem = Stem { leaves: Array::Items(&leaves), ..Default::default() };
    let shoots = [Some(Shoot { stem, ..Default::default() }), None];
    let twigs = shoots.map(|shoot| Twig { shoot, ..Default::default() });
    let full = Branch {
        first: 1,
        second: 2,
        numbers: Array::Items(&[3, 4, 5]),
        flags: Array::Items(&[true, false]),
        names: Some(Array::Items(&["ab", "", "c"])),
        twigs: Array::Items(&twigs),
        ..Default::default()
    };
    let branches = [full, Branch { names: None, ..Default::default() }, full];
    let tagged = Array::Items(if version == 0 { &[] } else { &twigs[..] });
    let branches = Array::Items(&branches);
    encode(
        &Tree { branches, spare: Some(twigs[0]), tagged, last: 9, ..Default::default() },
        version,
    )
}

/// Captures from two chunks, for each place of the split. The result must be that for the whole body.
fn at_each_split<C>(version: i16, body: &[u8]) -> Result<C, Error>
where
    C: Capture<Of: Message<'static>> + PartialEq + Debug,
{
    let whole = C::decode(version, body);
    for split in 0..body.len() {
        let pieces = in_pieces(Mode::Lenient, version, body, [split, usize::MAX].into_iter());
        assert_eq!(pieces, whole, "split at {split} of {body:x?}");
    }
    whole
}

#[test]
fn values_do_not_depend_on_the_split() {
    for (version, blob) in [(0, &[7; 3][..]), (1, &[7; 3]), (1, &[7; 130])] {
        let body = tree(version, blob);
        assert_eq!(at_each_split(version, &body), Ok(Last { last: 9 }));

        let firsts = at_each_split::<Firsts>(version, &body).unwrap();
        let [full, empty] = &firsts.branches.kept[..] else { panic!("{firsts:?}") };
        assert_eq!((firsts.branches.total, firsts.last, full.second), (3, 9, 2));
        assert_eq!((&full.numbers.kept[..], full.numbers.total), (&[3][..], 3));
        assert_eq!((&full.flags.kept[..], full.flags.total), (&[true][..], 2));
        let names = full.names.as_ref().unwrap();
        assert_eq!((names.kept[0].as_str(), names.total, &empty.names), ("ab", 3, &None));

        // Strict mode reads only events.
        let ids = at_each_split::<Ids>(version, &body);
        assert_eq!(ids, Ids::decode_with_mode(Mode::Strict, version, &body));
        let ids = ids.unwrap();
        let leaves = &ids.branches[2].twigs[0].shoot.as_ref().unwrap().stem.leaves;
        assert_eq!(leaves, &[IdsLeaf { id: 5 }, IdsLeaf { id: 6 }]);
        assert_eq!(ids.tagged.len(), 2 * version as usize);

        assert_eq!(everywhere(Mode::Lenient, version, &body), Ok(ids));
        assert_eq!(everywhere(Mode::Lenient, version, &body), Ok(firsts));
    }
}

#[test]
fn errors_are_those_of_events_at_each_split() {
    let events = |version, mut body: &[u8]| {
        let mut decoder = Decoder::new(&Tree::SCHEMA, version, body.len())?;
        while decoder.next(&mut body)?.is_some() {}
        decoder.finish()
    };
    for version in 0..=1 {
        let valid = tree(version, b"x");
        for (at, byte) in (0..valid.len()).flat_map(|at| [0, 0x7f, 0xff].map(|byte| (at, byte))) {
            let mut body = valid.clone();
            body[at] = byte;
            let last = at_each_split::<Last>(version, &body);
            assert_eq!(last.map(drop), events(version, &body), "{body:x?}");
            // These may overflow before the fault.
            _ = at_each_split::<Firsts>(version, &body);
            _ = at_each_split::<Ids>(version, &body);
        }
    }
}

capture! {
    #[derive(Debug, PartialEq)]
    struct Host: FindCoordinatorResponse { host: String<12> }
    #[derive(Debug, PartialEq)]
    struct Start: FindCoordinatorResponse { host: TruncatedString<4> }
}

/// Returns a response of version 0 whose host has these bytes, from offset 8 on.
fn with_host(host: &[u8]) -> std::vec::Vec<u8> {
    [&[0; 7][..], &[host.len() as u8], host, &[0; 4]].concat()
}

#[test]
fn a_string_is_kept_whole_or_up_to_a_character() {
    let texts = [
        ("", ""),
        ("abcd", "abcd"),
        ("abcdefghijkl", "abcd"),
        ("abcöe", "abc"),
        ("abö€😀", "abö"),
        ("😀z", "😀"),
    ];
    for (text, start) in texts {
        let body = with_host(text.as_bytes());
        assert_eq!(at_each_split::<Host>(0, &body).unwrap().host, text);
        let Start { host } = at_each_split(0, &body).unwrap();
        assert_eq!((host.kept.as_str(), host.total as usize), (start, text.len()));
    }
    let error = at_each_split::<Host>(0, &with_host(b"abcdefghijklm")).unwrap_err();
    assert_eq!((error.kind, error.offset), (ErrorKind::CaptureOverflow { bound: 12, need: 13 }, 6));
}

#[test]
fn a_string_fails_at_its_first_invalid_character() {
    let texts: [(&[u8], u32); 5] =
        [(b"\xffab", 0), (b"a\xc3bc", 1), (b"abc\xc3", 3), (b"ab\xe2\x82c", 2), (b"abcd\x80", 4)];
    for (text, at) in texts {
        let body = with_host(text);
        for error in [
            at_each_split::<Host>(0, &body).unwrap_err(),
            at_each_split::<Start>(0, &body).unwrap_err(),
        ] {
            assert_eq!((error.kind, error.offset), (ErrorKind::InvalidUtf8, 8 + at), "{text:x?}");
        }
    }
    // Bytes after the first character that does not fit are not checked.
    assert_eq!(at_each_split::<Start>(0, &with_host(b"abcde\xff")).unwrap().host.kept, "abcd");
}

#[test]
fn a_tagged_field_is_written_even_if_its_total_was_not_counted() {
    capture! { struct Tagged: Tree { tagged: TruncatedVec<IdsTwig, 1> } }
    let kept = Vec::from_array([IdsTwig { shoot: None }]);
    let mut body = [0; 16];
    let len = Tagged { tagged: TruncatedVec { kept, total: 0 } }.encode(1, &mut body).unwrap();
    assert_eq!(Tree::decode(1, &body[..len]).unwrap().tagged.len(), 1);
}

#[test]
fn end_txn_can_be_read_without_committed_and_written_with_it() {
    capture! {
        struct Producer: EndTxnRequest { producer_id: i64 }
        struct End: EndTxnRequest { producer_id: i64, committed: bool }
    }
    let mut body = [0; 32];
    let end = End { producer_id: 7, committed: true };
    let len = Pinned::<EndTxnRequest<'_>, 3>::NEWEST.encode(&end, &mut body).unwrap();
    assert!(EndTxnRequest::decode(3, &body[..len]).unwrap().committed);
    assert_eq!(Producer::decode(3, &body[..len]).unwrap().producer_id, 7);
}
