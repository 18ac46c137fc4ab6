//! `pcap`: the messages in captured network traffic.

use crate::input;
use crate::terminal::{Out, Screen, View, warn};
use anyhow::{Context as _, Result};
use kafka_codec::inspect::Tree;
use kafka_codec_cli::records;
use kafka_codec_cli::traffic::{
    Direction, Event, Filter, Groups, Lines, Message, MessageJson, Packets, Ports, Selection,
    Summary, Totals, Traffic, Undecoded, Unread,
};
use std::fmt::{self, Write as _};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};

/// Print the messages in captured network traffic
///
/// Prints a line for each message: the time in UTC, the client and the number of its connection, the size, the latency of a
/// response, `>` for requests and `<` for responses, and what the message is about. `orders-3@1700` is partition 3 of the
/// topic `orders`, from offset 1700. At the end follow a summary of all APIs and clients, and the history of consumer
/// groups. The summary names signs of trouble, such as records that are sent again, and requests that Kafka 4.4 does not
/// accept. Whatever the filters are, it also counts the messages that could not be read, such as those of a newer Kafka.
/// With `--as json`, that count goes to standard error, and each such message has a `fault`. Its `errors` are then
/// incomplete.
///
/// Reads VLANs and tunnels: VXLAN, Geneve, IP-in-IP, GRE, ERSPAN, MPLS, GTP-U, PPPoE and TZSP. tcpdump's filter `port 9092`
/// does not see into them, so capture the tunnel's port. If a tunnel exceeds the MTU, capture without a filter, since a
/// filter by port keeps only the first fragment. A connection that is captured before and after NAT, as by `tcpdump -i any`,
/// appears once, with the addresses of its first data. It is recognised by its TCP sequence numbers, so a proxy makes two
/// connections. After a PROXY header, the client has the address in that header.
///
/// To watch live traffic: tcpdump -U -w - port 9092 | kafka-codec pcap -
#[derive(clap::Args, Debug)]
pub(crate) struct Args {
    /// Output format
    #[arg(long = "as", value_enum, default_value_t = Form::Lines)]
    form: Form,
    /// Print only messages about this: api, client, group or topic. All conditions have to hold, as in
    /// `client=web-3,api=Produce,Fetch`. A topic is given by its name or id
    #[arg(long, value_name = "NAME=VALUE,...")]
    filter: Vec<Filter>,
    /// Print only responses with errors, without those that are a usual step, such as MEMBER_ID_REQUIRED, and responses
    /// that could not be read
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
    let file = input::open(Some(&args.file))?;
    if args.file == Path::new("-") {
        end_with_input()?;
    }
    let (content, ahead) = input::twice(file).with_context(|| input::name(Some(&args.file)))?;
    let (mut output, mut traffic) = (Output::new(args), Traffic::new(Ports(args.port.clone())));
    if let Some(ahead) = ahead {
        traffic.look_ahead(ahead, output.selection.topic_ids());
    }
    let result = print(content, traffic, &mut output);
    output.out.finish(result)
}

fn print(mut input: impl Read, mut traffic: Traffic, output: &mut Output<'_>) -> Result<ExitCode> {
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
        output.out.flush()?;
        if fault.is_err() {
            break fault;
        }
    };
    let unread = traffic.unread();
    let totals = traffic.finish(&mut |event| output.add(&event));
    output.out.flush()?;
    if result.is_ok() || !output.summary.is_empty() || output.is_filtered {
        output.finish(totals, unread)?;
    }
    if let Some(warning) = output.selection.warning() {
        output.out.report(&output.screen.wrap(warning))?;
    }
    result?;
    if packets.is_cut() {
        output.out.report("The capture ends within a packet.")?;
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

/// Prints events, and collects the summary.
struct Output<'a> {
    args: &'a Args,
    screen: Screen,
    selection: Selection,
    lines: Lines,
    summary: Summary,
    undecoded: Undecoded,
    groups: Groups,
    out: Out,
    /// The line of the present event.
    line: String,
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
            undecoded: Undecoded::default(),
            groups: Groups::default(),
            out: Out::direct(),
            line: String::new(),
            has_lines: false,
            is_filtered: false,
        }
    }

    fn add(&mut self, event: &Event<'_>) {
        let fits = self.selection.fits(event);
        self.undecoded.add(event);
        self.groups.add(event, fits);
        if !fits {
            self.is_filtered |= matches!(event, Event::Message(_));
            return;
        }
        self.summary.add(event);
        // The next flush returns the error too.
        let _ = self.print(event);
    }

    fn print(&mut self, event: &Event<'_>) -> fmt::Result {
        let Args { form, errors, show_secrets, .. } = *self.args;
        match event {
            _ if form == Form::Summary => return Ok(()),
            Event::Message(message) if errors && !can_have_errors(message) => return Ok(()),
            Event::Notice(.., notice) if notice.is_usual() && (errors || form == Form::Json) => {
                return Ok(());
            }
            Event::Message(message) if form == Form::Json => {
                return writeln!(
                    self.out,
                    "{}",
                    MessageJson { message, shows_secrets: show_secrets }
                );
            }
            _ => {}
        }
        self.line.clear();
        self.lines.print(event, &mut self.line);
        if form == Form::Json {
            return self.out.report(self.line.trim_end_matches('\n'));
        }
        self.has_lines |= !self.line.is_empty();
        self.out.write_str(&self.line)?;
        if let (Form::Tree, Event::Message(message)) = (form, event)
            && let Some(subject) = message.subject(show_secrets)
        {
            writeln!(
                self.out,
                "{}",
                self.screen.tree(Tree::new(subject).unpacked(records::unpack))
            )?;
        }
        Ok(())
    }

    /// Prints what is known at the end of the capture.
    fn finish(&mut self, totals: Totals, unread: Unread) -> fmt::Result {
        let summary = match self.is_filtered && self.summary.is_empty() {
            true => "No message fits the filter.\n".to_owned(),
            false if self.summary.is_empty() => format!("{}{unread}", self.summary),
            false => self.summary.to_string(),
        };
        if self.args.form == Form::Json {
            let summary = if self.summary.is_empty() { &summary } else { "" };
            warn(&format!("{summary}{}{totals}", self.undecoded));
        } else {
            let parts = [summary, format!("{}{totals}", self.undecoded), self.groups.to_string()];
            let parts: Vec<_> = parts.into_iter().filter(|part| !part.is_empty()).collect();
            if self.has_lines {
                self.out.write_char('\n')?;
            }
            self.out.write_str(&self.screen.wrap(parts.join("\n")))?;
        }
        Ok(())
    }
}

/// Returns `true` if a message has errors, or is a response with a part that could not be read.
fn can_have_errors(message: &Message<'_>) -> bool {
    message.gist.has_errors()
        || message.direction == Direction::Response && message.fault().is_some()
}
