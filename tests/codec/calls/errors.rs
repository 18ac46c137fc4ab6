//! An error names its cause, and leaves the reader after the records that the program has handled.

use super::*;
use crate::partition_reader::log::{legacy, plain};
use kafka_codec::record::{Compression, RecordBatchMut, Unpacker};

/// Returns a broker with a batch of eight commands. The last two repeat the first, which a window of 512 bytes has lost by then.
fn commands(codec: Compression) -> Broker {
    let values = Vec::from_iter((0..8).map(|number| {
        let mut random = fastrand::Rng::with_seed(number % 6);
        Vec::from_iter((0..90).map(|_| random.u8(..)))
    }));
    let mut broker = Broker::new();
    broker.append(&Vec::from_iter(values.iter().map(|value| record(value))), codec);
    broker
}

/// Fetches once through buffers of these sizes, and adds the offsets of the records to `got`.
fn read(
    kafka: &mut Kafka,
    reader: &mut PartitionReader,
    [buffer, window]: [usize; 2],
    got: &mut Vec<i64>,
) -> Result<(), Error> {
    let (buffer, window) = (&mut vec![0; buffer], &mut vec![0; window]);
    let unpacker = &mut Unpacker::new(window);
    let mut records = kafka.fetch("t", 0, reader, buffer).with_unpacker(unpacker);
    while let Some(record) = block_on(records.next())? {
        got.push(offset(record));
    }
    Ok(())
}

#[test]
fn a_window_that_overflows_repeats_no_record() {
    let readers = [PartitionReader::new(0), PartitionReader::new(0).without_crc_checks()];
    let sizes = [16, 128, 512, 4_096].map(|incoming| [(incoming, 8), (incoming, 256)]);
    for codec in [Compression::Gzip, Compression::Lz4] {
        for (mut reader, &(incoming, buffer)) in
            readers.iter().flat_map(|reader| sizes.iter().flatten().map(|size| (*reader, size)))
        {
            let (kafka, got) = (&mut commands(codec).connect(incoming), &mut vec![]);
            let fails = |_: &i32| read(kafka, &mut reader, [buffer, 512], got).is_err();
            assert!((0..5).filter(fails).count() >= 4);
            assert!((1..8).contains(&got.len()), "{codec} {incoming} {buffer}: {got:?}");
            read(kafka, &mut reader, [buffer, 65_536], got).unwrap();
            assert_eq!(*got, Vec::from_iter(0..8), "{codec} {incoming} {buffer}");
        }
    }
}

/// Returns a broker whose first batch has the right checksum, but has a record more than it counts.
fn miscounted() -> Broker {
    let (mut broker, mut first) = (Broker::new(), plain(&[0, 1, 2], 2));
    let mut batch = RecordBatchMut::decode(&mut first).unwrap();
    batch.set_record_count(2).set_last_offset_delta(1).update_crc();
    broker.log.batches = vec![(2, first), (3, plain(&[2], 2))];
    broker.log.end = 3;
    broker
}

#[test]
fn a_malformed_batch_repeats_no_record_and_skipping_it_loses_no_later_one() {
    for skips in [false, true] {
        let (kafka, reader, buffer) =
            (&mut miscounted().connect(512), &mut PartitionReader::new(0), &mut [0; 64]);
        let mut records = kafka.fetch("t", 0, reader, buffer);
        let results = [(); 3].map(|()| block_on(records.next()).map(|it| it.map(offset)).ok());
        assert_eq!(results, [Some(Some(0)), Some(Some(1)), None]);
        if skips {
            records.skip_batch()
        } else {
            records.finish()
        }
        assert_eq!(reader.next_offset(), 2);
    }
}

