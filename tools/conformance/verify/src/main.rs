//! Checks that known bytes are decoded and encoded correctly, in every way that the codec has:
//! `kafka-codec-verify [--verdicts] FILE...`.
//!
//! The files have one JSON object in each line: a vector (the body of a message, optionally with its
//! JSON), a capture (a frame without its size) or, with `--verdicts`, a changed body with the result of
//! Java. `tests/data/README.md` describes the fields. The last line of the output has the sums:
//! `N passed, N failed, N skipped`. The exit code is 1 if a line fails or a file cannot be read.

mod body;
mod events;
mod excuse;
mod line;
#[cfg(test)]
mod random;
mod records;
mod tree;
mod verdicts;

use anyhow::{Context as _, Result};
use clap::Parser;
use excuse::Excuse;
use indicatif::{ProgressBar, ProgressStyle};
use serde_json::Value as Json;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::{self, Write as _};
use std::panic::{self, AssertUnwindSafe};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::{fs, thread};

/// Checks that lines of known bytes decode and encode as they say.
#[derive(Parser, Debug)]
#[command(name = "kafka-codec-verify", version)]
struct Args {
    /// The lines say what Java does with wrong bodies: compare strict and lenient decoding with it.
    #[arg(long)]
    verdicts: bool,
    /// Files of one JSON object a line.
    #[arg(required = true)]
    files: Vec<PathBuf>,
}

/// The message of a line.
#[derive(Default)]
struct Subject {
    message: String,
    version: i16,
}

/// The result of checking a line.
enum Outcome {
    Passed {
        /// `true` if a large body was truncated only at some bytes.
        is_sampled: bool,
        note: Option<String>,
    },
    /// The codec differs from Java on purpose.
    Excused(Excuse),
    Failed(String),
    /// The message or version is not defined.
    Skipped,
}

fn main() -> ExitCode {
    run(&Args::parse()).unwrap_or_else(|error| {
        eprintln!("error: {error:#}");
        ExitCode::FAILURE
    })
}

fn run(args: &Args) -> Result<ExitCode> {
    let mut files = Vec::new();
    for path in &args.files {
        let text = fs::read_to_string(path).with_context(|| path.display().to_string())?;
        files.push((path.display().to_string(), text));
    }
    let mut lines = Vec::new();
    for (path, text) in &files {
        let numbered = text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty());
        lines.extend(numbered.map(|(index, text)| Line { path, number: index + 1, text }));
    }
    let check = if args.verdicts { verdicts::check } else { line::check };
    let (report, code) = report(&lines, check_all(&lines, check))?;
    io::stdout().write_all(report.as_bytes())?;
    Ok(code)
}

struct Line<'f> {
    path: &'f str,
    number: usize,
    text: &'f str,
}

type Check = fn(&Json) -> (Subject, Outcome);

/// Checks all lines, on all CPUs. Returns the results in the order of the lines.
fn check_all(lines: &[Line<'_>], check: Check) -> Vec<(Subject, Outcome)> {
    let style = "{bar:40} {pos}/{len} lines {wide_msg}";
    let bar = ProgressBar::new(lines.len() as u64);
    bar.set_style(ProgressStyle::with_template(style).unwrap_or(ProgressStyle::default_bar()));
    panic::set_hook(Box::new(|info| PANIC.set(info.to_string())));
    let (next, results) = (AtomicUsize::new(0), Mutex::new(BTreeMap::new()));
    let work = || {
        loop {
            let index = next.fetch_add(1, Ordering::Relaxed);
            let Some(line) = lines.get(index) else { break };
            let result = check_line(line, check);
            if let Ok(mut results) = results.lock() {
                results.insert(index, result);
            }
            bar.inc(1);
        }
    };
    thread::scope(|scope| {
        for _ in 1..thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(work);
        }
        work();
    });
    // Removes the panic hook, so that a panic of the program itself is printed.
    let _ = panic::take_hook();
    bar.finish_and_clear();
    let results = results.into_inner().unwrap_or_else(|poisoned| poisoned.into_inner());
    results.into_values().collect()
}

thread_local! {
    /// The message and the location of the last panic.
    static PANIC: RefCell<String> = const { RefCell::new(String::new()) };
}

fn check_line(line: &Line<'_>, check: Check) -> (Subject, Outcome) {
    let json = match serde_json::from_str::<Json>(line.text) {
        Ok(json) => json,
        Err(error) => return (Subject::default(), Outcome::Failed(format!("no JSON: {error}"))),
    };
    match panic::catch_unwind(AssertUnwindSafe(|| check(&json))) {
        Ok(result) => result,
        Err(_) => {
            let text = |name| json.get(name).and_then(Json::as_str);
            let message = text("message").or(text("dir")).unwrap_or_default().into();
            let version = json.get("version").or(json.get("api_version"));
            let version = version.and_then(Json::as_i64).unwrap_or_default() as i16;
            (Subject { message, version }, Outcome::Failed(PANIC.take().replace('\n', " ")))
        }
    }
}

/// Returns the lines with differences, and the sums.
fn report(lines: &[Line<'_>], results: Vec<(Subject, Outcome)>) -> Result<(String, ExitCode)> {
    let mut out = String::new();
    let (mut passed, mut failed, mut skipped, mut sampled) = (0, 0, 0, 0);
    let mut excused = BTreeMap::<Excuse, usize>::new();
    let mut unknown = BTreeMap::<String, usize>::new();
    for (Line { path, number, .. }, (Subject { message, version }, outcome)) in
        lines.iter().zip(results)
    {
        let subject = match &*message {
            "" => String::new(),
            _ => format!("{message} v{version}: "),
        };
        match outcome {
            Outcome::Passed { is_sampled, note } => {
                passed += 1;
                sampled += usize::from(is_sampled);
                if let Some(note) = note {
                    writeln!(out, "{path}:{number}: {subject}{note}")?;
                }
            }
            Outcome::Excused(excuse) => {
                passed += 1;
                *excused.entry(excuse).or_default() += 1;
            }
            Outcome::Failed(what) => {
                failed += 1;
                writeln!(out, "{path}:{number}: {subject}FAILED: {what}")?;
            }
            Outcome::Skipped => {
                skipped += 1;
                *unknown.entry(format!("{message} v{version}")).or_default() += 1;
            }
        }
    }
    for (subject, count) in unknown {
        writeln!(out, "skipped: {subject} is not defined ({count} lines)")?;
    }
    for excuse in Excuse::ALL {
        if let Some(count) = excused.get(&excuse) {
            writeln!(out, "excused: {} ({count} lines): {}", excuse.name(), excuse.reason())?;
        }
    }
    if sampled > 0 {
        writeln!(out, "{sampled} large bodies were cut short at some bytes only, not at each")?;
    }
    writeln!(out, "{passed} passed, {failed} failed, {skipped} skipped")?;
    Ok((out, if failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }))
}
