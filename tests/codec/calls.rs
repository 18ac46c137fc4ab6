//! The calls for one partition, on a scripted broker whose transport fails, times out and is cancelled.
#![cfg(all(
    feature = "embedded-io",
    feature = "embedded-io-async",
    feature = "gzip",
    feature = "snappy",
    feature = "lz4",
    feature = "zstd"
))]

mod broker;
mod damage;
mod delivering;
mod download;
mod endings;
mod ends;
mod epochs;
mod errors;
mod fetch;
mod interruptions;
mod leaders;
mod quotas;
mod resources;
mod responses;
mod stock_clients;
mod timed;
mod writing;

use broker::Broker;
use embassy_futures::block_on;
use embedded_io::ErrorKind as Io;
use kafka_codec::api::constants::ListOffsetsTimestamp;
use kafka_codec::record::{
    Page, PartitionReader, PartitionWriter, Record, StreamedRecord, ValueSum,
};
use kafka_codec::{ApiKey, BatchFault, ErrorCode, ErrorKind, Remedy, SessionFault};
use std::task::{Context, Poll, Waker};

type Error = kafka_codec::session::io::Error<Io>;
type Kafka = kafka_codec::AsyncConnection<'static, Broker>;

fn record(value: &[u8]) -> Record<'_> {
    Record { value: Some(value), ..Record::default() }
}

fn reading(value: &[u8]) -> Record<'_> {
    Record { timestamp: 1_800_000_000_000, ..record(value) }
}

fn sum(value: &[u8]) -> ValueSum {
    let mut sum = ValueSum::default();
    sum.update(value);
    sum
}

#[track_caller]
fn kind<T: std::fmt::Debug>(result: Result<T, Error>) -> ErrorKind {
    match result {
        Err(Error::Kafka(error)) => error.kind,
        other => panic!("{other:?}"),
    }
}

fn offset(record: StreamedRecord<'_>) -> i64 {
    let (StreamedRecord::Whole(Record { offset, .. }) | StreamedRecord::TooLarge { offset, .. }) =
        record;
    offset
}

/// Fetches once, and adds the offsets of the records to `got`. Returns `true` at the partition's end.
async fn fetch(
    kafka: &mut Kafka,
    reader: &mut PartitionReader,
    got: &mut Vec<i64>,
) -> Result<bool, Error> {
    let mut buffer = [0; 64];
    let mut records = kafka.fetch("t", 0, reader, &mut buffer);
    while let Some(record) = records.next().await? {
        embassy_futures::yield_now().await;
        got.push(offset(record));
    }
    Ok(records.is_at_end())
}

/// Downloads once, and returns the last value if it is verified.
async fn download(
    kafka: &mut Kafka,
    reader: &mut PartitionReader,
) -> Result<Option<Vec<u8>>, Error> {
    let (mut page, mut value) = ([0; 64], vec![]);
    let mut pages = kafka.download("t", 0, reader, &mut page);
    while let Some(page) = pages.next().await? {
        embassy_futures::yield_now().await;
        match page {
            Page::Begin { .. } => value.clear(),
            Page::Bytes { bytes, .. } => value.extend(bytes),
            _ => {
                pages.finish();
                return Ok(Some(value));
            }
        }
    }
    Ok(None)
}

