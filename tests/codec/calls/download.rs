//! `download` frames each value with `Begin`, and each batch that had values with `Verified`.

use super::*;
use kafka_codec::record::{Compression, Unpacker};

/// Downloads one batch in pages of 4 bytes, and describes them.
fn pages(kafka: &mut Kafka, reader: &mut PartitionReader) -> Result<String, Error> {
    let (page, window, mut texts) = (&mut [0; 4], &mut vec![0; 65_536], vec![]);
    let unpacker = &mut Unpacker::new(window);
    let mut pages = kafka.download("t", 0, reader, page).with_unpacker(unpacker);
    while let Some(page) = block_on(pages.next())? {
        texts.push(match page {
            Page::Begin { offset, len, .. } => format!("begin {offset} {len}"),
            Page::Bytes { at, bytes, .. } => format!("{at} {}", bytes.escape_ascii()),
            Page::Verified { offset, len, .. } => format!("verified {offset} {len}"),
            _ => panic!("{page:?}"),
        });
    }
    Ok(texts.join(", "))
}

#[test]
fn one_verified_covers_all_values_of_a_batch_also_before_a_tombstone() {
    let tombstone = Record { key: Some(b"a key of some length"), ..Record::default() };
    for codec in [Compression::None, Compression::Gzip, Compression::Lz4] {
        for incoming in [1, 3, 512] {
            let mut broker = Broker::new();
            broker.append(
                &[record(b"abcdefghi"), tombstone, record(b""), record(b"jklm"), tombstone],
                codec,
            );
            broker.append(&[tombstone], codec);
            broker.abort(1);
            broker.append(&[record(b"n")], codec);
            let (kafka, reader) = (&mut broker.connect(incoming), &mut PartitionReader::new(0));
            let first =
                "begin 0 9, 0 abcd, 4 efgh, 8 i, begin 2 0, begin 3 4, 0 jklm, verified 3 4";
            let last = "begin 8 1, 0 n, verified 8 1";
            for (expected, next) in [(first, 5), ("", 6), ("", 7), ("", 8), (last, 9), ("", 9)] {
                assert_eq!(
                    (&*pages(kafka, reader).unwrap(), reader.next_offset()),
                    (expected, next)
                );
            }
            reader.seek(3);
            assert_eq!(pages(kafka, reader).unwrap(), "begin 3 4, 0 jklm, verified 3 4");
        }
    }
}

#[test]
fn only_finish_after_verified_or_skip_batch_moves_the_reader() {
    let mut broker = Broker::new();
    broker.append(&[record(b"a"), record(b"b")], Compression::None);
    let (kafka, page) = (&mut broker.connect(32), &mut [0; 4]);
    for count in 1..=5 {
        let offsets = [0, 1, 2].map(|end| {
            let reader = &mut PartitionReader::new(0);
            let mut pages = kafka.download("t", 0, reader, page);
            (0..count).for_each(|_| assert!(block_on(pages.next()).unwrap().is_some()));
            match end {
                0 => drop(pages),
                1 => pages.finish(),
                _ => pages.skip_batch(),
            }
            reader.next_offset()
        });
        assert_eq!(offsets, [0, if count == 5 { 2 } else { 0 }, 2], "{count}");
    }
}

#[test]
fn a_damaged_value_is_never_verified_even_without_checks() {
    const CRC: usize = 17;
    for at in CRC..Broker::sample().log.batches[0].1.len() {
        let kafka = &mut Broker::sample().connect(32);
        kafka.io_mut().log.batches[0].1[at] ^= 1 << (at % 8);
        let reader = &mut PartitionReader::new(0).without_crc_checks();
        assert!(block_on(download(kafka, reader)).is_err(), "{at}");
        assert_eq!(reader.next_offset(), 0);
    }
}

#[test]
fn an_empty_page_is_an_error() {
    let (kafka, reader) = (&mut Broker::sample().connect(32), &mut PartitionReader::new(0));
    let mut pages = kafka.download("t", 0, reader, &mut []);
    assert_eq!(kind(block_on(pages.next())), ErrorKind::BufferTooSmall { need: 1 });
}
