//! The timeline of a seed.

pub mod message;

use crate::clock;
use std::fmt;
use std::io::{Write, stdout};
use std::sync::OnceLock;

/// Set while tracing: `true` if messages are not shortened.
static IS_FULL: OnceLock<bool> = OnceLock::new();

/// Adds a line from a source to the timeline. The arguments are evaluated only while tracing.
macro_rules! trace {
    ($source:expr, $($text:tt)+) => {
        if $crate::trace::is_enabled() {
            $crate::trace::line(&$source, format_args!($($text)+));
        }
    };
}
pub(crate) use trace;

pub fn enable(is_full: bool) {
    IS_FULL.get_or_init(|| is_full);
    log::set_logger(&Logger).expect("there is no other logger");
    log::set_max_level(log::LevelFilter::Trace);
}

pub fn is_enabled() -> bool {
    IS_FULL.get().is_some()
}

pub fn line(source: &str, text: fmt::Arguments<'_>) {
    print(format_args!("{:10.3} {source:<7} {text}", clock::now().as_secs_f64()));
}

/// Prints a line, and exits if the reader has gone.
pub fn print(text: fmt::Arguments<'_>) {
    if writeln!(stdout(), "{text}").is_err() {
        std::process::exit(1);
    }
}

/// Replaces the middle of a long name with its length.
pub fn short(name: &str) -> String {
    match (name.get(..12), name.get(name.len().saturating_sub(6)..)) {
        (Some(start), Some(end)) if name.len() > 32 && IS_FULL.get() != Some(&true) => {
            format!("{start}~{}~{end}", name.len())
        }
        _ => name.into(),
    }
}

struct Logger;

impl log::Log for Logger {
    fn enabled(&self, _: &log::Metadata<'_>) -> bool {
        true
    }

    fn log(&self, record: &log::Record<'_>) {
        trace!("log", "{} {}", record.level(), record.args());
    }

    fn flush(&self) {}
}
