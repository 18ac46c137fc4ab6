//! A batch is built inside a Produce request, and decoded from it again.
#![allow(clippy::unwrap_used, clippy::panic, clippy::expect_used, clippy::indexing_slicing)]

use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::record::*;
use kafka_codec::session::Session;
use kafka_codec::{Encoder, Message, Records};

fn batch(room: &mut [u8]) -> kafka_codec::Result<usize> {
    let mut builder = BatchBuilder::new(room, BatchOptions::default())?;
    for (timestamp, value) in [(1_000, &b"one"[..]), (1_001, b"two")] {
        builder.append(&Record { timestamp, value: Some(value), ..Record::default() })?;
    }
    Ok(builder.finish())
}

fn request(version: i16, buffer: &mut [u8]) -> kafka_codec::Result<usize> {
    let mut encoder = Encoder::new(&ProduceRequest::SCHEMA, version, buffer)?;
    encoder.put(ProduceRequest::acks, 1)?;
    encoder.begin_array(ProduceRequest::topic_data)?;
    encoder.begin_struct(ProduceRequest::topic_data)?;
    encoder.put(TopicProduceData::name, "topic")?;
    encoder.begin_array(TopicProduceData::partition_data)?;
    encoder.begin_struct(TopicProduceData::partition_data)?;
    encoder.fill_payload(PartitionProduceData::records, batch)?;
    encoder.end_struct()?;
    encoder.end_array()?;
    encoder.end_struct()?;
    encoder.end_array()?;
    encoder.finish()
}

#[test]
fn a_batch_is_built_in_its_request() {
    for version in [3, 9, 12] {
        let mut alone = [0xa5; 200];
        let size = batch(&mut alone).unwrap();
        let partitions = [PartitionProduceData {
            records: Some(Records(&alone[..size])),
            ..PartitionProduceData::default()
        }];
        let topics = [TopicProduceData {
            name: "topic",
            partition_data: (&partitions).into(),
            ..TopicProduceData::default()
        }];
        let typed =
            ProduceRequest { acks: 1, topic_data: (&topics).into(), ..ProduceRequest::default() };
        let mut expected = [0xa5; 200];
        let len = typed.encode(version, &mut expected).unwrap();

        let mut buffer = [0xa5; 200];
        assert_eq!(request(version, &mut buffer), Ok(len));
        assert_eq!(buffer[..len], expected[..len]);

        let read = ProduceRequest::decode(version, &buffer[..len]).unwrap();
        let topic = read.topic_data.iter().next().unwrap();
        let records = topic.partition_data.iter().next().unwrap().records.unwrap();
        let Some(Ok(Batch::Records(batch))) = Batches::new(records.0).next() else { panic!() };
        batch.verify_crc().unwrap();
        let values = batch.records().unwrap().map(|record| record.unwrap().value.unwrap());
        assert_eq!(values.collect::<Vec<_>>(), [&b"one"[..], b"two"]);

        // Each error asks for space for one more record, so growing the buffer leads to the right
        // size.
        let (mut room, mut tries) = (0, 0);
        while let Err(error) = request(version, &mut vec![0; room]) {
            let needed = error.needed().unwrap();
            assert!(needed > room && needed <= len, "{needed} {len}");
            (room, tries) = (needed, tries + 1);
        }
        assert_eq!((room, tries), (len, 3));
    }
}

