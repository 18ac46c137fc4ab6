//! `pcap`: the messages in captured network traffic.

use crate::input;
use crate::terminal::{Screen, View};
use anyhow::{Context as _, Result};
use kafka_codec::inspect::Tree;
use kafka_codec_cli::traffic::{
    Event, Filter, Groups, Lines, Message, MessageJson, Packets, Ports, Selection, Summary, Totals,
    Traffic, Unread,
};
use kafka_codec_cli::{compressed, records};
use std::fmt::Write as _;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};

/// Print the messages in captured network traffic
///
/// Prints a line for each message: the time in UTC, the client and the number of its connection, the size, the latency of a
/// response, `>` for requests and `<` for responses, and what the message is about. `orders-3@1700` is partition 3 of the
/// topic `orders`, from offset 1700. At the end follow a summary of all APIs and clients, and the history of consumer
/// groups. The summary names signs of trouble, such as records that are sent again, and requests that Kafka 4.4 does not
/// accept.
///
/// To watch live traffic: tcpdump -U -w - port 9092 | kafka-codec pcap -
#[derive(clap::Args, Debug)]
pub(crate) struct Args {
    /// Output format
    #[arg(long = "as", value_enum, default_value_t = Form::Lines)]
    form: Form,
    /// Print only messages about this: api, client, group or topic. All conditions have to hold, as in
    /// `client=web-3,api=Produce,Fetch`
    #[arg(long, value_name = "NAME=VALUE,...")]
    filter: Vec<Filter>,
    /// Print only responses with errors, without those that are a usual step, such as MEMBER_ID_REQUIRED
    #[arg(long)]
    errors: bool,
    /// Ports of the brokers [default: finds connections of Kafka by their content]
    #[arg(long, value_name = "PORT,...", value_delimiter = ',')]
    port: Vec<u16>,
    /// Print passwords, tokens and other secrets, instead of masking them
    #[arg(long)]
    show_secrets: bool,
    #[command(flatten)]
    view: View,
    /// Capture in the format pcap or pcapng, or `-` for standard input. It may be compressed with gzip, Zstandard or LZ4
    file: PathBuf,
}

#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq)]
enum Form {
    /// A line for each message, and a summary at the end
    Lines,
    /// A line for each message, and its fields below
    Tree,
    /// A JSON object in each line
    Json,
    /// Only the summary, and the history of consumer groups
    Summary,
}

/// Runs the command.
///
/// # Errors
/// If the capture cannot be read, or is none. What comes before the first fault is printed.
pub(crate) fn run(args: &Args) -> Result<ExitCode> {
    let name = || input::name(Some(&args.file));
    let file: Box<dyn BufRead> = if args.file == Path::new("-") {
        end_with_input()?;
        Box::new(io::stdin().lock())
    } else {
        Box::new(BufReader::new(File::open(&args.file).with_context(name)?))
    };
    compressed::read(file, |input| print(args, input)).with_context(name)?
}

fn print(args: &Args, mut input: &mut dyn Read) -> Result<ExitCode> {
    let mut output = Output::new(args);
    let mut traffic = Traffic::new(Ports(args.port.clone()));
    let mut packets = Packets::new();
    // Before it waits for more input, it prints everything that it knows.
    let result = loop {
        match packets.fill(&mut input) {
            Ok(true) => {}
            Ok(false) => break packets.check_start(),
            Err(error) => break Err(error).context("the capture cannot be read"),
        }
        let fault = loop {
            match packets.next() {
                Ok(Some(packet)) => traffic.read(&packet, &mut |event| output.add(&event)),
                end => break end.map(drop),
            }
        };
        if !output.flush()? {
            return Ok(ExitCode::SUCCESS);
        }
        if fault.is_err() {
            break fault;
        }
    };
    let unread = traffic.unread();
    let totals = traffic.finish(&mut |event| output.add(&event));
    output.flush()?;
    if result.is_ok() || !output.summary.is_empty() {
        output.finish(totals, unread);
    }
    output.flush()?;
    result?;
    if packets.is_cut() {
        eprintln!("The capture ends within a packet.");
    }
    Ok(ExitCode::SUCCESS)
}

