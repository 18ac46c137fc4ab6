//! `fetch` returns no record before a checksum has vouched for it, also of a batch that exceeds the incoming buffer.

use super::*;
use kafka_codec::record::{Compression, Unpacker};

fn value(offset: i64, len: usize) -> Vec<u8> {
    let mut random = fastrand::Rng::with_seed(offset as u64);
    (0..len).map(|_| random.alphabetic() as u8).collect()
}

/// Returns a broker with batches of these numbers of records.
fn broker(counts: &[i64], len: usize, codec: Compression) -> Broker {
    let mut broker = Broker::new();
    for count in counts {
        let offsets = broker.log.end..broker.log.end + count;
        let values = Vec::from_iter(offsets.map(|offset| value(offset, len)));
        broker.append(&Vec::from_iter(values.iter().map(|value| record(value))), codec);
    }
    broker
}

/// Fetches once, and checks each value. Returns `true` at the partition's end.
fn read(
    kafka: &mut Kafka,
    reader: &mut PartitionReader,
    len: usize,
    got: &mut Vec<i64>,
) -> Result<bool, Error> {
    let (buffer, window) = (&mut [0; 2_000], &mut vec![0; 65_536]);
    let unpacker = &mut Unpacker::new(window);
    let mut records = kafka.fetch("t", 0, reader, buffer).with_unpacker(unpacker);
    while let Some(record) = block_on(records.next())? {
        if let StreamedRecord::Whole(record) = record {
            assert_eq!((record.key, record.value), (None, Some(&value(record.offset, len)[..])));
            got.push(record.offset);
        }
    }
    Ok(records.is_at_end())
}

#[test]
fn damage_on_the_broker_returns_no_record_of_its_batch() {
    const CRC: usize = 17;
    let size = broker(&[10], 20, Compression::None).log.batches[0].1.len();
    for (at, incoming) in (CRC..size).flat_map(|at| [1, 40, 128].map(|incoming| (at, incoming))) {
        let mut broker = broker(&[1, 10, 1], 20, Compression::None);
        broker.log.batches[1].1[at] ^= 1 << (at % 8);
        let (kafka, reader, got) =
            (&mut broker.connect(incoming), &mut PartitionReader::new(0), &mut vec![]);
        for _ in 0..2 {
            assert_eq!(read(kafka, reader, 20, got).unwrap_err().remedy(), Remedy::Locate);
            assert_eq!((&got[..], reader.next_offset()), (&[0][..], 1), "{at} {incoming}");
        }
    }
}

#[test]
fn damage_in_any_copy_repeats_no_record_and_changes_none() {
    for seed in 0..200 {
        let mut random = fastrand::Rng::with_seed(seed);
        let codec = Compression::from_id(random.u8(..7).saturating_sub(2));
        let (len, incoming) = (random.usize(1..300), random.usize(16..600));
        let counts = [(); 3].map(|()| random.i64(1..40));
        let kafka =
            &mut Broker { chunk: Some(random.usize(10..700)), ..broker(&counts, len, codec) }
                .connect(incoming);
        let (reader, got) = (&mut PartitionReader::new(0), &mut vec![]);
        let has_ended = (0..2_000).any(|_| {
            let mut flip = || random.bool().then(|| (random.usize(..), 1 << random.u8(..8)));
            kafka.io_mut().flips = [flip(), flip()].into();
            read(kafka, reader, len, got).unwrap_or(false)
        });
        assert!(has_ended, "seed {seed}");
        assert_eq!(*got, kafka.io_mut().log.expected, "seed {seed}");
    }
}

#[test]
fn a_first_offset_beyond_the_end_of_the_partition_is_not_believed() {
    for (bit, incoming) in (5..63).flat_map(|bit| [1, 128, 4_096].map(|incoming| (bit, incoming))) {
        let mut broker = broker(&[10, 1, 10], 20, Compression::None);
        broker.offset_flips = [1 << bit].into();
        let (kafka, reader, got) =
            (&mut broker.connect(incoming), &mut PartitionReader::new(0), &mut vec![]);
        while !read(kafka, reader, 20, got).unwrap() {}
        assert_eq!((&*got, reader.next_offset()), (&Vec::from_iter(0..21), 21), "{bit} {incoming}");
    }
}

#[test]
fn download_believes_no_first_offset_beyond_the_end_either() {
    for (bit, incoming) in (0..63).flat_map(|bit| [1, 4_096].map(|incoming| (bit, incoming))) {
        let mut broker = broker(&[2], 20, Compression::None);
        broker.offset_flips = [1 << bit].into();
        let (kafka, reader) = (&mut broker.connect(incoming), &mut PartitionReader::new(0));
        assert_eq!(block_on(download(kafka, reader)), Ok(Some(value(1, 20))), "{bit}");
        assert_eq!((reader.next_offset(), kafka.io_mut().requests.len()), (2, 2), "{bit}");
    }
}

#[test]
fn an_offset_within_an_open_transaction_is_not_believed() {
    let broker = || Broker {
        unstable: 1_000,
        offset_flips: [64].into(),
        ..broker(&[2], 20, Compression::None)
    };
    let (kafka, reader, got) =
        (&mut broker().connect(512), &mut PartitionReader::new(0), &mut vec![]);
    assert_eq!((read(kafka, reader, 20, got), &got[..]), (Ok(true), &[0, 1][..]));
    let (kafka, reader) = (&mut broker().connect(512), &mut PartitionReader::new(0));
    block_on(download(kafka, reader)).unwrap();
    assert_eq!(reader.next_offset(), 2);
}

#[test]
fn a_batch_is_fetched_once_to_verify_it_and_once_for_each_32_buffers() {
    // The records take 110 bytes.
    for (count, incoming, checks, requests) in [
        (4, 512, true, 1),
        (145, 512, true, 2),
        (1_450, 512, true, 11),
        (1_180, 4_096, true, 2),
        (1_450, 8_192, true, 2),
        (1_450, 160_000, true, 1),
        (1_450, 512, false, 1),
    ] {
        let kafka = &mut broker(&[count], 100, Compression::None).connect(incoming);
        let (reader, got) = (PartitionReader::new(0), &mut vec![]);
        let reader = &mut if checks { reader } else { reader.without_crc_checks() };
        while !read(kafka, reader, 100, got).unwrap() {}
        assert_eq!((got.len(), kafka.io_mut().requests.len()), (count as usize, requests));
    }
}

#[test]
fn one_response_verifies_several_batches() {
    let kafka = &mut broker(&[9; 15], 100, Compression::None).connect(512);
    let (reader, got) = (&mut PartitionReader::new(0), &mut vec![]);
    assert_eq!(read(kafka, reader, 100, got), Ok(true));
    assert_eq!((got.len(), kafka.io_mut().requests.len()), (135, 2));
}

#[test]
fn the_marks_of_a_response_that_was_cut_do_not_count() {
    let mut broker = broker(&[20], 100, Compression::None);
    // Both copies have the same damage, and the first ends before its checksum can be compared.
    broker.flips = [Some((100, 1)), Some((100, 1))].into();
    broker.read_fault = Some((1_500, Io::TimedOut));
    let (kafka, reader, got) =
        (&mut broker.connect(256), &mut PartitionReader::new(0), &mut vec![]);
    assert_eq!(read(kafka, reader, 100, got), Err(Error::Io(Io::TimedOut)));
    assert_eq!(kind(read(kafka, reader, 100, got)), ErrorKind::Batch(BatchFault::Crc));
    assert_eq!((read(kafka, reader, 100, got), got.len()), (Ok(true), 20));
}
