//! The requests of a connection that are in flight, and their responses.

use super::header::Header;
use super::side::Frame;
use super::{Context, Time};
use kafka_codec::exchange::{Exchange, RequestHead};
use kafka_codec::frame::RequestIds;
use kafka_codec::schema::MessageSchema;
use kafka_codec::{ErrorKind, Result, SessionFault, api};
use std::borrow::Cow;
use std::collections::VecDeque;

/// Splits requests and responses into their parts, and finds the request of each response.
#[derive(Debug)]
pub(super) struct Pairs {
    exchange: Exchange<1_024>,
    /// The requests in flight, like those in `exchange`.
    asked: VecDeque<Asked>,
}

/// A request in flight.
#[derive(Debug)]
pub(super) struct Asked {
    pub(super) time: Time,
    /// `None` for the token of a login.
    pub(super) ids: Option<RequestIds>,
    pub(super) context: Option<Box<Context>>,
}

/// The parts of a request.
pub(super) struct Request<'a> {
    /// `None` for the token of a login.
    pub(super) ids: Option<RequestIds>,
    /// `None` if it is unknown.
    pub(super) client_id: Option<Option<Cow<'a, str>>>,
    pub(super) schema: Option<&'static MessageSchema>,
    pub(super) body: &'a [u8],
    pub(super) is_answered: bool,
}

/// The parts of a response.
pub(super) struct Response<'a> {
    /// The request that it answers. `None` if that is unknown.
    pub(super) asked: Option<Asked>,
    pub(super) schema: Option<&'static MessageSchema>,
    pub(super) version: i16,
    pub(super) body: &'a [u8],
}

impl Pairs {
    pub(super) fn new() -> Self {
        Self { exchange: Exchange::new(api::find_api, u32::MAX), asked: VecDeque::new() }
    }

    /// Splits a request. Returns `None` if the frame is none.
    pub(super) fn request<'a>(&mut self, frame: Frame<'a>) -> Option<Request<'a>> {
        let mut input = frame.bytes;
        let ids = RequestIds::of(frame.content()).ok();
        if let Some(head) = self.next_request(&mut input).ok()? {
            let body = self.exchange.request_body(&mut input);
            self.exchange.skip_request_body();
            return Some(Request {
                ids: ids.filter(|_| head.header.is_some()),
                client_id: head.header.map(|_| client_id(head.header_bytes)),
                schema: head.schema,
                body,
                is_answered: head.is_answered,
            });
        }
        // The header is incomplete.
        self.exchange.expect(ids?).ok()?;
        Some(Request { ids, client_id: None, schema: None, body: &[], is_answered: true })
    }

    fn next_request<'a>(&mut self, input: &mut &'a [u8]) -> Result<Option<RequestHead<'a>>> {
        loop {
            match self.exchange.request(input) {
                Err(error) if error.kind == ErrorKind::Session(SessionFault::Full) => {
                    self.exchange.forget();
                    self.asked.pop_front();
                }
                head => return head,
            }
        }
    }

    /// Adds a request that was split last to those in flight.
    pub(super) fn wait(&mut self, asked: Asked) {
        self.asked.push_back(asked);
    }

    /// Returns the ids of the requests in flight.
    pub(super) fn in_flight(&self) -> impl Iterator<Item = RequestIds> {
        self.asked.iter().filter_map(|asked| asked.ids)
    }

    /// Returns what is known about the requests in flight.
    pub(super) fn contexts(&self) -> impl Iterator<Item = &Context> {
        self.asked.iter().filter_map(|asked| asked.context.as_deref())
    }

    /// Splits a response. Returns `None` if the frame is none.
    pub(super) fn response<'a>(&mut self, frame: Frame<'a>) -> Option<Response<'a>> {
        let mut input = frame.bytes;
        let before = self.exchange.in_flight();
        let head = self.exchange.response(&mut input).ok()??;
        let body = self.exchange.response_body(&mut input);
        self.exchange.skip_response_body();
        // The responses to all but the last of these were missed.
        let asked = self.asked.drain(..before - self.exchange.in_flight()).next_back();
        Some(Response { asked, schema: head.schema, version: head.version, body })
    }
}

/// Returns the client id in the bytes of a valid header.
fn client_id(header: &[u8]) -> Option<Cow<'_, str>> {
    // Version 2 only adds fields at the end. Version 0 ends before the id, so reading it fails.
    Header::read(1, header).ok()?.client_id
}
