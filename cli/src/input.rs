//! The input of a command: a file or standard input.

use anyhow::{Context as _, Result, anyhow, bail};
use kafka_codec_cli::traffic::Packets;
use kafka_codec_cli::{compressed, hex, paste, text};
use serde_json::Value as Json;
use std::io::Read as _;
use std::path::Path;
use std::{fs, io};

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

/// Reads messages from a file, or from standard input if `file` is `None` or `-`.
///
/// Text is parsed by `kafka_codec_cli::paste`, or as objects of JSON. Other text is an error, since no message consists
/// of text only.
///
/// # Errors
/// If the input cannot be read, or is text of another form.
pub(crate) fn read(file: Option<&Path>) -> Result<Vec<Input>> {
    let input = |bytes| Input { bytes, ..Input::default() };
    let bytes = bytes(file)?;
    if Packets::are_in(&bytes) {
        bail!("this is captured network traffic, which the command `pcap` reads");
    }
    let Some(text) = text::decode(&bytes) else {
        let pasted = text::decode_code_page(&bytes).and_then(|text| paste::parse(&text));
        return Ok(vec![input(pasted.unwrap_or(bytes))]);
    };
    let values = || serde_json::Deserializer::from_str(&text).into_iter::<Json>();

    if text.contains("\"hex\"") && text.trim_start().starts_with(['{', '[']) {
        let mut objects = Vec::new();
        for value in values() {
            match value.context("the input is not JSON")? {
                Json::Array(elements) => objects.extend(elements),
                object => objects.push(object),
            }
        }
        let read = |(number, json)| Input::of(json).with_context(|| format!("message {number}"));
        return (1..).zip(&objects).map(read).collect();
    }
    if let Some(messages) = paste::packets(&text) {
        return Ok(messages.into_iter().map(input).collect());
    }
    if let Some(bytes) = paste::parse(&text) {
        return Ok(vec![input(bytes)]);
    }
    if let Some(mistake) = paste::mistake(&text) {
        bail!(mistake);
    }
    if values().next().is_some_and(|json| json.is_ok_and(|it| it.is_object() || it[0].is_object()))
    {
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

/// Reads JSON from standard input.
///
/// # Errors
/// If the input cannot be read, or is no JSON.
pub(crate) fn json() -> Result<Json> {
    let (name, bytes) = (name(None), bytes(None)?);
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

/// Returns all bytes of the input, decompressed.
fn bytes(file: Option<&Path>) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    match path(file) {
        Some(path) => bytes = fs::read(path).with_context(|| name(file))?,
        None => drop(io::stdin().read_to_end(&mut bytes).with_context(|| name(file))?),
    }
    let content =
        compressed::content(&bytes).map_err(|fault| anyhow!("{}: {fault}", name(file)))?;
    Ok(content.unwrap_or(bytes))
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
