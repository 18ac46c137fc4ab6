//! Commands in batches that the simulator cannot hold: transactional, compressed and damaged ones. The test answers each
//! Fetch itself. `./check.sh sensor-firmware` has such batches on a real broker.

use crate::rig::*;
use embedded_io::{ErrorType, Read, Write};
use kafka_codec::api::fetch::*;
use kafka_codec::record::{BatchOptions, Compression, Record, RecordBatchMut, encode_batch};
use kafka_codec::{ApiKey, Records, Request, frame};
use kafka_sensor::{Cause, Modem, Time};
use kafka_sim::Cluster;
use std::collections::VecDeque;
use std::io;
use test_support::seeds::stride;

#[derive(Default)]
struct Log {
    /// The offset after each batch, and its bytes.
    batches: Vec<(i64, Vec<u8>)>,
    /// The producer, the first offset and the marker's offset of each aborted transaction.
    aborted: Vec<(i64, i64, i64)>,
    /// The first offset of a transaction that has not ended.
    open: Option<i64>,
}

impl Log {
    fn end(&self) -> i64 {
        self.batches.last().map_or(0, |batch| batch.0)
    }

    fn append(&mut self, options: BatchOptions, records: &[Record<'_>]) -> &mut Vec<u8> {
        let (mut bytes, base_offset) = (vec![0; 1 << 20], self.end());
        let records =
            (base_offset..).zip(records).map(|(offset, record)| Record { offset, ..*record });
        let count = records.clone().count() as i64;
        let len =
            encode_batch(BatchOptions { base_offset, ..options }, records, &mut bytes).unwrap();
        self.batches.push((base_offset + count, bytes[..len].to_vec()));
        &mut self.batches.last_mut().unwrap().1
    }

    fn post(&mut self, values: &[&str]) -> &mut Vec<u8> {
        self.append(
            BatchOptions::default(),
            &Vec::from_iter(values.iter().map(|value| record(value))),
        )
    }

    /// Responds as Kafka does: the first batch is whole, and the last may be cut off.
    fn respond(&self, bytes: &[u8]) -> Vec<u8> {
        let request = frame::decode_request_with(&bytes[4..], |_| Some(FetchRequest::API)).unwrap();
        let fetch: FetchRequest<'_> = request.decode().unwrap();
        assert_eq!(fetch.isolation_level, 1);
        let from =
            fetch.topics.iter().next().unwrap().partitions.iter().next().unwrap().fetch_offset;
        let stable = self.open.unwrap_or(self.end());
        let batches = self.batches.iter().filter(|(end, _)| (from + 1..=stable).contains(end));
        let len =
            batches.clone().next().map_or(0, |first| first.1.len().max(fetch.max_bytes as usize));
        let records = Vec::from_iter(batches.flat_map(|batch| &batch.1).copied().take(len));
        let aborted = self.aborted.iter().filter(|(_, _, marker)| *marker >= from);
        let aborted = Vec::from_iter(aborted.map(|&(producer_id, first_offset, _)| {
            AbortedTransaction { producer_id, first_offset, ..Default::default() }
        }));
        let partitions = [PartitionData {
            high_watermark: self.end(),
            last_stable_offset: stable,
            aborted_transactions: Some(aborted.as_slice().into()),
            records: Some(Records(&records)),
            ..Default::default()
        }];
        let topics =
            [FetchableTopicResponse { partitions: (&partitions).into(), ..Default::default() }];
        let response = FetchResponse { responses: (&topics).into(), ..Default::default() };
        request.respond(&response, &mut vec![0; len + 10_000]).unwrap().to_vec()
    }

    /// Returns the commands of a wake, and the bytes that Fetch has downloaded.
    fn read(&self, flash: &Chip, buffer_len: usize, chunk_len: usize) -> (Vec<String>, usize) {
        let (commands, result, downloaded) =
            self.read_noisily(flash, buffer_len, chunk_len, |_| {});
        assert_eq!(result, Ok(()));
        (commands, downloaded)
    }

    fn read_noisily(
        &self,
        flash: &Chip,
        buffer_len: usize,
        chunk_len: usize,
        mut noise: impl FnMut(&mut [u8]),
    ) -> (Vec<String>, Result<(), Cause>, usize) {
        let cluster = cluster();
        cluster.create_topic(COMMANDS, 1);
        let mut respond = |request: &[u8]| {
            if request[4..6] != ApiKey::FETCH.0.to_be_bytes() {
                return None;
            }
            let mut response = self.respond(request);
            noise(&mut response);
            Some(response)
        };
        let mut modem = Forger::new(&cluster, &mut respond, chunk_len);
        let (commands, result) =
            receive(&mut boot(&CONFIG, flash), &mut modem, 0, buffer_len, MINUTE);
        (commands, result, modem.downloaded)
    }
}

fn record(value: &str) -> Record<'_> {
    Record { value: Some(value.as_bytes()), ..Record::default() }
}

