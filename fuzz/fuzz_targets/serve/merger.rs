//! A program that merges clients, as the documentation of `Site::MERGES_CLIENTS` describes it. Each request stands for a client of
//! its own.

use crate::broker::Uplink;
use crate::client::Client;
use crate::socket::Socket;
use crate::world::{MAX_BROKERS, World};
use crate::{GAVE_UP, IN_FLIGHT, check_response, frames, ids, is_answered, java};
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_codec::ApiKey;
use kafka_codec::gateway::{Brokers, End, Site};
use kafka_codec::session::sasl::Mechanism;
use kafka_codec_fuzz::gateway::allows;
use std::cell::{Cell, RefCell};
use std::future::pending;

/// The APIs with which one client could log in for all.
const LOGINS: [ApiKey; 6] = [
    ApiKey::SASL_HANDSHAKE,
    ApiKey::SASL_AUTHENTICATE,
    ApiKey::CREATE_DELEGATION_TOKEN,
    ApiKey::RENEW_DELEGATION_TOKEN,
    ApiKey::EXPIRE_DELEGATION_TOKEN,
    ApiKey::DESCRIBE_DELEGATION_TOKEN,
];

pub struct Merger<'w> {
    world: &'w World,
    /// The whole requests, with their sizes.
    requests: Vec<Vec<u8>>,
    /// The number of requests that have passed.
    passed: Cell<usize>,
    /// The number of bytes of the next request that the gateway has read.
    supplied: Cell<usize>,
    /// The bytes for the client of each request that has begun.
    responses: RefCell<Vec<Vec<u8>>>,
    /// The arguments of `handle_response_end`.
    ends: RefCell<Vec<Option<End>>>,
    is_flushed: Cell<bool>,
}

/// The transport that `serve` takes for its client.
pub struct Merged<'a> {
    pub merger: &'a Merger<'a>,
    pub socket: Socket<'a, Client>,
}

impl<'w> Merger<'w> {
    pub fn new(world: &'w World, client: &Client) -> Self {
        Self {
            world,
            requests: client.requests.clone(),
            passed: Cell::new(0),
            supplied: Cell::new(0),
            responses: RefCell::default(),
            ends: RefCell::default(),
            is_flushed: Cell::new(true),
        }
    }

    /// Checks that each client has got the response to its own request, and nothing else.
    pub fn check(&self, uplink: &Uplink<'_>, end: End) {
        let (responses, ends) = (self.responses.borrow(), self.ends.borrow());
        let arrived = uplink.client_requests().count();
        assert!(arrived <= self.passed.get(), "a request has arrived without its end");
        assert!(ends.len() <= arrived || uplink.has_lied, "a response has no request");
        for request in uplink.client_requests() {
            assert!(is_answered(request), "acks 0 has reached the broker");
        }
        for (index, request) in self.requests[..self.passed.get()].iter().enumerate() {
            let (request, response) = (&request[4..], &responses[index]);
            let is_answered = is_answered(request);
            assert!(is_answered || response.is_empty(), "acks 0 has got a response");
            let frame = frames(response).next();
            if let Some(frame) = frame {
                assert_eq!(4 + frame.len(), response.len(), "a client has got another's bytes");
                check_response(self.world, request, frame);
            }
            let Some(&end) = ends.get(index) else { continue };
            match end {
                Some(End::UnexpectedBroker) => assert!(response.is_empty()),
                Some(End::BrokerClosed) => assert!(!is_answered),
                None | Some(End::WrongBroker) => assert_eq!(
                    frame.is_some(),
                    is_answered,
                    "{:?} has got {response:?}",
                    ids(request)
                ),
                Some(end) => panic!("a response has ended with {end}"),
            }
            if let Some(has_failed) = uplink.has_refused_records(index).filter(|_| !is_answered) {
                assert_eq!(end == Some(End::BrokerClosed), has_failed, "acks 0 ends with {end:?}");
            }
        }
        if !self.world.choices.has_faults() && end != GAVE_UP {
            assert_eq!(*ends, vec![None; arrived], "without a fault, each response ends normally");
        }
    }

    /// Returns the number of bytes that are left of the current request. Any bytes can follow the whole requests.
    fn unsupplied(&self) -> usize {
        self.requests.get(self.passed.get()).map_or(usize::MAX, Vec::len) - self.supplied.get()
    }
}

impl Site<MAX_BROKERS> for Merger<'_> {
    const MERGES_CLIENTS: bool = true;

    fn with_brokers<R>(&self, access: impl FnOnce(&mut Brokers<'_, MAX_BROKERS>) -> R) -> R {
        self.world.with_brokers(access)
    }

    fn now_ms(&self) -> u64 {
        self.world.now_ms()
    }

    fn sleep(&self, ms: u32) -> impl Future<Output = ()> {
        self.world.sleep(ms)
    }

    fn login(&self) -> Option<impl Mechanism> {
        self.world.login()
    }

    fn evict(&self) -> impl Future<Output = ()> {
        self.world.evict()
    }

    fn handle_request_end(&self) {
        assert_eq!(self.unsupplied(), 0, "an unfinished request has ended");
        let request = &self.requests[self.passed.get()][4..];
        let topics = java::topics(request).expect("Java can read each request that passes");
        assert!(!self.world.is_filtered || !topics.break_filter(allows), "{topics:?}");
        assert!(!LOGINS.contains(&ids(request).api_key), "a login has passed");
        self.passed.set(self.passed.get() + 1);
        self.supplied.set(0);
    }

    fn handle_response_end(&self, end: Option<End>) {
        let mut ends = self.ends.borrow_mut();
        assert!(ends.len() < self.passed.get(), "a response has ended before its request");
        assert!(self.is_flushed.get(), "a response has ended before its flush");
        ends.push(end);
    }
}

impl ErrorType for Merged<'_> {
    type Error = ErrorKind;
}

impl Read for Merged<'_> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        let Merger { supplied, responses, ends, .. } = self.merger;
        let room = buffer.len().min(self.merger.unsupplied());
        if room == 0 {
            // The gateway cancels this read before it reports the end of the request.
            pending::<()>().await;
        }
        let len = self.socket.read(&mut buffer[..room]).await?;
        if len > 0 && supplied.replace(supplied.get() + len) == 0 {
            responses.borrow_mut().push(Vec::new());
            let queued = responses.borrow().len() - ends.borrow().len();
            assert!(queued <= IN_FLIGHT + 2, "the queue has {queued} entries");
        }
        Ok(len)
    }
}

impl Write for Merged<'_> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        let Merger { passed, responses, ends, is_flushed, .. } = self.merger;
        let oldest = ends.borrow().len();
        assert!(oldest < passed.get(), "a response has begun before the end of its request");
        is_flushed.set(false);
        let len = self.socket.write(bytes).await?;
        responses.borrow_mut()[oldest].extend(&bytes[..len]);
        Ok(len)
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        self.socket.flush().await?;
        self.merger.is_flushed.set(true);
        Ok(())
    }
}
