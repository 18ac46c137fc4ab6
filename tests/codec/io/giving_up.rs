//! Callers that give up waiting, after a timeout or by dropping a future. Late responses never reach the wrong
//! caller.

use super::client::{again, negotiated, session};
use super::peer::Delays;
use super::{Client, Error, Outcome, Peer, SessionFault, fault, with_clients};
use crate::stride;
use kafka_codec::api::heartbeat::HeartbeatRequest;
use kafka_codec::session::io::Connection;

const BUFFERS: [usize; 2] = [200, 700];

/// Makes calls of all kinds, each once. Returns the number of those that gave up.
fn call_all(kafka: &mut dyn Client) -> usize {
    let mut given_up = 0;
    // A negotiation that gave up can be repeated.
    let negotiated = kafka.negotiate().or_else(|| {
        given_up += 1;
        kafka.negotiate()
    });
    assert_eq!(negotiated, Some(Ok(())));
    let mut check = |result: Option<Outcome<usize>>, expected| match result {
        Some(result) => assert_eq!(result, Ok(expected)),
        None => given_up += 1,
    };
    for number in 1..3 {
        check(
            kafka.beat(number).map(|result| result.map(|number| number as usize)),
            number as usize,
        );
        check(kafka.brokers(), 5);
        let walked = kafka.submit_metadata().expect("fits");
        check(kafka.walk(walked), 5);
        let captured = kafka.submit_metadata().expect("fits");
        check(kafka.capture(captured), 5);
        let given = kafka.submit_beat(-number).expect("fits");
        let wanted = kafka.submit_metadata().expect("fits");
        check(kafka.receive_metadata(wanted), 5);
        // The response has been skipped, or is skipped now.
        if let Some(result) = kafka.receive_beat(given) {
            assert!([Err(fault(SessionFault::Unanswered)), Ok(-number)].contains(&result));
        }
    }
    given_up
}

#[test]
fn a_call_after_a_timeout_gets_its_own_response() {
    let (mut written, mut read) = (0, 0);
    with_clients(&Peer::new(), BUFFERS, |kafka| {
        assert_eq!(call_all(kafka), 0);
        (written, read) = (kafka.peer().written, kafka.peer().read);
    });
    let delays = (0..written).map(Delays::AtWritten).chain((0..read).map(Delays::AtRead));
    let mut given_up = 0;
    for delays in delays.step_by(stride(3)) {
        with_clients(&Peer { delays: delays.clone(), ..Peer::new() }, BUFFERS, |kafka| {
            let count = call_all(kafka);
            assert!(count <= 1, "{delays:?}");
            given_up += count;
            assert!(kafka.is_open());
            assert_eq!(again(|| kafka.beat(77)), Ok(77), "{delays:?}");
            assert!(kafka.peer().is_done());
        });
    }
    assert!(given_up > written / stride(3), "only {given_up} calls gave up");
}

#[test]
fn waiting_can_go_on_after_a_timeout() {
    with_clients(&Peer::new(), BUFFERS, |kafka| {
        assert_eq!(negotiated(kafka), Ok(()));
        let first = kafka.submit_beat(1).expect("fits");
        let second = kafka.submit_beat(2).expect("fits");
        assert_eq!(again(|| kafka.flush()), Ok(()));
        kafka.peer().delays = Delays::Often { next: false };
        assert_eq!(again(|| kafka.receive_beat(first)), Ok(1));
        assert_eq!(again(|| kafka.receive_beat(second)), Ok(2));
        // Each response can be received once.
        for sent in [first, second] {
            let unanswered = Err(fault(SessionFault::Unanswered));
            assert_eq!(again(|| kafka.receive_beat(sent)), unanswered);
        }
    });
}