async fn produce_large(kafka: &mut Kafka, value: &[u8]) -> Result<i64, Error> {
    let mut large = kafka.produce_large("t", 0, Record::default(), sum(value)).await?;
    for chunk in value.chunks(50) {
        large.write_all(chunk).await?;
    }
    large.finish().await
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Call {
    FindLeader,
    Produce,
    Deliver,
    ProduceLarge,
    FindOffset,
    Fetch,
    Download,
}

impl Call {
    const ALL: [Self; 7] = [
        Self::FindLeader,
        Self::Produce,
        Self::Deliver,
        Self::ProduceLarge,
        Self::FindOffset,
        Self::Fetch,
        Self::Download,
    ];

    /// Makes the call on [`Broker::sample`], and checks its result.
    async fn make(self, kafka: &mut Kafka) -> Result<(), Error> {
        let (reader, got) = (&mut PartitionReader::new(0), &mut vec![]);
        match self {
            Self::FindLeader => assert_eq!(kafka.find_leader("t", 0).await?.host, "broker-2"),
            Self::Produce => {
                let offset = kafka.produce("t", 0, [record(b"new")]).await?;
                assert_eq!(offset, kafka.io_mut().log.end - 1);
            }
            Self::Deliver => {
                let buffer = &mut [0; 400];
                let writer = &mut PartitionWriter::new("t", 0, buffer);
                writer.push(reading(&[7; 300])).unwrap();
                assert_eq!(kafka.deliver(writer).await?, kafka.io_mut().log.end - 1);
            }
            Self::ProduceLarge => {
                assert_eq!(produce_large(kafka, &[7; 120]).await?, kafka.io_mut().log.end - 1);
            }
            Self::FindOffset => {
                let offset = kafka.find_offset("t", 0, i64::MAX).await?;
                assert_eq!(offset, kafka.io_mut().log.end);
            }
            Self::Fetch => {
                while !fetch(kafka, reader, got).await? {}
                assert_eq!(*got, kafka.io_mut().log.expected);
            }
            Self::Download => assert_eq!(download(kafka, reader).await?.unwrap(), b"c"),
        }
        Ok(())
    }
}

/// Returns the output of a future, or cancels it after this number of polls.
fn within<T>(polls: usize, future: impl Future<Output = T>) -> Option<T> {
    let (mut future, context) = (std::pin::pin!(future), &mut Context::from_waker(Waker::noop()));
    (0..polls).find_map(|_| match future.as_mut().poll(context) {
        Poll::Ready(output) => Some(output),
        Poll::Pending => None,
    })
}

#[test]
fn each_call_reports_the_error_code_with_its_remedy_and_stays_open() {
    for call in Call::ALL {
        for code in [ErrorCode::NotLeaderOrFollower, ErrorCode::TopicAuthorizationFailed] {
            let kafka = &mut Broker { code, ..Broker::sample() }.connect(32);
            let error = block_on(call.make(kafka)).unwrap_err();
            assert_eq!(kind::<()>(Err(error)), ErrorKind::Session(SessionFault::Refused(code)));
            assert_eq!((error.remedy(), error.throttle_time_ms()), (code.remedy(), 0));
            kafka.io_mut().code = ErrorCode::None;
            block_on(call.make(kafka)).unwrap();
        }
    }
}

#[test]
fn a_timeout_and_a_policy_have_the_remedies_of_a_replaced_leader_and_a_quota() {
    for call in Call::ALL {
        let remedy = |code| {
            let kafka = &mut Broker { code, ..Broker::sample() }.connect(32);
            block_on(call.make(kafka)).unwrap_err().remedy()
        };
        assert_eq!(remedy(ErrorCode::RequestTimedOut), Remedy::Locate);
        let has_records = !matches!(call, Call::FindLeader | Call::FindOffset);
        let expected = if has_records { Remedy::Wait } else { Remedy::GiveUp };
        assert_eq!(remedy(ErrorCode::PolicyViolation), expected, "{call:?}");
    }
}

#[test]
fn a_response_without_the_partition_is_no_success() {
    for call in Call::ALL {
        let kafka = &mut Broker { omits_partition: true, ..Broker::sample() }.connect(32);
        let refused = SessionFault::Refused(ErrorCode::UnknownTopicOrPartition);
        assert_eq!(kind(block_on(call.make(kafka))), ErrorKind::Session(refused), "{call:?}");
    }
}

#[test]
fn any_call_can_follow_any_other_through_buffers_of_any_size() {
    for incoming in [1, 2, 7, 61, 4_096] {
        let kafka = &mut Broker::sample().connect(incoming);
        for call in
            Call::ALL.into_iter().flat_map(|call| Call::ALL.map(|next| [call, next])).flatten()
        {
            block_on(call.make(kafka)).unwrap();
        }
    }
}
