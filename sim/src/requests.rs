//! The handlers of all requests.

mod apis;
mod groups;
mod offsets;
mod produce;
mod read;
mod sasl;
mod topics;

pub(crate) use produce::Written;
pub(crate) use read::{Sessions, Wanted};

use crate::connection::Pending;
use crate::state::State;
use crate::topic::Key;
use crate::{Effect, Reason, Release, Result, Time, ensure, millis};
use bumpalo::Bump;
use kafka_codec::api::describe_producers::DescribeProducersRequest;
use kafka_codec::api::fetch::FetchRequest;
use kafka_codec::api::list_offsets::ListOffsetsRequest;
use kafka_codec::api::produce::ProduceRequest;
use kafka_codec::frame::{self, Frame, RequestHeader, RequestIds};
use kafka_codec::{ApiKey, Array, ErrorCode, Message, Uuid};
use std::cell::Cell;
use std::collections::BTreeSet;

/// The reaction of a broker to a request.
#[derive(Debug)]
pub(crate) enum Outcome {
    /// It sends this frame, unless it is empty.
    Answer(Vec<u8>),
    /// It waits for something, but not longer than until this time. Later requests have to wait too.
    Wait(Wait, Time),
    Close,
    /// It never answers on this connection again.
    Silence,
}

/// The event for which a request waits.
#[derive(Clone, Debug, Default)]
pub(crate) enum Wait {
    /// Its start, which a fault may delay.
    #[default]
    Start,
    /// Enough records for a Fetch request in this session, which reads from these partitions.
    Records(i32, Vec<Wanted>),
    /// The copies of batches that a Produce request has written.
    Copies(Vec<Written>),
    /// All members of a classic group to join. Contains the id of the member that waits.
    Join(String),
    /// The assignment from the leader of a classic group.
    Sync,
}

/// The outcome of a request, or the error with which the broker refuses all of it.
type Handled = Result<Outcome>;

/// A request that is being processed.
pub(crate) struct Call<'a> {
    /// The id of the connection.
    id: u64,
    /// The broker that got the request.
    node: i32,
    request: Frame<'a, RequestHeader<'a>>,
    version: i16,
    /// `true` if topics have ids instead of names in this version.
    by_id: bool,
    /// The event for which the request has waited.
    waited: Cell<Wait>,
    /// `true` if the request must not wait any longer.
    is_over: bool,
    /// `true` if the records in the request or the response are corrupt.
    is_corrupt: bool,
    /// `true` if the request cannot be decoded.
    is_malformed: Cell<bool>,
    /// The last error code of the response.
    error: Cell<ErrorCode>,
    /// The arrays of the response.
    arrays: Bump,
}

impl State {
    /// Processes a request, also if it was processed before and has waited since.
    pub(crate) fn carry_out(&mut self, id: u64, pending: &Pending) -> Outcome {
        let Ok(ids) = RequestIds::of(&pending.frame) else { return Outcome::Close };
        let (api, version) = (ids.api_key, ids.api_version);
        let first_with_ids = if matches!(api, ApiKey::PRODUCE | ApiKey::FETCH) { 13 } else { 10 };
        let handler = match self.handler(id, ids) {
            Ok(handler) => handler,
            Err(outcome) => return outcome,
        };
        let Ok(request) = frame::decode_request(&pending.frame) else {
            self.complain(id, Reason::Malformed(api));
            return Outcome::Close;
        };
        let call = Call {
            id,
            node: self.connection(id).node,
            request,
            version,
            by_id: version >= first_with_ids,
            waited: Cell::new(pending.wait.clone()),
            is_over: self.now >= pending.until,
            is_corrupt: matches!(pending.fault, Some((Effect::Corrupt, _))),
            is_malformed: Cell::default(),
            error: Cell::default(),
            arrays: Bump::new(),
        };
        let handled = match (self.stop(&call, api), pending.fault) {
            (Some(outcome), _) => Ok(outcome),
            (None, Some((Effect::Refuse(error), _))) => Err(error),
            _ => handler(self, &call),
        };
        let outcome = handled.unwrap_or_else(|error| {
            call.code(error);
            encode(|buffer| Ok(request.refuse(error, buffer)?.len())).unwrap_or(Outcome::Close)
        });
        if call.is_malformed.get() {
            self.complain(id, Reason::Malformed(api));
            return Outcome::Close;
        }
        if matches!(outcome, Outcome::Answer(_)) {
            let client = request.header.client_id.unwrap_or_default();
            let request = (client.to_string(), api, call.last_partition(api));
            self.note_error(id, request, call.error.get());
        }
        outcome
    }
}

