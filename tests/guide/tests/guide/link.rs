//! A link to a scripted broker with one partition. Unlike kafka-sim, it can have aborted and damaged batches.

use embassy_futures::yield_now;
use embedded_io::ErrorKind;
use kafka_codec::api::constants::{IsolationLevel, ListOffsetsTimestamp};
use kafka_codec::api::{fetch::*, list_offsets::*};
use kafka_codec::record::{BatchOptions, Record, encode_batch};
use kafka_codec::{ApiKey, AsyncConnection, ErrorCode, Records, compose, frame};
use std::collections::VecDeque;
use std::task::{Context, Poll, Waker};

#[derive(Clone, Default)]
pub(crate) struct Link {
    /// The offset after each batch, and its bytes.
    pub(crate) batches: Vec<(i64, Vec<u8>)>,
    aborted: Vec<AbortedTransaction<'static>>,
    responses: VecDeque<u8>,
    /// The first offset that retention has left.
    pub(crate) start: i64,
    /// The number of bytes of records that can still be fetched. A response with more is emptied and throttled.
    pub(crate) quota: Option<usize>,
    /// The number of responses that lack the record at this offset, as they do while a broker waits for tiered storage.
    pub(crate) remote: Option<(i64, usize)>,
    /// The number of bytes that can be read before this error.
    pub(crate) fault: Option<(usize, ErrorKind)>,
}

impl Link {
    pub(crate) fn end(&self) -> i64 {
        self.batches.last().map_or(0, |(end, _)| *end)
    }

    /// Appends a batch in a transaction of its own.
    pub(crate) fn committed(mut self, values: &[&[u8]]) -> Self {
        let base_offset = self.end();
        let options = BatchOptions {
            base_offset,
            producer_id: base_offset,
            transactional: true,
            ..Default::default()
        };
        let records = values.iter().map(|value| Record { value: Some(value), ..Record::default() });
        let mut batch = vec![0; values.concat().len() + 1_000];
        let len = encode_batch(options, records, &mut batch).unwrap();
        self.batches.push((base_offset + values.len() as i64, batch[..len].to_vec()));
        self
    }

    /// Appends a batch whose transaction is aborted after the last batch.
    pub(crate) fn aborted(mut self, values: &[&[u8]]) -> Self {
        let (producer_id, first_offset) = (self.end(), self.end());
        self.aborted.push(AbortedTransaction { producer_id, first_offset, ..Default::default() });
        self.committed(values)
    }

    pub(crate) fn connect_async(self) -> AsyncConnection<'static, Self> {
        AsyncConnection::new(self, "", vec![0; 100].leak(), vec![0; 256].leak())
    }

    fn respond(&mut self, request: &[u8]) -> kafka_codec::Result<()> {
        let (request, out) = (frame::decode_request(request)?, &mut vec![0; 1 << 20]);
        self.responses.extend(match ApiKey(request.header.request_api_key) {
            ApiKey::FETCH => {
                let fetch: FetchRequest<'_> = request.decode()?;
                assert_eq!(fetch.isolation_level, IsolationLevel::READ_COMMITTED);
                let wanted = fetch.topics.get(0).unwrap().partitions.get(0).unwrap();
                let mut bytes = Vec::new();
                for (_, batch) in self.batches.iter().filter(|(end, _)| *end > wanted.fetch_offset)
                {
                    if bytes.len() < wanted.partition_max_bytes as usize {
                        bytes.extend(batch);
                    }
                }
                if let Some((offset, left @ 1..)) = &mut self.remote
                    && *offset == wanted.fetch_offset
                {
                    *left -= 1;
                    bytes.clear();
                }
                let (records, aborted_transactions) =
                    (Some(Records(&bytes)), Some(self.aborted[..].into()));
                let mut partitions = [PartitionData {
                    high_watermark: self.end(),
                    records,
                    aborted_transactions,
                    ..Default::default()
                }];
                if !(self.start..=self.end()).contains(&wanted.fetch_offset) {
                    partitions[0].error_code = ErrorCode::OffsetOutOfRange.code();
                }
                if partitions[0].error_code == 0
                    && let Some(left) = &mut self.quota
                {
                    let Some(rest) = left.checked_sub(bytes.len()) else {
                        let emptied = compose!(FetchResponse { throttle_time_ms: 700 });
                        self.responses.extend(request.respond(&emptied, out)?);
                        return Ok(());
                    };
                    *left = rest;
                }
                let responses = [compose!(FetchableTopicResponse { partitions })];
                request.respond(&compose!(FetchResponse { responses }), out)?
            }
            ApiKey::LIST_OFFSETS => {
                let list: ListOffsetsRequest<'_> = request.decode()?;
                let time = list.topics.get(0).unwrap().partitions.get(0).unwrap().timestamp;
                let offset =
                    if time == ListOffsetsTimestamp::LATEST { self.end() } else { self.start };
                let partitions = [compose!(ListOffsetsPartitionResponse { offset })];
                let topics = [compose!(ListOffsetsTopicResponse { partitions })];
                request.respond(&compose!(ListOffsetsResponse { topics }), out)?
            }
            api => panic!("the updater sends no {api:?}"),
        });
        Ok(())
    }
}

impl embedded_io::ErrorType for Link {
    type Error = ErrorKind;
}

impl embedded_io::Read for Link {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        assert!(!self.responses.is_empty(), "this read would never end");
        let mut len = buffer.len().min(self.responses.len());
        match &mut self.fault {
            Some((0, error)) => return Err(*error),
            Some((left, _)) => {
                len = len.min(*left);
                *left -= len;
            }
            None => {}
        }
        std::io::Read::read_exact(&mut self.responses, &mut buffer[..len]).unwrap();
        Ok(len)
    }
}

impl embedded_io::Write for Link {
    fn write(&mut self, request: &[u8]) -> Result<usize, ErrorKind> {
        self.respond(&request[frame::SIZE.end..]).unwrap();
        Ok(request.len())
    }

    fn flush(&mut self) -> Result<(), ErrorKind> {
        Ok(())
    }
}

impl embedded_io_async::Read for Link {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        yield_now().await;
        embedded_io::Read::read(self, buffer)
    }
}

impl embedded_io_async::Write for Link {
    async fn write(&mut self, request: &[u8]) -> Result<usize, ErrorKind> {
        yield_now().await;
        embedded_io::Write::write(self, request)
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        yield_now().await;
        Ok(())
    }
}

/// Returns the output of a future, or cancels it after this number of polls.
pub(crate) fn within<T>(polls: usize, future: impl Future<Output = T>) -> Option<T> {
    let (mut future, context) = (std::pin::pin!(future), &mut Context::from_waker(Waker::noop()));
    (0..polls).find_map(|_| match future.as_mut().poll(context) {
        Poll::Ready(output) => Some(output),
        Poll::Pending => None,
    })
}
