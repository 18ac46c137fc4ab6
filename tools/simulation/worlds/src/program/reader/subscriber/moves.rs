//! The seeks of a program, and its changes of partitions.
//!
//! The program moves only directly after a poll, when it has been told of each partition that it has lost.

use crate::dice::Dice;
use crate::failure::Verdict;
use crate::feature::Feature;
use crate::oracle::Oracle;
use crate::oracle::readings::Choice;
use crate::program::reader::subscriber::Subscriber;
use crate::site::Site;
use crate::task::Task;
use crate::world::World;
use kafka_edge::StartAt;

/// The moves that the program wants to make.
pub(super) struct Plans {
    may_seek: bool,
    may_assign: bool,
    /// The number of moves that the program may still make without a call of the story.
    spare: usize,
    seeks: usize,
    assigns: usize,
}

impl Plans {
    pub(super) fn draw(world: &World, choice: &Choice, dice: &mut Dice) -> Self {
        Self {
            may_seek: world.has(Feature::Seeks) && !choice.may_move(world),
            may_assign: world.has(Feature::Assigns) && !matches!(choice, Choice::Key(_)),
            spare: dice.below(5),
            seeks: 0,
            assigns: 0,
        }
    }

    /// Sometimes plans a move after a record, while further ones may be in the fetch buffer.
    pub(super) fn note_record(&mut self, dice: &mut Dice) {
        self.seeks += usize::from(self.may_seek && self.spend(dice, 10));
        self.assigns += usize::from(self.may_assign && self.spend(dice, 5));
    }

    /// Returns `true` with a `chance` in percent, as long as a move is spare.
    fn spend(&mut self, dice: &mut Dice, chance: usize) -> bool {
        let spends = self.spare > 0 && dice.percent(chance);
        self.spare -= usize::from(spends);
        spends
    }
}

impl Subscriber<'_, '_> {
    pub fn plan_seek(&mut self) {
        self.plans.seeks += usize::from(self.plans.may_seek) * self.dice.size(1..=3);
    }

    pub fn plan_assign(&mut self) {
        self.plans.assigns += usize::from(self.plans.may_assign) * self.dice.size(1..=2);
    }

    /// Makes a planned move. Returns `false` if there is none, or if it is too early.
    pub fn make_move(
        &mut self,
        task: Option<&Task>,
        site: &Site<'_>,
        oracle: &mut Oracle<'_>,
    ) -> Verdict<bool> {
        if self.plans.assigns > 0 && self.assign(task, oracle)? {
            self.plans.assigns -= 1;
            return Ok(true);
        }
        if self.plans.seeks == 0 {
            return Ok(false);
        }
        let assigned = oracle.readings.assigned(self.topic);
        if assigned.is_empty() {
            return Ok(false);
        }
        let absent = self.world.topics[self.topic].max_partitions;
        let partition = if self.dice.percent(5) { absent } else { self.dice.pick(&assigned) };
        let has_sought = self.seek(task, partition, site, oracle)?;
        self.plans.seeks -= usize::from(has_sought);
        Ok(has_sought)
    }

    /// Sometimes seeks in a partition before its first record.
    pub(super) fn seek_at_start(
        &mut self,
        task: Option<&Task>,
        partition: usize,
        site: &Site<'_>,
        oracle: &mut Oracle<'_>,
    ) -> Verdict {
        if self.plans.may_seek && self.plans.spend(&mut self.dice, 15) {
            self.seek(task, partition, site, oracle)?;
        }
        Ok(())
    }

    /// Tells the oracle the positions that the leaders have found for seeks.
    pub(super) fn watch_seeks(&self, site: &Site<'_>, oracle: &mut Oracle<'_>) -> Verdict {
        let Some(consumer) = self.consumer.as_ref().filter(|_| self.plans.may_seek) else {
            return Ok(());
        };
        for partition in oracle.readings.seeking(self.topic) {
            if let Some(position) = consumer.position(partition as i32) {
                oracle.end_seek(site, self.topic, partition, position as usize)?;
            }
        }
        Ok(())
    }

    /// Seeks to a random target. Returns `false` if it is too early.
    fn seek(
        &mut self,
        task: Option<&Task>,
        partition: usize,
        site: &Site<'_>,
        oracle: &mut Oracle<'_>,
    ) -> Verdict<bool> {
        let exists = partition < site.partitions(self.topic);
        let end = if exists { site.end_offset(self.topic, partition) } else { 0 };
        let offset = self.dice.below(end + 3);
        let time = oracle.timestamp(self.topic, partition, offset);
        let target = match self.dice.below(8) {
            0 => StartAt::Oldest,
            1 => StartAt::Newest,
            2 | 3 => StartAt::Time(
                time.unwrap_or(site.cluster().timestamp()).max(0) + self.dice.below(2) as i64,
            ),
            _ => StartAt::Offset(offset as i64),
        };
        let Some(consumer) = &mut self.consumer else { return Ok(false) };
        let result = match task {
            Some(task) => task.poll(consumer.seek(partition as i32, target)),
            None => consumer.try_seek(partition as i32, target),
        };
        let Some(result) = result else { return Ok(false) };
        self.forget_offsets();
        oracle.readings.seek(site, self.topic, partition, target, result).map(|()| true)
    }

    /// Chooses random partitions. Returns `false` if it is too early.
    fn assign(&mut self, task: Option<&Task>, oracle: &mut Oracle<'_>) -> Verdict<bool> {
        let list = Choice::draw_list(&mut self.dice, self.world.topics[self.topic].min_partitions);
        let Some(consumer) = &mut self.consumer else { return Ok(false) };
        let result = match task {
            Some(task) => task.poll(consumer.assign(&list)),
            None => consumer.try_assign(&list),
        };
        let Some(result) = result else { return Ok(false) };
        self.forget_offsets();
        oracle.readings.choose(self.topic, list, result).map(|()| true)
    }
}
