//! Brokers accept any bytes as a client id.

use super::newer::{call, next_version, open};
use super::wire::{self, Format};
use super::{read, session, talk};

/// Returns requests with their responses, in which the client id `me` is replaced.
fn with_id(mut session: Vec<(Vec<u8>, Vec<u8>)>, id: &[u8; 2]) -> Vec<(Vec<u8>, Vec<u8>)> {
    for (request, _) in &mut session {
        request[14..16].copy_from_slice(id);
    }
    session
}

#[test]
fn a_client_id_need_not_be_utf8() {
    let newer = vec![call(next_version(), 1, Some("me"), 10)];
    for (id, shown) in [(b"m\xe9", "m\u{fffd}#1"), (b"\xffe", "\u{fffd}e#1")] {
        for session in [session(), newer.clone()] {
            let mut connection = open();
            talk(&mut connection, &with_id(session.clone(), id), 1_400);
            // The capture begins either with TCP's handshake or after it.
            for (start, ports) in [(0, &[][..]), (3, &[]), (3, &[9_092])] {
                let capture = wire::capture(&connection.segments[start..], Format::default());
                let read = read(&capture, ports, 1 << 20);
                assert_eq!(read.messages.len(), session.len() * 2, "{}", read.lines);
                assert!(read.notices.is_empty() && read.lines.contains(shown), "{}", read.lines);
            }
        }
    }
}

#[test]
fn the_client_id_of_a_new_connection_can_have_control_characters() {
    let mut connection = open();
    talk(&mut connection, &with_id(session(), b"\xe9\0"), 1_400);
    let read = read(&wire::capture(&connection.segments, Format::default()), &[], 1 << 20);
    assert_eq!(read.messages.len(), session().len() * 2, "{}", read.lines);
}
