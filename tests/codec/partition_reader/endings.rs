//! Each way of reading a batch ignores the bytes around its compressed records that Java ignores.

pub(crate) mod cases;

use super::streamed::{collect, response_of, walk};
use super::*;
use cases::{ENDINGS, Ending, LZ4_EMPTY_BLOCK, gzip, lz4, snappy};
use kafka_codec::record::{
    Compress, GzipStream, LegacyMessage, RecordBatch, RecordEvent, Unpacker,
};

const OFFSETS: [i64; 3] = [0, 1, 2];

/// Returns a batch with the records at [`OFFSETS`].
pub(crate) fn packed(ending: Ending) -> Vec<u8> {
    let (plain, mut packed) = (plain(&OFFSETS, 2), [0xa5; 1_000]);
    let len = RecordBatch::decode(&plain).unwrap().compress_into(ending, &mut packed).unwrap();
    packed[..len].to_vec()
}

/// Returns the offsets in a log, or the kind of its fault. Unless the codec needs whole batches, `stream` and `chunks` have to
/// agree with `read` in chunks of any size.
fn read_each_way(ending: Ending, log: &[u8]) -> Result<Vec<i64>, ErrorKind> {
    let whole = read_bytes(&mut PartitionReader::new(0), log).map_err(|error| error.kind);
    if !matches!(ending.codec, Compression::Gzip | Compression::Lz4) {
        return whole;
    }
    let body = response_of(&[partition(log, &[])]);
    let (mut buffer, mut window) = ([0xa5; 100], [0xa5; 258]);
    let mut unpacker = Unpacker::new(&mut window);
    for size in 1..=body.len() {
        let (mut reader, mut offsets) = (PartitionReader::new(0), vec![]);
        let mut records = reader.stream(&mut buffer).with_unpacker(&mut unpacker);
        let streamed = collect(&mut records, &body, size, &mut offsets).map(|()| offsets);
        assert_eq!(streamed.ok(), whole.clone().ok(), "{ending:?} {size}");

        let (mut reader, mut offsets) = (PartitionReader::new(0), vec![]);
        let mut chunks = reader.chunks(&mut buffer[..2]).with_unpacker(&mut unpacker);
        let result = walk(&body, size, |event| {
            while let Some(part) = chunks.next(event)? {
                if let RecordEvent::Record(record) = part {
                    offsets.push(record.offset);
                }
            }
            Ok(())
        });
        assert_eq!(result.map(|()| offsets).ok(), whole.clone().ok(), "{ending:?} {size}");
    }
    whole
}

#[test]
fn batches_that_java_reads_are_read() {
    for ending in ENDINGS {
        let log = [packed(ending), batch(at(3), &[3], 3, ending.codec)].concat();
        assert_eq!(read_each_way(ending, &log), Ok(vec![0, 1, 2, 3]), "{ending:?}");
    }
}

#[test]
fn a_decompressed_copy_needs_room_only_for_the_records() {
    let plain = plain(&OFFSETS, 2);
    for ending in ENDINGS {
        let (packed, mut copy) = (packed(ending), vec![0xa5; plain.len()]);
        let batch = RecordBatch::decode(&packed).unwrap();
        let error = batch.decompress_into(&mut copy[1..]).unwrap_err();
        assert_eq!(error.needed(), Some(plain.len()), "{ending:?}");
        assert_eq!(batch.decompress_into(&mut copy), Ok(plain.len()), "{ending:?}");
        assert_eq!(copy, plain);
    }
}

#[test]
fn wrappers_that_java_reads_are_read() {
    for (magic, ending) in ENDINGS.into_iter().flat_map(|ending| [(0, ending), (1, ending)]) {
        let (set, mut wrapper) = (legacy(magic, &OFFSETS, Compression::None), [0xa5; 1_000]);
        let len = LegacyMessage::compress_messages(&set, 2, ending, &mut wrapper).unwrap();
        let offsets = read_bytes(&mut PartitionReader::new(0), &wrapper[..len]);
        assert_eq!(offsets, Ok(OFFSETS.into()), "{magic} {ending:?}");
    }
}

#[test]
fn the_checksum_and_the_count_of_records_still_decide() {
    for ending in ENDINGS {
        let mut damaged = packed(ending);
        *damaged.last_mut().unwrap() ^= 1;
        assert_eq!(read_each_way(ending, &damaged), Err(ErrorKind::Batch(BatchFault::Crc)));
        for count in [2, 4] {
            let mut wrong = packed(ending);
            RecordBatchMut::decode(&mut wrong).unwrap().set_record_count(count).update_crc();
            assert!(read_each_way(ending, &wrong).is_err(), "{count} {ending:?}");
        }
    }
}

#[test]
fn batches_that_java_refuses_for_their_ending_are_errors() {
    for ending in [
        gzip("zero first", |bytes| [&[0], bytes].concat()),
        gzip("short trailer", |bytes| bytes[..bytes.len() - 1].to_vec()),
        gzip("second member", |bytes| bytes.repeat(2)),
        gzip("header and zeros", |bytes| [bytes, &bytes[..10], &[0; 30]].concat()),
        lz4("short end mark", |bytes| bytes[..bytes.len() - 1].to_vec()),
        snappy("four zeros", |bytes| [bytes, &[0; 4]].concat()),
        snappy("short header", |bytes| [bytes, &bytes[..15]].concat()),
        Ending { codec: Compression::Zstd, name: "zero", change: |bytes| [bytes, &[0]].concat() },
    ] {
        // The unpacker has read a valid member by then.
        let log = [batch(at(0), &[0], 0, ending.codec), packed(ending)].concat();
        assert!(read_each_way(ending, &log).is_err(), "{ending:?}");
    }
}

/// The specification of LZ4 allows this, although Java stops at that block.
#[test]
fn records_can_follow_an_empty_block_of_lz4() {
    let ending = lz4("empty block", |bytes| [&bytes[..7], LZ4_EMPTY_BLOCK, &bytes[7..]].concat());
    assert_eq!(read_each_way(ending, &packed(ending)), Ok(OFFSETS.into()));
}

#[test]
fn a_file_in_gzip_has_only_members() {
    for mut ending in ENDINGS.into_iter().filter(|ending| ending.codec == Compression::Gzip) {
        let (mut file, mut window) = ([0xa5; 200], [0xa5; GzipStream::WINDOW]);
        let len = ending.compress(b"20.5", &mut file).unwrap();
        let (mut stream, mut input) = (GzipStream::new(&mut window), &file[..len]);
        assert_eq!(stream.read(&mut input, &mut [0; 8]), Ok(4));
        let is_cut_off = ending.name == "start of a header";
        assert_eq!(stream.read(&mut input, &mut [0; 8]).is_ok(), is_cut_off, "{ending:?}");
        assert!(!stream.is_complete(), "{ending:?}");
    }
}