#[test]
fn responses_on_an_earlier_connection_are_gone() {
    with_clients(&Peer::new(), BUFFERS, |kafka| {
        assert_eq!(negotiated(kafka), Ok(()));
        let sent = kafka.submit_beat(1).expect("fits");
        let mut last = kafka.restart(Peer::new());
        assert_eq!(last.written + last.outbox.len(), last.written, "the request was not sent yet");
        last.outbox.clear();
        let unanswered = Err(fault(SessionFault::Unanswered));
        assert_eq!(again(|| kafka.receive_beat(sent)), unanswered);
        let not_negotiated = Err(fault(SessionFault::NotNegotiated));
        assert_eq!(kafka.submit_beat(2).map(drop), not_negotiated);
        assert_eq!(negotiated(kafka), Ok(()));
        assert_eq!(again(|| kafka.receive_beat(sent)), unanswered);
        assert_eq!(again(|| kafka.beat(3)), Ok(3));
    });
}

#[test]
fn a_large_request_behind_a_large_response_does_not_stall() {
    let peer = Peer { is_stubborn: true, brokers: 20_000, ..Peer::new() };
    with_clients(&peer, [1_000, 1_000_000], |kafka| {
        assert_eq!(negotiated(kafka), Ok(()));
        let metadata = kafka.submit_metadata().expect("fits");
        assert_eq!(kafka.send_without_acks(800_000), Some(Ok(false)));
        let last = kafka.submit_beat(5).expect("fits");
        assert_eq!(kafka.walk(metadata), Some(Ok(20_000)));
        assert_eq!(kafka.receive_beat(last), Some(Ok(5)));
        assert!(kafka.peer().is_done());
        // This also works if the caller has given up waiting for the large response.
        kafka.submit_metadata().expect("fits");
        assert_eq!(kafka.send_without_acks(800_000), Some(Ok(false)));
        assert_eq!(kafka.beat(6), Some(Ok(6)));
    });
}

/// The caller leaves each response unread, since it does not fit into the buffer.
#[test]
fn a_large_response_that_does_not_fit_does_not_stall() {
    let peer = Peer { is_stubborn: true, brokers: 20_000, ..Peer::new() };
    with_clients(&peer, [1_000, 1_000_000], |kafka| {
        assert_eq!(negotiated(kafka), Ok(()));
        for _ in (0..5).step_by(stride(3)) {
            let metadata = kafka.submit_metadata().expect("fits");
            let result = again(|| kafka.receive_metadata(metadata));
            assert!(matches!(result, Err(Error::Kafka(error)) if error.needed().is_some()));
            assert_eq!(kafka.send_without_acks(800_000), Some(Ok(false)));
        }
        assert_eq!(again(|| kafka.beat(1)), Ok(1));
    });
}

#[test]
fn a_call_negotiates_if_nobody_has() {
    with_clients(&Peer::new(), BUFFERS, |kafka| {
        if let Some(result) = kafka.beat(1) {
            assert_eq!(result, Ok(1));
            kafka.restart(Peer::new());
            assert_eq!(kafka.send_without_acks(10), Some(Ok(false)));
        }
    });
}

#[test]
fn requests_without_a_response_are_not_waited_for() {
    with_clients(&Peer::new(), BUFFERS, |kafka| {
        assert_eq!(negotiated(kafka), Ok(()));
        let written = kafka.peer().written;
        assert_eq!(again(|| kafka.call_without_acks()), Err(fault(SessionFault::Unanswered)));
        assert_eq!(again(|| kafka.flush()), Ok(()));
        assert_eq!(kafka.peer().written, written);
        // Requests that were submitted before are still sent.
        let sent = kafka.submit_beat(1).expect("fits");
        assert_eq!(again(|| kafka.call_without_acks()), Err(fault(SessionFault::Unanswered)));
        assert_eq!(again(|| kafka.receive_beat(sent)), Ok(1));
    });
}

