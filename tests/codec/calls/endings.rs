//! `fetch` and `download` ignore the bytes after compressed records that Java ignores.

use super::*;
use crate::partition_reader::endings::{cases::ENDINGS, packed};
use kafka_codec::record::Unpacker;

#[test]
fn batches_that_java_reads_are_fetched_and_downloaded() {
    let endings = ENDINGS.into_iter();
    for (ending, incoming) in endings.flat_map(|ending| [1, 3, 512].map(|size| (ending, size))) {
        let mut broker = Broker::new();
        broker.log.end = 3;
        broker.log.batches.push((3, packed(ending)));
        let (kafka, buffer, window) = (&mut broker.connect(incoming), &mut [0; 64], &mut [0; 258]);
        let unpacker = &mut Unpacker::new(window);

        let (reader, mut offsets) = (&mut PartitionReader::new(0), vec![]);
        let mut records = kafka.fetch("t", 0, reader, buffer).with_unpacker(unpacker);
        while let Some(record) = block_on(records.next()).unwrap() {
            offsets.push(offset(record));
        }
        drop(records);
        assert_eq!((offsets, reader.next_offset()), (vec![0, 1, 2], 3), "{ending:?}");

        let (reader, mut values) = (&mut PartitionReader::new(0), Vec::<u8>::new());
        let mut pages = kafka.download("t", 0, reader, buffer).with_unpacker(unpacker);
        while let Some(page) = block_on(pages.next()).unwrap() {
            if let Page::Bytes { bytes, .. } = page {
                values.extend(bytes);
            }
        }
        drop(pages);
        assert_eq!((&values[..], reader.next_offset()), (&b"000111222"[..], 3), "{ending:?}");
    }
}