impl<'a> Call<'a> {
    fn decode<R: Message<'a>>(&self) -> Result<R> {
        let decoded = self.request.decode();
        self.is_malformed.set(decoded.is_err());
        decoded.map_err(|_| ErrorCode::InvalidRequest)
    }

    /// Returns the last partition in a request that clients repeat for each partition.
    fn last_partition(&self, api: ApiKey) -> String {
        let last = match api {
            ApiKey::PRODUCE => self.request.decode::<ProduceRequest>().ok().and_then(|request| {
                let topic = request.topic_data.iter().last()?;
                Some((topic.name, topic.topic_id, topic.partition_data.iter().last()?.index))
            }),
            ApiKey::LIST_OFFSETS => {
                self.request.decode::<ListOffsetsRequest>().ok().and_then(|request| {
                    let topic = request.topics.iter().last()?;
                    let partition = topic.partitions.iter().last()?;
                    Some((topic.name, Uuid::default(), partition.partition_index))
                })
            }
            ApiKey::FETCH => self.request.decode::<FetchRequest>().ok().and_then(|request| {
                let topic = request.topics.iter().last()?;
                Some((topic.topic, topic.topic_id, topic.partitions.iter().last()?.partition))
            }),
            ApiKey::DESCRIBE_PRODUCERS => {
                self.request.decode::<DescribeProducersRequest>().ok().and_then(|request| {
                    let topic = request.topics.iter().last()?;
                    Some((topic.name, Uuid::default(), topic.partition_indexes.iter().last()?))
                })
            }
            _ => None,
        };
        format!("{last:?}")
    }

    /// Returns the code of an error for the response, and remembers it.
    fn code(&self, error: ErrorCode) -> i16 {
        if error.is_error() {
            self.error.set(error);
        }
        error.code()
    }

    /// Returns the code of a result for the response, and remembers it.
    fn code_of<T>(&self, result: &Result<T>) -> i16 {
        self.code(result.as_ref().err().copied().unwrap_or_default())
    }

    fn respond<'r, R: Message<'r>>(&self, response: &R) -> Handled {
        let encoded = encode(|buffer| Ok(self.request.respond(response, buffer)?.len()));
        Ok(encoded.expect("the response is valid"))
    }

    /// Returns an array for the response.
    fn list<T: Copy>(&self, items: impl IntoIterator<Item = T>) -> Array<'_, T> {
        let items: Vec<_> = items.into_iter().collect();
        Array::Items(self.arrays.alloc_slice_copy(&items))
    }

    /// Groups the answers for partitions by topic. Calls `topic` with the key and the partitions of each.
    fn topics<'r, P: Copy + 'r, T: Copy>(
        &'r self,
        answers: &[(Key<'r>, P)],
        topic: impl Fn(Key<'r>, Array<'r, P>) -> T,
    ) -> Array<'r, T> {
        self.list(answers.chunk_by(|(a, _), (b, _)| a == b).map(|own| {
            let partitions = self.list(own.iter().map(|(_, answer)| *answer));
            topic(own[0].0, partitions)
        }))
    }
}

/// Returns the frame that `write` writes, and makes the buffer as large as it needs.
fn encode(write: impl Fn(&mut [u8]) -> kafka_codec::Result<usize>) -> kafka_codec::Result<Outcome> {
    let mut buffer = vec![0; 256];
    loop {
        match write(&mut buffer) {
            Ok(len) => {
                buffer.truncate(len);
                return Ok(Outcome::Answer(buffer));
            }
            Err(error) => buffer.resize(error.needed().ok_or(error)?, 0),
        }
    }
}
