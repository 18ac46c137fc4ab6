//! The end of each story: the faults stop, and the client has to catch up and come to rest.

use crate::clock::{self, MINUTE, SECOND};
use crate::device;
use crate::dice::Dice;
use crate::failure::{Verdict, fail};
use crate::feature::Feature;
use crate::oracle::cost::Period;
use crate::oracle::ledger::Route;
use crate::oracle::problems;
use crate::oracle::progress::{self, Deadline, Remainder};
use crate::run::Life;
use std::time::Duration;

/// The time for which the status may show a single event, such as a refused record.
const EVENT_LIFETIME: Duration = Duration::from_secs(301);
/// The size of the values that only probe a partition.
const PROBE_LEN: usize = 10;

impl Life<'_, '_, '_, '_> {
    pub(super) fn calm(&mut self) -> Verdict {
        self.site.cluster().clear_faults();
        self.flash.calm();
        // Brokers come back, and late requests arrive.
        if self.world.features.any(&[Feature::Faults, Feature::Crashes, Feature::Doubts]) {
            self.wait(41 * SECOND)
        } else {
            Ok(())
        }
    }

    pub(super) fn settle(&mut self) -> Verdict {
        self.pursue(|life| {
            progress::unwritten(life.world, life.site, life.oracle, life.outbox, life.kafka)
                .or_else(|| progress::unread(life.world, life.site, life.oracle))
        })?;
        self.oracle.audit(self.site, self.kafka)?;
        self.oracle.fates.check_duplicates(&self.oracle.ledger, &self.kafka.status())
    }

    /// Runs until nothing remains, or fails at the deadline.
    fn pursue(&mut self, mut remainder: impl FnMut(&mut Self) -> Remainder) -> Verdict {
        let mut deadline =
            Deadline::new(self.world, self.oracle.work()).after_timeouts(self.silences);
        let start = clock::now();
        self.run_program()?;
        while let Some((kind, detail)) = remainder(self) {
            if clock::now() >= deadline.update(self.oracle.work()) {
                let cause = self
                    .kafka
                    .problems()
                    .next()
                    .map_or("no problem".into(), |problem| format!("{:?}", problem.cause()));
                fail!(
                    format!("progress: {kind}, with {cause}"),
                    "{detail} after {:.0?}; {}",
                    clock::now() - start,
                    problems::describe(self.kafka)
                );
            }
            let time = SECOND + self.world.link.round_trip;
            self.wait(time)?;
            let readings = &self.oracle.readings;
            let holdups = problems::holdups(self.world, self.kafka);
            if holdups
                .iter()
                .any(|topic| readings.is_paused(*topic) && readings.has_uncommitted(*topic))
            {
                deadline.hold_up(time);
            }
        }
        Ok(())
    }

    fn has_obstacle(&self) -> bool {
        (0..self.world.topics.len())
            .any(|topic| !self.site.can_write(topic) || !self.site.can_read(topic))
    }

    fn writable_topics(&self) -> Vec<usize> {
        (0..self.world.topics.len())
            .filter(|topic| self.world.topics[*topic].is_produced && self.site.can_write(*topic))
            .collect()
    }

    pub(super) fn send_keys(&mut self) -> Verdict {
        for topic in self.writable_topics() {
            (0..8).for_each(|key| self.outbox.add(topic, Route::Key(format!("k{key}")), PROBE_LEN));
        }
        self.run_program()
    }

