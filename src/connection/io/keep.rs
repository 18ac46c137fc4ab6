//! Copies a response into a vector.

use crate::connection::{BufferedSession, Progress};
use crate::error::Result;
use crate::frame::answered_version;
use crate::message::{Message, OwnedMessage};
use crate::schema::MessageSchema;
use crate::session::throttle_time_ms;
use std::vec::Vec;

/// A response of any size that is being copied into a vector.
pub(super) struct Keep {
    message: &'static MessageSchema,
    correlation_id: i32,
    body: Vec<u8>,
}

/// The complete body of a response.
pub(super) struct Kept {
    version: i16,
    body: Vec<u8>,
    body_offset: u32,
}

impl Keep {
    pub(super) const fn new(message: &'static MessageSchema, correlation_id: i32) -> Self {
        Self { message, correlation_id, body: Vec::new() }
    }

    pub(super) fn step<const N: usize>(
        &mut self,
        kafka: &mut BufferedSession<'_, N>,
    ) -> Result<Progress<Kept>> {
        let Some(response) = kafka.response_to(self.correlation_id)? else {
            return Ok(Progress::Waiting);
        };
        // The vector grows with the bytes that arrive, not with the size that the broker claims.
        let Some(piece) = kafka.piece() else { return Ok(Progress::Waiting) };
        self.body.extend_from_slice(piece);
        if self.body.len() < response.body_len {
            return Ok(Progress::Waiting);
        }
        let body = core::mem::take(&mut self.body);
        let version = answered_version(self.message.api_key, response.version, &body);
        kafka.session.throttle(throttle_time_ms(self.message, version, &body));
        Ok(Progress::Done(Kept { version, body, body_offset: response.body_offset }))
    }
}

impl Kept {
    pub(super) fn check<R: Message<'static>>(self) -> Result<OwnedMessage<R>> {
        OwnedMessage::new(self.version, self.body).map_err(|error| error.at(self.body_offset))
    }
}
