//! The workloads, and what is measured in them.

use crate::limits::{GROWTH, LIMITS, Limit};
use linux_bench::Result;
use linux_bench::clients::Codec;
use linux_bench::link::FAR;
use linux_bench::records::MEAN_SIZE;
use std::fmt;
use std::time::Duration;

/// A workload that both clients run.
#[derive(Clone)]
pub struct Case {
    pub name: String,
    pub work: Work,
    pub topics: usize,
    /// The number of partitions of each topic.
    pub partitions: i32,
    pub records: usize,
    pub codec: Codec,
    /// `true` if `kafka-edge` has a `FileStore`.
    pub has_store: bool,
    /// The number of backlogs that a run stores before it drains the first. Their mean time and CPU count.
    pub backlogs: usize,
    /// The round trip that a proxy adds. With zero, clients connect to the broker directly.
    pub round_trip: Duration,
    /// `true` if the link is cut every 30 seconds.
    pub has_cuts: bool,
    pub turns: usize,
    /// The time limit of a run, in seconds.
    pub timeout: u64,
}

#[derive(Clone, Copy, PartialEq)]
pub enum Work {
    /// Produces as fast as possible.
    Burst,
    /// Produces this number of records in each second.
    Paced(u32),
    /// Stores records while the link is down. A second process then delivers them.
    Backlog,
    /// Consumes records that are already in the log.
    CatchUp,
    /// Consumes records that arrive now and then.
    Quiet,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Metric {
    Time,
    Cpu,
    Rss,
    OfflineTime,
    OfflineCpu,
    OfflineRss,
    MedianDelay,
    P99Delay,
    Starved,
    Delivered,
    /// The bytes that the kernel accounts to the process, for each byte of payload.
    DiskBytes,
    /// The bytes written to the block device for each byte of payload.
    DeviceBytes,
}

pub fn all() -> Vec<Case> {
    let cases = [producers(), slow_producers(), consumers(), backlogs()].concat();
    for case in &cases {
        assert!(case.rows().next().is_some(), "{} has no row in limits.rs", case.name);
    }
    cases
}

fn producers() -> Vec<Case> {
    let mut cases = Vec::new();
    for (name, has_store) in [("producer", false), ("store", true)] {
        for partitions in [1, 12, 120, 1_200] {
            let case = Case::new(format!("{name}-{partitions}"), Work::Burst, partitions);
            // These runs wait for memory, and differ by a quarter on a shared machine.
            cases.push(Case { has_store, turns: 5, ..case });
        }
    }
    cases.push(Case { topics: 100, ..Case::new("topics-cpu", Work::Burst, 3) });
    for codec in [Codec::Gzip, Codec::Snappy, Codec::Lz4, Codec::Zstd, Codec::Libzstd] {
        cases.push(Case { codec, ..Case::new(format!("compress-{codec}"), Work::Burst, 12) });
    }
    cases
}

fn slow_producers() -> Vec<Case> {
    let far = |name: &str, work, partitions, records| Case {
        records,
        round_trip: FAR,
        ..Case::new(name, work, partitions)
    };
    let mut cases = vec![Case { topics: 100, ..far("topics-burst", Work::Burst, 3, 100_000) }];
    // With a store, a partition has one batch in flight, which limits few partitions on a slow link.
    for partitions in [12, 120] {
        let records = 44_000_000 / MEAN_SIZE;
        let case = far(&format!("far-store-{partitions}"), Work::Burst, partitions, records);
        cases.push(Case { has_store: true, ..case });
    }
    let case = far("cuts", Work::Paced(250), 120, 10_000);
    cases.push(Case { has_store: true, has_cuts: true, turns: 1, timeout: 100, ..case });
    for partitions in [12, 120] {
        cases.push(far(&format!("steady-{partitions}"), Work::Paced(500), partitions, 3_500));
    }
    let case = Case::new("wear", Work::Paced(50), 12);
    cases.push(Case { records: 750, has_store: true, turns: 1, ..case });
    cases
}

fn consumers() -> Vec<Case> {
    let mut cases = Vec::new();
    for (prefix, round_trip) in [("", Duration::ZERO), ("far-", FAR)] {
        for partitions in [120, 1_200] {
            let case =
                Case::new(format!("{prefix}catch-up-{partitions}"), Work::CatchUp, partitions);
            cases.push(Case { round_trip, ..case });
        }
    }
    cases.push(Case { records: 30, round_trip: FAR, ..Case::new("quiet", Work::Quiet, 120) });
    for codec in [Codec::None, Codec::Snappy, Codec::Lz4, Codec::Zstd, Codec::Libzstd] {
        cases.push(Case { codec, ..Case::new(format!("consumer-{codec}"), Work::CatchUp, 12) });
    }
    cases
}

fn backlogs() -> Vec<Case> {
    let backlog = |(size, megabytes): (&str, usize)| {
        let case = Case::new(format!("backlog-{size}"), Work::Backlog, 12);
        let records = megabytes * 1_000_000 / MEAN_SIZE;
        // The kernel's work for a byte depends on the volume: a small file gets pages that were just freed, and stays in the
        // page cache. So a backlog is compared with ten that have the same volume together.
        let (backlogs, timeout) = if megabytes < 1_000 { (10, 30) } else { (1, 120) };
        Case { records, has_store: true, backlogs, timeout, ..case }
    };
    [("10mb", 10), ("100mb", 100), ("1gb", 1_000)].map(backlog).into()
}

/// Returns the cases that the names stand for, or all if there are no names.
pub fn select(names: &[String]) -> Result<Vec<Case>> {
    let mut cases = all();
    if let Some(name) = names.iter().find(|name| !cases.iter().any(|case| case.matches(name))) {
        return Err(format!("{name} is neither a case nor an option: see --list and --help").into());
    }
    cases.retain(|case| names.is_empty() || names.iter().any(|name| case.matches(name)));
    Ok(cases)
}

impl Case {
    fn new(name: impl Into<String>, work: Work, partitions: i32) -> Self {
        Self {
            name: name.into(),
            work,
            topics: 1,
            partitions,
            records: 500_000,
            codec: Codec::None,
            has_store: false,
            backlogs: 1,
            round_trip: Duration::ZERO,
            has_cuts: false,
            turns: 3,
            timeout: 35,
        }
    }

