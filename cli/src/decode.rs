//! `decode`: the bytes of a message in readable form.
//!
//! Finds out which message the bytes are, prints them up to the first fault, and describes that fault.

mod events;
mod log;
mod parts;

use crate::input::{self, AHEAD, Input, Kind, Source};
use crate::terminal::{Out, Screen, View};
use anyhow::{Result, anyhow, bail};
use kafka_codec::inspect::{Framing, Json, Layout, Tree};
use kafka_codec::schema::MessageSchema;
use kafka_codec::{ApiKey, Decoder, ErrorCode};
use kafka_codec_cli::target::{self, Target};
use kafka_codec_cli::{fault, records, traffic};
use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// Print the bytes of a message in readable form
///
/// A request contains its API and version, and record batches are recognised by their checksum. For other
/// bytes, use `--response` or `--body`. If the bytes are malformed, they are printed up to the first fault. An
/// error message then describes the fault, and the exit code is 1.
///
/// A list of numbers is decimal, unless it has letters or padding such as `00`, or only hex makes its first four
/// bytes the size of the rest. Groups of digits without offsets are read from left to right, so do not use
/// `od -An -x`.
///
/// A log is printed while it is read, and only its largest decompressed batch has to fit in memory. The output ends at
/// a length that leads to no batch, or to one of more than 128 MiB.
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
    /// it, or a dump of `xxd`, `hexdump`, `tcpdump -X`, Wireshark, ESP-IDF or Zephyr. Or a log segment, or lines of JSON
    /// with the member `hex`. It may be compressed [default: standard input]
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
    let source = Source::open(args.file.as_deref())?;
    let screen = args.output.view.screen();
    let is_json = matches!(args.output.form, Some(Form::Json | Form::KafkaJson));
    let mut out = Out::paged(screen.width.filter(|_| !is_json));
    let result = print(args, source, &screen, &mut out);
    out.finish(result.map(|is_valid| if is_valid { ExitCode::SUCCESS } else { ExitCode::FAILURE }))
}

/// Prints all of the input, and reports its faults. Returns `true` if there are none.
fn print(args: &Args, mut source: Source, screen: &Screen, out: &mut Out) -> Result<bool> {
    let unknown = Input::default();
    let kind = input::kind(&mut source, |start| is_log(args, target(args, &unknown), start))?;
    let (mut is_valid, is_live) = (true, source.is_live());
    let mut each = |input| {
        is_valid &= print_input(args, input, screen, out)?;
        if is_live {
            out.flush()?;
        }
        Ok(())
    };
    match kind {
        Kind::Log => return log::print(&args.output, source, screen, out),
        Kind::Objects => {
            let result = input::objects(&mut source, &mut each);
            source.check().and(result)?;
        }
        Kind::Long => match first_frame(target(args, &unknown), &mut source)? {
            Some(len) => {
                each(Input { bytes: source.arrived()[..len].to_vec(), ..Input::default() })?;
                bail!(
                    "byte 0x{len:04x}: more bytes follow the message, but raw input can only have one"
                );
            }
            None => each(Input { bytes: source.into_bytes()?, ..Input::default() })?,
        },
        Kind::Other => input::parse(source.into_bytes()?, &mut each)?,
    }
    Ok(is_valid)
}

/// Prints a message or a log that is in memory, and reports its first fault. Returns `true` if there is none.
fn print_input(args: &Args, input: Input, screen: &Screen, out: &mut Out) -> Result<bool> {
    let target = target(args, &input);
    if is_log(args, target, &input.bytes) {
        return log::print(&args.output, Source::of(input.bytes), screen, out);
    }
    // The body of some messages is empty.
    if input.bytes.is_empty() && target.body.is_none() {
        bail!("{} is empty", input::name(args.file.as_deref()));
    }
    let bytes = traffic::without_proxy_header(&input.bytes);
    let Some(fault) = message(&args.output, Form::Tree, target, bytes, screen, out)? else {
        return Ok(true);
    };
    out.report(&screen.wrap(fault))?;
    Ok(false)
}

