//! `fetch` returns each committed record once and in order, and none of a damaged batch.

use super::*;
use crate::partition_reader::log::{Log, Part, part};
use kafka_codec::record::{Compression, TransactionSlot, Unpacker};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

#[test]
fn the_reader_passes_a_record_at_the_next_one_or_at_finish() {
    let (kafka, reader, buffer) =
        (&mut Broker::sample().connect(32), &mut PartitionReader::new(0), &mut [0; 64]);
    for (count, finishes, expected) in
        [(0, true, 0), (1, false, 0), (1, true, 1), (2, false, 2), (1, true, 3)]
    {
        let mut records = kafka.fetch("t", 0, reader, buffer);
        (0..count).for_each(|_| assert!(block_on(records.next()).unwrap().is_some()));
        if finishes {
            records.finish()
        } else {
            drop(records)
        }
        assert_eq!(reader.next_offset(), expected);
    }
}

#[test]
fn a_record_that_does_not_fit_is_reported_and_skipped() {
    let (kafka, reader, buffer) =
        (&mut Broker::sample().connect(32), &mut PartitionReader::new(1), &mut [0; 64]);
    let mut records = kafka.fetch("t", 0, reader, buffer);
    assert!(matches!(
        block_on(records.next()),
        Ok(Some(StreamedRecord::TooLarge { offset: 1, need: 100.. }))
    ));
    assert!(matches!(
        block_on(records.next()),
        Ok(Some(StreamedRecord::Whole(Record { value: Some(b"c"), .. })))
    ));
}

/// Returns three batches of two records, with a flipped bit at this byte of the second.
fn damaged(at: usize) -> Broker {
    let mut broker = Broker::new();
    (0..3).for_each(|_| broker.append(&[record(b"first"), record(b"second")], Compression::None));
    broker.log.batches[1].1[at] ^= 1;
    broker
}

#[test]
fn a_damaged_magic_byte_in_a_partly_read_batch_is_an_error() {
    for (bit, incoming) in (0..8).flat_map(|bit| [(bit, 32), (bit, 512)]) {
        let mut broker = Broker::new();
        (0..2)
            .for_each(|_| broker.append(&[record(b"first"), record(b"second")], Compression::None));
        broker.log.batches[0].1[16] ^= 1 << bit;
        let (kafka, reader, got) =
            (&mut broker.connect(incoming), &mut PartitionReader::new(1), &mut vec![]);
        assert!(matches!(kind(block_on(fetch(kafka, reader, got))), ErrorKind::Batch(_)), "{bit}");
        assert!(matches!(kind(block_on(download(kafka, reader))), ErrorKind::Batch(_)), "{bit}");
        assert_eq!((reader.next_offset(), got.len()), (1, 0), "{bit}");
    }
}

#[test]
fn a_damaged_batch_that_fits_returns_no_record_and_can_be_skipped() {
    const CRC: usize = 17;
    let size = damaged(0).log.batches[1].1.len();
    for (at, chunk) in (CRC..size).flat_map(|at| [1, 50, 1_000].map(|chunk| (at, chunk))) {
        let kafka = &mut Broker { chunk: Some(chunk), ..damaged(at) }.connect(size);
        let (reader, got, buffer) = (&mut PartitionReader::new(0), &mut vec![], &mut [0; 64]);
        for _ in 0..2 {
            block_on(fetch(kafka, reader, got)).unwrap_err();
            assert_eq!((&got[..], reader.next_offset()), (&[0, 1][..], 2), "{at}");
        }
        let mut records = kafka.fetch("t", 0, reader, buffer);
        let error = block_on(records.next()).unwrap_err();
        assert_eq!(block_on(records.next()), Err(error));
        records.skip_batch();
        assert!((3..=4).contains(&reader.next_offset()), "{at}");
    }
}

#[test]
fn a_table_holds_more_aborted_transactions_and_a_retry_needs_none() {
    let broker = || {
        let mut broker = Broker::new();
        broker.abort(40);
        broker.append(&[record(b"committed")], Compression::None);
        broker.connect(64)
    };
    let (kafka, reader, buffer) = (&mut broker(), &mut PartitionReader::new(0), &mut [0; 64]);
    let table = &mut [TransactionSlot::EMPTY; 40];
    assert_eq!(
        block_on(kafka.fetch("t", 0, reader, buffer).with_transactions(table).next())
            .unwrap()
            .map(offset),
        Some(80)
    );

    let (kafka, reader, got) = (&mut broker(), &mut PartitionReader::new(0), &mut vec![]);
    let has_ended = (0..50).any(|_| {
        block_on(fetch(kafka, reader, got)).unwrap_or_else(|error| {
            assert_eq!(error.remedy(), Remedy::Repeat);
            false
        })
    });
    assert_eq!((has_ended, &got[..]), (true, &[80][..]));
    assert!(kafka.io_mut().requests.len() > 1);
}

