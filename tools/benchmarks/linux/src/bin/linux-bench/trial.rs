//! Runs the clients in one case, and verifies their work.

use crate::Settings;
use crate::cases::{Case, Metric, Work};
use crate::job::{Client, Job, Task};
use linux_bench::Result;
use linux_bench::broker::{Broker, Topics};
use linux_bench::clients::Producer;
use linux_bench::clients::librdkafka::{Writer, producer_config};
use linux_bench::link::Link;
use linux_bench::meter::{self, Measurement, quantile, unix_time};
use linux_bench::records::{DISTINCT, Records};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;
use std::{env, fs, thread};
use tempfile::TempDir;

/// The seconds at the start of a run in which delays do not count, since the client is still connecting.
const WARM_UP: f64 = 3.0;

/// A partition starves if one of its records is delayed by more seconds than this.
const STARVED: f64 = 2.0;

const FIRST_CUT: Duration = Duration::from_secs(5);
const CUT_INTERVAL: Duration = Duration::from_secs(30);

/// The figures of a run, or the reason why it does not count.
pub type Run = std::result::Result<BTreeMap<Metric, f64>, String>;

/// The runs of each client. A client's turns end at the first run that fails.
pub type Turns = BTreeMap<Client, Vec<Run>>;

pub struct Trial<'a> {
    case: &'a Case,
    settings: &'a Settings,
    broker: &'a Broker,
    topics: Topics<'a>,
    warm_up: Topics<'a>,
    records: Records,
    directory: TempDir,
}

impl<'a> Trial<'a> {
    pub fn prepare(case: &'a Case, settings: &'a Settings, broker: &'a Broker) -> Result<Self> {
        if matches!(case.work, Work::Paced(_)) && case.records > DISTINCT {
            return Err(format!("{} can have at most {DISTINCT} records", case.name).into());
        }
        let topics = broker.create(&case.name, case.topics, case.partitions)?;
        let warm_up = broker.create(&format!("{}-warm-up", case.name), 1, 1)?;
        let (records, directory) = (Records::generate(case.records), TempDir::new()?);
        records.save(&directory.path().join("input"))?;
        let trial = Self { case, settings, broker, topics, warm_up, records, directory };
        if case.work == Work::CatchUp {
            trial.fill()?;
        }
        Ok(trial)
    }

    /// Writes the records that both consumers read, in batches whose size does not depend on the machine's speed.
    fn fill(&self) -> Result<()> {
        let mut config = producer_config(&self.broker.address.to_string(), self.case.codec);
        config.set("batch.size", "65536").set("linger.ms", "1000");
        let mut writer = Writer::new(config.set("queue.buffering.max.kbytes", "1048576"))?;
        for (key, value) in self.records.take(self.case.records) {
            writer.send(&self.topics.names[0], key, value)?;
        }
        writer.flush()
    }

    pub fn run(&self) -> Result<Turns> {
        let takes_part = |&client: &Client| {
            self.settings.only.is_none_or(|only| only == client)
                && (client == Client::Edge || !self.case.is_about_store())
        };
        let clients = Client::ALL.into_iter().filter(takes_part);
        let mut turns: Turns = clients.map(|client| (client, Vec::new())).collect();
        for _ in 0..self.case.turns {
            for (&client, runs) in &mut turns {
                if runs.iter().all(Run::is_ok) {
                    let run = self.run_once(client)?;
                    eprintln!("  {}: {}", client.name(), crate::table::summary(&run));
                    runs.push(run);
                }
            }
        }
        Ok(turns)
    }

    fn run_once(&self, client: Client) -> Result<Run> {
        let case = self.case;
        let link = Link::open(self.broker.address, case.round_trip)?;
        let address = if case.round_trip.is_zero() { self.broker.address } else { link.address() };
        let store = TempDir::new_in(&self.directory)?;
        let job = |task| Job {
            client,
            task,
            address: address.to_string(),
            topics: self.topics.names.clone(),
            warm_up_topic: self.warm_up.names[0].clone(),
            partitions: case.partitions,
            records: case.records,
            input: self.directory.path().join("input"),
            codec: case.codec,
            store: case.has_store.then(|| store.path().join("store")),
            timeout: Duration::from_secs(case.timeout),
            librdkafka: self.settings.librdkafka.clone(),
        };
        match case.work {
            Work::Burst => self.deliver(&job(Task::Produce { rate: None })),
            Work::Paced(rate) => self.pace(&job(Task::Produce { rate: Some(rate) }), rate, &link),
            Work::Backlog => {
                link.take_down();
                let offline = Job { address: link.address().to_string(), ..job(Task::Store) };
                self.store_and_drain(&offline, &job(Task::Drain), store.path())
            }
            Work::CatchUp => self.catch_up(&job(Task::Consume)),
            Work::Quiet => {
                let since = unix_time() + WARM_UP;
                self.listen(&job(Task::Listen { since }), since)
            }
        }
    }

