//! Shows, decodes and encodes messages of the Kafka protocol, and sends them to brokers.

mod apis;
mod broker;
mod call;
mod decode;
mod diff;
mod encode;
mod errors;
mod field;
mod input;
mod pcap;
mod show;
mod site;
mod terminal;

use anyhow::Result;
use clap::{CommandFactory as _, Parser, Subcommand};
use clap_complete::Shell;
use clap_mangen::Man;
use std::process::ExitCode;

/// Show, decode and encode messages of the Kafka protocol, and send them to brokers
#[derive(Parser, Debug)]
#[command(name = "kafka-codec", version)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand, Debug)]
enum Command {
    Apis(apis::Args),
    Show(show::Args),
    Diff(diff::Args),
    Errors(errors::Args),
    Field(field::Args),
    Decode(decode::Args),
    Encode(encode::Args),
    Pcap(pcap::Args),
    Call(call::Args),
    Site(site::Args),
    /// Print the completions for a shell
    ///
    /// For bash: `kafka-codec completions bash > ~/.local/share/bash-completion/completions/kafka-codec`
    Completions {
        /// Shell that loads the completions
        shell: Shell,
    },
    /// Print the manual page, or that of a command
    ///
    /// To read it: `kafka-codec man decode | man -l -`
    Man {
        /// Command, such as `decode`
        command: Option<String>,
    },
}

fn main() -> ExitCode {
    let result = match Cli::parse().command {
        Command::Apis(args) => apis::run(&args),
        Command::Show(args) => show::run(&args),
        Command::Diff(args) => diff::run(&args),
        Command::Errors(args) => errors::run(&args),
        Command::Field(args) => field::run(&args),
        Command::Decode(args) => decode::run(&args),
        Command::Encode(args) => encode::run(&args),
        Command::Pcap(args) => pcap::run(&args),
        Command::Call(args) => call::run(&args),
        Command::Site(args) => site::run(&args),
        Command::Completions { shell } => completions(shell),
        Command::Man { command } => man(command.as_deref()),
    };
    result.unwrap_or_else(|error| {
        terminal::warn(&format!("error: {error:#}\n"));
        ExitCode::FAILURE
    })
}

fn completions(shell: Shell) -> Result<ExitCode> {
    let (mut command, mut text) = (Cli::command(), Vec::new());
    let name = command.get_name().to_owned();
    clap_complete::generate(shell, &mut command, name, &mut text);
    terminal::print(&String::from_utf8(text)?)
}

fn man(name: Option<&str>) -> Result<ExitCode> {
    let mut command = Cli::command();
    // Gives the commands their full names.
    command.build();
    let command = match name {
        Some(name) => {
            let found = command.find_subcommand(name);
            found.ok_or_else(|| anyhow::anyhow!("there is no command {name}"))?.clone()
        }
        None => command,
    };
    let mut text = Vec::new();
    Man::new(command).render(&mut text)?;
    terminal::print(&String::from_utf8(text)?)
}