    /// Returns the case's rows in the table.
    pub fn rows(&self) -> impl Iterator<Item = (Metric, Limit)> {
        let rows = LIMITS.iter().filter(|(name, ..)| *name == self.name);
        rows.map(|&(_, metric, limit)| (metric, limit))
    }

    fn matches(&self, name: &str) -> bool {
        if name == "growth" {
            return GROWTH
                .iter()
                .any(|&(small, large, ..)| self.name == small || self.name == large);
        }
        self.name.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
    }

    /// Returns `true` if the case measures only the store, which librdkafka does not have.
    pub fn is_about_store(&self) -> bool {
        self.rows().any(|(metric, _)| matches!(metric, Metric::OfflineRss | Metric::DiskBytes))
    }
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let megabytes = (self.records * MEAN_SIZE) as f64 / 1e6;
        match self.work {
            Work::Burst => write!(f, "produce {megabytes:.0} MB")?,
            Work::Paced(rate) => write!(f, "produce {rate} records/s")?,
            Work::Backlog => write!(f, "backlog of {megabytes:.0} MB")?,
            Work::CatchUp => write!(f, "consume {megabytes:.0} MB")?,
            Work::Quiet => f.write_str("consume a quiet topic")?,
        }
        match (self.topics, self.partitions) {
            (1, 1) => f.write_str(", 1 partition")?,
            (1, partitions) => write!(f, ", {partitions} partitions")?,
            (topics, partitions) => write!(f, ", {topics} topics of {partitions} partitions")?,
        }
        if self.codec != Codec::None {
            write!(f, ", {}", self.codec)?;
        }
        if self.has_store {
            f.write_str(", FileStore")?;
        }
        if !self.round_trip.is_zero() {
            write!(f, ", {} ms", self.round_trip.as_millis())?;
        }
        if self.has_cuts {
            f.write_str(", cut every 30 s")?;
        }
        Ok(())
    }
}
