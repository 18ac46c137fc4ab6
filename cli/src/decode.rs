//! `decode`: the bytes of a message in readable form.
//!
//! Finds out which message the bytes are, prints them up to the first fault, and describes that fault.

mod events;

use crate::input::{self, Input};
use crate::terminal::{Screen, View, print};
use anyhow::{Result, bail};
use kafka_codec::inspect::{Framing, Json, Layout, Part, Tree};
use kafka_codec::schema::MessageSchema;
use kafka_codec::{ApiKey, Decoder, ErrorCode};
use kafka_codec_cli::target::{self, Target};
use kafka_codec_cli::{fault, records, traffic};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// Print the bytes of a message in readable form
///
/// A request contains its API and version, and record batches are recognised by their checksum. For other
/// bytes, use `--response` or `--body`. If the bytes are malformed, they are printed up to the first fault. An
/// error message then describes the fault, and the exit code is 1.
#[derive(clap::Args, Debug)]
pub(crate) struct Args {
    /// API of a response, by name or key. For a request, check that its header has this API and version
    #[arg(long, value_name = "NAME", requires = "version", conflicts_with = "body")]
    api: Option<String>,
    /// Version of the message
    #[arg(long, value_name = "N")]
    version: Option<i16>,
    /// Decode a response, which does not contain its API and version
    #[arg(long, requires_all = ["api", "version"])]
    response: bool,
    /// Decode only the body of this message, without size and header
    #[arg(long, value_name = "NAME", requires = "version")]
    body: Option<String>,
    /// Decode record batches, such as a `.log` file of a broker, even if the first one is damaged
    #[arg(long, conflicts_with_all = ["api", "version", "response", "body"])]
    records: bool,
    #[command(flatten)]
    output: Output,
    /// File with a message, with or without its size: raw bytes, hex, base64, an array or a string as a console prints
    /// it, or a dump of `xxd`, `hexdump`, `tcpdump -X` or Wireshark. Or a log segment, or lines of JSON with the member
    /// `hex`. It may be compressed [default: standard input]
    file: Option<PathBuf>,
}

/// The options for printing a message.
#[derive(clap::Args, Debug)]
pub(crate) struct Output {
    /// Output format [default: tree; of `call`: json]
    #[arg(long = "as", value_enum, value_name = "FORM")]
    form: Option<Form>,
    /// Print passwords, tokens and other secrets, instead of masking them
    #[arg(long)]
    show_secrets: bool,
    #[command(flatten)]
    pub(crate) view: View,
}

#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    /// Every field with its type, value and offset
    Tree,
    /// The body as JSON, with records as objects
    Json,
    /// The body as JSON in the form of Kafka's own tools, with records in base64
    KafkaJson,
    /// Every byte with the part of the message that it belongs to
    Layout,
    /// The events of the decoder, one in each line
    Events,
}

/// Runs the command.
///
/// # Errors
/// If the input cannot be read, or its message is unknown. Malformed bytes are not an error here, but change
/// the exit code.
pub(crate) fn run(args: &Args) -> Result<ExitCode> {
    if let Some(kind) = args.file.as_deref().and_then(without_records)
        && args.version.is_none()
        && !args.records
    {
        bail!(
            "this is {kind}, which has no records: decode a `.log` file, or a `.checkpoint` of `__cluster_metadata`"
        );
    }
    let inputs = input::read(args.file.as_deref())?;
    let (screen, form) = (args.output.view.screen(), args.output.form.unwrap_or(Form::Tree));
    let (mut all, mut faults) = (String::new(), Vec::new());
    for input in &inputs {
        let target = target(args, input);
        let is_known = target.version.is_some() || target.body.is_some();
        let (shown, fault) = match args.records || !is_known && records::is_segment(&input.bytes) {
            true => batches(&args.output, &input.bytes, &screen)?,
            // The body of some messages is empty.
            false if input.bytes.is_empty() && target.body.is_none() => {
                bail!("{} is empty", input::name(args.file.as_deref()))
            }
            false => {
                let bytes = traffic::without_proxy_header(&input.bytes);
                message(&args.output, Form::Tree, target, bytes, &screen)?
            }
        };
        all.push_str(&shown);
        if !shown.is_empty() && !shown.ends_with('\n') {
            all.push('\n');
        }
        faults.extend(fault);
    }
    if !matches!(form, Form::Json | Form::KafkaJson) {
        all = screen.wrap(all);
    }
    let code = print(&all)?;
    for fault in &faults {
        eprintln!("{}", screen.wrap(fault.clone()));
    }
    Ok(if faults.is_empty() { code } else { ExitCode::FAILURE })
}

/// Names a file in the log directory of a broker that consists of neither batches nor messages.
fn without_records(file: &Path) -> Option<&'static str> {
    let name = file.file_name()?.to_str()?;
    // Brokers name these files by an offset. Other files with such an extension can hold anything.
    let numbered = name.split_once('.').filter(|(offset, _)| offset.parse::<u64>().is_ok());
    match numbered.map_or(name, |(_, extension)| extension) {
        "index" | "timeindex" | "txnindex" if numbered.is_some() => {
            Some("an index of a log segment")
        }
        "snapshot" if numbered.is_some() => Some("a snapshot of the state of producers"),
        "leader-epoch-checkpoint" => Some("a list of offsets in plain text"),
        name if name.ends_with("-offset-checkpoint") => Some("a list of offsets in plain text"),
        _ => None,
    }
}

