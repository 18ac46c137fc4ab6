//! `fetch` notices by the leader epoch that offsets have been used again.

use super::*;
use kafka_codec::Records;
use kafka_codec::api::fetch::PartitionData;
use kafka_codec::record::{Compression, Position};

const FETCH: ApiKey = ApiKey::FETCH;
const EPOCH: ApiKey = ApiKey::OFFSET_FOR_LEADER_EPOCH;

/// Appends a batch for each command.
fn command(kafka: &mut Kafka, count: usize) {
    (0..count).for_each(|_| kafka.io_mut().append(&[record(b"command")], Compression::None));
}

/// Appends a command of this epoch, which is not below that of the last.
fn command_in(kafka: &mut Kafka, epoch: usize) {
    let broker = kafka.io_mut();
    broker.epoch_starts.resize(epoch + 1, broker.log.end);
    command(kafka, 1);
}

/// Returns the offsets of all new records, and the requests that it took to get them.
fn read(kafka: &mut Kafka, reader: &mut PartitionReader) -> (Vec<i64>, Vec<ApiKey>) {
    let mut got = vec![];
    kafka.io_mut().requests.clear();
    while !block_on(fetch(kafka, reader, &mut got)).unwrap() {}
    (got, kafka.io_mut().requests.clone())
}

/// Returns a connection and a reader that has read five commands of the first epoch.
fn after_five_commands(incoming: usize) -> (Kafka, PartitionReader) {
    let mut kafka = Broker { epoch_starts: vec![0], ..Broker::new() }.connect(incoming);
    let mut reader = PartitionReader::new(0);
    command(&mut kafka, 5);
    assert_eq!(read(&mut kafka, &mut reader).0, [0, 1, 2, 3, 4]);
    (kafka, reader)
}

/// Does the same, and then replaces the last three commands with five others.
fn after_a_power_cut(incoming: usize) -> (Kafka, PartitionReader) {
    let (mut kafka, reader) = after_five_commands(incoming);
    kafka.io_mut().restart(2);
    command(&mut kafka, 5);
    (kafka, reader)
}

#[test]
fn fetch_goes_on_where_the_logs_diverge() {
    for incoming in [1, 7, 61, 4_096] {
        let (kafka, reader) = &mut after_a_power_cut(incoming);
        let (got, requests) = read(kafka, reader);
        assert_eq!(got, [2, 3, 4, 5, 6], "{incoming}");
        assert_eq!(requests.iter().filter(|api| **api == EPOCH).count(), 1, "{incoming}");
    }
}

#[test]
fn a_batch_that_spans_the_offset_is_read_from_its_start() {
    let (kafka, reader) = &mut after_five_commands(4_096);
    kafka.io_mut().restart(4);
    kafka.io_mut().append(&[record(b"new"); 3], Compression::None);
    assert_eq!(read(kafka, reader), (vec![4, 5, 6], vec![FETCH, EPOCH, FETCH]));
}

#[test]
fn only_the_first_records_after_a_restart_take_further_requests() {
    let (kafka, reader) = &mut after_five_commands(4_096);
    command(kafka, 1);
    assert_eq!(read(kafka, reader), (vec![5], vec![FETCH]));
    kafka.io_mut().restart(6);
    assert_eq!(read(kafka, reader), (vec![], vec![FETCH]));
    command(kafka, 1);
    assert_eq!(read(kafka, reader), (vec![6], vec![FETCH, EPOCH, FETCH]));
    command(kafka, 1);
    assert_eq!(read(kafka, reader), (vec![7], vec![FETCH]));
}

#[test]
fn each_of_several_power_cuts_is_noticed() {
    let (kafka, reader) = &mut after_five_commands(4_096);
    for end in [4, 5, 1, 5] {
        kafka.io_mut().restart(end);
        let count = reader.next_offset() + 1 - end;
        command(kafka, count as usize);
        assert_eq!(read(kafka, reader).0, Vec::from_iter(end..end + count));
    }
}

#[test]
fn a_seek_past_a_change_of_the_leader_does_not_lead_back() {
    let (kafka, reader) = &mut after_five_commands(4_096);
    kafka.io_mut().restart(5);
    command(kafka, 3);
    reader.seek(7);
    assert_eq!(read(kafka, reader), (vec![7], vec![FETCH]));
}

#[test]
fn download_receives_a_batch_of_a_new_epoch_once_and_fetch_does_not_repeat_it() {
    let (kafka, reader) = &mut after_five_commands(4_096);
    kafka.io_mut().restart(5);
    command(kafka, 2);
    kafka.io_mut().requests.clear();
    assert!(block_on(download(kafka, reader)).unwrap().is_some());
    assert_eq!(kafka.io_mut().requests, [FETCH]);
    assert_eq!(read(kafka, reader), (vec![6], vec![FETCH]));
}

