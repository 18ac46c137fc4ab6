//! A connection to a simulated broker whose responses become hostile on their way.

use crate::corrupt::corrupt;
use crate::log::events;
use fastrand::Rng;
use kafka_codec::frame::{self, RequestIds};
use kafka_codec::schema::MessageSchema;
use kafka_codec::{ApiKey, Edit, EventKind, Mode, Value, api, transcode};
use kafka_sim::Stream;
use std::collections::{BTreeMap, VecDeque};
use std::io::{Read, Write};

/// The client's end of a connection.
pub struct Wire {
    stream: Stream,
    /// The beginning of the next request.
    request: Vec<u8>,
    /// The requests that have no response yet.
    in_flight: VecDeque<Vec<u8>>,
    /// The beginning of the next response.
    response: Vec<u8>,
    /// The bytes that the client can read.
    pub received: Vec<u8>,
    /// `true` once the broker has closed the connection.
    pub is_closed: bool,
}

impl Wire {
    /// Wraps a new connection.
    pub fn new(stream: Stream) -> Self {
        let (request, response, received) = (vec![], vec![], vec![]);
        Self { stream, request, in_flight: VecDeque::new(), response, received, is_closed: false }
    }

    /// Sends bytes of the client.
    ///
    /// # Panics
    /// If they are not valid requests.
    pub fn send(&mut self, bytes: &[u8]) {
        self.request.extend(bytes);
        while let Some(request) = take_frame(&mut self.request) {
            let parts = frame::decode_request(&request).expect("the client sends a valid header");
            // Lenient, because the client echoes a member id even if it is not UTF-8.
            let log = events(parts.schema, Mode::Lenient, parts.version, parts.body, &[], &[]);
            assert_eq!(log.end, Some(Ok(())), "{} is malformed", parts.schema.name());
            self.stream.write_all(&with_size(&request)).expect("writes do not fail");
            self.in_flight.push_back(request);
        }
    }

    /// Passes the responses that have arrived through `adversary` to [`received`](Self::received).
    pub fn receive(&mut self, adversary: &mut Adversary) {
        self.receive_with(|request, response| adversary.respond(request, response));
    }

    /// Passes the responses that have arrived to [`received`](Self::received) as they are.
    pub fn receive_unchanged(&mut self) {
        self.receive_with(|_, response| with_size(response));
    }

    fn receive_with(&mut self, mut respond: impl FnMut(&[u8], &[u8]) -> Vec<u8>) {
        while !self.is_closed && self.stream.is_readable() {
            let mut buffer = [0; 4_096];
            let len = self.stream.read(&mut buffer).expect("is readable");
            self.response.extend(&buffer[..len]);
            self.is_closed = len == 0;
        }
        while let Some(response) = take_frame(&mut self.response) {
            let request = self.in_flight.pop_front().expect("a response has a request");
            self.received.extend(respond(&request, &response));
        }
    }
}

fn take_frame(bytes: &mut Vec<u8>) -> Option<Vec<u8>> {
    let mut rest = bytes.as_slice();
    let frame = frame::next(&mut rest, 1 << 24).expect("a frame of a plausible size")?.to_vec();
    *bytes = rest.to_vec();
    Some(frame)
}

fn with_size(frame: &[u8]) -> Vec<u8> {
    [&(frame.len() as u32).to_be_bytes(), frame].concat()
}

/// Chooses the responses that are changed, and how.
pub struct Adversary<'i> {
    rng: Rng,
    /// The rest of the fuzzer's input. Each response mixes one byte into `rng`, so inputs with the same prefix begin alike.
    input: &'i [u8],
    /// One in this number of responses is changed. Rare changes let the client get further.
    rarity: u8,
    /// The seed of a change that is repeated in each response of an API, and the number of repetitions left.
    habits: BTreeMap<ApiKey, (u64, u8)>,
    /// `true` if every SASL mechanism is accepted. The simulator only has PLAIN.
    accepts_any_login: bool,
}

impl<'i> Adversary<'i> {
    /// Returns an adversary whose choices depend on `rng` and `input`.
    pub fn new(mut rng: Rng, input: &'i [u8], accepts_any_login: bool) -> Self {
        let rarity = rng.u8(3..16);
        Self { rng, input, rarity, habits: BTreeMap::new(), accepts_any_login }
    }

    /// Returns the bytes that the client gets instead of the frame `response`.
    fn respond(&mut self, request: &[u8], response: &[u8]) -> Vec<u8> {
        if let Some(byte) = self.input.split_off_first() {
            self.rng = Rng::with_seed(self.rng.u64(..) ^ u64::from(*byte));
        }
        let RequestIds { api_key, api_version, .. } = RequestIds::of(request).expect("a request");
        let schema = api::find_api(api_key).expect("a known API").response;
        let parts = frame::decode_response(schema, api_version, response).expect("a response");
        let (header, mut body) = (&response[..parts.body_offset as usize], parts.body.to_vec());
        if self.accepts_any_login
            && matches!(api_key, ApiKey::SASL_HANDSHAKE | ApiKey::SASL_AUTHENTICATE)
        {
            body = accept_login(schema, parts.version, request, &body);
        }
        if let Some(seed) = self.next_change(api_key) {
            body = corrupt(schema, parts.version, &body, &mut Rng::with_seed(seed));
        }
        let mut bytes = with_size(&[header, &body].concat());
        match self.rng.u16(..u16::from(self.rarity) * 50) {
            0 => bytes[self.rng.usize(..4 + header.len())] ^= 1 << self.rng.u8(..8),
            1 => bytes.truncate(self.rng.usize(..bytes.len())),
            2 => bytes = bytes.repeat(2),
            _ => {}
        }
        bytes
    }

    /// Returns the seed of the change to the next response of an API, if there is one.
    fn next_change(&mut self, api: ApiKey) -> Option<u64> {
        let (seed, left) = self.habits.entry(api).or_default();
        // Each connection begins with ApiVersions, and little follows if that fails.
        let rarity = if api == ApiKey::API_VERSIONS { 4 * self.rarity } else { self.rarity };
        if *left == 0 && self.rng.u8(..rarity) == 0 {
            (*seed, *left) = (self.rng.u64(..), if self.rng.u8(..8) == 0 { 12 } else { 1 });
        }
        *left = left.checked_sub(1)?;
        Some(*seed)
    }
}

/// Removes the error from a SASL response, and answers SCRAM's first message with a challenge.
fn accept_login(schema: &MessageSchema, version: i16, request: &[u8], body: &[u8]) -> Vec<u8> {
    let request = String::from_utf8_lossy(request);
    let challenge = match request.split_once(",r=") {
        Some((_, proof)) if proof.contains(",p=") => "v=c2lnbmF0dXJl".into(),
        Some((_, nonce)) => format!("r={}x,s=c2FsdA==,i=4096", nonce.trim_end_matches('\0')),
        None => String::new(),
    };
    let mut buffer = vec![0; 1_024];
    let len = transcode(schema, version, body, &mut buffer, |event| match event.kind {
        EventKind::I16(..) => Edit::Replace(Value::I16(0)),
        EventKind::Bytes(..) => Edit::Replace(Value::Bytes(challenge.as_bytes())),
        _ => Edit::Keep,
    });
    buffer.truncate(len.expect("has room"));
    buffer
}