/// A call succeeds although the maximum number of requests is in flight and nobody reads their responses.
#[test]
fn a_full_session_makes_room() {
    for chunk in [1, 14, 28, usize::MAX] {
        with_clients(&Peer { chunk, ..Peer::new() }, BUFFERS, |kafka| {
            assert_eq!(negotiated(kafka), Ok(()));
            for number in 0..20 {
                while kafka.submit_beat(-1).is_ok() {}
                assert_eq!(again(|| kafka.beat(number)), Ok(number));
            }
            while kafka.submit_beat(-1).is_ok() {}
            assert_eq!(again(|| kafka.flush()), Ok(()));
            assert_eq!(kafka.submit_beat(1).map(drop), Err(fault(SessionFault::Full)));
            // The responses are skipped once they have arrived.
            kafka.give_up();
            assert_eq!(again(|| kafka.brokers()), Ok(5));
            let sent = kafka.submit_beat(2).expect("there is room");
            assert_eq!(again(|| kafka.receive_beat(sent)), Ok(2));
            kafka.give_up();
            assert_eq!(again(|| kafka.beat(3)), Ok(3));
        });
    }
}

/// Sending a request does not wait for callers to read responses, but for those that nobody wants any more.
#[test]
fn a_request_takes_the_place_of_one_that_was_given_up() {
    let (mut incoming, mut outgoing) = ([0; 200], [0; 300]);
    let mut kafka = Connection::with_session(Peer::new(), session(&mut incoming, &mut outgoing));
    kafka.negotiate().expect("agrees");
    let beat = |generation_id| HeartbeatRequest { generation_id, ..Default::default() };
    for is_given_up in [true, false] {
        while kafka.session_mut().submit(&beat(1)).is_ok() {}
        if is_given_up {
            kafka.session_mut().give_up();
        }
        let sent = kafka.send(&beat(2)).map(|sent| sent.is_answered);
        assert_eq!(sent, if is_given_up { Ok(true) } else { Err(fault(SessionFault::Full)) });
    }
}

#[test]
fn a_call_waits_for_room_in_the_buffer() {
    with_clients(&Peer::new(), [200, 100], |kafka| {
        assert_eq!(negotiated(kafka), Ok(()));
        // Each heartbeat takes 28 bytes.
        for number in 0..3 {
            kafka.submit_beat(number).expect("fits");
        }
        let error = kafka.submit_beat(3).expect_err("does not fit yet");
        assert!(matches!(error, Error::Kafka(error) if error.needed() == Some(28)), "{error}");
        assert_eq!(again(|| kafka.beat(4)), Ok(4));
    });
    // There will never be room for a request that is larger than the buffer.
    let (mut incoming, mut outgoing) = ([0; 200], [0; 100]);
    let mut kafka = Connection::with_session(Peer::new(), session(&mut incoming, &mut outgoing));
    let group_id = &"g".repeat(100);
    let result = kafka.call(&HeartbeatRequest { group_id, ..Default::default() });
    let error = result.expect_err("is too large");
    assert!(matches!(error, Error::Kafka(error) if error.needed() == Some(128)), "{error}");
}

/// Callers that give up at random, over a transport that is slow at random, never get the response to another
/// request.
#[test]
fn no_response_reaches_the_wrong_caller() {
    let total = 1_000_000 / stride(20);
    let mut answers = 0;
    for seed in 0.. {
        let delays = Delays::Random { state: seed, share: [5, 40, 120][seed as usize % 3] };
        let chunk = [usize::MAX, 9, 30][seed as usize % 3];
        with_clients(&Peer { delays, chunk, ..Peer::new() }, BUFFERS, |kafka| {
            assert_eq!(negotiated(kafka), Ok(()));
            for number in 0..2_000 {
                let result = if number % 3 == 0 {
                    kafka
                        .submit_beat(number)
                        .and_then(|sent| kafka.receive_beat(sent).transpose())
                        .transpose()
                } else {
                    kafka.beat(number)
                };
                match result {
                    Some(Ok(response)) => {
                        assert_eq!(response, number);
                        answers += 1;
                    }
                    // Too many requests are in flight, or wait to be sent.
                    Some(Err(_)) => {
                        let _ = kafka.flush();
                    }
                    None => {}
                }
            }
        });
        if answers >= total {
            return;
        }
    }
}
