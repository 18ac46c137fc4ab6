//! Counts the instructions of a call with callgrind, which runs this program again.
//!
//! Callgrind only counts inside of `measured`, and writes a file after each call of it. So one
//! run of valgrind measures any number of cases. Counts are the same in each run, unless allocators
//! or hash seeds affect them.

use crate::case::Case;
use std::path::Path;
use std::process::{Command, Stdio};
use std::{env, fs, io};

/// The option with which valgrind runs this program.
pub const CHILD: &str = "--under-valgrind";

/// Runs each case under valgrind. Only the last call of each is counted.
pub fn child(cases: Vec<Case>) {
    for mut case in cases {
        // The first calls bind symbols and grow buffers.
        (case.run)();
        (case.run)();
        measured(&mut *case.run);
    }
}

/// Callgrind finds this function by its name.
#[inline(never)]
fn measured(run: &mut dyn FnMut() -> u64) {
    std::hint::black_box(run());
}

/// Returns the instructions of a call for each case that the arguments select, in their order.
///
/// # Errors
/// If valgrind cannot be run, or its files cannot be read.
pub fn count(args: &[String]) -> io::Result<Vec<u64>> {
    let dir = env::temp_dir().join(format!("kafka-codec-benches-{}", std::process::id()));
    fs::create_dir_all(&dir)?;
    let counts = run(&dir, args);
    fs::remove_dir_all(&dir)?;
    counts
}

fn run(dir: &Path, args: &[String]) -> io::Result<Vec<u64>> {
    let out = dir.join("out");
    let status = Command::new("valgrind")
        .args(["-q", "--tool=callgrind"])
        .arg(concat!("--toggle-collect=", module_path!(), "::measured"))
        .arg(concat!("--dump-after=", module_path!(), "::measured"))
        .arg(format!("--callgrind-out-file={}", out.display()))
        .arg(env::current_exe()?)
        .arg(CHILD)
        .args(args)
        // `cargo peers` sets this for its times. Counts stay those of `cargo benches`.
        .env_remove("GLIBC_TUNABLES")
        .stdout(Stdio::null())
        .status()
        .map_err(|error| io::Error::new(error.kind(), format!("valgrind: {error}")))?;
    if !status.success() {
        return Err(io::Error::other(format!("valgrind: {status}")));
    }
    let mut counts = Vec::new();
    while let Ok(text) = fs::read_to_string(dir.join(format!("out.{}", counts.len() + 1))) {
        let totals = text.lines().find_map(|line| line.strip_prefix("totals: "));
        counts.push(totals.and_then(|n| n.trim().parse().ok()).ok_or(io::ErrorKind::InvalidData)?);
    }
    Ok(counts)
}
