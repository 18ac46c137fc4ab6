//! The manual's tap reads the frames of real clients from only their first bytes.
#![cfg(all(feature = "names", feature = "registry"))]

#[allow(unreachable_pub, reason = "the manual shows it as part of a library")]
mod program;

use crate::exchange::connections;
use kafka_codec::frame::RequestIds;
use kafka_codec::{ApiKey, Event, FieldId};
use program::{tap_request, tap_response};
use std::ops::Range;

/// Returns the field and the bytes of each event in the first `len` bytes of a frame.
fn tap(ids: Option<RequestIds>, frame: &[u8], len: usize) -> Vec<(FieldId, Range<usize>)> {
    let mut captured = [&(frame.len() as u32).to_be_bytes(), frame].concat();
    captured.truncate(len);
    let mut events = Vec::new();
    let visit = |event: Event<'_, '_>| events.push((event.field(), event.span()));
    match ids {
        None => assert_eq!(tap_request(&captured, visit), RequestIds::of(frame)),
        Some(ids) => tap_response(ids, &captured, visit).unwrap(),
    }
    events
}

#[test]
fn a_cut_frame_has_the_first_events_of_the_whole_one() {
    let mut cut = 0;
    for frame in connections().into_iter().flatten() {
        let ids = (!frame.is_request).then_some(RequestIds {
            api_key: ApiKey(frame.api_key as i16),
            api_version: frame.version as i16,
            correlation_id: frame.correlation_id as i32,
        });
        let whole = tap(ids, &frame.bytes, usize::MAX);
        let start = tap(ids, &frame.bytes, 256);
        // The last event can be the first chunk of a value.
        let (last, before) = start.split_last().unwrap();
        assert_eq!(before, &whole[..before.len()]);
        assert_eq!(last.0, whole[before.len()].0);
        if frame.bytes.len() > 252 {
            assert!(last.1.end > 150, "{last:?} is near the cut");
            cut += 1;
        } else {
            assert_eq!(start, whole);
        }
    }
    assert!(cut > 20, "{cut}");
}

#[test]
fn a_cut_header_is_an_error() {
    let request = b"\0\0\x10\0\0\x03\0\x01\0\0\0\x07\0\x02me";
    assert!(tap_request(request, |_| {}).is_ok());
    for len in 0..request.len() {
        assert!(tap_request(&request[..len], |_| {}).is_err(), "{len}");
    }
}

#[test]
fn the_manual_shows_this_tap() {
    let program = include_str!("tap/program.rs");
    assert!(include_str!("../../docs/messages.md").contains(&format!("```rust\n{program}```")));
}

#[test]
fn a_client_id_need_not_be_utf8() {
    let request = |id: &[u8]| [b"\0\x03\0\x01\0\0\0\x07\0\x02", id, b"\0\0\0\0"].concat();
    assert_eq!(tap(None, &request(b"m\xe9"), 100), tap(None, &request(b"me"), 100));
}
