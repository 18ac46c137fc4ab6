//! Several calls on one connection, whose responses are damaged, cut short or followed by further bytes.
//!
//! No call may panic, or go on after the transport has ended. As long as each response has its announced size, a call whose own
//! responses are intact has to return the right result, whatever has happened to the calls before it.
#![no_main]

#[path = "serve/choices.rs"]
#[allow(dead_code, reason = "the target `serve` uses the rest")]
mod choices;

use choices::Choices;
use embassy_futures::yield_now;
use embedded_io_async::{ErrorType, Read, Write};
use kafka_codec::api::{fetch::*, init_producer_id::*, list_offsets::*, metadata::*, produce::*};
use kafka_codec::record::{
    BatchOptions, Page, PartitionReader, PartitionWriter, Record, StreamedRecord, ValueSum,
    encode_batch,
};
use kafka_codec::session::io;
use kafka_codec::{ApiKey, AsyncConnection, Message, Records, frame};
use kafka_codec_fuzz::corrupt;
use libfuzzer_sys::fuzz_target;
use std::collections::VecDeque;
use std::convert::Infallible;
use std::task::{Context, Poll, Waker};

/// The number of calls for an input.
const CALLS: usize = 12;
/// The number of polls within which a call has to end.
const MAX_POLLS: usize = 1_000_000;
/// The values of the partition's one batch.
const VALUES: [&[u8]; 2] = [b"first", &[7; 60]];

type Kafka<'b, 'c> = AsyncConnection<'b, Broker<'c>>;

fuzz_target!(|input: &[u8]| {
    let choices = &Choices::new(input);
    let mut incoming = vec![0; choices.one_of([1, 7, 64, 512, 4_096])];
    let mut outgoing = [0; 256];
    let mut kafka = Kafka::new(Broker::new(choices), "fuzz", &mut incoming, &mut outgoing);
    for _ in 0..CALLS {
        kafka.io_mut().has_damaged = false;
        let cancels_at = (choices.within(0..4) == 0).then(|| choices.within(1..12));
        let result = within(cancels_at.unwrap_or(MAX_POLLS), call(&mut kafka, choices));
        assert!(result.is_some() || cancels_at.is_some(), "the call does not end");

        let is_open = kafka.is_open();
        let broker = kafka.io_mut();
        assert!(!(broker.has_ended && is_open), "the connection outlives its transport");
        if broker.keeps_frames && !broker.has_damaged {
            match result {
                Some(Ok(is_right)) => assert!(is_right, "the result is wrong"),
                // The damage to an earlier response may have set its throttle time.
                Some(Err(error)) => assert!(error.throttle_time_ms() > 0, "{error}"),
                None => {}
            }
        }
        if !is_open {
            kafka.restart(Broker::new(choices));
        }
    }
});

/// Returns the output of a future, or cancels it after this number of polls.
fn within<T>(polls: usize, future: impl Future<Output = T>) -> Option<T> {
    let (mut future, context) = (std::pin::pin!(future), &mut Context::from_waker(Waker::noop()));
    (0..polls).find_map(|_| match future.as_mut().poll(context) {
        Poll::Ready(output) => Some(output),
        Poll::Pending => None,
    })
}

/// Makes one of the calls. Returns `true` if its result is that of an intact response.
async fn call(kafka: &mut Kafka<'_, '_>, choices: &Choices) -> io::Result<bool, Infallible> {
    let record = Record { value: Some(VALUES[1]), ..Record::default() };
    let (mut reader, mut buffer) = (PartitionReader::new(0), [0; 100]);
    let mut values = Vec::<u8>::new();
    Ok(match choices.within(0..7) {
        0 => i64::from(kafka.find_leader("t", 0).await?.port) == kafka.io_mut().responses,
        1 => kafka.produce("t", 0, [record]).await? == kafka.io_mut().responses,
        2 => {
            let mut sum = ValueSum::default();
            sum.update(VALUES[1]);
            let mut large = kafka.produce_large("t", 0, record, sum).await?;
            large.write_all(VALUES[1]).await?;
            large.finish().await? == kafka.io_mut().responses
        }
        3 => kafka.find_offset("t", 0, choices.one_of([-1, 5])).await? == kafka.io_mut().responses,
        4 => {
            let mut records = kafka.fetch("t", 0, &mut reader, &mut buffer);
            while let Some(record) = records.next().await? {
                if let StreamedRecord::Whole(record) = record {
                    values.extend(record.value.unwrap_or_default());
                }
            }
            values == VALUES.concat()
        }
        5 => {
            let mut batch = [0; 200];
            let mut writer = PartitionWriter::new("t", 0, &mut batch).without_clock();
            writer.push(record)?;
            kafka.deliver(&mut writer).await? == kafka.io_mut().responses
        }
        _ => {
            let mut pages = kafka.download("t", 0, &mut reader, &mut buffer[..16]);
            while let Some(page) = pages.next().await? {
                if let Page::Bytes { bytes, .. } = page {
                    values.extend(bytes);
                }
            }
            values == VALUES.concat()
        }
    })
}

