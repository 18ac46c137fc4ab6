//! Runs the clients in one case, and verifies their work.

use crate::Settings;
use crate::cases::{Call, Case};
use crate::child::Job;
use crate::clients::{Client, librdkafka};
use crate::input::{Input, Tally};
use linux_bench::Result;
use linux_bench::broker::{Broker, Topics};
use linux_bench::link::Link;
use linux_bench::meter::{self, Measurement, quantile};
use rdkafka::Message;
use std::collections::BTreeMap;
use std::env;
use std::net::SocketAddr;

/// The medians of a client's runs.
#[derive(Clone, Copy)]
pub struct Figures {
    /// The CPU time for a batch, in microseconds.
    pub cpu: f64,
    /// The megabytes of keys and values in a second.
    pub rate: f64,
}

pub fn run(case: Case, settings: &Settings, broker: &Broker) -> Result<BTreeMap<Client, Figures>> {
    let topics = broker.create(&case.name(), 1, 1)?;
    let link = Link::open(broker.address, case.round_trip)?;
    let input = Input::generate(case.shape);
    if case.call == Call::Fetch {
        fill(&broker.address.to_string(), &topics.names[0], case, &input)?;
    }
    let trial = Trial { case, settings, topics, input };
    let address = if case.round_trip.is_zero() { broker.address } else { link.address() };
    let job = |client, address: SocketAddr| Job {
        client,
        case,
        address: address.to_string(),
        topic: trial.topics.names[0].clone(),
    };

    let clients =
        Client::ALL.into_iter().filter(|&client| settings.only.is_none_or(|only| only == client));
    let mut runs: BTreeMap<_, _> = clients.map(|client| (client, Vec::new())).collect();
    // This turn is not measured, since it also lets the broker compile its code for these requests.
    for &client in runs.keys() {
        trial.run(&job(client, broker.address), Check::Contents)?;
    }
    for _ in 0..settings.turns.unwrap_or(if case.round_trip.is_zero() { 5 } else { 3 }) {
        for (&client, runs) in &mut runs {
            let run = trial.run(&job(client, address), Check::Count)?;
            eprintln!(
                "  {}: {:.0} ms, CPU {:.1} ms",
                client.name(),
                run.seconds * 1e3,
                run.cpu_seconds * 1e3
            );
            runs.push(run);
        }
    }
    Ok(runs.iter().map(|(&client, runs)| (client, trial.figures(runs))).collect())
}

/// Writes the batches that all readers get.
fn fill(address: &str, topic: &str, case: Case, input: &Input) -> Result<()> {
    let mut producer = librdkafka::Producer::open(address, topic, case)?;
    for batch in input.batches(case.all_batches()) {
        producer.send(batch)?;
        // Otherwise, librdkafka could send the start of the next batch too.
        if batch.len() > 1 {
            producer.flush()?;
        }
    }
    producer.flush()
}

struct Trial<'a> {
    case: Case,
    settings: &'a Settings,
    topics: Topics<'a>,
    input: Input,
}

/// The comparison of the log with the records that a writer has sent. A reader's records are always compared in full.
#[derive(PartialEq)]
enum Check {
    Count,
    Contents,
}

impl Trial<'_> {
    fn run(&self, job: &Job, check: Check) -> Result<Measurement> {
        let fail =
            |reason: &str| format!("{} in {}: {reason}", job.client.name(), self.case.name());
        let ends = self.topics.ends()?;
        let measured = meter::spawn(&env::current_exe()?, &self.settings.wrap, job)?;
        let Measurement { records, payload, digest, .. } = measured;
        measured.verify(records, self.case.all_records()).map_err(|reason| fail(&reason))?;

        let sent = || self.input.tally(self.case.all_batches());
        let is_right = if self.case.call == Call::Fetch {
            Tally { records, payload, digest } == sent()
        } else if check == Check::Contents {
            let mut log = Tally::default();
            self.topics.map_since(&ends, |record| {
                log.add(record.key().unwrap_or_default(), record.payload().unwrap_or_default());
                Ok(())
            })?;
            log == sent()
        } else {
            self.topics.count_since(&ends)? == self.case.all_records()
        };
        if is_right { Ok(measured) } else { Err(fail("the records differ from the input").into()) }
    }

    fn figures(&self, runs: &[Measurement]) -> Figures {
        let median = |figure: fn(&Measurement) -> f64| {
            quantile(runs.iter().map(figure).collect(), 0.5).expect("each client has a run")
        };
        let megabytes = self.input.tally(self.case.batches).payload as f64 / 1e6;
        Figures {
            cpu: median(|run| run.cpu_seconds) * 1e6 / self.case.batches as f64,
            rate: megabytes / median(|run| run.seconds),
        }
    }
}