    pub(super) fn sweep(&mut self) -> Verdict {
        use Feature::*;
        // An idle client has not noticed these changes yet.
        if !self.world.features.any(&[BrokersRetire, BrokersMove, ClusterReplaced, DeadBootstrap]) {
            let is_paused =
                (0..self.world.topics.len()).any(|topic| self.oracle.readings.is_paused(topic));
            self.begin(if self.has_obstacle() || is_paused {
                Period::Obstacle
            } else {
                Period::Health
            })?;
        }
        for topic in self.writable_topics() {
            for partition in 0..self.site.partitions(topic) {
                self.outbox.add(topic, Route::Partition(partition), PROBE_LEN);
            }
        }
        let mut partitions: Vec<_> = progress::readable(self.world, self.site).collect();
        for &(topic, partition) in &partitions {
            let stale = self.oracle.readings.stale_offset(topic, partition);
            for _ in 0..=stale.saturating_sub(self.site.end_offset(topic, partition)) {
                self.site.append(topic, Some(partition));
            }
        }
        // `Start::Newest` gets only the records after its lookup, so those partitions get more until one arrives.
        let (start, mut next) = (clock::now(), clock::now() + SECOND);
        self.pursue(|life| {
            partitions
                .retain(|(topic, partition)| life.oracle.readings.is_floating(*topic, *partition));
            if clock::now() >= next {
                partitions
                    .iter()
                    .for_each(|(topic, partition)| life.site.append(*topic, Some(*partition)));
                next =
                    clock::now() + (clock::now() - start).min(progress::patience(life.world) / 8);
            }
            partitions.first().map(|(topic, partition)| {
                ("a partition is not read".into(), format!("topic {topic}, partition {partition}"))
            })
        })
    }

    pub(super) fn mend(&mut self) -> Verdict {
        if !self.has_obstacle() {
            return Ok(());
        }
        if self.world.has(Feature::Blackhole) {
            // An attempt from the last outage can still time out, and replace the cause for its address.
            self.wait(progress::MAX_CONNECT_TIMEOUT)?;
        }
        let unnamed = |life: &Self| {
            problems::unnamed_obstacle(life.world, life.site, life.oracle, life.kafka)
        };
        self.pursue(|life| {
            unnamed(life)
                .map(|obstacle| (format!("the status does not name {obstacle}"), String::new()))
        })?;
        self.pursue(|life| {
            let untold = life.oracle.alerts.untold(life.site);
            untold.map(|cause| (format!("no poll returns {cause:?}"), String::new()))
        })?;
        self.begin(Period::Obstacle)?;
        let longest = if self.readers.is_empty() { 2_000 } else { 400 };
        self.wait(Dice::new(self.world.seed, "obstacle").seconds(5..=longest))?;
        if let Some(obstacle) = unnamed(self) {
            fail!(
                format!("progress: the status stops naming {obstacle}"),
                "{}",
                problems::describe(self.kafka)
            );
        }
        self.begin(Period::Faults)?;
        if self.world.has(Feature::TlsScheme) {
            return Ok(());
        }
        crate::trace::trace!("world", "the obstacles are removed");
        self.site.mend();
        self.disturb();
        if self.world.has(Feature::WrongPassword) {
            self.kafka.set_login(device::login(self.world));
            self.device.notify();
        }
        self.oracle.sync(self.site)?;
        self.settle()?;
        self.sweep()
    }

    pub(super) fn clear(&mut self) -> Verdict {
        // The rustdoc of `Problem`: an event stays a problem until the first response after its lifetime. If the program
        // cannot send, that is the response to a Fetch request.
        let awaits_fetch = self.world.has(Feature::LongPoll) && self.writable_topics().is_empty();
        let poll = if awaits_fetch { device::LONG_POLL } else { Duration::ZERO };
        let end = clock::now() + EVENT_LIFETIME + poll;
        // A clock that was never set stays so.
        let has_problem = |life: &Self| {
            life.kafka.problems().any(|own| own.cause() != kafka_edge::Cause::ClockNotSet)
        };
        while has_problem(self) && self.step(end)? {}
        if has_problem(self) {
            // Only a response ends the problem of a single event.
            if let Some(topic) = self.writable_topics().first() {
                self.outbox.add(*topic, Route::Any, PROBE_LEN);
            }
            self.settle()?;
        }
        self.pursue(|life| {
            has_problem(life).then(|| ("a problem outlasts its cause".into(), String::new()))
        })
    }

    pub(super) fn idle(&mut self, time: Duration) -> Verdict {
        if self.readers.is_empty() {
            // Requests in flight complete.
            self.wait(MINUTE + 10 * self.world.link.round_trip)?;
        }
        self.begin(Period::Idleness)?;
        self.wait(time)?;
        self.settle()?;
        self.meter.check(self.oracle.work())
    }
}