    /// Runs a job after which the log has all records.
    fn deliver(&self, job: &Job) -> Result<Run> {
        let ends = self.topics.ends()?;
        let measured = self.produce(job)?;
        Ok(self.verify(&measured, self.topics.count_since(&ends)?))
    }

    fn pace(&self, job: &Job, rate: u32, link: &Link) -> Result<Run> {
        let ends = self.topics.ends()?;
        let device_start = device_bytes(self.directory.path());
        let (measured, cuts) = if self.case.has_cuts {
            with_cuts(link, || self.produce(job))
        } else {
            (self.produce(job), 0)
        };
        let measured = measured?;
        let device =
            device_bytes(self.directory.path()).zip(device_start).map(|(end, start)| end - start);
        let log = self.topics.read_since(&ends)?;
        let distinct = log.iter().map(|record| record.number).collect::<BTreeSet<_>>().len();
        if distinct < log.len() {
            return Ok(Err(format!("{} duplicates", log.len() - distinct)));
        }
        if self.case.has_cuts {
            eprintln!("  connections were cut {cuts} times");
            if cuts == 0 {
                return Ok(Err("no connection was cut".into()));
            }
        }

        // A delay begins when the record is due, so it includes the time for which `send` blocks.
        let (mut delays, mut starved) = (Vec::new(), BTreeSet::new());
        for record in &log {
            let due = record.number as f64 / f64::from(rate);
            let delay = record.time - measured.start - due;
            if due >= WARM_UP {
                delays.push(delay);
                starved.extend((delay > STARVED).then_some(record.partition));
            }
        }
        let has_delay_row = self.case.rows().any(|(metric, _)| metric == Metric::P99Delay);
        if has_delay_row && measured.is_finished && delays.is_empty() {
            return Ok(Err("no record after the warm-up".into()));
        }
        let payload = self.records.payload(self.case.records);
        Ok(self.verify(&measured, log.len()).map(|mut figures| {
            figures.insert(Metric::Delivered, log.len() as f64);
            figures.insert(Metric::Starved, starved.len() as f64);
            figures.extend(quantile(delays, 0.99).map(|delay| (Metric::P99Delay, delay * 1e3)));
            // A file system in memory counts no bytes.
            if measured.disk_bytes > 0 {
                figures.insert(Metric::DiskBytes, measured.disk_bytes as f64 / payload as f64);
            }
            figures
                .extend(device.map(|bytes| (Metric::DeviceBytes, bytes as f64 / payload as f64)));
            figures
        }))
    }

    /// Stores all of the case's backlogs in `directory`, and then drains them.
    fn store_and_drain(&self, store: &Job, drain: &Job, directory: &Path) -> Result<Run> {
        let count = self.case.backlogs;
        let for_each_backlog = |job: Job| {
            let path = |number: usize| Some(directory.join(number.to_string()));
            (0..count).map(move |number| Job { store: path(number), ..job.clone() })
        };
        let mut totals = BTreeMap::new();
        let mut add = |figures: BTreeMap<Metric, f64>, [time, cpu, rss]: [Metric; 3]| {
            *totals.entry(time).or_default() += figures[&Metric::Time] / count as f64;
            *totals.entry(cpu).or_default() += figures[&Metric::Cpu] / count as f64;
            let peak: &mut f64 = totals.entry(rss).or_default();
            *peak = peak.max(figures[&Metric::Rss]);
        };
        for job in for_each_backlog(store.clone()) {
            let measured = self.spawn(&job)?;
            match self.verify(&measured, measured.records) {
                Ok(figures) => {
                    add(figures, [Metric::OfflineTime, Metric::OfflineCpu, Metric::OfflineRss])
                }
                Err(reason) => return Ok(Err(format!("offline: {reason}"))),
            }
        }
        for job in for_each_backlog(drain.clone()) {
            match self.deliver(&job)? {
                Ok(figures) => add(figures, [Metric::Time, Metric::Cpu, Metric::Rss]),
                Err(reason) => return Ok(Err(reason)),
            }
        }
        Ok(Ok(totals))
    }