#[test]
fn an_error_names_the_buffer_that_is_too_small() {
    #[track_caller]
    fn assert_names<T: std::fmt::Debug>(result: Result<T, Error>, buffer: &str) {
        let Err(Error::Kafka(error)) = result else { panic!("{result:?}") };
        let need = error.needed().unwrap() as u32;
        assert_eq!(error.kind, ErrorKind::BufferTooSmall { need });
        let start = format!("{buffer} is too small: {need} byte");
        assert!(error.to_string().starts_with(&start), "{error}");
    }
    let (long, outgoing) = (&"t".repeat(300), "the outgoing buffer");
    let (kafka, reader) =
        (&mut commands(Compression::Gzip).connect(512), &mut PartitionReader::new(0));
    assert_names(block_on(kafka.produce("t", 0, [record(&[0; 300])])), outgoing);
    assert_names(block_on(kafka.produce_large(long, 0, record(b""), sum(b""))), outgoing);
    assert_names(block_on(kafka.find_leader(long, 0)), outgoing);
    assert_names(block_on(kafka.fetch(long, 0, reader, &mut []).next()), outgoing);
    let login = &mut kafka_codec::session::sasl::Plain { username: "", password: "" };
    let (incoming, tiny) = (&mut [0; 64], &mut [0; 8]);
    let mut other = kafka_codec::AsyncConnection::new(Broker::new(), "test", incoming, tiny);
    assert_names(block_on(other.login_pinned(login)), outgoing);
    other.restart(Broker::new());
    assert_names(block_on(other.negotiate()), outgoing);

    assert_names(read(kafka, reader, [256, 512], &mut vec![]), "the Unpacker's window");
    assert_names(block_on(kafka.download("t", 0, reader, &mut []).next()), "the page buffer");
    assert_names(block_on(Broker::new().connect(0).find_leader("t", 0)), "the incoming buffer");
    let pushed = PartitionWriter::new("t", 0, &mut [0; 100]).push(reading(&[0; 100]));
    assert_names(pushed.map_err(Error::from), "the PartitionWriter's buffer");
}

#[test]
fn a_window_that_cannot_hold_the_compressed_bytes_is_named_too() {
    for codec in [Compression::Snappy, Compression::Zstd] {
        let (kafka, reader) = (&mut commands(codec).connect(512), &mut PartitionReader::new(0));
        let text = read(kafka, reader, [256, 512], &mut vec![]).unwrap_err().to_string();
        assert!(text.starts_with("the Unpacker's window is too small"), "{text}");
        let text = block_on(fetch(kafka, reader, &mut vec![])).unwrap_err().to_string();
        assert!(text.contains("call with_unpacker") && !text.contains("window"), "{text}");
    }
}

#[test]
fn a_compressed_message_of_an_old_format_gets_advice_that_works() {
    let mut broker = Broker::new();
    broker.log.batches = vec![(2, legacy(1, &[0, 1], Compression::Gzip))];
    broker.log.end = 2;
    let (kafka, reader) = (&mut broker.connect(512), &mut PartitionReader::new(0));
    let error = read(kafka, reader, [256, 65_536], &mut vec![]).unwrap_err();
    let text = error.to_string();
    assert!(text.contains("before Kafka 0.11") && text.contains("PartitionReader::read"), "{text}");
    assert!(!text.contains("npacker") && !text.contains("feature"), "{text}");
    assert_eq!(error.remedy(), Remedy::GiveUp);
}

#[test]
fn only_a_fault_of_the_records_refuses_them() {
    let refusal = |code| {
        let mut broker = Broker::new();
        broker.refusals.push_back(ErrorCode::from_code(code));
        block_on(Call::Deliver.make(&mut broker.connect(64))).is_err_and(|it| it.refuses_records())
    };
    let codes = (-1..140).filter(|code| ![0, 46].contains(code) && refusal(*code));
    use ErrorCode::{InvalidRecord, InvalidTimestamp, MessageTooLarge, RecordListTooLarge};
    let expected = [MessageTooLarge, RecordListTooLarge, InvalidTimestamp, InvalidRecord];
    assert_eq!(Vec::from_iter(codes.map(ErrorCode::from_code)), expected);

    let kafka = &mut Broker::new().connect(64);
    let uptime = Record { timestamp: 5_000, ..record(b"") };
    let error = block_on(kafka.produce("t", 0, [uptime])).unwrap_err();
    assert!(error.refuses_records());
    assert!(error.to_string().starts_with("record batch: timestamp is before"), "{error}");
    // A larger buffer would get this one stored.
    assert!(!block_on(kafka.produce("t", 0, [record(&[0; 300])])).unwrap_err().refuses_records());
    assert!(!Error::Io(Io::TimedOut).refuses_records());
}
