//! Truth about the positions that a program chooses: by a seek, by a start, or by a change of its partitions.

use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::oracle::Log;
use crate::oracle::readings::assignment::{Notice, Role};
use crate::oracle::readings::commits::Commit;
use crate::oracle::readings::{Choice, Cursor, Readings, draw_start};
use crate::site::Site;
use crate::trace::trace;
use kafka_edge::{Cause, SelectionFault, StartAt};

/// A place in a log that the leader has to find.
#[derive(Clone, Copy, Debug)]
pub(super) struct Target {
    at: StartAt,
    /// The end of the log before the client could ask.
    end: usize,
}

impl Target {
    /// Returns `true` if `position` has been the target at some time, given the `log` as it is now.
    pub(super) fn is_at(self, position: usize, log: &Log) -> bool {
        let Some(before) = log.live.get(..position) else { return false };
        let was_end = position >= self.end;
        match self.at {
            StartAt::Oldest => position == 0,
            StartAt::Newest => was_end,
            StartAt::Offset(offset) => {
                position == offset as usize || was_end && position < offset as usize
            }
            StartAt::Time(time) => {
                before.iter().all(|record| record.timestamp < time)
                    && (was_end || log.live[position].timestamp >= time)
            }
            other => unreachable!("the program does not choose {other:?}"),
        }
    }
}

impl Readings<'_> {
    /// Returns the partitions that the program was told it reads.
    pub fn assigned(&self, topic: usize) -> Vec<usize> {
        self.partitions_with(topic, |cursor| cursor.notice == Notice::Assigned)
    }

    /// Returns the partitions with a seek whose position is not known yet.
    pub fn seeking(&self, topic: usize) -> Vec<usize> {
        self.partitions_with(topic, |cursor| cursor.seek.is_some())
    }

    fn partitions_with(&self, topic: usize, matches: impl Fn(&Cursor) -> bool) -> Vec<usize> {
        let cursors = self.cursors[topic].iter().enumerate();
        cursors.filter(|(_, cursor)| matches(cursor)).map(|(partition, _)| partition).collect()
    }

    /// Returns `true` if the program waits for the position of a seek in this partition.
    pub fn awaits_seek(&self, topic: usize, partition: usize) -> bool {
        self.cursors[topic][partition].seek.is_some() && !self.is_paused(topic)
    }

    /// Returns the number of seeks and changes of partitions since the last call.
    pub fn take_moves(&mut self) -> usize {
        std::mem::take(&mut self.moves)
    }

    /// Notes the `result` of a seek. The program has just polled, so it knows whether it has the partition.
    pub fn seek(
        &mut self,
        site: &Site<'_>,
        topic: usize,
        partition: usize,
        at: StartAt,
        result: Result<(), Cause>,
    ) -> Verdict {
        let place = self.place(topic, partition);
        trace!("consume", "{place}: the seek to {at:?} returns {result:?}");
        let cursor = self.cursors[topic].get_mut(partition);
        let Some(cursor) = cursor.filter(|cursor| cursor.notice == Notice::Assigned) else {
            ensure!(
                result == Err(Cause::Selection(SelectionFault::NotAssigned)),
                "truth: a seek in a partition that is not read is not refused",
                "{place}: {result:?}"
            );
            return Ok(());
        };
        ensure!(result.is_ok(), "truth: a seek is refused", "{place}: {result:?}");
        cursor.seek = Some(Target { at, end: site.end_offset(topic, partition) });
        // The consumer has the partition, so it would have told the end of an earlier seek before it committed that.
        (cursor.committed_seek, cursor.has_moved) = (None, true);
        self.note_uncommitted(topic);
        self.moves += 1;
        Ok(())
    }

    /// Ends a seek if `position` is its target. Another position is wrong only if a record follows, since the consumer may
    /// have lost the partition and got it back.
    pub(in crate::oracle) fn end_seek(
        &mut self,
        topic: usize,
        partition: usize,
        position: usize,
        log: &Log,
    ) {
        let cursor = &mut self.cursors[topic][partition];
        if cursor.seek.take_if(|target| target.is_at(position, log)).is_some() {
            (cursor.unread, cursor.position, cursor.has_polled) = (position, position, true);
            cursor.committed_seek.take_if(|target| target.is_at(position, log));
            trace!("consume", "{}: the seek ends at {position}", self.place(topic, partition));
        }
    }

    /// Notes the `result` of `assign`, after which the consumer reads only the partitions in `list`.
    pub fn choose(&mut self, topic: usize, list: Vec<i32>, result: Result<(), Cause>) -> Verdict {
        trace!("consume", "topic {topic}: assign of {list:?} returns {result:?}");
        ensure!(result.is_ok(), "truth: a change of partitions is refused", "{result:?}");
        self.choices[topic] = Choice::Listed(list);
        for (partition, cursor) in self.cursors[topic].iter_mut().enumerate() {
            if self.choices[topic].names(partition) {
                cursor.role = Role::Selected;
            } else if cursor.role == Role::Selected {
                // If the partition is added again, it begins at the start. The power can fail before the store forgets its offset.
                *cursor = Cursor {
                    commit: Commit { highest: cursor.commit.highest, ..Commit::default() },
                    is_floating: self.world.has(Feature::Newest),
                    has_moved: true,
                    ..Cursor::default()
                };
            }
        }
        self.moves += 1;
        Ok(())
    }

    /// Checks the `position` at which a partition is assigned, if the program has chosen its start or has moved in it.
    pub(super) fn check_beginning(
        &mut self,
        topic: usize,
        partition: usize,
        position: usize,
        log: &Log,
    ) -> Verdict {
        let (place, spec) = (self.place(topic, partition), &self.world.topics[topic]);
        let cursor = &mut self.cursors[topic][partition];
        if cursor.committed_seek.take().is_some_and(|target| target.is_at(position, log)) {
            cursor.commit = cursor.commit.union(Commit::at(position));
            (cursor.unread, cursor.position) = (position, position);
        }
        let is_committed = (cursor.position..=cursor.unread).contains(&position);
        if cursor.is_floating {
            let end = if partition < spec.partitions { spec.history } else { 0 };
            let start = Target { at: draw_start(self.world, topic), end };
            ensure!(
                start.at == StartAt::Newest
                    || start.is_at(position, log)
                    || cursor.has_moved && cursor.unread > 0 && is_committed,
                "truth: a partition does not begin at its start",
                "{place} is at {position} instead of {start:?}"
            );
        } else if cursor.has_moved {
            ensure!(
                is_committed,
                "truth: a partition does not continue at its commit",
                "{place} is at {position} instead of {}..={}",
                cursor.position,
                cursor.unread
            );
            (cursor.unread, cursor.position) = (position, position);
        }
        Ok(())
    }
}