    fn catch_up(&self, job: &Job) -> Result<Run> {
        let measured = self.spawn(job)?;
        let payload = self.records.payload(self.case.records);
        if measured.is_finished && measured.payload != payload {
            return Ok(Err(format!("{} bytes instead of {payload}", measured.payload)));
        }
        Ok(self.verify(&measured, measured.records))
    }

    fn listen(&self, job: &Job, since: f64) -> Result<Run> {
        let measured = thread::scope(|scope| {
            let feeder = scope.spawn(|| self.feed(since));
            let measured = self.spawn(job);
            feeder.join().expect("the feeder does not panic").and(measured)
        })?;
        Ok(self.verify(&measured, measured.records).map(|mut figures| {
            let median = quantile(measured.delays, 0.5);
            figures.extend(median.map(|delay| (Metric::MedianDelay, delay * 1e3)));
            figures
        }))
    }

    /// Sends records directly to the broker at random intervals, until the case's number of them was sent after `since`.
    fn feed(&self, since: f64) -> Result<()> {
        let mut config = producer_config(&self.broker.address.to_string(), self.case.codec);
        let mut writer = Writer::new(config.set("linger.ms", "0"))?;
        let mut send = |key: &[u8]| {
            writer.send(&self.topics.names[0], key, unix_time().to_string().as_bytes())
        };
        // Lets the producer connect.
        send(b"first")?;
        thread::sleep(Duration::from_secs_f64((since - unix_time()).max(0.0)));
        let mut random = fastrand::Rng::with_seed(1);
        for (key, _) in self.records.take(self.case.records) {
            thread::sleep(Duration::from_millis(random.u64(20..250)));
            send(key)?;
        }
        writer.flush()
    }

    /// Runs a producer. If it does not finish, waits for its last requests, which would otherwise count for the next run.
    fn produce(&self, job: &Job) -> Result<Measurement> {
        let measured = self.spawn(job)?;
        if !measured.is_finished {
            thread::sleep(Duration::from_secs(2));
        }
        Ok(measured)
    }

    fn spawn(&self, job: &Job) -> Result<Measurement> {
        meter::spawn(&env::current_exe()?, &self.settings.wrap, job)
    }

    /// Returns the figures that all runs have, if the job has finished and `count` is the case's number of records.
    fn verify(&self, measured: &Measurement, count: usize) -> Run {
        measured.verify(count, self.case.records)?;
        Ok(BTreeMap::from([
            (Metric::Time, measured.seconds * 1e3),
            (Metric::Cpu, measured.cpu_seconds * 1e3),
            (Metric::Rss, measured.rss as f64 / 1e6),
        ]))
    }
}

/// Cuts the link at intervals while `run` runs. Also returns the number of cuts that have closed a connection.
fn with_cuts<T>(link: &Link, run: impl FnOnce() -> T) -> (T, usize) {
    let (running, end) = mpsc::channel::<()>();
    thread::scope(|scope| {
        let cutter = scope.spawn(move || {
            let (mut cuts, mut interval) = (0, FIRST_CUT);
            while end.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
                cuts += usize::from(link.cut());
                interval = CUT_INTERVAL;
            }
            cuts
        });
        let result = run();
        drop(running);
        (result, cutter.join().expect("the cutter does not panic"))
    })
}

/// Returns the bytes that all processes have written to the block device that holds `path`, if there is one.
fn device_bytes(path: &Path) -> Option<u64> {
    const SECTORS_WRITTEN: usize = 6;
    let device = rustix::fs::stat(path).ok()?.st_dev;
    let (major, minor) = (rustix::fs::major(device), rustix::fs::minor(device));
    let counters = fs::read_to_string(format!("/sys/dev/block/{major}:{minor}/stat")).ok()?;
    Some(counters.split_whitespace().nth(SECTORS_WRITTEN)?.parse::<u64>().ok()? * 512)
}
