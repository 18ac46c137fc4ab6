//! A transport in memory that stands in for a broker with one batch.

use crate::samples;
use crate::shapes::record_count;
use kafka_codec::Records;
use kafka_codec::api::fetch::{FetchResponse, FetchableTopicResponse, PartitionData};
use std::io::{self, Read, Write};
use std::ops::Range;

/// The version of Fetch that a connection's `fetch` sends.
pub const VERSION: i16 = 6;
/// The topic, whose partition 0 has the batch.
pub const TOPIC: &str = "telemetry-0001";

const REQUEST_VERSION: Range<usize> = 6..8;
const REQUEST_ID: Range<usize> = 8..12;
const RESPONSE_ID: Range<usize> = 4..8;

/// Responds to each request with the same Fetch response. Reading copies it once, as reading a socket does.
pub struct Replay {
    frame: Vec<u8>,
    /// The number of bytes of `frame` that have been read.
    position: usize,
    requests: u32,
}

impl Replay {
    /// Returns a transport whose partition has only `batch`, from offset 0.
    pub fn new(batch: &[u8]) -> Self {
        let end = record_count(batch) as i64;
        let partitions = [PartitionData {
            high_watermark: end,
            last_stable_offset: end,
            log_start_offset: 0,
            records: Some(Records(batch)),
            ..Default::default()
        }];
        let topics = [FetchableTopicResponse {
            topic: TOPIC,
            partitions: partitions[..].into(),
            ..Default::default()
        }];
        let response = FetchResponse { responses: topics[..].into(), ..Default::default() };
        let body = samples::bytes(&response, VERSION);
        let len = (RESPONSE_ID.len() + body.len()) as u32;
        let frame = [&len.to_be_bytes()[..], &[0; 4], &body].concat();
        Self { position: frame.len(), frame, requests: 0 }
    }

    /// Returns the number of requests since the last call.
    pub fn take_requests(&mut self) -> u32 {
        std::mem::take(&mut self.requests)
    }
}

impl Write for Replay {
    /// Takes one whole request. Fails if it has another version, or if the last response has not been read to its end.
    fn write(&mut self, request: &[u8]) -> io::Result<usize> {
        let is_expected = request.get(REQUEST_VERSION) == Some(&VERSION.to_be_bytes())
            && self.position == self.frame.len();
        let id = request.get(REQUEST_ID).filter(|_| is_expected);
        self.frame[RESPONSE_ID].copy_from_slice(id.ok_or(io::ErrorKind::InvalidInput)?);
        self.position = 0;
        self.requests += 1;
        Ok(request.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Read for Replay {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let len = (&self.frame[self.position..]).read(buffer)?;
        self.position += len;
        Ok(len)
    }
}
