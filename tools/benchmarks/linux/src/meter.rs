//! Measures a job in a process of its own, so that CPU time and memory are those of one client.

use crate::Result;
use rustix::time::{ClockId, clock_gettime};
use serde::{Deserialize, Serialize};
use std::convert::Infallible;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::{Duration, Instant, SystemTime};
use std::{fs, process, thread};

/// Measures the process.
pub struct Meter {
    /// Its lock also lets only one thread print a measurement.
    start: Mutex<Counters>,
    input_memory: usize,
    records: AtomicUsize,
}

impl Meter {
    /// Runs `work`, which calls [`exit`](Self::exit) unless it fails. `input_memory` does not count as the client's memory.
    pub fn run(
        input_memory: usize,
        timeout: Duration,
        work: impl FnOnce(&Self) -> Result<Infallible>,
    ) -> ! {
        let meter =
            Self { start: Mutex::new(Counters::now()), input_memory, records: AtomicUsize::new(0) };
        thread::scope(|scope| {
            // The clients' calls can block for ever, so another thread keeps the time limit.
            scope.spawn(|| {
                thread::sleep(timeout);
                meter.exit(Measurement::default())
            });
            let Err(error) = work(&meter);
            meter.exit(Measurement { error: Some(error.to_string()), ..Measurement::default() })
        })
    }

    /// Sets the number of records that the client has handled.
    pub fn set_records(&self, count: usize) {
        self.records.store(count, Relaxed);
    }

    pub fn restart(&self) {
        *self.start.lock().expect("no thread panics with the lock") = Counters::now();
    }

    pub fn finish(&self) -> ! {
        self.exit(Measurement { is_finished: true, ..Measurement::default() })
    }

    /// Prints the measurement as JSON, and ends the process.
    pub fn exit(&self, outcome: Measurement) -> ! {
        let start = self.start.lock().expect("no thread panics with the lock");
        let end = Counters::now();
        let measurement = Measurement {
            start: start.unix_time,
            seconds: (end.instant - start.instant).as_secs_f64(),
            cpu_seconds: end.cpu_seconds - start.cpu_seconds,
            rss: (counter("/proc/self/status", "VmHWM:") * 1024).saturating_sub(self.input_memory),
            disk_bytes: end.disk_bytes - start.disk_bytes,
            records: self.records.load(Relaxed),
            ..outcome
        };
        println!("{}", serde_json::to_string(&measurement).expect("a measurement is valid JSON"));
        process::exit(0)
    }
}

struct Counters {
    instant: Instant,
    unix_time: f64,
    cpu_seconds: f64,
    disk_bytes: usize,
}

impl Counters {
    fn now() -> Self {
        let cpu = clock_gettime(ClockId::ProcessCPUTime);
        Self {
            instant: Instant::now(),
            unix_time: unix_time(),
            cpu_seconds: cpu.tv_sec as f64 + cpu.tv_nsec as f64 / 1e9,
            disk_bytes: counter("/proc/self/io", "write_bytes:"),
        }
    }
}

/// Returns the number after `label` in a file of `/proc`. Exits if there is none.
fn counter(path: &str, label: &str) -> usize {
    let text = fs::read_to_string(path).unwrap_or_default();
    let line = text.lines().find_map(|line| line.strip_prefix(label));
    line.and_then(|line| line.split_whitespace().next()?.parse().ok()).unwrap_or_else(|| {
        eprintln!("{path} has no {label}");
        process::exit(2)
    })
}

/// Runs `program --job JOB` under the command `wrap`, which can be empty, and returns what its meter prints.
pub fn spawn(program: &Path, wrap: &str, job: &impl Serialize) -> Result<Measurement> {
    let mut words = wrap.split_whitespace();
    let mut command = match words.next() {
        Some(wrapper) => Command::new(wrapper),
        None => Command::new(program),
    };
    if !wrap.trim().is_empty() {
        command.args(words).arg(program);
    }
    command.arg("--job").arg(serde_json::to_string(job)?).stderr(Stdio::inherit());
    let output =
        command.output().map_err(|error| format!("{:?}: {error}", command.get_program()))?;
    Ok(serde_json::from_slice(&output.stdout).unwrap_or_else(|_| Measurement {
        error: Some(format!("no result, {}", output.status)),
        ..Measurement::default()
    }))
}

/// The result of a job.
#[derive(Default, Serialize, Deserialize)]
pub struct Measurement {
    pub is_finished: bool,
    /// The error that has ended the job.
    pub error: Option<String>,
    /// The [time](unix_time) at which the measurement began.
    pub start: f64,
    pub seconds: f64,
    /// User and system time of all threads.
    pub cpu_seconds: f64,
    /// The peak of the resident set in bytes, without the records that the job has as input.
    pub rss: usize,
    /// The bytes that the process has caused to be written to disks.
    pub disk_bytes: usize,
    /// The number of records that were handed to a producer, or read from a consumer.
    pub records: usize,
    /// The size of the keys and values that were consumed.
    pub payload: usize,
    /// A sum over the bytes that were consumed, if the job computes one.
    pub digest: u64,
    /// The delay of each record in seconds, if the job measures it.
    pub delays: Vec<f64>,
}

impl Measurement {
    /// Fails with the reason why the run does not count, unless the job has finished and `count` records are as `expected`.
    pub fn verify(&self, count: usize, expected: usize) -> std::result::Result<(), String> {
        let progress = format!("{count} of {expected}");
        match &self.error {
            Some(error) => Err(format!("failed ({progress}): {error}")),
            None if !self.is_finished => Err(format!("not finished ({progress})")),
            None if count != expected => Err(format!("wrong count ({progress})")),
            None => Ok(()),
        }
    }
}

/// Returns the seconds since 1970. The broker and all processes share this clock.
pub fn unix_time() -> f64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs_f64()
}

/// Returns the lowest value that at least this share of the values does not exceed.
pub fn quantile(mut values: Vec<f64>, share: f64) -> Option<f64> {
    values.sort_by(f64::total_cmp);
    let rank = (values.len() as f64 * share).ceil() as usize;
    values.get(rank.checked_sub(1)?).copied()
}
