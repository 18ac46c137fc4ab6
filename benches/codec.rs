//! Runs the benchmarks in `tools/benchmarks/codec`, which also has their documentation. To run some of them:
//! `cargo bench -- metadata/`.

use std::process::{Command, exit};
use std::{env, io};

fn main() -> io::Result<()> {
    let status = Command::new(env!("CARGO"))
        .args(["run", "--release", "-p", "kafka-codec-benches", "--"])
        .args(env::args().skip(1).filter(|arg| arg != "--bench"))
        // Incremental builds inline other functions, so their counts differ.
        .env("CARGO_INCREMENTAL", "0")
        .status()?;
    exit(status.code().unwrap_or(1))
}
