//! After any failure or cancellation, calling a copied function again loses nothing, and makes progress.

use crate::guide::{async_download, async_fetch, async_leader};
use crate::guide::{download::download, fetch::fetch, leader::leader, produce::produce};
use crate::link::{Link, within};
use embassy_futures::{block_on, yield_now};
use embedded_io::ErrorKind;
use kafka_codec::ErrorCode;
use kafka_codec::record::{PartitionReader, Record, StreamedRecord};

type Error = kafka_codec::session::io::Error<ErrorKind>;

const TIMEOUT: Error = Error::Io(ErrorKind::TimedOut);
const OWN: Error = Error::Io(ErrorKind::OutOfMemory);
const COMMITTED: [i64; 5] = [0, 1, 2, 4, 5];

fn link() -> Link {
    let link = Link::default().committed(&[b"a", &[1; 300], b"c"]).aborted(&[b"d"]);
    link.committed(&[b"e", &[2; 700]])
}

fn offset(record: StreamedRecord<'_>) -> i64 {
    let (StreamedRecord::Whole(Record { offset, .. }) | StreamedRecord::TooLarge { offset, .. }) =
        record;
    offset
}

fn push(got: &mut Vec<i64>) -> impl FnMut(StreamedRecord<'_>) -> Result<(), Error> {
    |record| {
        got.push(offset(record));
        Ok(())
    }
}

#[test]
fn produce_fails_if_the_response_lacks_the_partition() {
    assert_eq!(produce(link(), "t", b"a", 1), Err(ErrorCode::UnknownTopicOrPartition.into()));
}

#[test]
fn each_function_succeeds_after_any_number_of_timeouts() {
    for (timeouts, bytes) in (1..10).flat_map(|timeouts| [0, 3, 20].map(|bytes| (timeouts, bytes)))
    {
        for function in 0..3 {
            let kafka = &mut link().connect();
            let (reader, got) = (&mut PartitionReader::new(0), &mut vec![]);
            kafka.io_mut().fault = Some((bytes, ErrorKind::TimedOut));
            for _ in 0..timeouts {
                let error = match function {
                    0 => leader(kafka, "t").err(),
                    1 => fetch(kafka, "t", reader, push(got)).err(),
                    _ => download(kafka, "t", reader, |_, _| Ok(())).err(),
                };
                assert_eq!(error, Some(TIMEOUT));
            }
            kafka.io_mut().fault = None;
            fetch(kafka, "t", reader, push(got)).unwrap();
            assert_eq!((&got[..], leader(kafka, "t").unwrap().node_id), (&COMMITTED[..], 1));
        }
    }
}

#[test]
fn a_failed_handler_gets_its_record_again() {
    let (kafka, reader, mut got) = (&mut link().connect(), &mut PartitionReader::new(0), vec![]);
    let failures = (0..10).filter_map(|_| {
        let handle = |record: StreamedRecord<'_>| {
            got.push(offset(record));
            if got.len() % 2 == 0 { Ok(()) } else { Err(OWN) }
        };
        fetch(kafka, "t", reader, handle).err()
    });
    assert_eq!(Vec::from_iter(failures), [OWN; 5]);
    assert_eq!(got, COMMITTED.map(|offset| [offset; 2]).concat());
}

#[test]
fn a_failed_write_gets_its_image_again() {
    let (kafka, reader) = (&mut link().connect(), &mut PartitionReader::new(4));
    for (failing, expected) in [(0, Err(OWN)), (512, Err(OWN)), (768, Ok(Some(700))), (0, Ok(None))]
    {
        let program = |address, _: &[u8]| if address == failing { Err(OWN) } else { Ok(()) };
        assert_eq!(download(kafka, "t", reader, program), expected);
    }
}

#[test]
fn a_retry_gets_past_more_aborted_transactions_than_fit() {
    let link = (0..200).fold(Link::default(), |link, _| link.aborted(&[b"no"]));
    let kafka = &mut link.committed(&[b"yes"]).connect();

    let (reader, got) = (&mut PartitionReader::new(200), &mut vec![]);
    assert_eq!([(); 2].map(|()| fetch(kafka, "t", reader, push(got)).is_ok()), [false, true]);
    assert_eq!(got, &[200]);

    let reader = &mut PartitionReader::new(200);
    let results = [(); 2].map(|()| download::<_, Error>(kafka, "t", reader, |_, _| Ok(())).ok());
    assert_eq!(results, [None, Some(Some(3))]);
}

#[test]
fn repeated_cancellations_at_any_await_lose_nothing() {
    for polls in 1..40 {
        let calls = [&[polls; 12][..], &[10_000]].concat();
        let kafka = &mut link().connect_async();

        let (reader, mut got) = (&mut PartitionReader::new(0), vec![]);
        for &polls in &calls {
            let handle = async |record: StreamedRecord<'_>| {
                yield_now().await;
                push(&mut got)(record)
            };
            within(polls, async_fetch::fetch(kafka, "t", reader, handle)).transpose().unwrap();
        }
        assert_eq!(got, COMMITTED, "{polls}");

        reader.seek(4);
        let images = calls.iter().filter_map(|&polls| {
            let program = async |_, _: &[u8]| {
                yield_now().await;
                Ok::<_, Error>(())
            };
            within(polls, async_download::download(kafka, "t", reader, program))?.unwrap()
        });
        assert_eq!(Vec::from_iter(images), [700], "{polls}");

        for _ in 0..12 {
            within(polls, async_leader::leader(kafka, "t")).transpose().unwrap();
        }
        assert_eq!(block_on(async_leader::leader(kafka, "t")).unwrap().node_id, 1);
    }
}