/// If records are appended until one does not fit, there is still space for the end of the request.
#[test]
fn a_batch_filled_to_the_brim_fits() {
    for version in [3, 8, 9, 13] {
        let mut fitted = 0;
        for room in (0..600).chain(16_300..16_500) {
            let (mut session, mut buffer) = (Session::<1>::with_max(16_384), vec![0xa5; room]);
            let message = const { &ProduceRequest::SCHEMA };
            let sent = session.fill(message, version, Some("meter"), &mut buffer, |request| {
                request.begin_array(ProduceRequest::topic_data)?;
                request.begin_struct(ProduceRequest::topic_data)?;
                request.begin_array(TopicProduceData::partition_data)?;
                request.begin_struct(TopicProduceData::partition_data)?;
                request.fill_payload(PartitionProduceData::records, |room| {
                    let mut batch = BatchBuilder::new(room, BatchOptions::default())?;
                    while batch.append(&Record::default()).is_ok() {}
                    assert!(batch.remaining() < 8, "there is room for another");
                    Ok(batch.finish())
                })?;
                request.end_struct()?;
                request.end_array()?;
                request.end_struct()?;
                request.end_array()
            });
            match sent {
                Ok(sent) => {
                    fitted += 1;
                    assert!(sent.frame.len() + 10 > room, "{} of {room}", sent.frame.len());
                }
                // The header of the batch does not fit.
                Err(error) => assert!(error.needed().is_some_and(|need| need > room && need < 130)),
            }
        }
        assert!(fitted > 600, "{fitted}");
    }
}

/// If all records of a request are known, the first error has the size that the request needs.
#[test]
fn one_retry_is_enough() {
    let values = [&b"one"[..], b"two", &[b'3'; 130]];
    let records = |count: usize| {
        let values = values.into_iter().cycle().take(count);
        values.map(|value| Record { value: Some(value), ..Record::default() })
    };
    let message = const { &ProduceRequest::SCHEMA };
    for (version, count) in [(3, 0), (3, 3), (8, 9), (9, 1), (9, 2), (9, 3), (13, 300)] {
        let fill = |buffer: &mut [u8]| {
            let mut session = Session::<4>::new(16_384);
            let sent = session.fill(message, version, Some("meter"), buffer, |request| {
                request.begin_array(ProduceRequest::topic_data)?;
                for _ in 0..2 {
                    request.begin_struct(ProduceRequest::topic_data)?;
                    request.begin_array(TopicProduceData::partition_data)?;
                    request.begin_struct(TopicProduceData::partition_data)?;
                    request.fill_payload(PartitionProduceData::records, |room| {
                        encode_batch(BatchOptions::default(), records(count), room)
                    })?;
                    request.end_struct()?;
                    request.end_array()?;
                    request.end_struct()?;
                }
                request.end_array()
            });
            sent.map(|sent| sent.frame.to_vec())
        };
        let whole = fill(&mut [0xa5; 40_000]).unwrap();
        for room in (0..whole.len()).step_by(1 + whole.len() / 2_000) {
            let error = fill(&mut vec![0xa5; room]).unwrap_err();
            assert_eq!(error.needed(), Some(whole.len()), "v{version}, {room}");
        }
        assert_eq!(fill(&mut vec![0xa5; whole.len()]), Ok(whole));
    }
}

/// `encode_batch` does the same as a builder, up to its first error.
#[test]
fn records_at_once_are_the_records_one_by_one() {
    let records = [5, -1, 1_000, i64::MIN].map(|timestamp| Record {
        timestamp,
        key: Some(b"key"),
        ..Record::default()
    });
    for count in 0..=records.len() {
        let records = &records[..count];
        let (mut one_by_one, mut at_once) = ([0xa5; 200], [0xa5; 200]);
        let mut builder = BatchBuilder::new(&mut one_by_one, BatchOptions::default()).unwrap();
        let appended = records.iter().try_for_each(|record| builder.append(record));
        let expected = appended.map(|()| builder.finish());
        let records = records.iter().copied();
        let size = encode_batch(BatchOptions::default(), records.clone(), &mut at_once);
        assert_eq!(size, expected);
        if let Ok(size) = size {
            assert_eq!(at_once[..size], one_by_one[..size]);
            for room in 0..size {
                let room = &mut at_once[..room];
                let error = encode_batch(BatchOptions::default(), records.clone(), room);
                assert_eq!(error.unwrap_err().needed(), Some(size));
            }
        }
    }
}