/// Returns the response to a request, or `None` to pass the request to the cluster.
type Respond<'a> = &'a mut dyn FnMut(&[u8]) -> Option<Vec<u8>>;

/// A link that answers some requests in place of the cluster.
pub(crate) struct Forger<'a> {
    link: Link<'a>,
    respond: Respond<'a>,
    response: VecDeque<u8>,
    chunk_len: usize,
    downloaded: usize,
}

impl<'a> Forger<'a> {
    pub(crate) fn new(cluster: &'a Cluster, respond: Respond<'a>, chunk_len: usize) -> Self {
        Self {
            link: Link::new(cluster),
            respond,
            response: VecDeque::new(),
            chunk_len,
            downloaded: 0,
        }
    }
}

impl ErrorType for Forger<'_> {
    type Error = io::Error;
}

impl Read for Forger<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.response.is_empty() {
            return self.link.read(buffer);
        }
        let len = buffer.len().min(self.chunk_len);
        io::Read::read(&mut self.response, &mut buffer[..len]).inspect(|len| self.downloaded += len)
    }
}

impl Write for Forger<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let Some(response) = (self.respond)(bytes) else { return self.link.write(bytes) };
        self.link.sleep(10);
        self.response = response.into();
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Modem for Forger<'_> {
    fn now(&mut self) -> Time {
        self.link.now()
    }

    fn sleep(&mut self, millis: u32) {
        self.link.sleep(millis);
    }

    fn set_timeout(&mut self, millis: u32) {
        self.link.set_timeout(millis);
    }

    fn connect(&mut self, host: &str, port: u16) -> io::Result<()> {
        self.link.connect(host, port)
    }

    fn close(&mut self) {
        self.response.clear();
        self.link.close();
    }
}

#[test]
fn only_committed_transactions_come() {
    for seed in (0..300).step_by(stride(5)) {
        let (mut random, mut log, flash) = (fastrand::Rng::with_seed(seed), Log::default(), chip());
        // The offsets of each producer's open transaction, and of all commands that are committed.
        let (mut open, mut committed, mut received) =
            (vec![Vec::new(); random.usize(1..6)], Vec::new(), Vec::new());
        for _ in 0..random.usize(..80) {
            let (producer, end) = (random.usize(..open.len()), log.end());
            let options = BatchOptions {
                transactional: true,
                ..BatchOptions::idempotent(producer as i64, 0)
            };
            let offsets = end..end + random.i64(1..6);
            let values = Vec::from_iter(offsets.clone().map(|offset| offset.to_string()));
            let records = Vec::from_iter(values.iter().map(|value| record(value)));
            match random.u8(..8) {
                0 => {
                    log.append(BatchOptions::default(), &records);
                    committed.extend(offsets);
                }
                1..=4 => {
                    log.append(options, &records);
                    open[producer].extend(offsets);
                }
                _ if open[producer].is_empty() => {}
                ending => {
                    let key = [0, 0, 0, u8::from(ending == 5)];
                    log.append(
                        BatchOptions { control: true, ..options },
                        &[Record { key: Some(&key), ..record("marker") }],
                    );
                    match std::mem::take(&mut open[producer]) {
                        offsets if ending == 5 => committed.extend(offsets),
                        offsets => log.aborted.push((producer as i64, offsets[0], end)),
                    }
                }
            }
            log.open = open.iter().filter_map(|offsets| offsets.first().copied()).min();
            if random.u8(..10) == 0 {
                received.extend(log.read(&flash, random.usize(16..400), random.usize(1..200)).0);
            }
        }
        received.extend(log.read(&flash, random.usize(16..400), 128).0);
        committed.retain(|offset| log.open.is_none_or(|open| *offset < open));
        committed.sort();
        assert_eq!(received, Vec::from_iter(committed.iter().map(i64::to_string)), "seed {seed}");
        assert!(
            log.read(&flash, 64, 128).1 < 100 + 20 * log.aborted.len(),
            "seed {seed} reads markers again"
        );
    }
}

