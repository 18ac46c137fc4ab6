//! Requests that are held back while the broker owes a response, and responses that nobody waits for.

use kafka_codec::ApiKey;
use kafka_codec::api::heartbeat::HeartbeatRequest;
use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::api::produce::ProduceRequest;
use kafka_codec::session::{BufferedSession, Session};

/// Passes bytes from the broker to the session.
fn arrive(kafka: &mut BufferedSession<'_, 8>, bytes: &[u8]) {
    kafka.space()[..bytes.len()].copy_from_slice(bytes);
    kafka.received(bytes.len());
}

/// Otherwise, both sides could wait for each other.
#[test]
fn requests_are_held_back_until_a_response_has_been_read() {
    const AHEAD: usize = 65_536;
    let (mut incoming, mut outgoing) = ([0; 16], vec![0; 200_000]);
    let session = Session::<8>::with_max(64);
    let mut kafka = BufferedSession::new(session, None, &mut incoming, &mut outgoing);
    kafka.session_mut().versions_mut().set(ApiKey::METADATA, 1, 1);
    kafka.session_mut().versions_mut().set(ApiKey::PRODUCE, 3, 3);
    kafka.submit(&MetadataRequest::default()).unwrap();
    let first = kafka.unsent().len();
    let transactional_id = "x".repeat(30_000);
    let transactional_id = Some(&transactional_id[..]);
    let request = ProduceRequest { transactional_id, acks: -1, ..Default::default() };
    for _ in 0..6 {
        kafka.submit(&request).unwrap();
    }
    assert_eq!(kafka.unsent().len(), first + AHEAD);
    kafka.sent(first);
    assert_eq!(kafka.unsent().len(), AHEAD);

    // The response has a body of 4 bytes, of which 2 arrive first.
    arrive(&mut kafka, &[0, 0, 0, 8, 0, 0, 0, 0, 1, 2]);
    let response = kafka.response().unwrap().unwrap();
    assert_eq!((response.correlation_id, response.body_len), (0, 4));
    assert_eq!(kafka.piece(), Some(&[1, 2][..]));
    assert_eq!(kafka.piece(), None);
    assert_eq!(kafka.unsent().len(), AHEAD);
    arrive(&mut kafka, &[3, 4]);
    assert_eq!(kafka.piece(), Some(&[3, 4][..]));
    assert_eq!(kafka.piece(), Some(&[][..]));
    // Responses to Produce requests are small, so nothing is held back for them.
    assert!(kafka.unsent().len() > 180_000);
}

#[test]
fn responses_are_skipped_after_giving_up() {
    let (mut incoming, mut outgoing) = ([0; 64], [0; 200]);
    let session = Session::<8>::with_max(64);
    let mut kafka = BufferedSession::new(session, None, &mut incoming, &mut outgoing);
    kafka.session_mut().versions_mut().set(ApiKey::HEARTBEAT, 0, 0);
    kafka.submit(&HeartbeatRequest::default()).unwrap();
    arrive(&mut kafka, &[0, 0, 0, 6, 0, 0, 0, 0, 0, 0]);
    // There is room for this request without reading the response.
    kafka.submit(&HeartbeatRequest::default()).unwrap();
    assert_eq!(kafka.session().in_flight(), 2);
    kafka.give_up();
    assert_eq!(kafka.response(), Ok(None));
    assert_eq!(kafka.session().in_flight(), 1);
}
