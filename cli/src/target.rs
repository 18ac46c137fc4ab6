//! Finds out which message the bytes are.

use crate::names;
use anyhow::{Context as _, Result, anyhow, bail};
use kafka_codec::api;
use kafka_codec::frame::RequestIds;
use kafka_codec::inspect::{Framing, Subject, api_name};
use kafka_codec::schema::{MessageSchema, Role};

/// The API, version and role of a message, as far as they are known.
#[derive(Clone, Copy, Debug, Default)]
pub struct Target<'t> {
    /// The API, by name or key.
    pub api: Option<&'t str>,
    /// The version, if it is known.
    pub version: Option<i16>,
    /// `true` for a response.
    pub is_response: bool,
    /// The name of the message, if the bytes are only its body.
    pub body: Option<&'t str>,
}

/// A message to decode, and the parts that come before its body.
pub struct Framed<'b> {
    /// The message.
    pub subject: Subject<'b>,
    /// The parts before its body.
    pub framing: Framing,
}

/// Finds out which message the bytes are. A size before the message is optional.
///
/// # Errors
/// If the message is unknown, or if the bytes of a request contradict `target`.
pub fn framed<'b>(target: Target<'_>, bytes: &'b [u8]) -> Result<Framed<'b>> {
    let Target { api, version, is_response, body } = target;
    let role = if is_response { Role::Response } else { Role::Request };
    if let Some(name) = body {
        return new_framed(names::find(name, role)?, version, Framing::Body, bytes);
    }
    if is_response {
        let name = api.context("of a response the API has to be said: --api")?;
        let message = names::find(name, Role::Response)?;
        return furthest(bytes, |framing| new_framed(message, version, framing, bytes));
    }
    let framed = match furthest(bytes, |framing| request(framing, bytes)) {
        // Too short for an API key, a version and a correlation id: shows the available bytes as a truncated
        // header.
        Err(_) if bytes.len() < SHORTEST_REQUEST => {
            let header = names::find("RequestHeader", Role::Header)?;
            return new_framed(header, Some(1), Framing::Body, bytes);
        }
        other => other?,
    };
    if let (Some(name), Some(version)) = (api, version) {
        let message = names::find(name, Role::Request)?;
        let (found, found_version) = (framed.subject.message(), framed.subject.version());
        if (message.api_key, version) != (found.api_key, found_version) {
            let found = found.name();
            bail!("the header says {found} v{found_version}; of a response say --response");
        }
    }
    Ok(framed)
}

fn new_framed<'b>(
    message: &'static MessageSchema,
    version: Option<i16>,
    framing: Framing,
    bytes: &'b [u8],
) -> Result<Framed<'b>> {
    let version = version.context("--version is missing")?;
    let subject = Subject::new(message, version, framing, bytes)
        .map_err(|error| anyhow!("{}: {} ({})", message.name(), error.kind, message.versions))?;
    Ok(Framed { subject: subject.with_metadata(names::METADATA), framing })
}

/// Returns the request, whose API and version are in its header.
fn request(framing: Framing, bytes: &[u8]) -> Result<Framed<'_>> {
    let base = if framing == Framing::Size { 4 } else { 0 };
    let ids = RequestIds::of(bytes.get(base..).unwrap_or(&[]));
    let ids = ids.map_err(|error| anyhow!("RequestHeader, {}", error.at(base as u32)))?;
    let message = api::find(ids.api_key, Role::Request).with_context(|| {
        let key = ids.api_key;
        format!("RequestHeader, byte 0x{base:04x}, field requestApiKey: {key} is not known")
    })?;
    new_framed(message, Some(ids.api_version), framing, bytes)
        .with_context(|| format!("RequestHeader, byte 0x{:04x}, field requestApiVersion", base + 2))
}

/// The size of API key, version and correlation id, with which each request begins.
const SHORTEST_REQUEST: usize = 8;
/// The minimum size of a frame, which contains at least a correlation id.
const SHORTEST: usize = 4;
/// If the first four bytes are this number or a larger one, they are not taken for the size of a frame.
const LONGEST: usize = 1 << 30;

/// Decodes a frame with `read`, both with and without a size before it, and returns the more likely result.
///
/// If the first four bytes are the exact size of the rest, they are taken for the size, unless the frame is
/// valid only without a size. If they differ from it, the frame may be truncated, or other frames may follow.
/// Then the result whose first fault comes later is returned.
fn furthest<'b>(
    bytes: &'b [u8],
    read: impl Fn(Framing) -> Result<Framed<'b>>,
) -> Result<Framed<'b>> {
    let size = bytes.first_chunk().map(|size| i32::from_be_bytes(*size));
    let size = size.and_then(|size| usize::try_from(size).ok()).unwrap_or(0);
    if !(SHORTEST..LONGEST).contains(&size) {
        return read(Framing::Header);
    }
    let (bare, sized) = match (read(Framing::Header), read(Framing::Size)) {
        (Ok(bare), Ok(sized)) => (bare, sized),
        (Ok(framed), Err(_)) | (Err(_), Ok(framed)) => return Ok(framed),
        (Err(bare), Err(sized)) => return Err(if is_exact(bytes, size) { sized } else { bare }),
    };
    let reach = |framed: &Framed<'_>| {
        framed.subject.check().map_or_else(|fault| fault.offset, |()| u32::MAX)
    };
    let is_sized = match reach(&bare) {
        u32::MAX => reach(&sized) == u32::MAX && is_exact(bytes, size),
        bare => is_exact(bytes, size) || reach(&sized) > bare,
    };
    Ok(if is_sized { sized } else { bare })
}

fn is_exact(bytes: &[u8], size: usize) -> bool {
    size.checked_add(4) == Some(bytes.len())
}

/// Returns the responses that the bytes can be, each with the newest version that fits.
///
/// A response does not say which one it is, so this tries all of them.
pub fn responses(bytes: &[u8]) -> Vec<(&'static str, i16)> {
    let is_valid = |message, version, framing| {
        let subject = Subject::new(message, version, framing, bytes);
        subject.is_ok_and(|subject| subject.version() == version && subject.check().is_ok())
    };
    let responses = api::MESSAGES.iter().filter(|message| message.role == Role::Response);
    let found = responses.filter_map(|message| {
        let versions = message.versions.iter().filter(|version| {
            is_valid(message, *version, Framing::Header)
                || is_valid(message, *version, Framing::Size)
        });
        Some((api_name(message), versions.last()?))
    });
    found.collect()
}

/// Returns a hint for bytes that may be a response, but were read as a request.
pub fn hint(bytes: &[u8]) -> String {
    const WHICH: &str =
        "hint: if this is a response, say which one with --response, --api and --version";
    match &responses(bytes)[..] {
        [] => WHICH.to_owned(),
        [(api, version)] => format!(
            "hint: this is a response: decode it with `--response --api {api} --version {version}`"
        ),
        several => {
            let names: Vec<String> =
                several.iter().map(|(api, version)| format!("{api} {version}")).collect();
            format!("{WHICH}; these fit: {}", names.join(", "))
        }
    }
}
