//! After a throttled response, one call fails with the time to wait. The broker panics at a request before that.

use super::*;

#[track_caller]
fn wait<T: std::fmt::Debug>(result: Result<T, Error>, kafka: &mut Kafka) {
    let error = result.unwrap_err();
    assert_eq!((error.remedy(), error.throttle_time_ms()), (Remedy::Wait, 700), "{error}");
    assert_eq!(error.to_string(), "a quota is exceeded: wait for 700 ms");
    assert_eq!(kafka.throttle_time_ms(), 700);
    assert!(std::mem::take(&mut kafka.io_mut().is_muted) && kafka.is_open());
}

fn throttled(count: usize) -> Kafka {
    Broker { throttles: vec![700; count].into(), ..Broker::sample() }.connect(32)
}

#[test]
fn a_throttled_record_is_stored_and_the_next_call_fails_once() {
    for call in [Call::Produce, Call::ProduceLarge] {
        for next in Call::ALL {
            let kafka = &mut throttled(1);
            block_on(call.make(kafka)).unwrap();
            wait(block_on(next.make(kafka)), kafka);
            assert_eq!(kafka.io_mut().requests, [ApiKey::PRODUCE]);
            block_on(next.make(kafka)).unwrap();
        }
    }
}

#[test]
fn an_emptied_fetch_fails_once_and_is_not_the_end() {
    for call in [Call::Fetch, Call::Download] {
        let kafka = &mut throttled(1);
        wait(block_on(call.make(kafka)), kafka);
        block_on(call.make(kafka)).unwrap();
    }
    let (kafka, reader, buffer) = (&mut throttled(1), &mut PartitionReader::new(0), &mut [0; 64]);
    kafka.io_mut().after_request = Some(|broker| broker.is_muted = false);
    let mut records = kafka.fetch("t", 0, reader, buffer);
    assert_eq!(kind(block_on(records.next())), ErrorKind::Throttled { time_ms: 700 });
    assert!(!records.is_at_end());
    assert_eq!(block_on(records.next()).unwrap().map(offset), Some(0));
}

#[test]
fn the_throttle_time_of_a_cancelled_or_refused_call_counts() {
    for call in Call::ALL {
        for polls in 1..12 {
            let kafka = &mut throttled(1);
            let is_cancelled = within(polls, call.make(kafka)).is_none();
            if is_cancelled && kafka.is_open() && kafka.io_mut().requests.len() == 1 {
                wait(block_on(Call::Produce.make(kafka)), kafka);
                block_on(call.make(kafka)).unwrap();
            }
        }
    }
    for call in [Call::FindLeader, Call::Produce, Call::FindOffset] {
        let kafka = &mut throttled(1);
        kafka.io_mut().code = ErrorCode::NotEnoughReplicas;
        assert_eq!(block_on(call.make(kafka)).unwrap_err().throttle_time_ms(), 0);
        wait(block_on(call.make(kafka)), kafka);
    }
}

#[test]
fn calls_with_several_requests_finish_although_each_response_is_throttled() {
    for (call, requests) in [(Call::FindLeader, 2), (Call::FindOffset, 2), (Call::Deliver, 3)] {
        let kafka = &mut throttled(10);
        block_on(call.make(kafka)).unwrap();
        wait(block_on(call.make(kafka)), kafka);
        assert_eq!(kafka.io_mut().requests.len(), requests);
    }
}

#[test]
fn a_new_connection_is_not_muted() {
    let kafka = &mut throttled(1);
    block_on(Call::Produce.make(kafka)).unwrap();
    kafka.restart(Broker::sample());
    block_on(Call::Produce.make(kafka)).unwrap();
}
