//! Records arrive in chunks that fill the buffer, and count only at the end of their batch.

use super::log::Part;
use super::streamed::{RecordParts, parts, response_of, walk};
use super::*;
use kafka_codec::api::fetch::FetchResponse;
use kafka_codec::record::{
    Headers, RecordBatch, RecordChunks, RecordEvent, RecordHeader, StreamedRecord, Unpacker,
};
use kafka_codec::{Chunk, Decoder, Message};
use proptest::test_runner::RngSeed;

const CODECS: [Compression; 3] = [Compression::None, Compression::Gzip, Compression::Lz4];

/// The offsets and the contents of records.
type Contents = Vec<(i64, RecordParts)>;

/// All that a program has got from one response.
#[derive(Debug, Default, PartialEq)]
struct Got {
    verified: Contents,
    unverified: Contents,
    error: Option<Error>,
}

impl Got {
    /// Reads a response that arrives in pieces of these sizes, up to the byte `cut`.
    fn read(
        chunks: &mut RecordChunks<'_>,
        page: usize,
        body: &[u8],
        cut: usize,
        sizes: &[usize],
    ) -> Self {
        let mut decoder = Decoder::new(&FetchResponse::SCHEMA, 12, body.len()).unwrap();
        let (mut got, mut rest, mut sizes) = (Self::default(), &body[..cut], sizes.iter().cycle());
        while !rest.is_empty() {
            let mut piece = rest.split_off(..rest.len().min(*sizes.next().unwrap())).unwrap();
            while let Some(event) = decoder.next(&mut piece).unwrap() {
                while let Some(part) = chunks.next(&event).transpose() {
                    match part {
                        Ok(part) => got.add(part, page),
                        Err(error) => return Self { error: Some(error), ..got },
                    }
                }
            }
        }
        got
    }

    fn add(&mut self, part: RecordEvent<'_>, page: usize) {
        let join = |bytes: &mut Vec<u8>, chunk: Chunk<'_>| {
            assert_eq!(chunk.is_first, bytes.is_empty());
            assert_eq!(chunk.bytes.len(), page.min(chunk.total() as usize));
            assert!(chunk.is_first || !chunk.bytes.is_empty());
            bytes.extend(chunk.bytes);
        };
        let nullable = |bytes: &mut Option<Vec<u8>>, chunk: Option<Chunk<'_>>| match chunk {
            Some(chunk) => join(bytes.get_or_insert_default(), chunk),
            None => assert_eq!(*bytes, None),
        };
        if let RecordEvent::Record(begin) = part {
            return self.unverified.push((begin.offset, RecordParts::default()));
        }
        let (_, (key, value, headers)) = self.unverified.last_mut().expect("a record has begun");
        match part {
            RecordEvent::Key(chunk) => nullable(key, chunk),
            RecordEvent::Value(chunk) => nullable(value, chunk),
            RecordEvent::Headers { count } => assert!(count > 0 && headers.is_empty()),
            RecordEvent::HeaderKey(chunk) => {
                if chunk.is_first {
                    headers.push((vec![], None));
                }
                join(&mut headers.last_mut().unwrap().0, chunk);
            }
            RecordEvent::HeaderValue(chunk) => nullable(&mut headers.last_mut().unwrap().1, chunk),
            RecordEvent::BatchEnd(_) => self.verified.append(&mut self.unverified),
            part => panic!("{part:?}"),
        }
    }
}

fn chunks_until(
    reader: &mut PartitionReader,
    page: usize,
    body: &[u8],
    cut: usize,
    sizes: &[usize],
) -> Got {
    let (mut buffer, mut window) = (vec![0xa5; page], vec![0xa5; 65_536]);
    let mut unpacker = Unpacker::new(&mut window);
    Got::read(&mut reader.chunks(&mut buffer).with_unpacker(&mut unpacker), page, body, cut, sizes)
}

fn chunks(reader: &mut PartitionReader, page: usize, body: &[u8], sizes: &[usize]) -> Got {
    chunks_until(reader, page, body, body.len(), sizes)
}

