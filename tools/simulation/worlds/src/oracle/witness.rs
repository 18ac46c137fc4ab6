//! The responses that a sensor has received. Some counts and timestamps are true only after such a response.

use crate::trace::message::take_frame;
use kafka_codec::api::fetch::{FetchRequest, FetchResponse};
use kafka_codec::api::produce::{ProduceRequest, ProduceResponse};
use kafka_codec::record::RecordBatch;
use kafka_codec::{ErrorCode, Message, frame};
use std::collections::{BTreeSet, VecDeque};

/// The isolation level of a search. Commands are read with the other one.
const READ_UNCOMMITTED: i8 = 0;

#[derive(Default)]
pub struct Witness {
    sent: Vec<u8>,
    received: Vec<u8>,
    in_flight: VecDeque<Request>,
    pub evidence: Evidence,
    /// `true` if a throttled response to a search is the last thing that has happened.
    pub is_throttled: bool,
    /// The values of the records whose batch a broker has refused for a timestamp.
    pub untimely: BTreeSet<Vec<u8>>,
    /// `true` if the sensor has talked to a replaced leader since the last acknowledgement.
    is_batch_exposed: bool,
    /// `true` if the last Produce response was an acknowledgement without a timestamp, from which the sensor learns of CreateTime.
    pub shows_create_time: bool,
}

/// The events since the sensor was last at rest with no record waiting.
#[derive(Clone, Copy, Default)]
pub struct Evidence {
    pub has_connected: bool,
    pub has_throttled_search: bool,
    pub has_invalid_id: bool,
    /// `true` if the sensor may not know whether a batch is written.
    pub has_doubt: bool,
    /// `true` if a batch that was not acknowledged at the last check has met a replaced leader.
    pub has_replaced_leader: bool,
}

enum Request {
    Produce { version: i16, values: Vec<Vec<u8>> },
    Search { version: i16 },
    Other,
}

impl Witness {
    pub fn connect(&mut self) {
        (self.evidence.has_connected, self.is_throttled) = (true, false);
    }

    pub fn meet_replaced_leader(&mut self) {
        self.is_batch_exposed = true;
        self.evidence.has_replaced_leader = true;
    }

    /// Returns the evidence for a check of the counts. After it, a replaced leader explains nothing about later batches.
    pub fn testify(&mut self) -> Evidence {
        let has_replaced_leader = self.evidence.has_replaced_leader || self.is_batch_exposed;
        self.evidence.has_replaced_leader = false;
        Evidence { has_replaced_leader, ..self.evidence }
    }

    pub fn send(&mut self, bytes: &[u8]) {
        self.is_throttled = false;
        self.sent.extend(bytes);
        while let Some(frame) = take_frame(&mut self.sent) {
            self.in_flight.push_back(Request::decode(&frame[4..]).unwrap_or(Request::Other));
        }
    }

    pub fn receive(&mut self, bytes: &[u8]) {
        self.is_throttled &= bytes.is_empty();
        self.received.extend(bytes);
        while let Some(frame) = take_frame(&mut self.received) {
            match self.in_flight.pop_front().expect("a response has a request") {
                Request::Produce { version, values } => {
                    let result = decode::<ProduceResponse>(version, &frame[4..]).only();
                    self.is_batch_exposed &= result.is_err();
                    self.shows_create_time = result.is_ok_and(|own| own.log_append_time_ms < 0);
                    match result {
                        Ok(_) | Err(ErrorCode::MessageTooLarge) => {}
                        Err(ErrorCode::InvalidTimestamp) => self.untimely.extend(values),
                        Err(ErrorCode::InvalidProducerIdMapping) => {
                            self.evidence.has_invalid_id = true;
                        }
                        Err(_) => self.evidence.has_doubt = true,
                    }
                }
                Request::Search { version } => {
                    let response: FetchResponse = decode(version, &frame[4..]);
                    self.is_throttled = response.throttle_time_ms > 0;
                    self.evidence.has_throttled_search |= self.is_throttled;
                }
                Request::Other => {}
            }
        }
    }

    pub fn close(&mut self) {
        let is_producing =
            self.in_flight.drain(..).any(|own| matches!(own, Request::Produce { .. }));
        self.evidence.has_doubt |= is_producing || !self.sent.is_empty();
        self.sent.clear();
        self.received.clear();
    }

    /// Notes a restart, after which the flash does not tell whether its batch was sent.
    pub fn cut_power(&mut self) {
        self.evidence.has_doubt |= self.evidence.has_connected;
        self.is_throttled = false;
    }
}

impl Request {
    /// Returns `None` for a request that is neither a batch nor a search.
    fn decode(bytes: &[u8]) -> Option<Self> {
        let request = frame::decode_request(bytes).ok()?;
        let version = frame::RequestIds::of(bytes).ok()?.api_version;
        if let Ok(fetch) = request.decode::<FetchRequest>() {
            return (fetch.isolation_level == READ_UNCOMMITTED).then_some(Self::Search { version });
        }
        let topic = request.decode::<ProduceRequest>().ok()?.topic_data.get(0)?;
        let batch = RecordBatch::decode(topic.partition_data.get(0)?.records?.0).ok()?;
        let values = batch.records().ok()?.filter_map(|record| Some(record.ok()?.value?.to_vec()));
        Some(Self::Produce { version, values: values.collect() })
    }
}

fn decode<'a, R: Message<'a>>(version: i16, bytes: &'a [u8]) -> R {
    let response = frame::decode_response(&R::SCHEMA, version, bytes);
    response.and_then(|response| response.decode()).expect("the cluster sends valid responses")
}
