//! Runs a job in the child process.

use crate::cases::{Call, Case};
use crate::clients::{Client, Reader, TIMEOUT, Writer, codec, librdkafka, rskafka};
use crate::input::{Input, Tally};
use linux_bench::Result;
use linux_bench::meter::{Measurement, Meter};
use serde::{Deserialize, Serialize};
use std::convert::Infallible;

/// One run of one client.
#[derive(Serialize, Deserialize)]
pub struct Job {
    pub client: Client,
    pub case: Case,
    pub address: String,
    pub topic: String,
}

/// Prints the job's measurement as JSON, and exits.
pub fn run(job: &Job) -> ! {
    let (address, topic) = (&*job.address, &*job.topic);
    Meter::run(0, TIMEOUT, |meter| match (job.client, job.case.call) {
        (Client::Codec, Call::Produce) => write(codec::Produce::open(address, topic)?, job, meter),
        (Client::Codec, Call::Deliver) => write(codec::Deliver::open(address, topic)?, job, meter),
        (Client::Codec, Call::Fetch) => read(codec::Fetch::open(address, topic)?, job, meter),
        (Client::Rskafka, Call::Fetch) => {
            read(rskafka::Partition::open(address, topic)?, job, meter)
        }
        (Client::Rskafka, _) => write(rskafka::Partition::open(address, topic)?, job, meter),
        (Client::Librdkafka, Call::Fetch) => {
            read(librdkafka::Consumer::open(address, topic)?, job, meter)
        }
        (Client::Librdkafka, _) => {
            write(librdkafka::Producer::open(address, topic, job.case)?, job, meter)
        }
    })
}

/// The first batch is not measured, since it waits for metadata and a producer id.
fn write(mut writer: impl Writer, job: &Job, meter: &Meter) -> Result<Infallible> {
    let input = Input::generate(job.case.shape);
    for (number, batch) in (1..).zip(input.batches(job.case.all_batches())) {
        writer.write(batch)?;
        meter.set_records(number * batch.len());
        if number == job.case.warm_up() {
            meter.restart();
        }
    }
    meter.finish()
}

/// The first response is not measured, since it waits for the connection and for metadata.
fn read(reader: impl Reader, job: &Job, meter: &Meter) -> Result<Infallible> {
    let mut tally = Tally::default();
    let warm_up = job.case.warm_up() * job.case.shape.records;
    reader.read(job.case.all_records(), |key, value| {
        tally.add(key, value);
        if tally.records == warm_up {
            meter.restart();
        }
    })?;
    let Tally { records, payload, digest } = tally;
    meter.set_records(records);
    meter.exit(Measurement { is_finished: true, payload, digest, ..Measurement::default() })
}