/// Returns what the options and the input say about a message.
fn target<'t>(args: &'t Args, input: &'t Input) -> Target<'t> {
    Target {
        api: args.api.as_deref().or(input.api.as_deref()),
        version: args.version.or(input.version),
        is_response: args.response || input.is_response,
        body: args.body.as_deref().or(input.message.as_deref()),
    }
}

/// Returns the output for a message, and the description of its first fault.
pub(crate) fn message(
    output: &Output,
    default_form: Form,
    target: Target<'_>,
    bytes: &[u8],
    screen: &Screen,
) -> Result<(String, Option<String>)> {
    let is_request = !target.is_response && target.body.is_none();
    let hint = || is_request.then(|| target::hint(bytes));
    let mut framed = match target::framed(target, bytes) {
        Err(error) => match hint() {
            Some(hint) => bail!("{error:#}\n{hint}"),
            None => return Err(error),
        },
        framed => framed?,
    };
    if output.show_secrets {
        framed.subject = framed.subject.with_secrets();
    }
    let subject = framed.subject;
    let shown = match output.form.unwrap_or(default_form) {
        Form::Tree => screen.tree(Tree::new(subject).unpacked(records::unpack)).to_string(),
        Form::Json => format!("{:#}", Json::new(subject).unpacked(records::unpack)),
        Form::KafkaJson => format!("{:#}", Json::new(subject)),
        Form::Layout => {
            let mut shown = screen.layout(Layout::new(subject)).to_string();
            for section in fault::sections(&framed) {
                for field in records::fields(&section.subject) {
                    let start = section.base + field.start;
                    shown.push_str(&unpacked(field.bytes, start, screen));
                }
            }
            shown
        }
        Form::Events => events::show(&framed, output.show_secrets),
    };
    let mut fault = fault::find(&framed).map(|fault| fault.to_string());
    if let (Some(fault), Some(cut)) = (&mut fault, fault::cut(&framed)) {
        // The message itself may be complete. Then the fault is the size, and is found after it.
        let is_only_cut = subject.check().is_err_and(|error| error.offset as usize == fault::SIZE);
        *fault = if is_only_cut { cut } else { format!("{cut}\n{fault}") };
    }
    // The correlation id of a response can be read as the API key 0 and a version, and the name of a topic as that of a client.
    let is_doubtful = subject.message().api_key == ApiKey::PRODUCE || !has_client_id(&framed);
    if let Some(fault) = fault.as_mut().filter(|_| is_doubtful)
        && let Some(hint) = hint()
    {
        fault.push('\n');
        fault.push_str(&hint);
    }
    Ok((shown, fault))
}

/// Returns `true` if a request contains the id of its client, as far as it is there. A response that is read as a request
/// hardly has text in this place.
fn has_client_id(framed: &target::Framed<'_>) -> bool {
    const BEFORE_ID: usize = 8;
    let start = if framed.framing == Framing::Size { fault::SIZE + BEFORE_ID } else { BEFORE_ID };
    let after = framed.subject.bytes().get(start..).unwrap_or_default();
    let Some((len, text)) = after.split_first_chunk() else { return false };
    let text = text.get(..u16::from_be_bytes(*len).into()).unwrap_or(text);
    !text.is_empty() && text.iter().all(|byte| matches!(byte, b' '..=b'~'))
}

/// Returns the output for consecutive batches, and the description of their first fault.
fn batches(output: &Output, segment: &[u8], screen: &Screen) -> Result<(String, Option<String>)> {
    let bytes = records::without_padding(segment);
    if bytes.is_empty() && !segment.is_empty() {
        eprintln!(
            "No records: all {} bytes are zero, as in a new preallocated segment.",
            segment.len()
        );
    }
    let log = records::log(bytes);
    let log = if output.show_secrets { log.with_secrets() } else { log };
    let shown = match output.form.unwrap_or(Form::Tree) {
        Form::Tree => screen.tree(Tree::of_log(log).unpacked(records::unpack)).to_string(),
        Form::Json => format!("{:#}", Json::of_log(log).unpacked(records::unpack)),
        Form::KafkaJson => Json::of_log(log).to_string(),
        Form::Layout => {
            screen.layout(Layout::of_log(log)).to_string() + &unpacked(bytes, 0, screen)
        }
        Form::Events => {
            let mut shown = String::new();
            records::events_of_log(&log, 0, 0, &mut shown)?;
            shown
        }
    };
    Ok((shown, records::fault(bytes)))
}

/// Returns the layouts of all decompressed batches. A line before each says where the batch begins.
fn unpacked(bytes: &[u8], base: usize, screen: &Screen) -> String {
    let mut shown = String::new();
    for (start, batch) in records::compressed(bytes) {
        let at = base + start;
        match records::decompress(&batch) {
            Ok(inner) => {
                let len = inner.len();
                shown.push_str(&format!(
                    "\ndecompressed from the batch at 0x{at:04x}: {len} bytes\n"
                ));
                let layout = screen.layout(Layout::of_part(Part::Record, &inner));
                shown.push_str(&layout.to_string());
            }
            Err(error) => {
                shown.push_str(&format!("\nbatch at 0x{at:04x}, not decompressed: {error}\n"));
            }
        }
    }
    shown
}

/// Returns the error codes in the body of a message, each once.
pub(crate) fn errors(
    message: &MessageSchema,
    version: i16,
    mut body: &[u8],
) -> BTreeSet<ErrorCode> {
    let mut errors = BTreeSet::new();
    let Ok(mut decoder) = Decoder::new(message, version, body.len()) else { return errors };
    while let Ok(Some(event)) = decoder.next(&mut body) {
        errors.extend(event.error());
    }
    errors
}
