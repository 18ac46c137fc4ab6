//! Runs a job in a process of its own, so that CPU time and memory are those of one client.

use crate::Result;
use crate::clients::{self, Client, Consumer, Producer, edge, librdkafka};
use crate::job::{Job, Measurement, Task, unix_time};
use crate::records::Records;
use rustix::time::{ClockId, clock_gettime};
use std::convert::Infallible;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::{Duration, Instant};
use std::{fs, process, thread};

/// Prints the job's measurement as JSON, and exits.
pub fn run(job: Job) -> Result<()> {
    let records = match job.task {
        Task::Produce { .. } | Task::Store => Records::load(&job.input)?,
        Task::Drain | Task::Consume | Task::Listen { .. } => Records::generate(0),
    };
    let meter = Meter::start(records.memory());
    thread::scope(|scope| {
        // The clients' calls can block for ever, so another thread keeps the time limit.
        scope.spawn(|| {
            thread::sleep(job.timeout);
            meter.exit(Measurement::default())
        });
        let Err(error) = work(&job, &records, &meter);
        meter.exit(Measurement { error: Some(error.to_string()), ..Measurement::default() })
    })
}

/// Returns only if the job fails. Closing a client is not measured.
fn work(job: &Job, records: &Records, meter: &Meter) -> Result<Infallible> {
    match (job.task, job.client) {
        (Task::Produce { rate }, Client::Edge) => {
            produce(edge::Edge::open(job)?, job, records, rate, meter)
        }
        (Task::Produce { rate }, Client::Librdkafka) => {
            produce(librdkafka::Writer::open(job)?, job, records, rate, meter)
        }
        (Task::Store, _) => {
            let mut producer = edge::Edge::open(job)?;
            send(&mut producer, job, records, None, meter)?;
            producer.wait_until_stored();
            meter.finish()
        }
        (Task::Drain, _) => {
            let mut producer = edge::Edge::open(job)?;
            producer.wait_until_resumed();
            producer.flush()?;
            meter.finish()
        }
        (Task::Consume | Task::Listen { .. }, Client::Edge) => {
            receive(&mut edge::Edge::open(job)?.subscribe(job)?, job, meter)
        }
        (Task::Consume | Task::Listen { .. }, Client::Librdkafka) => {
            receive(&mut librdkafka::Reader::open(job)?, job, meter)
        }
    }
}

fn produce(
    mut producer: impl Producer,
    job: &Job,
    records: &Records,
    rate: Option<u32>,
    meter: &Meter,
) -> Result<Infallible> {
    // A new librdkafka waits for up to a second before it asks for a producer id, which would hide its throughput.
    producer.send(&job.warm_up_topic, b"", b"")?;
    producer.flush()?;
    meter.restart();
    send(&mut producer, job, records, rate, meter)?;
    producer.flush()?;
    meter.finish()
}

fn send(
    producer: &mut impl Producer,
    job: &Job,
    records: &Records,
    rate: Option<u32>,
    meter: &Meter,
) -> Result<()> {
    let start = Instant::now();
    let records = records.take(job.records).zip(job.topics.iter().cycle());
    for (number, ((key, value), topic)) in records.enumerate() {
        if let Some(rate) = rate {
            let due = Duration::from_secs(number as u64) / rate;
            thread::sleep(due.saturating_sub(start.elapsed()));
        }
        producer.send(topic, key, value)?;
        meter.records.store(number + 1, Relaxed);
    }
    Ok(())
}

fn receive(consumer: &mut impl Consumer, job: &Job, meter: &Meter) -> Result<Infallible> {
    let mut offsets = vec![0; job.partitions as usize];
    let (mut count, mut payload, mut delays) = (0, 0, Vec::new());
    while count < job.records {
        consumer.read(|clients::Consumed { partition, offset, key, value }| {
            let expected = &mut offsets[partition as usize];
            if offset != *expected {
                return Err(format!(
                    "offset {offset} instead of {expected} in partition {partition}"
                )
                .into());
            }
            *expected += 1;
            if let Task::Listen { since } = job.task {
                let sent: f64 = str::from_utf8(value)?.parse()?;
                if sent < since {
                    return Ok(());
                }
                delays.push(unix_time() - sent);
            }
            count += 1;
            payload += key.len() + value.len();
            Ok(())
        })?;
        meter.records.store(count, Relaxed);
    }
    meter.exit(Measurement { is_finished: true, payload, delays, ..Measurement::default() })
}

/// Measures the process.
struct Meter {
    /// Its lock also lets only one thread print a measurement.
    start: Mutex<Counters>,
    input_memory: usize,
    records: AtomicUsize,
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

impl Meter {
    fn start(input_memory: usize) -> Self {
        Self { start: Mutex::new(Counters::now()), input_memory, records: AtomicUsize::new(0) }
    }

    fn restart(&self) {
        *self.start.lock().expect("no thread panics with the lock") = Counters::now();
    }

    fn finish(&self) -> ! {
        self.exit(Measurement { is_finished: true, ..Measurement::default() })
    }

    fn exit(&self, outcome: Measurement) -> ! {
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

/// Returns the number after `label` in a file of `/proc`. Exits if there is none.
fn counter(path: &str, label: &str) -> usize {
    let text = fs::read_to_string(path).unwrap_or_default();
    let line = text.lines().find_map(|line| line.strip_prefix(label));
    line.and_then(|line| line.split_whitespace().next()?.parse().ok()).unwrap_or_else(|| {
        eprintln!("{path} has no {label}");
        process::exit(2)
    })
}