#[test]
fn a_broker_that_refuses_the_request_is_asked_once() {
    let (kafka, reader) = &mut after_a_power_cut(4_096);
    kafka.io_mut().epoch_code = ErrorCode::ClusterAuthorizationFailed;
    assert_eq!(read(kafka, reader), (vec![5, 6], vec![FETCH, EPOCH, FETCH]));
}

#[test]
fn a_leader_that_has_never_had_the_epoch_has_the_remedy_seek() {
    let (kafka, reader) = &mut after_a_power_cut(4_096);
    read(kafka, reader);
    *kafka.io_mut() = Broker { epoch_starts: vec![0], ..Broker::new() };
    command(kafka, 9);
    let error = block_on(fetch(kafka, reader, &mut vec![])).unwrap_err();
    assert_eq!((error.remedy(), reader.next_offset()), (Remedy::Seek, 7));
    reader.seek(0);
    assert_eq!(read(kafka, reader).0, Vec::from_iter(0..9));
}

#[test]
fn next_continues_after_a_timeout_at_any_byte() {
    for before in 0.. {
        let ((kafka, reader), buffer) = (&mut after_a_power_cut(4_096), &mut [0; 64]);
        kafka.io_mut().read_fault = Some((before, Io::TimedOut));
        let (mut records, mut got) = (kafka.fetch("t", 0, reader, buffer), vec![]);
        loop {
            match block_on(records.next()) {
                Ok(Some(record)) => got.push(offset(record)),
                Ok(None) => break,
                Err(error) => assert_eq!(error, Error::Io(Io::TimedOut)),
            }
        }
        records.finish();
        assert_eq!(got, [2, 3, 4, 5, 6], "{before}");
        if kafka.io_mut().read_fault.is_some() {
            break;
        }
    }
}

#[test]
fn a_new_fetch_after_each_throttle_time_gets_further() {
    let (kafka, reader) = &mut after_a_power_cut(4_096);
    kafka.io_mut().throttles = [700; 9].into();
    kafka.io_mut().throttles_with_records = true;
    let mut got = vec![];
    while let Err(error) = block_on(fetch(kafka, reader, &mut got)) {
        assert_eq!(error.throttle_time_ms(), 700);
        kafka.io_mut().is_muted = false;
    }
    assert_eq!((got, kafka.io_mut().throttles.len()), (vec![2, 3, 4, 5, 6], 6));
}

/// Each wake is a list with the epochs of its new commands.
#[test]
fn one_damaged_bit_in_an_epoch_repeats_no_command() {
    let wakes: [&[usize]; 7] = [&[1, 1], &[1], &[2, 2], &[2, 3, 3], &[3], &[4], &[4, 4]];
    // The first batches of the epochs 2 and 4 are fetched twice.
    for (batch, bit) in (0..15).flat_map(|batch| (0..32).map(move |bit| (batch, bit))) {
        let (kafka, reader) = (&mut Broker::new().connect(4_096), &mut PartitionReader::new(0));
        kafka.io_mut().epoch_flips = (0..=batch).map(|at| u32::from(at == batch) << bit).collect();
        let mut got = vec![];
        for epochs in wakes {
            epochs.iter().for_each(|epoch| command_in(kafka, *epoch));
            got.extend(read(kafka, reader).0);
        }
        assert!(kafka.io_mut().epoch_flips.is_empty());
        assert_eq!(got, kafka.io_mut().log.expected, "batch {batch}, bit {bit}");
    }
}

#[test]
fn each_way_of_reading_keeps_the_epoch_of_its_last_batch_once_that_is_confirmed() {
    let cases: [(&[usize], i32); 4] = [(&[3], 3), (&[3, 3], 3), (&[3, 4], -1), (&[3, 4, 4], 4)];
    for (epochs, leader_epoch) in cases {
        let kafka = &mut Broker::new().connect(4_096);
        epochs.iter().for_each(|epoch| command_in(kafka, *epoch));
        let mut readers = [PartitionReader::new(0); 3];
        let [fetching, downloading, whole] = &mut readers;
        read(kafka, fetching);
        while block_on(download(kafka, downloading)).unwrap().is_some() {}
        let bytes = kafka.io_mut().log.fetch(0, usize::MAX).0;
        let partition = PartitionData { records: Some(Records(&bytes)), ..Default::default() };
        let mut records = whole.read(&partition, &mut []).unwrap();
        while records.next().unwrap().is_some() {}

        let expected = Position { offset: epochs.len() as i64, leader_epoch };
        assert_eq!(readers.map(|reader| reader.position()), [expected; 3]);
        assert_eq!(PartitionReader::resume(expected).position(), expected);
    }
}