/// Returns `true` if `bytes` are a log, or its start.
fn is_log(args: &Args, target: Target<'_>, bytes: &[u8]) -> bool {
    // The first batch can be longer than the start, or say so: the upper half of its offset, and its format.
    let is_long = bytes.len() >= AHEAD && bytes.starts_with(&[0; 4]) && bytes[16] == 2;
    let is_known = target.version.is_some() || target.body.is_some();
    args.records || !is_known && (is_long || records::is_segment(bytes))
}

/// Reads long raw input up to the end of its message. Returns that end if the message has a size and more bytes follow.
///
/// # Errors
/// If the input is no message.
fn first_frame(target: Target<'_>, source: &mut Source) -> Result<Option<usize>> {
    let message = traffic::without_proxy_header(source.arrived());
    let start = source.arrived().len() - message.len() + fault::SIZE;
    let size = message.first_chunk().map(|size| u32::from_be_bytes(*size) as usize);
    let is_sized = framed(target, message)?.framing == Framing::Size;
    let end = size.filter(|size| is_sized && *size <= records::LONGEST).map(|size| start + size);
    while source.arrived().len() <= end.unwrap_or(records::LONGEST) {
        if source.is_ended() {
            return Ok(None);
        }
        source.wait();
    }
    if end.is_none() {
        bail!(
            "no message of more than {} MiB is read; for a log, use --records",
            records::LONGEST >> 20
        );
    }
    Ok(end)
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

/// Finds out which message the bytes are. If they are no request, the error suggests what else they could be.
fn framed<'b>(target: Target<'_>, bytes: &'b [u8]) -> Result<target::Framed<'b>> {
    target::framed(target, bytes).map_err(|error| match hint(target, bytes) {
        Some(hint) => anyhow!("{error:#}\n{hint}"),
        None => error,
    })
}

/// Suggests what else the bytes could be, if they are taken for a request.
fn hint(target: Target<'_>, bytes: &[u8]) -> Option<String> {
    (!target.is_response && target.body.is_none()).then(|| target::hint(bytes))
}

/// Prints a message, and returns the description of its first fault.
pub(crate) fn message(
    output: &Output,
    default_form: Form,
    target: Target<'_>,
    bytes: &[u8],
    screen: &Screen,
    out: &mut Out,
) -> Result<Option<String>> {
    let mut framed = framed(target, bytes)?;
    if output.show_secrets {
        framed.subject = framed.subject.with_secrets();
    }
    let subject = framed.subject;
    match output.form.unwrap_or(default_form) {
        Form::Tree => write!(out, "{}", screen.tree(Tree::new(subject).unpacked(records::unpack)))?,
        Form::Json => write!(out, "{:#}", Json::new(subject).unpacked(records::unpack))?,
        Form::KafkaJson => write!(out, "{:#}", Json::new(subject))?,
        Form::Layout => {
            write!(out, "{}", screen.layout(Layout::new(subject)))?;
            for section in fault::sections(&framed) {
                for field in records::fields(&section.subject) {
                    log::unpacked(field.bytes, (section.base + field.start) as u64, screen, out)?;
                }
            }
        }
        Form::Events => events::show(&framed, output.show_secrets, out)?,
    }
    out.end_line()?;
    let mut fault = fault::find(&framed).map(|fault| fault.to_string());
    if let (Some(fault), Some(cut)) = (&mut fault, fault::cut(&framed)) {
        // The message itself may be complete. Then the fault is the size, and is found after it.
        let is_only_cut = subject.check().is_err_and(|error| error.offset as usize == fault::SIZE);
        *fault = if is_only_cut { cut } else { format!("{cut}\n{fault}") };
    }
    // The correlation id of a response can be read as the API key 0 and a version, and the name of a topic as that of a client.
    let is_doubtful = subject.message().api_key == ApiKey::PRODUCE || !has_client_id(&framed);
    if let Some(fault) = fault.as_mut().filter(|_| is_doubtful)
        && let Some(hint) = hint(target, bytes)
    {
        fault.push('\n');
        fault.push_str(&hint);
    }
    Ok(fault)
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
