//! The size that `fetch` asks for, and responses that bring nothing.

use super::*;
use kafka_codec::record::Compression;

fn backlog(batches: usize) -> Broker {
    let mut broker = Broker::new();
    (0..batches).for_each(|_| broker.append(&[record(&[7; 4_000])], Compression::None));
    broker
}

#[test]
fn fetch_asks_for_the_size_of_the_incoming_buffer_within_limits() {
    for (incoming, asked) in [(1, 16_384), (16_385, 16_385), (300_000, 300_000), (3 << 20, 1 << 20)]
    {
        let (kafka, reader) = (&mut Broker::new().connect(incoming), &mut PartitionReader::new(0));
        (0..3).for_each(|_| assert_eq!(block_on(fetch(kafka, reader, &mut vec![])), Ok(true)));
        assert_eq!(kafka.io_mut().asked, [asked; 3]);
    }
}

#[test]
fn fetch_asks_for_less_while_aborted_transactions_waste_the_responses() {
    let mut broker = Broker::new();
    for _ in 0..100 {
        broker.abort(1);
        broker.append(&[record(&[7; 2_000])], Compression::None);
    }
    let size: usize = broker.log.batches.iter().map(|batch| batch.1.len()).sum();
    let (kafka, reader, got) =
        (&mut broker.connect(1 << 20), &mut PartitionReader::new(0), &mut vec![]);
    while !block_on(fetch(kafka, reader, got)).unwrap() {}
    assert_eq!(*got, kafka.io_mut().log.expected);
    // The first response has the whole log.
    assert!(kafka.io_mut().fetched < size * 5 / 2, "{} of {size}", kafka.io_mut().fetched);
    (0..40).for_each(|_| _ = block_on(fetch(kafka, reader, got)));
    assert_eq!(kafka.io_mut().asked.last(), Some(&(1 << 20)));
}

#[test]
fn fetch_gets_through_a_quota_that_empties_each_large_response() {
    let broker = Broker { largest_fetch: Some(50_000), ..backlog(300) };
    let (kafka, reader, got) =
        (&mut broker.connect(1 << 20), &mut PartitionReader::new(0), &mut vec![]);
    let has_ended = (0..60).any(|_| {
        kafka.io_mut().is_muted = false;
        block_on(fetch(kafka, reader, got)).unwrap_or_else(|error| {
            assert_eq!(error.remedy(), Remedy::Wait);
            false
        })
    });
    assert_eq!((has_ended, got.len()), (true, 300));
}

#[test]
fn an_empty_response_below_the_end_is_fetched_again() {
    for call in [Call::Fetch, Call::Download] {
        let kafka = &mut Broker { empty_fetches: 9, ..Broker::sample() }.connect(4_096);
        block_on(call.make(kafka)).unwrap();
        assert_eq!(kafka.io_mut().requests.len(), 10);
    }
}

#[test]
fn responses_that_stay_empty_are_an_error_after_which_next_goes_on() {
    let kafka = &mut Broker { empty_fetches: 25, ..Broker::sample() }.connect(4_096);
    assert_eq!(block_on(Call::Download.make(kafka)).unwrap_err().remedy(), Remedy::Wait);
    let (reader, buffer) = (&mut PartitionReader::new(0), &mut [0; 64]);
    let mut records = kafka.fetch("t", 0, reader, buffer);
    assert_eq!(block_on(records.next()).unwrap_err().remedy(), Remedy::Wait);
    assert!(!records.is_at_end());
    assert_eq!(block_on(records.next()).unwrap().map(offset), Some(0));
}

#[test]
fn an_empty_response_at_the_end_takes_one_request() {
    let (kafka, reader) = (&mut backlog(1).connect(64), &mut PartitionReader::new(1));
    assert_eq!(block_on(fetch(kafka, reader, &mut vec![])), Ok(true));
    assert_eq!(block_on(download(kafka, reader)), Ok(None));
    assert_eq!(kafka.io_mut().requests.len(), 2);
}