/// A broker as a transport. Each read, write and flush waits once, so that a call can be cancelled there.
struct Broker<'c> {
    choices: &'c Choices,
    request: Vec<u8>,
    unread: VecDeque<u8>,
    /// The number of responses. Each has its number as its offset or port, so that a call cannot return that of another.
    responses: i64,
    /// `true` if a response to the current call is damaged.
    has_damaged: bool,
    /// `true` as long as each response has had its header and its size, and no bytes after it.
    keeps_frames: bool,
    /// `true` once a read has found nothing, which ends the transport.
    has_ended: bool,
}

impl<'c> Broker<'c> {
    fn new(choices: &'c Choices) -> Self {
        Self {
            choices,
            request: Vec::new(),
            unread: VecDeque::new(),
            responses: 0,
            has_damaged: false,
            keeps_frames: true,
            has_ended: false,
        }
    }

    fn respond(&mut self, request: &[u8]) {
        let request = frame::decode_request(request).expect("a valid request");
        let (api, version) = (ApiKey(request.header.request_api_key), request.version);
        let mut rng = self.choices.rng();
        self.responses += 1;
        let mut body = response_body(api, version, self.responses);
        if rng.u8(..4) == 0 {
            let schema = kafka_codec::api::find_api(api).expect("a known API").response;
            body = corrupt(schema, version, &body, &mut rng);
            self.has_damaged = true;
        }
        let id = request.header.correlation_id.to_be_bytes();
        let size = (id.len() + body.len()) as u32;
        let whole = [&size.to_be_bytes()[..], &id, &body].concat();
        let mut bytes = whole.clone();
        match rng.u8(..32) {
            0 => bytes.extend(b"\r\nCLOSED\r\n"),
            1 => bytes.extend((0..rng.usize(1..40)).map(|_| rng.u8(..))),
            2 => bytes.extend(&whole),
            3 => bytes.truncate(rng.usize(..whole.len())),
            4 => bytes[rng.usize(..8)] ^= 1 << rng.u8(..8),
            _ => {}
        }
        self.keeps_frames &= bytes == whole;
        self.unread.extend(bytes);
    }
}

/// Returns the intact body of the response with this number.
fn response_body(api: ApiKey, version: i16, number: i64) -> Vec<u8> {
    /// Evaluates to an array with one structure.
    macro_rules! one {
        ($structure:ident { $($field:ident: $value:expr),* }) => {
            [$structure { $($field: $value,)* ..Default::default() }][..].into()
        };
    }
    let (mut body, mut batch) = (vec![0; 512], [0; 256]);
    let len = match api {
        ApiKey::METADATA => MetadataResponse {
            brokers: one!(MetadataResponseBroker { node_id: 1, host: "b", port: number as i32 }),
            topics: one!(MetadataResponseTopic {
                name: Some("t"),
                partitions: one!(MetadataResponsePartition { leader_id: 1 })
            }),
            ..Default::default()
        }
        .encode(version, &mut body),
        ApiKey::PRODUCE => ProduceResponse {
            responses: one!(TopicProduceResponse {
                partition_responses: one!(PartitionProduceResponse { base_offset: number })
            }),
            ..Default::default()
        }
        .encode(version, &mut body),
        ApiKey::INIT_PRODUCER_ID => {
            InitProducerIdResponse { producer_id: number, ..Default::default() }
                .encode(version, &mut body)
        }
        ApiKey::LIST_OFFSETS => ListOffsetsResponse {
            topics: one!(ListOffsetsTopicResponse {
                partitions: one!(ListOffsetsPartitionResponse { offset: number })
            }),
            ..Default::default()
        }
        .encode(version, &mut body),
        _ => {
            let records = VALUES.map(|value| Record { value: Some(value), ..Record::default() });
            let len = encode_batch(BatchOptions::default(), records, &mut batch).expect("fits");
            FetchResponse {
                responses: one!(FetchableTopicResponse {
                    partitions: one!(PartitionData {
                        high_watermark: VALUES.len() as i64,
                        records: Some(Records(&batch[..len]))
                    })
                }),
                ..Default::default()
            }
            .encode(version, &mut body)
        }
    };
    body.truncate(len.expect("fits"));
    body
}

impl ErrorType for Broker<'_> {
    type Error = Infallible;
}

impl Read for Broker<'_> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Infallible> {
        yield_now().await;
        self.has_ended = self.unread.is_empty();
        assert!(!(self.has_ended && self.keeps_frames), "the call waits for bytes that never come");
        let len = buffer.len().min(self.choices.one_of([1, 9, 100, usize::MAX, usize::MAX]));
        self.unread.make_contiguous();
        Ok(std::io::Read::read(&mut self.unread, &mut buffer[..len]).expect("reads from memory"))
    }
}

impl Write for Broker<'_> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, Infallible> {
        yield_now().await;
        self.request.extend(bytes);
        Ok(bytes.len())
    }

    async fn flush(&mut self) -> Result<(), Infallible> {
        yield_now().await;
        let request = std::mem::take(&mut self.request);
        self.respond(&request[size_of::<u32>()..]);
        Ok(())
    }
}
