//! A connection's steps in asking for the broker's versions.

use super::own::OwnVersions;
use super::{BufferedSession, Turn};
use crate::api::api_versions::ApiVersionsRequest;
use crate::error::Result;
use crate::message::Message;
use crate::pinned::Pinned;
use crate::schema::{ApiKey, Versions};
use crate::session::{ApiVersions, Negotiation, Outcome};

/// Any version of the request that a connection can choose.
// With `Pinned`, a program that negotiates only for its login links no second writer of headers.
type AnyVersion =
    Pinned<ApiVersionsRequest<'static>, 0, { ApiVersionsRequest::SCHEMA.max_negotiated }>;

/// Asks the broker which versions it supports, and again if it lacks the version of the request (KIP-511).
pub(super) struct Negotiate {
    /// The APIs in the response that Kafka does not have.
    own: OwnVersions,
    state: State,
}

#[allow(clippy::large_enum_variant, reason = "nothing can be boxed here")]
enum State {
    /// Sends a request in this version.
    Ask(i16),
    /// Waits for the response with this correlation id.
    Wait(i32),
    /// Reads the response, whose body begins at this byte offset.
    Read(Negotiation, u32),
}

impl Negotiate {
    pub(super) const fn new() -> Self {
        let state = State::Ask(ApiVersionsRequest::SCHEMA.negotiated().last as i16);
        Self { own: OwnVersions::new(), state }
    }

    /// Does a step. If `only` is set, stores only the versions of that API, which is not one of Kafka's.
    // As an argument and not a field, `only` takes no flash in a program that never sets it.
    pub(super) fn step<const N: usize>(
        &mut self,
        only: Option<ApiKey>,
        kafka: &mut BufferedSession<'_, N>,
    ) -> Result<Turn<()>> {
        loop {
            match &mut self.state {
                State::Ask(version) => {
                    let pinned = AnyVersion::new(*version)?;
                    let request = crate::compose!(ApiVersionsRequest {
                        client_software_name: env!("CARGO_PKG_NAME"),
                        client_software_version: env!("CARGO_PKG_VERSION"),
                    });
                    let request = kafka.encode_pinned(pinned, request)?;
                    self.state = State::Wait(request.slot.correlation_id);
                    return Ok(Turn::Send(request));
                }
                State::Wait(id) => {
                    let Some(response) = kafka.response_to(*id)? else {
                        return Ok(Turn::Waiting);
                    };
                    let reading = Negotiation::new(response.version, response.body_len);
                    self.state = State::Read(reading, response.body_offset);
                    self.own = OwnVersions::new();
                }
                State::Read(reading, body_offset) => {
                    let Some((piece, session)) = kafka.piece_and_session() else {
                        return Ok(Turn::Waiting);
                    };
                    let mut unused = ApiVersions::NONE;
                    let ranges = if only.is_some() { &mut unused } else { session.versions_mut() };
                    let own = &mut self.own;
                    let outcome =
                        reading.feed_with(piece, ranges, &mut move |api_key, versions| {
                            if !ApiVersions::holds(api_key)
                                && only.is_none_or(|only| only == api_key)
                            {
                                own.offer(api_key, versions);
                            }
                        });
                    match outcome.map_err(|error| error.at(*body_offset))? {
                        None => {}
                        Some(Outcome::Agreed) => break,
                        Some(Outcome::Again { version }) => self.state = State::Ask(version),
                    }
                }
            }
        }
        match only {
            Some(only) => {
                kafka.own_versions.insert(only, self.own.get(only).unwrap_or(Versions::NONE))
            }
            None => kafka.own_versions = self.own.clone(),
        }
        Ok(Turn::Done(()))
    }
}
