//! All three ways of reading return the committed records, however many transactions overlap.

use super::streamed::{collect, response_of, walk};
use super::*;
use kafka_codec::record::{RecordChunks, RecordEvent, StreamedRecord, TransactionSlot};
use std::collections::BTreeMap;

const UNDECIDED: ErrorKind = ErrorKind::Batch(BatchFault::Transactions);

/// Reads one response, and adds the offsets of its records.
type Way = fn(&mut PartitionReader, &PartitionData<'_>, &mut Vec<i64>) -> Result<(), Error>;

const READ: Way = |reader, partition, got| read(reader, partition).map(|more| got.extend(more));
const STREAM: Way = |reader, partition, got| {
    collect(&mut reader.stream(&mut [0; 64]), &response_of(&[*partition]), 500, got)
};
const CHUNKS: Way = |reader, partition, got| begins(reader.chunks(&mut [0; 4]), partition, got);

fn stream_with<const SLOTS: usize>(
    reader: &mut PartitionReader,
    partition: &PartitionData<'_>,
    got: &mut Vec<i64>,
) -> Result<(), Error> {
    let (buffer, table) = (&mut [0; 64], &mut [TransactionSlot::EMPTY; SLOTS]);
    let mut records = reader.stream(buffer).with_transactions(table);
    collect(&mut records, &response_of(&[*partition]), 500, got)
}

fn chunks_with<const SLOTS: usize>(
    reader: &mut PartitionReader,
    partition: &PartitionData<'_>,
    got: &mut Vec<i64>,
) -> Result<(), Error> {
    let table = &mut [TransactionSlot::EMPTY; SLOTS];
    begins(reader.chunks(&mut [0; 4]).with_transactions(table), partition, got)
}

/// Adds the offset of each record that begins.
fn begins(
    mut chunks: RecordChunks<'_>,
    partition: &PartitionData<'_>,
    got: &mut Vec<i64>,
) -> Result<(), Error> {
    walk(&response_of(&[*partition]), 500, |event| {
        while let Some(part) = chunks.next(event)? {
            if let RecordEvent::Record(record) = part {
                got.push(record.offset);
            }
        }
        Ok(())
    })
}

/// A log to which transactional producers write.
#[derive(Default)]
struct Producers {
    log: Log,
    /// The offsets in the open transaction of each producer.
    open: BTreeMap<i64, Vec<i64>>,
}

impl Producers {
    fn write(&mut self, producer_id: i64, count: i64) {
        let offsets: Vec<_> = (self.log.end..self.log.end + count).collect();
        let options = BatchOptions { producer_id, transactional: true, ..at(self.log.end) };
        self.log.end += count;
        let bytes = batch(options, &offsets, self.log.end - 1, Compression::None);
        self.log.batches.push((self.log.end, bytes));
        self.open.entry(producer_id).or_default().extend(offsets);
    }

    fn end(&mut self, producer_id: i64, outcome: ControlType) {
        let log = &mut self.log;
        match (self.open.remove(&producer_id), outcome) {
            (Some(offsets), ControlType::Commit) => log.expected.extend(offsets),
            (Some(offsets), _) => log.aborted.push((producer_id, offsets[0], log.end)),
            // A transaction that has written nothing also gets a marker.
            (None, _) => {}
        }
        log.batches.push((log.end + 1, marker(log.end, producer_id, outcome)));
        log.end += 1;
        log.expected.sort_unstable();
    }
}

/// Returns a log in which `count` producers abort together. Another one commits before, during and after that.
fn crashed_job(count: i64) -> Log {
    let mut producers = Producers::default();
    let commit = |producers: &mut Producers| {
        producers.write(count, 1);
        producers.end(count, ControlType::Commit);
    };
    commit(&mut producers);
    (0..count).for_each(|id| producers.write(id, 1));
    commit(&mut producers);
    (0..count).for_each(|id| producers.end(id, ControlType::Abort));
    commit(&mut producers);
    producers.log
}

/// Returns a log in which `count` transactions overlap. Three of the producers then run many short transactions.
fn busy_log(count: i64, random: &mut fastrand::Rng) -> Log {
    let mut producers = Producers::default();
    (0..count).for_each(|id| producers.write(id, random.i64(1..4)));
    for _ in 0..80 {
        let id = if random.u8(..4) == 0 { random.i64(0..count) } else { random.i64(0..3) };
        match random.u8(..4) {
            0 => producers.end(id, ControlType::Commit),
            1 => producers.end(id, ControlType::Abort),
            _ => producers.write(id, random.i64(1..4)),
        }
    }
    while let Some(&id) = random.choice(producers.open.keys()) {
        producers
            .end(id, if random.u8(..8) == 0 { ControlType::Commit } else { ControlType::Abort });
    }
    producers.log
}

/// Reads the log with one reader, and returns the offsets and the number of errors. Each fetch has to advance or fail, and
/// the one after a failure has to advance.
fn consume(log: &Log, way: Way, start: i64, max_bytes: usize) -> (Vec<i64>, usize) {
    let (mut reader, mut got, mut failures) = (PartitionReader::new(start), vec![], vec![]);
    while reader.next_offset() < log.end {
        let offset = reader.next_offset();
        let (bytes, aborted) = log.fetch(offset, max_bytes);
        match way(&mut reader, &partition(&bytes, &aborted), &mut got) {
            Ok(()) => assert!(reader.next_offset() > offset, "stalls silently at {offset}"),
            Err(error) => {
                assert_eq!((error.kind, reader.next_offset()), (UNDECIDED, offset));
                assert!(!failures.contains(&offset), "fails again at {offset}");
                failures.push(offset);
                // Some programs keep the offset themselves, and seek before each fetch.
                reader.seek(offset);
            }
        }
    }
    (got, failures.len())
}

#[test]
fn records_around_a_crashed_job_arrive() {
    for count in [1, 8, 9, 200] {
        let log = crashed_job(count);
        for way in [READ, STREAM, CHUNKS] {
            assert_eq!(consume(&log, way, 0, usize::MAX), (vec![0, count + 2, 2 * count + 4], 0));
            let (got, failures) = consume(&log, way, 0, 1);
            assert_eq!(got, log.expected);
            assert!(count > 8 || failures == 0);
        }
    }
}

#[test]
fn a_new_reader_for_each_fetch_never_stalls_silently() {
    let log = crashed_job(9);
    for way in [STREAM, CHUNKS] {
        // The second response begins with a batch that the reader has passed.
        for from in [11, 10] {
            let (bytes, aborted) = log.fetch(from, usize::MAX);
            let (mut reader, mut got) = (PartitionReader::new(11), vec![]);
            let error = way(&mut reader, &partition(&bytes, &aborted), &mut got).unwrap_err();
            assert_eq!((error.kind, reader.next_offset(), got.len()), (UNDECIDED, 11, 0));
            way(&mut reader, &partition(&bytes, &aborted), &mut got).unwrap();
            assert_eq!(got, [11, 22]);
        }
    }
}

#[test]
fn read_stream_and_chunks_agree_on_up_to_200_overlapping_transactions() {
    for (seed, count) in (0..).zip((1..=30).chain([64, 65, 130, 200, 200])) {
        let random = &mut fastrand::Rng::with_seed(seed);
        let mut log = busy_log(count, random);
        if seed % 2 == 0 {
            // Kafka sorts the list by the markers, but the protocol does not promise that.
            random.shuffle(&mut log.aborted);
        }
        for (start, max_bytes) in [(0, random.usize(..2_000)), (random.i64(0..log.end), 1)] {
            log.expected.retain(|offset| *offset >= start);
            for way in [READ, STREAM, CHUNKS, stream_with::<0>, stream_with::<20>, chunks_with::<9>]
            {
                assert_eq!(consume(&log, way, start, max_bytes).0, log.expected, "seed {seed}");
            }
        }
    }
}

#[test]
fn with_a_table_no_response_is_wasted_where_each_second_transaction_is_aborted() {
    for count in [1, 24, 100] {
        let mut producers = Producers::default();
        for round in 0..600 / count {
            (0..count).for_each(|id| producers.write(id, 1));
            for id in 0..count {
                producers
                    .end(id, [ControlType::Commit, ControlType::Abort][(round + id) as usize % 2]);
            }
        }
        let log = producers.log;
        let traffic = |way: Way| {
            let (mut reader, mut got, mut traffic) = (PartitionReader::new(0), vec![], 0);
            while reader.next_offset() < log.end {
                let (bytes, aborted) = log.fetch(reader.next_offset(), 16_384);
                way(&mut reader, &partition(&bytes, &aborted), &mut got).unwrap();
                traffic += bytes.len();
            }
            assert_eq!(got, log.expected);
            traffic
        };
        assert_eq!([stream_with::<128>, chunks_with::<128>].map(traffic), [traffic(READ); 2]);
    }
}

#[test]
fn a_table_that_is_lent_at_any_event_takes_over_the_known_transactions() {
    let log = crashed_job(5);
    let (bytes, aborted) = log.fetch(0, usize::MAX);
    for at in 0..50 {
        let (mut reader, mut buffer) = (PartitionReader::new(0), [0; 64]);
        let mut table = [TransactionSlot::EMPTY; 9];
        let (mut records, mut table) = (Some(reader.stream(&mut buffer)), Some(&mut table));
        let (mut events, mut got) = (0.., vec![]);
        walk(&response_of(&[partition(&bytes, &aborted)]), 50, |event| {
            if let Some(table) = table.take_if(|_| events.next() == Some(at)) {
                records = records.take().map(|records| records.with_transactions(table));
            }
            while let Some(StreamedRecord::Whole(record)) = records.as_mut().unwrap().next(event)? {
                got.push(record.offset);
            }
            Ok(())
        })
        .unwrap();
        assert_eq!(got, log.expected);
    }
}

#[test]
fn stream_repeats_only_the_record_whose_handler_has_failed() {
    let failure = Error::from(kafka_codec::ErrorCode::KafkaStorageError);
    for seed in 0..30 {
        let random = &mut fastrand::Rng::with_seed(seed);
        let log = busy_log(random.i64(1..30), random);
        let (mut reader, mut got, mut fetches) = (PartitionReader::new(0), vec![], 0..1_000);
        while reader.next_offset() < log.end {
            fetches.next().expect("the reader advances");
            let (bytes, aborted) = log.fetch(reader.next_offset(), 1_000);
            let buffer = &mut vec![0; random.usize(..30)];
            let mut records = reader.stream(buffer);
            let result = walk(&response_of(&[partition(&bytes, &aborted)]), 20, |event| {
                while let Some(record) = records.next(event)? {
                    let (StreamedRecord::Whole(Record { offset, .. })
                    | StreamedRecord::TooLarge { offset, .. }) = record;
                    got.push(random.bool().then_some(offset).ok_or(failure)?);
                }
                Ok(())
            });
            assert!(result.err().is_none_or(|error| error == failure || error.kind == UNDECIDED));
        }
        assert_eq!(got, log.expected, "seed {seed}");
    }
}
