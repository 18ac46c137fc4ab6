//! A request as its handler sees it, and the means to build the response.

use super::pending::{Origin, Outcome, Pending, Wait};
use crate::error::Result;
use crate::faults::Effect;
use crate::quotas::Client;
use crate::time::Time;
use crate::topics::Key;
use bumpalo::Bump;
use kafka_codec::frame::{self, Frame, RequestHeader, RequestIds};
use kafka_codec::{ApiKey, Array, ErrorCode, Message};
use std::cell::Cell;

/// The outcome of a request, or the error with which the broker refuses all of it.
pub(super) type Handled = Result<Outcome>;

/// One attempt to process a request.
pub(super) struct Call<'a> {
    pending: &'a Pending,
    ids: RequestIds,
    request: Frame<'a, RequestHeader<'a>>,
    waited: Cell<Wait>,
    now: Time,
    is_abandoned: bool,
    is_malformed: Cell<bool>,
    error: Cell<ErrorCode>,
    throttle: Cell<Time>,
    /// The arrays of the response.
    arrays: Bump,
}

impl<'a> Call<'a> {
    pub(super) fn new(
        pending: &'a mut Pending,
        now: Time,
        is_abandoned: bool,
    ) -> kafka_codec::Result<Self> {
        let waited = Cell::new(pending.resume());
        Ok(Self {
            pending,
            ids: RequestIds::of(pending.frame())?,
            request: frame::decode_request(pending.frame())?,
            waited,
            now,
            is_abandoned,
            is_malformed: Cell::default(),
            error: Cell::default(),
            throttle: Cell::default(),
            arrays: Bump::new(),
        })
    }

    pub(super) fn frame(&self) -> &Frame<'a, RequestHeader<'a>> {
        &self.request
    }

    pub(super) fn origin(&self) -> Origin {
        self.pending.origin()
    }

    /// Returns the broker that got the request.
    pub(super) fn node(&self) -> i32 {
        self.origin().node
    }

    /// Returns the client whose quota the request uses.
    pub(super) fn client(&self) -> Client<'_> {
        Client { node: self.node(), id: self.request.header.client_id.unwrap_or_default() }
    }

    /// Returns the size of the request in bytes.
    pub(super) fn size(&self) -> usize {
        self.pending.frame().len()
    }

    pub(super) fn version(&self) -> i16 {
        self.ids.api_version
    }

    /// Returns `true` if topics have ids instead of names in this version.
    pub(super) fn by_id(&self) -> bool {
        let has_records = matches!(self.ids.api_key, ApiKey::PRODUCE | ApiKey::FETCH);
        self.version() >= if has_records { 13 } else { 10 }
    }

    /// Returns the event for which the request has waited, once.
    pub(super) fn waited(&self) -> Wait {
        self.waited.take()
    }

    /// Returns `true` if the request must not wait any longer.
    pub(super) fn is_over(&self) -> bool {
        self.now >= self.pending.deadline()
    }

    /// Returns `true` if a fault corrupts the records in the request or the response.
    pub(super) fn is_corrupt(&self) -> bool {
        self.pending.effect() == Some(Effect::Corrupt)
    }

    /// Returns `true` if the response cannot reach the client.
    pub(super) fn is_abandoned(&self) -> bool {
        self.is_abandoned
    }

    /// Returns `true` if the request could not be decoded.
    pub(super) fn is_malformed(&self) -> bool {
        self.is_malformed.get()
    }

    /// Returns the last error in the response.
    pub(super) fn error(&self) -> ErrorCode {
        self.error.get()
    }

    /// Returns the throttle time in the response.
    pub(super) fn throttle(&self) -> Time {
        self.throttle.get()
    }

    /// Returns a throttle time in milliseconds for the response, and remembers it.
    pub(super) fn throttle_ms(&self, throttle: Time) -> i32 {
        self.throttle.set(throttle);
        throttle.as_millis().try_into().unwrap_or(i32::MAX)
    }

    /// Returns a copy of `bytes` for the response, with one bit flipped.
    pub(super) fn corrupt(&self, bytes: &[u8]) -> &[u8] {
        let copy = self.arrays.alloc_slice_copy(bytes);
        if let Some(last) = copy.last_mut() {
            *last ^= 1;
        }
        copy
    }

    pub(super) fn decode<R: Message<'a>>(&self) -> Result<R> {
        let decoded = self.request.decode();
        self.is_malformed.set(decoded.is_err());
        decoded.map_err(|_| ErrorCode::InvalidRequest)
    }

    /// Returns the code of an error for the response, and remembers it.
    pub(super) fn code(&self, error: ErrorCode) -> i16 {
        if error.is_error() {
            self.error.set(error);
        }
        error.code()
    }

    /// Returns the code of a result for the response, and remembers it.
    pub(super) fn code_of<T>(&self, result: &Result<T>) -> i16 {
        self.code(result.as_ref().err().copied().unwrap_or_default())
    }

    pub(super) fn respond<'r, R: Message<'r>>(&self, response: &R) -> Handled {
        let encoded = encode(|buffer| Ok(self.request.respond(response, buffer)?.len()));
        Ok(encoded.expect("the response is valid"))
    }

    /// Returns an array for the response.
    pub(super) fn list<T: Copy>(&self, items: impl IntoIterator<Item = T>) -> Array<'_, T> {
        Array::Items(bumpalo::collections::Vec::from_iter_in(items, &self.arrays).into_bump_slice())
    }

    /// Groups the answers for partitions by topic. Calls `topic` with the key and the partitions of each.
    pub(super) fn topics<'r, P: Copy + 'r, T: Copy>(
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
pub(super) fn encode(
    write: impl Fn(&mut [u8]) -> kafka_codec::Result<usize>,
) -> kafka_codec::Result<Outcome> {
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
