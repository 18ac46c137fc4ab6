//! Refuses Produce requests for one topic, in the bytes that a client sends to a broker.
//!
//! The filter buffers no request: it decides on each packet as it arrives. The topic can come last in a request, so
//! the start of a refused request may have been forwarded already. Its last byte never is. The caller then closes
//! the connection, and the broker discards the incomplete request.

#![forbid(unsafe_code)]
#![deny(clippy::indexing_slicing, clippy::unwrap_used, clippy::expect_used, clippy::panic)]

use core::fmt;
use kafka_codec::api::produce::{ProduceRequest, TopicProduceData};
use kafka_codec::frame::RequestDecoder;
use kafka_codec::{ApiKey, Decoder, Error, EventKind, Pinned, Request, Uuid};

/// The size of the largest request in bytes: the default of the broker's `socket.request.max.bytes`.
const MAX_REQUEST: u32 = 100 << 20;

/// The versions of Produce that the filter checks. A newer one could name its topics in another field.
type Checked = Pinned<ProduceRequest<'static>, 0, 13>;

/// The filter of one connection.
pub struct Filter<'r> {
    rule: &'r Rule<'r>,
    requests: RequestDecoder,
    state: State<'r>,
    passed: u64,
}

/// The topic to refuse.
pub struct Rule<'r> {
    /// The name of the topic, which requests contain up to version 12.
    pub name: &'r str,
    /// The id of the topic, which requests contain since version 13. `None` if the topic does not exist.
    pub id: Option<Uuid>,
    /// The ids of the cluster's topics. Any other id is refused, since a topic gets a new id when it is created again.
    pub known_ids: &'r [Uuid],
}

/// The decision on a packet.
#[must_use]
pub struct Verdict<'p> {
    /// The bytes to send to the broker: the whole packet, or the part before the refused request.
    pub forward: &'p [u8],
    /// The reason to close the connection after these bytes, if there is one.
    pub refusal: Option<Refusal>,
}

/// The reason why a request is refused.
#[derive(Clone, Copy)]
pub enum Refusal {
    /// The request produces to the topic of the rule.
    Topic,
    /// The request produces to a topic whose id the rule does not know.
    UnknownId(Uuid),
    /// The frame is malformed or too large, or is a Produce request in an unknown version.
    Unreadable(Error),
}

/// The part of a request that comes next.
enum State<'r> {
    /// The size, API key, version and correlation id.
    Front,
    /// The rest of a request that is not Produce.
    Other,
    ProduceHeader,
    ProduceBody {
        decoder: Decoder,
        /// The rest of the rule's name, as long as the current topic name matches its start.
        unmatched: Option<&'r [u8]>,
    },
    Refused(Refusal),
}

impl<'r> Filter<'r> {
    /// Creates the filter for a new connection.
    pub const fn new(rule: &'r Rule<'r>) -> Self {
        Self { rule, requests: RequestDecoder::new(MAX_REQUEST), state: State::Front, passed: 0 }
    }

    /// Decides on the next bytes from the client, which can begin and end anywhere in a request. After a refusal,
    /// each call returns that refusal and forwards nothing.
    pub fn inspect<'p>(&mut self, packet: &'p [u8]) -> Verdict<'p> {
        let mut rest = packet;
        loop {
            let forward = packet.get(..packet.len() - rest.len()).unwrap_or_default();
            if let Err(refusal) = self.read_request(&mut rest) {
                self.state = State::Refused(refusal);
                return Verdict { forward, refusal: Some(refusal) };
            }
            if rest.is_empty() {
                return Verdict { forward: packet, refusal: None };
            }
        }
    }

    /// Returns the number of requests that have been forwarded whole.
    pub const fn passed(&self) -> u64 {
        self.passed
    }

    /// Reads to the end of the current request or of `input`. The call that reads the last byte of a request also
    /// completes its checks.
    fn read_request(&mut self, input: &mut &[u8]) -> Result<(), Refusal> {
        loop {
            match &mut self.state {
                State::Front => {
                    let Some(ids) = self.requests.front(input)? else { return Ok(()) };
                    let is_produce = ids.api_key == ApiKey::PRODUCE;
                    self.state = if is_produce { State::ProduceHeader } else { State::Other };
                }
                State::Other => {
                    // `front` skips the rest of a request. It must not see the next one yet.
                    let len = input.len().min(self.requests.left() as usize);
                    self.requests.front(&mut input.split_off(..len).unwrap_or_default())?;
                    break;
                }
                State::ProduceHeader => {
                    let header = self.requests.header(input, ProduceRequest::API)?;
                    let Some(request) = header else { return Ok(()) };
                    let len = self.requests.left() as usize;
                    let version = Checked::new(request.version)?.version();
                    let decoder = Decoder::new(request.schema, version, len)?;
                    self.state = State::ProduceBody { decoder, unmatched: None };
                }
                State::ProduceBody { decoder, unmatched } => {
                    let mut chunk = self.requests.body(input);
                    while let Some(event) = decoder.next(&mut chunk)? {
                        self.rule.check(event.kind, unmatched)?;
                    }
                    if self.requests.left() == 0 {
                        decoder.finish()?;
                    }
                    break;
                }
                State::Refused(refusal) => return Err(*refusal),
            }
        }
        if self.requests.left() == 0 {
            self.state = State::Front;
            self.passed += 1;
        }
        Ok(())
    }
}

impl<'r> Rule<'r> {
    /// Checks one event of a Produce request.
    fn check(&self, event: EventKind<'_>, unmatched: &mut Option<&'r [u8]>) -> Result<(), Refusal> {
        match event {
            // A name arrives in several chunks if a packet ends within it.
            EventKind::Str(TopicProduceData::name, chunk) => {
                let expected = if chunk.is_first { Some(self.name.as_bytes()) } else { *unmatched };
                *unmatched = expected.and_then(|rest| rest.strip_prefix(chunk.bytes));
                match unmatched {
                    Some([]) if chunk.is_last() => Err(Refusal::Topic),
                    _ => Ok(()),
                }
            }
            EventKind::Uuid(TopicProduceData::topic_id, id) if Some(id) == self.id => {
                Err(Refusal::Topic)
            }
            EventKind::Uuid(TopicProduceData::topic_id, id) if !self.known_ids.contains(&id) => {
                Err(Refusal::UnknownId(id))
            }
            _ => Ok(()),
        }
    }
}

impl From<Error> for Refusal {
    fn from(error: Error) -> Self {
        Self::Unreadable(error)
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Topic => f.write_str("refused topic"),
            Self::UnknownId(id) => write!(f, "unknown topic id: {id}"),
            Self::Unreadable(error) => write!(f, "unreadable: {error}"),
        }
    }
}
