//! The input of a command: a file or standard input.

mod digits;
mod elements;
mod source;
mod twice;

pub(crate) use elements::elements;
pub(crate) use source::{AHEAD, Source};
pub(crate) use twice::twice;

use anyhow::{Context as _, Result, bail};
use digits::Digits;
use kafka_codec_cli::traffic::Packets;
use kafka_codec_cli::{hex, paste, records, text};
use serde_json::Value as Json;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// The byte order mark of UTF-8.
const MARK: &[u8] = "\u{feff}".as_bytes();

/// A message, with what the input says about it.
#[derive(Debug, Default)]
pub(crate) struct Input {
    pub(crate) bytes: Vec<u8>,
    /// The name or key of the API.
    pub(crate) api: Option<String>,
    pub(crate) version: Option<i16>,
    pub(crate) is_response: bool,
    /// The name of the message, if the bytes are only its body.
    pub(crate) message: Option<String>,
}

/// The kind of an input, as far as its start tells it.
pub(crate) enum Kind {
    /// Batches, raw or in hex or base64. The source returns their bytes.
    Log,
    /// JSON for [`objects`].
    Objects,
    /// Raw bytes that are no log, and more than [`AHEAD`].
    Long,
    /// Anything else, which [`parse`] needs as a whole.
    Other,
}

/// Reads the start of `source`, and returns its kind. `is_log` tells if raw bytes are the start of a log.
///
/// # Errors
/// If the input is a capture.
pub(crate) fn kind(source: &mut Source, is_log: impl Fn(&[u8]) -> bool) -> Result<Kind> {
    loop {
        source.gather(AHEAD);
        let start = source.arrived();
        if Packets::are_in(start) {
            bail!("this is captured network traffic, which the command `pcap` reads");
        }
        let is_raw = is_raw(start);
        if is_raw && is_log(start) {
            return Ok(Kind::Log);
        } else if source.is_ended() {
            return Ok(Kind::Other);
        }
        let text = start.strip_prefix(MARK).unwrap_or(start);
        if has_objects(&String::from_utf8_lossy(text)) {
            source.consume(start.len() - text.len());
            return Ok(Kind::Objects);
        }
        for mut digits in [Digits::HEX, Digits::BASE64] {
            let mut bytes = Vec::new();
            // Only a right checksum proves that the text is not of another form with the same digits.
            if digits.read(text, &mut bytes).is_ok() && records::are_in(&bytes) && is_log(&bytes) {
                source.decode(digits, bytes);
                return Ok(Kind::Log);
            }
        }
        if start.len() >= AHEAD {
            return Ok(if is_raw { Kind::Long } else { Kind::Other });
        }
        source.wait();
    }
}

/// Returns `true` if an input that begins with `start` is not text in any encoding.
fn is_raw(start: &[u8]) -> bool {
    /// Fewer bytes can be too few characters of UTF-32 to be recognized.
    const FEWEST: usize = 32;
    let sample = &start[..start.len().min(1 << 12) / size_of::<char>() * size_of::<char>()];
    sample.len() >= FEWEST
        && text::decode(sample).is_none()
        && text::decode_code_page(sample).is_none()
}

fn has_objects(text: &str) -> bool {
    text.trim_start().starts_with(['{', '[']) && text.contains("\"hex\"")
}

/// Calls `each` with the messages in objects of JSON, which may be in arrays.
///
/// # Errors
/// If `text` is anything else, and the errors of `each`.
pub(crate) fn objects(text: impl Read, each: &mut dyn FnMut(Input) -> Result<()>) -> Result<()> {
    let mut number = 0_u64;
    elements(text, &mut |json| {
        number += 1;
        each(Input::of(&json).with_context(|| format!("message {number}"))?)
    })
}