fn stream(reader: &mut PartitionReader, body: &[u8]) -> (Contents, Option<Error>) {
    let (mut buffer, mut window, mut found) = ([0xa5; 4_096], vec![0xa5; 65_536], vec![]);
    let mut unpacker = Unpacker::new(&mut window);
    let mut records = reader.stream(&mut buffer).with_unpacker(&mut unpacker);
    let result = walk(body, usize::MAX, |event| {
        while let Some(record) = records.next(event)? {
            // Only a damaged length is too large, and an error follows it.
            let StreamedRecord::Whole(record) = record else { continue };
            let own = |bytes: Option<&[u8]>| bytes.map(<[u8]>::to_vec);
            let headers = record.headers.iter().map(|it| (it.key.to_vec(), own(it.value)));
            found.push((record.offset, (own(record.key), own(record.value), headers.collect())));
        }
        Ok(())
    });
    (found, result.err())
}

/// Returns a batch that begins at offset 0.
fn batch_of(records: &[RecordParts], codec: Compression) -> Vec<u8> {
    let values: usize = records.iter().flat_map(|(_, value, _)| value).map(Vec::len).sum();
    let (mut plain, mut packed) = (vec![0; values + 8_192], vec![0; 2 * values + 16_384]);
    let mut builder = BatchBuilder::new(&mut plain, at(0)).unwrap();
    for (key, value, headers) in records {
        let headers: Vec<_> = headers
            .iter()
            .map(|(key, value)| RecordHeader { key, value: value.as_deref() })
            .collect();
        let (key, value, headers) = (key.as_deref(), value.as_deref(), Headers::from(&headers[..]));
        builder.append(&Record { key, value, headers, ..Record::default() }).unwrap();
    }
    let len = builder.finish();
    if codec == Compression::None {
        return plain[..len].to_vec();
    }
    let len =
        RecordBatch::decode(&plain[..len]).unwrap().compress_into(codec, &mut packed).unwrap();
    packed[..len].to_vec()
}

fn body_of(log: &[u8]) -> Vec<u8> {
    response_of(&[partition(log, &[])])
}

fn offsets(records: &Contents) -> Vec<i64> {
    records.iter().map(|(offset, _)| *offset).collect()
}

#[test]
fn a_value_that_is_larger_than_the_window_arrives_in_whole_pages() {
    let mut random = fastrand::Rng::with_seed(1);
    let image = (None, Some((0..200_001).map(|_| random.u8(..4)).collect()), vec![]);
    for codec in CODECS {
        let body = body_of(&batch_of(std::slice::from_ref(&image), codec));
        for (page, size) in [(256, 100), (256, usize::MAX), (100_000, 1_460)] {
            let mut reader = PartitionReader::new(0);
            let got = chunks(&mut reader, page, &body, &[size]);
            assert!(got == Got { verified: vec![(0, image.clone())], ..Got::default() }, "{codec}");
            assert_eq!(reader.next_offset(), 1);
        }
    }
}

#[test]
fn after_a_cut_at_any_byte_each_record_is_verified_once() {
    for codec in CODECS {
        let log = [batch(at(0), &[0, 1], 1, codec), batch(at(2), &[2, 3], 3, codec)].concat();
        let body = body_of(&log);
        for cut in 0..=body.len() {
            let mut reader = PartitionReader::new(0);
            let mut verified = chunks_until(&mut reader, 2, &body, cut, &[7]).verified;
            assert_eq!(reader.next_offset(), verified.len() as i64);
            verified.extend(chunks(&mut reader, 2, &body, &[7]).verified);
            assert_eq!(offsets(&verified), [0, 1, 2, 3], "{codec} {cut}");
        }
    }
}

