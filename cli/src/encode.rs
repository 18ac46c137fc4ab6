//! `encode`: the bytes of a message, made from JSON.

use crate::input::{self, Source};
use crate::terminal::{Out, print};
use anyhow::{Context as _, Result, anyhow, bail};
use kafka_codec::api::header::{RequestHeader, ResponseHeader};
use kafka_codec::schema::{MessageSchema, Role};
use kafka_codec::{ApiKey, Message};
use kafka_codec_cli::hex::{self, Hex};
use kafka_codec_cli::{json, names, records, write};
use std::fmt::Write as _;
use std::process::ExitCode;

/// Encode a message or records from JSON, and print the bytes in hex
///
/// Reads the JSON of a body from standard input, in the form that `decode --as json` prints. Missing fields
/// get their presets or defaults. Any structure can have unknown tagged fields: `"unknownTags": [{"tag": N, "hex":
/// "..."}]`.
///
/// To make a log segment from the output of `decode --records --as json`: kafka-codec encode --records <records.json |
/// xxd -r -p >00000000.log. The records are the same, but the bytes of compressed batches can differ. Masked secrets
/// are refused, so decode with `--show-secrets`.
#[derive(clap::Args, Debug)]
pub(crate) struct Args {
    /// Message (`MetadataRequest`), API (`Metadata`) or API key (`3`)
    #[arg(required_unless_present = "records")]
    name: Option<String>,
    /// Version of the message
    #[arg(long, value_name = "N", required_unless_present = "records")]
    version: Option<i16>,
    /// Encode record batches from an array of records, without a message
    #[arg(long, conflicts_with_all = ["name", "version", "body", "response", "client_id", "correlation_id"])]
    records: bool,
    /// Encode only the body, without size and header
    #[arg(long)]
    body: bool,
    /// Encode the response of the API instead of its request
    #[arg(long)]
    response: bool,
    /// Client id in the header of a request
    #[arg(long, value_name = "ID", default_value = "")]
    client_id: String,
    /// Correlation id in the header
    #[arg(long, value_name = "N", default_value_t = 0, allow_negative_numbers = true)]
    correlation_id: i32,
}

/// Runs the command.
///
/// # Errors
/// If the JSON does not fit the message.
pub(crate) fn run(args: &Args) -> Result<ExitCode> {
    let source = Source::open(None)?;
    if args.records {
        let mut out = Out::paged(None);
        let result = batches(source, &mut out);
        return out.finish(result);
    }
    let json = input::json(source)?;
    let role = if args.response { Role::Response } else { Role::Request };
    let name = args.name.as_deref().context("the name of the message is missing")?;
    let version = args.version.context("--version is missing")?;
    let message = names::find(name, role)?;
    let tree = json::parse(message, version, &json)?;
    let body = write::body(message, version, &tree);
    let body = body.map_err(|error| anyhow!("{}", error.in_message(message, version)))?;
    let bytes = match args.body {
        true => body,
        false => frame(message, version, &args.client_id, args.correlation_id, body)?,
    };
    print(&(hex::print(&bytes) + "\n"))
}

/// Prints the batches for an array of records, each as soon as it is complete.
fn batches(source: Source, out: &mut Out) -> Result<ExitCode> {
    let (mut parser, is_live) = (records::Parser::default(), source.is_live());
    let result = input::array(source, &mut |json| {
        write!(out, "{}", Hex(&parser.add(&json)?))?;
        if is_live {
            out.flush()?;
        }
        Ok(())
    });
    let result = result.and_then(|()| Ok(writeln!(out, "{}", Hex(&parser.end_batch()?))?));
    out.end_line()?;
    result.map(|()| ExitCode::SUCCESS)
}

/// Returns a message with size and header.
///
/// # Errors
/// If the message has no header, or is too large.
pub(crate) fn frame(
    message: &'static MessageSchema,
    version: i16,
    client_id: &str,
    correlation_id: i32,
    body: Vec<u8>,
) -> Result<Vec<u8>> {
    let header = header(message, version, client_id, correlation_id)?;
    let size = i32::try_from(header.len() + body.len()).context("the frame is too large")?;
    Ok([&size.to_be_bytes()[..], &header, &body].concat())
}

fn header(
    message: &'static MessageSchema,
    version: i16,
    client_id: &str,
    correlation_id: i32,
) -> Result<Vec<u8>> {
    let Some(header_version) = message.header_version(version) else {
        bail!("{}: has no header: say --body", message.name());
    };
    if message.api_key == ApiKey::NONE {
        bail!("{}: has no API key for a header: say --body", message.name());
    }
    let bytes = if message.role == Role::Request {
        let header = RequestHeader {
            request_api_key: message.api_key.0,
            request_api_version: version,
            correlation_id,
            client_id: Some(client_id),
            ..Default::default()
        };
        write::to_vec(64, |buffer| header.encode(header_version, buffer))
    } else {
        let header = ResponseHeader { correlation_id, ..Default::default() };
        write::to_vec(64, |buffer| header.encode(header_version, buffer))
    };
    bytes.map_err(|error| anyhow!("header: {error}"))
}
