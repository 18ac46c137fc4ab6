//! The calls for one partition, without I/O. Each waits until nothing is in flight, so its response is the last.
//!
//! A call's request counts as given up from the start. So a call can end at any point, and the next reads what is left of its
//! response. The session is closed while the request is written, so it stays closed unless all of that succeeds.

// This file has what all calls share. The modules have their requests, and read their fields.

/// Pins a version for both the request and its response. If only some fields are `$wanted`, the throttle time has to be one.
macro_rules! pin {
    ($request:ident, $response:ident: $version:literal of $message:ident $(, only $wanted:expr)?) => {
        const $request: $crate::Pinned<$message<'_>, $version> = $crate::Pinned::NEWEST;
        const $response: super::Expected = super::Expected {
            steps: $crate::stream::outline!(
                <$message<'_> as $crate::Request<'_>>::Response<'_>,
                $version $(, only $wanted)?
            ),
            throttle: $crate::session::throttle_field($crate::ApiKey::$request)
                .expect("the response has a throttle time")
                .id(),
        };
    };
}

mod epoch;
mod fetch;
mod leader;
mod offset;
mod produce;
mod producer;

pub(super) use fetch::Fetch;
pub use leader::Leader;
pub(super) use leader::LeaderSearch;
pub(super) use offset::OffsetReply;
pub(super) use producer::ClusterReply;

use super::submit::in_outgoing;
use super::{BufferedSession, Encoded};
use crate::error::{Error, ErrorKind, Result};
use crate::message::Request;
use crate::pinned::{Pinned, Source};
use crate::schema::{ApiKey, FieldId};
use crate::session::in_flight::Slot;
use crate::stream::{Scan, Step};
use core::mem;

/// The state of the calls on a connection.
pub(super) struct Calls {
    /// The position in the last call's response. It outlives the call, so that the next still finds the throttle time.
    scan: Scan,
    /// The field with that time.
    throttle: FieldId,
    /// The correlation id of that response, and the byte offset in its frame that `scan` has reached.
    place: (i32, u32),
    /// A checksum of the id of the cluster that the connection leads to, once `deliver` has asked for it.
    cluster: Option<u32>,
    /// `true` once the broker has refused the usual version of Fetch, since a topic is set to Zstandard.
    #[cfg(feature = "zstd")]
    needs_newer_fetch: bool,
}

impl Calls {
    pub(super) const NONE: Self = Self {
        scan: Scan::new(&[]),
        throttle: FieldId::NONE,
        place: (0, 0),
        cluster: None,
        #[cfg(feature = "zstd")]
        needs_newer_fetch: false,
    };

    /// Forgets what may be outdated on a new connection.
    pub(super) const fn restart(&mut self) {
        *self = Self::NONE;
    }
}

/// The description of a response.
struct Expected {
    steps: &'static [Step],
    throttle: FieldId,
}

/// The result of [`BufferedSession::next_field`].
enum Next {
    /// A field, whose value is in the scan.
    Field(FieldId),
    /// More bytes have to arrive.
    Waiting,
    End,
}

/// The size of a response's header in the versions of the calls. It is only the correlation id.
const HEADER_LEN: u32 = size_of::<i32>() as u32;

