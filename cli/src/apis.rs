//! `apis`: a list of all APIs.

use crate::broker::{Broker, Options};
use crate::terminal::{self, Color, Format, Screen};
use anyhow::Result;
use kafka_codec::schema::{ApiSchema, MessageSchema, Role, Versions};
use kafka_codec::{ApiKey, api, inspect};
use kafka_codec_cli::NEWEST;
use serde_json::{Value as Json, json};
use std::fmt::Write as _;
use std::process::ExitCode;

/// List all APIs, or those of a broker beside them
///
/// Without a broker, also lists header versions and the sizes of the smallest messages.
#[derive(clap::Args, Debug)]
pub(crate) struct Args {
    /// Address of a broker, such as `localhost:9092`
    #[arg(value_name = "HOST:PORT")]
    address: Option<String>,
    #[command(flatten)]
    broker: Options,
    #[command(flatten)]
    format: Format,
}

/// Runs the command.
///
/// # Errors
/// If writing to the standard output fails.
pub(crate) fn run(args: &Args) -> Result<ExitCode> {
    let (width, is_json) = (Screen::new(Color::Never).width, args.format.is_json());
    terminal::print(&match &args.address {
        Some(address) => beside(&Broker::connect(address, &args.broker)?.versions()?, is_json),
        None => text(is_json, width),
    })
}

/// Returns the versions that a broker supports, beside those of this codec.
fn beside(theirs: &[(ApiKey, Versions)], is_json: bool) -> String {
    let mut keys: Vec<ApiKey> = all().map(|api| api.request.api_key).collect();
    keys.extend(theirs.iter().map(|(key, _)| *key));
    keys.sort_unstable();
    keys.dedup();
    let (mut out, mut all) = (format!("key  {:37}  broker  codec\n", "name"), Vec::new());
    for key in keys {
        let theirs = theirs.iter().find(|(other, _)| *other == key);
        let theirs = theirs.map_or(Versions::NONE, |(_, versions)| *versions).to_string();
        let ours = api::find(key, Role::Request);
        let name = ours.map_or("unknown", |message| inspect::api_name(message));
        let ours = ours.map_or(Versions::NONE, |message| message.versions).to_string();
        // Writing to a string does not fail.
        let _ = writeln!(out, "{:>3}  {name:37}  {theirs:6}  {ours}", key.0);
        all.push(json!({ "key": key.0, "name": name, "broker": theirs, "codec": ours }));
    }
    if is_json { format!("{:#}\n", Json::from(all)) } else { out }
}

/// Returns the list of this codec's APIs, in lines of at most `width` characters.
fn text(is_json: bool, width: Option<usize>) -> String {
    if is_json {
        return format!("{:#}\n", Json::from_iter(all().map(json)));
    }
    let rows: Vec<_> = all().map(cells).collect();
    table(&rows, width.unwrap_or(usize::MAX))
}

/// Returns all APIs, by their keys.
pub(crate) fn all() -> impl Iterator<Item = ApiSchema> {
    let requests = api::MESSAGES.iter().filter(|message| message.role == Role::Request);
    requests.filter_map(|request| api::find_api(request.api_key))
}

/// The titles of the columns, and `true` for those with numbers.
const COLUMNS: [(&str, bool); 8] = [
    ("key", true),
    ("name", false),
    ("versions", false),
    (NEWEST, false),
    ("flexible", false),
    ("headers", false),
    ("request", true),
    ("response", true),
];

fn cells(ApiSchema { request, response, .. }: ApiSchema) -> [String; COLUMNS.len()] {
    [
        request.api_key.0.to_string(),
        inspect::api_name(request).to_owned(),
        request.versions.to_string(),
        request.current.to_string(),
        flexible(request).to_string(),
        headers(request, response, request.latest_stable()),
        frame_len(request, request.latest_stable()).to_string(),
        frame_len(response, response.latest_stable()).to_string(),
    ]
}

fn json(ApiSchema { request, response, .. }: ApiSchema) -> Json {
    let version = request.latest_stable();
    json!({
        "key": request.api_key.0,
        "name": inspect::api_name(request),
        "versions": request.versions.to_string(),
        "currentVersions": request.current.to_string(),
        "unstableVersions": request.unstable.to_string(),
        "flexibleVersions": flexible(request).to_string(),
        "latestVersion": version,
        "requestHeaderVersion": request.header_version(version),
        "responseHeaderVersion": response.header_version(version),
        "requestSize": frame_len(request, version),
        "responseSize": frame_len(response, response.latest_stable()),
    })
}

/// Returns the flexible versions of a message.
pub(crate) fn flexible(message: &MessageSchema) -> Versions {
    match message.flexible_since {
        u8::MAX => Versions::NONE,
        first => Versions { first, last: u8::MAX },
    }
}

