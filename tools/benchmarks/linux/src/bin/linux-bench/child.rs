//! Runs a job in the child process.

use crate::edge;
use crate::job::{Client, Job, Task};
use linux_bench::Result;
use linux_bench::clients::{self, Consumer, Producer, librdkafka};
use linux_bench::meter::{Measurement, Meter, unix_time};
use linux_bench::records::Records;
use std::convert::Infallible;
use std::thread;
use std::time::{Duration, Instant};

/// Prints the job's measurement as JSON, and exits.
pub fn run(job: Job) -> Result<()> {
    let records = match job.task {
        Task::Produce { .. } | Task::Store => Records::load(&job.input)?,
        Task::Drain | Task::Consume | Task::Listen { .. } => Records::generate(0),
    };
    Meter::run(records.memory(), job.timeout, |meter| work(&job, &records, meter))
}

/// Returns only if the job fails. Closing a client is not measured.
fn work(job: &Job, records: &Records, meter: &Meter) -> Result<Infallible> {
    match (job.task, job.client) {
        (Task::Produce { rate }, Client::Edge) => {
            produce(edge::Edge::open(job)?, job, records, rate, meter)
        }
        (Task::Produce { rate }, Client::Librdkafka) => {
            let mut config = librdkafka::producer_config(&job.address, job.codec);
            config.extend(job.librdkafka.iter().cloned());
            produce(librdkafka::Writer::new(&config)?, job, records, rate, meter)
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
            let mut config = librdkafka::consumer_config(&job.address);
            config.extend(job.librdkafka.iter().cloned());
            let mut reader = librdkafka::Reader::new(&config)?;
            reader.assign(&job.topics, job.partitions)?;
            receive(&mut reader, job, meter)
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
        meter.set_records(number + 1);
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
        meter.set_records(count);
    }
    meter.exit(Measurement { is_finished: true, payload, delays, ..Measurement::default() })
}
