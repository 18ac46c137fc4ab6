//! Calls that do not wait, or not for long.

use crate::broker::{Broker, PATIENCE};
use kafka_edge::host::Client;
use kafka_edge::{Options, Outcome, Record, SendError};
use std::time::Duration;

#[test]
fn calls_time_out_in_an_outage_and_succeed_after_it() {
    let (broker, short) = (Broker::start(), Duration::from_millis(2));
    broker.set_offline(true);
    let options = Options::new(&broker.address).retry_backoff_max(Duration::from_millis(20));
    let kafka = Client::builder(options).max_request_size(8 << 10).memory_limit(0).start();
    let record = Record::new(&[7; 1_000]);
    let first = kafka.try_send_at("readings", record, 1_000).unwrap();
    let taken =
        1 + (0..1_000).map_while(|_| kafka.try_send("readings", record).ok()).count() as u64;

    assert_eq!(kafka.try_send("readings", record), Err(SendError::Full));
    assert_eq!(kafka.send_timeout("readings", record, short), Err(SendError::Full));
    assert_eq!(kafka.send_at_timeout("readings", record, 1, Duration::ZERO), Err(SendError::Full));
    assert_eq!(kafka.send_timeout("no topic", record, Duration::MAX), Err(SendError::Topics));
    assert_eq!((kafka.try_outcome(first), kafka.outcome_timeout(first, short)), (None, None));
    assert!(!kafka.is_stored(first) && !kafka.stored_timeout(first, short));
    assert_eq!(kafka.flush_timeout(short), None);
    assert_eq!(kafka.resumed_timeout(short).unwrap().taken, taken);
    assert_eq!(kafka.discard_topic_timeout("readings", short), Some(false));
    assert!(kafka.leave_timeout(short));

    broker.set_offline(false);
    let last = kafka.send_timeout("readings", record, PATIENCE).unwrap();
    assert_eq!(kafka.outcome_timeout(last, Duration::MAX), Some(Outcome::Delivered));
    assert!(kafka.try_outcome(first) == Some(Outcome::Delivered) && kafka.is_stored(first));
    assert_eq!(kafka.flush_timeout(PATIENCE).unwrap().delivered, taken + 1);
}