impl<const N: usize> BufferedSession<'_, N> {
    /// Gives up all requests, and skips their responses. Returns `true` once a call can write its own request. A broker reads
    /// nothing while it writes a response, so an earlier write could deadlock.
    ///
    /// # Errors
    /// [`ErrorKind::Throttled`], once, if the last response has a throttle time.
    // If inlined, its many branches make the compiler take the rest of the call for cold, and that costs 400 bytes of flash.
    #[inline(never)]
    pub(super) fn settle(&mut self) -> Result<bool> {
        self.give_up();
        self.skip();
        self.check()?;
        if !self.has_last_header()? {
            return Ok(false);
        }
        // Other methods may have sent a later request, or skipped a part of the response.
        if self.calls.place == (self.last_id, self.session.incoming.position()) {
            while let Ok(Next::Field(_)) = self.next_field() {}
        }
        if !self.skip_body() {
            return Ok(false);
        }
        self.check_quota().map(|()| true)
    }

    /// Lets the call's next request follow a throttled response at once. Kafka holds it back for at most a second, while a call
    /// that failed here would never get further as long as a quota is exceeded.
    pub(super) const fn continue_call(&mut self) {
        self.is_throttle_reported = true;
    }

    fn check_quota(&mut self) -> Result<()> {
        match self.session.throttle_time_ms {
            time_ms @ 1.. if !mem::replace(&mut self.is_throttle_reported, true) => {
                Err(Error::new(ErrorKind::Throttled { time_ms: time_ms as u32 }, 0))
            }
            _ => Ok(()),
        }
    }

    /// Skips all other responses. Returns `true` once the header of the last one has been read.
    fn has_last_header(&mut self) -> Result<bool> {
        while self.session.in_flight() > 0 {
            if self.next_header()?.is_none() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Adds a call's request to the unsent bytes, and closes the session. The session has to be settled.
    #[inline(always)]
    fn submit_call<'a, M: Request<'static>, const VERSION: u8>(
        &mut self,
        pinned: Pinned<M, VERSION>,
        request: impl Source<M::With<'a>, Pinned<M, VERSION>>,
        response: Expected,
    ) -> Result<()> {
        let message = const { &M::SCHEMA };
        let header = self.header(message, pinned.version())?;
        let written =
            pinned.write_request(&header, request, self.unsent.whole()).map_err(in_outgoing)?;
        let correlation_id = self.add_call(Slot::of(message, &header), written.len, response)?;
        // Responses to Produce requests are small.
        if message.api_key != ApiKey::PRODUCE {
            self.window.add(correlation_id);
        }
        Ok(())
    }

    /// Counts a request as in flight that has the first `len` bytes of the outgoing buffer, and closes the session. Returns its
    /// correlation id.
    fn add_call(&mut self, slot: Slot, len: usize, response: Expected) -> Result<i32> {
        let correlation_id = self.begin_write(Encoded { slot, is_answered: true, len })?;
        self.calls.scan = Scan::new(response.steps);
        self.calls.throttle = response.throttle;
        self.calls.place = (correlation_id, HEADER_LEN);
        Ok(correlation_id)
    }

    /// Reads the next field of the last call's response, and sets the session's throttle time if it is that.
    fn next_field(&mut self) -> Result<Next> {
        if self.has_last_header()? { self.scan_field() } else { Ok(Next::Waiting) }
    }

    #[inline(never)] // The scan's variables stay off the stack while a header is read.
    fn scan_field(&mut self) -> Result<Next> {
        let (at, left) = (self.session.incoming.position(), self.session.body_left());
        let field = self.scan_body(|scan, input| {
            let len = input.len() as u32;
            scan.next(input, at + len, left - len)
        })?;
        if field == Some(self.calls.throttle) {
            self.session.throttle(self.calls.scan.value() as i32);
        }
        Ok(match field {
            Some(field) => Next::Field(field),
            None if self.calls.scan.is_done() => Next::End,
            None => Next::Waiting,
        })
    }

    /// Removes the bytes of the last field that have arrived, and returns them.
    fn take_payload(&mut self) -> &[u8] {
        let len = self.scan_body(|scan, input| scan.take(input, usize::MAX).len());
        self.arrived.last_taken(len)
    }

    /// Passes the scan and the bytes of the body that have arrived to `read`, and removes those that it has used.
    #[inline(always)]
    fn scan_body<X>(&mut self, read: impl FnOnce(&mut Scan, &mut &[u8]) -> X) -> X {
        let mut input = self.arrived.bytes();
        input = input.get(..self.session.body_left() as usize).unwrap_or(input);
        let mut rest = input;
        let result = read(&mut self.calls.scan, &mut rest);
        let used = input.len() - rest.len();
        self.session.incoming.take(&mut input, used as u32);
        self.arrived.drop_front(used);
        self.calls.place.1 += used as u32;
        result
    }
}