#[test]
fn a_batch_that_cannot_be_read_says_why_and_can_be_skipped() {
    for (unreadable, advice) in [
        (batch(at(0), &[0, 4], 4, Compression::Snappy), "with snappy"),
        (batch(at(0), &[0, 4], 4, Compression::Zstd), "with zstd"),
        (batch(at(0), &[0, 4], 4, Compression::Gzip), "call with_unpacker"),
        (legacy(1, &[4], Compression::None), "does not read its format"),
    ] {
        let is_message = RecordBatch::decode(&unreadable).is_err();
        let body = body_of(&[unreadable, plain(&[5], 5)].concat());
        let (mut reader, mut page) = (PartitionReader::new(0), [0; 8]);
        let mut records = reader.chunks(&mut page);
        let got = Got::read(&mut records, 8, &body, body.len(), &[9]);
        assert!(got.verified.is_empty() && got.unverified.is_empty());
        assert!(got.error.unwrap().to_string().contains(advice), "{got:?}");
        records.skip_batch();
        assert_eq!(reader.next_offset(), 5);
        // A broker does not send the skipped message again. It would look like a partly read batch with a damaged magic byte.
        let body = if is_message { body_of(&plain(&[5], 5)) } else { body };
        assert_eq!(offsets(&chunks(&mut reader, 8, &body, &[9]).verified), [5]);
    }
}

#[test]
fn an_empty_buffer_is_refused_and_loses_nothing() {
    let (mut reader, body) = (PartitionReader::new(0), body_of(&plain(&[0], 0)));
    let mut records = reader.chunks(&mut []);
    let got = Got::read(&mut records, 0, &body, body.len(), &[9]);
    assert_eq!(got.error.unwrap().needed(), Some(1));
    records.skip_batch();
    assert_eq!(reader.next_offset(), 0);
}

#[test]
fn a_batch_is_not_verified_if_the_program_has_missed_a_chunk() {
    let body = body_of(&batch_of(&[(None, Some(vec![7; 500]), vec![])], Compression::None));
    let (mut reader, mut page) = (PartitionReader::new(0), [0; 8]);
    let mut records = reader.chunks(&mut page);
    let walked = walk(&body, 100, |event| {
        assert!(!matches!(records.next(event)?, Some(RecordEvent::BatchEnd(_))));
        Ok(())
    });
    assert_eq!((walked, reader.next_offset()), (Ok(()), 0));
}

/// Returns logs with transactions, in the formats that `chunks` reads.
fn logs() -> impl Strategy<Value = Vec<(Part, u8)>> {
    let readable = part().prop_map(|part| match part {
        Part::Legacy(..) | Part::Batch(Compression::Snappy) => Part::End(0, ControlType::Abort),
        Part::Transaction(_, Compression::Snappy) => Part::Transaction(0, Compression::None),
        part => part,
    });
    vec((readable, any::<u8>()), 0..12).prop_map(|mut parts| {
        // An open transaction would hide the rest of the log.
        parts.extend((0..3).map(|producer| (Part::End(producer, ControlType::Abort), 0)));
        parts.push((Part::Batch(Compression::None), 1));
        parts
    })
}