/// Calls `each` with the messages in all `bytes` of an input.
///
/// Text is parsed by `kafka_codec_cli::paste`, or as objects of JSON. Other text is an error, since no message consists
/// of text only.
///
/// # Errors
/// If the input is text of another form, and the errors of `each`.
pub(crate) fn parse(bytes: Vec<u8>, each: &mut dyn FnMut(Input) -> Result<()>) -> Result<()> {
    let input = |bytes| Input { bytes, ..Input::default() };
    let Some(text) = text::decode(&bytes) else {
        let pasted = text::decode_code_page(&bytes).and_then(|text| paste::parse(&text));
        return each(input(pasted.unwrap_or(bytes)));
    };
    drop(bytes);
    if has_objects(&text) {
        return objects(text.as_bytes(), each);
    }
    if let Some(messages) = paste::packets(&text) {
        return messages.into_iter().map(input).try_for_each(each);
    }
    if let Some(bytes) = paste::parse(&text) {
        return each(input(bytes));
    }
    if let Some(mistake) = paste::mistake(&text) {
        bail!(mistake);
    }
    let first = serde_json::Deserializer::from_str(&text).into_iter::<Json>().next();
    if first.is_some_and(|json| json.is_ok_and(|it| it.is_object() || it[0].is_object())) {
        bail!("JSON without the member `hex`. To make bytes from JSON, use the command `encode`");
    }
    match paste::stray(&text) {
        Some((at, c)) => bail!(
            "text, but not hex: {c:?} at character {at}. Remove what is not part of the bytes, such as the time and the \
             level in the line of a log"
        ),
        None => bail!("text, but not hex: each byte needs two digits"),
    }
}

/// Calls `each` with the elements of an array in standard input. A long array is read while `each` is called.
///
/// # Errors
/// If the input cannot be read or is no array, and the errors of `each`.
pub(crate) fn array(mut source: Source, each: &mut dyn FnMut(Json) -> Result<()>) -> Result<()> {
    source.gather(AHEAD);
    let text = source.arrived().strip_prefix(MARK).unwrap_or(source.arrived());
    // In UTF-16 and UTF-32, a zero follows the bracket.
    if !source.is_ended() && text.trim_ascii_start().starts_with(b"[") && !text.contains(&0) {
        source.consume(source.arrived().len() - text.len());
        let result = elements(&mut source, each);
        return source.check().and(result);
    }
    let Json::Array(elements) = json(source)? else { bail!("an array of records is expected") };
    elements.into_iter().try_for_each(each)
}

/// Reads JSON from standard input.
///
/// # Errors
/// If the input cannot be read, or is no JSON.
pub(crate) fn json(source: Source) -> Result<Json> {
    let (name, bytes) = (name(None), source.into_bytes()?);
    let json = match text::decode(&bytes) {
        Some(text) if text.trim().is_empty() => bail!("{name} is empty, but JSON is expected"),
        Some(text) => serde_json::from_str(&text),
        None if text::decode_code_page(&bytes).is_some() => {
            bail!("{name} is in a code page of Windows or the like; save it as UTF-8")
        }
        // The parser tells the place of the first byte that is not text.
        None => serde_json::from_slice(&bytes),
    };
    json.with_context(|| format!("{name} is not JSON"))
}

/// Returns the name of the input for error messages.
pub(crate) fn name(file: Option<&Path>) -> String {
    path(file).map_or_else(|| "standard input".to_owned(), |file| file.display().to_string())
}

fn path(file: Option<&Path>) -> Option<&Path> {
    file.filter(|file| *file != Path::new("-"))
}

/// Opens a file, or standard input if `file` is `None` or `-`. Standard input can be a regular file too.
///
/// # Errors
/// If the file cannot be opened.
pub(crate) fn open(file: Option<&Path>) -> Result<File> {
    #[cfg(not(windows))]
    let stdin = || std::os::fd::AsFd::as_fd(&io::stdin()).try_clone_to_owned();
    #[cfg(windows)]
    let stdin = || std::os::windows::io::AsHandle::as_handle(&io::stdin()).try_clone_to_owned();
    path(file).map_or_else(|| stdin().map(File::from), File::open).with_context(|| name(file))
}

impl Input {
    /// Reads an object of JSON. Other members are ignored.
    fn of(json: &Json) -> Result<Self> {
        let member = |names: &[&str]| names.iter().map(|name| &json[name]).find(|it| !it.is_null());
        let text = |json: &Json| json.as_str().map_or_else(|| json.to_string(), str::to_owned);
        let bytes = json["hex"].as_str().and_then(|digits| hex::parse(digits.as_bytes()));
        let version = member(&["api_version", "apiVersion", "version"]).map(|it| text(it).parse());
        Ok(Self {
            bytes: bytes.context("hex is expected in `hex`")?,
            api: member(&["api_key", "apiKey", "api"]).map(text),
            version: version.transpose().context("a number is expected as the version")?,
            is_response: member(&["dir", "direction"]).is_some_and(|dir| dir == "response"),
            message: member(&["message"]).map(text),
        })
    }
}
