//! The rules that keep clients apart. A broker gets only requests that a client has sent whole, each once and in its order,
//! and a client gets only the bytes of its own responses.

use kafka_codec::ApiKey;
use std::cell::RefCell;
use std::ops::Range;

// The fields of a request from `peer::frame`, whose client id has four bytes.
const API_KEY: Range<usize> = 4..6;
pub const VERSION: Range<usize> = 6..8;
const CORRELATION_ID: Range<usize> = 8..12;
const CLIENT_ID_LEN: Range<usize> = 12..14;
const CLIENT_ID: Range<usize> = 14..18;
const ACKS: Range<usize> = 20..22;

/// The APIs of the gateway's own requests.
const OWN_APIS: [ApiKey; 4] =
    [ApiKey::METADATA, ApiKey::API_VERSIONS, ApiKey::SASL_HANDSHAKE, ApiKey::SASL_AUTHENTICATE];

#[derive(Default)]
pub struct Oracle {
    /// All requests, by their ids.
    entries: RefCell<Vec<Entry>>,
    /// For each socket of a client, the id of its newest request that has passed.
    newest: RefCell<Vec<Option<usize>>>,
}

#[derive(Clone)]
pub struct Request {
    pub bytes: Vec<u8>,
    /// The number that [`Oracle::register`] gives it. Its client id has that number too.
    pub id: usize,
    pub passage: Passage,
    pub has_response: bool,
}

/// The rule for whether a request reaches its broker.
#[derive(Clone, Copy, PartialEq)]
pub enum Passage {
    Required,
    Allowed,
    Forbidden,
}

struct Entry {
    request: Request,
    socket: usize,
    has_passed: bool,
    /// The broker's response, once there is one.
    response: Vec<u8>,
}

/// A request that a broker has got.
pub struct Passed {
    pub api: ApiKey,
    /// Its id, unless it is the gateway's own.
    pub id: Option<usize>,
    pub has_response: bool,
}

impl Oracle {
    pub fn new_socket(&self) -> usize {
        let mut newest = self.newest.borrow_mut();
        newest.push(None);
        newest.len() - 1
    }

    /// Numbers a request that a client is about to send.
    pub fn register(&self, socket: usize, request: &mut Request) {
        let mut entries = self.entries.borrow_mut();
        request.id = entries.len();
        let digits = [18, 12, 6, 0].map(|shift| b'0' + (request.id >> shift) as u8 % 64);
        overwrite(&mut request.bytes, CLIENT_ID, &digits);
        // Only an id tells rewritten responses apart. All other requests have that of the gateway's own, to mislead it.
        if request.bytes.len() >= API_KEY.end && !has_unchanged_response(api_of(&request.bytes)) {
            overwrite(&mut request.bytes, CORRELATION_ID, &(request.id as u32 + 1).to_be_bytes());
        }
        let request = request.clone();
        entries.push(Entry { request, socket, has_passed: false, response: Vec::new() });
    }

    /// Lets a request be lost, since its client has seen its connection fail.
    pub fn excuse(&self, request: &Request) {
        let passage = &mut self.entries.borrow_mut()[request.id].request.passage;
        if *passage == Passage::Required {
            *passage = Passage::Allowed;
        }
    }

    /// Checks a frame that a broker has got.
    pub fn check_request(&self, frame: &[u8]) -> Passed {
        let api = api_of(frame);
        if frame[CLIENT_ID_LEN] != [0, 4] {
            assert!(OWN_APIS.contains(&api), "nobody has sent this request of {api}");
            return Passed { api, id: None, has_response: true };
        }
        let id = frame[CLIENT_ID].iter().fold(0, |id, digit| id << 6 | usize::from(digit - b'0'));
        let Entry { request, socket, has_passed, .. } = &mut self.entries.borrow_mut()[id];
        assert!(request.passage != Passage::Forbidden, "request {id} is unfinished or forbidden");
        assert!(!std::mem::replace(has_passed, true), "request {id} has passed twice");
        assert!(self.newest.borrow_mut()[*socket].replace(id) < Some(id), "{id} was overtaken");
        let mut expected = request.bytes.clone();
        // A gateway may ask for an acknowledgement that the client does not want, and limits a Fetch.
        let is_raised = api == ApiKey::PRODUCE && !request.has_response && frame[ACKS] == [0, 1];
        if is_raised {
            overwrite(&mut expected, ACKS, &frame[ACKS]);
        } else if api == ApiKey::FETCH {
            const WAIT_AND_BYTES: Range<usize> = 22..34;
            overwrite(&mut expected, WAIT_AND_BYTES, &frame[WAIT_AND_BYTES]);
        }
        assert!(api == ApiKey::API_VERSIONS || frame == expected, "request {id} has changed");
        Passed { api, id: Some(id), has_response: request.has_response || is_raised }
    }

    /// Takes the broker's response to a request.
    pub fn handle_response(&self, id: usize, frame: &[u8]) {
        self.entries.borrow_mut()[id].response = frame.into();
    }

    /// Checks the bytes that a client has got so far as the response to `request`. They include its correlation id.
    pub fn check_response(&self, request: &Request, start: &[u8]) {
        let (id, entries) = (request.id, self.entries.borrow());
        assert!(entries[id].has_passed, "request {id} gets a response without passing");
        assert!(start[4..8] == request.bytes[CORRELATION_ID], "{id} gets a foreign response");
        let is_own = entries[id].response.starts_with(start);
        assert!(
            is_own || !has_unchanged_response(api_of(&request.bytes)),
            "{id} gets foreign bytes"
        );
    }

    /// Returns the number of requests that have passed, and of those that should have.
    pub fn count(&self) -> (u64, u64) {
        let entries = self.entries.borrow();
        let lost =
            entries.iter().filter(|it| it.request.passage == Passage::Required && !it.has_passed);
        (entries.iter().filter(|it| it.has_passed).count() as u64, lost.count() as u64)
    }
}

fn api_of(frame: &[u8]) -> ApiKey {
    ApiKey(i16::from_be_bytes(frame[API_KEY].try_into().unwrap()))
}

fn has_unchanged_response(api: ApiKey) -> bool {
    [ApiKey::PRODUCE, ApiKey::FETCH].contains(&api)
}

/// Overwrites as much of a field as a request has.
fn overwrite(frame: &mut [u8], field: Range<usize>, value: &[u8]) {
    frame.iter_mut().skip(field.start).zip(value).for_each(|(old, new)| *old = *new);
}
