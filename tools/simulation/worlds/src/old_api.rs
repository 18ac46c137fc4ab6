//! The deprecated API of `kafka-edge`, which the worlds with [`Feature::OldApi`] use.

#![expect(deprecated, reason = "released programs still use this API, so some worlds do too")]

use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::program::Polled;
use crate::task::Task;
use crate::world::World;
use crate::world::firmware::GROUP;
use kafka_edge::{
    Compression, Config, Fate, Group, Kafka, Login, Next, Options, Outcome, Report, Start, Status,
    Ticket,
};

/// Returns the settings that a `Config` can express.
pub fn basic_options<'o>(
    world: &'o World,
    login: Login<'o>,
    compression: Compression,
) -> Options<'o> {
    Options::from(Config {
        login,
        linger: world.firmware.linger,
        group: if world.has(Feature::Group) { Group::new(GROUP) } else { Group::NONE },
        compression,
        seed: world.seed as u32,
        ..Config::new(&world.firmware.bootstrap)
    })
}

/// A subscription with automatic commits.
pub struct Follower<'d>(kafka_edge::Follower<'d>);

impl<'d> Follower<'d> {
    pub fn new(kafka: Kafka<'d>, topic: &str, start: Start) -> Self {
        Self(kafka.follow(topic, start))
    }

    pub fn poll<'b>(&mut self, task: Option<&Task>, buffer: &'b mut [u8]) -> Polled<'b> {
        let next = match task {
            Some(task) => task.poll(self.0.next(buffer)),
            None => self.0.try_next(buffer),
        };
        match next {
            None => Polled::Nothing,
            Some(Next::Record(begin)) => Polled::Record { begin, len: begin.value.len() },
            Some(Next::Long { begin, length }) => Polled::Record { begin, len: length },
            Some(Next::Missed { records }) => Polled::Missed { records },
        }
    }

    pub fn rest(&mut self, task: Option<&Task>, buffer: &mut [u8]) -> Option<usize> {
        match task {
            Some(task) => task.poll(self.0.rest(buffer)),
            None => self.0.try_rest(buffer),
        }
    }
}

/// Checks that the fate of a record agrees with its `outcome`.
pub fn check_fate(kafka: Kafka<'_>, ticket: Ticket, outcome: Outcome) -> Verdict {
    let fate = kafka.try_fate(ticket);
    ensure!(
        fate.is_some_and(|fate| (fate == Fate::Delivered) == (outcome == Outcome::Delivered)),
        "truth: fate and outcome differ",
        "{ticket:?}: {fate:?} and {outcome:?}"
    );
    Ok(())
}

/// Checks that the report is the summary of the current `status`.
pub fn check_report(kafka: Kafka<'_>, status: &Status) -> Verdict {
    let report = kafka.report();
    ensure!(
        report == Report::from(status),
        "truth: report and status differ",
        "{report:?} and {status:?}"
    );
    Ok(())
}