fn sizes() -> impl Strategy<Value = Vec<usize>> {
    vec(prop_oneof![1usize..5, 1usize..500], 1..6)
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(89), failure_persistence: None, ..Default::default() })]

    #[test]
    fn chunks_have_all_parts_of_their_records(
        records in vec(parts(), 1..6),
        codec in proptest::sample::select(&CODECS),
        page in 1usize..100,
        sizes in sizes(),
    ) {
        let body = body_of(&batch_of(&records, codec));
        let got = chunks(&mut PartitionReader::new(0), page, &body, &sizes);
        prop_assert_eq!(&got.verified, &stream(&mut PartitionReader::new(0), &body).0);
        prop_assert_eq!(got, Got { verified: (0..).zip(records).collect(), ..Got::default() });
    }

    #[test]
    fn chunks_agree_with_the_stream_and_leave_out_aborted_transactions(
        parts in logs(),
        max in 0usize..1_500,
        start in 0i64..12,
        page in 1usize..8,
        sizes in sizes(),
    ) {
        let (mut log, mut reader, mut found) = (Log::new(&parts), PartitionReader::new(start), vec![]);
        while reader.next_offset() < log.end {
            let (before, mut other) = (reader.next_offset(), reader);
            let (bytes, aborted) = log.fetch(before, max);
            let body = response_of(&[partition(&bytes, &aborted)]);
            let got = chunks(&mut reader, page, &body, &sizes);
            found.extend(offsets(&got.verified));
            prop_assert_eq!(got, Got { verified: stream(&mut other, &body).0, ..Got::default() });
            prop_assert!(reader == other && reader.next_offset() > before);
        }
        log.expected.retain(|offset| *offset >= start);
        prop_assert_eq!(found, log.expected);
    }

    #[test]
    fn no_damaged_batch_is_verified(
        parts in logs(),
        (batch, byte, bit) in (any::<Index>(), any::<Index>(), 0u8..8),
        page in 1usize..8,
        sizes in sizes(),
    ) {
        let mut log = Log::new(&parts);
        let batch = batch.index(log.batches.len());
        let begin = batch.checked_sub(1).map_or(0, |before| log.batches[before].0);
        // The checksum does not cover the offset, the length and the leader's epoch.
        *byte.get_mut(&mut log.batches[batch].1[16..]) ^= 1u8 << bit;
        let ((bytes, aborted), mut reader) = (log.fetch(0, usize::MAX), PartitionReader::new(0));
        let got = chunks(&mut reader, page, &response_of(&[partition(&bytes, &aborted)]), &sizes);
        log.expected.retain(|offset| *offset < begin);
        prop_assert!(got.error.is_some());
        prop_assert_eq!((offsets(&got.verified), reader.next_offset()), (log.expected, begin));
    }

    /// The checksums are valid, since a hostile broker can compute them.
    #[test]
    fn chunks_agree_with_the_stream_on_hostile_bytes(
        parts in logs(),
        changes in vec((any::<Index>(), any::<Index>(), any::<u8>()), 1..4),
        page in 1usize..8,
        sizes in sizes(),
    ) {
        let log = Log::new(&parts);
        let body = response_of(&[partition(&log.damaged(changes), &log.fetch(0, 0).1)]);
        let [mut reader, mut other] = [PartitionReader::new(0); 2];
        let (got, (expected, error)) = (chunks(&mut reader, page, &body, &sizes), stream(&mut other, &body));
        // If a batch with the right checksum cannot be read to its end, the stream stays after the records that it has returned.
        if error.is_some() && other.next_offset() > reader.next_offset() {
            let last = expected.last().unwrap().0;
            prop_assert!(expected.len() > got.verified.len() && other.next_offset() - 1 <= last);
            reader.seek(other.next_offset());
            other.seek(other.next_offset()); // Both now lack the leader epoch.
        }
        prop_assert_eq!((got.error.is_some(), reader), (error.is_some(), other));
        prop_assert!(expected.starts_with(&got.verified));
        prop_assert!(error.is_some() || got.verified == expected && got.unverified.is_empty());
    }
}

#[test]
fn without_crc_checks_only_the_verdict_shows_damage() {
    let (mut batch, mut page) = ([0xa5; 100], [0xa5; 16]);
    let record = Record { value: Some(b"value"), ..Record::default() };
    let len =
        kafka_codec::record::encode_batch(BatchOptions::default(), [record], &mut batch).unwrap();
    for flip in [0, 1] {
        batch[len - 2] ^= flip;
        let (mut reader, mut verdicts) = (PartitionReader::new(0).without_crc_checks(), vec![]);
        let mut chunks = reader.chunks(&mut page);
        let result = walk(&response_of(&[partition(&batch[..len], &[])]), 7, |event| {
            while let Some(part) = chunks.next(event)? {
                if let RecordEvent::BatchEnd(verdict) = part {
                    verdicts.push(verdict.check().is_ok());
                }
            }
            Ok(())
        });
        assert_eq!((result, verdicts, reader.next_offset()), (Ok(()), vec![flip == 0], 1));
    }
}