/// Returns the versions of both headers, such as `req v2, resp v1`.
pub(crate) fn headers(request: &MessageSchema, response: &MessageSchema, version: i16) -> String {
    let of = |message: &MessageSchema| {
        let header = message.header_version(version);
        header.map_or_else(|| "none".to_owned(), |header| format!("v{header}"))
    };
    format!("req {}, resp {}", of(request), of(response))
}

/// Returns the size of the smallest frame in bytes, or 0 if the message has no frame.
pub(crate) fn frame_len(message: &MessageSchema, version: i16) -> usize {
    match inspect::smallest_frame(message, version, &mut []) {
        Ok(len) => len,
        Err(error) => error.needed().unwrap_or(0),
    }
}

/// Formats rows as a table. Each column is as wide as its widest cell. Leaves out the last columns if the table is
/// wider than `room`.
fn table(rows: &[[String; COLUMNS.len()]], room: usize) -> String {
    let titles = COLUMNS.map(|(title, _)| title.to_owned());
    let mut widths = titles.clone().map(|title| title.len());
    for row in rows {
        for (width, cell) in widths.iter_mut().zip(row) {
            *width = cell.len().max(*width);
        }
    }
    let ends = widths.iter().scan(0, |end, width| {
        *end += width + 2;
        Some(*end)
    });
    let shown = ends.take_while(|end| end - 2 <= room).count();
    let mut out = String::new();
    for row in std::iter::once(&titles).chain(rows) {
        let mut line = String::new();
        for ((cell, width), (_, is_number)) in row.iter().zip(widths).zip(COLUMNS).take(shown) {
            // Writing to a string does not fail.
            let _ = match is_number {
                true => write!(line, "{cell:>width$}  "),
                false => write!(line, "{cell:width$}  "),
            };
        }
        out.push_str(line.trim_end());
        out.push('\n');
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_broker_lacks_is_none() {
        let versions = |first, last| Versions { first, last };
        let theirs = [(ApiKey(3), versions(0, 13)), (ApiKey(1000), versions(0, 0))];
        let table = beside(&theirs, false);
        let line = |name: &str| {
            let line = table.lines().find(|line| line.split_whitespace().nth(1) == Some(name));
            line.expect(name).split_whitespace().collect::<Vec<_>>().join(" ")
        };
        assert_eq!(line("Metadata"), "3 Metadata 0-13 0-13");
        assert_eq!(line("Heartbeat"), "12 Heartbeat none 0-4");
        assert_eq!(line("unknown"), "1000 unknown 0 none");
        let json: Json = serde_json::from_str(&beside(&theirs, true)).expect("JSON");
        assert_eq!(json[3]["broker"], "0-13");
    }

    #[test]
    fn each_api_has_a_line() {
        let printed = text(false, None);
        assert_eq!(printed.lines().count(), 96);
        let line = |name: &str| {
            let mut lines = printed.lines();
            let line = lines.find(|line| line.split_whitespace().nth(1) == Some(name));
            line.expect(name).split_whitespace().collect::<Vec<_>>().join(" ")
        };
        let alter_partition = "56 AlterPartition 0-3 2-3 0+ req v2, resp v1 75 60";
        assert_eq!(line("AlterPartition"), alter_partition);
        assert_eq!(line("AlterConfigs"), "33 AlterConfigs 0-2 0-2 2+ req v2, resp v1 25 21");
        assert!(line("ApiVersions").contains("req v2, resp v0"));
        assert!(line("LeaderAndIsr").starts_with("4 LeaderAndIsr 0-7 none 4+"));
        assert!(line("SaslHandshake").contains(" none req v1, resp v0 "));
    }

    #[test]
    fn last_columns_go_if_there_is_no_room() {
        let printed = text(false, Some(80));
        assert!(printed.lines().all(|line| line.len() <= 80), "{printed}");
        assert!(printed.starts_with("key  name ") && printed.contains("flexible"), "{printed}");
    }

    #[test]
    fn json_says_the_same() {
        let printed = text(true, None);
        let all: Vec<Json> = serde_json::from_str(&printed).expect("an array");
        assert_eq!(all.len(), 95);
        assert_eq!(all[22]["name"], "InitProducerId");
        assert_eq!(
            (&all[22]["latestVersion"], &all[22]["unstableVersions"]),
            (&5.into(), &"6".into())
        );
        assert_eq!(all[56]["requestSize"], 75);
        assert_eq!(all[56]["responseSize"], 60);
        assert!(all.iter().zip(0..).all(|(api, key)| api["key"] == key));
    }
}
