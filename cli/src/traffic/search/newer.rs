//! Requests with an API or version that this crate does not know. Their bodies cannot be checked, so their headers decide.

use super::{ClientId, Guess, LONGEST_HEADER, candidate, is_known, is_possible, is_text, more_if};
use crate::target;
use crate::traffic::header::Header;
use crate::traffic::side::Frame;
use kafka_codec::frame::RequestIds;
use kafka_codec::{ApiKey, Error, ErrorKind, api};
use std::borrow::Cow;

/// The number of versions that the next few releases of Kafka may add to an API.
const NEXT_VERSIONS: i16 = 10;

/// The number of APIs that the next few releases of Kafka may add.
const NEXT_APIS: i16 = 40;

/// Looks for a newer request at the start of `bytes`. `is_aligned` is `true` if they begin a segment, or follow a frame
/// that does.
pub(in crate::traffic) fn request(bytes: &[u8], expected: ClientId<'_>, is_aligned: bool) -> Guess {
    if !matches!(bytes, [0..=7, _, _, _, 0..=3, _, 0, _, 0..=0x7f, ..]) {
        return Guess::No;
    }
    let Some(frame) = candidate(bytes) else { return Guess::No };
    let Ok(ids) = RequestIds::of(frame.content()) else { return more_if(frame.missing() > 0) };
    if !is_possible(ids) || is_known(ids) {
        return Guess::No;
    }
    let id = match client_id(frame) {
        Ok(id) => id,
        Err(guess) => return guess,
    };
    let id = id.as_deref();
    let is_distinct = match id {
        // Other data, such as the start of a response, contains many zeros.
        Some("") => is_aligned && is_next(ids) && ids.correlation_id > 0,
        None => is_aligned && is_next(ids),
        Some(id) => is_text(id),
    };
    let is_expected = !matches!(expected, ClientId::Is(expected) if expected != id);
    if is_distinct && is_expected { Guess::Yes } else { Guess::No }
}

/// Returns the client id of a request. If it cannot be read, the error tells whether more bytes can change that.
fn client_id(frame: Frame<'_>) -> Result<Option<Cow<'_, str>>, Guess> {
    let content = frame.content();
    let header = content.get(..LONGEST_HEADER).unwrap_or(content);
    // Later versions of the header only add fields at its end.
    match Header::read(1, header) {
        Ok(header) => Ok(header.client_id),
        Err(Error {
            kind: ErrorKind::Truncated { .. } | ErrorKind::LengthBeyondEnd { .. },
            ..
        }) => Err(more_if(frame.missing() > 0 && header.len() < LONGEST_HEADER)),
        Err(_) => Err(Guess::No),
    }
}

/// Returns `true` if one of the next releases of Kafka can have this API and version.
fn is_next(ids: RequestIds) -> bool {
    let is_near = api::find_api(ApiKey(ids.api_key.0.max(NEXT_APIS) - NEXT_APIS)).is_some();
    let newest = api::find_api(ids.api_key).and_then(|api| api.request.versions.iter().last());
    is_near && ids.api_version <= newest.unwrap_or(0) + NEXT_VERSIONS
}

/// Returns `true` if the header in a frame has an unknown API or version.
pub(in crate::traffic) fn is_newer(frame: Frame<'_>) -> bool {
    RequestIds::of(frame.content()).is_ok_and(|ids| !is_known(ids))
}

/// Returns `true` if the header in a frame has a client id that is not empty.
pub(in crate::traffic) fn is_named(frame: Frame<'_>) -> bool {
    client_id(frame).is_ok_and(|id| id.is_some_and(|id| !id.is_empty()))
}

/// Returns `true` if a frame with a newer header is a request even without a response that agrees with it.
pub(in crate::traffic) fn is_evident(frame: Frame<'_>) -> bool {
    let Ok(ids) = RequestIds::of(frame.content()) else { return false };
    // A response can begin like a Produce request: with its correlation id, the number of topics, and the first name.
    is_next(ids)
        && is_named(frame)
        && (ids.api_key != ApiKey::PRODUCE || target::responses(frame.content()).is_empty())
}

/// Returns `true` if a client would not send the newer request `next` after `last`. Clients count their requests, and
/// keep to one version of each API.
pub(in crate::traffic) fn contradicts(last: RequestIds, next: RequestIds) -> bool {
    let changes_version = last.api_key == next.api_key && last.api_version != next.api_version;
    !is_known(last) && !is_known(next) && (changes_version || last == next)
}
