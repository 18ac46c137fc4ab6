//! Whole conversations, over transports that cut them into pieces, end early or change bytes.

use super::client::{again, negotiated};
use super::peer::Delays;
use super::{Client, Error, Fault, Outcome, Peer, SessionFault, fault, with_clients};
use crate::stride;

const BUFFERS: [usize; 2] = [200, 400];

/// Talks to the broker, and adds what it receives to `out`.
fn talk(kafka: &mut dyn Client, out: &mut Vec<String>) -> Outcome {
    negotiated(kafka)?;
    let metadata = kafka.submit_metadata()?;
    out.push(format!("{} brokers", again(|| kafka.receive_metadata(metadata))?));
    let first = kafka.submit_beat(1)?;
    let walked = kafka.submit_metadata()?;
    let captured = kafka.submit_metadata()?;
    let last = kafka.submit_beat(2)?;
    out.push(format!("beat {}", again(|| kafka.receive_beat(first))?));
    // Unlike the other calls, these cannot be repeated once they have read a part of the response.
    kafka.walk(walked).transpose()?;
    kafka.capture(captured).transpose()?;
    out.push(format!("beat {}", again(|| kafka.receive_beat(last))?));
    Ok(())
}

const EXPECTED: [&str; 3] = ["5 brokers", "beat 1", "beat 2"];

/// Returns the number of bytes that the broker sends.
fn length() -> usize {
    let mut length = 0;
    with_clients(&Peer::new(), BUFFERS, |kafka| {
        let mut out = vec![];
        assert_eq!((talk(kafka, &mut out), &out[..]), (Ok(()), &EXPECTED.map(String::from)[..]));
        assert!(kafka.peer().is_done());
        length = kafka.peer().read;
    });
    length
}

#[test]
fn pieces_and_delays_change_nothing() {
    for chunk in [1, 2, 3, 4, 5, 7, 11, 64, 199] {
        for delays in [Delays::None, Delays::Often { next: false }] {
            let peer = Peer { chunk, delays, ..Peer::new() };
            with_clients(&peer, BUFFERS, |kafka| {
                let mut out = vec![];
                assert_eq!(talk(kafka, &mut out), Ok(()), "pieces of {chunk}");
                assert_eq!(out, EXPECTED, "pieces of {chunk}");
                assert!(kafka.peer().is_done());
            });
        }
    }
}

#[test]
fn old_brokers_are_talked_to_in_their_versions() {
    for (api_versions, writes_defaults) in
        [(0, false), (1, false), (3, true), (4, true), (5, false)]
    {
        let peer = Peer { api_versions, writes_defaults, ..Peer::new() };
        with_clients(&peer, BUFFERS, |kafka| {
            let mut out = vec![];
            assert_eq!(talk(kafka, &mut out), Ok(()), "ApiVersions up to {api_versions}");
            assert_eq!(out, EXPECTED);
        });
    }
}

#[test]
fn an_early_end_closes_the_connection_at_every_byte() {
    let length = length();
    for end in (0..length).step_by(stride(3)) {
        for chunk in [1, usize::MAX] {
            with_clients(&Peer { end, chunk, ..Peer::new() }, BUFFERS, |kafka| {
                let mut out = vec![];
                let closed = Err(fault(SessionFault::Closed));
                assert_eq!(talk(kafka, &mut out), closed, "end at {end}");
                assert!(EXPECTED.map(String::from).starts_with(&out));
                // Every later call says so as well, and sends nothing.
                let written = kafka.peer().written;
                assert!(!kafka.is_open());
                assert_eq!(kafka.negotiate(), Some(closed));
                assert_eq!(kafka.beat(1), Some(closed.map(|()| 1)));
                assert_eq!(kafka.submit_beat(1).map(drop), closed);
                assert_eq!(kafka.send_without_acks(10), Some(closed.map(|()| false)));
                assert_eq!(kafka.peer().written, written);
                // A new transport makes it usable again.
                kafka.restart(Peer::new());
                assert_eq!(talk(kafka, &mut vec![]), Ok(()));
            });
        }
    }
}

#[test]
fn garbage_ends_in_an_error_a_wait_or_other_values() {
    let mut ended = [0; 3];
    for at in (0..length()).step_by(stride(3)) {
        for byte in [0, 1, 0x7f, 0x80, 0xff] {
            let peer = Peer { garbage: Some((at, byte)), ..Peer::new() };
            with_clients(&peer, BUFFERS, |kafka| match talk(kafka, &mut vec![]) {
                Ok(()) => ended[0] += 1,
                Err(Error::Io(fault)) => {
                    assert_eq!((fault, kafka.is_open()), (Fault::Stalled, false));
                    assert_eq!(Error::Io(fault).to_string(), "transport: Stalled");
                    ended[1] += 1;
                }
                Err(Error::Kafka(_)) => ended[2] += 1,
            });
        }
    }
    assert!(ended.iter().all(|count| *count > 10), "{ended:?}");
}