#[test]
fn what_cannot_be_read_is_reported_in_its_place() {
    let (mut log, long) = (Log::default(), "x".repeat(52));
    log.post(&["a", &long, &long[1..], "b"]);
    let mut batch = RecordBatchMut::decode(log.post(&["unknown", "codec"])).unwrap();
    let attributes =
        batch.as_batch().unwrap().attributes().with_compression(Compression::from_id(7));
    batch.set_attributes(attributes).update_crc();
    let with_key = |key, value| Record { key: Some(key), value, ..Record::default() };
    log.append(
        BatchOptions::default(),
        &[
            with_key(b"key ", None),
            with_key(b"key ", Some(long.as_bytes())),
            with_key(long.as_bytes(), Some(b"")),
            with_key(b"key ", Some(b"")),
        ],
    );
    *log.post(&["damaged", "damaged"]).last_mut().unwrap() ^= 0x40;
    log.post(&["damaged"])[70] ^= 1;
    log.post(&["c"]);
    for chunk_len in [1, 7, 128] {
        let expected = [
            "a",
            "TooLarge 1",
            &long[1..],
            "b",
            "Compressed 5",
            "key Tombstone 6",
            "key TooLarge 7",
            "TooLarge 8",
            "key ",
            "Corrupt 10",
            "Corrupt 11",
            "Corrupt 12",
            "c",
        ];
        assert_eq!(log.read(&chip(), 64, chunk_len).0, expected);
    }
}

#[test]
fn a_batch_that_cannot_be_decompressed_is_corrupt() {
    let mut log = Log::default();
    let mut batch = RecordBatchMut::decode(log.post(&["not", "LZ4"])).unwrap();
    let attributes = batch.as_batch().unwrap().attributes().with_compression(Compression::Lz4);
    batch.set_attributes(attributes).update_crc();
    log.post(&["a"]);
    assert_eq!(log.read(&chip(), 64, 7).0, ["Corrupt 0", "Corrupt 1", "a"]);
}

#[test]
fn each_offset_of_a_batch_with_a_damaged_magic_byte_is_reported() {
    let mut log = Log::default();
    log.post(&["damaged"; 3])[16] ^= 2;
    log.post(&["a"]);
    assert_eq!(log.read(&chip(), 64, 7).0, ["Corrupt 0", "Corrupt 1", "Corrupt 2", "a"]);
}

#[test]
fn a_batch_above_the_limit_is_not_downloaded() {
    let (mut log, huge) = (Log::default(), "x".repeat(70_000));
    for _ in 0..5 {
        log.post(&[&huge]);
    }
    log.post(&["a"]);
    let (commands, downloaded) = log.read(&chip(), 64, 128);
    assert_eq!(
        commands,
        ["TooLarge 0", "TooLarge 1", "TooLarge 2", "TooLarge 3", "TooLarge 4", "a"]
    );
    assert!(downloaded < 2_000, "{downloaded}");
}

#[test]
fn a_batch_may_have_more_commands_than_the_buffer() {
    let (mut log, values) =
        (Log::default(), Vec::from_iter((0..300).map(|index| index.to_string())));
    log.post(&Vec::from_iter(values.iter().map(String::as_str)));
    for buffer_len in [16, 256, 100_000] {
        assert_eq!(log.read(&chip(), buffer_len, 128).0, values);
    }
}

#[test]
fn a_flipped_bit_in_the_records_changes_no_command() {
    let mut log = Log::default();
    let first = log.post(&["a", "b"]).len();
    let len = first + log.post(&["c"]).len();
    // No checksum covers the base offset, so a change that stays within the log cannot be noticed.
    for bit in (0..8 * len).filter(|bit| ![7, first + 7].contains(&(bit / 8))).step_by(stride(5)) {
        let mut is_first = true;
        // Three empty lists of tags follow the records.
        let noise = |response: &mut [u8]| {
            if std::mem::take(&mut is_first) {
                response[response.len() - 3 - len + bit / 8] ^= 1 << (bit % 8);
            }
        };
        let (commands, result, _) = log.read_noisily(&chip(), 200, 128, noise);
        assert_eq!((commands.concat(), result), ("abc".into(), Ok(())), "bit {bit}");
    }
}