/// On the first Ctrl-C, goes on until the input ends: a program that captures packets ends at the same time, and then
/// there is a summary. The second one ends this program.
fn end_with_input() -> Result<()> {
    static IS_ENDING: AtomicBool = AtomicBool::new(false);
    ctrlc::set_handler(|| {
        if IS_ENDING.swap(true, Ordering::Relaxed) {
            std::process::exit(130);
        }
    })?;
    Ok(())
}

/// Collects the output, until it is flushed.
struct Output<'a> {
    args: &'a Args,
    screen: Screen,
    selection: Selection,
    lines: Lines,
    summary: Summary,
    groups: Groups,
    out: String,
    /// `true` if something has been printed.
    has_lines: bool,
    /// `true` if a message did not fit the filters.
    is_filtered: bool,
}

impl<'a> Output<'a> {
    fn new(args: &'a Args) -> Self {
        let screen = args.view.screen();
        Self {
            args,
            screen,
            selection: Selection::new(args.filter.clone()),
            lines: Lines::new(screen.width, screen.is_colored),
            summary: Summary::new(screen.width),
            groups: Groups::default(),
            out: String::new(),
            has_lines: false,
            is_filtered: false,
        }
    }

    fn add(&mut self, event: &Event<'_>) {
        let fits = self.selection.fits(event);
        self.groups.add(event, fits);
        if !fits {
            self.is_filtered |= matches!(event, Event::Message(_));
            return;
        }
        self.summary.add(event);
        match event {
            _ if self.args.form == Form::Summary => {}
            Event::Message(message) if self.args.errors && !message.gist.has_errors() => {}
            Event::Notice(.., notice)
                if notice.is_usual() && (self.args.errors || self.args.form == Form::Json) => {}
            Event::Message(message) if self.args.form == Form::Json => {
                let json = MessageJson { message, shows_secrets: self.args.show_secrets };
                // Writing to a string does not fail.
                let _ = writeln!(self.out, "{json}");
            }
            Event::Message(message) => {
                self.lines.print(event, &mut self.out);
                if self.args.form == Form::Tree {
                    self.tree(message);
                }
            }
            _ if self.args.form == Form::Json => {
                let mut line = String::new();
                self.lines.print(event, &mut line);
                eprint!("{line}");
            }
            _ => self.lines.print(event, &mut self.out),
        }
    }

    fn tree(&mut self, message: &Message<'_>) {
        if let Some(subject) = message.subject(self.args.show_secrets) {
            let tree = self.screen.tree(Tree::new(subject).unpacked(records::unpack));
            let _ = writeln!(self.out, "{tree}");
        }
    }

    /// Adds what is known at the end of the capture.
    fn finish(&mut self, totals: Totals, unread: Unread) {
        let summary = match self.is_filtered && self.summary.is_empty() {
            true => "No message fits the filter.\n".to_owned(),
            false if self.summary.is_empty() => format!("{}{unread}", self.summary),
            false => self.summary.to_string(),
        };
        if self.args.form == Form::Json {
            let summary = if self.summary.is_empty() { &summary } else { "" };
            eprint!("{summary}{totals}");
        } else {
            let parts = [summary, totals.to_string(), self.groups.to_string()];
            let parts: Vec<_> = parts.into_iter().filter(|part| !part.is_empty()).collect();
            if self.has_lines {
                self.out.push('\n');
            }
            self.out.push_str(&self.screen.wrap(parts.join("\n")));
        }
    }

    /// Prints what has been collected. Returns `false` if nobody reads it any more.
    fn flush(&mut self) -> io::Result<bool> {
        self.has_lines |= !self.out.is_empty();
        let mut out = io::stdout().lock();
        let result = out.write_all(self.out.as_bytes()).and_then(|()| out.flush());
        self.out.clear();
        match result {
            Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(false),
            result => result.map(|()| true),
        }
    }
}
