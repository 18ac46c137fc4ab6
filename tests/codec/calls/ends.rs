//! `fetch` and `download` tell when a reader has all committed records.

use super::*;
use kafka_codec::record::Compression;

/// Appends batches of which a response holds only one.
fn append(broker: &mut Broker, count: usize) {
    (0..count).for_each(|_| broker.append(&[record(&[0; 10_000])], Compression::None));
}

#[test]
fn the_end_is_that_of_the_committed_records_and_not_of_a_response() {
    let mut broker = Broker { unstable: 5, ..Broker::new() };
    append(&mut broker, 3);
    let (kafka, reader, got) =
        (&mut broker.connect(512), &mut PartitionReader::new(0), &mut vec![]);
    let ends = [(); 4].map(|()| block_on(fetch(kafka, reader, got)).unwrap());
    assert_eq!((ends, &got[..]), ([false, false, true, true], &[0, 1, 2][..]));
}

#[test]
fn the_newest_record_is_read_if_the_last_stable_offset_names_it() {
    for (count, incoming) in (1..4).flat_map(|count| [(count, 512), (count, 16_384)]) {
        let mut broker = Broker { is_one_short: true, ..Broker::new() };
        append(&mut broker, count);
        let (kafka, reader, got) =
            (&mut broker.connect(incoming), &mut PartitionReader::new(0), &mut vec![]);
        while !block_on(fetch(kafka, reader, got)).unwrap() {}
        assert_eq!(*got, kafka.io_mut().log.expected);

        let (reader, page) = (&mut PartitionReader::new(0), &mut [0; 64]);
        let has_ended = (0..count).any(|_| {
            let mut pages = kafka.download("t", 0, reader, page);
            while block_on(pages.next()).unwrap().is_some() {}
            pages.is_at_end()
        });
        assert_eq!((has_ended, reader.next_offset()), (true, count as i64));
    }
}

#[test]
fn the_newest_record_is_fetched_again_once_it_is_verified() {
    let mut broker = Broker { is_one_short: true, ..Broker::new() };
    broker.append(&[record(&[0; 50])], Compression::None);
    let (kafka, reader, got) = (&mut broker.connect(16), &mut PartitionReader::new(0), &mut vec![]);
    assert_eq!((block_on(fetch(kafka, reader, got)), &got[..]), (Ok(true), &[0][..]));
}

#[test]
fn an_open_transaction_of_one_record_ends_a_loop_at_the_first_empty_response() {
    let mut broker = Broker { unstable: 1, ..Broker::new() };
    append(&mut broker, 1);
    let (kafka, reader, got) =
        (&mut broker.connect(512), &mut PartitionReader::new(0), &mut vec![]);
    assert_eq!([(); 2].map(|()| block_on(fetch(kafka, reader, got)).unwrap()), [false, true]);
}

#[test]
fn a_loop_ends_although_overlapping_transactions_keep_adding_records() {
    let mut broker = Broker { unstable: 2, ..Broker::sample() };
    broker.after_request = Some(|broker| broker.append(&[record(b"new")], Compression::None));
    let (kafka, reader) = (&mut broker.connect(4_096), &mut PartitionReader::new(0));
    assert_eq!(block_on(fetch(kafka, reader, &mut vec![])), Ok(true));
}

#[test]
fn an_idle_poll_takes_one_request() {
    for (unstable, is_one_short) in [(0, false), (1, false), (5, false), (0, true)] {
        let broker = Broker { unstable, is_one_short, ..Broker::sample() };
        let (reader, kafka) = (&mut PartitionReader::new(broker.log.end), &mut broker.connect(512));
        assert_eq!(block_on(fetch(kafka, reader, &mut vec![])), Ok(true));
        assert_eq!(block_on(download(kafka, reader)), Ok(None));
        assert_eq!(kafka.io_mut().requests.len(), 2);
    }
}

#[test]
fn end_offset_gives_the_lag_without_a_request_of_its_own() {
    for (unstable, is_one_short) in [(0, false), (5, false), (0, true)] {
        let mut broker = Broker { unstable, is_one_short, ..Broker::new() };
        append(&mut broker, 3);
        let (kafka, reader, buffer) =
            (&mut broker.connect(16_384), &mut PartitionReader::new(0), &mut [0; 64]);
        let lags = [(); 4].map(|()| {
            let mut records = kafka.fetch("t", 0, reader, buffer);
            assert_eq!(records.end_offset(), None);
            while block_on(records.next()).unwrap().is_some() {}
            let (end, is_at_end) = (records.end_offset().unwrap(), records.is_at_end());
            records.finish();
            assert_eq!((end, is_at_end), (3, reader.next_offset() == 3));
            end - reader.next_offset()
        });
        assert_eq!((lags, kafka.io_mut().requests.len()), ([2, 1, 0, 0], 4));
    }
}

#[test]
fn end_offset_is_known_at_the_first_page_but_not_after_a_refusal() {
    let (kafka, reader, page) =
        (&mut Broker::sample().connect(32), &mut PartitionReader::new(0), &mut [0; 64]);
    for (code, expected) in [(ErrorCode::None, Some(7)), (ErrorCode::NotLeaderOrFollower, None)] {
        kafka.io_mut().code = code;
        let mut pages = kafka.download("t", 0, reader, page);
        assert_eq!(block_on(pages.next()).is_ok(), expected.is_some());
        assert_eq!(pages.end_offset(), expected);
    }
}