#[test]
fn a_batch_that_cannot_be_unpacked_is_given_up_and_can_be_skipped() {
    let mut broker = Broker::new();
    broker.append(&[record(b"a"), record(b"b")], Compression::Snappy);
    let (kafka, reader, buffer) =
        (&mut broker.connect(512), &mut PartitionReader::new(0), &mut [0; 64]);
    let mut records = kafka.fetch("t", 0, reader, buffer);
    let error = block_on(records.next()).unwrap_err();
    assert_eq!(error.remedy(), Remedy::GiveUp);
    let text = error.to_string();
    assert!(text.contains("compressed with snappy") && text.contains("with_unpacker"), "{text}");
    records.skip_batch();
    assert_eq!(reader.next_offset(), 2);
}

#[test]
fn a_topic_that_is_set_to_zstandard_is_read() {
    let broker = || {
        let mut broker = Broker { has_zstd_topic: true, ..Broker::new() };
        broker.append(&[record(b"a"), record(b"b")], Compression::Zstd);
        broker
    };
    let (kafka, buffer, window) = (&mut broker().connect(512), &mut [0; 64], &mut [0; 512]);
    let (reader, unpacker) = (&mut PartitionReader::new(0), &mut Unpacker::new(window));
    let mut records = kafka.fetch("t", 0, reader, buffer).with_unpacker(unpacker);
    let offsets = [(); 3].map(|()| block_on(records.next()).unwrap().map(offset));
    assert_eq!((offsets, records.is_at_end()), ([Some(0), Some(1), None], true));
    records.finish();
    // The connection remembers the version, so an idle poll takes one request.
    assert_eq!(block_on(fetch(kafka, reader, &mut vec![])), Ok(true));
    assert_eq!(kafka.io_mut().requests.len(), 3);

    kafka.restart(broker());
    let reader = &mut PartitionReader::new(0);
    let mut pages = kafka.download("t", 0, reader, buffer).with_unpacker(unpacker);
    while block_on(pages.next()).unwrap().is_some() {}
    pages.finish();
    // Another broker may lack the later version, so the new connection has begun with the earlier one.
    assert_eq!((reader.next_offset(), kafka.io_mut().requests.len()), (2, 2));
}

#[test]
fn a_refusal_of_the_compression_in_both_versions_is_an_error() {
    let code = ErrorCode::UnsupportedCompressionType;
    let kafka = &mut Broker { code, ..Broker::sample() }.connect(512);
    let refused = kind(block_on(fetch(kafka, &mut PartitionReader::new(0), &mut vec![])));
    assert_eq!(refused, ErrorKind::Session(SessionFault::Refused(code)));
    assert_eq!(kafka.io_mut().requests.len(), 2);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(129), failure_persistence: None, cases: 500, ..Default::default() })]

    #[test]
    fn any_log_is_read_through_any_buffers_and_interruptions(
        parts in proptest::collection::vec((part(), any::<u8>()), 1..12),
        incoming in 1usize..300,
        chunk in 1usize..300,
        step in 1usize..8,
    ) {
        // An unpacker does not read the wrappers of old messages.
        let streams = |(part, _): &(Part, u8)| match *part {
            Part::Legacy(_, codec) => codec == Compression::None,
            _ => true,
        };
        let log = Log::new(&Vec::from_iter(parts.into_iter().filter(streams)));
        let kafka = &mut Broker { log, chunk: Some(chunk), ..Broker::new() }.connect(incoming);
        let (reader, buffer, mut got) = (&mut PartitionReader::new(0), &mut [0; 64], vec![]);
        let window = &mut vec![0; 65_536];
        let unpacker = &mut Unpacker::new(window);
        let has_ended = (0..200).any(|_| {
            let mut records = kafka.fetch("t", 0, reader, buffer).with_unpacker(unpacker);
            for _ in 0..step {
                let Some(record) = block_on(records.next()).unwrap() else { return records.is_at_end() };
                let StreamedRecord::Whole(record) = record else { panic!("{record:?}") };
                assert_eq!(record.value, Some(record.offset.to_string().repeat(3).as_bytes()));
                got.push(record.offset);
            }
            records.finish();
            false
        });
        prop_assert!(has_ended);
        prop_assert_eq!(&got, &kafka.io_mut().log.expected);
    }
}
