//! The end of a story with commands: all of them arrive, obstacles are named, and an idle wake is cheap.

use crate::clock::{self, MINUTE, SECOND};
use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::oracle::causes;
use crate::run::BOOT_TIME;
use crate::sensor::Run;
use crate::sensor::commands::Mood;
use crate::sensor::ending::PROBE_LEN;
use kafka_sensor::Cause;
use std::time::Duration;

impl<const W: usize, const P: usize> Run<'_, W, P> {
    /// Lets all commands arrive, unless they have an obstacle. One of the readings is no excuse.
    pub(super) fn settle_commands(&mut self) -> Verdict {
        if self.world.commands.is_none()
            || self.listener.mood == Mood::Deaf
            || !causes::command_obstacles(self.world, &self.modem.site).is_empty()
        {
            return Ok(());
        }
        self.end_open_wakes()?;
        self.inbox.sync(&self.modem.site);
        // A quota whose window is smaller than a response is an obstacle to any consumer. It is lifted with the others.
        let is_throttled = |run: &Self| {
            run.modem.site.limits_fetches() && run.listener.cause() == Some(Cause::Throttled)
        };
        self.pursue("a command does not arrive", |run| run.inbox.is_complete() || is_throttled(run))
    }

    /// Ends a plain wake and one with commands, which need not read what was posted after they began.
    fn end_open_wakes(&mut self) -> Verdict {
        for _ in 0..2 {
            if self.wake.is_some() || self.inbox.is_awake() {
                self.work_until(clock::now() + self.wake_time())?;
            }
        }
        Ok(())
    }

    /// Checks that the sensor names an obstacle of the commands. Returns `false` if they have none.
    pub(super) fn name_command_obstacle(&mut self) -> Verdict<bool> {
        let obstacles = causes::command_obstacles(self.world, &self.modem.site);
        if !obstacles.is_empty() {
            self.restart(BOOT_TIME)?;
            self.pursue("the commands do not name an obstacle", |run| {
                run.listener.cause().is_some_and(|cause| obstacles.contains(&cause))
            })?;
        }
        Ok(!obstacles.is_empty())
    }

    /// Checks that a wake without new commands takes one connection for each leader, and at best one round trip on each.
    pub(super) fn listen_as_usual(&mut self) -> Verdict {
        use Feature::*;
        if self.world.commands.is_none() {
            return Ok(());
        }
        // The first wake finds both leaders.
        self.count_idle_wake(true)?;
        let (site, world) = (&self.modem.site, self.world);
        let (topic, partition) = site.command_partition();
        let leader = site.cluster().leader(topic, partition);
        let own = self.oracle.ledger.last_partition().map(|(topic, partition)| {
            site.cluster().leader(&world.topics[topic].name, partition as i32)
        });
        let leaders = if own == Some(leader) { 1 } else { 2 };

        // Long names and secrets can fill the buffer for requests.
        let is_short = world.has_topic_ids()
            && !world.features.any(&[Token, Scram, LongSecret, LongTopicNames]);
        for (has_reading, expected) in [(true, leaders), (false, 1)] {
            let mut cost = self.count_idle_wake(has_reading)?;
            // One connection in 32 asks another broker whether the leader has been replaced. If that cuts the wake short, the
            // commands get the next turn, which a wake without a reading uses up.
            for _ in 0..3 {
                if cost.1 > expected {
                    self.count_idle_wake(false)?;
                    cost = cost.min(self.count_idle_wake(has_reading)?);
                }
            }
            let (connections, round_trips, took) = cost;
            let is_shortest =
                is_short && !(has_reading && world.features.any(&[Kafka3_9, Redpanda]));
            let travel =
                2 * expected as u32 * (world.link.round_trip + world.link.transfer_time(600));
            // A short wake has the time to visit only one leader.
            let is_cut_short = expected == 2 && took > self.wake_time();
            ensure!(
                (connections == expected || is_cut_short && connections == 3)
                    && (!is_shortest || round_trips == expected && took < travel + SECOND / 4),
                "cost: an idle wake with commands takes too much",
                "{connections} connections, {round_trips} round trips and {took:?} for {expected} leaders"
            );
        }
        self.listener.mood = Mood::Deaf;
        Ok(())
    }

    /// Restarts and wakes the device. Returns the connections, the round trips and the time that it needs.
    fn count_idle_wake(&mut self, has_reading: bool) -> Verdict<(u64, u64, Duration)> {
        self.restart(MINUTE)?;
        let (start, round_trips) = (clock::now(), self.modem.round_trips);
        let connections = self.modem.site.cluster().traffic().connections;
        if has_reading {
            self.send(PROBE_LEN, None)?;
        }
        self.work_until(clock::now() + self.wake_time())?;
        self.settle()?;
        let connections = self.modem.site.cluster().traffic().connections - connections;
        Ok((connections, self.modem.round_trips - round_trips, clock::now() - start))
    }
}
