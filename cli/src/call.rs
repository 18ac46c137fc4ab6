//! `call`: sends a request to a broker, and prints the response.

mod defaults;
mod required;

use crate::broker::{Broker, Options};
use crate::decode::{self, Form, Output};
use crate::errors;
use crate::input::{self, Source};
use crate::terminal::{Out, warn};
use anyhow::{Context as _, Result, bail};
use kafka_codec::schema::{MessageSchema, Role};
use kafka_codec::{ApiKey, api, inspect};
use kafka_codec_cli::target::Target;
use kafka_codec_cli::{json, names, text};
use serde_json::{Value as Json, json};
use std::process::ExitCode;
use std::time::UNIX_EPOCH;

/// Send a request to a broker, and print its response
///
/// The request is the JSON of its body, in the form that `decode --as json` prints. Missing fields get safe defaults, such
/// as -1 for `acks`, and missing lists of topics or settings mean all of them: `call localhost:9092 Metadata` lists all topics.
///
/// A record without a timestamp gets the present time, and Metadata creates no topic unless you set `allowAutoTopicCreation`
/// to `true`. If a field without a safe default is missing, nothing is sent, and the error says what to set.
#[derive(clap::Args, Debug)]
pub(crate) struct Args {
    /// Address of the broker, such as `localhost:9092`, or a list of addresses to try in turn
    #[arg(value_name = "HOST:PORT")]
    address: String,
    /// API (`Metadata`) or API key (`3`)
    api: String,
    /// Body of the request, or `-` to read it from standard input
    #[arg(value_name = "JSON")]
    body: Option<String>,
    /// Version of the request [default: the newest that both sides support and that has the fields of the body]
    #[arg(long, value_name = "N")]
    version: Option<i16>,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    broker: Options,
}

/// Runs the command.
///
/// # Errors
/// If no broker serves the message, the JSON does not fit the request, or the broker does not answer.
pub(crate) fn run(args: &Args) -> Result<ExitCode> {
    let request = names::find(&args.api, Role::Request)?;
    let response =
        api::find(request.api_key, Role::Response).filter(|_| request.role == Role::Request);
    let response = response.with_context(|| why_unserved(request))?;
    let body = match args.body.as_deref() {
        Some("-") => Some(input::json(Source::open(None)?)?),
        Some(body) => Some(serde_json::from_str(&text::plain(body)).context("the body")?),
        None => None,
    };
    let mut broker = Broker::connect(&args.address, &args.broker)?;
    let now = UNIX_EPOCH.elapsed().context("the clock is before 1970")?.as_millis() as u64;
    let parse = |version| {
        let mut body = body.clone().unwrap_or_else(|| useful(request.api_key, version));
        defaults::fill_in(request.api_key, version, now, &mut body)?;
        json::parse(request, version, &body)
    };
    let version = args.version.map_or_else(|| broker.version_for(request, parse), Ok)?;
    let body = parse(version)?;
    let screen = args.output.view.screen();
    let missing = required::find(request, version, &body);
    if !missing.is_empty() {
        bail!(
            "the request lacks fields that have no safe default\nhelp: {}",
            missing.join("\nhelp: ")
        );
    }
    let Some((version, bytes)) = broker.call(request, version, &body)? else {
        warn("sent; brokers do not answer this request\n");
        return Ok(ExitCode::SUCCESS);
    };
    let target =
        Target { body: Some(response.name()), version: Some(version), ..Target::default() };
    let mut out = Out::paged(None);
    let result = decode::message(&args.output, Form::Json, target, &bytes, &screen, &mut out);
    let result = result.and_then(|fault| {
        for error in decode::errors(response, version, &bytes) {
            out.report(&screen.wrap(errors::line(error)))?;
        }
        let Some(fault) = fault else { return Ok(ExitCode::SUCCESS) };
        out.report(&fault)?;
        Ok(ExitCode::FAILURE)
    });
    out.finish(result)
}

/// Returns the reason why `message`, which is not one of Kafka's requests, cannot be sent to a broker.
fn why_unserved(message: &MessageSchema) -> String {
    let api = inspect::api_name(message);
    let instead = match api {
        "AlterTopics" => {
            "CreatePartitions adds partitions, and AlterPartitionReassignments moves replicas"
        }
        "ReplicaStatus" => {
            "ListPartitionReassignments lists moving replicas, and DescribeLogDirs has their sizes"
        }
        _ => return format!("{} is not a request; `apis` lists the APIs", message.name()),
    };
    format!(
        "no broker serves {api}: KIP-179 proposed it, but Kafka never released it or gave it an API key\nhelp: {instead}"
    )
}

/// Returns the body of a request without one. Brokers refuse some defaults of Kafka.
fn useful(api_key: ApiKey, version: i16) -> Json {
    match api_key {
        ApiKey::API_VERSIONS if version > 2 => json!({
            "clientSoftwareName": env!("CARGO_PKG_NAME"),
            "clientSoftwareVersion": env!("CARGO_PKG_VERSION"),
        }),
        _ => json!({}),
    }
}
